//! The depth-first search with a depth bound. It may first reach a state on a long path, which the
//! bound cuts off. So it examines the state again when it finds a shorter one.

use super::Search;
use crate::model::Model;
use crate::report::Bound;
use crate::table::Id;
use crate::visited::Visit;

/// What is known about a state, apart from its origin.
#[derive(Clone, Copy, Debug)]
struct Mark {
    /// The length of the shortest known path to it.
    depth: u32,
    was_examined: bool,
    is_waiting: bool,
    /// Whether it has actions that no path within the bound takes.
    is_cut: bool,
}

/// How a state was reached.
#[derive(Clone, Copy)]
struct Arrival {
    parent: Option<Id>,
    choice: u32,
    depth: u32,
}

pub(crate) fn run<M: Model>(search: &mut Search<'_, '_, M>) {
    let mut marks = Vec::new();
    for (choice, mut state) in search.model.initial().into_iter().enumerate() {
        if search.is_stopped() {
            break;
        }
        search.generated += 1;
        let arrival = Arrival { parent: None, choice: choice as u32, depth: 0 };
        arrive(search, &mut marks, &mut state, arrival);
    }
    let mut actions = Vec::new();
    let mut scratch: Option<M::State> = None;
    while let Some(waiting) = search.pop() {
        let scratch = scratch.get_or_insert_with(|| waiting.state.clone());
        expand(search, &mut marks, &waiting.state, waiting.id, &mut actions, scratch);
        search.reuse(waiting.state);
    }
    if marks.iter().any(|mark| mark.is_cut) {
        search.leave_out(Bound::Depth(search.explorer.max_depth.unwrap_or(u32::MAX)));
    }
}

/// Takes every action of a state, unless it lies at the bound.
fn expand<M: Model>(
    search: &mut Search<'_, '_, M>,
    marks: &mut Vec<Mark>,
    state: &M::State,
    id: Id,
    actions: &mut Vec<M::Action>,
    scratch: &mut M::State,
) {
    actions.clear();
    search.model.actions(state, actions);
    let mark = &mut marks[id as usize];
    search.terminal += u64::from(!mark.was_examined && actions.is_empty());
    mark.was_examined = true;
    mark.is_waiting = false;
    mark.is_cut = Some(mark.depth) == search.explorer.max_depth && !actions.is_empty();
    if mark.is_cut {
        return;
    }

    let depth = mark.depth + 1;
    for (choice, action) in actions.iter().enumerate() {
        if search.is_spent() {
            search.stop_early(search.visited.len());
            return;
        }
        scratch.clone_from(state);
        search.model.step(scratch, action);
        search.transitions += 1;
        search.generated += 1;
        arrive(search, marks, scratch, Arrival { parent: Some(id), choice: choice as u32, depth });
        if search.is_stopped() {
            return;
        }
    }
}

/// Visits a state, and queues it if it is new or nearer than before.
fn arrive<M: Model>(
    search: &mut Search<'_, '_, M>,
    marks: &mut Vec<Mark>,
    state: &mut M::State,
    Arrival { parent, choice, depth }: Arrival,
) {
    if !search.model.boundary(state) {
        search.leave_out(Bound::Boundary);
        return;
    }
    match search.visited.visit(state, parent, choice) {
        Visit::New(id) => {
            if search.is_full(id) {
                return;
            }
            debug_assert_eq!(id as usize, marks.len(), "ids are the indices of marks");
            search.judge(state, id);
            marks.push(Mark { depth, was_examined: false, is_waiting: true, is_cut: false });
            search.push(state, id, depth);
        }
        Visit::Known(slot) => {
            let id = search.visited.id(slot);
            let mark = &mut marks[id as usize];
            if depth >= mark.depth {
                return;
            }
            mark.depth = depth;
            if let Some(parent) = parent {
                search.visited.set_origin(id, parent, choice);
            }
            if !mark.is_waiting {
                mark.is_waiting = true;
                search.push(state, id, depth);
            }
        }
    }
}

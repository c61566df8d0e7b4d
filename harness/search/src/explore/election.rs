//! Elects a leader in one order of events. All orders of an election can take a whole budget, and leave none for an operation.

use orrery_run::runner::Runner;
use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::predicate::LEADER;
use orrery_sim::{Node, NodeId};

use super::confirm::relies_on_time;
use super::retrace::{Pace, PathOf, retrace};
use super::{Action, Event, Model, Nodes, NodesState};

/// An election with more steps is given up.
const STEPS: usize = 300;

/// The run of `calm` after an election, when no message or sync is pending. `None` if it has a leader already, or gets none.
pub(super) fn after_election(calm: &Runner) -> Option<Runner> {
    // The timers of this election fire early.
    if leader(calm).is_some() || relies_on_time(calm) {
        return None;
    }
    let nodes = Nodes::from_world(calm.world(), calm.monitors()).ok()?.freeze_time();
    let path = NodeId::all(calm.case().nodes).find_map(|id| path_to_leader(&nodes, id))?;
    let runner = retrace(calm.clone(), &nodes, &path, Pace::Forced, 0).runner;
    (leader(&runner).is_some() && !runner.has_ended()).then_some(runner)
}

pub(super) fn leader(runner: &Runner) -> Option<NodeId> {
    runner.world().up().find(|(_, node)| node.role() == LEADER).map(|(id, _)| id)
}

/// Delivers all messages and completes all syncs. Whenever that leaves no leader, a timer of `candidate` fires.
fn path_to_leader(nodes: &Nodes<AnyNode>, candidate: NodeId) -> Option<PathOf> {
    let initial = nodes.initial().pop()?;
    let mut path = PathOf { initial, steps: vec![], repeats_from: None };
    let mut fired = 0;
    while path.steps.len() < STEPS {
        let mut state = path.last().clone();
        let mut actions: Vec<Action<AnyProtocol>> = vec![];
        nodes.actions(&state, &mut actions);
        let action = match actions.iter().find(|it| !matches!(it.event, Event::Timer(_))) {
            Some(pending) => pending,
            None if has_leader(&state) => return Some(path),
            None => {
                fired += 1;
                actions.iter().filter(|it| it.node == candidate).cycle().nth(fired - 1)?
            }
        };
        nodes.step(&mut state, action);
        path.steps.push((action.clone(), state));
    }
    None
}

fn has_leader(state: &NodesState<AnyNode>) -> bool {
    state.sites.iter().filter_map(|placed| placed.site.node()).any(|node| node.role() == LEADER)
}

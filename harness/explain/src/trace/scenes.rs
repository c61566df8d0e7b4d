//! Repeats a run once more, and describes only the events that its trace shows. Labels and sketches are too slow for all events.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use orrery_run::runner::Runner;
use orrery_sim::erased::AnyNode;
use orrery_sim::{Sketch, Value, World};

use super::event::Event;
use super::relevance::{Relevance, Tie};
use super::replay::{Trace, fields_of};
use super::{Notation, RunKind};
use crate::events::describe::{Describer, row_in};
use crate::events::row::Row;
use crate::figure::{Figure, declared, derived};

/// An event as people see it.
pub(super) struct Scene<'a> {
    pub event: &'a Event,
    pub row: Row,
    /// `None` if no handler ran.
    pub states: Option<States>,
    pub has_panicked: bool,
}

/// A node before and after an event.
pub(super) struct States {
    pub before: Rc<State>,
    pub after: Rc<State>,
}

pub(super) struct State {
    pub fields: Option<Value>,
    /// `None` if the node has no figure of its own.
    pub sketch: Option<Sketch>,
}

/// The scenes of the `shown` events. `runner` is tracing and has not begun. It ends at the last event of `trace`.
pub(super) fn of<'a>(
    runner: &mut Runner,
    trace: &'a Trace,
    shown: &BTreeSet<u64>,
    notation: Notation,
) -> Vec<Scene<'a>> {
    let previous = |number: &u64| trace.earlier_at_node(trace.event(*number)).next();
    let compared: BTreeSet<u64> =
        shown.iter().filter_map(previous).map(|event| event.number).collect();
    let mut describer = Describer::of_notes(runner);
    let mut last_states = BTreeMap::new();
    let mut scenes = vec![];
    while runner.world().events() < trace.last() && runner.step() {
        let world = runner.world();
        let told = describer.look(world);
        let is_shown = shown.contains(&world.events());
        let mut states = None;
        if (is_shown || compared.contains(&world.events()))
            && let Some(id) = world.last().handled_by
            && let Some(node) = world.last_state(id)
        {
            let after = Rc::new(State { fields: fields_of(node), sketch: declared(node) });
            let before = last_states.insert(id, Rc::clone(&after));
            states = Some(States { before: before.unwrap_or_else(|| Rc::clone(&after)), after });
        }
        if is_shown {
            let row = row_in(world, told, &notation.words(world));
            let event = trace.event(world.events());
            scenes.push(Scene { event, row, states, has_panicked: runner.has_panicked() });
        }
    }
    scenes
}

/// The figure of `world`. A node that draws none has the fields that change, and first those that matter most.
/// A field that never changes can be why a goal is missed, so a stall has all.
pub(super) fn figure(
    world: &World<AnyNode>,
    relevance: &Relevance<'_>,
    notation: Notation,
    kind: RunKind,
) -> Figure {
    let mut figure = Figure::of(world, notation);
    let strips = figure.nodes.iter().flat_map(|node| &node.sketch.strips);
    let strips: BTreeSet<_> = strips.map(|strip| strip.name.clone()).collect();
    let is_shown = |name: &str| {
        kind.is_stall || name == derived::STATE || relevance.of_column(name) != Tie::Bookkeeping
    };
    for node in &mut figure.nodes {
        let Some(state) = world.last_state(node.id).filter(|state| declared(*state).is_none())
        else {
            continue;
        };
        let sketch = &mut Rc::make_mut(node).sketch;
        for name in fields_of(state).iter().flat_map(empty_lists) {
            if !strips.contains(&name) {
                sketch.columns.push((name, notation.write(&Value::List(vec![])).into()));
            }
        }
        sketch.columns.retain(|(name, _)| is_shown(name));
        sketch.columns.sort_by_key(|(name, _)| relevance.of_column(name));
        sketch.strips.retain(|strip| is_shown(&strip.name));
    }
    figure
}

/// The headings of the columns of `figure` that a fact of the violation names.
pub(super) fn named_columns(figure: &Figure, relevance: &Relevance<'_>) -> Vec<String> {
    let columns = figure.nodes.iter().flat_map(|node| &node.sketch.columns);
    let headings: BTreeSet<&String> = columns.map(|(heading, _)| heading).collect();
    let is_named = |heading: &&String| {
        relevance.of_column(heading) == Tie::Named || relevance.names_cell(heading)
    };
    headings.into_iter().filter(is_named).cloned().collect()
}

/// The fields of a state that are empty lists or sets. A default sketch leaves them out.
fn empty_lists(state: &Value) -> Vec<String> {
    let is_empty = |value: &Value| matches!(value, Value::List(items) if items.is_empty());
    match state {
        Value::Variant(_, content) => empty_lists(content),
        Value::Struct(_, fields) => fields
            .iter()
            .filter(|(_, value)| is_empty(value))
            .map(|(name, _)| (*name).into())
            .collect(),
        _ => vec![],
    }
}

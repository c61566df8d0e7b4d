//! Repeats a run once more, and describes only the events that its story shows. Labels and sketches are too slow for all events.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use orrery_sim::erased::AnyNode;
use orrery_sim::{Sketch, Value, World};

use super::Notation;
use super::event::Event;
use super::relevance::{Relevance, Tie};
use super::trace::{Trace, fields_of};
use crate::run::runner::Runner;
use crate::view::describe::{Describer, row_in};
use crate::view::figure::{Figure, declared};
use crate::view::session::Row;

/// An event as people see it.
pub(super) struct Scene<'a> {
    pub event: &'a Event,
    pub row: Row,
    /// Its node before and after it, if a handler ran.
    pub states: Option<[Rc<State>; 2]>,
    pub has_panicked: bool,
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
    let previous = |number: &u64| trace.handled_before(trace.event(*number).node?, *number).next();
    let compared: BTreeSet<u64> = shown.iter().filter_map(previous).map(|it| it.number).collect();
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
            states = Some([before.unwrap_or_else(|| Rc::clone(&after)), after]);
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
pub(super) fn figure(
    world: &World<AnyNode>,
    relevance: &Relevance<'_>,
    notation: Notation,
) -> Figure {
    let mut figure = Figure::of(world, notation);
    for node in &mut figure.nodes {
        if world.last_state(node.id).and_then(declared).is_none() {
            let sketch = &mut Rc::make_mut(node).sketch;
            sketch.columns.retain(|(name, _)| relevance.of_column(name) != Tie::Bookkeeping);
            sketch.columns.sort_by_key(|(name, _)| relevance.of_column(name));
            sketch.strips.retain(|strip| relevance.of_column(&strip.name) != Tie::Bookkeeping);
        }
    }
    figure
}

//! Repeats a run once more, and describes only the events that its story shows. Labels and sketches are too slow for all events.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::{Node, NodeId, Value, World};

use super::Notation;
use super::cells::{self, CellChange};
use super::changes::as_label;
use super::relevance::Relevance;
use super::trace::Trace;
use crate::run::readable::readable;
use crate::run::runner::Runner;
use crate::run::words::Words;
use crate::view::describe::{Describer, row_in};
use crate::view::figure::{Figure, declared, derived};
use crate::view::session::{Row, SHOWN};

/// An event as people see it.
pub(super) struct Scene {
    pub row: Row,
    /// `None` if its node has no figure of its own.
    pub cells: Option<Vec<CellChange>>,
    pub has_panicked: bool,
}

/// The scenes of the `shown` events. `runner` is tracing and has not begun. It ends at the last event of `trace`.
pub(super) fn of(runner: &mut Runner, trace: &Trace, shown: &BTreeSet<u64>) -> Vec<Scene> {
    let previous = |number: &u64| trace.handled_before(trace.event(*number).node?, *number).next();
    let compared: BTreeSet<u64> = shown.iter().filter_map(previous).map(|it| it.number).collect();
    let mut describer = Describer::of_notes(runner);
    let mut sketches = BTreeMap::new();
    let mut scenes = vec![];
    while runner.world().events() < trace.last() && runner.step() {
        let world = runner.world();
        let told = describer.look(world);
        let is_shown = shown.contains(&world.events());
        let mut cells = None;
        if (is_shown || compared.contains(&world.events()))
            && let Some(id) = world.last().handled_by
            && let Some(sketch) = world.last_state(id).and_then(declared)
        {
            cells = Some(cells::between(sketches.get(&id).unwrap_or(&sketch), &sketch));
            sketches.insert(id, sketch);
        }
        if is_shown {
            let row = row_in(world, told, &words(world, trace.notation));
            scenes.push(Scene { row, cells, has_panicked: runner.has_panicked() });
        }
    }
    scenes
}

/// The protocol's labels. Data without one is shorter than its debug text.
pub(super) fn words(world: &World<AnyNode>, notation: Option<Notation>) -> Words<'_, AnyProtocol> {
    if let Some(notation) = notation {
        return Words::with(world.config(NodeId(1)), notation.label);
    }
    Words::with(world.config(NodeId(1)), |config, data| {
        AnyNode::label_with(config, data).or_else(|| as_label(&data.value()))
    })
}

/// The figure of `world`. A node that draws none has the fields that matter first, because the last ones may find no room.
pub(super) fn figure(
    world: &World<AnyNode>,
    relevance: &Relevance<'_>,
    notation: Option<Notation>,
) -> Figure {
    let mut figure = Figure::of(world);
    for node in &mut figure.nodes {
        let Some(state) = world.last_state(node.id).filter(|it| declared(*it).is_none()) else {
            continue;
        };
        let mut fields = Value::brief(state, SHOWN);
        if let Some(notation) = notation {
            fields = notation.fields(fields);
        }
        let mut sketch = derived::sketch(&readable(fields), state.epoch());
        sketch.columns.sort_by_key(|(name, _)| relevance.of_column(name));
        let node = Rc::make_mut(node);
        node.sketch = sketch;
        node.use_names(world.groups());
    }
    figure
}

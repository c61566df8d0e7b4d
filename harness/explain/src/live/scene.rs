//! What a person sees of a world at one event.

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::rc::Rc;

use orrery_run::support::panics;
use orrery_sim::erased::AnyProtocol;
use orrery_sim::step::Event;
use orrery_sim::{NodeId, Protocol};

use crate::events::marks::MarkKind;
use crate::events::snapshot::WorldView;
use crate::figure::{Figure, NodeFigure};

use super::checkpoints::Moment;
use super::trail::Trail;
use super::traveller::Traveller;
use crate::events::snapshot;

/// If a scene moves by at most this many events, its unchanged parts are reused.
const FEW: u64 = 16;

/// The view and the figure at one event.
#[derive(Clone)]
pub(super) struct Scene {
    pub(super) view: WorldView,
    pub(super) extras: Extras,
    /// Empty until somebody asks for it.
    figure: OnceCell<Figure>,
}

/// What only a live run knows. A recording has none of this, so it is no part of the [`WorldView`], which both kinds of session show.
#[derive(Clone)]
pub(super) struct Extras {
    pub(super) remarks: Vec<String>,
    pub(super) timer_kinds: Vec<Vec<&'static str>>,
    pub(super) timer_causes: Vec<Vec<u64>>,
    pub(super) clock_rates: Vec<i64>,
    /// The invariants that only the rest of the run can decide. Empty until somebody asks for them.
    pub(super) undecided: OnceCell<Vec<String>>,
    pub(super) had_no_effect: bool,
}

impl Extras {
    fn of(run: &Traveller) -> Self {
        let world = run.runner.world();
        let kinds =
            |id| world.timers(id).map(|(timer, _)| AnyProtocol::kind(&timer).name).collect();
        let nodes = || NodeId::all(world.node_count());
        Self {
            remarks: panics::catch(|| run.runner.remarks()).unwrap_or_default(),
            timer_kinds: nodes().map(kinds).collect(),
            timer_causes: nodes().map(|id| world.timer_causes(id).collect()).collect(),
            clock_rates: nodes().map(|id| world.clock_state(id).ppb()).collect(),
            undecided: OnceCell::new(),
            had_no_effect: matches!(&world.last().event, Event::Action(done) if !done.changed),
        }
    }
}

impl Scene {
    pub(super) fn of(run: &Traveller, has_labels: bool) -> Self {
        let world = run.runner.world();
        Self {
            view: snapshot::view_in(world, &run.words(has_labels)),
            extras: Extras::of(run),
            figure: OnceCell::new(),
        }
    }

    /// Moves to the event at which `run` is.
    pub(super) fn follow(&mut self, run: &Traveller, trail: &Trail, has_labels: bool) {
        let Some(touched) = touched(trail, self.view.event, run.event()) else {
            *self = Self::of(run, has_labels);
            return;
        };
        let world = run.runner.world();
        let words = run.words(has_labels);
        self.view = snapshot::view_again(world, std::mem::take(&mut self.view), &touched, &words);
        self.extras = Extras::of(run);
        if let Some(figure) = self.figure.get_mut() {
            for id in touched {
                figure.nodes[id.index()] = Rc::new(NodeFigure::of(world, id, run.notation));
            }
        }
    }

    /// The figure. The first time, `run` must be at this scene's event.
    pub(super) fn figure(&self, run: &Traveller) -> &Figure {
        self.figure.get_or_init(|| Figure::of(run.runner.world(), run.notation))
    }
}

/// The nodes that the events between two positions affect; `None` if the events may affect other nodes too, or if
/// there are many events.
fn touched(trail: &Trail, one: u64, other: u64) -> Option<BTreeSet<NodeId>> {
    let (first, last) = (one.min(other), one.max(other));
    if FEW < last - first {
        return None;
    }
    let mut touched = BTreeSet::new();
    for event in first + 1..=last {
        let mark = trail.mark(event)?;
        match mark.kind {
            MarkKind::Fault(_) | MarkKind::Panic => return None,
            MarkKind::Start
            | MarkKind::Arrive(_)
            | MarkKind::Timer
            | MarkKind::Synced
            | MarkKind::Ask
            | MarkKind::GiveUp => touched.extend(mark.node),
        }
    }
    Some(touched)
}

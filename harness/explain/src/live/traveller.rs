//! A run that describes its events while it is made.

use std::collections::BTreeMap;

use serde_json::Value as Json;

use orrery_run::checks::statistics;
use orrery_run::notation::Notation;
use orrery_run::notation::words::Words;
use orrery_run::protocol::Definition;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::support::panics;
use orrery_sim::SimTime;
use orrery_sim::erased::AnyProtocol;
use orrery_sim::plan::Item;
use orrery_sim::step::Event;

use crate::events::describe::{self, Annotations, Describer, Pace};
use crate::events::marks::{Mark, MarkKind};
use crate::events::row::{Row, RowKind};
use crate::figure::{Curve, Figure, Point, Sampler};
use crate::session::{Header, Illustration};

use super::checkpoints::Moment;

/// The number of moments at which statistics are measured for their curves.
const MEASUREMENTS: u64 = 100;

/// A run at one of its moments, with what is needed to describe the next events.
#[derive(Clone)]
pub(super) struct Traveller {
    pub(super) runner: Runner,
    pub(super) notation: Notation,
    describer: Describer,
}

impl Moment for Traveller {
    fn event(&self) -> u64 {
        self.runner.world().events()
    }

    fn bytes(&self) -> usize {
        self.runner.copy_bytes()
    }
}

impl Traveller {
    /// The run of `case` before its first event.
    pub(super) fn first(definition: &dyn Definition, case: &Case) -> Result<Self, CaseError> {
        Runner::new(definition, case, &RunOptions::default()).map(Self::of)
    }

    /// The same in free play.
    pub(super) fn endless(definition: &dyn Definition, case: &Case) -> Result<Self, CaseError> {
        let mut first = Self::first(definition, &crate::session::play::endless(case))?;
        first.describer.pace = Pace::FreePlay;
        Ok(first)
    }

    pub(super) fn of(mut runner: Runner) -> Self {
        runner.trace();
        Self { describer: Describer::of(&runner), notation: runner.definition().notation(), runner }
    }

    /// The protocol's labels, or else whole values.
    pub(super) fn words(&self, has_labels: bool) -> Words<'_, AnyProtocol> {
        if has_labels { self.notation.words(self.runner.world()) } else { Words::VALUES }
    }

    /// Whether its plan contains no interventions except the first ones of these.
    pub(super) fn knows_only(&self, interventions: &[Item<Json>]) -> bool {
        interventions.starts_with(self.runner.interventions())
    }

    /// Takes over what `case` has gained since this copy of the run was made: interventions, a later end, and tentative goals.
    pub(super) fn adopt(&mut self, case: &Case) -> Result<(), CaseError> {
        self.runner.intervene(&case.interventions)?;
        if let Some(end) = case.runs_until {
            self.runner.run_until(end);
        }
        if case.checks.has_tentative_goals {
            self.runner.make_goals_tentative();
        }
        Ok(())
    }

    /// Makes the next event and describes it. `None` if the run has ended.
    pub(super) fn step(&mut self) -> Option<Annotations> {
        self.runner.step().then(|| self.describer.look(self.runner.world()))
    }

    pub(super) fn mark(&self, told: &Annotations) -> Mark {
        let mut mark = describe::mark(self.runner.world(), told);
        if self.runner.has_panicked() {
            mark.kind = MarkKind::Panic;
        }
        mark
    }

    pub(super) fn row(&self, told: Annotations, has_labels: bool) -> Row {
        let world = self.runner.world();
        let mut row = describe::row_in(world, told, &self.words(has_labels));
        if has_labels && matches!(world.last().event, Event::Synced { is_waiting: false, .. }) {
            row.title = String::from("saved to disk");
        }
        if self.runner.has_panicked() {
            row.kind = RowKind::Panic;
        }
        row
    }

    /// Makes all events, and describes the wanted ones.
    fn describe(
        &mut self,
        case: &Case,
        has_labels: bool,
        wants: &dyn Fn(u64, &Mark) -> bool,
        hear: &mut dyn FnMut(Row),
    ) -> Illustration {
        let mut sampler = Sampler::new(case.nodes);
        while let Some(told) = self.step() {
            sampler.pass(self.runner.world());
            if wants(self.event(), &self.mark(&told)) {
                hear(self.row(told, has_labels));
            }
        }
        let world = self.runner.world();
        sampler.sample(world);
        let header = Header::of(case, world.node_count());
        Illustration { header, figure: Figure::of(world, self.notation), curves: sampler.curves }
    }
}

/// Runs `case` and describes the wanted events without keeping them, so memory does not limit the length of the run.
///
/// # Errors
/// If the case cannot be run.
pub fn tell(
    definition: &dyn Definition,
    case: &Case,
    has_labels: bool,
    wants: &dyn Fn(u64, &Mark) -> bool,
    hear: &mut dyn FnMut(Row),
) -> Result<Illustration, CaseError> {
    Ok(Traveller::first(definition, case)?.describe(case, has_labels, wants, hear))
}

/// Continues a run up to the event `last`, which happens at `end`, and measures its statistics at even intervals.
pub(super) fn statistic_curves(mut runner: Runner, last: u64, end: SimTime) -> Vec<Curve> {
    let mut points: BTreeMap<String, Vec<Point>> = BTreeMap::new();
    let mut due = 0;
    while runner.world().events() < last && runner.step() {
        let (event, time) = (runner.world().events(), runner.world().now());
        if time.as_nanos() <= due && event < last {
            continue;
        }
        due = time.as_nanos() + end.as_nanos() / MEASUREMENTS;
        // Protocols may assume that the run has ended.
        for (name, measured) in panics::catch(|| runner.measure()).unwrap_or_default() {
            points.entry(name).or_default().push(Point { event, time, value: measured.value });
        }
    }
    let all = runner.definition().statistics().iter().chain(&statistics::ENGINE);
    let curves = all.filter_map(|statistic| {
        let unit = if statistic.unit.is_empty() { "" } else { &format!(" ({})", statistic.unit) };
        let (name, points) = points.remove_entry(statistic.name)?;
        Some(Curve { name: name + unit, scale: statistic.scale, is_rate: false, points })
    });
    curves.collect()
}

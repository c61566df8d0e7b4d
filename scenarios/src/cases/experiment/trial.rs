//! Repeats a run with other options. Only that shows what an option has caused, so `blame.rs` and `no_effect.rs` guess nothing.

use orrery_harness::{Registry, Subject};
use orrery_run::spec::{Case, RunOptions};
use orrery_run::verdict::Report;

use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;

/// A run as a person has typed it.
pub struct Trial<'a> {
    pub(super) scenario: &'a Scenario,
    registry: &'a Registry,
    seed: u64,
    pub(super) overrides: &'a [Override],
    bugs: &'a [String],
}

impl<'a> Trial<'a> {
    /// The run of `scenario` with these arguments.
    pub const fn new(
        scenario: &'a Scenario,
        registry: &'a Registry,
        seed: u64,
        overrides: &'a [Override],
        bugs: &'a [String],
    ) -> Self {
        Self { scenario, registry, seed, overrides, bugs }
    }

    /// The case with `overrides` in place of the typed ones. `None` if they are refused, or if its nodes are programs, which are slow to start.
    pub(super) fn case(&self, overrides: &[Override]) -> Option<(&'a Subject, Case)> {
        let case = self.scenario.case(self.registry, Some(self.seed), overrides, self.bugs).ok()?;
        let subject = self.registry.get(&case.protocol).filter(|it| !it.runs_programs())?;
        Some((subject, case))
    }

    /// The run with `overrides` in place of the typed ones. It ends after `max_events`, if not earlier.
    pub(super) fn run(&self, overrides: &[Override], max_events: u64) -> Option<Report> {
        let (subject, mut case) = self.case(overrides)?;
        case.event_budget = case.event_budget.min(max_events);
        subject.run(&case, &RunOptions::default()).ok()
    }
}

pub(super) fn without(overrides: &[Override], left_out: &Override) -> Vec<Override> {
    overrides.iter().filter(|change| *change != left_out).cloned().collect()
}

/// The override as it is typed. A fault without a value is only its option.
pub(super) fn typed(change: &Override) -> String {
    match change.option() {
        Some(option) if change.value == "true" => format!("`--{option}`"),
        _ => format!("`{}`", change.argument()),
    }
}

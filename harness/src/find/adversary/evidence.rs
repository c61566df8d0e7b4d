//! The properties that a search has seen to hold. Finding nothing says nothing about the others.

use std::collections::BTreeSet;

use orrery_sim::ledger::Family;
use serde::{Deserialize, Serialize};

use crate::run::host::WITHIN_LIMITS;
use crate::run::properties::{Checklist, PropertyKind, PropertyResult, PropertyStatus};
use crate::run::runner::Runner;

/// The results of an episode cost a second check of its history. So they are taken of the first episodes, and then of one in
/// so many while a property lacks evidence.
const SAMPLED_EVERY: u64 = 16;

/// The evidence of a campaign, or of a whole search.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::find) struct Evidence {
    pub checklist: Checklist,
    /// The goals that an episode has reached. `None` if the search has made only whole runs.
    pub goals_of_episodes: Option<BTreeSet<String>>,
    /// Whether a node has crashed in any run. Files of earlier releases lack this.
    #[serde(default)]
    pub has_crash: Option<bool>,
    /// The number of runs that were stopped early, for sampling them.
    #[serde(skip)]
    unfinished: u64,
}

impl Evidence {
    /// Adds a concluded run.
    pub(in crate::find) fn add_run(&mut self, runner: &Runner) {
        self.add_crashes(runner);
        self.add_results(runner.properties());
        if let Some(limit) = runner.reached_limit() {
            self.add_limit(&limit);
        }
    }

    pub(in crate::find) fn add_limit(&mut self, reason: &str) {
        self.checklist.require(PropertyKind::Sometimes, WITHIN_LIMITS, reason);
    }

    /// Whether a program has reached a limit, which ends the search.
    pub(in crate::find) fn is_at_limit(&self) -> bool {
        self.checklist.results().any(|result| result.name == WITHIN_LIMITS)
    }

    fn add_crashes(&mut self, runner: &Runner) {
        let has_struck = |family| runner.world().ledger().tally(family).effective > 0;
        let has_crash = has_struck(Family::Crash) || has_struck(Family::Amnesia);
        self.has_crash = self.has_crash.max(Some(has_crash));
    }

    /// Adds the results of a run. A violation is left out: either the search reports it, or it was unfair to demand.
    fn add_results(&mut self, results: &[PropertyResult]) {
        let results = results.iter().filter(|result| result.status != PropertyStatus::Violated);
        self.checklist.record_run(results.filter(|result| result.is_required));
    }

    /// Adds an episode that has not failed.
    pub(super) fn add_episode(&mut self, runner: &mut Runner) {
        let goals = self.goals_of_episodes.get_or_insert_default();
        for name in runner.reached_goals() {
            if !goals.contains(name) {
                goals.insert(name.into());
                self.checklist.record(PropertyKind::Goal.held(name));
            }
        }
        self.add_unfinished(runner);
    }

    /// Adds a run that has not failed, and stops before its end.
    pub(in crate::find) fn add_unfinished(&mut self, runner: &mut Runner) {
        if self.unfinished == 0 {
            self.checklist.merge(&runner.empty_checklist());
        }
        self.unfinished += 1;
        self.add_crashes(runner);
        // The goals of each episode are recorded anyway.
        let lacks_evidence = self.checklist.missing().any(|it| it.kind != PropertyKind::Goal);
        let is_sampled = lacks_evidence && self.unfinished.is_multiple_of(SAMPLED_EVERY);
        if self.unfinished < SAMPLED_EVERY || is_sampled || runner.has_undecided_invariant() {
            let mut results = runner.safety_results_so_far();
            for result in &mut results {
                result.is_required |= self.checklist.requires(result.kind, &result.name);
            }
            self.add_results(&results);
        }
    }

    pub(in crate::find) fn merge(&mut self, other: Self) {
        self.checklist.merge(&other.checklist);
        self.has_crash = self.has_crash.max(other.has_crash);
        if let Some(goals) = other.goals_of_episodes {
            self.goals_of_episodes.get_or_insert_default().extend(goals);
        }
    }
}

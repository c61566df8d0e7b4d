//! The properties that a search has seen to hold. Finding nothing says nothing about the others.

use std::collections::{BTreeMap, BTreeSet};

use orrery_run::checks::Checklist;
use orrery_run::protocol::host::WITHIN_LIMITS;
use orrery_run::runner::{Outage, Runner};
use orrery_run::verdict::{PropertyKind, PropertyResult, PropertyStatus, Recovery};
use orrery_sim::Duration;
use orrery_sim::ledger::Family;
use serde::{Deserialize, Serialize};

/// The results of an episode cost a second check of its history. So they are taken of the first episodes, and then of one in
/// so many while a property lacks evidence.
const SAMPLED_EVERY: u64 = 16;

/// The evidence of a campaign, or of a whole search.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Evidence {
    pub checklist: Checklist,
    /// The goals that an episode has reached. `None` if the search has made only whole runs.
    pub goals_of_episodes: Option<BTreeSet<String>>,
    /// Whether a node has crashed in any run. Files of earlier releases lack this.
    #[serde(default)]
    pub has_crash: Option<bool>,
    /// Files of earlier releases lack this too.
    #[serde(default)]
    pub reach: Reach,
    /// Whether each property has always held, in the runs that ignore a rule.
    #[serde(skip)]
    pub beside_ignored: BTreeMap<String, bool>,
    /// The number of runs that were stopped early, for sampling them.
    #[serde(skip)]
    unfinished: u64,
}

/// How far the runs and episodes of a search have gone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Reach {
    /// The longest outage of each kind that has occurred.
    pub outages: BTreeMap<Outage, Duration>,
    pub longest_timer: Duration,
    /// The names of the families of faults that have had an effect.
    pub families: BTreeSet<String>,
    /// For each listed kind of administrative request, how many runs and episodes have one, and of how many. Episodes share
    /// their beginnings, so single requests cannot be counted.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub administered: BTreeMap<String, (u64, u64)>,
    /// Whether some run or episode was not cut short.
    pub has_complete_run: bool,
    /// Why the first one that was cut short has no verdict.
    pub why_incomplete: Option<String>,
    /// Only whole runs under the scenario's own faults count for it, because the others have longer limits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slowest_recovery: Option<Recovery>,
    /// The sites whose rare paths some run has taken.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub rare_paths: BTreeSet<String>,
    /// The ignored rules that a run or an episode has violated, each with the name of its check.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub ignored: BTreeMap<String, String>,
}

impl Reach {
    fn add(&mut self, runner: &Runner) {
        for kind in Outage::ALL {
            let length = runner.longest_outage(kind);
            // An episode loses its held messages by cutting all links for an instant, also in a test that allows no partition.
            if kind == Outage::Partition && length == Some(Duration::ZERO) {
                continue;
            }
            self.add_outage(kind, length);
        }
        let world = runner.world();
        self.longest_timer = self.longest_timer.max(world.longest_timer());
        self.rare_paths.extend(world.rare_paths().keys().map(ToString::to_string));
        for (family, tally) in world.ledger().families() {
            if tally.effective > 0 && !self.families.contains(family.name()) {
                self.families.insert(family.name().into());
            }
        }
        for (kind, is_issued) in runner.administrative().issued(world.history()) {
            self.add_administered(kind.into(), u64::from(is_issued), 1);
        }
        for ignored in runner.ignored() {
            self.ignored.insert(ignored.rule.clone(), ignored.property.clone());
        }
        match runner.why_incomplete() {
            Some(reason) => drop(self.why_incomplete.get_or_insert_with(|| reason.into())),
            None => self.has_complete_run = true,
        }
    }

    fn add_administered(&mut self, kind: String, with_request: u64, runs: u64) {
        let sums = self.administered.entry(kind).or_default();
        sums.0 += with_request;
        sums.1 += runs;
    }

    fn add_outage(&mut self, kind: Outage, length: Option<Duration>) {
        if let Some(length) = length {
            let longest = self.outages.entry(kind).or_default();
            *longest = length.max(*longest);
        }
    }

    fn merge(&mut self, other: Self) {
        for (kind, length) in other.outages {
            self.add_outage(kind, Some(length));
        }
        self.longest_timer = self.longest_timer.max(other.longest_timer);
        self.families.extend(other.families);
        self.rare_paths.extend(other.rare_paths);
        for (kind, (with_request, runs)) in other.administered {
            self.add_administered(kind, with_request, runs);
        }
        self.has_complete_run |= other.has_complete_run;
        self.slowest_recovery = self.slowest_recovery.take().max(other.slowest_recovery);
        self.ignored.extend(other.ignored);
        self.why_incomplete = self.why_incomplete.take().or(other.why_incomplete);
    }
}

impl Evidence {
    /// Adds a concluded run.
    pub(crate) fn add_run(&mut self, runner: &Runner) {
        self.add_faults(runner);
        self.add_results(runner.properties());
        self.add_beside_ignored(runner, runner.properties());
        if let Some(limit) = runner.reached_limit() {
            self.add_limit(&limit);
        }
    }

    /// Adds the recovery of a run whose goals had to keep their stated limits.
    pub(crate) fn add_recovery(&mut self, runner: &Runner) {
        let slowest = &mut self.reach.slowest_recovery;
        *slowest = slowest.take().max(runner.slowest_recovery());
    }

    pub(crate) fn add_limit(&mut self, reason: &str) {
        self.checklist.require(PropertyKind::Sometimes, WITHIN_LIMITS, reason);
    }

    /// Whether a program has reached a limit, which ends the search.
    pub(crate) fn is_at_limit(&self) -> bool {
        self.checklist.results().any(|result| result.name == WITHIN_LIMITS)
    }

    fn add_faults(&mut self, runner: &Runner) {
        self.reach.add(runner);
        let has_struck = |family| runner.world().ledger().tally(family).effective > 0;
        let has_crash = has_struck(Family::Crash) || has_struck(Family::Amnesia);
        self.has_crash = self.has_crash.max(Some(has_crash));
    }

    /// Adds the results of a run. A violation is left out: either the search reports it, or it was unfair to demand.
    fn add_results(&mut self, results: &[PropertyResult]) {
        let results = results.iter().filter(|result| result.status != PropertyStatus::Violated);
        self.checklist.record_run(results.filter(|result| result.is_required));
    }

    fn add_beside_ignored(&mut self, runner: &Runner, results: &[PropertyResult]) {
        if runner.case().checks.ignored.is_empty() {
            return;
        }
        let can_fail = [PropertyKind::Invariant, PropertyKind::History, PropertyKind::Goal];
        let checks = results.iter().filter(|result| can_fail.contains(&result.kind));
        let held = checks.filter(|result| result.status == PropertyStatus::Held);
        for name in held.map(|result| result.name.as_str()).chain(runner.reached_goals()) {
            self.beside_ignored.entry(name.into()).or_insert(true);
        }
        for ignored in runner.ignored() {
            self.beside_ignored.insert(ignored.property.clone(), false);
        }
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
    pub(crate) fn add_unfinished(&mut self, runner: &mut Runner) {
        if self.unfinished == 0 {
            self.checklist.merge(&runner.empty_checklist());
        }
        self.unfinished += 1;
        self.add_faults(runner);
        // The goals of each episode are recorded anyway.
        let lacks_evidence = self.checklist.missing().any(|it| it.kind != PropertyKind::Goal);
        let is_sampled = lacks_evidence && self.unfinished.is_multiple_of(SAMPLED_EVERY);
        if self.unfinished < SAMPLED_EVERY || is_sampled || runner.has_undecided_invariant() {
            let mut results = runner.safety_results_so_far();
            for result in &mut results {
                result.is_required |= self.checklist.requires(result.kind, &result.name);
            }
            self.add_results(&results);
            self.add_beside_ignored(runner, &results);
        } else {
            self.add_beside_ignored(runner, &[]);
        }
    }

    pub(crate) fn merge(&mut self, other: Self) {
        self.checklist.merge(&other.checklist);
        self.has_crash = self.has_crash.max(other.has_crash);
        self.reach.merge(other.reach);
        for (name, has_held) in other.beside_ignored {
            *self.beside_ignored.entry(name).or_insert(true) &= has_held;
        }
        if let Some(goals) = other.goals_of_episodes {
            self.goals_of_episodes.get_or_insert_default().extend(goals);
        }
    }
}

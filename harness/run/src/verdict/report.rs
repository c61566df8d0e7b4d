//! The report of a run.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use orrery_sim::groups::Groups;
use orrery_sim::ledger::{Counters, Ledger, MessageCount, Probes, Tally};

use crate::verdict::fact::Fact;
#[doc(hidden)]
pub(crate) use crate::verdict::fact::verbatim;
pub(crate) use crate::verdict::failure::LINEARIZABILITY;
pub(crate) use crate::verdict::failure::{Failure, FailureKind};
#[doc(hidden)]
use crate::verdict::properties::{PropertyKind, PropertyResult};

/// The verdict of a run. Unknown never counts as pass.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, schemars::JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// Everything that was judged holds, and every goal was reached.
    Pass,
    /// A rule was violated, a goal missed, or a node panicked.
    Fail,
    /// The run reached no verdict: a spent budget, a trigger that never fired, an undecided check.
    Unknown,
    /// The run could not be made.
    Error,
}

impl Verdict {
    /// The verdict in one word.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Pass => "pass",
            Self::Fail => "fail",
            Self::Unknown => "unknown",
            Self::Error => "error",
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.word())
    }
}

/// The result of a goal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GoalReport {
    /// Its name.
    pub name: String,
    /// The event at which it was reached.
    pub reached_at_event: Option<u64>,
    /// The time of that event.
    pub reached_at_ns: Option<u64>,
    /// Why it was not reached.
    pub reason: Option<String>,
}

/// One value of a statistic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Measured {
    /// The measured integer.
    pub value: i64,
    /// The divisor for display.
    pub scale: u64,
}

/// The report of one run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// The scenario's name.
    pub scenario: String,
    /// Its seed.
    pub seed: u64,
    /// The actual verdict.
    pub verdict: Verdict,
    /// The verdict that the scenario expects.
    pub expected: Verdict,
    /// Whether the two verdicts are equal.
    pub as_expected: bool,
    /// The token that reproduces this run.
    pub token: String,
    /// The digest of the run, in hexadecimal.
    pub digest: String,
    /// The number of events.
    pub events: u64,
    /// The number of messages sent.
    pub messages: u64,
    /// The time of the last event, or the end of the run.
    pub sim_ns: u64,
    /// For each checked invariant, whether it held. [`Runnable::conclude`](crate::runnable::Runnable::conclude)
    /// also lists those that were not checked.
    pub invariants: BTreeMap<String, bool>,
    /// Why the run did not pass.
    pub violation: Option<Failure>,
    /// The results of the goals.
    pub goals: Vec<GoalReport>,
    /// How often each probe was reached; zero if it was not.
    pub probes: BTreeMap<String, u64>,
    /// Faults by family.
    pub ledger: BTreeMap<String, Tally>,
    /// Statistics by name, as measured. They must be divided by their scale for display.
    #[serde(skip)]
    pub stats: BTreeMap<String, Measured>,
    /// Messages by kind.
    pub message_kinds: BTreeMap<String, MessageCount>,
    /// The first uncaught exception of a program, with its place, if the rules of the run let it pass.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uncaught: Option<String>,
}

impl Report {
    /// The report for people: the facts of its failure call the nodes of groups by their names.
    #[doc(hidden)]
    #[must_use]
    pub fn with_names(&self, groups: &Groups) -> Self {
        let mut report = self.clone();
        for fact in report.violation.iter_mut().flat_map(|failure| &mut failure.facts) {
            if !Fact::decode(fact).is_quotation {
                *fact = groups.with_names(fact).into();
            }
        }
        report
    }

    /// Why the run has failed, if that is its verdict.
    #[doc(hidden)]
    pub fn failing(&self) -> Option<&Failure> {
        self.violation.as_ref().filter(|_| self.verdict == Verdict::Fail)
    }

    /// The results that a report alone shows, for a run of which nothing else is known.
    #[doc(hidden)]
    pub fn properties(&self) -> Vec<PropertyResult> {
        let failure = self.violation.as_ref();
        let facts = failure.map(|failure| failure.facts.join("; ")).unwrap_or_default();
        let invariants = self.invariants.iter().map(|(name, has_held)| {
            let kind = PropertyKind::Invariant;
            if *has_held { kind.held(name) } else { kind.violated(name, &facts) }
        });
        let goals = self.goals.iter().map(|GoalReport { name, reason, .. }| match reason {
            None => PropertyKind::Goal.held(name),
            Some(reason) if failure.is_some_and(Failure::is_goal) => {
                PropertyKind::Goal.violated(name, reason)
            }
            Some(_) => PropertyKind::Goal.not_checked(name, "the run ended first"),
        });
        invariants.chain(goals).collect()
    }
}

// These functions do not depend on the protocol. Inside of the runner they would be compiled once for each.

/// How often each probe was reached. Probes of the protocol that were not reached have 0.
pub(crate) fn probes(names: &[&str], probes: &Probes) -> BTreeMap<String, u64> {
    let mut all: BTreeMap<String, u64> = names.iter().map(|name| ((*name).into(), 0)).collect();
    all.extend(probes.hits().map(|(name, count)| (name.to_string(), count)));
    all
}

/// The ledger by the families' names.
pub(crate) fn tallies(ledger: &Ledger) -> BTreeMap<String, Tally> {
    ledger.families().map(|(family, tally)| (family.name().to_string(), tally)).collect()
}

/// The messages by kind.
pub(crate) fn message_kinds(counters: &Counters) -> BTreeMap<String, MessageCount> {
    counters.messages().map(|(kind, count)| (kind.to_string(), count)).collect()
}

//! Why a run has not passed, as runs, searches and stories work with it. [`Failure`](super::report::Failure) is its released form.
//!
//! These types are private, so they can gain fields. `compat/failure.rs` converts them, and `compat/fact.rs` reads a fact that is given
//! as text.

use orrery_sim::Violation;

use crate::run::verdict::report::FailureKind;

/// The reason why a run did not pass.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Finding {
    pub kind: FailureKind,
    /// The name of the check that found it. One monitor can check several rules.
    pub found_by: String,
    pub rule: String,
    /// The source of the rule.
    pub source: String,
    pub facts: Vec<Fact>,
    /// The number and the time of the event at which it was found.
    pub event: u64,
    pub time_ns: u64,
    /// A drawing in text.
    pub picture: Option<String>,
}

impl Finding {
    /// The finding of a violated invariant.
    pub(crate) fn of_violation(violation: Violation) -> Self {
        Self::new(FailureKind::Invariant, violation.rule, violation.source, violation.facts)
    }

    /// The same, found at this event and time.
    pub(crate) fn at(self, event: u64, time_ns: u64) -> Self {
        Self { event, time_ns, ..self }
    }

    /// Whether it is a missed goal, which shows only at the end of a run.
    pub(crate) fn is_goal(&self) -> bool {
        self.kind == FailureKind::Goal
    }

    /// Whether it was found in the clients' history.
    pub(crate) const fn is_of_history(&self) -> bool {
        matches!(self.kind, FailureKind::Linearizability | FailureKind::History)
    }

    /// Whether the same check has found a violation of the same rule.
    pub(crate) fn has_rule_of(&self, other: &Self) -> bool {
        self.found_by == other.found_by && self.rule == other.rule
    }

    /// Its facts as text.
    pub(crate) fn sentences(&self) -> Vec<String> {
        self.facts.iter().map(|fact| fact.written.clone()).collect()
    }
}

/// One fact of a failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Fact {
    /// The whole sentence, with its times and events.
    pub written: String,
    /// Its words. A fact about one event has neither its time nor its number here.
    pub text: String,
    /// The events that it is about.
    pub events: Vec<u64>,
    /// Whether it is a line of a program.
    pub is_quotation: bool,
    /// Whether it is the checker's sentence about one operation.
    pub is_narration: bool,
    /// If `text` has lost the time of its event: the number of its bytes that came after that time.
    pub after_time: Option<usize>,
}

impl Fact {
    /// Its words, with `time` in the place of the time that they have lost.
    pub(crate) fn text_at(&self, time: &str) -> String {
        let Some(after) = self.after_time else { return self.text.clone() };
        match self.text.len().checked_sub(after) {
            Some(place @ 1..) => {
                format!("{} at {time}{}", &self.text[..place], &self.text[place..])
            }
            // The time came first.
            _ => format!("at {time}, {}", self.text),
        }
    }

    /// Its event, if it is about exactly one.
    pub(crate) fn event(&self) -> Option<u64> {
        if let [event] = self.events[..] { Some(event) } else { None }
    }
}

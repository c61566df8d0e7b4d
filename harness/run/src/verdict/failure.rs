//! Why a run has not passed.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use orrery_check::{ClientNames, Explanation};
use orrery_sim::Violation;
use orrery_sim::world::Impurity;

use crate::verdict::fact::Fact;

/// The reason why a run did not pass.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(from = "StoredFailure")]
#[non_exhaustive]
pub struct Failure {
    /// What kind of check found it.
    #[serde(skip)]
    pub kind: FailureKind,
    /// The name of the check that found it, for people and files. One monitor can check several rules.
    pub found_by: String,
    /// The rule that was violated.
    pub rule: String,
    /// The source of the rule.
    pub source: String,
    /// The facts that conflict, each with node, term, index and time.
    pub facts: Vec<String>,
    /// The number of the event at which it was found.
    pub event: u64,
    /// The time of that event in nanoseconds.
    pub time_ns: u64,
    /// A drawing in text, if there is one.
    pub picture: Option<String>,
    /// What the picture of a wrong history was drawn from. Files keep only the picture.
    #[serde(skip)]
    pub explanation: Option<Arc<(Explanation, ClientNames)>>,
}

/// A failure as files have it. Its kind follows from the name of its check.
#[derive(Deserialize)]
struct StoredFailure {
    found_by: String,
    rule: String,
    source: String,
    facts: Vec<String>,
    event: u64,
    time_ns: u64,
    picture: Option<String>,
}

impl From<StoredFailure> for Failure {
    fn from(stored: StoredFailure) -> Self {
        let StoredFailure { found_by, rule, source, facts, event, time_ns, picture } = stored;
        let kind = FailureKind::of(&found_by, &rule);
        Self { kind, found_by, rule, source, facts, event, time_ns, picture, explanation: None }
    }
}

/// Compares what files keep, so that a failure equals its stored copy.
impl PartialEq for Failure {
    fn eq(&self, other: &Self) -> bool {
        self.has_rule_of(other)
            && (&self.source, &self.facts, &self.picture)
                == (&other.source, &other.facts, &other.picture)
            && (self.event, self.time_ns) == (other.event, other.time_ns)
    }
}

impl Eq for Failure {}

/// What kind of check a run did not pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FailureKind {
    /// An invariant or a conformance rule is violated.
    Invariant,
    /// A goal was missed.
    Goal,
    /// The clients' history is not linearizable.
    Linearizability,
    /// The clients' history violates another rule.
    History,
    /// A node is not deterministic.
    Purity,
    /// A node panicked.
    Panic,
    /// The run has no verdict.
    Undecided,
}

impl FailureKind {
    /// The kind of a failure of `rule` that is [found by](Failure::found_by) this check.
    pub fn of(found_by: &str, rule: &str) -> Self {
        use FailureKind::{Goal, History, Invariant, Linearizability, Panic, Purity, Undecided};
        // `Invariant` precedes the kinds whose rule is never their name, so an invariant may be called `purity`.
        [Goal, Linearizability, History, Invariant, Purity, Panic, Undecided]
            .into_iter()
            .find(|kind| kind.found_by(rule) == found_by)
            .unwrap_or(Invariant)
    }

    /// What a failure of `rule` is [found by](Failure::found_by). Stored files have this text.
    fn found_by(self, rule: &str) -> String {
        match self {
            Self::Invariant => rule.into(),
            Self::Goal => format!("goal `{rule}`"),
            Self::Linearizability => LINEARIZABILITY.into(),
            Self::History => HISTORY.into(),
            Self::Purity => PURITY.into(),
            Self::Panic => "panic".into(),
            Self::Undecided => "undecided".into(),
        }
    }
}

/// The name of the linearizability check, and of its rule.
pub const LINEARIZABILITY: &str = "linearizability";

/// The name of the checks for other consistencies.
pub const HISTORY: &str = "history";

/// The name of the check that nodes are deterministic.
pub(crate) const PURITY: &str = "purity";

/// The words before the name of a missed goal.
pub const GOAL_NOT_REACHED: &str = "goal not reached: ";

/// Which rule or goal a [`Failure`] is about. `Display` writes its [title](Failure::title).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailureTitle {
    /// The name of the rule or of the goal.
    pub rule: String,
    /// The source of the rule, if the title names one.
    pub source: Option<String>,
    /// Whether it is a missed goal.
    pub is_goal: bool,
}

impl FailureTitle {
    /// The title of `failure`.
    pub fn of(failure: &Failure) -> Self {
        let is_goal = failure.is_goal();
        let source = if is_goal { None } else { Some(failure.source.clone()) };
        Self { rule: failure.rule.clone(), source, is_goal }
    }

    /// The title without the source of the rule.
    pub fn headline(&self) -> String {
        if self.is_goal { format!("{GOAL_NOT_REACHED}{}", self.rule) } else { self.rule.clone() }
    }

    /// The title as a statement: the rule is violated, or the goal is not reached.
    pub fn statement(&self) -> String {
        if self.is_goal { self.to_string() } else { format!("{self} is violated") }
    }
}

impl fmt::Display for FailureTitle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.source {
            Some(source) => write!(f, "{} ({source})", self.headline()),
            None => f.write_str(&self.headline()),
        }
    }
}

impl Failure {
    /// A failure without facts, before the first event.
    pub fn new(kind: FailureKind, rule: &str, source: &str) -> Self {
        Self {
            kind,
            found_by: kind.found_by(rule),
            rule: rule.into(),
            source: source.into(),
            facts: vec![],
            event: 0,
            time_ns: 0,
            picture: None,
            explanation: None,
        }
    }

    /// The failure of a violated invariant, before the first event.
    pub fn of_violation(violation: Violation) -> Self {
        Self::new(FailureKind::Invariant, violation.rule, violation.source)
            .with_facts(violation.facts)
    }

    /// The failure of a handler that gave two results for the same input.
    pub(crate) fn of_impurity(impurity: &Impurity, time_ns: u64) -> Self {
        let Impurity { handler, node, difference, event } = impurity;
        let source = "a node is a deterministic state machine";
        let facts = vec![format!("{handler} of {node} gave two answers"), difference.clone()];
        Self::new(FailureKind::Purity, "same inputs, same effects", source)
            .with_facts(facts)
            .at(*event, time_ns)
    }

    /// The same with these facts.
    pub fn with_facts(self, facts: Vec<String>) -> Self {
        Self { facts, ..self }
    }

    /// The same, found at this event and time.
    pub fn at(self, event: u64, time_ns: u64) -> Self {
        Self { event, time_ns, ..self }
    }

    /// Whether it is a missed goal, which shows only at the end of a run.
    pub fn is_goal(&self) -> bool {
        self.kind == FailureKind::Goal
    }

    /// Whether it was found in the clients' history.
    pub const fn is_of_history(&self) -> bool {
        matches!(self.kind, FailureKind::Linearizability | FailureKind::History)
    }

    /// Whether the same check has found a violation of the same rule.
    pub fn has_rule_of(&self, other: &Self) -> bool {
        self.found_by == other.found_by && self.rule == other.rule
    }

    /// The rule and its source, or the goal that was not reached.
    pub fn title(&self) -> String {
        FailureTitle::of(self).to_string()
    }

    /// The rule, or the goal that was not reached.
    pub fn headline(&self) -> String {
        FailureTitle::of(self).headline()
    }

    /// The facts that a report prints. The first fact of a wrong history is one long sentence, such as "The history is not
    /// linearizable: ..". It is left out if the other facts repeat it in plain words.
    pub fn plain_facts(&self) -> &[String] {
        const SUMMARIES: [&str; 2] = ["The history is not ", "no order of the operations "];
        let Some((first, rest)) = self.facts.split_first() else { return &[] };
        let is_summary = SUMMARIES.iter().any(|start| first.starts_with(start));
        if is_summary && rest.iter().any(|fact| Fact::decode(fact).is_narration) {
            rest
        } else {
            &self.facts
        }
    }

    /// Its [plain facts](Self::plain_facts), with the events that each one cites.
    pub fn read_facts(&self) -> Vec<Fact> {
        self.plain_facts().iter().map(|fact| Fact::decode(fact)).collect()
    }

    /// The events that its facts cite by their numbers.
    pub fn cited_events(&self) -> impl Iterator<Item = u64> {
        self.read_facts().into_iter().flat_map(|fact| fact.events)
    }

    /// The first fact, for the first line of a failed test. No trace stands beside that line, so it leaves out the event of a panic.
    pub fn summary_fact(&self) -> Option<String> {
        let fact = self.facts.first()?;
        if self.kind == FailureKind::Panic {
            return Some(fact.replacen(&format!(" (#{}):", self.event), ":", 1));
        }
        Some(fact.clone())
    }

    /// Whether the impure handler was called on a copy of its node. `on_start` and `forge` are called twice without one.
    pub fn is_of_copy(&self) -> bool {
        self.facts
            .first()
            .is_some_and(|fact| fact.starts_with("on_") && !fact.starts_with("on_start"))
    }
}

//! What a failure carries in its texts: its kind, and the handler and the events that its facts name.

use orrery_sim::groups::Groups;
use orrery_sim::world::Impurity;

use crate::run::verdict::finding::{Fact, Finding};
use crate::run::verdict::report::{Failure, FailureKind, Report, Verdict};

impl FailureKind {
    /// The kind of a failure of `rule` that is [found by](Failure::found_by) this check.
    pub(crate) fn of(found_by: &str, rule: &str) -> Self {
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
pub(crate) const LINEARIZABILITY: &str = "linearizability";

/// The name of the checks for other consistencies.
pub const HISTORY: &str = "history";

/// The name of the check that nodes are deterministic.
pub const PURITY: &str = "purity";

/// The words before the name of a missed goal.
pub const GOAL_NOT_REACHED: &str = "goal not reached: ";

/// A failure's [title](Failure::title) as a statement: the rule is violated, or the goal is not reached.
pub fn statement(title: &str) -> String {
    if title.starts_with(GOAL_NOT_REACHED) { title.into() } else { format!("{title} is violated") }
}

/// A failure's [title](Failure::title) without the source of its rule.
pub(super) fn without_source(title: &str) -> &str {
    title.split(" (").next().unwrap_or(title)
}

impl Failure {
    /// A failure without facts, before the first event.
    pub fn new(kind: FailureKind, rule: &str, source: &str) -> Self {
        Self {
            found_by: kind.found_by(rule),
            rule: rule.into(),
            source: source.into(),
            facts: vec![],
            event: 0,
            time_ns: 0,
            picture: None,
        }
    }

    /// What kind of check found it.
    pub fn kind(&self) -> FailureKind {
        FailureKind::of(&self.found_by, &self.rule)
    }

    /// The rule and its source, or the goal that was not reached.
    pub fn title(&self) -> String {
        if self.is_goal() { self.headline() } else { format!("{} ({})", self.rule, self.source) }
    }

    /// The rule, or the goal that was not reached.
    pub fn headline(&self) -> String {
        if self.is_goal() { format!("{GOAL_NOT_REACHED}{}", self.rule) } else { self.rule.clone() }
    }

    /// The facts that a report prints. The first fact of a wrong history is released as one long sentence, which the others
    /// repeat in plain words.
    #[doc(hidden)]
    pub fn plain_facts(&self) -> &[String] {
        &self.facts[self.facts.len() - Finding::from(self).plain_facts().len()..]
    }

    /// The events that its facts cite by their numbers.
    pub fn cited_events(&self) -> impl Iterator<Item = u64> {
        self.plain_facts().iter().flat_map(|fact| Fact::decode(fact).events)
    }

    /// The first fact, for the first line of a failed test. That line was released without the event of a panic.
    pub(crate) fn summary_fact(&self) -> Option<String> {
        let fact = self.facts.first()?;
        if self.kind() == FailureKind::Panic {
            return Some(fact.replacen(&format!(" (#{}):", self.event), ":", 1));
        }
        Some(fact.clone())
    }

    /// Whether the impure handler was called on a copy of its node. `on_start` and `forge` are called twice without one.
    pub(crate) fn is_of_copy(&self) -> bool {
        self.facts
            .first()
            .is_some_and(|fact| fact.starts_with("on_") && !fact.starts_with("on_start"))
    }
}

impl From<&Failure> for Finding {
    fn from(failure: &Failure) -> Self {
        Self {
            kind: failure.kind(),
            found_by: failure.found_by.clone(),
            rule: failure.rule.clone(),
            source: failure.source.clone(),
            facts: failure.facts.iter().map(|fact| Fact::decode(fact)).collect(),
            event: failure.event,
            time_ns: failure.time_ns,
            picture: failure.picture.clone(),
        }
    }
}

impl Finding {
    /// A finding before the first event. Its facts are read here, once.
    pub(crate) fn new(kind: FailureKind, rule: &str, source: &str, facts: Vec<String>) -> Self {
        Self { kind, ..Self::from(&Failure { facts, ..Failure::new(kind, rule, source) }) }
    }

    /// The finding of a handler that gave two results for the same input.
    pub(crate) fn of_impurity(impurity: &Impurity, time_ns: u64) -> Self {
        let Impurity { handler, node, difference, event } = impurity;
        let source = "a node is a deterministic state machine";
        let facts = vec![format!("{handler} of {node} gave two answers"), difference.clone()];
        Self::new(FailureKind::Purity, "same inputs, same effects", source, facts)
            .at(*event, time_ns)
    }

    /// Its released form, for a user's code or as a result.
    pub(crate) fn to_failure(&self) -> Failure {
        Failure {
            found_by: self.found_by.clone(),
            rule: self.rule.clone(),
            source: self.source.clone(),
            facts: self.sentences(),
            event: self.event,
            time_ns: self.time_ns,
            picture: self.picture.clone(),
        }
    }

    /// As [`Failure::plain_facts`].
    pub(crate) fn plain_facts(&self) -> &[Fact] {
        const SUMMARIES: [&str; 2] = ["The history is not ", "no order of the operations "];
        let Some((first, rest)) = self.facts.split_first() else { return &[] };
        let is_summary = SUMMARIES.iter().any(|start| first.written.starts_with(start));
        if is_summary && rest.iter().any(|fact| fact.is_narration) { rest } else { &self.facts }
    }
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

    /// Why the run did not pass.
    pub(crate) fn finding(&self) -> Option<Finding> {
        self.violation.as_ref().map(Finding::from)
    }

    /// The same, if the run has failed.
    pub(crate) fn failing(&self) -> Option<Finding> {
        if self.verdict == Verdict::Fail { self.finding() } else { None }
    }
}

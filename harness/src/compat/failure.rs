//! What a failure carries in its texts: its kind, and the handler and the events that its facts name.

use orrery_sim::world::Impurity;

use super::fact::Fact;
use crate::run::report::{Failure, FailureKind};

impl FailureKind {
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
        use FailureKind::{Goal, History, Invariant, Linearizability, Panic, Purity, Undecided};
        // `Invariant` precedes the kinds whose rule is never their name, so an invariant may be called `purity`.
        [Goal, Linearizability, History, Invariant, Purity, Panic, Undecided]
            .into_iter()
            .find(|kind| kind.found_by(&self.rule) == self.found_by)
            .unwrap_or(Invariant)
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
        match &self.facts[..] {
            [first, rest @ ..]
                if ["The history is not ", "no order of the operations "]
                    .iter()
                    .any(|it| first.starts_with(it))
                    && rest.iter().any(|fact| Fact::decode(fact).is_narration) =>
            {
                rest
            }
            all => all,
        }
    }

    /// The events that its facts cite by their numbers.
    pub fn cited_events(&self) -> impl Iterator<Item = u64> {
        self.plain_facts().iter().flat_map(|fact| Fact::decode(fact).events)
    }

    /// The facts that say what is wrong, without the lines of programs.
    pub(crate) fn central_facts(&self) -> impl Iterator<Item = &String> {
        self.plain_facts().iter().filter(|fact| !Fact::decode(fact).is_quotation)
    }

    /// The first fact, for the first line of a failed test. That line was released without the event of a panic.
    pub(crate) fn summary_fact(&self) -> Option<String> {
        let fact = self.facts.first()?;
        if self.kind() == FailureKind::Panic {
            return Some(fact.replacen(&format!(" (#{}):", self.event), ":", 1));
        }
        Some(fact.clone())
    }

    /// The failure of a handler that gave two results for the same input.
    pub(crate) fn of_impurity(impurity: &Impurity, time_ns: u64) -> Self {
        let Impurity { handler, node, difference, event } = impurity;
        let source = "a node is a deterministic state machine";
        Self {
            facts: vec![format!("{handler} of {node} gave two answers"), difference.clone()],
            event: *event,
            time_ns,
            ..Self::new(FailureKind::Purity, "same inputs, same effects", source)
        }
    }

    /// Whether the impure handler was called on a copy of its node. `on_start` and `forge` are called twice without one.
    pub(crate) fn is_of_copy(&self) -> bool {
        self.facts
            .first()
            .is_some_and(|fact| fact.starts_with("on_") && !fact.starts_with("on_start"))
    }
}

/// Separates a fact from its event.
pub(crate) struct Citations;

impl Citations {
    /// The [text](Fact::text) and the [event](Fact::event) of a fact.
    pub(crate) fn split(written: &str) -> (String, Option<u64>) {
        let fact = Fact::decode(written);
        let event = fact.event();
        (fact.text, event)
    }
}

//! What a failure carries in its texts: its kind, and the handler and the events that its facts name.

use orrery_sim::world::Impurity;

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

/// What one of a failure's facts names.
pub(crate) struct Citations<'a>(Vec<&'a str>);

impl<'a> Citations<'a> {
    pub(crate) fn of(fact: &'a str) -> Self {
        let words = fact.split(|letter: char| !letter.is_alphanumeric() && letter != '.');
        Self(words.map(|word| word.trim_end_matches('.')).collect())
    }

    /// The events that end operations, as in `events 87 and 119`.
    pub(crate) fn events(&self) -> impl Iterator<Item = u64> {
        self.0.windows(4).filter_map(|words| match words {
            ["events", _, "and", end] => end.parse().ok(),
            _ => None,
        })
    }

    /// The events that a fact names as `#87`, `event 87`, or first in `events 87 and 119`.
    pub(crate) fn numbers(fact: &str) -> impl Iterator<Item = u64> {
        let rests = ["(#", " #", "event ", "events "].map(|before| fact.split(before).skip(1));
        rests.into_iter().flatten().filter_map(|rest| {
            rest.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
        })
    }

    /// The times, as in `0.456000s`, in microseconds.
    pub(crate) fn micros(&self) -> impl Iterator<Item = u64> {
        self.0.iter().filter_map(|word| {
            let (seconds, fraction) = word.strip_suffix('s')?.split_once('.')?;
            [seconds, fraction].concat().parse().ok().filter(|_| fraction.len() == 6)
        })
    }

    /// How early it names a node or a note, if it does.
    pub(crate) fn position(&self, name: &str) -> Option<usize> {
        self.0.iter().position(|word| word.eq_ignore_ascii_case(name))
    }
}

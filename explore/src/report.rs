//! The result of an exploration.

use std::fmt;

use crate::model::{Demand, Model};

/// The result of an exploration of `M`.
pub type ReportOf<M> = Report<<M as Model>::State, <M as Model>::Action>;

/// The result of an exploration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report<S, A> {
    /// The number of different states. With symmetry, states that differ only by a permutation count once.
    pub states: u64,
    /// The number of actions taken.
    pub transitions: u64,
    /// How often states were reached, including the initial states and repetitions. Other checkers call this the number
    /// of generated states.
    pub generated: u64,
    /// The number of states without actions.
    pub terminal: u64,
    /// The number of actions on the longest path followed. Breadth-first, this is the largest distance of a state from
    /// its nearest initial state.
    pub depth: u32,
    /// Why not everything was examined; `None` if everything was.
    pub bound: Option<Bound>,
    /// The number of pairs of different states with the same fingerprint. Only an audit detects them.
    pub collisions: u64,
    /// The result for each property, in the model's order.
    pub judged: Vec<Judged<S, A>>,
}

/// Why an exploration did not examine everything.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bound {
    /// Paths with more actions than this were cut off.
    Depth(u32),
    /// This many states were found, and there are more.
    States(u64),
    /// There are states outside of the model's boundary.
    Boundary,
    /// The search stopped when a property was violated.
    Violation,
    /// The search stopped when all properties were decided.
    Decided,
}

impl fmt::Display for Bound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Depth(depth) => write!(f, "paths of more than {depth} actions were not followed"),
            Self::States(states) => write!(f, "there are more than {states} states"),
            Self::Boundary => f.write_str("there are states outside the boundary"),
            Self::Violation => f.write_str("it stopped at a violation"),
            Self::Decided => f.write_str("it stopped when nothing was left to check"),
        }
    }
}

/// A property with its result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judged<S, A> {
    /// The name of the property.
    pub property: String,
    /// The kind of the property.
    pub demand: Demand,
    /// The result.
    pub finding: Finding<S, A>,
}

/// The result for a property.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Finding<S, A> {
    /// The property holds. If it must be true in some state, the path leads to such a state.
    Holds(Option<Path<S, A>>),
    /// The property is violated, and the path is a counterexample. There is no path if a property that must be true in
    /// some state is true in none.
    Violated(Option<Path<S, A>>),
    /// The examined states do not decide the property.
    Unknown(Bound),
}

impl<S, A> Finding<S, A> {
    /// Whether the property is known to hold.
    pub const fn is_holding(&self) -> bool {
        matches!(self, Self::Holds(_))
    }

    /// Whether the property is known to be violated.
    pub const fn is_violated(&self) -> bool {
        matches!(self, Self::Violated(_))
    }

    /// Whether the property is undecided.
    pub const fn is_unknown(&self) -> bool {
        matches!(self, Self::Unknown(_))
    }

    /// The example or counterexample, if there is one.
    pub const fn path(&self) -> Option<&Path<S, A>> {
        match self {
            Self::Holds(path) | Self::Violated(path) => path.as_ref(),
            Self::Unknown(_) => None,
        }
    }
}

/// The result for all properties together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// All properties hold, and all states needed to show this were examined.
    Holds,
    /// At least one property is violated.
    Violated,
    /// No property is violated, but not all are known to hold.
    Unknown,
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Holds => "holds",
            Self::Violated => "violated",
            Self::Unknown => "unknown",
        })
    }
}

/// A path through the states from an initial one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Path<S, A> {
    /// The first state.
    pub initial: S,
    /// Each action with the state that it led to.
    pub steps: Vec<(A, S)>,
    /// If the path is infinite, the number of steps after which the repeated part begins. The state there is equal to
    /// the last one, or interchangeable with it.
    pub repeats_from: Option<usize>,
}

impl<S, A> Path<S, A> {
    /// The last state.
    pub fn last(&self) -> &S {
        self.steps.last().map_or(&self.initial, |(_, state)| state)
    }

    /// The actions, in order.
    pub fn actions(&self) -> impl Iterator<Item = &A> {
        self.steps.iter().map(|(action, _)| action)
    }
}

impl<S: fmt::Debug, A: fmt::Debug> fmt::Display for Path<S, A> {
    /// One line per state and action.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "       {:?}", self.initial)?;
        for (at, (action, state)) in self.steps.iter().enumerate() {
            writeln!(f, "{:>5}. {action:?}", at + 1)?;
            writeln!(f, "       {state:?}")?;
        }
        match self.repeats_from {
            Some(0) => writeln!(f, "       and so on forever, from the beginning"),
            Some(steps) => writeln!(f, "       and so on forever, from after step {steps}"),
            None => Ok(()),
        }
    }
}

impl<S, A> Report<S, A> {
    /// The result for all properties together. Without properties, it says whether everything was examined.
    pub fn verdict(&self) -> Verdict {
        let mut findings = self.judged.iter().map(|judged| &judged.finding);
        if findings.clone().any(Finding::is_violated) {
            Verdict::Violated
        } else if findings.any(Finding::is_unknown)
            || (self.judged.is_empty() && self.bound.is_some())
        {
            Verdict::Unknown
        } else {
            Verdict::Holds
        }
    }

    /// The result for the property with this name.
    pub fn finding(&self, property: &str) -> Option<&Finding<S, A>> {
        self.judged.iter().find(|judged| judged.property == property).map(|judged| &judged.finding)
    }
}

impl<S: fmt::Debug, A: fmt::Debug> fmt::Display for Report<S, A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { states, transitions, terminal, depth, .. } = self;
        writeln!(
            f,
            "{}: {states} states, {transitions} transitions, depth {depth}, {terminal} terminal",
            self.verdict()
        )?;
        if let Some(bound) = self.bound {
            writeln!(f, "not everything was explored: {bound}")?;
        }
        if self.collisions > 0 {
            writeln!(f, "{} states have the fingerprint of another one", self.collisions)?;
        }
        for Judged { property, demand, finding } in &self.judged {
            match finding {
                Finding::Holds(_) => writeln!(f, "{demand} {property}: holds")?,
                Finding::Violated(None) => {
                    writeln!(f, "{demand} {property}: violated, in no state")?;
                }
                Finding::Violated(Some(path)) => {
                    write!(f, "{demand} {property}: violated\n{path}")?;
                }
                Finding::Unknown(bound) => writeln!(f, "{demand} {property}: unknown, {bound}")?,
            }
        }
        Ok(())
    }
}

//! The interface of a model.

use std::fmt;
use std::hash::Hash;

/// A state machine with choices. In each state it lists the possible actions, and each action leads to one state.
///
/// All methods must depend only on their arguments. The explorer keeps fingerprints, not states, and reconstructs a
/// path by repeating its actions. States are compared and hashed, so they must not contain anything that should not
/// distinguish them, such as times, event counters or histories.
pub trait Model {
    /// A state. The explorer spends most of its time cloning states into existing ones (`clone_from`). This is fast for
    /// a flat struct, and a `Vec` keeps its memory.
    type State: Clone + Eq + Hash;
    /// An action that is possible in a state.
    type Action: Clone + Eq + Hash + fmt::Debug;

    /// The initial states.
    fn initial(&self) -> Vec<Self::State>;

    /// Adds the possible actions in `state` to `actions`, which is empty. Every listed action must be possible. The
    /// order is part of the model, because counterexamples refer to it.
    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>);

    /// Changes `state` to the state after `action`, which is one of those that it lists.
    fn step(&self, state: &mut Self::State, action: &Self::Action);

    /// The properties to check.
    fn properties(&self) -> Vec<Property<Self>>
    where
        Self: Sized,
    {
        Vec::new()
    }

    /// Whether `state` is examined. States outside of the boundary are not counted, and states that can only be reached
    /// through them are not found. A property that no state inside violates is then [unknown](crate::Bound::Boundary).
    fn boundary(&self, _state: &Self::State) -> bool {
        true
    }

    /// Replaces `state` by the representative of all states that differ from it only by a permutation of
    /// interchangeable processes. [`Explorer::symmetry`](crate::Explorer::symmetry) uses it. The result must be one of
    /// these states. The reduction is best if it is always the same one, which sorting the processes by their whole
    /// state achieves.
    fn canonicalize(&self, _state: &mut Self::State) {}
}

/// The kind of a property.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Demand {
    /// The predicate is true in every state.
    Always,
    /// The predicate is true in at least one state.
    Sometimes,
    /// The predicate becomes true on every path that is infinite or ends in a state without actions. No fairness is
    /// assumed: an action that is possible forever may never be taken.
    Eventually,
}

impl fmt::Display for Demand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Always => "always",
            Self::Sometimes => "sometimes",
            Self::Eventually => "eventually",
        })
    }
}

/// A predicate on states.
type Question<M> = Box<dyn Fn(&M, &<M as Model>::State) -> bool>;

/// A property of a model's states.
pub struct Property<M: Model + ?Sized> {
    /// The name of the property, for display.
    pub name: String,
    /// The kind of the property.
    pub demand: Demand,
    pub(crate) holds: Question<M>,
}

impl<M: Model> Property<M> {
    /// A state decides an `Always` property by violating it, and a `Sometimes` property by satisfying it.
    #[inline]
    pub(crate) fn is_decided_by(&self, model: &M, state: &M::State) -> bool {
        (self.holds)(model, state) == (self.demand == Demand::Sometimes)
    }

    /// Requires that `holds` is true in every state.
    pub fn always(
        name: impl Into<String>,
        holds: impl Fn(&M, &M::State) -> bool + 'static,
    ) -> Self {
        Self { name: name.into(), demand: Demand::Always, holds: Box::new(holds) }
    }

    /// Requires that `holds` is true in at least one state.
    pub fn sometimes(
        name: impl Into<String>,
        holds: impl Fn(&M, &M::State) -> bool + 'static,
    ) -> Self {
        Self { name: name.into(), demand: Demand::Sometimes, holds: Box::new(holds) }
    }

    /// Requires that `holds` becomes true on every path.
    pub fn eventually(
        name: impl Into<String>,
        holds: impl Fn(&M, &M::State) -> bool + 'static,
    ) -> Self {
        Self { name: name.into(), demand: Demand::Eventually, holds: Box::new(holds) }
    }
}

impl<M: Model> fmt::Debug for Property<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.demand, self.name)
    }
}

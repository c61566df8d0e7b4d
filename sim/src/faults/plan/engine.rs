//! Actions and items as the engine executes them.
//!
//! Programs may match on all variants of [`Action`], so it cannot gain one. The types here can grow. A world converts each
//! `Action` and [`Item`] when it receives them, and new kinds of faults are variants of [`EngineAction`].

use crate::time::Duration;

use super::{Action, Family, Item, Part, Target, Trigger, Version};

/// An action of any kind that the engine executes. Every [`Action`] converts into one. `O` is the protocol's operation.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum EngineAction<O> {
    /// An action of one of the [declared kinds](super::ActionKind). Only the conversion from [`Action`] makes this variant,
    /// so it never holds an upgrade.
    #[non_exhaustive]
    Declared(Action<O>),
    /// An upgrade or a rollback. A node that is up crashes, and restarts at once on its journal. A node that is down runs
    /// the version when it restarts.
    Install {
        /// Which node.
        node: Target,
        /// The version that it runs next.
        version: Version,
    },
}

impl<O> EngineAction<O> {
    /// The action, if it is of a declared kind.
    #[doc(hidden)]
    pub const fn declared(&self) -> Option<&Action<O>> {
        match self {
            Self::Declared(action) => Some(action),
            Self::Install { .. } => None,
        }
    }

    /// Its word in stories and digests.
    pub(crate) const fn word(&self) -> &'static str {
        match self {
            Self::Declared(action) => action.kind().word(),
            Self::Install { version, .. } => version.action(),
        }
    }

    /// The family under which the ledger counts it.
    pub(crate) const fn family(&self) -> Option<Family> {
        match self {
            Self::Declared(action) => action.family(),
            Self::Install { .. } => Some(Family::Crash),
        }
    }

    /// The nodes, messages, items and distributions that it names. A world validates these, and waits until each role among
    /// them has a node.
    pub(crate) fn parts(&self) -> Vec<Part<'_, O>> {
        match self {
            Self::Declared(action) => action.parts(),
            Self::Install { node, .. } => vec![Part::Node(node)],
        }
    }

    /// The targets among its parts.
    pub(crate) fn targets(&self) -> impl Iterator<Item = &Target> {
        self.parts().into_iter().flat_map(Part::targets)
    }

    /// The number of effects before the crash, if this is a crash inside an event.
    pub(crate) const fn crashes_after(&self) -> Option<u32> {
        match self {
            Self::Declared(Action::Crash { after_effects, .. }) => *after_effects,
            _ => None,
        }
    }
}

/// An [`Item`] whose action can be of any kind. [`World::with_items`](crate::World::with_items) and
/// [`World::add_engine_item`](crate::World::add_engine_item) add it to a plan.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct EngineItem<O> {
    /// As [`Item::name`].
    pub name: Option<String>,
    /// When it happens.
    pub trigger: Trigger,
    /// As [`Item::within`].
    pub within: Option<Duration>,
    /// What happens.
    pub action: EngineAction<O>,
}

impl<O> EngineItem<O> {
    /// An item without a name, which waits for its trigger until the end of the run.
    pub const fn new(trigger: Trigger, action: EngineAction<O>) -> Self {
        Self { name: None, trigger, within: None, action }
    }

    /// The event directly after which it happens, if that is its trigger.
    pub(crate) const fn after_event(&self) -> Option<u64> {
        match self.trigger {
            Trigger::Behind(event) => Some(event),
            Trigger::At(_) | Trigger::After { .. } | Trigger::When(_) => None,
        }
    }
}

impl<O> From<Item<O>> for EngineItem<O> {
    fn from(Item { name, trigger, within, action }: Item<O>) -> Self {
        Self { name, trigger, within, action: action.into() }
    }
}

//! Actions and items as the engine executes them.
//!
//! Programs may match on all variants of [`Action`], so it cannot gain one. The types here can grow. A world converts each
//! `Action` and [`Item`] when it receives them, and new kinds of faults are variants of [`EngineAction`].
//!
//! Each `match` on an `EngineAction` denies wildcard arms. So the linter lists the places that a new kind of fault needs.

use crate::time::Duration;

use super::{
    Action, ActionKind, Family, Item, MessageAddress, Part, PartMut, Target, Traits, Trigger,
    Version,
};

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
    /// The programs of a Linux machine get `SIGTERM`, and are killed after its grace period. The machine then starts them again.
    Terminate(Target),
}

/// The word of [`EngineAction::Terminate`].
#[doc(hidden)]
pub const TERMINATE: &str = "terminate";

#[doc(hidden)]
#[deny(clippy::wildcard_enum_match_arm)]
impl<O> EngineAction<O> {
    /// The action, if it is of a declared kind.
    pub const fn declared(&self) -> Option<&Action<O>> {
        match self {
            Self::Declared(action) => Some(action),
            Self::Install { .. } | Self::Terminate(_) => None,
        }
    }

    /// The same, to be changed.
    pub const fn declared_mut(&mut self) -> Option<&mut Action<O>> {
        match self {
            Self::Declared(action) => Some(action),
            Self::Install { .. } | Self::Terminate(_) => None,
        }
    }

    /// Its kind, if that is a declared one.
    pub fn kind(&self) -> Option<ActionKind> {
        self.declared().map(Action::kind)
    }

    /// Its word in stories and digests.
    pub const fn word(&self) -> &'static str {
        match self {
            Self::Declared(action) => action.kind().word(),
            Self::Install { version, .. } => version.action(),
            Self::Terminate(_) => TERMINATE,
        }
    }

    /// The family under which the ledger counts it.
    pub const fn family(&self) -> Option<Family> {
        match self {
            Self::Declared(action) => action.family(),
            Self::Install { .. } | Self::Terminate(_) => Some(Family::Crash),
        }
    }

    /// What ends it, and what it does to its node.
    pub const fn traits(&self) -> Traits {
        match self {
            Self::Declared(action) => action.kind().traits(),
            Self::Install { .. } | Self::Terminate(_) => Traits::USUAL,
        }
    }

    /// The nodes, messages, items and distributions that it names. A world validates these, and waits until each role among
    /// them has a node.
    pub fn parts(&self) -> Vec<Part<'_, O>> {
        match self {
            Self::Declared(action) => action.parts(),
            Self::Install { node, .. } | Self::Terminate(node) => vec![Part::Node(node)],
        }
    }

    /// The same, to be changed. The shrinker renumbers and simplifies them.
    pub fn parts_mut(&mut self) -> Vec<PartMut<'_, O>> {
        match self {
            Self::Declared(action) => action.parts_mut(),
            Self::Install { node, .. } | Self::Terminate(node) => vec![PartMut::Node(node)],
        }
    }

    /// The same action with another type of operation.
    ///
    /// # Errors
    /// Those of `read`.
    pub fn try_map<T, E>(self, read: impl FnOnce(O) -> Result<T, E>) -> Result<EngineAction<T>, E> {
        Ok(match self {
            Self::Declared(action) => EngineAction::Declared(action.try_map(read)?),
            Self::Install { node, version } => EngineAction::Install { node, version },
            Self::Terminate(node) => EngineAction::Terminate(node),
        })
    }

    /// The version that it installs, if it is an upgrade or a rollback.
    pub const fn version(&self) -> Option<Version> {
        if let Self::Install { version, .. } = self { Some(*version) } else { None }
    }

    /// The targets among its parts.
    pub fn targets(&self) -> impl Iterator<Item = &Target> {
        self.parts().into_iter().flat_map(Part::targets)
    }

    /// As [`Action::ended_item`].
    pub fn ended_item(&self) -> Option<&str> {
        self.declared()?.ended_item()
    }

    /// As [`Action::message`].
    pub fn message(&self) -> Option<MessageAddress> {
        self.declared()?.message()
    }

    /// The number of effects before the crash, if this is a crash inside an event.
    pub const fn crashes_after(&self) -> Option<u32> {
        let Self::Declared(Action::Crash { after_effects, .. }) = self else { return None };
        *after_effects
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

    /// The same item with another type of operation.
    ///
    /// # Errors
    /// Those of `read`.
    #[doc(hidden)]
    pub fn try_map<T, E>(self, read: impl FnOnce(O) -> Result<T, E>) -> Result<EngineItem<T>, E> {
        let Self { name, trigger, within, action } = self;
        Ok(EngineItem { name, trigger, within, action: action.try_map(read)? })
    }

    /// The event directly after which it happens, if that is its trigger.
    #[doc(hidden)]
    pub const fn behind(&self) -> Option<u64> {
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

impl<O> From<EngineItem<O>> for Item<O> {
    fn from(EngineItem { name, trigger, within, action }: EngineItem<O>) -> Self {
        Self { name, trigger, within, action: action.into() }
    }
}

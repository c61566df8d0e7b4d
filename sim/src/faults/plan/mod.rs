//! The plan of a run: faults and interventions as data, timed, relative or triggered. The engine only
//! executes plans.

mod action;
mod declare;
mod declared;
mod disturbance;
mod family;
mod part;
mod reach;
mod version;

use std::ops::Range;

use serde::Serialize;

use crate::faults::predicate::{EventKind, Predicate};
use crate::support::id::NodeId;
use crate::time::{Duration, SimTime};

pub use action::{Behaviour, DiskFault};
pub use declare::{Declaration, NodeChange, PartText, Traits};
pub use declared::{Action, ActionKind, Family};
pub use disturbance::{Disturbance, LinkFault, MessageFilter};
pub use family::{Drawn, FamilyTraits, Group, Strikes};
pub use part::{Part, PartMut};
pub use reach::{Cut, Flapping};
pub use version::Version;

/// The faults and requests of a run, in the order in which they were written. `O` is the protocol's operation, or its
/// text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan<O> {
    /// The items. The place of an item is the address of its random draws, so an item that is switched off keeps its
    /// place.
    pub items: Vec<Item<O>>,
    /// A limit on the crashes among the items that a swarm drew.
    pub crash_limit: Option<CrashLimit>,
    /// The place that each item uses as the address of its random draws. It differs from the item's current place if
    /// items before it were removed. Items beyond the end of this list use their current place.
    pub places: Vec<u32>,
}

impl<O> Plan<O> {
    /// The place that the item at `place` uses as the address of its random draws.
    pub fn address(&self, place: usize) -> u32 {
        self.places.get(place).copied().unwrap_or(place as u32)
    }
}

/// Limits how many nodes the faults of some items take down at one time. A node also counts as down while it is
/// [recovering](crate::Node::is_recovering), and while its disk is full or fails, because it stops at its next sync. So
/// the number is known only during the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CrashLimit {
    /// The places of the items.
    pub items: Range<usize>,
    /// While this many nodes count as down, these items spare all others: they do not crash them, wipe them, or make
    /// their disks fail. While this many are really down or recovering, the items do not crash a recovering node again.
    pub nodes: u32,
}

impl<O> Default for Plan<O> {
    fn default() -> Self {
        Self { items: Vec::new(), crash_limit: None, places: Vec::new() }
    }
}

/// One entry of a plan: a trigger and an action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Item<O> {
    /// Its name in other items and in narration.
    pub name: Option<String>,
    /// When it happens.
    pub trigger: Trigger,
    /// How long the item waits for its trigger, or for a node to act on, before it counts as planned only. `None` means
    /// until the end of the run.
    pub within: Option<Duration>,
    /// What happens.
    pub action: Action<O>,
}

impl<O> Item<O> {
    /// An item without a name, which waits for its trigger until the end of the run.
    pub const fn new(trigger: Trigger, action: Action<O>) -> Self {
        Self { name: None, trigger, within: None, action }
    }

    /// Whether it crashes a node between a write, which the disk keeps, and the effects that wait for that write.
    pub(crate) fn crashes_after_write(&self) -> bool {
        let Trigger::When(predicate) = &self.trigger else { return false };
        let is_at_write = predicate.event.as_ref().is_some_and(|it| it.kind == EventKind::Write);
        is_at_write && self.action.crashes_after().is_some()
    }

    /// Converts its operation with `read`.
    ///
    /// # Errors
    /// The error of `read`.
    pub fn try_map<T, E>(self, read: impl FnOnce(O) -> Result<T, E>) -> Result<Item<T>, E> {
        let Self { name, trigger, within, action } = self;
        Ok(Item { name, trigger, within, action: action.try_map(read)? })
    }

    /// The event directly after which it happens, if that is its trigger.
    pub const fn behind(&self) -> Option<u64> {
        match self.trigger {
            Trigger::Behind(event) => Some(event),
            Trigger::At(_) | Trigger::After { .. } | Trigger::When(_) => None,
        }
    }
}

/// When an item happens.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(
    clippy::large_enum_variant,
    reason = "a plan has few items, and a box burdens who reads it"
)]
pub enum Trigger {
    /// At a time of the run.
    At(SimTime),
    /// At a delay after another item happened.
    After {
        /// The name of another item.
        item: String,
        /// How much later.
        delay: Duration,
    },
    /// When the predicate holds for the n-th time. The predicate contains n.
    When(Predicate),
    /// Directly after the event with this number, or before the first event if it is 0. Interventions are recorded in
    /// this way.
    Behind(u64),
}

/// The node that an action affects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Target {
    /// This one.
    Node(NodeId),
    /// The live node that has this role at the moment of the action. Of several, the one with the highest epoch, then
    /// with the lowest id.
    Role(String),
    /// The node that the named item acted on.
    Item(String),
}

/// A message by its address: the `number`-th that `from` sent to `to`, from 1. Written `n1>n2#17`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct MessageAddress {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// Its number on that link.
    pub number: u64,
}

impl std::fmt::Display for MessageAddress {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}>{}#{}", self.from, self.to, self.number)
    }
}

impl std::str::FromStr for MessageAddress {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parsed = text.split_once('>').and_then(|(from, rest)| {
            let (to, number) = rest.split_once('#')?;
            let number = number.parse().ok().filter(|number| 0 < *number)?;
            Some(Self { from: from.parse().ok()?, to: to.parse().ok()?, number })
        });
        parsed.ok_or_else(|| {
            format!("`{text}` is not a message: write `n1>n2#17`, the 17th from n1 to n2")
        })
    }
}

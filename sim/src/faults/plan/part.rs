//! The parts of actions. Code that reads, writes, checks or shrinks actions handles them part by part, so it supports
//! new kinds of actions without a change.

use crate::faults::buggify::SiteChoice;
use crate::randomness::law::Law;
use crate::randomness::probability::Probability;
use crate::support::id::ClientId;
use crate::time::Duration;

use super::{
    Behaviour, Cut, DiskFault, Disturbance, Flapping, MessageAddress, MessageFilter, Target,
};

/// Defines [`Part`] and [`PartMut`].
macro_rules! parts {
    ($($(#[$doc:meta])+ $part:ident: $type:ty,)+) => {
        /// A part of an action. `O` is the operation of a client.
        #[derive(Debug)]
        pub enum Part<'a, O> {
            $($(#[$doc])+ $part(&'a $type),)+
        }

        /// A part of an action for modification.
        #[derive(Debug)]
        pub enum PartMut<'a, O> {
            $($(#[$doc])+ $part(&'a mut $type),)+
        }
    };
}

parts! {
    /// The node that the action affects.
    Node: Target,
    /// A node that is down. A role cannot select it, because only live nodes have roles.
    DownNode: Target,
    /// The node that a client asks first, if it is not the next in its list.
    Entry: Option<Target>,
    /// Which links.
    Cut: Cut,
    /// Which links, and when they are cut and healed.
    Flapping: Flapping,
    /// Which messages, and what happens to them.
    Disturbance: Disturbance,
    /// Which messages.
    Filter: MessageFilter,
    /// One message.
    Message: MessageAddress,
    /// The name of the item that ends; `None` for all.
    Ended: Option<String>,
    /// How much later.
    Later: Duration,
    /// How long each event takes.
    Service: Law,
    /// How a node deviates from its protocol.
    Behaviour: Behaviour,
    /// What happens to a disk.
    DiskFault: DiskFault,
    /// The name of a kind of timer.
    Timer: String,
    /// Which [sites](crate::buggify::Site).
    Site: SiteChoice,
    /// The probability that it happens each time.
    Share: Probability,
    /// The number of effects of the event that happen first.
    Effects: Option<u32>,
    /// How much faster than true time a clock runs, in parts per billion.
    Rate: i64,
    /// How far a clock jumps, in nanoseconds.
    Jump: i64,
    /// A client.
    Client: ClientId,
    /// How long a client is away.
    Absence: Option<Duration>,
    /// What a client requests.
    Operation: O,
    /// A seed.
    Seed: u64,
}

impl<O> Clone for Part<'_, O> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<O> Copy for Part<'_, O> {}

impl<'a, O> Part<'a, O> {
    /// The targets that it names, in the order in which they are written.
    pub fn targets(self) -> Vec<&'a Target> {
        match self {
            Self::Node(node) | Self::DownNode(node) => vec![node],
            Self::Entry(node) => node.iter().collect(),
            Self::Cut(cut) => cut.targets(),
            Self::Flapping(flapping) => flapping.cut.targets(),
            Self::Disturbance(disturbance) => disturbance.filter.targets(),
            Self::Filter(filter) => filter.targets(),
            Self::Message(_)
            | Self::Ended(_)
            | Self::Later(_)
            | Self::Service(_)
            | Self::Behaviour(_)
            | Self::DiskFault(_)
            | Self::Timer(_)
            | Self::Site(_)
            | Self::Share(_)
            | Self::Effects(_)
            | Self::Rate(_)
            | Self::Jump(_)
            | Self::Client(_)
            | Self::Absence(_)
            | Self::Operation(_)
            | Self::Seed(_) => vec![],
        }
    }

    /// Whether a file may omit it.
    pub const fn is_optional(self) -> bool {
        matches!(self, Self::Entry(_) | Self::Effects(_) | Self::Share(_) | Self::Absence(_))
    }

    /// Whether it ends a fault that an earlier action of the same kind began: an honest node, a repaired disk, no
    /// service time.
    pub fn is_end(self) -> bool {
        match self {
            Self::Service(law) => *law == Law::default(),
            Self::Behaviour(behaviour) => *behaviour == Behaviour::Honest,
            Self::DiskFault(fault) => *fault == DiskFault::Mend,
            _ => false,
        }
    }
}

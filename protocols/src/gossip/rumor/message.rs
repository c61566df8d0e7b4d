//! The messages, timers and notes of sites.

use serde::Serialize;

/// The messages, in the order of a cycle.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// From an infective site to a chosen one: the update.
    Push {
        /// The sender's counter, for minimisation.
        counter: u32,
    },
    /// From any site to a chosen one: asks for the update.
    Pull,
    /// From an infective site to one that pulled: the update.
    Reply {
        /// The sender's counter.
        counter: u32,
    },
    /// To the site that sent the update.
    Feedback {
        /// Whether the receiver needed it.
        necessary: bool,
        /// The receiver's counter, if it is infective too.
        counter: Option<u32>,
    },
    /// To a site that pushed or pulled: the receiver has accepted too many contacts in this cycle.
    Rejected,
}

/// The timers of a site.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// The next cycle.
    Cycle,
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// A site has the update.
    Learned {
        /// The cycle in which the site learned it; 0 for the origin.
        cycle: u64,
    },
    /// A site stops spreading the update.
    LostInterest {
        /// From which cycle on.
        cycle: u64,
    },
}

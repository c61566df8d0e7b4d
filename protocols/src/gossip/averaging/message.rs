//! The messages and timers of sites.

use serde::Serialize;

/// A sum and its weight, in units of 2^-32.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Mass {
    /// Of the values.
    pub sum: u64,
    /// Of the sites.
    pub weight: u64,
}

/// Push-sum has one kind, pairwise averaging the others.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// Half of what the sender had.
    Share {
        /// How much.
        mass: Mass,
    },
    /// Asks the receiver to average their values.
    Request {
        /// The sender's number of the exchange.
        number: u64,
        /// Its value, in units of 2^-32.
        value: u64,
    },
    /// The sender took its part of the two values.
    Answer {
        /// The exchange.
        number: u64,
        /// The other part.
        value: u64,
    },
    /// The sender waits for a response itself.
    Busy {
        /// The exchange.
        number: u64,
    },
}

/// The timers of a site.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// Its turn.
    Turn,
}

//! The words for the fate of a message at the end of its link.

use orrery_sim::plan::MessageAddress;
use orrery_sim::step::Arrival;

/// The fate in one or two words, for a narrow column. `None` if the receiver has handled the message.
pub(crate) const fn short_fate(arrival: Arrival) -> Option<&'static str> {
    match arrival {
        Arrival::Handled => None,
        Arrival::Waits | Arrival::Clogged => Some("waits"),
        Arrival::Damaged => Some("damaged"),
        Arrival::Down | Arrival::CutOff => Some("not delivered"),
    }
}

/// The fate with its reason, after the label of the message. `None` if the receiver has handled it.
pub const fn fate(arrival: Arrival) -> Option<&'static str> {
    match arrival {
        Arrival::Handled => None,
        Arrival::Waits => Some("waits"),
        Arrival::Down => Some("lost: node is down"),
        Arrival::CutOff => Some("lost in the partition"),
        Arrival::Clogged => Some("waits at the clog"),
        Arrival::Damaged => Some("discarded: damaged"),
    }
}

/// The fate as a sentence about the message that `label` names.
pub fn arrival(message: MessageAddress, label: &str, arrival: Arrival) -> String {
    let MessageAddress { from, to, .. } = message;
    match arrival {
        Arrival::Handled => format!("{to} receives from {from}: {label}"),
        Arrival::Down => format!("{to} is down, so it misses {from}'s {label}"),
        Arrival::CutOff => format!("{to} cannot hear {from}, so it misses {label}"),
        Arrival::Damaged => format!("{to} discards a damaged message from {from}"),
        Arrival::Waits | Arrival::Clogged => format!("{to} cannot yet take {from}'s {label}"),
    }
}

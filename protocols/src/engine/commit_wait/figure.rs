//! The figure of commit wait: the timestamp that must be in the past before a server commits.

use orrery_sim::figure::{Cell, Combine, Sketch, Tone};

use crate::shared::figure::{Facts, listed};

use super::{Message, Note, Server};

pub(super) fn sketch(server: &Server) -> Sketch {
    let timestamp = server.waiting.as_ref().map(|waiting| format!("{:?}", waiting.timestamp));
    Sketch::new()
        .column("transaction", Cell::or_dash((0 < server.last).then_some(server.last)))
        .column("commits when surely past", listed(Tone::Warning, timestamp))
        .curve("transactions begun", Combine::Highest, server.last)
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Begin { transaction } => format!("transaction {transaction}"),
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Began { transaction, timestamp } | Self::Committed { transaction, timestamp } => {
                format!("{transaction} at {timestamp:?}")
            }
        }
    }
}

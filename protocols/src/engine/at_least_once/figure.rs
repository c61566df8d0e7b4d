//! The figure of retransmission: how often messages were sent, and how often they arrived.

use orrery_sim::figure::{Combine, Sketch};

use crate::shared::figure::Facts;

use super::{Message, Note, Party, Resend};

pub(super) fn sketch(party: &Party) -> Sketch {
    match party {
        Party::Sender(sender) => Sketch::new()
            .column("message", sender.current)
            .column("attempt", sender.attempts)
            .column("sent", sender.sends)
            .column("acknowledged", sender.acknowledged)
            .curve("sent", Combine::Sum, sender.sends)
            .curve("acknowledged", Combine::Sum, sender.acknowledged),
        Party::Receiver(receiver) => Sketch::new()
            .column("message", receiver.last)
            .column("delivered", receiver.deliveries)
            .curve("delivered", Combine::Sum, receiver.deliveries),
    }
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Data { number } | Self::Ack { number } => number.to_string(),
        }
    }
}

impl Facts for Resend {}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::GaveUp { number } => format!("message {number}"),
            Self::Finished { acknowledged } => format!("with {acknowledged} acknowledged"),
        }
    }
}

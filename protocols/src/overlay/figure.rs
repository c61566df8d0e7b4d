//! The figure of the overlay: the eager links that form the broadcast tree, and who has the latest broadcast.

use orrery_sim::figure::{Combine, MOST, Sketch, Tone};

use crate::shared::figure::{Facts, few, listed, or, when, yes_no};

use super::message::Message;
use super::peer::{Note, Operation, Output, Peer, Timer};

pub(super) fn sketch(peer: &Peer) -> Sketch {
    let delivered = peer.delivered();
    // Two states alternate, so that each broadcast crosses the crowd as a wave.
    let state = match delivered {
        _ if peer.views.active.is_empty() => Tone::Series(0).on("alone"),
        _ if !peer.missing.is_empty() => Tone::Warning.on("missing one"),
        0 => Tone::Faint.on("delivered none"),
        _ if delivered.is_multiple_of(2) => Tone::Plain.on("delivered an even number"),
        _ => Tone::Good.on("delivered an odd number"),
    };
    Sketch::new()
        .dot(state)
        .column("delivered", delivered)
        .column("passive", peer.views.passive.len())
        .column("lazy", listed(Tone::Plain, &peer.lazy))
        .edges(Tone::Good.on("eager"), peer.eager.iter().copied().take(MOST))
        .curve("deliveries", Combine::Sum, delivered)
        .curve("eager peers", Combine::Sum, peer.eager.len())
        .curve("active peers", Combine::Sum, peer.views.active.len())
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Join | Self::Welcome | Self::Disconnect | Self::Prune => String::new(),
            Self::ForwardJoin { joiner, ttl } => format!("{joiner}, ttl {ttl}"),
            Self::Neighbor { is_high } => {
                format!("{} priority", if *is_high { "high" } else { "low" })
            }
            Self::NeighborReply { is_accepted } => yes_no(*is_accepted).to_string(),
            Self::KeepAlive { round } | Self::KeepAliveAck { round } => round.to_string(),
            Self::Shuffle { origin, nodes, ttl } => {
                format!("of {origin}, ttl {ttl}: {}", few(nodes))
            }
            Self::ShuffleReply { nodes, .. } => few(nodes),
            Self::Gossip { id, round, text } => format!("{id}, hop {round}: {text}"),
            Self::IHave { id, round } => format!("{id}, hop {round}"),
            Self::Graft { id, .. } => or(id.map(|id| format!("and send {id}")), ""),
        }
    }
}

impl Facts for Timer {
    fn facts(&self) -> String {
        match self {
            Self::Period => String::new(),
            Self::Missing(id) => id.to_string(),
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Broadcasts { id } => id.to_string(),
            Self::Delivered { id, text, round } => format!("{id}, hop {round}: {text}"),
            Self::NeighborUp { peer } => peer.to_string(),
            Self::NeighborDown { peer, is_lost } => format!("{peer}{}", when(*is_lost, ", lost")),
        }
    }
}

impl Facts for Operation {
    fn facts(&self) -> String {
        match self {
            Self::Broadcast { text } => text.clone(),
        }
    }
}

impl Facts for Output {}

//! The figure of a chain, also of CRAQ's: updates travel down the rows, and acknowledgements commit them upwards.

use orrery_sim::NodeId;
use orrery_sim::figure::{Cell, Combine, Sketch, Slot, Tone};

use crate::shared::figure::{Facts, joined, or, stage, when};

use super::configuration::{Configuration, Epoch, Place};
use super::message::Message;
use super::server::Server;
use super::{Note, Record, Station, Timer};

pub(super) fn sketch(station: &Station) -> Sketch {
    match station {
        Station::Master(master) => believed(Some(master.configuration())),
        Station::Client(client) => believed(Some(&client.configuration)),
        Station::Server(server) => of_server(server),
    }
}

fn believed(configuration: Option<&Configuration>) -> Sketch {
    let chain = configuration.map(|known| Tone::Series(known.number.0).on(words(known)));
    Sketch::new().column("chain", Cell::or_dash(chain))
}

fn of_server(server: &Server) -> Sketch {
    let (last, acknowledged) = (server.hist.last().0, server.acknowledged.0);
    believed(server.configuration.as_ref())
        .edges("next", server.successor().map(|next| next.server))
        .strip("hist", server.hist.base.0 + 1..last + 1, |place| {
            let operation = &server.hist.get(Place(place))?.update.request.operation;
            Some(Slot::new(operation.boxed(), Tone::Series(place), stage(place, acknowledged, 0)))
        })
        .curve("committed", Combine::Highest, acknowledged)
        .curve("unacknowledged", Combine::Highest, last.saturating_sub(acknowledged))
}

fn words(configuration: &Configuration) -> String {
    in_order(
        configuration.number,
        configuration.servers(),
        configuration.joining.map(|joiner| joiner.server),
    )
}

/// The servers from head to tail, and the one that joins: `e2 n1>n2+n4`.
fn in_order(
    number: Epoch,
    servers: impl Iterator<Item = NodeId>,
    joining: Option<NodeId>,
) -> String {
    format!(
        "{number} {}{}",
        or(joined(servers, ">"), ""),
        or(joining.map(|id| format!("+{id}")), "")
    )
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Request(update) => update.request.words(),
            Self::Forward { link, place, update } => {
                format!("{}: {}, link {link}", place.0, update.request.words())
            }
            Self::Ack { link, received, through } => {
                format!("up to {}, has {}, link {link}", through.0, received.0)
            }
            Self::Reply { id, reply } => format!("{}, for {id}", reply.words()),
            Self::Query(query) => format!("{} of {}", query.operation.label(), query.id),
            Self::VersionQuery { id, key } => format!("{key}, for {id}"),
            Self::VersionReply { id, key, version } => {
                format!("{key} is at {}, for {id}", version.0)
            }
            Self::Alive { number, received, .. } => format!("{number}, has {}", received.0),
            Self::Lease { number, .. } | Self::HandedOver { number } => number.to_string(),
            Self::Configured { configuration, successor_has: Some(place) } => {
                format!("{}, successor has {}", words(configuration), place.0)
            }
            Self::Configured { configuration, .. } => words(configuration),
            Self::Locate { number } => format!("knows {number}"),
            Self::Transfer(state) => format!("up to {}, link {}", state.through.0, state.link),
        }
    }
}

impl Facts for Timer {
    fn facts(&self) -> String {
        match self {
            Self::Heartbeat | Self::Retransmit | Self::Service => String::new(),
            Self::Silence(server) => format!("of {server}"),
        }
    }
}

impl Facts for Record {
    fn facts(&self) -> String {
        match self {
            Self::Processed { update } => update.request.words(),
            Self::Transferred(state) => format!("up to {}, link {}", state.through.0, state.link),
            Self::HandedOver { number } => number.to_string(),
            Self::Configured(configuration) => words(configuration),
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Processed { place, operation } | Self::Replied { place, operation } => {
                format!("{}, for {operation}", place.0)
            }
            Self::Stable { place, command, took_effect } => command.executed(place.0, *took_effect),
            Self::Recovered { through } | Self::Transferred { through } => {
                format!("up to {}", through.0)
            }
            Self::Answered { operation, place, number } => {
                format!("{operation} at {}, in {number}", place.0)
            }
            Self::AnsweredVersion { operation, version, was_asked } => {
                format!("{}, for {operation}{}", version.0, when(*was_asked, ", asked the tail"))
            }
            Self::Failed { server, role } => format!("{server}, {role}"),
            Self::Configured { number, chain, joining } => {
                in_order(*number, chain.iter().copied(), *joining)
            }
            Self::TookPlace { number, role } => format!("as {role} in {number}"),
            Self::HandedOver { place } => format!("at {}", place.0),
        }
    }
}

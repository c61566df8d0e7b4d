//! The figure of primary-backup: the view that each node believes in, and the logs with each entry's epoch.

use orrery_sim::NodeId;
use orrery_sim::figure::{Combine, Sketch, Slot, Tone};

use crate::shared::figure::{Facts, few, joined, or, stage, when};

use super::log::{Entry, Index};
use super::message::{Alive, Message, Update};
use super::view::View;
use super::{Note, Party, Record, Timer};

pub(super) fn sketch(party: &Party) -> Sketch {
    let seen =
        |view: &View| Sketch::new().column("view", Tone::Series(view.epoch.0).on(words(view)));
    match party {
        Party::ViewService(service) => seen(service.view()),
        Party::Client(client) => seen(&client.view),
        Party::Server(server) => seen(&server.view)
            .column("epoch", server.epoch)
            .strip("log", 1..server.log.last().0 + 1, |index| {
                let Entry { epoch, request } = server.log.get(Index(index))?;
                let text = format!("{}:{}", epoch.0, request.operation.boxed());
                let stage = stage(index, server.committed.0, server.executed.0);
                Some(Slot::new(text, Tone::Series(epoch.0), stage))
            })
            .curve("committed", Combine::Highest, server.committed.0)
            .curve("epoch", Combine::Highest, server.epoch.0),
    }
}

/// The epoch, the primary and its backups: `e2 n1>n2 n3`.
fn words(view: &View) -> String {
    format!("{} {}>{}", view.epoch, view.primary, few(&view.backups))
}

fn alive(alive: &Alive) -> String {
    let part =
        |verb: &str, ids: &[NodeId]| or(joined(ids, " ").map(|ids| format!(", {verb} {ids}")), "");
    let (suspects, vouched) =
        (part("suspects", &alive.suspects), part("vouches for", &alive.vouched));
    format!("{}{}{suspects}{vouched}", alive.epoch, when(alive.is_primary, ", primary"))
}

fn update(Update { epoch, prev, prev_epoch, entries, committed }: &Update) -> String {
    let entries = joined(entries.iter().map(|entry| entry.request.words()), ", ");
    format!(
        "{epoch}, [{}] after {} of {prev_epoch}, commit {}",
        or(entries, ""),
        prev.0,
        committed.0
    )
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Request(request) => request.words(),
            Self::Update(message) => update(message),
            Self::Ack { epoch, matched } => format!("{epoch}, has {}", matched.0),
            Self::Refuse { epoch, retry_from } => format!("{epoch}, retry from {}", retry_from.0),
            Self::Reply { id, reply } => format!("{}, for {id}", reply.words()),
            Self::Elsewhere(view) | Self::View(view) | Self::Lease { view, .. } => words(view),
            Self::Alive(message) => alive(message),
            Self::Locate { epoch } => format!("knows {epoch}"),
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
            Self::Entered { epoch } => epoch.to_string(),
            Self::Append { index, entry } => {
                format!("{} of {}: {}", index.0, entry.epoch, entry.request.words())
            }
            Self::TruncateFrom { index } | Self::Committed { index } => index.0.to_string(),
            Self::View(view) => words(view),
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::ViewChanged { epoch, primary, backups } => {
                format!("{epoch}, primary {primary}, backups {}", few(backups))
            }
            Self::Entered { epoch } => epoch.to_string(),
            Self::Serving { epoch, backups } => format!("{epoch}, backups {}", few(backups)),
            Self::Vouched { server } => format!("for {server}"),
            Self::Committed { index, epoch, by } => {
                format!("{} in {epoch}, by {}", index.0, few(by))
            }
            Self::Executed { index, command, took_effect } => {
                command.executed(index.0, *took_effect)
            }
            Self::Recovered { through } => format!("up to {}", through.0),
            Self::Truncated { from, epochs } => {
                format!("from {}, entries of {}", from.0, few(epochs))
            }
            Self::Fenced { epoch, primary } => format!("{primary}, primary of {epoch}"),
            Self::Answered { operation, epoch } => format!("{operation} in {epoch}"),
            Self::NoLease { operation } => format!("for {operation}"),
        }
    }
}

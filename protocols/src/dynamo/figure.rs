//! The figure of Dynamo: the ring, each node's siblings and hints, and the quorum that it waits for.

use orrery_sim::figure::{Combine, MOST, Sketch, Tone};

use crate::shared::clocks::Dot;
use crate::shared::figure::{Facts, few, joined, listed, or};

use super::message::Message;
use super::server::{Note, Operation, Output, Phase, Server, Timer};
use super::store::{Actor, Name, Record, Siblings, Store};

pub(super) fn sketch(server: &Server) -> Sketch {
    let Store { keys, hints, .. } = &server.store;
    let most =
        keys.values().take(MOST).map(|siblings| siblings.versions().len()).max().unwrap_or(0);
    let stored = keys.iter().map(|(key, siblings)| format!("{key}={}", versions(siblings)));
    let hinted = hints.keys().map(|(owner, key)| format!("{key}>{owner}"));
    let quorum = server.pending.values().next().map(|pending| match &pending.phase {
        Phase::Reading(replies) => format!("R {}/{}", replies.len(), server.settings.r),
        Phase::Writing { acks, .. } => format!("W {}/{}", acks.len(), server.settings.w),
    });
    Sketch::new()
        .column("quorum", listed(Tone::Warning, quorum))
        .column("versions", listed(if 1 < most { Tone::Warning } else { Tone::Plain }, stored))
        .column("hints", listed(Tone::Warning, hinted))
        .on_ring(server.id.index() as u64, server.nodes.into())
        .curve("most siblings", Combine::Highest, most)
        .curve("hints", Combine::Sum, hints.len())
}

/// Concurrent versions, each with the write that made it: `milk@n1.1 | eggs@n2.1`.
fn versions(siblings: &Siblings) -> String {
    let each = siblings
        .versions()
        .map(|(dot, version)| format!("{}@{}", or(version.value.as_ref(), "deleted"), tag(dot)));
    or(joined(each, " | "), "none")
}

pub(super) fn tag(dot: Dot<Actor>) -> String {
    match dot.server {
        Actor::Node(node) => format!("{node}.{}", dot.number),
        Actor::Client(client) => format!("{client}.{}", dot.number),
    }
}

fn tags(names: &[Name]) -> String {
    few(names.iter().map(|(_, dot)| tag(*dot)))
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Read { id, key, owner } => format!("{key}, owner {owner}, for {id}"),
            Self::ReadReply { id, siblings, owner } => {
                format!("{}, owner {owner}, for {id}", versions(siblings))
            }
            Self::Write { id, key, siblings, owner } => {
                format!("{key}={}, owner {owner}, for {id}", versions(siblings))
            }
            Self::WriteReply { id, owner } => format!("owner {owner}, for {id}"),
            Self::Repair { key, siblings }
            | Self::Handoff { key, siblings }
            | Self::HandoffReply { key, siblings }
            | Self::Collect { key, siblings } => format!("{key}={}", versions(siblings)),
            Self::Root { root } | Self::Same { root } => root.to_string().chars().take(6).collect(),
            Self::Leaves { leaves } => format!("{} hashes", leaves.len()),
            Self::Keys { keys, .. } => {
                few(keys.iter().map(|(key, siblings)| format!("{key}={}", versions(siblings))))
            }
        }
    }
}

impl Facts for Timer {
    fn facts(&self) -> String {
        match self {
            Self::Quorum(id) => format!("for {id}"),
            Self::Handoff | Self::AntiEntropy => String::new(),
        }
    }
}

impl Facts for Record {
    fn facts(&self) -> String {
        match self {
            Self::Stored { key, siblings } => format!("{key}={}", versions(siblings)),
            Self::Hinted { owner, key, siblings, .. } => {
                format!("for {owner}: {key}={}", versions(siblings))
            }
            Self::Counted(writes) => writes.to_string(),
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Reads { id, key } => format!("{key}, for {id}"),
            Self::Read { id, key, found } => format!("{key}, found {}, for {id}", tags(found)),
            Self::Wrote { name, key, over } => {
                format!("{key} as {}, replaces {}", tag(name.1), tags(over))
            }
            Self::Acknowledged { name, key } => format!("{key} as {}", tag(name.1)),
            Self::Collected { key, names } => format!("{key}: {}", tags(names)),
        }
    }
}

impl Facts for Operation {
    fn facts(&self) -> String {
        match self {
            Self::Get { key } | Self::Delete { key } => key.clone(),
            Self::Put { key, value } => format!("{key}={value}"),
            Self::Add { key, value } => format!("{value} to {key}"),
        }
    }
}

impl Facts for Output {
    fn facts(&self) -> String {
        match self {
            Self::Values(values) => or(joined(values, " | "), "none"),
            Self::Written => String::new(),
        }
    }
}

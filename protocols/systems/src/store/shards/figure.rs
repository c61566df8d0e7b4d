//! The figure of the sharded database, and its labels.

use orrery_protocols::shared::figure::{Facts, few, listed, or, when};
use orrery_sim::WallTime;
use orrery_sim::figure::{Combine, Sketch, Tone};

use super::coordinator::Stage;
use super::server::Server;
use super::tablet::{Phase, Shard};
use super::wire::{Message, Note, Operation, Output, Refusal, Step, Timer};

pub(super) fn sketch(server: &Server) -> Sketch {
    let shard = |(number, shard): (usize, &Shard)| match shard.phase {
        Phase::Away { .. } if shard.versions.is_empty() => None,
        Phase::Away { .. } => Some(format!("(s{number}:{})", shard.versions.len())),
        Phase::Serving => Some(format!("s{number}:{}", shard.versions.len())),
        Phase::Copying { to, .. } => Some(format!("s{number}>g{to}")),
        Phase::Frozen { .. } => Some(format!("s{number} frozen")),
    };
    let coordinated =
        server.leader.transactions.iter().map(|(id, transaction)| match transaction.stage {
            Stage::Pausing => format!("{id} pauses"),
            Stage::Asking { .. } => format!("{id} asks"),
            Stage::Committing { .. } => format!("{id} waits"),
        });
    let tablet = &server.tablet;
    Sketch::new()
        .column("group", Tone::Series(server.number as u64).on(format!("g{}", server.number)))
        .column("shard:writes", listed(Tone::Plain, (1..).zip(&tablet.shards).filter_map(shard)))
        .column("locks", listed(Tone::Warning, tablet.locks().map(Step::key)))
        .column("coordinates", listed(Tone::Warning, coordinated))
        .column("log", server.group.log.len())
        .curve("prepared transactions", Combine::Highest, tablet.prepared.len())
}

/// `x+=1` for an append, `x?` for a read, and `x=[..4 7]` for its result.
fn words(steps: &[Step]) -> String {
    few(steps.iter().map(|step| match step {
        Step::Append(_, key, value) => format!("{key}+={value}"),
        Step::Read(_, key, None) => format!("{key}?"),
        Step::Read(_, key, Some(list)) => {
            format!("{key}=[{}{}]", when(1 < list.len(), ".."), or(list.last(), ""))
        }
    }))
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Prepare { attempt, steps } => format!("{}: {}", attempt.id, words(steps)),
            Self::Prepared(it) | Self::Values(it) => {
                format!("{}: {}", it.attempt.id, words(&it.results))
            }
            Self::Refused { reason: Refusal::Moved { shard, to }, .. } => format!("s{shard}>g{to}"),
            Self::Refused { attempt, reason } => format!("{}: {reason:?}", attempt.id),
            Self::Commit { attempt, timestamp } | Self::Read { attempt, timestamp, .. } => {
                format!("{} at {}", attempt.id, timestamp.since(WallTime::from_nanos(0)))
            }
            Self::Abort { attempt } | Self::Inquire { attempt } => attempt.id.to_string(),
            Self::Copy(it) if it.floor.is_some() => format!("s{}, the rest", it.shard),
            Self::Copy(it) => format!("s{}, from write {}", it.shard, it.offset + 1),
            Self::Copied { shard, length, .. } => format!("s{shard}, {}", or(*length, "installed")),
            Self::Group(message) => message.facts(),
        }
    }
}

impl Facts for Timer {
    fn facts(&self) -> String {
        match self {
            Self::Retry(id) | Self::CommitWait(id) => id.to_string(),
            Self::Resend | Self::Group(_) => String::new(),
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Decided { id, timestamp, .. } | Self::Snapshot { id, timestamp } => {
                format!("{id} at {timestamp}")
            }
            Self::Committed { id, .. } | Self::Aborted { id } => id.to_string(),
            Self::Moving { shard, to, .. } => format!("s{shard} to g{to}"),
            Self::Frozen { shard } | Self::Installed { shard, .. } => format!("s{shard}"),
            Self::Group(note) => note.facts(),
        }
    }
}

impl Facts for Operation {
    fn facts(&self) -> String {
        match self {
            Self::Txn(steps) => words(steps),
            Self::Move { key, to: Some(to) } => format!("shard of {key} to g{to}"),
            Self::Move { key, to: None } => format!("shard of {key}"),
        }
    }
}

impl Facts for Output {
    fn facts(&self) -> String {
        match self {
            Self::Results(steps) => words(steps),
            Self::Moved => String::new(),
        }
    }
}

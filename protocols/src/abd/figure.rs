//! The figure of ABD: each replica's values with their tags, and the phase of the oldest operation.

use orrery_sim::figure::{Cell, Combine, MOST, Sketch, Tone};

use crate::shared::figure::{Facts, few, joined, listed, or};

use super::{Message, Note, Open, Phase, Process, Record, Timer, Versioned, Wish};

pub(super) fn sketch(process: &Process) -> Sketch {
    let copies = process.copies.iter().map(|(key, copy)| format!("{key}={}", words(copy)));
    let newest = process.copies.values().take(MOST).map(|copy| copy.tag.number).max().unwrap_or(0);
    let open = process.open.values().next();
    let phase = open.map(|Open { key, wish, phase, .. }| match (wish, phase) {
        (_, Phase::Query { best }) => format!("query {key}, best {}", best.tag),
        (Wish::Read, Phase::Propagate { copy }) => format!("write back {key} {}", copy.tag),
        (Wish::Write(_), Phase::Propagate { copy }) => format!("write {key} {}", copy.tag),
    });
    let quorum = process.settings.replicas / 2 + 1;
    Sketch::new()
        .column("copies", listed(Tone::Series(newest), joined(copies, ", ")))
        .column("phase", listed(Tone::Warning, phase))
        .column(
            "answers",
            Cell::or_dash(open.map(|open| format!("{}/{quorum}", open.answered.len()))),
        )
        .curve("highest tag", Combine::Highest, newest)
        .curve("open operations", Combine::Sum, process.open.len())
}

fn words(copy: &Versioned) -> String {
    format!("{} at {}", or(copy.value.as_ref(), "absent"), copy.tag)
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Query { operation, key } => format!("{key}, for {operation}"),
            Self::Report { operation, copy } => format!("{}, for {operation}", words(copy)),
            Self::Store { operation, key, copy } => {
                format!("{key}={}, for {operation}", words(copy))
            }
            Self::Ack { operation, tag } => format!("{tag}, for {operation}"),
        }
    }
}

impl Facts for Timer {
    fn facts(&self) -> String {
        match self {
            Self::Resend(operation) => operation.to_string(),
        }
    }
}

impl Facts for Record {
    fn facts(&self) -> String {
        match self {
            Self::Stored { key, copy } => format!("{key}={}", words(copy)),
            Self::Issued { number } => number.to_string(),
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Began { operation, key } => format!("{operation} on {key}"),
            Self::Queried { operation, tag, by } => {
                format!("best {tag} of {}, for {operation}", few(by))
            }
            Self::Tagged { operation, key, copy } => {
                format!("{key}={}, for {operation}", words(copy))
            }
            Self::Adopted { key, copy } => format!("{key}={}", words(copy)),
            Self::Propagated { key, tag, by, .. } => format!("{key} at {tag} to {}", few(by)),
            Self::Completed { operation, key, tag, is_write } => format!(
                "{} of {key} at {tag}, {operation}",
                if *is_write { "write" } else { "read" }
            ),
        }
    }
}

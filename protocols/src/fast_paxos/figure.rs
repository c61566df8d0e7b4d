//! The figure of Fast Paxos: each acceptor's vote, and the count that shows a choice or a collision.

use std::collections::BTreeMap;

use orrery_sim::figure::{Cell, Combine, Sketch, Tone};

use crate::shared::figure::{Facts, author, ballot_of, joined, learned, listed, or, when};

use super::acceptor::Acceptor;
use super::coordinator::Phase;
use super::message::{Message, Vote};
use super::process::{Note, Operation, Output, Process, Record, Timer};
use super::round::Round;

pub(super) fn sketch(process: &Process) -> Sketch {
    let Acceptor { rnd, vote, any, .. } = &process.acceptor;
    let is_free = any.is_some() && any == rnd && vote.as_ref().map(|vote| vote.round) != *any;
    let vote = if is_free {
        Tone::Warning.on("open to any")
    } else {
        Cell::or_dash(vote.as_ref().map(words))
    };
    Sketch::new()
        .column(
            "round",
            Cell::or_dash(rnd.map(|round| author(round.coordinator).on(number(round)))),
        )
        .column("vote", vote)
        .column("learned", learned(process.learned().map(|vote| &vote.value)))
        .column("has counted", listed(Tone::Warning, counted(process)))
        .curve("nodes that learned", Combine::Sum, process.learned().is_some())
        .curve("highest round", Combine::Highest, rnd.map_or(0, |round| round.count))
}

/// The reports of phase 1 or the votes of the latest round, out of the quorum.
fn counted(process: &Process) -> Option<String> {
    if let Phase::Asking { reports } = &process.coordinator.phase {
        return Some(format!("reports: {}", reports.len()));
    }
    let (round, votes) = process.learner.votes.last_key_value()?;
    let quorum = process.settings.sizes.of(*round);
    joined(
        tally(votes.values()).iter().map(|(value, count)| format!("{value} {count}/{quorum}")),
        ", ",
    )
}

fn tally<'a>(values: impl Iterator<Item = &'a String>) -> BTreeMap<&'a String, usize> {
    let mut counts = BTreeMap::new();
    for value in values {
        *counts.entry(value).or_default() += 1;
    }
    counts
}

/// A fast round ends in `!`.
fn number(round: Round) -> String {
    ballot_of(round.count, round.coordinator) + when(round.is_fast(), "!")
}

fn words(vote: &Vote) -> String {
    format!("{} at {}", vote.value, number(vote.round))
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Phase1a { round } => number(*round),
            Self::Phase1b { round, vote } => {
                format!("{}, voted {}", number(*round), or(vote.as_ref().map(words), "nothing"))
            }
            Self::Phase2a { round, value } => {
                format!("{} at {}", or(value.as_ref(), "any value"), number(*round))
            }
            Self::Propose { value } => value.clone(),
            Self::Phase2b { vote } => words(vote),
            Self::Nack { round, rnd } => format!("{}, joined {}", number(*round), number(*rnd)),
        }
    }
}

impl Facts for Timer {}

impl Facts for Record {
    fn facts(&self) -> String {
        match self {
            Self::Begun { round } | Self::Joined { round } => number(*round),
            Self::Voted { vote } => words(vote),
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Began { round } | Self::Joined { round } => number(*round),
            Self::Picked { round, value } => {
                format!("{} at {}", or(value.as_ref(), "any value"), number(*round))
            }
            Self::Voted { vote } | Self::Learned { vote } => words(vote),
            Self::Collided { round, votes } => {
                let counts = tally(votes.iter().map(|(_, value)| value));
                let counts = counts.iter().map(|(value, count)| format!("{count} {value}"));
                format!("at {}: {}", number(*round), or(joined(counts, ", "), "no votes"))
            }
        }
    }
}

impl Facts for Operation {
    fn facts(&self) -> String {
        match self {
            Self::Propose { value } => value.clone(),
        }
    }
}

impl Facts for Output {
    fn facts(&self) -> String {
        match self {
            Self::Chosen { value } => value.clone(),
        }
    }
}

//! Roles, labels and the figure: what each site has on disk, and the coordinator's votes.

use orrery_sim::figure::{Cell, Combine, Sketch, Tone};

use crate::shared::figure::{Facts, listed};

use super::rules::{Decision, Message, Record, Site, State, Timeout};

pub(super) const fn role(site: &Site) -> &'static str {
    match site.state {
        State::Initial => "initial",
        State::Collecting => "collecting",
        State::Uncertain => "uncertain",
        State::Decided(_) if site.unsynced.is_some() => "deciding",
        State::Decided(Decision::Commit) => "committed",
        State::Decided(Decision::Abort) => "aborted",
    }
}

pub(super) fn sketch(site: &Site) -> Sketch {
    let record = match site.state {
        State::Initial => None,
        State::Collecting => Some((Tone::Plain, "start-2PC")),
        State::Uncertain => Some((Tone::Warning, "yes")),
        State::Decided(Decision::Commit) => Some((Tone::Good, "commit")),
        State::Decided(Decision::Abort) => Some((Tone::Bad, "abort")),
    };
    let record = record.map(|(tone, name)| match site.unsynced {
        Some(_) => Tone::Warning.on(format!("{name}, not on disk")),
        None => tone.on(name),
    });
    let votes = site.votes.iter().map(|(id, vote)| format!("{id}:{vote:?}"));
    Sketch::new()
        .column("last record", Cell::or_dash(record))
        .column("votes", listed(Tone::Plain, votes))
        .curve("uncertain", Combine::Sum, usize::from(site.state == State::Uncertain))
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Vote { vote } => format!("{vote:?}"),
            Self::Decision { decision } => format!("{decision:?}"),
            Self::VoteReq | Self::DecisionReq => String::new(),
        }
    }
}

impl Facts for Record {
    fn facts(&self) -> String {
        if let Self::Decided(decision) = self { format!("{decision:?}") } else { String::new() }
    }
}

impl Facts for Timeout {}

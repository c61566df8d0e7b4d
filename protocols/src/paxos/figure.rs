//! The figure of Paxos: what each acceptor promised and accepted, and how far each proposal has come.

use orrery_sim::figure::{Cell, Combine, Sketch, Tone};

use crate::shared::figure::{Facts, author, ballot_of, colour_of, learned, or};

use super::acceptor::Acceptor;
use super::ballot::{Ballot, Proposal};
use super::message::Message;
use super::process::{Note, Operation, Output, Process, Record, Timer};
use super::proposer::{Phase, Proposer};

pub(super) fn sketch(process: &Process) -> Sketch {
    let mut sketch = Sketch::new()
        .internal_fields(&["written", "forced", "durable", "waiting"])
        .main_columns(&["promised", "accepted", "learned"]);
    if let Some(Acceptor { promised, accepted }) = &process.acceptor {
        let promise = promised.map(|ballot| author(ballot.proposer).on(number(ballot)));
        let accepted = accepted.as_ref().map(|proposal| {
            colour_of(&proposal.value, author(proposal.ballot.proposer)).on(words(proposal))
        });
        sketch = sketch
            .column("promised", Cell::or_dash(promise))
            .column("accepted", Cell::or_dash(accepted))
            .curve("highest round", Combine::Highest, promised.map_or(0, |ballot| ballot.round));
    }
    if process.learner.is_some() {
        sketch = sketch.column("learned", learned(process.learned().map(|chosen| &chosen.value)));
    }
    if let Some(proposer) = &process.proposer {
        sketch = sketch
            .column("proposal", Cell::or_dash(attempt(proposer)))
            .column("progress", progress(process, proposer));
        if let Phase::Preparing { promises, .. } = &proposer.phase {
            sketch = sketch.votes(promises.len(), process.quorum());
        }
    }
    sketch.curve("nodes that learned", Combine::Sum, process.learned().is_some())
}

/// The proposer's number, with the value that it proposes or would propose now.
fn attempt(proposer: &Proposer) -> Option<Cell> {
    let value = match &proposer.phase {
        Phase::Idle => return None,
        Phase::Preparing { highest: Some(proposal), .. } | Phase::Accepting { proposal, .. } => {
            Some(&proposal.value)
        }
        Phase::Preparing { .. } | Phase::Prepared { .. } | Phase::GivingWay => {
            proposer.wish.as_ref()
        }
    };
    let ballot = proposer.phase.ballot().or(proposer.tried)?;
    let value = or(value, "any");
    Some(colour_of(&value, author(ballot.proposer)).on(format!("{value} at {}", number(ballot))))
}

fn progress(process: &Process, proposer: &Proposer) -> Cell {
    let acceptors = process.settings.acceptors.len();
    match &proposer.phase {
        Phase::Idle => Tone::Faint.on('-'),
        Phase::GivingWay => Tone::Bad.on(format!("lost to {}", or(proposer.seen.map(number), "?"))),
        Phase::Preparing { promises, .. } => {
            Tone::Warning.on(format!("{} of {acceptors} promised", promises.len()))
        }
        Phase::Prepared { promises, .. } => {
            Tone::Good.on(format!("{promises} of {acceptors} promised"))
        }
        Phase::Accepting { proposal, .. } => {
            let votes =
                process.learner.as_ref().and_then(|learner| learner.votes.get(&proposal.ballot));
            let count = votes.map_or(0, |votes| votes.by.len());
            // More acceptors may have accepted than the proposer has heard of.
            Tone::Warning.on(format!("heard {count} of {acceptors}"))
        }
    }
}

/// A ballot as figures, labels and facts write it.
pub(super) fn number(ballot: Ballot) -> String {
    ballot_of(ballot.round, ballot.proposer)
}

/// A proposal as facts write it.
pub(super) fn quoted(proposal: &Proposal) -> String {
    format!("{:?} at {}", proposal.value, number(proposal.ballot))
}

fn words(proposal: &Proposal) -> String {
    format!("{} at {}", proposal.value, number(proposal.ballot))
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Prepare { ballot } => number(*ballot),
            Self::Promise { ballot, accepted } => format!(
                "{}, accepted {}",
                number(*ballot),
                or(accepted.as_ref().map(words), "nothing")
            ),
            Self::Accept { proposal } | Self::Accepted { proposal } | Self::Learn { proposal } => {
                words(proposal)
            }
            Self::Nack { ballot, promised } => {
                format!("{}, promised {}", number(*ballot), number(*promised))
            }
        }
    }
}

impl Facts for Timer {}

impl Facts for Record {
    fn facts(&self) -> String {
        match self {
            Self::Joined => String::new(),
            Self::Tried { ballot } | Self::Promised { ballot } => number(*ballot),
            Self::Accepted { proposal } => words(proposal),
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Began { ballot } | Self::Promised { ballot } => number(*ballot),
            Self::Proposed { proposal }
            | Self::Accepted { proposal }
            | Self::Learned { proposal } => words(proposal),
            Self::GaveWay { ballot, to } => format!("{} to {}", number(*ballot), number(*to)),
            Self::LostDisk => String::new(),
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

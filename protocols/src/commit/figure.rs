//! The figure of atomic commit: the votes that the coordinator has, and who is uncertain and holds locks.

use std::collections::BTreeMap;

use orrery_sim::NodeId;
use orrery_sim::figure::{Cell, Combine, Sketch, Tone};

use crate::shared::bank::TxId;
use crate::shared::bank::figure::{accounts, changes, locks, readings};
use crate::shared::figure::{Facts, ballot_of, few, listed, or, when, yes_no};

use super::context::Deferred;
use super::coordinator::{Coordinator, Phase};
use super::message::{Message, State, Vote};
use super::participant::Participant;
use super::paxos_commit::{Acceptor, Ballot};
use super::site::Site;
use super::work::{Work, Worked};
use super::{Note, Outcome, Record, Timer};

/// A transaction, and what one role of a site knows of it.
type Standing = Option<(TxId, Cell)>;

/// A site with several roles shows the one with unfinished work, the coordinator first.
pub(super) fn sketch(site: &Site) -> Sketch {
    let (coordinator, participant) = (site.coordinator.as_ref(), site.participant.as_ref());
    let (tx, state) = coordinator
        .and_then(coordinating)
        .or_else(|| participant.and_then(participating))
        .or_else(|| {
            participant?
                .finished
                .last_key_value()
                .map(|(tx, finished)| (*tx, ended(finished.outcome)))
        })
        .or_else(|| coordinator?.known.last_key_value().map(|(tx, outcome)| (*tx, ended(*outcome))))
        .or_else(|| site.acceptor.as_ref().and_then(accepting))
        .map(|(tx, state)| (tx, unsynced(site, tx).unwrap_or(state)))
        .unzip();
    let sketch = Sketch::new()
        .internal_fields(&["desk"])
        .main_columns(&["tx", "state"])
        .column("tx", Cell::or_dash(tx))
        .column("state", Cell::or_dash(state));
    let Some(participant) = participant else { return sketch };
    sketch
        .column("locks", locks(&participant.bank))
        .column(
            "queued",
            listed(Tone::Bad, Some(participant.waiting.len()).filter(|count| 0 < *count)),
        )
        .column("accounts", accounts(participant.bank.balances()))
        .curve("uncertain", Combine::Sum, participant.prepared.len())
        .curve("waiting for locks", Combine::Sum, participant.waiting.len())
}

/// A vote or a decision does not count until it is durable: a crash may undo it.
fn unsynced(site: &Site, shown: TxId) -> Option<Cell> {
    // An abort needs no sync, so it can overtake the vote.
    let has_ended = site.participant.as_ref().is_some_and(|it| it.finished.contains_key(&shown));
    let what = site.log.waiting.iter().rev().find_map(|(_, deferred)| match deferred {
        Deferred::Note(Note::Decided { tx, outcome, .. }) if *tx == shown => Some(verb(*outcome)),
        Deferred::Note(Note::Prepared { tx, .. }) if *tx == shown && !has_ended => Some("yes"),
        Deferred::Note(_) | Deferred::Own(_) => None,
    })?;
    Some(Tone::Warning.on(format!("{what}, not on disk")))
}

fn coordinating(coordinator: &Coordinator) -> Standing {
    let (tx, open) = coordinator.open.first_key_value()?;
    let all = open.parts.len();
    let state = match &open.phase {
        Phase::Working { worked } => format!("{}/{all} have worked", worked.len()).into(),
        Phase::Voting { votes } => {
            let each =
                open.parts.keys().map(|id| format!("{id}:{}", votes.get(id).map_or("?", cast)));
            Tone::Warning.on(format!("votes {}", few(each)))
        }
        Phase::PreCommitting { acks } => {
            Tone::Warning.on(format!("pre-commit, {}/{all} acks", acks.len()))
        }
        Phase::Telling { outcome, unacked } => {
            ended(*outcome).tone.on(format!("{}, to tell {}", verb(*outcome), few(unacked)))
        }
        Phase::Waiting => Tone::Warning.on("awaits the outcome"),
    };
    Some((*tx, state))
}

fn participating(participant: &Participant) -> Standing {
    if let Some((tx, prepared)) = participant.prepared.first_key_value() {
        let state = if prepared.is_committable { "pre-committed" } else { "voted yes" };
        let next =
            if participant.terminations.contains_key(tx) { "took over" } else { "must wait" };
        return Some((*tx, Tone::Warning.on(format!("{state}, {next}"))));
    }
    let active = participant.active.keys().next().map(|tx| (*tx, "has not voted".into()));
    active.or_else(|| {
        participant.waiting.front().map(|waiting| (waiting.tx, "waits for locks".into()))
    })
}

fn accepting(acceptor: &Acceptor) -> Standing {
    let (tx, instance) = acceptor.instances.last_key_value()?;
    Some((*tx, format!("{} {}", number(instance.promised), acceptances(&instance.accepted)).into()))
}

fn ended(outcome: Outcome) -> Cell {
    match outcome {
        Outcome::Commit => Tone::Good.on("committed"),
        Outcome::Abort => Tone::Bad.on("aborted"),
    }
}

const fn verb(outcome: Outcome) -> &'static str {
    match outcome {
        Outcome::Commit => "commit",
        Outcome::Abort => "abort",
    }
}

const fn cast(vote: &Vote) -> &'static str {
    match vote {
        Vote::Yes => "yes",
        Vote::No => "no",
        Vote::ReadOnly { .. } => "read-only",
    }
}

const fn adjective(state: State) -> &'static str {
    match state {
        State::Uncertain => "uncertain",
        State::Committable => "committable",
        State::Committed => "committed",
        State::Aborted => "aborted",
    }
}

fn number(ballot: Ballot) -> String {
    let led = ballot.leader.map(|leader| ballot_of(ballot.round, leader));
    format!("b{}", or(led, "0"))
}

fn acceptances(accepted: &BTreeMap<NodeId, (Ballot, bool)>) -> String {
    few(accepted.iter().map(|(id, (_, is_yes))| format!("{id}:{}", yes_no(*is_yes))))
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Work(Work { tx, postings, .. }) => format!("{}, {tx}", changes(postings)),
            Self::Worked(Worked { tx, is_refused: true, restarts, .. }) => {
                format!("refused after restart {restarts}, {tx}")
            }
            Self::Worked(Worked { tx, read, .. }) if read.is_empty() => tx.to_string(),
            Self::Worked(Worked { tx, read, .. }) => format!("read {}, {tx}", readings(read)),
            Self::Cancel { tx }
            | Self::Initiate { tx, .. }
            | Self::Prepare { tx, .. }
            | Self::PreCommit { tx }
            | Self::PreCommitAck { tx }
            | Self::Commit { tx }
            | Self::Abort { tx }
            | Self::Ack { tx }
            | Self::Inquiry { tx, .. }
            | Self::DecisionRequest { tx, .. }
            | Self::StateRequest { tx, .. } => tx.to_string(),
            Self::Finished { tx, outcome } => format!("{}, {tx}", verb(*outcome)),
            Self::Vote { tx, vote } => format!("{}, {tx}", cast(vote)),
            Self::DecisionReply { tx, state } => format!("{}, {tx}", adjective(*state)),
            Self::StateReport { tx, state, has_crashed } => {
                format!("{}{}, {tx}", adjective(*state), when(*has_crashed, " after a crash"))
            }
            Self::Phase1a { tx, ballot } => format!("{}, {tx}", number(*ballot)),
            Self::Phase1b { tx, ballot, accepted } => {
                format!("{}, accepted {}, {tx}", number(*ballot), acceptances(accepted))
            }
            Self::Nack { tx, promised } => format!("promised {}, {tx}", number(*promised)),
            Self::Phase2a { tx, ballot, values, .. } | Self::Phase2b { tx, ballot, values } => {
                let votes = values.iter().map(|(id, is_yes)| format!("{id}:{}", yes_no(*is_yes)));
                format!("{} at {}, {tx}", few(votes), number(*ballot))
            }
        }
    }
}

impl Facts for Timer {
    fn facts(&self) -> String {
        match self {
            Self::Work(tx)
            | Self::Vote(tx)
            | Self::Resend(tx)
            | Self::Idle(tx)
            | Self::Outcome(tx)
            | Self::Heuristic(tx)
            | Self::Poll(tx)
            | Self::Ballot(tx) => tx.to_string(),
        }
    }
}

impl Facts for Record {
    fn facts(&self) -> String {
        match self {
            Self::Collecting { tx, participants, .. } => {
                format!("from {}, {tx}", few(participants))
            }
            Self::Decided { tx, outcome, .. } | Self::Concluded { tx, outcome, .. } => {
                format!("{}, {tx}", verb(*outcome))
            }
            Self::End { tx } | Self::PreCommitted { tx } => tx.to_string(),
            Self::Prepared { branch, .. } => {
                format!("{}, {}", changes(&branch.postings), branch.tx)
            }
            Self::Checkpoint { balances, .. } => accounts(balances),
            Self::Accepted { tx, promised, accepted } => {
                format!("{}, promised {}, {tx}", acceptances(accepted), number(*promised))
            }
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Waits { tx } | Self::Prepared { tx, .. } | Self::TookOver { tx, .. } => {
                tx.to_string()
            }
            Self::Began { tx, participants, .. } => format!("{tx} with {}", few(participants)),
            Self::Voted { tx, vote, .. } => format!("{}, {tx}", cast(vote)),
            Self::Counted { tx, from, vote } => format!("{} of {from}, {tx}", cast(vote)),
            Self::Decided { tx, outcome, .. } | Self::Heuristic { tx, outcome, .. } => {
                format!("{}, {tx}", verb(*outcome))
            }
            Self::BallotBegan { tx, ballot } => format!("{}, {tx}", number(*ballot)),
            Self::HeuristicDamage { tx, did, should, .. } => {
                format!("{} instead of {}, {tx}", verb(*did), verb(*should))
            }
        }
    }
}

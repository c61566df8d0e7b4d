//! The [conformance rules](crate::shared::conformance) of the commit protocols.
//!
//! Messages between two roles of one node do not use the network, so the rules do not see them. Rules about a single
//! message therefore leave out the nodes that are coordinator and participant at once.

mod coordinator;
mod log;
mod non_blocking;
mod participant;

use std::collections::BTreeSet;

use orrery_sim::{NodeId, OperationId};

use crate::shared::bank::TxId;
use crate::shared::conformance::{
    self, Check, Conforming, Input, Rule, is_distinct, require, rule, sends_to_others,
    syncs_when_needed,
};

use super::coordinator::Phase;
use super::work::{Work, Worked};
use super::{Coordinator, Message, Outcome, Participant, Site, State, Timer};

type Turn<'a> = conformance::Turn<'a, Site>;

/// What the rules remember of a node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Memory {
    /// The participants that it has asked to prepare.
    asked: BTreeSet<(TxId, NodeId)>,
    /// The operations that clients requested again after it had told them the outcome.
    repeated: BTreeSet<OperationId>,
    /// The number of records in its journal.
    records: usize,
}

impl Conforming for Site {
    type Memory = Memory;

    const RULES: &'static [Rule<Self>] = &[
        rule("Roles", "Gray & Lamport 2006, §2", roles),
        rule("No Message to Itself", "Gray & Lamport 2006, §3.2", sends_to_others),
        rule("Timeouts", "Bernstein et al. 1987, §7.4", timers),
        rule("Forced Writes", "Mohan et al. 1986", log::forced_writes),
        rule("No Needless Sync", "Mohan et al. 1986", syncs_when_needed),
        rule("Log Matches State", "Bernstein et al. 1987, §7.4", log::matches_state),
        rule("Checkpoints", "Bernstein et al. 1987, §6.4", log::checkpoints),
        rule("Answering Clients", "Bernstein et al. 1987, §7.2", coordinator::clients),
        rule("Requesting Votes", "Bernstein et al. 1987, §7.4", coordinator::requesting_votes),
        rule("Coordinator's Timeouts", "Bernstein et al. 1987, §7.4", coordinator::timeouts),
        rule("Announcing the Outcome", "Mohan et al. 1986", coordinator::announcing),
        rule("Work and Locks", "Bernstein et al. 1987, §3.2", participant::work),
        rule("Voting", "Mohan et al. 1986", participant::voting),
        rule("Learning the Outcome", "Bernstein et al. 1987, §7.4", participant::outcome),
        rule("Pre-Commit", "Bernstein et al. 1987, §7.5", non_blocking::pre_commit),
        rule("Termination", "Bernstein et al. 1987, §7.5", non_blocking::termination),
        rule("Acceptor", "Gray & Lamport 2006, §4", non_blocking::acceptor),
        rule("Leader of Ballots", "Gray & Lamport 2006, §4", non_blocking::leader),
    ];

    fn remember(memory: &mut Memory, turn: &Turn<'_>) {
        for sent in &turn.sent {
            if let Message::Prepare { tx, .. } | Message::Initiate { tx, .. } = sent.message {
                memory.asked.insert((*tx, sent.to));
            }
        }
        memory.repeated.extend(coordinator::repeated(turn));
        memory.records = turn.journal.len();
    }
}

fn roles(turn: &Turn<'_>) -> Check {
    let (site, settings) = (turn.after, turn.config);
    let roles = [
        (site.coordinator.is_some(), &settings.coordinators),
        (site.participant.is_some(), &settings.participants),
        (site.acceptor.is_some(), &settings.acceptors),
    ];
    let has_own = roles.iter().all(|(has, nodes)| *has == nodes.contains(&turn.id));
    require(has_own, "a node has the roles that the scenario gives it")?;
    require(
        site.log.waiting.is_empty() || site.log.clone().next_ready().is_none(),
        "the roles of a node hear each other as soon as the disk allows",
    )?;
    let sent: Vec<_> = turn.sent.iter().map(|sent| (sent.to, sent.message)).collect();
    require(is_shared(turn) || is_distinct(&sent), "a node sends a message once at a time")
}

fn timers(turn: &Turn<'_>) -> Check {
    let mut awaited = BTreeSet::new();
    if let Some(coordinator) = &turn.after.coordinator {
        awaited.extend(coordinator.open.iter().map(|(tx, open)| match open.phase {
            Phase::Working { .. } => Timer::Work(*tx),
            Phase::Voting { .. } | Phase::PreCommitting { .. } | Phase::Waiting => Timer::Vote(*tx),
            Phase::Telling { .. } => Timer::Resend(*tx),
        }));
    }
    if let Some(participant) = &turn.after.participant {
        awaited.extend(participant.waiting.iter().map(|branch| Timer::Idle(branch.tx)));
        awaited.extend(participant.active.keys().copied().map(Timer::Idle));
        awaited.extend(participant.prepared.keys().copied().map(Timer::Outcome));
        awaited.extend(participant.terminations.keys().copied().map(Timer::Poll));
    }
    require(awaited.is_subset(turn.timers), "a timer limits each wait")?;
    let is_of_use = |timer: &Timer| match timer {
        Timer::Heuristic(tx) => awaited.contains(&Timer::Outcome(*tx)),
        Timer::Ballot(_) => true,
        _ => awaited.contains(timer),
    };
    require(turn.timers.iter().all(is_of_use), "the end of a wait cancels its timer")
}

/// Whether the node is coordinator and participant at once.
const fn is_shared(turn: &Turn<'_>) -> bool {
    turn.after.coordinator.is_some() && turn.after.participant.is_some()
}

/// The state of a node that is only a coordinator, before and after the turn.
fn coordinator<'a>(turn: &Turn<'a>) -> Option<(&'a Coordinator, &'a Coordinator)> {
    let both = turn.before.coordinator.as_ref().zip(turn.after.coordinator.as_ref());
    both.filter(|_| !is_shared(turn))
}

/// The state of a node that is only a participant, before and after the turn.
fn participant<'a>(turn: &Turn<'a>) -> Option<(&'a Participant, &'a Participant)> {
    let both = turn.before.participant.as_ref().zip(turn.after.participant.as_ref());
    both.filter(|_| !is_shared(turn))
}

/// The transaction that the input is about.
const fn subject(turn: &Turn<'_>) -> Option<TxId> {
    match turn.input {
        Input::Message(
            _,
            Message::Work(Work { tx, .. })
            | Message::Worked(Worked { tx, .. })
            | Message::Cancel { tx }
            | Message::Initiate { tx, .. }
            | Message::Finished { tx, .. }
            | Message::Prepare { tx, .. }
            | Message::Vote { tx, .. }
            | Message::PreCommit { tx }
            | Message::PreCommitAck { tx }
            | Message::Commit { tx }
            | Message::Abort { tx }
            | Message::Ack { tx }
            | Message::Inquiry { tx, .. }
            | Message::DecisionRequest { tx, .. }
            | Message::DecisionReply { tx, .. }
            | Message::StateRequest { tx, .. }
            | Message::StateReport { tx, .. }
            | Message::Phase1a { tx, .. }
            | Message::Phase1b { tx, .. }
            | Message::Nack { tx, .. }
            | Message::Phase2a { tx, .. }
            | Message::Phase2b { tx, .. },
        )
        | Input::Timer(
            Timer::Work(tx)
            | Timer::Vote(tx)
            | Timer::Resend(tx)
            | Timer::Idle(tx)
            | Timer::Outcome(tx)
            | Timer::Heuristic(tx)
            | Timer::Poll(tx)
            | Timer::Ballot(tx),
        ) => Some(*tx),
        _ => None,
    }
}

/// Whether a message is `Commit` or `Abort`.
const fn is_outcome(message: &Message) -> bool {
    matches!(message, Message::Commit { .. } | Message::Abort { .. })
}

/// The outcome that the input reports.
const fn reported(turn: &Turn<'_>) -> Option<Outcome> {
    match turn.received() {
        Some((
            _,
            Message::Commit { .. } | Message::DecisionReply { state: State::Committed, .. },
        )) => Some(Outcome::Commit),
        Some((_, Message::Abort { .. } | Message::DecisionReply { state: State::Aborted, .. })) => {
            Some(Outcome::Abort)
        }
        _ => None,
    }
}

//! The [conformance rules](crate::shared::conformance) of Multi-Paxos.

mod acceptor;
mod leader;
mod replica;

use std::collections::BTreeMap;

use orrery_sim::journal::Change;
use orrery_sim::{ClientId, LocalTime, NodeId};

use crate::shared::conformance::{
    self, Conforming, Input, Rule, rule, sends_to_others, syncs_when_needed,
};

use super::{Ballot, Leadership, Message, Note, Record, Role, Round, Server, Slot};

type Turn<'a> = conformance::Turn<'a, Server>;

/// What the rules remember of a process. Times are by its own clock.
#[derive(Clone, Debug, Default)]
pub(crate) struct Memory {
    /// The end of the latest lease that its acceptor has granted to each leader. A restart grants one to nobody.
    leases: BTreeMap<Option<NodeId>, LocalTime>,
    /// When each round of its leadership began.
    rounds: BTreeMap<Round, LocalTime>,
    /// When it last asked the acceptors about each slot of its leadership.
    asked: BTreeMap<Slot, LocalTime>,
    /// When it last performed an operation of each client, or proposed to end its session.
    sessions: BTreeMap<ClientId, LocalTime>,
    /// Since when clients ask it, while it is no member and hears of no leader.
    alone_since: Option<LocalTime>,
    /// Its journal has the decisions before this slot.
    recorded: Option<Slot>,
}

impl Conforming for Server {
    type Memory = Memory;

    const RULES: &'static [Rule<Self>] = &[
        rule("Stable Storage", "Paxos Made Simple, §2.5", acceptor::stable_storage),
        rule("No Needless Sync", "Paxos Made Simple, §2.5", syncs_when_needed),
        rule("Lost Disk", "Paxos Made Live, §5.1", acceptor::lost_disk),
        rule("No Message to Itself", "PMMC, §2", sends_to_others),
        rule("Answering Scouts", "PMMC, §2.2; Paxos Made Live, §5.2", acceptor::scouts),
        rule("Election Timer", "PMMC, §3", leader::timers),
        rule("Counting Answers", "PMMC, figure 6", leader::counting),
        rule("Phase 1", "PMMC, figures 6 and 7", leader::phase_1),
        rule("Proposing", "PMMC, figure 7", leader::proposing),
        rule("Phase 2", "PMMC, figure 6", leader::phase_2),
        rule("Master Leases", "Paxos Made Live, §5.2", leader::leases),
        rule("Learning", "PMMC, §2.1", replica::learning),
        rule("Recording Decisions", "Paxos Made Live, §5.1", replica::recording),
        rule("Catching Up", "Paxos Made Live, §5.1", replica::catching_up),
        rule("Snapshots", "Paxos Made Live, §5.5", replica::snapshots),
        rule("Answering Clients", "PMMC, §2.1", replica::clients),
        rule("Reads", "PMMC, §4.5", replica::reads),
        rule("Session Expiry", "Raft dissertation, §6.3", replica::sessions),
    ];

    fn remember(memory: &mut Memory, turn: &Turn<'_>) {
        let (before, after) = (turn.before, turn.after);
        if !before.is_leader() {
            (memory.rounds, memory.asked) = ([].into(), [].into());
        }
        let mut granted = (turn.is_start() && 0 < turn.incarnation).then_some(None);
        for sent in &turn.sent {
            match sent.message {
                Message::Heartbeat { round, .. } if !memory.rounds.contains_key(round) => {
                    memory.rounds.insert(*round, turn.now);
                    granted = Some(Some(turn.id));
                }
                Message::P2a { first, commands, .. } => {
                    memory.asked.extend((0..commands.len()).map(|it| (first.plus(it), turn.now)));
                }
                _ => {}
            }
        }
        if let Some((from, Message::Heartbeat { .. })) = followed(turn) {
            granted = Some(Some(from));
        }
        if let (Some(leader), Some(terms)) = (granted, turn.config.lease) {
            memory.leases.insert(leader, turn.now + terms.granted);
        }
        for note in &turn.notes {
            if let Note::Performed { command, took_effect: true, .. } = note {
                memory.sessions.extend(command.operation().map(|id| (id.client, turn.now)));
            }
        }
        memory.sessions.extend(replica::expired(turn).into_iter().map(|it| (it, turn.now)));
        if followed(turn).is_some() || replica::asks_everybody(turn) {
            memory.alone_since = None;
        } else if matches!(turn.input, Input::Operation(..)) && !is_member(before, turn.id) {
            memory.alone_since.get_or_insert(turn.now);
        }
        if turn.is_start() || !turn.written.is_empty() {
            memory.recorded = Some(replica::recorded(turn.journal));
        }
        memory.asked.retain(|slot, _| after.replica.slot_out <= *slot);
    }

    fn binds(change: &Change<Record>) -> bool {
        match change {
            Change::Append(record) => {
                matches!(record, Record::InUse | Record::Promised { .. } | Record::Accepted { .. })
            }
            Change::Checkpoint(records) => *records == [Record::InUse],
            Change::Truncate(_) => false,
        }
    }
}

/// The leader's state before and after the turn, if it led throughout.
fn led<'a>(turn: &Turn<'a>) -> Option<(&'a Leadership, &'a Leadership)> {
    turn.before.leadership().zip(turn.after.leadership())
}

/// The ballot of a scout or a leader.
const fn own_ballot(server: &Server) -> Option<Ballot> {
    match &server.role {
        Role::Follower { .. } => None,
        Role::Candidate(scout) => Some(scout.ballot),
        Role::Leader(leadership) => Some(leadership.ballot),
    }
}

/// The message that arrived, if it comes from a leader whose ballot is not below the promise.
fn followed<'a>(turn: &Turn<'a>) -> Option<(NodeId, &'a Message)> {
    turn.received().filter(|(_, message)| match message {
        Message::P2a { ballot, .. } | Message::Heartbeat { ballot, .. } => {
            turn.before.acceptor.ballot_num <= Some(*ballot)
        }
        _ => false,
    })
}

/// The configurations that decide the next slot to perform, or a later one.
fn configurations(server: &Server) -> Vec<&[NodeId]> {
    let (all, slot_out) = (&server.replica.configurations, server.replica.slot_out);
    let later = all.governing_from(Slot(0)).filter(|known| slot_out < known.from);
    [all.governing(slot_out)].into_iter().chain(later.map(|known| &known.members[..])).collect()
}

fn is_member(server: &Server, id: NodeId) -> bool {
    configurations(server).iter().any(|members| members.contains(&id))
}

/// Whether a leader has the promises of a quorum in each of these configurations.
fn is_promised(server: &Server, leadership: &Leadership) -> bool {
    let is_quorum =
        |members: &&[NodeId]| server.settings.quorums.is_phase_1(members, &leadership.promises);
    configurations(server).iter().all(is_quorum)
}

/// Whether a quorum in each of these configurations has answered a leader's round.
fn is_confirmed(turn: &Turn<'_>, leadership: &Leadership, round: Round) -> bool {
    let answered = leadership.acknowledged.iter().filter(|(_, last)| round <= **last);
    let answered: Vec<NodeId> = answered.map(|(id, _)| *id).chain([turn.id]).collect();
    let is_quorum = |members: &&[NodeId]| turn.config.quorums.is_phase_2(members, &answered);
    configurations(turn.after).iter().all(is_quorum)
}

/// Whether the acceptor has granted a lease to another process than `id`, which has not expired.
fn is_leased_to_another(turn: &Turn<'_>, id: NodeId) -> bool {
    turn.memory.leases.iter().any(|(leader, until)| *leader != Some(id) && turn.now < *until)
}

//! The [conformance rules](crate::shared::conformance) of Raft.

mod clients;
mod disk;
mod elections;
mod membership;
mod replication;

use std::collections::BTreeMap;

use orrery_sim::{ClientId, LocalTime, NodeId, Position};

use crate::shared::conformance::{
    self, Conforming, Rule, rule, sends_to_others, syncs_when_needed,
};
use crate::shared::kv::Command;

use super::{Leadership, Message, Note, Record, Role, Round, Server, Term, Timer};

type Turn<'a> = conformance::Turn<'a, Server>;

/// What the rules remember of a server. Times are by its own clock.
#[derive(Clone, Debug, Default)]
pub(crate) struct Memory {
    /// When it may last have heard from a leader.
    heard: Option<LocalTime>,
    /// When it was last elected.
    elected: LocalTime,
    /// The position of its last vote in the journal.
    vote: Position,
    /// When each round of its leadership began.
    rounds: BTreeMap<Round, LocalTime>,
    /// When it last executed an operation of each client, or proposed to end its session.
    sessions: BTreeMap<ClientId, LocalTime>,
    /// The last term in which it sent `TimeoutNow`.
    handed_over: Option<Term>,
    /// Whether it sent `TimeoutNow` in its last transfer.
    has_ordered: bool,
    /// Whether it is a learner that has refused a candidate for its log, and knows of no leader since.
    is_needed: bool,
}

impl Conforming for Server {
    type Memory = Memory;

    const RULES: &'static [Rule<Self>] = &[
        rule("Current Term", "Raft, §5.1", elections::current_term),
        rule("Election Timer", "Raft, figure 2 and §5.2", elections::timers),
        rule("Requesting Votes", "Raft, §5.2", elections::requesting_votes),
        rule("Granting Votes", "Raft, figure 2; dissertation, §4.2.3", elections::granting_votes),
        rule("Pre-Vote", "Raft, dissertation, §9.6", elections::pre_vote),
        rule("Stepping Down", "Raft, dissertation, §6.2", elections::stepping_down),
        rule("Persistent State", "Raft, figure 2", disk::persistent_state),
        rule("Durable before Answering", "Raft, figure 2", disk::durable_before_answering),
        rule("No Needless Sync", "Raft, figure 2", syncs_when_needed),
        rule("Leader Writes in Parallel", "Raft, dissertation, §10.2.1", disk::leader_writes),
        rule("Log Compaction", "Raft, §7", disk::compaction),
        rule("No Message to Itself", "Raft, figure 2", sends_to_others),
        rule("Sending Entries", "Raft, §5.3", replication::sending_entries),
        rule("Tracking Followers", "Raft, §5.3", replication::tracking_followers),
        rule("Confirming Rounds", "Raft, dissertation, §6.4", replication::confirming_rounds),
        rule("Receiving Entries", "Raft, figure 2", replication::receiving_entries),
        rule("Advancing the Commit Index", "Raft, figure 2", replication::commitment),
        rule("Sending Snapshots", "Raft, §7", replication::sending_snapshots),
        rule("Receiving Snapshots", "Raft, figure 13", replication::receiving_snapshots),
        rule("Configuration in Use", "Raft, §6", membership::configuration_in_use),
        rule("Changing Membership", "Raft, dissertation, chapter 4", membership::changes),
        rule("Catching Up", "Raft, dissertation, §4.2.1", membership::catching_up),
        rule("Leadership Transfer", "Raft, dissertation, §3.10", membership::transfer),
        rule("Answering Administrators", "Raft, dissertation, chapter 4", membership::answers),
        rule("Answering Clients", "Raft, §8", clients::answers),
        rule("Reads", "Raft, dissertation, §6.4", clients::reads),
        rule("Confirmed Reads", "Raft, dissertation, §6.4", clients::confirmed_reads),
        rule("Lease Reads", "Raft, dissertation, §6.4.1", clients::leases),
        rule("Session Expiry", "Raft, dissertation, §6.3", clients::sessions),
    ];

    fn remember(memory: &mut Memory, turn: &Turn<'_>) {
        let has_journal = turn.is_start() && turn.written.is_empty() && !turn.journal.is_empty();
        if has_journal || hears_leader(turn) {
            memory.heard = Some(turn.now);
        }
        let knows_leader = hears_leader(turn) || turn.after.is_leader();
        memory.is_needed = !knows_leader && (memory.is_needed || elections::learner_refuses(turn));
        for note in &turn.notes {
            match note {
                Note::Elected { .. } => (memory.elected, memory.rounds) = (turn.now, [].into()),
                Note::TransferBegun { .. } => memory.has_ordered = false,
                Note::Applied { command: Command::Client(request), took_effect: true, .. } => {
                    memory.sessions.insert(request.id.client, turn.now);
                }
                _ => {}
            }
        }
        for (record, written) in turn.appended() {
            if matches!(record, Record::Vote { voted_for: Some(_), .. }) {
                memory.vote = written.position;
            }
        }
        memory.sessions.extend(clients::expired(turn).map(|client| (client, turn.now)));
        if let Some(leadership) = leadership(turn.after) {
            memory.rounds.entry(leadership.round).or_insert(turn.now);
        }
        if turn.sends(|message| matches!(message, Message::TimeoutNow(_))) {
            (memory.handed_over, memory.has_ordered) = (Some(turn.after.current_term), true);
        }
    }
}

fn leadership(server: &Server) -> Option<&Leadership> {
    if let Role::Leader(leadership) = &server.role { Some(leadership) } else { None }
}

/// The leader's state before and after the turn, if it led throughout.
fn led<'a>(turn: &Turn<'a>) -> Option<(&'a Leadership, &'a Leadership)> {
    leadership(turn.before).zip(leadership(turn.after))
}

/// Whether a leader sent its heartbeats.
fn is_heartbeat(turn: &Turn<'_>) -> bool {
    turn.after.is_leader() && (turn.fired(&Timer::Heartbeat) || !turn.before.is_leader())
}

/// The message that arrived, unless the server takes no part in the run.
fn received<'a>(turn: &Turn<'a>) -> Option<(NodeId, &'a Message)> {
    turn.received().filter(|_| turn.after.settings.is_live)
}

/// The message that arrived, unless it is of an earlier term.
fn current<'a>(turn: &Turn<'a>) -> Option<(NodeId, &'a Message)> {
    received(turn).filter(|(_, message)| turn.before.current_term <= message.term())
}

/// Whether a request of the current leader arrived.
fn hears_leader(turn: &Turn<'_>) -> bool {
    matches!(current(turn), Some((_, Message::AppendEntries(_) | Message::InstallSnapshot(_))))
}

/// Whether the server has committed an entry of its current term.
fn knows_commits(server: &Server) -> bool {
    server.log.term_at(server.commit_index) == Some(server.current_term)
}

/// Whether the server has committed the configuration that it uses.
fn is_settled(server: &Server) -> bool {
    server.configuration_index() <= server.commit_index
}

/// Whether the turn changed the configuration in use, and with it the quorums.
fn reconfigures(turn: &Turn<'_>) -> bool {
    turn.noted(|note| matches!(note, Note::Reconfiguring { .. }))
}

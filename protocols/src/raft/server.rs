//! A Raft server: its state (figure 2), and the dispatch of messages to its rules.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Serialize;

use orrery_sim::random::Draw;
use orrery_sim::{
    ClientId, Context, Labelled, LocalTime, Node, NodeId, OperationId, Position, Sketch, Start, bug,
};

use crate::shared::kv::{Administered, Store};
use crate::shared::replicated::{Milestone, Replica};

use super::bugs::TERM_NOT_DURABLE;
use super::storage::UnsyncedVote;
use super::{
    Configuration, FollowerRead, Index, Log, Message, Note, Operation, Raft, Receiving, Role,
    Settings, Snapshot, Term, Timer, Transfer, extensions,
};

/// One server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Server {
    // Persistent state on all servers. It is durable before any message that depends on it.
    /// The latest term that the server has seen.
    pub(super) current_term: Term,
    /// The candidate that has its vote in that term.
    pub(super) voted_for: Option<NodeId>,
    /// The log.
    pub(super) log: Log,

    // Volatile state on all servers.
    /// The last entry that it knows to be committed.
    pub(super) commit_index: Index,
    /// The last entry that it applied.
    pub(super) last_applied: Index,
    /// Follower, candidate or leader. A leader's role has `nextIndex` and `matchIndex`.
    pub(super) role: Role,
    /// The state that results from the committed entries.
    pub(super) state_machine: Store,

    // The state of the extensions.
    /// The configurations in its log with their indexes. The first one is that of the snapshot, or the initial one.
    pub(super) configurations: Vec<(Index, Arc<Configuration>)>,
    /// Its latest snapshot, which is on disk too.
    pub(super) snapshot: Option<Snapshot>,
    /// A snapshot of which the leader has sent some.
    pub(super) receiving: Option<Receiving>,
    /// When it last executed an operation of each client, by its own clock.
    pub(super) sessions_used: BTreeMap<ClientId, LocalTime>,
    /// When it last heard from a leader, by its own clock.
    pub(super) last_heard: Option<LocalTime>,
    /// Reads that it answers as a follower.
    pub(super) own_reads: Vec<FollowerRead>,
    /// The handing over of its leadership, until the administrator is answered.
    pub(super) transfer: Option<Transfer>,
    /// Whether it is a learner that has refused a candidate for its log, and knows of no leader since.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_needed: bool,

    /// The last position written in its journal.
    pub(super) written: Position,
    /// The last position that is on disk, or that its next message waits for.
    pub(super) forced: Position,
    /// A vote that is being synced.
    #[serde(rename = "pledge")]
    pub(super) unsynced_vote: Option<UnsyncedVote>,
    /// Its settings.
    pub(super) settings: Settings,
}

impl Node for Server {
    type Protocol = Raft;

    fn on_start(start: Start<'_, Raft>, ctx: &mut Context<'_, Raft>) -> Self {
        let mut server = Self::recover(&start);
        server.write_initial_state(&start, ctx);
        bug!(ctx, TERM_NOT_DURABLE, {
            if 0 < start.incarnation {
                (server.current_term, server.voted_for) = (Term(0), None);
            }
        });
        extensions::after_start(&mut server, &start, ctx);
        let first_timeout = start.config.first_timeout.filter(|_| start.incarnation == 0);
        match first_timeout {
            Some(after) if server.settings.is_live => ctx.set_timer(Timer::Election, after),
            _ => server.reset_election_timer(ctx),
        }
        server
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Raft>) {
        if !self.settings.is_live || extensions::intercept_message(self, from, &message, ctx) {
            return;
        }
        self.update_term(&message, ctx);
        match message {
            // Figure 2.
            Message::RequestVote(request) => self.handle_request_vote_request(from, &request, ctx),
            Message::RequestVoteResponse(response) => {
                self.handle_request_vote_response(from, &response, ctx);
            }
            Message::AppendEntries(request) => {
                self.handle_append_entries_request(from, request, ctx);
            }
            Message::AppendEntriesResponse(response) => {
                self.handle_append_entries_response(from, &response, ctx);
            }
            // Extensions.
            Message::InstallSnapshot(request) => {
                self.handle_install_snapshot_request(from, request, ctx);
            }
            Message::InstallSnapshotResponse(response) => {
                self.handle_install_snapshot_response(from, &response, ctx);
            }
            Message::PreVote(request) => self.handle_pre_vote_request(from, &request, ctx),
            Message::PreVoteResponse(response) => {
                self.handle_pre_vote_response(from, &response, ctx);
            }
            Message::TimeoutNow(request) => self.handle_timeout_now(&request, ctx),
            Message::ReadIndex(request) => self.handle_read_index_request(from, &request, ctx),
            Message::ReadIndexResponse(response) => self.handle_read_index_response(&response, ctx),
        }
        extensions::after_message(self, ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Raft>) {
        match timer {
            Timer::Election => self.timeout(ctx),
            Timer::Heartbeat if extensions::intercept_heartbeat(self, ctx) => {}
            Timer::Heartbeat => self.heartbeat(ctx),
            Timer::Transfer => self.abandon_transfer(ctx),
        }
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Raft>) {
        if !self.settings.is_live {
            return;
        }
        match operation {
            Administered::Store(operation) => self.client_request(id, operation, ctx),
            Administered::Administrative(request) => self.administer(id, &request, ctx),
        }
    }

    fn on_synced(&mut self, through: Position, ctx: &mut Context<'_, Raft>) {
        self.forced = self.forced.max(through);
        self.vote_is_durable(through, ctx);
        self.own_entries_are_durable(through, ctx);
    }

    fn forge(&self, _to: NodeId, message: &Message, draw: &mut Draw<'_>) -> Option<Message> {
        self.lie(message, draw)
    }

    fn role(&self) -> &'static str {
        match &self.role {
            Role::Follower { .. } if !self.settings.is_live => "absent",
            Role::Follower { .. } => "follower",
            Role::PreCandidate { .. } => "pre-candidate",
            Role::Candidate { .. } => "candidate",
            Role::Leader(_) => "leader",
        }
    }

    fn epoch(&self) -> u64 {
        self.current_term.0
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(super::figure::sketch(self))
    }

    fn label(data: Labelled<'_, Raft>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

/// Accessors for monitors, tests and other tools.
impl Server {
    /// The latest term that the server has seen.
    pub(crate) const fn current_term(&self) -> Term {
        self.current_term
    }

    /// Its log.
    pub const fn log(&self) -> &Log {
        &self.log
    }

    /// The last entry that it knows to be committed.
    pub(crate) const fn commit_index(&self) -> Index {
        self.commit_index
    }

    /// The last entry that it applied.
    pub(crate) const fn last_applied(&self) -> Index {
        self.last_applied
    }

    /// Whether it leads its current term.
    pub(crate) const fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader(_))
    }
}

impl Replica for Server {
    fn store(&self) -> &Store {
        &self.state_machine
    }

    fn executed(&self) -> u64 {
        self.last_applied.0
    }

    fn milestone(note: &Note) -> Option<Milestone<'_>> {
        match note {
            Note::Applied { index, command, took_effect, .. } => {
                Some(Milestone::Executed { position: index.0, command, took_effect: *took_effect })
            }
            Note::Installed { index } => Some(Milestone::Installed { position: index.0 }),
            Note::BecameCandidate { .. }
            | Note::Voted { .. }
            | Note::Elected { .. }
            | Note::SteppedDown { .. }
            | Note::Truncated { .. }
            | Note::Committed { .. }
            | Note::Reconfiguring { .. }
            | Note::Reconfigured { .. }
            | Note::BecamePreCandidate { .. }
            | Note::LostQuorum { .. }
            | Note::TransferBegun { .. }
            | Note::TransferAbandoned { .. } => None,
        }
    }
}

//! Log compaction (§7; dissertation, chapter 5): a snapshot replaces the entries that it covers. A follower that needs
//! one of those entries gets the snapshot instead.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use orrery_sim::{Context, NodeId, bug};

use crate::shared::kv::{Piece, Store};

use super::bugs::{
    IGNORES_SNAPSHOT_CONFIGURATION, KEEPS_CONFLICTING_LOG, REINSTALLS_SNAPSHOT,
    SNAPSHOT_DROPS_SESSIONS, SNAPSHOT_DROPS_VOTE,
};
use super::message::{AppendEntries, InstallSnapshot, InstallSnapshotResponse};
use super::sites::EARLY_SNAPSHOT;
use super::{Configuration, Index, Log, Message, Note, Raft, Record, Role, Server, Term};

/// The state after a prefix of the log, and what else that prefix decided.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Snapshot {
    /// The last entry that it stands for.
    pub last_included_index: Index,
    /// The term of that entry.
    pub last_included_term: Term,
    /// The latest configuration covered by the snapshot, without which a server would not know the members of its
    /// cluster (§7).
    pub configuration: Arc<Configuration>,
    /// Values and sessions: a retry is known as such after it too (§8; dissertation, §6.3).
    pub state: Arc<Store>,
}

/// A snapshot that is being sent to a follower.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Sending {
    /// Which one: a newer one of the leader's own does not take its place halfway.
    pub(super) snapshot: Snapshot,
    /// The pieces that the follower is known to have.
    pub(super) offset: u32,
}

/// A snapshot that is being received from the leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Receiving {
    last_included_index: Index,
    last_included_term: Term,
    pieces: Vec<Piece>,
}

/// Every server.
impl Server {
    /// Takes a snapshot of everything applied once the log has `snapshot_after` entries, and deletes the entries that
    /// it covers. Each server does this on its own, because committed entries need no further consent (dissertation,
    /// §5.1).
    pub(super) fn compact_log(&mut self, ctx: &mut Context<'_, Raft>) {
        let Some(limit) = self.settings.snapshot_after else { return };
        let applied = (self.last_applied.0 - self.log.base_index().0) as usize;
        let Some(last_included_term) = self.log.term_at(self.last_applied) else { return };
        let is_early = 0 < applied && applied < limit as usize && ctx.buggify(EARLY_SNAPSHOT);
        if applied < limit as usize && !is_early {
            return;
        }
        let mut state = self.state_machine.clone();
        bug!(ctx, SNAPSHOT_DROPS_SESSIONS, state = state.without_sessions());
        let configuration = Arc::clone(self.configuration_at(self.last_applied));
        let snapshot = Snapshot {
            last_included_index: self.last_applied,
            last_included_term,
            configuration,
            state: Arc::new(state),
        };
        ctx.probe("snapshot-taken");
        self.log.compact(self.last_applied, last_included_term);
        self.keep_snapshot(snapshot, ctx);
    }

    /// The snapshot takes the place of what it stands for, in memory and on disk.
    fn keep_snapshot(&mut self, snapshot: Snapshot, ctx: &mut Context<'_, Raft>) {
        let index = snapshot.last_included_index;
        let mut first = (index, Arc::clone(&snapshot.configuration));
        bug!(ctx, IGNORES_SNAPSHOT_CONFIGURATION, {
            first = self.configurations.first().cloned().unwrap_or(first);
        });
        self.configurations.retain(|(place, _)| index < *place);
        self.configurations.insert(0, first);
        self.snapshot = Some(snapshot);
        self.rewrite_journal(ctx);
    }

    /// Replaces the journal, atomically, by records that add up to the same: what the snapshot stands for is not in it.
    fn rewrite_journal(&mut self, ctx: &mut Context<'_, Raft>) {
        let mut voted_for = self.voted_for;
        bug!(ctx, SNAPSHOT_DROPS_VOTE, voted_for = None);
        let vote = Record::Vote { term: self.current_term, voted_for };
        let snapshot = self.snapshot.iter().cloned().map(Record::Snapshot);
        let mut index = self.log.base_index();
        let entries = self.log.slice(index.next(), u32::MAX).map(|entry| {
            index = index.next();
            Record::Append { index, entry: entry.clone() }
        });
        let records = [vote].into_iter().chain(snapshot).chain(entries).collect();
        self.replace_journal(records, ctx);
    }

    /// Goes on from a snapshot: at a restart, or because the leader sent it.
    pub(super) fn restore(&mut self, snapshot: &Snapshot) {
        self.state_machine = Store::clone(&snapshot.state);
        self.last_applied = snapshot.last_included_index;
        self.commit_index = self.commit_index.max(snapshot.last_included_index);
    }
}

/// As a leader.
impl Server {
    /// `InstallSnapshot`: sends the next chunk to a follower that needs entries which the log has no more.
    pub(super) fn install_snapshot(&mut self, to: NodeId, ctx: &mut Context<'_, Raft>) {
        let Some(latest) = &self.snapshot else { return };
        let Role::Leader(leadership) = &mut self.role else { return };
        let sending = leadership
            .sending
            .entry(to)
            .or_insert_with(|| Sending { snapshot: latest.clone(), offset: 0 });
        let pieces = sending.snapshot.state.pieces();
        let start = (sending.offset as usize).min(pieces.len());
        let end = (start + self.settings.snapshot_chunk as usize).min(pieces.len());
        let request = InstallSnapshot {
            term: self.current_term,
            last_included_index: sending.snapshot.last_included_index,
            last_included_term: sending.snapshot.last_included_term,
            configuration: Arc::clone(&sending.snapshot.configuration),
            offset: start as u32,
            data: pieces[start..end].to_vec(),
            done: end == pieces.len(),
            round: leadership.round,
        };
        ctx.send(to, Message::InstallSnapshot(request));
    }

    /// Chunks that may have got lost are sent again.
    pub(super) fn resend_snapshots(&mut self, ctx: &mut Context<'_, Raft>) {
        let Role::Leader(leadership) = &self.role else { return };
        let followers: Vec<NodeId> = leadership.sending.keys().copied().collect();
        for follower in followers {
            self.install_snapshot(follower, ctx);
        }
    }

    /// Sends the next chunk, or goes on with the log once the follower has all.
    pub(super) fn handle_install_snapshot_response(
        &mut self,
        from: NodeId,
        response: &InstallSnapshotResponse,
        ctx: &mut Context<'_, Raft>,
    ) {
        if response.term != self.current_term {
            return; // `DropStaleResponse`.
        }
        self.acknowledge(from, response.round, ctx);
        let Role::Leader(leadership) = &mut self.role else { return };
        let index = response.last_included_index;
        let Some(sending) = leadership.sending.get_mut(&from) else { return };
        if sending.snapshot.last_included_index != index {
            return self.serve_reads(ctx); // Of an earlier one.
        }
        if response.is_installed {
            leadership.sending.remove(&from);
            leadership.matches(from, index);
            self.append_entries(from, ctx);
            self.advance_commit_index(ctx);
            self.caught_up(from, ctx);
        } else if response.received != sending.offset {
            sending.offset = response.received;
            self.install_snapshot(from, ctx);
        }
        self.serve_reads(ctx);
    }
}

/// As a follower.
impl Server {
    /// `InstallSnapshot`, receiver's rules (figure 13): puts the chunks together, and takes the snapshot over with the
    /// last.
    pub(super) fn handle_install_snapshot_request(
        &mut self,
        from: NodeId,
        request: InstallSnapshot,
        ctx: &mut Context<'_, Raft>,
    ) {
        let (index, term) = (request.last_included_index, request.last_included_term);
        let mut response = InstallSnapshotResponse {
            term: self.current_term,
            last_included_index: index,
            received: 0,
            is_installed: false,
            round: self.round_to_confirm(from, (request.term, request.round), ctx),
        };
        if request.term == self.current_term && !self.is_leader() {
            self.follow(from, ctx);
            let mut is_outdated = index <= self.commit_index;
            bug!(ctx, REINSTALLS_SNAPSHOT, is_outdated = false);
            if is_outdated {
                response.is_installed = true; // A copy from earlier: the log is beyond it.
            } else {
                self.receive(&request);
                let received = self.receiving.as_ref().map_or(0, |all| all.pieces.len() as u32);
                response.received = received;
                if request.done && received == request.offset + request.data.len() as u32 {
                    self.apply_snapshot((index, term), request.configuration, ctx);
                    response.is_installed = true;
                }
            }
        }
        self.respond(from, Message::InstallSnapshotResponse(response), ctx);
    }

    /// Drops the entries of a request that our snapshot covers. They are committed, so the leader
    /// has the same.
    pub(super) fn skip_compacted(&self, request: &mut AppendEntries) {
        let (base, prev) = (self.log.base_index(), request.prev_log_index);
        if prev < base {
            let known = ((base.0 - prev.0) as usize).min(request.entries.len());
            request.entries.drain(..known);
            request.prev_log_index = base;
            request.prev_log_term = self.log.term_at(base).unwrap_or_default();
        }
    }

    /// Adds a chunk to those of the same snapshot, if it is the next one.
    fn receive(&mut self, request: &InstallSnapshot) {
        let which = (request.last_included_index, request.last_included_term);
        let known = self.receiving.take_if(|receiving| {
            (receiving.last_included_index, receiving.last_included_term) == which
        });
        let mut receiving = known.unwrap_or(Receiving {
            last_included_index: which.0,
            last_included_term: which.1,
            pieces: vec![],
        });
        if receiving.pieces.len() as u32 == request.offset {
            receiving.pieces.extend(request.data.iter().cloned());
        }
        self.receiving = Some(receiving);
    }

    /// All chunks have arrived. If the log contains the last entry that the snapshot covers, the later entries are
    /// kept. Otherwise the whole log is replaced (figure 13, rules 6 and 7).
    fn apply_snapshot(
        &mut self,
        (index, term): (Index, Term),
        configuration: Arc<Configuration>,
        ctx: &mut Context<'_, Raft>,
    ) {
        let pieces = self.receiving.take().map_or(vec![], |receiving| receiving.pieces);
        // The first configuration is in no entry, so a server that joined later may have a snapshot without it.
        let configuration = if configuration.is_empty() {
            Arc::clone(self.configuration_at(Index(0)))
        } else {
            configuration
        };
        let mut keeps_log = self.log.holds(index, term);
        bug!(ctx, REINSTALLS_SNAPSHOT, keeps_log = false);
        bug!(ctx, KEEPS_CONFLICTING_LOG, keeps_log |= index < self.log.last_index());
        if keeps_log {
            self.log.compact(index, term);
        } else {
            if index < self.log.last_index() {
                ctx.probe("snapshot-over-conflict");
            }
            self.forget_configurations_from(index.next());
            self.log = Log::behind(index, term);
            ctx.note(Note::Truncated { from: index.next() });
        }
        let state = Arc::new(Store::of_pieces(pieces));
        let snapshot =
            Snapshot { last_included_index: index, last_included_term: term, configuration, state };
        self.restore(&snapshot);
        self.keep_snapshot(snapshot, ctx);
        ctx.note(Note::Installed { index });
    }
}

//! What the library wants after each call: send, save, apply and respond.

use orrery_sim::foreign::Printed;
use orrery_sim::{Context, Duration, Kind, NodeId, Position};
use protobuf::ProtobufEnum as _;
use raft::eraftpb::{ConfChangeV2, Entry, EntryType, HardState, Message, Snapshot};
use raft::{INVALID_ID, Ready, StateRole, Storage as _};

use super::{Server, TIMEOUT};
use crate::members::Members;
use crate::protocol::{Feature, Precaution, Tikv, Timer};
use crate::storage::{Record, decode, encode};

const READY_DELAY: Duration = Duration::from_millis(5);
const SNAPSHOT_TIMEOUT: Duration = Duration::from_millis(200);

/// A `Ready` that waits for the disk.
pub struct Unsynced {
    position: Position,
    number: u64,
    messages: Vec<Message>,
}

impl Server {
    /// Follows each call of the library.
    pub(super) fn work(&mut self, ctx: &mut Context<'_, Tikv>) {
        if !self.settings.has(Feature::DelayedReady) {
            self.handle_readies(ctx);
        } else if self.library.has_ready() && !self.is_ready_delayed {
            self.is_ready_delayed = true;
            ctx.set_timer(Timer::Ready, READY_DELAY);
        }
        let raft = &mut self.library.raft;
        // The library draws election timeouts from a generator of the process. This replaces them.
        if self.term != raft.term {
            self.timeout = TIMEOUT + ctx.below(TIMEOUT as u64) as usize;
        }
        raft.set_randomized_election_timeout(self.timeout);
        self.term = raft.term;
        self.commit = raft.raft_log.committed;
        self.role = match raft.state {
            StateRole::Leader => "leader",
            StateRole::Candidate => "candidate",
            StateRole::PreCandidate => "pre-candidate",
            StateRole::Follower => "follower",
        };
    }

    pub(super) fn handle_readies(&mut self, ctx: &mut Context<'_, Tikv>) {
        while self.library.has_ready() {
            self.handle_ready(ctx);
        }
        self.clients.answer_writes(&self.store, ctx);
        let awaits = self.settings.takes(Precaution::AwaitReadIndex);
        let readable = if awaits { self.applied } else { u64::MAX };
        if self.clients.answer_reads(&self.store, readable, ctx) && !self.is_leader() {
            self.reached.insert("a follower serves a read");
        }
        let log = self.library.store();
        if log.is_snapshot_wanted() || self.applied >= log.compacted() + self.settings.log_limit {
            self.compact(ctx);
        }
    }

    fn handle_ready(&mut self, ctx: &mut Context<'_, Tikv>) {
        let mut ready = self.library.ready();
        let has_new_term = self.library.raft.term > self.library.store().state.term;
        let position = self.save(&ready, ctx);
        if has_new_term && self.is_leader() && self.settings.takes(Precaution::SyncTermFirst) {
            ctx.sync();
        }
        self.send(ready.take_messages(), ctx);
        ready.read_states().iter().for_each(|state| self.clients.set_read_index(state));
        let mut committed = ready.take_committed_entries();
        if self.settings.has(Feature::AsyncReady) {
            self.advance_in_background(ready, position, ctx);
        } else {
            committed.extend(self.advance(ready, ctx));
        }
        for entry in &committed {
            self.apply(entry);
        }
        self.advance_apply();
    }

    fn advance_apply(&mut self) {
        // A snapshot counts as applied only when it is durable.
        if self.applied <= self.library.raft.raft_log.persisted {
            self.library.advance_apply();
        }
    }

    /// Writes to the library's storage and to the journal. Returns the position that must become durable, if there is one.
    fn save(&mut self, ready: &Ready, ctx: &mut Context<'_, Tikv>) -> Option<Position> {
        if !ready.must_sync() && ready.hs().is_none() {
            return None;
        }
        let snapshot = Some(ready.snapshot()).filter(|snapshot| !snapshot.is_empty());
        let state = ready.hs().unwrap_or(&self.library.store().state);
        let position = self.write(Record::new(snapshot, ready.entries(), state), ctx);
        if snapshot.is_some() {
            self.load_snapshot();
            self.reached.insert("a snapshot is installed");
        }
        ready.must_sync().then_some(position)
    }

    fn write(&mut self, record: Record, ctx: &mut Context<'_, Tikv>) -> Position {
        self.library.mut_store().write(&record);
        ctx.append(record)
    }

    /// Waits for the disk. Returns the entries that are committed by that.
    fn advance(&mut self, mut ready: Ready, ctx: &mut Context<'_, Tikv>) -> Vec<Entry> {
        if ready.must_sync() {
            ctx.sync();
        }
        self.send(ready.take_persisted_messages(), ctx);
        let mut light = self.library.advance_append(ready);
        if let Some(commit) = light.commit_index() {
            let state = HardState { commit, ..self.library.store().state.clone() };
            self.write(Record::new(None, &[], &state), ctx);
        }
        self.send(light.take_messages(), ctx);
        light.take_committed_entries()
    }

    fn advance_in_background(
        &mut self,
        mut ready: Ready,
        position: Option<Position>,
        ctx: &mut Context<'_, Tikv>,
    ) {
        let number = ready.number();
        let messages = ready.take_persisted_messages();
        self.library.advance_append_async(ready);
        if position.is_some() {
            ctx.sync_in_background();
        }
        // A `Ready` with nothing to sync still waits for the earlier ones.
        if let Some(position) = position.or(self.unsynced.back().map(|last| last.position)) {
            self.unsynced.push_back(Unsynced { position, number, messages });
        } else {
            self.library.on_persist_ready(number);
            self.send(messages, ctx);
        }
    }

    pub(super) fn finish_writes(&mut self, through: Position, ctx: &mut Context<'_, Tikv>) {
        while let Some(done) = self.unsynced.pop_front_if(|next| next.position <= through) {
            self.library.on_persist_ready(done.number);
            self.send(done.messages, ctx);
        }
        self.advance_apply();
    }

    pub(super) fn send(&mut self, messages: Vec<Message>, ctx: &mut Context<'_, Tikv>) {
        for message in messages {
            if message.has_snapshot() {
                self.sent_snapshots.insert(message.to, message.get_snapshot().get_metadata().index);
                ctx.set_timer(Timer::Snapshot(message.to), SNAPSHOT_TIMEOUT);
            }
            let kind = message.get_msg_type();
            let kind = Kind { index: kind as u32, name: kind.descriptor().name() };
            let bytes = encode(&message);
            ctx.send(NodeId(message.to as u32), Printed::encoded(kind, message, bytes));
        }
    }

    fn apply(&mut self, entry: &Entry) {
        self.applied = entry.index;
        self.store.add_to_digest(entry);
        // The entry that leaves a joint configuration has no data, so the type comes first.
        if entry.get_entry_type() == EntryType::EntryConfChangeV2 {
            self.change_members(&decode(&entry.data));
        } else if !entry.data.is_empty() {
            self.store.write(serde_json::from_slice(&entry.data).expect("a node wrote it"));
        }
    }

    fn change_members(&mut self, change: &ConfChangeV2) {
        // All nodes refuse the same changes, such as one that leaves no voter.
        let Ok(state) = self.library.apply_conf_change(change) else { return };
        let old = std::mem::replace(&mut self.members, Members::of(&state));
        if old.learners.iter().any(|learner| state.voters.contains(learner)) {
            self.reached.insert("a learner is promoted");
        }
        if change.leave_joint() && old.auto_leave {
            self.reached.insert("a joint configuration is left automatically");
        } else if change.leave_joint() {
            self.reached.insert("a joint configuration is left explicitly");
        }
        if self.is_leader() && !self.library.raft.promotable() {
            self.reached.insert("a leader loses its vote");
            if self.settings.takes(Precaution::StepDown) {
                let term = self.library.raft.term;
                self.library.raft.become_follower(term, INVALID_ID);
            }
        }
    }

    /// Replaces the applied entries by a snapshot.
    fn compact(&mut self, ctx: &mut Context<'_, Tikv>) {
        let log = self.library.store();
        if self.applied == log.compacted() {
            return;
        }
        let mut snapshot = Snapshot::default();
        snapshot.set_data(serde_json::to_vec(&self.store).expect("it has a form").into());
        let metadata = snapshot.mut_metadata();
        metadata.index = self.applied;
        metadata.term = log.term(self.applied).expect("the log has the entry");
        metadata.set_conf_state(self.library.raft.prs().conf().to_conf_state());
        ctx.checkpoint(vec![self.library.mut_store().compact(snapshot)]);
    }

    /// Takes the state from the storage's snapshot.
    pub(super) fn load_snapshot(&mut self) {
        let snapshot = &self.library.store().snapshot;
        self.applied = snapshot.get_metadata().index;
        self.members = Members::of(snapshot.get_metadata().get_conf_state());
        if self.applied > 0 {
            self.store = serde_json::from_slice(&snapshot.data).expect("a node wrote it");
        }
    }
}

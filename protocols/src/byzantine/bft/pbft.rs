//! The normal case and the checkpoints of PBFT (Castro and Liskov, "Practical Byzantine Fault Tolerance", OSDI 1999).
//! Batching, tentative execution and message authentication codes are left out.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::{NodeId, bug};

use super::messages::{Command, Log, Message, Note, PbftMessage, Proof};
use super::service::{Turn, Wishes};
use crate::byzantine::bugs::{CHECKPOINT_WITHOUT_QUORUM, IGNORES_DIGEST, ONE_COMMIT_SHORT};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
enum Status {
    #[default]
    Idle,
    PrePrepared,
    Prepared,
    Committed,
}

/// The messages for one sequence number in one view.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Instance {
    pub command: Option<Command>,
    status: Status,
    prepares: BTreeMap<NodeId, Command>,
    commits: BTreeMap<NodeId, Command>,
}

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Pbft {
    pub view: u64,
    /// Whether the replica still waits for the `NewView` of `view`.
    pub is_changing: bool,
    /// The last sequence number that the primary has assigned.
    pub assigned: usize,
    /// By view and sequence number. Messages of later views and above the high water mark wait here.
    pub instances: BTreeMap<(u64, usize), Instance>,
    pub committed: BTreeMap<usize, Command>,
    pub proof: Proof,
    checkpoints: BTreeMap<Log, BTreeSet<NodeId>>,
    pub wishes: Wishes,
    pub view_changes: BTreeMap<u64, BTreeMap<NodeId, Proof>>,
}

impl Pbft {
    pub(super) fn receive(&mut self, from: NodeId, message: PbftMessage, turn: &mut Turn<'_, '_>) {
        match message {
            PbftMessage::PrePrepare { view, sequence, command }
                if from == turn.config.leader(view) =>
            {
                self.instance(view, sequence).command.get_or_insert(command);
            }
            PbftMessage::Prepare { view, sequence, command }
                if from != turn.config.leader(view) =>
            {
                self.instance(view, sequence).prepares.insert(from, command);
            }
            PbftMessage::Commit { view, sequence, command } => {
                self.instance(view, sequence).commits.insert(from, command);
            }
            PbftMessage::Checkpoint { state } => self.count_checkpoint(from, &state, turn),
            PbftMessage::ViewChange { view, proof } => {
                self.count_view_change(from, view, proof, turn);
            }
            PbftMessage::NewView { view, proofs, orders } if from == turn.config.leader(view) => {
                self.enter(view, &proofs, orders, turn);
            }
            _ => {}
        }
    }

    pub(super) fn instance(&mut self, view: u64, sequence: usize) -> &mut Instance {
        self.instances.entry((view, sequence)).or_default()
    }

    /// Does all that the received messages allow.
    pub(super) fn advance(&mut self, turn: &mut Turn<'_, '_>) {
        if self.is_changing {
            // A replica that is alone in a view change must not run further ahead.
            let has_quorum = self.view <= self.wishes.shared_by(turn.config.quorum());
            return turn.set_timer(has_quorum.then_some((self.view, None)));
        }
        let interval = turn.config.parameters.checkpoint_interval as usize;
        let low = self.proof.stable.len();
        let high = low + 2 * interval;
        if turn.config.leads(self.view) {
            self.assigned = self.assigned.max(low);
            self.pre_prepare(high, turn);
        }
        self.vote(low, high, turn);
        while let Some(command) = self.committed.remove(&(turn.service.log.len() + 1)) {
            turn.execute(command);
            if turn.service.log.len().is_multiple_of(interval) {
                checkpoint(turn);
            }
        }
        turn.await_request(self.view);
    }

    /// The primary gives each new request the next sequence number, up to the high water mark.
    fn pre_prepare(&mut self, high: usize, turn: &mut Turn<'_, '_>) {
        let view = self.view;
        for (command, _) in turn.service.pending.clone() {
            let mut ordered = self.instances.range((view, 0)..(view + 1, 0));
            if self.assigned < high && !ordered.any(|(_, known)| known.command == Some(command)) {
                self.assigned += 1;
                let sequence = self.assigned;
                self.instance(view, sequence).command = Some(command);
                turn.note(Note::Proposed { view, sequence, command });
                turn.broadcast(&Message::Pbft(PbftMessage::PrePrepare { view, sequence, command }));
            }
        }
    }

    /// Takes each instance between the water marks through the three phases.
    fn vote(&mut self, low: usize, high: usize, turn: &mut Turn<'_, '_>) {
        let quorum = turn.config.quorum();
        let window = (self.view, low + 1)..=(self.view, high);
        for (&(view, sequence), instance) in self.instances.range_mut(window) {
            let Some(command) = instance.command else { continue };
            let matching = |votes: &BTreeMap<NodeId, Command>| {
                votes.values().filter(|vote| **vote == command).count()
            };
            if instance.status == Status::Idle {
                instance.status = Status::PrePrepared;
                if !turn.config.leads(view) {
                    turn.broadcast(&Message::Pbft(PbftMessage::Prepare {
                        view,
                        sequence,
                        command,
                    }));
                }
            }
            // prepared(m, v, n, i): the pre-prepare and 2f matching prepares.
            let mut prepares = matching(&instance.prepares);
            bug!(turn.ctx, IGNORES_DIGEST, prepares = instance.prepares.len());
            if instance.status == Status::PrePrepared && 1 + prepares >= quorum {
                instance.status = Status::Prepared;
                self.proof.prepared.insert(sequence, (view, command));
                turn.note(Note::Prepared { view, sequence, command });
                turn.broadcast(&Message::Pbft(PbftMessage::Commit { view, sequence, command }));
            }
            // committed-local(m, v, n, i): prepared, and 2f + 1 matching commits.
            let mut commits = matching(&instance.commits);
            bug!(turn.ctx, IGNORES_DIGEST, commits = instance.commits.len());
            bug!(turn.ctx, ONE_COMMIT_SHORT, commits += 1);
            if instance.status == Status::Prepared && commits >= quorum {
                instance.status = Status::Committed;
                self.committed.insert(sequence, command);
                turn.note(Note::Committed { view, sequence, command });
            }
        }
    }

    /// A checkpoint is stable once a quorum reports the same state.
    fn count_checkpoint(&mut self, from: NodeId, state: &Log, turn: &mut Turn<'_, '_>) {
        let senders = self.checkpoints.entry(state.clone()).or_default();
        senders.insert(from);
        let mut is_stable = senders.len() >= turn.config.quorum();
        bug!(turn.ctx, CHECKPOINT_WITHOUT_QUORUM, is_stable = true);
        if is_stable {
            self.stabilise(state, turn);
        }
    }

    /// Discards the messages up to a stable checkpoint. A replica that is behind adopts its state.
    pub(super) fn stabilise(&mut self, state: &Log, turn: &mut Turn<'_, '_>) {
        let low = state.len();
        if low <= self.proof.stable.len() {
            return;
        }
        if turn.service.log.len() < low {
            turn.ctx.probe("state-transfer");
            turn.catch_up(state);
            checkpoint(turn);
        }
        self.proof.stable = state.clone();
        self.proof.prepared.retain(|sequence, _| low < *sequence);
        self.committed.retain(|sequence, _| low < *sequence);
        self.instances.retain(|(_, sequence), _| low < *sequence);
        self.checkpoints.retain(|state, _| low < state.len());
        turn.note(Note::Stable { sequence: low });
    }
}

fn checkpoint(turn: &mut Turn<'_, '_>) {
    let state = turn.service.log.clone();
    turn.broadcast(&Message::Pbft(PbftMessage::Checkpoint { state }));
}

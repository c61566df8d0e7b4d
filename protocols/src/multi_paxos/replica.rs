//! The replica (PMMC, §2.1 and figure 1): takes requests, learns decisions, performs them in the order of their slots,
//! and helps others to catch up (Paxos Made Live, §5.1, §5.5).

use std::sync::Arc;

use orrery_sim::{Context, NodeId, OperationId, bug};

use crate::shared::kv::{self, Administered, Operation, Output, Reply, Request};

use super::bugs::{ACCEPTED_AS_DECIDED, RECONFIGURES_AT_ONCE, SKIPS_GAPS};
use super::message::{Administration, Command, Message, Snapshot};
use super::numbers::{Ballot, Slot};
use super::role::Role;
use super::server::{MultiPaxos, Note, Reads, Server};
use super::sites::EARLY_SNAPSHOT;
use super::variants;

/// After this many election timeouts without a leader, the members would have elected one if they knew that they are
/// members.
const SILENT_TIMEOUTS: u64 = 2;

/// Requests and decisions.
impl Server {
    /// ⟨request, c⟩: a leader finds a slot for the command, and all other processes redirect the client to the leader.
    pub(super) fn request(
        &mut self,
        id: OperationId,
        operation: Administered<Administration>,
        ctx: &mut Context<'_, MultiPaxos>,
    ) {
        let leadership = match &mut self.role {
            Role::Follower { leader } => {
                ctx.redirect(id, *leader);
                return self.look_for_configuration(ctx);
            }
            Role::Candidate(_) => {
                ctx.redirect(id, None);
                // A scout may have learned that it is no member. No timeout ends it then.
                return self.look_for_configuration(ctx);
            }
            Role::Leader(leadership) => leadership,
        };
        let is_known = leadership.asked.contains(&id);
        if let Some(output) = self.replica.store.answer(id) {
            ctx.probe("answer-from-session");
            return ctx.complete(id, output.clone());
        }
        let command = match operation {
            Administered::Store(Operation::Get { key }) if self.settings.reads != Reads::Log => {
                return self.read(id, Operation::Get { key }, ctx);
            }
            Administered::Store(operation) => {
                Command::Store(kv::Command::Client(Request::new(id, operation, ctx)))
            }
            Administered::Administrative(Administration::Reconfigure { members }) => {
                let Some(members) = self.as_configuration(members, ctx) else {
                    return ctx.fail(id);
                };
                Command::Reconfigure { id, members }
            }
        };
        if !is_known && let Role::Leader(leadership) = &mut self.role {
            leadership.asked.insert(id);
            leadership.requests.push_back(command);
            self.propose(ctx);
        }
    }

    /// The leader of `ballot` knows what was chosen before `slot_out`. If this replica accepted a command there at the
    /// same ballot, it is the chosen one, because a ballot has only one command per slot. A command accepted at a lower
    /// ballot may differ from the chosen one.
    pub(super) fn learn_announced(
        &mut self,
        ballot: Ballot,
        slot_out: Slot,
        ctx: &mut Context<'_, MultiPaxos>,
    ) {
        self.replica.announced = self.replica.announced.max(slot_out);
        let mut slot = self.replica.slot_out;
        if slot_out <= slot {
            return;
        }
        while slot < slot_out {
            let accepted = self.acceptor.accepted.get(slot);
            let is_it = accepted.is_some_and(|pvalue| pvalue.ballot == ballot);
            if let Some(pvalue) = accepted.filter(|_| is_it)
                && self.replica.decisions.get(slot).is_none()
            {
                self.replica.decisions.set(slot, pvalue.command.clone());
            }
            slot = slot.next();
        }
        self.perform(ctx);
    }

    /// *perform(κ)*: performs the decisions in the order of their slots, as far as there is one for each.
    pub(super) fn perform(&mut self, ctx: &mut Context<'_, MultiPaxos>) {
        let first = self.replica.slot_out;
        loop {
            let mut slot = self.replica.slot_out;
            bug!(ctx, SKIPS_GAPS, slot = variants::skip_gap(self));
            let Some(command) = self.replica.decisions.get(slot).cloned() else { break };
            self.yield_slot(slot, &command, ctx);
            self.replica.slot_out = slot.next();
            let execution = self.replica.store.execute(command.for_store());
            if let (Some(id), Some(reply)) = (command.operation(), execution.reply) {
                self.reply(id, reply, ctx);
            }
            let took_effect = execution.took_effect;
            if let Command::Reconfigure { id, members } = &command {
                if self.replica.configurations.admit(*id) {
                    self.reconfigure(slot, members, ctx);
                }
                self.reply(*id, Reply::Output(Output::Done), ctx);
            }
            ctx.note(Note::Performed { slot, command, took_effect });
        }
        self.take_snapshot_if_due(ctx);
        self.retire_if_removed(ctx);
        self.park_reads_again(first, ctx);
    }

    /// A leader can learn of a decision by another ballot, from a late response. It proposes nothing in that slot any more.
    /// If it has proposed another command there, it steps down: replicas would take that command for the chosen one
    /// when it announces the slot.
    fn yield_slot(&mut self, slot: Slot, chosen: &Command, ctx: &mut Context<'_, MultiPaxos>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        if leadership.slot_in == slot {
            leadership.slot_in = slot.next();
            leadership.pvalues.remove(&slot);
        } else if leadership
            .commanders
            .remove(&slot)
            .is_some_and(|commander| commander.command != *chosen)
        {
            self.follow_nobody_but(None, ctx);
        }
    }

    /// ⟨response, cid, result⟩, by the leader that was asked.
    fn reply(&mut self, id: OperationId, reply: Reply, ctx: &mut Context<'_, MultiPaxos>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        if !leadership.asked.remove(&id) {
            return;
        }
        reply.tell(id, ctx);
    }
}

/// Changes of the configuration.
impl Server {
    /// These nodes as a configuration, if they can be one.
    fn as_configuration(
        &self,
        mut members: Vec<NodeId>,
        ctx: &Context<'_, MultiPaxos>,
    ) -> Option<Vec<NodeId>> {
        members.sort_unstable();
        members.dedup();
        let are_nodes = members.iter().all(|id| (1..=ctx.node_count()).contains(&id.0));
        let is_enough = self.settings.quorums.check(&members).is_ok();
        (are_nodes && is_enough && !members.is_empty()).then_some(members)
    }

    /// A configuration was chosen in `slot`: it decides from α slots later on ("Reconfiguring a State Machine", §3).
    fn reconfigure(&mut self, slot: Slot, members: &[NodeId], ctx: &mut Context<'_, MultiPaxos>) {
        let mut from = slot.plus(self.settings.alpha as usize);
        bug!(ctx, RECONFIGURES_AT_ONCE, from = slot.next());
        self.replica.configurations.add(from, members.to_vec());
        ctx.note(Note::Reconfigured { governs_from: from, members: members.to_vec() });
        if let Role::Leader(leadership) = &mut self.role {
            // A lease of the old acceptors binds none of the new ones.
            leadership.lease = None;
        }
        self.ask_new_acceptors(ctx);
        self.restart_election_timer(ctx);
    }

    /// A process that is no member waits for no election timeout. But it may have become a member without knowing it,
    /// because the last announcement of a retiring leader can be lost, and then nobody would ever lead again. So a
    /// process that clients keep asking while no leader is heard asks all others for their decisions.
    fn look_for_configuration(&mut self, ctx: &mut Context<'_, MultiPaxos>) {
        if self.replica.configurations.is_member_from(self.replica.slot_out, ctx.id()) {
            return;
        }
        let since = *self.asked_since.get_or_insert_with(|| ctx.now());
        if ctx.now().since(since) < self.settings.election_timeout.max * SILENT_TIMEOUTS {
            return;
        }
        self.asked_since = None;
        // Clients then try the other processes, and each of them asks in turn.
        self.role = Role::Follower { leader: None };
        ctx.broadcast(&Message::CatchUp { slot_out: self.replica.slot_out });
    }

    /// A leader that the configuration has removed completes the slots before that point, informs all others, and steps
    /// down.
    fn retire_if_removed(&mut self, ctx: &mut Context<'_, MultiPaxos>) {
        let Role::Leader(leadership) = &self.role else { return };
        if self.replica.configurations.count() == 1 || self.may_lead(ctx) {
            return;
        }
        ctx.note(Note::Retired { ballot: leadership.ballot });
        self.announce(ctx);
        self.follow_nobody_but(None, ctx);
    }
}

/// Catching up.
impl Server {
    /// Asks `from` for what was chosen, if we lack any of it.
    pub(super) fn ask_for_decisions(&self, from: NodeId, ctx: &mut Context<'_, MultiPaxos>) {
        let slot_out = self.replica.slot_out;
        if slot_out < self.replica.announced {
            ctx.send(from, Message::CatchUp { slot_out });
        }
    }

    /// Tells a replica that lags what was chosen, and nothing else: what was merely accepted may yet be passed over.
    pub(super) fn tell_decisions(
        &self,
        to: NodeId,
        first: Slot,
        ctx: &mut Context<'_, MultiPaxos>,
    ) {
        if let Some(snapshot) = &self.replica.snapshot
            && first < self.replica.decisions.first()
        {
            return ctx.send(to, Message::InstallSnapshot { snapshot: Arc::clone(snapshot) });
        }
        let mut commands = vec![];
        while commands.len() < self.settings.max_commands as usize {
            let slot = first.plus(commands.len());
            let mut decision = self.replica.decisions.get(slot);
            bug!(ctx, ACCEPTED_AS_DECIDED, {
                decision = decision.or(self.acceptor.accepted.get(slot).map(|it| &it.command));
            });
            let Some(command) = decision else { break };
            commands.push(command.clone());
        }
        if !commands.is_empty() {
            ctx.send(to, Message::Decisions { first, commands });
        }
    }

    /// ⟨decision, s, c⟩, several at a time. Requests more if there are more.
    pub(super) fn hear_decisions(
        &mut self,
        from: NodeId,
        first: Slot,
        commands: Vec<Command>,
        ctx: &mut Context<'_, MultiPaxos>,
    ) {
        let before = self.replica.slot_out;
        for (place, command) in commands.into_iter().enumerate() {
            let slot = first.plus(place);
            if slot < before || self.replica.decisions.get(slot).is_some() {
                continue;
            }
            let accepted = self.acceptor.accepted.get(slot);
            if accepted.is_none_or(|pvalue| pvalue.command != command) {
                self.record_choice(slot, &command, ctx);
            }
            self.replica.decisions.set(slot, command);
        }
        self.perform(ctx);
        if before < self.replica.slot_out {
            ctx.probe("caught-up");
            self.ask_for_decisions(from, ctx);
            // A leader's window has moved, and no acceptor need answer for these slots any more.
            self.propose(ctx);
            self.serve_reads(ctx);
        }
    }

    /// Writes a snapshot every so many slots, and forgets those that it covers.
    fn take_snapshot_if_due(&mut self, ctx: &mut Context<'_, MultiPaxos>) {
        let Some(every) = self.settings.snapshot_every else { return };
        let slot_out = self.replica.slot_out;
        let kept = slot_out.since(self.replica.decisions.first());
        let is_due = every as usize <= kept;
        if !is_due && (kept == 0 || !ctx.buggify(EARLY_SNAPSHOT)) {
            return;
        }
        let snapshot = Arc::new(Snapshot {
            slot_out,
            store: self.replica.store.clone(),
            configurations: self.replica.configurations.clone(),
        });
        self.forget_before(&snapshot);
        self.checkpoint(&snapshot, ctx);
        ctx.note(Note::SnapshotTaken { slot_out });
    }

    /// Takes over another's state, if it is newer than ours. A leader steps down first, because it cannot tell whether
    /// its proposals are the commands that the snapshot covers.
    pub(super) fn install_snapshot(
        &mut self,
        snapshot: &Arc<Snapshot>,
        ctx: &mut Context<'_, MultiPaxos>,
    ) {
        if snapshot.slot_out <= self.replica.slot_out {
            return;
        }
        if self.is_leader() {
            self.follow_nobody_but(None, ctx);
        }
        let was_member = self.may_lead(ctx);
        self.adopt(snapshot, ctx);
        self.checkpoint(snapshot, ctx);
        if !was_member {
            // The snapshot may contain the configuration that makes it one.
            self.restart_election_timer(ctx);
        }
        self.perform(ctx);
    }

    /// Goes on from the state of a snapshot.
    pub(super) fn adopt(&mut self, snapshot: &Arc<Snapshot>, ctx: &mut Context<'_, MultiPaxos>) {
        self.replica.slot_out = snapshot.slot_out;
        self.replica.store = snapshot.store.clone();
        self.replica.configurations = snapshot.configurations.clone();
        self.forget_before(snapshot);
        self.begin_recording_at(snapshot.slot_out);
        ctx.note(Note::Installed { through: Slot(snapshot.slot_out.0 - 1) });
    }

    /// The snapshot stands for the slots that it covers.
    fn forget_before(&mut self, snapshot: &Arc<Snapshot>) {
        self.replica.decisions.forget_before(snapshot.slot_out);
        self.acceptor.accepted.forget_before(snapshot.slot_out);
        self.replica.snapshot = Some(Arc::clone(snapshot));
    }
}

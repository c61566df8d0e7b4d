//! View changes (§4.2).

use orrery_sim::{Context, NodeId};

use crate::shared::kv::Command;
use crate::shared::log::Log;

use super::crash_vector::{consistent, merge};
use super::message::{CrashVector, DoViewChange, Message};
use super::numbers::{OpNumber, ViewNumber};
use super::replica::{Note, Replica, Status, Vr};

impl Replica {
    /// The primary was silent for too long, or a view change did not complete. Asks for the next view.
    pub(super) fn timeout(&mut self, ctx: &mut Context<'_, Vr>) {
        if self.status != Status::Recovering {
            self.start_view_change(self.view_number.next(), ctx);
        }
    }

    /// Step 1: the replica leaves all earlier views.
    fn start_view_change(&mut self, view: ViewNumber, ctx: &mut Context<'_, Vr>) {
        self.view_number = view;
        self.status = Status::ViewChange;
        self.start_view_changes.clear();
        self.do_view_changes.clear();
        ctx.note(Note::ViewChange { view });
        self.restart_view_timer(ctx);
        let crash_vector = self.crash_vector.clone();
        self.start_view_changes.insert(self.id, crash_vector.clone());
        ctx.broadcast(&Message::StartViewChange { view_number: view, crash_vector });
        self.do_view_change(ctx);
    }

    /// Step 1 at the other replicas, which join the view change.
    pub(super) fn on_start_view_change(
        &mut self,
        from: NodeId,
        view_number: ViewNumber,
        crash_vector: CrashVector,
        ctx: &mut Context<'_, Vr>,
    ) {
        if self.view_number < view_number {
            self.start_view_change(view_number, ctx);
        }
        if self.status != Status::ViewChange || self.view_number != view_number {
            return;
        }
        merge(&mut self.crash_vector, &crash_vector);
        self.start_view_changes.insert(from, crash_vector);
        self.do_view_change(ctx);
    }

    /// Step 2: when f others want the view too, sends its log to the new primary.
    fn do_view_change(&mut self, ctx: &mut Context<'_, Vr>) {
        let wanting = consistent(&self.start_view_changes, |vector| vector, &self.settings);
        if wanting.len() != self.quorum() as usize {
            return; // Not yet, or told already.
        }
        let change = DoViewChange {
            view_number: self.view_number,
            log: self.log.clone(),
            last_normal: self.last_normal,
            commit_number: self.commit_number,
            crash_vector: self.crash_vector.clone(),
        };
        let primary = self.view_number.primary(self.replicas);
        if primary == self.id {
            self.do_view_changes.insert(self.id, change);
            return self.start_view(ctx);
        }
        ctx.send(primary, Message::DoViewChange(change));
    }

    /// Step 3: the next primary receives another replica's log.
    pub(super) fn on_do_view_change(
        &mut self,
        from: NodeId,
        change: DoViewChange,
        ctx: &mut Context<'_, Vr>,
    ) {
        if self.view_number < change.view_number {
            self.start_view_change(change.view_number, ctx);
        }
        let is_current = self.view_number == change.view_number && self.is_primary();
        if self.status != Status::ViewChange || !is_current {
            return;
        }
        merge(&mut self.crash_vector, &change.crash_vector);
        self.do_view_changes.insert(from, change);
        self.start_view(ctx);
    }

    /// Step 3: with f + 1 logs, its own included, the primary starts the view with the longest log
    /// of the latest normal view.
    fn start_view(&mut self, ctx: &mut Context<'_, Vr>) {
        let counted =
            consistent(&self.do_view_changes, |change| &change.crash_vector, &self.settings);
        if counted.len() < self.quorum() as usize || !counted.contains(&self.id) {
            return;
        }
        let told = || counted.iter().filter_map(|id| self.do_view_changes.get(id));
        let best = told().max_by_key(|change| (change.last_normal, change.log.len()));
        let Some(log) = best.map(|change| change.log.clone()) else { return };
        let commit_number = told().map(|change| change.commit_number).max().unwrap_or_default();
        self.log = log;
        self.become_normal(ctx);
        let (view_number, log) = (self.view_number, self.log.clone());
        ctx.broadcast(&Message::StartView { view_number, log, commit_number });
        // Step 4: executes the remaining committed requests, and answers their clients.
        self.execute(commit_number, ctx);
        self.advance_commit_number(ctx);
    }

    /// Step 5: the view has begun. Acknowledges uncommitted requests, and executes committed ones.
    pub(super) fn on_start_view(
        &mut self,
        view_number: ViewNumber,
        log: Log<Command>,
        commit_number: OpNumber,
        ctx: &mut Context<'_, Vr>,
    ) {
        if view_number < self.view_number || self.is_normal_in(view_number) {
            return;
        }
        self.view_number = view_number;
        self.log = log;
        self.become_normal(ctx);
        if commit_number < self.op_number() {
            self.send_prepare_ok(view_number.primary(self.replicas), ctx);
        }
        self.execute(commit_number, ctx);
    }
}

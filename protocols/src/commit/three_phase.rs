//! Three-phase commit at a participant, which can decide even if the coordinator is down.
//!
//! **Source:** D. Skeen, *Nonblocking Commit Protocols*, SIGMOD 1981; P. A. Bernstein, V. Hadzilacos and N. Goodman,
//! *Concurrency Control and Recovery in Database Systems*, 1987, §7.5, with its termination rules TR1 to TR4.
//!
//! No process commits while a live one is uncertain, so the live processes can always decide among themselves. This
//! requires a network in which a missing answer proves that a process is down.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{Duration, NodeId, OperationId, bug};

use crate::shared::bank::TxId;

use super::bugs::SKIPS_PRE_COMMIT;
use super::context::Ctx;
use super::message::State;
use super::participant::{Participant, Prepared};
use super::{Form, Message, Note, Outcome, Record, Settings, TerminationRule, Timer};

/// A transaction for which a participant has taken over from its coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Termination {
    /// The state of each participant, and whether it has crashed since it voted.
    pub(super) reports: BTreeMap<NodeId, (State, bool)>,
    /// Whether the uncertain participants were told that all voted yes.
    pub(super) is_driving: bool,
}

impl Prepared {
    /// What it decides on its own after a timeout: nothing. The exception is naive termination, which is only correct
    /// with two sites and no partition.
    pub(super) fn unilateral_decision(&self, settings: &Settings) -> Option<Outcome> {
        let is_naive =
            settings.protocol == Form::ThreePhase && settings.termination == TerminationRule::Naive;
        is_naive.then_some(if self.is_committable { Outcome::Commit } else { Outcome::Abort })
    }

    /// How long it waits for the coordinator. Participants take over in turn, and those that have crashed are the last.
    pub(super) fn turn(&self, ctx: &Ctx<'_, '_>) -> Duration {
        let place = self.peers.iter().position(|id| *id == ctx.id()).unwrap_or(0);
        let places = place + if self.has_crashed { self.peers.len() } else { 0 };
        let round = ctx.settings.round;
        // A termination takes two rounds. The next one may start only when it must be over.
        let span = round.saturating_add(round).saturating_add(round);
        (0..places).fold(ctx.settings.inquiry, |sum, _| sum.saturating_add(span))
    }
}

impl Participant {
    /// Phase 2: all voted yes. This is made durable before it is acknowledged.
    pub(super) fn pre_commit(&mut self, from: NodeId, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        let Some(prepared) = self.prepared.get_mut(&tx) else { return };
        if !prepared.is_committable {
            prepared.is_committable = true;
            ctx.write(Record::PreCommitted { tx });
            ctx.force();
        }
        ctx.send(from, Message::PreCommitAck { tx });
        self.wait_for_outcome(tx, ctx);
    }

    /// The coordinator does not answer, so it is down. This participant takes over (§7.5).
    pub(super) fn terminate(&mut self, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        let Some(prepared) = self.prepared.get(&tx) else { return };
        let operation = prepared.branch.operation;
        let local = (prepared.state(), prepared.has_crashed);
        ctx.note(Note::TookOver { tx, operation });
        let others = prepared.others(tx, ctx);
        let reports = BTreeMap::from([(ctx.id(), local)]);
        self.terminations.insert(tx, Termination { reports, is_driving: false });
        ctx.send_all(&others, &Message::StateRequest { tx, operation });
        ctx.set_timer(Timer::Poll(tx), ctx.settings.round);
        self.wait_for_outcome(tx, ctx);
    }

    /// Another participant has taken over and asks for this one's state. If this one has not voted, it aborts.
    pub(super) fn state_request(
        &mut self,
        from: NodeId,
        tx: TxId,
        operation: OperationId,
        ctx: &mut Ctx<'_, '_>,
    ) {
        let (state, has_crashed) = if let Some(prepared) = self.prepared.get(&tx) {
            (prepared.state(), prepared.has_crashed)
        } else {
            if !self.finished.contains_key(&tx) {
                self.abort_alone(tx, Some(operation), ctx);
            }
            match self.finished.get(&tx).map(|finished| finished.outcome) {
                Some(Outcome::Commit) => (State::Committed, false),
                Some(Outcome::Abort) | None => (State::Aborted, false),
            }
        };
        // Two participants that take over at once may get different reports, so only the first in line continues.
        if from < ctx.id() && self.terminations.remove(&tx).is_some() {
            ctx.cancel_timer(Timer::Poll(tx));
        }
        ctx.send(from, Message::StateReport { tx, state, has_crashed });
        self.wait_for_outcome(tx, ctx);
    }

    /// Another participant reports its state.
    pub(super) fn state_report(
        &mut self,
        from: NodeId,
        tx: TxId,
        report: (State, bool),
        ctx: &mut Ctx<'_, '_>,
    ) {
        let Some(termination) = self.terminations.get_mut(&tx) else { return };
        termination.reports.insert(from, report);
        if let Some(outcome) = report.0.outcome() {
            self.finish(tx, outcome, ctx);
        }
    }

    /// Every live participant has answered by now. TR1 and TR2 are in [`Self::state_report`].
    pub(super) fn poll(&mut self, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        let (Some(termination), Some(prepared)) =
            (self.terminations.get_mut(&tx), self.prepared.get(&tx))
        else {
            return;
        };
        if termination.is_driving {
            return self.finish(tx, Outcome::Commit, ctx);
        }
        let all = &termination.reports;
        let up = all.values().filter(|(_, has_crashed)| !has_crashed).count();
        let voters = prepared.peers.iter().filter(|id| all.contains_key(id)).count();
        if up == 0 && voters < prepared.peers.len() {
            // All have crashed since they voted, so a missing one may have decided last.
            ctx.probe("total-failure");
            self.terminations.remove(&tx);
            return;
        }
        let counts = |(_, has_crashed): &&(State, bool)| up == 0 || !has_crashed;
        let is_committable =
            all.values().filter(counts).any(|(state, _)| *state == State::Committable);
        // TR3: abort if all are uncertain. TR4: otherwise decide nothing until no participant is uncertain.
        let mut decision = if is_committable { None } else { Some(Outcome::Abort) };
        bug!(ctx, SKIPS_PRE_COMMIT, decision = decision.or(Some(Outcome::Commit)));
        if let Some(outcome) = decision {
            return self.finish(tx, outcome, ctx);
        }
        termination.is_driving = true;
        let uncertain = all.iter().filter(|(_, (state, _))| *state == State::Uncertain);
        let uncertain: Vec<NodeId> = uncertain.map(|(id, _)| *id).collect();
        ctx.send_all(&uncertain, &Message::PreCommit { tx });
        ctx.set_timer(Timer::Poll(tx), ctx.settings.round);
        let me = ctx.id();
        if uncertain.contains(&me) {
            self.pre_commit(me, tx, ctx);
        }
    }

    /// Decides, in the coordinator's place.
    fn finish(&mut self, tx: TxId, outcome: Outcome, ctx: &mut Ctx<'_, '_>) {
        let Some(prepared) = self.prepared.get(&tx) else { return };
        let others = prepared.others(tx, ctx);
        self.conclude(tx, outcome, ctx);
        ctx.send_all(&others, &outcome.message(tx));
    }
}

impl Prepared {
    pub(super) const fn state(&self) -> State {
        if self.is_committable { State::Committable } else { State::Uncertain }
    }

    /// The other participants, and the coordinator.
    fn others(&self, tx: TxId, ctx: &Ctx<'_, '_>) -> Vec<NodeId> {
        let me = ctx.id();
        let all = self.peers.iter().copied().chain([tx.coordinator]);
        all.filter(|id| *id != me).collect()
    }
}

//! Coordinates transactions: two-phase commit with commit wait (§4.2.1), and snapshot reads (§4.2.2).

use std::sync::Arc;

use serde::Serialize;

use orrery_sim::{Duration, DurationRange, LocalTime, NodeId, OperationId, WallTime, bug};

use crate::store::bugs::REVEALS_COMMIT_EARLY;

use super::wire::{Answer, Attempt, Command, Decision, Message, Note, Output, Step, Timer};
use super::{Ctx, Server};

/// After this many attempts the client must ask again. So a transaction ends when its client has given up.
const ATTEMPTS: u64 = 8;
/// Notes count timestamps from here, so that they print as times.
const ZERO: WallTime = WallTime::from_nanos(0);

#[derive(Clone, Debug, Serialize)]
pub(super) enum Stage {
    /// Between two attempts.
    Pausing,
    /// `groups` has the group of each step, and `missing` the groups that have not answered.
    Asking { attempt: Attempt, groups: Vec<usize>, missing: Vec<usize>, timestamp: WallTime },
    /// The commit record is proposed, so the transaction can no longer be aborted in this term.
    Committing { since: LocalTime },
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct Transaction {
    /// With the results that have arrived.
    steps: Vec<Step>,
    tries: u64,
    pub(super) stage: Stage,
}

fn distinct(groups: &[usize]) -> Vec<usize> {
    let mut groups = groups.to_vec();
    groups.sort_unstable();
    groups.dedup();
    groups
}

/// The minimum time until `timestamp` has certainly passed; `None` if it has (`TT.after`, §3).
fn remaining(timestamp: WallTime, ctx: &Ctx<'_>) -> Option<Duration> {
    let earliest = ctx.wall_interval().earliest;
    let wait = timestamp.since(earliest).min(Duration::from_secs(1)) + Duration::from_nanos(1);
    let mut has_passed = earliest > timestamp;
    bug!(ctx, REVEALS_COMMIT_EARLY, has_passed = true);
    if has_passed { None } else { Some(wait) }
}

impl Server {
    /// The initial owner of the first key coordinates, even after its shard has moved. So a retry finds the commit
    /// record.
    pub(super) fn coordinate(&mut self, id: OperationId, steps: Vec<Step>, ctx: &mut Ctx<'_>) {
        let Some(first) = steps.first() else { return ctx.complete(id, Output::Results(steps)) };
        let home = self.parameters.home(self.tablet.shard_of(first.key()));
        if !self.leads(home, id, ctx) || self.leader.transactions.contains_key(&id) {
            return;
        }
        let is_decided = self.tablet.decisions.contains_key(&id);
        let stage =
            if is_decided { Stage::Committing { since: ctx.now() } } else { Stage::Pausing };
        self.leader.transactions.insert(id, Transaction { steps, tries: 0, stage });
        if is_decided { self.finish(id, ctx) } else { self.retry(id, ctx) }
    }

    /// Begins the next attempt, after aborting one that has had no response.
    pub(super) fn retry(&mut self, id: OperationId, ctx: &mut Ctx<'_>) {
        let Some(transaction) = self.leader.transactions.get_mut(&id) else { return };
        match &transaction.stage {
            Stage::Committing { .. } => {}
            Stage::Asking { missing, .. } => {
                for group in missing {
                    self.leaders[group - 1] = None;
                }
                self.abort(id, ctx);
            }
            Stage::Pausing if transaction.tries == ATTEMPTS => {
                self.leader.transactions.remove(&id);
                ctx.hand_over(id, Some(ctx.id()));
            }
            Stage::Pausing => self.ask(id, ctx),
        }
    }

    /// Sends each group its steps. A read-only transaction reads at the latest time that may be now (§4.1.4).
    fn ask(&mut self, id: OperationId, ctx: &mut Ctx<'_>) {
        let Some(transaction) = self.leader.transactions.get_mut(&id) else { return };
        transaction.tries += 1;
        self.leader.attempts += 1;
        let (term, number) = (self.group.term, self.leader.attempts);
        let attempt = Attempt { id, coordinator: ctx.id(), term, number };
        let route = |step: &Step| self.routes[self.tablet.shard_of(step.key()) - 1];
        let groups: Vec<usize> = transaction.steps.iter().map(route).collect();
        let (missing, timestamp) = (distinct(&groups), ctx.wall_interval().latest);
        let request = |group: &usize| {
            let of_group = transaction.steps.iter().zip(&groups).filter(|(_, home)| *home == group);
            let steps = of_group.map(|(step, _)| step.clone()).collect();
            if transaction.steps.iter().any(Step::is_write) {
                (*group, Message::Prepare { attempt, steps })
            } else {
                (*group, Message::Read { attempt, timestamp, steps })
            }
        };
        let requests: Vec<_> = missing.iter().map(request).collect();
        transaction.stage = Stage::Asking { attempt, groups, missing, timestamp };
        for (group, request) in requests {
            self.send_to(group, &request, ctx);
        }
        ctx.set_timer(Timer::Retry(id), self.parameters.timeout());
    }

    /// A group has prepared at a timestamp, or has answered a snapshot read.
    pub(super) fn on_results(&mut self, from: NodeId, answer: Answer, ctx: &mut Ctx<'_>) {
        let (group, id) = (self.hear(from), answer.attempt.id);
        let Some(Transaction { steps, stage, .. }) = self.leader.transactions.get_mut(&id) else {
            return;
        };
        let Stage::Asking { attempt, groups, missing, timestamp } = stage else { return };
        if *attempt != answer.attempt {
            return;
        }
        let of_group = steps.iter_mut().zip(&*groups).filter(|(_, home)| **home == group);
        for ((step, _), result) in of_group.zip(answer.results) {
            *step = result;
        }
        *timestamp = answer.timestamp.max(*timestamp);
        missing.retain(|other| *other != group);
        if !missing.is_empty() {
            return;
        }
        ctx.cancel_timer(Timer::Retry(id));
        let (timestamp, groups, results) = (*timestamp, distinct(groups), steps.clone());
        if !results.iter().any(Step::is_write) {
            self.leader.transactions.remove(&id);
            ctx.note(Note::Snapshot { id, timestamp: timestamp.since(ZERO) });
            return ctx.complete(id, Output::Results(results));
        }
        // The start rule (§4.1.2). The commit wait overlaps with the replication of the commit record.
        let timestamp = timestamp.max(ctx.wall_interval().latest);
        *stage = Stage::Committing { since: ctx.now() };
        ctx.note(Note::Decided { id, timestamp: timestamp.since(ZERO), groups: groups.len() });
        let decision = Decision { attempt: answer.attempt, timestamp, groups, results };
        self.group.propose(Command::Decide(Arc::new(decision)), ctx);
    }

    /// Whether this attempt still waits for answers.
    pub(super) fn is_asking(&self, asked: Attempt) -> bool {
        matches!(self.stage(asked.id), Some(Stage::Asking { attempt, .. }) if *attempt == asked)
    }

    /// Ends the current attempt, and pauses for a random time that grows with the attempts. An abort needs no record:
    /// an attempt without a commit record counts as aborted.
    pub(super) fn abort(&mut self, id: OperationId, ctx: &mut Ctx<'_>) {
        let Some(transaction) = self.leader.transactions.get_mut(&id) else { return };
        let longest =
            Duration::from_nanos(self.parameters.heartbeat.as_nanos() / 2) * transaction.tries;
        ctx.set_timer_between(Timer::Retry(id), DurationRange::new(Duration::ZERO, longest));
        let stage = std::mem::replace(&mut transaction.stage, Stage::Pausing);
        if let Stage::Asking { attempt, groups, .. } = stage
            && transaction.steps.iter().any(Step::is_write)
        {
            ctx.note(Note::Aborted { id });
            for group in distinct(&groups) {
                self.send_to(group, &Message::Abort { attempt }, ctx);
            }
        }
    }

    /// Reveals a commit once its record is replicated and its timestamp has certainly passed: the commit wait (§4.1.2).
    pub(super) fn finish(&mut self, id: OperationId, ctx: &mut Ctx<'_>) {
        let Some(&Stage::Committing { since }) = self.stage(id) else { return };
        let Some(decision) = self.tablet.decisions.get(&id) else { return };
        let Decision { attempt, timestamp, ref groups, ref results } = **decision;
        if let Some(wait) = remaining(timestamp, ctx) {
            return ctx.set_timer(Timer::CommitWait(id), wait);
        }
        ctx.note(Note::Committed { id, waited: ctx.now().since(since) });
        ctx.complete(id, Output::Results(results.clone()));
        for group in groups {
            self.send_to(*group, &Message::Commit { attempt, timestamp }, ctx);
        }
        self.leader.transactions.remove(&id);
    }

    /// Tells a participant the outcome. This leader knows every commit record of its own and of earlier terms.
    pub(super) fn on_inquire(&self, from: NodeId, attempt: Attempt, ctx: &mut Ctx<'_>) {
        let is_committing = matches!(self.stage(attempt.id), Some(Stage::Committing { .. }));
        if self.is_asking(attempt) || is_committing || self.group.term < attempt.term {
            return;
        }
        match self.tablet.decisions.get(&attempt.id).filter(|it| it.attempt == attempt) {
            Some(decision) if remaining(decision.timestamp, ctx).is_some() => {}
            Some(decision) => {
                ctx.probe("commit-recovered");
                ctx.send(from, Message::Commit { attempt, timestamp: decision.timestamp });
            }
            None => {
                ctx.probe("abort-presumed");
                ctx.send(from, Message::Abort { attempt });
            }
        }
    }

    fn stage(&self, id: OperationId) -> Option<&Stage> {
        self.leader.transactions.get(&id).map(|transaction| &transaction.stage)
    }
}

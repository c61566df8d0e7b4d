//! A bank. It executes each step as a separate transaction, once, and compensates it at most once.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{Context, NodeId, Start, bug};

use crate::shared::bank::{Posting, accounts_at};

use super::bugs::ALWAYS_COMPENSATES;
use super::{Message, Note, Record, Saga, StepId};

/// The progress of a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Progress {
    /// It was executed.
    Executed,
    /// It will never be executed.
    Refused,
    /// It was executed and compensated.
    MadeUp,
}

/// A bank.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Bank {
    /// The balance of each account.
    pub balances: BTreeMap<u32, i64>,
    /// The progress of every known step. This grows with the run.
    #[serde(serialize_with = "orrery_sim::internal::long_map")]
    pub steps: BTreeMap<StepId, (Progress, Posting)>,
}

impl Bank {
    /// Restores the state from the journal.
    pub(super) fn recover(start: &Start<'_, Saga>) -> Self {
        let settings = start.config;
        let hosted = accounts_at(start.id, settings.accounts, &settings.banks);
        let balances = hosted.map(|account| (account, settings.balance)).collect();
        let mut bank = Self { balances, steps: BTreeMap::new() };
        for record in start.journal.records() {
            if let Record::Step { step, progress, change } = record {
                bank.keep(*step, *progress, *change);
            }
        }
        bank
    }

    fn keep(&mut self, step: StepId, progress: Progress, change: Posting) {
        *self.balances.entry(change.account).or_default() += change.amount;
        self.steps.insert(step, (progress, change));
    }

    /// Records what happened to a step. The record is durable before the response is sent.
    fn write(
        &mut self,
        step: StepId,
        progress: Progress,
        change: Posting,
        ctx: &mut Context<'_, Saga>,
    ) {
        self.keep(step, progress, change);
        ctx.append(Record::Step { step, progress, change });
        ctx.sync();
        ctx.note(match progress {
            Progress::Executed => Note::Executed { step },
            Progress::Refused => Note::Refused { step },
            Progress::MadeUp => Note::MadeUp { step },
        });
    }

    /// Executes Ti once. Refuses if the balance is too low, or if the step was compensated before it arrived.
    pub(super) fn execute(
        &mut self,
        from: NodeId,
        step: StepId,
        posting: Posting,
        ctx: &mut Context<'_, Saga>,
    ) {
        if self.steps.contains_key(&step) {
            ctx.probe("step-twice");
        } else {
            let balance = self.balances.get(&posting.account).copied().unwrap_or(0);
            let is_covered = 0 <= posting.amount || 0 <= balance + posting.amount;
            let nothing = Posting { amount: 0, ..posting };
            let (progress, change) = if is_covered {
                (Progress::Executed, posting)
            } else {
                (Progress::Refused, nothing)
            };
            self.write(step, progress, change, ctx);
        }
        let is_executed = self.steps[&step].0 == Progress::Executed;
        ctx.send(from, Message::Done { step, is_executed });
    }

    /// Executes Ci once. If the step was not executed, makes sure that it never will be.
    pub(super) fn compensate(
        &mut self,
        from: NodeId,
        step: StepId,
        posting: Posting,
        ctx: &mut Context<'_, Saga>,
    ) {
        let back = Posting { amount: -posting.amount, ..posting };
        let nothing = Posting { amount: 0, ..posting };
        let mut progress = self.steps.get(&step).map(|(progress, _)| *progress);
        bug!(ctx, ALWAYS_COMPENSATES, progress = Some(Progress::Executed));
        match progress {
            Some(Progress::Executed) => self.write(step, Progress::MadeUp, back, ctx),
            // A compensation that is requested twice, or for a step that was never executed.
            Some(Progress::MadeUp | Progress::Refused) => ctx.probe("compensation-twice"),
            None => {
                ctx.probe("compensation-first");
                self.write(step, Progress::Refused, nothing, ctx);
            }
        }
        ctx.send(from, Message::Compensated { step });
    }
}

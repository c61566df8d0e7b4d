//! Sagas: a long transaction as a sequence of short ones, each with a compensation.
//!
//! **Source:** H. Garcia-Molina and K. Salem, *Sagas*, SIGMOD 1987, cited by its sections.
//!
//! **System model:** nodes crash and restart with their journals; links lose, duplicate, delay and reorder messages.
//! Safety requires no clocks.
//!
//! # The idea
//!
//! A saga is a sequence of steps T1 to Tn, each of which is a separate transaction at one bank. Either all of them are
//! executed, or T1 to Tj followed by the compensations Cj to C1 (§2, backward recovery). No locks are held between two
//! steps, so no other transaction is blocked. The price is that others see intermediate states, and that a compensation
//! is a new transaction and not a rollback.
//!
//! The *saga execution component* (§4) records the beginning of a saga and each change of direction, and asks the banks
//! for one step after the other. If a step is not answered, it cannot know whether it was executed. So steps and
//! compensations are requested until they are answered, and a bank remembers both. It executes each of them once,
//! compensates only steps that it has executed, and refuses a step that was compensated before it arrived.
//!
//! # Where to read what
//!
//! | rule | paper | function |
//! |---|---|---|
//! | begin, one step after the other, end | §2, §4 | `component.rs::begin`, `done`, `end` |
//! | backward recovery | §2 | `component.rs::turn_back`, `compensated` |
//! | after a crash, any step may have been executed | §4 | `component.rs::recover` |
//! | each step is executed once | | `bank.rs::execute` |
//! | each compensation is executed once, and only for a step that was executed | §2 | `bank.rs::compensate` |
//!
//! Without faults, a saga of *n* steps takes 2*n* messages and as many delays.
//!
//! # Ours
//!
//! - The component records when a saga begins, changes direction and ends. Its progress is known to the banks.
//! - If a step is not answered in time, the saga is reversed. The step may have been executed, so its compensation is
//!   requested too.
//! - If any step is refused, the steps before it are compensated, from the last to the first.
//!
//! # Left out
//!
//! - Save-points and forward recovery (§3), parallel sagas (§7). Compensations that fail (§4): here they cannot.
//! - Banks never forget the steps that they remember.

mod bank;
mod bugs;
mod component;
mod figure;
mod invariants;
mod registration;

use serde::Serialize;

use orrery_sim::{
    Context, Duration, Labelled, Node, NodeId, OperationId, Position, Sketch, Start, protocol,
};

use crate::shared::bank::{Operation, Output, Posting, TxId};
use crate::shared::node_list::NodeList;

use bank::{Bank, Progress};
use component::Component;

/// The saga execution component of every run.
pub(crate) const COMPONENT: NodeId = NodeId(1);

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Saga;

protocol!(Saga {
    Config = Settings,
    Message = Message,
    Timer = Timer,
    Record = Record,
    Note = Note,
    Operation = Operation,
    Output = Output,
});

/// The settings that all nodes share.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Settings {
    /// The nodes that have accounts.
    pub banks: NodeList,
    /// The number of accounts. They are assigned round-robin.
    pub accounts: u32,
    /// The initial balance of each account.
    pub balance: i64,
    /// How long the component waits for a step before it turns back.
    pub patience: Duration,
    /// How long it waits for a compensation before it asks again.
    pub resend: Duration,
}

/// One step of a saga, or its compensation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct StepId {
    /// The saga.
    pub saga: TxId,
    /// Which, from 0.
    pub number: u32,
}

/// The messages that nodes send.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// To a bank: execute this step.
    Step {
        /// The step.
        step: StepId,
        /// What it does.
        posting: Posting,
    },
    /// The response.
    Done {
        /// The step.
        step: StepId,
        /// Whether it was executed; if not, it never will be.
        is_executed: bool,
    },
    /// To a bank: compensate this step if it was executed, and otherwise never execute it.
    Compensate {
        /// The step.
        step: StepId,
        /// What the step did.
        posting: Posting,
    },
    /// The response.
    Compensated {
        /// The step.
        step: StepId,
    },
}

/// The timers of the component.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// A response of a bank.
    Answer(TxId),
}

/// A record of the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    /// Component: a saga begins.
    Begun {
        /// The saga.
        saga: TxId,
        /// The client's operation.
        operation: OperationId,
        /// Its steps.
        steps: Vec<Posting>,
    },
    /// Component: it turns back.
    TurnedBack {
        /// The saga.
        saga: TxId,
        /// The last step that may have been executed.
        last: u32,
    },
    /// Component: it is over.
    Ended {
        /// The saga.
        saga: TxId,
    },
    /// Bank: the progress of a step.
    Step {
        /// The step.
        step: StepId,
        /// How far.
        progress: Progress,
        /// The resulting change to an account.
        change: Posting,
    },
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// A saga begins.
    Began {
        /// The saga.
        saga: TxId,
        /// Its steps.
        steps: Vec<Posting>,
    },
    /// A bank executed a step.
    Executed {
        /// The step.
        step: StepId,
    },
    /// A bank will never execute a step.
    Refused {
        /// The step.
        step: StepId,
    },
    /// A bank compensated a step.
    MadeUp {
        /// The step.
        step: StepId,
    },
    /// A saga turns back.
    TurnedBack {
        /// The saga.
        saga: TxId,
    },
    /// A saga is over.
    Ended {
        /// The saga.
        saga: TxId,
        /// Whether all its steps were executed. If not, the executed ones have been compensated.
        is_whole: bool,
    },
}

/// One node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Site {
    /// `n1`.
    Component(Component),
    /// All others.
    Bank(Bank),
}

impl Site {
    /// The node as a bank, if it is one.
    pub const fn bank(&self) -> Option<&Bank> {
        match self {
            Self::Bank(bank) => Some(bank),
            Self::Component(_) => None,
        }
    }
}

impl Node for Site {
    type Protocol = Saga;

    fn on_start(start: Start<'_, Saga>, ctx: &mut Context<'_, Saga>) -> Self {
        if start.id == COMPONENT {
            Self::Component(Component::recover(&start, ctx))
        } else {
            Self::Bank(Bank::recover(&start))
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Saga>) {
        match (self, message) {
            (Self::Component(component), Message::Done { step, is_executed }) => {
                component.done(step, is_executed, ctx);
            }
            (Self::Component(component), Message::Compensated { step }) => {
                component.compensated(step, ctx);
            }
            (Self::Bank(bank), Message::Step { step, posting }) => {
                bank.execute(from, step, posting, ctx);
            }
            (Self::Bank(bank), Message::Compensate { step, posting }) => {
                bank.compensate(from, step, posting, ctx);
            }
            (Self::Component(_), Message::Step { .. } | Message::Compensate { .. })
            | (Self::Bank(_), Message::Done { .. } | Message::Compensated { .. }) => {}
        }
    }

    fn on_timer(&mut self, Timer::Answer(saga): Timer, ctx: &mut Context<'_, Saga>) {
        match self {
            Self::Component(component) => component.timeout(saga, ctx),
            Self::Bank(_) => {}
        }
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Saga>) {
        match self {
            Self::Component(component) => component.begin(id, &operation, ctx),
            Self::Bank(_) => ctx.redirect(id, Some(COMPONENT)),
        }
    }

    fn on_synced(&mut self, through: Position, ctx: &mut Context<'_, Saga>) {
        match self {
            Self::Component(component) => component.synced(through, ctx),
            Self::Bank(_) => {}
        }
    }

    fn role(&self) -> &'static str {
        match self {
            Self::Component(_) => "component",
            Self::Bank(_) => "bank",
        }
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(figure::sketch(self))
    }

    fn label(data: Labelled<'_, Saga>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

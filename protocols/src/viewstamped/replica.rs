//! A replica: its state (figure 2) and which rule handles what.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{Context, Labelled, Node, NodeId, OperationId, Sketch, Start, protocol};

use crate::shared::kv::{Command, Operation, Output, Store};
use crate::shared::log::Log;
use crate::shared::quorum::majority;

use super::message::{CrashVector, DoViewChange, Message, RecoveryResponse};
use super::numbers::{OpNumber, ViewNumber};
use super::registration::Parameters;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vr;

protocol!(Vr {
    Config = Parameters,
    Message = Message,
    Timer = Timer,
    Note = Note,
    Operation = Operation,
    Output = Output,
});

/// The timers of a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// The primary is silent, or a view change does not complete.
    ViewChange,
    /// The primary: its next message is due.
    Heartbeat,
    /// A recovering replica has too few answers.
    Recovery,
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// A replica begins to work as the primary of a view.
    Leads {
        /// Which view.
        view: ViewNumber,
        /// The end of the log with which it begins.
        op: OpNumber,
    },
    /// A replica wants another view.
    ViewChange {
        /// The view.
        view: ViewNumber,
    },
    /// A replica is normal in a view with another primary.
    Follows {
        /// The view.
        view: ViewNumber,
    },
    /// A primary knows that a quorum has everything up to here.
    Committed {
        /// In this view.
        view: ViewNumber,
        /// The last op.
        op: OpNumber,
    },
    /// A request was executed.
    Executed {
        /// Its op-number.
        op: OpNumber,
        /// What it was.
        command: Command,
        /// Whether it changed anything. A repeated operation does not.
        took_effect: bool,
    },
    /// A replica that lost its memory starts its recovery.
    Recovers {
        /// The nonce of its question.
        nonce: u32,
    },
    /// A replica has recovered.
    Recovered {
        /// The view that it is in.
        view: ViewNumber,
        /// The end of its log.
        op: OpNumber,
    },
}

/// The status of a replica (figure 2).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) enum Status {
    /// Working in its view.
    Normal,
    /// Between two views.
    ViewChange,
    /// Without memory.
    Recovering,
}

/// One replica.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Replica {
    /// Its place in the configuration, which is all nodes of the run.
    pub(super) id: NodeId,
    /// How many there are: 2f + 1.
    pub(super) replicas: u32,

    // The state of figure 2. The client-table is in the store.
    /// The view that it is in, or wants to be in.
    pub(super) view_number: ViewNumber,
    /// Its status.
    pub(super) status: Status,
    /// The requests, `o1` first.
    pub(super) log: Log<Command>,
    /// The last request that it knows to be committed. It has executed them all.
    pub(super) commit_number: OpNumber,
    /// The state that results from the committed requests, and the responses to clients.
    pub(super) state_machine: Store,

    /// The latest view in which its status was normal.
    pub(super) last_normal: ViewNumber,
    /// As the primary: the op-number up to which each backup has the log.
    pub(super) prepared: BTreeMap<NodeId, OpNumber>,
    /// The replicas that want this view, including itself.
    pub(super) start_view_changes: BTreeMap<NodeId, CrashVector>,
    /// As the next primary: the `DoViewChange` messages of the others.
    pub(super) do_view_changes: BTreeMap<NodeId, DoViewChange>,
    /// While it recovers: the responses.
    pub(super) responses: BTreeMap<NodeId, RecoveryResponse>,
    /// The restart counts that it knows.
    pub(super) crash_vector: CrashVector,
    /// Its settings.
    pub(super) settings: Parameters,
}

impl Node for Replica {
    type Protocol = Vr;

    fn on_start(start: Start<'_, Vr>, ctx: &mut Context<'_, Vr>) -> Self {
        let mut replica = Self::new(start.id, ctx.node_count(), *start.config);
        if start.incarnation == 0 {
            replica.begin(ctx);
        } else {
            replica.recover(start.incarnation, ctx);
        }
        replica
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Vr>) {
        if let Message::RecoveryResponse(response) = message {
            return self.on_recovery_response(from, response, ctx);
        }
        if self.status == Status::Recovering {
            return; // It takes part in nothing before it knows what it promised (§4.3).
        }
        match message {
            Message::Prepare(prepare) => self.on_prepare(from, prepare, ctx),
            Message::PrepareOk { view_number, op_number } => {
                self.on_prepare_ok(from, view_number, op_number, ctx);
            }
            Message::Commit { view_number, commit_number } => {
                self.on_commit(from, view_number, commit_number, ctx);
            }
            Message::StartViewChange { view_number, crash_vector } => {
                self.on_start_view_change(from, view_number, crash_vector, ctx);
            }
            Message::DoViewChange(change) => self.on_do_view_change(from, change, ctx),
            Message::StartView { view_number, log, commit_number } => {
                self.on_start_view(view_number, log, commit_number, ctx);
            }
            Message::Recovery { nonce } => self.on_recovery(from, nonce, ctx),
            Message::GetState { view_number, op_number } => {
                self.on_get_state(from, view_number, op_number, ctx);
            }
            Message::NewState(state) => self.on_new_state(state, ctx),
            Message::RecoveryResponse(_) => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Vr>) {
        match timer {
            Timer::ViewChange => self.timeout(ctx),
            Timer::Heartbeat => self.heartbeat(ctx),
            Timer::Recovery => self.ask_for_recovery(ctx),
        }
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Vr>) {
        self.request(id, operation, ctx);
    }

    fn is_recovering(&self) -> bool {
        self.status == Status::Recovering
    }

    fn role(&self) -> &'static str {
        match self.status {
            Status::Normal if self.is_primary() => "primary",
            Status::Normal => "backup",
            Status::ViewChange => "view-change",
            Status::Recovering => "recovering",
        }
    }

    fn epoch(&self) -> u64 {
        self.view_number.0
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(super::figure::sketch(self))
    }

    fn label(data: Labelled<'_, Vr>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

impl Replica {
    /// A replica that knows nothing.
    fn new(id: NodeId, replicas: u32, settings: Parameters) -> Self {
        Self {
            id,
            replicas,
            view_number: ViewNumber(0),
            status: Status::Normal,
            log: Log::new(),
            commit_number: OpNumber(0),
            state_machine: Store::default(),
            last_normal: ViewNumber(0),
            prepared: BTreeMap::new(),
            start_view_changes: BTreeMap::new(),
            do_view_changes: BTreeMap::new(),
            responses: BTreeMap::new(),
            crash_vector: BTreeMap::new(),
            settings,
        }
    }

    /// Starts the run. All replicas are in the first view.
    fn begin(&mut self, ctx: &mut Context<'_, Vr>) {
        self.become_normal(ctx);
    }

    /// The replica works in its view from now on, as its primary or as a backup.
    pub(super) fn become_normal(&mut self, ctx: &mut Context<'_, Vr>) {
        self.status = Status::Normal;
        self.last_normal = self.view_number;
        self.prepared.clear();
        self.start_view_changes.clear();
        self.do_view_changes.clear();
        let view = self.view_number;
        if self.is_primary() {
            ctx.note(Note::Leads { view, op: self.op_number() });
            ctx.cancel_timer(Timer::ViewChange);
            ctx.set_timer(Timer::Heartbeat, self.settings.heartbeat);
        } else {
            ctx.note(Note::Follows { view });
            ctx.cancel_timer(Timer::Heartbeat);
            self.restart_view_timer(ctx);
        }
    }

    /// Restarts the timer, because the primary sent a message or another view was requested.
    pub(super) fn restart_view_timer(&self, ctx: &mut Context<'_, Vr>) {
        ctx.set_timer_between(Timer::ViewChange, self.settings.view_timeout);
    }

    /// Executes what is committed up to `through`, as far as it is in the log. The primary answers the clients (§4.1,
    /// steps 5 and 7).
    pub(super) fn execute(&mut self, through: OpNumber, ctx: &mut Context<'_, Vr>) {
        while self.commit_number < through.min(self.op_number()) {
            let op = self.commit_number.next();
            let Some(command) = self.at(op).cloned() else { return };
            self.commit_number = op;
            let execution = self.state_machine.execute(&command);
            if let (true, Some(id), Some(reply)) =
                (self.is_primary(), command.operation(), execution.reply)
            {
                reply.tell(id, ctx);
            }
            ctx.note(Note::Executed { op, command, took_effect: execution.took_effect });
        }
    }

    /// The request at `op`.
    pub(super) fn at(&self, op: OpNumber) -> Option<&Command> {
        self.log.get(usize::try_from(op.0.checked_sub(1)?).ok()?)
    }

    /// How many replicas make a quorum: f + 1.
    pub(super) fn quorum(&self) -> u32 {
        majority(self.replicas)
    }
}

/// Accessors for monitors, tests and other tools.
impl Replica {
    /// The op-number of the last request in the log.
    pub(crate) fn op_number(&self) -> OpNumber {
        OpNumber(self.log.len() as u64)
    }

    /// The last request that it knows to be committed, and has executed.
    pub(crate) const fn commit_number(&self) -> OpNumber {
        self.commit_number
    }

    /// The view that it is in, or wants to be in.
    pub(crate) const fn view_number(&self) -> ViewNumber {
        self.view_number
    }

    /// Its log.
    pub(crate) const fn log(&self) -> &Log<Command> {
        &self.log
    }

    /// The state that results from the committed requests.
    pub(crate) const fn state_machine(&self) -> &Store {
        &self.state_machine
    }

    /// Whether it is the primary of its view.
    pub(crate) fn is_primary(&self) -> bool {
        self.view_number.primary(self.replicas) == self.id
    }
}

//! A key-value store: the state machine that the consensus libraries replicate.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::{ClientId, Context, OperationId, Protocol};
use serde::{Deserialize, Serialize};

/// What clients ask.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operation {
    /// Set a value.
    Put {
        /// The key.
        key: String,
        /// Its new value.
        value: u64,
    },
    /// Read a value.
    Get {
        /// The key.
        key: String,
    },
}

/// The replies to clients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Output {
    /// The value was set.
    Written,
    /// The value, if there is one.
    Value(Option<u64>),
}

/// An entry of the replicated log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Command {
    /// Who asked. A retry has the same id.
    pub id: OperationId,
    /// What was asked.
    pub operation: Operation,
}

/// The note of a node that has executed a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Executed {
    /// The number of commands before it.
    pub place: usize,
    /// The command.
    pub id: OperationId,
}

impl Executed {
    /// Its text in stories.
    pub fn label(&self) -> String {
        format!("executes {} as command {}", self.id, self.place)
    }
}

/// The state after all commands so far.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Store {
    values: BTreeMap<String, u64>,
    executed: usize,
    /// Each client's last operation and its answer. A retry may be in the log twice, but takes effect once.
    answered: BTreeMap<ClientId, (OperationId, Output)>,
    /// The operations that clients of this node wait for.
    waiting: BTreeSet<OperationId>,
}

impl Store {
    /// The number of commands so far.
    pub const fn executed(&self) -> usize {
        self.executed
    }

    /// Takes a client's operation. Returns the command to propose, unless it was executed and is answered at once.
    pub fn ask<P: Protocol<Output = Output>>(
        &mut self,
        id: OperationId,
        operation: Operation,
        ctx: &mut Context<'_, P>,
    ) -> Option<Command> {
        self.waiting.insert(id);
        self.answer(id, ctx);
        self.waiting.contains(&id).then_some(Command { id, operation })
    }

    /// Sends the client of an operation to another node.
    pub fn redirect<P: Protocol>(&mut self, id: OperationId, ctx: &mut Context<'_, P>) {
        self.waiting.remove(&id);
        ctx.redirect(id, None);
    }

    /// Executes the next command of the log, and answers its client if that waits here.
    pub fn execute<P: Protocol<Output = Output, Note = Executed>>(
        &mut self,
        Command { id, operation }: &Command,
        ctx: &mut Context<'_, P>,
    ) {
        ctx.note(Executed { place: self.executed, id: *id });
        self.executed += 1;
        if self.answered.get(&id.client).is_none_or(|(last, _)| last.number < id.number) {
            let output = match operation {
                Operation::Put { key, value } => {
                    self.values.insert(key.clone(), *value);
                    Output::Written
                }
                Operation::Get { key } => Output::Value(self.values.get(key).copied()),
            };
            self.answered.insert(id.client, (*id, output));
        }
        self.answer(*id, ctx);
    }

    fn answer<P: Protocol<Output = Output>>(&mut self, id: OperationId, ctx: &mut Context<'_, P>) {
        if let Some((last, output)) = self.answered.get(&id.client)
            && *last == id
            && self.waiting.remove(&id)
        {
            ctx.complete(id, output.clone());
        }
    }
}

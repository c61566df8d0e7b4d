//! A key-value store: the state machine that both libraries replicate.

use std::collections::BTreeMap;

use orrery_sim::{ClientId, OperationId};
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

/// The state after all commands so far.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Store {
    values: BTreeMap<String, u64>,
    /// Each client's last operation and its answer. A retry may be in the log twice, but takes effect once.
    answered: BTreeMap<ClientId, (OperationId, Output)>,
}

impl Store {
    /// Executes a command, unless it is a retry.
    pub fn apply(&mut self, Command { id, operation }: &Command) {
        let last = self.answered.get(&id.client);
        if last.is_some_and(|(last, _)| id.number <= last.number) {
            return;
        }
        let output = match operation {
            Operation::Put { key, value } => {
                self.values.insert(key.clone(), *value);
                Output::Written
            }
            Operation::Get { key } => Output::Value(self.values.get(key).copied()),
        };
        self.answered.insert(id.client, (*id, output));
    }

    /// The answer to an operation, if it was executed.
    pub fn answer(&self, id: OperationId) -> Option<Output> {
        let (last, output) = self.answered.get(&id.client)?;
        (*last == id).then(|| output.clone())
    }
}

//! The state machine that all three protocols replicate, and their property test.

use std::collections::BTreeMap;

use orrery_harness::Testable;
use orrery_harness::definition::ConfigOf;
use orrery_harness::prelude::*;
use orrery_harness::sim::{ClientId, Context, Node, OperationId, Protocol};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operation {
    Put { key: String, value: u32 },
    Get { key: String },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Output {
    Written,
    Value(Option<u32>),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Command {
    pub id: OperationId,
    pub operation: Operation,
}

impl Command {
    pub fn key(&self) -> &str {
        match &self.operation {
            Operation::Put { key, .. } | Operation::Get { key } => key,
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Store {
    pub values: BTreeMap<String, u32>,
    /// The number of each client's last write, so that a retry has no effect.
    pub sessions: BTreeMap<ClientId, u64>,
}

impl Store {
    pub fn has_written(&self, id: OperationId) -> bool {
        self.sessions.get(&id.client).is_some_and(|last| *last >= id.number)
    }

    pub fn apply(&mut self, command: &Command) -> Output {
        match &command.operation {
            Operation::Get { key } => Output::Value(self.values.get(key).copied()),
            Operation::Put { key, value } => {
                if !self.has_written(command.id) {
                    self.values.insert(key.clone(), *value);
                    self.sessions.insert(command.id.client, command.id.number);
                }
                Output::Written
            }
        }
    }
}

pub fn majority<P: Protocol>(ctx: &Context<'_, P>) -> usize {
    ctx.node_count() as usize / 2 + 1
}

/// Three clients read and write two keys. All other settings are the defaults.
pub fn property_test<N>(config: ConfigOf<N>, nodes: u32) -> PropertyTest<N>
where
    N: Testable + Node<Protocol: Protocol<Operation = Operation>>,
{
    let key = || prop_oneof![Just("a"), Just("b")].prop_map(String::from);
    let operations = prop_oneof![
        (key(), 0..1_000_000_u32).prop_map(|(key, value)| Operation::Put { key, value }),
        key().prop_map(|key| Operation::Get { key }),
    ];
    orrery_harness::sweep::<N>(config)
        .nodes(nodes)
        .clients(3, operations)
        .faults(faults::all())
        .linearizable(model::kv())
}

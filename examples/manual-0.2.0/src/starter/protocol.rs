//! A protocol to start from: a key-value store. Its primary serves the clients, writes each update
//! to disk, and sends it to the backups.
//!
//! A node is a state machine. It handles an event (a message, a timer, a client operation), changes
//! its state and requests effects (`ctx.append`, `ctx.send`, `ctx.set_timer`, `ctx.complete`). It
//! has no clock, thread or random source of its own, so a run can be replayed event by event.

use std::collections::BTreeMap;

use orrery::node::*;
use orrery::prelude::*;

const PRIMARY: NodeId = NodeId(1);

/// One node. All of its state is here, so that it can be shown, copied and compared.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Store {
    entries: BTreeMap<String, Entry>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Entry {
    version: u64,
    value: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Message {
    Update { key: String, entry: Entry },
}

/// What clients request. `model::kv()` knows these operations and outputs by their names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operation {
    Get { key: String },
    Put { key: String, value: String },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Output {
    Value(Option<String>),
    Written,
}

// A protocol can also name a `Config`, a `Timer` and a `Note`.
protocol!(Store {
    Message = Message,
    Record = (String, Entry), // What is written to the journal: all that survives a crash.
    Operation = Operation,
    Output = Output,
});

impl Node for Store {
    type Protocol = Self;

    /// Starts the node. After a crash, `start.journal` has the records that survived.
    fn on_start(start: Start<'_, Self>, _ctx: &mut Context<'_, Self>) -> Self {
        Self { entries: start.journal.records().cloned().collect() }
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Self>) {
        match operation {
            _ if ctx.id() != PRIMARY => ctx.redirect(id, Some(PRIMARY)),
            Operation::Get { key } => {
                let value = self.entries.get(&key).map(|entry| entry.value.clone());
                ctx.complete(id, Output::Value(value));
            }
            Operation::Put { key, value } => {
                let entry = Entry { version: self.version(&key) + 1, value };
                self.save(key.clone(), entry.clone(), ctx);
                ctx.broadcast(&Message::Update { key, entry });
                ctx.complete(id, Output::Written);
            }
        }
    }

    fn on_message(&mut self, _from: NodeId, message: Message, ctx: &mut Context<'_, Self>) {
        match message {
            // Messages can overtake each other.
            Message::Update { key, entry } if entry.version <= self.version(&key) => {}
            Message::Update { key, entry } => self.save(key, entry, ctx),
        }
    }
}

impl Store {
    fn version(&self, key: &str) -> u64 {
        self.entries.get(key).map_or(0, |entry| entry.version)
    }

    fn save(&mut self, key: String, entry: Entry, ctx: &mut Context<'_, Self>) {
        ctx.append((key.clone(), entry.clone()));
        ctx.sync(); // Messages and responses after this line wait until the disk has it.
        self.entries.insert(key, entry);
    }

    fn is_ahead_of(&self, other: &Self) -> bool {
        self.entries.iter().any(|(key, entry)| entry.version > other.version(key))
    }
}

/// The clients, the faults that the protocol tolerates, and its properties.
pub fn test() -> PropertyTest<Store> {
    orrery::sweep::<Store>(())
        .nodes(3)
        .workload(2, ["get", "put"])
        .patience(ms(300)) // Clients give up. Otherwise they retry, and a `Put` may happen twice.
        .faults(faults::none().and(Crash))
        // An invariant holds after every event.
        .always("no backup is ahead", |w| {
            w.node(PRIMARY.0).is_none_or(|primary| w.up().all(|node| !node.is_ahead_of(primary)))
        })
        // The clients' operations behave as if there were one copy that never crashes.
        .linearizable(model::kv())
        // A goal must come true within this time after the last fault.
        .after_heal("served", secs(2), |w| w.history().answered_since_heal().count() > 0)
}

impl orrery::CommandLine for Store {
    fn cli() -> orrery::Cli {
        orrery::Cli::new().with_test("starter", test())
    }
}

/// To see a failure, remove `ctx.sync()`. `ORRERY_TUI=1 cargo test` opens it in the debugger.
#[test]
fn the_store_is_correct() {
    test().check(); // Random faults, and an adversary that searches for rare orders.
    test().nodes(2).explore(Bounds::new().crashes(1)); // Every order of events.
}

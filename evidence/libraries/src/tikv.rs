//! A node that runs tikv's [raft](https://docs.rs/raft). The library has no `Clone`, its messages have neither `Eq` nor
//! `Serialize`, and it leaves writing to its user.

use orrery_sim::foreign::Printed;
use orrery_sim::{Context, Duration, Kind, Labelled, Node, NodeId, OperationId, Protocol, Start};
use protobuf::{Message as _, ProtobufEnum as _};
use raft::eraftpb::{Entry, HardState, Message};
use raft::storage::MemStorage;
use raft::{Config, RawNode, StateRole};
use serde::Serialize;

use crate::Use;
use crate::store::{Command, Executed, Operation, Output, Store};

/// The protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tikv;

impl Protocol for Tikv {
    type Config = Use;
    type Message = Printed<Message>;
    type Timer = ();
    type Record = Record;
    type Note = Executed;
    type Operation = Operation;
    type Output = Output;
}

/// What has to be on disk before certain messages are sent, in the library's own encoding.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Record {
    state: Option<Vec<u8>>,
    entries: Vec<Vec<u8>>,
}

/// How often the library's clock ticks.
const TICK: Duration = Duration::from_millis(25);
/// The shortest election timeout, in ticks. The longest is twice that.
const TIMEOUT: usize = 10;

/// A node.
#[derive(Serialize)]
pub struct Server {
    #[serde(skip)]
    library: RawNode<MemStorage>,
    usage: Use,
    role: &'static str,
    term: u64,
    timeout: usize,
    store: Store,
}

impl Server {
    /// Does what the library wants after each call, in the order that its documentation demands.
    fn work(&mut self, ctx: &mut Context<'_, Tikv>) {
        while self.library.has_ready() {
            let mut ready = self.library.ready();
            send(ready.take_messages(), ctx);
            self.execute(&ready.take_committed_entries(), ctx);
            self.save(ready.entries(), ready.hs(), ctx);
            if self.usage == Use::Right && ready.must_sync() {
                ctx.sync();
            }
            send(ready.take_persisted_messages(), ctx);
            let mut light = self.library.advance(ready);
            if let Some(commit) = light.commit_index() {
                self.library.store().wl().mut_hard_state().commit = commit;
            }
            send(light.take_messages(), ctx);
            self.execute(&light.take_committed_entries(), ctx);
            self.library.advance_apply();
        }
        self.role = match self.library.raft.state {
            StateRole::Leader => "leader",
            StateRole::Candidate | StateRole::PreCandidate => "candidate",
            StateRole::Follower => "follower",
        };
        // The library draws election timeouts from a generator of the process. This replaces them.
        if self.term != self.library.raft.term {
            self.timeout = TIMEOUT + ctx.below(TIMEOUT as u64) as usize;
        }
        self.library.raft.set_randomized_election_timeout(self.timeout);
        self.term = self.library.raft.term;
    }

    /// Writes entries and state to the library's storage and to the journal.
    fn save(&self, entries: &[Entry], state: Option<&HardState>, ctx: &mut Context<'_, Tikv>) {
        if entries.is_empty() && state.is_none() {
            return;
        }
        let bytes = "the library can encode what it made";
        let record = Record {
            state: state.map(|state| state.write_to_bytes().expect(bytes)),
            entries: entries.iter().map(|entry| entry.write_to_bytes().expect(bytes)).collect(),
        };
        restore(self.library.store(), &record);
        ctx.append(record);
    }

    fn execute(&mut self, entries: &[Entry], ctx: &mut Context<'_, Tikv>) {
        // A new leader begins its term with an empty entry.
        for entry in entries.iter().filter(|entry| !entry.data.is_empty()) {
            let command: Command = serde_json::from_slice(&entry.data).expect("a node wrote it");
            self.store.execute(&command, ctx);
        }
    }
}

fn send(messages: Vec<Message>, ctx: &mut Context<'_, Tikv>) {
    for message in messages {
        let kind = message.get_msg_type();
        let kind = Kind { index: kind as u32, name: kind.descriptor().name() };
        let bytes = message.write_to_bytes().expect("the library can encode what it made");
        ctx.send(NodeId(message.to as u32), Printed::encoded(kind, message, bytes));
    }
}

/// Writes a record to the library's storage.
fn restore(storage: &MemStorage, Record { state, entries }: &Record) {
    let mut storage = storage.wl();
    let entry = |bytes: &Vec<u8>| Entry::parse_from_bytes(bytes).expect("a node wrote it");
    storage.append(&entries.iter().map(entry).collect::<Vec<_>>()).expect("the log has no gaps");
    if let Some(state) = state {
        storage.set_hardstate(HardState::parse_from_bytes(state).expect("a node wrote it"));
    }
}

impl Node for Server {
    type Protocol = Tikv;

    fn on_start(start: Start<'_, Tikv>, ctx: &mut Context<'_, Tikv>) -> Self {
        let voters: Vec<u64> = NodeId::all(ctx.node_count()).map(|id| id.0.into()).collect();
        let storage = MemStorage::new_with_conf_state((voters, vec![]));
        start.journal.records().for_each(|record| restore(&storage, record));
        let config = Config {
            id: start.id.0.into(),
            election_tick: TIMEOUT,
            heartbeat_tick: 3,
            ..Config::default()
        };
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let library = RawNode::new(&config, storage, &logger).expect("the configuration is valid");
        ctx.set_timer((), TICK);
        let mut server = Self {
            library,
            usage: *start.config,
            role: "follower",
            term: 0,
            timeout: TIMEOUT,
            store: Store::default(),
        };
        server.work(ctx);
        server
    }

    fn on_message(&mut self, _: NodeId, message: Printed<Message>, ctx: &mut Context<'_, Tikv>) {
        // An error means that the message is of no use, such as one from an earlier term.
        let _ = self.library.step(message.into_inner());
        self.work(ctx);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Tikv>) {
        ctx.set_timer((), TICK);
        self.library.tick();
        self.work(ctx);
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Tikv>) {
        let Some(command) = self.store.ask(id, operation, ctx) else { return };
        let data = serde_json::to_vec(&command).expect("a command has a form");
        if self.library.propose(vec![], data).is_err() {
            return self.store.redirect(id, ctx);
        }
        self.work(ctx);
    }

    fn label(data: Labelled<'_, Tikv>) -> Option<String> {
        match data {
            Labelled::Note(note) => Some(note.label()),
            _ => None,
        }
    }

    fn role(&self) -> &'static str {
        self.role
    }

    fn epoch(&self) -> u64 {
        self.term
    }
}

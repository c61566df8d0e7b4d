//! A node that runs [OmniPaxos](https://omnipaxos.com). The library has no `Clone`, its messages have no `Eq`, and it
//! writes through a storage trait.

use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::messages::Message;
use omnipaxos::storage::{Entry, NoSnapshot, StopSign, Storage, StorageOp, StorageResult};
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig};
use orrery_sim::foreign::{Serialized, Writes};
use orrery_sim::{Context, Duration, Kind, Labelled, Node, NodeId, OperationId, Protocol, Start};
use serde::Serialize;

use crate::Use;
use crate::store::{Command, Executed, Operation, Output, Store};

/// The protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Omni;

impl Protocol for Omni {
    type Config = Use;
    type Message = Serialized<Message<Command>>;
    type Timer = ();
    type Record = Vec<Change>;
    type Note = Executed;
    type Operation = Operation;
    type Output = Output;
}

impl Entry for Command {
    type Snapshot = NoSnapshot;
}

/// How often the library's clock ticks. Each tick ends a round of heartbeats, so it must outlast a slow round trip.
const TICK: Duration = Duration::from_millis(100);

/// A node.
#[derive(Serialize)]
pub struct Server {
    #[serde(skip)]
    library: OmniPaxos<Command, Disk>,
    #[serde(skip)]
    writes: Writes<Vec<Change>>,
    usage: Use,
    store: Store,
}

impl Server {
    /// Does what the library wants after each call: saves, then sends, then answers.
    fn work(&mut self, ctx: &mut Context<'_, Omni>) {
        match self.usage {
            Use::Right => self.writes.save(ctx),
            Use::WithoutSync => self.writes.take().into_iter().for_each(|record| {
                ctx.append(record);
            }),
        }
        let mut messages = vec![];
        self.library.take_outgoing_messages(&mut messages);
        for message in messages {
            let to = NodeId(message.get_receiver() as u32);
            ctx.send(to, Serialized::of_kind(kind(&message), message));
        }
        let decided = self.library.read_decided_suffix(self.store.executed()).unwrap_or_default();
        for entry in decided {
            if let omnipaxos::util::LogEntry::Decided(command) = entry {
                self.store.execute(&command, ctx);
            }
        }
    }
}

/// The familiar name of the message: `Prepare` rather than `SequencePaxos`.
fn kind(message: &Message<Command>) -> Kind {
    match message {
        Message::SequencePaxos(message) => Kind::of(&message.msg),
        Message::BLE(message) => Kind::of(&message.msg),
    }
}

impl Node for Server {
    type Protocol = Omni;

    fn on_start(start: Start<'_, Omni>, ctx: &mut Context<'_, Omni>) -> Self {
        let mut disk = Disk::default();
        start.journal.records().flatten().for_each(|change| disk.apply(change));
        let writes = disk.writes.clone();
        let nodes = NodeId::all(ctx.node_count()).map(|id| id.0.into()).collect();
        let cluster = ClusterConfig { configuration_id: 1, nodes, flexible_quorum: None };
        let server = ServerConfig {
            pid: start.id.0.into(),
            election_tick_timeout: 1,
            resend_message_tick_timeout: 5,
            buffer_size: 100,
            ..ServerConfig::default()
        };
        let library = cluster.build_for_server(server, disk).expect("the configuration is valid");
        ctx.set_timer((), TICK);
        let mut server = Self { library, writes, usage: *start.config, store: Store::default() };
        server.work(ctx);
        server
    }

    fn on_message(
        &mut self,
        _: NodeId,
        message: Serialized<Message<Command>>,
        ctx: &mut Context<'_, Omni>,
    ) {
        self.library.handle_incoming(message.into_inner());
        self.work(ctx);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Omni>) {
        ctx.set_timer((), TICK);
        self.library.tick();
        self.work(ctx);
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Omni>) {
        let Some(command) = self.store.ask(id, operation, ctx) else { return };
        self.library.append(command).expect("nobody reconfigures");
        self.work(ctx);
    }

    /// The library assumes connections, and must be told when one is restored.
    fn on_connected(&mut self, peer: NodeId, ctx: &mut Context<'_, Omni>) {
        self.library.reconnected(peer.0.into());
        self.work(ctx);
    }

    fn label(data: Labelled<'_, Omni>) -> Option<String> {
        match data {
            Labelled::Note(note) => Some(note.label()),
            _ => None,
        }
    }

    fn epoch(&self) -> u64 {
        self.library.get_promise().n.into()
    }
}

/// A change to what the library stores.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Change {
    /// Replace the log from this index on.
    Write(usize, Vec<Command>),
    /// Set the promised ballot.
    Promise(Ballot),
    /// Set the ballot of the last accepted entry.
    Accept(Ballot),
    /// Set the number of decided entries.
    Decide(usize),
}

/// What the library stores, in memory. Each write is also collected for the journal.
#[derive(Default)]
struct Disk {
    log: Vec<Command>,
    promised: Option<Ballot>,
    accepted: Option<Ballot>,
    decided: usize,
    writes: Writes<Vec<Change>>,
}

impl Disk {
    fn apply(&mut self, change: &Change) {
        match change {
            Change::Write(from, entries) => {
                self.log.truncate(*from);
                self.log.extend_from_slice(entries);
            }
            Change::Promise(ballot) => self.promised = Some(*ballot),
            Change::Accept(ballot) => self.accepted = Some(*ballot),
            Change::Decide(index) => self.decided = *index,
        }
    }

    #[expect(clippy::unnecessary_wraps, reason = "the library's trait wants it")]
    fn write(&mut self, change: Change) -> StorageResult<()> {
        self.apply(&change);
        self.writes.add(vec![change]);
        Ok(())
    }
}

impl Storage<Command> for Disk {
    fn write_atomically(&mut self, operations: Vec<StorageOp<Command>>) -> StorageResult<()> {
        let mut changes = vec![];
        for operation in operations {
            let change = match operation {
                StorageOp::AppendEntry(entry) => Change::Write(self.log.len(), vec![entry]),
                StorageOp::AppendEntries(entries) => Change::Write(self.log.len(), entries),
                StorageOp::AppendOnPrefix(from, entries) => Change::Write(from, entries),
                StorageOp::SetPromise(ballot) => Change::Promise(ballot),
                StorageOp::SetAcceptedRound(ballot) => Change::Accept(ballot),
                StorageOp::SetDecidedIndex(index) => Change::Decide(index),
                StorageOp::SetStopsign(None) => continue,
                other => {
                    return Err(format!("{other:?} needs snapshots, trims or stop signs").into());
                }
            };
            self.apply(&change);
            changes.push(change);
        }
        self.writes.add(changes);
        Ok(())
    }

    fn append_entry(&mut self, entry: Command) -> StorageResult<()> {
        self.write(Change::Write(self.log.len(), vec![entry]))
    }
    fn append_entries(&mut self, entries: Vec<Command>) -> StorageResult<()> {
        self.write(Change::Write(self.log.len(), entries))
    }
    fn append_on_prefix(&mut self, from: usize, entries: Vec<Command>) -> StorageResult<()> {
        self.write(Change::Write(from, entries))
    }
    fn set_promise(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write(Change::Promise(ballot))
    }
    fn set_accepted_round(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write(Change::Accept(ballot))
    }
    fn set_decided_idx(&mut self, index: usize) -> StorageResult<()> {
        self.write(Change::Decide(index))
    }

    fn get_promise(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.promised)
    }
    fn get_accepted_round(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.accepted)
    }
    fn get_decided_idx(&self) -> StorageResult<usize> {
        Ok(self.decided)
    }
    fn get_log_len(&self) -> StorageResult<usize> {
        Ok(self.log.len())
    }
    fn get_entries(&self, from: usize, to: usize) -> StorageResult<Vec<Command>> {
        Ok(self.log.get(from..to).unwrap_or_default().to_vec())
    }
    fn get_suffix(&self, from: usize) -> StorageResult<Vec<Command>> {
        Ok(self.log.get(from..).unwrap_or_default().to_vec())
    }

    // Trims, snapshots and stop signs, which this node does not use.
    fn trim(&mut self, _: usize) -> StorageResult<()> {
        Err("this node does not trim its log".into())
    }
    fn get_compacted_idx(&self) -> StorageResult<usize> {
        Ok(0)
    }
    fn set_compacted_idx(&mut self, _: usize) -> StorageResult<()> {
        Err("this node does not trim its log".into())
    }
    fn get_snapshot(&self) -> StorageResult<Option<NoSnapshot>> {
        Ok(None)
    }
    fn set_snapshot(&mut self, _: Option<NoSnapshot>) -> StorageResult<()> {
        Err("this node makes no snapshots".into())
    }
    fn get_stopsign(&self) -> StorageResult<Option<StopSign>> {
        Ok(None)
    }
    fn set_stopsign(&mut self, _: Option<StopSign>) -> StorageResult<()> {
        Err("this node is never reconfigured".into())
    }
}

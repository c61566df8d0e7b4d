//! A node that runs `omnipaxos` 0.2.0 or 0.2.1. These versions have another storage trait than that of `../src/omni.rs`.

use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::messages::Message;
use omnipaxos::messages::sequence_paxos::PaxosMsg;
use omnipaxos::storage::{Entry, NoSnapshot, StopSign, Storage, StorageResult};
use omnipaxos::util::LogEntry;
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig};
use orrery_sim::foreign::{Serialized, Writes};
use orrery_sim::{
    Context, Duration, Kind, Labelled, Node, NodeId, OperationId, Protocol, Replayed, Start,
};
use published::consensus::{safety, under_faults, without_faults};
use published::store::{Command, Executed, Operation, Output, Store};
use serde::{Deserialize, Serialize};

#[test]
#[ignore = "finds a bug in both versions"]
fn hunt_under_faults() {
    under_faults::<Replayed<Server>>(()).connections().hunt(1_000_000);
}

#[test]
#[ignore = "finds a bug in both versions"]
fn sweep_under_faults() {
    under_faults::<Replayed<Server>>(()).connections().run(0..300);
}

#[test]
#[ignore = "finds a bug in both versions"]
fn hunt_for_safety() {
    safety::<Replayed<Server>>(()).connections().hunt(1_000_000);
}

#[test]
#[ignore = "finds a bug in both versions"]
fn sweep_for_safety() {
    safety::<Replayed<Server>>(()).connections().run(0..300);
}

#[test]
fn sweep_without_faults() {
    without_faults::<Replayed<Server>>(()).connections().run(0..100);
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Omni;

impl Protocol for Omni {
    type Config = ();
    type Message = Serialized<Message<Logged>>;
    type Timer = ();
    type Record = Vec<Change>;
    type Note = Executed;
    type Operation = Operation;
    type Output = Output;
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Logged(Command);

impl Entry for Logged {
    type Snapshot = NoSnapshot;
}

/// Each tick ends a round of heartbeats. These versions elect a new leader after a single late one.
const TICK: Duration = Duration::from_millis(200);

#[derive(Serialize)]
struct Server {
    #[serde(skip)]
    library: OmniPaxos<Logged, Disk>,
    #[serde(skip)]
    writes: Writes<Change>,
    store: Store,
}

impl Server {
    /// Does what the library wants after each call: saves, then sends, then answers.
    fn work(&mut self, ctx: &mut Context<'_, Omni>) {
        // The trait cannot say which writes belong together, so all those of a call form one record.
        let changes = self.writes.take();
        if !changes.is_empty() {
            ctx.append(changes);
            ctx.sync();
        }
        for message in self.library.outgoing_messages() {
            let kind = match &message {
                Message::SequencePaxos(message) => Kind::of(&message.msg),
                Message::BLE(message) => Kind::of(&message.msg),
            };
            // A node that restarts before it knows a leader writes to node 0, which a real network would not reach either.
            if message.get_receiver() != 0 {
                ctx.send(NodeId(message.get_receiver() as u32), Serialized::of_kind(kind, message));
            }
        }
        let decided = self.library.read_decided_suffix(self.store.executed() as u64);
        for entry in decided.unwrap_or_default() {
            if let LogEntry::Decided(Logged(command)) = entry {
                self.store.execute(&command, ctx);
            }
        }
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
        let mut server = Self { library, writes, store: Store::default() };
        server.work(ctx);
        server
    }

    fn on_message(
        &mut self,
        _: NodeId,
        message: Serialized<Message<Logged>>,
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
        self.library.append(Logged(command)).expect("nobody reconfigures");
        self.work(ctx);
    }

    fn on_connected(&mut self, peer: NodeId, ctx: &mut Context<'_, Omni>) {
        self.library.reconnected(peer.0.into());
        self.work(ctx);
    }

    fn label(data: Labelled<'_, Omni>) -> Option<String> {
        match data {
            Labelled::Message(message) => Some(label(message)),
            Labelled::Note(note) => Some(note.label()),
            _ => None,
        }
    }

    fn epoch(&self) -> u64 {
        self.library.get_current_leader_ballot().map_or(0, |ballot| ballot.n.into())
    }
}

/// The text of a message in stories. `2.3` is round 2 of node 3.
fn label(message: &Message<Logged>) -> String {
    let Message::SequencePaxos(message) = message else { return "Heartbeat".into() };
    let ballot = |ballot: Ballot| format!("{}.{}", ballot.n, ballot.pid);
    let (round, rest) = match &message.msg {
        PaxosMsg::Prepare(it) => (it.n, format!("{} decided", it.decided_idx)),
        PaxosMsg::Promise(it) => {
            (it.n, format!("{} accepted in {}", it.accepted_idx, ballot(it.n_accepted)))
        }
        PaxosMsg::AcceptSync(it) => {
            (it.n, format!("{} entries after {}", it.suffix.len(), it.sync_idx))
        }
        PaxosMsg::AcceptDecide(it) => {
            (it.n, format!("{} more, {} decided", it.entries.len(), it.decided_idx))
        }
        PaxosMsg::Accepted(it) => (it.n, format!("{} entries", it.accepted_idx)),
        PaxosMsg::Decide(it) => (it.n, format!("{} decided", it.decided_idx)),
        other => return Kind::of(other).name.into(),
    };
    format!("{} {}, {rest}", Kind::of(&message.msg).name, ballot(round))
}

/// A change to what the library stores.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Change {
    /// Replace the log from this index on.
    Write(usize, Vec<Logged>),
    Promise(Ballot),
    Accept(Ballot),
    Decide(u64),
}

/// What the library stores, in memory. Each write is also collected for the journal.
#[derive(Default)]
struct Disk {
    log: Vec<Logged>,
    promised: Option<Ballot>,
    accepted: Option<Ballot>,
    decided: u64,
    writes: Writes<Change>,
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
        self.writes.add(change);
        Ok(())
    }
}

impl Storage<Logged> for Disk {
    fn append_entry(&mut self, entry: Logged) -> StorageResult<u64> {
        self.append_entries(vec![entry])
    }
    fn append_entries(&mut self, entries: Vec<Logged>) -> StorageResult<u64> {
        self.append_on_prefix(self.log.len() as u64, entries)
    }
    fn append_on_prefix(&mut self, from: u64, entries: Vec<Logged>) -> StorageResult<u64> {
        self.write(Change::Write(from as usize, entries))?;
        self.get_log_len()
    }
    fn set_promise(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write(Change::Promise(ballot))
    }
    fn set_accepted_round(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write(Change::Accept(ballot))
    }
    fn set_decided_idx(&mut self, index: u64) -> StorageResult<()> {
        self.write(Change::Decide(index))
    }

    fn get_promise(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.promised)
    }
    fn get_accepted_round(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.accepted)
    }
    fn get_decided_idx(&self) -> StorageResult<u64> {
        Ok(self.decided)
    }
    fn get_log_len(&self) -> StorageResult<u64> {
        Ok(self.log.len() as u64)
    }
    fn get_entries(&self, from: u64, to: u64) -> StorageResult<Vec<Logged>> {
        Ok(self.log.get(from as usize..to as usize).unwrap_or_default().to_vec())
    }
    fn get_suffix(&self, from: u64) -> StorageResult<Vec<Logged>> {
        Ok(self.log.get(from as usize..).unwrap_or_default().to_vec())
    }

    // Trims, snapshots and stop signs, which this node does not use.
    fn trim(&mut self, _: u64) -> StorageResult<()> {
        Err("this node does not trim its log".into())
    }
    fn get_compacted_idx(&self) -> StorageResult<u64> {
        Ok(0)
    }
    fn set_compacted_idx(&mut self, _: u64) -> StorageResult<()> {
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
    fn set_stopsign(&mut self, sign: Option<StopSign>) -> StorageResult<()> {
        sign.map_or(Ok(()), |_| Err("this node is never reconfigured".into()))
    }
}

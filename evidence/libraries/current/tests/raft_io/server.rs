//! A node that runs `raft-io`. The library takes events, writes through a storage trait, and returns actions.

use std::collections::{BTreeMap, BTreeSet};

use orrery_harness::property::ms;
use orrery_sim::foreign::Printed;
use orrery_sim::{Context, Duration, Labelled, Node, NodeId, OperationId, Protocol, Start};
use raft_io::{Action, Error, Event, Message, RaftConfig, RaftLog, RaftNode, Role};
use serde::Serialize;

use crate::disk::{Disk, Record};
use crate::guards::{self, Guard};
use crate::packet::{Packet, packet};
use crate::store::{Operation, Output, Put, Store, decode, encode};

/// Each tick is a heartbeat, and an election begins after four to eight.
const TICK: Duration = ms(70);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Config {
    /// Whether the node waits for its disk. Only a planted error does not.
    pub syncs: bool,
    /// The workarounds that the node does without.
    pub lifted: &'static [Guard],
    /// The library asks for a snapshot after this many entries, or never if it is 0.
    pub snapshot_threshold: usize,
    pub max_batch: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RaftIo;

impl Protocol for RaftIo {
    type Config = Config;
    type Message = Printed<Packet>;
    type Timer = ();
    type Record = Record;
    type Note = ();
    type Operation = Operation;
    type Output = Output;
}

#[derive(Serialize)]
pub struct Server {
    #[serde(skip)]
    pub library: RaftNode<Disk>,
    #[serde(skip)]
    config: Config,
    #[serde(skip)]
    clients: Clients,
    pub voters: Vec<u64>,
    pub learners: Vec<u64>,
    commit: u64,
    pub applied: u64,
    store: Store,
    /// Whether it has installed a leader's snapshot since its start.
    pub has_installed: bool,
    /// Whether the library has released a read before a majority had confirmed it.
    pub has_read_early: bool,
}

/// The requests that wait at this node.
#[derive(Default)]
struct Clients {
    writes: BTreeSet<OperationId>,
    /// Each read by the token that the library has got.
    reads: BTreeMap<u64, Read>,
    tokens: u64,
}

struct Read {
    id: OperationId,
    key: u64,
    /// The nodes that have answered a probe since the request, and this node if it was a voter then.
    confirmed_by: BTreeSet<u64>,
}

impl Server {
    /// Passes an event to the library, and does what it wants. Returns whether the event was accepted.
    fn step(&mut self, event: Event, ctx: &mut Context<'_, RaftIo>) -> bool {
        let Some(event) = guards::filter(event, self.config.lifted, &self.library) else {
            return false;
        };
        let actions = match self.library.step(event) {
            Ok(actions) => actions,
            Err(Error::NotLeader { .. } | Error::ConfigInProgress) => return false,
            Err(error) => panic!("{error}"),
        };
        self.save(ctx);
        for action in actions {
            self.act(action, ctx);
        }
        self.show();
        true
    }

    fn save(&self, ctx: &mut Context<'_, RaftIo>) {
        let writes = &self.library.log().synced;
        if self.config.syncs {
            writes.save(ctx);
        } else {
            for record in writes.take() {
                ctx.append(record);
            }
        }
    }

    fn act(&mut self, action: Action, ctx: &mut Context<'_, RaftIo>) {
        match action {
            Action::Send { to, message } => ctx.send(NodeId(to as u32), packet(message)),
            Action::Apply { command, .. } => {
                let put: Put = decode(&command);
                self.store.apply(&put);
                if self.clients.writes.remove(&put.id) {
                    ctx.complete(put.id, Output::Written);
                }
            }
            Action::ReadReady { id: token, .. } => {
                let read = self.clients.reads.remove(&token).expect("a read is ready once");
                self.has_read_early |= 2 * read.confirmed_by.len() <= self.library.members().len();
                ctx.complete(read.id, Output::Value(self.store.get(read.key)));
            }
            Action::Snapshot { index, .. } => {
                self.step(Event::Snapshot { index, data: encode(&self.store) }, ctx);
            }
            Action::RestoreSnapshot { data, .. } => {
                self.store = decode(&data);
                self.has_installed = true;
            }
            _ => {}
        }
    }

    /// Copies what properties and the debugger look at.
    fn show(&mut self) {
        self.library.members().clone_into(&mut self.voters);
        self.library.learners().clone_into(&mut self.learners);
        self.commit = self.library.commit_index();
        self.applied = self.library.last_applied();
    }

    fn is_member(&self, node: u64) -> bool {
        self.voters.contains(&node) || self.learners.contains(&node)
    }

    /// The event for an administrative request, unless it makes no sense here.
    fn administrative(&self, operation: &Operation, ctx: &Context<'_, RaftIo>) -> Option<Event> {
        match *operation {
            Operation::Snapshot => {
                Some(Event::Snapshot { index: self.applied, data: encode(&self.store) })
            }
            Operation::AddVoter(node) => Some(Event::AddServer(node.0.into())),
            Operation::AddLearner => {
                let mut others = ctx.others().map(|node| u64::from(node.0));
                others.find(|node| !self.is_member(*node)).map(Event::AddLearner)
            }
            Operation::Promote => self.learners.first().copied().map(Event::PromoteLearner),
            Operation::Remove(node) if self.voters != [u64::from(node.0)] => {
                Some(Event::RemoveServer(node.0.into()))
            }
            Operation::Transfer(node) => Some(Event::TransferLeadership(node.0.into())),
            _ => None,
        }
    }
}

impl Node for Server {
    type Protocol = RaftIo;

    fn on_start(start: Start<'_, RaftIo>, ctx: &mut Context<'_, RaftIo>) -> Self {
        let mut disk = Disk::default();
        for record in start.journal.records() {
            disk.apply(record.clone()).expect("the library wrote it");
        }
        let store = disk.snapshot().map_or_else(Store::default, |it| decode(&it.data));
        let config = *start.config;
        let settings = RaftConfig::new(start.id.0.into(), ctx.others().map(|id| id.0.into()))
            .with_election_timeout(4, 8)
            .with_heartbeat_interval(1)
            .with_max_batch(config.max_batch)
            .with_snapshot_threshold(config.snapshot_threshold)
            .with_seed(ctx.below(u64::MAX));
        let mut server = Self {
            library: RaftNode::with_log(settings, disk),
            config,
            clients: Clients::default(),
            voters: vec![],
            learners: vec![],
            commit: 0,
            applied: 0,
            store,
            has_installed: false,
            has_read_early: false,
        };
        server.show();
        ctx.set_timer((), TICK);
        server
    }

    fn on_message(&mut self, _: NodeId, packet: Printed<Packet>, ctx: &mut Context<'_, RaftIo>) {
        let Packet(message) = packet.into_inner();
        if let Message::ReadProbeReply(reply) = &message {
            for read in self.clients.reads.values_mut() {
                read.confirmed_by.insert(reply.from);
            }
        }
        self.step(Event::Message(message), ctx);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, RaftIo>) {
        ctx.set_timer((), TICK);
        self.step(Event::Tick, ctx);
    }

    fn on_operation(
        &mut self,
        id: OperationId,
        operation: Operation,
        ctx: &mut Context<'_, RaftIo>,
    ) {
        if !self.library.is_leader() && operation != Operation::Snapshot {
            return ctx.redirect(id, None);
        }
        match operation {
            Operation::Put { key, value } => {
                self.clients.writes.insert(id);
                if !self.step(Event::Propose(encode(&Put { id, key, value })), ctx) {
                    self.clients.writes.remove(&id);
                    ctx.redirect(id, None);
                }
            }
            Operation::Get { key } => {
                self.clients.tokens += 1;
                let token = self.clients.tokens;
                let own = self.voters.iter().copied().filter(|it| *it == self.library.id());
                self.clients.reads.insert(token, Read { id, key, confirmed_by: own.collect() });
                if !self.step(Event::Read { id: token }, ctx) {
                    self.clients.reads.remove(&token);
                    ctx.redirect(id, None);
                }
            }
            _ => {
                let event = self.administrative(&operation, ctx);
                if event.is_some_and(|event| self.step(event, ctx)) {
                    ctx.complete(id, Output::Accepted);
                } else {
                    ctx.give_up(id);
                }
            }
        }
    }

    fn label(data: Labelled<'_, RaftIo>) -> Option<String> {
        match data {
            Labelled::Message(packet) => Some(format!("{packet:?}")),
            _ => None,
        }
    }

    fn role(&self) -> &'static str {
        match self.library.role() {
            Role::Follower => "follower",
            Role::Candidate => "candidate",
            Role::Leader => "leader",
        }
    }

    fn epoch(&self) -> u64 {
        self.library.term()
    }
}

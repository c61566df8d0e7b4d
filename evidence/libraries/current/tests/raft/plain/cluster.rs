//! Nodes on the library's `MemStorage`, and a network that a test controls.

use protobuf::Message as _;
use raft::eraftpb::{ConfChangeSingle, ConfChangeType, ConfChangeV2, Entry, EntryType, Message};
use raft::storage::MemStorage;
use raft::{Config, RawNode, ReadState, Ready};

pub struct Member {
    pub library: RawNode<MemStorage>,
    /// The data of the ordinary entries that it has applied.
    pub applied: Vec<String>,
    pub reads: Vec<ReadState>,
}

pub struct Cluster {
    members: Vec<Member>,
    pub in_flight: Vec<Message>,
}

impl Cluster {
    /// Starts the nodes, whose ids must count from 1. Node 1 is the leader of term 1.
    pub fn new(voters: &[u64], learners: &[u64]) -> Self {
        let members = voters.iter().chain(learners).map(|id| {
            start(*id, MemStorage::new_with_conf_state((voters.to_vec(), learners.to_vec())))
        });
        let mut cluster = Self { members: members.collect(), in_flight: vec![] };
        cluster.campaign(1);
        cluster.deliver_all();
        cluster
    }

    pub fn node(&mut self, id: u64) -> &mut Member {
        &mut self.members[id as usize - 1]
    }

    pub fn restart(&mut self, id: u64, storage: MemStorage) {
        *self.node(id) = start(id, storage);
        self.work(id);
    }

    /// Calls the library of a node, and does what it then wants.
    pub fn call<T>(&mut self, id: u64, call: impl FnOnce(&mut RawNode<MemStorage>) -> T) -> T {
        let result = call(&mut self.node(id).library);
        self.work(id);
        result
    }

    pub fn campaign(&mut self, id: u64) {
        self.call(id, RawNode::campaign).unwrap();
    }

    pub fn write(&mut self, id: u64, data: &str) {
        self.call(id, |library| library.propose(vec![], data.into())).unwrap();
    }

    /// Proposes a change at node 1.
    pub fn change(&mut self, change_type: ConfChangeType, node_id: u64) {
        let step = ConfChangeSingle { change_type, node_id, ..ConfChangeSingle::default() };
        let change = ConfChangeV2 { changes: vec![step].into(), ..ConfChangeV2::default() };
        self.call(1, |library| library.propose_conf_change(vec![], change)).unwrap();
    }

    pub fn step(&mut self, message: Message) {
        let _ = self.call(message.to, |library| library.step(message));
    }

    /// Removes the oldest such message from the network.
    pub fn take(&mut self, is_wanted: impl Fn(&Message) -> bool) -> Option<Message> {
        let place = self.in_flight.iter().position(is_wanted)?;
        Some(self.in_flight.remove(place))
    }

    /// Delivers such messages in their order, until none is left.
    pub fn deliver(&mut self, is_wanted: impl Fn(&Message) -> bool) {
        while let Some(message) = self.take(&is_wanted) {
            self.step(message);
        }
    }

    pub fn deliver_all(&mut self) {
        self.deliver(|_| true);
    }

    pub fn deliver_among(&mut self, ids: &[u64]) {
        self.deliver(|message| ids.contains(&message.from) && ids.contains(&message.to));
    }

    /// Handles a `Ready` as a node does whose disk is slow: the storage has the writes, but they are not durable.
    pub fn work_without_sync(&mut self, id: u64) {
        let member = &mut self.members[id as usize - 1];
        let mut ready = member.library.ready();
        self.in_flight.extend(ready.take_messages());
        member.save(&ready);
        member.apply(ready.committed_entries());
        member.library.advance_append_async(ready);
    }

    /// The steps of the library's documentation, in its order.
    fn work(&mut self, id: u64) {
        let member = &mut self.members[id as usize - 1];
        while member.library.has_ready() {
            let mut ready = member.library.ready();
            self.in_flight.extend(ready.take_messages());
            member.reads.extend(ready.take_read_states());
            member.apply(ready.committed_entries());
            member.save(&ready);
            self.in_flight.extend(ready.take_persisted_messages());
            let mut light = member.library.advance(ready);
            if let Some(commit) = light.commit_index() {
                member.library.store().wl().mut_hard_state().commit = commit;
            }
            self.in_flight.extend(light.take_messages());
            member.apply(light.committed_entries());
            member.library.advance_apply();
        }
    }
}

impl Member {
    fn save(&self, ready: &Ready) {
        let mut storage = self.library.store().wl();
        if !ready.snapshot().is_empty() {
            storage.apply_snapshot(ready.snapshot().clone()).unwrap();
        }
        storage.append(ready.entries()).unwrap();
        if let Some(state) = ready.hs() {
            storage.set_hardstate(state.clone());
        }
    }

    fn apply(&mut self, entries: &[Entry]) {
        for entry in entries {
            if entry.get_entry_type() == EntryType::EntryConfChangeV2 {
                let change = ConfChangeV2::parse_from_bytes(&entry.data).unwrap();
                let state = self.library.apply_conf_change(&change).unwrap();
                self.library.store().wl().set_conf_state(state);
            } else if !entry.data.is_empty() {
                self.applied.push(String::from_utf8_lossy(&entry.data).into());
            }
        }
    }
}

fn start(id: u64, storage: MemStorage) -> Member {
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    let library = RawNode::new(&Config::new(id), storage, &logger).unwrap();
    Member { library, applied: vec![], reads: vec![] }
}

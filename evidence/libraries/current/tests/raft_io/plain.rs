//! The library's bugs, without Orrery. Each test asserts what the library does today.

use std::collections::BTreeMap;

use raft_io::{Action, Error, Event, Message, RaftConfig, RaftLog, RaftNode};

/// Nodes whose messages wait until the test delivers them.
struct Cluster {
    nodes: BTreeMap<u64, RaftNode>,
    /// Each message with its sender and receiver.
    in_flight: Vec<(u64, u64, Message)>,
    /// Each action that is not a message, with its node.
    done: Vec<(u64, Action)>,
}

fn config(id: u64, count: u64) -> RaftConfig {
    RaftConfig::new(id, 1..=count).with_max_batch(1).with_seed(id)
}

impl Cluster {
    /// Node 1 leads, and all nodes have applied one command.
    fn new(count: u64) -> Self {
        let nodes = (1..=count).map(|id| (id, RaftNode::new(config(id, count)))).collect();
        let mut cluster = Self { nodes, in_flight: vec![], done: vec![] };
        let all: Vec<u64> = (1..=count).collect();
        cluster.elect(1, &all);
        cluster.write(1, "first", &all);
        cluster
    }

    fn step(&mut self, id: u64, event: Event) {
        for action in self.nodes.get_mut(&id).unwrap().step(event).unwrap() {
            match action {
                Action::Send { to, message } => self.in_flight.push((id, to, message)),
                other => self.done.push((id, other)),
            }
        }
    }

    fn tick(&mut self, id: u64, ticks: u32) {
        for _ in 0..ticks {
            self.step(id, Event::Tick);
        }
    }

    /// Delivers the messages within `group` until there are none, and loses all others.
    fn settle(&mut self, group: &[u64]) {
        while !self.in_flight.is_empty() {
            self.deliver_once(group);
        }
    }

    /// Like `settle`, but the replies stay in flight.
    fn deliver_once(&mut self, group: &[u64]) {
        for (from, to, message) in std::mem::take(&mut self.in_flight) {
            if group.contains(&from) && group.contains(&to) {
                self.step(to, Event::Message(message));
            }
        }
    }

    /// Takes the first message for `to` out of the network.
    fn hold(&mut self, to: u64) -> Event {
        let place = self.in_flight.iter().position(|it| it.1 == to).unwrap();
        Event::Message(self.in_flight.remove(place).2)
    }

    /// Lets the group time out, and delivers messages until `id` leads. Its first entries stay in flight.
    fn win(&mut self, id: u64, group: &[u64]) {
        for &node in group {
            self.tick(node, 20);
        }
        self.in_flight.retain(|it| it.0 == id);
        for _ in 0..4 {
            self.deliver_once(group);
        }
        assert!(self.nodes[&id].is_leader());
    }

    fn elect(&mut self, id: u64, group: &[u64]) {
        self.win(id, group);
        self.settle(group);
    }

    fn heartbeat(&mut self, leader: u64, group: &[u64]) {
        self.tick(leader, 3);
        self.settle(group);
    }

    fn write(&mut self, leader: u64, command: &str, group: &[u64]) {
        self.step(leader, Event::Propose(command.into()));
        self.heartbeat(leader, group);
        self.heartbeat(leader, group);
    }

    /// Lets the group run for a hundred election timeouts without losing a message.
    fn run(&mut self, group: &[u64]) {
        for _ in 0..2_000 {
            for &node in group {
                self.tick(node, 1);
            }
            self.settle(group);
        }
    }

    fn restart(&mut self, id: u64) {
        let log = self.nodes[&id].log().clone();
        self.nodes.insert(id, RaftNode::with_log(config(id, self.nodes.len() as u64), log));
    }

    /// The commands that a node has applied, with their indices.
    fn applied(&self, id: u64) -> Vec<(u64, &str)> {
        let mut commands = vec![];
        for (_, action) in self.done.iter().filter(|it| it.0 == id) {
            if let Action::Apply { index, command, .. } = action {
                commands.push((*index, str::from_utf8(command).unwrap()));
            }
        }
        commands
    }
}

/// Right: the commit index stays at 4, the snapshot is ignored, and each command is applied once.
#[test]
fn a_follower_lowers_its_commit_index_and_applies_a_command_twice() {
    let mut cluster = Cluster::new(3);
    let mut late = vec![];
    for command in ["second", "third", "fourth"] {
        cluster.step(1, Event::Propose(command.into()));
        late.push(cluster.hold(2));
        cluster.settle(&[1, 3]);
    }
    cluster.tick(1, 3);
    late.push(cluster.hold(2));
    cluster.write(1, "fifth", &[1, 3]);

    // Node 2 rejects a heartbeat, and the leader sends entry 2 again.
    cluster.tick(1, 3);
    cluster.deliver_once(&[1, 2]);
    cluster.deliver_once(&[1, 2]);
    let again = cluster.hold(2);
    for event in late {
        cluster.step(2, event);
    }
    assert_eq!(cluster.nodes[&2].commit_index(), 4);
    cluster.step(2, again);
    assert_eq!(cluster.nodes[&2].commit_index(), 2);

    cluster.settle(&[]);
    cluster.step(1, Event::Snapshot { index: 3, data: vec![] });
    cluster.heartbeat(1, &[1, 2]);
    let indices: Vec<u64> = cluster.applied(2).iter().map(|it| it.0).collect();
    assert_eq!(indices, [1, 2, 3, 4, 4, 5]);
}

/// Right: the followers keep the learner.
#[test]
fn an_election_drops_the_learners() {
    let all = [1, 2, 3, 4];
    let mut cluster = Cluster::new(4);
    for event in [Event::RemoveServer(4), Event::AddLearner(4)] {
        cluster.step(1, event);
        cluster.write(1, "more", &all);
    }
    // After a restart the leader does not know that its log is committed, so it appends an entry.
    cluster.restart(1);
    assert_eq!(cluster.nodes[&2].learners(), [4]);
    cluster.elect(1, &all);
    assert_eq!(cluster.nodes[&1].learners(), [4]);
    assert!(cluster.nodes[&2].learners().is_empty());

    cluster.step(1, Event::TransferLeadership(2));
    cluster.run(&all);
    cluster.write(2, "last", &all);
    assert_eq!(cluster.applied(3).last().unwrap().1, "last");
    assert_eq!(cluster.applied(4).last().unwrap().1, "more");
}

/// Right: node 2 refuses the change until it has committed an entry of its own term.
#[test]
fn changes_of_two_leaders_lose_a_committed_write() {
    let mut cluster = Cluster::new(4);
    cluster.step(1, Event::RemoveServer(4));
    cluster.settle(&[1]);

    cluster.win(2, &[2, 3, 4]);
    cluster.step(2, Event::RemoveServer(1));
    cluster.write(2, "lost", &[2, 4]);

    cluster.restart(1);
    // Node 1 learns the term from node 3 in its first attempt.
    cluster.tick(1, 20);
    cluster.settle(&[1, 3]);
    cluster.elect(1, &[1, 3]);
    cluster.write(1, "other", &[1, 3]);
    assert_eq!(cluster.applied(2), [(1, "first"), (3, "lost")]);
    assert_eq!(cluster.applied(3), [(1, "first"), (4, "other")]);
    cluster.heartbeat(1, &[1, 2, 3]);
    assert!(cluster.nodes[&2].log().entry(3).is_some_and(|entry| entry.command != b"lost"));
}

/// The same bug.
#[test]
fn changes_of_two_leaders_allow_two_leaders_in_one_term() {
    let mut cluster = Cluster::new(4);
    cluster.step(1, Event::RemoveServer(4));
    cluster.settle(&[]);
    cluster.win(2, &[2, 3, 4]);
    cluster.step(2, Event::RemoveServer(3));
    cluster.settle(&[]);

    cluster.restart(1);
    cluster.restart(2);
    cluster.tick(1, 20);
    cluster.settle(&[1, 3]);
    cluster.elect(1, &[1, 3]);
    cluster.elect(2, &[2, 4]);
    assert!([1, 2].iter().all(|id| cluster.nodes[id].is_leader() && cluster.nodes[id].term() == 3));
}

/// Right: the read waits for two of the voters 2, 3 and 4.
#[test]
fn a_leader_that_removes_itself_serves_a_stale_read() {
    let mut cluster = Cluster::new(4);
    cluster.step(1, Event::RemoveServer(1));
    cluster.deliver_once(&[1, 2, 3]);
    cluster.settle(&[]);

    cluster.elect(2, &[2, 3]);
    cluster.write(2, "second", &[2, 3]);
    assert_eq!(cluster.applied(2).last().unwrap().1, "second");

    cluster.step(1, Event::Read { id: 7 });
    cluster.settle(&[1, 4]);
    assert_eq!(cluster.done.last(), Some(&(1, Action::ReadReady { id: 7, index: 1 })));
    assert_eq!(cluster.applied(1), [(1, "first")]);
}

/// Right: the reply to a probe of an earlier term confirms nothing.
#[test]
fn an_old_probe_confirms_a_stale_read() {
    let all = [1, 2, 3];
    let mut cluster = Cluster::new(3);
    cluster.step(1, Event::Read { id: 6 });
    let old_probe = cluster.hold(2);
    cluster.settle(&all);

    // The rounds of probes begin at 1 again.
    cluster.restart(1);
    cluster.elect(1, &all);
    cluster.step(2, old_probe);
    cluster.settle(&all);

    cluster.elect(2, &[2, 3]);
    cluster.write(2, "second", &[2, 3]);
    assert_eq!(cluster.applied(2).last().unwrap().1, "second");

    cluster.step(1, Event::Read { id: 7 });
    assert_eq!(cluster.done.last(), Some(&(1, Action::ReadReady { id: 7, index: 2 })));
    assert_eq!(cluster.applied(1).last().unwrap().1, "first");
}

/// Right: node 1 campaigns until its removal is committed.
#[test]
fn an_uncommitted_removal_of_the_leader_stops_all_elections() {
    let mut cluster = Cluster::new(2);
    cluster.step(1, Event::RemoveServer(1));
    cluster.settle(&[1]);
    cluster.restart(1);
    cluster.run(&[1, 2]);
    assert!(cluster.nodes.values().all(|node| !node.is_leader() && node.term() == 1));
}

/// Right: the leader gives up the transfer after an election timeout.
#[test]
fn a_transfer_to_a_dead_node_stops_all_writes() {
    let mut cluster = Cluster::new(3);
    cluster.write(1, "second", &[1, 2]);
    cluster.step(1, Event::TransferLeadership(3));
    cluster.run(&[1, 2]);
    for node in cluster.nodes.values_mut() {
        for event in [Event::Propose(vec![]), Event::RemoveServer(3)] {
            assert!(matches!(node.step(event), Err(Error::NotLeader { leader: Some(1) })));
        }
    }
}

//! The library's bugs, without Orrery. Each test asserts what the library does today, with its default settings.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use iroh_gossip::proto::util::TimerMap;
use iroh_gossip::proto::{
    Command, Config, Event, InEvent, OutEvent, PeerData, Scope, State, Timer, TopicId,
};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::SeedableRng;
use tokio::time::Instant;

const TOPIC: TopicId = TopicId::from_bytes([0; 32]);
const OTHER_TOPIC: TopicId = TopicId::from_bytes([1; 32]);

/// What `DisconnectPeer` does.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Closing {
    /// The other peer is not told, as in the module `net`.
    Silent,
    /// The other peer is told after the messages in flight, as in the library's simulator.
    Reported,
}

const BOTH: [Closing; 2] = [Closing::Silent, Closing::Reported];

/// Peers on a network that loses nothing and keeps the order.
struct Swarm {
    closing: Closing,
    peers: BTreeMap<u32, State<u32, ChaCha8Rng>>,
    connections: BTreeSet<(u32, u32)>,
    in_flight: VecDeque<(u32, InEvent<u32>)>,
    timers: TimerMap<(u32, Timer<u32>)>,
    now: Instant,
    /// Each peer with each of its neighbors in a topic.
    neighbors: BTreeSet<(TopicId, u32, u32)>,
    /// Each delivery: the peer and the content.
    received: Vec<(u32, Vec<u8>)>,
}

impl Swarm {
    /// All peers have joined `TOPIC`, without any contact.
    fn new(count: u32, closing: Closing) -> Self {
        let state = |id: u32| {
            let generator = ChaCha8Rng::seed_from_u64(id.into());
            State::new(id, PeerData::default(), Config::default(), generator)
        };
        let mut swarm = Self {
            closing,
            peers: (1..=count).map(|id| (id, state(id))).collect(),
            connections: BTreeSet::new(),
            in_flight: VecDeque::new(),
            timers: TimerMap::new(),
            now: Instant::now(),
            neighbors: BTreeSet::new(),
            received: vec![],
        };
        for id in 1..=count {
            swarm.command(id, Command::Join(vec![]));
        }
        swarm
    }

    fn handle(&mut self, id: u32, event: InEvent<u32>) {
        let connection = |other: u32| (id.min(other), id.max(other));
        for output in self.peers.get_mut(&id).unwrap().handle(event, self.now, None) {
            match output {
                // A dial of the peer's own address fails.
                OutEvent::SendMessage(to, _) if to == id => {
                    self.in_flight.push_back((id, InEvent::PeerDisconnected(id)));
                }
                OutEvent::SendMessage(to, message) => {
                    self.connections.insert(connection(to));
                    self.in_flight.push_back((to, InEvent::RecvMessage(id, message)));
                }
                OutEvent::DisconnectPeer(peer) => {
                    if self.connections.remove(&connection(peer))
                        && self.closing == Closing::Reported
                    {
                        self.in_flight.push_back((peer, InEvent::PeerDisconnected(id)));
                    }
                }
                OutEvent::ScheduleTimer(after, timer) => {
                    self.timers.insert(self.now + after, (id, timer));
                }
                OutEvent::EmitEvent(topic, Event::NeighborUp(peer)) => {
                    self.neighbors.insert((topic, id, peer));
                }
                OutEvent::EmitEvent(topic, Event::NeighborDown(peer)) => {
                    self.neighbors.remove(&(topic, id, peer));
                }
                OutEvent::EmitEvent(_, Event::Received(it)) => {
                    self.received.push((id, it.content.to_vec()));
                }
                OutEvent::PeerData(..) => {}
            }
        }
    }

    fn command(&mut self, id: u32, command: Command<u32>) {
        if matches!(command, Command::Quit) {
            self.neighbors.retain(|it| (it.0, it.1) != (TOPIC, id));
        }
        self.handle(id, InEvent::Command(TOPIC, command));
    }

    fn deliver(&mut self) {
        while let Some((id, event)) = self.in_flight.pop_front() {
            self.handle(id, event);
        }
    }

    fn run(&mut self, seconds: u64) {
        let end = self.now + Duration::from_secs(seconds);
        self.deliver();
        while let Some((due, (id, timer))) = self.timers.pop_before(end) {
            self.now = due;
            self.handle(id, InEvent::TimerExpired(timer));
            self.deliver();
        }
    }

    fn join(&mut self, id: u32, contact: u32) {
        self.command(id, Command::Join(vec![contact]));
        self.run(1);
    }

    fn broadcast(&mut self, id: u32, content: &'static str, scope: Scope) {
        self.command(id, Command::Broadcast(content.into(), scope));
        self.run(1);
    }

    fn receivers(&self, content: &str) -> Vec<u32> {
        self.received.iter().filter(|it| it.1 == content.as_bytes()).map(|it| it.0).collect()
    }

    fn lists(&self, id: u32, neighbor: u32) -> bool {
        self.neighbors.contains(&(TOPIC, id, neighbor))
    }

    /// The pairs in which only the first peer lists the other.
    fn one_sided(&self) -> Vec<(u32, u32)> {
        let pairs = self.neighbors.iter().map(|&(_, id, neighbor)| (id, neighbor));
        pairs.filter(|&(id, neighbor)| !self.lists(neighbor, id)).collect()
    }
}

/// Right: both neighbors get it.
#[test]
fn a_broadcast_to_neighbors_skips_the_lazy_ones() {
    for closing in BOTH {
        let mut swarm = Swarm::new(3, closing);
        swarm.join(2, 1);
        swarm.join(3, 1);
        swarm.broadcast(1, "to all", Scope::Swarm);
        swarm.broadcast(2, "to neighbors", Scope::Neighbors);
        swarm.run(600);
        assert!(swarm.lists(2, 1) && swarm.lists(2, 3) && swarm.one_sided().is_empty());
        assert_eq!(swarm.receivers("to neighbors"), [1]);
    }
}

/// Right: the connection stays, because the other topic uses it.
#[test]
fn leaving_one_topic_closes_the_connection_of_another() {
    for closing in BOTH {
        let mut swarm = Swarm::new(2, closing);
        swarm.join(2, 1);
        swarm.handle(1, InEvent::Command(OTHER_TOPIC, Command::Join(vec![])));
        swarm.handle(2, InEvent::Command(OTHER_TOPIC, Command::Join(vec![1])));
        swarm.run(1);
        assert!(swarm.lists(1, 2) && swarm.lists(2, 1));

        swarm.handle(2, InEvent::Command(OTHER_TOPIC, Command::Quit));
        assert!(swarm.lists(2, 1) && swarm.connections.is_empty());
        swarm.run(1);
        assert_eq!(swarm.lists(1, 2), closing == Closing::Silent);
    }
}

/// Right: peer 1 drops the neighbor, because it has left.
#[test]
fn a_peer_that_leaves_while_it_joins_stays_a_neighbor() {
    for closing in BOTH {
        let mut swarm = Swarm::new(2, closing);
        swarm.command(2, Command::Join(vec![1]));
        swarm.command(2, Command::Quit);
        swarm.run(600);
        assert_eq!(swarm.one_sided(), [(1, 2)]);
    }
}

/// Right: peer 1 answers the request to join, so that each lists the other.
#[test]
fn a_peer_that_was_dropped_joins_again_and_gets_no_answer() {
    for closing in BOTH {
        let mut swarm = Swarm::new(7, closing);
        for contact in 2..=7 {
            swarm.join(1, contact);
        }
        let dropped = (2..=7).find(|&id| !swarm.lists(1, id)).unwrap();
        assert!(swarm.one_sided().is_empty());

        swarm.command(dropped, Command::Join(vec![1]));
        let (id, request) = swarm.in_flight.pop_front().unwrap();
        swarm.handle(id, request);
        assert!(swarm.lists(1, dropped) && swarm.in_flight.iter().all(|it| it.0 != dropped));
        swarm.run(600);
        assert!(!swarm.lists(dropped, 1));
        assert_eq!(swarm.lists(1, dropped), closing == Closing::Silent);
    }
}

/// Right: each neighbor of peer 1 lists it too. A reported close repairs this, but `net` reports none.
#[test]
fn peers_that_join_at_once_leave_a_view_one_sided() {
    for (closing, one_sided) in [(Closing::Silent, vec![(1, 6)]), (Closing::Reported, vec![])] {
        let mut swarm = Swarm::new(7, closing);
        for id in 2..=7 {
            swarm.command(id, Command::Join(vec![1]));
        }
        swarm.run(600);
        assert_eq!(swarm.one_sided(), one_sided);
    }
}

/// Right: peer 2 has no neighbor, so it sends nothing.
#[test]
fn a_late_announcement_makes_a_former_neighbor_an_eager_peer() {
    for closing in BOTH {
        let mut swarm = Swarm::new(3, closing);
        swarm.join(2, 1);
        swarm.join(3, 1);
        swarm.broadcast(1, "prunes the link between 2 and 3", Scope::Swarm);

        swarm.command(2, Command::Quit);
        swarm.command(2, Command::Join(vec![]));
        swarm.broadcast(3, "is announced to 2", Scope::Swarm);
        swarm.run(600);

        swarm.broadcast(2, "to neighbors", Scope::Neighbors);
        assert!(!swarm.lists(2, 3) && !swarm.lists(3, 2));
        assert_eq!(swarm.receivers("to neighbors"), [3]);
    }
}

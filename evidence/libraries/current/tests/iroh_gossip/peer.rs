//! A node that runs the module `proto` of `iroh-gossip`. It broadcasts now and then, and joins again when it is alone.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;
use std::time::Duration as StdDuration;

use iroh_gossip::proto::{self, Command, InEvent, OutEvent, PeerData, Scope, State, TopicId};
use orrery_harness::property::{ms, secs};
use orrery_sim::foreign::Printed;
use orrery_sim::{
    Context, Duration, DurationRange, Labelled, Node, NodeId, OperationId, Protocol, Start,
};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::SeedableRng;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::links::Links;
use crate::packet::{self, Packet};
use crate::rules::{self, Broken};
use crate::topic::Topic;

/// The library takes an `Instant`, but uses only differences. So any origin gives the same run.
static ORIGIN: LazyLock<Instant> = LazyLock::new(Instant::now);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Config {
    pub topics: u8,
    /// The size of the active view.
    pub capacity: usize,
    /// Whether the library gets its timers back. Only a planted error keeps them.
    pub fires_timers: bool,
}

/// Each request is about a random topic.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operation {
    Join(NodeId),
    Leave,
    TellNeighbors,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Timer {
    /// Time to broadcast, or to join again.
    Beat,
    Dial(NodeId),
    /// A timer of the library, with a number of its own.
    Library(u64, &'static str),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Gossip;

impl Protocol for Gossip {
    type Config = Config;
    type Message = Printed<Packet>;
    type Timer = Timer;
    type Record = ();
    type Note = ();
    type Operation = Operation;
    type Output = ();
}

#[derive(Serialize)]
pub struct Peer {
    #[serde(skip)]
    library: State<u32, ChaCha8Rng>,
    #[serde(skip)]
    links: Links,
    #[serde(skip)]
    timers: BTreeMap<u64, proto::Timer<u32>>,
    #[serde(skip)]
    counts: Counts,
    #[serde(skip)]
    pub config: Config,
    pub id: u32,
    /// The topics that it has joined.
    pub topics: BTreeMap<u8, Topic>,
    pub broken: Broken,
}

#[derive(Default)]
struct Counts {
    restarts: u32,
    broadcasts: u32,
    timers: u64,
}

impl Peer {
    /// Passes an event to the library, and does what it wants. Returns the peers to which it has sent.
    fn handle(&mut self, event: InEvent<u32>, ctx: &mut Context<'_, Gossip>) -> BTreeSet<u32> {
        let now = *ORIGIN + StdDuration::from_nanos(ctx.now().as_nanos().unsigned_abs());
        let goes_to_all_topics = matches!(event, InEvent::PeerDisconnected(_));
        let mut outputs: Vec<_> = self.library.handle(event, now, None).collect();
        if goes_to_all_topics {
            // The library visits the topics in the order of a hash map.
            outputs.sort_by_cached_key(|output| packet::topic(&format!("{output:?}")));
        }
        let mut receivers = BTreeSet::new();
        let mut closed = vec![];
        for output in outputs {
            match output {
                OutEvent::SendMessage(to, message) => {
                    receivers.insert(to);
                    self.links.send(NodeId(to), message, ctx);
                }
                OutEvent::EmitEvent(id, event) => {
                    let topic = self.topics.get_mut(&id.as_bytes()[0]).expect("it has joined");
                    topic.on_event(event, &mut self.broken);
                }
                OutEvent::ScheduleTimer(after, timer) => self.schedule(timer, after, ctx),
                OutEvent::DisconnectPeer(peer) => {
                    closed.push(peer);
                    self.links.close(NodeId(peer));
                }
                OutEvent::PeerData(..) => {}
            }
        }
        for peer in closed {
            if self.topics.values().any(|topic| topic.neighbors.contains(&peer)) {
                let fact = format!("n{} closes the connection to its neighbor n{peer}", self.id);
                self.broken.add(rules::NEIGHBORS_STAY_CONNECTED, fact);
            }
        }
        receivers
    }

    fn schedule(
        &mut self,
        timer: proto::Timer<u32>,
        after: StdDuration,
        ctx: &mut Context<'_, Gossip>,
    ) {
        if self.config.fires_timers {
            self.counts.timers += 1;
            let name = Timer::Library(self.counts.timers, packet::kind(&format!("{timer:?}")).name);
            ctx.set_timer(name, Duration::from_nanos(after.as_nanos() as u64));
            self.timers.insert(self.counts.timers, timer);
        }
    }

    fn command(
        &mut self,
        topic: u8,
        command: Command<u32>,
        ctx: &mut Context<'_, Gossip>,
    ) -> BTreeSet<u32> {
        self.handle(InEvent::Command(TopicId::from_bytes([topic; 32]), command), ctx)
    }

    fn join(&mut self, topic: u8, contact: NodeId, ctx: &mut Context<'_, Gossip>) {
        self.topics.entry(topic).or_default();
        let contacts = if contact == ctx.id() { vec![] } else { vec![contact.0] };
        self.command(topic, Command::Join(contacts), ctx);
    }

    fn broadcast(&mut self, number: u8, scope: Scope, ctx: &mut Context<'_, Gossip>) {
        let Some(topic) = self.topics.get_mut(&number) else { return };
        self.counts.broadcasts += 1;
        let news = (self.id, self.counts.restarts, self.counts.broadcasts);
        topic.delivered.insert(news);
        if scope == Scope::Swarm {
            topic.last = Some(news);
        }
        let neighbors = topic.neighbors.clone();
        let content = serde_json::to_vec(&news).expect("numbers have a form in JSON");
        let receivers = self.command(number, Command::Broadcast(content.into(), scope), ctx);
        let fact = || format!("it is sent to {receivers:?}, and the neighbors are {neighbors:?}");
        if !receivers.is_subset(&neighbors) {
            self.broken.add(rules::ONLY_NEIGHBORS, fact());
        }
        if scope == Scope::Neighbors && !neighbors.is_subset(&receivers) {
            self.broken.add(rules::ALL_NEIGHBORS, fact());
        }
    }

    fn beat(&mut self, ctx: &mut Context<'_, Gossip>) {
        ctx.set_timer_between(Timer::Beat, DurationRange::new(ms(500), secs(2)));
        for number in 0..self.config.topics {
            match self.topics.get(&number) {
                Some(topic) if topic.neighbors.is_empty() => {
                    let others: Vec<NodeId> = ctx.others().collect();
                    let contact = others[ctx.below(others.len() as u64) as usize];
                    self.join(number, contact, ctx);
                }
                _ => self.broadcast(number, Scope::Swarm, ctx),
            }
        }
    }
}

fn settings(config: Config) -> proto::Config {
    let mut settings = proto::Config::default();
    settings.membership.active_view_capacity = config.capacity;
    settings.membership.shuffle_interval = StdDuration::from_secs(4);
    // The library may deliver a message again once it has forgotten its id.
    settings.broadcast.message_id_retention = StdDuration::from_hours(24);
    settings.broadcast.cache_evict_interval = StdDuration::from_secs(4);
    settings
}

impl Node for Peer {
    type Protocol = Gossip;

    fn on_start(start: Start<'_, Gossip>, ctx: &mut Context<'_, Gossip>) -> Self {
        let config = *start.config;
        let generator = ChaCha8Rng::seed_from_u64(ctx.below(u64::MAX));
        let mut peer = Self {
            library: State::new(start.id.0, PeerData::default(), settings(config), generator),
            links: Links::default(),
            timers: BTreeMap::new(),
            counts: Counts { restarts: start.incarnation, ..Counts::default() },
            config,
            id: start.id.0,
            topics: BTreeMap::new(),
            broken: Broken::default(),
        };
        for topic in 0..config.topics {
            peer.join(topic, NodeId(1), ctx);
        }
        ctx.set_timer_between(Timer::Beat, DurationRange::new(ms(500), secs(2)));
        peer
    }

    fn on_message(&mut self, from: NodeId, packet: Printed<Packet>, ctx: &mut Context<'_, Gossip>) {
        self.links.on_received(from);
        self.handle(InEvent::RecvMessage(from.0, packet.into_inner().message), ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Gossip>) {
        match timer {
            Timer::Beat => self.beat(ctx),
            Timer::Dial(peer) => {
                self.links.on_dial_failed(peer);
                self.handle(InEvent::PeerDisconnected(peer.0), ctx);
            }
            Timer::Library(number, _) => {
                let timer = self.timers.remove(&number).expect("a timer fires once");
                self.handle(InEvent::TimerExpired(timer), ctx);
            }
        }
    }

    fn on_operation(
        &mut self,
        id: OperationId,
        operation: Operation,
        ctx: &mut Context<'_, Gossip>,
    ) {
        let topic = ctx.below(self.config.topics.into()) as u8;
        match operation {
            Operation::Join(contact) => self.join(topic, contact, ctx),
            Operation::Leave => {
                self.topics.remove(&topic);
                self.command(topic, Command::Quit, ctx);
            }
            Operation::TellNeighbors => self.broadcast(topic, Scope::Neighbors, ctx),
        }
        ctx.complete(id, ());
    }

    fn on_connected(&mut self, peer: NodeId, ctx: &mut Context<'_, Gossip>) {
        self.links.on_connected(peer, ctx);
    }

    fn on_disconnected(&mut self, peer: NodeId, ctx: &mut Context<'_, Gossip>) {
        if self.links.on_disconnected(peer) {
            self.handle(InEvent::PeerDisconnected(peer.0), ctx);
        }
    }

    fn label(data: Labelled<'_, Gossip>) -> Option<String> {
        match data {
            Labelled::Message(packet) => Some(format!("{packet:?}")),
            Labelled::Timer(Timer::Library(_, name)) => Some((*name).into()),
            _ => None,
        }
    }

    fn role(&self) -> &'static str {
        if self.topics.values().all(|topic| topic.neighbors.is_empty()) {
            "alone"
        } else {
            "member"
        }
    }
}

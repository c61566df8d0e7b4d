//! A lone node with real clocks and random draws, for a caller that gives it real sockets and a real disk.

use std::cell::RefCell;
use std::collections::BTreeMap;

use crate::buggify::Places;
use crate::clock::WallClock;
use crate::context::{Context, Counted, Effect, Effects};
use crate::id::NodeId;
use crate::journal::{Change, Journal, Position};
use crate::node::{Node, Protocol, Start};
use crate::random::{Domain, Randomness, Stream, StreamId};
use crate::time::{LocalTime, SimTime, WallTime};
use crate::wall::Wall;
use crate::world::calls::Call;

use super::{LoneNode, Outside, Surroundings};

type TimerOf<N> = <<N as Node>::Protocol as Protocol>::Timer;

/// What a node's clocks show during one call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Readings {
    /// The monotonic clock.
    pub local: LocalTime,
    /// The wall clock.
    pub wall: WallTime,
}

impl Readings {
    /// A wall clock of `node` that shows this reading at the time `at`.
    pub(crate) fn wall_at(self, node: NodeId, at: SimTime) -> Wall {
        let offset = self.wall.as_nanos().saturating_sub_unsigned(at.as_nanos());
        Wall::new(WallClock { offset, ..WallClock::default() }, 0, node)
    }
}

/// What a disk contains when its node starts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recovered<R> {
    /// The records, oldest first.
    pub records: Vec<R>,
    /// The number of changes that led to them.
    pub position: Position,
}

/// What the caller must do after a call.
#[derive(Debug)]
pub struct Duties<P: Protocol> {
    /// The messages, notes and answers that no sync holds back.
    pub outside: Outside<P>,
    /// For each new sync, the changes that no earlier one covers. [`Call::Synced`] answers the syncs in this order.
    pub syncs: Vec<Vec<Change<P::Record>>>,
}

/// One life of a node, from a start to a crash. It draws what the same node draws in a world with the same seed.
#[derive(Debug)]
pub struct Driver<N: Node> {
    lone: LoneNode<N>,
    surroundings: Surroundings,
    stream: Stream,
    walls: Vec<Wall>,
    deadlines: BTreeMap<TimerOf<N>, LocalTime>,
    /// The last position that a sync in the duties has covered.
    handed: Position,
}

impl<N: Node> Driver<N> {
    /// Starts a node for the time after `incarnation` earlier starts.
    pub fn start(
        (id, incarnation): (NodeId, u32),
        config: <N::Protocol as Protocol>::Config,
        (surroundings, seed): (Surroundings, u64),
        disk: Recovered<<N::Protocol as Protocol>::Record>,
        readings: Readings,
    ) -> (Self, Duties<N::Protocol>) {
        let handed = disk.position;
        let journal = Journal::recovered(disk.records, disk.position);
        let walls = NodeId::all(surroundings.node_count);
        let mut driver = Self {
            lone: LoneNode { incarnation, journal, issued: handed, ..LoneNode::new(id, config) },
            walls: walls.map(|node| readings.wall_at(node, SimTime::ZERO)).collect(),
            surroundings: Surroundings {
                randomness: RefCell::new(Randomness::new(seed)),
                ..surroundings
            },
            stream: Stream::new(StreamId::new(Domain::Node, id.0, incarnation)),
            deadlines: BTreeMap::new(),
            handed,
        };
        let (node, effects) = driver.run(readings, false, |start, ctx| N::on_start(start, ctx));
        driver.lone.node = Some(node);
        let duties = driver.settle(effects, Outside::default(), 0);
        (driver, duties)
    }

    /// The node's state; `None` once it has stopped itself.
    pub const fn node(&self) -> Option<&N> {
        self.lone.node()
    }

    /// The timer that is due first, with its deadline.
    pub fn next_timer(&self) -> Option<(&TimerOf<N>, LocalTime)> {
        self.deadlines.iter().map(|(timer, due)| (timer, *due)).min_by_key(|(_, due)| *due)
    }

    /// The call that answers the oldest open sync, if there is one.
    pub fn synced(&self) -> Option<Call<N::Protocol>> {
        self.lone.next_synced().map(Call::Synced)
    }

    /// The number of effects and syncs that wait for the disk.
    pub fn backlog(&self) -> usize {
        self.lone.outbox.len() + self.lone.asked.len()
    }

    /// Calls a handler.
    pub fn call(&mut self, call: Call<N::Protocol>, readings: Readings) -> Duties<N::Protocol> {
        let mut outside = Outside::default();
        let mut open = self.lone.asked.len();
        if let Call::Timer(timer) = &call {
            self.deadlines.remove(timer);
            self.lone.timers.retain(|armed| armed != timer);
        }
        if matches!(call, Call::Synced(_)) && self.lone.answer_sync(&mut outside).is_some() {
            open -= 1;
        }
        let Some(mut node) = self.lone.node.take() else {
            return Duties { outside, syncs: vec![] };
        };
        let is_first = call.is_first_attempt();
        let ((), effects) = self.run(readings, is_first, |_, ctx| node.on_call(call, ctx));
        self.lone.node = Some(node);
        self.settle(effects, outside, open)
    }

    fn run<T>(
        &mut self,
        readings: Readings,
        is_first_attempt: bool,
        handler: impl FnOnce(Start<'_, N::Protocol>, &mut Context<'_, N::Protocol>) -> T,
    ) -> (T, Vec<Effect<N::Protocol>>) {
        let LoneNode { id, config, incarnation, journal, issued, .. } = &mut self.lone;
        self.walls[id.index()] = readings.wall_at(*id, SimTime::ZERO);
        let mut effects = Vec::new();
        let mut ctx = Context {
            id: *id,
            node_count: self.surroundings.node_count,
            topology: self.surroundings.topology,
            now: readings.local,
            true_now: SimTime::ZERO,
            walls: &self.walls,
            counted: Counted::default(),
            written: *issued,
            is_first_attempt,
            bugs: &self.surroundings.bugs,
            stream: &mut self.stream,
            randomness: self.surroundings.randomness.get_mut(),
            places: &mut Places::default(),
            effects: Effects::Known(&mut effects),
            choices: None,
            tape: None,
        };
        let start =
            Start { id: *id, config, incarnation: *incarnation, journal: (&*journal).into() };
        let result = handler(start, &mut ctx);
        *issued = ctx.written;
        (result, effects)
    }

    /// Carries out the effects. The caller knows the first `known` open syncs.
    fn settle(
        &mut self,
        effects: Vec<Effect<N::Protocol>>,
        mut outside: Outside<N::Protocol>,
        known: usize,
    ) -> Duties<N::Protocol> {
        for effect in &effects {
            if let Effect::SetTimer { timer, deadline } = effect {
                self.deadlines.insert(timer.clone(), *deadline);
            } else if let Effect::CancelTimer { timer } = effect {
                self.deadlines.remove(timer);
            }
        }
        self.lone.settle(effects, &mut outside);
        let journal = &self.lone.journal;
        let mut syncs = vec![];
        for asked in self.lone.asked.iter().skip(known) {
            let [first, end] =
                [self.handed, asked.through].map(|at| (at.0 - journal.durable().0) as usize);
            syncs.push(journal.unsynced().take(end).skip(first).cloned().collect());
            self.handed = asked.through;
        }
        Duties { outside, syncs }
    }
}

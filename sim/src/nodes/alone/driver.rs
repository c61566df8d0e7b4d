//! A lone node with real clocks and random draws, for a caller that gives it real sockets and a real disk.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::nodes::call::Call;
use crate::nodes::context::{Context, Effect};
use crate::nodes::node::{Node, Protocol, Start};
use crate::nodes::wall_clock::WallClockState;
use crate::randomness::random::{Domain, Randomness, Stream, StreamId};
use crate::storage::{Change, Journal, Position};
use crate::support::id::NodeId;
use crate::time::clock::WallClock;
use crate::time::{LocalTime, SimTime, WallTime};

use super::{Choices, Environment, LoneNode, Outside};

/// What a node's clocks show during one call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Readings {
    /// The monotonic clock.
    pub local: LocalTime,
    /// The wall clock.
    pub wall: WallTime,
}

impl Readings {
    /// A wall clock of `node` that shows this reading at the time `at`.
    pub(crate) fn wall_at(self, node: NodeId, at: SimTime) -> WallClockState {
        let offset = self.wall.as_nanos().saturating_sub_unsigned(at.as_nanos());
        WallClockState::new(WallClock { offset, ..WallClock::default() }, 0, node)
    }
}

/// One life of a node, from a start to a crash. It draws what the same node draws in a world with the same seed.
pub struct Driver<N: Node> {
    lone: LoneNode<N>,
    environment: Environment,
    stream: Stream,
    deadlines: BTreeMap<<N::Protocol as Protocol>::Timer, LocalTime>,
    /// How many of the open syncs the caller has taken.
    taken: usize,
}

impl<P: Protocol, N: Node<Protocol = P>> Driver<N> {
    /// Starts a node after `incarnation` earlier starts, with the records of its disk and their position.
    pub fn start(
        (id, incarnation, config): (NodeId, u32, P::Config),
        (environment, seed): (Environment, u64),
        (records, issued): (Vec<P::Record>, Position),
        readings: Readings,
    ) -> (Self, Outside<P>) {
        environment.randomness.replace(Randomness::new(seed));
        let journal = Journal::recovered(records, issued);
        let lone = LoneNode { incarnation, journal, issued, ..LoneNode::new(id, config) };
        let stream = Stream::new(StreamId::new(Domain::Node, id.0, incarnation));
        let mut driver = Self { lone, environment, stream, deadlines: BTreeMap::new(), taken: 0 };
        let outside = driver.run(readings, false, Outside::default(), N::on_start);
        (driver, outside)
    }

    /// The node with its journal.
    pub const fn lone(&self) -> &LoneNode<N> {
        &self.lone
    }

    /// The timer that is due first, with its deadline.
    pub fn next_timer(&self) -> Option<(&P::Timer, LocalTime)> {
        self.deadlines.iter().map(|(timer, due)| (timer, *due)).min_by_key(|(_, due)| *due)
    }

    /// Takes the next new sync: the changes that no earlier one covers. [`Call::Synced`] answers the syncs in this order.
    pub fn take_sync(&mut self) -> Option<Vec<Change<P::Record>>> {
        let LoneNode { journal, asked, .. } = &self.lone;
        let covered = |sync| Some((asked.get(sync)?.through.0 - journal.durable().0) as usize);
        let first = self.taken.checked_sub(1).and_then(covered).unwrap_or(0);
        let changes = journal.unsynced().take(covered(self.taken)?).skip(first);
        self.taken += 1;
        Some(changes.cloned().collect())
    }

    /// The number of effects and syncs that wait for the disk.
    pub fn backlog(&self) -> usize {
        self.lone.outbox.len() + self.lone.asked.len()
    }

    /// Calls a handler, and returns the effects that no sync holds back.
    pub fn call(&mut self, call: Call<P>, readings: Readings) -> Outside<P> {
        let mut outside = Outside::default();
        if let Call::Timer(timer) = &call {
            self.deadlines.remove(timer);
            self.lone.timers.retain(|armed| armed != timer);
        }
        if matches!(call, Call::Synced(_)) && self.lone.answer_sync(&mut outside).is_some() {
            self.taken -= 1;
        }
        let Some(mut node) = self.lone.node.take() else { return outside };
        self.run(readings, call.is_first_attempt(), outside, |_, ctx| {
            node.on_call(call, ctx);
            node
        })
    }

    fn run(
        &mut self,
        readings: Readings,
        is_first: bool,
        mut outside: Outside<P>,
        handler: impl FnOnce(Start<'_, P>, &mut Context<'_, P>) -> N,
    ) -> Outside<P> {
        let Self { lone, environment, stream, deadlines, .. } = self;
        lone.clock.local = readings.local;
        let wall_clocks = vec![readings.wall_at(lone.id, SimTime::ZERO); lone.id.index() + 1];
        let real = Some((stream, &wall_clocks[..]));
        let (node, effects) =
            lone.with_context(environment, &Choices::default(), real, is_first, handler);
        for effect in &effects {
            if let Effect::SetTimer { timer, deadline } = effect {
                deadlines.insert(timer.clone(), *deadline);
            } else if let Effect::CancelTimer { timer } = effect {
                deadlines.remove(timer);
            }
        }
        lone.node = Some(node);
        lone.settle(effects, &mut outside);
        outside
    }
}

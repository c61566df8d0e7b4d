//! A world that repeats a real run. Its script decides every event, and the handlers do the rest again.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use serde::Serialize;

use crate::alone::driver::Readings;
use crate::client::{HistoryKind, Open};
use crate::clock::Clock;
use crate::digest::Digest;
use crate::id::{NodeId, OperationId};
use crate::journal::Position;
use crate::law::Law;
use crate::ledger::Family;
use crate::node::{Node, Protocol};
use crate::queue::QueueError;
use crate::step::Passage;
use crate::time::{Duration, SimTime};

use super::actions::connections::News;
use super::plan_state::Urgent;
use super::{Pending, What, World};

/// One event of a real run.
#[derive(Clone, Debug)]
pub struct Turn<P: Protocol> {
    /// When it happened. It is later than the turn before.
    pub at: SimTime,
    /// Where it happened.
    pub node: NodeId,
    /// What the node's clocks showed.
    pub readings: Readings,
    /// What happened.
    pub input: Input<P>,
}

/// What happened in a turn.
#[derive(Clone, Debug)]
pub enum Input<P: Protocol> {
    /// The node started.
    Start(Arc<Life>),
    /// The message with this [`fingerprint`] arrived.
    Message(u64),
    /// The timer with this [`fingerprint`] fired.
    Timer(u64),
    /// The disk answered the oldest open sync.
    Synced,
    /// A client asked for an operation, and said whether this is the first attempt.
    Operation(OperationId, P::Operation, bool),
    /// The connection to this node was established or broke.
    Connection(NodeId, bool),
    /// The process ended.
    Crash,
}

/// What is known about a node from one start to the next.
#[derive(Clone, Debug, Default)]
pub struct Life {
    /// The position of its journal at this start.
    pub found: Position,
    /// The position of its journal at the next start, if there was one.
    pub left: Option<Position>,
    /// When its messages arrived, by their receiver and their number from 1. The others were lost.
    pub arrivals: BTreeMap<(NodeId, u64), SimTime>,
}

/// Identifies a message or a timer in the log of a real run.
pub fn fingerprint(data: &impl Serialize) -> u64 {
    Digest::of(data).unwrap_or_default().bits() as u64
}

/// The rest of the script, and what the world keeps for it.
#[derive(Clone, Debug)]
pub(super) struct Script<P: Protocol> {
    turns: VecDeque<Turn<P>>,
    lives: Vec<Living<P>>,
    divergence: Option<String>,
}

#[derive(Clone, Debug)]
struct Living<P: Protocol> {
    life: Arc<Life>,
    /// The number of messages to each node in this life.
    sent: BTreeMap<NodeId, u64>,
    /// The open syncs.
    syncs: VecDeque<Pending<P>>,
}

impl<P: Protocol> Living<P> {
    fn new(life: Arc<Life>) -> Self {
        Self { life, sent: BTreeMap::new(), syncs: VecDeque::new() }
    }
}

impl<P: Protocol> Script<P> {
    /// What happens to the next message from `from` to `to`.
    pub(super) fn passage(&mut self, from: NodeId, to: NodeId) -> Passage {
        let Living { life, sent, .. } = &mut self.lives[from.index()];
        let number = sent.entry(to).or_default();
        *number += 1;
        let arrival = life.arrivals.get(&(to, *number));
        arrival.map_or(Passage::Lost, |at| Passage::Arrives { at: *at, copy: None })
    }

    /// The position up to which the journal of `node` survives its crash.
    pub(super) fn surviving(&self, node: NodeId) -> Position {
        self.lives[node.index()].life.left.unwrap_or_default()
    }
}

impl<N: Node> World<N> {
    /// Makes these turns the only events of a new world. The world needs the seed of the real run, its number of clients,
    /// and neither a plan nor faults.
    #[doc(hidden)]
    pub fn dictate(&mut self, turns: Vec<Turn<N::Protocol>>) {
        let lives = vec![Living::new(Arc::default()); self.nodes.len()];
        self.script = Some(Box::new(Script { turns: turns.into(), lives, divergence: None }));
        self.is_tampered = true;
        self.disk.sync = Law::Constant(Duration::ZERO);
        self.setup.generator = None;
        self.urgent.push_back(Urgent::Dictated);
    }

    /// Why the world could not follow its script to the end.
    #[doc(hidden)]
    pub fn divergence(&self) -> Option<&str> {
        self.script.as_ref()?.divergence.as_deref()
    }

    /// Takes the next turn. Returns whether it was an event.
    pub(super) fn next_turn(&mut self) -> Result<bool, QueueError> {
        let turn = self.script.as_mut().and_then(|script| script.turns.pop_front());
        let Some(Turn { at, node, readings, input }) = turn else {
            self.skip_to(SimTime::MAX);
            return Ok(false);
        };
        self.urgent.push_back(Urgent::Dictated);
        let arrival = self.skip_to(at);
        self.now = at;
        let offset = readings.local.as_nanos().saturating_sub_unsigned(at.as_nanos());
        self.nodes[node.index()].clock = Clock::new(offset, 0);
        self.walls[node.index()] = readings.wall_at(node, at);
        let is_up = self.nodes[node.index()].node.is_some();
        let taken = match input {
            Input::Crash if !is_up => return Ok(false),
            Input::Start(life) if !is_up => self.start_life(node, life)?,
            _ if !is_up => Err("it has stopped itself"),
            Input::Start(_) => Err("it starts while it is up"),
            Input::Message(expected) => self.take_arrival(arrival, expected)?,
            Input::Timer(expected) => self.take_timer(node, expected)?,
            Input::Synced => self.take_sync(node)?,
            Input::Operation(id, payload, is_first) => {
                Ok(self.take_operation(node, id, payload, is_first)?)
            }
            Input::Connection(peer, is_up) => {
                let incarnation = self.nodes[node.index()].incarnation;
                let cause = self.step.number;
                self.hear(News { node, incarnation, peer, is_up, cause }, true)?;
                Ok(())
            }
            Input::Crash => {
                self.begin(None);
                let outcome = self.do_crash(None, node);
                self.count(Some(Family::Crash), &outcome);
                self.record(outcome);
                Ok(())
            }
        };
        if let (Err(why), Some(script)) = (taken, &mut self.script) {
            script.divergence = Some(format!("{node} cannot repeat its call at {at}: {why}"));
            script.turns.clear();
        }
        Ok(taken.is_ok())
    }

    /// Empties the queue up to `at`, and returns the message that arrives then. Syncs are kept for their turns.
    fn skip_to(&mut self, at: SimTime) -> Option<Pending<N::Protocol>> {
        let mut arrival = None;
        while let Some(key) = self.queue.pop_key(at) {
            let Some(pending) = self.queue.release(key).and_then(Option::take) else { continue };
            if let (What::Synced { node, .. }, Some(script)) = (&pending.what, &mut self.script) {
                script.lives[node.index()].syncs.push_back(pending);
            } else if pending.message().is_some() {
                arrival = Some(pending);
            }
        }
        arrival
    }

    fn start_life(&mut self, node: NodeId, life: Arc<Life>) -> Taken {
        let slot = &self.nodes[node.index()];
        if life.found < slot.journal.written() {
            return Ok(Err("its journal has lost records that were synced"));
        }
        if life.found != slot.journal.written() {
            return Ok(Err("its journal has records that no logged call wrote"));
        }
        let is_first = slot.incarnation == 0;
        if let Some(script) = &mut self.script {
            script.lives[node.index()] = Living::new(life);
        }
        if is_first {
            self.dispatch(0, Pending { cause: 0, what: What::Start(node) })?;
        } else {
            self.begin(None);
            self.do_restart(None, node)?;
        }
        Ok(Ok(()))
    }

    fn take_arrival(&mut self, arrival: Option<Pending<N::Protocol>>, expected: u64) -> Taken {
        let Some(arrival) = arrival else { return Ok(Err("nobody has sent its message")) };
        if arrival.message().map(|(_, message)| fingerprint(message)) != Some(expected) {
            return Ok(Err("the sender has sent another message this time"));
        }
        self.dispatch(0, arrival).map(|_| Ok(()))
    }

    fn take_timer(&mut self, node: NodeId, expected: u64) -> Taken {
        let timers = &mut self.nodes[node.index()].timers;
        let armed = timers.armed().find(|(timer, _, _)| fingerprint(timer) == expected);
        let Some((timer, _, _)) = armed else { return Ok(Err("its timer is not set")) };
        let cause = timers.set_by(&timer);
        timers.cancel(&timer);
        self.begin(cause);
        self.timer(node, timer).map(Ok)
    }

    fn take_sync(&mut self, node: NodeId) -> Taken {
        let living = self.script.as_mut().map(|script| &mut script.lives[node.index()]);
        match living.and_then(|living| living.syncs.pop_front()) {
            Some(sync) => self.dispatch(0, sync).map(|_| Ok(())),
            None => Ok(Err("it has asked for no sync")),
        }
    }

    /// An operation enters the history when it first reaches a node.
    fn take_operation(
        &mut self,
        node: NodeId,
        id: OperationId,
        payload: <N::Protocol as Protocol>::Operation,
        is_first: bool,
    ) -> Result<(), QueueError> {
        self.begin(None);
        let (place, invoked) = (id.client.index(), self.now);
        if self.clients[place].asked < id.number {
            self.end(id.client, None, HistoryKind::Info)?;
            let operation = payload.clone();
            self.clients[place].asked = id.number;
            self.clients[place].open =
                Some(Open { id, operation, invoked, attempt: 0, taken_up: 0, hints: 0, node });
            self.counters.invoked += 1;
            self.remember(id.client, id, Some(node), HistoryKind::Invoke(payload.clone()));
        }
        let mut attempt = 2;
        if let Some(open) = self.clients[place].open.as_mut().filter(|open| open.id == id) {
            open.attempt += 1;
            open.node = node;
            attempt = open.attempt;
        }
        self.ask_late(id, node, (attempt, is_first), payload)
    }
}

/// Whether a turn was taken, or why it could not be.
type Taken = Result<Result<(), &'static str>, QueueError>;

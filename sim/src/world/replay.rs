//! A world that replays a real run. The nodes' logs decide every event, and the handlers compute the rest again.
//!
//! A real node runs the same handlers, with the same random draws as in a world. So its log needs only the order of its calls and
//! the readings of its clocks, and the ordinary monitors, checkers and debugger apply to the replay.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::faults::ledger::Family;
use crate::nodes::alone::driver::Readings;
use crate::nodes::client::{HistoryKind, OpenOperation};
use crate::nodes::node::{Node, Protocol};
use crate::randomness::law::Law;
use crate::support::digest::Digest;
use crate::support::id::{NodeId, OperationId};
use crate::time::clock::Clock;
use crate::time::queue::QueueError;
use crate::time::{Duration, SimTime};
use crate::world::step::Passage;

use super::actions::connections::ConnectionNotice;
use super::plan_state::Urgent;
use super::{Pending, QueuedEvent, World};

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
    pub input: Input,
    /// The payload of an [`Input::Operation`].
    pub operation: Option<P::Operation>,
}

/// What happened in a turn, as the node has logged it.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[doc(hidden)]
pub enum Input {
    /// The node started, and found its journal at this position.
    Start { seed: u64, journal: u64 },
    /// The message with this [`fingerprint`] arrived.
    Message(Origin, u64),
    /// The timer with this [`fingerprint`] fired.
    Timer(u64),
    /// The disk answered the oldest open sync.
    Synced { took_ns: u64 },
    /// A client asked for an operation.
    Operation { id: OperationId, is_first: bool },
    /// A connection was established or broke.
    Connection { peer: NodeId, is_up: bool },
    /// The process was asked to end.
    End,
    /// The node's log ends without that, or the node starts again.
    Crash,
}

/// Where a message comes from.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Origin {
    /// The sender.
    pub node: NodeId,
    /// Its restart count.
    pub life: u32,
    /// The line of its log, from 0.
    pub line: usize,
    /// The number of the message in that life, from 1.
    pub number: u64,
}

/// Identifies a message or a timer in the log of a real run.
pub fn fingerprint(data: &impl Serialize) -> u64 {
    let mut digest = Digest::recorded();
    digest.feed(data).map(|()| digest).unwrap_or_default().bits() as u64
}

/// The turns, and how far the world has followed them. Copies share the turns.
#[derive(Clone, Debug)]
pub(super) struct ReplayLog<P: Protocol> {
    turns: Arc<[Turn<P>]>,
    next: usize,
    /// When messages arrived, by sender, life and number. The others were lost.
    arrivals: Arc<BTreeMap<(NodeId, u32, u64), SimTime>>,
    nodes: Vec<Progress<P>>,
    divergence: Option<String>,
}

/// What a node has done since its last start.
#[derive(Clone, Debug)]
struct Progress<P: Protocol> {
    incarnation: u32,
    /// How many messages it has sent.
    sent: u64,
    /// The syncs whose completion the log has not reached, oldest first.
    open_syncs: VecDeque<Pending<P>>,
}

impl<P: Protocol> Progress<P> {
    const fn new(incarnation: u32) -> Self {
        Self { incarnation, sent: 0, open_syncs: VecDeque::new() }
    }
}

impl<P: Protocol> ReplayLog<P> {
    /// What happens to the next message of `from`.
    pub(super) fn route(&mut self, from: NodeId) -> Passage {
        let sender = &mut self.nodes[from.index()];
        sender.sent += 1;
        let arrival = self.arrivals.get(&(from, sender.incarnation, sender.sent));
        arrival.map_or(Passage::Lost, |at| Passage::Arrives { at: *at, copy: None })
    }

    /// The position up to which the journal of `node` survives its crash: what its next start finds.
    pub(super) fn surviving(&self, node: NodeId) -> u64 {
        let found = self.turns.iter().skip(self.next).find_map(|turn| match turn.input {
            Input::Start { journal, .. } if turn.node == node => Some(journal),
            _ => None,
        });
        found.unwrap_or(0)
    }
}

impl<N: Node> World<N> {
    /// Makes these turns the only events of a new world. The world needs the seed of the real run, its number of clients,
    /// and neither a plan nor faults.
    #[doc(hidden)]
    pub fn dictate(&mut self, turns: Vec<Turn<N::Protocol>>) {
        let arrivals = turns.iter().filter_map(|turn| match turn.input {
            Input::Message(from, _) => Some(((from.node, from.life, from.number), turn.at)),
            _ => None,
        });
        let arrivals = Arc::new(arrivals.collect());
        let turns = turns.into();
        let nodes = vec![Progress::new(0); self.nodes.len()];
        self.replay_log =
            Some(Box::new(ReplayLog { turns, next: 0, arrivals, nodes, divergence: None }));

        // Only the slow path asks the log when a message arrives.
        self.needs_slow_send = true;

        // A sync is due at once, and then waits in `open_syncs` until the log completes it.
        self.disk.sync = Law::Constant(Duration::ZERO);
        self.client_setup.generator = None;
        self.urgent.push_back(Urgent::Replay);
    }

    /// Why the world could not follow the logs to the end.
    #[doc(hidden)]
    pub fn divergence(&self) -> Option<&str> {
        self.replay_log.as_ref()?.divergence.as_deref()
    }

    fn replay_log(&mut self) -> &mut ReplayLog<N::Protocol> {
        self.replay_log.as_mut().expect("only a replaying world reads a log")
    }

    /// Takes the next turn. Returns whether it was an event.
    pub(super) fn replay_next(&mut self) -> Result<bool, QueueError> {
        let replay_log = self.replay_log();
        let turn = if replay_log.divergence.is_none() {
            replay_log.turns.get(replay_log.next).cloned()
        } else {
            None
        };
        replay_log.next += 1;
        let arrival = self.skip_to(turn.as_ref().map_or(SimTime::MAX, |turn| turn.at));
        let Some(Turn { at, node, readings, input, operation }) = turn else { return Ok(false) };

        // An urgent entry is always waiting, so the event loop never pops the queue itself.
        self.urgent.push_back(Urgent::Replay);
        self.now = at;

        // The handler must read the same times as on the real machine.
        self.wall_clocks[node.index()] = readings.wall_at(node, at);
        let slot = &mut self.nodes[node.index()];
        let offset = readings.local.as_nanos().saturating_sub_unsigned(at.as_nanos());
        slot.clock = Clock::new(offset, 0);
        let is_up = slot.node.is_some();
        let incarnation = slot.incarnation;
        let result = match input {
            Input::Crash if is_up => {
                self.begin_event(None);
                let outcome = self.do_crash(None, node)?;
                self.count_fault(Some(Family::Crash), &outcome);
                self.record_action(outcome);
                return Ok(true);
            }
            Input::Crash | Input::End => return Ok(false),
            Input::Start { journal, .. } if !is_up => self.replay_start(node, journal),
            Input::Start { .. } => Err("it starts while it is up"),
            _ if !is_up => Err("it is down"),
            Input::Message(_, expected) => arrival
                .filter(|sent| sent.message().is_some_and(|sent| fingerprint(sent.1) == expected))
                .map(|arrival| self.dispatch(0, arrival).map(drop))
                .ok_or("the sender has not sent that message this time"),
            Input::Timer(expected) => self.replay_timer(node, expected),
            Input::Synced { .. } => {
                let sync = self.replay_log().nodes[node.index()].open_syncs.pop_front();
                sync.map(|sync| self.dispatch(0, sync).map(drop)).ok_or("it has asked for no sync")
            }
            Input::Operation { id, is_first } => operation
                .map(|payload| self.replay_operation(node, id, payload, is_first))
                .ok_or("its operation is missing"),
            Input::Connection { peer, is_up } => {
                let cause = self.step.number;
                Ok(self
                    .notify_connection(
                        ConnectionNotice { node, incarnation, peer, is_up, cause },
                        true,
                    )
                    .map(drop))
            }
        };

        // The replay ends at the first difference, because all later calls may depend on it.
        let diverged = |why| format!("{node} cannot repeat its call at {at}: {why}");
        self.replay_log().divergence = result.as_ref().err().map(diverged);
        result.map_or(Ok(false), |event| event.map(|()| true))
    }

    /// Empties the queue up to `at`, and returns the message that arrives then. Syncs are kept for their turns.
    fn skip_to(&mut self, at: SimTime) -> Option<Pending<N::Protocol>> {
        let mut arrival = None;
        while let Some(key) = self.queue.pop_key(at) {
            let Some(pending) = self.queue.release(key).and_then(Option::take) else { continue };
            if let QueuedEvent::Synced { node, .. } = pending.event {
                self.replay_log().nodes[node.index()].open_syncs.push_back(pending);
            } else if pending.message().is_some() {
                arrival = Some(pending);
            }
        }
        arrival
    }

    fn replay_start(&mut self, node: NodeId, found: u64) -> ReplayResult {
        let slot = &self.nodes[node.index()];
        let incarnation = slot.incarnation;
        let written = slot.journal.written().0;
        self.replay_log().nodes[node.index()] = Progress::new(incarnation);
        if found < written {
            Err("its journal has lost records that were synced")
        } else if found != written {
            Err("its journal has records that no logged call wrote")
        } else if incarnation == 0 {
            Ok(self.dispatch(0, Pending { cause: 0, event: QueuedEvent::Start(node) }).map(drop))
        } else {
            self.begin_event(None);
            Ok(self.do_restart(None, node).map(drop))
        }
    }

    fn replay_timer(&mut self, node: NodeId, expected: u64) -> ReplayResult {
        let timers = &mut self.nodes[node.index()].timers;
        let armed = timers.armed().find(|(timer, _, _)| fingerprint(timer) == expected);
        let (timer, _, _) = armed.ok_or("its timer is not set")?;
        let cause = timers.set_by(&timer);
        timers.cancel(&timer);
        self.begin_event(cause);
        Ok(self.fire_timer(node, timer))
    }

    /// An operation enters the history when it first reaches a node.
    fn replay_operation(
        &mut self,
        node: NodeId,
        id: OperationId,
        payload: <N::Protocol as Protocol>::Operation,
        is_first: bool,
    ) -> Result<(), QueueError> {
        self.begin_event(None);
        let index = id.client.index();
        let invoked = self.now;
        if self.clients[index].invocations < id.number {
            // The client has begun a new operation. If its last one is still open, it has given that up.
            self.end_operation(id.client, None, HistoryKind::Info)?;
            let operation = payload.clone();
            self.clients[index].invocations = id.number;
            self.clients[index].open = Some(OpenOperation {
                id,
                operation,
                patient_since: invoked,
                asked: invoked,
                is_pausing: false,
                is_away: false,
                attempt: 0,
                maybe_accepted: 0,
                hints: 0,
                node,
            });
            self.counters.invoked += 1;
            self.append_history(id.client, id, Some(node), HistoryKind::Invoke(payload.clone()));
        }

        // An operation that is no longer open can only be a late retry.
        let mut attempt = 2;
        if let Some(open) = self.clients[index].open.as_mut().filter(|open| open.id == id) {
            open.attempt += 1;
            open.node = node;
            attempt = open.attempt;
        }
        self.deliver_request(id, node, attempt, is_first, payload)
    }
}

/// The result of a turn's event, or why the turn cannot be taken.
type ReplayResult = Result<Result<(), QueueError>, &'static str>;

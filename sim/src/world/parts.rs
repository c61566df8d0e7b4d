//! Splits a world into its nodes, messages and clients, so that they can continue in any order.

use std::collections::VecDeque;

use crate::faults::plan::MessageAddress;
use crate::nodes::alone::{Asked, Environment, LoneNode, StoppedClock};
use crate::nodes::client::Client;
use crate::nodes::node::{Node, Protocol};
use crate::randomness::random::{Domain, StreamId};
use crate::storage::Position;
use crate::support::id::{ClientId, NodeId, OperationId, ProcessId};
use crate::support::sorting::{sort_by, sort_by_key};

use super::clients::OPERATIONS;
use super::{DiskCondition, QueuedEvent, World};

/// The parts of a world at one moment.
#[derive(Debug)]
pub struct WorldParts<N: Node> {
    /// The nodes, `n1` first, each with its disk and its armed timers.
    pub sites: Vec<LoneNode<N>>,
    /// The messages on the wire. Those of one link are in the order in which they were sent.
    pub wire: Vec<(MessageAddress, <N::Protocol as Protocol>::Message)>,
    /// The clients, `c1` first.
    pub clients: Vec<ClientState>,
}

/// A client at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClientState {
    /// Its name.
    pub id: ClientId,
    /// The process as which it acts.
    pub process: ProcessId,
    /// How many operations it has invoked.
    pub asked: u64,
    /// The operation that waits for its response.
    pub open: Option<OperationId>,
}

/// Why a world cannot be split now.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Unsettled(String);

impl<N: Node> World<N> {
    /// The data that all its nodes share.
    pub fn environment(&self) -> Environment {
        Environment::new(self.node_count(), self.network.topology(), self.bugs.clone())
    }

    /// Whether an action of the plan, or one of its consequences, happens before all other pending events.
    pub fn is_interrupted(&self) -> bool {
        !self.urgent.is_empty()
    }

    /// The nodes that clients ask.
    pub fn entries(&self) -> &[NodeId] {
        &self.client_setup.entries
    }

    /// The next `count` operations that a client would invoke: first those from the plan, then its own.
    pub fn next_operations(
        &self,
        id: ClientId,
        count: usize,
    ) -> Vec<<N::Protocol as Protocol>::Operation> {
        let client = &self.clients[id.index()];
        let requested = client.requests.iter().map(|request| request.operation.clone());
        let mut next: Vec<_> = requested.take(count).collect();
        let Some(generator) = &self.client_setup.generator else { return next };
        let stream = StreamId::new(Domain::Workload, id.0, OPERATIONS);
        let numbers = client.drawn + 1..;
        let operations =
            numbers.map_while(|drawn| generator(id, drawn, &mut self.randomness.at(stream, drawn)));
        let missing = count - next.len();
        next.extend(operations.take(missing));
        next
    }

    /// Whether messages from `from` to `to` arrive in the order in which they were sent.
    pub fn is_in_order(&self, from: NodeId, to: NodeId) -> bool {
        self.network.is_in_order(from, to)
    }
}

impl<N: Node + Clone> World<N> {
    /// Copies the world and splits the copy.
    ///
    /// # Errors
    /// If the parts cannot show the whole state: a lasting fault is active, or an event is not complete.
    pub fn split(&self) -> Result<WorldParts<N>, Unsettled> {
        self.check_splittable()?;
        let mut open_syncs = vec![VecDeque::new(); self.nodes.len()];
        let mut wire = Vec::new();
        for (_, pending) in self.queue.entries() {
            match &pending.event {
                QueuedEvent::Arrive { address, message, .. } => {
                    wire.push((*address, message.clone()));
                }
                QueuedEvent::Synced { node, incarnation, sync, through }
                    if self.is_current(*node, *incarnation) =>
                {
                    open_syncs[node.index()].push_back((*sync, *through));
                }
                QueuedEvent::Start(node) => {
                    return Err(Unsettled(format!("{node} has not started yet")));
                }
                QueuedEvent::Fire { node, incarnation, .. }
                    if self.is_current(*node, *incarnation) =>
                {
                    return Err(Unsettled(format!(
                        "a timer of {node} is about to come due by force"
                    )));
                }
                QueuedEvent::Synced { .. }
                | QueuedEvent::Fire { .. }
                | QueuedEvent::SyncFailed { .. }
                | QueuedEvent::Damaged { .. }
                | QueuedEvent::Timer { .. }
                | QueuedEvent::Served { .. }
                | QueuedEvent::WakeClient { .. }
                | QueuedEvent::Request { .. }
                | QueuedEvent::Item(_)
                | QueuedEvent::ConnectionNotice(_)
                | QueuedEvent::ConnectionTimeout { .. }
                | QueuedEvent::Restart { .. }
                | QueuedEvent::Flap(_) => {}
            }
        }

        // The queue is ordered by arrival, but the caller needs the order of sending.
        sort_by_key(&mut wire, |(address, _)| *address);
        let sites = NodeId::all(self.node_count()).zip(open_syncs);
        let client_state = |client: &Client<N::Protocol>| ClientState {
            id: client.id,
            process: client.process(self.client_setup.count),
            asked: client.invocations,
            open: client.open.as_ref().map(|open| open.id),
        };
        Ok(WorldParts {
            sites: sites.map(|(id, open_syncs)| self.lone_node(id, open_syncs)).collect(),
            wire,
            clients: self.clients.iter().map(client_state).collect(),
        })
    }

    /// Checks that the parts show the whole state.
    fn check_splittable(&self) -> Result<(), Unsettled> {
        let refuse = |reason: String| Err(Unsettled(reason));
        if self.is_interrupted() {
            return refuse(String::from("the last event is not over"));
        }
        for id in NodeId::all(self.node_count()) {
            let slot = &self.nodes[id.index()];
            if slot.is_buffering || !slot.inbox.is_empty() {
                return refuse(format!("{id} is paused or slow"));
            }
            if slot.disk.condition != DiskCondition::default() || self.has_failed_sync(id) {
                return refuse(format!("the disk of {id} fails"));
            }
            if slot.journal.damage().next().is_some() {
                return refuse(format!("the disk of {id} is damaged"));
            }
        }
        if !self.connections.is_empty() {
            return refuse(String::from(
                "its links are connections, which exploration does not know",
            ));
        }
        if !self.byzantine.is_empty() {
            return refuse(String::from("some node is byzantine"));
        }
        if self.loses_responses() {
            return refuse(String::from("a response to a client is lost"));
        }
        let is_cut = !self.closed_pairs().is_empty() || !self.clogged_pairs().is_empty();
        if is_cut || !self.held_messages.is_empty() || !self.holds.is_empty() {
            return refuse(String::from("messages are kept back, or links are cut"));
        }
        Ok(())
    }

    fn lone_node(&self, id: NodeId, mut open_syncs: VecDeque<(u64, Position)>) -> LoneNode<N> {
        let slot = &self.nodes[id.index()];
        sort_by(open_syncs.make_contiguous(), Ord::cmp);
        let mut timers: Vec<_> = slot.timers.armed().map(|(timer, _, _)| timer).collect();
        sort_by(&mut timers, Ord::cmp);
        let is_barrier = |sync| slot.blocking_sync == Some(sync);
        let open_syncs = open_syncs.into_iter();
        LoneNode {
            id,
            config: slot.config.clone(),
            node: slot.node.clone(),
            incarnation: slot.incarnation,
            journal: slot.journal.clone(),
            issued: slot.issued,
            deferrable: slot.disk.deferrable,
            timers,
            outbox: slot.outbox.clone(),
            has_barrier: slot.blocking_sync.is_some(),
            asked: open_syncs
                .map(|(sync, through)| Asked { through, is_barrier: is_barrier(sync) })
                .collect(),
            clock: StoppedClock {
                local: self.clock(id),
                wall: self.wall_clock(id),
                interval: self.wall_interval(id),
            },
        }
    }
}

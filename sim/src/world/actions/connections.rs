//! Connections between nodes.
//!
//! A connection is up at the start of the run. It breaks when its two nodes cannot reach each other for its timeout,
//! when one of them restarts after a crash, or when the plan breaks it. It is established again as soon as both nodes
//! are up and can reach each other. The nodes are told right after the event that changed the connection.

use crate::faults::plan::Cut;
use crate::network::link::Order;
use crate::network::{LinkSet, Links};
use crate::nodes::call::Call;
use crate::nodes::node::Node;
use crate::support::id::NodeId;
use crate::support::text::plural;
use crate::time::Duration;
use crate::time::queue::QueueError;
use crate::world::step::ActionOutcome;

use crate::world::actions::messages::HeldBy;
use crate::world::actions::outcome;
use crate::world::plan_state::Urgent;
use crate::world::{QueuedEvent, World};

/// The connections of a run.
#[derive(Clone, Debug, Default)]
pub(in crate::world) struct Connections {
    /// Sorted by their nodes.
    all: Vec<Connection>,
    /// Those that are to be reviewed after this event.
    due: Option<Due>,
    /// What nodes are to be told, until it is scheduled all at once.
    notices: Vec<ConnectionNotice>,
    /// How many events were timeouts or notices, and the number of the last one.
    events: u64,
    last_event: u64,
}

/// The connections that an event may have changed.
#[derive(Clone, Copy, Debug)]
enum Due {
    All,
    Of(NodeId),
}

/// How many events of connections count against a run's budget. Their number grows with the square of the number of
/// nodes, and no node can cause them.
const BUDGETED: u64 = 1_000;

/// The connection between two nodes.
#[derive(Clone, Debug)]
struct Connection {
    ends: [NodeId; 2],
    timeout: Duration,
    /// The restart count of each end when the connection was established; `None` while it is broken.
    up: Option<[u32; 2]>,
    /// Whether its ends were told that it is up.
    is_announced: bool,
    /// Whether an end has restarted on a machine that has kept the connection, and the ends have yet to be told.
    is_renewed: bool,
    /// The event since which its ends cannot reach each other.
    unreachable_since: Option<u64>,
}

/// What a node is told about a connection.
#[derive(Clone, Copy, Debug)]
pub(in crate::world) struct ConnectionNotice {
    pub node: NodeId,
    /// That node's restart count.
    pub incarnation: u32,
    pub peer: NodeId,
    pub is_up: bool,
    /// The event that changed the connection.
    pub cause: u64,
}

impl Connections {
    /// The connections on the links between `nodes` nodes.
    pub(in crate::world) fn new(links: &Links, nodes: u32) -> Self {
        let timeout = |from, to| match links.law(from, to).order {
            Order::Connection(timeout) if links.topology.links(from, to, nodes) => Some(timeout),
            _ => None,
        };
        if !links.all().any(|link| matches!(link.order, Order::Connection(_))) {
            return Self::default();
        }
        let later = |first: NodeId| NodeId::all(nodes).skip(first.0 as usize);
        let pairs =
            NodeId::all(nodes).flat_map(|first| later(first).map(move |other| [first, other]));
        let connection = |ends: [NodeId; 2]| {
            let [one, other] = ends;
            let timeout = timeout(one, other).or_else(|| timeout(other, one))?;
            Some(Connection {
                ends,
                timeout,
                up: Some([0; 2]),
                is_announced: false,
                is_renewed: false,
                unreachable_since: None,
            })
        };
        Self { all: pairs.filter_map(connection).collect(), ..Self::default() }
    }

    fn index_of(&self, from: NodeId, to: NodeId) -> Option<usize> {
        let ends = [from.min(to), from.max(to)];
        self.all.binary_search_by_key(&ends, |connection| connection.ends).ok()
    }

    pub(in crate::world) const fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Whether the two nodes have a connection, and it is up.
    pub(in crate::world) fn is_up(&self, from: NodeId, to: NodeId) -> bool {
        self.index_of(from, to).is_some_and(|index| self.all[index].up.is_some())
    }

    /// Whether the two nodes have a connection, and it is broken.
    pub(in crate::world) fn is_broken(&self, from: NodeId, to: NodeId) -> bool {
        self.index_of(from, to).is_some_and(|index| self.all[index].up.is_none())
    }
}

impl<N: Node> World<N> {
    /// The number of events that count against the budget of a run.
    #[doc(hidden)]
    pub const fn budgeted_events(&self) -> u64 {
        self.step.number.saturating_sub(self.connections.events.saturating_sub(BUDGETED))
    }

    /// Whether the last event was the timeout of a connection, or told a node about one. It changed no other node.
    #[doc(hidden)]
    pub const fn is_connection_event(&self) -> bool {
        self.connections.last_event == self.step.number
    }

    fn begin_connection_event(&mut self, cause: u64) {
        self.begin_event(Some(cause));
        self.connections.events += 1;
        self.connections.last_event = self.step.number;
    }

    /// Schedules a review of connections after this event, because it may change which nodes reach each other.
    pub(in crate::world) const fn schedule_connection_review(&mut self) {
        if !self.connections.is_empty() {
            self.connections.due = Some(Due::All);
            self.deferred_work_at = 0;
        }
    }

    /// Schedules a review of the connections of a node that has started.
    pub(in crate::world) const fn schedule_connection_review_of(&mut self, id: NodeId) {
        if !self.connections.is_empty() {
            let is_alone = self.connections.due.is_none();
            self.connections.due = Some(if is_alone { Due::Of(id) } else { Due::All });
            self.deferred_work_at = 0;
        }
    }

    /// Makes the review that the last event has scheduled.
    pub(in crate::world) fn review_due_connections(&mut self) -> Result<(), QueueError> {
        match self.connections.due.take() {
            None => Ok(()),
            Some(Due::All) => self.review_connections(None),
            Some(Due::Of(id)) => {
                let peers = NodeId::all(self.node_count());
                self.review(
                    peers.filter_map(|peer| self.connections.index_of(id, peer)).collect(),
                    None,
                )
            }
        }
    }

    /// Breaks and establishes connections after a change of which nodes reach each other. `starting` is a node that
    /// starts directly afterwards.
    pub(in crate::world) fn review_connections(
        &mut self,
        starting: Option<NodeId>,
    ) -> Result<(), QueueError> {
        self.review((0..self.connections.all.len()).collect(), starting)
    }

    /// Brings these connections up to date with their nodes and links.
    fn review(&mut self, indices: Vec<usize>, starting: Option<NodeId>) -> Result<(), QueueError> {
        let mut reopened = false;
        for index in indices {
            if self.shared.machines.has_receipts {
                self.review_machines(index, starting);
            }
            let connection = &self.connections.all[index];
            let ends = connection.ends;
            let is_up =
                ends.map(|id| self.nodes[id.index()].node.is_some() || starting == Some(id));
            let incarnations = ends.map(|id| self.nodes[id.index()].incarnation);
            let is_open = self.network.barriers.are_joined(ends);
            let is_reached = is_open && is_up == [true; 2];
            // A restarted node has forgotten its connections, so they break at once, without a timeout.
            let is_old =
                |then: [u32; 2]| (0..2).any(|end| is_up[end] && then[end] != incarnations[end]);
            if connection.up.is_some_and(is_old) {
                self.break_connection(index)?;
            }
            let connection = &mut self.connections.all[index];
            if is_reached {
                reopened |= connection.unreachable_since.take().is_some();
                let is_renewed = std::mem::take(&mut connection.is_renewed);
                if connection.up.is_none() || !connection.is_announced || is_renewed {
                    connection.up = Some(incarnations);
                    connection.is_announced = true;
                    self.add_notices(ends, incarnations, true);
                }
            } else if connection.up.is_some()
                && connection.is_announced
                && connection.unreachable_since.is_none()
            {
                // The ends notice nothing until the timeout, so a connection survives a short partition.
                let since = self.step.number;
                let timeout = connection.timeout;
                connection.unreachable_since = Some(since);
                self.schedule(
                    self.after(timeout),
                    QueuedEvent::ConnectionTimeout { connection: index, since },
                )?;
            }
        }
        self.schedule_notices();

        // A connection that has survived now retransmits what the partition stopped.
        if reopened {
            self.release_clogged()?;
        }
        Ok(())
    }

    /// Lets receipts pass the open links of a connection. A killed node that starts again keeps the connection, because its machine has
    /// gone on sending what the processes had written.
    fn review_machines(&mut self, index: usize, starting: Option<NodeId>) {
        let machines = &mut self.shared.machines;
        let connection = &mut self.connections.all[index];
        let [one, other] = connection.ends;
        for (end, from, to) in [(0, one, other), (1, other, one)] {
            machines.set_link(from, to, self.network.barriers.between(from, to).is_none());
            if starting == Some(from)
                && machines.killed.contains(&from)
                && let Some(incarnations) = &mut connection.up
            {
                incarnations[end] = self.nodes[from.index()].incarnation;
                connection.is_renewed = true;
            }
        }
    }

    /// Breaks a connection whose ends could not reach each other for its timeout. Returns whether this was still the
    /// case.
    pub(in crate::world) fn time_out(
        &mut self,
        index: usize,
        since: u64,
    ) -> Result<bool, QueueError> {
        let connection = &self.connections.all[index];
        if connection.up.is_none() || connection.unreachable_since != Some(since) {
            return Ok(false);
        }
        let [one, other] = connection.ends;
        let timeout = connection.timeout;
        self.begin_connection_event(since);
        self.break_connection(index)?;
        self.schedule_notices();
        let pairs = LinkSet::from_iter([(one, other), (other, one)]);
        let detail = format!("no answer for {timeout}");
        self.record_action(ActionOutcome { pairs, detail, ..outcome("disconnect", None) });
        Ok(true)
    }

    pub(in crate::world) fn do_disconnect(
        &mut self,
        item: Option<usize>,
        cut: &Cut,
    ) -> Result<Option<ActionOutcome>, QueueError> {
        let mut draw = self.fault_draw(self.fault_address(item), 0);
        let Some(pairs) = self.cut_pairs(cut, &mut draw) else { return Ok(None) };
        let mut broken = 0_u32;
        for index in 0..self.connections.all.len() {
            let connection = &self.connections.all[index];
            let [one, other] = connection.ends;
            let is_selected = pairs.contains((one, other)) || pairs.contains((other, one));
            if connection.up.is_some() && is_selected {
                self.break_connection(index)?;
                broken += 1;
            }
        }
        self.schedule_notices();

        // Ends that still reach each other connect again after this event.
        self.schedule_connection_review();
        let detail = match broken {
            _ if self.connections.is_empty() => String::from("these links are no connections"),
            0 => String::from("they were broken"),
            _ => plural(broken, "connection"),
        };
        let changed = broken > 0;
        Ok(Some(ActionOutcome {
            pairs,
            detail,
            changed,
            ..outcome("disconnect", self.cut_node(cut))
        }))
    }

    /// Sends the [last message](Node::crash_message) of a node that has just crashed.
    pub(in crate::world) fn announce_crash(&mut self, id: NodeId) -> Result<(), QueueError> {
        let last_crashed =
            self.last_crashed.as_ref().filter(|last_crashed| last_crashed.node == id);
        let Some(message) = last_crashed.and_then(|it| it.state.crash_message()) else {
            if self.shared.machines.has_receipts {
                self.switch_off(id);
            }
            return Ok(());
        };
        self.shared.machines.killed.insert(id);
        for peer in NodeId::all(self.node_count()) {
            if self.connections.is_up(id, peer) {
                self.transmit(id, peer, message.clone())?;
            }
        }
        Ok(())
    }

    /// Breaks a connection. Messages in flight are lost, and the ends that are up are told.
    fn break_connection(&mut self, index: usize) -> Result<(), QueueError> {
        let connection = &mut self.connections.all[index];
        let ends = connection.ends;
        let incarnations = connection.up.take();
        let was_announced = std::mem::replace(&mut connection.is_announced, false);
        connection.unreachable_since = None;
        let [one, other] = ends;

        // The messages in flight stay in the queue. `check_barriers` drops them on arrival, by their numbers.
        for (from, to) in [(one, other), (other, one)] {
            let sent = self.network.link(from, to).sent;
            self.network.barriers.sever(from, to, sent);
            self.shared.machines.drop_waiting_receipts(from, to);
        }
        if was_announced && let Some(incarnations) = incarnations {
            self.add_notices(ends, incarnations, false);
        }
        // Messages that wait at a closed link are lost now, not when the link opens again.
        let lost = Self::take_held(&mut self.held_messages, |held_by, address| {
            let from = address.from;
            let to = address.to;
            held_by == HeldBy::Clog && [from.min(to), from.max(to)] == ends
        });
        for pending in lost {
            let order = self.tie_order(self.now, &pending.event);
            self.queue.push(self.now, order, pending)?;
        }
        Ok(())
    }

    /// Tells the ends of a connection about its change, directly after this event.
    fn add_notices(&mut self, ends: [NodeId; 2], incarnations: [u32; 2], is_up: bool) {
        let [one, other] = ends;
        let cause = self.step.number;
        for (node, peer, incarnation) in
            [(one, other, incarnations[0]), (other, one, incarnations[1])]
        {
            self.connections.notices.push(ConnectionNotice {
                node,
                incarnation,
                peer,
                is_up,
                cause,
            });
        }
    }

    /// Like [`World::interrupt`] for each notice, but with one insertion: a large cluster has very many.
    fn schedule_notices(&mut self) {
        let later = self.urgent.split_off(self.interrupt_index());
        self.urgent
            .extend(self.connections.notices.drain(..).map(Urgent::ConnectionNotice).chain(later));
    }

    /// Tells a node about a connection. Returns false if the node has crashed since. A node that is paused or slow
    /// learns of it later.
    pub(in crate::world) fn notify_connection(
        &mut self,
        notice: ConnectionNotice,
        was_buffered: bool,
    ) -> Result<bool, QueueError> {
        let ConnectionNotice { node, incarnation, peer, is_up, cause } = notice;
        if !self.is_current(node, incarnation) {
            return Ok(false);
        }
        self.begin_connection_event(cause);
        let word = if is_up { "connected" } else { "disconnected" };
        let is_waiting = !was_buffered && self.nodes[node.index()].is_buffering;
        let way = if is_up { "to" } else { "from" };
        let waits = if is_waiting { ", waits" } else { "" };
        let pairs = LinkSet::from_iter([(node, peer)]);
        let detail = format!("{way} {peer}{waits}");
        self.record_action(ActionOutcome {
            pairs,
            detail,
            changed: !is_waiting,
            ..outcome(word, Some(node))
        });
        if is_waiting {
            self.buffer(node, QueuedEvent::ConnectionNotice(notice))?;
        } else {
            self.call(node, Call::Connection { peer, is_up })?;
        }
        Ok(true)
    }
}

//! Connections between nodes.
//!
//! A connection is up at the start of the run. It breaks when its two nodes cannot reach each other for its timeout,
//! when one of them restarts after a crash, or when the plan breaks it. It is established again as soon as both nodes
//! are up and can reach each other. The nodes are told right after the event that changed the connection.

use crate::id::NodeId;
use crate::link::Order;
use crate::network::Links;
use crate::node::Node;
use crate::plan::Cut;
use crate::queue::QueueError;
use crate::step::ActionOutcome;
use crate::time::Duration;

use crate::world::actions::messages::Keeper;
use crate::world::actions::outcome;
use crate::world::calls::Call;
use crate::world::plan_state::Urgent;
use crate::world::{What, World};

/// The connections of a run.
#[derive(Clone, Debug, Default)]
pub(in crate::world) struct Connections {
    /// Sorted by their nodes.
    all: Vec<Connection>,
    /// Whether they are to be reviewed after this event.
    is_due: bool,
}

/// The connection between two nodes.
#[derive(Clone, Debug)]
struct Connection {
    ends: [NodeId; 2],
    timeout: Duration,
    /// The restart count of each end when the connection was established; `None` while it is broken.
    up: Option<[u32; 2]>,
    /// Whether its ends were told that it is up.
    is_told: bool,
    /// The event since which its ends cannot reach each other.
    apart_since: Option<u64>,
}

/// What a node is told about a connection.
#[derive(Clone, Copy, Debug)]
pub(in crate::world) struct News {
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
            Some(Connection { ends, timeout, up: Some([0; 2]), is_told: false, apart_since: None })
        };
        Self { all: pairs.filter_map(connection).collect(), is_due: false }
    }

    /// Whether they are to be reviewed after this event. They no longer are afterwards.
    pub(in crate::world) const fn take_due(&mut self) -> bool {
        std::mem::replace(&mut self.is_due, false)
    }

    pub(in crate::world) const fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Whether the two nodes have a connection, and it is up.
    pub(in crate::world) fn is_up(&self, from: NodeId, to: NodeId) -> bool {
        let ends = [from.min(to), from.max(to)];
        let place = self.all.binary_search_by_key(&ends, |connection| connection.ends);
        place.is_ok_and(|place| self.all[place].up.is_some())
    }

    /// Whether the two nodes have a connection, and it is broken.
    pub(in crate::world) fn is_broken(&self, from: NodeId, to: NodeId) -> bool {
        let ends = [from.min(to), from.max(to)];
        let place = self.all.binary_search_by_key(&ends, |connection| connection.ends);
        place.is_ok_and(|place| self.all[place].up.is_none())
    }
}

impl<N: Node> World<N> {
    /// Schedules a review of connections after this event, because it may change which nodes reach each other.
    pub(in crate::world) const fn note_reach(&mut self) {
        if !self.connections.is_empty() {
            self.connections.is_due = true;
            self.next_halt = 0;
        }
    }

    /// Breaks and establishes connections after a change of which nodes reach each other. `starting` is a node that
    /// starts directly afterwards.
    pub(in crate::world) fn review_connections(
        &mut self,
        starting: Option<NodeId>,
    ) -> Result<(), QueueError> {
        let mut reopened = false;
        for place in 0..self.connections.all.len() {
            let known = &self.connections.all[place];
            let ends = known.ends;
            let is_up =
                ends.map(|id| self.nodes[id.index()].node.is_some() || starting == Some(id));
            let crashes = ends.map(|id| self.nodes[id.index()].incarnation);
            let is_open = self.network.barriers.are_joined(ends);
            let is_reached = is_open && is_up == [true; 2];
            let is_old = |then: [u32; 2]| (0..2).any(|end| is_up[end] && then[end] != crashes[end]);
            if known.up.is_some_and(is_old) {
                self.break_connection(place)?;
            }
            let known = &mut self.connections.all[place];
            if is_reached {
                reopened |= known.apart_since.take().is_some();
                if known.up.is_none() || !known.is_told {
                    (known.up, known.is_told) = (Some(crashes), true);
                    self.tell(ends, crashes, true);
                }
            } else if known.up.is_some() && known.is_told && known.apart_since.is_none() {
                let (since, timeout) = (self.step.number, known.timeout);
                known.apart_since = Some(since);
                self.push(self.after(timeout), What::Timeout { connection: place, since })?;
            }
        }
        if reopened {
            self.release_clogged()?;
        }
        Ok(())
    }

    /// Breaks a connection whose ends could not reach each other for its timeout. Returns whether this was still the
    /// case.
    pub(in crate::world) fn time_out(
        &mut self,
        place: usize,
        since: u64,
    ) -> Result<bool, QueueError> {
        let connection = &self.connections.all[place];
        if connection.up.is_none() || connection.apart_since != Some(since) {
            return Ok(false);
        }
        let ([one, other], timeout) = (connection.ends, connection.timeout);
        self.begin(Some(since));
        self.break_connection(place)?;
        let (pairs, detail) =
            (vec![(one, other), (other, one)], format!("no answer for {timeout}"));
        self.record(ActionOutcome { pairs, detail, ..outcome("disconnect", None) });
        Ok(true)
    }

    pub(in crate::world) fn do_disconnect(
        &mut self,
        item: Option<usize>,
        cut: &Cut,
    ) -> Result<Option<ActionOutcome>, QueueError> {
        let mut draw = self.strike_draw(self.fault_address(item), 0);
        let Some(mut pairs) = self.cut_pairs(cut, &mut draw) else { return Ok(None) };
        pairs.sort_unstable();
        let mut broken = 0_u32;
        for place in 0..self.connections.all.len() {
            let connection = &self.connections.all[place];
            let [one, other] = connection.ends;
            let is_meant =
                [(one, other), (other, one)].iter().any(|pair| pairs.binary_search(pair).is_ok());
            if connection.up.is_some() && is_meant {
                self.break_connection(place)?;
                broken += 1;
            }
        }
        self.note_reach();
        let detail = match broken {
            _ if self.connections.is_empty() => String::from("these links are no connections"),
            0 => String::from("they were broken"),
            1 => String::from("1 connection"),
            _ => format!("{broken} connections"),
        };
        let changed = 0 < broken;
        Ok(Some(ActionOutcome {
            pairs,
            detail,
            changed,
            ..outcome("disconnect", self.cut_node(cut))
        }))
    }

    /// Sends the [last message](Node::crash_message) of a node that has just crashed.
    pub(in crate::world) fn announce_crash(&mut self, id: NodeId) -> Result<(), QueueError> {
        let fallen = self.fallen.as_ref().filter(|fallen| fallen.node == id);
        let Some(message) = fallen.and_then(|it| it.state.crash_message()) else { return Ok(()) };
        for peer in NodeId::all(self.node_count()) {
            if self.connections.is_up(id, peer) {
                self.transmit(id, peer, message.clone())?;
            }
        }
        Ok(())
    }

    /// Breaks a connection. Messages in flight are lost, and the ends that are up are told.
    fn break_connection(&mut self, place: usize) -> Result<(), QueueError> {
        let connection = &mut self.connections.all[place];
        let (ends, crashes) = (connection.ends, connection.up.take());
        let was_told = std::mem::replace(&mut connection.is_told, false);
        connection.apart_since = None;
        let [one, other] = ends;
        for (from, to) in [(one, other), (other, one)] {
            let sent = self.network.link(from, to).sent;
            self.network.barriers.sever(from, to, sent);
        }
        if let Some(crashes) = crashes.filter(|_| was_told) {
            self.tell(ends, crashes, false);
        }
        // Messages that wait at a closed link are lost now, not when the link opens again.
        let lost = Self::take_kept(&mut self.kept_back, |keeper, address| {
            let (from, to) = (address.from, address.to);
            keeper == Keeper::Clog && [from.min(to), from.max(to)] == ends
        });
        for pending in lost {
            let order = self.order(self.now, &pending.what);
            self.queue.push(self.now, order, pending)?;
        }
        Ok(())
    }

    /// Tells the ends of a connection about its change, directly after this event.
    fn tell(&mut self, ends: [NodeId; 2], crashes: [u32; 2], is_up: bool) {
        let [one, other] = ends;
        let cause = self.step.number;
        for (node, peer, incarnation) in [(one, other, crashes[0]), (other, one, crashes[1])] {
            self.interrupt(Urgent::News(News { node, incarnation, peer, is_up, cause }));
        }
    }

    /// Tells a node about a connection. Returns false if the node has crashed since. A node that is paused or slow
    /// learns of it later.
    pub(in crate::world) fn hear(&mut self, news: News, is_late: bool) -> Result<bool, QueueError> {
        let News { node, incarnation, peer, is_up, cause } = news;
        if !self.is_current(node, incarnation) {
            return Ok(false);
        }
        self.begin(Some(cause));
        let word = if is_up { "connected" } else { "disconnected" };
        let is_waiting = !is_late && self.nodes[node.index()].is_held;
        let way = if is_up { "to" } else { "from" };
        let waits = if is_waiting { ", waits" } else { "" };
        let (pairs, detail) = (vec![(node, peer)], format!("{way} {peer}{waits}"));
        self.record(ActionOutcome {
            pairs,
            detail,
            changed: !is_waiting,
            ..outcome(word, Some(node))
        });
        if is_waiting {
            self.wait(node, What::News(news))?;
        } else {
            self.call(node, Call::Connection { peer, is_up })?;
        }
        Ok(true)
    }
}

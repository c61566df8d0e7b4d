//! The view of a world at one moment.

use std::collections::{BTreeMap, BTreeSet};

use orrery_run::notation::words::Words;
use orrery_sim::client::{HistoryEntry, HistoryKind};
use orrery_sim::plan::{Behaviour, MessageAddress};
use orrery_sim::step::LinkSet;
use orrery_sim::{ClientId, Labelled, Node, NodeId, Protocol, Sequence, Value, World};
use orrery_sim::{LocalTime, SimTime, WallTime};

use crate::events::describe;

/// The smallest number of elements that a view shows of things that grow with the run. It limits the cost of a view, so
/// that it does not depend on the length of the run.
pub(crate) const SHOWN: usize = 64;

/// The world at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WorldView {
    /// The time of the last event.
    pub time: SimTime,
    /// The number of the last event.
    pub event: u64,
    /// The nodes, `n1` first.
    pub nodes: Vec<NodeView>,
    /// The messages in flight, in the order of arrival.
    pub in_flight: Vec<FlightView>,
    /// The messages that a hold keeps back.
    pub kept_back: Vec<FlightView>,
    /// Directed links that are cut.
    pub closed: LinkSet,
    /// Directed links that are clogged. Messages that reach their end wait. A recording does not contain
    /// them.
    pub clogged: LinkSet,
    /// The operations of clients so far, in the order of invocation. At least the last [`SHOWN`].
    pub operations: Vec<OperationView>,
    /// The number of older operations that are left out.
    pub older_operations: u64,
}

/// One node at one moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeView {
    /// The node's id.
    pub id: NodeId,
    /// Whether it is up.
    pub is_up: bool,
    /// Whether it is paused.
    pub is_paused: bool,
    /// Whether it is slow, so that it needs time for each event.
    pub is_slow: bool,
    /// The number of events that wait for it, including the one that it is handling.
    pub inbox: usize,
    /// How it deviates from its protocol.
    pub behaviour: Behaviour,
    /// Its role; empty while it is down.
    pub role: String,
    /// The term, ballot or epoch in which it has the role.
    pub epoch: u64,
    /// The restart count.
    pub incarnation: u32,
    /// The reading of its clock.
    pub clock: LocalTime,
    /// The reading of its wall clock.
    pub wall_clock: WallTime,
    /// Its state; `Null` while it is down. Long lists and maps show at least their last [`SHOWN`] elements.
    pub state: Value,
    /// Its armed timers and when they fire.
    pub timers: Vec<(String, Option<SimTime>)>,
    /// The faults of its disk, each in a few words.
    pub disk: Vec<String>,
    /// The durable records of its journal, oldest first, each in one line with any damage. At least the last [`SHOWN`].
    pub journal: Vec<String>,
    /// The number of older records that are left out.
    pub older_records: u64,
    /// The changes that are not durable yet, each in one line.
    pub unsynced: Vec<String>,
    /// The effects that wait for its disk, each in one line.
    pub waiting: Vec<String>,
}

/// One message in flight at one moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FlightView {
    /// Its address.
    pub message: MessageAddress,
    /// Its kind.
    pub kind: String,
    /// Its content in one line.
    pub payload: String,
    /// When it arrives; `None` while it is held.
    pub arrives: Option<SimTime>,
}

/// One operation of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OperationView {
    /// Its id, such as `c1.3`.
    pub id: String,
    /// The client.
    pub client: ClientId,
    /// The operation in one line.
    pub asked: String,
    /// The time of its invocation.
    pub invoked: SimTime,
    /// The event of its invocation.
    pub invoked_at: u64,
    /// The time at which it ended.
    pub ended: Option<SimTime>,
    /// The event at which it ended.
    pub ended_at: Option<u64>,
    /// How it ended, in one line: the output, `fail` or `unknown`; `None` while it is open.
    pub ending: Option<String>,
}

/// The view of a world.
pub(crate) fn view<N: Node>(world: &World<N>) -> WorldView {
    view_in(world, &Words::VALUES)
}

/// The view of a world, with these words for messages and operations.
pub(crate) fn view_in<N: Node>(world: &World<N>, words: &Words<'_, N::Protocol>) -> WorldView {
    let nodes = NodeId::all(world.node_count()).map(|id| whole_node_view(world, id));
    with_nodes(world, nodes.collect(), words)
}

/// Updates the view `earlier`, which was made a few events before or after. Between the two there must be only events
/// on the nodes `touched`.
pub(crate) fn view_again<N: Node>(
    world: &World<N>,
    earlier: WorldView,
    touched: &BTreeSet<NodeId>,
    words: &Words<'_, N::Protocol>,
) -> WorldView {
    let again = |node: NodeView| {
        if touched.contains(&node.id) {
            return whole_node_view(world, node.id);
        }
        node_view(world, node.id, node.state, (node.older_records as usize, node.journal))
    };
    with_nodes(world, earlier.nodes.into_iter().map(again).collect(), words)
}

fn with_nodes<N: Node>(
    world: &World<N>,
    mut nodes: Vec<NodeView>,
    words: &Words<'_, N::Protocol>,
) -> WorldView {
    if words.has_labels() {
        for node in &mut nodes {
            let timers = world.timers(node.id);
            node.timers = timers.map(|(it, due)| (words.of(Labelled::Timer(&it)), due)).collect();
        }
    }
    let flight = |message, payload: &<N::Protocol as Protocol>::Message, arrives| {
        let (kind, payload) = (describe::kind(payload), words.of(Labelled::Message(payload)));
        FlightView { message, kind, payload, arrives }
    };
    let operations = operations(world.history(), words);
    let older_operations = world.counters().invoked.saturating_sub(operations.len() as u64);
    WorldView {
        time: world.now(),
        event: world.events(),
        nodes,
        in_flight: world.in_flight().into_iter().map(|(t, a, m)| flight(a, m, Some(t))).collect(),
        kept_back: world.kept_back().map(|(a, m)| flight(a, m, None)).collect(),
        closed: world.closed_pairs(),
        clogged: world.clogged_pairs(),
        operations,
        older_operations,
    }
}

fn whole_node_view<N: Node>(world: &World<N>, id: NodeId) -> NodeView {
    let state = world.node(id).map_or(Value::Null, |node| Value::brief(node, SHOWN));
    let journal = world.journal(id);
    let older = Value::left_out(journal.as_written().len(), SHOWN);
    node_view(world, id, state, (older, describe::journal(journal, older)))
}

/// The view of a node with this state and journal. `older` records come before the journal's part.
pub(crate) fn node_view<N: Node>(
    world: &World<N>,
    id: NodeId,
    state: Value,
    (older, journal): (usize, Vec<String>),
) -> NodeView {
    let node = world.node(id);
    NodeView {
        id,
        is_up: node.is_some(),
        is_paused: world.is_paused(id),
        is_slow: world.is_slow(id),
        inbox: world.inbox_len(id),
        behaviour: world.behaviour(id),
        role: node.map_or(String::new(), |node| node.role().to_string()),
        epoch: node.map_or(0, Node::epoch),
        incarnation: world.incarnation(id),
        clock: world.clock(id),
        wall_clock: world.wall_clock(id),
        state,
        timers: world.timers(id).map(|(t, due)| (Value::of(&t).to_string(), due)).collect(),
        disk: describe::disk(world.disk(id)),
        journal,
        older_records: older as u64,
        unsynced: world.journal(id).unsynced().map(describe::change).collect(),
        waiting: world.waiting_for_disk(id).map(describe::effect).collect(),
    }
}

/// The last operations.
pub(crate) fn operations<P: Protocol>(
    history: &Sequence<HistoryEntry<P>>,
    words: &Words<'_, P>,
) -> Vec<OperationView> {
    let is_invocation = |entry: &HistoryEntry<P>| matches!(entry.what, HistoryKind::Invoke(_));
    let mut from = history.len();
    let mut count = 0;
    // Backwards and only as far as is shown, because a run may have a million operations.
    while 0 < from && count < SHOWN {
        from -= 1;
        count += usize::from(is_invocation(&history[from]));
    }
    let mut views: Vec<OperationView> = Vec::with_capacity(count);
    let mut open: BTreeMap<ClientId, usize> = BTreeMap::new();
    for entry in history.range(from..history.len()) {
        let client = entry.operation.client;
        let ending = match &entry.what {
            HistoryKind::Invoke(operation) => {
                open.insert(client, views.len());
                views.push(invoked(entry, words.of(Labelled::Operation(operation))));
                continue;
            }
            HistoryKind::Ok(output) => words.output(output),
            HistoryKind::Fail => String::from("fail"),
            HistoryKind::Info => String::from("unknown"),
        };
        // A client has only one open operation, its last one.
        if let Some(place) = open.remove(&client) {
            let view = &mut views[place];
            view.ended = Some(entry.time);
            view.ended_at = Some(entry.event);
            view.ending = Some(ending);
        }
    }
    views
}

fn invoked<P: Protocol>(entry: &HistoryEntry<P>, asked: String) -> OperationView {
    OperationView {
        id: entry.operation.to_string(),
        client: entry.operation.client,
        asked,
        invoked: entry.time,
        invoked_at: entry.event,
        ended: None,
        ended_at: None,
        ending: None,
    }
}

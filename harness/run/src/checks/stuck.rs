//! Explains why a run makes no progress: what keeps a goal false, and which nodes and clients wait for what.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::client::{HistoryEntry, HistoryKind};
use orrery_sim::internal::sort_by_key;
use orrery_sim::predicate::Culprit;
use orrery_sim::step::LinkSet;
use orrery_sim::text::{and_more, beginning};
use orrery_sim::{Duration, EventTime, Labelled, Node, NodeId, Value, World};

use crate::notation::readable::readable;
use crate::notation::words::Words;

/// The largest number of nodes that are named as culprits, or in one list. The others are only counted.
const NODES_SHOWN: usize = 3;
/// The largest number of lines about waiting clients, and about waiting nodes.
const WAITS_SHOWN: usize = 2;
/// A client's wait is compared with this many of the last operations that have succeeded.
const COMPARED_OPERATIONS: usize = 10;
/// The largest number of characters of a value.
const VALUE_WIDTH: usize = 48;

/// One line for each culprit of the first nodes, and one that counts the other nodes.
pub(crate) fn culprits(culprits: &[Culprit]) -> Vec<String> {
    let mut shown = BTreeSet::new();
    let mut others = BTreeSet::new();
    let mut lines = Vec::new();
    for culprit in culprits {
        if let Some(node) = culprit.node() {
            if shown.len() == NODES_SHOWN && !shown.contains(&node) {
                others.insert(node);
                continue;
            }
            shown.insert(node);
        }
        let line = match culprit {
            Culprit::Field(node, field, Some(value)) => {
                format!("{node} has {field} = {}", brief(value))
            }
            Culprit::Field(node, field, None) => format!("{node} has no {field}"),
            Culprit::Up(node) => format!("{node} is up"),
            Culprit::Down(node) => format!("{node} is down"),
            Culprit::Vacant(role) => format!("no node is {role}"),
            _ => continue,
        };
        if !lines.contains(&line) {
            lines.push(line);
        }
    }
    match others.len() {
        0 => {}
        1 => lines.push("1 more node keeps it false".into()),
        count => lines.push(format!("{count} more nodes keep it false")),
    }
    lines
}

fn brief(value: &Value) -> String {
    let text = match value {
        Value::Null => "null".into(),
        Value::Text(text) => format!("{text:?}"),
        // Conditions compare terms and indexes with plain numbers.
        Value::Id(name, number) if !name.ends_with("Id") && !name.ends_with("Time") => {
            number.to_string()
        }
        _ => readable(value.clone()).to_string(),
    };
    beginning(&text, VALUE_WIDTH, " ..")
}

/// A few lines about the clients and nodes that wait, and one for messages that are kept back.
pub(crate) fn reasons<N: Node>(world: &World<N>) -> Vec<String> {
    let mut lines = waiting_clients(world);
    lines.extend(waiting_nodes(world));
    match world.kept_back().count() {
        0 => {}
        1 => lines.push("1 message is kept back".into()),
        count => lines.push(format!("{count} messages are kept back")),
    }
    lines.extend(waiting_threads(world));
    lines
}

/// What the threads of programs wait for. Nodes with the same thread share its line.
pub fn waiting_threads<N: Node>(world: &World<N>) -> Vec<String> {
    let mut groups: Vec<(String, Vec<NodeId>)> = Vec::new();
    for id in NodeId::all(world.node_count()) {
        for wait in world.node(id).map(Node::thread_waits).unwrap_or_default() {
            match groups.iter_mut().find(|(known, _)| *known == wait) {
                Some((_, nodes)) => nodes.push(id),
                None => groups.push((wait, vec![id])),
            }
        }
    }
    let names = |nodes| world.groups().with_names(&listed(nodes)).into_owned();
    groups.iter().map(|(wait, nodes)| format!("on {}, {wait}", names(nodes))).collect()
}

/// The longest time that one of the last successful operations has taken. `None` if none has succeeded.
fn usual_wait<N: Node>(world: &World<N>) -> Option<Duration> {
    let mut invoked = BTreeMap::new();
    let mut waits = Vec::new();
    for entry in world.history() {
        match entry.what {
            HistoryKind::Invoke(_) => _ = invoked.insert(entry.operation, entry.time),
            HistoryKind::Ok(_) => {
                waits.extend(invoked.remove(&entry.operation).map(|start| entry.time.since(start)));
            }
            HistoryKind::Fail | HistoryKind::Info => {}
        }
    }
    waits.into_iter().rev().take(COMPARED_OPERATIONS).max()
}

/// The clients whose last operation is still open, the longest wait first.
///
/// While a service works, some request is nearly always under way. If operations take 2 s and a client's previous one has succeeded, then
/// its request that is 0.4 s old is no sign of anything.
fn waiting_clients<N: Node>(world: &World<N>) -> Vec<String> {
    let usual = usual_wait(world).unwrap_or(Duration::ZERO);
    let is_young = |entry: &HistoryEntry<N::Protocol>| {
        let mut own =
            world.history().iter().filter(|it| it.operation.client == entry.operation.client);
        let has_just_succeeded =
            own.nth_back(1).is_some_and(|it| matches!(it.what, HistoryKind::Ok(_)));
        has_just_succeeded && world.now().since(entry.time) <= usual.saturating_add(usual)
    };
    let mut seen = BTreeSet::new();
    let mut lines = Vec::new();
    for entry in world.history().iter().rev() {
        let client = entry.operation.client;
        if seen.insert(client)
            && let HistoryKind::Invoke(operation) = &entry.what
            && !is_young(entry)
        {
            let asked = Words::new(world, true).of(Labelled::Operation(operation));
            let when = EventTime::new(entry.event, entry.time);
            lines.push(format!("{client} asked {asked} at {when} and still waits"));
        }
    }
    lines.reverse();
    if lines.len() > WAITS_SHOWN {
        let others = lines.split_off(WAITS_SHOWN - 1).len();
        lines.push(format!("{others} more clients wait"));
    }
    lines
}

/// Nodes that wait for the same share a line. The smallest groups are shown, because they differ from the rest.
fn waiting_nodes<N: Node>(world: &World<N>) -> Vec<String> {
    let closed = world.closed_pairs();
    let mut groups: Vec<(String, Vec<NodeId>)> = Vec::new();
    for id in NodeId::all(world.node_count()) {
        let Some(wait) = wait_of(world, id, &closed) else { continue };
        match groups.iter_mut().find(|(known, _)| *known == wait) {
            Some((_, nodes)) => nodes.push(id),
            None => groups.push((wait, vec![id])),
        }
    }
    sort_by_key(&mut groups, |(_, nodes)| nodes.len());
    let line = |(wait, nodes): &(String, Vec<NodeId>)| {
        let verb = if nodes.len() == 1 { "waits" } else { "wait" };
        format!("{} {verb} {wait}", listed(nodes))
    };
    groups.iter().take(WAITS_SHOWN).map(line).collect()
}

/// What a node waits for, if it is up. `closed` are the directed links that are cut.
fn wait_of<N: Node>(world: &World<N>, id: NodeId, closed: &LinkSet) -> Option<String> {
    world.node(id)?;
    let mut waits = Vec::new();
    if let Some(first) = world.waiting_for_disk(id).next() {
        waits.push(format!("for a sync ({})", Words::new(world, true).effect(first)));
    }
    // Most nodes have some timer, so naming one would only blame it. An experiment finds a timer that has made a goal late.
    if let Some((timer, _)) = world.timers(id).find(|(_, due)| due.is_none()) {
        waits.push(format!("for timer {}, which is never due", readable(Value::of(&timer))));
    } else if waits.is_empty() && world.timers(id).next().is_none() {
        waits.push("for a message, with no timer set".into());
    }
    let unreached = closed.receivers(id);
    if !unreached.is_empty() {
        waits.push(format!("with no link to {}", listed(&unreached)));
    }
    (!waits.is_empty()).then(|| waits.join(", "))
}

fn listed(nodes: &[NodeId]) -> String {
    and_more(nodes.iter(), NODES_SHOWN)
}

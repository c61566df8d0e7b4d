//! Follows the data from a failure to the events behind it (Korel and Laski 1988, *dynamic slicing*).
//!
//! A trace shows what a handler wrote, but not what it read. So each *link* from an event to an earlier one is a guess, and a weaker
//! guess is a longer link. The *distance* of an event is its shortest path from the failure, and the trace of a long run prefers the
//! nearest events. For a read that wrongly returns 7:
//!
//! ```text
//! event                               link                                  distance
//! 40   n2 answers the read with 7     the failure cites it                  0
//! 30   n2 changes its `deadline`      from 40: another field of the node    4
//! 12   n2 receives 7, and stores it   from 40: the same, rare value         2
//! 10   n1 sends 7                     from 12: the sender of its message    2 + 1
//! ```
//!
//! The *evidence* is the events that show the failure, such as 40. Paths begin there, and with some length also at the nodes' last
//! states, at requests without a result, at faults and at late messages.

use std::collections::{BTreeMap, BTreeSet};

use orrery_run::verdict::Failure;
use orrery_sim::{NodeId, OperationId};

use super::changes::Change;
use super::event::{Event, Input};
use super::replay::Trace;
use super::scalars::{Scalars, words};

/// The length of a link to the event that sent the message, made the request, or wrote what a crash lost.
const DIRECT: u32 = 1;
/// The length of a link to the event that last changed a field that is involved, or that stored a value that is.
const SAME_DATA: u32 = 2;
/// The length of a link to the event that last changed another field of the node, or that received a message of this event.
const OTHER_DATA: u32 = 4;
/// The length of a link to the node's last input of some kind. That may have changed hidden state, or failed to change anything.
const LAST_INPUT: u32 = 5;

/// A value identifies data if a node has stored it in at most this many events. `"c1.7"` does, and `0` does not.
const MAX_STORES_OF_RARE_VALUE: usize = 5;
/// This many of the last additions to a collection are linked.
const MAX_ADDITIONS: usize = 3;
/// The links of this many events are followed, the nearest first. Further events would be too distant to get a row.
const MAX_FOLLOWED_EVENTS: usize = 300;
/// This many operations without a result are followed forwards, each over at most `MAX_HOPS` messages.
const MAX_WAITING_OPERATIONS: usize = 2;
const MAX_HOPS: u32 = 8;
/// This many of the last events that printed something are near the failure.
const MAX_PRINTING_EVENTS: usize = 4;

/// A step of a path, or its beginning.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Link {
    /// The length comes first, so that the shortest link is the least.
    length: u32,
    event: u64,
}

impl Link {
    const fn to(event: u64, length: u32) -> Self {
        Self { length, event }
    }

    const fn longer_by(self, extra: u32) -> Self {
        Self::to(self.event, self.length + extra)
    }
}

/// The events that are linked to a failure.
pub(super) struct Slice {
    /// The events that show the failure.
    pub evidence: BTreeSet<u64>,
    /// The way of a request that got no result. These events matter although they change nothing.
    pub unanswered: BTreeSet<u64>,
    /// The distance of each event that some path reaches.
    pub distances: BTreeMap<u64, u32>,
    /// The nodes, fields and values that the failure names.
    pub named: Scalars,
    /// The operations on other keys than those of the evidence.
    pub on_other_keys: BTreeSet<OperationId>,
}

impl Slice {
    pub(super) fn of(trace: &Trace, failure: Option<&Failure>, evidence: BTreeSet<u64>) -> Self {
        let mut waiting = waiting_operations(trace);
        // Any request without a result can be why a goal is missed. Another failure is about those that it cites.
        if !failure.is_some_and(Failure::is_goal) {
            let cited = evidence.iter().filter_map(|number| trace.event(*number).request());
            let cited: BTreeSet<OperationId> = cited.collect();
            waiting.retain(|operation| cited.contains(operation));
        }
        let mut starts = vec![];
        for operation in waiting.into_iter().take(MAX_WAITING_OPERATIONS) {
            starts.extend(way_of_waiting_operation(trace, operation));
        }
        let unanswered = starts.iter().map(|link| link.event).collect();

        let named = failure.map(named_words).unwrap_or_default();
        starts.extend(evidence.iter().map(|event| Link::to(*event, 0)));
        starts.extend(links_from_final_states(trace, &named));
        starts.extend(conspicuous_events(trace));
        let on_other_keys = operations_on_other_keys(trace, &evidence);
        Self { evidence, unanswered, distances: distances(trace, starts), named, on_other_keys }
    }
}

/// The events that are worth a look in any failure: the last printed lines, faults, new requests, and late or duplicated messages.
fn conspicuous_events(trace: &Trace) -> Vec<Link> {
    let printing = trace.events.iter().rev().filter(|event| event.has_printed);
    let mut links: Vec<Link> =
        printing.take(MAX_PRINTING_EVENTS).map(|event| Link::to(event.number, DIRECT)).collect();
    for event in &trace.events {
        let is_new_request = matches!(event.input, Input::Request { attempt: 1, .. });
        if event.is_fault() {
            links.push(Link::to(event.number, SAME_DATA));
        } else if is_new_request || event.is_overtaken || event.duplicate_of.is_some() {
            links.push(Link::to(event.number, OTHER_DATA));
        }
    }
    links
}

/// The operations on other keys than those that the evidence answers. A stale read of `a` is not explained by a write to `b`.
fn operations_on_other_keys(trace: &Trace, evidence: &BTreeSet<u64>) -> BTreeSet<OperationId> {
    let requests = trace.events.iter().filter_map(|event| event.request().zip(event.key.as_ref()));
    let mut keys: BTreeMap<OperationId, &String> = requests.collect();
    let answered = evidence.iter().flat_map(|number| &trace.event(*number).answers);
    let cited_keys: BTreeSet<&String> =
        answered.filter_map(|operation| keys.get(operation).copied()).collect();
    if cited_keys.is_empty() {
        return BTreeSet::new();
    }
    keys.retain(|_, key| !cited_keys.contains(key));
    keys.into_keys().collect()
}

/// The shortest distance of each event from the `starts`, by Dijkstra's algorithm.
fn distances(trace: &Trace, starts: Vec<Link>) -> BTreeMap<u64, u32> {
    let mut queue = BTreeSet::from_iter(starts);
    let mut distances = BTreeMap::new();
    while let Some(nearest) = queue.pop_first() {
        if distances.contains_key(&nearest.event) {
            continue;
        }
        distances.insert(nearest.event, nearest.length);
        if distances.len() <= MAX_FOLLOWED_EVENTS {
            let links = links_from(trace, trace.event(nearest.event));
            queue.extend(links.into_iter().map(|link| link.longer_by(nearest.length)));
        }
    }
    distances
}

/// The words of the rule and of its facts. The quoted lines of a program say nothing about what is wrong, so they do not count.
fn named_words(failure: &Failure) -> Scalars {
    let facts = failure.read_facts();
    let texts = facts
        .iter()
        .filter(|fact| !fact.is_quotation)
        .map(|fact| &fact.text)
        .chain([&failure.rule]);
    texts.flat_map(|text| words(text)).map(String::from).collect()
}

/// The events behind the last states of the nodes. For "n2 has lost its `vote`", those of n2 are nearest, and first those of that field.
fn links_from_final_states(trace: &Trace, named: &Scalars) -> Vec<Link> {
    let is_named_field = |change: &Change| change.field.split('.').any(|name| named.contains(name));
    let is_named_node = |id: NodeId| named.contains(&id.to_string());
    let names_some_node = trace.nodes().any(is_named_node);
    let mut links = vec![];
    for id in trace.nodes() {
        let is_bystander = names_some_node && !is_named_node(id);
        let extra = if is_bystander { SAME_DATA } else { 0 };
        let earlier: Vec<&Event> = trace.handled_before(id, trace.last() + 1).collect();
        let to_state = links_to_state(&earlier, named, &is_named_field);
        links.extend(to_state.into_iter().map(|link| link.longer_by(extra)));
    }
    links
}

/// All links that begin at `event`.
fn links_from(trace: &Trace, event: &Event) -> Vec<Link> {
    let origins = [event.sender, event.duplicate_of, event.checkpoint].into_iter().flatten();
    let lost_writers = event.losses.iter().map(|(writer, _)| *writer);
    let mut links: Vec<Link> =
        origins.chain(lost_writers).map(|origin| Link::to(origin, DIRECT)).collect();
    if matches!(event.input, Input::Timer | Input::Sync) {
        links.extend(event.cause.map(|cause| Link::to(cause, SAME_DATA)));
    }
    links.extend(event.arrivals().map(|arrival| Link::to(arrival, OTHER_DATA)));

    let earlier: Vec<&Event> = trace.earlier_at_node(event).collect();
    for operation in &event.answers {
        let request = earlier.iter().find(|input| input.request() == Some(*operation));
        links.extend(request.map(|request| Link::to(request.number, DIRECT)));
    }
    // The handler of the last event may have panicked, and has then read the state too.
    if event.is_handled || event.number == trace.last() {
        let is_changed = |change: &Change| event.changes.iter().any(|own| own.overlaps(change));
        links.extend(links_to_state(&earlier, &event.scalars, &is_changed));
    }
    links
}

/// The links to the events that made the state of a node. `earlier` are the events that it has handled, the latest first.
/// The data of interest are the `values`, and the changes for which `is_involved` holds.
fn links_to_state(
    earlier: &[&Event],
    values: &Scalars,
    is_involved: &dyn Fn(&Change) -> bool,
) -> Vec<Link> {
    let mut links = last_writers_of_fields(earlier, is_involved);
    links.extend(last_writers_of_hidden_state(earlier));
    links.extend(stores_of_rare_values(earlier, values));

    let mut seen_inputs = BTreeSet::new();
    for event in earlier {
        if seen_inputs.insert((event.kind, event.peer())) {
            links.push(Link::to(event.number, LAST_INPUT));
        }
    }
    links
}

/// The last event that changed each part of the state.
///
/// A collection consists of all that was added to it. After `votes += [n2]` and `votes += [n3]`, both have made `votes`. So an addition
/// to a collection that is involved does not hide the writers before it.
fn last_writers_of_fields(earlier: &[&Event], is_involved: &dyn Fn(&Change) -> bool) -> Vec<Link> {
    let mut links = vec![];
    let mut explained_paths = BTreeSet::new();
    let mut writer_counts: BTreeMap<&str, usize> = BTreeMap::new();
    for event in earlier {
        for change in &event.changes {
            let path = change.path.as_str();
            if explained_paths.contains(path) {
                continue;
            }
            let is_involved = is_involved(change);
            links.push(Link::to(event.number, if is_involved { SAME_DATA } else { OTHER_DATA }));

            let writers = writer_counts.entry(path).or_default();
            *writers += 1;
            let has_more_writers = is_involved && change.is_addition() && *writers < MAX_ADDITIONS;
            if !has_more_writers {
                explained_paths.insert(path);
            }
        }
    }
    links
}

/// The last events that changed the role, the epoch and the journal. These are state too, even if the node shows no field for them.
fn last_writers_of_hidden_state(earlier: &[&Event]) -> Vec<Link> {
    let last = |has_changed: fn(&Event) -> bool, length| {
        earlier.iter().find(|event| has_changed(event)).map(|event| Link::to(event.number, length))
    };
    let links = [
        last(|event| event.has_new_role, OTHER_DATA),
        last(|event| event.epochs.is_some(), OTHER_DATA),
        last(|event| !event.writes.is_empty(), OTHER_DATA),
        // A checkpoint, or the snapshot that brings one, replaces all fields at once.
        last(Event::has_checkpoint, SAME_DATA),
    ];
    links.into_iter().flatten().collect()
}

/// The events that stored one of the `values` in any field, if that value is rare.
fn stores_of_rare_values(earlier: &[&Event], values: &Scalars) -> Vec<Link> {
    let mut stores: BTreeMap<&str, BTreeSet<u64>> = BTreeMap::new();
    for event in earlier {
        for value in event.changes.iter().flat_map(|change| change.scalars.intersection(values)) {
            stores.entry(value).or_default().insert(event.number);
        }
    }
    let rare = stores.into_values().filter(|events| events.len() <= MAX_STORES_OF_RARE_VALUE);
    rare.flatten().map(|event| Link::to(event, SAME_DATA)).collect()
}

/// The operations that got no result, the oldest first.
fn waiting_operations(trace: &Trace) -> Vec<OperationId> {
    let answered: BTreeSet<_> = trace.events.iter().flat_map(|event| &event.answers).collect();
    let mut listed = BTreeSet::new();
    let mut waiting = vec![];
    for operation in trace.events.iter().filter_map(Event::request) {
        if !answered.contains(&operation) && listed.insert(operation) {
            waiting.push(operation);
        }
    }
    waiting
}

/// The first and the last attempt of a request at each node, and the messages that follow from them, up to where they end.
///
/// c1 asks n2, which redirects it to n1. n1 keeps the request and forwards it to n3, which ignores it. The attempt at n1 is nearest,
/// then come its message to n3 and the attempt at n2. An attempt at a node that is down is the most distant.
fn way_of_waiting_operation(trace: &Trace, operation: OperationId) -> Vec<Link> {
    let mut links = vec![];
    let mut attempts_by_outcome: BTreeMap<_, Vec<&Event>> = BTreeMap::new();
    for event in &trace.events {
        if event.input == Input::GiveUp(operation) {
            links.push(Link::to(event.number, SAME_DATA));
        } else if event.request() == Some(operation) {
            attempts_by_outcome.entry((event.node, event.is_accepted())).or_default().push(event);
        }
    }
    for attempts in attempts_by_outcome.into_values() {
        let first = attempts[0];
        let last = attempts[attempts.len() - 1];
        let length = if first.is_accepted() {
            0
        } else if first.is_handled {
            DIRECT
        } else {
            OTHER_DATA
        };
        let mut reached = BTreeSet::from([first.number, last.number]);
        for hop in 0..MAX_HOPS {
            // The end of the way says most, so a long way does not become ever more distant.
            let extra = hop.min(SAME_DATA);
            links.extend(reached.iter().map(|event| Link::to(*event, length + extra)));
            reached = reached.iter().flat_map(|event| trace.event(*event).arrivals()).collect();
        }
    }
    links
}

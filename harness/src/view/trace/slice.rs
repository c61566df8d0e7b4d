//! Follows the data from a failure to the events behind it (Korel and Laski 1988, *dynamic
//! slicing*).
//!
//! A trace shows what a handler wrote, but not what it read. So each link is a guess, and a weaker
//! guess is a longer link. The distance of an event is its shortest path from the failure, and a
//! story of a long run prefers the nearest events. For a read that wrongly returns 7:
//!
//! ```text
//! event                               link                                  distance
//! 40   n2 answers the read with 7     the failure cites it                  0
//! 30   n2 changes its `deadline`      from 40: another field of the node    4
//! 12   n2 receives 7, and stores it   from 40: the same, rare value         2
//! 10   n1 sends 7                     from 12: the sender of its message    2 + 1
//! ```
//!
//! Paths also begin at the nodes' last states, at faults and at requests, each with a length.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::plan::ActionKind;
use orrery_sim::{NodeId, OperationId};

use super::changes::{Change, Scalars, words};
use super::event::{Event, Input};
use super::replay::Trace;
use crate::run::verdict::finding::Finding;
use crate::run::verdict::report::Failure;

/// The event sent the message, made the request, or wrote what a crash lost.
const DIRECT: u32 = 1;
/// It last changed a field that is involved, or stored a value that is.
const SAME_DATA: u32 = 2;
/// It last changed another field of the node, or received a message of this event.
const OTHER_DATA: u32 = 4;
/// It is the node's last input of its kind. It may have changed hidden state, or failed to change anything.
const LAST_INPUT: u32 = 5;

/// A value identifies data if a node stored it in at most so many events.
const RARE: usize = 5;
/// So many of the last additions to a collection are linked.
const ADDITIONS: usize = 3;
/// The links of so many events are followed.
const FOLLOWED: usize = 300;
/// So many waiting operations are followed, each over at most `HOPS` messages.
const WAITING: usize = 2;
const HOPS: u32 = 8;
/// So many of the last events that printed something are near the failure.
const PRINTING: usize = 4;
/// So many of the first faults after the cited data has reached a node are shown: a crash, and its restart.
const FIRST_FAULTS: usize = 2;
/// A shorter word of a request may stand in any message.
const VALUE_LENGTH: usize = 3;

/// Events, each with the length of the link to it.
type Links = Vec<(u64, u32)>;

/// The events that are linked to a failure.
pub(super) struct Slice {
    /// The events that show the failure.
    pub evidence: BTreeSet<u64>,
    /// The way of a request that got no result. These events matter although they change nothing.
    pub unanswered: BTreeSet<u64>,
    pub distances: BTreeMap<u64, u32>,
    /// The nodes, fields and values that the failure names.
    pub named: Scalars,
    /// The operations on other keys than those of the evidence.
    pub on_other_keys: BTreeSet<OperationId>,
}

impl Slice {
    pub(super) fn of(trace: &Trace, failure: Option<&Failure>, evidence: BTreeSet<u64>) -> Self {
        let mut waiting = waiting(trace);
        if !failure.is_some_and(Failure::is_goal) {
            waiting.retain(|id| evidence.iter().any(|it| trace.event(*it).request() == Some(*id)));
        }
        let mut starts: Links =
            waiting.into_iter().take(WAITING).flat_map(|it| forwards(trace, it)).collect();
        let unanswered = starts.iter().map(|(event, _)| *event).collect();
        starts.extend(evidence.iter().map(|event| (*event, 0)));
        let named = failure.map(named).unwrap_or_default();
        starts.extend(final_states(trace, &named));
        let printing = trace.events.iter().rev().filter(|event| event.has_printed);
        starts.extend(printing.take(PRINTING).map(|event| (event.number, DIRECT)));

        for event in &trace.events {
            let is_new_request = matches!(event.input, Input::Request { attempt: 1, .. });
            if event.is_fault() {
                starts.push((event.number, SAME_DATA));
            } else if is_new_request || event.is_overtaken || event.duplicate_of.is_some() {
                starts.push((event.number, OTHER_DATA));
            }
        }
        let on_other_keys = on_other_keys(trace, &evidence);
        Self { evidence, unanswered, distances: distances(trace, starts), named, on_other_keys }
    }

    /// Those of the `faults` that have touched the data of the cited events.
    pub(super) fn touching(&self, trace: &Trace, faults: &[&Event]) -> BTreeSet<u64> {
        let mut carriers = self.evidence.clone();
        for event in of_cited_operations(trace, &self.evidence) {
            carriers.insert(event.number);
            carriers.extend(with_value_of(trace, event).map(|it| it.number));
        }
        // A fault of the network has no node, and concerns the data from the start.
        let mut reached: BTreeMap<_, _> =
            carriers.first().map(|it| (None, *it)).into_iter().collect();
        for number in &carriers {
            reached.entry(trace.event(*number).node).or_insert(*number);
        }
        let mut touching: Vec<&Event> = vec![];
        for (node, since) in reached {
            let own = faults.iter().copied().filter(|fault| fault.node == node);
            if node.is_none() {
                touching.extend(own.clone().rfind(|fault| fault.number < since));
            }
            let later = own.filter(|fault| fault.number >= since);
            touching.extend(later.clone().take(FIRST_FAULTS));
            // The data may survive some faults, and go with a later one.
            let destroys = |fault: &&Event| {
                carriers.contains(&fault.number)
                    || fault.input == Input::Fault(Some(ActionKind::Wipe))
                    || fault.losses.iter().any(|(writer, _)| carriers.contains(writer))
            };
            touching.extend(later.clone().filter(destroys).take(FIRST_FAULTS));
            touching.extend(
                later.clone().find(|it| it.is_crash() && !it.is_handled && !it.is_announced),
            );
        }
        touching.iter().map(|fault| fault.number).collect()
    }
}

/// The requests and the responses of the operations that the evidence is about.
pub(super) fn of_cited_operations<'a>(
    trace: &'a Trace,
    evidence: &BTreeSet<u64>,
) -> Vec<&'a Event> {
    let cited: BTreeSet<_> = evidence.iter().flat_map(|it| trace.event(*it).operations()).collect();
    trace.events.iter().filter(|event| event.operations().any(|it| cited.contains(&it))).collect()
}

/// The later events that send, receive or change a value which `origin` is the first to have.
pub(super) fn with_value_of<'a>(
    trace: &'a Trace,
    origin: &Event,
) -> impl Iterator<Item = &'a Event> {
    let mut values = origin.scalars.clone();
    values.retain(|value| value.len() >= VALUE_LENGTH && value.contains(char::is_numeric));
    for earlier in &trace.events[..origin.number as usize - 1] {
        values.retain(|value| !earlier.scalars.contains(value));
    }
    trace.after(origin.number).iter().filter(move |event| !event.scalars.is_disjoint(&values))
}

fn on_other_keys(trace: &Trace, evidence: &BTreeSet<u64>) -> BTreeSet<OperationId> {
    let requests = trace.events.iter().filter_map(|it| it.request().zip(it.key.as_ref()));
    let mut keys: BTreeMap<OperationId, &String> = requests.collect();
    let answered = evidence.iter().flat_map(|number| &trace.event(*number).answers);
    let wanted: BTreeSet<_> =
        answered.filter_map(|operation| keys.get(operation).copied()).collect();
    keys.retain(|_, key| !wanted.is_empty() && !wanted.contains(key));
    keys.into_keys().collect()
}

/// Dijkstra's algorithm.
fn distances(trace: &Trace, starts: Links) -> BTreeMap<u64, u32> {
    let mut queue: BTreeSet<_> =
        starts.into_iter().map(|(event, length)| (length, event)).collect();
    let mut distances = BTreeMap::new();
    while let Some((distance, number)) = queue.pop_first() {
        if distances.contains_key(&number) {
            continue;
        }
        distances.insert(number, distance);
        if distances.len() <= FOLLOWED {
            let links = links(trace, trace.event(number));
            queue.extend(links.into_iter().map(|(event, length)| (distance + length, event)));
        }
    }
    distances
}

fn named(failure: &Failure) -> Scalars {
    let finding = Finding::from(failure);
    // The lines of a program say nothing about what is wrong.
    let facts = finding.plain_facts().iter().filter(|fact| !fact.is_quotation);
    let texts = facts.map(|fact| &fact.text).chain([&finding.rule]);
    texts.flat_map(|text| words(text)).map(String::from).collect()
}

/// The events behind the last states of the nodes. The nodes, fields and values that the failure names are nearest.
fn final_states(trace: &Trace, named: &Scalars) -> Links {
    let is_named = |change: &Change| change.field.split('.').any(|name| named.contains(name));
    let names_no_node = !trace.nodes().any(|id| named.contains(&id.to_string()));
    let mut links = vec![];
    for id in trace.nodes() {
        let extra = if names_no_node || named.contains(&id.to_string()) { 0 } else { SAME_DATA };
        let writers = writers(trace, id, trace.last() + 1, named, &is_named);
        links.extend(writers.into_iter().map(|(event, length)| (event, length + extra)));
    }
    links
}

fn links(trace: &Trace, event: &Event) -> Links {
    let lost = event.losses.iter().map(|(writer, _)| *writer);
    let direct = [event.sender, event.duplicate_of, event.checkpoint].into_iter().flatten();
    let mut links: Links = direct.chain(lost).map(|event| (event, DIRECT)).collect();
    if matches!(event.input, Input::Timer | Input::Sync) {
        links.extend(event.cause.map(|cause| (cause, SAME_DATA)));
    }
    links.extend(event.arrivals().map(|arrival| (arrival, OTHER_DATA)));

    let Some(id) = event.node else { return links };
    for operation in &event.answers {
        let mut earlier = trace.handled_before(id, event.number);
        let request = earlier.find(|earlier| earlier.request() == Some(*operation));
        links.extend(request.map(|request| (request.number, DIRECT)));
    }
    // The handler of the last event may have panicked.
    if event.is_handled || event.number == trace.last() {
        let is_changed = |change: &Change| event.changes.iter().any(|own| own.overlaps(change));
        links.extend(writers(trace, id, event.number, &event.scalars, &is_changed));
    }
    links
}

/// The events that made the state of a node before the event `end`.
fn writers(
    trace: &Trace,
    id: NodeId,
    end: u64,
    scalars: &Scalars,
    is_involved: &dyn Fn(&Change) -> bool,
) -> Links {
    let mut links = vec![];
    let mut paths = BTreeSet::new();
    let mut additions = BTreeMap::new();
    let mut inputs = BTreeSet::new();
    let mut stores: BTreeMap<&str, BTreeSet<u64>> = BTreeMap::new();
    for earlier in trace.handled_before(id, end) {
        for change in &earlier.changes {
            let path = change.path.as_str();
            if !paths.contains(path) {
                let is_involved = is_involved(change);
                links.push((earlier.number, if is_involved { SAME_DATA } else { OTHER_DATA }));

                // A collection consists of all that was added to it, so one addition does not hide those before it.
                let count = additions.entry(path).or_insert(0);
                *count += 1;
                if !is_involved || !change.is_addition() || *count == ADDITIONS {
                    paths.insert(path);
                }
            }
            for scalar in change.scalars.intersection(scalars) {
                stores.entry(scalar).or_default().insert(earlier.number);
            }
        }
        // The role, the epoch and the journal are state too, even if the node shows no field for them.
        let others = [
            ("(role)", earlier.has_new_role),
            ("(epoch)", earlier.epochs.is_some()),
            ("(journal)", !earlier.writes.is_empty()),
        ];
        for (path, is_changed) in others {
            if is_changed && paths.insert(path) {
                links.push((earlier.number, OTHER_DATA));
            }
        }
        // A checkpoint, or the snapshot that brings one, replaces all fields at once.
        if earlier.has_checkpoint() && paths.insert("(checkpoint)") {
            links.push((earlier.number, SAME_DATA));
        }
        if inputs.insert((earlier.kind, earlier.peer())) {
            links.push((earlier.number, LAST_INPUT));
        }
    }
    let rare = stores.into_values().filter(|events| events.len() <= RARE);
    links.extend(rare.flatten().map(|event| (event, SAME_DATA)));
    links
}

/// The operations that got no result.
fn waiting(trace: &Trace) -> Vec<OperationId> {
    let mut done: BTreeSet<_> = trace.events.iter().flat_map(|it| &it.answers).copied().collect();
    let asked = trace.events.iter().filter_map(Event::request);
    asked.filter(|operation| done.insert(*operation)).collect()
}

/// The first and last arrival of a request at each node, and the messages that follow from them, up to where they end.
fn forwards(trace: &Trace, operation: OperationId) -> Links {
    let mut links = vec![];
    let mut attempts: BTreeMap<_, Vec<u64>> = BTreeMap::new();
    for event in &trace.events {
        if event.input == Input::GiveUp(operation) {
            links.push((event.number, SAME_DATA));
        } else if event.request() == Some(operation) {
            let is_kept = event.is_handled && !event.has_redirected;
            attempts.entry((event.node, is_kept)).or_default().push(event.number);
        }
    }
    for ((_, is_kept), attempts) in attempts {
        let start = if is_kept {
            0
        } else if trace.event(attempts[0]).is_handled {
            DIRECT
        } else {
            OTHER_DATA
        };
        let mut front = BTreeSet::from([attempts[0], attempts[attempts.len() - 1]]);
        for hop in 0..HOPS {
            links.extend(front.iter().map(|event| (*event, start + hop.min(SAME_DATA))));
            front = front.iter().flat_map(|event| trace.event(*event).arrivals()).collect();
        }
    }
    links
}

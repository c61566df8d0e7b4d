//! Finds the *cited data* of a failure, and the faults that have touched it.
//!
//! The cited data are the operations that the failure's events begin or end, and the values that these operations bring. A *carrier*
//! is an event that has some of it. If a read misses the write `put "c1.7"`, each event with `"c1.7"` is a carrier, and the crash that
//! comes next at its node has touched the data. A crash of that node before the write has not.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::plan::ActionKind;

use super::event::{Event, Input};
use super::replay::Trace;

/// This many of the first faults after the data has reached a node count: a crash, and its restart.
const MAX_FIRST_FAULTS: usize = 2;
/// A shorter word of a request may stand in any message.
const MIN_VALUE_LENGTH: usize = 3;

/// The requests and the responses of the operations that the events of `evidence` begin or end.
pub(super) fn events_of_operations<'a>(
    trace: &'a Trace,
    evidence: &BTreeSet<u64>,
) -> Vec<&'a Event> {
    let cited: BTreeSet<_> =
        evidence.iter().flat_map(|number| trace.event(*number).operations()).collect();
    let is_cited = |event: &&Event| event.operations().any(|operation| cited.contains(&operation));
    trace.events.iter().filter(is_cited).collect()
}

/// Those of the `faults` that have touched the cited data.
pub(super) fn touching_faults(
    trace: &Trace,
    evidence: &BTreeSet<u64>,
    faults: &[&Event],
) -> BTreeSet<u64> {
    let carriers = carriers(trace, evidence);
    // The first carrier of each node. A fault of the network has no node, and concerns the data from its first carrier on.
    let mut first_carriers = BTreeMap::new();
    for number in &carriers {
        first_carriers.entry(None).or_insert(*number);
        first_carriers.entry(trace.event(*number).node).or_insert(*number);
    }
    let mut touching: Vec<&Event> = vec![];
    for (node, first_carrier) in first_carriers {
        let of_node = faults.iter().copied().filter(|fault| fault.node == node);
        if node.is_none() {
            // This fault has made the network that the data meets.
            touching.extend(of_node.clone().rfind(|fault| fault.number < first_carrier));
        }
        let mut later = of_node.filter(|fault| fault.number >= first_carrier);
        touching.extend(later.clone().take(MAX_FIRST_FAULTS));
        // The data may survive some faults, and go with a later one.
        let destroying = later.clone().filter(|fault| can_destroy(fault, &carriers));
        touching.extend(destroying.take(MAX_FIRST_FAULTS));
        touching.extend(later.find(|fault| is_power_failure(fault)));
    }
    touching.iter().map(|fault| fault.number).collect()
}

/// The evidence, the events of its operations, and the events with their values.
fn carriers(trace: &Trace, evidence: &BTreeSet<u64>) -> BTreeSet<u64> {
    let mut carriers = evidence.clone();
    for event in events_of_operations(trace, evidence) {
        carriers.insert(event.number);
        carriers.extend(later_events_with_value_of(trace, event));
    }
    carriers
}

/// The later events that send, receive or change a value which `origin` is the first to have.
fn later_events_with_value_of(trace: &Trace, origin: &Event) -> Vec<u64> {
    let mut values = origin.scalars.clone();
    values.retain(|value| value.len() >= MIN_VALUE_LENGTH && value.contains(char::is_numeric));
    for earlier in trace.before(origin.number) {
        values.retain(|value| !earlier.scalars.contains(value));
    }
    let later = trace.after(origin.number).iter();
    later.filter(|event| !event.scalars.is_disjoint(&values)).map(|event| event.number).collect()
}

/// Whether the fault changes the data itself, empties a disk, or loses what a carrier has written.
fn can_destroy(fault: &Event, carriers: &BTreeSet<u64>) -> bool {
    carriers.contains(&fault.number)
        || fault.input == Input::Fault(Some(ActionKind::Wipe))
        || fault.losses.iter().any(|(writer, _)| carriers.contains(writer))
}

/// Whether a whole machine goes down. That also takes what earlier kills of its processes have left in its cache.
const fn is_power_failure(fault: &Event) -> bool {
    fault.is_crash() && !fault.is_handled && !fault.is_announced
}

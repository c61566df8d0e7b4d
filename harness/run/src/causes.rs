//! Finds the earlier events that can have led to an event (Lamport 1978, *happened before*).

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use orrery_sim::NodeId;
use orrery_sim::step::{Arrival, Event};

use crate::runner::Runner;

/// The two ways in which an event depends on earlier ones.
#[derive(Clone, Copy, Debug)]
pub struct Influence {
    /// The event at which its message was sent, its timer armed, or its sync requested.
    pub cause: Option<u64>,
    /// The node that takes part in it. A message that was not delivered did not influence its receiver.
    pub node: Option<NodeId>,
}

impl Influence {
    /// That of the run's last event.
    pub fn of_last(runner: &Runner) -> Self {
        let step = runner.world().last();
        let is_undelivered =
            matches!(step.event, Event::Arrive { arrival, .. } if arrival != Arrival::Handled);
        let node = if is_undelivered && !runner.has_panicked() { None } else { step.event.node() };
        Self { cause: step.cause, node }
    }
}

/// Those of `events` that can have influenced the last one, including that event itself.
///
/// What a node knew before a crash counts, because its disk may have kept it.
pub fn happened_before(
    events: RangeInclusive<u64>,
    influence_of: &dyn Fn(u64) -> Option<Influence>,
) -> BTreeSet<u64> {
    let mut direct_causes = BTreeSet::from([*events.end()]);
    let mut nodes = BTreeSet::new();
    let mut found = BTreeSet::new();
    // Going backwards: an event counts if it caused one of those found so far, or happened earlier on the same node.
    for number in events.rev() {
        let Some(Influence { cause, node }) = influence_of(number) else { continue };
        let is_direct_cause = direct_causes.remove(&number);
        if is_direct_cause || node.is_some_and(|node| nodes.contains(&node)) {
            found.insert(number);
            nodes.extend(node);
            direct_causes.extend(cause);
        }
    }
    found
}

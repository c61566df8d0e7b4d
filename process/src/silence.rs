//! Finds a program that hangs in real time. It may ignore a request, so silence violates no rule. But a run in which a node
//! has stopped working must not pass.

use orrery_run::protocol::host::Observed;
use orrery_sim::World;
use orrery_sim::client::HistoryKind;
use orrery_sim::erased::AnyNode;
use orrery_sim::step::{Arrival, Event};

/// Keeps [`Observed::unanswered`] up to date. In real time, each output of a program is a timer.
pub(crate) fn observe(world: &World<AnyNode>, observed: &mut Observed) {
    let step = world.last();
    match step.event {
        Event::Ask { operation, node, arrival: Arrival::Handled, .. } => {
            observed.unanswered.entry(node).or_insert((operation, step.time));
        }
        Event::Timer { node, .. } => _ = observed.unanswered.remove(&node),
        _ if observed.last_fault == step.time => observed.unanswered.clear(),
        _ => {}
    }
}

/// Describes a node that has written nothing since a request that its client has given up.
pub(crate) fn of_a_node(world: &World<AnyNode>, observed: &Observed) -> Option<String> {
    let given_up = world.history().iter().filter(|entry| matches!(entry.what, HistoryKind::Info));
    let mut given_up = given_up.filter_map(|entry| {
        observed.unanswered.iter().find(|(_, (operation, _))| *operation == entry.operation)
    });
    given_up.next().map(|(node, (operation, time))| {
        format!(
            "{node} has written nothing since it got the request {operation} at {time}: \
             expected a reply or an error, with standard output flushed"
        )
    })
}

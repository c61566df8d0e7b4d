//! More clients with longer pauses. An idle client keeps its old opinion about the servers, so a server that is out of
//! date still gets requests.

use orrery_run::spec::Case;

use orrery_sim::Law;

/// A crowd has at most this many times the clients of the scenario.
const FACTOR: u32 = 8;
/// A crowd has at most this many clients for each key. With more, checking the history takes longer than the run.
const PER_KEY: u32 = 6;

/// Spreads the same rate of operations over more clients, if the swarm may vary the workload.
pub(super) fn gather(case: &mut Case) {
    let clients = &mut case.clients;
    if case.swarm.as_ref().is_some_and(|swarm| swarm.workload)
        && let (Law::Exponential(mean), Some(workload)) = (&clients.think, &clients.workload)
        && let Some(room) = workload.keys.saturating_mul(PER_KEY).checked_div(clients.count)
        && let factor = room.clamp(1, FACTOR)
        && let Some(longer) = mean.checked_mul_ratio(factor.into(), 1)
    {
        (clients.count, clients.think) = (clients.count * factor, Law::Exponential(longer));
    }
}

//! What the bases of replicated logs share.

use orrery_sim::base::Wait;
use orrery_sim::predicate::LEADER;
use orrery_sim::{Node, SimTime, WorldRef};

/// A step of an election.
pub(crate) enum Election {
    Begun(SimTime),
    Won,
}

/// If no node leads, all have waited since the first election after the last one that was won.
pub(crate) fn waits_for_leader<N: Node>(
    world: WorldRef<'_, N>,
    elections: impl Iterator<Item = Election>,
) -> Vec<Wait> {
    if world.up().any(|(_, node)| node.role() == LEADER) {
        return vec![];
    }
    let since = elections.fold(None, |since, election| match election {
        Election::Begun(time) => since.or(Some(time)),
        Election::Won => None,
    });
    let Some(since) = since else { return vec![] };
    world.up().map(|(id, _)| Wait::new(id, "a leader", since)).collect()
}

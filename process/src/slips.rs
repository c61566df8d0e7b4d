//! Finds the usual slips of a first solution in a run.

use orrery_harness::Runner;
use orrery_sim::step::Outcome;
use orrery_sim::{Duration, Node};

/// Takes the run to its end, and describes its slips. A missing role or epoch is one only if the run `needs_roles`.
pub(crate) fn of(runner: &mut Runner, length: Duration, needs_roles: bool) -> Vec<String> {
    let (mut timer_slip, mut has_role, mut has_leader, mut has_epoch) = (None, false, false, false);
    while runner.step() {
        let (world, step) = (runner.world(), runner.world().last());
        let Some((id, node)) = step.handled_by.and_then(|id| Some((id, world.node(id)?))) else {
            continue;
        };
        has_role |= !["", "services"].contains(&node.role());
        has_leader |= node.role() == "leader";
        has_epoch |= 0 < node.epoch();
        for outcome in &step.outcomes {
            let Outcome::TimerSet { timer, due: Some(due) } = outcome else { continue };
            let delay = due.since(step.time);
            if length < delay && timer_slip.is_none() {
                timer_slip = Some(format!(
                    "{id} set the timer `{timer:?}` to fire after {delay}, but the whole test takes {length}: check the unit, which is seconds in Python"
                ));
            }
        }
    }
    let role_slip = match (has_role, has_leader && !has_epoch) {
        (false, _) => Some("no node ever reported a `role`: set that field of the library's node"),
        (_, true) => Some("no node ever reported an `epoch` above 0: set that field to the term"),
        _ => None,
    };
    // A node that runs alone, such as a view service, has no role among others.
    let needs_roles = needs_roles && 1 < runner.world().node_count();
    timer_slip.into_iter().chain(role_slip.filter(|_| needs_roles).map(String::from)).collect()
}

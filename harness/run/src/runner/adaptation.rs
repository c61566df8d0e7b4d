//! Makes the pilot runs of an [adaptive swarm](crate::faults::adaptive), and scales a run's times to what they show.

use std::sync::Arc;

use orrery_sim::Duration;
use orrery_sim::ledger::Family;

use crate::faults::adaptive::scales::{self, Scales};
use crate::faults::adaptive::{Adaptation, Limits, LongTimeout};
use crate::protocol::definition::Definition;
use crate::protocol::pilot::Pilot;
use crate::spec::case::Case;
use crate::spec::settings::Stated;

/// A pilot is repeated so often at a longer scale, in which the nodes may get further and set longer timers.
const FURTHER_PILOTS: usize = 2;

/// The case at the time scale that its seed draws. A case that is not adaptive stays as it is.
pub fn adapted(
    definition: &dyn Definition,
    case: &Case,
    limits: Limits,
) -> (Case, Option<Adaptation>) {
    let mut fixed = case.clone();
    let Some(stated) = fixed.take_adaptation() else { return (fixed, None) };
    let Some(pilot) = pilot_at_own_scale(definition, &fixed, stated) else { return (fixed, None) };
    let scales = Scales::new(definition, &fixed, stated, &pilot);
    let outage = if limits == Limits::OfOwnScale { scales.shortest() } else { scales.draw() };
    let mut scaled = scales.case_with(outage);
    let mut time_after_goals = scales.time_after_goals(outage);
    if limits == Limits::Stated
        && let Some(limit) = scales.keep_stated_limits(&mut scaled)
    {
        time_after_goals = time_after_goals.map(|time| time.min(limit));
    }
    (scaled, Some(Adaptation { pilot, stated, time_after_goals }))
}

/// The longest timeout of the nodes, if the swarm of `case` cannot outlast it.
pub fn long_timeout(definition: &dyn Definition, case: &Case) -> Option<LongTimeout> {
    let definition = &*definition.with(&case.parameters).ok()?;
    let mut fixed = case.clone();
    let stated = fixed.take_adaptation();
    let swarm = fixed.swarm.as_ref()?;
    let families = definition.fault_model(case.nodes).families;
    let occurs = |family| swarm.count(family) > 0 && families.contains(&family);
    if ![Family::Pause, Family::Partition, Family::Clog].into_iter().any(occurs) {
        return None;
    }
    let stated = stated.unwrap_or(Stated { outage: true, length: true, ..Stated::default() });
    let pilot = pilot_at_own_scale(definition, &fixed, stated)?;
    let outage = Scales::new(definition, &fixed, stated, &pilot).longest();
    let timeout = pilot.timeouts().last().filter(|timeout| timeout.length > outage)?;
    Some(LongTimeout {
        timeout: timeout.length,
        is_timer: timeout.is_timer,
        outage,
        suitable: scales::outage_for(timeout.length),
    })
}

/// The patience with which a client outwaits the longest timeout of the nodes. `None` if the clients of `case` have that already, or
/// if their patience is stated.
pub fn sufficient_patience(definition: &dyn Definition, case: &Case) -> Option<Duration> {
    let mut fixed = case.clone();
    let stated = fixed.take_adaptation().filter(|stated| !stated.timeouts)?;
    let pilot = pilot_at_own_scale(definition, &fixed, stated)?;
    let longest = pilot.timeouts().last()?.length;
    // Nodes with a daily timer would send millions of heartbeats meanwhile. The calm of a pilot has a few thousand events.
    let patience = (longest * 2).min(pilot.calm * 4);
    (patience > case.clients.patience).then_some(patience)
}

/// A pilot run that is long enough for the timeouts that it sees.
fn pilot_at_own_scale(
    definition: &dyn Definition,
    case: &Case,
    stated: Stated,
) -> Option<Arc<Pilot>> {
    let mut pilot = Pilot::of(definition, case)?;
    let mut outage = case.swarm.as_ref()?.outage;
    for _ in 0..FURTHER_PILOTS {
        let scales = Scales::new(definition, case, stated, &pilot);
        if stated.length || scales.main().as_nanos() / 2 <= outage.as_nanos() {
            break;
        }
        outage = scales.main();
        pilot = Pilot::of(definition, &scales.case_with(outage))?;
    }
    Some(pilot)
}

//! Adaptive swarms: random faults that follow the nodes' timeouts, and meet their requests.
//!
//! An outage of 500 ms tests nothing of a lease of 15 s. So a pilot run first observes the nodes. Each seed then draws a
//! time scale that suits their timeouts, and the swarm aims [some faults](super::swarm) at the requests that the pilot
//! has seen. For that lease, with a heartbeat each second:
//!
//! | longest outage | faults occur for | rough share of the runs |
//! |---|---|---|
//! | 500 ms, as without adaptation | 5 s | a fifth |
//! | 3 s, which outlasts the heartbeat | 16 s | a quarter |
//! | 12 s | 1 min | a tenth |
//! | 50 s, which outlasts the lease | 4 min | a third |
//! | 200 s and more, for timeouts that no timer shows | 17 min and more | the rest |
//!
//! A stated time limit of a goal does not grow: `runner/repetition.rs` says how it is checked.
//!
//! The pilot has no seed of its own, so a run is still a function of its case.

pub(crate) mod pilot;
mod scales;

use std::sync::Arc;

use orrery_sim::Duration;
use orrery_sim::ledger::Family;

use crate::run::protocol::definition::Definition;
use crate::run::spec::RunSpec;
use pilot::Pilot;
use scales::Scales;

/// A pilot is repeated so often at a longer scale, in which the nodes may get further and set longer timers.
const FURTHER_PILOTS: usize = 2;

/// The settings that a test or scenario states. An adaptive swarm leaves these as they are.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "each is a setting of its own")]
pub struct Stated {
    /// The length of outages.
    pub outage: bool,
    /// The length of the run, or any time in it.
    pub length: bool,
    /// The delay of messages.
    pub delay: bool,
    /// The clients' pauses.
    pub think: bool,
    /// The clients' timeouts.
    pub timeouts: bool,
    /// Whether Orrery has chosen the time limits of the goals, as for a scenario that takes them from a base. Only such
    /// limits grow with the outages.
    pub leaves_limits: bool,
}

/// The time limits that the goals of an adaptive run get.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Limits {
    /// They grow with the outages, as the clients' pauses do. Such a run cannot show that a stated limit holds, unless its
    /// goals are reached within that.
    Grown,
    /// The goals that follow the faults have their stated limits, and the clients are quick enough for those.
    Stated,
    /// The faults keep the length that they have without adaptation, so all limits are as stated.
    OfOwnScale,
}

/// A timeout of the nodes that no pause or partition of a swarm can outlast.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LongTimeout {
    /// Its length.
    pub timeout: Duration,
    /// Whether a node has set a timer of this length. Otherwise it has acted after so long without messages.
    pub is_timer: bool,
    /// The longest pause or partition.
    pub outage: Duration,
    /// The longest outage that would suit it.
    pub suitable: Duration,
}

/// What the swarm and the runner must know of an adaptive run.
pub(crate) struct Adaptation {
    pub pilot: Arc<Pilot>,
    /// The run ends so long after its faults have ended and its goals are reached, if no check needs the rest of its time.
    pub time_after_goals: Option<Duration>,
}

impl Adaptation {
    /// Whether the longest timeout of the nodes is no timer of its own, but passes in many ticks.
    pub(crate) fn counts_ticks(&self) -> bool {
        self.pilot.timeouts().last().is_some_and(|timeout| !timeout.is_timer)
    }
}

/// The case at the time scale that its seed draws. A case that is not adaptive stays as it is.
pub(crate) fn adapted(
    definition: &dyn Definition,
    spec: &RunSpec,
    limits: Limits,
) -> (RunSpec, Option<Adaptation>) {
    let mut fixed = spec.clone();
    let Some(stated) = fixed.adaptation.take() else { return (fixed, None) };
    let Some(pilot) = pilot_at_own_scale(definition, &fixed, stated) else { return (fixed, None) };
    let scales = Scales::new(definition, &fixed, stated, &pilot);
    let outage = if limits == Limits::OfOwnScale { scales.shortest() } else { scales.draw() };
    let mut scaled = scales.spec_with(outage);
    let mut time_after_goals = scales.time_after_goals(outage);
    if limits == Limits::Stated
        && let Some(limit) = scales.keep_stated_limits(&mut scaled)
    {
        time_after_goals = time_after_goals.map(|time| time.min(limit));
    }
    (scaled, Some(Adaptation { pilot, time_after_goals }))
}

/// The longest timeout of the nodes, if the swarm of `spec` cannot outlast it.
pub(crate) fn timeout_beyond_swarm(
    definition: &dyn Definition,
    spec: &RunSpec,
) -> Option<LongTimeout> {
    let definition = &*definition.with(&spec.parameters).ok()?;
    let mut fixed = spec.clone();
    let stated = fixed.adaptation.take();
    let swarm = fixed.swarm.as_ref()?;
    let families = definition.fault_model(spec.nodes).families;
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

/// A pilot run that is long enough for the timeouts that it sees.
fn pilot_at_own_scale(
    definition: &dyn Definition,
    spec: &RunSpec,
    stated: Stated,
) -> Option<Arc<Pilot>> {
    let mut pilot = Pilot::of(definition, spec)?;
    let mut outage = spec.swarm.as_ref()?.outage;
    for _ in 0..FURTHER_PILOTS {
        let scales = Scales::new(definition, spec, stated, &pilot);
        if stated.length || scales.main().as_nanos() / 2 <= outage.as_nanos() {
            break;
        }
        outage = scales.main();
        pilot = Pilot::of(definition, &scales.spec_with(outage))?;
    }
    Some(pilot)
}

//! The bounds of a run's random faults. `faults/swarm` draws them.

use std::collections::BTreeMap;

use serde_json::Value as Json;

use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Item, Trigger};
use orrery_sim::{Bandwidth, Duration, Predicate, Probability, SimTime};

use crate::spec::settings::Stated;

/// Describes random faults, which are drawn from the seed. Each family is off in half of the runs, so that faults that
/// mask others do not always do so. Magnitude, time and scope are drawn within the bounds below.
#[derive(Clone, Debug, PartialEq)]
pub struct Swarm {
    /// When faults begin.
    pub from: SimTime,
    /// When they end. Everything is then healed, restarted, resumed and released, and the item named [`Swarm::QUIET`]
    /// happens.
    pub until: SimTime,
    /// The shortest duration of a fault, so that none is too short to matter.
    pub outage_at_least: Duration,
    /// The longest duration of a fault.
    pub outage: Duration,
    /// For each family whose faults are counted, their largest number.
    pub counts: BTreeMap<Family, u32>,
    /// For each family in [`Swarm::SHARED`], the largest share of messages or crashes that it affects.
    pub shares: BTreeMap<Family, Probability>,
    /// The largest mean time that a slow node needs for one event.
    pub service: Duration,
    /// The largest mean of the additional delay of messages; zero for none.
    pub delay: Duration,
    /// The smallest bandwidth of a narrow link, which may have up to sixteen times as much. Absent if no links are
    /// narrow.
    pub bandwidth: Option<Bandwidth>,
    /// The largest number of swizzles. In a swizzle, the links of some nodes are clogged one by one, and unclogged one
    /// by one in another order.
    pub swizzles: u32,
    /// Whether nodes take rare paths more often, at some or all of the protocol's [sites](orrery_sim::buggify::Site).
    pub buggify: bool,
    /// The largest jump of a wall clock, in either direction.
    pub jump: Duration,
    /// The largest drift of a clock in either direction, in parts per billion.
    pub drift_ppb: u64,
    /// Whether the clients' mix of operations and their timeouts are also drawn. Some runs then lack some kinds of
    /// operation.
    pub workload: bool,
    /// The smallest number of nodes. The number is drawn between this and the case's own. Always the case's own if
    /// absent.
    pub nodes_at_least: Option<u32>,
    /// Present if the swarm adapts to the nodes' timers: the settings that must stay.
    pub adaptation: Option<Stated>,
    /// Present if the case already has all that this swarm draws, as the case of a recording does. Nothing is drawn then.
    pub drawn: Option<DrawnSwarm>,
}

/// What a swarm has decided, apart from the fields of its case.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DrawnSwarm {
    /// The run ends so long after its faults have ended and its goals are reached.
    pub time_after_goals: Option<Duration>,
}

impl Swarm {
    /// The name of the item that ends the faults. Goals can use it as their start.
    pub const QUIET: &'static str = "quiet";

    /// The families of which a swarm usually draws some faults. Each fault begins at some time and, except
    /// for jumps and damage, ends at another. [`Drawn`](orrery_sim::ledger::Drawn) covers all families.
    pub const COUNTED: [Family; 14] = [
        Family::Crash,
        Family::Pause,
        Family::Partition,
        Family::Amnesia,
        Family::Slow,
        Family::Byzantine,
        Family::Clog,
        Family::ClockJump,
        Family::LyingSync,
        Family::Rot,
        Family::Misdirection,
        Family::DiskStall,
        Family::DiskFull,
        Family::DiskError,
    ];

    /// Families that affect a share of the messages, or of the crashes.
    pub const SHARED: [Family; 6] = [
        Family::Loss,
        Family::Duplication,
        Family::Burst,
        Family::Corruption,
        Family::TornWrite,
        Family::ReorderedWrites,
    ];

    /// A swarm with no faults between these times.
    pub fn new(from: SimTime, until: SimTime) -> Self {
        Self {
            from,
            until,
            outage_at_least: Duration::ZERO,
            outage: Duration::from_secs(1),
            counts: BTreeMap::new(),
            shares: BTreeMap::new(),
            service: Duration::from_millis(5),
            delay: Duration::ZERO,
            bandwidth: None,
            swizzles: 0,
            buggify: false,
            jump: Duration::from_secs(10),
            drift_ppb: 0,
            workload: false,
            nodes_at_least: None,
            adaptation: None,
            drawn: None,
        }
    }

    /// The largest number of faults of a family that begin at a drawn time. [Aimed](Self::aimed) faults have no such time.
    #[doc(hidden)]
    pub fn count(&self, family: Family) -> u32 {
        if family == Family::Moment {
            return 0;
        }
        self.counts.get(&family).copied().unwrap_or(0)
    }

    /// The largest number of aimed faults: those that wait for a moment of the protocol instead of a time. They are the faults
    /// of [`Family::Moment`].
    pub fn aimed(&self) -> u32 {
        self.counts.get(&Family::Moment).copied().unwrap_or(0)
    }

    /// The plan item that makes a swarm aim its faults at `moment`, which must have an event. It is a moment without a
    /// name, and the swarm takes it out of the plan. If a plan has no such items, the swarm aims at the moments that
    /// the protocol [names](orrery_sim::Registration::MOMENTS) and at those that it derives.
    pub const fn aim_at(moment: Predicate) -> Item<Json> {
        Item::new(Trigger::When(moment), Action::Moment)
    }
}

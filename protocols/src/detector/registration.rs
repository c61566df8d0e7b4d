//! The registration of the failure detectors.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{Bug, Duration, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef};

use super::message::Message;
use super::process::{Detector, Kind, Law, Note, Process, Timer};
use super::{bugs, invariants, statistics};

/// Situations that a sweep should reach if its faults make them possible.
const PROBES: &[&str] = &[
    // A heartbeat arrived that was not the newest one.
    "old-heartbeat",
    // An interval was too long to be jitter.
    "outage",
    // A process noticed that it had been paused.
    "own-pause",
];

/// The highest threshold. The table of the normal distribution ends slightly above it.
const MAX_THRESHOLD: u32 = 20;

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The detector: a fixed timeout (`heartbeat`), or one estimated from earlier heartbeats (`phi`).
    pub kind: Kind,
    /// Time between two heartbeats of a process.
    pub interval: Duration,
    /// Whether all processes send at the same times. Otherwise each starts at a random offset within an interval.
    pub aligned: bool,
    /// `heartbeat`: a process that is silent for longer is suspected. It must exceed `interval`.
    pub timeout: Duration,
    /// `heartbeat`: a process's timeout grows by this after each wrong suspicion (Chandra & Toueg, figure 10). 0 keeps
    /// it fixed.
    pub growth: Duration,
    /// `phi`: Φ, the level at which a process is suspected, from 1 to 20: if intervals are as assumed, one suspicion in 10^Φ is wrong.
    pub threshold: u32,
    /// `phi`: the assumed distribution of intervals: `normal` (the paper) or `exponential` (Cassandra).
    pub law: Law,
    /// `phi`: WS, the number of intervals in the window; at least 2.
    pub window: u32,
    /// `phi`: the lower bound on the standard deviation of the normal distribution.
    pub least_deviation: Duration,
    /// `phi`: a longer interval counts as an outage and is not added to the window.
    pub outage: Duration,
    /// A process whose own heartbeat is this late was paused. It suspects nobody because of the pause, and ignores the
    /// intervals of that time.
    pub own_pause: Duration,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            kind: Kind::Phi,
            interval: Duration::from_millis(100),
            aligned: false,
            timeout: Duration::from_millis(500),
            growth: Duration::ZERO,
            threshold: 8,
            law: Law::Normal,
            window: 100,
            least_deviation: Duration::from_millis(10),
            outage: Duration::from_secs(1),
            own_pause: Duration::from_millis(100),
        }
    }
}

impl Parameters {
    fn check(&self) -> Result<(), String> {
        if self.interval == Duration::ZERO || self.own_pause == Duration::ZERO {
            return Err(String::from(
                "`interval` and `own_pause` have to be positive, such as `100ms`",
            ));
        }
        if self.timeout <= self.interval {
            return Err(format!(
                "`timeout` is {}: it has to be longer than `interval`, {}, or everybody is always suspected",
                self.timeout, self.interval
            ));
        }
        if !(1..=MAX_THRESHOLD).contains(&self.threshold) {
            return Err(format!("`threshold` is {}: use 1 to {MAX_THRESHOLD}", self.threshold));
        }
        if self.window < 2 {
            return Err(format!("`window` is {}: a deviation needs at least 2", self.window));
        }
        Ok(())
    }
}

impl Registration for Detector {
    type Node = Process;
    type Parameters = Parameters;

    const NAME: &'static str = "detector";
    const SUMMARY: &'static str = "failure detectors by heartbeats: fixed timeouts (Chandra & Toueg 1996) and φ accrual (Hayashibara et al. 2004)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["process"],
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = bugs::BUGS;
    const PROBES: &'static [&'static str] = PROBES;
    const STATISTICS: &'static [Statistic] = statistics::STATISTICS;
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Due Suspicion", "An observer suspects a process exactly when the suspicion is due. This includes the rules No Early Suspicion, Bounded \
            Detection, Heartbeats In Order and Own Pause."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        parameters.check()?;
        Ok(vec![parameters.clone(); nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Process>>> {
        invariants::all(parameters, nodes)
    }

    fn measure(world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Measurements {
        statistics::of(world, notes)
    }

    fn describe_outcome(world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        super::outcome::describe(world, notes)
    }

    /// All faults, as long as the disk keeps what it reported as durable. The detectors promise little, but they
    /// promise it always.
    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        FaultModel {
            families: Family::CRASH_RECOVERY.to_vec(),
            down_at_most: nodes,
            drift_ppb: 100_000_000,
            bears_harsh: false,
        }
    }

    /// A process can only be required to be trusted by all if it is up and reachable.
    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}

//! The registration of the store.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::base::Base;
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Duration, Law, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef,
};

use crate::shared::kit::{count, time};

use super::process::{Note, Process, Sessions, Settings, Timer};
use super::{bugs, invariants, units};

/// Situations that a sweep should reach if its faults make them possible.
const PROBES: &[&str] = &[
    // A read had to wait until its follower had caught up with the token.
    "waits-for-token",
    // A hybrid time came from another node's clock.
    "ahead-of-physical",
];

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The number of followers, from `n2` on. The remaining nodes are clients.
    pub followers: u32,
    /// The mean pause of a client between two operations. Pauses are exponentially distributed.
    pub think: Duration,
    /// How often the primary sends new entries to its followers. This determines their lag.
    pub replicate: Duration,
    /// How long a client waits for a response before it asks again.
    pub retry: Duration,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            followers: 2,
            think: Duration::from_millis(20),
            replicate: Duration::from_millis(50),
            retry: Duration::from_millis(300),
        }
    }
}

const STATISTICS: &[Statistic] = &[
    count("waits", "reads that had to wait for their follower"),
    time("read_time", "mean time from the start of a read to its answer"),
    time(
        "hybrid_lead",
        "l - pt: the most by which a hybrid clock was ahead of its node's wall clock",
    ),
    count("hybrid_count", "c: the highest counter that a hybrid clock reached"),
];

impl Registration for Sessions {
    type Node = Process;
    type Parameters = Parameters;

    const NAME: &'static str = "sessions";
    const SUMMARY: &'static str = "Lamport, vector and hybrid clocks on every message, and tokens by which clients read their own writes at followers that lag";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["primary", "follower", "client"],
        messages: &["Message"],
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = bugs::BUGS;
    const PROBES: &'static [&'static str] = PROBES;
    const BASE: Option<&'static Base> = Some(&units::BASE);
    const STATISTICS: &'static [Statistic] = STATISTICS;
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Clocks Tell Order", "A cause has a lower stamp than its effect (Clock Condition). A vector counts exactly the causes of its event (Vectors \
            Are Causes), and a hybrid time is the highest physical time among them (Hybrid Time)."),
        ("Session Guarantees", "A read finds what its client has written (Read Your Writes), and what that client has found before (Monotonic \
            Reads)."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Settings>, String> {
        if parameters.followers == 0 || nodes < parameters.followers.saturating_add(2) {
            return Err(format!(
                "`followers` is {}: of {nodes} nodes one must be the primary, at least one a follower and at least one a client",
                parameters.followers
            ));
        }
        if parameters.replicate == Duration::ZERO || parameters.retry == Duration::ZERO {
            return Err(String::from(
                "`replicate` and `retry` have to be positive, such as `50ms` and `300ms`",
            ));
        }
        let settings = Settings {
            followers: parameters.followers,
            think: Law::Exponential(parameters.think),
            replicate: parameters.replicate,
            retry: parameters.retry,
        };
        Ok(vec![settings; nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(_parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Process>>> {
        invariants::all()
    }

    fn measure(_world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Measurements {
        let (mut waits, mut count, mut lead) = (0_i64, None, None);
        let (mut asked, mut reads, mut waited) = (std::collections::BTreeMap::new(), 0_u64, 0_u64);
        for entry in notes {
            match &entry.note {
                Note::Happened { stamps, physical, .. } => {
                    count = count.max(Some(i64::from(stamps.hybrid.count)));
                    lead = lead.max(Some(stamps.hybrid.time.saturating_sub(*physical)));
                }
                Note::Waits { .. } => waits += 1,
                Note::Asks { .. } => {
                    asked.insert(entry.node, entry.time);
                }
                Note::Read { .. } => {
                    let Some(since) = asked.remove(&entry.node) else { continue };
                    reads += 1;
                    waited += entry.time.since(since).as_nanos();
                }
                Note::Wrote { .. } => {}
            }
        }
        let mean = waited.checked_div(reads).and_then(|mean| i64::try_from(mean).ok());
        vec![
            ("waits", Some(waits)),
            ("read_time", mean),
            ("hybrid_lead", lead),
            ("hybrid_count", count),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        super::outcome::describe(world, notes)
    }

    /// All faults of messages and clocks, but no crashes.
    fn fault_model(_parameters: &Parameters, _nodes: u32) -> FaultModel {
        FaultModel {
            families: vec![
                Family::Pause,
                Family::Slow,
                Family::Partition,
                Family::Hold,
                Family::Intervention,
                Family::Loss,
                Family::Burst,
                Family::Corruption,
                Family::Duplication,
                Family::Delay,
                Family::Clog,
                Family::Bandwidth,
                Family::Clock,
                Family::ClockJump,
            ],
            down_at_most: 0,
            drift_ppb: 100_000_000,
            bears_harsh: false,
        }
    }

    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}

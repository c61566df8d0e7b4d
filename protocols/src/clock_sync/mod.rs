//! Synchronisation of physical clocks: Cristian's algorithm, NTP, Berkeley and Lundelius-Lynch.
//!
//! **System model:** hardware clocks drift by at most `max_drift_ppm`, and may jump. A message takes at least `min_delay`.
//! Only Lundelius-Lynch needs `max_delay`. Messages may be lost and duplicated. A node that crashes stays down.
//!
//! Each algorithm yields a correction of the hardware clock, and a bound on the distance to a reference: the clock of `n1`,
//! or the average of all clocks for Lundelius-Lynch. The monitors compare this bound with the true distance.

mod berkeley;
mod bugs;
mod clock;
mod cristian;
mod host;
mod invariants;
mod lundelius_lynch;
mod ntp;
mod outcome;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{Bug, Duration, Monitor, Registration, Topology, Vocabulary, WorldRef, protocol};

use crate::shared::kit::time;

use self::bugs::{C42, C43, C44, C45, C46};
use self::host::{Host, Message, Note, Timer};

type Ctx<'a> = orrery_sim::Context<'a, ClockSync>;

/// The time server, the master, or the node that starts each round.
const FIRST: orrery_sim::NodeId = orrery_sim::NodeId(1);

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClockSync;

/// An algorithm that synchronises clocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Algorithm {
    /// Clients take the time of `n1` plus half the round trip.
    Cristian,
    /// Clients use four timestamps, and the best of their last eight samples.
    Ntp,
    /// `n1` reads all clocks and moves them to their average.
    Berkeley,
    /// Every node reads all clocks and moves to their average.
    LundeliusLynch,
}

impl Algorithm {
    const fn has_server(self) -> bool {
        matches!(self, Self::Cristian | Self::Ntp)
    }
}

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The algorithm.
    pub algorithm: Algorithm,
    /// The time between two rounds. It should exceed two round trips.
    pub period: Duration,
    /// Each clock starts ahead by a random time up to this, in addition to its offset in the scenario.
    pub spread: Duration,
    /// The shortest delay of a message that nodes assume.
    pub min_delay: Duration,
    /// The longest delay of a message that Lundelius-Lynch assumes.
    pub max_delay: Duration,
    /// The largest drift of a clock that nodes assume, in parts per million.
    pub max_drift_ppm: u32,
    /// The time that a node needs to answer a request.
    pub processing: Duration,
    /// Berkeley averages only clocks that lie this close together.
    pub tolerance: Duration,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            algorithm: Algorithm::Cristian,
            period: Duration::from_secs(1),
            spread: Duration::ZERO,
            min_delay: Duration::ZERO,
            max_delay: Duration::from_millis(20),
            max_drift_ppm: 0,
            processing: Duration::ZERO,
            tolerance: Duration::from_secs(1),
        }
    }
}

impl Parameters {
    /// How far two clocks can drift apart while one of them advances by `nanos`.
    fn drift_during(&self, nanos: i64) -> i64 {
        let ppm = i128::from(self.max_drift_ppm);
        (i128::from(nanos) * 2 * ppm / (1_000_000 - ppm)) as i64
    }
}

protocol!(ClockSync { Config = Parameters, Message = Message, Timer = Timer, Note = Note });

impl Registration for ClockSync {
    type Node = Host;
    type Parameters = Parameters;

    const NAME: &'static str = "clock-sync";
    const SUMMARY: &'static str = "clock synchronisation: Cristian, NTP, Berkeley, Lundelius-Lynch";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["server", "master", "client", "peer"],
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[C42, C43, C44, C45, C46];
    const PROBES: &'static [&'static str] = &["stale-message"];
    const STATISTICS: &'static [Statistic] = &[
        time(
            "error",
            "the largest final distance from the server, or between two clocks if there is none",
        ),
        time(
            "bound",
            "the largest error that the algorithm allows, if it bounds all these distances",
        ),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Error Bound", "The corrected clocks differ by no more than the bound of their algorithm, which grows with `max_drift_ppm`. A bound does not \
            count if a clock has jumped since it was measured."),
        ("Monotonic Clock", "A correction never sets a clock back."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        let Parameters { algorithm, period, spread, min_delay, max_delay, tolerance, .. } =
            *parameters;
        let problem = if nodes < 2 {
            "one clock has nothing to synchronise with: set `nodes` to 2 or more"
        } else if period == Duration::ZERO {
            "`period` is 0s: write a positive time, such as `1s`"
        } else if algorithm == Algorithm::LundeliusLynch && max_delay < min_delay {
            "`max_delay` must be at least `min_delay`"
        } else if 100_000 < parameters.max_drift_ppm {
            "`max_drift_ppm` must be at most 100000"
        } else if Duration::from_secs(86_400) < spread.max(min_delay).max(max_delay).max(tolerance)
        {
            "`spread`, `min_delay`, `max_delay` and `tolerance` must be at most 24h"
        } else {
            return Ok(vec![parameters.clone(); nodes as usize]);
        };
        Err(problem.into())
    }

    fn needed_topology(parameters: &Parameters) -> Option<Topology> {
        Some(match parameters.algorithm {
            Algorithm::Cristian | Algorithm::Ntp | Algorithm::Berkeley => Topology::Star,
            Algorithm::LundeliusLynch => Topology::Clique,
        })
    }

    fn monitors(_parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Host>>> {
        invariants::monitors()
    }

    fn measure(world: WorldRef<'_, Host>, _notes: &[NoteEntry<Self>]) -> Measurements {
        let distances = world.up().flat_map(|(one, _)| {
            invariants::partners(world)
                .filter_map(move |other| invariants::distance(one, other, world))
        });
        let larger = |a: Option<i64>, b: Option<i64>| Some(a?.max(b?));
        let (error, bound) = distances.reduce(|a, b| (a.0.max(b.0), larger(a.1, b.1))).unzip();
        // Whole microseconds hide the rounding of the algorithms' divisions.
        let rounded = |nanos: i64| (nanos + 500) / 1_000 * 1_000;
        vec![("error", error.map(rounded)), ("bound", bound.flatten().map(rounded))]
    }

    fn describe_outcome(world: WorldRef<'_, Host>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        outcome::describe(world, notes)
    }

    /// The error bounds rely on `min_delay`, and an adversary delivers messages at once.
    fn message_lifetime(parameters: &Parameters) -> Option<Duration> {
        (Duration::ZERO < parameters.min_delay).then_some(Duration::ZERO)
    }

    fn fault_model(parameters: &Parameters, nodes: u32) -> FaultModel {
        let mut families =
            vec![Family::Clock, Family::ClockJump, Family::Loss, Family::Burst, Family::Partition];
        if parameters.algorithm != Algorithm::LundeliusLynch {
            families.extend([
                Family::Pause,
                Family::Slow,
                Family::Clog,
                Family::Delay,
                Family::Duplication,
            ]);
        }
        let drift_ppb = u64::from(parameters.max_drift_ppm) * 1_000;
        FaultModel {
            families,
            down_at_most: nodes.saturating_sub(1),
            drift_ppb,
            bears_harsh: false,
        }
    }
}

//! The registration of Viewstamped Replication.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::base::Base;
use orrery_sim::client::Generator;
use orrery_sim::internal::Results;
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic, Workload};
use orrery_sim::{
    Bug, Duration, DurationRange, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef,
};

use crate::shared::kit::{check_positive, count, measurements, time};
use crate::shared::kv::{self, Operation};
use crate::shared::quorum::majority;

use super::message::Message;
use super::replica::{Note, Replica, Timer, Vr};
use super::{bugs, invariants};

/// Situations that a sweep should reach if its faults make them possible.
const PROBES: &[&str] = &[
    // A client retried a request that had been executed.
    "answer-from-client-table",
    // A backup had missed a Prepare.
    "gap",
    // A view had begun without a replica.
    "missed-a-view",
    // A recovering replica had enough answers, but none from the primary.
    "no-primary-to-recover-from",
];

/// The parameters that a scenario may set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// How long a replica waits for a message of its view before it starts a view change, drawn each time.
    pub view_timeout: DurationRange,
    /// The heartbeat interval. It should be well below the view timeout, or views change needlessly.
    pub heartbeat: Duration,
    /// How long a recovering replica waits before it asks again.
    pub recovery_retry: Duration,
    /// Whether quorums must be consistent with all crashes that they know of (Michael et al. 2017).
    /// Otherwise the protocol is that of 2012, which may lose committed requests.
    pub crash_vectors: bool,
}

impl Default for Parameters {
    fn default() -> Self {
        let ms = Duration::from_millis;
        Self {
            view_timeout: DurationRange::new(ms(150), ms(300)),
            heartbeat: ms(50),
            recovery_retry: ms(100),
            crash_vectors: true,
        }
    }
}

impl Parameters {
    fn check(&self) -> Result<(), String> {
        let times = [
            ("view_timeout", self.view_timeout.min),
            ("heartbeat", self.heartbeat),
            ("recovery_retry", self.recovery_retry),
        ];
        check_positive(&times, "50ms")
    }
}

const STATISTICS: &[Statistic] = &[
    count("view_changes", "views that began after the first"),
    count("recoveries", "replicas that recovered their state"),
    time(
        "recovery_time",
        "the longest time from a replica's recovery request until it had recovered",
    ),
    count("committed", "the highest committed op-number"),
    Statistic::ELECTIONS,
];

impl Registration for Vr {
    type Node = Replica;
    type Parameters = Parameters;

    const NAME: &'static str = "vr";
    const SUMMARY: &'static str =
        "Viewstamped Replication Revisited: a primary, views, and no disk (Liskov & Cowling 2012)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["primary", "backup", "view-change", "recovering"],
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = bugs::BUGS;
    const PROBES: &'static [&'static str] = PROBES;
    const STATISTICS: &'static [Statistic] = STATISTICS;
    const BASE: Option<&'static Base> = Some(&super::units::BASE);
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("One Primary per View", "The primary of a view is the replica whose turn it is, and it starts that view only once."),
        ("Committed Requests Survive", "A committed request is in the log of every later primary, at the same op-number."),
        ("Recovered Replicas Forget Nothing", "A replica that has recovered has all requests that were committed when it began to recover."),
        ("State Machine Safety", "No two servers execute different commands at one position of the log, and each executes its commands in order."),
        ("Exactly Once", "An operation takes effect once, even if its client retries it or the network duplicates it."),
        ("State Equals Replay", "The state of a server equals the result of executing its log, also after it has restored a snapshot."),
        ("Peer Assertions", "A backup has a prefix of its primary's log, with all the requests for which the primary counts it."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        parameters.check()?;
        Ok(vec![*parameters; nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(_parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Replica>>> {
        invariants::all(nodes)
    }

    fn measure(world: WorldRef<'_, Replica>, notes: &[NoteEntry<Self>]) -> Measurements {
        let (mut views, mut recoveries, mut committed) = (0_u64, 0_u64, 0);
        let mut asked = vec![None; world.node_count() as usize];
        let mut longest = None;
        for entry in notes {
            let asked = &mut asked[entry.node.index()];
            match &entry.note {
                Note::Leads { view, .. } => views += u64::from(0 < view.0),
                Note::Committed { op, .. } => committed = op.0.max(committed),
                Note::Recovers { .. } => *asked = Some(entry.time),
                Note::Recovered { .. } => {
                    recoveries += 1;
                    longest = longest.max(asked.map(|asked| entry.time.since(asked).as_nanos()));
                }
                Note::ViewChange { .. } | Note::Follows { .. } | Note::Executed { .. } => {}
            }
        }
        measurements([
            ("view_changes", Some(views)),
            ("recoveries", Some(recoveries)),
            ("recovery_time", longest),
            ("committed", Some(committed)),
            ("elections", Some(views)),
        ])
    }

    fn describe_outcome(world: WorldRef<'_, Replica>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        let primaries = notes.iter().filter_map(|entry| match entry.note {
            Note::Leads { view, .. } => Some((view.0, entry.node)),
            _ => None,
        });
        match primaries.max() {
    Some((view, primary)) if view > 0 => results.fill(&format!(
        "after <view_changes> completed view [change|changes], {primary} is the primary of view {view}"
    )),
    _ => results.add("no view change is completed"),
}
        results.fill("<committed> [operation is|operations are] committed");
        results.fill_if_any("recoveries", "<recoveries> [recovery of a lost state from the other replicas takes|recoveries of a lost state from the other replicas take up to] <recovery_time>");
        results.finish()
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        kv::generator(workload)
    }

    /// All faults of nodes and links, with one crash at a time. A restarted replica counts as down until the others
    /// have sent it everything, and at most f of 2f + 1 may be down. There is no disk that could fail.
    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        let is_of_disks = |family: &Family| {
            matches!(
                family,
                Family::TornWrite
                    | Family::ReorderedWrites
                    | Family::DiskStall
                    | Family::DiskFull
                    | Family::DiskError
            )
        };
        let families =
            Family::crash_recovery_with_retries().into_iter().filter(|family| !is_of_disks(family));
        FaultModel {
            families: families.collect(),
            down_at_most: (nodes.saturating_sub(1) / 2).min(1),
            drift_ppb: 100_000_000,
            bears_harsh: false,
        }
    }

    /// A quorum plus one replica, because one of them may have to recover.
    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        (majority(nodes) as usize + 1).min(nodes as usize) <= set.len()
    }
}

//! A replica set modelled on MongoDB: one primary, secondaries that pull its log, and concerns for reads and writes.
//!
//! **Sources:** S. Zhou and S. Mu, *Fault-Tolerant Replication with Pull-Based Consensus in MongoDB*, NSDI 2021; W. Schultz
//! et al., *Tunable Consistency in MongoDB*, VLDB 2019.

mod member;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_protocols::shared::kit::count;
use orrery_protocols::shared::kv::{self, Command, Operation, Output, service};
use orrery_sim::client::{Generator, HistoryKind};
use orrery_sim::internal::Results;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic, Workload};
use orrery_sim::{Bug, Duration, Monitor, Registration, Topology, Vocabulary, WorldRef, protocol};

use super::oplog::invariants::{self, Replica};
use super::oplog::{self, Host, Message, Record, Timer};
use super::{bugs, check_periods, crash_recovery};
use crate::numbers::check_range;
use member::{Member, Note};

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaSet;

/// How many members have a write on disk before it is acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(
    rename_all = "lowercase",
    expecting = "this is not a write concern: write `majority` or a number"
)]
enum WriteConcern {
    Majority,
    #[serde(untagged)]
    Members(u32),
}

/// What a read may return.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
enum ReadConcern {
    /// The member's newest data, which may be rolled back.
    Local,
    /// Data that the member knows to be committed, which may be stale.
    Majority,
    /// The primary's newest data, once a majority has confirmed that it is still primary.
    Linearizable,
}

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The write concern: `majority`, or a number of members.
    w: WriteConcern,
    /// The read concern.
    read_concern: ReadConcern,
    /// Whether secondaries answer reads.
    secondary_reads: bool,
    /// Whether each secondary pulls from the member before it, as long as that keeps up.
    chained: bool,
    /// The time between two heartbeats. A member starts an election after three to six times as long without one.
    heartbeat: Duration,
}

impl Default for Parameters {
    fn default() -> Self {
        let (w, read_concern) = (WriteConcern::Majority, ReadConcern::Linearizable);
        let heartbeat = Duration::from_millis(50);
        Self { w, read_concern, secondary_reads: false, chained: false, heartbeat }
    }
}

protocol!(ReplicaSet {
    Config = Parameters,
    Message = Message<Command>,
    Timer = Timer,
    Record = Record<Command>,
    Note = Note,
    Operation = Operation,
    Output = Output,
});

impl Host for ReplicaSet {
    type Command = Command;
    const NO_OP: Command = Command::NoOp;
    const ROLES: &'static [&'static str; 3] = &["primary", "candidate", "secondary"];

    fn message(message: Message<Command>) -> Message<Command> {
        message
    }

    fn timer(timer: Timer) -> Timer {
        timer
    }

    fn note(note: oplog::Note) -> Note {
        Note::Group(note)
    }
}

impl Registration for ReplicaSet {
    type Node = Member;
    type Parameters = Parameters;

    const NAME: &'static str = "replica-set";
    const SUMMARY: &'static str = "a pulled log, rollback and write concerns, after MongoDB";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: Self::ROLES,
        messages: Message::<Command>::VARIANTS,
        timers: Timer::VARIANTS,
        notes: &["Acknowledged", "Elected", "SteppedDown", "RolledBack"],
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[bugs::Y40, bugs::Y41, bugs::Y42];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[
        count("lost", "acknowledged writes that the last primary does not have"),
        count("rolled_back", "entries that members removed from their logs"),
        Statistic::ELECTIONS,
        service::THROUGHPUT,
        service::UPDATE_LATENCY,
        service::QUERY_LATENCY,
        service::OUTAGE,
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Committed Entries Survive", "The members agree on the committed entries, and every later primary has them."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        check_range("nodes", nodes, 2..=50)?;
        check_periods(&[("heartbeat", parameters.heartbeat)])?;
        if let WriteConcern::Members(members) = parameters.w {
            check_range("w", members, 1..=nodes)?;
        }
        if parameters.secondary_reads && parameters.read_concern == ReadConcern::Linearizable {
            return Err("a secondary cannot answer a linearizable read: set `read_concern` to `local` or `majority`".into());
        }
        Ok(vec![parameters.clone(); nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(_: &Parameters, _: u32) -> Vec<Box<dyn Monitor<Member>>> {
        vec![invariants::committed_entries_survive(), invariants::journal()]
    }

    fn measure(world: WorldRef<'_, Member>, notes: &[NoteEntry<Self>]) -> Measurements {
        let (mut rolled_back, mut primaries) = (0, 0_i64);
        for entry in notes {
            match entry.note {
                Note::Group(oplog::Note::RolledBack { entries, .. }) => rolled_back += entries,
                Note::Group(oplog::Note::Elected { .. }) => primaries += 1,
                _ => {}
            }
        }
        let mut values = service::of_service(world);
        values.extend([
            ("lost", lost(world)),
            ("rolled_back", rolled_back.try_into().ok()),
            ("elections", Some((primaries - 1).max(0))),
        ]);
        values
    }

    fn describe_outcome(world: WorldRef<'_, Member>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        let elections = notes.iter().filter_map(|entry| match entry.note {
            Note::Group(oplog::Note::Elected { term }) => Some((term, entry.node)),
            _ => None,
        });
        match elections.max() {
            Some((term, primary)) => {
                results.add(format!("the last primary is {primary}, elected in term {term}"));
            }
            None => results.add("no primary is elected"),
        }
        results.fill_or(
            "rolled_back",
            "members roll back <rolled_back> log [entry|entries]",
            "nothing is rolled back",
        );
        results.fill_or(
            "lost",
            "<lost> acknowledged [write is|writes are] lost",
            "no acknowledged write is lost",
        );
        results.fill("an update takes <update_latency> on average");
        results.finish()
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        kv::generator(workload)
    }

    fn fault_model(_: &Parameters, nodes: u32) -> FaultModel {
        crash_recovery(nodes.saturating_sub(1) / 2)
    }
}

/// The acknowledged writes that are not in the log of the primary; `None` if there is no primary.
fn lost(world: WorldRef<'_, Member>) -> Option<i64> {
    let groups = world.up().map(|(_, member)| member.group());
    let primary = groups.filter(|group| group.is_primary()).max_by_key(|group| group.term)?;
    let mut kept: Vec<_> = primary.log.iter().filter_map(|it| it.command.operation()).collect();
    kept.sort_unstable();
    let lost = world.history().iter().filter(|entry| {
        matches!(entry.what, HistoryKind::Ok(Output::Written | Output::Swapped(true)))
            && kept.binary_search(&entry.operation).is_err()
    });
    lost.count().try_into().ok()
}

//! The registration of ABD.

use strum::VariantNames;

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::base::Base;
use orrery_sim::client::{Generator, HistoryKind};
use orrery_sim::internal::{Results, counted, of_count, of_mean};
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic, Workload};
use orrery_sim::{
    Bug, Monitor, NodeId, OperationId, Registration, SimTime, Topology, Vocabulary, WorldRef,
};

use crate::shared::kit::{check_positive, sent, time};
use crate::shared::kv::{self, Operation};
use crate::shared::quorum::majority;

use super::{Abd, Message, Note, Parameters, Process, Q1, Q2, Q3, Settings, Timer, invariants};

const STATISTICS: &[Statistic] = &[
    time("read_time", "mean time of the reads that were answered"),
    time("write_time", "mean time of the writes that were answered"),
    Statistic::ELECTIONS,
];

/// The mean times of the reads and of the writes that were answered, in nanoseconds.
fn mean_times(world: WorldRef<'_, Process>) -> [Option<i64>; 2] {
    let mut began = BTreeMap::new();
    let mut sums = [(0_u128, 0_u128); 2];
    for entry in world.history() {
        match &entry.what {
            HistoryKind::Invoke(operation) => {
                let is_write = !matches!(operation, Operation::Get { .. });
                began.insert(entry.operation, (entry.time, is_write));
            }
            HistoryKind::Ok(_) => {
                let Some((start, is_write)) = began.remove(&entry.operation) else { continue };
                let (sum, count) = &mut sums[usize::from(is_write)];
                *sum += u128::from(entry.time.since(start).as_nanos());
                *count += 1;
            }
            HistoryKind::Fail | HistoryKind::Info => {}
        }
    }
    sums.map(|(sum, count)| i64::try_from(sum.checked_div(count)?).ok())
}

impl Registration for Abd {
    type Node = Process;
    type Parameters = Parameters;

    const NAME: &'static str = "abd";
    const SUMMARY: &'static str = "a register on a majority of copies, with one writer or many (Attiya, Bar-Noy & Dolev 1995)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["replica", "client"],
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[Q1, Q2, Q3];
    // A replica was asked to store a copy older than its own.
    const PROBES: &'static [&'static str] = &["store-overtaken"];
    const STATISTICS: &'static [Statistic] = STATISTICS;
    const BASE: Option<&'static Base> = Some(&super::units::BASE);
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Tags Increase", "A replica never replaces its copy by one with a lower tag."),
        ("One Value per Tag", "All copies with the same tag have the same value."),
        ("Majority Holds", "When the second phase of an operation ends, a majority of the replicas has its value or a newer one."),
        ("Order of Tags", "An operation that begins after another has completed gets no lower tag. If it is a write, it gets a higher tag."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Settings>, String> {
        let Parameters { writer, resend, .. } = *parameters;
        let replicas = parameters.replicas.unwrap_or(nodes);
        if replicas == 0 || nodes < replicas {
            return Err(format!(
                "`replicas` is {replicas}: with {nodes} nodes it must be from 1 to {nodes}"
            ));
        }
        if let Some(writer) = writer.filter(|writer| writer.0 == 0 || nodes < writer.0) {
            return Err(format!("`writer` is {writer}: the nodes are n1 to n{nodes}"));
        }
        check_positive(&[("resend", resend)], "100ms")?;
        Ok(vec![Settings { writer, replicas, resend }; nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Process>>> {
        invariants::all(nodes, parameters.replicas.unwrap_or(nodes))
    }

    fn measure(world: WorldRef<'_, Process>, _notes: &[NoteEntry<Abd>]) -> Measurements {
        let [reads, writes] = mean_times(world);
        // There are no elections.
        vec![("read_time", reads), ("write_time", writes), ("elections", Some(0))]
    }

    fn describe_outcome(world: WorldRef<'_, Process>, notes: &[NoteEntry<Abd>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        results.fill("a read takes <read_time> on average");
        results.fill("a write takes <write_time> on average");
        let mut propagated = BTreeSet::new();
        let mut written_back = 0;
        for entry in notes {
            match entry.note {
                Note::Propagated { operation, .. } => _ = propagated.insert(operation),
                Note::Completed { operation, is_write: false, .. } => {
                    written_back += usize::from(propagated.contains(&operation));
                }
                _ => {}
            }
        }
        if written_back > 0 {
            results.add(of_count(
                written_back,
                "[read writes its|reads write their] value back to a majority before answering",
            ));
        }
        results.add(describe_cost(world, notes));
        results.finish()
    }

    /// Registers are written, read and deleted.
    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        match workload.mix.keys().find(|kind| matches!(kind.as_str(), "cas" | "append")) {
            Some(kind) => Err(format!("a register has no `{kind}`: there are put, get and delete")),
            None => kv::generator(workload),
        }
    }

    /// All faults except Byzantine nodes and disks that lose data which they reported as durable. A majority can always
    /// make progress, because there is no leader to elect.
    fn fault_model(parameters: &Parameters, nodes: u32) -> FaultModel {
        let replicas = parameters.replicas.unwrap_or(nodes);
        FaultModel {
            families: Family::CRASH_RECOVERY.to_vec(),
            down_at_most: replicas.saturating_sub(majority(replicas)),
            drift_ppb: 100_000_000,
            bears_harsh: true,
        }
    }

    /// A majority of the replicas, and the writer if there is only one.
    fn is_core(parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        let replicas = parameters.replicas.unwrap_or(nodes);
        let able = set.iter().filter(|id| id.0 <= replicas).count();
        let can_write = parameters.writer.is_none_or(|writer| set.contains(&writer));
        majority(replicas) as usize <= able && can_write
    }
}

/// What a completed operation has cost. The run can end in the middle of others, whose messages are left out.
fn describe_cost(world: WorldRef<'_, Process>, notes: &[NoteEntry<Abd>]) -> String {
    let completed = world.counters().completed;
    if completed == 0 {
        return "no operation is completed".into();
    }
    let settings = world.config(NodeId(1));
    let unfinished = unfinished_operations(notes);
    // Nobody counts how often a phase has been repeated. One that is stuck is repeated for as long as the run lasts.
    if unfinished.values().any(|open| world.now().since(open.phase_began) >= settings.resend) {
        return format!(
            "the nodes send {} for {} and {}",
            counted(world.counters().total().sent, "message"),
            counted(completed, "completed operation"),
            counted(unfinished.len() as u64, "unfinished one"),
        );
    }
    let count = |kinds| sent(world, kinds).map_or(0, i64::unsigned_abs);
    let open_phases: u64 = unfinished.values().map(|open| open.phases).sum();
    let open_requests = open_phases * u64::from(settings.replicas);
    let requests = count(&["Query", "Store"]).saturating_sub(open_requests);
    // The answers to the open phases exceed the requests of the completed operations.
    let answers = count(&["Report", "Ack"]);
    let answers = if unfinished.is_empty() { answers } else { answers.min(requests) };
    let messages = of_mean(requests + answers, completed, "[message|messages]");
    format!("on average, the nodes send {messages} for each completed operation")
}

/// An operation that has begun, and is not completed.
struct Unfinished {
    /// The phases that it has begun.
    phases: u64,
    phase_began: SimTime,
}

fn unfinished_operations(notes: &[NoteEntry<Abd>]) -> BTreeMap<OperationId, Unfinished> {
    let mut unfinished = BTreeMap::new();
    for entry in notes {
        let phase_began = entry.time;
        match entry.note {
            Note::Began { operation, .. } => {
                unfinished.insert(operation, Unfinished { phases: 1, phase_began });
            }
            Note::Queried { operation, .. } => {
                unfinished.insert(operation, Unfinished { phases: 2, phase_began });
            }
            Note::Completed { operation, .. } => _ = unfinished.remove(&operation),
            _ => {}
        }
    }
    unfinished
}

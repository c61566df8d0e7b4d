//! The registration.

use strum::VariantNames;

use std::sync::Arc;

use orrery_sim::client::Generator;
use orrery_sim::ledger::Family;
use orrery_sim::random::Draw;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic, Workload};
use orrery_sim::{Bug, Monitor, NodeId, Registration, Vocabulary, WorldRef, protocol};

use crate::shared::kit::{check_positive, count};

use super::bugs::BUGS;
use super::invariants::{Convergence, Meaning, StatesOnlyGrow};
use super::message::{Message, Note, Operation, Output, Timer};
use super::parameters::{Exchange, Kind, Parameters};
use super::replica::Replica;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Crdt;

protocol!(Crdt {
    Config = Parameters,
    Message = Message,
    Timer = Timer,
    Note = Note,
    Operation = Operation,
    Output = Output,
});

/// All faults of messages, clocks and memory. There are no disks.
const FAMILIES: [Family; 16] = [
    Family::Crash,
    Family::Restart,
    Family::Pause,
    Family::Partition,
    Family::Hold,
    Family::Intervention,
    Family::Loss,
    Family::Duplication,
    Family::Clock,
    Family::Slow,
    Family::Clog,
    Family::Burst,
    Family::Corruption,
    Family::Delay,
    Family::Bandwidth,
    Family::ClockJump,
];

/// The kinds of operations that a workload may name.
const KINDS: [&str; 8] =
    ["increment", "decrement", "add", "remove", "write", "insert", "delete", "read"];

impl Registration for Crdt {
    type Node = Replica;
    type Parameters = Parameters;

    const NAME: &'static str = "crdt";
    const SUMMARY: &'static str =
        "replicated counters, sets, registers and sequences that need no agreement (CRDTs)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = BUGS;
    const PROBES: &'static [&'static str] =
        &["delta", "delta-without-base", "op-again", "op-too-early", "whole-state"];
    const STATISTICS: &'static [Statistic] =
        &[count("merges", "how often a replica learned something from another")];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Meaning", "The value that a replica shows follows from the set of updates that it knows, whatever their order of arrival was."),
        ("States Only Grow", "Each change moves the state of a replica up, so that merging an earlier state into it changes nothing."),
        ("Convergence", "After a period without updates and faults, all replicas know the same updates."),
        ("Delivery Assertions", "A replica keeps every delta that its receiver lacks, and an operation waits only for an operation that is missing."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        if nodes < 2 {
            return Err(String::from("there is one node: `nodes` must be at least 2"));
        }
        check_positive(&[("period", parameters.period), ("tick", parameters.tick)], "100ms")?;
        if parameters.window == 0 {
            return Err(String::from("`window` is 0: a replica must keep at least 1 delta"));
        }
        let has_ops = match parameters.kind {
            Kind::GCounter | Kind::PnCounter | Kind::OrSet => true,
            Kind::GSet | Kind::TwoPhaseSet | Kind::Lww | Kind::Mv | Kind::Rga => false,
        };
        if parameters.exchange == Exchange::Op && !has_ops {
            return Err(String::from(
                "operations are exchanged for `kind` g-counter, pn-counter and or-set; for others, `exchange` is state or delta",
            ));
        }
        Ok(vec![parameters.clone(); nodes as usize])
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Replica>>> {
        let mut all: Vec<Box<dyn Monitor<Replica>>> = vec![
            Box::new(Meaning::new(parameters.kind, nodes)),
            Box::new(StatesOnlyGrow::new(nodes)),
            Box::new(Convergence::new(parameters.period, nodes)),
        ];
        all.extend(super::assertions::of(parameters.exchange));
        all
    }

    fn measure(_world: WorldRef<'_, Replica>, notes: &[NoteEntry<Crdt>]) -> Measurements {
        let merges = notes.iter().filter(|entry| matches!(entry.note, Note::Merged { .. }));
        vec![("merges", Some((merges.count() as u64).cast_signed()))]
    }

    fn describe_outcome(world: WorldRef<'_, Replica>, notes: &[NoteEntry<Crdt>]) -> Vec<String> {
        super::outcome::describe(world, notes)
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        if let Some(kind) = workload.mix.keys().find(|kind| !KINDS.contains(&kind.as_str())) {
            return Err(format!("there is no `{kind}`: there are {}", KINDS.join(", ")));
        }
        let weights = KINDS.map(|kind| workload.mix.get(kind).copied().unwrap_or(0));
        let total: u64 = weights.iter().map(|weight| u64::from(*weight)).sum();
        let keys = u64::from(workload.keys);
        if total == 0 || keys == 0 {
            return Err(String::from("a workload needs `keys` and a kind of weight above 0"));
        }
        Ok(Arc::new(move |client, number, draw| {
            let mut rest = draw.below(total);
            let is_it = |weight: &u32| {
                let is_it = rest < u64::from(*weight);
                rest = rest.saturating_sub(u64::from(*weight));
                is_it
            };
            let place = weights.iter().position(is_it)?;
            Some(operation(KINDS[place], format!("{client}.{number}"), keys, draw))
        }))
    }

    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        FaultModel {
            families: FAMILIES.to_vec(),
            down_at_most: nodes - 1,
            drift_ppb: 100_000_000,
            bears_harsh: false,
        }
    }

    /// All nodes, because all of them must agree.
    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() as u32 == nodes
    }
}

/// Draws one operation. `keys` is the number of elements for a set, and the length for a text.
fn operation(kind: &str, value: String, keys: u64, draw: &mut Draw<'_>) -> Operation {
    let place = draw.below(keys) as u32;
    let element = format!("e{}", place + 1);
    match kind {
        "increment" => Operation::Increment { by: i64::from(place) + 1 },
        "decrement" => Operation::Increment { by: -i64::from(place) - 1 },
        "add" => Operation::Add { element },
        "remove" => Operation::Remove { element },
        "write" => Operation::Write { value },
        "insert" => {
            let letter = char::from(b'a' + draw.below(26) as u8);
            Operation::Insert { at: place, letter }
        }
        "delete" => Operation::Delete { at: place },
        _ => Operation::Read,
    }
}

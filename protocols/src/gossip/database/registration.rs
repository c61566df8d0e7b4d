//! The registration.

use serde::Serialize;
use strum::VariantNames;

use orrery_sim::base::Base;
use orrery_sim::client::Generator;
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic, Workload};
use orrery_sim::{Bug, Duration, Monitor, NodeId, Registration, Vocabulary, WorldRef, protocol};

use crate::shared::assertion::journal_assertions;
use crate::shared::kit::{BILLION, check_positive, count, decimal, time};
use crate::shared::kv::{self, Operation, Output};

use super::bugs::BUGS;
use super::entry::Entry;
use super::invariants::{Convergence, NewerWins, Updates, journal};
use super::message::{Means, Message, Note, Timer};
use super::parameters::{Distribution, Parameters};
use super::site::Site;

/// A record of the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    /// The database stores this entry under the key.
    Stored {
        /// The key.
        key: String,
        /// Timestamp and item.
        entry: Entry,
    },
}

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Database;

protocol!(Database {
    Config = Parameters,
    Message = Message,
    Timer = Timer,
    Record = Record,
    Note = Note,
    Operation = Operation,
    Output = Output,
});

impl Registration for Database {
    type Node = Site;
    type Parameters = Parameters;

    const NAME: &'static str = "epidemic-database";
    const SUMMARY: &'static str =
        "a replicated database by mail, rumors and anti-entropy, with death certificates (Demers)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BASE: Option<&'static Base> = Some(&super::base::BASE);
    const BUGS: &'static [Bug] = BUGS;
    const PROBES: &'static [&'static str] = &["checksums-differ", "reactivated"];
    const STATISTICS: &'static [Statistic] = STATISTICS;
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("No Creation", "Every entry of a site was written by a client."),
        ("Newer Wins", "A site replaces an entry only by a newer one."),
        ("Convergence", "After a period without updates and faults, all sites have the same values. The rule No Resurrection adds that no site then \
            has a deleted value."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        if nodes < 2 {
            return Err(String::from("there is one node: `nodes` must be at least 2"));
        }
        if parameters.anti_entropy == Some(Duration::ZERO) {
            return Err(String::from("`anti_entropy` is 0s: write a positive time, or `none`"));
        }
        check_positive(&[("rumor_cycle", parameters.rumor_cycle)], "100ms")?;
        if parameters.k == 0 {
            return Err(String::from("`k` is 0: a rumor is told until 1 or more sites knew it"));
        }
        if parameters.retention == 0 || nodes < parameters.retention {
            return Err(format!(
                "`retention` is {}: with {nodes} sites it must be from 1 to {nodes}",
                parameters.retention
            ));
        }
        let tells = [parameters.distribute, parameters.redistribute];
        if parameters.anti_entropy.is_none() && tells[0] == Distribution::None {
            return Err(String::from(
                "updates would never spread: set `distribute` or `anti_entropy`",
            ));
        }
        if let Some(fanout) = parameters.fanout {
            if fanout == 0 || fanout >= nodes {
                return Err(format!(
                    "`fanout` is {fanout}: with {nodes} sites it must be from 1 to {}",
                    nodes - 1
                ));
            }
            if !tells.contains(&Distribution::Rumor) {
                return Err(String::from(
                    "`fanout` applies only to rumors: set `distribute` to `rumor`",
                ));
            }
        }
        Ok(vec![parameters.clone(); nodes as usize])
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Site>>> {
        // With nearby partners, an update may have to cross the space step by step.
        let distances =
            NodeId::all(nodes).map(|id| parameters.space.distance(NodeId(1), id, nodes));
        let steps = distances.fold(1, u32::max);
        vec![
            Box::new(Updates::default()),
            Box::new(NewerWins::new(nodes)),
            Box::new(Convergence::new(parameters.anti_entropy, nodes).across(steps)),
            journal_assertions(journal),
        ]
    }

    fn measure(world: WorldRef<'_, Site>, notes: &[NoteEntry<Database>]) -> Measurements {
        let sum = |count: fn(&Site) -> u64| world.up().map(|(_, site)| count(site)).sum::<u64>();
        let comparisons = sum(|site| site.comparisons);
        let distance = u128::from(sum(|site| site.distance)) * u128::from(BILLION);
        let repaired = notes
            .iter()
            .filter(|entry| matches!(&entry.note, Note::Adopted { by: Means::AntiEntropy, .. }));
        vec![
            ("spread", spread(notes)),
            ("repaired", Some((repaired.count() as u64).cast_signed())),
            ("entries_sent", Some(sum(|site| site.entries_sent).cast_signed())),
            ("letters", Some(sum(|site| site.letters).cast_signed())),
            ("comparisons", Some(comparisons.cast_signed())),
            (
                "distance",
                distance
                    .checked_div(u128::from(comparisons))
                    .and_then(|mean| i64::try_from(mean).ok()),
            ),
        ]
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        if workload.mix.keys().any(|kind| ["cas", "append"].contains(&kind.as_str())) {
            return Err(String::from("sites can only `put`, `get` and `delete`"));
        }
        kv::generator(workload)
    }

    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        FaultModel {
            families: Family::CRASH_RECOVERY.to_vec(),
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

/// The time until the first update reached the last site that accepted it, in nanoseconds.
fn spread(notes: &[NoteEntry<Database>]) -> Option<i64> {
    let first = notes.iter().find_map(|entry| match &entry.note {
        Note::Updated { entry: made, .. } => Some((entry.time, made.timestamp)),
        Note::Adopted { .. } | Note::Expired { .. } | Note::Reactivated { .. } => None,
    });
    let (began, timestamp) = first?;
    let last = notes.iter().rev().find(
        |entry| matches!(&entry.note, Note::Adopted { entry, .. } if entry.timestamp == timestamp),
    );
    Some(last?.time.since(began).as_nanos().cast_signed())
}

const STATISTICS: &[Statistic] = &[
    time("spread", "from the first update of the run to the last site that took it"),
    count("repaired", "how often a site had an update from anti-entropy"),
    count("entries_sent", "entries of the database in all messages"),
    count("letters", "direct mail"),
    count("comparisons", "comparisons of two sites"),
    decimal("distance", "mean distance of partners in comparisons"),
];

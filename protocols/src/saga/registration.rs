//! The registration of sagas.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::client::Generator;
use orrery_sim::internal::{Results, of_count};
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic, Workload};
use orrery_sim::{Bug, Duration, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef};

use crate::shared::assertion::journal_assertions;
use crate::shared::bank::{self, Operation};
use crate::shared::kit::{check_positive, count};
use crate::shared::node_list::NodeList;

use super::invariants::{AllOrCompensated, BalancesAreSteps, journal};
use super::{COMPONENT, Message, Note, Saga, Settings, Site, Timer, bugs};

/// Situations that a sweep should reach if its faults make them possible.
const PROBES: &[&str] = &[
    // A bank did not answer in time.
    "step-unanswered",
    // A step was requested twice.
    "step-twice",
    // A compensation was requested twice.
    "compensation-twice",
    // A compensation came before its step.
    "compensation-first",
];

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The number of accounts, assigned round-robin; two per bank if absent.
    pub accounts: Option<u32>,
    /// The initial balance of each account.
    pub balance: i64,
    /// How long the component waits for a step before it reverses the saga. Any value is safe.
    pub patience: Duration,
    /// How long it waits for a compensation before it asks again. Any value is safe.
    pub resend: Duration,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            accounts: None,
            balance: 100,
            patience: Duration::from_millis(300),
            resend: Duration::from_millis(200),
        }
    }
}

impl Parameters {
    fn settings(&self, nodes: u32) -> Result<Settings, String> {
        let banks: NodeList = (2..=nodes).map(NodeId).collect();
        if banks.is_empty() {
            return Err(String::from("1 node leaves none for banks: use 2 or more"));
        }
        check_positive(&[("patience", self.patience), ("resend", self.resend)], "200ms")?;
        let accounts = bank::account_count(self.accounts, banks.len() as u32)?;
        let Self { balance, patience, resend, .. } = *self;
        Ok(Settings { banks, accounts, balance, patience, resend })
    }
}

impl Registration for Saga {
    type Node = Site;
    type Parameters = Parameters;

    const NAME: &'static str = "saga";
    const SUMMARY: &'static str =
        "transfers as sagas: steps without locks, and compensations (Garcia-Molina & Salem 1987)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["component", "bank"],
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[bugs::T18];
    const PROBES: &'static [&'static str] = PROBES;
    const STATISTICS: &'static [Statistic] = &[
        count("whole", "sagas whose steps were all executed"),
        count("compensated", "sagas that were aborted and compensated"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Balances Are Steps", "Each balance follows from the steps that its bank has executed and not compensated."),
        ("All or Compensated", "When a saga has ended, all of its steps are in effect, or none of them is."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Settings>, String> {
        Ok(vec![parameters.settings(nodes)?; nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Site>>> {
        // Their names are asked for before the number of nodes is known.
        let settings = parameters.settings(nodes).or_else(|_| parameters.settings(2));
        let Ok(settings) = settings else { return vec![] };
        vec![
            Box::new(BalancesAreSteps::new(&settings)),
            Box::new(AllOrCompensated::default()),
            journal_assertions(journal),
        ]
    }

    fn measure(_world: WorldRef<'_, Site>, notes: &[NoteEntry<Self>]) -> Measurements {
        let ended = |wanted| {
            let is_it = |entry: &&NoteEntry<Self>| matches!(entry.note, Note::Ended { is_whole, .. } if is_whole == wanted);
            i64::try_from(notes.iter().filter(is_it).count()).ok()
        };
        vec![("whole", ended(true)), ("compensated", ended(false))]
    }

    fn describe_outcome(world: WorldRef<'_, Site>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        results.fill("<whole> [saga is|sagas are] completed, and <compensated> [is|are] aborted");
        let count = |is_counted: fn(&Note) -> bool| {
            notes.iter().filter(|entry| is_counted(&entry.note)).count()
        };
        let compensations = count(|note| matches!(note, Note::MadeUp { .. }));
        results.add(match compensations {
            0 => "no step is compensated".into(),
            _ => of_count(
                compensations,
                "[step is undone by its compensation|steps are undone by their compensations]",
            ),
        });
        let begun = count(|note| matches!(note, Note::Began { .. }));
        let open = begun.saturating_sub(count(|note| matches!(note, Note::Ended { .. })));
        if open > 0 {
            results.add(of_count(open, "[saga is|sagas are] unfinished at the end"));
        }
        results.finish()
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        match workload.mix.get("audit") {
            Some(_) => Err(String::from("sagas have no `audit`: use transfer")),
            None => bank::generator(workload),
        }
    }

    fn entries(_parameters: &Parameters, _nodes: u32) -> Vec<NodeId> {
        vec![COMPONENT]
    }

    /// All faults except Byzantine nodes and disks that lose data which they reported as durable.
    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        FaultModel {
            families: Family::CRASH_RECOVERY.to_vec(),
            down_at_most: nodes,
            drift_ppb: 100_000_000,
            bears_harsh: false,
        }
    }

    /// All nodes, because the accounts exist only at the banks, and only the component executes sagas.
    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}

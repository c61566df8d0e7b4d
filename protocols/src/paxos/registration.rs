//! The registration of Paxos.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::base::Base;
use orrery_sim::client::Generator;
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic, Workload};
use orrery_sim::{
    Bug, Conformance, Duration, DurationRange, Monitor, NodeId, Registration, Topology, Vocabulary,
    WorldRef,
};

use crate::shared::node_list::NodeList;
use crate::shared::quorum::majority;

use super::message::Message;
use super::process::{Learning, Note, Operation, Paxos, Process, Record, Settings, Timer};
use super::{bugs, given, invariants, statistics};

/// Situations that a sweep should reach if its faults make them possible.
const PROBES: &[&str] = &[
    // An acceptor refused a proposal because it had promised a higher number.
    "accept-refused",
    // The network delivered an acceptance twice.
    "second-accepted",
    // The network delivered a promise twice.
    "second-promise",
    // An acceptor reported a value, which binds the proposer.
    "value-reported",
];

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The proposers, which clients ask; all nodes if absent.
    pub proposers: Option<Vec<NodeId>>,
    /// The acceptors; all nodes if absent.
    pub acceptors: Option<Vec<NodeId>>,
    /// The learners; all nodes if absent. Proposers always learn, so that they can answer their clients.
    pub learners: Option<Vec<NodeId>>,
    /// The distinguished proposer, if any. Only it proposes, and it runs phase 1 in advance. The
    /// others redirect clients to it, so progress depends on it.
    pub distinguished: Option<NodeId>,
    /// Whom an acceptor notifies when it accepts a proposal.
    pub learning: Learning,
    /// How long a proposer waits for answers before it tries a higher number. Any value is safe,
    /// but below four message delays the proposer preempts itself.
    pub timeout: DurationRange,
    /// How long a preempted proposer waits before it tries again. Any value is safe, but without
    /// randomness two proposers may preempt each other forever.
    pub backoff: DurationRange,
    /// Whether acceptors tell proposers that they reject them. Otherwise a proposer finds out by
    /// its timeout.
    pub nacks: bool,
    /// Whether a process that knows the chosen value answers clients from memory. Otherwise every
    /// request starts a ballot, which creates contention.
    pub remembers: bool,
    /// The ballot that each node has promised at the start, such as `2.n1`, or `-` for none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub promised: Option<Vec<String>>,
    /// The proposal that each node has accepted at the start, such as `red at 1.n1`, or `-` for none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub accepted: Option<Vec<String>>,
    /// How many acceptors each phase needs; a majority if absent. With fewer, two values can be chosen, and the invariant
    /// P2b is not checked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quorum: Option<u32>,
}

impl Default for Parameters {
    fn default() -> Self {
        let millis =
            |min, max| DurationRange::new(Duration::from_millis(min), Duration::from_millis(max));
        Self {
            proposers: None,
            acceptors: None,
            learners: None,
            distinguished: None,
            learning: Learning::Proposer,
            timeout: millis(100, 200),
            backoff: millis(0, 100),
            nacks: true,
            remembers: true,
            promised: None,
            accepted: None,
            quorum: None,
        }
    }
}

/// The nodes of a list, or all.
fn listed(list: Option<&Vec<NodeId>>, nodes: u32) -> Vec<NodeId> {
    list.map_or_else(
        || NodeId::all(nodes).collect(),
        |list| list.iter().copied().filter(|id| id.0 <= nodes).collect(),
    )
}

impl Parameters {
    /// How many of these acceptors each phase needs.
    fn quorum_of(&self, acceptors: &[NodeId]) -> u32 {
        self.quorum.unwrap_or_else(|| majority(acceptors.len() as u32))
    }

    fn check(&self, nodes: u32) -> Result<(), String> {
        let lists = [
            ("proposers", &self.proposers),
            ("acceptors", &self.acceptors),
            ("learners", &self.learners),
        ];
        for (name, list) in lists {
            let Some(list) = list else { continue };
            if let Some(id) = list.iter().find(|id| id.0 == 0 || nodes < id.0) {
                return Err(format!("`{name}` names {id}: there are n1 to n{nodes}"));
            }
            if (1..list.len()).any(|place| list[..place].contains(&list[place])) {
                return Err(format!("`{name}` names a node twice"));
            }
            if list.is_empty() && name != "learners" {
                return Err(format!("`{name}` is empty: it needs at least one node"));
            }
        }
        if let Some(only) = self.distinguished
            && !listed(self.proposers.as_ref(), nodes).contains(&only)
        {
            return Err(format!("`distinguished` is {only}, which is not a proposer"));
        }
        if self.timeout.min == Duration::ZERO {
            return Err(String::from(
                "`timeout` begins at 0s: it needs a positive time, as in `100ms..200ms`",
            ));
        }
        let acceptors = listed(self.acceptors.as_ref(), nodes);
        let size = self.quorum_of(&acceptors) as usize;
        let most = acceptors.len();
        if size == 0 || size > most {
            return Err(format!(
                "`quorum` is {size}: it must be from 1 to the number of acceptors, which is {most}"
            ));
        }
        Ok(())
    }
}

impl Registration for Paxos {
    type Node = Process;
    type Parameters = Parameters;

    const NAME: &'static str = "paxos";
    const SUMMARY: &'static str =
        "Paxos: one value is chosen by a majority, in two phases (Lamport 1998, 2001)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["proposer", "preparing", "giving way", "leader", "acceptor", "learner"],
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BASE: Option<&'static Base> = Some(&super::base::BASE);
    const BUGS: &'static [Bug] = bugs::BUGS;
    const MOMENTS: &'static [&'static str] = &[
        "note Began",
        "note Promised",
        "note Proposed",
        "note Accepted",
        "note Learned",
        "restart",
    ];
    const PROBES: &'static [&'static str] = PROBES;
    const STATISTICS: &'static [Statistic] = statistics::STATISTICS;
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Unique Ballots", "No ballot begins twice."),
        ("Promises Kept", "An acceptor never breaks a promise, and does not forget it in a crash."),
        ("P2c", "For each proposal, some majority has accepted nothing in a lower ballot, or has accepted this value in the highest lower ballot."),
        ("Integrity", "A process learns a value, or reports it to a client, only if that value was chosen."),
        ("P2b", "Once a value is chosen, every proposal with a higher ballot has that value."),
        ("Agreement", "Only one value is chosen."),
        ("Validity", "The chosen value is one that a client has proposed."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
    ];

    fn given_parameter(parameters: &Parameters) -> Option<&'static str> {
        if parameters.accepted.is_some() {
            return Some("accepted");
        }
        parameters.promised.is_some().then_some("promised")
    }

    fn given_records(parameters: &Parameters, nodes: u32) -> Result<Vec<Vec<Record>>, String> {
        given::records(parameters, nodes, &listed(parameters.acceptors.as_ref(), nodes))
    }

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Settings>, String> {
        parameters.check(nodes)?;
        let proposers = NodeList::from(listed(parameters.proposers.as_ref(), nodes));
        let acceptors = NodeList::from(listed(parameters.acceptors.as_ref(), nodes));
        let learners = NodeList::from(listed(parameters.learners.as_ref(), nodes));
        let settings = |id: NodeId| Settings {
            acceptors: acceptors.clone(),
            learners: learners.clone(),
            is_proposer: proposers.contains(&id),
            distinguished: parameters.distinguished,
            learning: parameters.learning,
            timeout: parameters.timeout,
            backoff: parameters.backoff,
            nacks: parameters.nacks,
            remembers: parameters.remembers,
            quorum: parameters.quorum,
        };
        Ok(NodeId::all(nodes).map(settings).collect())
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Process>>> {
        invariants::all(nodes, listed(parameters.acceptors.as_ref(), nodes).len())
    }

    fn conformance() -> Option<Box<dyn Conformance>> {
        Some(crate::shared::conformance::checker::<Process>())
    }

    fn measure(_world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Measurements {
        statistics::of_run(notes)
    }

    /// Each operation proposes a value of its own.
    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        // With `colour`, each client keeps one value that is easy to follow in a story.
        if workload.mix.keys().eq(["colour"]) {
            const COLOURS: [&str; 6] = ["red", "blue", "green", "yellow", "white", "black"];
            return Ok(Arc::new(|client, _, _| {
                Some(Operation::Propose { value: COLOURS[client.index() % COLOURS.len()].into() })
            }));
        }
        match workload.mix.keys().find(|kind| *kind != "propose") {
            Some(kind) => Err(format!("paxos has no operation `{kind}`: use propose")),
            None => Ok(Arc::new(|client, number, _| {
                Some(Operation::Propose { value: format!("{client}.{number}") })
            })),
        }
    }

    /// The proposers.
    fn entries(parameters: &Parameters, nodes: u32) -> Vec<NodeId> {
        listed(parameters.proposers.as_ref(), nodes)
    }

    /// Any faults but those of a disk that loses part of what it had promised to keep, and nodes
    /// that lie. A disk that is lost as a whole is borne: its process stays out.
    fn fault_model(parameters: &Parameters, nodes: u32) -> FaultModel {
        let acceptors = listed(parameters.acceptors.as_ref(), nodes);
        let mut families = Family::CRASH_RECOVERY.to_vec();
        families.push(Family::Amnesia);
        FaultModel {
            families,
            down_at_most: (acceptors.len() as u32).saturating_sub(parameters.quorum_of(&acceptors)),
            drift_ppb: 100_000_000,
            bears_harsh: false,
        }
    }

    /// A quorum of the acceptors, and a proposer that may propose.
    fn is_core(parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        let acceptors = listed(parameters.acceptors.as_ref(), nodes);
        let able = set.iter().filter(|id| acceptors.contains(id)).count();
        let proposers = match parameters.distinguished {
            Some(only) => vec![only],
            None => listed(parameters.proposers.as_ref(), nodes),
        };
        able >= parameters.quorum_of(&acceptors) as usize
            && set.iter().any(|id| proposers.contains(id))
    }
}

//! Byzantine fault-tolerant replication: PBFT and basic `HotStuff`.
//!
//! **System model:** partially synchronous, with reliable links. At most f of n > 3f replicas are faulty. A quorum has
//! n − f replicas, which is the papers' 2f + 1 for n = 3f + 1.
//!
//! The replicated service is a log. A client appends a request and learns its sequence number. The node that the client
//! asks runs the client's side of the protocol, and does so honestly even if its replica is a traitor.

mod cost;
mod hotstuff;
mod invariants;
mod messages;
mod pbft;
mod replica;
mod service;
mod traitor;
mod units;
mod view_change;

use std::collections::BTreeMap;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::base::Base;
use orrery_sim::client::Generator;
use orrery_sim::internal::Results;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic, Workload};
use orrery_sim::{
    Bug, Duration, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef, protocol,
};

use self::messages::{KINDS, Message, Note, Operation, Timeout};
use self::replica::Replica;
use crate::byzantine::bugs::{C12, C13, C14, C15, C52, C53, C54, C55};
use crate::byzantine::{asynchrony, traitors};
use crate::shared::kit::{count, measurements, time};

/// PBFT and `HotStuff`: the protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bft;

/// How replicas order requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Algorithm {
    /// Replicas send their votes to all, and keep a primary until it fails.
    Pbft,
    /// Replicas send their votes to a leader, which changes with every request.
    Hotstuff,
}

/// The behaviour of traitors.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Lies {
    /// Nodes with even numbers are told other commands, checkpoints and results.
    Equivocate,
    /// They hide their certificates, and begin their own views as if nothing had been prepared.
    Forget,
    /// They send nothing.
    Silent,
    /// They draw one of these, or the truth, for each message.
    Any,
}

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The algorithm.
    pub algorithm: Algorithm,
    /// The number of traitors.
    pub traitors: u32,
    /// The traitors are consecutive nodes from this one; the last nodes if absent. `n1` leads first.
    pub first_traitor: Option<NodeId>,
    /// The behaviour of traitors.
    pub lies: Lies,
    /// The number f of faults that quorums allow for. If absent, it is (n − 1) / 3, or `traitors` if that is more.
    pub faults: Option<u32>,
    /// How long a replica waits for a request to be executed. It doubles with each timeout in a row.
    pub timeout: Duration,
    /// PBFT takes a checkpoint after this many sequence numbers. Its water marks are twice as far apart.
    pub checkpoint_interval: u32,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            algorithm: Algorithm::Pbft,
            traitors: 0,
            first_traitor: None,
            lies: Lies::Equivocate,
            faults: None,
            timeout: Duration::from_millis(200),
            checkpoint_interval: 100,
        }
    }
}

impl Parameters {
    fn tolerated(&self, nodes: u32) -> u32 {
        self.faults.unwrap_or((nodes.saturating_sub(1) / 3).max(self.traitors))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Config {
    pub parameters: Parameters,
    pub id: NodeId,
    pub nodes: u32,
    pub faults: usize,
    pub is_traitor: bool,
}

impl Config {
    const fn quorum(&self) -> usize {
        self.nodes as usize - self.faults
    }

    /// The replicas lead in turn, beginning with `n1`. PBFT counts views from 0, and `HotStuff` from 1.
    fn leader(&self, view: u64) -> NodeId {
        let first = u64::from(self.parameters.algorithm == Algorithm::Hotstuff);
        NodeId::from_index(((view - first) % u64::from(self.nodes)) as usize)
    }

    fn leads(&self, view: u64) -> bool {
        self.leader(view) == self.id
    }
}

protocol!(Bft {
    Config = Config,
    Message = Message,
    Timer = Timeout,
    Note = Note,
    Operation = Operation,
    Output = usize,
});

impl Registration for Bft {
    type Node = Replica;
    type Parameters = Parameters;

    const NAME: &'static str = "bft";
    const SUMMARY: &'static str = "PBFT and HotStuff: a replicated log that tolerates traitors";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["primary", "backup", "changing", "leader", "replica", "traitor"],
        messages: KINDS,
        timers: &["Timeout"],
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[C12, C13, C14, C15, C52, C53, C54, C55];
    const PROBES: &'static [&'static str] = &["state-transfer"];
    const BASE: Option<&'static Base> = Some(&units::BASE);
    const STATISTICS: &'static [Statistic] = &[
        Statistic {
            name: "messages_per_request",
            scale: 1_000,
            unit: "",
            about: "messages that order a finished request, without the request and its replies",
        },
        time("commit_time", "the mean time from a loyal leader's proposal to its last execution"),
        count("view", "the highest view that a loyal replica entered"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Agreement", "All loyal replicas execute the same command at a sequence number."),
        ("Unique Prepare", "A view prepares at most one command for a sequence number."),
        ("Commit Quorum", "At least f + 1 loyal replicas have prepared each committed command, so that every view change includes one of them."),
        ("Committed Requests Survive", "No later view prepares another command in the place of a committed one."),
        ("Correct Reply", "A client accepts only the result of a loyal replica."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Config>, String> {
        let traitors = traitors(parameters.traitors, parameters.first_traitor, nodes)?;
        let faults = parameters.tolerated(nodes) as usize;
        if nodes as usize <= 2 * faults {
            let (least, safe) = (2 * faults + 1, 3 * faults + 1);
            return Err(format!(
                "f is {faults}: `nodes` must be at least {least} to run, and {safe} to be safe; `faults` sets a lower f"
            ));
        }
        if parameters.timeout == Duration::ZERO || Duration::from_secs(3_600) < parameters.timeout {
            return Err("`timeout` must be positive and at most 1h, such as `200ms`".into());
        }
        if parameters.checkpoint_interval == 0 {
            return Err("`checkpoint_interval` is 0: write 1 or more".into());
        }
        let config = |id| Config {
            parameters: parameters.clone(),
            id,
            nodes,
            faults,
            is_traitor: traitors.contains(&id),
        };
        Ok(NodeId::all(nodes).map(config).collect())
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Replica>>> {
        invariants::monitors(parameters.algorithm)
    }

    fn measure(world: WorldRef<'_, Replica>, notes: &[NoteEntry<Self>]) -> Measurements {
        let (mut proposed, mut took, mut highest) = (BTreeMap::new(), BTreeMap::new(), 0);
        for entry in notes {
            match entry.note {
                Note::Proposed { sequence, command, .. } => {
                    proposed.entry((sequence, command)).or_insert(entry.time);
                }
                Note::Executed { sequence, command } => {
                    let began = proposed.get(&(sequence, command));
                    took.extend(began.map(|began| (sequence, entry.time.since(*began).as_nanos())));
                }
                Note::Entered { view } => highest = view.max(highest),
                _ => {}
            }
        }
        let time = took.values().sum::<u64>().checked_div(took.len() as u64);
        measurements([
            ("messages_per_request", cost::per_request(world, notes)),
            ("commit_time", time),
            ("view", Some(highest)),
        ])
    }

    fn describe_outcome(world: WorldRef<'_, Replica>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        let config = world.config(NodeId(1));
        let traitors: Vec<NodeId> =
            NodeId::all(config.nodes).filter(|id| world.config(*id).is_traitor).collect();
        let conduct = match config.parameters.lies {
            _ if traitors.is_empty() => "",
            Lies::Equivocate => ", with different messages for different replicas",
            Lies::Forget => ", hiding what was prepared",
            Lies::Silent => ", sending nothing",
            Lies::Any => ", lying at random",
        };
        results.add(super::describe_traitors(&traitors) + conduct);
        let Config { nodes, faults, .. } = *config;
        let bound =
            if nodes as usize > 3 * faults { "" } else { ", although N > 3f does not hold" };
        results.add(format!(
            "a quorum is {} of {nodes} replicas, for f = {faults}{bound}",
            config.quorum()
        ));
        results.fill("a request costs <messages_per_request> [message|messages] between replicas");
        match config.parameters.algorithm {
            Algorithm::Pbft => results.fill_or(
                "view",
                "the loyal replicas reach view <view>",
                "no other view begins",
            ),
            Algorithm::Hotstuff => {
                results.fill_if_any("view", "the leader rotates with each view, up to view <view>");
            }
        }
        results.finish()
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        match workload.mix.keys().find(|kind| *kind != "append") {
            Some(kind) => Err(format!("there is no operation `{kind}`: write `append`")),
            None => Ok(Arc::new(|_, _, _| Some(Operation::Append {}))),
        }
    }

    fn fault_model(parameters: &Parameters, nodes: u32) -> FaultModel {
        asynchrony(parameters.tolerated(nodes).saturating_sub(parameters.traitors))
    }
}

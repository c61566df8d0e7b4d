//! Randomised binary consensus (Ben-Or, "Another Advantage of Free Choice", 1983).
//!
//! **System model:** asynchronous, with reliable links. The paper has one protocol for t crashes among more than 2t
//! processes, and one for t traitors among more than 5t. They differ only in three thresholds.

mod process;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::internal::{Results, nodes_by, of_count, of_nodes};
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{Bug, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef, protocol};

use self::process::{Message, Note, Process};
use crate::byzantine::bugs::{C50, C51};
use crate::byzantine::{asynchrony, traitors};
use crate::shared::kit::{Facts, FirstEvents, Invariant, count};

/// Ben-Or's randomised consensus: the protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BenOr;

/// The parameters that a scenario may set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The number of traitors, which are the last nodes. With 0, the protocol for crashes runs.
    pub traitors: u32,
    /// The number t of faults that the thresholds allow for; as many as possible if absent.
    pub faults: Option<u32>,
    /// The number of nodes with the input 1, from `n1` on; half of them if absent. The others have 0.
    pub ones: Option<u32>,
}

impl Parameters {
    fn tolerated(&self, nodes: u32) -> u32 {
        let most = nodes.saturating_sub(1) / if self.traitors == 0 { 2 } else { 5 };
        self.faults.unwrap_or(most.max(self.traitors))
    }
}

/// The thresholds are numbers of messages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Config {
    pub input: u8,
    pub is_traitor: bool,
    pub awaited: usize,
    pub to_propose: usize,
    pub to_adopt: usize,
    pub to_decide: usize,
}

type FirstDecision = Option<(NodeId, u8)>;

fn agreement(
    (first, events): &mut (FirstDecision, FirstEvents<NodeId>),
    node: NodeId,
    note: &Note,
    world: WorldRef<'_, Process>,
) -> Facts {
    let Note::Decided { value, .. } = *note else { return vec![] };
    events.record(node, world.when());
    let first = *first.get_or_insert((node, value));
    let fact = |(node, value)| (node, events.cite(&node, format!("decided {value}")));
    if first.1 == value { vec![] } else { [first, (node, value)].map(fact).into() }
}

fn validity(
    _: &mut FirstDecision,
    node: NodeId,
    note: &Note,
    world: WorldRef<'_, Process>,
) -> Facts {
    let Note::Decided { value, .. } = *note else { return vec![] };
    let mut configs = NodeId::all(world.node_count()).map(|node| world.config(node));
    if configs.any(|config| !config.is_traitor && config.input == value) {
        return vec![];
    }
    vec![
        (node, format!("began with {}, like all loyal nodes", 1 - value)),
        (node, format!("decided {value}, at {}", world.when())),
    ]
}

protocol!(BenOr { Config = Config, Message = Message, Note = Note });

impl Registration for BenOr {
    type Node = Process;
    type Parameters = Parameters;

    const NAME: &'static str = "ben-or";
    const SUMMARY: &'static str =
        "consensus by coin flips, despite crashes or traitors (Ben-Or 1983)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["undecided", "decided", "traitor"],
        messages: Message::VARIANTS,
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[C50, C51];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[count("rounds", "the round of the first decision")];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Agreement", "All loyal processes decide the same bit."),
        ("Validity", "The decided bit is the input of a loyal process."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Config>, String> {
        let traitors = traitors(parameters.traitors, None, nodes)?;
        let (n, t) = (nodes as usize, parameters.tolerated(nodes) as usize);
        let (factor, to_propose, to_adopt, to_decide) = match parameters.traitors {
            0 => (2, n / 2 + 1, 1, t + 1),
            _ => (5, n.midpoint(t) + 1, t + 1, n.midpoint(t) + 1),
        };
        if n <= factor * t {
            let least = factor * t + 1;
            return Err(format!(
                "Ben-Or needs more than {factor}t nodes, and t is {t}: set `nodes` to {least} or more"
            ));
        }
        let ones = parameters.ones.unwrap_or(nodes / 2);
        if nodes < ones {
            return Err(format!(
                "`ones` is {ones}: it must be at most {nodes}, the number of nodes"
            ));
        }
        let config = |node: NodeId| Config {
            input: (node.0 <= ones).into(),
            is_traitor: traitors.contains(&node),
            awaited: n - t,
            to_propose,
            to_adopt,
            to_decide,
        };
        Ok(NodeId::all(nodes).map(config).collect())
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(_parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Process>>> {
        vec![
            Box::new(Invariant::on_notes("Agreement", "Ben-Or 1983", agreement)),
            Box::new(Invariant::on_notes("Validity", "Ben-Or 1983", validity)),
        ]
    }

    fn measure(_world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Measurements {
        vec![(
            "rounds",
            notes.iter().find_map(|entry| match entry.note {
                Note::Decided { round, .. } => round.try_into().ok(),
                Note::Flipped { .. } => None,
            }),
        )]
    }

    fn describe_outcome(world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        let (traitors, loyal): (Vec<NodeId>, Vec<NodeId>) =
            NodeId::all(world.node_count()).partition(|id| world.config(*id).is_traitor);
        if !traitors.is_empty() {
            results.add(super::describe_traitors(&traitors));
        }
        let inputs = nodes_by(loyal.iter().map(|id| (*id, world.config(*id).input)));
        let inputs: Vec<String> = inputs
            .iter()
            .map(|(input, nodes)| of_nodes(nodes, &format!("[begins|begin] with {input}")))
            .collect();
        results.add(inputs.join("; "));
        let mut undecided: Vec<NodeId> =
            loyal.into_iter().filter(|id| world.node(*id).is_some()).collect();
        let mut decisions = vec![];
        let mut flips = 0;
        for entry in notes {
            match entry.note {
                Note::Decided { value, .. } => {
                    decisions.push((entry.node, value));
                    undecided.retain(|id| *id != entry.node);
                }
                Note::Flipped { .. } => flips += 1,
            }
        }
        for (value, nodes) in nodes_by(decisions) {
            results.add(of_nodes(&nodes, &format!("[decides|decide] {value}")));
        }
        if !undecided.is_empty() {
            results.add(of_nodes(&undecided, "[has|have] not decided"));
        }
        results.fill("the first decision comes in round <rounds>");
        results.add(of_count(flips, "[coin is|coins are] flipped"));
        results.finish()
    }

    fn fault_model(parameters: &Parameters, nodes: u32) -> FaultModel {
        asynchrony(parameters.tolerated(nodes).saturating_sub(parameters.traitors))
    }
}

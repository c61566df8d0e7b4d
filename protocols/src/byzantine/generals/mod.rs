//! The Byzantine generals (Lamport, Shostak and Pease 1982; Dolev and Strong 1983).
//!
//! **System model:** synchronous. All generals begin the first round at the start of the run, when a client tells the
//! commander to give its order. Every message arrives within one round.

mod general;
mod oral;
mod signed;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::internal::{counted, nodes_by, of_count, of_nodes};
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Duration, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef, protocol,
};

use self::general::{General, Message, Note, Operation, Order, Round};
use crate::byzantine::bugs::{C47, C48, C49};
use crate::byzantine::traitors;
use crate::shared::kit::{Facts, FirstEvents, Invariant, time};
use crate::shared::undisturbed::require;

type Ctx<'a> = orrery_sim::Context<'a, Generals>;

const COMMANDER: NodeId = NodeId(1);

/// OM(m) keeps every message in memory. This admits OM(5) with 16 generals.
const MAX_MESSAGES: usize = 4_000_000;

/// The Byzantine generals: the protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Generals;

/// How orders are passed on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Algorithm {
    /// OM(m), for more than 3m generals.
    Oral,
    /// SM(m), for any number of generals.
    Signed,
    /// Signed messages, of which a lieutenant relays at most two.
    DolevStrong,
}

/// The behaviour of traitors.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Lies {
    /// A lieutenant relays the opposite order. The commander sends it to lieutenants with odd numbers.
    Opposite,
    /// They send nothing.
    Silent,
    /// The commander shows one lieutenant a second signed order in the last round.
    Late,
    /// Each message is drawn at random. `orrery explore` tries every draw.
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
    /// The traitors are consecutive nodes from this one; the last nodes if absent. The commander is `n1`.
    pub first_traitor: Option<NodeId>,
    /// The behaviour of traitors.
    pub lies: Lies,
    /// The number of rounds, m + 1; `traitors` + 1 if absent.
    pub rounds: Option<u32>,
    /// The length of a round. It must exceed the delay of every message.
    pub round_time: Duration,
    /// With `false`, lieutenants wait for every oral message, unless traitors are `silent`. Exploration needs this.
    pub deadlines: bool,
    /// The commander's order. If absent, it is drawn with `lies = "any"`, and is `attack` otherwise.
    pub order: Option<Order>,
    /// For three generals: the truth tables by which `n2` (low four bits) and `n3` decide, in place of the majority.
    pub rule: Option<u8>,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            algorithm: Algorithm::Oral,
            traitors: 1,
            first_traitor: None,
            lies: Lies::Opposite,
            rounds: None,
            round_time: Duration::from_millis(50),
            deadlines: true,
            order: None,
            rule: None,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Config {
    pub parameters: Parameters,
    pub traitors: Vec<NodeId>,
    pub rounds: usize,
}

impl Config {
    fn has_deadlines(&self) -> bool {
        let Parameters { deadlines, algorithm, lies, .. } = self.parameters;
        deadlines || algorithm != Algorithm::Oral || lies == Lies::Silent
    }
}

/// The order that all loyal lieutenants must follow, and whose it is.
type Binding = Option<(NodeId, Order)>;

/// IC1: all loyal lieutenants obey the same order.
fn ic1(given: &mut Given, node: NodeId, note: &Note, world: WorldRef<'_, General>) -> Facts {
    let Note::Decided { order } = *note else { return vec![] };
    given.events.record(node, world.when());
    let first = *given.order.get_or_insert((node, order));
    let fact = |(node, order)| {
        (node, given.events.cite(&node, format!("is loyal and decided to {order}")))
    };
    if first.1 == order { vec![] } else { [first, (node, order)].map(fact).into() }
}

fn loyal_commander(given: &Given, world: WorldRef<'_, General>) -> Result<(), String> {
    match given.order {
        _ if given.is_checked => Ok(()),
        Some((by, _)) if world.node(by).is_some() => {
            Err("no loyal lieutenant has decided after the order".into())
        }
        Some(_) => Err("the commander has crashed".into()),
        None => Err("no loyal commander has given an order".into()),
    }
}

#[derive(Clone, Default, Serialize)]
struct Given {
    order: Binding,
    events: FirstEvents<NodeId>,
    /// Whether a decision was compared with it.
    #[serde(skip)]
    is_checked: bool,
}

/// IC2: they obey the order of a loyal commander. A commander that crashed is faulty.
fn ic2(given: &mut Given, node: NodeId, note: &Note, world: WorldRef<'_, General>) -> Facts {
    match (note, given.order) {
        (Note::Ordered { order }, _) => {
            given.order = Some((node, *order));
            given.events.record(node, world.when());
        }
        (Note::Decided { order }, Some((by, ordered))) if world.node(by).is_some() => {
            given.is_checked = true;
            if ordered != *order {
                return vec![
                    (
                        by,
                        given.events.cite(&by, format!("is loyal and gave the order to {ordered}")),
                    ),
                    (node, format!("is loyal and decided to {order}, at {}", world.when())),
                ];
            }
        }
        _ => {}
    }
    vec![]
}

protocol!(Generals {
    Config = Config,
    Message = Message,
    Timer = Round,
    Note = Note,
    Operation = Operation,
    Output = Order,
});

impl Registration for Generals {
    type Node = General;
    type Parameters = Parameters;

    const NAME: &'static str = "generals";
    const SUMMARY: &'static str = "the Byzantine generals: oral and signed messages, Dolev-Strong";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["commander", "lieutenant", "traitor"],
        messages: Message::VARIANTS,
        timers: &["Round"],
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[C47, C48, C49];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] =
        &[time("decision_time", "when the last loyal lieutenant decided")];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("IC1", "All loyal lieutenants obey the same order."),
        ("IC2", "If the commander is loyal, all loyal lieutenants obey its order."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Config>, String> {
        let traitors = traitors(parameters.traitors, parameters.first_traitor, nodes)?;
        let rounds = parameters.rounds.unwrap_or(parameters.traitors + 1) as usize;
        let is_oral = parameters.algorithm == Algorithm::Oral;
        let problem = if nodes < 2 {
            "the commander needs a lieutenant: set `nodes` to 2 or more"
        } else if !(1..=nodes as usize).contains(&rounds) {
            "`rounds` must be between 1 and `nodes`: m traitors need m + 1 rounds"
        } else if parameters.round_time == Duration::ZERO {
            "`round_time` is 0s: write a time above the delay of a message, such as `50ms`"
        } else if parameters.rule.is_some() && !(is_oral && nodes == 3 && rounds == 2) {
            "`rule` needs three nodes, two rounds and the algorithm `oral`"
        } else if parameters.lies == Lies::Late && (is_oral || !traitors.contains(&COMMANDER)) {
            "`late` lies need `first_traitor = \"n1\"` and the algorithm `signed` or `dolev-strong`"
        } else if is_oral && MAX_MESSAGES / (nodes as usize - 1) < oral::paths(nodes, rounds) {
            "this needs more than 4 million oral messages: lower `nodes`, `traitors` or `rounds`, or use the algorithm `signed`"
        } else {
            return Ok(vec![
                Config { parameters: parameters.clone(), traitors, rounds };
                nodes as usize
            ]);
        };
        Err(problem.into())
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(_parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<General>>> {
        let source = "Lamport, Shostak and Pease 1982";
        vec![
            Box::new(Invariant::on_notes("IC1", source, ic1).provided(|first, _| {
                require(first.order.is_some(), "no loyal lieutenant has decided")
            })),
            Box::new(Invariant::on_notes("IC2", source, ic2).provided(loyal_commander)),
        ]
    }

    fn measure(_world: WorldRef<'_, General>, notes: &[NoteEntry<Self>]) -> Measurements {
        let last = notes.iter().rfind(|entry| matches!(entry.note, Note::Decided { .. }));
        vec![("decision_time", last.map(|entry| entry.time.as_nanos().cast_signed()))]
    }

    fn describe_outcome(world: WorldRef<'_, General>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let config = world.config(COMMANDER);
        let mut sentences = vec![super::describe_traitors(&config.traitors)];
        let is_loyal_lieutenant = |id: &NodeId| *id != COMMANDER && !config.traitors.contains(id);
        let mut undecided: Vec<NodeId> =
            world.up().map(|(id, _)| id).filter(is_loyal_lieutenant).collect();
        let mut decisions = vec![];
        let mut rejected = 0;
        for entry in notes {
            match entry.note {
                Note::Ordered { order } => sentences
                    .push(format!("the loyal commander {COMMANDER} gives the order to {order}")),
                Note::Decided { order } => {
                    decisions.push((entry.node, order));
                    undecided.retain(|id| *id != entry.node);
                }
                Note::Rejected { .. } => rejected += 1,
            }
        }
        if config.traitors.contains(&COMMANDER) {
            sentences.push(format!(
                "{COMMANDER} is the commander, so the loyal lieutenants only have to agree"
            ));
        }
        for (order, nodes) in nodes_by(decisions) {
            sentences.push(of_nodes(&nodes, &format!("[decides|decide] to {order}")));
        }
        if !undecided.is_empty() {
            sentences.push(of_nodes(&undecided, "[has|have] not decided"));
        }
        if rejected > 0 {
            sentences.push(of_count(rejected, "signed [order is|orders are] rejected"));
        }
        let messages = counted(world.counters().total().sent, "message");
        sentences.push(format!(
            "the algorithm has {}, and sends {messages}",
            counted(config.rounds as u64, "round")
        ));
        sentences
    }

    fn entries(_parameters: &Parameters, _nodes: u32) -> Vec<NodeId> {
        vec![COMMANDER]
    }

    /// A late or lost message would make its sender one more faulty general.
    fn fault_model(_parameters: &Parameters, _nodes: u32) -> FaultModel {
        FaultModel {
            families: vec![Family::Duplication],
            down_at_most: 0,
            drift_ppb: 0,
            bears_harsh: false,
        }
    }
}

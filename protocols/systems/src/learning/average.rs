//! Federated averaging: clients train a model on their own data, and a server averages their models.
//!
//! **Source:** H. B. McMahan et al., "Communication-Efficient Learning of Deep Networks from Decentralized Data",
//! AISTATS 2017, algorithm 1.
#![doc = include_str!("details.md")]

use orrery_sim::internal::{Results, counted};

use super::RETRY;
use super::learner::Learner;
use super::regression::{Examples, Loss, Model};
use crate::prelude::*;

pub(super) const SERVER: NodeId = NodeId(1);
/// The number 1 in a [`Model`].
pub(super) const ONE: i64 = 1_000_000_000_000_000;
/// The minimum distance of rate × curvature from 0 and from 2. Training at this bound takes some 500,000 rounds.
const MARGIN: i64 = ONE / 20_000;

pub(super) use Y10 as COUNTS_UPDATE_TWICE;
pub(super) use Y62 as ACCEPTS_STALE_UPDATE;
pub(super) use Y65 as DROPOUT_UPLOADS_DATA;

bugs! {
    Y10: Easy, "the server counts a repeated update of a client twice",
        breaks ["Exact Average"] of "McMahan et al. 2017, algorithm 1",
        found by ["learning/average-chaos"];
    Y62: Easy, "the server accepts an update of an earlier round",
        breaks ["Exact Average"] of "McMahan et al. 2017, algorithm 1",
        found by ["learning/average-chaos"];
    Y65: Easy, "a client that cannot finish a round sends its examples to the server",
        breaks ["Raw Data Stays Local"] of "McMahan et al. 2017",
        found by ["learning/average", "learning/average-chaos"];
}

/// Federated averaging.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FederatedAveraging;

protocol!(FederatedAveraging {
    Config = Arc<Config>,
    Message = Message,
    Timer = Retry,
    Record = Checkpoint,
    Note = Note,
});

/// The data of a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Dataset {
    /// The second derivative of its loss.
    pub(super) curvature: Millionths,
    /// The intercept with the least loss on these data.
    pub(super) optimum: Millionths,
    /// Its weight in the average.
    pub(super) examples: u32,
}

/// A learning rate. It may exceed 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(
    untagged,
    expecting = "this is not a learning rate: write a positive number, such as `0.1` or `1.2`"
)]
enum Rate {
    Share(Probability),
    Number(Millionths),
}

impl Rate {
    fn billionths(self) -> i128 {
        match self {
            Self::Share(share) => share.as_ppb().into(),
            Self::Number(number) => i128::from(number.0) * 1_000,
        }
    }
}

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The steps of gradient descent that a client takes in a round.
    pub(super) steps: u32,
    /// The learning rate. Its product with each curvature must be below 2.
    rate: Rate,
    /// Training ends after this many rounds if it has not converged before.
    pub(super) rounds: u32,
    /// The data of `n2`, `n3` and so on. A list that is too short is repeated.
    data: Vec<Dataset>,
    /// The number of features of an example. The model has a slope for each, and an intercept.
    pub(super) features: u32,
    /// The most clients that a round asks. All, if absent.
    pub(super) sample: Option<u32>,
    /// The probability that a client drops out of a round.
    pub(super) dropout: Probability,
    /// `sample` and `dropout` apply to this many rounds. Later ones wait for all clients, so that training converges.
    partial_rounds: u32,
    /// How long the server waits before it ends a partial round, or asks again.
    pub(super) deadline: Duration,
    /// Whether clients train. Otherwise they upload their examples, and the server trains.
    pub(super) federated: bool,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            steps: 5,
            rate: Rate::Share(Probability::ratio(1, 10)),
            rounds: 1_000_000,
            data: vec![Dataset {
                curvature: Millionths::ONE,
                optimum: Millionths::ONE,
                examples: 1,
            }],
            features: 0,
            sample: None,
            dropout: Probability::ratio(0, 1),
            partial_rounds: 1_000,
            deadline: RETRY,
            federated: true,
        }
    }
}

impl Parameters {
    fn data_of(&self, client: NodeId) -> &Dataset {
        &self.data[(client.index() - 1) % self.data.len()]
    }

    /// Rate × curvature: the share of the way to the optimum that one step covers, in units of a model.
    pub(super) fn stride(&self, curvature: i128) -> i128 {
        self.rate.billionths().saturating_mul(curvature)
    }

    /// Whether a round may end without some of the clients.
    pub(super) const fn is_partial(&self, round: u32) -> bool {
        round <= self.partial_rounds && (self.sample.is_some() || !self.dropout.is_never())
    }
}

/// What a node has at its start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Config {
    pub(super) parameters: Arc<Parameters>,
    /// The examples of a client, and the loss on them.
    pub(super) local: Option<(Arc<Examples>, Loss)>,
    /// The loss on all data. It is the experimenter's measure, and no message or decision depends on it.
    pub(super) benchmark: Loss,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Message {
    Train { round: u32, model: Model },
    Update { round: u32, model: Model, examples: u32 },
    Upload(Arc<Examples>),
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Train { round, model } => write!(f, "Train {model}, round {round}"),
            Self::Upload(data) => write!(f, "Upload {} examples", data.count),
            Self::Update { round, model, .. } => write!(f, "Update {model}, round {round}"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Retry;

/// The completed rounds and their result.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Checkpoint {
    pub(super) round: u32,
    pub(super) model: Model,
    /// For statistics: the centrally trained model, and the reports of all rounds.
    pub(super) central: Model,
    pub(super) reports: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Note {
    Averaged { round: u32, before: Model, model: Model, clients: Vec<NodeId> },
    Evaluated { round: u32, loss: Millionths, central: Millionths },
    DroppedOut { round: u32 },
    Finished { rounds: u32, model: Model, has_converged: bool },
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Averaged { round, model, .. } => write!(f, "Averaged {model}, round {round}"),
            Self::Evaluated { loss, central, .. } => write!(f, "Evaluated {loss}/{central}"),
            Self::DroppedOut { round } => write!(f, "DroppedOut of round {round}"),
            Self::Finished { model, .. } => write!(f, "Finished at {model}"),
        }
    }
}

impl Registration for FederatedAveraging {
    type Node = Learner;
    type Parameters = Parameters;

    const NAME: &'static str = "federated-averaging";
    const SUMMARY: &'static str = "federated learning by averaging local models (McMahan et al.)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["server", "client"],
        messages: Message::VARIANTS,
        timers: &["Retry"],
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[Y10, Y62, Y65];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[
        decimal("fixed_point", "the intercept to which training converged"),
        count("rounds", "rounds until the end of training"),
        decimal("loss", "the loss of the model on the data of all clients"),
        decimal("central_loss", "the loss after as many steps on one machine with all data"),
        decimal("reports", "clients that reported in time, per round"),
        count("uploads", "messages with raw data"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Raw Data Stays Local", "No client sends its examples."),
        ("Exact Average", "A round averages one update of each of its clients, and each of these updates is from that round."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Arc<Config>>, String> {
        check_range("nodes", nodes, 2..=1_000)?;
        check_range("steps", parameters.steps, 1..=100_000)?;
        check_range("rounds", parameters.rounds, 1..=1_000_000)?;
        check_range("features", parameters.features, 0..=16)?;
        check_range("sample", parameters.sample.unwrap_or(1), 1..=1_000)?;
        let dropout = Millionths(parameters.dropout.as_ppb() / 1_000);
        check_range("dropout", dropout, Millionths(0)..=Millionths(990_000))?;
        check_range("deadline", parameters.deadline, TIMER)?;
        if parameters.data.is_empty() {
            return Err("`data` is empty: describe the data of at least one client".into());
        }
        for data in &parameters.data {
            check_range("optimum", data.optimum, Millionths(0)..=Millionths(100_000_000))?;
            check_range("examples", data.examples, 1..=1_000_000_000)?;
            let stride = parameters.stride(data.curvature.0.into());
            if !(MARGIN.into()..=(2 * ONE - MARGIN).into()).contains(&stride) {
                return Err(format!(
                    "training does not converge with this `rate` and the curvature {}: their product must be from 0.00005 to 1.99995",
                    data.curvature
                ));
            }
        }
        let examples = |id| Arc::new(Examples::of(id, parameters.data_of(id), parameters.features));
        let data: Vec<_> = NodeId::all(nodes).skip(1).map(examples).collect();
        let losses: Vec<_> = data.iter().map(|data| data.loss()).collect();
        let benchmark = Loss::pooled(&losses);
        let server = Config { parameters: Arc::new(parameters.clone()), local: None, benchmark };
        let owned = [None].into_iter().chain(data.into_iter().zip(losses).map(Some));
        Ok(owned.map(|local| Arc::new(Config { local, ..server.clone() })).collect())
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Star)
    }

    fn monitors(parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Learner>>> {
        if !parameters.federated {
            return vec![];
        }
        vec![
            Invariant::always("Raw Data Stays Local", "McMahan et al. 2017", stays_local),
            Invariant::always("Exact Average", "McMahan et al. 2017, algorithm 1", exact_average),
            journal_assertions(Learner::durable_round),
        ]
    }

    fn is_measured(note: &Note) -> bool {
        matches!(note, Note::Finished { .. })
    }

    fn measure(world: WorldRef<'_, Learner>, notes: &[NoteEntry<Self>]) -> Measurements {
        let (fixed_point, rounds) = match notes.last().map(|entry| &entry.note) {
            Some(Note::Finished { rounds, model, has_converged }) => {
                let intercept = (model.0[0] + 500_000) / 1_000_000;
                (has_converged.then_some(intercept), Some((*rounds).into()))
            }
            _ => (None, None),
        };
        let server = world.node(SERVER);
        let [loss, central_loss] =
            [0, 1].map(|which| ratio(server?.losses()[which].0, Millionths::ONE.0));
        vec![
            ("fixed_point", fixed_point),
            ("rounds", rounds),
            ("loss", loss),
            ("central_loss", central_loss),
            ("reports", server.and_then(|it| ratio(it.done.reports, it.done.round))),
            ("uploads", sent(world, &["Upload"])),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Learner>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        if results.value("rounds").is_none() {
            results.add(match world.node(SERVER) {
                Some(server) => format!(
                    "training is not finished after {}",
                    counted(server.done.round.into(), "round")
                ),
                None => "training is not finished, and the server is down".into(),
            });
        } else if results.value("fixed_point").is_some() {
            results.fill("training converges after <rounds> [round|rounds], with the intercept <fixed_point>");
        } else {
            results.fill("training ends after <rounds> [round|rounds]");
        }
        results.fill(
            "the model's loss is <loss>, against <central_loss> on one machine with all data",
        );
        results.fill("on average, <reports> [client reports|clients report] in time for a round");
        results.fill_or(
            "uploads",
            "raw data leaves the clients in <uploads> [message|messages]",
            "no raw data leaves a client",
        );
        results.finish()
    }
}

/// No examples are sent, whether or not they would arrive. All other messages have room only for a model and counts.
fn stays_local(
    (): &mut (),
    step: &Step<FederatedAveraging>,
    world: WorldRef<'_, Learner>,
) -> Facts {
    let sender = step.handled_by.filter(|_| Some(0) < sent(world, &["Upload"]));
    sender.map(|id| (id, format!("sends its examples, at {}", step.when()))).into_iter().collect()
}

/// A round must have the same result as one machine that has the data of its clients. A full round has all clients.
fn exact_average(
    (): &mut (),
    step: &Step<FederatedAveraging>,
    world: WorldRef<'_, Learner>,
) -> Facts {
    let Some(Note::Averaged { round, before, model, clients }) = step.notes.first() else {
        return vec![];
    };
    let parameters = &world.config(SERVER).parameters;
    let updates: Vec<_> = NodeId::all(world.node_count())
        .filter(|id| !parameters.is_partial(*round) || clients.contains(id))
        .filter_map(|id| world.config(id).local.as_ref())
        .map(|(data, loss)| (data.count, loss.train(before.clone(), parameters)))
        .collect();
    let right = Model::average(&updates);
    let error = model.0.iter().zip(&right.0).map(|(a, b)| a.abs_diff(*b)).max().unwrap_or(0);
    let fact = || {
        // The models are printed with two decimals, which can hide their difference.
        let digits = format!("{error:016}");
        let (whole, fraction) = digits.split_at(digits.len() - 15);
        let zeros = fraction.len() - fraction.trim_start_matches('0').len();
        let fraction = &fraction[..fraction.len().min(zeros + 3)];
        format!(
            "ends round {round} with {model}, which is {whole}.{fraction} away from the average {right}, at {}",
            step.when()
        )
    };
    if error == 0 { vec![] } else { vec![(SERVER, fact())] }
}

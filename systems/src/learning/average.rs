//! Federated averaging: clients train a model on their own data, and a server averages their models.
//!
//! **Source:** H. B. McMahan et al., "Communication-Efficient Learning of Deep Networks from Decentralized Data",
//! AISTATS 2017, algorithm 1, with all clients in every round.
//!
//! The model is one number x. The data of a client give it the loss `curvature` (x − `optimum`)² / 2.

use super::RETRY;
use crate::prelude::*;

const SERVER: NodeId = NodeId(1);
/// The number 1 in a [`Model`].
const ONE: i64 = 1_000_000_000_000_000;
/// Training has converged when a round moves the model by at most this many of its smallest units.
const TOLERANCE: u64 = 10;
/// The minimum distance of rate × curvature from 0 and from 2. Training at this bound takes some 500,000 rounds.
const MARGIN: i64 = ONE / 20_000;

easy_bugs! {
    Y10: "the server counts a repeated update of a client twice",
        breaks ["Exact Average"] of "McMahan et al. 2017, algorithm 1",
        found by ["learning/average-chaos"];
    Y62: "the server accepts an update of an earlier round",
        breaks ["Exact Average"] of "McMahan et al. 2017, algorithm 1",
        found by ["learning/average-chaos"];
}

/// Federated averaging.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FederatedAveraging;

type Ctx<'a> = Context<'a, FederatedAveraging>;

impl Protocol for FederatedAveraging {
    type Config = Arc<Parameters>;
    type Message = Message;
    type Timer = Retry;
    type Record = Checkpoint;
    type Note = Note;
    type Operation = ();
    type Output = ();
}

/// The data of a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Dataset {
    /// The second derivative of its loss.
    curvature: Millionths,
    /// The model with the least loss on these data.
    optimum: Millionths,
    /// Its weight in the average.
    examples: u32,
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
    steps: u32,
    /// The learning rate. Its product with each curvature must be below 2.
    rate: Rate,
    /// Training ends after this many rounds if it has not converged before.
    rounds: u32,
    /// The data of `n2`, `n3` and so on. A list that is too short is repeated.
    data: Vec<Dataset>,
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
        }
    }
}

impl Parameters {
    fn data_of(&self, client: NodeId) -> &Dataset {
        &self.data[(client.index() - 1) % self.data.len()]
    }

    /// Rate × curvature: the share of the way to the optimum that one step covers, in units of a model.
    fn stride(&self, data: &Dataset) -> i128 {
        self.rate.billionths().saturating_mul(data.curvature.0.into())
    }

    /// `ClientUpdate` of algorithm 1.
    fn train(&self, client: NodeId, mut model: Model) -> Model {
        let data = self.data_of(client);
        let optimum = i128::from(data.optimum.0) * i128::from(BILLION);
        for _ in 0..self.steps {
            let change = self.stride(data) * (i128::from(model.0) - optimum) / i128::from(ONE);
            model.0 -= change as i64;
        }
        model
    }

    /// The mean of the clients' models, weighted by their examples.
    fn average(&self, updates: &[(NodeId, Model)]) -> Model {
        let weight = |client| i128::from(self.data_of(client).examples);
        let sum: i128 = updates.iter().map(|(id, model)| weight(*id) * i128::from(model.0)).sum();
        Model((sum / updates.iter().map(|(id, _)| weight(*id)).sum::<i128>()) as i64)
    }
}

/// A number with 15 decimal places. It prints with six.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Model(i64);

impl fmt::Display for Model {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let size = Millionths((self.0.unsigned_abs() + BILLION / 2) / BILLION);
        write!(f, "{}{size}", if self.0 < 0 { "-" } else { "" })
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Message {
    Train { round: u32, model: Model },
    Update { round: u32, model: Model },
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Train { round, model } => write!(f, "Train {model}, round {round}"),
            Self::Update { round, model } => write!(f, "Update {model}, round {round}"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Retry;

/// The completed rounds and their result.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Checkpoint(u32, Model);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Note {
    Averaged { round: u32, before: Model, model: Model },
    Finished { rounds: u32, model: Model, has_converged: bool },
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Averaged { round, model, .. } => write!(f, "Averaged {model}, round {round}"),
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
    const BUGS: &'static [Bug] = &[Y10, Y62];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[
        decimal("fixed_point", "the model to which training converged"),
        count("rounds", "rounds until the end of training"),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Arc<Parameters>>, String> {
        check_range("nodes", nodes, 2..=1_000)?;
        check_range("steps", parameters.steps, 1..=100_000)?;
        check_range("rounds", parameters.rounds, 1..=1_000_000)?;
        if parameters.data.is_empty() {
            return Err("`data` is empty: describe the data of at least one client".into());
        }
        for data in &parameters.data {
            check_range("optimum", data.optimum, Millionths(0)..=Millionths(100_000_000))?;
            check_range("examples", data.examples, 1..=1_000_000_000)?;
            if !(MARGIN.into()..=(2 * ONE - MARGIN).into()).contains(&parameters.stride(data)) {
                return Err(format!(
                    "training does not converge with this `rate` and the curvature {}: their product must be from 0.00005 to 1.99995",
                    data.curvature
                ));
            }
        }
        Ok(shared(parameters, nodes))
    }

    fn monitors(_: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Learner>>> {
        vec![Invariant::always("Exact Average", "McMahan et al. 2017, algorithm 1", exact_average)]
    }

    fn is_measured(note: &Note) -> bool {
        matches!(note, Note::Finished { .. })
    }

    fn statistics(_: WorldRef<'_, Learner>, notes: &[NoteEntry<Self>]) -> Vec<Option<i64>> {
        let Some(Note::Finished { rounds, model, has_converged }) = notes.last().map(|e| &e.note)
        else {
            return vec![None; 2];
        };
        vec![has_converged.then_some((model.0 + 500_000) / 1_000_000), Some((*rounds).into())]
    }
}

/// A round must have the same result as one machine that has the data of all clients.
fn exact_average(
    (): &mut (),
    step: &Step<FederatedAveraging>,
    world: WorldRef<'_, Learner>,
) -> Facts {
    let Some(&Note::Averaged { round, before, model }) = step.notes.first() else { return vec![] };
    let (parameters, clients) = (world.config(SERVER), NodeId::all(world.node_count()).skip(1));
    let updates: Vec<_> = clients.map(|id| (id, parameters.train(id, before))).collect();
    let right = parameters.average(&updates);
    let error = model.0 - right.0;
    let fact = || format!("ends round {round} with {model}, {error}e-15 from the average {right}");
    if model == right { vec![] } else { vec![(SERVER, fact())] }
}

/// The server or a client.
#[derive(Clone, Debug, Serialize)]
pub struct Learner {
    #[serde(skip)]
    parameters: Arc<Parameters>,
    id: NodeId,
    round: u32,
    model: Model,
    /// The server's model of the round before.
    previous: Option<Model>,
    /// The updates that the server has for this round.
    updates: Vec<(NodeId, Model)>,
}

impl Node for Learner {
    type Protocol = FederatedAveraging;

    fn on_start(start: Start<'_, FederatedAveraging>, ctx: &mut Ctx<'_>) -> Self {
        let Checkpoint(round, model) =
            start.journal.records().next_back().cloned().unwrap_or_default();
        let (parameters, id) = (start.config.clone(), start.id);
        let mut node = Self { parameters, id, round, model, previous: None, updates: vec![] };
        if id == SERVER {
            node.round += 1;
            node.ask_clients(ctx);
        }
        node
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Train { round, model } => {
                (self.round, self.model) = (round, self.parameters.train(self.id, model));
                ctx.send(SERVER, Message::Update { round, model: self.model });
            }
            Message::Update { round, .. } if round != self.round && !ctx.bug(&Y62) => {}
            Message::Update { .. } if self.has_update_of(from) && !ctx.bug(&Y10) => {}
            Message::Update { model, .. } => {
                self.updates.push((from, model));
                if self.updates.len() + 1 == ctx.node_count() as usize {
                    self.end_round(ctx);
                }
            }
        }
    }

    fn on_timer(&mut self, Retry: Retry, ctx: &mut Ctx<'_>) {
        self.ask_clients(ctx);
    }

    fn role(&self) -> &'static str {
        if self.id == SERVER { "server" } else { "client" }
    }

    fn sketch(&self) -> Option<Sketch> {
        let sketch = Sketch::new().column("round", self.round).column("model", self.model);
        if self.id != SERVER {
            return Some(sketch.column("own optimum", self.parameters.data_of(self.id).optimum));
        }
        let updates = listed(Tone::Good, self.updates.iter().map(|(client, _)| client));
        let thousandths = self.model.0 / (ONE / 1_000);
        Some(sketch.column("updates", updates).curve("model x 1000", Combine::Sum, thousandths))
    }

    fn label(data: Labelled<'_, FederatedAveraging>) -> Option<String> {
        label(data)
    }
}

impl Learner {
    fn has_update_of(&self, client: NodeId) -> bool {
        self.updates.iter().any(|(sender, _)| *sender == client)
    }

    fn ask_clients(&self, ctx: &mut Ctx<'_>) {
        for client in ctx.others().filter(|client| !self.has_update_of(*client)) {
            ctx.send(client, Message::Train { round: self.round, model: self.model });
        }
        ctx.set_timer(Retry, RETRY);
    }

    /// The last round keeps its updates, so that repeated ones are still recognised.
    fn end_round(&mut self, ctx: &mut Ctx<'_>) {
        let (round, before) = (self.round, self.model);
        let model = self.parameters.average(&self.updates);
        ctx.note(Note::Averaged { round, before, model });
        // Rounding can make a model alternate between two values for ever.
        let has_converged = model.0.abs_diff(before.0) <= TOLERANCE || self.previous == Some(model);
        (self.previous, self.model) = (Some(before), model);
        if has_converged || self.parameters.rounds <= round {
            ctx.cancel_timer(Retry);
            return ctx.note(Note::Finished { rounds: round, model, has_converged });
        }
        ctx.checkpoint(vec![Checkpoint(round, model)]);
        ctx.sync();
        self.round += 1;
        self.updates.clear();
        self.ask_clients(ctx);
    }
}

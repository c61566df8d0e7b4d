//! The server and the clients.

use super::average::{
    ACCEPTS_STALE_UPDATE, COUNTS_UPDATE_TWICE, DROPOUT_UPLOADS_DATA, ONE, SERVER,
};
use super::average::{Checkpoint, Config, FederatedAveraging, Message, Note, Retry};
use super::regression::{Examples, Loss, Model, rounded};
use crate::prelude::*;

type Ctx<'a> = Context<'a, FederatedAveraging>;

/// The most that the last round moves the intercept, and a slope. Only the intercept is a statistic.
const TOLERANCE: [u64; 2] = [10, ONE.unsigned_abs() / 10_000_000];

/// The server or a client.
#[derive(Clone, Debug, Serialize)]
pub struct Learner {
    #[serde(skip)]
    config: Arc<Config>,
    id: NodeId,
    round: u32,
    model: Model,
    /// The server's model of the round before, if all clients took part.
    previous: Option<Model>,
    /// The clients of this round, those that have reported, and their examples and models.
    sample: Vec<NodeId>,
    reported: Vec<NodeId>,
    updates: Vec<(u32, Model)>,
    /// The raw data that the node has received.
    collected: BTreeMap<NodeId, Arc<Examples>>,
    pub(super) done: Checkpoint,
    /// What the figure shows for the latest round in which the node took part.
    #[serde(skip)]
    shown: Option<Cell>,
    #[serde(skip)]
    backoff: Backoff,
}

impl Node for Learner {
    type Protocol = FederatedAveraging;

    fn on_start(start: Start<'_, FederatedAveraging>, ctx: &mut Ctx<'_>) -> Self {
        let zero = Model(vec![0; start.config.parameters.features as usize + 1]);
        let first = Checkpoint { model: zero.clone(), central: zero, ..Checkpoint::default() };
        let done = start.journal.records().next_back().cloned().unwrap_or(first);
        let mut node = Self {
            config: start.config.clone(),
            id: start.id,
            round: 0,
            model: done.model.clone(),
            previous: None,
            sample: vec![],
            reported: vec![],
            updates: vec![],
            collected: BTreeMap::new(),
            done,
            shown: None,
            backoff: Backoff::default(),
        };
        if node.id == SERVER {
            node.begin_round(ctx);
        }
        node
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        let mut is_repeated = self.reported.contains(&from);
        bug!(ctx, COUNTS_UPDATE_TWICE, is_repeated = false);
        let mut is_stale = matches!(message, Message::Update { round, .. } if round != self.round);
        bug!(ctx, ACCEPTS_STALE_UPDATE, is_stale = false);
        match message {
            Message::Train { round, model } => return self.train(round, model, ctx),
            _ if !self.sample.contains(&from) || is_repeated || is_stale => return,
            Message::Update { model, examples, .. } => self.updates.push((examples, model)),
            Message::Upload(data) => _ = self.collected.insert(from, data),
        }
        self.reported.push(from);
        self.backoff.reset();
        if self.reported.len() == self.sample.len() {
            self.end_round(ctx);
        }
    }

    fn on_timer(&mut self, Retry: Retry, ctx: &mut Ctx<'_>) {
        if !self.config.parameters.is_partial(self.round) {
            self.backoff.repeat();
            self.ask_clients(ctx);
        } else if self.reported.is_empty() {
            self.begin_round(ctx);
        } else {
            self.end_round(ctx);
        }
    }

    fn role(&self) -> &'static str {
        if self.id == SERVER { "server" } else { "client" }
    }

    fn sketch(&self) -> Option<Sketch> {
        let held =
            self.config.local.iter().map(|(examples, _)| examples).chain(self.collected.values());
        let sketch = Sketch::new()
            .column("examples", held.map(|data| u64::from(data.count)).sum::<u64>())
            .column("latest round", Cell::or_dash(self.shown.clone()));
        if self.id != SERVER {
            return Some(sketch);
        }
        Some(sketch.curve("loss x 1000", Combine::Sum, self.losses()[0].0 / 1_000))
    }

    fn label(data: Labelled<'_, FederatedAveraging>) -> Option<String> {
        match data {
            Labelled::Record(done) => Some(format!("Checkpoint of round {}", done.round)),
            _ => label(data),
        }
    }
}

impl Learner {
    /// The loss on all data of the server's model, and of the centrally trained one.
    pub(super) fn losses(&self) -> [Millionths; 2] {
        [&self.done.model, &self.done.central].map(|model| self.config.benchmark.of(model))
    }

    /// A round begins from the model on the disk. The last round's result is not stored.
    pub(super) fn durable_round(&self, mut records: Records<'_, Checkpoint>) -> Option<String> {
        if self.sample.is_empty() {
            return None;
        }
        let completed = (1 < self.round).then(|| (self.round - 1, self.model.to_string()));
        let stored = records.next_back().map(|done| (done.round, done.model.to_string()));
        differs("the model of round", completed, stored)
    }

    fn show(&mut self, Cell { tone, text }: Cell) {
        self.shown = Some(tone.on(format!("{}: {text}", self.round)));
    }

    fn train(&mut self, round: u32, model: Model, ctx: &mut Ctx<'_>) {
        let Config { parameters, local: Some((data, loss)), .. } = &*self.config else { return };
        self.round = round;
        let mut drops = parameters.is_partial(round) && happens(parameters.dropout, ctx);
        let mut uploads = !parameters.federated;
        bug!(ctx, DROPOUT_UPLOADS_DATA, {
            uploads |= drops;
            drops = false;
        });
        if drops {
            ctx.note(Note::DroppedOut { round });
            self.show(Tone::Warning.on("dropped out"));
        } else if uploads {
            ctx.send(SERVER, Message::Upload(data.clone()));
            self.show(Tone::Bad.on("sent raw data"));
        } else {
            self.model = loss.train(model, parameters);
            let (model, examples) = (self.model.clone(), data.count);
            ctx.send(SERVER, Message::Update { round, model, examples });
            self.show(Tone::Good.on("sent its model"));
        }
    }

    fn begin_round(&mut self, ctx: &mut Ctx<'_>) {
        let parameters = &self.config.parameters;
        (self.round, self.sample) = (self.done.round + 1, ctx.others().collect());
        let size = parameters.sample.filter(|_| parameters.is_partial(self.round));
        while size.is_some_and(|size| (size as usize) < self.sample.len()) {
            self.sample.remove(ctx.below(self.sample.len() as u64) as usize);
        }
        self.updates.clear();
        self.ask_clients(ctx);
    }

    fn ask_clients(&self, ctx: &mut Ctx<'_>) {
        for client in self.sample.iter().filter(|client| !self.reported.contains(client)) {
            ctx.send(*client, Message::Train { round: self.round, model: self.model.clone() });
        }
        ctx.set_timer(Retry, self.backoff.wait(self.config.parameters.deadline));
    }

    fn end_round(&mut self, ctx: &mut Ctx<'_>) {
        let Config { parameters, benchmark, .. } = &*self.config.clone();
        let (round, before) = (self.round, self.model.clone());
        let model = if self.updates.is_empty() {
            let parts: Vec<_> = self.collected.values().map(|data| data.loss()).collect();
            Loss::pooled(&parts).train(before.clone(), parameters)
        } else {
            Model::average(&self.updates)
        };
        let (clients, is_full) =
            (std::mem::take(&mut self.reported), !parameters.is_partial(round));
        let is_still = |i: usize| {
            model.0[i].abs_diff(before.0[i]) <= TOLERANCE[i.min(1)]
                // Rounding can make a weight alternate between two values for ever.
                || self.previous.as_ref().is_some_and(|it| it.0[i] == model.0[i])
        };
        let has_converged = is_full && (0..model.0.len()).all(is_still);
        (self.previous, self.model) = (is_full.then(|| before.clone()), model.clone());
        let central = benchmark.train(self.done.central.clone(), parameters);
        let reports = self.done.reports + clients.len() as u32;
        self.done = Checkpoint { round, model: model.clone(), central, reports };
        let [loss, central] = self.losses();
        self.shown =
            Some(format!("loss {}, central {}", rounded(loss, 2), rounded(central, 2)).into());
        ctx.note(Note::Averaged { round, before, model: model.clone(), clients });
        ctx.note(Note::Evaluated { round, loss, central });
        if has_converged || parameters.rounds <= round {
            self.sample.clear();
            ctx.cancel_timer(Retry);
            return ctx.note(Note::Finished { rounds: round, model, has_converged });
        }
        ctx.checkpoint(vec![self.done.clone()]);
        ctx.sync();
        self.begin_round(ctx);
    }
}

//! Ring all-reduce: every worker gets the sum of all gradients, and sends less than twice the size of one.
//!
//! **Source:** P. Patarasuk and X. Yuan, "Bandwidth Optimal All-reduce Algorithms for Clusters of Workstations", JPDC 2009.
//!
//! A gradient has one chunk for each of the p workers. In each step, a worker passes one chunk to its successor. The
//! first p − 1 steps add the chunks (reduce-scatter), and the next p − 1 distribute the sums (all-gather).

use orrery_sim::internal::{Results, of_nodes};

use crate::prelude::*;
use std::ops::Range;

use super::RETRY;

use Y63 as ADDS_CHUNK_TWICE;

bugs! {
    Y63: Easy, "a worker adds a repeated chunk again",
        breaks ["Exact Sum"] of "Patarasuk and Yuan 2009", found by ["learning/all-reduce-chaos"];
}

/// Ring all-reduce and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AllReduce;

type Ctx<'a> = Context<'a, AllReduce>;

protocol!(AllReduce {
    Config = Arc<Parameters>,
    Message = Message,
    Timer = Retry,
    Record = Vec<u64>,
    Note = Note,
});

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The number of values in a gradient.
    length: u32,
}

impl Default for Parameters {
    fn default() -> Self {
        Self { length: 60 }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Message {
    Chunk { step: usize, chunk: usize, values: Vec<u64> },
    Ack { steps: usize },
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Chunk { step, chunk, .. } => write!(f, "Chunk {chunk}, step {step}"),
            Self::Ack { steps } => write!(f, "Ack {steps} steps"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Retry;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Note {
    Scattered { chunk: usize },
    Reduced,
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Scattered { chunk } => write!(f, "Scattered chunk {chunk}"),
            Self::Reduced => f.write_str("Reduced"),
        }
    }
}

impl Registration for AllReduce {
    type Node = Worker;
    type Parameters = Parameters;

    const NAME: &'static str = "all-reduce";
    const SUMMARY: &'static str = "ring all-reduce of gradients (Patarasuk and Yuan)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["scatter", "gather", "done"],
        messages: Message::VARIANTS,
        timers: &["Retry"],
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[Y63];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[
        count("steps", "the most chunks that a worker received"),
        decimal("traffic", "the values that a worker sent on average, in gradients"),
        time("completion", "the time until all workers have the sum"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Exact Sum", "Every worker ends with the sum of all gradients."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Arc<Parameters>>, String> {
        check_range("nodes", nodes, 2..=512)?;
        check_range("length", parameters.length, 1..=10_000)?;
        Ok(shared(parameters, nodes))
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Ring)
    }

    fn monitors(_: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Worker>>> {
        vec![
            Invariant::when_applicable(
                "Exact Sum",
                "Patarasuk and Yuan 2009",
                exact_sum,
                "no worker has finished",
            ),
            journal_assertions(durable_steps),
        ]
    }

    fn measure(world: WorldRef<'_, Worker>, notes: &[NoteEntry<Self>]) -> Measurements {
        let workers = || world.up().map(|(_, worker)| worker);
        let sent: usize = workers().map(|worker| worker.values_sent).sum();
        let is_done =
            workers().filter(|worker| worker.is_done()).count() == world.node_count() as usize;
        vec![
            (
                "steps",
                workers().map(|worker| worker.received).max().and_then(|most| most.try_into().ok()),
            ),
            ("traffic", ratio(sent, workers().map(|worker| worker.values.len()).sum())),
            (
                "completion",
                notes
                    .last()
                    .filter(|_| is_done)
                    .and_then(|last| last.time.as_nanos().try_into().ok()),
            ),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Worker>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        results.fill("all workers have the sum after <steps> [step|steps] and <completion>");

        if results.value("completion").is_none() {
            let waiting: Vec<NodeId> =
                world.up().filter(|(_, worker)| !worker.is_done()).map(|(id, _)| id).collect();
            if !waiting.is_empty() {
                results.add(format!(
                    "the ring is not finished: {}",
                    of_nodes(&waiting, "[lacks|lack] the sum")
                ));
            } else if world.up().next().is_some() {
                results.add("all running workers have the sum");
            } else {
                results.add("no worker is running");
            }
        }
        results.fill_if_any(
            "completion",
            "on average, a worker sends <traffic> [time|times] the size of its gradient",
        );
        results.finish()
    }
}

/// One value of the gradient with which a worker starts.
fn gradient(worker: NodeId, place: usize) -> u64 {
    1 + (u64::from(worker.0).pow(2) + place as u64 * u64::from(worker.0 + 6)) % 97
}

/// A worker ends with the sum of all gradients, which the monitor computes once.
fn exact_sum(
    sum: &mut Vec<u64>,
    step: &Step<AllReduce>,
    world: WorldRef<'_, Worker>,
) -> Option<Facts> {
    let id = step.handled_by.filter(|_| step.notes.contains(&Note::Reduced));
    let Worker { id, values, .. } = world.node(id?)?;
    let total = |place| NodeId::all(world.node_count()).map(|id| gradient(id, place)).sum::<u64>();
    sum.extend((sum.len()..values.len()).map(total));
    let wrong = (0..values.len()).find(|place| values[*place] != sum[*place]);
    let fact = |at: usize| {
        (
            *id,
            format!("has {} at place {at}, at {}; the sum is {}", values[at], step.when(), sum[at]),
        )
    };
    Some(wrong.map(fact).into_iter().collect())
}

/// Each step that a worker acknowledges has one record.
fn durable_steps(worker: &Worker, records: Records<'_, Vec<u64>>) -> Option<String> {
    differs("the number of", [("steps", worker.received)], [("steps", records.count())])
}

#[derive(Clone, Debug, Serialize)]
pub struct Worker {
    id: NodeId,
    values: Vec<u64>,
    /// The number of gradients that are summed in each chunk.
    summands: Vec<usize>,
    /// The number of steps whose chunk has arrived.
    received: usize,
    /// The number of steps that the successor has acknowledged.
    acknowledged: usize,
    values_sent: usize,
    #[serde(skip)]
    backoff: Backoff,
}

impl Node for Worker {
    type Protocol = AllReduce;

    fn on_start(start: Start<'_, AllReduce>, ctx: &mut Ctx<'_>) -> Self {
        let (id, length) = (start.id, start.config.length as usize);
        let values = (0..length).map(|place| gradient(id, place)).collect();
        let summands = vec![1; ctx.node_count() as usize];
        let mut worker = Self {
            id,
            values,
            summands,
            received: 0,
            acknowledged: 0,
            values_sent: 0,
            backoff: Backoff::default(),
        };
        start.journal.records().for_each(|values| worker.advance(values, ctx));
        worker.send(0, ctx);
        worker
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Chunk { step, values, .. } => {
                bug!(ctx, ADDS_CHUNK_TWICE, {
                    if step < self.received {
                        self.merge(step, &values);
                    }
                });
                if step == self.received {
                    self.advance(&values, ctx);
                    ctx.append(values);
                    ctx.sync();
                    self.send(self.received, ctx);
                }
                ctx.send(from, Message::Ack { steps: self.received });
            }
            Message::Ack { steps } => {
                self.backoff.reset();
                self.acknowledged = self.acknowledged.max(steps);
                if self.acknowledged == self.steps() {
                    ctx.cancel_timer(Retry);
                }
            }
        }
    }

    fn on_timer(&mut self, Retry: Retry, ctx: &mut Ctx<'_>) {
        self.backoff.repeat();
        self.send(self.acknowledged, ctx);
    }

    fn role(&self) -> &'static str {
        ["scatter", "gather", "done"][self.received / (self.summands.len() - 1)]
    }

    fn sketch(&self) -> Option<Sketch> {
        let workers = self.summands.len();
        let sketch = Sketch::new().column("steps", self.received);
        let sketch = sketch.strip("summands in chunk", 0..workers as u64, |chunk| {
            Some(match self.summands[chunk as usize] {
                all if all == workers => Slot::new(all, Tone::Good, Stage::Applied),
                some => Slot::new(some, Tone::Plain, Stage::Accepted),
            })
        });
        let sketch = sketch.legend(&[(Stage::Accepted, "partial sum"), (Stage::Applied, "total")]);
        let complete = self.summands.iter().filter(|summands| **summands == workers).count();
        Some(sketch.curve("complete chunks", Combine::Sum, complete))
    }

    fn label(data: Labelled<'_, AllReduce>) -> Option<String> {
        label(data)
    }
}

impl Worker {
    const fn steps(&self) -> usize {
        2 * (self.summands.len() - 1)
    }

    const fn is_done(&self) -> bool {
        self.received == self.steps()
    }

    /// The chunk that the worker sends in a step, and its places. The worker receives that chunk in the step before.
    fn chunk(&self, step: usize) -> (usize, Range<usize>) {
        let (workers, length) = (self.summands.len(), self.values.len());
        let chunk = (self.id.index() + 2 * workers - step) % workers;
        (chunk, chunk * length / workers..(chunk + 1) * length / workers)
    }

    /// Sends the chunks from step `first` on, as far as they are known. A chunk is overwritten only after its sum has
    /// travelled around the ring, so the successor has it by then and ignores a repetition.
    fn send(&mut self, first: usize, ctx: &mut Ctx<'_>) {
        for step in first..self.steps().min(self.received + 1) {
            let (chunk, places) = self.chunk(step);
            self.values_sent += places.len();
            let message = Message::Chunk { step, chunk, values: self.values[places].to_vec() };
            ctx.send(successor(self.id, ctx.node_count()), message);
            ctx.set_timer(Retry, self.backoff.wait(RETRY));
        }
    }

    fn merge(&mut self, step: usize, values: &[u64]) {
        let ((chunk, places), workers) = (self.chunk(step + 1), self.summands.len());
        for (sum, value) in self.values[places].iter_mut().zip(values) {
            *sum = if step < workers - 1 { *sum + value } else { *value };
        }
        self.summands[chunk] = workers.min(step + 2);
    }

    fn advance(&mut self, values: &[u64], ctx: &mut Ctx<'_>) {
        self.merge(self.received, values);
        self.received += 1;
        if self.is_done() {
            ctx.note(Note::Reduced);
        } else if 2 * self.received == self.steps() {
            ctx.note(Note::Scattered { chunk: self.chunk(self.received).0 });
        }
    }
}

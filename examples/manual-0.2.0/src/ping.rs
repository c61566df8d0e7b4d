//! Ping: an introduction. `n1` greets the other nodes and waits until each has answered. It consists of thirty lines of
//! protocol that demonstrate all tools: messages, a timer, notes, a probe, client operations, a planted bug, an
//! invariant and a statistic.
//!
//! **Source:** none. It is the request and response of which all protocols consist.
//!
//! **System model:** asynchronous; messages may be lost, duplicated and overtaken; nodes may crash and restart, and
//! then lose everything.
//!
//! It teaches one thing: answers must not be counted if the network may duplicate messages. So `n1` keeps a *set* of
//! the nodes that have not answered, and not the number of those that have. The bug `H1` counts.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::client::Generator;
use orrery_sim::figure::{Cell, Combine, Tone};
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic, Workload};
use orrery_sim::{
    Bug, Context, Duration, EventTime, Labelled, Monitor, Node, NodeId, OperationId, Registration,
    Results, Sketch, Start, Step, Topology, Violation, Vocabulary, WorldRef, bug, bugs, of_count,
    protocol,
};

/// Who greets.
const GREETER: NodeId = NodeId(1);

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ping;

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// How long `n1` waits before it pings the nodes that have not answered again. Any positive
    /// time is safe.
    pub resend: Duration,
}

impl Default for Parameters {
    fn default() -> Self {
        Self { resend: Duration::from_millis(100) }
    }
}

/// The messages, in the order of a run without faults.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// From `n1`: are you there?
    Ping {
        /// For which greeting.
        greeting: OperationId,
    },
    /// To `n1`: I am here.
    Pong {
        /// The greeting of the ping.
        greeting: OperationId,
    },
}

/// A node has not answered for some time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Resend;

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// `n1` counted a response.
    Answered {
        /// Whose.
        by: NodeId,
        /// To which greeting.
        greeting: OperationId,
    },
    /// All others have answered.
    Greeted {
        /// Which greeting is done.
        greeting: OperationId,
    },
}

/// What a client requests of `n1`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, strum::VariantNames)]
#[serde(deny_unknown_fields)]
pub enum Operation {
    /// Greet all other nodes.
    Greet {},
}

/// The result of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Output {
    /// Every other node has answered.
    AllAnswered,
}

protocol!(Ping {
    Config = Parameters,
    Message = Message,
    Timer = Resend,
    Note = Note,
    Operation = Operation,
    Output = Output,
});

/// A greeting in progress.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
struct Greeting {
    /// Who has not answered.
    missing: BTreeSet<NodeId>,
    /// How many have.
    answers: u32,
}

/// A node: either the greeter, or one that answers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Peer {
    resend: Duration,
    greetings: BTreeMap<OperationId, Greeting>,
}

impl Node for Peer {
    type Protocol = Ping;

    fn on_start(start: Start<'_, Ping>, _ctx: &mut Context<'_, Ping>) -> Self {
        Self { resend: start.config.resend, greetings: BTreeMap::new() }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Ping>) {
        match message {
            Message::Ping { greeting } => ctx.send(from, Message::Pong { greeting }),
            Message::Pong { greeting } => self.count_answer(from, greeting, ctx),
        }
    }

    fn on_timer(&mut self, Resend: Resend, ctx: &mut Context<'_, Ping>) {
        self.ping_again(ctx);
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Ping>) {
        match operation {
            Operation::Greet {} if ctx.id() == GREETER => self.greet(id, ctx),
            Operation::Greet {} => ctx.redirect(id, Some(GREETER)),
        }
    }

    fn role(&self) -> &'static str {
        if self.greetings.is_empty() { "idle" } else { "greeting" }
    }

    fn sketch(&self) -> Option<Sketch> {
        let oldest = self.greetings.values().next();
        let missing = oldest.into_iter().flat_map(|greeting| &greeting.missing);
        let sketch = Sketch::new()
            .column("greetings", listed(Tone::Plain, self.greetings.keys()))
            .column("answers", listed(Tone::Plain, oldest.map(|greeting| greeting.answers)))
            .column("waits for", listed(Tone::Warning, missing))
            .curve("missing answers", Combine::Sum, oldest.map_or(0, |round| round.missing.len()));
        Some(sketch)
    }

    fn label(data: Labelled<'_, Ping>) -> Option<String> {
        Some(match data {
            Labelled::Message(Message::Ping { greeting }) => format!("Ping {greeting}"),
            Labelled::Message(Message::Pong { greeting }) => format!("Pong {greeting}"),
            Labelled::Note(Note::Answered { by, greeting }) => {
                format!("Answered {greeting} by {by}")
            }
            Labelled::Note(Note::Greeted { greeting }) => format!("Greeted {greeting}"),
            Labelled::Operation(Operation::Greet {}) => String::from("Greet"),
            Labelled::Timer(_) | Labelled::Record(()) | Labelled::Output(_) => return None,
        })
    }
}

/// A cell of the sketch with the first five items.
fn listed(tone: Tone, items: impl IntoIterator<Item: ToString>) -> Cell {
    let mut words: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    if words.len() > 5 {
        words.truncate(5);
        words.push(String::from(".."));
    }
    Cell::or_dash((!words.is_empty()).then(|| tone.on(words.join(" "))))
}

impl Peer {
    /// Pings all other nodes. If a client retries a greeting that is in progress, it simply continues to wait.
    fn greet(&mut self, id: OperationId, ctx: &mut Context<'_, Ping>) {
        if self.greetings.contains_key(&id) {
            return;
        }
        let missing: BTreeSet<NodeId> = ctx.others().collect();
        if missing.is_empty() {
            return ctx.complete(id, Output::AllAnswered);
        }
        self.greetings.insert(id, Greeting { missing, answers: 0 });
        ctx.broadcast(&Message::Ping { greeting: id });
        ctx.set_timer(Resend, self.resend);
    }

    /// Records a response, once for each node. A pong may arrive twice, because links duplicate messages and because
    /// nodes are pinged again.
    fn count_answer(&mut self, from: NodeId, id: OperationId, ctx: &mut Context<'_, Ping>) {
        let Some(greeting) = self.greetings.get_mut(&id) else {
            return ctx.probe("late-pong");
        };
        let mut is_first = greeting.missing.remove(&from);
        bug!(ctx, COUNTS_SECOND_PONG, is_first = true);
        if !is_first {
            return ctx.probe("second-pong");
        }
        greeting.answers += 1;
        let is_done = greeting.answers + 1 == ctx.node_count();
        ctx.note(Note::Answered { by: from, greeting: id });
        if is_done {
            self.greetings.remove(&id);
            ctx.note(Note::Greeted { greeting: id });
            ctx.complete(id, Output::AllAnswered);
        }
    }

    /// Pings the nodes that have not answered again. A ping or a pong was lost or is slow.
    fn ping_again(&mut self, ctx: &mut Context<'_, Ping>) {
        for (id, greeting) in &self.greetings {
            for peer in &greeting.missing {
                ctx.send(*peer, Message::Ping { greeting: *id });
            }
        }
        if !self.greetings.is_empty() {
            ctx.set_timer(Resend, self.resend);
        }
    }
}

use H1 as COUNTS_SECOND_PONG;

bugs! {
    H1: Easy, "counts the second pong of a node as an answer of another",
        breaks ["One Answer Each"]
        of "end-to-end argument: a network that may duplicate messages cannot be counted on",
        found by ["ping/lossy"];
}

/// One Answer Each: `n1` counts at most one answer to a greeting from each node.
#[derive(Clone, Debug, Default, Serialize)]
pub struct OneAnswerEach {
    /// The restart count of `n1` to which this refers. After a crash, it starts a new greeting.
    incarnation: u32,
    counted: BTreeSet<(OperationId, NodeId)>,
    /// When each answer was counted. The explorer compares monitors by their serialized form, in which times must not count.
    #[serde(skip)]
    times: BTreeMap<(OperationId, NodeId), EventTime>,
}

impl Monitor<Peer> for OneAnswerEach {
    fn name(&self) -> &'static str {
        "One Answer Each"
    }

    fn after(&mut self, step: &Step<Ping>, world: WorldRef<'_, Peer>) -> Result<(), Violation> {
        for note in &step.notes {
            let (by, greeting) = match note {
                Note::Answered { by, greeting } => (by, greeting),
                Note::Greeted { greeting } => {
                    // A client's late retry starts this greeting again, and then each node may answer again.
                    self.counted.retain(|(counted, _)| counted != greeting);
                    self.times.retain(|(counted, _), _| counted != greeting);
                    continue;
                }
            };
            if self.incarnation != world.incarnation(GREETER) {
                *self = Self { incarnation: world.incarnation(GREETER), ..Self::default() };
            }
            let answer = (*greeting, *by);
            let first = *self.times.entry(answer).or_insert(step.when());
            if !self.counted.insert(answer) {
                return Err(Violation {
                    rule: "One Answer Each",
                    source: "Ping, module documentation",
                    facts: vec![
                        format!(
                            "{GREETER} had counted an answer of {by} to {greeting}, at {first}"
                        ),
                        format!("{GREETER} counted another one at {}", step.when()),
                    ],
                    nodes: vec![GREETER, *by],
                });
            }
        }
        Ok(())
    }
}

impl Registration for Ping {
    type Node = Peer;
    type Parameters = Parameters;

    const NAME: &'static str = "ping";
    const SUMMARY: &'static str = "n1 greets the others and waits for their answers: lab 0";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["idle", "greeting"],
        messages: Message::VARIANTS,
        timers: &["Resend"],
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[H1];
    const PROBES: &'static [&'static str] = &["late-pong", "second-pong"];
    const STATISTICS: &'static [Statistic] = &[Statistic {
        name: "greetings",
        scale: 1,
        unit: "",
        about: "greetings that everybody answered",
    }];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("One Answer Each", "`n1` counts at most one answer to a greeting from each node."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        if parameters.resend == Duration::ZERO {
            return Err(String::from("`resend` is 0s: it needs a positive time, such as `100ms`"));
        }
        Ok(vec![parameters.clone(); nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(_parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Peer>>> {
        vec![Box::new(OneAnswerEach::default())]
    }

    fn measure(_world: WorldRef<'_, Peer>, notes: &[NoteEntry<Ping>]) -> Measurements {
        let greeted = notes.iter().filter(|entry| matches!(entry.note, Note::Greeted { .. }));
        vec![("greetings", i64::try_from(greeted.count()).ok())]
    }

    fn describe_outcome(world: WorldRef<'_, Peer>, notes: &[NoteEntry<Ping>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        results.fill("<greetings> [greeting is|greetings are] answered by all other nodes");
        let open: usize = world.up().map(|(_, peer)| peer.greetings.len()).sum();
        if open > 0 {
            results.add(of_count(open, "still [lacks|lack] an answer at the end"));
        }
        results.finish()
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        match workload.mix.keys().find(|kind| *kind != "greet") {
            Some(kind) => Err(format!("ping has no operation `{kind}`: use greet")),
            None => Ok(std::sync::Arc::new(|_, _, _| Some(Operation::Greet {}))),
        }
    }

    fn entries(_parameters: &Parameters, _nodes: u32) -> Vec<NodeId> {
        vec![GREETER]
    }

    /// All nodes must eventually be up, because all are greeted.
    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        FaultModel {
            families: orrery_sim::ledger::Family::CRASH_RECOVERY.to_vec(),
            down_at_most: nodes,
            drift_ppb: 1_000_000_000,
            bears_harsh: true,
        }
    }

    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}

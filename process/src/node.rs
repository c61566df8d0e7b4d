//! A node that runs a program. It turns the engine's events into lines.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard};

use orrery_maelstrom::numbers;
use orrery_sim::{Digest, Duration, DurationRange, Law, NodeId, OperationId, Start};
use serde::ser::SerializeStruct;
use serde::{Serialize, Serializer};
use serde_json::{Map, Value as Json, json};

use crate::body::{Body, Raw, Shown, intern};
use crate::breach::Breach;
use crate::conversation::{Conversation, Position};
use crate::conversions::Conversion;
use crate::lock;
use crate::member::{Ctx, Lines, Message, Run, Timer};
use crate::names::Address;
use crate::program::Program;
use crate::wire::{self, GREETING, ORRERY, Offer, Output, SETUP, Stamp};

/// A `draw` is below this, so that languages whose numbers are floats read it exactly.
const DRAWS: u64 = 1 << 53;
/// A node on real sockets remembers at most so many requests.
const SERVED_REQUESTS: usize = 10_000;

/// How far a node is in its start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) enum Stage {
    /// It has not answered `init`.
    Init,
    /// It has answered `init`, and the workload's greeting is yet to be sent.
    Initialized,
    /// It has not answered the greeting.
    Greeted,
    Ready,
}

/// What a node has done with a client's request.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub(crate) struct Request {
    /// Its type; empty if the node has only heard of it from another node.
    pub kind: &'static str,
    /// How often it arrived, less how often it was answered.
    pub unanswered: u32,
    /// Whether an earlier attempt may have taken effect.
    pub is_retry: bool,
}

/// Positions in a node's journal, by which a checker is told only the records that are new.
#[derive(Clone, Copy, Default)]
pub(crate) struct Marks {
    pub checkpoint: orrery_sim::Position,
    pub sync: orrery_sim::Position,
    pub previous_sync: orrery_sim::Position,
}

#[derive(Clone)]
pub(crate) struct ProcessNode {
    pub run: Arc<Run>,
    pub id: NodeId,
    /// The name of the node in the program.
    pub name: String,
    pub stage: Stage,
    /// Whether the program behind an adapter has yet to answer `init`.
    pub is_starting: bool,
    pub role: &'static str,
    pub epoch: u64,
    /// The last `state` at the end of a turn.
    pub state: Option<Raw>,
    /// What a server of a Go lab has last reported.
    pub server: Option<Arc<crate::lab::Server>>,
    /// The first record of the last checkpoint since the start, durable or not.
    pub checkpoint: Option<Raw>,
    pub requests: BTreeMap<OperationId, Request>,
    /// The request in the last line of input, if that was one.
    pub current: Option<OperationId>,
    pub breach: Option<Breach>,
    /// The first uncaught exception since the start, if Maelstrom's rules have let it pass.
    pub tolerated: Option<Arc<Breach>>,
    /// The trace of a failed task whose exception the program has yet to ask for.
    pub dead_task: Option<String>,
    pub marks: Marks,
    /// The last line of input.
    pub input: String,
    /// Standard error in the last event.
    pub printed: String,
    /// The file and line of each loop in Go that was paused as a busy wait since the start.
    pub paused_loops: Vec<String>,
    /// In real time: the lines that the last event has for the process.
    pub outbox: Vec<String>,
    /// In real time: the lines that wait until the node is ready.
    held: Vec<String>,
    /// In turns: the state of the program.
    position: Option<Position>,
    /// The restart count and the number of turns since.
    turns: (u32, u64),
}

impl ProcessNode {
    pub(crate) fn start(start: &Start<'_, Lines>, ctx: &mut Ctx<'_>) -> Self {
        let run = &start.config.run;
        let mut node = Self {
            run: Arc::clone(run),
            id: start.id,
            name: run.names.of(start.id),
            stage: Stage::Init,
            is_starting: false,
            role: "",
            epoch: 0,
            state: None,
            server: None,
            checkpoint: None,
            requests: BTreeMap::new(),
            current: None,
            breach: None,
            tolerated: None,
            dead_task: None,
            marks: Marks::default(),
            input: String::new(),
            printed: String::new(),
            paused_loops: vec![],
            outbox: vec![],
            held: vec![],
            position: None,
            turns: (start.incarnation, 0),
        };
        let offer = (!node.program().is_real_time()).then(|| Offer {
            journal: start.journal.records().map(|record| &*record.0).collect(),
            restarts: start.incarnation,
            config: &run.configs[start.id.index()],
        });
        node.deliver(SETUP, &wire::init(&node.name, &run.names.all(), offer), ctx);
        node.continue_start(ctx);
        node
    }

    pub(crate) fn program(&self) -> &Program {
        &self.run.programs[self.id.index()]
    }

    /// Forgets what belongs to the last event.
    pub(crate) fn begin_event(&mut self) {
        self.printed.clear();
        self.outbox.clear();
    }

    pub(crate) fn on_message(&mut self, from: NodeId, message: &Message, ctx: &mut Ctx<'_>) {
        self.begin_event();
        self.current = None;
        match message {
            Message::Peer(body) => self.deliver(&self.run.names.of(from), body.text(), ctx),
            Message::Service(name, body) => self.deliver(name, body.text(), ctx),
            Message::Forwarded(client, body) => {
                if let Some(number) = body.json()["msg_id"].as_u64() {
                    let id = OperationId { client: *client, number };
                    self.count_request(id, body);
                }
                self.deliver(&client.to_string(), body.text(), ctx);
            }
        }
    }

    pub(crate) fn on_timer(&mut self, timer: &Timer, ctx: &mut Ctx<'_>) {
        self.begin_event();
        match timer {
            Timer::Named(name) => {
                let body = format!(r#"{{"type":"timer","name":{}}}"#, json!(name));
                self.deliver(ORRERY, &body, ctx);
            }
            Timer::Output(_, output) => {
                self.carry_out(output, ctx);
                self.continue_start(ctx);
            }
        }
    }

    pub(crate) fn on_request(&mut self, id: OperationId, operation: &Body, ctx: &mut Ctx<'_>) {
        self.begin_event();
        self.current = Some(id);
        self.count_request(id, operation).is_retry |= !ctx.is_first_attempt();
        let changed =
            self.run.judges.test.as_ref().and_then(|test| test.on_the_wire(operation.json()));
        let mut body = changed.unwrap_or_else(|| Json::clone(operation.json()));
        body["msg_id"] = id.number.into();
        self.deliver(&id.client.to_string(), &numbers::write(body.to_string()), ctx);
    }

    fn count_request(&mut self, id: OperationId, body: &Body) -> &mut Request {
        if SERVED_REQUESTS <= self.requests.len() && self.conversation().is_served {
            self.requests.clear();
        }
        let request = self.requests.entry(id).or_default();
        request.kind = body.kind;
        request.unanswered += 1;
        request
    }

    /// The request that the workload sends after `init`.
    pub(crate) fn greeting(&self) -> Option<Json> {
        self.run.judges.test.as_ref()?.greeting(&self.run.names.all())
    }

    fn continue_start(&mut self, ctx: &mut Ctx<'_>) {
        if self.stage == Stage::Initialized {
            self.stage = Stage::Ready;
            if let Some(mut greeting) = self.greeting() {
                self.stage = Stage::Greeted;
                greeting["msg_id"] = GREETING.into();
                self.deliver(SETUP, &greeting.to_string(), ctx);
            }
        }
        if self.stage == Stage::Ready {
            self.outbox.append(&mut self.held);
        }
    }

    /// Gives the program one line.
    pub(crate) fn deliver(&mut self, src: &str, body: &str, ctx: &mut Ctx<'_>) {
        if self.breach.is_some() {
            return;
        }
        self.turns.1 += 1;
        if self.program().is_real_time() {
            return self.post(src, body);
        }
        let stamp = self.stamp(ctx);
        self.input = wire::input(src, &self.name, Some(stamp), self.line_id(), body);
        let (position, output) =
            self.conversation().call(self.position, self.turns.0, &self.input, stamp);
        // After a breach the process is gone, and the node shows the state before the turn.
        if output.breach.is_none() {
            self.position = Some(position);
        }
        self.carry_out(&output, ctx);
    }

    /// What the program would answer to a line now. The node stays as it is.
    pub(crate) fn aside(&self, body: &str) -> Arc<Output> {
        let stamp = self.position.map(|at| self.conversation().stamp(at)).unwrap_or_default();
        let input = wire::input(SETUP, &self.name, Some(stamp), 0, body);
        self.conversation().call(self.position, self.turns.0, &input, stamp).1
    }

    /// Leaves a line for the process. As in Maelstrom, only services reach a node while it starts.
    fn post(&mut self, src: &str, body: &str) {
        let line = wire::input(src, &self.name, None, self.line_id(), body);
        let is_for_start =
            matches!(self.run.names.find(src), Some(Address::Setup | Address::Service(_)));
        if self.stage == Stage::Ready || is_for_start {
            self.input.clone_from(&line);
            self.outbox.push(line);
        } else {
            self.held.push(line);
        }
    }

    /// A number that no other line of the run has. A run has at most 100 nodes.
    fn line_id(&self) -> u64 {
        (u64::from(self.turns.0) * 1_000_000_000 + self.turns.1) * 1_000 + u64::from(self.id.0)
    }

    fn stamp(&self, ctx: &mut Ctx<'_>) -> Stamp {
        // The explorer would try every value of `Context::below`. It takes a drawn duration to be 0 instead, so the
        // node and the turn are mixed in.
        let all = DurationRange::new(Duration::ZERO, Duration::from_nanos(DRAWS));
        let drawn = ctx.draw(&Law::Uniform(all)).as_nanos();
        let mixed = Digest::of(&(drawn, self.id, self.turns)).unwrap_or_default().bits();
        Stamp { now: ctx.now().as_nanos(), draw: (mixed >> 64 ^ mixed) as u64 % DRAWS }
    }

    pub(crate) fn conversation(&self) -> MutexGuard<'_, Conversation> {
        lock(&self.run.conversations[self.id.index()])
    }

    pub(crate) fn conversions(&self) -> Vec<Conversion> {
        self.position.and_then(|at| self.conversation().conversions(at).ok()).unwrap_or_default()
    }

    /// The fields that people and predicates see.
    fn fields(&self) -> Map<String, Json> {
        let state = match self.position.map_or(Ok(None), |at| self.conversation().show(at)) {
            Ok(shown) => shown.as_ref().or(self.state.as_ref()).map(Raw::parse),
            Err(breach) => Some(format!("unknown: the node {}", breach.what).into()),
        };
        match state {
            Some(Json::Object(fields)) => fields,
            other => other.map(|state| (String::from("state"), state)).into_iter().collect(),
        }
    }
}

/// A `Value` has floats as texts, in which 2.0 would become "2" and look like a string.
fn keep_decimal_points(json: &mut Json) {
    match json {
        Json::Array(items) => items.iter_mut().for_each(keep_decimal_points),
        Json::Object(fields) => fields.values_mut().for_each(keep_decimal_points),
        Json::Number(number) if number.is_f64() => {
            if let Some(whole) = number.as_f64().filter(|it| it.fract() == 0.0) {
                *json = format!("{whole:.1}").into();
            }
        }
        _ => {}
    }
}

impl Serialize for ProcessNode {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if !serializer.is_human_readable() {
            // What a program shows may be a part of its state, so it cannot identify the state.
            let program = self.position.map(|at| self.conversation().identity(at));
            let state = (self.stage, self.role, self.epoch, &self.requests, self.breach.is_some());
            return (program, state).serialize(serializer);
        }
        let mut fields = self.fields();
        fields.values_mut().for_each(keep_decimal_points);
        let mut shown = serializer.serialize_struct("Process", fields.len())?;
        for (name, value) in &fields {
            shown.serialize_field(intern(name), &Shown(value))?;
        }
        shown.end()
    }
}

//! The pilot run shows what an adaptive swarm must know about the nodes.
//!
//! It has two parts. In the *calm*, the nodes work without random faults, and show their timers and their requests. In the
//! *silence*, no message arrives any more. A node that counts ticks then does something new after a while, such as becoming a
//! candidate or forgetting the holder of a lock, and that while is a timeout too.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::Value as Json;

use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::predicate::LEADER;
use orrery_sim::random::{Domain, Randomness, StreamId};
use orrery_sim::step::{Arrival, Event, Outcome};
use orrery_sim::{ClientId, Duration, Node, NodeId, Protocol, SimTime, Value, World};

use crate::protocol::definition::Definition;
use crate::protocol::kernel;
use crate::protocol::pilot::{Exchange, Flow, OPERATIONS, Pilot, Timeout};
use crate::runner::Runner;
use crate::spec::case::{Case, Checks, RunOptions, Swarm};
use crate::spec::plan::start_of_episode;

/// The most events of the calm, and of the silence.
const EVENTS: u64 = 5_000;
/// The same for programs, whose events are slower.
const EVENTS_OF_PROGRAMS: u64 = 1_500;
/// The silence is at most so many times as long as the calm.
const SILENCE: u64 = 256;
/// A longer timer stands for "never".
const LONGEST_TIMEOUT: Duration = Duration::from_secs(10 * 24 * 3_600);
/// The most clients that get further operations.
const CLIENTS: u32 = 8;
/// The number of the first further operation. Clients do not count so far, so unique values stay unique.
const FIRST_OPERATION: u64 = 900_000;
/// So many entries of each list in a node's state are compared.
const ENTRIES: usize = 8;

impl Pilot {
    /// The pilot of a case with a swarm. `None` if the case cannot be run, or if its nodes bring their own clock or faults.
    pub(super) fn of(definition: &dyn Definition, case: &Case) -> Option<Arc<Self>> {
        let calm_until = case.swarm.as_ref()?.until;
        let case = without_faults(case, calm_until);
        let slot = definition.test_settings().pilots.slot(&case);
        slot.get_or_init(|| Self::run(definition, &case, calm_until).map(Arc::new)).clone()
    }

    fn run(definition: &dyn Definition, case: &Case, calm_until: SimTime) -> Option<Self> {
        let kind = definition.node_kind();
        let is_real_time = match definition.host() {
            Some(host) => host.hosting(case).ok()?.is_real_time,
            None => false,
        };
        if is_real_time || kind.has_own_tester() {
            return None;
        }
        let mut runner = Runner::new(definition, case, &RunOptions::default()).ok()?;
        runner.trace_effects();
        let is_slow = kind.has_slow_events() || kind.has_kernel();
        let events = if is_slow { EVENTS_OF_PROGRAMS } else { EVENTS };
        let mut observer =
            Observer { nodes: case.nodes, has_kernel: kind.has_kernel(), ..Observer::default() };

        let is_calm = |world: &World<AnyNode>| {
            world.events() < events && world.next_time().is_some_and(|next| next < calm_until)
        };
        while is_calm(runner.world()) && runner.step() && !runner.has_panicked() {
            observer.observe_calm(runner.world());
        }
        let world = runner.world();
        let start = world.now();
        let is_complete = world.events() < events && !runner.has_ended_early();
        observer.pilot.calm = if is_complete { calm_until } else { start }.since(SimTime::ZERO);
        observer.pilot.invoked = world.counters().invoked;

        for id in NodeId::all(case.nodes) {
            observer.add_state(world, id);
        }
        let last_event = world.events() + events;
        runner.act(start_of_episode());
        while runner.world().events() < last_event && runner.step() && !runner.has_panicked() {
            observer.observe_silence(runner.world(), start);
        }
        observer.pilot.add_backoff(runner.world().longest_timer());
        let host = runner.definition().host();
        Some(Self {
            operations: operations(runner.definition(), runner.case()),
            judges_end: host.is_some_and(|it| it.needs_whole_runs() || it.workload().is_some()),
            ..observer.pilot
        })
    }

    /// Adds the longest timer of the whole pilot if it exceeds all timeouts, as that of a backoff does.
    ///
    /// Let a node retry after 1 s, 2 s and so on, up to 512 s. The outages must let it get there. But if all ten lengths counted,
    /// each time scale would seem to suit a timeout, and the scales of the node's other timeouts would be drawn less often.
    fn add_backoff(&mut self, longest_timer: Duration) {
        if self.timeouts().all(|timeout| timeout.length < longest_timer) {
            self.add_timeout(longest_timer, true);
        }
    }

    fn add_timeout(&mut self, length: Duration, is_timer: bool) {
        if length == Duration::ZERO || length > LONGEST_TIMEOUT {
            return;
        }
        let timeout = Timeout { length, is_timer };
        let known = self.timeouts.entry(length.as_nanos().ilog2()).or_insert(timeout);
        // The silence lasts a little longer than the timer that ends it, and the timer is the clearer fact.
        if (is_timer, length) > (known.is_timer, known.length) {
            *known = timeout;
        }
    }
}

/// The case of a pilot. It is the same for all seeds with one number of nodes, and with or without planted bugs.
fn without_faults(case: &Case, calm_until: SimTime) -> Case {
    let end = SimTime::from_nanos(calm_until.as_nanos().saturating_mul(SILENCE));
    let mut pilot = Case {
        seed: 0,
        nodes: case.drawn_nodes(),
        bugs: vec![],
        // A test draws its links only for a case with a swarm.
        swarm: Some(Swarm::new(SimTime::ZERO, end)),
        liveness: None,
        stop_at: end,
        event_budget: u64::MAX,
        checks: Checks::none(),
        narration: vec![],
        token: String::new(),
        ..case.clone().with_plan_only()
    };
    pilot.clients.until = case.clients.until.min(calm_until);
    pilot
}

/// Further operations of each client's workload, as a plan has them.
fn operations(definition: &dyn Definition, case: &Case) -> Vec<Vec<Json>> {
    let workload = case.clients.workload.as_ref();
    let Some(Ok(generator)) = workload.map(|workload| definition.generator(workload)) else {
        return vec![];
    };
    let randomness = Randomness::new(case.seed);
    let of_client = |client: u32| {
        let stream = StreamId::new(Domain::Workload, client, 0);
        let generate = |number| {
            let operation =
                generator(ClientId(client), number, &mut randomness.at(stream, number))?;
            serde_json::to_value(&operation).ok().filter(|it| definition.operation(it).is_ok())
        };
        (FIRST_OPERATION..FIRST_OPERATION + OPERATIONS).filter_map(generate).collect()
    };
    (1..=case.clients.count.min(CLIENTS)).map(of_client).collect()
}

/// Something that a node can do.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Behaviour {
    Role(&'static str),
    Send(&'static str),
    Note(&'static str),
    Timer(&'static str),
    /// It changes the field with this path.
    Change(Vec<&'static str>),
}

/// Adds the paths of the fields in which two states differ.
fn add_changes(before: &Value, after: &Value, path: &[&'static str], changes: &mut Vec<Behaviour>) {
    match (before, after) {
        _ if before == after => {}
        (Value::Struct(..), Value::Struct(_, fields)) => {
            for (name, value) in fields {
                let earlier = before.field(name).unwrap_or(&Value::Null);
                add_changes(earlier, value, &[path, &[name]].concat(), changes);
            }
        }
        (Value::Variant(one, earlier), Value::Variant(other, value)) if one == other => {
            add_changes(earlier, value, path, changes);
        }
        _ => changes.push(Behaviour::Change(path.to_vec())),
    }
}

/// The last message that has arrived on a link, if nothing was sent back since.
struct Unanswered {
    kind: &'static str,
    arrived: SimTime,
    /// For how long nothing had been sent back before it arrived.
    pause: Duration,
}

#[derive(Default)]
struct Observer {
    pilot: Pilot,
    nodes: u32,
    has_kernel: bool,
    /// For each event, whether it follows from the operation of a client.
    is_of_client: Vec<bool>,
    behaviours: BTreeSet<(NodeId, Behaviour)>,
    /// The state of each node after its last event in the silence.
    states: BTreeMap<NodeId, Value>,
    /// These two are by sender and receiver.
    last_sent: BTreeMap<(NodeId, NodeId), SimTime>,
    unanswered: BTreeMap<(NodeId, NodeId), Unanswered>,
}

impl Observer {
    fn observe_calm(&mut self, world: &World<AnyNode>) {
        let step = world.last();
        self.count_event(world);
        self.notice_leader(world);
        self.add_behaviours(world);
        if let Event::Arrive { message, kind, arrival: Arrival::Handled, .. } = &step.event
            && self.has_content(kind.name)
        {
            let before = self.last_sent.get(&(message.to, message.from));
            let pause = step.time.since(before.copied().unwrap_or(SimTime::ZERO));
            let request = Unanswered { kind: kind.name, arrived: step.time, pause };
            self.unanswered.insert((message.from, message.to), request);
        }
        self.add_timers(world);
        for outcome in &step.outcomes {
            if let Outcome::Sent { message, kind, .. } = outcome {
                let flow = Flow { kind: kind.name, from: message.from, to: message.to };
                self.add_message(flow, step.time);
            }
        }
    }

    fn notice_leader(&mut self, world: &World<AnyNode>) {
        let node = world.last().handled_by.and_then(|id| world.node(id));
        self.pilot.has_leader |= node.is_some_and(|node| node.role() == LEADER);
    }

    /// A timer that backs off grows for as long as the silence lasts. So only the first step of each sort counts.
    fn observe_silence(&mut self, world: &World<AnyNode>, start: SimTime) {
        let step = world.last();
        self.notice_leader(world);
        let is_new = self.add_behaviours(world);
        let has_new_change = step.handled_by.is_some_and(|id| self.add_state(world, id));
        if !(is_new || has_new_change) || !matches!(step.event, Event::Timer { .. }) {
            return;
        }
        self.pilot.add_timeout(step.time.since(start), false);
        self.add_timers(world);
    }

    /// Adds the timers that the last event has set. Those of a kernel are no timeouts of the design.
    fn add_timers(&mut self, world: &World<AnyNode>) {
        if self.has_kernel {
            if let Some(length) = world.last_program_timer() {
                self.pilot.add_timeout(length, true);
            }
            return;
        }
        let step = world.last();
        for outcome in &step.outcomes {
            if let Outcome::TimerSet { due: Some(due), .. } = outcome {
                self.pilot.add_timeout(due.since(step.time), true);
            }
        }
    }

    fn count_event(&mut self, world: &World<AnyNode>) {
        let step = world.last();
        let is_of_client = match step.event {
            Event::Ask { .. } | Event::GiveUp { .. } => true,
            Event::Timer { .. } => false,
            _ => step.cause.and_then(|it| self.is_of_client.get(it as usize)) == Some(&true),
        };
        self.is_of_client.resize(step.number as usize, false);
        self.is_of_client.push(is_of_client);
        if is_of_client {
            self.pilot.events_of_clients += 1;
        } else {
            self.pilot.events_of_nodes += 1;
        }
    }

    /// Returns whether the node of the last event has done anything for the first time.
    fn add_behaviours(&mut self, world: &World<AnyNode>) -> bool {
        let step = world.last();
        let Some(id) = step.handled_by else { return false };
        let role = world.node(id).map(|node| Behaviour::Role(node.role()));
        let notes = step.notes.iter().map(|note| Behaviour::Note(AnyProtocol::kind(note).name));
        let effects = step.outcomes.iter().filter_map(|outcome| match outcome {
            Outcome::Sent { kind, .. } => Some(Behaviour::Send(kind.name)),
            Outcome::TimerSet { timer, .. } => {
                Some(Behaviour::Timer(AnyProtocol::kind(timer).name))
            }
            _ => None,
        });
        let known = self.behaviours.len();
        self.behaviours.extend(role.into_iter().chain(notes).chain(effects).map(|it| (id, it)));
        self.behaviours.len() > known
    }

    /// Returns whether a field of the node has changed for the first time.
    fn add_state(&mut self, world: &World<AnyNode>, id: NodeId) -> bool {
        let Some(node) = world.node(id) else { return false };
        let state = Value::brief(node, ENTRIES);
        let mut changes = vec![];
        if let Some(before) = self.states.get(&id) {
            add_changes(before, &state, &[], &mut changes);
        }
        self.states.insert(id, state);
        let known = self.behaviours.len();
        self.behaviours.extend(changes.into_iter().map(|change| (id, change)));
        self.behaviours.len() > known
    }

    /// Whether messages of this kind come from the design, and not from its kernel.
    fn has_content(&self, kind: &str) -> bool {
        !self.has_kernel || kernel::PACKETS_WITH_CONTENT.contains(&kind)
    }

    fn add_message(&mut self, flow: Flow, now: SimTime) {
        // The services of programs are further nodes, which no fault strikes.
        let is_between_nodes = flow.from != flow.to && flow.from.0.max(flow.to.0) <= self.nodes;
        if !is_between_nodes || !self.has_content(flow.kind) {
            return;
        }
        self.pilot.flows.insert(flow);
        self.last_sent.insert((flow.from, flow.to), now);
        // Two nodes take turns. A reply follows its request sooner than that has followed the last reply.
        if let Some(request) = self.unanswered.remove(&(flow.to, flow.from))
            && now.since(request.arrived) <= request.pause
        {
            self.pilot.exchanges.insert(Exchange { reply: flow, request: request.kind });
        }
    }
}

//! The raw events of a run, as plain data. Events are named by their numbers, and times are in nanoseconds.

use std::collections::{BTreeMap, VecDeque};

use orrery_harness::{Case, RunOptions};
use orrery_run::runner::Runner;
use orrery_scenarios::registry;
use orrery_sim::client::HistoryKind;
use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::journal::Change;
use orrery_sim::plan::MessageAddress;
use orrery_sim::step::{self, Arrival, Outcome};
use orrery_sim::{Effect, Node, NodeId, OperationId, Value, World};

use super::english::Nodes;
use super::faults::Fault;

#[derive(Default)]
pub(super) struct Run {
    pub protocol: String,
    pub nodes: u32,
    /// The first and the last stand for the start and the end, so that an event's number is its index.
    pub events: Vec<Event>,
    pub notes: Vec<Fact>,
    pub records: Vec<Fact>,
    pub messages: Vec<Message>,
    pub faults: Vec<Fault>,
    /// The changes of each node.
    pub states: BTreeMap<u32, Vec<State>>,
    pub attempts: Vec<Attempt>,
    pub history: Vec<Entry>,
    /// The running nodes after the last event.
    pub finals: BTreeMap<u32, Value>,
    /// The time at which the run was to end, or at which a violation has stopped it.
    pub end: u64,
    /// What began less than this before the end may be under way.
    pub recent: u64,
    addresses: BTreeMap<(NodeId, NodeId, u64), usize>,
    /// For each node, the events whose messages wait for its disk.
    outboxes: BTreeMap<u32, VecDeque<usize>>,
}

#[derive(Clone, Default)]
pub(super) struct Event {
    pub time: u64,
    pub node: u32,
    pub is_timer: bool,
    /// Whether it has only entered the inbox of a paused node.
    is_buffered: bool,
    /// The event that has set its timer, or sent its message.
    pub cause: usize,
    /// For the answer of a disk, the event whose work it continues. Otherwise the event itself.
    pub handler: usize,
    /// The timer or request that has started its chain of messages.
    pub root: usize,
    pub message: Option<usize>,
    pub request: Option<String>,
    /// The messages that its handler has made.
    pub made: Vec<usize>,
}

/// A note, or a record on disk.
pub(super) struct Fact {
    pub event: usize,
    pub node: u32,
    pub value: Value,
}

pub(super) struct Message {
    pub from: u32,
    pub to: u32,
    pub kind: &'static str,
    pub value: Value,
    pub sent: usize,
    /// The event that made it, which is earlier if it has waited for the disk.
    pub made: usize,
    pub fate: Fate,
    /// The event of its fate.
    pub ended: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fate {
    UnderWay,
    Handled,
    Lost,
    Cut,
    Down,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct State {
    pub event: usize,
    pub is_down: bool,
    pub is_paused: bool,
    pub role: &'static str,
}

/// A client has asked a node.
pub(super) struct Attempt {
    pub event: usize,
    pub node: u32,
    pub request: String,
    pub is_handled: bool,
}

/// An entry of the clients' history.
pub(super) struct Entry {
    pub event: usize,
    pub client: u32,
    pub request: String,
    pub what: &'static str,
}

fn name(operation: OperationId) -> String {
    format!("c{}.{}", operation.client.0, operation.number)
}

/// The number in a field, which may be a node.
pub(super) fn int(value: &Value, field: &str) -> u32 {
    let number = value.field(field).and_then(Value::as_int);
    u32::try_from(number.unwrap_or_else(|| panic!("no {field} in {value}"))).unwrap()
}

/// The text of a field. It is empty if there is no such field.
pub(super) fn text(value: &Value, field: &str) -> String {
    value.field(field).map(Value::to_string).unwrap_or_default()
}

/// The nodes in a field.
pub(super) fn nodes(value: &Value, field: &str) -> Nodes {
    let Some(Value::List(items)) = value.field(field) else { panic!("no {field} in {value}") };
    items.iter().map(|it| u32::try_from(it.as_int().unwrap()).unwrap()).collect()
}

impl Fact {
    pub(super) fn kind(&self) -> &'static str {
        self.value.kind().unwrap_or_default()
    }
}

impl Run {
    pub(super) fn of(case: &Case) -> Self {
        let definition = registry().get(&case.protocol).unwrap().shared_definition();
        let mut runner = Runner::new(&*definition, case, &RunOptions::default()).unwrap();
        runner.trace();
        let planned = case.stop_at.as_nanos();
        let mut run = Self {
            protocol: case.protocol.clone(),
            nodes: runner.world().node_count(),
            events: vec![Event::default()],
            end: planned,
            recent: 1_000_000_000_u64.clamp(planned / 20, planned / 2),
            ..Self::default()
        };
        while runner.step() {
            run.add(runner.world());
        }
        let world = runner.world();
        if runner.failure().is_some() {
            run.end = world.now().as_nanos();
        }
        // The clock can move on after the last event.
        run.events.push(Event { time: world.now().as_nanos(), ..Event::default() });
        run.finals = world.up().map(|(id, node)| (id.0, Value::of(node))).collect();
        for entry in world.history() {
            let what = match (&entry.what, entry.node) {
                (HistoryKind::Invoke(_), _) => "asked",
                (HistoryKind::Ok(_), _) => "served",
                (HistoryKind::Fail, _) => "refused",
                (HistoryKind::Info, Some(_)) => "unknown",
                (HistoryKind::Info, None) => "given up",
            };
            let client = entry.operation.client.0;
            let request = name(entry.operation);
            run.history.push(Entry { event: entry.event as usize, client, request, what });
        }
        run
    }

    fn add(&mut self, world: &World<AnyNode>) {
        let step = world.last();
        let number = self.events.len();
        assert_eq!(step.number as usize, number);
        self.add_event(world);
        let Some(id) = step.handled_by.or_else(|| step.event.node()) else { return };
        let node = id.0;
        for outcome in &step.outcomes {
            self.add_outcome(node, outcome);
        }
        let notes = step.notes.iter().map(Value::of);
        self.notes.extend(notes.map(|value| Fact { event: number, node, value }));
        let former = self.state(node, number);
        let state = State {
            is_down: world.node(id).is_none(),
            is_paused: world.is_paused(id),
            role: world.node(id).map_or("", Node::role),
            ..former
        };
        if state != former {
            self.states.entry(node).or_default().push(State { event: number, ..state });
        }
        if state.is_down {
            self.outboxes.remove(&node);
        }
    }

    fn add_event(&mut self, world: &World<AnyNode>) {
        let step = world.last();
        let number = self.events.len();
        let mut cause = step.cause.unwrap_or(0) as usize;
        while self.events[cause].is_buffered {
            cause = self.events[cause].cause;
        }
        let mut event = Event {
            time: step.time.as_nanos(),
            node: step.event.node().map_or(0, |node| node.0),
            cause,
            handler: number,
            root: number,
            ..Event::default()
        };
        match &step.event {
            step::Event::Arrive { message, arrival, .. } => {
                let index = self.arrive(*message, *arrival);
                event.message = Some(index);
                event.is_buffered = *arrival == Arrival::Waits;
                event.root = self.events[self.messages[index].made].root;
            }
            step::Event::Timer { is_waiting, .. } => {
                event.is_timer = true;
                event.is_buffered = *is_waiting;
            }
            step::Event::Synced { is_waiting, .. } => {
                event.is_buffered = *is_waiting;
                event.handler = self.events[cause].handler;
                event.root = self.events[cause].root;
            }
            step::Event::Ask { operation, node, arrival, .. } => {
                let request = name(*operation);
                let is_handled = *arrival == Arrival::Handled;
                event.request = Some(request.clone());
                self.attempts.push(Attempt { event: number, node: node.0, request, is_handled });
            }
            step::Event::Action(outcome) => {
                let fault = Fault::of(outcome, world).map(|fault| fault.after(self.faults.last()));
                let has_effect = fault.as_ref().is_some_and(|it| it.has_effect(self.faults.last()));
                if has_effect {
                    self.faults.extend(fault);
                }
            }
            _ => {}
        }
        self.events.push(event);
    }

    fn arrive(&mut self, address: MessageAddress, arrival: Arrival) -> usize {
        let index = self.addresses[&(address.from, address.to, address.number)];
        let message = &mut self.messages[index];
        if message.fate != Fate::Handled {
            message.fate = match arrival {
                Arrival::Handled => Fate::Handled,
                Arrival::Down => Fate::Down,
                Arrival::CutOff => Fate::Cut,
                Arrival::Damaged => Fate::Lost,
                Arrival::Waits | Arrival::Clogged => return index,
            };
            message.ended = self.events.len();
        }
        index
    }

    fn add_outcome(&mut self, node: u32, outcome: &Outcome<AnyProtocol>) {
        let event = self.last();
        let handler = self.events[event].handler;
        let outbox = self.outboxes.entry(node).or_default();
        match outcome {
            Outcome::Waits(Effect::Send { .. }) => outbox.push_back(handler),
            Outcome::Sent { message, kind, payload, passage } => {
                let waiting = if handler == event { None } else { outbox.pop_front() };
                let made = waiting.unwrap_or(handler);
                self.events[made].made.push(self.messages.len());
                let address = (message.from, message.to, message.number);
                self.addresses.insert(address, self.messages.len());
                self.messages.push(Message {
                    from: node,
                    to: message.to.0,
                    kind: kind.name,
                    value: Value::of(payload),
                    sent: event,
                    made,
                    fate: if passage.is_lost() { Fate::Lost } else { Fate::UnderWay },
                    ended: if passage.is_lost() { event } else { usize::MAX },
                });
            }
            Outcome::Done(Effect::Write(Change::Append(record))) => {
                self.records.push(Fact { event, node, value: Value::of(record) });
            }
            _ => {}
        }
    }

    /// The number of the last event.
    pub(super) const fn last(&self) -> usize {
        self.events.len() - 1
    }

    pub(super) fn time(&self, event: usize) -> u64 {
        self.events[event].time
    }

    /// The time of an event as a report has it, in hundredths of a second.
    pub(super) fn clock(&self, event: usize) -> u64 {
        self.time(event) / 10_000_000
    }

    pub(super) fn is_recent(&self, event: usize) -> bool {
        self.time(event) + self.recent > self.end
    }

    pub(super) fn changes(&self, node: u32) -> &[State] {
        self.states.get(&node).map_or(&[], Vec::as_slice)
    }

    /// The state of a node after an event.
    pub(super) fn state(&self, node: u32, event: usize) -> State {
        let changes = self.changes(node);
        changes[..changes.partition_point(|it| it.event <= event)]
            .last()
            .copied()
            .unwrap_or_default()
    }

    pub(super) fn those(&self, is_meant: impl Fn(u32) -> bool) -> Nodes {
        (1..=self.nodes).filter(|node| is_meant(*node)).collect()
    }

    pub(super) fn running(&self, event: usize) -> Nodes {
        self.those(|node| !self.state(node, event).is_down)
    }

    pub(super) fn with_role(&self, role: &str, event: usize) -> Nodes {
        self.those(|node| self.state(node, event).role == role)
    }

    /// The event of the last wipe of a node up to `event`, or 0.
    pub(super) fn last_wipe(&self, node: u32, event: usize) -> usize {
        let wipes = self.faults.iter().filter(|it| it.what == "wipe" && it.node == node);
        wipes.map(|it| it.event).filter(|wipe| *wipe <= event).max().unwrap_or(0)
    }

    /// The message whose handler has led to `event`.
    pub(super) fn received(&self, event: usize) -> Option<&Message> {
        self.events[self.events[event].handler].message.map(|index| &self.messages[index])
    }

    /// The timer whose handler has led to `event`.
    pub(super) fn timer(&self, event: usize) -> Option<&Event> {
        Some(&self.events[self.events[event].handler]).filter(|it| it.is_timer)
    }

    /// The messages that were sent from one event to another.
    pub(super) fn sent(&self, from: usize, to: usize) -> &[Message] {
        let first = self.messages.partition_point(|it| it.sent < from);
        let end = self.messages.partition_point(|it| it.sent <= to);
        &self.messages[first..end.max(first)]
    }
}

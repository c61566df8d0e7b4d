//! Repeats a run for its [`Symptoms`], and follows a request that got no result.
//!
//! A machine does not say which input has caused an output. So a message follows from a request if it is sent right after an
//! input that does, or if it has the request's value.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use orrery_kernel::label;
use orrery_kernel::wire::{Packet, Scope};
use orrery_run::runner::Runner;
use orrery_run::verdict::{Failure, PropertyKind, PropertyStatus, verbatim};
use orrery_sim::client::HistoryKind;
use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::plan::MessageAddress;
use orrery_sim::predicate::{EventKind, NameUse, Who};
use orrery_sim::step::{Event, Outcome, Step};
use orrery_sim::{
    Duration, Ending, EventTime, Node, NodeId, OperationId, SimTime, World, WorldRef,
};

use super::node::{LinuxNode, PRINT};
use super::text;
use crate::body::Body;
use crate::breach::shortened;
use crate::figure;
use crate::symptoms::{Symptoms, Unserved};

/// For so long after an input, a machine counts as working on it.
const REACTION: Duration = Duration::from_millis(3);
/// A request is stuck if nothing follows from it for so long.
const STUCK: Duration = Duration::from_millis(50);
/// So many events are shown at each end of a long way.
const SHOWN: usize = 4;
/// A shorter value may stand in any message.
const VALUE_LENGTH: usize = 4;

struct Request {
    id: OperationId,
    node: NodeId,
    body: Body,
    start: EventTime,
    end: Option<EventTime>,
    is_served: bool,
    has_reached_leader: bool,
    /// The client's reply, if that was an error.
    error: Option<Body>,
}

struct Message {
    address: MessageAddress,
    packet: Packet,
    sent: EventTime,
    arrived: Option<EventTime>,
}

/// An event in which a machine has received, sent or printed something.
struct Activity {
    when: EventTime,
    node: NodeId,
    input: Input,
    sent: Vec<(MessageAddress, Packet)>,
    has_printed: bool,
}

enum Input {
    Message(MessageAddress),
    Request(OperationId),
    /// The sync that this event has asked for.
    Sync(Option<u64>),
    Time,
}

#[derive(Default)]
struct Log {
    requests: BTreeMap<OperationId, Request>,
    activities: Vec<Activity>,
}

/// What has followed from a request.
#[derive(Default)]
struct Way {
    messages: Vec<Message>,
    prints: Vec<EventTime>,
}

/// The operations that a run's verdict misses. An empty list means any.
#[derive(Default)]
struct Missed {
    kinds: Vec<String>,
    nodes: Vec<NodeId>,
}

impl Missed {
    /// Concludes the run. `None` if its verdict is about something else.
    fn of(runner: &mut Runner) -> Option<Self> {
        let report = runner.conclude();
        if let Some(failure) = report.violation.filter(Failure::is_goal) {
            let goal = runner.case().checks.goals.iter().find(|goal| goal.name == failure.rule)?;
            let when = goal.when.as_ref()?;
            let event = when.event.as_ref().filter(|event| event.kind == EventKind::Complete)?;
            let node = |name: &NameUse| if let Who::Node(id) = name.who { Some(id) } else { None };
            let nodes = when.names().iter().filter_map(node).collect();
            return Some(Self { kinds: event.name.iter().cloned().collect(), nodes });
        }
        let mut missed = None;
        for result in
            runner.properties().iter().filter(|it| it.status == PropertyStatus::NotChecked)
        {
            let needs_operations =
                [PropertyKind::History, PropertyKind::Sometimes].contains(&result.kind);
            if result.kind == PropertyKind::Operation {
                missed.get_or_insert_with(Self::default).kinds.push(result.name.clone());
            } else if needs_operations && result.is_required && !result.is_undecided {
                missed.get_or_insert_with(Self::default);
            }
        }
        missed
    }
}

/// `start` is tracing, and has not begun. Only a run that `lacks_progress` is searched for a request that was not served.
pub(crate) fn symptoms(start: &Runner, lacks_progress: bool) -> Symptoms {
    let mut symptoms = Symptoms::default();
    let mut log = Log::default();
    let mut runner = start.clone();
    while runner.step() {
        let step = runner.world().last();
        let Some(node) = step.handled_by else { continue };
        for line in notes(step, PRINT) {
            let text = line.json()["text"].as_str().map(shortened).unwrap_or_default();
            symptoms.printed.entry(node).or_default().push((step.when(), text));
        }
        if lacks_progress {
            log.add(runner.world(), node);
        }
    }
    let world = runner.world();
    let typed = WorldRef::from(world).known::<LinuxNode>();
    let machines: Vec<_> =
        NodeId::all(world.node_count()).filter_map(|id| typed.last_state(id)).collect();
    symptoms.denials = machines.iter().flat_map(|machine| machine.denials()).collect();
    if let Some(busiest) = machines.first().and_then(|it| it.run.busiest())
        && busiest.is_flood(world)
    {
        symptoms.flood = Some(busiest.sentence(world));
    }
    log.add_outcomes(world);
    let end = runner.failure().map_or(runner.case().stop_at, |it| SimTime::from_nanos(it.time_ns));
    let missed = if lacks_progress { Missed::of(&mut runner) } else { None };
    let request = missed.and_then(|missed| log.unserved(&missed, end));
    symptoms.unserved = request.map(|it| tell(it, &log.way_of(it), start.clone(), end));
    symptoms
}

fn notes<'a>(step: &'a Step<AnyProtocol>, kind: &'a str) -> impl Iterator<Item = &'a Body> {
    step.notes.iter().filter_map(move |note| {
        let body = note.get::<Body>();
        if body.kind == kind { Some(body) } else { None }
    })
}

impl Log {
    fn add(&mut self, world: &World<AnyNode>, node: NodeId) {
        let step = world.last();
        let input = match &step.event {
            Event::Arrive { message, .. } => Input::Message(*message),
            Event::Synced { .. } => Input::Sync(step.cause),
            Event::Ask { operation, payload: Some(body), .. } => {
                self.requests.entry(*operation).or_insert_with(|| Request {
                    id: *operation,
                    node,
                    body: body.get::<Body>().clone(),
                    start: step.when(),
                    end: None,
                    is_served: false,
                    has_reached_leader: world.node(node).is_some_and(|it| it.role() == "leader"),
                    error: None,
                });
                Input::Request(*operation)
            }
            _ => Input::Time,
        };
        let mut sent = vec![];
        let mut errors = notes(step, "error");
        for outcome in &step.outcomes {
            match outcome {
                Outcome::Sent { message, payload, .. } => {
                    sent.push((*message, payload.get::<Packet>().clone()));
                }
                Outcome::Completed {
                    operation, ending: Ending::Fail | Ending::Unknown, ..
                } => {
                    let error = errors.next().cloned();
                    self.requests.entry(*operation).and_modify(|request| request.error = error);
                }
                _ => {}
            }
        }
        let has_printed = notes(step, PRINT).next().is_some();
        let is_idle = step.outcomes.iter().all(|it| matches!(it, Outcome::TimerSet { .. }));
        if has_printed || !is_idle || !matches!(input, Input::Time) {
            self.activities.push(Activity { when: step.when(), node, input, sent, has_printed });
        }
    }

    fn add_outcomes(&mut self, world: &World<AnyNode>) {
        for entry in world.history() {
            if let Some(request) = self.requests.get_mut(&entry.operation)
                && !matches!(entry.what, HistoryKind::Invoke(_))
            {
                request.end = Some(EventTime::new(entry.event, entry.time));
                request.is_served = matches!(entry.what, HistoryKind::Ok(_));
            }
        }
    }

    /// The request that best shows what is `missed`. It is the last of its type at its node, because early ones also fail while
    /// correct servers start.
    fn unserved(&self, missed: &Missed, end: SimTime) -> Option<&Request> {
        let is_named = |name: &str| missed.kinds.iter().any(|kind| kind == name);
        let mut all: Vec<_> = self.requests.values().collect();
        all.sort_by_key(|request| request.start);
        if all.iter().any(|request| is_named(request.body.kind)) {
            all.retain(|request| is_named(request.body.kind));
        }
        let mut last: BTreeMap<_, &Request> = BTreeMap::new();
        let mut last_served = BTreeMap::new();
        for request in all {
            let key = (request.body.kind, request.node);
            if request.is_served {
                last.remove(&key);
                last_served.insert(request.body.kind, request.start);
            } else if request.end.is_some() {
                last.insert(key, request);
            } else if end.since(request.start.time()) >= STUCK {
                last.entry(key).or_insert(request);
            }
        }
        last.into_values().max_by_key(|request| {
            (
                missed.nodes.contains(&request.node),
                Reverse(last_served.get(request.body.kind)),
                request.end.is_some(),
                request.has_reached_leader,
                self.way_of(request).messages.len(),
            )
        })
    }

    fn way_of(&self, request: &Request) -> Way {
        let body = request.body.json();
        let value = body["value"].as_str().unwrap_or_default();
        let has_value = |packet: &Packet| {
            let text = String::from_utf8_lossy(content(packet).unwrap_or_default());
            let mut rests = text.split(value).skip(1);
            value.len() >= VALUE_LENGTH && rests.any(|rest| !rest.starts_with(char::is_numeric))
        };
        let mut way = Way::default();
        let mut in_flight: BTreeMap<MessageAddress, usize> = BTreeMap::new();
        let mut working_since: BTreeMap<NodeId, SimTime> = BTreeMap::new();
        let mut followed = BTreeSet::new();
        let later = self.activities.iter().skip_while(|it| it.when < request.start);
        for activity in later.take_while(|it| request.end.is_none_or(|end| it.when <= end)) {
            let Activity { when, node, .. } = *activity;
            let follows = match activity.input {
                Input::Request(id) => id == request.id,
                Input::Sync(cause) => cause.is_some_and(|event| followed.contains(&event)),
                Input::Message(address) => {
                    let index = in_flight.remove(&address);
                    if let Some(index) = index {
                        way.messages[index].arrived = Some(when);
                    }
                    index.is_some()
                }
                Input::Time => {
                    working_since.get(&node).is_some_and(|it| when.time().since(*it) <= REACTION)
                }
            };
            if follows {
                followed.insert(when.number());
                if !matches!(activity.input, Input::Time) {
                    working_since.insert(node, when.time());
                }
                if activity.has_printed {
                    way.prints.push(when);
                }
            }
            for (address, packet) in activity.sent.iter().cloned() {
                if follows || has_value(&packet) {
                    in_flight.insert(address, way.messages.len());
                    way.messages.push(Message { address, packet, sent: when, arrived: None });
                }
            }
        }
        // The packets that only manage a connection matter if no content has got through.
        if way.messages.iter().any(|message| content(&message.packet).is_some()) {
            way.messages.retain(|it| content(&it.packet).is_some() || it.packet.is_datagram());
        }
        way
    }
}

fn content(packet: &Packet) -> Option<&[u8]> {
    match packet {
        Packet::Data { bytes, .. } => Some(&bytes.0),
        Packet::Datagram { bytes, .. } => Some(bytes.bytes()),
        _ => None,
    }
}

impl Message {
    fn last_seen(&self) -> EventTime {
        self.arrived.unwrap_or(self.sent)
    }

    fn sentence(&self, is_stuck: bool) -> String {
        let MessageAddress { from, to, .. } = self.address;
        let remark = match &self.packet {
            _ if self.arrived.is_none() => ", which did not arrive in time",
            Packet::Reset { flow: Scope::Stream(_) } => ": does its program listen on that port?",
            Packet::Data { bytes, .. }
                if is_stuck
                    && label::first_line(&bytes.0).is_some()
                    && !bytes.0.contains(&b'\n') =>
            {
                ", without a line break"
            }
            _ => "",
        };
        let label = text::of_packet(&self.packet);
        format!(
            "the last message that followed was `{}` from {from} to {to} at {}{remark}",
            verbatim(&label),
            self.last_seen()
        )
    }
}

/// `runner` has not begun.
fn tell(request: &Request, way: &Way, mut runner: Runner, end_of_run: SimTime) -> Unserved {
    let Request { id, node, start, .. } = *request;
    let asked = figure::body(&request.body);
    let mut facts = vec![format!("{} asked {node} for `{asked}` at {start}", id.client)];

    let last = way.messages.iter().max_by_key(|message| message.last_seen());
    let last_seen = last.map_or(start, Message::last_seen).time();
    let silence = request.end.map_or(end_of_run, EventTime::time).since(last_seen);
    facts.push(match last {
        Some(message) => message.sentence(silence >= STUCK),
        None => String::from("no message to another machine followed at once"),
    });
    if silence >= STUCK {
        // Later on, timeouts end the waits.
        let moment = last_seen.saturating_add(REACTION);
        let holder = last.map_or(node, |it| it.arrived.map_or(it.address.from, |_| it.address.to));
        let mut machine = None;
        while runner.step() && runner.world().now() <= moment {
            machine = runner.world().node(holder).cloned();
        }
        let waits = machine.iter().flat_map(Node::thread_waits);
        facts.extend(waits.map(|wait| format!("then, on {holder}, {wait}")));
    }
    facts.push(match (request.end, &request.error) {
        (Some(end), Some(error)) => {
            format!("the client replied {} at {end}", shortened(error.text()))
        }
        (Some(end), None) => format!("{} gave up at {end}", id.client),
        (None, _) => format!("{} still waits at the end of the run", id.client),
    });

    let mut events = way.prints.clone();
    events.extend(way.messages.iter().map(Message::last_seen));
    events.sort();
    if events.len() > 2 * SHOWN {
        events.drain(SHOWN..events.len() - SHOWN);
    }
    events.extend([Some(start), last.map(Message::last_seen), request.end].into_iter().flatten());
    Unserved { facts, events }
}

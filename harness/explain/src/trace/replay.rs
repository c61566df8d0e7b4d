//! Repeats a run, and records what each event received, changed and sent.
//!
//! An effect that waits for a sync belongs to the event that made it. So a bare sync has done nothing, and needs no line.

use std::collections::{BTreeMap, VecDeque};

use orrery_run::runner::Runner;
use orrery_run::support::panics;
use orrery_sim::context::{Effect, Ending};
use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::journal::Change as Write;
use orrery_sim::plan::{ActionKind, MessageAddress};
use orrery_sim::step::{self, Arrival, Outcome};
use orrery_sim::{Digest, Node, NodeId, OperationId, Protocol, Value, World, WorldRef};

use super::changes::{self, ChangeKind};
use super::event::{Event, Input, Sent};
use super::scalars::add_scalars;
use crate::events::describe::Describer;
use crate::events::messages::{Fate, MessageLog};

/// Of a longer list or map, only the last elements are compared.
const MAX_COMPARED_ELEMENTS: usize = 200;
/// A pattern is rare if at most this many events have it.
const MAX_RARE: usize = 2;

/// The events of a run up to its failure.
#[derive(Default)]
pub(super) struct Trace {
    pub events: Vec<Event>,
    /// The first and the last event whose changes are unknown.
    pub uncompared: Option<(u64, u64)>,
    nodes: BTreeMap<NodeId, NodeTrace>,
    messages: MessageLog,
    /// The highest number of a message that was handled on each link.
    newest: BTreeMap<(NodeId, NodeId), u64>,
    held_requests: BTreeMap<(OperationId, u32), u64>,
    /// The number of events with each pattern.
    pattern_counts: BTreeMap<usize, usize>,
}

#[derive(Default)]
struct NodeTrace {
    /// The events in which its handlers ran.
    handled: Vec<u64>,
    state: Option<Value>,
    role: &'static str,
    epoch: u64,
    /// The effects that wait for a sync, each with its event.
    outbox: VecDeque<(u64, Effect<AnyProtocol>)>,
    /// The writes that are not durable, each with its event.
    unsynced: VecDeque<(u64, Effect<AnyProtocol>)>,
    /// The position of the journal's last write.
    written: u64,
    durable_checkpoint: Option<u64>,
}

impl Trace {
    /// The events up to `last`. `runner` is tracing, and has not begun.
    /// A comparison costs as much as a state is large, so only `compared` events at each end of the run have one.
    pub(super) fn of(runner: &mut Runner, last: u64, compared: u64, is_traced: bool) -> Self {
        let mut trace = Self::default();
        if last > 2 * compared + 1 {
            trace.uncompared = Some((compared + 1, last - compared - 1));
        }
        let mut describer = Describer::of_notes(runner);
        while runner.world().events() < last && runner.step() {
            let world = runner.world();
            let number = world.events();
            // A panic between two events adds none.
            if number != trace.last() + 1 {
                break;
            }
            let is_narrated = !describer.look(world).narration.is_empty();
            trace.events.push(Event { is_narrated, ..Event::of(world.last()) });
            let first_new_message = trace.messages.all().len();
            let arrived = trace.messages.add_step(world, &|_, _| None);
            match arrived {
                Some(index) => trace.link_message(world.last(), index),
                None => trace.link_request(world.last()),
            }
            let Some(id) = world.last().event.node() else { continue };
            trace.add_effects(world, id, first_new_message);
            trace.add_losses(world, id);
            if is_traced {
                trace.event_mut(number).add_contents(world.last());
            }
            if world.last().handled_by.is_some() {
                let is_compared = number.min(last - number) <= compared;
                trace.add_state(world, id, is_compared);
            }
        }
        trace.add_fates();
        let shapes = numbered(trace.events.iter().map(Event::shape));
        for (event, shape) in trace.events.iter_mut().zip(shapes) {
            event.shape = shape;
        }
        let patterns = numbered(trace.events.iter().map(Event::pattern));
        for (event, pattern) in trace.events.iter_mut().zip(patterns) {
            event.pattern = pattern;
            *trace.pattern_counts.entry(pattern).or_default() += 1;
        }
        trace
    }

    /// Whether hardly any other event has the [pattern](super::event::Pattern) of this one.
    pub(super) fn is_rare(&self, event: &Event) -> bool {
        self.pattern_counts[&event.pattern] <= MAX_RARE
    }

    /// The number of the last fault, or 0.
    pub(super) fn last_fault(&self) -> u64 {
        self.events.iter().rfind(|event| event.is_fault()).map_or(0, |fault| fault.number)
    }

    /// The events before the one with this number.
    pub(super) fn before(&self, number: u64) -> &[Event] {
        &self.events[..number as usize - 1]
    }

    /// The event with this number, and those after it.
    pub(super) fn since(&self, number: u64) -> &[Event] {
        &self.events[number as usize - 1..]
    }

    /// The events with these numbers.
    pub(super) fn events_of<'n>(&self, numbers: impl IntoIterator<Item = &'n u64>) -> Vec<&Event> {
        numbers.into_iter().map(|number| self.event(*number)).collect()
    }

    /// The events that the node of `event` has handled before it, the latest first.
    pub(super) fn earlier_at_node(&self, event: &Event) -> impl Iterator<Item = &Event> + use<'_> {
        let number = event.number;
        event.node.into_iter().flat_map(move |id| self.handled_before(id, number))
    }

    /// The events after the one with this number.
    pub(super) fn after(&self, number: u64) -> &[Event] {
        &self.events[number as usize..]
    }

    pub(super) const fn last(&self) -> u64 {
        self.events.len() as u64
    }

    pub(super) fn event(&self, number: u64) -> &Event {
        &self.events[number as usize - 1]
    }

    fn event_mut(&mut self, number: u64) -> &mut Event {
        &mut self.events[number as usize - 1]
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.nodes.keys().copied()
    }

    /// The events that a node has handled before the event `end`, the latest first.
    pub(super) fn handled_before(&self, id: NodeId, end: u64) -> impl Iterator<Item = &Event> {
        let all = self.nodes.get(&id).map_or(&[][..], |node| &node.handled);
        let earlier = &all[..all.partition_point(|number| *number < end)];
        earlier.iter().rev().map(|number| self.event(*number))
    }

    /// The event that has asked for this sync, if its node has handled nothing since. `None` if the sync needs its own row.
    pub(super) fn request_of_sync(&self, sync: &Event) -> Option<u64> {
        let previous = self.handled_before(sync.node?, sync.number).next()?.number;
        let is_notable = sync.has_new_role || sync.has_checkpoint();
        let follows_its_request = sync.input == Input::Sync && sync.cause == Some(previous);
        if follows_its_request && !is_notable { Some(previous) } else { None }
    }

    pub(super) fn message(&self, address: MessageAddress) -> Option<&Sent> {
        let maker = self.event(self.messages.get(address)?.made);
        maker.sent.iter().find(|sent| sent.message.address == address)
    }

    /// Gives the messages of each event the fates that they have at the end of the trace.
    fn add_fates(&mut self) {
        // An event has its messages in the order of the log.
        let mut counts = vec![0; self.events.len()];
        for message in self.messages.all() {
            let maker = message.made as usize - 1;
            self.events[maker].sent[counts[maker]].message = message.clone();
            counts[maker] += 1;
        }
    }

    /// If `step` is a request that was held, links it to the event in which the hold began.
    fn link_request(&mut self, step: &step::Step<AnyProtocol>) {
        let step::Event::Ask { operation, attempt, arrival, .. } = step.event else { return };
        if arrival == Arrival::Clogged {
            self.held_requests.insert((operation, attempt), step.number);
        } else {
            let held = self.held_requests.remove(&(operation, attempt));
            self.event_mut(step.number).sender = held;
            self.event_mut(step.number).is_overtaken = held.is_some();
        }
    }

    /// Links `step` to the event that has made its message, which has this index.
    fn link_message(&mut self, step: &step::Step<AnyProtocol>, index: usize) {
        let message = &self.messages.all()[index];
        let address = message.address;
        let maker = self.event(message.made);
        let origin = self.request_of_sync(maker).map_or(maker, |request| self.event(request));
        let is_reply = origin.peer() == Some(address.to) && !origin.is_reply;

        let event = &mut self.events[step.number as usize - 1];
        event.sender = Some(message.made);
        event.is_reply = is_reply;
        event.was_held = message.delay.is_some_and(|delay| delay.fate == Fate::Held);
        if matches!(step.event, step::Event::Arrive { arrival: Arrival::Handled, .. }) {
            let newest = self.newest.entry((address.from, address.to)).or_default();
            *newest = address.number.max(*newest);
            event.is_overtaken = address.number < *newest;
            event.duplicate_of = message.deliveries().next().filter(|first| *first < step.number);
        }
    }

    /// Records the effects of the last event. The first message that it has sent has the index `next_message`.
    fn add_effects(&mut self, world: &World<AnyNode>, id: NodeId, mut next_message: usize) {
        let number = world.events();
        for outcome in &world.last().outcomes {
            let node = self.nodes.entry(id).or_default();
            // Effects leave the outbox in their order, and no new one passes them.
            let mut take_origin = || node.outbox.pop_front().map_or(number, |(event, _)| event);
            match outcome {
                Outcome::Sent { payload, .. } => {
                    // The log knows the origin, but the message must leave this outbox too.
                    take_origin();
                    let message = self.messages.all()[next_message].clone();
                    next_message += 1;
                    let event = self.event_mut(message.made);
                    add_scalars(&Value::of(payload), &mut event.scalars);
                    event.exchange.extend(Digest::of(payload).map(|digest| digest.bits()));
                    let is_lost_by_link = matches!(message.fate, Fate::Lost | Fate::NoLink);
                    if is_lost_by_link && message.kind == super::traced::DATAGRAM {
                        event.lost_datagrams += 1;
                    }
                    event.sent.push(Sent { message, payload: payload.clone() });
                }
                Outcome::Done(effect @ Effect::Write(write)) => {
                    let origin = take_origin();
                    node.written += 1;
                    node.unsynced.push_back((origin, effect.clone()));
                    self.event_mut(origin).writes.push(write.clone());
                }
                Outcome::Done(Effect::Sync { in_background }) => {
                    let origin = take_origin();
                    self.event_mut(origin).add_sync(*in_background);
                }
                Outcome::TimerSet { timer, .. } => {
                    self.event_mut(number).timers.push(AnyProtocol::kind(timer).name);
                }
                Outcome::Done(Effect::CancelTimer { timer }) => {
                    self.event_mut(number).cancelled_timers.push(AnyProtocol::kind(timer).name);
                }
                Outcome::Withheld { .. } => _ = take_origin(),
                Outcome::Completed { operation, ending, .. } => {
                    let origin = take_origin();
                    if origin != number {
                        self.event_mut(number).sender = Some(origin);
                    }
                    if let Ending::Ok(output) = ending {
                        add_scalars(&Value::of(output), &mut self.event_mut(origin).scalars);
                    }
                    self.event_mut(number).add_answer(*operation, ending);
                }
                Outcome::Waits(effect) | Outcome::LostInCrash(effect) => {
                    node.outbox.push_back((number, effect.clone()));
                }
                _ => {}
            }
        }
    }

    /// Records what a crash has destroyed, and the checkpoint from which a restart begins.
    fn add_losses(&mut self, world: &World<AnyNode>, id: NodeId) {
        let Some(event) = self.events.last_mut() else { return };
        let node = self.nodes.entry(id).or_default();
        let journal = world.journal(id);

        // A crash takes the journal back to its last surviving write.
        let gone = node.written.saturating_sub(journal.written().0) as usize;
        node.written = journal.written().0;
        event.losses.extend(node.unsynced.drain(node.unsynced.len().saturating_sub(gone)..));
        if world.node(id).is_none() {
            event.losses.extend(node.outbox.drain(..));
            event.has_crash_inside = event.is_handled;
            event.is_announced =
                WorldRef::from(world).last_state(id).and_then(Node::crash_message).is_some();
            node.role = "";
        }
        let durable = node.unsynced.len().saturating_sub(journal.unsynced().len());
        for (writer, write) in node.unsynced.drain(..durable) {
            if matches!(write, Effect::Write(Write::Checkpoint(_))) {
                node.durable_checkpoint = Some(writer);
            }
        }
        match event.input {
            Input::Fault(Some(ActionKind::Wipe)) => node.durable_checkpoint = None,
            Input::Fault(Some(ActionKind::Restart)) => event.checkpoint = node.durable_checkpoint,
            _ => {}
        }
    }

    /// Records the changes of state. Those of a restart are the differences from the state before the crash.
    fn add_state(&mut self, world: &World<AnyNode>, id: NodeId, is_compared: bool) {
        let Some(event) = self.events.last_mut() else { return };
        let node = self.nodes.entry(id).or_default();
        node.handled.push(event.number);
        let Some(now) = world.last_state(id) else { return };
        if node.epoch != now.epoch() {
            event.epochs = Some((node.epoch, now.epoch()));
        }
        event.has_printed = !now.printed().is_empty();
        let taken_now = world.rare_paths().iter().filter(|(_, last)| **last == event.number);
        event.rare_paths = taken_now.map(|(site, _)| *site).collect();
        event.has_new_role = node.role != now.role();
        event.is_of_leader = crate::events::marks::leads(now.role());
        node.epoch = now.epoch();
        node.role = now.role();

        let before = node.state.take();
        if is_compared {
            node.state = fields_of(now);
        }
        if let (Some(before), Some(after)) = (before, &node.state) {
            event.changes = changes::between(&before, after);
        }
        // A node that counts its writes and syncs says nothing new by that.
        if event.input == Input::Sync || event.is_fault() || !event.writes.is_empty() {
            event.changes.retain(|change| change.kind != ChangeKind::Position);
        }
        for change in &event.changes {
            event.scalars.extend(change.scalars.iter().cloned());
        }
    }
}

/// A number for each of `keys`. Equal keys get the same number.
fn numbered<K: Ord>(keys: impl Iterator<Item = K>) -> Vec<usize> {
    let mut known = BTreeMap::new();
    let mut numbers = vec![];
    for key in keys {
        let next = known.len();
        numbers.push(*known.entry(key).or_insert(next));
    }
    numbers
}

/// The state of a node. `None` if its `Serialize` panics.
pub(super) fn fields_of(node: &AnyNode) -> Option<Value> {
    let mut state = panics::catch(|| Value::brief(node, MAX_COMPARED_ELEMENTS)).ok()?;
    // The variables of a script for Maelstrom include those of its main loop, which only repeat the input.
    if let Value::Struct(_, variables) = &mut state {
        let messages = variables.iter().map(|(_, value)| value).filter(|value| is_message(value));
        let bodies: Vec<_> =
            messages.filter_map(|message| message.field("body")).cloned().collect();
        variables.retain(|(_, value)| !is_message(value) && !bodies.contains(value));
    }
    Some(state)
}

/// Whether a value is a whole message of Maelstrom, as an object or as its line.
fn is_message(value: &Value) -> bool {
    let has = |key: &str| match value {
        Value::Text(line) => line.starts_with('{') && line.contains(&format!("\"{key}\":")),
        _ => matches!(value.field("src"), Some(Value::Text(_))) && value.field(key).is_some(),
    };
    ["src", "dest", "body"].into_iter().all(has) && value.field("type").is_none()
}

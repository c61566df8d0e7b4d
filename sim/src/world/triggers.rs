//! Describes events for predicates, and evaluates the triggers of the plan.

use crate::faults::plan::{Action, Trigger};
use crate::faults::predicate::{EventFacts, EventKind, Former, Predicate, Scope, column_name};
use crate::nodes::client::HistoryKind;
use crate::nodes::context::Effect;
use crate::nodes::node::{Node, Protocol};
use crate::nodes::roles::without_unreported_epoch;
use crate::storage::Change;
use crate::support::id::{NodeId, OperationId};
use crate::support::value::Value;
use crate::support::value::parts::Part;
use crate::time::SimTime;
use crate::world::step::{ActionOutcome, Arrival, Event, Outcome};

use super::World;
use super::actions::nodes::LastCrashed;
use super::plan_state::{Urgent, Watch};

impl<N: Node> Scope for World<N> {
    fn now(&self) -> SimTime {
        self.now
    }
    fn node_count(&self) -> u32 {
        self.nodes.len() as u32
    }
    fn is_up(&self, node: NodeId) -> bool {
        self.node(node).is_some()
    }
    fn role(&self, node: NodeId) -> &str {
        self.node(node).map_or("", Node::role)
    }
    fn state(&self, node: NodeId) -> Option<Value> {
        self.fields(node, &|_| true)
    }
    fn fields(&self, node: NodeId, is_read: &dyn Fn(&str) -> bool) -> Option<Value> {
        self.node(node).map(|node| without_unreported_epoch(node, Value::of_fields(node, is_read)))
    }
    fn typed_state(&self, node: NodeId) -> Option<&dyn Part> {
        let node = self.node(node)?;
        // The tree of a node that reports its roles may hide its epoch, so only that tree answers.
        if node.reported_roles().is_some() { None } else { Some(node.as_part()) }
    }
    fn columns(&self, node: NodeId) -> Vec<(String, String)> {
        let Some(sketch) = self.last_state(node).and_then(Node::sketch) else { return vec![] };
        sketch
            .columns
            .into_iter()
            .map(|(heading, cell)| (column_name(&heading), cell.text))
            .collect()
    }
    fn skips_field(&self, node: NodeId, name: &str) -> bool {
        let skipped = self.last_state(node).map(|node| Value::of_declared_fields(node, &|_| false));
        skipped.is_some_and(|fields| fields.field(name) == Some(&Value::Null))
    }
    fn is_in_group(&self, node: NodeId, name: &str) -> bool {
        self.groups().of(node).is_some_and(|group| group.name == name)
    }

    fn node_with_role(&self, role: &str) -> Option<NodeId> {
        self.with_role(role)
    }
    fn item_node(&self, name: &str) -> Option<NodeId> {
        self.plan.node_of(name)
    }
}

/// Calls `visit` for every fact of the last step, in order: first the event itself, then its outcomes. Payloads and
/// effects are known only while the world traces.
pub fn facts<N: Node>(world: &World<N>, visit: &mut dyn FnMut(&EventFacts<'_>)) {
    event_facts(world, visit);
    let step = &world.step;
    let node = step.handled_by;
    for outcome in &step.outcomes {
        outcome_facts(outcome, node, visit);
    }
    for operation in &step.ended {
        ending_facts(world, *operation, visit);
    }
    for note in &step.notes {
        let payload = || Value::of(note);
        let fact = EventFacts::new(EventKind::Note, N::Protocol::kind(note).name);
        visit(&EventFacts { node, payload: Some(&payload), ..fact });
    }
    handler_facts(world, visit);
}

/// Whether a fact of the last step can match `predicate`. Most steps have no notes and end no operation, and this test is
/// cheaper than [`facts`].
#[inline]
pub fn may_match<N: Node>(world: &World<N>, predicate: &Predicate) -> bool {
    match predicate.event.as_ref().map(|event| event.kind) {
        Some(EventKind::Note) => !world.step.notes.is_empty(),
        Some(EventKind::Complete | EventKind::Fail | EventKind::Unknown) => {
            !world.step.ended.is_empty()
        }
        // An action can be a fact of any other kind.
        _ if matches!(world.step.event, Event::Action(_)) => true,
        Some(EventKind::Deliver) => matches!(world.step.event, Event::Arrive { .. }),
        Some(EventKind::Timer) => matches!(world.step.event, Event::Timer { .. }),
        Some(EventKind::Sync) => matches!(world.step.event, Event::Synced { .. }),
        Some(EventKind::Invoke) => matches!(world.step.event, Event::Ask { .. }),
        Some(EventKind::Send | EventKind::Write) => !world.step.outcomes.is_empty(),
        Some(EventKind::Probe) => world.shared.recent.as_ref().is_some_and(|all| !all.is_empty()),
        _ => true,
    }
}

/// The probes that the handler of the last step reached, and the new role of its node.
fn handler_facts<N: Node>(world: &World<N>, visit: &mut dyn FnMut(&EventFacts<'_>)) {
    let (event, before) = world.observed;
    let Some(id) = world.step.handled_by else { return };
    if event != world.step.number {
        return;
    }
    let node = Some(id);
    for probe in world.shared.recent.iter().flatten() {
        visit(&EventFacts { node, ..EventFacts::new(EventKind::Probe, probe) });
    }
    let Some(state) = world.node(id) else { return };
    let mut visit_role = |former: &str, role: &str| {
        let tree = || Value::of(former);
        let fact = EventFacts::new(EventKind::Become, role);
        visit(&EventFacts { node, payload: Some(&tree), ..fact });
    };
    if let Some(reported) = state.reported_roles() {
        // Such a node has no role until it reports one, which it may do at its start.
        let mut last = before.unwrap_or_default();
        for change in reported.changes() {
            if change.role != last {
                visit_role(last, change.role);
            }
            last = change.role;
        }
    } else if let Some(before) = before
        && before != state.role()
    {
        visit_role(before, state.role());
    }
}

/// The first part of [`facts`]: the event itself, which is known before it is handled.
fn event_facts<N: Node>(world: &World<N>, visit: &mut dyn FnMut(&EventFacts<'_>)) {
    match &world.step.event {
        Event::Start { node } => {
            visit(&EventFacts { node: Some(*node), ..EventFacts::new(EventKind::Start, "") });
        }
        Event::Arrive { message, kind, arrival, payload, .. } => {
            let event = match arrival {
                Arrival::Handled | Arrival::Waits => EventKind::Deliver,
                Arrival::Down | Arrival::CutOff | Arrival::Damaged => EventKind::Drop,
                // The message has not arrived yet.
                Arrival::Clogged => return,
            };
            let tree = || payload.as_ref().map_or(Value::Null, Value::of);
            let from = Some(message.from);
            let to = Some(message.to);
            let fact = EventFacts::new(event, kind.name);
            visit(&EventFacts { from, to, node: to, payload: Some(&tree), ..fact });
        }
        Event::Timer { node, timer, is_waiting } if !is_waiting => {
            let tree = || Value::of(timer);
            let fact = EventFacts::new(EventKind::Timer, N::Protocol::kind(timer).name);
            visit(&EventFacts { node: Some(*node), payload: Some(&tree), ..fact });
        }
        Event::Synced { node, is_waiting, .. } if !is_waiting => {
            visit(&EventFacts { node: Some(*node), ..EventFacts::new(EventKind::Sync, "") });
        }
        Event::Ask { operation, node, attempt: 1, payload, .. } => {
            let tree = || payload.as_ref().map_or(Value::Null, Value::of);
            let name = payload.as_ref().map_or("", |payload| N::Protocol::kind(payload).name);
            let fact = EventFacts::new(EventKind::Invoke, name);
            let node = Some(*node);
            let client = Some(operation.client);
            visit(&EventFacts { node, client, payload: Some(&tree), ..fact });
        }
        Event::SyncFailed { node, is_waiting, .. } if !is_waiting => {
            visit(&EventFacts { node: Some(*node), ..EventFacts::new(EventKind::Disk, "") });
        }
        Event::Action(outcome) => action_facts(world, outcome, visit),
        Event::Timer { .. }
        | Event::Synced { .. }
        | Event::SyncFailed { .. }
        | Event::Ask { .. }
        | Event::GiveUp { .. } => {}
    }
}

fn action_facts<N: Node>(
    world: &World<N>,
    outcome: &ActionOutcome,
    visit: &mut dyn FnMut(&EventFacts<'_>),
) {
    let event = match outcome.kind() {
        Some(kind) => kind.traits().event,
        None => EventKind::of_word(outcome.word),
    };
    let Some(kind) = event else { return };
    if !outcome.changed {
        return;
    }

    // A node that is down has no state, so predicates on a crash read the state from before it.
    let last_crashed = match &world.last_crashed {
        Some(crashed) if kind == EventKind::Crash && Some(crashed.node) == outcome.node => {
            Some(crashed)
        }
        _ => None,
    };
    let tree = || {
        last_crashed.map_or(Value::Null, |LastCrashed { state, .. }| {
            without_unreported_epoch(state, Value::of(state))
        })
    };
    let former = last_crashed.map(|last_crashed| {
        let LastCrashed { role, had_role, .. } = *last_crashed;
        Former { role, had_role, state: &tree }
    });
    let node = outcome.node;
    let client = outcome.client;
    let links = &outcome.pairs;
    let fact = EventFacts { links, node, client, former, ..EventFacts::new(kind, "") };
    match outcome.message {
        Some(message) => {
            visit(&EventFacts { from: Some(message.from), to: Some(message.to), ..fact });
        }
        None => visit(&fact),
    }
}

fn outcome_facts<P: Protocol>(
    outcome: &Outcome<P>,
    node: Option<NodeId>,
    visit: &mut dyn FnMut(&EventFacts<'_>),
) {
    if let Outcome::Done(Effect::Write(change)) = outcome {
        let [append, truncate, checkpoint] = EventKind::WRITES;
        let name = match change {
            Change::Append(_) => append,
            Change::Truncate(_) => truncate,
            Change::Checkpoint(_) => checkpoint,
        };
        let tree = || match change {
            Change::Append(record) => Value::of(record),
            Change::Truncate(keep) => Value::of(keep),
            Change::Checkpoint(records) => Value::of(records),
        };
        let fact = EventFacts::new(EventKind::Write, name);
        visit(&EventFacts { node, payload: Some(&tree), ..fact });
    }
    let Outcome::Sent { message, kind, payload, passage: route } = outcome else { return };
    let tree = || Value::of(payload);
    let from = Some(message.from);
    let to = Some(message.to);
    let fact = EventFacts::new(EventKind::Send, kind.name);
    let fact = EventFacts { from, to, node: from, payload: Some(&tree), ..fact };
    visit(&fact);
    if route.is_lost() {
        visit(&EventFacts { kind: EventKind::Drop, ..fact });
    }
}

/// The fact that an operation ended in this step. The history says how.
fn ending_facts<N: Node>(
    world: &World<N>,
    operation: OperationId,
    visit: &mut dyn FnMut(&EventFacts<'_>),
) {
    let mut entries = world.history.iter().rev();
    let Some(entry) = entries.find(|entry| entry.operation == operation) else { return };
    let kind = match &entry.what {
        HistoryKind::Ok(_) => EventKind::Complete,
        HistoryKind::Fail => EventKind::Fail,
        HistoryKind::Info => EventKind::Unknown,
        HistoryKind::Invoke(_) => return,
    };
    let tree = || match &entry.what {
        HistoryKind::Ok(output) => Value::of(output),
        HistoryKind::Invoke(_) | HistoryKind::Fail | HistoryKind::Info => Value::Null,
    };
    let fact = EventFacts::new(kind, operation_name(world, operation));
    let client = Some(operation.client);
    visit(&EventFacts { node: entry.node, client, payload: Some(&tree), ..fact });
}

/// The kind of the operation `id`.
fn operation_name<N: Node>(world: &World<N>, id: OperationId) -> &'static str {
    let entries = world.history.iter().rev().filter(|entry| entry.operation == id);
    let mut invocation = entries.filter_map(|entry| match &entry.what {
        HistoryKind::Invoke(operation) => Some(N::Protocol::kind(operation).name),
        HistoryKind::Ok(_) | HistoryKind::Fail | HistoryKind::Info => None,
    });
    invocation.next().unwrap_or("")
}

impl<N: Node> World<N> {
    /// Switches the recording of payloads and outcomes in [`Step`](crate::Step) on or off. It costs nothing while it is
    /// off.
    pub fn set_tracing(&mut self, is_on: bool) {
        self.is_tracing = is_on;
        self.traces_only_effects = false;
        self.update_recording();
    }

    /// Switches tracing on, without the messages of arrivals unless it was on before.
    #[doc(hidden)]
    pub fn trace_effects(&mut self) {
        if !self.is_tracing {
            self.set_tracing(true);
            self.traces_only_effects = true;
        }
    }

    /// Whether the event of an arrival gets a copy of its message.
    #[inline]
    pub(super) fn records_payloads(&self) -> bool {
        self.records_outcomes
            && (self.is_tracing && !self.traces_only_effects || self.plan.can_trigger(self.now))
    }

    /// Decides whether outcomes are recorded: while tracing is on or a trigger is watched.
    pub(super) fn update_recording(&mut self) {
        self.records_outcomes = self.is_tracing || self.plan.is_watching();
    }

    /// Before a handler of `id` runs, prepares the facts that its effects do not show.
    #[inline(never)]
    pub(super) fn snapshot_before_handler(&mut self, id: NodeId) {
        self.observed = (self.step.number, self.node(id).map(Node::role));
        self.shared.recent.get_or_insert_default().clear();
    }

    /// After a step, finds the triggers that fired and the waiting items that have found a node.
    #[inline(never)]
    pub(super) fn check_triggers(&mut self) {
        self.retry_waiting();
        if self.plan.can_trigger(self.now) {
            self.evaluate_triggers(false);
        }

        // Recording costs time, so it ends when the last trigger has fired.
        self.update_recording();
    }

    /// Before a step is handled, decides whether a crash happens inside it.
    #[inline]
    pub(super) fn check_crash_triggers(&mut self) {
        if self.plan.has_crashes_inside && self.plan.can_trigger(self.now) {
            self.evaluate_triggers(true);
        }
    }

    /// Evaluates the triggers for this step. Crashes inside an event look at the event before it is handled. All others
    /// look at its outcomes.
    fn evaluate_triggers(&mut self, is_before: bool) {
        let items = self.plan.items();
        self.plan.wake(self.now);

        // The list is taken out, because predicates borrow the whole world while their counts change.
        let mut watching = std::mem::take(self.plan.watching_mut());
        let now = self.now;
        watching.retain(|watch| now <= watch.until);
        let mut fired = Vec::new();
        for watch in &mut watching {
            let item = &items[watch.item];
            let Trigger::When(predicate) = &item.trigger else { continue };
            let inside =
                if item.crashes_after_write() { None } else { item.action.crashes_after() };
            if inside.is_some() == is_before && self.trigger_fires(watch, predicate, is_before) {
                fired.push((watch.item, inside));
                if matches!(item.action, Action::Moment) {
                    self.plan.matched.push((watch.item, watch.node));
                }
            }
        }

        // A trigger fires only once.
        watching.retain(|watch| fired.iter().all(|(item, _)| *item != watch.item));
        *self.plan.watching_mut() = watching;
        for (item, inside) in fired {
            // A node can crash only inside its own event. Otherwise the crash happens after the event.
            let may_crash = || {
                self.is_about_event(&items[item].action)
                    && self.spared_by_group(Some(item), &items[item].action).is_none()
                    && self.step.event.node().is_some_and(|id| !self.must_spare(Some(item), id))
            };
            match inside {
                Some(after) if may_crash() => self.crash_inside = Some((Some(item), after)),
                _ => self.interrupt(Urgent::Item(item)),
            }
        }
    }

    /// Whether an action affects the node of the current event.
    fn is_about_event<O>(&self, action: &Action<O>) -> bool {
        let Action::Crash { node, .. } = action else { return false };
        let target = self.resolve(node);
        target.is_some() && target == self.step.event.node()
    }

    fn trigger_fires(&self, watch: &mut Watch, predicate: &Predicate, is_before: bool) -> bool {
        // A predicate without an event is about the state, so it is evaluated once and not for each fact.
        if predicate.event.is_none() {
            watch.node = self.step.event.node();
            return watch.occurrences.after_event(predicate, self);
        }
        let mut fires = false;
        let mut visit = |fact: &EventFacts<'_>| {
            if watch.occurrences.after_fact(predicate, fact, self) {
                fires = true;
                watch.node = fact.node;
            }
        };
        if is_before {
            event_facts(self, &mut visit);
        } else if may_match(self, predicate) {
            facts(self, &mut visit);
        }
        fires
    }
}

//! Watches a run event by event, and keeps what its report needs: the marks, the faults, the roles and the clients' attempts.
//!
//! A *fact* is something that a node has done, such as sending a message, appending a record or taking a role. The protocol reads each
//! fact, and says whether it is a *step* of a *unit*, such as a vote in an election. A *mark* is such a step with its node and its time.
//! If the protocol's own units say nothing about the clients, the log adds a kind of unit for their requests.

use std::collections::BTreeMap;

use orrery_run::runner::Runner;
use orrery_sim::base::Base;
use orrery_sim::client::HistoryKind;
use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::journal::Change;
use orrery_sim::predicate::LEADER;
use orrery_sim::step::{Arrival, Event, Outcome};
use orrery_sim::units::{Fact, FactKind, TakenStep, UnitKind};
use orrery_sim::{Effect, Ending, Node, NodeId, OperationId, SimTime, World};

use super::bugs::PlantedBug;
use super::causality::Causality;
use super::{requests, rounds};
use crate::events::fault::{Fault, FaultKind};
use crate::events::messages::Payload;

/// A value with the event at which it came about.
#[derive(Clone, Debug)]
pub(crate) struct Timed<T> {
    pub event: u64,
    pub time: SimTime,
    pub what: T,
}

/// A step that a node has taken.
#[derive(Clone, Debug)]
pub(crate) struct Mark {
    pub event: u64,
    pub time: SimTime,
    pub node: NodeId,
    pub taken: TakenStep,
}

/// A node has taken a role. The role of a node that is down is the empty text.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NewRole {
    pub node: NodeId,
    pub role: &'static str,
    /// Whether the node has just started with this role.
    pub is_initial: bool,
}

/// One copy of a request that a client has sent to one node.
#[derive(Clone, Copy, Debug)]
pub(super) struct Attempt {
    pub operation: OperationId,
    pub node: NodeId,
    pub arrival: Arrival,
    /// Whether the node has sent the client elsewhere.
    pub is_redirected: bool,
}

/// If the log has a kind of unit for the clients' requests, it has this index among the kinds.
const REQUESTS: usize = 0;

/// What has happened in a run so far.
pub(crate) struct Log {
    /// The protocol's base, if it declares units.
    base: Option<&'static Base>,
    pub(crate) kinds: Vec<UnitKind>,
    /// Whether the kind at [`REQUESTS`] is that of the clients' requests.
    has_requests: bool,
    /// The marks of each kind, in order.
    pub(super) marks: Vec<Vec<Mark>>,
    pub(crate) causality: Causality,
    /// The step that the receiver of a message takes when it handles the message, by the message's index.
    carried: BTreeMap<usize, TakenStep>,
    pub(crate) faults: Vec<Timed<Fault>>,
    /// The current role of each node.
    roles: Vec<&'static str>,
    /// The changes of each node's role.
    pub(crate) new_roles: Vec<Vec<Timed<NewRole>>>,
    /// The scenario's own sentences.
    pub(crate) notes: Vec<Timed<String>>,
    /// The planted bugs, if the run was repeated to see whether they strike.
    pub(crate) bugs: Vec<PlantedBug>,
    /// The attempts of each client's last request.
    pub(super) attempts: Vec<Vec<Attempt>>,
    /// Whether a violation, a missed goal or a limit has stopped the run.
    pub(super) has_ended_early: bool,
}

impl Log {
    pub(super) fn new(runner: &Runner) -> Self {
        let base = runner.definition().base().filter(|base| !base.units.is_empty());
        let own_kinds = base.map_or(&[][..], |base| base.units);
        let has_requests = requests::are_needed(own_kinds);
        let mut kinds = own_kinds.to_vec();
        if has_requests {
            kinds.insert(REQUESTS, requests::KIND);
        }
        let nodes = runner.world().node_count();
        Self {
            base,
            marks: vec![vec![]; kinds.len()],
            kinds,
            has_requests,
            causality: Causality::default(),
            carried: BTreeMap::new(),
            faults: vec![],
            roles: vec![""; nodes as usize],
            new_roles: vec![vec![]; nodes as usize],
            notes: vec![],
            bugs: vec![],
            attempts: vec![],
            has_ended_early: false,
        }
    }

    pub(super) const fn has_own_units(&self) -> bool {
        self.base.is_some()
    }

    /// Adds a sentence of the scenario about the last event.
    pub(super) fn add_note(&mut self, world: &World<AnyNode>, sentence: String) {
        self.notes.push(timed(world, sentence));
    }

    /// Adds the last event of `world`, which must trace its effects.
    pub(super) fn add(&mut self, world: &World<AnyNode>) {
        let step = world.last();
        // The messages of this event get the next indices, in the order in which they were sent.
        let mut next_message = self.causality.messages().all().len();
        let arrived = self.add_messages(world);
        match &step.event {
            Event::Action(_) => self.add_fault(world),
            Event::Ask { operation, node, arrival, .. } => {
                self.add_attempt(world, *operation, *node, *arrival);
            }
            _ => {}
        }
        if let Some(node) = step.handled_by {
            if let Some(taken) = arrived.and_then(|index| self.carried.remove(&index)) {
                self.add_carried(world, node, taken);
            }
            for outcome in &step.outcomes {
                if let Outcome::Sent { message, payload, .. } = outcome {
                    self.read_sent(world, node, (payload, message.to), next_message);
                    next_message += 1;
                } else {
                    self.add_outcome(world, node, outcome);
                }
            }
            for note in &step.notes {
                self.read(world, node, FactKind::Noted(note));
            }
            // A node that has crashed inside the event keeps its role until the crash is reported.
            if let Some(role) = world.node(node).map(Node::role) {
                self.set_role(world, node, role);
            }
        }
        if self.has_requests && !step.ended.is_empty() {
            self.add_responses(world);
        }
    }

    /// Adds the event to the causality. Returns the index of the message that has arrived in it, if one has.
    fn add_messages(&mut self, world: &World<AnyNode>) -> Option<usize> {
        let Self { base, roles, causality, .. } = self;
        causality.add(world, &|message, receiver| {
            let node = world.last().handled_by?;
            let sent = fact(world, node, FactKind::Sent(message), roles[node.index()]);
            (base.as_ref()?.topic)(&sent.to(receiver))
        })
    }

    fn add_fault(&mut self, world: &World<AnyNode>) {
        let leader = self.base.map_or(LEADER, |base| base.leader);
        let Some(fault) = Fault::of_last(world, leader) else { return };
        match (&fault.kind, fault.nodes.first()) {
            (FaultKind::Crash | FaultKind::Stop | FaultKind::Wipe, Some(&node)) => {
                self.set_role(world, node, "");
                self.read(world, node, FactKind::Crashed);
            }
            (FaultKind::Restart, Some(&node)) => self.read(world, node, FactKind::Restarted),
            _ => {}
        }
        self.faults.push(timed(world, fault));
    }

    fn set_role(&mut self, world: &World<AnyNode>, node: NodeId, role: &'static str) {
        let former = self.roles[node.index()];
        // Most events leave the role at the same address, which is cheaper to compare than the text.
        if std::ptr::eq(former, role) || former == role {
            return;
        }
        self.read(world, node, FactKind::Became(role));
        self.roles[node.index()] = role;
        let is_initial = matches!(world.last().event, Event::Start { .. } | Event::Action(_));
        self.new_roles[node.index()].push(timed(world, NewRole { node, role, is_initial }));
    }

    fn add_outcome(
        &mut self,
        world: &World<AnyNode>,
        node: NodeId,
        outcome: &Outcome<AnyProtocol>,
    ) {
        match outcome {
            Outcome::Done(Effect::Write(Change::Append(record))) => {
                self.read(world, node, FactKind::Appended(record));
            }
            Outcome::Completed {
                operation,
                ending: Ending::Elsewhere(_) | Ending::HandedOver(_),
                ..
            } => self.add_redirection(node, *operation),
            _ => {}
        }
    }

    /// `node` has sent the client of `operation` to another node.
    fn add_redirection(&mut self, node: NodeId, operation: OperationId) {
        self.causality.add_redirection();
        let Some(attempts) = self.attempts.get_mut(operation.client.index()) else { return };
        let last_at_node = attempts
            .iter_mut()
            .rfind(|attempt| attempt.node == node && attempt.operation == operation);
        if let Some(attempt) = last_at_node {
            attempt.is_redirected = true;
        }
    }

    /// Asks each kind of unit whether a fact about `node` is one of its steps, and marks the steps.
    fn read(&mut self, world: &World<AnyNode>, node: NodeId, what: FactKind<'_>) {
        if self.base.is_none() {
            return;
        }
        let fact = fact(world, node, what, self.roles[node.index()]);
        for (kind, marks) in self.kinds.iter().zip(&mut self.marks) {
            if let Some(taken) = (kind.read)(&fact) {
                add_mark(marks, world, node, taken);
            }
        }
    }

    /// Like [`read`](Self::read), for the sent message with this index. Some steps count only on delivery, so the message *carries*
    /// them: n2 grants its vote at 0.15s, but the candidate has that vote only at 0.16s, and never if the message is lost.
    fn read_sent(
        &mut self,
        world: &World<AnyNode>,
        node: NodeId,
        (payload, receiver): (&Payload, NodeId),
        index: usize,
    ) {
        if self.base.is_none() {
            return;
        }
        let fact =
            fact(world, node, FactKind::Sent(payload), self.roles[node.index()]).to(receiver);
        for (kind, marks) in self.kinds.iter().zip(&mut self.marks) {
            let Some(taken) = (kind.read)(&fact) else { continue };
            if kind.is_told_in_full {
                let mark = Mark { event: world.events(), time: world.now(), node, taken };
                rounds::add_sent(marks, mark);
            } else if !taken.step.is_on_delivery {
                add_mark(marks, world, node, taken);
            } else if self.causality.covers(world.events()) {
                self.carried.insert(index, taken);
            }
        }
    }

    /// Marks a step that a message has carried to `node`. Only the answers to a quorum carry steps, so it belongs to the kind with one.
    fn add_carried(&mut self, world: &World<AnyNode>, node: NodeId, taken: TakenStep) {
        if let Some(index) = self.kinds.iter().position(|kind| kind.quorum.is_some()) {
            add_mark(&mut self.marks[index], world, node, taken);
        }
    }

    /// Adds an attempt that has reached `node`. Only the attempts of each client's newest request are kept.
    fn add_attempt(
        &mut self,
        world: &World<AnyNode>,
        operation: OperationId,
        node: NodeId,
        arrival: Arrival,
    ) {
        let client = operation.client.index();
        if self.attempts.len() <= client {
            self.attempts.resize(client + 1, vec![]);
        }
        let attempts = &mut self.attempts[client];
        match attempts.first().map(|first| first.operation.number) {
            // This attempt has waited in the inbox of a paused node, and its client has moved on.
            Some(number) if number > operation.number => return,
            Some(number) if number < operation.number => attempts.clear(),
            _ => {}
        }
        attempts.push(Attempt { operation, node, arrival, is_redirected: false });
        if self.has_requests {
            add_mark(
                &mut self.marks[REQUESTS],
                world,
                node,
                requests::ASKED.of(requests::key(operation)),
            );
        }
    }

    /// Marks the ends of the requests that have ended in the last event.
    fn add_responses(&mut self, world: &World<AnyNode>) {
        let history = world.history().iter().rev();
        for entry in history.take_while(|entry| entry.event == world.events()) {
            let step = match (&entry.what, entry.node) {
                (HistoryKind::Invoke(_), _) => continue,
                (HistoryKind::Ok(_), _) => &requests::SERVED,
                (HistoryKind::Fail, _) => &requests::REFUSED,
                (HistoryKind::Info, Some(_)) => &requests::UNKNOWN,
                (HistoryKind::Info, None) => &requests::GIVEN_UP,
            };
            // No node ends a request that is given up, but each mark needs one.
            let node = entry.node.unwrap_or(NodeId(1));
            add_mark(
                &mut self.marks[REQUESTS],
                world,
                node,
                step.of(requests::key(entry.operation)),
            );
        }
    }

    /// The role of `node` after `event`.
    pub(super) fn role(&self, node: NodeId, event: u64) -> &'static str {
        let changes = &self.new_roles[node.index()];
        let made = changes.partition_point(|change| change.event <= event);
        changes[..made].last().map_or("", |change| change.what.role)
    }
}

fn timed<T>(world: &World<AnyNode>, what: T) -> Timed<T> {
    Timed { event: world.events(), time: world.now(), what }
}

/// A fact about `node` in the last event, with the node's role before that event and its state after it.
fn fact<'a>(
    world: &'a World<AnyNode>,
    node: NodeId,
    kind: FactKind<'a>,
    former_role: &'static str,
) -> Fact<'a> {
    // A node can crash inside its event.
    let state = world.node(node).or_else(|| world.last_state(node));
    Fact::new(node, kind, world.config(node)).between(former_role, state).among(world.node_count())
}

/// Adds a mark, unless the same event has just made it: a broadcast is one step.
fn add_mark(marks: &mut Vec<Mark>, world: &World<AnyNode>, node: NodeId, taken: TakenStep) {
    let event = world.events();
    let is_repeated = marks.last().is_some_and(|last| {
        last.event == event && last.taken.step == taken.step && last.taken.key == taken.key
    });
    if !is_repeated {
        marks.push(Mark { event, time: world.now(), node, taken });
    }
}

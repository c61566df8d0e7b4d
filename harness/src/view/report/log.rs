//! Watches a run, and keeps what its story needs.

use std::collections::BTreeMap;

use orrery_sim::base::Base;
use orrery_sim::client::HistoryKind;
use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::journal::Change;
use orrery_sim::predicate::LEADER;
use orrery_sim::step::{Arrival, Event, Outcome};
use orrery_sim::units::{Fact, FactKind, Taken, UnitKind};
use orrery_sim::{Effect, Ending, Node, NodeId, OperationId, SimTime, World};

use super::bugs::PlantedBug;
use super::causality::Causality;
use super::requests;
use crate::run::runner::Runner;
use crate::view::events::fault::{Fault, FaultKind};
use crate::view::events::messages::Payload;

/// Something with its event.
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
    pub taken: Taken,
}

/// A node has taken a role. That of a node that is down is empty.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NewRole {
    pub node: NodeId,
    pub role: &'static str,
    /// Whether the node has just started with it.
    pub is_initial: bool,
}

/// One attempt of a request.
#[derive(Clone, Copy, Debug)]
pub(super) struct Attempt {
    pub operation: OperationId,
    pub node: NodeId,
    pub arrival: Arrival,
    pub is_redirected: bool,
}

pub(crate) struct Log {
    base: Option<&'static Base>,
    pub(crate) kinds: Vec<UnitKind>,
    /// Whether the first kind is that of the clients' requests.
    has_requests: bool,
    /// The marks of each kind, in order.
    pub(super) marks: Vec<Vec<Mark>>,
    pub(crate) causality: Causality,
    /// The step that the receiver of a message takes when it handles the message, by the message's index.
    carried: BTreeMap<usize, Taken>,
    pub(crate) faults: Vec<Timed<Fault>>,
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
        let own = base.map_or(&[][..], |base| base.units);
        let has_requests = requests::are_needed(own);
        let mut kinds = own.to_vec();
        if has_requests {
            kinds.insert(0, requests::KIND);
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
        let mut next_message = self.causality.messages().all().len();
        let arrived = self.add_messages(world);
        match &step.event {
            Event::Deed(_) => self.add_fault(world),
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
                if let Outcome::Sent { payload, .. } = outcome {
                    self.read_sent(world, node, payload, next_message);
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
        causality.add(world, &|message| {
            let node = world.last().handled_by?;
            let sent = fact(world, node, FactKind::Sent(message), roles[node.index()]);
            (base.as_ref()?.topic)(&sent)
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
        // Most events leave the very same text.
        if std::ptr::eq(former, role) || former == role {
            return;
        }
        self.read(world, node, FactKind::Became(role));
        self.roles[node.index()] = role;
        let is_initial = matches!(world.last().event, Event::Start { .. } | Event::Deed(_));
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
            } => {
                self.causality.add_redirection();
                let attempts =
                    self.attempts.get_mut(operation.client.index()).into_iter().flatten();
                if let Some(last) =
                    attempts.rev().find(|it| it.node == node && it.operation == *operation)
                {
                    last.is_redirected = true;
                }
            }
            _ => {}
        }
    }

    /// Asks the protocol which steps a fact is.
    fn read(&mut self, world: &World<AnyNode>, node: NodeId, kind: FactKind<'_>) {
        if self.base.is_none() {
            return;
        }
        let fact = fact(world, node, kind, self.roles[node.index()]);
        for (kind, marks) in self.kinds.iter().zip(&mut self.marks) {
            if let Some(taken) = (kind.read)(&fact) {
                push(marks, world, node, taken);
            }
        }
    }

    /// The same for the message with this index. Some steps count only on delivery: a vote counts when the candidate receives it.
    fn read_sent(&mut self, world: &World<AnyNode>, node: NodeId, payload: &Payload, index: usize) {
        if self.base.is_none() {
            return;
        }
        let fact = fact(world, node, FactKind::Sent(payload), self.roles[node.index()]);
        for (kind, marks) in self.kinds.iter().zip(&mut self.marks) {
            let Some(taken) = (kind.read)(&fact) else { continue };
            if !taken.step.is_on_delivery {
                push(marks, world, node, taken);
            } else if self.causality.covers(world.events()) {
                self.carried.insert(index, taken);
            }
        }
    }

    /// A carried step belongs to the kind with a quorum, whose answers carry it.
    fn add_carried(&mut self, world: &World<AnyNode>, node: NodeId, taken: Taken) {
        if let Some(place) = self.kinds.iter().position(|kind| kind.quorum.is_some()) {
            push(&mut self.marks[place], world, node, taken);
        }
    }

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
            // It has waited in an inbox, and its client has moved on.
            Some(number) if number > operation.number => return,
            Some(number) if number < operation.number => attempts.clear(),
            _ => {}
        }
        attempts.push(Attempt { operation, node, arrival, is_redirected: false });
        if self.has_requests {
            push(&mut self.marks[0], world, node, requests::ASKED.of(requests::key(operation)));
        }
    }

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
            let node = entry.node.unwrap_or(NodeId(1));
            push(&mut self.marks[0], world, node, step.of(requests::key(entry.operation)));
        }
    }

    /// The role of `node` after `event`.
    pub(super) fn role(&self, node: NodeId, event: u64) -> &'static str {
        let own = &self.new_roles[node.index()];
        own[..own.partition_point(|it| it.event <= event)].last().map_or("", |it| it.what.role)
    }
}

fn timed<T>(world: &World<AnyNode>, what: T) -> Timed<T> {
    Timed { event: world.events(), time: world.now(), what }
}

fn fact<'a>(
    world: &'a World<AnyNode>,
    node: NodeId,
    kind: FactKind<'a>,
    former_role: &'static str,
) -> Fact<'a> {
    // A node can crash inside its event.
    let state = world.node(node).or_else(|| world.last_state(node));
    Fact::new(node, kind, world.config(node)).between(former_role, state)
}

/// Adds a mark, unless the same event has just made it: a broadcast is one step.
fn push(marks: &mut Vec<Mark>, world: &World<AnyNode>, node: NodeId, taken: Taken) {
    let event = world.events();
    let is_repeated = marks.last().is_some_and(|last| {
        last.event == event && last.taken.step == taken.step && last.taken.key == taken.key
    });
    if !is_repeated {
        marks.push(Mark { event, time: world.now(), node, taken });
    }
}

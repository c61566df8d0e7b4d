//! The faults of nodes, disks, connections and requests.

use orrery_run::spec::PlanItem;

use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Cut, DiskFault, Item, MessageFilter, Target, Trigger, Version};
use orrery_sim::predicate::EventKind;
use orrery_sim::step::{Arrival, Event};
use orrery_sim::{Node, NodeId};

use super::decision::Decision;
use super::episode::Game;
use super::messages::SentMessage;

/// A fault of a node, or its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    Crash,
    Wipe,
    Restart,
    Pause,
    Resume,
    /// Its disk stops answering.
    Stall,
    /// Its disk answers again.
    Mend,
    /// Its connection to this node breaks.
    Disconnect(NodeId),
    /// The clients' requests of this kind do not reach it yet.
    HoldRequests(&'static str),
    ReleaseRequests,
    /// An upgrade or a rollback.
    Install(Version),
}

/// What an episode remembers of its faults.
#[derive(Clone, Default)]
pub(super) struct Faults {
    /// The nodes whose disks do not answer.
    pub stalled: Vec<NodeId>,
    wipes: u32,
    /// The node whose requests are held, and the name of that hold.
    pub hold: Option<(NodeId, String)>,
    /// The next delivery or request crashes its node after so many effects.
    pub crash_after: Option<u32>,
    /// The deliveries and requests that nodes have handled, if a plan is recorded. A trigger counts them.
    inputs: Vec<(EventKind, NodeId)>,
}

impl Game<'_> {
    /// Injects a fault if the rules allow it.
    pub(super) fn inject(&mut self, fault: Fault, id: NodeId) {
        let arena = self.arena;
        let world = self.world();
        let node = Target::Node(id);
        let is_up = world.node(id).is_some();
        let is_stalled = self.episode.faults.stalled.contains(&id);
        match fault {
            Fault::Crash
                if is_up && arena.allows(Family::Crash) && self.may_suffer(Family::Crash, id) =>
            {
                self.act(Action::Crash { node, after_effects: None });
            }
            Fault::Wipe
                if self.episode.faults.wipes < arena.wipes
                    && self.may_suffer(Family::Amnesia, id) =>
            {
                self.episode.faults.wipes += 1;
                self.episode.faults.stalled.retain(|other| *other != id);
                self.act(Action::Wipe(node));
            }
            Fault::Restart if !is_up && arena.allows(Family::Restart) => {
                // The connections of its previous incarnation are gone.
                self.lose_in_flight(id, None);
                self.act(Action::Restart(node));
            }
            Fault::Pause if is_up && !world.is_paused(id) && self.may_halt(Family::Pause, id) => {
                self.act(Action::Pause(node));
            }
            Fault::Resume if world.is_paused(id) => {
                self.act(Action::Resume(node));
                // The node handles what has arrived during the pause, before the next decision.
                while self.world().inbox_len(id) > 0 && self.step() {}
            }
            Fault::Stall if !is_stalled && self.may_halt(Family::DiskStall, id) => {
                self.episode.faults.stalled.push(id);
                self.act(Action::Disk { node, fault: DiskFault::Stall });
            }
            Fault::Mend if is_stalled => {
                self.episode.faults.stalled.retain(|other| *other != id);
                self.act(Action::Disk { node, fault: DiskFault::Mend });
            }
            Fault::Disconnect(peer) if peer != id && arena.allows_disconnects() => {
                self.lose_in_flight(id, Some(peer));
                self.act(Action::Disconnect(Cut::Between(vec![node], vec![Target::Node(peer)])));
            }
            Fault::HoldRequests(kind) if arena.allows_late_requests() => {
                self.hold_requests(id, kind);
            }
            Fault::ReleaseRequests if let Some((_, name)) = self.episode.faults.hold.take() => {
                self.act(Action::Release(Some(name)));
                // The released requests arrive in this instant.
                let now = self.world().now();
                while self.world().next_time() == Some(now) && self.step() {}
            }
            Fault::Install(version) => self.install(version, id),
            _ => return,
        }
        self.notify_connections();
    }

    /// Crashes a node, and starts it again at once.
    pub(super) fn restart(&mut self, id: NodeId) {
        self.play(Decision::Fault(Fault::Crash, id));
        self.play(Decision::Fault(Fault::Restart, id));
    }

    /// Breaks the connections within `group` on which messages wait. Only that loses them.
    pub(super) fn disconnect_backlogs(&mut self, group: &[NodeId]) {
        if !self.arena.allows_disconnects() {
            return;
        }
        for index in 0..self.episode.messages.len() {
            let SentMessage { address, is_held, .. } = self.episode.messages[index];
            if is_held && group.contains(&address.from) && group.contains(&address.to) {
                self.play(Decision::Fault(Fault::Disconnect(address.to), address.from));
            }
        }
    }

    /// Ends the faults of a node and of its disk.
    pub(super) fn repair(&mut self, id: NodeId) {
        self.play(Decision::Fault(Fault::Mend, id));
        self.wake(id);
    }

    /// Lets a node run again that is paused or down.
    pub(super) fn wake(&mut self, id: NodeId) {
        self.play(Decision::Fault(Fault::Resume, id));
        self.play(Decision::Fault(Fault::Restart, id));
    }

    /// Whether the fault model lets this node go down. A node that is still recovering counts as down.
    pub(super) fn may_be_down(&self, id: NodeId) -> bool {
        let world = self.world();
        let is_halted = |id| world.is_paused(id) || self.episode.faults.stalled.contains(&id);
        let is_down = |id| {
            world.node(id).is_none_or(Node::is_recovering)
                || (is_halted(id) && self.arena.limits_pauses())
        };
        let others = self.nodes().filter(|other| *other != id && is_down(*other));
        id.0 <= self.arena.case.nodes
            && others.count() < self.arena.down_at_most
            && world.groups().can_spare(id, &is_down)
    }

    /// Whether this node may go down by a fault of `family`.
    fn may_suffer(&self, family: Family, id: NodeId) -> bool {
        self.world().groups().tolerates(id, family) && self.may_be_down(id)
    }

    /// Whether the fault model allows a pause of this node, or a stall of its disk.
    fn may_halt(&self, family: Family, id: NodeId) -> bool {
        self.arena.allows(family) && (!self.arena.limits_pauses() || self.may_suffer(family, id))
    }

    /// The hold has a name, so that it can end while messages are still held.
    fn hold_requests(&mut self, to: NodeId, kind: &str) {
        let events = self.world().events();
        let name = format!("late-{events}");
        let action = Action::Hold(MessageFilter {
            from_role: Some(MessageFilter::CLIENTS.into()),
            to: Some(Target::Node(to)),
            kind: (!kind.is_empty()).then(|| kind.into()),
            ..MessageFilter::default()
        });
        let item = Item {
            name: Some(name.clone()),
            trigger: Trigger::Behind(events),
            within: None,
            action,
        };
        let items = [self.episode.runner.interventions(), std::slice::from_ref(&item)].concat();
        if self.episode.faults.hold.is_none() && self.episode.runner.intervene(&items).is_ok() {
            self.episode.faults.hold = Some((to, name));
            if let Some(plan) = &mut self.episode.plan {
                plan.push(item);
            }
            self.step();
        }
    }

    /// Makes the next event, which brings an input to `id`, if that node shall crash inside it. Returns whether it was made.
    pub(super) fn crash_inside(&mut self, id: NodeId) -> bool {
        let after_effects = self.episode.faults.crash_after.take();
        if after_effects.is_none()
            || !(self.arena.crashes_inside && self.may_suffer(Family::Crash, id))
            || self.world().is_interrupted()
        {
            return false;
        }
        self.episode.runner.crash_inside_next(after_effects);
        let has_stepped = self.step();
        self.episode.runner.crash_inside_next(None);
        if !has_stepped || self.world().last().handled_by.is_none() {
            return true;
        }
        // A plan puts a crash inside an event by a predicate, such as `deliver on n2 #3`.
        let inputs = &self.episode.faults.inputs;
        if let Some(plan) = &mut self.episode.plan
            && let Some(last) = inputs.last()
        {
            let count = inputs.iter().filter(|input| *input == last).count();
            let when = format!("{} on {id} #{count}", last.0.word());
            let trigger = Trigger::When(when.parse().expect("this is a predicate"));
            let action = Action::Crash { node: Target::Node(id), after_effects };
            plan.push(PlanItem::new(trigger, action));
        }
        // The crash is reported in an event of its own.
        self.step();
        self.notify_connections();
        true
    }

    /// Records the last event if it was a delivery or a new request, for the trigger of a crash inside an event.
    pub(super) fn count_input(&mut self) {
        let input = match self.world().last().event {
            Event::Arrive { message, arrival: Arrival::Handled, .. } => {
                (EventKind::Deliver, message.to)
            }
            Event::Ask { node, attempt: 1, arrival: Arrival::Handled, .. } => {
                (EventKind::Invoke, node)
            }
            _ => return,
        };
        self.episode.faults.inputs.push(input);
    }

    /// Lets nodes learn that their connections have changed.
    pub(super) fn notify_connections(&mut self) {
        if !self.arena.has_connections {
            return;
        }
        while self.world().next_time() == Some(self.world().now()) && self.step() {}
    }

    /// Loses the messages between two nodes, or all messages of one, because their connection has broken.
    pub(super) fn lose_in_flight(&mut self, one: NodeId, other: Option<NodeId>) {
        if !self.arena.has_connections {
            return;
        }
        for index in 0..self.episode.messages.len() {
            let SentMessage { address, is_held, .. } = self.episode.messages[index];
            let ends = [address.from, address.to];
            if is_held && ends.contains(&one) && other.is_none_or(|other| ends.contains(&other)) {
                self.episode.messages[index].is_held = false;
                self.act(Action::Drop(address));
            }
        }
    }
}

//! A stale reply or a late duplicate changes nothing. A reply is a message to the sender of the request that is being handled.
//! If it is part of a broadcast, it is only a hint.

use std::collections::VecDeque;

use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::internal::{Difference, differences};
use orrery_sim::plan::{ActionKind, MessageAddress};
use orrery_sim::step::{Event, Outcome};
use orrery_sim::{Effect, LocalTime, Node, NodeId, Protocol, Value, World};

use super::state::{self, Remembered, named, quoted};
use super::{Alarm, Oracle, Sampler, Weight};
use crate::support::log::Log;

/// A node's restart count and epoch.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Stamp {
    life: u32,
    epoch: u64,
}

/// The stamp of a message's sender. A reply also has that of its request.
#[derive(Clone, Copy)]
struct Origin {
    sender: Stamp,
    request: Option<Stamp>,
    /// A broadcast can answer a request too, as a vote to all learners does, but mostly it does not.
    is_broadcast: bool,
}

#[derive(Clone, Copy)]
struct Sent {
    address: MessageAddress,
    kind: &'static str,
    origin: Origin,
    /// The restart count and the number of timeouts of its receiver, when that first handled it.
    handled: Option<(u32, u32)>,
}

#[derive(Clone, Default)]
struct Memory {
    stamp: Stamp,
    role: &'static str,
    timeouts: u32,
    /// The messages that wait for the node's disk.
    waiting: VecDeque<Origin>,
    /// The state after its last event, if that was remembered.
    state: Option<Remembered>,
}

/// Why a message is late.
#[derive(Clone, Copy)]
enum Lateness {
    /// It answers a request with this stamp.
    Reply(Stamp),
    /// It answers with what its sender knew before a restart.
    RestartedSender,
    CopyAfterTimeout,
    CopyAfterRestart,
}

#[derive(Clone)]
pub(super) struct Messages {
    sent: Log<Sent>,
    nodes: Vec<Memory>,
    pub shares_nodes: bool,
}

impl Messages {
    pub(super) fn new(nodes: u32) -> Self {
        Self {
            sent: Log::new(),
            nodes: vec![Memory::default(); nodes as usize],
            shares_nodes: false,
        }
    }

    pub(super) fn remember_state(&mut self, world: &World<AnyNode>, id: NodeId) {
        self.nodes[id.index()].state = Some(Remembered::of(world.node(id), self.shares_nodes));
    }

    pub(super) fn observe(
        &mut self,
        world: &World<AnyNode>,
        samples: &mut Sampler<'_>,
    ) -> Option<Alarm> {
        let step = world.last();
        // The action announces an arrival, so the state before it can still be read.
        if let Event::Action(outcome) = &step.event
            && outcome.word != ActionKind::Drop.word()
            && let Some(place) = outcome.message.and_then(|address| self.place(address))
            && let Some(lateness) = self.lateness(world, place)
            && let Sent { address, kind, .. } = self.sent[place]
            && samples(lateness.oracle(), address.to, kind)
        {
            self.remember_state(world, address.to);
        }
        let id = step.handled_by?;
        let before = self.nodes[id.index()].state.take();
        let arrived = match &step.event {
            Event::Arrive { message, .. } => self.place(*message),
            _ => None,
        };
        let alarm =
            arrived.zip(before).and_then(|(place, before)| self.judge(world, place, &before));
        self.record(world, id, arrived);
        alarm
    }

    fn place(&self, address: MessageAddress) -> Option<usize> {
        self.sent.rposition(|sent| sent.address == address)
    }

    fn lateness(&self, world: &World<AnyNode>, place: usize) -> Option<Lateness> {
        let Sent { address, origin, handled, .. } = self.sent[place];
        let Memory { stamp, timeouts, .. } = self.nodes[address.to.index()];
        match (origin.request, handled) {
            (Some(request), _) if request < stamp => Some(Lateness::Reply(request)),
            (Some(_), _) if origin.sender.life < world.incarnation(address.from) => {
                Some(Lateness::RestartedSender)
            }
            (_, Some((life, _))) if life < stamp.life => Some(Lateness::CopyAfterRestart),
            (_, Some((_, then))) if then < timeouts => Some(Lateness::CopyAfterTimeout),
            _ => None,
        }
    }

    /// Compares the receiver of a message with its state `before` it.
    fn judge(&self, world: &World<AnyNode>, place: usize, before: &Remembered) -> Option<Alarm> {
        let Sent { address: MessageAddress { from, to, .. }, kind, origin, .. } = self.sent[place];
        let (lateness, stamp) = (self.lateness(world, place)?, self.nodes[to.index()].stamp);
        // Any message may tell of a later epoch.
        let node = world.node(to).filter(|node| node.epoch() <= stamp.epoch)?;
        let before = before.tree_if_changed(node)?;
        let (after, now) = (state::of(Some(node)), world.clock(to));
        let mut changes = differences(&before, &after, &state::entries).into_iter();
        let Difference { path, before, after } =
            changes.find(|change| !change.after.is_some_and(|value| is_time(value, now)))?;
        let (is_suspect, why) = match lateness {
            Lateness::Reply(request) if request.life < stamp.life => {
                (true, format!("answers a request from before the restart of {to}"))
            }
            // A sender can have news if it has reached the receiver's epoch, or has no epochs.
            Lateness::Reply(Stamp { epoch, .. }) => (
                0 < epoch && ![0, stamp.epoch].contains(&origin.sender.epoch),
                format!("answers a request of epoch {epoch} in epoch {}", stamp.epoch),
            ),
            Lateness::RestartedSender => (false, format!("was sent before the restart of {from}")),
            // A node that has given up on its peer may return to it.
            Lateness::CopyAfterTimeout => (
                node.role() == self.nodes[to.index()].role,
                String::from("arrives again after a timeout"),
            ),
            // A restarted node may learn again what it has lost.
            Lateness::CopyAfterRestart => (false, String::from("arrives again after a restart")),
        };
        let is_suspect =
            is_suspect && !(origin.is_broadcast && matches!(lateness, Lateness::Reply(_)));
        let [before, after] = [before, after].map(quoted);
        let how =
            if before == after { String::new() } else { format!(" from {before} to {after}") };
        Some(Alarm {
            oracle: lateness.oracle(),
            subject: Some(kind.into()),
            weight: if is_suspect { Weight::Suspect } else { Weight::Hint },
            node: to,
            fact: format!("{from} -> {to} {kind} {why}, and changes {}{how}", named(&path)),
        })
    }

    /// Records the last event of a node, and the messages that it sent. `arrived` is the place of the message that it handled.
    fn record(&mut self, world: &World<AnyNode>, id: NodeId, arrived: Option<usize>) {
        let (step, memory) = (world.last(), &mut self.nodes[id.index()]);
        if let Some(node) = world.node(id) {
            let life = world.incarnation(id);
            if life != memory.stamp.life {
                memory.waiting.clear();
            }
            (memory.stamp, memory.role) = (Stamp { life, epoch: node.epoch() }, node.role());
        }
        memory.timeouts += u32::from(matches!(step.event, Event::Timer { .. }));
        let sender = memory.stamp;
        if let Some(place) = arrived.filter(|place| self.sent[*place].handled.is_none()) {
            self.sent[place].handled = Some((sender.life, memory.timeouts));
        }
        // A reply to a reply is the next request.
        let request =
            arrived.map(|place| self.sent[place]).filter(|it| it.origin.request.is_none());
        let origin = |to: NodeId, kind: &str| {
            let answered = request.filter(|it| it.address.from == to);
            let is_broadcast = answered.is_some() && is_broadcast(&step.outcomes, kind, to);
            Origin { sender, request: answered.map(|it| it.origin.sender), is_broadcast }
        };
        for outcome in &step.outcomes {
            match outcome {
                Outcome::Waits(Effect::Send { to, message }) => {
                    memory.waiting.push_back(origin(*to, AnyProtocol::kind(message).name));
                }
                Outcome::Sent { message, kind, .. } => self.sent.push(Sent {
                    address: *message,
                    kind: kind.name,
                    origin: memory
                        .waiting
                        .pop_front()
                        .unwrap_or_else(|| origin(message.to, kind.name)),
                    handled: None,
                }),
                _ => {}
            }
        }
    }
}

impl Lateness {
    const fn oracle(self) -> Oracle {
        match self {
            Self::Reply(_) | Self::RestartedSender => Oracle::StaleReply,
            Self::CopyAfterTimeout | Self::CopyAfterRestart => Oracle::LateDuplicate,
        }
    }
}

/// Whether an event sends this kind of message to others than `receiver` too.
fn is_broadcast(outcomes: &[Outcome<AnyProtocol>], name: &str, receiver: NodeId) -> bool {
    outcomes.iter().any(|outcome| match outcome {
        Outcome::Waits(Effect::Send { to, message }) => {
            *to != receiver && AnyProtocol::kind(message).name == name
        }
        Outcome::Sent { message, kind, .. } => message.to != receiver && kind.name == name,
        _ => false,
    })
}

/// Whether a value is the reading of a clock. A node may note when it last heard from another one.
fn is_time(value: &Value, now: LocalTime) -> bool {
    match value {
        Value::Id(name, _) => ["LocalTime", "WallTime"].contains(name),
        // Programs have seconds as floats, which become text, or nanoseconds.
        Value::Text(text) => text.split_once('.').is_some_and(|(whole, fraction)| {
            whole.parse::<u64>().is_ok() && fraction.bytes().all(|it| it.is_ascii_digit())
        }),
        Value::Int(nanos) => 0 < *nanos && *nanos == i128::from(now.as_nanos()),
        _ => false,
    }
}

//! Finds the changes in a world since the last look.

use std::collections::VecDeque;

use orrery_sim::client::{HistoryEntry, HistoryKind};
use orrery_sim::erased::{AnyData, AnyMessage, AnyNode, AnyProtocol};
use orrery_sim::journal::Damage;
use orrery_sim::plan::MessageAddress;
use orrery_sim::step::{Arrival, Event, LinkSet, Outcome, Passage};
use orrery_sim::{Clock, Node, NodeId, Position, SimTime, TiePolicy, Value, WallRun, World};

use crate::differing::Differing;
use crate::events::describe;
use crate::events::snapshot;
use crate::events::snapshot::{NodeView, SHOWN};

use super::change::{
    Change, FlightLine, FlightsChange, NodeChange, OperationChange, OperationLine, Rebuilt,
    StateChange,
};
use super::follow::Followed;
use super::lines::Text;
use super::tree::Tree;

type Flight = (SimTime, MessageAddress, AnyMessage);

/// The world as it was at the last look. Its size does not depend on the length of the run.
pub(super) struct Tracker {
    nodes: Vec<KnownNode>,
    in_flight: VecDeque<Flight>,
    kept_back: Vec<(MessageAddress, AnyMessage)>,
    closed: LinkSet,
    /// The number of entries of the clients' history already reported.
    told: usize,
    /// When the next wall clock will be corrected.
    next_correction: Option<SimTime>,
}

/// The known state of a node. Its journal is kept as records, because converting them to text costs more than comparing
/// them.
struct KnownNode {
    /// Its view, without the state and the journal.
    view: NodeView,
    /// `None` while it is down.
    state: Option<Followed>,
    clock: Clock,
    wall: WallRun,
    journal: Vec<AnyData>,
    /// The number of older records that are not shown.
    older: usize,
    damage: Vec<(usize, Damage)>,
    /// The position up to which the journal was durable.
    durable: Position,
}

impl Tracker {
    /// Knows nothing yet about a world of `nodes` nodes.
    pub(super) fn new(nodes: u32) -> Self {
        let known = |view| KnownNode {
            view,
            state: None,
            clock: Clock::default(),
            wall: WallRun::default(),
            journal: vec![],
            older: 0,
            damage: vec![],
            durable: Position::default(),
        };
        let blank = Rebuilt::blank(nodes).view.nodes;
        Self {
            nodes: blank.into_iter().map(known).collect(),
            in_flight: VecDeque::new(),
            kept_back: vec![],
            closed: LinkSet::new(),
            told: 0,
            next_correction: None,
        }
    }

    /// A complete description of `world`, for a reader who knows nothing yet.
    pub(super) fn whole(world: &World<AnyNode>) -> Change {
        let history = world.history();
        let mut tracker = Self { told: history.len(), ..Self::new(world.node_count()) };
        let shown = snapshot::operations(history, &orrery_run::notation::words::Words::VALUES);
        let older = world.counters().invoked.saturating_sub(shown.len() as u64);
        let shown = shown.into_iter().map(OperationLine::from).collect();
        Change { all_operations: Some((older, shown)), ..tracker.everything(world) }
    }

    /// The changes that the last event of `world` made. `world` must be tracing. After a panic, anything may have
    /// changed.
    pub(super) fn event(&mut self, world: &World<AnyNode>, has_panicked: bool) -> Change {
        let step = world.last();
        let (may_move, node) = match &step.event {
            _ if has_panicked => return self.everything(world),
            Event::Action(action) if world.is_connection_event() => (false, action.node),
            // An action of the plan may change any node.
            Event::Action(_) => return self.everything(world),
            Event::Arrive { message, .. } => (true, Some(message.to)),
            Event::Start { node }
            | Event::Timer { node, .. }
            | Event::Synced { node, .. }
            | Event::SyncFailed { node, .. }
            | Event::Ask { node, .. } => (false, Some(*node)),
            Event::GiveUp { .. } => (false, None),
        };
        let sends = step.outcomes.iter().any(|outcome| matches!(outcome, Outcome::Sent { .. }));
        let (in_flight, kept_back) = if self.may_have_released(world) {
            (self.in_flight(world), self.kept_back(world))
        } else if may_move || sends {
            (self.moved(world), self.newly_kept_back(world))
        } else {
            (None, None)
        };
        let other = step.handled_by.filter(|handled| Some(*handled) != node);
        let touched = node.into_iter().chain(other);
        let mut nodes: Vec<_> = touched.filter_map(|id| self.node(world, id)).collect();
        if self.next_correction.is_some_and(|next| next <= world.now()) {
            self.corrections(world, &mut nodes);
        }
        Change {
            nodes,
            in_flight,
            kept_back,
            closed: None,
            operations: self.operations(world),
            all_operations: None,
        }
    }

    /// Whether the last event may have released messages that were kept back. Connections do that when they time out,
    /// and when a node starts or stops.
    fn may_have_released(&self, world: &World<AnyNode>) -> bool {
        let step = world.last();
        !self.kept_back.is_empty()
            && (world.kept_back_after(self.kept_back.len()).is_none()
                || matches!(step.event, Event::Start { .. })
                || step.handled_by.is_some_and(|id| world.node(id).is_none()))
    }

    /// Like [`Self::kept_back`], after an event that released nothing.
    fn newly_kept_back(
        &mut self,
        world: &World<AnyNode>,
    ) -> Option<(usize, usize, Vec<FlightLine>)> {
        let (start, mut put) = (self.kept_back.len(), vec![]);
        for (address, message) in world.kept_back_after(start)? {
            put.push(flight(address, message, None));
            self.kept_back.push((address, message.clone()));
        }
        (!put.is_empty()).then_some((start, 0, put))
    }

    fn everything(&mut self, world: &World<AnyNode>) -> Change {
        let all = || NodeId::all(world.node_count());
        self.next_correction = all().filter_map(|id| world.next_correction(id)).min();
        Change {
            nodes: all().filter_map(|id| self.node(world, id)).collect(),
            in_flight: self.in_flight(world),
            kept_back: self.kept_back(world),
            closed: self.closed(world),
            operations: self.operations(world),
            all_operations: None,
        }
    }

    /// The number of things held, each counted by its parts.
    pub(super) fn size(&self) -> usize {
        let of_node = |known: &KnownNode| {
            let view = &known.view;
            let lists = view.timers.len() + view.unsynced.len() + view.waiting.len();
            let state = known.state.as_ref().map_or(0, |state| leaves(state.tree()));
            lists + known.journal.len() + state
        };
        let nodes: usize = self.nodes.iter().map(of_node).sum();
        nodes + self.in_flight.len() + self.kept_back.len() + self.closed.len() as usize
    }

    /// Adds the changes of wall clocks that were corrected to `nodes`, which already has the other changes.
    fn corrections(&mut self, world: &World<AnyNode>, nodes: &mut Vec<NodeChange>) {
        let all = || NodeId::all(world.node_count());
        for id in all() {
            if let Some(wall) = self.nodes[id.index()].wall(world, id) {
                match nodes.iter_mut().find(|change| change.id.0 == id) {
                    Some(change) => change.wall = Some(wall),
                    None => nodes.push(NodeChange { wall: Some(wall), ..NodeChange::none(id) }),
                }
            }
        }
        self.next_correction = all().filter_map(|id| world.next_correction(id)).min();
    }

    fn node(&mut self, world: &World<AnyNode>, id: NodeId) -> Option<NodeChange> {
        let known = &mut self.nodes[id.index()];
        let journal = known.journal(world, id);
        let (clock, wall) = (known.clock(world, id), known.wall(world, id));
        let state = known.state(world.node(id));
        let now = snapshot::node_view(world, id, Value::Null, (0, vec![]));
        let old = std::mem::replace(&mut known.view, now);
        let now = &known.view;
        let due =
            |(name, due): &(String, Option<SimTime>)| (name.clone(), due.map(SimTime::as_nanos));
        let change = NodeChange {
            id: Text(id),
            is_up: (now.is_up != old.is_up).then_some(now.is_up),
            is_paused: (now.is_paused != old.is_paused).then_some(now.is_paused),
            role: (now.role != old.role).then(|| now.role.clone()),
            is_slow: (now.is_slow != old.is_slow).then_some(now.is_slow),
            inbox: (now.inbox != old.inbox).then_some(now.inbox),
            behaviour: (now.behaviour != old.behaviour).then_some(now.behaviour),
            epoch: (now.epoch != old.epoch).then_some(now.epoch),
            incarnation: (now.incarnation != old.incarnation).then_some(now.incarnation),
            clock,
            wall,
            state,
            timers: (now.timers != old.timers).then(|| now.timers.iter().map(due).collect()),
            journal,
            disk: (now.disk != old.disk).then(|| now.disk.clone()),
            unsynced: (now.unsynced != old.unsynced).then(|| now.unsynced.clone()),
            waiting: (now.waiting != old.waiting).then(|| now.waiting.clone()),
        };
        (change != NodeChange::none(id)).then_some(change)
    }

    /// Like [`Self::in_flight`], but from the last step alone if that says enough. A look at all messages after each
    /// event would take quadratic time.
    fn moved(&mut self, world: &World<AnyNode>) -> Option<FlightsChange> {
        let Some(has_arrived) = self.has_first_arrived(world) else { return self.in_flight(world) };
        let mut sent = vec![];
        for outcome in &world.last().outcomes {
            let Outcome::Sent { message, payload, passage, .. } = outcome else { continue };
            match *passage {
                Passage::Arrives { at, copy } => {
                    sent.extend(copy.into_iter().chain([at]).map(|at| (at, *message, payload)));
                }
                Passage::Damaged { .. } => return self.in_flight(world),
                Passage::Lost | Passage::QueueFull | Passage::NoLink | Passage::Held => {}
            }
        }
        sent.sort_by_key(|(at, ..)| *at);
        let is_taken = |at| self.in_flight.binary_search_by_key(at, |(due, ..)| *due).is_ok();
        // The step does not show the drawn order of simultaneous messages.
        if world.tie_policy() != Some(TiePolicy::Fifo)
            && (sent.windows(2).any(|pair| pair[0].0 == pair[1].0)
                || sent.iter().any(|(at, ..)| is_taken(at)))
        {
            return self.in_flight(world);
        }
        let mut change = FlightsChange::default();
        if has_arrived {
            self.in_flight.pop_front();
            change.gone.push(0);
        }
        let mut previous = None;
        for (at, address, message) in sent {
            let place = self.in_flight.partition_point(|(due, ..)| *due <= at);
            let line = match change.new.last() {
                // The message of a broadcast is put into words only once.
                Some((_, last)) if previous == Some(message) => FlightLine {
                    message: Text(address),
                    arrives: Some(at.as_nanos()),
                    ..last.clone()
                },
                _ => flight(address, message, Some(at)),
            };
            previous = Some(message);
            change.new.push((place, line));
            self.in_flight.insert(place, (at, address, message.clone()));
        }
        (change != FlightsChange::default()).then_some(change)
    }

    /// Whether the last event took the first message out of transit; `None` if its step does not show that.
    fn has_first_arrived(&self, world: &World<AnyNode>) -> Option<bool> {
        let step = world.tie_policy().map(|_| world.last())?;
        let Event::Arrive { message, arrival, .. } = &step.event else { return Some(false) };
        let is_it = |place: usize| {
            let known = self.in_flight.get(place);
            known.is_some_and(|(due, address, _)| (*due, address) == (step.time, message))
        };
        // A message from an inbox has the same address as its copy in transit.
        let receiver = &self.nodes[message.to.index()].view;
        let may_have_waited =
            *arrival != Arrival::Waits && (0 < receiver.inbox || receiver.is_slow);
        let is_unclear = is_it(1) || is_it(0) && may_have_waited;
        (!is_unclear).then(|| is_it(0))
    }

    fn in_flight(&mut self, world: &World<AnyNode>) -> Option<FlightsChange> {
        let now = world.in_flight();
        let mut change = FlightsChange::default();
        let mut old = std::mem::take(&mut self.in_flight).into_iter().enumerate().peekable();
        for (place, (time, address, message)) in now.iter().enumerate() {
            let is_same =
                |(_, (t, a, m)): &(usize, Flight)| t == time && a == address && m == *message;
            // A removed message was due earlier, or was one of those due at the same time.
            let rest = now.get(place..).unwrap_or_default();
            let is_gone = |(_, (due, gone, _)): &(usize, Flight)| {
                due < time || due == time && !remains((*due, *gone), rest)
            };
            while let Some((place, _)) = old.next_if(|old| !is_same(old) && is_gone(old)) {
                change.gone.push(place);
            }
            if let Some((_, kept)) = old.next_if(is_same) {
                self.in_flight.push_back(kept);
            } else {
                change.new.push((place, flight(*address, message, Some(*time))));
                self.in_flight.push_back((*time, *address, (*message).clone()));
            }
        }
        change.gone.extend(old.map(|(place, _)| place));
        (change != FlightsChange::default()).then_some(change)
    }

    fn kept_back(&mut self, world: &World<AnyNode>) -> Option<(usize, usize, Vec<FlightLine>)> {
        let old = self.kept_back.iter().map(|(address, message)| (*address, message));
        if old.eq(world.kept_back()) {
            return None;
        }
        let now: Vec<_> = world.kept_back().map(|(a, m)| (a, m.clone())).collect();
        let Differing { start, old, new: put } = Differing::of(&self.kept_back, &now);
        let cut = old.len();
        let put = put.iter().map(|(address, message)| flight(*address, message, None)).collect();
        self.kept_back = now;
        Some((start, cut, put))
    }

    fn closed(&mut self, world: &World<AnyNode>) -> Option<Vec<[Text<NodeId>; 2]>> {
        let now = world.closed_pairs();
        if now == self.closed {
            return None;
        }
        self.closed = now;
        Some(self.closed.iter().map(|(from, to)| [Text(from), Text(to)]).collect())
    }

    fn operations(&mut self, world: &World<AnyNode>) -> Vec<OperationChange> {
        let history = world.history();
        let new = history.range(self.told.min(history.len())..history.len());
        self.told = history.len();
        let change = |entry: &HistoryEntry<AnyProtocol>| {
            let (asked, ending) = match &entry.what {
                HistoryKind::Invoke(operation) => (Some(Value::of(operation).to_string()), None),
                HistoryKind::Ok(output) => (None, Some(Value::of(output).to_string())),
                HistoryKind::Fail => (None, Some(String::from("fail"))),
                HistoryKind::Info => (None, Some(String::from("unknown"))),
            };
            let (id, client) = (entry.operation.to_string(), Text(entry.operation.client));
            OperationChange { id, client, asked, ending }
        };
        new.map(change).collect()
    }
}

impl KnownNode {
    fn journal(&mut self, world: &World<AnyNode>, id: NodeId) -> Option<(u64, usize, Vec<String>)> {
        let journal = world.journal(id);
        let written = journal.as_written();
        let damage = || journal.damage().map(|damaged| (damaged.place, damaged.damage));
        // Records only reach the disk together with a later position.
        if self.durable == journal.durable()
            && self.older + self.journal.len() == written.len()
            && damage().eq(self.damage.iter().copied())
        {
            return None;
        }
        self.durable = journal.durable();
        let older = Value::left_out(written.len(), SHOWN);
        let was_older = std::mem::replace(&mut self.older, older);
        let was_damaged = std::mem::replace(&mut self.damage, damage().collect());
        let now = || written.range(older..written.len());
        let keep = if was_older == older {
            let same = self.journal.iter().zip(now()).take_while(|(old, now)| old == now).count();
            let place = first_difference(&was_damaged, &self.damage, older);
            place.map_or(same, |place| same.min(place - older))
        } else {
            0
        };
        if was_older == older && keep == self.journal.len() && older + keep == written.len() {
            return None;
        }
        self.journal.truncate(keep);
        self.journal.extend(now().skip(keep).cloned());
        Some((older as u64, keep, describe::journal(journal, older + keep)))
    }

    fn state(&mut self, node: Option<&AnyNode>) -> Option<StateChange> {
        let Some(node) = node else {
            let last = self.state.take()?;
            return (*last.tree() != Value::Null).then_some(StateChange::Whole(Tree(Value::Null)));
        };
        if let Some(state) = &mut self.state {
            let patches = state.follow(node.as_part());
            return (!patches.is_empty()).then_some(StateChange::Patch(patches));
        }
        let first = self.state.insert(Followed::new(node.as_part(), SHOWN)).tree();
        (*first != Value::Null).then(|| StateChange::Whole(Tree(first.clone())))
    }

    fn clock(&mut self, world: &World<AnyNode>, id: NodeId) -> Option<Clock> {
        let now = *world.clock_state(id);
        (std::mem::replace(&mut self.clock, now) != now).then_some(now)
    }

    fn wall(&mut self, world: &World<AnyNode>, id: NodeId) -> Option<WallRun> {
        let now = world.wall_run(id);
        (std::mem::replace(&mut self.wall, now) != now).then_some(now)
    }
}

/// The first position from `from` on at which two lists of damage differ.
fn first_difference(
    old: &[(usize, Damage)],
    new: &[(usize, Damage)],
    from: usize,
) -> Option<usize> {
    let gone = old.iter().filter(|damaged| !new.contains(damaged));
    let come = new.iter().filter(|damaged| !old.contains(damaged));
    gone.chain(come).map(|(place, _)| *place).filter(|place| from <= *place).min()
}

/// Whether the message with this address and time is still among the first messages of `now`, of those that are due
/// then.
fn remains<M>(
    (time, address): (SimTime, MessageAddress),
    now: &[(SimTime, MessageAddress, &M)],
) -> bool {
    let mut same = now.iter().take_while(|(due, ..)| *due == time);
    same.any(|(_, other, _)| *other == address)
}

fn flight<M: serde::Serialize>(
    message: MessageAddress,
    payload: &M,
    arrives: Option<SimTime>,
) -> FlightLine {
    FlightLine {
        message: Text(message),
        kind: describe::kind(payload),
        payload: Value::of(payload).to_string(),
        arrives: arrives.map(SimTime::as_nanos),
    }
}

/// The number of leaves of a tree.
fn leaves(value: &Value) -> usize {
    match value {
        Value::Null | Value::Bool(_) | Value::Int(_) | Value::Text(_) | Value::Id(..) => 1,
        Value::List(items) => items.iter().map(leaves).sum(),
        Value::Map(pairs) => pairs.iter().map(|(key, value)| leaves(key) + leaves(value)).sum(),
        Value::Struct(_, fields) => fields.iter().map(|(_, value)| leaves(value)).sum(),
        Value::Variant(_, inner) => leaves(inner),
    }
}

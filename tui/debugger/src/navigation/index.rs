//! An index of a run's marks. With it, the cost of drawing or jumping does not depend on the length of the run.

use std::ops::RangeInclusive;

use orrery_explain::events::{Mark, MarkKind, News};
use orrery_explain::session::Session;
use orrery_sim::plan::{ActionKind, NodeChange, Version};
use orrery_sim::step::Arrival;
use orrery_sim::{NodeId, Sequence, SimTime};

/// A round has one message for each node, and at least this many. A run without sentences stops at a note after half a round,
/// and otherwise after two rounds.
const ROUND: usize = 4;
/// With more nodes, a change of role is no reason to stop.
const FEW_NODES: usize = 16;

/// The state of a node's lane.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lane {
    /// It has not started yet.
    Unborn,
    /// It is up.
    Up,
    /// It is paused.
    Paused,
    /// It is down.
    Down,
}

/// One line of the space-time diagram.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiagramLine {
    /// The event; 0 for the line before the first.
    pub event: u64,
    /// Whether the line shows messages that the event sent and that the network lost immediately.
    pub is_lost: bool,
}

/// The positions of things in a run.
#[derive(Clone, Debug, Default)]
pub struct Index {
    /// The number of forgotten events. The lists with an entry for each event begin there.
    oldest: u64,
    /// The stretches of routine events.
    routine: Vec<RangeInclusive<u64>>,
    by_node: Vec<Vec<u64>>,
    landmarks: Vec<u64>,
    narrated: Vec<u64>,
    /// Where the story of a run without sentences stops, and the messages since the last of these events.
    stops: Vec<u64>,
    untold_messages: usize,
    /// For each event, from 0, the first event that it caused; 0 if there is none.
    first_effect: Vec<u64>,
    /// For each event, from 0, the next event with the same cause; 0 if there is none.
    next_effect: Vec<u64>,
    lanes: Vec<Vec<(u64, Lane)>>,
    /// The events of upgrades and rollbacks, in order.
    installs: Vec<(u64, NodeId, Version)>,
    lines: Vec<DiagramLine>,
    /// The position in `lines` of each event, from 0.
    line_of: Vec<usize>,
    violation: Option<u64>,
}

impl Index {
    /// The index of a session's marks.
    pub fn of(session: &dyn Session) -> Self {
        let nodes = session.header().nodes as usize;
        let mut index = Self {
            oldest: session.oldest(),
            by_node: vec![Vec::new(); nodes],
            lanes: vec![Vec::new(); nodes],
            lines: vec![DiagramLine { event: session.oldest(), is_lost: false }],
            line_of: vec![0],
            first_effect: vec![0],
            next_effect: vec![0],
            ..Self::default()
        };
        index.extend(session);
        index
    }

    /// The last narrated event up to `event`.
    pub(crate) fn narrated_by(&self, event: u64) -> Option<u64> {
        self.narrated[..self.narrated.partition_point(|narrated| *narrated <= event)]
            .last()
            .copied()
    }

    /// Adds the marks of new events.
    pub fn extend(&mut self, session: &dyn Session) {
        if self.oldest != session.oldest() {
            let earlier = std::mem::replace(self, Self::of(session));
            return self.continue_lanes(&earlier);
        }
        for number in self.oldest + self.line_of.len() as u64..=session.events() {
            let Some(mark) = session.mark_of(number) else { break };
            self.add(number, mark);
            self.narrated.extend(mark.is_narrated().then_some(number));
            if session.is_routine(number) {
                let open = self.routine.pop_if(|stretch| stretch.end() + 1 == number);
                self.routine.push(open.map_or(number, |stretch| *stretch.start())..=number);
            } else {
                self.add_news(number, mark, session.news(number));
            }
        }
        if session.is_complete() {
            self.find_violation(session);
        }
    }

    /// Takes the state of the lanes after the forgotten events from an index that knew them.
    pub(crate) fn continue_lanes(&mut self, earlier: &Self) {
        let forgotten = earlier.installs.iter().filter(|(event, ..)| *event <= self.oldest);
        self.installs.splice(..0, forgotten.copied());
        for (lane, id) in self.lanes.iter_mut().zip(1..) {
            lane.insert(0, (self.oldest, earlier.lane(NodeId(id), self.oldest)));
        }
    }

    /// The stretch of routine events that contains `event`.
    pub(crate) fn routine_around(&self, event: u64) -> Option<&RangeInclusive<u64>> {
        let next = self.routine.partition_point(|stretch| *stretch.end() < event);
        self.routine.get(next).filter(|stretch| stretch.contains(&event))
    }

    fn find_violation(&mut self, session: &dyn Session) {
        let reported = session.report().violation.as_ref().map(|failure| failure.event);
        self.violation = reported.filter(|event| *event <= session.events()).or_else(|| {
            (self.oldest + 1..)
                .zip(session.marks())
                .find(|(_, mark)| mark.is_violation())
                .map(|(n, _)| n)
        });
        // When its mark was added, the violation was not known yet.
        for events in [&mut self.landmarks, &mut self.stops] {
            if let Some(event) = self.violation
                && let Err(place) = events.binary_search(&event)
            {
                events.insert(place, event);
            }
        }
    }

    fn add_news(&mut self, number: u64, mark: &Mark, news: News) {
        let nodes = self.by_node.len();
        let round = nodes.max(ROUND);
        let mut is_stop = news == News::EndOfOperation
            || news == News::Note && self.untold_messages >= round / 2
            || mark.is_narrated()
            || mark.is_landmark() && (nodes <= FEW_NODES || mark.has_begun_to_lead());
        match mark.kind {
            MarkKind::Fault(_) => is_stop = is_story_fault(mark),
            MarkKind::Arrive(Arrival::Handled) => {
                self.untold_messages += 1;
                is_stop |= self.untold_messages >= 2 * round;
            }
            _ => {}
        }
        if is_stop {
            self.stops.push(number);
            self.untold_messages = 0;
        }
    }

    /// Where the story of a run without sentences stops: at faults, new roles and responses, and after some messages.
    pub(crate) fn stops(&self) -> &[u64] {
        &self.stops
    }

    fn add(&mut self, number: u64, mark: &Mark) {
        if let Some(list) = mark.node.and_then(|node| self.by_node.get_mut(node.index())) {
            list.push(number);
        }
        if mark.is_landmark() {
            self.landmarks.push(number);
        }
        self.first_effect.push(0);
        self.next_effect.push(0);
        if let Some(cause) = mark.cause().filter(|cause| self.oldest <= *cause) {
            self.add_effect(cause, number);
        }
        let changed = mark.node.and_then(|node| self.lanes.get_mut(node.index()));
        if let (Some(lane), Some(now)) = (changed, lane_after(mark)) {
            lane.push((number, now));
        }
        if let (MarkKind::Fault(word), Some(node)) = (mark.kind, mark.node) {
            let version = word.kind().and_then(ActionKind::version);
            self.installs.extend(version.map(|version| (number, node, version)));
        }
        self.line_of.push(self.lines.len());
        self.lines.push(DiagramLine { event: number, is_lost: false });
        if mark.loses() {
            self.lines.push(DiagramLine { event: number, is_lost: true });
        }
    }

    fn add_effect(&mut self, cause: u64, number: u64) {
        let last = self.effects_of(cause).last();
        let place = match last {
            Some(last) => self.next_effect.get_mut((last - self.oldest) as usize),
            None => self.first_effect.get_mut((cause - self.oldest) as usize),
        };
        if let Some(place) = place {
            *place = number;
        }
    }

    /// The event of the violation.
    pub const fn violation(&self) -> Option<u64> {
        self.violation
    }

    /// The lines of the diagram.
    pub fn lines(&self) -> &[DiagramLine] {
        &self.lines
    }

    /// The position among the lines of an event, or of the start where it is 0.
    pub(crate) fn line_of(&self, event: u64) -> usize {
        self.line_of.get(event.saturating_sub(self.oldest) as usize).copied().unwrap_or(0)
    }

    /// The first landmark after `event`.
    pub(crate) fn landmark_after(&self, event: u64) -> Option<u64> {
        after(&self.landmarks, event)
    }

    /// The last landmark before `event`.
    pub fn landmark_before(&self, event: u64) -> Option<u64> {
        before(&self.landmarks, event)
    }

    /// All landmarks, in order.
    pub fn landmarks(&self) -> &[u64] {
        &self.landmarks
    }

    /// The first event on `node` after `event`.
    pub(crate) fn on_node_after(&self, node: NodeId, event: u64) -> Option<u64> {
        self.by_node.get(node.index()).and_then(|list| after(list, event))
    }

    /// The last event on `node` before `event`.
    pub(crate) fn on_node_before(&self, node: NodeId, event: u64) -> Option<u64> {
        self.by_node.get(node.index()).and_then(|list| before(list, event))
    }

    /// The events that `event` caused, in order.
    pub fn effects_of(&self, event: u64) -> impl Iterator<Item = u64> + '_ {
        let at = |list: &[u64], event: u64| {
            list.get(event.checked_sub(self.oldest)? as usize)
                .copied()
                .filter(|effect| *effect != 0)
        };
        let first = at(&self.first_effect, event);
        std::iter::successors(first, move |effect| at(&self.next_effect, *effect))
    }

    /// The version of `node` directly after `event`; `None` if the run has no upgrades.
    pub(crate) fn version(&self, node: NodeId, event: u64) -> Option<Version> {
        self.installs.first()?;
        let last = self.installs.iter().rfind(|(number, id, _)| *id == node && *number <= event);
        Some(last.map_or(Version::Old, |(.., version)| *version))
    }

    /// The state of the lane of `node` directly after `event`.
    pub fn lane(&self, node: NodeId, event: u64) -> Lane {
        let Some(changes) = self.lanes.get(node.index()) else { return Lane::Unborn };
        let passed = changes.partition_point(|(number, _)| *number <= event);
        passed
            .checked_sub(1)
            .and_then(|last| changes.get(last))
            .map_or(Lane::Unborn, |(_, lane)| *lane)
    }
}

/// Whether an event is a fault or a repair, and does not only bring about or postpone another event.
pub(crate) fn is_story_fault(mark: &Mark) -> bool {
    use ActionKind::{Delay, Deliver, Reseed};
    let MarkKind::Fault(word) = mark.kind else { return false };
    word.traits().is_told && !matches!(word.kind(), Some(Deliver | Delay | Reseed))
}

/// The new state of the lane of the event's node, if the event changes it.
fn lane_after(mark: &Mark) -> Option<Lane> {
    match mark.kind {
        MarkKind::Start => Some(Lane::Up),
        MarkKind::Panic => Some(Lane::Down),
        MarkKind::Arrive(Arrival::Waits) => Some(Lane::Paused),
        MarkKind::Fault(word) => match word.change() {
            NodeChange::Up => Some(Lane::Up),
            NodeChange::Down => Some(Lane::Down),
            NodeChange::Paused => Some(Lane::Paused),
            NodeChange::Nothing => None,
        },
        MarkKind::Arrive(
            Arrival::Handled
            | Arrival::Down
            | Arrival::CutOff
            | Arrival::Clogged
            | Arrival::Damaged,
        )
        | MarkKind::Timer
        | MarkKind::Synced
        | MarkKind::Ask
        | MarkKind::GiveUp => None,
    }
}

fn after(sorted: &[u64], event: u64) -> Option<u64> {
    sorted.get(sorted.partition_point(|number| *number <= event)).copied()
}

fn before(sorted: &[u64], event: u64) -> Option<u64> {
    let passed = sorted.partition_point(|number| *number < event);
    passed.checked_sub(1).and_then(|last| sorted.get(last)).copied()
}

/// The number of the last event that is not later than `time`.
pub fn last_by(marks: &Sequence<Mark>, time: SimTime) -> u64 {
    marks.partition_point(|mark| mark.time <= time) as u64
}

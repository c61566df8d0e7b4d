//! The time axis of the slanted lines: which column shows which time and which event.
//!
//! A *burst* is a time in which some message is always under way. All bursts have one scale. The *pause* between two
//! bursts has a fixed width, however long it is, so a retry after a second does not squeeze messages of 10 ms.
//! An *anchor* is an event that the picture shows at a node. It stands at its time, unless another sign is there.

use std::collections::BTreeMap;
use std::ops::Range;

use orrery_explain::events::Fate;
use orrery_sim::{Duration, NodeId, SimTime};

use super::canvas::{DOTS_ACROSS, column_of, x_of_column};
use super::scene::{Arrow, Meaning, Milestone, Scene};
use crate::state::model::Model;

/// The columns of a pause.
const PAUSE: usize = 5;
/// The fewest columns of a burst.
const MIN_BURST: usize = 9;
/// The columns before the first burst, and after the last one.
const MARGIN: usize = 3;
/// The free columns before a refusal, which hold its shortest label.
const REFUSAL_LABEL: usize = " no ".len();

pub(super) struct Burst {
    pub from: SimTime,
    pub until: SimTime,
    /// Whether it has a loss, a refusal or a deciding message, so that it is left out last.
    is_important: bool,
    /// The dots of `from` and `until`.
    pub start: i64,
    pub end: i64,
}

impl Burst {
    const fn new(from: SimTime, until: SimTime, is_important: bool) -> Self {
        Self { from, until, is_important, start: 0, end: 0 }
    }

    fn nanos(&self) -> u64 {
        self.until.since(self.from).as_nanos()
    }
}

/// Names an anchor. An outcome stands right of the arrival or the timeout of its own event.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct AnchorId {
    event: u64,
    is_outcome: bool,
}

impl AnchorId {
    const fn of_event(event: u64) -> Self {
        Self { event, is_outcome: false }
    }

    const fn of_milestone(milestone: &Milestone) -> Self {
        Self { event: milestone.event, is_outcome: milestone.is_outcome() }
    }
}

struct Anchor {
    x: i64,
    /// The node on whose lane it has a sign. An event that only sends has none.
    sign_at: Option<NodeId>,
    /// The columns that must stay free between the previous sign of that lane and its own.
    label_room: usize,
}

impl Anchor {
    const fn new(x: i64, sign_at: Option<NodeId>) -> Self {
        Self { x, sign_at, label_room: 0 }
    }
}

pub(super) struct Axis {
    pub columns: Range<usize>,
    pub bursts: Vec<Burst>,
    /// The number of bursts, with those that have no room.
    pub all_bursts: usize,
    /// The time that is drawn for a message that never arrives. It is the shortest latency of the scene.
    stub: Duration,
    anchors: BTreeMap<AnchorId, Anchor>,
}

impl Axis {
    /// The axis of a scene that has at least one arrow.
    pub(super) fn new(scene: &Scene, columns: Range<usize>) -> Self {
        let latency = |arrow: &Arrow| Some(arrow.logged.arrives?.since(arrow.logged.sent_at));
        let shortest = scene.planned_arrows.iter().filter_map(latency).min();
        let stub = shortest.unwrap_or(Duration::from_millis(1));
        let mut axis =
            Self { columns, bursts: vec![], all_bursts: 0, stub, anchors: BTreeMap::new() };
        axis.find_bursts(scene);
        axis.all_bursts = axis.bursts.len();
        axis.place_bursts();
        axis.find_anchors(scene);
        axis.separate_signs();
        axis
    }

    /// When a message arrives, or would have arrived.
    pub(super) fn arrival_time(&self, arrow: &Arrow) -> SimTime {
        let after_stub = arrow.logged.sent_at.as_nanos().saturating_add(self.stub.as_nanos());
        arrow.logged.arrives.unwrap_or(SimTime::from_nanos(after_stub))
    }

    fn find_bursts(&mut self, scene: &Scene) {
        let mut spans = vec![];
        for arrow in &scene.planned_arrows {
            let is_important = arrow.logged.fate.is_loss() || arrow.matters();
            spans.push(Burst::new(arrow.logged.sent_at, self.arrival_time(arrow), is_important));
        }
        for milestone in scene.planned_milestones.iter().filter(|milestone| !milestone.is_fault()) {
            spans.push(Burst::new(milestone.time, milestone.time, false));
        }
        spans.sort_by_key(|span| span.from);
        for span in spans {
            match self.bursts.last_mut() {
                // The short wait for the disk between an arrival and its reply is no pause.
                Some(last) if span.from.since(last.until.min(span.from)) <= self.stub => {
                    last.until = last.until.max(span.until);
                    last.is_important |= span.is_important;
                }
                _ => self.bursts.push(span),
            }
        }
    }

    /// Gives all bursts one scale. If not all fit, the newest one stays, and then the important ones.
    fn place_bursts(&mut self) {
        let width = self.columns.len().saturating_sub(2 * MARGIN);
        let max_bursts = (width / (MIN_BURST + PAUSE)).max(1);
        while self.bursts.len() > max_bursts {
            let older = &self.bursts[..self.bursts.len() - 1];
            self.bursts.remove(older.iter().position(|burst| !burst.is_important).unwrap_or(0));
        }
        let total_nanos: u64 = self.bursts.iter().map(Burst::nanos).sum();
        let pauses = self.bursts.len().saturating_sub(1);
        let total_dots = x_of_column(width.saturating_sub(PAUSE * pauses));
        let mut x = x_of_column(self.columns.start + MARGIN);
        for burst in &mut self.bursts {
            burst.start = x;
            burst.end = x + share(total_dots, burst.nanos(), total_nanos);
            x = burst.end + x_of_column(PAUSE);
        }
    }

    fn find_anchors(&mut self, scene: &Scene) {
        for arrow in &scene.planned_arrows {
            let logged = &arrow.logged;
            let Some(x) = self.x_of_time(logged.sent_at) else { continue };
            self.anchors.entry(AnchorId::of_event(logged.sent)).or_insert(Anchor::new(x, None));
            if reaches_receiver(logged.fate)
                && let Some(x) = self.x_of_time(self.arrival_time(arrow))
            {
                let mut anchor = Anchor::new(x, Some(arrow.receiver()));
                if arrow.meaning == Meaning::Refusal && logged.fate == Fate::Handled {
                    anchor.label_room = REFUSAL_LABEL;
                }
                self.anchors.insert(AnchorId::of_event(logged.ended), anchor);
            }
        }
        for milestone in &scene.planned_milestones {
            let mut x = self.x_of_time(milestone.time);
            if x.is_none() && milestone.is_fault() {
                x = self.x_in_pause(milestone.time);
            }
            if let Some(x) = x {
                let anchor = Anchor::new(x, Some(milestone.node));
                self.anchors.insert(AnchorId::of_milestone(milestone), anchor);
            }
        }
    }

    /// Gives each sign on a lane its own cell, and keeps the order of all events.
    ///
    /// A yes and a no reach n1 within 0.1 ms, and n1 aborts. In one cell, the last sign would hide the others. So the
    /// no and the outcome move to the right: `● no ○★`. What is pushed over the right edge pushes back.
    fn separate_signs(&mut self) {
        let mut earliest = 0;
        let mut next_free: BTreeMap<NodeId, i64> = BTreeMap::new();
        for anchor in self.anchors.values_mut() {
            anchor.x = anchor.x.max(earliest);
            if let Some(node) = anchor.sign_at {
                let free = next_free.get(&node).copied().unwrap_or(0);
                anchor.x = anchor.x.max(free + x_of_column(anchor.label_room));
                next_free.insert(node, x_of_column(column_of(anchor.x) + 1));
            }
            earliest = anchor.x;
        }

        let left_edge = x_of_column(self.columns.start);
        let mut latest = x_of_column(self.columns.end) - 1;
        let mut last_free: BTreeMap<NodeId, i64> = BTreeMap::new();
        for anchor in self.anchors.values_mut().rev() {
            anchor.x = anchor.x.min(latest);
            if let Some(node) = anchor.sign_at {
                let limit = last_free.get(&node).copied().unwrap_or(latest);
                anchor.x = anchor.x.min(limit).max(left_edge);
                let label_start = column_of(anchor.x).saturating_sub(anchor.label_room);
                last_free.insert(node, x_of_column(label_start) - 1);
            }
            latest = anchor.x;
        }
    }

    /// The dot of a time. `None` if it is in no burst.
    pub(super) fn x_of_time(&self, time: SimTime) -> Option<i64> {
        let burst = self.bursts.iter().find(|burst| (burst.from..=burst.until).contains(&time))?;
        let passed = time.since(burst.from).as_nanos();
        Some(burst.start + share(burst.end - burst.start, passed, burst.nanos()))
    }

    /// A dot just after the last burst before `time`.
    fn x_in_pause(&self, time: SimTime) -> Option<i64> {
        let burst = self.bursts.iter().rfind(|burst| burst.until < time)?;
        Some(burst.end + 2 * DOTS_ACROSS)
    }

    /// The dot of an event that sends or receives. `None` if its burst is left out.
    pub(super) fn x_of_event(&self, event: u64) -> Option<i64> {
        self.anchors.get(&AnchorId::of_event(event)).map(|anchor| anchor.x)
    }

    pub(super) fn x_of_milestone(&self, milestone: &Milestone) -> Option<i64> {
        self.anchors.get(&AnchorId::of_milestone(milestone)).map(|anchor| anchor.x)
    }

    pub(super) fn is_pause(&self, column: usize) -> bool {
        let x = x_of_column(column);
        let is_between = |pair: &[Burst]| pair[0].end + DOTS_ACROSS < x && x < pair[1].start;
        self.bursts.windows(2).any(is_between)
    }

    /// The time that a column shows. A pause shows the end of the burst before it.
    fn time_at(&self, column: usize) -> SimTime {
        let x = x_of_column(column);
        let Some(burst) = self.bursts.iter().rfind(|burst| burst.start <= x) else {
            return self.bursts.first().map_or(SimTime::ZERO, |first| first.from);
        };
        let dots = (burst.end - burst.start).unsigned_abs();
        let passed_dots = (x.min(burst.end) - burst.start).unsigned_abs();
        let passed = u128::from(burst.nanos()) * u128::from(passed_dots) / u128::from(dots.max(1));
        SimTime::from_nanos(burst.from.as_nanos() + passed as u64)
    }

    /// The last event that has happened in a column or left of it. The right margin shows the cursor.
    pub(super) fn event_at(&self, model: &Model, column: usize) -> u64 {
        let is_margin = column + MARGIN >= self.columns.end;
        let mut event =
            if is_margin { u64::MAX } else { model.session().last_by(self.time_at(column)) };
        // An anchor may have moved away from its time, and then its column counts.
        for (id, anchor) in &self.anchors {
            if column_of(anchor.x) > column {
                event = event.min(id.event.saturating_sub(1));
                break;
            }
            event = event.max(id.event);
        }
        event.min(model.cursor())
    }

    /// The first column that shows nothing from before `event`.
    pub(super) fn column_since(&self, model: &Model, event: u64) -> usize {
        let has_happened = |column: &usize| self.event_at(model, *column) >= event;
        let by_time = self.columns.clone().find(has_happened).unwrap_or(self.columns.end);
        let last_earlier = self.anchors.range(..AnchorId::of_event(event)).next_back();
        by_time.max(last_earlier.map_or(0, |(_, anchor)| column_of(anchor.x) + 1))
    }
}

/// Whether a message with this fate has come as far as its receiver's lane.
pub(super) const fn reaches_receiver(fate: Fate) -> bool {
    matches!(fate, Fate::Handled | Fate::InInbox | Fate::ReceiverDown)
}

/// The share of `size` that `part` is of `whole`.
pub(super) fn share(size: i64, part: u64, whole: u64) -> i64 {
    let share = i128::from(size) * i128::from(part) / i128::from(whole.max(1));
    i64::try_from(share).unwrap_or(size)
}

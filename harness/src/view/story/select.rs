//! Spends the lines of a story on the events nearest to its failure, and folds those that repeat.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::plan::ActionKind;
use orrery_sim::{NodeId, OperationId};

use super::changes::Change;
use super::event::{Event, Input};
use super::slice::Slice;
use super::trace::Trace;
use super::traced;

/// The events of a story, unless its faults or the moves of its episode need more.
pub(super) const EVENTS: usize = 16;
/// At least so many events are added to the faults. `NEEDED` of them stay even if the story then exceeds a screen.
const CAUSES: usize = 10;
const NEEDED: usize = 6;
/// The most faults of a story.
const FAULTS: usize = 8;
/// The events with writes that are shown before the crash of a program.
const WRITES_BEFORE_CRASH: usize = 2;
/// The most narrated events of a story.
const NARRATED: usize = 12;
/// So many sentences explain a run without further events.
const WHOLE_NARRATION: usize = 4;
/// The moves of an episode are folded if more than so many are alike.
const REPEATS: usize = 5;
/// An event is left out if its distance and its repetitions cost more.
const MAX_COST: u32 = 10;
/// A full story still takes up to `EXTRA` events that cost at most `NEAR`.
const EXTRA: usize = 3;
const NEAR: u32 = 3;

/// The shape, the node and the sender of events that repeat each other.
type Group = (usize, Option<NodeId>, Option<NodeId>);

/// The events that a story shows.
pub(super) struct Selection<'a> {
    trace: &'a Trace,
    slice: &'a Slice,
    pub shown: BTreeSet<u64>,
    /// The event with which the faults of an episode end.
    pub end_of_moves: Option<u64>,
    /// The number of each event's shape.
    shapes: Vec<usize>,
    groups: BTreeMap<Group, Vec<u64>>,
    /// The operations on other keys than those of the evidence.
    unrelated: BTreeSet<OperationId>,
    /// The events that may make room, the nearest first.
    spare: Vec<u64>,
}

impl<'a> Selection<'a> {
    /// The evidence, and the narrated events if these are wanted.
    fn of_evidence(trace: &'a Trace, slice: &'a Slice, is_narrated: bool) -> Self {
        let mut selection = Self {
            trace,
            slice,
            shown: slice.evidence.clone(),
            end_of_moves: None,
            shapes: vec![],
            spare: vec![],
            groups: BTreeMap::new(),
            unrelated: on_other_keys(trace, &slice.evidence),
        };
        let mut numbers = BTreeMap::new();
        for event in &trace.events {
            let next = numbers.len();
            selection.shapes.push(*numbers.entry(event.shape()).or_insert(next));
            selection.groups.entry(selection.group(event)).or_default().push(event.number);
        }
        let narrated = trace.events.iter().rev().filter(|event| is_narrated && event.is_narrated);
        selection.shown.extend(narrated.take(NARRATED).map(|event| event.number));
        selection
    }

    pub(super) fn of_traced_programs(
        trace: &'a Trace,
        slice: &'a Slice,
        is_narrated: bool,
    ) -> Self {
        let mut selection = Self::of_evidence(trace, slice, is_narrated);
        selection.add_faults(Event::is_fault);
        selection.add_writes_before_crashes();
        selection.shown.extend(traced::needed(trace, &slice.evidence));
        for number in traced::helpful(trace, &slice.evidence) {
            if selection.shown.len() < EVENTS && selection.shown.insert(number) {
                selection.spare.push(number);
            }
        }
        selection
    }

    pub(super) fn new(
        trace: &'a Trace,
        slice: &'a Slice,
        is_episode: bool,
        is_narrated: bool,
    ) -> Self {
        let mut selection = Self::of_evidence(trace, slice, is_narrated);
        let narrated = trace.events.iter().filter(|event| is_narrated && event.is_narrated);
        if narrated.count() >= WHOLE_NARRATION {
            selection.add_faults(Event::is_crash);
        } else if is_episode {
            selection.add_moves();
            selection.add_nearest(is_episode);
        } else {
            selection.add_faults(|event| event.is_fault() || is_late_request(event));
            selection.add_nearest(is_episode);
        }
        for event in selection.shown.clone() {
            selection.shown.extend(selection.references(event));
        }
        selection
    }

    /// Shows between which calls each crash has come. A program has no state from which the slice could tell that.
    pub(super) fn add_writes_before_crashes(&mut self) {
        for number in self.shown.clone() {
            let crash = self.trace.event(number);
            let Some(node) = crash.node else { continue };
            if !crash.is_crash() {
                continue;
            }
            let writes =
                self.trace.handled_before(node, number).filter(|event| !event.writes.is_empty());
            for write in writes.take(WRITES_BEFORE_CRASH) {
                self.shown.insert(write.number);
                self.spare.retain(|spare| *spare != write.number);
            }
        }
    }

    /// A preempted thread goes on at a timer. So a write there is shown with the last message or request of its node.
    pub(super) fn add_inputs_of_writes(&mut self) {
        for number in self.shown.clone() {
            let write = self.trace.event(number);
            let Some(node) = write.node else { continue };
            if write.input != Input::Timer || write.writes.is_empty() {
                continue;
            }
            let mut earlier = self.trace.handled_before(node, number);
            if let Some(input) = earlier.find(|it| !matches!(it.input, Input::Timer | Input::Sync))
                && matches!(input.input, Input::Message { .. } | Input::Request { .. })
            {
                self.shown.insert(input.number);
                self.spare.retain(|spare| *spare != input.number);
            }
        }
    }

    /// Leaves out the event that is farthest from the failure. Returns false if all are needed.
    pub(super) fn shorten(&mut self) -> bool {
        let Some(event) = self.spare.pop() else { return false };
        if !self.shown.iter().any(|other| self.references(*other).contains(&event)) {
            self.shown.remove(&event);
        }
        true
    }

    fn group(&self, event: &Event) -> Group {
        (self.shapes[event.number as usize - 1], event.node, event.peer())
    }

    /// How many events that are left out repeat this one. Only the first line of a group counts them.
    pub(super) fn repetitions(&self, event: &Event) -> usize {
        let group = &self.groups[&self.group(event)];
        if group.iter().find(|number| self.shown.contains(number)) != Some(&event.number) {
            return 0;
        }
        group.iter().filter(|number| !self.shown.contains(number)).count()
    }

    /// The first application of a doubled write, if this event is one of the two.
    pub(super) fn first_application(&self, event: &Event) -> Option<u64> {
        let events = self.slice.doubled.as_ref()?.events;
        events.contains(&event.number).then_some(events[0])
    }

    pub(super) fn is_applied_twice(&self, change: &Change) -> bool {
        self.slice.doubled.as_ref().is_some_and(|doubled| doubled.path == change.path)
    }

    fn add_faults(&mut self, is_wanted: fn(&Event) -> bool) {
        let faults = self.trace.events.iter().rev().filter(|event| is_wanted(event));
        self.shown.extend(faults.take(FAULTS).map(|event| event.number));
    }

    /// Shrinking has shown that the failure needs each delivery of an episode, so only long repetitions are folded.
    fn add_moves(&mut self) {
        use ActionKind::{Calm, Cut};
        let events = &self.trace.events;
        let mut actions =
            events.iter().filter(|it| matches!(it.input, Input::Fault(_) | Input::Implied));
        let end = actions.find(|event| matches!(ActionKind::of_word(event.kind), Some(Cut | Calm)));
        self.end_of_moves = end.map(|event| event.number);
        self.shown.extend(self.end_of_moves);
        let end = self.end_of_moves.unwrap_or(u64::MAX);

        let mut moves: BTreeMap<Group, Vec<u64>> = BTreeMap::new();
        for event in events {
            if is_fault_of_node(event) {
                self.shown.insert(event.number);
            } else if event.number < end && is_move(event, end) {
                moves.entry(self.group(event)).or_default().push(event.number);
            }
        }
        for alike in moves.into_values() {
            if alike.len() > REPEATS {
                self.shown.extend([alike[0], alike[alike.len() - 1]]);
            } else {
                self.shown.extend(alike);
            }
        }
    }

    fn add_nearest(&mut self, is_episode: bool) {
        let slice = self.slice;
        let mut costs = BTreeMap::new();
        // What precedes the first fault or request happens in every run.
        let first = self.trace.events.iter().find(|it| it.is_fault() || it.request().is_some());
        let end_of_startup = first.map_or(0, |event| event.number);
        for (number, distance) in &slice.distances {
            let event = self.trace.event(*number);
            let is_among_moves = is_episode && self.end_of_moves.is_none_or(|end| *number < end);
            // The moves lack only silent changes by timers and retries.
            let is_idle = matches!(event.input, Input::Sync | Input::Start) || event.is_silent();
            if is_among_moves && is_idle && !event.has_printed {
                continue;
            }
            if !self.shown.contains(number) && may_be_cause(event) {
                let mut cost = *distance;
                if !slice.stall.contains(number) {
                    cost += self.routine_cost(event, *distance);
                }
                if *number < end_of_startup {
                    cost += 1;
                }
                costs.insert(*number, cost);
            }
        }
        // If an episode fails within its moves, they have told nearly all.
        let is_told = is_episode && self.end_of_moves.is_none();
        let least = if is_told { CAUSES / 4 } else { CAUSES };
        let room = EVENTS.saturating_sub(self.shown.len()).max(least);
        for added in 0..room + EXTRA {
            let totals = costs.iter().map(|(number, cost)| {
                (cost + self.repetition_cost(self.trace.event(*number)), Reverse(*number))
            });
            let Some((total, Reverse(number))) = totals.min() else { break };
            let limit = if added < room { MAX_COST } else { NEAR };
            if total > limit {
                break;
            }
            costs.remove(&number);
            if total > 1 && (added >= NEEDED || is_told) && !self.adds_like_last(number) {
                self.spare.push(number);
            }
            self.shown.insert(number);
        }
    }

    /// Whether an event adds to the same collection as the failing one. The failure then counts its items too, as in a quorum.
    fn adds_like_last(&self, number: u64) -> bool {
        let event = self.trace.event(number);
        let last = self.trace.event(self.trace.last());
        let is_shared = |change: &Change| {
            change.is_addition
                && last.changes.iter().any(|it| it.is_addition && it.path == change.path)
        };
        event.node == last.node && event.changes.iter().any(is_shared)
    }

    /// What is added to the distance of an event that is frequent, changes nothing, or concerns another key.
    fn routine_cost(&self, event: &Event, distance: u32) -> u32 {
        let mut cost = self.groups[&self.group(event)].len().ilog2().min(distance).min(3);
        if event.is_silent() {
            // The arrivals of a timer's messages say as much as the timer.
            let is_told = event.input == Input::Timer && event.arrivals().next().is_some();
            cost += if is_told { 3 } else { 1 };
        }
        if matches!(event.input, Input::Sync | Input::Start)
            && event.answers.is_empty()
            && !event.has_printed
        {
            cost += 3;
        }
        let mut operations = event.answers.iter().copied().chain(event.request()).peekable();
        if operations.peek().is_some() && operations.all(|it| self.unrelated.contains(&it)) {
            cost += 4;
        }
        cost
    }

    /// What is added for the events of the same shape that are shown already.
    fn repetition_cost(&self, event: &Event) -> u32 {
        let group = self.group(event);
        let shown = self.shown.iter().map(|number| self.group(self.trace.event(*number)));
        let alike = shown.filter(|other| other.0 == group.0);
        alike.map(|other| if other == group { 2 } else { 1 }).sum()
    }

    /// The events without which a row cannot be understood: the checkpoint of a restart, the request of a sync, and the origin of a
    /// late or duplicated input.
    fn references(&self, number: u64) -> Vec<u64> {
        let event = self.trace.event(number);
        let mut events = Vec::from_iter(self.trace.request_of_sync(event));
        events.extend(event.checkpoint.filter(|it| self.trace.event(*it).input != Input::Start));
        if event.has_effect() {
            events.extend(event.duplicate_of);
        }
        if is_late_request(event) || event.is_overtaken && event.has_effect() {
            events.extend(event.sender);
        }
        events
    }
}

fn on_other_keys(trace: &Trace, evidence: &BTreeSet<u64>) -> BTreeSet<OperationId> {
    let requests = trace.events.iter().filter_map(|it| it.request().zip(it.key.as_ref()));
    let mut keys: BTreeMap<OperationId, &String> = requests.collect();
    let answered = evidence.iter().flat_map(|number| &trace.event(*number).answers);
    let wanted: BTreeSet<_> =
        answered.filter_map(|operation| keys.get(operation).copied()).collect();
    keys.retain(|_, key| !wanted.is_empty() && !wanted.contains(key));
    keys.into_keys().collect()
}

const fn is_late_request(event: &Event) -> bool {
    event.request().is_some() && event.is_overtaken
}

/// The other actions of an episode only steer its messages and syncs.
const fn is_fault_of_node(event: &Event) -> bool {
    use ActionKind::{Crash, Disk, Pause, Restart, Resume, Wipe};
    event.has_crash_inside
        || matches!(
            event.input,
            Input::Fault(None | Some(Crash | Disk | Pause | Restart | Resume | Wipe))
        )
}

/// Whether an episode, whose moves last until the event `end`, needs a line for this event.
fn is_move(event: &Event, end: u64) -> bool {
    match event.input {
        Input::Start | Input::Fault(_) | Input::Implied => false,
        Input::Message { .. } => event.is_handled,
        Input::Request { attempt: 1, .. } | Input::GiveUp(_) => true,
        Input::Request { .. } | Input::Timer | Input::Sync | Input::Connection => {
            event.is_milestone()
                || is_late_request(event)
                || !event.writes.is_empty()
                || event.arrivals().any(|arrival| arrival < end)
        }
    }
}

/// Whether a line for this event would say anything.
const fn may_be_cause(event: &Event) -> bool {
    match event.input {
        Input::Fault(_) | Input::Implied => false,
        _ if event.has_printed => true,
        Input::Start => !event.sent.is_empty() || !event.writes.is_empty(),
        Input::Sync | Input::Connection => event.has_effect() || !event.sent.is_empty(),
        Input::Message { .. } | Input::Timer => event.is_handled,
        Input::Request { .. } | Input::GiveUp(_) => true,
    }
}

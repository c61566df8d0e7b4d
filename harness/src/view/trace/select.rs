//! Selects the events of a story: all of a shrunk or short run, and those nearest to the failure of a long one.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::NodeId;
use orrery_sim::plan::ActionKind;
use orrery_sim::text::plural;

use super::event::{Event, Input};
use super::replay::Trace;
use super::slice::{Slice, of_cited_operations};
use super::stall::Stall;
use super::stuck_state::StatePart;
use super::value::Way;
use super::way_in::WayIn;
use super::{Kind, heartbeats, traced};

/// A shrunk run is whole up to so many events that tell something, and any other run up to `SHORT`.
const WHOLE: usize = 80;
const SHORT: usize = 24;
/// The most events of the way into a stuck state, if a shrunk run is too long to be whole. Another run has `NEAREST`.
const MAX_WAY_IN: usize = 60;
/// A longer shrunk run keeps the first and the last of more than so many events that are alike.
const REPEATS: usize = 5;
/// So many of the nearest events of a long run are shown, if each costs at most `MAX_COST`.
pub(super) const NEAREST: usize = 14;
const MAX_COST: u32 = 10;
/// A long run shows further faults until it has so many.
const FAULTS: usize = 8;
/// The most narrated events of a story.
const NARRATED: usize = 12;
/// So many sentences explain a run without further events.
const WHOLE_NARRATION: usize = 4;

/// The shape, the node and the sender of events that are alike.
type Group = (usize, Option<NodeId>, Option<NodeId>);

const fn group(event: &Event) -> Group {
    (event.shape, event.node, event.peer())
}

/// The events that a story shows.
pub(super) struct Selection<'a> {
    trace: &'a Trace,
    pub shown: BTreeSet<u64>,
    /// The event with which the faults of an episode end.
    pub end_of_moves: Option<u64>,
    pub stall: Option<Stall>,
    /// The ways of the cited values through traced programs.
    pub ways: Vec<Way>,
    /// The attempts that have no row, by the attempt of a traced program's request that stands for them.
    pub retries: BTreeMap<u64, Vec<u64>>,
    groups: BTreeMap<Group, Vec<u64>>,
}

impl<'a> Selection<'a> {
    pub(super) fn new(trace: &'a Trace, slice: &Slice, kind: Kind, stuck: &[StatePart]) -> Self {
        let mut selection = Self {
            trace,
            shown: slice.evidence.clone(),
            end_of_moves: if kind.is_episode { end_of_moves(trace) } else { None },
            stall: None,
            ways: vec![],
            retries: BTreeMap::new(),
            groups: BTreeMap::new(),
        };
        for event in &trace.events {
            selection.groups.entry(group(event)).or_default().push(event.number);
        }
        let narrated = trace.events.iter().rev().filter(|it| kind.is_narrated && it.is_narrated);
        selection.shown.extend(narrated.clone().take(NARRATED).map(|event| event.number));
        if kind.is_traced {
            selection.add_faults(slice, kind, Event::is_fault);
            selection.ways = Way::all(trace, &of_cited_operations(trace, &slice.evidence));
            selection.shown.extend(traced::events(trace, &slice.evidence, &selection.ways));
            selection.retries = traced::fold_retries(trace, &mut selection.shown, &slice.evidence);
            traced::add_crashes(trace, &mut selection.shown);
            traced::add_pauses(trace, &mut selection.shown);
        } else if narrated.count() >= WHOLE_NARRATION {
            selection.add_faults(slice, kind, Event::is_crash);
        } else if kind.is_stall {
            selection.add_stalled_run(slice, kind, stuck);
        } else {
            selection.add_run(slice, kind);
        }
        if kind.has_kernel {
            traced::remove_idle_writebacks(trace, &mut selection.shown, &slice.evidence);
            traced::add_writes(trace, &mut selection.shown, kind.is_traced, &selection.ways);
        }
        selection.shown.extend(slice.evidence.iter().filter_map(|it| trace.event(*it).origin()));
        for event in selection.shown.clone() {
            selection.shown.extend(references(trace, trace.event(event)));
        }
        selection
    }

    fn add_run(&mut self, slice: &Slice, kind: Kind) {
        self.shown.extend(self.end_of_moves);
        let mut events = self.without_heartbeats(self.whole_run(kind), slice, kind);
        let most = if kind.is_shrunk { WHOLE } else { SHORT };
        if events.len() > most {
            self.add_nearest(slice, &|_| true);
            self.add_faults(slice, kind, |it| it.is_fault() || it.is_late_request());
            fold(&mut events);
        }
        if events.len() > most {
            // The failure needs each move of an episode, however many there are.
            events.retain(|event| self.is_move(event, kind));
        }
        self.shown.extend(events.iter().map(|event| event.number));
    }

    /// Adds the way into the stuck state, and one round of what repeats. Idle events give way first, and then routine changes.
    fn add_stalled_run(&mut self, slice: &Slice, kind: Kind, stuck: &[StatePart]) {
        let stall = Stall::of(self.trace, kind.has_workload);
        self.stall = Some(stall.clone());
        let way_in = WayIn::new(self.trace, &stall, stuck);
        self.shown.extend(self.end_of_moves);
        self.shown.extend(&stall.round);

        let mut events = self.without_heartbeats(self.whole_run(kind), slice, kind);
        // A timer that is not set again has the input and the output of all those before it.
        events.extend(
            self.events().iter().filter(|event| stall.lapsed_timers.contains(&event.number)),
        );
        events.sort_by_key(|event| event.number);
        events.dedup_by_key(|event| event.number);
        let is_needed = |event: &Event| event.is_fault() || self.is_move(event, kind);
        if events.len() > SHORT {
            events.retain(|event| is_needed(event) || !way_in.is_idle(event));
        }
        let whole_length = events.len();
        // Shrinking leaves the workload after the faults as it is, whether the stall needs it or not.
        if events.iter().filter(|event| event.number > stall.last_fault).count() > SHORT {
            events.retain(|event| !stall.served.contains(&event.number) || way_in.is_rare(event));
        }
        let most = if kind.is_shrunk { WHOLE } else { SHORT };
        if events.len() < whole_length || events.len() > most {
            let max = if kind.is_shrunk { MAX_WAY_IN } else { NEAREST };
            self.shown.extend(way_in.select(&events, kind.is_shrunk, max));
        } else {
            self.shown.extend(way_in.last_writers().into_iter().take(most));
        }
        if events.len() > most {
            self.add_faults(slice, kind, |it| it.is_fault() || it.is_late_request());
            self.add_nearest(slice, &|event| slice.unanswered.contains(&event.number));
            events.retain(|event| self.is_move(event, kind));
        }
        self.shown.extend(events.iter().map(|event| event.number));
    }

    /// `events` without the heartbeats that only keep their rhythm, if a shrunk run is long enough for these to hide the others.
    fn without_heartbeats(
        &self,
        mut events: Vec<&'a Event>,
        slice: &Slice,
        kind: Kind,
    ) -> Vec<&'a Event> {
        if kind.is_shrunk && events.len() > SHORT && self.trace.uncompared.is_none() {
            let regular = heartbeats::regular(self.trace, self.events(), &slice.evidence);
            events.retain(|event| self.is_move(event, kind) || !regular.contains(&event.number));
        }
        events
    }

    /// The event after which a stalled run only repeats itself.
    pub(super) fn stuck_after(&self) -> Option<u64> {
        Some(self.stall.as_ref()?.stuck_after.max(self.end_of_moves.unwrap_or(0)))
    }

    fn is_move(&self, event: &Event, kind: Kind) -> bool {
        kind.is_episode && self.end_of_moves.is_none_or(|end| event.number < end)
    }

    /// The events up to the failure or the stuck state.
    fn events(&self) -> &'a [Event] {
        &self.trace.events[..self.stuck_after().unwrap_or(self.trace.last()) as usize]
    }

    /// All events that tell something. A routine one is told again only after its node has got a new role or epoch, or a fault.
    fn whole_run(&self, kind: Kind) -> Vec<&'a Event> {
        let mut seen: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        let mut events = BTreeMap::new();
        for event in self.events().iter().filter(|event| event.is_telling()) {
            let seen = seen.entry(event.node).or_default();
            if event.is_fault() || event.has_new_role || event.epochs.is_some() {
                seen.clear();
            }
            let is_new = seen.insert((event.peer(), &event.exchange));
            // A lease or a timeout counts from the last time that a node has noted.
            let is_last = self.groups[&group(event)].last() == Some(&event.number);
            let is_shown = match event.input {
                _ if event.is_fault() => !is_steering(event, kind),
                Input::GiveUp(_) => true,
                _ if !event.is_routine() || event.is_late_request() => true,
                _ if event.has_effect() && is_last => true,
                Input::Message { .. } if self.is_move(event, kind) => true,
                Input::Timer if self.is_move(event, kind) => {
                    event.arrivals().any(|it| self.is_move(self.trace.event(it), kind))
                }
                Input::Request { attempt: 2.., .. } => {
                    is_new && event.is_handled && !event.has_redirected
                }
                Input::Timer | Input::Message { .. } if kind.has_kernel => {
                    is_new && event.has_payload()
                }
                _ => {
                    is_new
                        || event.is_reply && event.sender.is_some_and(|it| events.contains_key(&it))
                }
            };
            if is_shown {
                events.insert(event.number, event);
            }
        }
        events.into_values().collect()
    }

    /// Adds the faults that have touched the data of the cited events, and then the last ones.
    fn add_faults(&mut self, slice: &Slice, kind: Kind, is_wanted: fn(&Event) -> bool) {
        let mut faults = Vec::from_iter(self.events());
        faults.retain(|it| is_wanted(it) && it.is_telling() && !is_steering(it, kind));
        let mut chosen = slice.touching(self.trace, &faults);
        let most = if kind.is_shrunk { SHORT } else { FAULTS };
        for fault in faults.iter().rev() {
            if chosen.len() < most {
                chosen.insert(fault.number);
            }
        }
        self.shown.extend(chosen);
    }

    fn add_nearest(&mut self, slice: &Slice, is_wanted: &dyn Fn(&Event) -> bool) {
        let mut costs = BTreeMap::new();
        for event in self.events().iter().filter(|it| it.is_telling() && !it.is_fault()) {
            if let Some(distance) = slice.distances.get(&event.number)
                && !self.shown.contains(&event.number)
                && is_wanted(event)
            {
                costs.insert(event.number, distance + self.routine_cost(slice, event, *distance));
            }
        }
        for _ in 0..NEAREST {
            let totals = costs.iter().map(|(number, cost)| {
                (cost + self.repetition_cost(self.trace.event(*number)), Reverse(*number))
            });
            let Some((..=MAX_COST, Reverse(number))) = totals.min() else { break };
            costs.remove(&number);
            self.shown.insert(number);
        }
    }

    /// What is added to the distance of an event that is frequent, changes nothing, or concerns another key.
    fn routine_cost(&self, slice: &Slice, event: &Event, distance: u32) -> u32 {
        if slice.unanswered.contains(&event.number) {
            return 0;
        }
        let mut cost = self.groups[&group(event)].len().ilog2().min(distance).min(3);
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
        let mut operations = event.operations().peekable();
        if operations.peek().is_some() && operations.all(|it| slice.on_other_keys.contains(&it)) {
            cost += 4;
        }
        cost
    }

    /// What is added for the events of the same shape that are shown already.
    fn repetition_cost(&self, event: &Event) -> u32 {
        let shown = self.shown.iter().map(|number| self.trace.event(*number));
        let alike = shown.filter(|other| other.shape == event.shape);
        alike.map(|other| if group(other) == group(event) { 2 } else { 1 }).sum()
    }

    /// How many events that are left out are like this one. Only the first row of a group counts them.
    pub(super) fn repetitions(&self, event: &Event) -> usize {
        let group = &self.groups[&group(event)];
        if group.iter().find(|number| self.shown.contains(number)) != Some(&event.number) {
            return 0;
        }
        let end = self.events().len() as u64;
        group.iter().filter(|number| **number <= end && !self.shown.contains(number)).count()
    }

    /// A sentence about the changes and faults that have no row.
    pub(super) fn left_out(&self, kind: Kind) -> Option<String> {
        let hidden = self.events().iter().filter(|it| !self.shown.contains(&it.number));
        let losses = hidden.clone().map(|it| it.lost_datagrams).sum();
        let hidden = hidden.filter(|it| it.is_telling() && !is_steering(it, kind));
        let faults = hidden.clone().filter(|it| it.is_fault()).count();
        let changes =
            hidden.filter(|it| !it.is_fault() && it.has_effect() && !it.is_routine()).count();
        let mut parts = vec![];
        for (count, noun) in
            [(faults, "fault"), (losses, "lost datagram"), (changes, "state change")]
        {
            if count > 0 {
                parts.push(plural(count, noun));
            }
        }
        if let Some((first, last)) = self.trace.uncompared {
            parts.push(format!("any from #{first} to #{last}, where states were not compared"));
        }
        if parts.is_empty() { None } else { Some(format!("Left out: {}.", parts.join(", "))) }
    }
}

/// Keeps the first and the last of many events that are alike.
fn fold(events: &mut Vec<&Event>) {
    let mut groups: BTreeMap<Group, Vec<u64>> = BTreeMap::new();
    for event in &*events {
        groups.entry(group(event)).or_default().push(event.number);
    }
    events.retain(|event| {
        let alike = &groups[&group(event)];
        alike.len() <= REPEATS || [alike.first(), alike.last()].contains(&Some(&event.number))
    });
}

fn end_of_moves(trace: &Trace) -> Option<u64> {
    let is_end = |event: &&Event| {
        matches!(event.input, Input::Fault(_) | Input::Implied)
            && matches!(ActionKind::of_word(event.kind), Some(ActionKind::Cut | ActionKind::Calm))
    };
    trace.events.iter().find(is_end).map(|event| event.number)
}

/// Whether it is an action with which an episode only orders its messages and syncs.
const fn is_steering(event: &Event, kind: Kind) -> bool {
    use ActionKind::{Crash, Disk, Pause, Restart, Resume, Wipe};
    match event.input {
        Input::Fault(None | Some(Crash | Disk | Pause | Restart | Resume | Wipe)) => false,
        Input::Fault(_) => kind.is_episode,
        _ => false,
    }
}

/// The events without which a row cannot be understood: the checkpoint of a restart, the request of a sync, and the origin of a
/// late or duplicated input.
fn references(trace: &Trace, event: &Event) -> Vec<u64> {
    let mut events = Vec::from_iter(trace.request_of_sync(event));
    events.extend(event.checkpoint.filter(|it| trace.event(*it).input != Input::Start));
    if event.has_effect() {
        events.extend(event.duplicate_of);
    }
    if event.is_late_request() || event.is_overtaken && event.has_effect() {
        events.extend(event.sender);
    }
    events
}

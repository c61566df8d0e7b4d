//! Selects the events that a trace shows. The cited events are always among them. The others depend on the run:
//!
//! | run | shown |
//! |---|---|
//! | of traced programs | what [`traced`] finds |
//! | with enough sentences of its scenario | the narrated events and the crashes |
//! | that misses its goal | the [way into](super::way_in) the stuck state, and one round of what repeats |
//! | any other, if it is short | the *whole run*: all events, except routine that only repeats itself |
//! | any other, if it is long | the faults, the [nearest](super::nearest) events, and what fits of the others |
//!
//! A *routine* event changes nothing but times. An *episode* is a run of a hunt or an exploration, in which an adversary chooses each
//! event. These events are its *moves*. After them the faults end, and the run goes on fairly.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::plan::ActionKind;
use orrery_sim::text::plural;

use super::event::{Event, Input};
use super::nearest::{Costs, MAX_NEAREST};
use super::replay::Trace;
use super::series::AllSeries;
use super::slice::Slice;
use super::stall::Stall;
use super::stuck_state::StatePart;
use super::value::Way;
use super::way_in::WayIn;
use super::{RunKind, cited_data, heartbeats, kernel_writes, traced};

/// A run with at most this many events to show is short: it fits on a screen.
const MAX_SHORT_RUN: usize = 24;
/// A shrunk run is shown whole up to this many events, because the failure needs most of them.
const MAX_WHOLE_SHRUNK_RUN: usize = 80;
/// The most events of the way into a stuck state, if a shrunk run is too long to be whole.
const MAX_WAY_IN: usize = 60;
/// In a long run, a series with more events keeps only its first and its last.
const MAX_UNFOLDED_SERIES: usize = 5;
/// A long run that is not shrunk shows further faults until it has this many.
const MAX_FAULTS: usize = 8;
/// At most this many of the last narrated events are shown.
const MAX_NARRATED: usize = 12;
/// This many sentences of a scenario explain a run without further events.
const MIN_SUFFICIENT_NARRATION: usize = 4;

/// The events that a trace shows.
pub(super) struct Selection<'a> {
    pub trace: &'a Trace,
    pub slice: &'a Slice,
    pub kind: RunKind,
    pub series: AllSeries,
    pub shown: BTreeSet<u64>,
    /// Whether `shown` has been [abridged](super::abridge), so that its rows are brief too.
    pub is_abridged: bool,
    /// The event with which the faults of an episode end.
    pub end_of_moves: Option<u64>,
    pub stall: Option<Stall>,
    /// The ways of the cited values through traced programs.
    pub ways: Vec<Way>,
    /// The attempts that have no row, by the attempt of a traced program's request that stands for them.
    pub retries: BTreeMap<u64, Vec<u64>>,
}

impl<'a> Selection<'a> {
    /// `stuck_parts` are the parts of the last state, if the run misses its goal.
    pub(super) fn new(
        trace: &'a Trace,
        slice: &'a Slice,
        kind: RunKind,
        stuck_parts: &[StatePart],
    ) -> Self {
        let mut selection = Self {
            trace,
            slice,
            kind,
            series: AllSeries::new(&trace.events),
            shown: slice.evidence.clone(),
            is_abridged: false,
            end_of_moves: if kind.is_episode { end_of_moves(trace) } else { None },
            stall: None,
            ways: vec![],
            retries: BTreeMap::new(),
        };
        let narrated = selection.last_narrated_events();
        selection.shown.extend(&narrated);
        if kind.is_traced {
            selection.add_traced_run();
        } else if narrated.len() >= MIN_SUFFICIENT_NARRATION {
            selection.add_faults(Event::is_crash);
        } else if kind.is_stall {
            selection.add_stalled_run(stuck_parts);
        } else {
            selection.add_run();
        }
        if kind.has_kernel {
            selection.add_disk_writes();
        }
        selection.add_references();
        selection
    }

    fn last_narrated_events(&self) -> Vec<u64> {
        if !self.kind.is_narrated {
            return vec![];
        }
        let narrated = self.trace.events.iter().rev().filter(|event| event.is_narrated);
        narrated.take(MAX_NARRATED).map(|event| event.number).collect()
    }

    fn add_traced_run(&mut self) {
        let trace = self.trace;
        let evidence = &self.slice.evidence;
        self.add_faults(Event::is_fault);
        self.ways = Way::all(trace, &cited_data::events_of_operations(trace, evidence));
        self.shown.extend(traced::events(trace, evidence, &self.ways));
        self.retries = traced::fold_retries(trace, &mut self.shown, evidence);
        traced::pair_crashes_and_restarts(trace, &mut self.shown);
        traced::add_actions_after_pauses(trace, &mut self.shown);
    }

    /// Shows between which calls of a program each crash has come. A program has no state from which the slice could tell that.
    fn add_disk_writes(&mut self) {
        kernel_writes::remove_idle_writebacks(self.trace, &mut self.shown, &self.slice.evidence);
        // The way of a value has the writes that matter.
        if self.ways.is_empty() {
            kernel_writes::add_writes_before_crashes(self.trace, &mut self.shown);
        }
        if !self.kind.is_traced {
            kernel_writes::add_inputs_of_preempted_writes(self.trace, &mut self.shown);
        }
    }

    /// Adds a run that violates a rule.
    fn add_run(&mut self) {
        self.shown.extend(self.end_of_moves);
        let mut events = self.whole_run();
        if events.len() > self.max_whole_run() {
            self.add_nearest(|_| true);
            self.add_faults(is_disturbance);
            fold_long_series(&mut events);
        }
        if events.len() > self.max_whole_run() {
            // The failure needs each move of an episode, however many there are.
            events.retain(|event| self.is_move(event));
        }
        self.shown.extend(events.iter().map(|event| event.number));
    }

    /// Adds the way into the stuck state, and one round of what repeats. Idle events give way first, and then routine changes.
    fn add_stalled_run(&mut self, stuck_parts: &[StatePart]) {
        let stall = Stall::of(self.trace, self.kind.has_workload);
        self.stall = Some(stall.clone());
        let way_in = WayIn::new(self.trace, &stall, stuck_parts);
        self.shown.extend(self.end_of_moves);
        self.shown.extend(&stall.round);

        let mut events = self.whole_run();
        // A timer that is not set again has the input and the output of all those before it.
        events.extend(self.events().iter().filter(|event| self.is_lapsed_timer(event)));
        events.sort_by_key(|event| event.number);
        events.dedup_by_key(|event| event.number);
        if events.len() > MAX_SHORT_RUN {
            events.retain(|event| self.is_move(event) || !way_in.is_idle(event));
        }
        let whole_length = events.len();
        // Shrinking leaves the workload after the faults as it is, whether the stall needs it or not.
        if events.iter().filter(|event| event.number > stall.last_fault).count() > MAX_SHORT_RUN {
            events
                .retain(|event| !stall.served.contains(&event.number) || self.trace.is_rare(event));
        }
        let is_too_long = events.len() > self.max_whole_run();
        if is_too_long || events.len() < whole_length {
            let max = if self.kind.is_shrunk { MAX_WAY_IN } else { MAX_NEAREST };
            self.shown.extend(way_in.select(&events, self.kind.is_shrunk, max));
        } else {
            self.shown.extend(way_in.last_writers().into_iter().take(self.max_whole_run()));
        }
        if is_too_long {
            self.add_faults(is_disturbance);
            let unanswered = &self.slice.unanswered;
            self.add_nearest(|event| unanswered.contains(&event.number));
            events.retain(|event| self.is_move(event));
        }
        self.shown.extend(events.iter().map(|event| event.number));
    }

    const fn max_whole_run(&self) -> usize {
        if self.kind.is_shrunk { MAX_WHOLE_SHRUNK_RUN } else { MAX_SHORT_RUN }
    }

    /// The event after which a stalled run only repeats itself.
    pub(super) fn stuck_after(&self) -> Option<u64> {
        Some(self.stall.as_ref()?.stuck_after.max(self.end_of_moves.unwrap_or(0)))
    }

    /// Whether the event belongs to what a stalled run repeats.
    pub(super) fn is_after_stuck(&self, event: &Event) -> bool {
        self.stuck_after().is_some_and(|stuck_after| event.number > stuck_after)
    }

    /// Whether the event is the end of a periodic timer in a stalled run.
    pub(super) fn is_lapsed_timer(&self, event: &Event) -> bool {
        self.lapsed_timer(event).is_some()
    }

    /// The kind of the periodic timer that ends in this event of a stalled run.
    pub(super) fn lapsed_timer(&self, event: &Event) -> Option<&'static str> {
        self.stall.as_ref()?.lapsed_timers.get(&event.number).copied()
    }

    pub(super) fn is_move(&self, event: &Event) -> bool {
        self.kind.is_episode && self.end_of_moves.is_none_or(|end| event.number < end)
    }

    /// Whether the event is an action with which an episode only orders its messages and syncs. A reader sees that order anyway.
    const fn is_steering(&self, event: &Event) -> bool {
        use ActionKind::{Crash, Disk, Pause, Restart, Resume, Wipe};
        match event.input {
            Input::Fault(None | Some(Crash | Disk | Pause | Restart | Resume | Wipe)) => false,
            Input::Fault(_) => self.kind.is_episode,
            _ => false,
        }
    }

    /// The events up to the failure or the stuck state.
    fn events(&self) -> &'a [Event] {
        &self.trace.events[..self.stuck_after().unwrap_or(self.trace.last()) as usize]
    }

    /// All events that say something new.
    ///
    /// If n2 gets the same heartbeat 40 times and sends the same reply, only the first is new. After n2 has got another role or epoch,
    /// or a fault, the same heartbeat is new once more.
    fn whole_run(&self) -> Vec<&'a Event> {
        let mut exchanges_by_node: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        let mut taken = BTreeSet::new();
        for event in self.events().iter().filter(|event| event.is_telling()) {
            let seen_exchanges = exchanges_by_node.entry(event.node).or_default();
            if event.is_fault() || event.has_new_role || event.epochs.is_some() {
                seen_exchanges.clear();
            }
            let is_new = seen_exchanges.insert((event.peer(), &event.exchange));
            let is_taken = if event.is_fault() {
                !self.is_steering(event)
            } else {
                self.is_notable(event) || self.is_routine_worth_a_row(event, is_new, &taken)
            };
            if is_taken {
                taken.insert(event.number);
            }
        }
        let mut events: Vec<&Event> =
            taken.iter().map(|number| self.trace.event(*number)).collect();
        // Heartbeats that count are no routine, but they would hide the other events of a shrunk run.
        if self.kind.is_shrunk && events.len() > MAX_SHORT_RUN && self.trace.uncompared.is_none() {
            let regular = heartbeats::regular(self.trace, self.events(), &self.slice.evidence);
            events.retain(|event| self.is_move(event) || !regular.contains(&event.number));
        }
        events
    }

    /// Whether the whole run has this event even if it has the same input and output as an earlier one.
    fn is_notable(&self, event: &Event) -> bool {
        let is_give_up = matches!(event.input, Input::GiveUp(_));
        // A lease or a timeout counts from the last time that a node has noted.
        let notes_last_time = event.has_effect() && self.series.is_last(event);
        !event.is_routine() || is_give_up || event.is_late_request() || notes_last_time
    }

    /// Whether the whole run has this routine event. `is_new` says that its node has not had the same input and output before,
    /// and `taken` are the earlier events of the whole run.
    fn is_routine_worth_a_row(&self, event: &Event, is_new: bool, taken: &BTreeSet<u64>) -> bool {
        match event.input {
            // The adversary has chosen each delivery, and so each timer whose message it delivers.
            Input::Message { .. } if self.is_move(event) => true,
            Input::Timer if self.is_move(event) => {
                event.arrivals().any(|arrival| self.is_move(self.trace.event(arrival)))
            }
            // A retry says something only where a node keeps it.
            Input::Request { attempt: 2.., .. } => is_new && event.is_accepted(),
            // Most events of a program only wake a thread or keep up a connection.
            Input::Timer | Input::Message { .. } if self.kind.has_kernel => {
                is_new && event.has_payload()
            }
            // A request with a row would look unanswered without its reply.
            _ => {
                is_new
                    || event.is_reply && event.sender.is_some_and(|sender| taken.contains(&sender))
            }
        }
    }

    /// Adds the wanted faults that have touched the cited data, and then the last other ones.
    fn add_faults(&mut self, is_wanted: fn(&Event) -> bool) {
        let mut faults = Vec::from_iter(self.events());
        faults.retain(|event| is_wanted(event) && event.is_telling() && !self.is_steering(event));
        let mut chosen = cited_data::touching_faults(self.trace, &self.slice.evidence, &faults);
        let max = if self.kind.is_shrunk { MAX_SHORT_RUN } else { MAX_FAULTS };
        for fault in faults.iter().rev() {
            if chosen.len() < max {
                chosen.insert(fault.number);
            }
        }
        self.shown.extend(chosen);
    }

    fn add_nearest(&mut self, is_wanted: impl Fn(&Event) -> bool) {
        let candidates = self.events().iter().filter(|event| is_wanted(event));
        let costs = Costs { trace: self.trace, slice: self.slice, series: &self.series };
        costs.add_nearest(candidates, &mut self.shown);
    }

    /// Adds the events that the shown rows refer to.
    fn add_references(&mut self) {
        let trace = self.trace;
        // A fact about a sync stands in the row of the event whose effects that sync releases.
        self.shown
            .extend(self.slice.evidence.iter().filter_map(|cited| trace.event(*cited).origin()));
        for number in self.shown.clone() {
            self.shown.extend(references(trace, trace.event(number)));
        }
    }

    /// How many events of this event's series are left out. Only the first row of a series counts them. The way into a stuck state
    /// and what repeats are counted apart.
    pub(super) fn repetitions(&self, event: &Event) -> usize {
        let mut series = self.trace.events_of(self.series.of(event));
        series.retain(|other| self.is_after_stuck(other) == self.is_after_stuck(event));
        let is_shown = |other: &Event| self.shown.contains(&other.number);
        let first_shown = series.iter().find(|other| is_shown(other));
        if first_shown.is_none_or(|first| first.number != event.number) {
            return 0;
        }
        series.iter().filter(|other| !is_shown(other)).count()
    }

    /// A sentence about the changes and faults that have no row, such as "Left out: 2 faults, 31 state changes."
    pub(super) fn left_out(&self) -> Option<String> {
        let mut faults = 0;
        let mut lost_datagrams = 0;
        let mut changes = 0;
        for event in self.events().iter().filter(|event| !self.shown.contains(&event.number)) {
            lost_datagrams += event.lost_datagrams;
            if !event.is_telling() || self.is_steering(event) {
                continue;
            }
            if event.is_fault() {
                faults += 1;
            } else if event.has_effect() && !event.is_routine() {
                changes += 1;
            }
        }
        let mut parts = vec![];
        for (count, noun) in
            [(faults, "fault"), (lost_datagrams, "lost datagram"), (changes, "state change")]
        {
            if count > 0 {
                parts.push(plural(count, noun));
            }
        }
        if self.is_abridged {
            parts.push(String::from("counters and writes that find no room"));
        }
        if let Some((first, last)) = self.trace.uncompared {
            parts.push(format!("any from #{first} to #{last}, where states were not compared"));
        }
        if parts.is_empty() { None } else { Some(format!("Left out: {}.", parts.join(", "))) }
    }
}

/// Whether the event is a fault, or a request that a fault has held back.
const fn is_disturbance(event: &Event) -> bool {
    event.is_fault() || event.is_late_request()
}

/// Keeps only the first and the last event of each long series, such as those of a counter that goes from 1 to 40.
fn fold_long_series(events: &mut Vec<&Event>) {
    let series = AllSeries::new(events.iter().copied());
    events.retain(|event| {
        series.of(event).len() <= MAX_UNFOLDED_SERIES
            || series.is_first(event)
            || series.is_last(event)
    });
}

/// The action that ends the moves of an episode. `Cut` loses the messages that were held back, and `Calm` lets them arrive.
fn end_of_moves(trace: &Trace) -> Option<u64> {
    let is_end = |event: &&Event| {
        matches!(event.input, Input::Fault(_) | Input::Implied)
            && matches!(ActionKind::of_word(event.kind), Some(ActionKind::Cut | ActionKind::Calm))
    };
    trace.events.iter().find(is_end).map(|event| event.number)
}

/// The events without which the row of `event` cannot be understood: the request of a sync, the response that is lost, the checkpoint
/// of a restart, and the origin of a late or duplicated input.
pub(super) fn references(trace: &Trace, event: &Event) -> Vec<u64> {
    let mut events = Vec::from_iter(trace.request_of_sync(event));
    if event.is_action(ActionKind::LoseResponse) {
        events.extend(trace.before(event.number).last().map(|response| response.number));
    }
    // The checkpoint with which a node first starts is its initial state.
    events.extend(event.checkpoint.filter(|writer| trace.event(*writer).input != Input::Start));
    if event.has_effect() {
        events.extend(event.duplicate_of);
    }
    if event.is_late_request() || event.is_overtaken && event.has_effect() {
        events.extend(event.sender);
    }
    events
}

//! Selects the *way in* of a run that misses its goal and is too long to be shown whole: the events that made its stuck state.
//!
//! A goal cites no event, so there is nothing to follow back. But most of such a run is routine, and the mistake is in what is unusual.
//! Two events are alike if they have the same [pattern](super::event::Pattern). Here seven jobs succeed, and job 1 is stuck:
//!
//! ```text
//! event                                              in the run
//! Reserve job=2     holds[2] = Reserved              8 times      routine
//! Confirm job=2     holds[2] Reserved -> Confirmed   7 times      routine
//! Cancel job=1      changes nothing                  once         a rare event
//! Reserve job=1     holds[1] = Reserved              8 times      the last writer of an unusual part: no other hold has stayed so
//! ```
//!
//! An event is *idle* if it changes nothing and recurs with the same input and output, as a poll does, or if it only answers one of many requests.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::Value;

use super::changes::ChangeKind;
use super::event::Event;
use super::replay::Trace;
use super::scalars::{Scalars, add_scalars};
use super::stall::Stall;
use super::stuck_state::StatePart;

/// The entries of a map are unusual if at most this many share their history.
const MAX_ALIKE: usize = 2;
/// An event that changes nothing is idle if it occurs at least this often.
const MIN_IDLE_REPEATS: usize = 3;
/// This many of the last writers of an unusual entry are shown, which is mostly its whole life.
const MAX_ENTRY_WRITERS: usize = 10;
/// The same for a field. It serves all requests in turn, so its older values are about other requests.
const MAX_FIELD_WRITERS: usize = 3;
/// The values of this many of the most repeated idle messages are followed.
const MAX_REPEATED_MESSAGES: usize = 3;
/// A value in more changes is a small number that stands for many things, and has no history of its own.
const MAX_CHANGES_WITH_VALUE: usize = 16;
/// The messages of a last writer are followed this far: to the request's arrival, and to that of the reply.
const MAX_HOPS: usize = 2;
/// In an abridged trace, the [cost](super::abridge) of an event for which nothing speaks.
const PLAIN_COST: u32 = 8;
/// What an event costs more if it only belongs to the service that goes on after the faults.
const SERVICE_PENALTY: u32 = 4;

pub(super) struct WayIn<'a> {
    trace: &'a Trace,
    stall: &'a Stall,
    parts: &'a [StatePart],
    /// The fields, and the entries whose history is unusual.
    unusual_parts: Vec<&'a StatePart>,
    idle: BTreeSet<u64>,
}

impl<'a> WayIn<'a> {
    pub(super) fn new(trace: &'a Trace, stall: &'a Stall, parts: &'a [StatePart]) -> Self {
        let mut unusual_parts = vec![];
        for siblings in parts.chunk_by(|one, next| one.piece.is_sibling_of(&next.piece)) {
            unusual_parts.extend(unusual_siblings(trace, siblings));
        }
        Self { trace, stall, parts, unusual_parts, idle: idle_events(trace) }
    }

    pub(super) fn is_idle(&self, event: &Event) -> bool {
        self.idle.contains(&event.number)
    }

    /// The event that last changed each unusual part.
    pub(super) fn last_writers(&self) -> Vec<u64> {
        let last_writer =
            |part: &&StatePart| part.telling_writers(self.stall.stuck_after).last().copied();
        self.unusual_parts.iter().filter_map(last_writer).collect()
    }

    /// At most `max` events that explain the stuck state. `candidates` are the events before it that are not idle.
    pub(super) fn select(
        &self,
        candidates: &[&Event],
        is_shrunk: bool,
        max: usize,
    ) -> BTreeSet<u64> {
        let most_telling_first = [
            self.histories_of_stuck_values(),
            self.last_writers(),
            self.stall.lapsed_timers.keys().copied().collect(),
            self.rare_events(candidates),
            self.entries_of_ignored_messages(),
            self.histories(),
            self.fates_of_last_messages(),
            if is_shrunk { self.during_faults(candidates) } else { vec![] },
            first_of_each_pattern(candidates),
        ];
        let mut selected = BTreeSet::new();
        for mut events in most_telling_first {
            // The faults have set off the mistake, so where room is short the events next to their end stay.
            events.sort_by_key(|number| number.abs_diff(self.stall.last_fault));
            for number in events {
                if selected.len() < max {
                    selected.insert(number);
                }
            }
        }
        selected
    }

    /// What each of the `candidates` costs in an [abridged](super::abridge) trace. `unanswered` is the way of the requests that wait.
    pub(super) fn costs(
        &self,
        candidates: &[&Event],
        unanswered: &BTreeSet<u64>,
    ) -> BTreeMap<u64, u32> {
        let settled = || self.unusual_parts.iter().filter(|part| !part.is_changing);
        let settling: BTreeSet<u64> = settled().flat_map(|part| &part.writers).copied().collect();
        let events_by_cost = [
            (1, settled().filter_map(|part| part.writers.last()).copied().collect()),
            (2, self.histories_of_stuck_values()),
            (2, self.rare_events(candidates)),
            (3, self.entries_of_ignored_messages()),
            (3, settling.iter().copied().collect()),
            (4, unanswered.iter().copied().collect()),
            (4, self.fates_of_last_messages()),
            (5, self.during_faults(candidates)),
        ];
        let mut costs = BTreeMap::new();
        for event in candidates {
            let reason = events_by_cost.iter().find(|(_, events)| events.contains(&event.number));
            let mut cost = reason.map_or(PLAIN_COST, |(cost, _)| *cost);
            // What only changes parts that go on changing has not made the stuck state.
            let is_service = event.number > self.stall.last_fault
                && !event.changes.is_empty()
                && !settling.contains(&event.number);
            if is_service || self.stall.served.contains(&event.number) {
                cost += SERVICE_PENALTY;
            }
            costs.insert(event.number, cost);
        }
        for (number, cost) in self.costs_of_round() {
            costs.entry(number).and_modify(|other| *other = cost.min(*other));
        }
        costs
    }

    /// The cost of the first event of each kind in the round that repeats. A message that is ignored again and again says most.
    /// A timer says least, since its messages show that it has fired.
    fn costs_of_round(&self) -> Vec<(u64, u32)> {
        let mut seen = BTreeSet::new();
        let mut costs = vec![];
        for event in self.trace.events_of(&self.stall.round) {
            let is_message = event.peer().is_some();
            if seen.insert((event.kind, is_message, event.is_routine())) {
                let cost = match (is_message, event.is_routine()) {
                    (true, true) => 0,
                    (true, false) => 3,
                    (false, _) => 4,
                };
                costs.push((event.number, cost));
            }
        }
        costs
    }

    /// The rare events, each with the event that sent its message. A cancellation that finds nothing to cancel is such an event.
    fn rare_events(&self, candidates: &[&Event]) -> Vec<u64> {
        let mut events = vec![];
        for event in
            candidates.iter().filter(|event| self.trace.is_rare(event) && !event.is_fault())
        {
            events.push(event.number);
            events.extend(event.sender.filter(|sender| !self.idle.contains(sender)));
        }
        events
    }

    /// The last writers of the unusual parts. The last one alone may only be a consequence of the mistake.
    fn histories(&self) -> Vec<u64> {
        let mut events = vec![];
        for part in &self.unusual_parts {
            let is_entry = part.piece.entry.is_some();
            let max = if is_entry { MAX_ENTRY_WRITERS } else { MAX_FIELD_WRITERS };
            events.extend(part.telling_writers(self.stall.stuck_after).iter().rev().take(max));
        }
        events
    }

    /// All changes with the values on which the run hangs: the head of each queue, and the data of the most repeated idle messages.
    ///
    /// Task 1 is served, and then a late request puts it into the queue again, where it blocks all others. That request has a common
    /// pattern, and many writers of the queue follow it. Only its value tells it apart.
    fn histories_of_stuck_values(&self) -> Vec<u64> {
        let mut values: Vec<Scalars> =
            self.parts.iter().filter_map(|part| self.head_of_queue(part)).collect();
        values.extend(self.most_repeated_data());
        let mut events = vec![];
        for value in values.iter().filter(|value| !value.is_empty()) {
            // The messages that an event sends do not count: each later request may repeat `Granted(1)`.
            let changes_value = |event: &&Event| {
                value.iter().all(|scalar| {
                    event.changes.iter().any(|change| change.scalars.contains(scalar))
                })
            };
            let with_value: Vec<&Event> = self.trace.events.iter().filter(changes_value).collect();
            if with_value.len() <= MAX_CHANGES_WITH_VALUE {
                events.extend(with_value.iter().map(|event| event.number));
                events.extend(self.first_ignored_messages_with(value));
            }
        }
        events
    }

    /// The first message of each pattern that has the value and changes nothing, such as a `Release(1)` that releases nothing.
    fn first_ignored_messages_with(&self, value: &Scalars) -> Vec<u64> {
        let mut first_of_pattern = BTreeMap::new();
        for event in &self.trace.events {
            let is_ignored = event.peer().is_some() && event.is_handled && event.is_routine();
            if is_ignored && value.is_subset(&event.scalars) {
                first_of_pattern.entry(event.pattern).or_insert(event.number);
            }
        }
        first_of_pattern.into_values().collect()
    }

    /// The scalars of the first item of a list from which items have been removed. A list that only grows is a log, and holds up nothing.
    fn head_of_queue(&self, part: &StatePart) -> Option<Scalars> {
        let Value::List(items) = &part.piece.value else { return None };
        let mut changes = part.writers.iter().flat_map(|writer| &self.trace.event(*writer).changes);
        if !changes.any(|change| {
            change.kind == ChangeKind::Removal && part.piece.is_changed_at(&change.path)
        }) {
            return None;
        }
        let mut head = Scalars::new();
        add_scalars(items.first()?, &mut head);
        Some(head)
    }

    /// The scalars that arrive most often in idle messages. A poll without data does not count.
    fn most_repeated_data(&self) -> Vec<Scalars> {
        let mut counts: BTreeMap<&Scalars, usize> = BTreeMap::new();
        for event in self.trace.events_of(&self.idle) {
            if event.peer().is_some() && !event.scalars.is_empty() {
                *counts.entry(&event.scalars).or_default() += 1;
            }
        }
        let mut by_count = Vec::from_iter(counts);
        by_count.sort_by_key(|(_, count)| Reverse(*count));
        by_count.into_iter().take(MAX_REPEATED_MESSAGES).map(|(data, _)| data.clone()).collect()
    }

    /// The writers of the entries whose keys stand in a message that changes nothing while the run is stuck.
    ///
    /// If `Granted(12)` is ignored for ever, then the history of `tasks[12]` says why.
    fn entries_of_ignored_messages(&self) -> Vec<u64> {
        let mut ignored: Vec<&Event> =
            self.stall.round.iter().map(|number| self.trace.event(*number)).collect();
        ignored.retain(|event| event.peer().is_some() && event.is_routine());
        let mut events = vec![];
        for part in self.parts {
            let Some(entry) = &part.piece.entry else { continue };
            let mut key = Scalars::new();
            add_scalars(&entry.key, &mut key);
            if !key.is_empty() && ignored.iter().any(|event| key.is_subset(&event.scalars)) {
                events.extend(
                    part.telling_writers(self.stall.stuck_after)
                        .iter()
                        .rev()
                        .take(MAX_ENTRY_WRITERS),
                );
            }
        }
        events
    }

    /// What became of the messages of the last writers. A node that waits for good has often asked once, and was ignored.
    fn fates_of_last_messages(&self) -> Vec<u64> {
        let mut events = vec![];
        let mut senders = self.last_writers();
        for _ in 0..MAX_HOPS {
            let arrivals = senders.iter().flat_map(|sender| self.trace.event(*sender).arrivals());
            senders = arrivals.collect();
            events.extend(&senders);
        }
        events
    }

    /// The events before the faults end. Shrinking has removed those that the stall does not need.
    fn during_faults(&self, candidates: &[&Event]) -> Vec<u64> {
        let numbers = candidates.iter().map(|event| event.number);
        numbers.filter(|number| *number <= self.stall.last_fault).collect()
    }
}

/// One example of each routine change, against which a reader can see what is unusual.
fn first_of_each_pattern(candidates: &[&Event]) -> Vec<u64> {
    let mut seen = BTreeSet::new();
    let mut events = vec![];
    for event in candidates {
        if !event.is_routine() && seen.insert(event.pattern) {
            events.push(event.number);
        }
    }
    events
}

/// The entries of one map whose writers have other patterns than those of most entries. A field has no siblings, so it is unusual.
///
/// If many entries share a history, all of them may be stuck alike, so the first of them stands for the others.
fn unusual_siblings<'a>(trace: &Trace, siblings: &'a [StatePart]) -> Vec<&'a StatePart> {
    let mut by_history: BTreeMap<Vec<usize>, Vec<&StatePart>> = BTreeMap::new();
    for part in siblings {
        let patterns = part.writers.iter().map(|writer| trace.event(*writer).pattern);
        by_history.entry(patterns.collect()).or_default().push(part);
    }
    let mut unusual = vec![];
    for alike in by_history.into_values() {
        if alike.len() <= MAX_ALIKE {
            unusual.extend(alike);
        } else {
            unusual.extend(alike.into_iter().min_by_key(|part| part.writers.first()));
        }
    }
    unusual
}

fn idle_events(trace: &Trace) -> BTreeSet<u64> {
    let mut repeats: BTreeMap<_, Vec<u64>> = BTreeMap::new();
    for event in trace.events.iter().filter(|event| !event.is_fault()) {
        // Each request has a new number, so those that only get an answer are compared by their patterns alone.
        let exchange = if event.is_routine() {
            Some(&event.exchange)
        } else if only_answers_request(event) {
            None
        } else {
            continue;
        };
        repeats
            .entry((event.node, event.peer(), exchange, event.pattern))
            .or_default()
            .push(event.number);
    }
    repeats.into_values().filter(|events| events.len() >= MIN_IDLE_REPEATS).flatten().collect()
}

/// Whether a node answers a request at once, and does nothing else. A read is such an event, and so is a job that is submitted again.
fn only_answers_request(event: &Event) -> bool {
    let changes_node = !event.changes.is_empty()
        || !event.writes.is_empty()
        || event.has_new_role
        || event.epochs.is_some();
    event.request().is_some() && !event.answers.is_empty() && event.sent.is_empty() && !changes_node
}

//! Follows the value of a cited request through the messages, files and printed lines of [traced](super::traced) programs.
//!
//! A *carrier* is an event that has the value, and the carriers together are its *way*.
//! A queue may know the request `add 17` only by an id. That id is among the long words that first occur together with the value:
//!
//! ```text
//! #40  db writes `HSET job:9f3ab2c1 record(17)`     has 17, and is the first with 9f3ab2c1
//! #44  db sends `9f3ab2c1` to the worker            follows from the id
//! ```

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::OperationId;
use orrery_sim::text::beginning;

use super::event::Event;
use super::replay::Trace;

/// A shorter word is no id.
const MIN_ID_LENGTH: usize = 8;
/// The most characters that are quoted of a word.
const MAX_QUOTED: usize = 24;
/// A word in more events names something that many requests share, such as a connection.
const MAX_CARRIERS: usize = 60;
/// A way of at most this many events is shown whole, since any of them can be the one too many.
const MAX_WHOLE_WAY: usize = 16;
/// A longer way keeps this many events on each side of a fault, for the first `MAX_FAULTS` faults that it meets.
const NEXT_TO_FAULT: usize = 2;
const MAX_FAULTS: usize = 4;
/// It also keeps so many of its first and of its last events.
const FIRST_CARRIERS: usize = 2;
const LAST_CARRIERS: usize = 4;
/// The values of so many requests are followed.
const MAX_REQUESTS: usize = 3;

/// The way of one request's value.
pub(super) struct Way {
    pub operation: OperationId,
    /// The words that are followed: the values, and then their ids.
    pub words: Vec<String>,
    /// The events that receive, write or print one of these, each with that word.
    pub carriers: BTreeMap<u64, String>,
}

impl Way {
    pub(super) fn all(trace: &Trace, cited: &[&Event]) -> Vec<Self> {
        cited.iter().filter_map(|event| Self::of(trace, event)).take(MAX_REQUESTS).collect()
    }

    /// The way of the value that the event `request` brings. `None` if no event has that value or an id of it.
    fn of(trace: &Trace, request: &Event) -> Option<Self> {
        let operation = request.request()?;
        let mut way = Self { operation, words: vec![], carriers: BTreeMap::new() };
        for word in words_to_follow(trace, request, operation) {
            let mut carriers = Vec::from_iter(trace.since(request.number));
            carriers.retain(|event| event.contents.contains(&word));
            let adds_carriers =
                carriers.iter().any(|event| !way.carriers.contains_key(&event.number));
            if adds_carriers && identifies(request, &word, &carriers) {
                for event in carriers {
                    way.carriers.entry(event.number).or_insert_with(|| word.clone());
                }
                way.words.push(word);
            }
        }
        if way.carriers.is_empty() { None } else { Some(way) }
    }

    /// The number of the last carrier.
    pub(super) fn last(&self) -> u64 {
        self.carriers.keys().next_back().copied().unwrap_or(0)
    }

    /// The events that a trace shows of this way, with the faults that they lie next to.
    pub(super) fn shown(&self, trace: &Trace) -> Vec<u64> {
        let carriers: Vec<u64> = self.carriers.keys().copied().collect();
        if carriers.len() <= MAX_WHOLE_WAY {
            return carriers;
        }
        let mut shown =
            [&carriers[..FIRST_CARRIERS], &carriers[carriers.len() - LAST_CARRIERS..]].concat();
        for fault in self.faults_on_the_way(trace).into_iter().take(MAX_FAULTS) {
            let earlier = self.carriers.range(..fault).rev().take(NEXT_TO_FAULT);
            let later = self.carriers.range(fault..).take(NEXT_TO_FAULT);
            shown.extend(earlier.chain(later).map(|(number, _)| *number));
            shown.push(fault);
        }
        shown
    }

    /// The faults of the network, and of the nodes that the value has reached, between the first event of the way and its last.
    fn faults_on_the_way(&self, trace: &Trace) -> Vec<u64> {
        let mut reached = BTreeSet::new();
        let mut faults = vec![];
        for event in &trace.events[..self.last() as usize] {
            if self.carriers.contains_key(&event.number) {
                reached.extend(event.node.into_iter().chain(event.peer()));
            }
            let is_near = event.node.map_or(!reached.is_empty(), |node| reached.contains(&node));
            if event.is_fault() && is_near {
                faults.push(event.number);
            }
        }
        faults
    }
}

/// The values of a request that no earlier event has, and then the ids that the programs make for it before they answer.
fn words_to_follow(trace: &Trace, request: &Event, operation: OperationId) -> Vec<String> {
    let earlier = trace.before(request.number);
    let since = trace.since(request.number);
    let answer = since.iter().position(|event| event.answers.contains(&operation));
    let until_answer = &since[..answer.map_or(since.len(), |index| index + 1)];
    let is_new = |word: &String| earlier.iter().all(|event| !event.contents.contains(word));
    let new_ids = |event: &Event| -> Vec<String> {
        event.contents.iter().filter(|word| is_id(word) && is_new(word)).cloned().collect()
    };

    // The key of `put a1 17` is in earlier requests too, and says nothing about this one.
    let mut values = request.arguments.clone();
    values.retain(|value| earlier.iter().all(|event| !event.arguments.contains(value)));
    let first_carrier = until_answer.iter().find(|event| !event.contents.is_disjoint(&values));
    let mut ids = first_carrier.map(new_ids).unwrap_or_default();
    if ids.is_empty() {
        // The value may be encoded, so the request's own work names the ids.
        let work = until_answer.iter().filter(|event| follows_from(trace, event, request));
        ids = work.map(new_ids).find(|ids| !ids.is_empty()).unwrap_or_default();
    }
    // A value that no event has before the answer is encoded, and occurs later only by chance.
    let is_plain = |value: &String| until_answer.iter().any(|event| event.contents.contains(value));
    values.into_iter().filter(|value| is_new(value) && is_plain(value)).chain(ids).collect()
}

/// Whether a word stands for `request` in the `carriers`, which are the events that have it.
fn identifies(request: &Event, word: &str, carriers: &[&Event]) -> bool {
    let is_everywhere = carriers.len() > MAX_CARRIERS;
    if request.arguments.contains(word) {
        // One digit that is in very many events stands there for other things too.
        return word.len() > 1 || !is_everywhere;
    }
    // An id that other requests also bring belongs to their client.
    let is_other_request = |event: &&Event| {
        !event.arguments.is_empty()
            && event.request().is_some()
            && event.request() != request.request()
    };
    // An id in one event leads nowhere.
    carriers.len() > 1 && !is_everywhere && !carriers.iter().any(is_other_request)
}

/// Whether `event` is the `request`, or has it among its causes.
fn follows_from(trace: &Trace, event: &Event, request: &Event) -> bool {
    let causes = std::iter::successors(Some(event.number), |number| trace.event(*number).cause);
    causes.take_while(|number| *number >= request.number).any(|number| number == request.number)
}

pub(super) fn shortened(word: &str) -> String {
    beginning(word, MAX_QUOTED, "..")
}

fn is_id(word: &str) -> bool {
    word.len() >= MIN_ID_LENGTH && word.contains(char::is_alphabetic)
}

//! Follows the value of a cited request through the messages, files and printed lines of [traced](super::traced) programs.
//!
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
const ID_LENGTH: usize = 8;
/// The most characters that are quoted of a word.
const QUOTED: usize = 24;
/// A word in more events names something that many requests share, such as a connection.
const MOST_CARRIERS: usize = 60;
/// A way of at most this many events is shown whole, since any of them can be the one too many.
const MAX_WHOLE_WAY: usize = 16;
/// A longer way keeps this many events on each side of a fault, for the first `MAX_FAULTS` faults that it meets.
const NEXT_TO_FAULT: usize = 2;
const MAX_FAULTS: usize = 4;
/// It also keeps so many of its first and of its last events.
const FIRST: usize = 2;
const LAST: usize = 4;
/// The values of so many requests are followed.
const REQUESTS: usize = 3;

/// The way of one request's value.
pub(super) struct Way {
    pub operation: OperationId,
    /// The value comes before the ids.
    pub words: Vec<String>,
    /// The events that receive, write or print one of these, each with that word.
    pub carriers: BTreeMap<u64, String>,
}

impl Way {
    pub(super) fn all(trace: &Trace, cited: &[&Event]) -> Vec<Self> {
        cited.iter().filter_map(|event| Self::of(trace, event)).take(REQUESTS).collect()
    }

    fn of<'a>(trace: &'a Trace, request: &Event) -> Option<Self> {
        let operation = request.request()?;
        let earlier = &trace.events[..request.number as usize - 1];
        let since = &trace.events[request.number as usize - 1..];
        let is_new = |word: &String| earlier.iter().all(|event| !event.contents.contains(word));
        let mut values = request.arguments.clone();
        values.retain(|value| earlier.iter().all(|event| !event.arguments.contains(value)));

        let end = since.iter().position(|event| event.answers.contains(&operation));
        let until_answer = &since[..end.map_or(since.len(), |end| end + 1)];
        let new_ids = |event: &'a Event| -> Vec<&'a String> {
            event.contents.iter().filter(|word| is_id(word) && is_new(word)).collect()
        };
        let first = until_answer.iter().find(|event| !event.contents.is_disjoint(&values));
        let mut ids = first.map(new_ids).unwrap_or_default();
        if ids.is_empty() {
            // The value may be encoded, so the request's own work names the ids.
            let work = until_answer.iter().filter(|event| follows_from(trace, event, request));
            ids = work.map(new_ids).find(|ids| !ids.is_empty()).unwrap_or_default();
        }
        // An encoded value occurs later only by chance.
        let is_plain = |value: &String| until_answer.iter().any(|it| it.contents.contains(value));
        let values = values.iter().filter(|value| is_new(value) && is_plain(value));

        let mut way = Self { operation, words: vec![], carriers: BTreeMap::new() };
        for word in values.chain(ids) {
            let events: BTreeSet<_> = since
                .iter()
                .filter(|event| event.contents.contains(word))
                .map(|event| event.number)
                .collect();
            let is_news = events.iter().any(|event| !way.carriers.contains_key(event));
            // One digit that is in very many events stands there for other things too.
            let is_ambiguous = word.len() == 1 && events.len() > MOST_CARRIERS;
            let is_value = request.arguments.contains(word) && !is_ambiguous;
            // A word that other requests also bring belongs to their client.
            let is_shared = events.iter().map(|number| trace.event(*number)).any(|event| {
                !event.arguments.is_empty() && event.request().is_some_and(|it| it != operation)
            });
            let is_own_id = !is_shared && (2..=MOST_CARRIERS).contains(&events.len());
            if is_news && (is_value || is_own_id) {
                way.words.push(word.clone());
                for event in events {
                    way.carriers.entry(event).or_insert_with(|| word.clone());
                }
            }
        }
        if way.carriers.is_empty() { None } else { Some(way) }
    }

    pub(super) fn last(&self) -> u64 {
        self.carriers.keys().next_back().copied().unwrap_or(0)
    }

    /// The events that a trace shows of this way, with the faults that they lie next to.
    pub(super) fn shown(&self, trace: &Trace) -> Vec<u64> {
        let carriers: Vec<u64> = self.carriers.keys().copied().collect();
        if carriers.len() <= MAX_WHOLE_WAY {
            return carriers;
        }
        let mut shown = [&carriers[..FIRST], &carriers[carriers.len() - LAST..]].concat();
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

/// Whether `event` is the `request`, or has it among its causes.
fn follows_from(trace: &Trace, event: &Event, request: &Event) -> bool {
    let causes = std::iter::successors(Some(event.number), |number| trace.event(*number).cause);
    causes.take_while(|number| *number >= request.number).any(|number| number == request.number)
}

pub(super) fn shortened(word: &str) -> String {
    beginning(word, QUOTED, "..")
}

fn is_id(word: &str) -> bool {
    word.len() >= ID_LENGTH && word.contains(char::is_alphabetic)
}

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

use super::event::Event;
use super::trace::Trace;

/// A shorter word is no id.
const ID_LENGTH: usize = 8;
/// A word in more events names something that many requests share, such as a connection.
const MOST_CARRIERS: usize = 60;
/// So many of the first and of the last events with a value are shown.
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

    fn of(trace: &Trace, request: &Event) -> Option<Self> {
        let operation = request.request()?;
        let earlier = &trace.events[..request.number as usize - 1];
        let since = &trace.events[request.number as usize - 1..];
        let is_new = |word: &String| earlier.iter().all(|event| !event.contents.contains(word));
        let mut values = request.arguments.clone();
        values.retain(|value| earlier.iter().all(|event| !event.arguments.contains(value)));

        let end = since.iter().position(|event| event.answers.contains(&operation));
        let first = since[..end.map_or(since.len(), |end| end + 1)]
            .iter()
            .find(|event| !event.contents.is_disjoint(&values));
        let mut ids: Vec<_> = first.into_iter().flat_map(|event| &event.contents).collect();
        ids.retain(|word| is_id(word) && is_new(word));
        // One digit stands in any message.
        let values = values.iter().filter(|value| value.len() > 1 && is_new(value));

        let mut way = Self { operation, words: vec![], carriers: BTreeMap::new() };
        for word in values.chain(ids) {
            let events: BTreeSet<_> = since
                .iter()
                .filter(|event| event.contents.contains(word))
                .map(|event| event.number)
                .collect();
            let is_news = events.iter().any(|event| !way.carriers.contains_key(event));
            let is_value = request.arguments.contains(word);
            if is_news && (is_value || (2..=MOST_CARRIERS).contains(&events.len())) {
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

    pub(super) fn shown(&self) -> impl Iterator<Item = u64> {
        self.carriers.keys().take(FIRST).chain(self.carriers.keys().rev().take(LAST)).copied()
    }
}

fn is_id(word: &str) -> bool {
    word.len() >= ID_LENGTH && word.contains(char::is_alphabetic)
}

//! The words for what happens in a run. Every view takes them from here. A recording has its own text, so these are free to change.

pub(crate) mod faults;
mod messages;

pub use faults::{clock_rate, describe_network};
pub(crate) use messages::short_fate;
pub use messages::{arrival, fate};
pub use orrery_sim::internal::{counted, grouped, listed, seconds, span};
pub(crate) use orrery_sim::internal::{inflected, listed_clients, rough};
pub(crate) use orrery_sim::text::joined;

/// Two times in seconds as one text: `2.21-4.98s`, or `2.21s` if they are equal.
pub fn from_until([from, until]: [String; 2]) -> String {
    if from == until { from } else { format!("{}-{until}", from.trim_end_matches('s')) }
}

/// The text as the beginning of a sentence. A name such as `n1` keeps its letters.
pub(crate) fn capitalised(text: &str) -> String {
    let is_name = text.split(' ').next().is_some_and(|word| word.contains(char::is_numeric));
    let mut letters = text.chars();
    match letters.next() {
        Some(first) if !is_name => first.to_uppercase().chain(letters).collect(),
        _ => text.into(),
    }
}

/// The statement that a swarm cannot outlast a timeout.
pub fn long_timeout(long: &orrery_run::faults::adaptive::LongTimeout) -> String {
    let timeout = rough(long.timeout);
    let fact = if long.is_timer {
        format!("a node sets a timer of {timeout}")
    } else {
        format!("a node acts after {timeout} without messages")
    };
    format!("{fact}, but a pause or partition lasts at most {}", rough(long.outage))
}

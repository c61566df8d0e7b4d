//! The words for what happens in a run. Every view takes them from here. A recording has its own text, so these are free to change.

mod faults;
mod messages;

use orrery_sim::text::{in_seconds, plural, quotient};
use orrery_sim::{ClientId, Duration, NodeId, SimTime};

pub use faults::clock_rate;
pub use messages::{arrival, fate, short_fate};
pub(crate) use orrery_sim::text::joined;

/// The most names and ranges in a list of nodes.
const NAMED: usize = 6;
/// The fewest neighbours that are written as a range.
const SHORTEST_RANGE: usize = 4;

/// A time, cut after the hundredths: `2.35s`.
pub fn seconds(time: SimTime) -> String {
    in_seconds(time.as_nanos(), 2) + "s"
}

/// Two times in seconds as one text: `2.21-4.98s`, or `2.21s` if they are equal.
pub fn from_until([from, until]: [String; 2]) -> String {
    if from == until { from } else { format!("{}-{until}", from.trim_end_matches('s')) }
}

/// A number with commas: `12,345`.
pub fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (place, digit) in digits.chars().enumerate() {
        if place > 0 && (digits.len() - place).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// `1 run`, `2,000 runs`. An irregular noun has both forms: `[entry|entries]`.
pub fn counted(count: u64, noun: &str) -> String {
    if noun.contains('[') {
        return format!("{} {}", grouped(count), inflected(noun, count as usize));
    }
    plural(grouped(count), noun)
}

/// Replaces each `[is|are]` by the form for `count`.
pub(crate) fn inflected(template: &str, count: usize) -> String {
    let mut text = String::new();
    let mut rest = template;
    while let Some((before, after)) = rest.split_once('[')
        && let Some((forms, tail)) = after.split_once(']')
        && let Some((one, many)) = forms.split_once('|')
    {
        text.extend([before, if count == 1 { one } else { many }]);
        rest = tail;
    }
    text + rest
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

/// `n1, n2 and n3`, `n1..n4 and n7`, or `12 nodes`.
pub fn listed(nodes: &[NodeId]) -> String {
    listed_ids(nodes.iter().map(|node| node.0).collect(), 'n', "node")
}

/// The same for clients.
pub(crate) fn listed_clients(clients: &[ClientId]) -> String {
    listed_ids(clients.iter().map(|client| client.0).collect(), 'c', "client")
}

fn listed_ids(mut ids: Vec<u32>, letter: char, noun: &str) -> String {
    ids.sort_unstable();
    ids.dedup();
    let mut parts = vec![];
    for run in ids.chunk_by(|id, next| id + 1 == *next) {
        match run {
            [first, .., last] if run.len() >= SHORTEST_RANGE => {
                parts.push(format!("{letter}{first}..{letter}{last}"));
            }
            _ => parts.extend(run.iter().map(|id| format!("{letter}{id}"))),
        }
    }
    match parts.len() {
        0 => format!("no {noun}"),
        1..=NAMED => joined(&parts, "and"),
        _ => counted(ids.len() as u64, noun),
    }
}

/// The shortest and the longest of these durations, rounded: `22 ms`, `150 to 296 ms`, `0.80 to 1.25 s`.
pub fn span(durations: impl IntoIterator<Item = Duration>) -> Option<String> {
    let mut nanos = durations.into_iter().map(Duration::as_nanos);
    let first = nanos.next()?;
    let (low, high) = nanos.fold((first, first), |(low, high), it| (low.min(it), high.max(it)));
    let millis = |nanos: u64| nanos.saturating_add(500_000) / 1_000_000;
    let is_short = millis(high) < 1_000;
    let number = |nanos: u64| match millis(nanos) {
        0 if is_short && nanos > 0 => String::from("under 1"),
        millis if is_short => millis.to_string(),
        _ => in_seconds(nanos.saturating_add(5_000_000), 2),
    };
    let unit = if is_short { "ms" } else { "s" };
    if number(low) == number(high) {
        Some(format!("{} {unit}", number(high)))
    } else {
        Some(format!("{} to {} {unit}", number(low), number(high)))
    }
}

/// A duration with three digits: `480 ms`, `14.7 s`, `3.5 min`, `12 h`.
pub(crate) fn rough(duration: Duration) -> String {
    const MILLISECOND: u128 = 1_000_000;
    const SECOND: u128 = 1_000 * MILLISECOND;
    let nanos = u128::from(duration.as_nanos());
    let (unit, name) = match nanos / SECOND {
        0 => (MILLISECOND, "ms"),
        1..180 => (SECOND, "s"),
        180..10_800 => (60 * SECOND, "min"),
        _ => (3_600 * SECOND, "h"),
    };
    let decimals = 2_u32.saturating_sub((nanos / unit).checked_ilog10().unwrap_or(0));
    let scale = 10_u128.pow(decimals);
    let rounded = (nanos * scale + unit / 2) / unit;
    format!("{} {name}", quotient(rounded as u64, scale as u64))
}

/// Such as "slowest recovery 4.2 s (`connected`)".
pub(crate) fn recovery(recovery: &crate::run::verdict::properties::Recovery) -> String {
    format!("slowest recovery {} (`{}`)", rough(recovery.time), recovery.goal)
}

/// The statement that a swarm cannot outlast a timeout.
pub fn long_timeout(long: &crate::run::faults::adaptive::LongTimeout) -> String {
    let timeout = rough(long.timeout);
    let fact = if long.is_timer {
        format!("a node sets a timer of {timeout}")
    } else {
        format!("a node acts after {timeout} without messages")
    };
    format!("{fact}, but a pause or partition lasts at most {}", rough(long.outage))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neighbours_become_ranges_and_scattered_nodes_a_count() {
        let list = |ids: &[u32]| listed(&ids.iter().copied().map(NodeId).collect::<Vec<_>>());
        assert_eq!(list(&[3, 1, 2, 1]), "n1, n2 and n3");
        assert_eq!(list(&[1, 2, 3, 4, 7]), "n1..n4 and n7");
        assert_eq!(list(&[1, 3, 5, 7, 9, 11, 13]), "7 nodes");
        assert_eq!(list(&[]), "no node");
    }

    #[test]
    fn a_rough_duration_has_three_digits_and_a_unit_that_suits_them() {
        let texts = [0, 100, 1_250, 14_749, 120_000, 210_000, 43_200_000]
            .map(Duration::from_millis)
            .map(rough);
        assert_eq!(texts, ["0 ms", "100 ms", "1.25 s", "14.7 s", "120 s", "3.5 min", "12 h"]);
    }

    #[test]
    fn a_span_keeps_both_ends_if_they_differ() {
        let of = |micros: &[u64]| span(micros.iter().copied().map(Duration::from_micros)).unwrap();
        assert_eq!(of(&[800_400, 801_600]), "800 to 802 ms");
        assert_eq!(of(&[21_600, 22_400]), "22 ms");
        assert_eq!(of(&[300]), "under 1 ms");
        assert_eq!(of(&[999_700, 80_000]), "0.08 to 1.00 s");
    }
}

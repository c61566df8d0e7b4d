//! Times, counts and lists of nodes as the sentences of a report write them. No digest or stored file contains these texts.

use crate::support::id::{ClientId, NodeId};
use crate::support::text::{in_seconds, joined, plural, quotient};
use crate::time::{Duration, SimTime};

/// The most names and ranges in a list of nodes.
const MAX_NAMED: usize = 6;
/// The fewest neighbours that are written as a range.
const SHORTEST_RANGE: usize = 4;

/// A time, cut after the hundredths: `2.35s`.
pub fn seconds(time: SimTime) -> String {
    in_seconds(time.as_nanos(), 2) + "s"
}

/// A number with commas: `12,345`.
pub fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// The quotient `value / scale` with three digits, or with all digits before the point: `0.0541`, `1.74`, `8`, `12,346`.
pub fn number(value: i128, scale: u64) -> String {
    const MAX_DECIMALS: u32 = 9;
    let scale = u128::from(scale.max(1));
    let magnitude = value.unsigned_abs();
    let mut decimals = 0;
    while decimals < MAX_DECIMALS && magnitude * 10_u128.pow(decimals) / scale < 100 {
        decimals += 1;
    }
    let unit = 10_u64.pow(decimals);
    let rounded = (magnitude * u128::from(unit) + scale / 2) / scale;
    let rounded = u64::try_from(rounded).unwrap_or(u64::MAX);
    let sign = if value < 0 && rounded > 0 { "-" } else { "" };
    let digits = if decimals == 0 { grouped(rounded) } else { quotient(rounded, unit) };
    format!("{sign}{digits}")
}

/// `1 run`, `2,000 runs`. An irregular noun has both forms: `[entry|entries]`.
pub fn counted(count: u64, noun: &str) -> String {
    if noun.contains('[') {
        return format!("{} {}", grouped(count), inflected(noun, count as usize));
    }
    plural(grouped(count), noun)
}

/// Replaces each `[is|are]` by the form for `count`.
pub fn inflected(template: &str, count: usize) -> String {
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

/// `n1, n2 and n3`, `n1..n4 and n7`, or `12 nodes`.
pub fn listed(nodes: &[NodeId]) -> String {
    listed_ids(nodes.iter().map(|node| node.0).collect(), 'n', "node")
}

/// The nodes, followed by `words` in their number: `n1 [is|are] down`.
pub fn of_nodes(nodes: &[NodeId], words: &str) -> String {
    let are_several = nodes.iter().any(|node| *node != nodes[0]);
    format!("{} {}", listed(nodes), inflected(words, if are_several { 2 } else { 1 }))
}

/// The count, followed by `words` in its number: `3 [read is|reads are] stale`.
pub fn of_count(count: usize, words: &str) -> String {
    format!("{} {}", grouped(count as u64), inflected(words, count))
}

/// The mean `sum / count`, followed by `words` in its number: `1.5 [hop|hops]`.
pub fn of_mean(sum: u64, count: u64, words: &str) -> String {
    let mean = number(sum.into(), count);
    format!("{mean} {}", inflected(words, if mean == "1" { 1 } else { 2 }))
}

/// [`listed`] for clients.
pub fn listed_clients(clients: &[ClientId]) -> String {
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
        1..=MAX_NAMED => joined(&parts, "and"),
        _ => counted(ids.len() as u64, noun),
    }
}

/// The shortest and the longest of these durations, rounded: `22 ms`, `150 to 296 ms`, `0.80 to 1.25 s`.
pub fn span(durations: impl IntoIterator<Item = Duration>) -> Option<String> {
    let mut nanos = durations.into_iter().map(Duration::as_nanos);
    let first = nanos.next()?;
    let (low, high) =
        nanos.fold((first, first), |(low, high), next| (low.min(next), high.max(next)));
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
pub fn rough(duration: Duration) -> String {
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

//! Reads the words of a report: patterns, lists of nodes, numbers, times and durations.

use std::collections::BTreeSet;

/// The numbers of nodes, or of clients.
pub(super) type Nodes = BTreeSet<u32>;

/// The parts of `text` in the holes of `pattern`, if it fits. `[is|are]` is a choice, and `<nodes>` a hole of that type.
pub(super) fn fit<'t>(pattern: &str, text: &'t str) -> Option<Vec<&'t str>> {
    let Some(place) = pattern.find(['[', '<']) else {
        return (pattern == text).then(Vec::new);
    };
    let text = text.strip_prefix(&pattern[..place])?;
    if let Some(choice) = pattern[place..].strip_prefix('[') {
        let (forms, rest) = choice.split_once(']')?;
        return forms.split('|').find_map(|form| fit(rest, text.strip_prefix(form)?));
    }
    let (hole, rest) = pattern[place + 1..].split_once('>')?;
    // A hole takes whole words.
    let ends = text.match_indices([' ', ',', ':', ';', ')', '%', '.']).map(|(end, _)| end);
    for end in ends.chain([text.len()]) {
        if let Some(mut parts) = fit(rest, &text[end..])
            && is_of_type(hole, &text[..end])
        {
            parts.insert(0, &text[..end]);
            return Some(parts);
        }
    }
    None
}

/// The same for a pattern with `N` holes.
pub(super) fn parts<'t, const N: usize>(pattern: &str, text: &'t str) -> Option<[&'t str; N]> {
    fit(pattern, text).map(|parts| parts.try_into().expect(pattern))
}

pub(super) fn fits(pattern: &str, text: &str) -> bool {
    fit(pattern, text).is_some()
}

fn is_of_type(hole: &str, text: &str) -> bool {
    match hole {
        "nodes" => listed(text).is_some() || counted(text).is_some(),
        "n" => text.starts_with(|it: char| it.is_ascii_digit()) && try_number(text).is_some(),
        "time" => text.strip_suffix('s').and_then(hundredths).is_some(),
        "span" => Span::read(text).is_some(),
        "word" => !text.is_empty() && !text.contains(' '),
        "any" => !text.is_empty(),
        _ => panic!("no such hole: {hole}"),
    }
}

fn try_number(text: &str) -> Option<usize> {
    text.replace(',', "").parse().ok()
}

pub(super) fn number(text: &str) -> usize {
    try_number(text).expect(text)
}

/// `2.21` as 221.
pub(super) fn hundredths(text: &str) -> Option<u64> {
    let (whole, fraction) = text.split_once('.')?;
    if fraction.len() != 2 {
        return None;
    }
    Some(whole.parse::<u64>().ok()? * 100 + fraction.parse::<u64>().ok()?)
}

/// `2.21s` as 221.
pub(super) fn time(text: &str) -> u64 {
    hundredths(text.trim_end_matches('s')).expect(text)
}

/// The items of `a, b and c`.
pub(super) fn items(text: &str) -> Vec<&str> {
    text.split(", ").flat_map(|it| it.split(" and ")).collect()
}

/// The nodes of `n1, n3 and n5..n8`.
pub(super) fn listed(text: &str) -> Option<Nodes> {
    let id = |name: &str| name.strip_prefix(['n', 'c'])?.parse::<u32>().ok();
    let mut nodes = Nodes::new();
    if text == "no node" {
        return Some(nodes);
    }
    for item in items(text) {
        let (first, last) = item.split_once("..").unwrap_or((item, item));
        for node in id(first)?..=id(last)? {
            if !nodes.insert(node) {
                return None;
            }
        }
    }
    Some(nodes)
}

/// A long list gives way to its length.
fn counted(text: &str) -> Option<usize> {
    try_number(text.strip_suffix(" nodes").or_else(|| text.strip_suffix(" clients"))?)
}

/// The number of nodes that `text` names.
pub(super) fn size(text: &str) -> usize {
    listed(text).map(|nodes| nodes.len()).or_else(|| counted(text)).expect(text)
}

/// Whether `text` names only some of `nodes`.
pub(super) fn among(text: &str, nodes: &Nodes) -> bool {
    listed(text).map_or_else(|| size(text) <= nodes.len(), |named| named.is_subset(nodes))
}

/// Whether `text` names just `nodes`.
pub(super) fn are(text: &str, nodes: &Nodes) -> bool {
    among(text, nodes) && size(text) == nodes.len()
}

/// `text` without the capital of a sentence's first word.
pub(super) fn uncapitalised(text: &str) -> String {
    text[..1].to_lowercase() + &text[1..]
}

/// `309 to 630 ms`, or `1.03 s`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Span {
    low: u64,
    high: u64,
    /// The nanoseconds of its last digit.
    unit: u64,
}

impl Span {
    fn read(text: &str) -> Option<Self> {
        let (numbers, unit) = text.rsplit_once(' ')?;
        let (low, high) = match numbers.split_once(" to ") {
            Some((low, high)) if low != high => (low, high),
            _ => (numbers, numbers),
        };
        let millis = |text: &str| text.replace("under 1", "0").parse().ok();
        match unit {
            "ms" => Some(Self { low: millis(low)?, high: millis(high)?, unit: 1_000_000 }),
            "s" => Some(Self { low: hundredths(low)?, high: hundredths(high)?, unit: 10_000_000 }),
            _ => None,
        }
    }

    pub(super) fn of(text: &str) -> Self {
        Self::read(text).expect(text)
    }

    const fn rounded(self, nanos: u64) -> u64 {
        (nanos + self.unit / 2) / self.unit
    }

    pub(super) fn contains(self, nanos: u64) -> bool {
        (self.low..=self.high).contains(&self.rounded(nanos))
    }

    /// Whether both of its ends are among these durations.
    pub(super) fn has_ends_in(self, durations: &[u64]) -> bool {
        [self.low, self.high].iter().all(|end| durations.iter().any(|it| self.rounded(*it) == *end))
    }

    /// Whether it goes from the shortest of these durations to the longest.
    pub(super) fn is_of(self, durations: &[u64]) -> bool {
        self.has_ends_in(durations) && durations.iter().all(|it| self.contains(*it))
    }
}

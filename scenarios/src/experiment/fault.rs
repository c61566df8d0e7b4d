//! Reads the short form of a fault: `WHO@WHEN`, as in `leader@2s..5s`. Either part may be missing.

use orrery_sim::Duration;

use crate::error::{Problem, Problems};
use crate::tree::{Tree, Value};

/// The faults that have a short form, in the order in which they are planned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Partition,
    Clock,
    Crash,
    Restart,
    Pause,
    Wipe,
    Loss,
    Latency,
}

impl Kind {
    /// The faults that name nodes.
    pub(crate) const OF_NODES: [Self; 6] =
        [Self::Partition, Self::Clock, Self::Crash, Self::Restart, Self::Pause, Self::Wipe];
    /// The settings of all links. They are faults only with a time, as in `50%@2s..5s`.
    const OF_LINKS: [Self; 2] = [Self::Loss, Self::Latency];

    pub(super) fn all() -> impl Iterator<Item = Self> {
        Self::OF_NODES.into_iter().chain(Self::OF_LINKS)
    }

    /// The fault of links that a key with this value is, if any.
    pub(crate) fn of_links(key: &str, value: &str) -> Option<Self> {
        Self::OF_LINKS.into_iter().find(|kind| kind.word() == key && value.contains('@'))
    }

    /// Its key in files, and its option.
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Partition => "partition",
            Self::Clock => "clock",
            Self::Crash => "crash",
            Self::Restart => "restart",
            Self::Pause => "pause",
            Self::Wipe => "wipe",
            Self::Loss => "loss",
            Self::Latency => "latency",
        }
    }

    pub(crate) const fn example(self) -> &'static str {
        match self {
            Self::Partition => "n1,n2@2s..5s",
            Self::Clock => "n2:+10%@2s",
            Self::Crash | Self::Pause => "n1@2s..4s",
            Self::Restart | Self::Wipe => "n1@4s",
            Self::Loss => "50%@2s..5s",
            Self::Latency => "300ms@2s..5s",
        }
    }

    /// Whether a duration can stand before the `@`.
    const fn takes_duration(self) -> bool {
        matches!(self, Self::Clock | Self::Latency)
    }

    /// How to write faults in a file.
    pub(crate) fn help(kinds: &[Self]) -> String {
        let mut lines = vec![String::from(
            "write faults above the first [table], each as a text or a list of texts:",
        )];
        lines.extend(kinds.iter().map(|kind| format!("{} = \"{}\"", kind.word(), kind.example())));
        lines.join("\n")
    }
}

/// When a fault begins, and when it ends.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct When {
    /// `None` for a moment at which the protocol is at work.
    pub from: Option<Duration>,
    pub until: Option<Duration>,
    /// How long after its crash a node restarts, as in `+1s`.
    pub delay: Option<Duration>,
}

pub(super) struct Fault {
    pub kind: Kind,
    /// The part before the `@`.
    pub who: String,
    pub when: When,
    /// The value in the document, for errors.
    pub tree: Tree,
}

pub(super) fn read_all(document: &Tree, problems: &mut Problems) -> Vec<Fault> {
    let mut faults = vec![];
    for kind in Kind::all() {
        for tree in document.items(kind.word()) {
            let text = match (&tree.value, tree.as_argument()) {
                (Value::Boolean(false), _) => continue,
                (Value::Boolean(true), _) => String::new(),
                (_, Some(text)) => text,
                (_, None) => {
                    let message = format!("a {} is a text here, not {}", kind.word(), tree.kind());
                    problems.push(tree.problem(message).help(Kind::help(&[kind])));
                    continue;
                }
            };
            for part in parts(&text) {
                match parse(kind, part.trim()) {
                    Some((who, when)) => {
                        faults.push(Fault { kind, who: who.into(), when, tree: tree.clone() });
                    }
                    None => problems.push(malformed(kind, part, tree)),
                }
            }
        }
    }
    faults
}

/// The last time that any of the faults names.
pub(super) fn last_time(faults: &[Fault]) -> Duration {
    let times = faults.iter().filter_map(|fault| fault.when.until.or(fault.when.from));
    let last = times.max().unwrap_or(Duration::ZERO);
    let delay = faults.iter().filter_map(|fault| fault.when.delay).max().unwrap_or(Duration::ZERO);
    Duration::from_nanos(last.as_nanos().saturating_add(delay.as_nanos()))
}

/// Splits `n1@2s,n2@3s` into its faults.
fn parts(mut text: &str) -> Vec<&str> {
    let mut parts = vec![];
    while let Some(at) = text.find('@')
        && let Some(comma) = text[at..].find(',')
        && text[at + comma..].contains('@')
    {
        parts.push(&text[..at + comma]);
        text = &text[at + comma + 1..];
    }
    parts.push(text);
    parts
}

fn parse(kind: Kind, text: &str) -> Option<(&str, When)> {
    if let (Kind::Restart, Some((who, delay))) = (kind, text.split_once('+')) {
        let when = When { delay: Some(delay.parse().ok()?), ..When::default() };
        return Some((who.trim_end_matches('@'), when));
    }
    let (who, when) = match (text.split_once('@'), when(text)) {
        (Some((who, time)), _) => (who.trim(), when(time)?),
        // A single duration says how far a clock jumps.
        (None, Some(when)) if kind != Kind::Clock || when.until.is_some() => ("", when),
        (None, _) => (text, When::default()),
    };
    let has_time = words(who).any(|word| times(word, word.contains("..")).is_some());
    (kind.takes_duration() || !has_time).then_some((who, when))
}

/// `2s`, `2s..` or `2s..5s`.
fn when(text: &str) -> Option<When> {
    let (from, until) = text.split_once("..").unwrap_or((text, ""));
    let from: Duration = from.parse().ok()?;
    if until.trim().is_empty() {
        return Some(When { from: Some(from), ..When::default() });
    }
    let until: Duration = until.parse().ok()?;
    (from < until).then_some(When { from: Some(from), until: Some(until), delay: None })
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split([':', '=', ' ', '@']).filter(|word| !word.is_empty())
}

/// The times in a word such as `2s-5s`. Plain numbers count as seconds if it `must_be_time`, or if another part has a unit.
fn times(word: &str, must_be_time: bool) -> Option<Vec<Duration>> {
    let word = word.replace("..", ",");
    let parts = || word.split([',', '-']).filter(|part| !part.is_empty());
    if !must_be_time && parts().all(|part| part.parse::<Duration>().is_err()) {
        return None;
    }
    parts().map(|part| part.parse().or_else(|_| format!("{part}s").parse()).ok()).collect()
}

fn malformed(kind: Kind, text: &str, tree: &Tree) -> Problem {
    let help = format!(
        "write who, then `@` and a time or a span, as in `{}`\nwithout a time, it hits while the protocol is at work",
        kind.example()
    );
    let problem = tree.problem(format!("`{text}` does not say who and when")).help(help);
    let repaired = repaired(kind, text);
    if parse(kind, &repaired).is_some() { problem.fix(text, &repaired) } else { problem }
}

/// The nodes and the times of `text`, in the right form.
fn repaired(kind: Kind, text: &str) -> String {
    let (before, after) = text.split_once('@').unwrap_or((text, ""));
    let mut who = vec![];
    let mut all: Vec<Duration> = vec![];
    for word in words(before) {
        match times(word, word.contains("..")) {
            Some(found) if !kind.takes_duration() => all.extend(found),
            _ if ["at", "from", "to", "until"].contains(&word) => {}
            _ => who.push(word),
        }
    }
    let is_swapped = who.is_empty() && !all.is_empty();
    for word in words(after) {
        match times(word, true) {
            Some(found) => all.extend(found),
            None if is_swapped => who.push(word),
            None => {}
        }
    }
    all.sort_unstable();
    all.dedup();
    let when: Vec<String> = all.iter().map(Duration::to_string).collect();
    let who = who.join(if kind == Kind::Clock { ":" } else { "/" });
    format!("{who}@{}", when.join("..")).trim_matches('@').into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usual_spellings_are_refused_and_repaired() {
        for (written, right) in [
            ("2s-5s", "2s..5s"),
            ("2..5", "2s..5s"),
            ("5s..2s", "2s..5s"),
            ("n1:2s", "n1@2s"),
            ("leader at 2s", "leader@2s"),
            ("leader@3", "leader@3s"),
            ("2s..5s:n1,n2", "n1,n2@2s..5s"),
            ("2s@n1", "n1@2s"),
            ("coordinator@prepare", "coordinator"),
        ] {
            assert_eq!(parse(Kind::Crash, written), None, "{written}");
            assert_eq!(repaired(Kind::Crash, written), right);
            assert!(parse(Kind::Crash, right).is_some(), "{right}");
        }
    }
}

//! Reads the short form of a fault: `WHO@WHEN`, as in `leader@2s..5s` or `n3@precommit..+3s`. Either part may be missing.

use orrery_sim::Duration;

use crate::document::error::{Problem, Problems};
use crate::document::tree::{Tree, Value};

pub(crate) use crate::format::short_keys::Kind;

impl Kind {
    /// The settings of all links. They are faults only with a time or a kind of message, as in `50%@2s..5s` and `Vote:50%`.
    const OF_LINKS: [Self; 2] = [Self::Loss, Self::Latency];

    pub(super) fn all() -> impl Iterator<Item = Self> {
        Self::OF_NODES.into_iter().chain(Self::OF_LINKS)
    }

    /// The fault of links that a key with this value is, if any.
    pub(crate) fn of_links(key: &str, value: &str) -> Option<Self> {
        let kind = Self::OF_LINKS.into_iter().find(|kind| kind.word() == key)?;
        (value.contains('@') || kind.messages(value).is_some()).then_some(kind)
    }

    /// The kind of message in `Vote:50%`, and the rest. A kind alone is always lost.
    pub(super) fn messages(self, text: &str) -> Option<(&str, &str)> {
        if !text.starts_with(|first: char| first.is_ascii_alphabetic()) {
            return None;
        }
        let is_kind = self == Self::Loss && text.starts_with(char::is_uppercase);
        text.split_once(':').or(is_kind.then_some((text, "100%")))
    }

    /// Whether a duration can stand before the `@`.
    const fn takes_duration(self) -> bool {
        matches!(self, Self::Clock | Self::Latency)
    }
}

/// When a fault begins.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Begin {
    /// While the protocol is at work.
    #[default]
    AtWork,
    At(Duration),
    /// At a moment of the protocol, such as `voted`, or when a predicate matches.
    Event(String),
}

/// When a fault begins, and when it ends.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct When {
    pub begin: Begin,
    pub until: Option<Duration>,
    /// How long it lasts, as in `voted..+1s`. For a restart, how long after its crash it comes, as in `+1s`.
    pub delay: Option<Duration>,
}

impl When {
    /// The time at which it begins, if that is written.
    pub(super) const fn from(&self) -> Option<Duration> {
        if let Begin::At(time) = self.begin { Some(time) } else { None }
    }

    pub(super) const fn has_end(&self) -> bool {
        self.until.is_some() || self.delay.is_some()
    }
}

pub(super) struct Fault {
    pub kind: Kind,
    /// The part before the `@`.
    pub who: String,
    pub when: When,
    /// The value in the document, for errors.
    pub tree: Tree,
}

impl Fault {
    /// Whether it is written as an empty text, as in `wipe = ""`.
    pub(super) fn is_empty(&self) -> bool {
        self.tree.as_text().is_some_and(|text| text.trim().is_empty())
    }

    /// Whether it hits a node, and names none.
    pub(super) fn needs_victim(&self) -> bool {
        self.who.is_empty() && self.kind != Kind::Partition
    }
}

pub(super) fn read_all(document: &Tree, problems: &mut Problems) -> Vec<Fault> {
    let mut faults = vec![];
    for kind in Kind::all() {
        for tree in document.items(kind.word()) {
            let text = match (&tree.value, tree.as_argument()) {
                (Value::Boolean(false), _) => continue,
                (Value::Boolean(true), _) => String::new(),
                (_, Some(text)) if text.trim().is_empty() => {
                    let help = format!("write one such as `{}`, or leave it out", kind.example());
                    let problem = tree.problem(format!("this {} is empty", kind.word())).help(help);
                    problems.tolerate(problem, "it has no effect");
                    String::new()
                }
                (_, Some(text)) => text,
                (_, None) => {
                    let message = format!("a {} is a text here, not {}", kind.word(), tree.kind());
                    problems.push(tree.problem(message).help(Kind::help(&[kind])));
                    continue;
                }
            };
            // The first value for the whole run has become a setting of the links.
            if Kind::OF_LINKS.contains(&kind) && Kind::of_links(kind.word(), &text).is_none() {
                let message = format!("`{}` has two values for the whole run", kind.word());
                let help = "give one of them a time, or leave it out";
                problems.tolerate(tree.problem(message).help(help), "both hold");
            }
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
    let times = faults.iter().filter_map(|fault| fault.when.until.or(fault.when.from()));
    let last = times.max().unwrap_or(Duration::ZERO);
    let delay = faults.iter().filter_map(|fault| fault.when.delay).max().unwrap_or(Duration::ZERO);
    sum(last, delay)
}

/// The first time that the text of a fault names.
pub(crate) fn first_time(kind: Kind, text: &str) -> Option<Duration> {
    parse(kind, parts(text)[0].trim())?.1.from()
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
    if let (Kind::Restart, Some((who, delay))) = (kind, text.split_once('+'))
        && !who.ends_with("..")
    {
        let when = When { delay: Some(delay.parse().ok()?), ..When::default() };
        let who = who.trim_end_matches('@');
        return (!who.contains('@')).then_some((who, when));
    }
    let (who, when) = match (text.split_once('@'), when(text)) {
        (Some((who, time)), _) => (who.trim(), when(time)?),
        // A single duration says how far a clock jumps, or how late a message is.
        (None, Some(when))
            if when.from().is_some() && (!kind.takes_duration() || when.has_end()) =>
        {
            ("", when)
        }
        (None, _) => (text, When::default()),
    };
    let has_time = words(who).any(|word| times(word, word.contains("..")).is_some());
    (kind.takes_duration() || !has_time).then_some((who, when))
}

/// A time or an event, which `..`, `..5s` or `..+3s` may follow.
fn when(text: &str) -> Option<When> {
    let (from, end) = text.rsplit_once("..").unwrap_or((text, ""));
    let from = from.trim();
    let begin = if from.starts_with(|first: char| first.is_alphabetic() || first == '(') {
        Begin::Event(from.into())
    } else {
        Begin::At(from.parse().ok()?)
    };
    let mut when = When { begin, ..When::default() };
    let end = end.trim();
    match (end.strip_prefix('+'), when.from()) {
        _ if end.is_empty() => return Some(when),
        (Some(length), None) => when.delay = Some(length.parse().ok()?),
        (Some(length), Some(from)) => when.until = Some(sum(from, length.parse().ok()?)),
        (None, _) => when.until = Some(end.parse().ok()?),
    }
    let start = when.from().unwrap_or(Duration::ZERO);
    (when.until.or(when.delay)? > start).then_some(when)
}

pub(super) const fn sum(time: Duration, more: Duration) -> Duration {
    Duration::from_nanos(time.as_nanos().saturating_add(more.as_nanos()))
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
        "write who, then `@` and a time, a span or a moment, as in `{}`\nwithout a time, it hits while the protocol is at work",
        kind.example()
    );
    let problem = tree.problem(format!("`{text}` does not say who and when")).help(help);
    match repaired(kind, text) {
        Some(repaired) if parse(kind, &repaired).is_some() => problem.fix(text, &repaired),
        _ => problem,
    }
}

/// The nodes and the times of `text`, in the right form. `None` if a word would be lost, or if the times are no span.
fn repaired(kind: Kind, text: &str) -> Option<String> {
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
            None if ["to", "until"].contains(&word) => {}
            None => return None,
        }
    }
    if !all.is_sorted_by(|earlier, later| earlier < later) || (who.len() > 1 && kind != Kind::Clock)
    {
        return None;
    }
    let when: Vec<String> = all.iter().map(Duration::to_string).collect();
    let who = who.join(":");
    Some(format!("{who}@{}", when.join("..")).trim_matches('@').into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usual_spellings_are_refused_and_repaired() {
        for (written, right) in [
            ("2s-5s", "2s..5s"),
            ("2..5", "2s..5s"),
            ("n1:2s", "n1@2s"),
            ("leader at 2s", "leader@2s"),
            ("leader@3", "leader@3s"),
            ("2s..5s:n1,n2", "n1,n2@2s..5s"),
            ("2s@n1", "n1@2s"),
        ] {
            assert_eq!(parse(Kind::Crash, written), None, "{written}");
            assert_eq!(repaired(Kind::Crash, written).as_deref(), Some(right));
            assert!(parse(Kind::Crash, right).is_some(), "{right}");
        }
    }

    #[test]
    fn no_repair_guesses_or_drops_a_word() {
        for written in ["5s..2s", "n1@2s for 3s", "n1@2s later", "n1 after 2s", "n1@2s..2s"] {
            assert_eq!(parse(Kind::Crash, written), None, "{written}");
            assert_eq!(repaired(Kind::Crash, written), None, "{written}");
        }
    }
}

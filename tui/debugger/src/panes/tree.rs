//! A state as a tree of lines, and what changed in it.

use orrery_check::text::clip;
use orrery_run::notation::{Notation, key_text};
use orrery_sim::Value;
use orrery_sim::figure::Strip;
use orrery_sim::internal::{Difference, differences};

use crate::render::text::Line;
use crate::render::theme::{Theme, Tone};

/// The number of items shown at the end of a long list.
const ITEMS: usize = 100;
/// Deeper than this a value is shown in one line.
const DEPTH: usize = 8;
/// A field with more lines comes after the others.
const MAX_LINES_IN_PLACE: usize = 10;

/// What a value is compared with.
#[derive(Clone, Copy)]
enum Earlier<'a> {
    /// Nothing is known.
    Unknown,
    /// It was not there.
    Absent,
    /// It was this.
    Was(&'a Value),
}

impl<'a> Earlier<'a> {
    const fn of(known: Option<&'a Value>) -> Self {
        match known {
            Some(value) => Self::Was(value),
            None => Self::Absent,
        }
    }
}

/// The lists that a figure draws as numbered boxes, each with the number of its first item. Their items get these numbers in
/// place of their positions.
#[derive(Default)]
pub(super) struct Numbers<'a> {
    lists: Vec<(&'a Value, u64)>,
}

impl<'a> Numbers<'a> {
    /// Adds the lists of a state. A strip shows the end of the field with its name, or of the only list in that field.
    pub(super) fn add(&mut self, state: &'a Value, strips: &[Strip]) {
        for (name, field) in children(state, &Self::default()) {
            let Some(strip) = strips.iter().find(|strip| strip.name == name) else { continue };
            let parts = match field {
                Value::Struct(_, fields) => fields.iter().map(|(_, part)| part).collect(),
                _ => vec![field],
            };
            let mut lists = parts.into_iter().filter(|part| matches!(part, Value::List(_)));
            if let (Some(list @ Value::List(items)), None) = (lists.next(), lists.next())
                && strip.slots.len() <= items.len()
                && let Some(first @ 1..) =
                    (strip.first + strip.slots.len() as u64).checked_sub(items.len() as u64)
            {
                self.lists.push((list, first));
            }
        }
    }

    fn label(&self, list: &Value, place: usize) -> String {
        match self.lists.iter().find(|(numbered, _)| std::ptr::eq(*numbered, list)) {
            Some((_, first)) => format!("[entry {}]", first + place as u64),
            None => format!("[{place}]"),
        }
    }
}

/// How a tree is written.
#[derive(Clone, Copy)]
pub(super) struct Format<'a> {
    pub notation: Notation,
    pub numbers: &'a Numbers<'a>,
    pub width: usize,
    pub theme: &'a Theme,
}

/// One change: its place, the old value and the new value. A value is `None` if it is absent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// Where, such as `log[3]`.
    pub path: String,
    /// The old value.
    pub was: Option<Value>,
    /// The new value.
    pub is: Option<Value>,
}

/// What changed from `before` to `after`, as deep in the tree as both have the same shape.
pub(crate) fn changes(before: &Value, after: &Value) -> Vec<Change> {
    numbered_changes(before, after, &Numbers::default())
}

pub(super) fn numbered_changes(
    before: &Value,
    after: &Value,
    numbers: &Numbers<'_>,
) -> Vec<Change> {
    let change = |difference: Difference<'_>| Change {
        path: difference.path.iter().fold(String::new(), |path, label| join(&path, label)),
        was: difference.before.cloned(),
        is: difference.after.cloned(),
    };
    differences(before, after, &|value| children(value, numbers)).into_iter().map(change).collect()
}

/// The parts of a value with their labels.
fn children<'v>(value: &'v Value, numbers: &Numbers<'_>) -> Vec<(String, &'v Value)> {
    match value {
        Value::List(items) => items
            .iter()
            .enumerate()
            .map(|(place, item)| (numbers.label(value, place), item))
            .collect(),
        Value::Map(pairs) => pairs.iter().map(|(key, item)| (key_text(key), item)).collect(),
        Value::Struct(_, fields) => {
            fields.iter().map(|(name, item)| ((*name).to_owned(), item)).collect()
        }
        Value::Variant(_, inner) => children(inner, numbers),
        Value::Null | Value::Bool(_) | Value::Int(_) | Value::Text(_) | Value::Id(..) => Vec::new(),
    }
}

fn join(path: &str, label: &str) -> String {
    if path.is_empty() || label.starts_with('[') {
        format!("{path}{label}")
    } else {
        format!("{path}.{label}")
    }
}

/// `change` as a line: `voted_for None → n4`.
pub(crate) fn change_line(change: &Change, width: usize, theme: &Theme) -> Line {
    change_line_in(Notation::RUST, change, width, theme)
}

pub(super) fn change_line_in(
    notation: Notation,
    change: &Change,
    width: usize,
    theme: &Theme,
) -> Line {
    let room = (width.saturating_sub(change.path.len() + 8) / 2).max(8);
    let show = |value: &Option<Value>| {
        value.as_ref().map(|value| clip(&notation.write(value), room, theme.signs.ellipsis))
    };
    let line = theme.line(Tone::Plain, "  ");
    // If a variant became another one, the names are the most informative.
    let kinds = |value: &Option<Value>| value.as_ref().and_then(Value::kind).map(str::to_owned);
    let texts = match (kinds(&change.was), kinds(&change.is)) {
        (Some(was), Some(is)) if was != is => (Some(was), Some(is)),
        _ => (show(&change.was), show(&change.is)),
    };
    match texts {
        (Some(was), Some(is)) => line
            .then(Tone::Changed, change.path.clone())
            .then(Tone::Faint, format!(" {was} {} ", theme.signs.to))
            .then(Tone::Plain, is),
        (None, Some(is)) => line
            .then(Tone::Changed, format!("+ {}", change.path))
            .then(Tone::Plain, format!(" {is}")),
        (Some(was), None) => line
            .then(Tone::Changed, format!("- {}", change.path))
            .then(Tone::Faint, format!(" {was}")),
        (None, None) => line,
    }
}

/// The whole of `value` as lines of the width of `format`. What differs from `before` is marked `~`, what is
/// new `+`.
pub(super) fn lines_in(format: Format<'_>, value: &Value, before: Option<&Value>) -> Vec<Line> {
    let mut out = Vec::new();
    let earlier = before.map_or(Earlier::Unknown, Earlier::Was);
    let parts = children(value, format.numbers);
    if parts.is_empty() {
        grow("", value, earlier, 0, format, &mut out);
    } else {
        grow_children(value, earlier, 0, format, &mut out);
    }
    out
}

fn grow(
    label: &str,
    value: &Value,
    earlier: Earlier<'_>,
    depth: usize,
    format: Format<'_>,
    out: &mut Vec<Line>,
) {
    let Format { notation, numbers, width, theme } = format;
    let (sign, tone) = match earlier {
        Earlier::Was(was) if was != value => ("~ ", Tone::Changed),
        Earlier::Absent => ("+ ", Tone::Changed),
        Earlier::Was(_) | Earlier::Unknown => ("  ", Tone::Plain),
    };
    let head = format!("{}{label}", "  ".repeat(depth));
    let room = width.saturating_sub(head.chars().count() + 3);
    // One more character than fits, to distinguish a value that just fits from one that does not.
    let text = clip(&notation.write(value), room + 1, theme.signs.ellipsis);
    let fits = text.chars().count() <= room;
    let line = theme.line(tone_of_sign(tone), sign).then(Tone::Faint, head);
    if fits || children(value, numbers).is_empty() || DEPTH <= depth {
        return out.push(line.then(Tone::Plain, " ").then(tone, text));
    }
    let name = value.kind().map_or_else(|| count_words(value), str::to_owned);
    out.push(line.then(Tone::Plain, " ").then(tone, name));
    grow_children(value, earlier, depth + 1, format, out);
}

fn grow_children(
    value: &Value,
    earlier: Earlier<'_>,
    depth: usize,
    format: Format<'_>,
    out: &mut Vec<Line>,
) {
    let parts = children(value, format.numbers);
    let old =
        if let Earlier::Was(was) = earlier { children(was, format.numbers) } else { Vec::new() };
    let skipped = match value {
        Value::List(items) => items.len().saturating_sub(ITEMS),
        _ => 0,
    };
    if 0 < skipped {
        let text = format!("{}({skipped} earlier ones not shown)", "  ".repeat(depth + 1));
        out.push(Line::of(Tone::Faint, text));
    }
    let mut blocks = vec![];
    for (label, part) in parts.into_iter().skip(skipped) {
        let earlier = match earlier {
            Earlier::Unknown => Earlier::Unknown,
            Earlier::Absent => Earlier::Absent,
            Earlier::Was(_) => {
                Earlier::of(old.iter().find(|(other, _)| *other == label).map(|(_, part)| *part))
            }
        };
        let mut block = vec![];
        grow(&label, part, earlier, depth, format, &mut block);
        blocks.push(block);
    }
    // Behind a log of 50 entries, the other fields of a state would be many pages away.
    if matches!(value, Value::Struct(..)) {
        blocks.sort_by_key(|block| block.len() > MAX_LINES_IN_PLACE);
    }
    out.extend(blocks.into_iter().flatten());
}

/// The sign before a line is never underlined, only what changed is.
const fn tone_of_sign(tone: Tone) -> Tone {
    if matches!(tone, Tone::Changed) { Tone::Role } else { tone }
}

fn count_words(value: &Value) -> String {
    match value.len() {
        Some(1) => String::from("(1)"),
        Some(count) => format!("({count})"),
        None => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::render::theme::ThemeName;

    fn lines(value: &Value, before: Option<&Value>, width: usize, theme: &Theme) -> Vec<Line> {
        let numbers = &Numbers::default();
        lines_in(Format { notation: Notation::RUST, numbers, width, theme }, value, before)
    }

    fn state(vote: Value, log: Vec<i128>) -> Value {
        let log = Value::List(log.into_iter().map(Value::Int).collect());
        Value::Struct("Raft", vec![("vote", vote), ("log", log)])
    }

    fn texts(lines: &[Line]) -> Vec<String> {
        let text = Line::text;
        lines.iter().map(text).collect()
    }

    #[test]
    fn changes_are_found_where_they_are() {
        let (before, after) = (state(Value::Null, vec![1, 2]), state(Value::Int(4), vec![1, 3, 5]));
        let found = changes(&before, &after);
        let paths: Vec<&str> = found.iter().map(|change| change.path.as_str()).collect();
        assert_eq!(paths, ["vote", "log[1]", "log[2]"]);
        assert_eq!(found[2].was, None);
        let theme = &Theme::new(ThemeName::Mono, false);
        assert_eq!(texts(&[change_line(&found[0], 40, theme)]), ["  vote None → 4"]);
        assert_eq!(changes(&after, &before)[2].is, None);
    }

    #[test]
    fn the_entries_of_a_log_have_the_numbers_of_its_boxes() {
        let strip =
            |name: &str, first, count| Strip { name: name.into(), first, slots: vec![None; count] };
        // Entry 16 goes into a snapshot, and entry 18 is appended.
        let before = state(Value::Null, vec![6, 7]);
        let after = state(Value::Null, vec![7, 8]);
        for (name, wanted) in
            [("log", ["log[entry 18]", "log[entry 16]"]), ("queue", ["log[0]", "log[1]"])]
        {
            let mut numbers = Numbers::default();
            numbers.add(&before, &[strip(name, 16, 2)]);
            numbers.add(&after, &[strip(name, 18, 1)]);
            let found = numbered_changes(&before, &after, &numbers);
            assert_eq!(found.iter().map(|change| &change.path).collect::<Vec<_>>(), wanted);
        }
    }

    #[test]
    fn a_tree_opens_what_does_not_fit_and_marks_what_changed() {
        let theme = &Theme::new(ThemeName::Mono, false);
        let before = state(Value::Null, vec![1, 2]);
        let after = state(Value::Null, vec![1, 2, 3]);
        assert_eq!(
            texts(&lines(&after, Some(&before), 40, theme)),
            ["  vote None", "~ log [1 2 3]"]
        );
        let narrow = lines(&after, Some(&before), 12, theme);
        assert_eq!(
            texts(&narrow),
            ["  vote None", "~ log (3)", "    [0] 1", "    [1] 2", "+   [2] 3"]
        );
        assert_eq!(texts(&lines(&Value::Null, None, 12, theme)), ["   None"]);
        let long = state(Value::Null, vec![7; 300]);
        assert_eq!(lines(&long, None, 40, theme).len(), 1 + 1 + 1 + ITEMS);
    }
}

//! Reads `plan`. Each item has one trigger and one action.

use std::sync::LazyLock;

use serde_json::Value as Json;

use orrery_sim::Duration;
use orrery_sim::plan::{Action, Item, Trigger};
use orrery_sim::predicate::EventKind;

use crate::document::error::{Problem, Problems};
use crate::document::tree::{Entry, Table, Tree};
use crate::format::keys::{ITEM, TRIGGERS};
use crate::support::usual::meant;

use super::ReadContext;
use super::actions::{WORDS, action, crash_inside_problem};
use super::fields::{duration, explained, in_order, list, text, time, whole};
use super::predicate::predicate;

/// The keys of an item, in the order in which errors list them.
static KEYS: LazyLock<Vec<&str>> = LazyLock::new(|| {
    in_order(&ITEM.names, &[&TRIGGERS[..3], &WORDS, &["behind", "name", "within"]].concat())
});

/// The items of a plan, each with its source in the file.
pub(super) type Written<'t> = Vec<(Item<Json>, &'t Tree)>;

/// Reads a list of items. Items with problems are omitted and reported.
pub(super) fn items<'t>(
    tree: Option<&'t Tree>,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Written<'t> {
    let written = tree.map(|tree| list(tree, "`plan`", problems)).unwrap_or_default();
    written.iter().filter_map(|tree| Some((item(tree, context, problems)?, tree))).collect()
}

fn item(tree: &Tree, context: &ReadContext<'_>, problems: &mut Problems) -> Option<Item<Json>> {
    let Some(table) = tree.as_table() else {
        let message = format!("an item of the plan is a table, not {}", tree.kind());
        problems.push(tree.problem(message).help("write `{ at = \"2s\", crash = \"n1\" }`"));
        return None;
    };
    let corrected = unknown_keys(table, problems);
    let name = table.get("name").and_then(|entry| text(&entry.value, problems));
    let within = table.get("within").and_then(|entry| duration(&entry.value, problems));
    let triggers = entries(table, &TRIGGERS);
    let trigger = match triggers.as_slice() {
        [entry] => trigger(entry, context, problems),
        [] if TRIGGERS.iter().any(|key| corrected.contains(key)) => None,
        [] => {
            let help = "say when it happens: `at = \"2s\"`, `after = \"ITEM + 1s\"`, \
                `when = \"note Elected\"` or `behind = 120`";
            problems.push(tree.problem("this item has no trigger").help(help));
            None
        }
        [first, second, ..] => {
            problems.push(two(
                first,
                second,
                "happens once, by one trigger",
                "split it into two items",
            ));
            None
        }
    };
    let actions = entries(table, &WORDS);
    let action = match actions.as_slice() {
        [entry] => action(entry, context, problems).map(|action| (action, *entry)),
        [] if WORDS.iter().any(|key| corrected.contains(key)) => None,
        [] => {
            let help = "write one such as `crash = \"n1\"`, `restart = \"n1\"`, `cut = \"halves\"` or `heal = \"all\"`";
            problems.push(tree.problem("this item has no action").help(help));
            None
        }
        [first, second, ..] => {
            problems.push(two(
                first,
                second,
                "does one thing",
                "write two items with the same trigger",
            ));
            None
        }
    };
    let (trigger, (action, entry)) = (trigger?, action?);
    check_crash_inside(&trigger, &action, entry, problems);
    Some(Item { name: name.map(str::to_string), trigger, within, action })
}

/// The places that the items use as the addresses of their random draws. Empty if each uses its own place.
pub(super) fn places(written: &Written<'_>, problems: &mut Problems) -> Vec<u32> {
    let mut is_any = false;
    let mut places = Vec::new();
    for (position, (_, tree)) in (0_u32..).zip(written) {
        let entry = tree.as_table().and_then(|table| table.get("place"));
        is_any |= entry.is_some();
        let place = entry.and_then(|entry| whole(&entry.value, 0, problems));
        places.push(place.unwrap_or(position));
    }
    if is_any { places } else { vec![] }
}

/// Reports items of a plan file that have a `place`.
pub(super) fn no_places(written: &Written<'_>, problems: &mut Problems) {
    for (_, tree) in written {
        if let Some(entry) = tree.as_table().and_then(|table| table.get("place")) {
            let message = "an item of a plan file cannot have `place`";
            let help = "leave `place` out, or write the item into the scenario";
            problems.push(Problem::at(&entry.key_place, message).help(help));
        }
    }
}

fn entries<'t>(table: &'t Table, keys: &[&str]) -> Vec<&'t Entry> {
    table.0.iter().filter(|entry| keys.contains(&entry.key.as_str())).collect()
}

fn two(first: &Entry, second: &Entry, rule: &str, help: &str) -> Problem {
    let message = format!("this item has `{}` and `{}`, but an item {rule}", first.key, second.key);
    Problem::at(&second.key_place, message).help(help)
}

/// Whether `tree` is a table with a trigger and an action.
pub(super) fn is_item(tree: &Tree) -> bool {
    let has = |keys: &[&str]| tree.as_table().is_some_and(|table| !entries(table, keys).is_empty());
    has(&TRIGGERS) && has(&WORDS)
}

/// Reports the keys that no item has. Returns those that were meant by them.
fn unknown_keys(table: &Table, problems: &mut Problems) -> Vec<&'static str> {
    let known = KEYS.as_slice();
    let mut corrected = vec![];
    for entry in table.0.iter().filter(|entry| !known.contains(&entry.key.as_str())) {
        let message = format!("an item of the plan has no key `{}`", entry.key);
        problems.push(Problem::at(&entry.key_place, message).suggest(&entry.key, known, "keys"));
        let right = meant(&entry.key, known);
        corrected.extend(known.iter().find(|key| Some(**key) == right));
    }
    corrected
}

fn trigger(entry: &Entry, context: &ReadContext<'_>, problems: &mut Problems) -> Option<Trigger> {
    match entry.key.as_str() {
        "at" => time(&entry.value, problems).map(Trigger::At),
        "when" => predicate(&entry.value, context, problems).map(Trigger::When),
        "behind" => whole(&entry.value, 0, problems).map(Trigger::Behind),
        _ => after(&entry.value, context, problems),
    }
}

/// `ITEM`, or `ITEM + DURATION` with any number of summands.
fn after(tree: &Tree, context: &ReadContext<'_>, problems: &mut Problems) -> Option<Trigger> {
    let written = text(tree, problems)?;
    // A `-` inside a name is part of the name. One after a space is a sign.
    let ends = [written.find('+'), written.find(" -")];
    let end = ends.into_iter().flatten().min().unwrap_or(written.len());
    let item = written[..end].trim();
    let start = written.find(item).unwrap_or(0);
    let problem = |message| tree.problem_in(&(start..start + item.len()), message);
    let is_there = context.check_item(item, problems, problem);
    let mut nanos: i128 = 0;
    let mut rest = written[end..].trim_start();
    let signs = written.len() - rest.len();
    while let Some(sign) = rest.chars().next() {
        let next = rest[1..].find(['+', '-']).map_or(rest.len(), |at| at + 1);
        let term = rest[1..next].trim();
        let at = written.len() - rest.len() + 1 + rest[1..].find(term).unwrap_or(0);
        match term.parse::<Duration>() {
            Ok(value) => nanos += i128::from(value.as_nanos()) * if sign == '-' { -1 } else { 1 },
            Err(error) => {
                let explained = explained(tree, &error.to_string());
                let in_place = tree.problem_in(&(at..at + term.len()), explained.message);
                problems.push(Problem { help: explained.help, ..in_place });
                return None;
            }
        }
        rest = &rest[next..];
    }
    let delay = u64::try_from(nanos).ok().map(Duration::from_nanos);
    if delay.is_none() {
        let (wrong, help) = if nanos < 0 {
            ("nothing happens before the item that it waits for", "write a delay of `0s` or more")
        } else {
            ("the delay is more than 584 years", "write a delay that ends within the run")
        };
        problems.push(tree.problem_in(&(signs..written.len()), wrong).help(help));
    }
    is_there.then_some(Trigger::After { item: item.into(), delay: delay? })
}

/// Checks a crash inside an event. Its trigger is evaluated before the event is handled, so it cannot depend on the
/// outcome.
fn check_crash_inside(
    trigger: &Trigger,
    action: &Action<Json>,
    entry: &Entry,
    problems: &mut Problems,
) {
    let Action::Crash { after_effects: Some(after_effects), .. } = action else { return };
    let Trigger::When(predicate) = trigger else {
        problems.push(crash_inside_problem(entry, "needs an event to fall into"));
        return;
    };
    match &predicate.event {
        None => problems.push(crash_inside_problem(entry, "needs an event, not a condition")),
        Some(event) if event.kind == EventKind::Write && *after_effects == 0 => {}
        Some(event) => {
            let is_handled = matches!(
                event.kind,
                EventKind::Deliver
                    | EventKind::Timer
                    | EventKind::Start
                    | EventKind::Invoke
                    | EventKind::Sync
            );
            if !is_handled {
                let why =
                    format!("cannot fall into a `{}`, which no node handles", event.kind.word());
                problems.push(crash_inside_problem(entry, &why));
            }
        }
    }
}

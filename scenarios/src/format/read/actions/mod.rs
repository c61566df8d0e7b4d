//! The actions of plan items.

mod machines;
mod messages;
mod parts;
mod reach;
mod target;

use std::sync::LazyLock;

use serde_json::Value as Json;

use orrery_sim::plan::{Action, ActionKind, Part};
use orrery_sim::text::joined;

use crate::document::error::{Problem, Problems};
use crate::document::tree::{Entry, Tree};
use crate::format::keys::{ACTIONS, action_kinds};

use super::ReadContext;
use super::fields::{in_order, text};

pub(super) use parts::operation;

/// A function that reads an action.
type Read = fn(&Tree, &ReadContext<'_>, &mut Problems) -> Option<Action<Json>>;

/// Keys that are not read part by part.
const OTHERS: [(&str, Read); 4] = [
    ("clock", machines::clock),
    ("disk", machines::disk),
    ("mend", machines::mend),
    ("sync", machines::sync),
];

/// The keys of plan items that are actions.
pub(super) static WORDS: LazyLock<Vec<&'static str>> = LazyLock::new(|| {
    let kinds = action_kinds().map(ActionKind::word);
    let read: Vec<&str> = kinds.chain(OTHERS.map(|(word, _)| word)).collect();
    in_order(&ACTIONS.names, &read)
});

/// Reads the action in `entry`.
pub(super) fn action(
    entry: &Entry,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<Action<Json>> {
    let tree = &entry.value;
    if let Some((_, read)) = OTHERS.iter().find(|(word, _)| *word == entry.key) {
        return read(tree, context, problems);
    }
    parts::action(ActionKind::of_word(&entry.key)?, tree, context, problems)
}

/// Whether the action `word` with the value `tree` acts on one node, so that `ITEM.node` refers to it.
pub(super) fn has_node(word: &str, tree: &Tree) -> bool {
    let names = |tree: &Tree, keys: &[&str]| {
        tree.as_table().is_some_and(|table| keys.iter().any(|key| table.get(key).is_some()))
    };
    // The other keys are actions on one node.
    let Some(kind) = ActionKind::of_word(word) else { return true };
    kind == ActionKind::Moment
        || kind.example::<Json>().parts().into_iter().any(|part| match part {
            Part::Node(_) | Part::DownNode(_) | Part::Entry(_) => true,
            Part::Cut(_) => names(tree, &["isolate", "bridge"]),
            Part::Flapping(_) => {
                let inner = tree.as_table().and_then(|table| table.get("cut"));
                inner.is_some_and(|entry| names(&entry.value, &["isolate", "bridge"]))
            }
            Part::Filter(_) | Part::Disturbance(_) => names(tree, &["from", "to"]),
            _ => false,
        })
}

/// The error for a crash inside an event whose trigger does not allow it.
pub(in crate::format::read) fn crash_inside_problem(entry: &Entry, why: &str) -> Problem {
    let help = "a crash inside an event needs `when` with an event that a node handles: \
        `deliver`, `timer`, `start`, `invoke` or `sync`";
    entry.value.problem(format!("`after_effects` {why}")).help(help)
}

/// The items that a `heal` or `release` ends.
enum Ended {
    All,
    Item(String),
}

impl Ended {
    fn into_name(self) -> Option<String> {
        match self {
            Self::All => None,
            Self::Item(name) => Some(name),
        }
    }
}

/// Reads what the action `what` ends: an item of a kind that it can end, or `all`.
fn ended(
    tree: &Tree,
    what: &str,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<Ended> {
    let ends = |kind: &ActionKind| kind.traits().ended_by.is_some_and(|end| end.word() == what);
    let words: Vec<&str> = action_kinds().filter(ends).map(ActionKind::word).collect();
    let name = text(tree, problems)?;
    if name == "all" {
        return Some(Ended::All);
    }
    if !context.check_item(name, problems, |message| tree.problem(message)) {
        return None;
    }
    let action = context.items.get(name).map(|named| named.word.as_str());
    if let Some(action) = action.filter(|word| !words.contains(word)) {
        let wanted = either(&words);
        let message = format!("the item `{name}` is a `{action}`, not {wanted}");
        let help = format!("name an item that is {wanted}, or write `all`");
        problems.push(tree.problem(message).help(help));
        return None;
    }
    Some(Ended::Item(name.into()))
}

/// ``a `cut` or `clog` ``.
fn either(words: &[&str]) -> String {
    let quoted: Vec<String> = words.iter().map(|word| format!("`{word}`")).collect();
    format!("a {}", joined(&quoted, "or"))
}

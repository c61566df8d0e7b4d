//! `compare`: one scenario for several protocols, or for several settings of one protocol. Each entry contains the keys
//! in which it differs from the scenario.
//!
//! An entry is selected by an override (`compare=NAME`), so tokens, the debugger and sweeps need no code for
//! comparisons.

use crate::cases::overrides::Override;
use crate::document::error::{Place, Problem, Problems};
use crate::document::tree::{Entry, Table, Tree, Value};
use crate::format::command::{CHECKER, CLIENT, COMMAND, COMMANDS, SETUP};
use crate::format::read::ONE_SEED;
use crate::format::read::settings::{NUMBERS, SETTINGS};
use orrery_sim::suggest::did_you_mean;

/// The key of the list, and of the override that selects an entry.
pub(crate) const COMPARE: &str = "compare";
/// The key of the protocol, and of the override that replaces it.
pub(crate) const PROTOCOL: &str = "protocol";
/// Keys that belong to the comparison as a whole.
const COMMON: [&str; 8] =
    ["format", "title", "about", "seed", ONE_SEED, SETTINGS, NUMBERS, COMPARE];
/// The keys that do not apply to another protocol.
const OF_PROTOCOL: [&str; 6] = ["parameters", SETUP, COMMAND, COMMANDS, CLIENT, CHECKER];

/// Reports errors in the list itself. The content of an entry is checked when the entry is selected.
pub(crate) fn check(document: &Tree, problems: &mut Problems) {
    let Some(tree) = value_of(document, COMPARE) else { return };
    let help = "write `[[compare]]` and below it `protocol = \"..\"`, once for each entry";
    let Value::List(entries) = &tree.value else {
        let message = format!("`compare` is {}, not a list of tables", tree.kind());
        problems.push(tree.problem(message).help(help));
        return;
    };
    if entries.is_empty() {
        problems.push(tree.problem("`compare` has no entries").help(help));
    }
    let mut names: Vec<&str> = Vec::new();
    for entry in entries {
        let Some(table) = entry.as_table() else {
            let message = format!("an entry of `compare` is a table, not {}", entry.kind());
            problems.push(entry.problem(message).help(help));
            continue;
        };
        for key in table.0.iter().filter(|entry| COMMON.contains(&entry.key.as_str())) {
            let message = format!("`{}` must be the same for all entries of `compare`", key.key);
            let help = "write it outside `compare`";
            problems.push(Problem::at(&key.key_place, message).help(help));
        }
        match name_of(document, table) {
            Some(name) if names.contains(&name) => {
                let message = format!("two entries of `compare` are called `{name}`");
                let help = "give each a name of its own: `name = \"..\"`";
                problems.push(entry.problem(message).help(help));
            }
            Some(name) => names.push(name),
            None => {
                let message = "an entry of `compare` has neither a name nor a protocol";
                problems.push(entry.problem(message).help("write `name = \"..\"`"));
            }
        }
    }
}

/// The names of the entries, in the order of the file; empty if the scenario compares nothing.
pub(crate) fn names(document: &Tree) -> Vec<String> {
    let named = entries(document).iter().filter_map(|entry| name_of(document, entry.as_table()?));
    named.map(String::from).collect()
}

/// The document of the entry that `overrides` select, or of the first entry if they select none, with the protocol that
/// they name. Without a comparison, this is the document itself.
pub(crate) fn choose(document: &Tree, overrides: &[Override], problems: &mut Problems) -> Tree {
    let last = |key: &str| overrides.iter().rev().find(|change| change.key == key);
    let mut chosen = match last(COMPARE) {
        None => entries(document)
            .first()
            .map_or_else(|| bare(document), |entry| merged(document, entry)),
        Some(change) => one(document, change, problems),
    };
    if let (Some(change), Value::Table(table)) = (last(PROTOCOL), &mut chosen.value) {
        let protocol = change.tree(problems);
        if table.get(PROTOCOL).and_then(|entry| entry.value.as_text()) != protocol.as_text() {
            // The parameters belong to another protocol.
            table.0.retain(|entry| !OF_PROTOCOL.contains(&entry.key.as_str()));
        }
        put(table, &Entry { key: PROTOCOL.into(), key_place: change.key_place(), value: protocol });
    }
    chosen
}

/// The document of the entry that `change` selects.
fn one(document: &Tree, change: &Override, problems: &mut Problems) -> Tree {
    let all = entries(document);
    let is_meant = |entry: &&Tree| {
        entry.as_table().and_then(|table| name_of(document, table)) == Some(change.value.as_str())
    };
    if let Some(entry) = all.iter().find(is_meant) {
        return merged(document, entry);
    }
    let names = names(document);
    let help = if names.is_empty() {
        String::from("it has no `[[compare]]`")
    } else {
        did_you_mean(&change.value, &names, "names")
    };
    let message = format!("the scenario compares nothing called `{}`", change.value);
    problems.push(change.tree(&mut Problems::default()).problem(message).help(help));
    bare(document)
}

fn value_of<'t>(document: &'t Tree, key: &str) -> Option<&'t Tree> {
    document.as_table()?.get(key).map(|entry| &entry.value)
}

fn entries(document: &Tree) -> &[Tree] {
    match value_of(document, COMPARE).map(|tree| &tree.value) {
        Some(Value::List(entries)) => entries,
        _ => &[],
    }
}

/// The name of the entry, or that of its protocol.
fn name_of<'t>(document: &'t Tree, entry: &'t Table) -> Option<&'t str> {
    let named = entry.get("name").or_else(|| entry.get(PROTOCOL));
    match named {
        Some(named) => named.value.as_text(),
        None => value_of(document, PROTOCOL)?.as_text(),
    }
}

/// The document without the list.
fn bare(document: &Tree) -> Tree {
    let mut bare = document.clone();
    if let Value::Table(table) = &mut bare.value {
        table.0.retain(|entry| entry.key != COMPARE);
    }
    bare
}

/// The document without the list, in which the keys of `entry` replace those of the scenario.
fn merged(document: &Tree, entry: &Tree) -> Tree {
    let mut merged = bare(document);
    let (Value::Table(whole), Some(entry)) = (&mut merged.value, entry.as_table()) else {
        return merged;
    };
    let protocol = |table: &Table| Some(table.get(PROTOCOL)?.value.as_text()?.to_string());
    let is_other = protocol(entry).is_some()
        && protocol(whole).is_some_and(|named| Some(named) != protocol(entry));
    if is_other {
        whole.0.retain(|known| !OF_PROTOCOL.contains(&known.key.as_str()));
    }
    for field in entry.0.iter().filter(|field| field.key != "name") {
        match (field.key.as_str(), &field.value.value, whole.get_mut("knobs")) {
            // Knobs that the entry does not mention keep their values.
            (
                "knobs",
                Value::Table(knobs),
                Some(Entry { value: Tree { value: Value::Table(all), .. }, .. }),
            ) => {
                knobs.0.iter().for_each(|knob| put(all, knob));
            }
            _ => put(whole, field),
        }
    }
    // The short keys of an entry replace the scenario's values, which is no conflict.
    crate::cases::experiment::short::expand(&mut merged, &mut Problems::default());
    merged
}

fn put(table: &mut Table, entry: &Entry) {
    match table.get_mut(&entry.key) {
        Some(known) => *known = entry.clone(),
        None => table.0.push(entry.clone()),
    }
}

/// The place of a document's protocol.
pub(crate) fn protocol_of(document: &Tree) -> (Option<&str>, Place) {
    match value_of(document, PROTOCOL) {
        Some(tree) => (tree.as_text(), tree.place.clone()),
        None => (None, Place::in_file(0..0)),
    }
}

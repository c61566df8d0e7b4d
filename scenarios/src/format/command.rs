//! The keys that name the programs of the protocols `process` and `linux`.

use std::path::Path;

use crate::document::tree::{Entry, Table, Text, Tree, Value};
use crate::format::key_value::Override;

/// The key, at the top level and among the parameters.
pub(crate) const COMMAND: &str = "command";
/// The key of the program that judges runs.
pub(crate) const CHECKER: &str = "checker";
/// The key of a list with one command for each node.
pub(crate) const COMMANDS: &str = "commands";
/// The key of the program that turns requests into calls of a server.
pub(crate) const CLIENT: &str = "client";
/// The key of the command that prepares the disks. It has no folder of its own.
pub(crate) const SETUP: &str = "setup";
/// The key of each program among the parameters, and that of its folder.
pub(crate) const PROGRAMS: [(&str, &str); 4] = [
    (COMMAND, "folder"),
    (COMMANDS, "folder"),
    (CLIENT, "client_folder"),
    (CHECKER, "checker_folder"),
];
const PARAMETERS: &str = "parameters";

/// Moves the top-level commands of the scenario `file` into its parameters. The paths of a command in the file are
/// relative to the file, and those of a command among the `overrides` to the current folder. `known` are the protocol's parameters.
pub(crate) fn move_to_parameters(
    document: &mut Tree,
    file: &str,
    overrides: &[Override],
    known: &[String],
) {
    let programs = PROGRAMS.into_iter().map(|(key, folder)| (key, Some(folder)));
    for keys in
        programs.chain([(SETUP, None)]).filter(|(key, _)| known.iter().any(|name| name == key))
    {
        move_one(document, keys, file, overrides);
    }
}

fn move_one(
    document: &mut Tree,
    (key, folder_key): (&str, Option<&str>),
    file: &str,
    overrides: &[Override],
) {
    let Value::Table(table) = &mut document.value else { return };
    let command = table.0.extract_if(.., |entry| entry.key == key).next();
    if let Some(command) = command.as_ref().filter(|_| table.get(PARAMETERS).is_none()) {
        table.0.push(beside(command, PARAMETERS, Value::Table(Table::default())));
    }
    let parameters = table.get_mut(PARAMETERS).map(|entry| &mut entry.value.value);
    let Some(Value::Table(parameters)) = parameters else { return };
    if overrides.iter().any(|change| change.key.trim_start_matches("parameters.") == key) {
        return parameters.0.retain(|entry| Some(entry.key.as_str()) != folder_key);
    }
    parameters.0.extend(command);
    let folder = Path::new(file).parent().and_then(Path::to_str).unwrap_or_default();
    if let Some(command) = parameters.get(key)
        && let Some(folder_key) = folder_key
        && !folder.is_empty()
        && parameters.get(folder_key).is_none()
    {
        let entry = beside(command, folder_key, Value::Text(Text::computed(folder.into())));
        parameters.0.push(entry);
    }
}

/// A new entry whose errors are shown at the place of `other`.
fn beside(other: &Entry, key: &str, value: Value) -> Entry {
    let value = Tree::new(other.value.place.clone(), value);
    Entry { key: key.into(), key_place: other.key_place.clone(), value }
}

//! Turns the key `groups` into the list among the parameters of `process` and `linux`, which keeps their order in JSON.

use std::path::Path;

use orrery_harness::Subject;
use orrery_sim::groups::Groups;
use serde_json::json;

use crate::cases::scenario::Scenario;
use crate::document::error::{Problem, Problems};
use crate::document::tree::{Tree, Value};
use crate::format::command::COMMAND;
use crate::format::keys;
use crate::format::read::{Fields, list, node_count, one_or_more, text, whole};

pub(crate) use crate::format::keys::GROUPS;

const OF_PARAMETERS: &str = "parameters.groups";
const OF_NEW_VERSION: &str = "new_version.groups";
const HELP: &str = "write a table `[groups.NAME]` for each group, with its `count` and `command`";

/// Rewrites the `document` of a scenario `file`, after its overrides and knobs.
pub(crate) fn move_to_parameters(
    document: &mut Tree,
    file: &str,
    subject: &Subject,
    problems: &mut Problems,
) {
    let Some(written) = document.at(GROUPS).or(document.at(OF_PARAMETERS)) else { return };
    let place = written.place.clone();
    if !subject.runs_programs() || !subject.parameter_names().iter().any(|name| name == GROUPS) {
        if document.at(GROUPS).is_some() {
            problems.push(refusal(written, subject));
        }
        return;
    }
    let folder = Path::new(file).parent().and_then(Path::to_str).unwrap_or_default();
    // A saved failure has the list, which `--set groups.NAME.command=..` changes.
    let mut groups = vec![];
    for key in [OF_PARAMETERS, GROUPS] {
        if let Some(written) = document.remove(key) {
            merge(&mut groups, read(&written, folder, problems), problems);
        }
    }
    if let Some(written) = document.at_mut(OF_NEW_VERSION) {
        let mut upgraded = groups.clone();
        merge(&mut upgraded, read(written, folder, problems), problems);
        written.value = Value::List(upgraded);
    }
    let groups = Tree::new(place, Value::List(groups));
    set_nodes(document, &groups, problems);
    document.set(OF_PARAMETERS, groups);
}

fn refusal(written: &Tree, subject: &Subject) -> Problem {
    let problem = written.problem(format!("a scenario cannot give `{}` groups", subject.name()));
    let of_test = subject.definition().groups();
    match of_test.all().first() {
        Some(group) => problem
            .help(format!("its test declares them: set a size with `parameters.{}`", group.name)),
        None => problem.help("groups run programs: write `protocol = \"process\"` or `\"linux\"`"),
    }
}

/// The groups of a table or a list, each with its `name`, and with the `folder` of its command.
fn read(written: &Tree, folder: &str, problems: &mut Problems) -> Vec<Tree> {
    let mut groups = vec![];
    match &written.value {
        Value::List(items) => groups.clone_from(items),
        Value::Table(table) => {
            for entry in &table.0 {
                let mut group = entry.value.clone();
                if let Some(name) = group.at("name") {
                    let message = format!("this group is called `{}` already", entry.key);
                    problems.push(name.problem(message).help("leave `name` out"));
                }
                group.place = entry.key_place.clone();
                group.set("name", group.made(&json!(entry.key)));
                groups.push(group);
            }
        }
        _ => {}
    }
    if groups.is_empty() {
        problems.push(written.problem("`groups` has no group").help(HELP));
    }
    for group in &mut groups {
        check_keys(group, problems);
        let Some(command) = group.at(COMMAND) else { continue };
        // The paths of a command line are relative to the current folder.
        let is_argument = command.place.is_argument();
        if group.at("folder").is_none_or(|own| is_argument && !own.place.is_argument()) {
            let folder = if is_argument || folder.is_empty() { "." } else { folder };
            group.set("folder", command.made(&json!(folder)));
        }
    }
    groups
}

/// The protocol checks the meaning of the values.
fn check_keys(group: &Tree, problems: &mut Problems) {
    if group.as_table().is_none() {
        let message = format!("a group is a table, not {}", group.kind());
        return problems.push(group.problem(message).help(HELP));
    }
    let Some(mut fields) = Fields::of(group, "a group", problems) else { return };
    fields.get("count").and_then(|tree| node_count(tree, problems));
    fields.get("down_at_most").and_then(|tree| whole::<u32>(tree, 0, problems));
    let command = fields.get(COMMAND).map(one_or_more).unwrap_or_default();
    let faults = fields.get("faults").map(|it| list(it, "`faults`", problems)).unwrap_or_default();
    for word in command.iter().chain(faults).chain(fields.get("name")).chain(fields.get("folder")) {
        text(word, problems);
    }
    fields.get("supervisor").and_then(|tree| text(tree, problems));
    fields.get("config").and_then(|tree| Fields::of(tree, "`config`", problems));
    if group.at("name").is_none() {
        problems.push(group.problem("this group has no `name`").help(HELP));
    }
    fields.finish(&keys::NAMED_GROUP.names, problems);
}

fn name_of(group: &Tree) -> &str {
    group.at("name").and_then(Tree::as_text).unwrap_or_default()
}

/// Replaces the keys of `groups` by those of the `changes` with the same names. The first changes declare the groups.
fn merge(groups: &mut Vec<Tree>, mut changes: Vec<Tree>, problems: &mut Problems) {
    if groups.is_empty() {
        // Beside the groups of a file, one that only the command line has is a misspelling.
        let is_in_file = changes.iter().any(|group| !group.place.is_argument());
        groups.extend(changes.extract_if(.., |group| !is_in_file || !group.place.is_argument()));
    }
    for change in changes {
        let name = name_of(&change);
        let Some(group) = groups.iter_mut().find(|group| name_of(group) == name) else {
            let known: Vec<&str> = groups.iter().map(name_of).collect();
            let problem = change.problem(format!("there is no group `{name}`"));
            problems.push(problem.suggest(name, &known, "groups"));
            continue;
        };
        for entry in change.as_table().iter().flat_map(|table| &table.0) {
            group.set(&entry.key, entry.value.clone());
        }
    }
}

/// The counts of the groups decide the number of nodes.
fn set_nodes(document: &mut Tree, groups: &Tree, problems: &mut Problems) {
    let count = |group: &Tree| group.at("count").and_then(Tree::as_count).unwrap_or(1);
    let total = one_or_more(groups).iter().map(count).fold(0, u32::saturating_add);
    let Some(largest) = one_or_more(groups).iter().max_by_key(|it| count(it)) else { return };
    for nodes in ["nodes", "swarm.nodes"].into_iter().filter_map(|key| document.at(key)) {
        if nodes.as_count() != Some(total) {
            let help = format!("leave this out, and set `groups.{}.count`", name_of(largest));
            problems.push(nodes.problem(format!("the groups have {total} nodes")).help(help));
        }
    }
    document.set("nodes", groups.made(&json!(total)));
}

/// The groups of a rewritten document. It has none while its parameters are wrong.
pub(crate) fn of(document: &Tree, subject: Option<&Subject>) -> Groups {
    let parameters = document.at("parameters").map_or_else(|| json!({}), Tree::to_json);
    let definition = subject.and_then(|it| it.definition().with(&parameters).ok());
    definition.map(|it| it.groups()).unwrap_or_default()
}

impl Scenario {
    /// The names of its groups that have no command of their own.
    #[doc(hidden)]
    pub fn groups_without_command(&self) -> Vec<String> {
        let Some(written) = self.document().at(GROUPS) else { return vec![] };
        let mut groups = read(written, "", &mut Problems::default());
        groups.retain(|group| group.at(COMMAND).is_none());
        groups.iter().map(|group| name_of(group).into()).collect()
    }
}

//! Reads `new_version`: the parameters that an upgrade replaces.

use serde_json::Value as Json;

use orrery_harness::Subject;
use orrery_run::spec::NewVersion;

use super::fields::{Fields, boolean};
use super::parameters::parameters;
use super::plan::Written;
use crate::document::error::{Problem, Problems};
use crate::document::tree::{Entry, Tree, Value};

/// The key in a swarm.
pub(super) const ROLLBACKS: &str = "rollbacks";
const HELP: &str = "write the parameters that an upgrade changes, as in `new_version = { pre_vote = true }` or `new_version = { command = \"python3 new.py\" }`";

/// Reads the new version among the `fields` of a scenario. If there is none, reports what needs one.
pub(super) fn new_version(
    fields: &mut Fields<'_>,
    plan: &Written<'_>,
    nodes: Option<(u32, &Tree)>,
    subject: Option<&Subject>,
    problems: &mut Problems,
) -> Option<NewVersion> {
    let rollbacks = fields.get("swarm").and_then(|tree| tree.as_table()?.get(ROLLBACKS));
    let Some(entry) = fields.entry("new_version") else {
        let mut upgrades = plan.iter().filter(|(item, _)| item.action.version().is_some());
        let upgrade = upgrades.find_map(|(item, tree)| tree.as_table()?.get(item.action.word()));
        if let Some(Entry { key, key_place, .. }) = upgrade.or(rollbacks) {
            let message = format!("`{key}` needs a new version, but the scenario has none");
            problems.push(Problem::at(key_place, message).help(HELP));
        }
        return None;
    };
    let (Some(changes), Json::Object(json)) = (entry.value.as_table(), entry.value.to_json())
    else {
        let message = format!("`new_version` is {}, not a table", entry.value.kind());
        problems.push(entry.value.problem(message).help(HELP));
        return None;
    };
    // An error in `parameters` would be reported twice.
    if problems.is_empty() {
        let mut all =
            fields.get("parameters").and_then(Tree::as_table).cloned().unwrap_or_default();
        all.0.retain(|old| changes.get(&old.key).is_none());
        all.0.extend(changes.0.iter().cloned());
        let value = Tree::new(entry.value.place.clone(), Value::Table(all));
        parameters(Some(&Entry { value, ..entry.clone() }), nodes, subject, problems);
    }
    let is_one_way = rollbacks.and_then(|it| boolean(&it.value, problems)) == Some(false);
    Some(NewVersion { parameters: json, is_one_way })
}

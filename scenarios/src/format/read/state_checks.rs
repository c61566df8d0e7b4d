//! Reads the invariants that take one line, such as `check.agree`. Only a run knows whether the nodes have these fields.

use orrery_run::spec::{LogFields, StateCheck};
use orrery_sim::groups::Groups;

use super::fields::{Fields, one_or_more, text, whole};
use crate::document::error::{Problem, Problems};
use crate::document::tree::{Entry, Tree};
use crate::format::keys::{self, GROUPS};

const LOG_KEYS: [&str; 4] = ["log", "committed", "compacted", "first_index"];

/// Reads their keys among the `fields` of `check`.
pub(super) fn all(
    fields: &mut Fields<'_>,
    groups: &Groups,
    problems: &mut Problems,
) -> Vec<StateCheck> {
    let mut checks = state_checks(fields, problems);
    if let Some(tree) = fields.get(GROUPS) {
        checks.extend(of_groups(tree, groups, problems));
    }
    checks
}

fn state_checks(fields: &mut Fields<'_>, problems: &mut Problems) -> Vec<StateCheck> {
    let mut checks = vec![];
    for tree in fields.get("agree").map(one_or_more).unwrap_or_default() {
        checks.extend(agreement(tree, problems));
    }
    for tree in fields.get("durable").map(one_or_more).unwrap_or_default() {
        checks.extend(path(tree, problems).map(StateCheck::Durable));
    }
    for tree in fields.get("one_per_epoch").map(one_or_more).unwrap_or_default() {
        checks.extend(text(tree, problems).map(|role| StateCheck::OnePerEpoch(role.into())));
    }
    for tree in fields.get("leader_has_committed").map(one_or_more).unwrap_or_default() {
        checks.extend(completeness(tree, problems));
    }
    for tree in fields.get("never_decreases").map(one_or_more).unwrap_or_default() {
        checks.extend(path(tree, problems).map(StateCheck::NeverDecreases));
    }
    checks
}

/// Reads `check.groups`, which has the same keys for each group.
fn of_groups(tree: &Tree, groups: &Groups, problems: &mut Problems) -> Vec<StateCheck> {
    let Some(table) = tree.as_table() else {
        let help = "write `[check.groups.NAME]`, and below it the invariants of that group";
        problems.push(tree.problem("`check.groups` has a table for each group").help(help));
        return vec![];
    };
    let known: Vec<&str> = groups.all().iter().map(|group| group.name.as_str()).collect();
    let mut checks = vec![];
    for Entry { key: name, key_place, value } in &table.0 {
        let problem = Problem::at(key_place, format!("there is no group `{name}`"));
        if known.is_empty() {
            problems.push(problem.help(format!("declare it with `[groups.{name}]`")));
        } else if !known.contains(&name.as_str()) {
            problems.push(problem.suggest(name, &known, "groups"));
        } else if let Some(mut fields) = Fields::of(value, "the check of a group", problems) {
            let own = state_checks(&mut fields, problems);
            checks.extend(own.into_iter().map(|check| check.in_group(name)));
            fields.finish(&keys::INVARIANTS.names, problems);
        }
    }
    checks
}

/// The key of `check` that states an invariant.
pub(super) const fn key(check: &StateCheck) -> &'static str {
    match check {
        StateCheck::InGroup(..) => GROUPS,
        StateCheck::Durable(_) => "durable",
        StateCheck::OnePerEpoch(_) => "one_per_epoch",
        StateCheck::LeaderHasCommitted(_) => "leader_has_committed",
        StateCheck::NeverDecreases(_) => "never_decreases",
        _ => "agree",
    }
}

fn agreement(tree: &Tree, problems: &mut Problems) -> Option<StateCheck> {
    let wrong = || {
        let help = r#"write `{ log = "log", committed = "commit_index" }`, `{ value = "decision" }` or `{ state = "store", applied = "last_applied" }`"#;
        tree.problem(
            "nodes agree on a `log`, on a `value`, or on a `state` at an `applied` position",
        )
        .help(help)
    };
    if tree.as_table().is_none() {
        problems.push(wrong());
        return None;
    }
    let mut fields = Fields::of(tree, "`agree`", problems)?;
    let others = ["value", "state", "applied"].map(|key| fields.get(key));
    let of_log = LOG_KEYS.map(|key| fields.get(key));
    fields.finish(&keys::AGREEMENT.names, problems);
    match (others, of_log) {
        ([Some(value), None, None], [None, None, None, None]) => {
            path(value, problems).map(StateCheck::AgreedValue)
        }
        ([None, Some(state), Some(applied)], [None, None, None, None]) => {
            Some(StateCheck::AgreedState {
                state: path(state, problems)?,
                applied: path(applied, problems)?,
            })
        }
        ([None, None, None], [Some(_), ..]) => log(of_log, problems).map(StateCheck::AgreedLog),
        _ => {
            problems.push(wrong());
            None
        }
    }
}

fn completeness(tree: &Tree, problems: &mut Problems) -> Option<StateCheck> {
    if tree.as_table().is_some() {
        let mut fields = Fields::of(tree, "`leader_has_committed`", problems)?;
        let written = LOG_KEYS.map(|key| fields.get(key));
        fields.finish(&keys::COMMITTED_LOG.names, problems);
        if let [Some(_), Some(_), ..] = written {
            return log(written, problems).map(StateCheck::LeaderHasCommitted);
        }
    }
    let problem = tree.problem("`leader_has_committed` needs a `log` and its `committed` position");
    problems.push(problem.help(r#"write `{ log = "log", committed = "commit_index" }`"#));
    None
}

/// `written` has the values of [`LOG_KEYS`].
fn log(written: [Option<&Tree>; 4], problems: &mut Problems) -> Option<LogFields> {
    let [entries, committed, compacted, first_index] = written;
    let mut log = LogFields::default();
    log.entries = path(entries?, problems)?;
    log.committed = committed.and_then(|tree| path(tree, problems));
    log.compacted = compacted.and_then(|tree| path(tree, problems));
    log.first_index = first_index.and_then(|tree| whole(tree, 0, problems));
    Some(log)
}

/// One field or several.
pub(super) fn paths(tree: &Tree, problems: &mut Problems) -> Vec<String> {
    one_or_more(tree).iter().filter_map(|tree| path(tree, problems)).collect()
}

fn path(tree: &Tree, problems: &mut Problems) -> Option<String> {
    let path = text(tree, problems)?;
    if path.split('.').any(str::is_empty) {
        let help = "name a field of the nodes' state, as in `term` or `acceptor.promised`";
        problems.push(tree.problem(format!("`{path}` names no field")).help(help));
    }
    Some(path.into())
}

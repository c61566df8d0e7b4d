//! Fills in what a file without `format` leaves out.

use orrery_harness::Subject;
use orrery_sim::Duration;
use orrery_sim::base::Base;
use orrery_sim::ledger::Family;
use serde_json::json;

use super::{FaultKind, RANDOM_FAULTS, short};
use crate::cases::catalogue::Catalogue;
use crate::cases::overrides::Override;
use crate::cases::scenario::{Scenario, plain};
use crate::document::error::Problems;
use crate::document::tree::{Tree, Value, parse_other_file};
use crate::format::read::boolean;

/// The setting of a protocol without a base.
const PLAIN: &str = r#"
nodes = 3
stop_at = "10s"
link = { latency = { uniform = "8ms..14ms" } }
"#;
/// Every base has time to recover from a fault at this time. A later fault makes the run as much longer.
const LAST_FAULT: Duration = Duration::from_secs(6);
/// The keys that a file takes from its base.
pub(super) const INHERITED: [&str; 9] =
    ["nodes", "stop_at", "parameters", "link", "disk", "clients", "swarm", "liveness", "check"];

/// Further keys that change the conditions of a run.
pub(super) const WORLD: [&str; 5] = ["plan", "links", "geography", "topology", "clocks"];

/// A file with `format` says everything itself, so its run never depends on a base.
pub(crate) fn starts_from_base(document: &Tree) -> bool {
    document.at("format").is_none()
}

pub(super) fn base_of(subject: Option<&Subject>) -> Option<&'static Base> {
    subject?.definition().base().filter(|base| !base.scenario.is_empty())
}

/// Copies from the base the values that overrides reach into, such as `clients.mix` for `clients.mix.put`. So an override changes
/// one value of the whole scenario, and the rest stays.
pub(crate) fn inherit_before(
    overrides: &[Override],
    document: &mut Tree,
    subject: Option<&Subject>,
) {
    let paths = overrides.iter().map(|change| change.key.split('.').collect::<Vec<_>>());
    let mut deep = paths.filter(|path| path.len() > 2 && INHERITED.contains(&path[0])).peekable();
    if !starts_from_base(document) || deep.peek().is_none() {
        return;
    }
    let mut changed = document.clone();
    for change in overrides {
        change.apply(&mut changed, subject, &mut Problems::default());
    }
    let base = setting(&plain(&changed), subject);
    for path in deep {
        let outer = path[..2].join(".");
        // Another distribution replaces that of the base.
        let is_law = crate::format::keys::LAW.names.contains(&path[2]);
        if let Some(value) = base.at(&outer)
            && document.at(&outer).is_none()
            && (value.at(path[2]).is_some() || !is_law)
            && matches!(value.value, Value::Table(_) | Value::List(_))
        {
            document.set(&outer, value.clone());
        }
    }
}

pub(super) fn is_random(document: &Tree) -> bool {
    document.at(RANDOM_FAULTS).is_some_and(|it| matches!(it.value, Value::Boolean(true)))
}

/// The whole scenario whose values `document` changes.
fn setting(document: &Tree, subject: Option<&Subject>) -> Tree {
    let random =
        if is_random(document) { subject.and_then(|it| random(document, it)) } else { None };
    let mut base = random.unwrap_or_else(|| usual(subject));
    leave_out_conflicts(&mut base, document, subject);
    base
}

/// Lets a run that misses a goal of `document` be unknown in place of failing, unless the user has stated otherwise.
pub(super) fn make_goals_tentative(document: &mut Tree) {
    if document.at("check.goals").is_some() && document.at("check.tentative_goals").is_none() {
        document.set("check.tentative_goals", document.made(&json!(true)));
    }
}

/// Whether an override states goals. The user's own goals always bind.
pub(super) fn states_goals(overrides: &[Override]) -> bool {
    overrides.iter().any(|change| change.key.starts_with("check.goals"))
}

/// Makes the goals of the random faults in `chaos` tentative, unless `document` has goals of its own, which must bind.
pub(super) fn loosen_goals(chaos: &mut Tree, document: &Tree) {
    if document.at("check.goals").is_some() || document.at("check.converge").is_some() {
        chaos.remove("check.goals");
    }
    make_goals_tentative(chaos);
}

/// Adds each key of the base that `document` lacks, also inside its tables.
pub(super) fn inherit(
    document: &mut Tree,
    subject: Option<&Subject>,
    last_fault: Duration,
    problems: &mut Problems,
) {
    let is_random = document.at(RANDOM_FAULTS).and_then(|it| boolean(it, problems)) == Some(true);
    if starts_from_base(document) {
        if let Some(check) = document.at("check").filter(|it| it.as_table().is_none()) {
            let help = "remove it: all checks of the protocol are on";
            problems.push(check.problem("`check` is a table of further checks").help(help));
            document.remove("check");
        }
        let mut base = setting(document, subject);
        match document.at("stop_at").and_then(Tree::as_duration) {
            Some(end) => {
                lengthen(&mut base, end);
                short::fit_swarm(&mut base, end);
            }
            None => extend(&mut base, last_fault),
        }
        merge(document, &base, &INHERITED);
    }
    if is_random && document.at("swarm").is_none() {
        document.set("swarm", document.made(&json!({})));
    }
}

/// Gives a file without clients `count` of the base's clients.
pub(super) fn add_clients(document: &mut Tree, count: Tree, subject: Option<&Subject>) {
    let mut base = usual(subject);
    leave_out_conflicts(&mut base, &plain(document), subject);
    if let Some(clients) = base.remove("clients") {
        document.set("clients", clients);
    }
    document.set("clients.count", count);
}

/// The document of the protocol's base.
pub(super) fn usual(subject: Option<&Subject>) -> Tree {
    parse("the protocol's base", base_of(subject).map_or(PLAIN, |base| base.scenario))
}

/// The document of the built-in scenario with the protocol's random faults.
pub(super) fn chaos(document: &Tree, subject: &Subject) -> Option<Tree> {
    let scenario = chaos_scenario(document, subject.name())?;
    Some(plain(&parse(scenario.name(), scenario.text())))
}

fn chaos_scenario(document: &Tree, protocol: &str) -> Option<Scenario> {
    let catalogue = Catalogue::builtin();
    // Three-phase commit is safe only with crashes, on timely links.
    if protocol == "commit" && is_three_phase(document) {
        return catalogue.get("commit/three-phase-chaos");
    }
    catalogue.get(catalogue.chaos_of_protocol(protocol)?)
}

fn is_three_phase(document: &Tree) -> bool {
    document.at("parameters.variant").and_then(Tree::as_text) == Some("three-phase")
}

pub(super) fn parse(name: &str, text: &str) -> Tree {
    parse_other_file(name, text, &mut Problems::default())
}

/// The setting for random faults, without what the keys of `document` make false.
fn random(document: &Tree, subject: &Subject) -> Option<Tree> {
    base_of(Some(subject))?;
    let mut base = chaos(document, subject)?;
    let end = |tree: &Tree| tree.at("stop_at").and_then(Tree::as_duration);
    let settings = INHERITED.into_iter().filter(|key| !["nodes", "stop_at", "check"].contains(key));
    let mut keys = (settings.chain(FaultKind::all().map(FaultKind::word))).chain(WORLD);
    let is_changed = keys.any(|key| document.at(key).is_some_and(|own| differs(own, base.at(key))))
        || end(document).is_some_and(|own| Some(own) < end(&base));
    // The deadlines of its goals fit only its own links, clients and timeouts.
    let mut fits_goals = !is_changed;
    if let Some(nodes) = document.at("nodes").and_then(Tree::as_count) {
        base.remove("swarm.nodes");
        let parameters = base.at("parameters").map_or_else(|| json!({}), Tree::to_json);
        if subject.complete_parameters(&parameters, nodes).is_err() {
            base.remove("parameters");
            fits_goals = false;
        }
    }
    if !fits_goals {
        loosen_goals(&mut base, document);
    }
    // The user has named neither these probes nor these faults. One node, for example, has no link to cut.
    if is_changed || document.at("nodes").is_some() {
        base.remove("check.sometimes");
        base.set("check.harmless", base.made(&json!(Family::ALL.map(Family::name)[..])));
    }
    // Its times fit the usual timeouts, which are parameters.
    if document.at("parameters").is_some_and(|own| differs(own, base.at("parameters"))) {
        base.remove("swarm.adaptive");
    }
    // The usual check is added later, if there are requests.
    base.remove("check.history");
    Some(base)
}

/// Whether `own` has a value that `usual` lacks.
fn differs(own: &Tree, usual: Option<&Tree>) -> bool {
    let Some(usual) = usual else { return true };
    let Some(table) = own.as_table() else { return own.to_json() != usual.to_json() };
    // As in `merge`, the values within a table replace those of the base as a whole.
    table
        .0
        .iter()
        .any(|entry| usual.at(&entry.key).map(Tree::to_json) != Some(entry.value.to_json()))
}

/// Removes the keys of `base` that the file replaces by other keys.
pub(super) fn leave_out_conflicts(base: &mut Tree, document: &Tree, subject: Option<&Subject>) {
    for (own, replaced) in [("geography", "link.latency"), ("clients.rate", "clients.think")] {
        if document.at(own).is_some() {
            base.remove(replaced);
        }
    }
    if (has_requests(document) || document.at("play").is_some())
        && document.at("clients.mix").is_none()
    {
        for key in ["clients.mix", "clients.keys", "clients.think", "clients.until"] {
            base.remove(key);
        }
    }
    if base.at("clients.keys").and_then(Tree::as_text) == Some("$nodes") {
        let nodes = document.at("nodes").or(base.at("nodes")).and_then(Tree::as_count);
        base.set("clients.keys", base.made(&json!(nodes.unwrap_or(0).max(2))));
    }
    // Parts and groups determine the number of nodes.
    let definition = subject.map(|subject| subject.definition());
    if definition.is_some_and(|it| !it.part_statistics().is_empty() || !it.groups().is_empty()) {
        base.remove("nodes");
    }
}

pub(super) fn has_requests(document: &Tree) -> bool {
    document.items("plan").iter().any(|item| item.at("request").is_some())
}

/// Gives the run of `base` time to recover from a late fault.
pub(super) fn extend(base: &mut Tree, last_fault: Duration) {
    let more = last_fault.as_nanos().saturating_sub(LAST_FAULT.as_nanos());
    postpone(base, &["stop_at", "clients.until"], more);
}

/// Lets the random faults and the requests of `base` go on in a longer run. The quiet time before the end keeps its length.
pub(super) fn lengthen(base: &mut Tree, end: Duration) {
    let Some(usual_end) = base.at("stop_at").and_then(Tree::as_duration) else { return };
    let more = end.as_nanos().saturating_sub(usual_end.as_nanos());
    postpone(base, &["swarm.until", "clients.until"], more);
}

fn postpone(base: &mut Tree, keys: &[&str], nanoseconds: u64) {
    for key in keys {
        if let Some(time) = base.at(key).and_then(Tree::as_duration) {
            let later = Duration::from_nanos(time.as_nanos().saturating_add(nanoseconds));
            base.set(key, base.made(&json!(later.to_string())));
        }
    }
}

/// Adds each of these `keys` of `base` that `document` lacks, and within their tables each key that it lacks there.
pub(super) fn merge(document: &mut Tree, base: &Tree, keys: &[&str]) {
    for &key in keys {
        let Some(usual) = base.at(key) else { continue };
        match (document.at_mut(key).map(|own| &mut own.value), usual.as_table()) {
            (None, _) => document.set(key, usual.clone()),
            (Some(Value::Table(own)), Some(usual)) => {
                for entry in &usual.0 {
                    if own.get(&entry.key).is_none() {
                        own.0.push(entry.clone());
                    }
                }
            }
            (Some(_), _) => {}
        }
    }
}

//! What a pass must not hide: the checks that a scenario lacks, each with the line that adds it.

use orrery_harness::{Case, Subject};
use orrery_sim::plan::Action;
use orrery_sim::{SimTime, Topology};
use serde_json::{Value as Json, json};

use super::base::{base_of, chaos, leaves_out_goals, usual};
use crate::catalogue::is_builtin;
use crate::overrides::Override;
use crate::scenario::Scenario;
use crate::tree::Tree;
use crate::write;

impl Scenario {
    /// What was not checked in the runs of `case`, and how to change that. `is_idle` says that no node has sent a message.
    #[doc(hidden)]
    pub fn unchecked(
        &self,
        case: &Case,
        overrides: &[Override],
        subject: &dyn Subject,
        is_idle: bool,
    ) -> Vec<String> {
        let mut remarks = vec![];
        if self.drops_goals(overrides) {
            remarks.push(String::from("the scenario's goals, because this run leaves its script"));
        }
        let document = self.document_for(overrides, Some(subject));
        if leaves_out_goals(&document, subject) {
            remarks.push(String::from(
                "the goals that come with these random faults, because their deadlines fit only the usual setting",
            ));
        }
        if overrides.iter().any(|change| ["duration", "stop_at"].contains(&&*change.key)) {
            remarks.extend(quiet_end(case));
        }
        if self.starts_from_base() || self.is_whole_base() {
            remarks.extend(other_meaning(case, overrides, subject));
        }
        let is_builtin = is_builtin(self.name(), self.text()) || self.is_whole_base();
        if self.saved_failure().is_some() || (is_builtin && !self.is_off_script(overrides)) {
            return remarks;
        }
        let mut items = case.plan.items.iter().chain(&case.interventions);
        let has_requests = (case.clients.count > 0 && case.clients.workload.is_some())
            || items.any(|item| matches!(item.action, Action::Request { .. }));
        // A machine can work by itself, and its goals and its checker see what it prints.
        let is_watched = !case.checks.goals.is_empty() || !case.parameters["checker"].is_null();
        if is_idle && !has_requests && !(is_watched && subject.name() == "linux") {
            remarks.push(idle(case, &document, subject));
        }
        let has_checker = ["workload", "checker"].iter().any(|key| !case.parameters[key].is_null());
        if has_requests
            && case.checks.judged().next().is_none()
            && self.document().at("check.history").is_none()
            && !has_checker
            && let Some(check) = usual_history(case, &document, subject)
        {
            let remedy = match self.document().at("check") {
                _ if is_builtin => format!("Add --set 'check.history={check}'"),
                Some(_) => format!("Add to the table `check`:\nhistory = {check}"),
                None => format!("Add at the top of the file:\ncheck.history = {check}"),
            };
            remarks.push(format!("the clients' history. {remedy}"));
        }
        remarks
    }
}

/// Names the setting that gives an option its expected meaning, if the base lacks that setting.
///
/// The bases cannot take these settings over, because tokens hash them.
fn other_meaning(case: &Case, overrides: &[Override], subject: &dyn Subject) -> Option<String> {
    let parameters = subject.complete_parameters(&case.parameters, case.nodes).ok()?;
    let is_default = |key: &str, value: Json| {
        parameters[key] == value && !overrides.iter().any(|change| change.key.ends_with(key))
    };
    if case.links.topology != Topology::Clique && is_default("space", json!("uniform")) {
        let space =
            if matches!(case.links.topology, Topology::Grid { .. }) { "grid" } else { "ring" };
        return Some(format!(
            "gossip between neighbours, because a node picks any partner, with or without a link. With `--set space={space}` in place of the topology, it prefers near partners"
        ));
    }
    let has_faults = case.swarm.is_some() || !case.plan.items.is_empty();
    if subject.name() == "dynamo" && has_faults && is_default("sloppy", json!(false)) {
        return Some(String::from(
            "sloppy quorums, because only the owners of a key count here. With `--set sloppy=true`, a node that keeps a hint stands in for an owner, as in Dynamo",
        ));
    }
    None
}

/// Says so if the random faults or the requests end before the middle of the run.
fn quiet_end(case: &Case) -> Option<String> {
    let is_early = |end: &SimTime| end.as_nanos() < case.stop_at.as_nanos() / 2;
    let (what, key, end) = match case.swarm.as_ref().map(|swarm| swarm.until).filter(is_early) {
        Some(end) => ("random faults", "swarm.until", end),
        None => ("requests", "clients.until", Some(case.clients.until).filter(is_early)?),
    };
    let end = end.since(SimTime::ZERO);
    Some(format!("{what} after {end}, because they end then. `--set {key}=TIME` moves that"))
}

fn idle(case: &Case, document: &Tree, subject: &dyn Subject) -> String {
    let fact = "nothing happened: no client made a request, and no node sent a message";
    if case.clients.workload.is_some() {
        return format!("{fact}. Add --clients 2");
    }
    let example = chaos(document, subject).unwrap_or_else(|| usual(Some(subject)));
    let Some(mix) = example.at("clients.mix") else { return fact.into() };
    let keys = example.at("clients.keys").and_then(Tree::as_count).map(|keys| keys.min(2));
    let clients = json!({ "count": 2, "keys": keys, "mix": mix.to_json() });
    format!("{fact}. Write at the top of the file:\nclients = {}", write::json(&clients))
}

/// The value of `check.history` that fits the protocol. `None` if only its invariants can judge its responses.
fn usual_history(case: &Case, document: &Tree, subject: &dyn Subject) -> Option<String> {
    let linearizable = |model: &str| write::json(&json!({ "linearizable": model }));
    if let Some(base) = base_of(Some(subject)) {
        return base.history.map(linearizable);
    }
    if let Some(model) = subject.models().first() {
        return Some(linearizable(model));
    }
    if let Some(example) = chaos(document, subject) {
        return Some(write::json(&example.at("check.history")?.to_json()));
    }
    let mix = &case.clients.workload.as_ref()?.mix;
    let has_any = |kinds: [&str; 2]| mix.keys().any(|kind| kinds.contains(&&*kind.to_lowercase()));
    (has_any(["get", "read"]) && has_any(["put", "write"])).then(|| linearizable("kv"))
}

//! What a pass must not hide: the faults and requests that a run lacks.

use orrery_harness::Subject;
use orrery_run::spec::Case;
use orrery_sim::SimTime;
use orrery_sim::plan::Action;
use serde_json::json;

use super::base::{chaos, usual};
use super::fault_model::tolerates_no_faults;
use super::names::builtin_registry;
use crate::cases::catalogue::is_builtin;
use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;
use crate::document::tree::Tree;
use crate::format::write;

impl Scenario {
    /// What was not checked in the runs of `case`, and how to change that. `is_idle` says that no node has sent a message.
    #[doc(hidden)]
    pub fn unchecked(
        &self,
        case: &Case,
        overrides: &[Override],
        subject: &Subject,
        is_idle: bool,
    ) -> Vec<String> {
        let mut remarks = vec![];
        if overrides.iter().any(Override::sets_end) {
            remarks.extend(quiet_end(case));
        }
        if case.swarm.is_some() && tolerates_no_faults(case, subject.definition()) {
            remarks.push(String::from(
                "random faults, because the protocol's fault model allows no crash, pause, partition, loss or delay",
            ));
        }
        let is_builtin = is_builtin(self.name(), self.text()) || self.is_whole_base();
        if self.saved_failure().is_some()
            || (is_builtin && !self.is_off_script(&builtin_registry(), overrides))
        {
            return remarks;
        }
        let mut items = case.plan.items.iter().chain(&case.interventions);
        let has_requests = (case.clients.count > 0 && case.clients.workload.is_some())
            || items.any(|item| matches!(item.action, Action::Request { .. }));
        // A machine can work by itself, and its goals and its checker see what it prints.
        let is_watched = !case.checks.goals.is_empty() || !case.parameters["checker"].is_null();
        if is_idle && !has_requests && !(is_watched && subject.name() == "linux") {
            remarks.push(idle(case, &self.document_for(overrides, Some(subject)), subject));
        }
        remarks
    }
}

/// Says so if the scenario itself ends its random faults or its requests before the middle of the run.
fn quiet_end(case: &Case) -> Option<String> {
    let is_early = |end: &SimTime| end.as_nanos() < case.stop_at.as_nanos() / 2;
    let (what, key, end) = match case.swarm.as_ref().map(|swarm| swarm.until).filter(is_early) {
        Some(end) => ("random faults", "swarm.until", end),
        None => ("requests", "clients.until", Some(case.clients.until).filter(is_early)?),
    };
    let end = end.since(SimTime::ZERO);
    Some(format!("{what} after {end}, because they end then. `--set {key}=TIME` moves that"))
}

fn idle(case: &Case, document: &Tree, subject: &Subject) -> String {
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

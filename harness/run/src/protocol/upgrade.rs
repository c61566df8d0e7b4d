//! Runs in which nodes are upgraded to a new version, and rolled back.

use std::sync::Arc;

use serde_json::{Map, Value as Json};

use orrery_sim::erased::AnyNode;
use orrery_sim::ledger::Family;
use orrery_sim::registration::FaultModel;
use orrery_sim::{NodeId, World};

pub use orrery_sim::plan::Version;

use crate::protocol::definition::Definition;
use crate::protocol::host::{Host, REAL_TIME};
pub use crate::protocol::versioned::Versioned;
use crate::spec::case::{Case, CaseError};
use crate::spec::plan::PlanItem;
pub use crate::spec::settings::NewVersion;

impl Case {
    /// The run in which all nodes start with the parameters of the new version, if there is one.
    pub fn upgraded(&self) -> Option<Self> {
        let changes = self.new_version.clone()?.parameters;
        // A property test has no parameters at all.
        let mut parameters = if self.parameters.is_null() {
            Json::Object(Map::new())
        } else {
            self.parameters.clone()
        };
        parameters.as_object_mut()?.extend(changes);
        Some(Self { parameters, new_version: None, ..self.clone() })
    }

    /// The versions that a hunt may install. Without a swarm, it rolls back only if the plan does.
    #[doc(hidden)]
    pub fn installable(&self) -> &'static [Version] {
        let Some(new) = &self.new_version else { return &[] };
        let mut planned = self.plan.items.iter().filter_map(|item| item.action.version());
        let rolls_back = self.swarm.is_some() || planned.any(|version| version == Version::Old);
        if rolls_back && !new.is_one_way { &[Version::New, Version::Old] } else { &[Version::New] }
    }
}

/// The faults that all versions of `case` tolerate. `old` has its initial parameters.
pub fn fault_model(old: &dyn Definition, case: &Case) -> FaultModel {
    let mut model = old.fault_model(case.nodes);
    if let Some(Ok(new)) = case.upgraded().map(|case| old.with(&case.parameters))
        && new.set_up(case.nodes).is_ok()
    {
        let new = new.fault_model(case.nodes);
        model.families.retain(|family| new.families.contains(family));
        model.down_at_most = model.down_at_most.min(new.down_at_most);
        model.drift_ppb = model.drift_ppb.min(new.drift_ppb);
        model.bears_harsh &= new.bears_harsh;
    }
    model
}

/// Whether swarms and hunts may upgrade nodes. An upgrade is a crash and a restart, so the protocol must tolerate those. A
/// property test claims that by `.upgrade_to`, whatever its other faults are.
pub fn may_draw(definition: &dyn Definition, model: &FaultModel) -> bool {
    let tolerates = |family| model.families.contains(&family);
    definition.is_property_test() || (tolerates(Family::Crash) && tolerates(Family::Restart))
}

/// Refuses a new version that only the swarm could install, if the swarm may not.
pub(crate) fn check_restarts(
    definition: &dyn Definition,
    case: &Case,
    model: &FaultModel,
) -> Result<(), CaseError> {
    if case.swarm.is_none() || case.new_version.is_none() || may_draw(definition, model) {
        return Ok(());
    }
    let mut items = case.plan.items.iter().chain(&case.interventions);
    if items.any(|item| item.action.version().is_some()) {
        return Ok(());
    }
    Err(CaseError(format!(
        "`new_version`: an upgrade restarts a node, and the fault model of `{}` has no restarts with these parameters. \
         To see what one does, put an `upgrade` into the plan",
        definition.name()
    )))
}

/// Refuses an upgrade in a case without a new version.
pub(crate) fn check(case: &Case, item: &PlanItem) -> Result<(), CaseError> {
    if item.action.version().is_some() && case.new_version.is_none() {
        return Err(CaseError(format!(
            "`{}` needs a new version: add `new_version` to the scenario, or `.upgrade_to` to the test",
            item.action.word()
        )));
    }
    Ok(())
}

/// Gives `world` the new version of `case`, if there is one, and returns its definition.
pub(crate) fn set_up(
    old: &dyn Definition,
    case: &Case,
    world: &mut World<AnyNode>,
) -> Result<Option<Arc<dyn Definition>>, CaseError> {
    let Some(mut upgraded) = case.upgraded() else {
        return case.plan.items.iter().try_for_each(|item| check(case, item)).map(|()| None);
    };
    let wrong = |problem: String| CaseError(format!("`new_version`: {problem}"));
    let mut new = old.with(&upgraded.parameters).map_err(wrong)?;
    if let Some(host) = new.host() {
        new = host.prepare(&mut upgraded).map_err(wrong)?;
        if [case, &upgraded].iter().any(|case| case.parameters[REAL_TIME] == true) {
            return Err(wrong(String::from(
                "a program that runs in real time cannot be upgraded; add `--turns` for Python or Node.js, or use a library in both versions",
            )));
        }
    }
    let configs = new.set_up_upgraded(case.nodes).map_err(wrong)?;
    let shape = |it: &dyn Definition| (it.parts(), it.groups(), it.host().and_then(Host::workload));
    if configs.len() != world.node_count() as usize || shape(old) != shape(&*new) {
        return Err(wrong("it must have the nodes and the workload of the old version".into()));
    }
    let checked = old.monitors(case.nodes).names();
    let mut claimed = new.monitors(case.nodes).names().into_iter();
    if let Some(name) = claimed.find(|name| !checked.contains(name))
        && case.checks.invariants.is_none()
    {
        return Err(wrong(format!(
            "its invariant `{name}` cannot be checked, because the old version lacks it; list the others in `check.always`"
        )));
    }
    world.set_new_version(configs);
    Ok(Some(new))
}

/// The version of each node, as a fact of a failure. `None` if no node was upgraded.
pub(crate) fn fact(world: &World<AnyNode>, nodes: u32) -> Option<String> {
    NodeId::all(nodes).find_map(|id| world.installed(id))?;
    let groups = [
        (Some(Version::New), "upgraded from the old to the new version"),
        (Some(Version::Old), "rolled back from the new to the old version"),
        (None, "never upgraded"),
    ];
    let told = groups.into_iter().filter_map(|(installed, words)| {
        let ids = NodeId::all(nodes).filter(|id| world.installed(*id) == installed);
        let ids: Vec<String> = ids.map(|id| id.to_string()).collect();
        (!ids.is_empty()).then(|| format!("{words}: {}", ids.join(", ")))
    });
    Some(told.collect::<Vec<_>>().join("; "))
}

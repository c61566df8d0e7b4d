//! Invariants that a user states in one line, such as that nodes agree on a log, or that a field survives a restart.
//!
//! They become ordinary monitors beside those of the protocol, so every search checks them.
//!
//! | what is checked | cost of an event |
//! |---|---|
//! | a growing list of a Rust node, also with `.agrees_on_log` | constant |
//! | the same in a hunt's episode, in an exploration, or after an intervention | one pass over the list |
//! | an agreed map, `.agrees_on_entries` or a `state` | one pass over all entries; a run reads a large `state` at intervals |
//! | `leader_has_committed` | one pass at each election |
//! | a durable map or set | constant; a run [samples](durable) the states of a node with much data |
//! | any other change of a durable field | a restart from the whole journal |
//! | a program | it shows its whole state, so keep its runs short |
//!
//! In a list of more than 48 elements, an event reads only the end. The rest is read at intervals, at a crash and at the
//! end of the run. A long journal is treated likewise.

pub(crate) mod agreement;
mod applied;
mod completeness;
mod convergence;
mod decided;
mod durable;
mod election;
mod fields;
mod hashes;
mod invariant;
pub(crate) mod log_positions;
pub(crate) mod members;
mod monotonic;
mod panel;
mod printed;
pub(crate) mod scoped;
mod versions;

use std::sync::Arc;

use orrery_sim::erased::AnyNode;
use orrery_sim::{Digest, Monitor, Panel, Value, World};

use crate::protocol::definition::Definition;
use crate::spec::case::{Case, CaseError};
use crate::spec::state_check::{LogFields, StateCheck};
use crate::support::names::constant;
use crate::support::panics;

use agreement::{Agreement, Decisions};
use applied::EqualStates;
use completeness::Completeness;
pub(crate) use convergence::Convergence;
use decided::Decided;
use durable::{Copies, Prints, Restarts};
use election::OnePerEpoch;
use invariant::Invariant;
use log_positions::{Origin, Slot};
pub(crate) use members::Cluster;
use monotonic::Monotonic;
pub(super) use panel::Joined;
use printed::EachState;
use scoped::Scoped;

impl StateCheck {
    fn paths(&self) -> Vec<&str> {
        match self {
            Self::InGroup(_, check) => check.paths(),
            Self::OnePerEpoch(_) => vec![],
            Self::Durable(field) | Self::AgreedValue(field) | Self::NeverDecreases(field) => {
                vec![field]
            }
            Self::AgreedState { state, applied } => vec![state, applied],
            Self::AgreedLog(log) | Self::LeaderHasCommitted(log) => [&log.entries]
                .into_iter()
                .chain(&log.committed)
                .chain(&log.compacted)
                .map(String::as_str)
                .collect(),
        }
    }

    /// `started` are the nodes after their start.
    fn monitor(
        self,
        started: &[&AnyNode],
        shows_json: bool,
    ) -> Result<Box<dyn Monitor<AnyNode>>, String> {
        let name = constant(&self.name())?;
        let origin = |log: &LogFields| {
            started.iter().find_map(|node| Origin::of(log, node)).unwrap_or_default()
        };
        Ok(match &self {
            Self::InGroup(..) => return Err("an invariant has at most one group".into()),
            Self::Durable(field) if shows_json => Box::new(Restarts::new(name, constant(field)?)),
            Self::Durable(field) => Box::new(Copies::new(name, constant(field)?)),
            Self::AgreedValue(_) => self.agreement(name, Origin::default(), shows_json),
            Self::AgreedLog(log) => self.agreement(name, origin(log), shows_json),
            Self::AgreedState { state, applied } => {
                EqualStates::new(constant(state)?, constant(applied)?, shows_json).named(name)
            }
            Self::OnePerEpoch(role) => OnePerEpoch::new(constant(role)?, shows_json).named(name),
            Self::LeaderHasCommitted(log) => {
                Completeness::new(log.clone(), origin(log), shows_json).named(name)
            }
            Self::NeverDecreases(field) => Monotonic::new(constant(field)?, shows_json).named(name),
        })
    }

    /// The same for nodes whose state is what they print.
    fn monitor_of_prints(
        self,
        started: &[&AnyNode],
        definition: &Arc<dyn Definition>,
    ) -> Result<Box<dyn Monitor<AnyNode>>, String> {
        let monitor: Box<dyn Monitor<AnyNode>> = match &self {
            Self::Durable(field) if field != "epoch" => {
                Box::new(Prints::new(constant(&self.name())?, constant(field)?))
            }
            Self::NeverDecreases(field) if field != "epoch" => self.monitor(started, true)?,
            Self::AgreedValue(_) | Self::AgreedLog(_) => self.monitor(started, true)?,
            // Each role and epoch is reported anyway. Fields that belong together may come from several lines.
            _ => return self.monitor(started, true),
        };
        Ok(Box::new(EachState { definition: Arc::clone(definition), monitor }))
    }

    fn agreement(
        &self,
        name: &'static str,
        origin: Origin,
        shows_json: bool,
    ) -> Box<dyn Monitor<AnyNode>> {
        let decided = Decided { check: self.clone(), shows_json, origin };
        let read =
            move |node: &AnyNode, decisions: &mut Decisions<_, _>| decided.compare(node, decisions);
        Box::new(Agreement::new(name, Arc::new(read), Slot::tree, Value::clone))
    }

    /// Refuses a check that fits the state of none of these nodes. Nodes with different roles may have different fields.
    fn validate(&self, started: &[&AnyNode], shows_json: bool) -> Result<(), String> {
        let mut first_problem = None;
        for node in started {
            let Err(problem) = self.validate_node(node, shows_json) else { return Ok(()) };
            first_problem.get_or_insert(problem);
        }
        first_problem.map_or(Ok(()), Err)
    }

    fn validate_node(&self, node: &AnyNode, shows_json: bool) -> Result<(), String> {
        let decided = |check| Decided { check, shows_json, origin: Origin::default() };
        match self {
            Self::InGroup(_, check) => check.validate_node(node, shows_json),
            Self::Durable(_) | Self::AgreedValue(_) | Self::AgreedLog(_) => {
                decided(self.clone()).validate(node)
            }
            Self::LeaderHasCommitted(log) => decided(Self::AgreedLog(log.clone())).validate(node),
            Self::AgreedState { state, applied } => {
                fields::value(node, state)?;
                fields::number(applied, &fields::value(node, applied)?).map(drop)
            }
            Self::OnePerEpoch(role) if role.is_empty() => {
                Err("name a role, such as `leader`".into())
            }
            Self::OnePerEpoch(_) => Ok(()),
            Self::NeverDecreases(field) => monotonic::validate(field, node),
        }
    }
}

/// Adds the monitors for the state checks of `case` to those of its protocol. `world` has had no event.
pub(crate) fn add(
    of_protocol: Box<dyn Panel>,
    case: &Case,
    world: &World<AnyNode>,
    definition: &Arc<dyn Definition>,
) -> Result<Box<dyn Panel>, CaseError> {
    let checks = case.checks.state_checks.clone();
    if checks.is_empty() {
        return Ok(of_protocol);
    }
    let kind = definition.node_kind();
    let shows_json = !kind.has_typed_state();
    let copy = after_start(world, case);
    let all: Vec<_> = copy.iter().flat_map(World::up).collect();
    // A new version, or a node that is down, may bring the field.
    let knows_all_fields = case.new_version.is_none() && all.len() == world.node_count() as usize;
    let mut monitors = vec![];
    for check in checks {
        let name = check.name();
        let error = |problem| CaseError(format!("`{name}` cannot be checked: {problem}"));
        let (group, check) = match check {
            StateCheck::InGroup(group, check) => {
                (Some(world.groups().named(&group).map_err(error)?), *check)
            }
            check => (None, check),
        };
        let members = all.iter().filter(|(id, _)| group.is_none_or(|group| group.contains(*id)));
        let started: Vec<&AnyNode> = members.map(|(_, node)| *node).collect();
        if knows_all_fields {
            check.validate(&started, shows_json).map_err(error)?;
        }
        let mut monitor = if kind.has_printed_state() {
            check.monitor_of_prints(&started, definition).map_err(error)?
        } else {
            check.monitor(&started, shows_json).map_err(error)?
        };
        if let Some(group) = group {
            monitor = Box::new(Scoped::new(&group.name, monitor).map_err(error)?);
        }
        monitors.push(monitor);
    }
    Ok(Box::new(Joined::new(of_protocol, monitors)))
}

/// Refuses fields of members or of convergence that no node has at its start. `world` has had no event.
pub(crate) fn validate_goals(case: &Case, world: &World<AnyNode>) -> Result<(), CaseError> {
    let members = &case.checks.administration.members;
    let converging = &case.checks.converging;
    if (members.is_empty() && converging.is_empty()) || case.new_version.is_some() {
        return Ok(());
    }
    let Some(copy) = after_start(world, case) else { return Ok(()) };
    let validate = |what: &str, problem_of: &dyn Fn(&AnyNode) -> Option<String>| {
        let problems: Option<Vec<String>> = copy.up().map(|(_, node)| problem_of(node)).collect();
        let first = problems.and_then(|problems| problems.into_iter().next());
        first.map_or(Ok(()), |problem| Err(CaseError(format!("{what}: {problem}"))))
    };
    for field in members {
        validate("the members cannot be read", &|node| members::list(node, field).err())?;
    }
    for (name, paths) in converging {
        let what = format!("`{name}` cannot be checked");
        for path in paths {
            validate(&what, &|node| fields::value(node, path).err())?;
        }
    }
    Ok(())
}

/// A copy of the world in which the nodes have started. `None` if that fails, which the run itself reports.
fn after_start(world: &World<AnyNode>, case: &Case) -> Option<World<AnyNode>> {
    let mut copy = world.clone();
    let mut starts = 0;
    // Actions of the plan can come first, such as the hold of a hunt's episode.
    for _ in 0..world.node_count() as usize + case.plan.items.len() {
        panics::catch(|| copy.step(case.stop_at).map(drop)).ok()?.ok()?;
        starts += u32::from(copy.last().handled_by.is_some());
        if starts == world.node_count() {
            break;
        }
    }
    Some(copy)
}

/// The digest of a monitor's memory. It goes by the text, because the digest of a tree does not tell `0` from `[]`.
fn digest(memory: &Value) -> Digest {
    Digest::of(&format!("{memory:?}")).unwrap_or_default()
}

//! Turns a case into the inputs of a run.

use std::sync::Arc;

use orrery_sim::client::ClientSetup;
use orrery_sim::erased::{AnyData, AnyNode, AnyProtocol};
use orrery_sim::ledger::Family;
use orrery_sim::plan::Item;
use orrery_sim::predicate::{EventKind, LEADER, Predicate};
use orrery_sim::{Bugs, Conformance, Duration, NodeId, Panel, Setup, Topology, World};

use super::repetition::{Attempt, lacks_operation};
use crate::faults::adaptive::Adaptation;
use crate::faults::swarm::{self, Limits, Names, Traffic};
use crate::protocol::definition::Definition;
use crate::spec::case::{Case, CaseError, RunOptions};
use crate::spec::never::Never;
use crate::spec::plan::PlanItem;
use crate::verdict::node_protocol::is_same_rule;

/// The world of a case whose swarm is drawn, before its first event.
pub(super) fn world(
    definition: &dyn Definition,
    case: &Case,
    options: &RunOptions,
) -> Result<World<AnyNode>, CaseError> {
    let setup = set_up(definition, case)?;
    let mut world = World::new(setup).map_err(|error| CaseError(error.to_string()))?;
    world.set_groups(definition.groups());
    world.start_workload_at(case.workload_start());
    definition.prepare(case, &mut world);
    if options.check_purity {
        world.check_purity();
    }
    if let Some(completion) = definition.completion() {
        world.complete_operations(completion);
    }
    world.set_tracing(checks_need_tracing(case));
    Ok(world)
}

/// Tracing copies each payload, so it is on only if a check reads them.
pub(super) fn checks_need_tracing(case: &Case) -> bool {
    let checks = &case.checks;
    let mut predicates = checks.goals.iter().filter_map(|goal| goal.when.as_ref());
    checks.has_conformance
        || checks.has_oracles
        || predicates.any(needs_tracing)
        || checks.never.iter().any(Never::reads_events)
}

/// The monitors of the invariants that the case names, or else of all.
pub(super) fn monitors(
    definition: &dyn Definition,
    case: &Case,
) -> Result<Box<dyn Panel>, CaseError> {
    let mut monitors = definition.monitors(case.nodes);
    let Some(names) = &case.checks.invariants else {
        return Ok(monitors);
    };
    let known = monitors.names();
    if let Some(name) = names.iter().find(|name| !known.iter().any(|it| is_same_rule(it, name))) {
        let known = known.join(", ");
        return Err(CaseError(format!(
            "`{}` has no invariant `{name}`: it has {known}",
            definition.name()
        )));
    }
    monitors.retain(&|name| names.iter().any(|wanted| is_same_rule(wanted, name)));
    Ok(monitors)
}

/// The checker of the conformance rules, if the case asks for them.
pub(super) fn conformance(
    definition: &dyn Definition,
    case: &Case,
) -> Result<Option<Box<dyn Conformance>>, CaseError> {
    let none = || CaseError(format!("`{}` has no conformance rules", definition.name()));
    case.checks.has_conformance.then(|| definition.conformance().ok_or_else(none)).transpose()
}

/// The case with everything drawn that its seed decides before the run, and the definition for that run. `case` has its time scale.
pub(super) fn draw_case(
    mut definition: Arc<dyn Definition>,
    mut case: Case,
    adaptation: Option<&Adaptation>,
    attempt: Attempt,
) -> Result<(Arc<dyn Definition>, Case), CaseError> {
    // A swarm can draw fewer nodes. What the scenario says about the others no longer applies.
    let nodes = case.drawn_nodes();
    case.nodes = nodes;
    case.clocks.truncate(nodes as usize);
    case.wall_clocks.truncate(nodes as usize);
    if let Some(entries) = &mut case.clients.entries {
        entries.retain(|entry| entry.0 <= nodes);
    }
    if case.swarm.is_some() {
        let stated = case.parameters.clone();
        definition.draw(&mut case);
        if case.parameters != stated {
            definition = definition.with(&case.parameters).map_err(CaseError)?;
        }
    }
    let settings = definition.test_settings();
    let mut model = crate::protocol::upgrade::fault_model(&*definition, &case);
    // A client that gives up at its first timeout promises its nodes that no operation comes twice.
    if settings.never_retries || case.clients.patience <= case.clients.timeout {
        model.families.retain(|family| *family != Family::LostResponse);
    }
    crate::protocol::upgrade::check_restarts(&*definition, &case, &model)?;
    let upgrades = crate::protocol::upgrade::may_draw(&*definition, &model);
    let administration = &case.checks.administration;
    // Without the members, it is unknown which nodes suffice after a change.
    let needs_all = !administration.requests.is_empty() && administration.members.is_empty();
    let is_core = |set: &[NodeId]| {
        if needs_all { set.len() == nodes as usize } else { definition.is_core(nodes, set) }
    };
    let limits = Limits { model, is_core: &is_core };
    let names = Names {
        moments: definition.moments(),
        vocabulary: definition.vocabulary(),
        // Further faults would exceed the swarm that a test states.
        aims_at_kernel: definition.node_kind().has_kernel() && !settings.has_own_swarm,
        has_kernel: definition.node_kind().has_kernel(),
        keeps_to_swarm: !definition.is_property_test(),
        few_runs: definition.node_kind().few_runs(),
        has_leader: has_leader(&*definition, adaptation),
        entries: if adaptation.is_some() || !administration.requests.is_empty() {
            case.clients.entries.clone().unwrap_or_else(|| definition.entries(nodes))
        } else {
            vec![]
        },
    };
    let traffic = adaptation.map(|adaptation| Traffic {
        pilot: &adaptation.pilot,
        stated: adaptation.stated,
        entries: &names.entries,
        binds_clients: definition.node_kind().is_external(),
        bears_old_messages: definition.message_lifetime().is_none(),
    });
    let groups = definition.groups();
    let drawn = swarm::draw_with(&case, &limits, &names, &groups, upgrades, traffic)?;
    let stated = std::mem::replace(&mut case, drawn);
    if attempt != Attempt::First && lacks_operation(&stated, &case) {
        case.clients.workload = stated.clients.workload;
    }
    if settings.never_retries {
        case.clients.timeout = case.clients.patience;
    }
    Ok((definition, case))
}

/// Whether some node ever has the role `leader`. Nodes that declare no roles show theirs in the pilot run, if there is one.
fn has_leader(definition: &dyn Definition, adaptation: Option<&Adaptation>) -> Option<bool> {
    if let Some(few_runs) = definition.node_kind().few_runs() {
        return Some(few_runs.has_leader);
    }
    match definition.vocabulary() {
        Some(vocabulary) => Some(vocabulary.roles.contains(&LEADER)),
        None => adaptation.map(|adaptation| adaptation.pilot.has_leader),
    }
}

/// Adds to a drawn case what the host of its programs needs, such as final reads, and then the interventions.
pub(super) fn complete_plan(
    mut definition: Arc<dyn Definition>,
    mut case: Case,
) -> Result<(Arc<dyn Definition>, Case), CaseError> {
    if let Some(host) = definition.host() {
        definition = host.prepare(&mut case).map_err(CaseError)?;
    }
    if case.only_interventions {
        case.plan.items.clear();
    }
    // After the items of the swarm, so that an intervention does not change the index of any of them.
    case.plan.items.extend_from_slice(&case.interventions);
    Ok((definition, case))
}

/// The inputs of a world, in the types of the protocol.
fn set_up(definition: &dyn Definition, case: &Case) -> Result<Setup<AnyProtocol>, CaseError> {
    let configs = definition.set_up(case.nodes).map_err(CaseError)?;
    check_topology(definition, case)?;
    let name = definition.name();
    let all = definition.bugs();
    let find = |id: &String| {
        all.iter().find(|bug| bug.id == id).copied().ok_or_else(|| {
            let known: Vec<&str> = all.iter().map(|bug| bug.id).collect();
            CaseError(format!("`{name}` has no bug `{id}`: it has {}", known.join(", ")))
        })
    };
    let bugs: Result<Vec<_>, CaseError> = case.bugs.iter().map(find).collect();
    let mut setup = Setup::new(case.seed, configs);
    setup.tie = case.tie;
    setup.links = case.links.clone();
    setup.clocks.clone_from(&case.clocks);
    setup.wall_clocks.clone_from(&case.wall_clocks);
    setup.disk = case.disk.clone();
    setup.bugs = Bugs::new(bugs?);
    setup.plan.crash_limit.clone_from(&case.plan.crash_limit);
    setup.plan.places.clone_from(&case.plan.places);
    let items = case.plan.items.iter().map(|item| typed_item(definition, item));
    setup.plan.items = items.collect::<Result<_, _>>()?;
    setup.clients = clients(definition, case)?;
    Ok(setup)
}

/// Refuses a topology that lacks a link over which the protocol sends.
fn check_topology(definition: &dyn Definition, case: &Case) -> Result<(), CaseError> {
    let topology = case.links.topology;
    if topology == Topology::Clique {
        return Ok(());
    }
    let Some(needed) = definition.info().needed_topology else { return Ok(()) };
    for from in NodeId::all(case.nodes) {
        let mut receivers = needed.neighbours(from, case.nodes);
        let Some(to) = receivers.find(|to| !topology.links(from, *to, case.nodes)) else {
            continue;
        };
        let written = match needed {
            Topology::Clique => String::from("\"clique\""),
            Topology::Ring => String::from("\"ring\""),
            Topology::Star => String::from("\"star\""),
            Topology::Tree { arity } => format!("{{ tree = {arity} }}"),
            Topology::Grid { width } => format!("{{ grid = {width} }}"),
        };
        return Err(CaseError(format!(
            "the topology has no link between {from} and {to}, but `{}` with these parameters needs all links of \
             `topology = {written}`. Choose that one, or leave the topology out. `--cut` closes single links",
            definition.name()
        )));
    }
    Ok(())
}

pub(super) fn typed_item(
    definition: &dyn Definition,
    item: &PlanItem,
) -> Result<Item<AnyData>, CaseError> {
    item.clone().try_map(|operation| {
        let read = definition.operation(&operation);
        read.map_err(|error| CaseError(format!("an operation of `{}`: {error}", definition.name())))
    })
}

fn clients(
    definition: &dyn Definition,
    case: &Case,
) -> Result<ClientSetup<AnyProtocol>, CaseError> {
    let clients = &case.clients;
    let generator = match &clients.workload {
        Some(workload) => Some(definition.generator(workload).map_err(CaseError)?),
        None => None,
    };
    // A client that is redirected would ask again and again within one instant.
    if clients.retry == Duration::ZERO && clients.count > 0 {
        return Err(CaseError(String::from("`retry` of clients must be longer than `0s`")));
    }
    Ok(ClientSetup {
        count: clients.count,
        generator,
        think: clients.think.clone(),
        timeout: clients.timeout,
        patience: clients.patience,
        retry: clients.retry,
        entries: clients.entries.clone().unwrap_or_else(|| definition.entries(case.nodes)),
        until: clients.until,
    })
}

/// Whether a predicate reads something that steps contain only while the world is tracing.
fn needs_tracing(predicate: &Predicate) -> bool {
    predicate.event.as_ref().is_some_and(|event| {
        matches!(
            event.kind,
            EventKind::Send
                | EventKind::Drop
                | EventKind::Deliver
                | EventKind::Invoke
                | EventKind::Probe
                | EventKind::Write
                | EventKind::Become
        )
    })
}

//! A hunt has no blind spot for the bugs of `cargo real-bugs`: for each of their scripts, one of its worlds has all that the script
//! uses. Durations and counts may differ, because a script chooses them for its fixed times.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::Value as Json;

use orrery_harness::case::Goal;
use orrery_harness::{Case, Subject};
use orrery_scenarios::{Catalogue, Worlds, registry};
use orrery_sim::ledger::Family;
use orrery_sim::plan::Action;
use orrery_sim::predicate::EventKind;

use crate::support::case;

/// A world that is rarer than one in so many is out of a hunt's reach.
const WORLDS: u64 = 400;

#[derive(Deserialize)]
struct Bug {
    protocol: String,
    #[serde(default)]
    scripts: Vec<String>,
    goal: Option<String>,
}

/// What a script uses or a world has, in words.
type Features = BTreeSet<String>;

/// The nodes, faults, operations, switches and checks of a case, without its goals.
fn features(case: &Case, subject: &Subject) -> Features {
    let mut all: Features = (1..=case.nodes).map(|node| format!("node n{node}")).collect();
    all.extend(faults(case).into_iter().map(fault));
    let requested = case.plan.items.iter().filter_map(|item| match &item.action {
        Action::Request { operation: Json::String(name), .. } => Some(name),
        Action::Request { operation, .. } => operation.as_object()?.keys().next(),
        _ => None,
    });
    let mixed = case.clients.workload.iter().flat_map(|workload| workload.mix.keys());
    all.extend(requested.chain(mixed).map(|name| format!("operation {}", name.to_lowercase())));
    let schema = subject.definition().parameters_schema();
    for (name, value) in case.parameters.as_object().unwrap() {
        let default = &schema["properties"][name]["default"];
        let is_word = value.as_str().is_some_and(|text| text.starts_with(char::is_alphabetic));
        if value != default && (value.is_boolean() || is_word) {
            all.insert(format!("parameter {name} = {value}"));
        } else if value != default && default.is_null() {
            all.insert(format!("parameter {name}"));
        }
    }
    let mut invariants = subject.invariants_with(&case.parameters, case.nodes);
    let chosen = case.checks.invariants.clone();
    invariants.retain(|name| chosen.as_ref().is_none_or(|all| all.iter().any(|it| it == name)));
    all.extend(invariants.iter().map(|name| format!("invariant {name}")));
    all.extend(case.checks.judged().map(|(model, asked)| format!("history {asked} {model}")));
    all
}

fn faults(case: &Case) -> Vec<Family> {
    let mut all: Vec<Family> = case.plan.items.iter().filter_map(|it| it.action.family()).collect();
    if let Some(swarm) = &case.swarm {
        all.extend(swarm.counts.iter().filter(|(_, count)| 0 < **count).map(|(family, _)| family));
        all.extend(swarm.shares.iter().filter(|(_, it)| !it.is_never()).map(|(family, _)| family));
        if 0 < swarm.aimed() {
            all.extend([Family::Crash, Family::Pause, Family::Partition, Family::Duplication]);
        }
    }
    all.extend((!case.disk.torn.is_never()).then_some(Family::TornWrite));
    all.retain(|family| *family != Family::Moment);
    all
}

/// Families that the adversary makes in the same way have one name. In place of firing a timer, it delays messages until then.
fn fault(family: Family) -> String {
    let family = match family {
        Family::Hold | Family::Intervention => Family::Delay,
        Family::Partition => Family::Loss,
        Family::Restart => Family::Crash,
        other => other,
    };
    format!("fault {}", family.name())
}

/// A hunt asks for any operation to complete, and a script for a certain one.
fn goal(goal: &Goal) -> String {
    let when = goal.when.as_ref().unwrap();
    let completes = when.event.as_ref().is_some_and(|event| event.kind == EventKind::Complete);
    format!("goal {}", if completes { "complete" } else { when.text() })
}

fn of_world(world: &Case, subject: &Subject) -> Features {
    let mut all = features(world, subject);
    all.insert(fault(Family::Delay));
    let definition = subject.definition().with(&world.parameters).unwrap();
    let borne: Features =
        definition.fault_model(world.nodes).families.into_iter().map(fault).collect();
    all.retain(|feature| !feature.starts_with("fault") || borne.contains(feature));
    all.extend(world.checks.goals.iter().map(goal));
    all
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_can_draw_all_that_the_script_of_a_real_bug_uses() {
    let text = include_str!("../../../evidence/real-bugs/bugs.toml");
    let file: BTreeMap<String, Vec<Bug>> = toml::from_str(text).unwrap();
    let (catalogue, registry) = (Catalogue::builtin(), registry());
    let (mut known, mut problems) = (BTreeMap::new(), vec![]);
    for (bug, name) in
        file["bug"].iter().flat_map(|bug| bug.scripts.iter().map(move |it| (bug, it)))
    {
        let subject = registry.get(&bug.protocol).unwrap();
        let script = case(&format!("{}/tests/all/rare/{name}", env!("CARGO_MANIFEST_DIR")), &[]);
        let mut used = features(&script, subject);
        let named = |wanted| script.checks.goals.iter().find(|it| it.name == wanted).expect(name);
        used.extend(bug.goal.as_deref().map(named).map(goal));
        let (worlds, drawn) = known.entry(&bug.protocol).or_insert_with(|| {
            let worlds = Worlds::of_protocol(&bug.protocol, &catalogue, &registry, &[], &[]);
            (worlds.unwrap().unwrap(), Vec::<Features>::new())
        });
        // A world that gives up a guarantee leaves its invariant to the others.
        let (invariants, rest): (Features, Features) =
            used.into_iter().partition(|it| it.starts_with("invariant"));
        for used in invariants.into_iter().map(|it| Features::from([it])).chain([rest]) {
            while (drawn.len() as u64) < WORLDS && !drawn.iter().any(|world| used.is_subset(world))
            {
                drawn.push(of_world(&worlds.draw(drawn.len() as u64).unwrap(), subject));
            }
            let missing =
                drawn.iter().map(|world| &used - world).min_by_key(Features::len).unwrap();
            if !missing.is_empty() {
                problems.push(format!("{name}: the nearest world lacks {missing:?}"));
            }
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

//! A name means one algorithm: in its base, with random faults, in a short file, and in every world of its hunt.

use orrery_harness::{Case, Verdict};
use orrery_scenarios::{Catalogue, Worlds, registry};
use serde_json::Value as Json;

use super::overrides;
use crate::support::{case_of, load, run};

fn case(name: &str, options: &[&str]) -> Case {
    let case = load(name).case(&registry(), None, &overrides(options), &[]);
    case.unwrap_or_else(|errors| panic!("{}", errors.plain()))
}

fn algorithm(case: &Case) -> (&str, [&Json; 5]) {
    let keys = ["algorithm", "variant", "kind", "method", "strategy"];
    (&case.protocol, keys.map(|key| &case.parameters[key]))
}

/// All names, or some of each kind of base in the quick tests.
fn names() -> Vec<String> {
    let catalogue = Catalogue::builtin();
    let all = catalogue.base_names().into_iter().map(String::from);
    let is_tried =
        |name: &String| crate::size(0, 1) == 1 || ["3pc", "maekawa", "kafka"].contains(&&**name);
    all.filter(is_tried).collect()
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn a_file_with_only_a_name_has_the_run_of_that_name() {
    for name in names() {
        let file = case_of(&format!("protocol = '{name}'")).expect(&name);
        assert_eq!(run(&file).digest, run(&case(&name, &[])).digest, "{name}");
        let file = case_of(&format!("protocol = '{name}'\nrandom_faults = true")).expect(&name);
        assert!(file.swarm.is_some(), "{name}");
        assert_eq!(algorithm(&file), algorithm(&case(&name, &[])), "{name}");
    }
}

#[test]
fn a_short_file_changes_its_base_key_by_key() {
    let chain = case_of("protocol = 'chain'\nnodes = 6\nclients = 3").unwrap();
    assert_eq!((chain.nodes, &chain.parameters["servers"]), (6, &Json::from(4)));
    assert!(chain.clients.count == 3 && chain.clients.workload.is_some());

    let raymond = case_of("protocol = 'mutex'\nparameters.algorithm = 'raymond'").unwrap();
    assert_eq!(raymond.parameters, case("raymond", &[]).parameters);
    // No base has this kind, so the operations of another one would be refused.
    assert!(case_of("protocol = 'crdt'\nparameters.kind = 'g-counter'").is_ok());

    let late = case_of("protocol = 'abd'\ncrash = 'n1@20s'").unwrap();
    assert_eq!(run(&late).verdict, Verdict::Pass);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_keeps_the_algorithm_of_its_name_and_has_the_faults_of_its_sweep() {
    for name in names().into_iter().filter(|name| crate::is_in_sample(name, 10)) {
        let (base, swept) = (case(&name, &[]), case(&name, &["random_faults=true"]));
        assert_eq!(algorithm(&swept), algorithm(&base), "{name}");
        let worlds =
            Worlds::of_name(&load(&name), &Catalogue::builtin(), &registry(), &[], &[]).unwrap();
        assert!(worlds.as_written().iter().any(|world| world.swarm == swept.swarm), "{name}");
        for seed in 0..10 {
            assert_eq!(algorithm(&worlds.draw(seed).unwrap()), algorithm(&base), "{name} {seed}");
        }
    }
}

#[test]
fn a_longer_run_has_faults_and_requests_for_as_much_longer() {
    let quiet_time = |case: &Case| case.stop_at.since(case.swarm.as_ref().unwrap().until);
    for name in ["raft", "paxos", "dynamo"] {
        let usual = case(name, &["random_faults=true"]);
        let longer = case(name, &["random_faults=true", "duration=100s"]);
        assert!(longer.stop_at > usual.stop_at, "{name}");
        assert_eq!(quiet_time(&longer), quiet_time(&usual), "{name}");
    }
    let idle_time = |case: &Case| case.stop_at.since(case.clients.until);
    for name in ["crdt", "rga"] {
        assert_eq!(
            idle_time(&case(name, &["duration=100s"])),
            idle_time(&case(name, &[])),
            "{name}"
        );
    }
}

//! The lemmas of FLP, and its monitor.

use orrery_protocols::flp::configuration::{Configuration, Event};
use orrery_protocols::flp::{Member, Parameters};
use orrery_scenarios::registry;
use orrery_sim::erased::{AnyConfig, AnyNode};
use orrery_sim::{NodeId, Setup, SimTime, World};

/// The monitor looks at the real processes. If all begin with 1, the outcome is settled, whatever the scheduler
/// assumes.
#[test]
fn the_monitor_notices_that_the_outcome_is_settled() {
    let flp = registry().get("flp").unwrap().shared_definition();
    let mut configs = flp.set_up(4).unwrap();
    configs[..3]
        .fill(AnyConfig::new::<Member>(Parameters { inputs: [1; 3], ..Parameters::default() }));
    let mut world = World::<AnyNode>::new(Setup::new(1, configs)).unwrap();
    let (mut monitors, mut found) = (flp.monitors(4), vec![]);
    while found.is_empty() && world.step(SimTime::MAX).unwrap().is_some() {
        found = monitors.after(world.last(), (&world).into());
    }
    assert_eq!(found[0].1.rule, "Bivalent");
}

/// Lemma 2: some initial configuration is bivalent. The two with equal inputs are not.
#[test]
fn initial_configurations_are_as_lemma_2_says() {
    let bivalent = |inputs| Configuration::initial(inputs, None).is_bivalent();
    assert!(bivalent([0, 1, 1]) && bivalent([1, 0, 0]));
    assert!(!bivalent([0, 0, 0]) && !bivalent([1, 1, 1]));
}

/// Lemma 1: steps of different processes commute.
#[test]
fn steps_of_different_processes_commute() {
    let start = Configuration::initial([0, 1, 1], None);
    let first: Event = start.null(NodeId(1));
    let second: Event = start.null(NodeId(2));
    let (a, b) = (start.after(&first).after(&second), start.after(&second).after(&first));
    assert_eq!(a.processes, b.processes);
    let sorted = |configuration: &Configuration| {
        let mut buffer = configuration.buffer.clone();
        buffer.sort();
        buffer
    };
    assert_eq!(sorted(&a), sorted(&b));
}

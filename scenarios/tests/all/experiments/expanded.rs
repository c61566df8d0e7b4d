//! The expanded scenario in a recording gives the recorded case, whatever a later release makes of the options.

use orrery_harness::Case;
use orrery_scenarios::internal::{expand, for_recording};
use orrery_scenarios::{Catalogue, Scenario, registry};

use super::overrides;
use crate::support::load;

/// The case that is recorded with the options `then`, and the case of its replay if these options mean `now`.
fn recorded_and_replayed(scenario: Scenario, then: &[&str], now: &[&str]) -> Option<[Case; 2]> {
    let recorded = expand(&scenario, &registry(), Some(3), &overrides(then), &[]).ok()?;
    let stored = for_recording(scenario, "0.1.8", Some(&recorded.document()));
    let replayed = stored.case(&registry(), Some(3), &overrides(now), &[]);
    Some([recorded.case, replayed.unwrap_or_else(|errors| panic!("{}", errors.plain()))])
}

#[test]
#[cfg_attr(not(feature = "thorough"), ignore = "slow")]
fn every_built_in_scenario_survives_its_expansion() {
    let catalogue = Catalogue::builtin();
    for scenario in catalogue.list() {
        let [recorded, replayed] = recorded_and_replayed(scenario, &[], &[]).unwrap();
        assert_eq!(format!("{recorded:?}"), format!("{replayed:?}"));
    }
    let faults = ["faults.crash=n1@100ms..+200ms", "loss=10%@50ms..1s", "faults.clock=n1:+10%"];
    for name in catalogue.base_names() {
        for settings in [&faults[..], &["random_faults=true"]] {
            let [recorded, replayed] =
                recorded_and_replayed(load(name), settings, settings).expect(name);
            assert_eq!(format!("{recorded:?}"), format!("{replayed:?}"));
        }
    }
}

#[test]
fn a_replay_takes_its_plan_from_the_recording_and_not_from_the_options() {
    for now in ["faults.crash=n3@2s", "faults.crash=an option that is refused"] {
        let [recorded, replayed] =
            recorded_and_replayed(load("raft"), &["faults.crash=n2@1s"], &[now]).unwrap();
        assert_eq!((recorded.plan.items.len(), &recorded.plan), (1, &replayed.plan), "{now}");
    }
}

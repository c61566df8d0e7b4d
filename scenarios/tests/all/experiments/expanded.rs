//! A recording gives the recorded case, whatever a later release makes of its options and its swarm.

use orrery_explain::recording::{RecordingHeader, Source};
use orrery_harness::{Case, RunOptions};
use orrery_scenarios::internal::{expand, recorded_scenario, recorded_swarm};
use orrery_scenarios::{Catalogue, Scenario, registry};

use super::overrides;
use crate::support::load;

const SEED: u64 = 3;

/// The case with these options, and the header of its recording without the swarm.
fn recorded(scenario: &Scenario, options: &[&str]) -> Option<(Case, RecordingHeader)> {
    let expansion = expand(scenario, &registry(), Some(SEED), &overrides(options), &[]).ok()?;
    let text = Some(scenario.text().into());
    let source = Source { text, expanded: Some(expansion.document()), ..Source::default() };
    let case = expansion.case;
    let mut lines = registry().get(&case.protocol)?.record(&case, &source).unwrap();
    Some((case, serde_json::from_str(&lines.next()?.text).unwrap()))
}

/// The case of a replay, if the recorded options mean `options` now.
fn replayed(header: &RecordingHeader, options: &[&str]) -> Case {
    let scenario = recorded_scenario(header, header.text.as_ref().unwrap()).unwrap();
    let case = scenario.case(&registry(), Some(SEED), &overrides(options), &[]);
    case.unwrap_or_else(|errors| panic!("{}", errors.plain()))
}

fn recorded_and_replayed(scenario: &Scenario, then: &[&str], now: &[&str]) -> Option<[Case; 2]> {
    let (case, header) = recorded(scenario, then)?;
    Some([case, replayed(&header, now)])
}

/// Records a run with a swarm, and replays it as a release would whose swarms draw other faults.
fn assert_swarm_is_recorded(scenario: &Scenario, options: &[&str]) {
    let (case, mut header) = recorded(scenario, options).unwrap();
    if case.swarm.is_none() {
        return;
    }
    header.swarm = recorded_swarm(&case, &registry());
    assert!(header.swarm.is_some(), "no scenario expresses the swarm of {}", case.token);
    let mut replay = replayed(&header, options);
    let swarm = replay.swarm.as_mut().unwrap();
    swarm.counts.clear();
    swarm.shares.clear();
    swarm.outage = swarm.outage * 7;
    let subject = registry().get(&case.protocol).unwrap().clone();
    let report = |case| subject.run(case, &RunOptions::default()).unwrap();
    assert_eq!(report(&case), report(&replay), "{}", case.token);
}

#[test]
fn a_replay_takes_its_random_faults_from_the_recording_and_not_from_the_swarm() {
    assert_swarm_is_recorded(&load("paxos"), &["random_faults=true"]);
    let adaptive = "format = 2\nprotocol = 'paxos'\nnodes = 3\nswarm = {}\n";
    assert_swarm_is_recorded(&Scenario::from_text("adaptive", adaptive).unwrap(), &[]);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_recording_holds_the_swarm_of_every_built_in_scenario() {
    for scenario in Catalogue::builtin().list().filter(|it| crate::is_in_sample(it.name(), 8)) {
        assert_swarm_is_recorded(&scenario, &[]);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn every_built_in_scenario_survives_its_expansion() {
    let catalogue = Catalogue::builtin();
    for scenario in catalogue.list() {
        let [recorded, replayed] = recorded_and_replayed(&scenario, &[], &[]).unwrap();
        assert_eq!(format!("{recorded:?}"), format!("{replayed:?}"));
    }
    let faults = ["faults.crash=n1@100ms..+200ms", "loss=10%@50ms..1s", "faults.clock=n1:+10%"];
    for name in catalogue.base_names() {
        for settings in [&faults[..], &["random_faults=true"]] {
            let [recorded, replayed] =
                recorded_and_replayed(&load(name), settings, settings).expect(name);
            assert_eq!(format!("{recorded:?}"), format!("{replayed:?}"));
        }
    }
}

#[test]
fn a_replay_takes_its_plan_from_the_recording_and_not_from_the_options() {
    for now in ["faults.crash=n3@2s", "faults.crash=an option that is refused"] {
        let [recorded, replayed] =
            recorded_and_replayed(&load("raft"), &["faults.crash=n2@1s"], &[now]).unwrap();
        assert_eq!((recorded.plan.items.len(), &recorded.plan), (1, &replayed.plan), "{now}");
    }
}

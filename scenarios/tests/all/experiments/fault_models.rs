//! A correct protocol passes under every fault that its registered fault model allows.

use orrery_harness::{Case, Verdict};
use orrery_scenarios::{Catalogue, registry};

use super::overrides;
use crate::support::{case, load, run};

/// Faults that last for most of the run, hit many nodes or are very strong. Each inner list is one run.
fn extreme_faults(plain: &Case) -> Vec<Vec<String>> {
    let end = plain.stop_at.as_nanos() / 1_000_000;
    let times = [
        String::from("0ms"),
        format!("0ms..{}ms", end * 9 / 10),
        format!("{}ms", end / 7),
        format!("{}ms..{}ms", end / 7, end * 6 / 7),
    ];
    let last = format!("n{}", plain.nodes);
    let mut faults = vec![];
    for time in &times {
        for who in ["n1", "n2", &last, "minority", "majority", "all"] {
            for kind in ["crash", "pause", "partition"] {
                faults.push(vec![format!("faults.{kind}={who}@{time}")]);
            }
        }
        for who in ["n1", &last] {
            for change in ["stop", "+10%", "-10%", "+1h", "-1h"] {
                faults.push(vec![format!("faults.clock={who}:{change}@{time}")]);
            }
            faults.push(vec![format!("faults.wipe={who}@{time}")]);
        }
        for links in ["loss=50%", "loss=100%", "latency=1ms..2s"] {
            faults.push(vec![format!("{links}@{time}")]);
        }
        faults.push(vec![format!("faults.crash=n1@{time}"), format!("faults.pause={last}@{time}")]);
    }
    faults
}

/// The verdict of a run, and whether its faults are within the fault model. `None` if the options do not fit the protocol.
fn try_faults(name: &str, settings: &[&str], seed: u64) -> Option<(Verdict, bool)> {
    let set = overrides(settings);
    let scenario = load(name);
    let case = scenario.case(&registry(), Some(seed), &set, &[]).ok()?;
    Some((run(&case).verdict, scenario.outside_fault_model(&set).is_empty()))
}

#[test]
#[ignore = "needs an optimised build"]
fn no_name_fails_under_extreme_faults_within_its_model() {
    let mut false_alarms = vec![];
    let mut within = 0;
    let catalogue = Catalogue::builtin();
    for name in catalogue.base_names().into_iter().filter(|name| crate::is_in_sample(name, 15)) {
        for (seed, faults) in
            (1..).zip(extreme_faults(&case(name, &[]))).step_by(crate::sample(5, 1))
        {
            let settings: Vec<&str> = faults.iter().map(String::as_str).collect();
            let Some((verdict, true)) = try_faults(name, &settings, seed) else { continue };
            within += 1;
            if matches!(verdict, Verdict::Fail | Verdict::Error) {
                false_alarms.push(format!("{name} --seed {seed} --set {}", faults.join(" --set ")));
            }
        }
    }
    assert!(false_alarms.is_empty(), "{}", false_alarms.join("\n"));
    assert!(within > crate::sample(30, 3_000), "only {within} runs were within a model");
}

#[test]
fn ping_and_the_crdts_tolerate_a_pause_and_a_stopped_clock() {
    for (name, fault) in [
        ("ping", "faults.pause=n1@100ms..900ms"),
        ("ping", "faults.pause=n2@0s..5s"),
        ("crdt", "faults.clock=n1:stop@1s"),
        ("pn-counter", "faults.clock=n2:stop@1s"),
        ("lww-register", "faults.clock=n1:stop@0s"),
        ("rga", "faults.clock=n3:stop@1s..8s"),
    ] {
        let (verdict, _) = try_faults(name, &[fault], 1).expect(fault);
        assert_ne!(verdict, Verdict::Fail, "{name} {fault}");
    }
}

#[test]
fn a_failure_outside_the_model_is_blamed_on_its_option() {
    let fast_clock = try_faults("cristian", &["faults.clock=n2:+10%"], 1);
    assert_eq!(fast_clock, Some((Verdict::Fail, false)));

    let set = overrides(&["faults.crash=n2@1s", "faults.partition=n1@2s..3s"]);
    let outside: Vec<_> = load("3pc").outside_fault_model(&set);
    assert_eq!(outside, [&set[1]]);
}

#[test]
#[ignore = "needs an optimised build"]
fn the_sweep_of_a_name_draws_the_faults_of_its_model() {
    for name in ["ping", "flp", "quorum-wait"] {
        let set = overrides(&["random_faults=true"]);
        let faults_of = |seed| {
            let report = run(&load(name).case(&registry(), Some(seed), &set, &[]).unwrap());
            assert_eq!(report.verdict, Verdict::Pass, "{name} {seed}");
            report.ledger.values().map(|tally| tally.applied).sum::<u64>()
        };
        assert!((0..10).map(faults_of).sum::<u64>() > 0, "{name}");
    }
    let set = overrides(&["random_faults=true"]);
    let case = load("durability").case(&registry(), None, &set, &[]).unwrap();
    let remarks =
        load("durability").unchecked(&case, &set, registry().get("durability").unwrap(), false);
    assert!(remarks[0].starts_with("random faults, because"), "{remarks:?}");
}

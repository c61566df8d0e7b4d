//! Moments, the faults that swarms aim at them, and the scenarios that are about one seed.

use orrery_harness::{Case, Verdict};
use orrery_scenarios::{Scenario, Token, registry, write_case};
use orrery_search::hunt::{HuntOptions, hunt};
use orrery_search::shrink::{ShrinkOptions, Witness, shrink};
use orrery_sim::NodeId;
use orrery_sim::plan::{Action, Trigger};

use crate::support::{case_of, case_with, run};

const HEAD: &str = r#"format = 1
title = "t"
protocol = "raft"
nodes = 3
stop_at = "2s"
parameters = { snapshot_after = 2 }
link = { latency = { uniform = "1ms..5ms" } }
disk = { sync = "1ms" }
clients = { count = 1, keys = 1, think = "50ms", mix = { put = 1 } }
"#;

fn raft(rest: &str) -> Result<Case, String> {
    case_of(&format!("{HEAD}{rest}\n"))
}

#[test]
fn derived_moments_coincide_with_the_notes_of_the_protocol() {
    let event = |when: &str| {
        let goal = format!("check = {{ goals = [{{ name = \"g\", when = '{when}' }}] }}");
        run(&raft(&goal).unwrap()).goals[0].reached_at_event
    };
    for (derived, named) in [
        ("become leader", "note Elected"),
        ("become candidate", "note BecameCandidate"),
        ("write append where payload = \"Vote\"", "note BecameCandidate"),
        ("write checkpoint #3", "probe snapshot-taken #3"),
    ] {
        assert!(event(named).is_some(), "{named}");
        assert_eq!(event(derived), event(named), "{derived}");
    }
    assert_eq!(event("become leader #2"), None, "a leader that stays changes no role");
}

#[test]
fn a_moment_has_the_node_at_which_it_matched_and_waits_for_its_time() {
    let case = raft(
        r#"plan = [
          { name = "m", when = "write checkpoint on n2 where time >= 1s", moment = true },
          { after = "m + 1ms", crash = "m.node" },
        ]"#,
    );
    let happened =
        Witness::of(registry().get("raft").unwrap().definition(), &case.unwrap()).unwrap().happened;
    assert_eq!([happened[&0].node, happened[&1].node], [Some(NodeId(2)); 2]);
    assert!((1_000_000_000..1_200_000_000).contains(&happened[&0].time.as_nanos()));
}

#[test]
#[ignore = "needs an optimised build"]
fn a_swarm_aims_only_at_its_moments_and_keeps_to_the_fault_model() {
    let swarm = r#"swarm = { until = "1500ms", outage = "400ms", crashes = 4, aimed = 60, moments = ["send AppendEntries", "probe lease-read"] }"#;
    let (registry, mut crashes) = (registry(), 0);
    for seed in 0..30 {
        let case = Case { seed, ..raft(swarm).unwrap() };
        let witness = Witness::of(registry.get("raft").unwrap().definition(), &case).unwrap();
        // Without leases the probe is never reached, which leaves no doubt.
        assert_eq!(witness.report.verdict, Verdict::Pass, "{:?}", witness.report.violation);
        let items = &witness.case.plan.items;
        for item in items {
            let Trigger::When(moment) = &item.trigger else { continue };
            let name = moment.event.as_ref().and_then(|event| event.name.as_deref());
            assert!(matches!(name, Some("AppendEntries" | "lease-read")), "{moment}");
            assert_eq!(moment.to_string().parse().as_ref(), Ok(moment));
        }
        let mut outcomes: Vec<_> =
            witness.happened.iter().filter(|(_, outcome)| outcome.changed).collect();
        outcomes.sort_by_key(|(_, outcome)| outcome.time);
        let mut down = 0;
        for (place, outcome) in outcomes {
            match items[*place].action {
                Action::Crash { .. } => (down, crashes) = (down + 1, crashes + 1),
                Action::Restart(_) => down -= 1,
                _ => {}
            }
            assert!(
                down <= 1 && outcome.time.as_nanos() <= 1_500_000_000,
                "seed {seed}: {outcome:?}"
            );
        }
    }
    assert!(50 < crashes, "{crashes}");
}

#[test]
#[ignore = "needs an optimised build"]
fn aimed_faults_find_deep_bugs_and_shrink_to_ordinary_plans() {
    let registry = registry();
    for (name, bug) in [("raft/election-chaos", "R41"), ("paxos/reconfiguration-chaos", "P21")] {
        let mut cases = (0..1_000).map(|seed| case_with(name, Some(seed), &[], &[bug]));
        let case = cases.find(|case| run(case).verdict == Verdict::Fail).expect(bug);
        let subject = registry.get(&case.protocol).unwrap();
        let options = ShrinkOptions { runs: 100, ..ShrinkOptions::default() };
        let shrunk = shrink(subject, &case, &options).unwrap();
        assert!(shrunk.is_explicit && shrunk.has_control, "{bug}");
        let text = write_case(&shrunk.case, "small.toml", "small", &[], &registry).unwrap();
        // An episode can have moments too, but they have times.
        assert!(
            !text.lines().any(|line| line.contains("moment") && line.contains("when")),
            "{text}"
        );
        assert_eq!(run(&case_of(&text).unwrap()).digest, shrunk.report.digest);
    }
}

#[test]
fn a_scenario_that_says_that_it_is_about_one_seed_keeps_its_tokens() {
    let [plain, marked, denied] = ["", "one_seed = true\n", "one_seed = false\n"]
        .map(|line| Scenario::from_text("x.toml", &format!("{line}{HEAD}")).unwrap());
    assert!(
        marked.is_about_one_seed() && !plain.is_about_one_seed() && !denied.is_about_one_seed()
    );
    assert_eq!(Token::of(&marked, 1, &[], &[]), Token::of(&plain, 1, &[], &[]));
}

/// The bully algorithm needs bounded delays, and the adversary would break it within a few episodes.
#[test]
fn a_hunt_keeps_to_the_fault_model() {
    let case = case_with("election/bully-chaos", Some(1), &[], &[]);
    let options = HuntOptions { seed: 1, events: 20_000, progress: &|_, _| {} };
    let hunt = hunt(registry().get(&case.protocol).unwrap(), &case, &options).unwrap();
    assert_eq!(hunt.found.map(|(_, report)| report.violation), None);
}

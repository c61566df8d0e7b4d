//! Raft, the variants of Paxos and Viewstamped Replication: quorums, fault models, and what no report shows.

use orrery_harness::{Case, RunOptions};
use orrery_protocols::fast_paxos::Sizes;
use orrery_protocols::raft;
use orrery_run::runner::Runner;
use orrery_scenarios::registry;
use orrery_sim::NodeId;
use orrery_sim::plan::{Action, CrashLimit};
use orrery_sim::step::Event;
use orrery_sim::testing::{crash, node};

use crate::scripts::{Run, case};

fn start(case: &Case) -> Runner {
    let definition = registry().get(&case.protocol).unwrap().shared_definition();
    Runner::new(&*definition, case, &RunOptions::PURITY).unwrap()
}

/// The nodes that the first violation of a script names.
fn named_nodes(script: &str, options: &str) -> Vec<u32> {
    let mut runner = start(&case(script, options));
    let (mut monitors, mut found) = (runner.monitors(), vec![]);
    while found.is_empty() && runner.step() {
        found = monitors.after(runner.world().last(), runner.world().into());
    }
    assert_eq!(runner.world().impurity(), None);
    found.iter().take(1).flat_map(|(_, violation)| &violation.nodes).map(|id| id.0).collect()
}

#[test]
fn violations_in_raft_paxos_and_vr_name_their_nodes() {
    assert_eq!(named_nodes("raft/forgotten-vote", "--bug R2"), [3, 1, 2]);
    assert_eq!(named_nodes("raft/two-halves", "--bug R12"), [1, 3]);
    assert_eq!(named_nodes("raft/byzantine-voter", ""), [1, 2]);
    assert!(named_nodes("raft/byzantine-voter", "--set behaviour=replay").is_empty());
    assert!(named_nodes("raft/byzantine-voter", "--set behaviour=withhold").is_empty());
    assert_eq!(named_nodes("multi_paxos/byzantine-leader", ""), [2, 3]);
    assert!(named_nodes("multi_paxos/chosen-first-slot", "--bug P11").contains(&2));
    assert_eq!(named_nodes("vr/primary-recovery", "--bug Q16").last(), Some(&1));
}

#[test]
fn cores_and_fault_models_of_raft_paxos_and_vr_follow_their_quorums() {
    let runners = ["raft/absent-servers", "multi_paxos/first-timeout", "vr/commit"]
        .map(|it| start(&case(it, "")));
    let [raft, paxos, vr] = runners.each_ref().map(Runner::definition);
    assert!(raft.is_core(5, &[1, 2, 3].map(NodeId)) && !raft.is_core(5, &[1, 2, 4, 5].map(NodeId)));
    assert!(paxos.is_core(5, &[1, 3, 5].map(NodeId)) && !paxos.is_core(5, &[1, 3].map(NodeId)));
    assert!(vr.is_core(5, &[1, 2, 3, 4].map(NodeId)) && !vr.is_core(5, &[1, 2, 3].map(NodeId)));
    assert_eq!([paxos, vr].map(|it| it.fault_model(5).down_at_most), [2, 1]);
    assert_eq!(paxos.administrative(), ["Reconfigure"]);
}

/// The monitor of Log Matching follows changes. This compares whole logs, while the faults last.
#[test]
#[ignore = "needs an optimised build"]
fn raft_logs_match_under_faults() {
    for seed in 0..10 {
        let case = Case { seed, event_budget: 3_000, ..case("raft/chaos", "--set nodes=5") };
        let run = Run::new(&case, &[]).unwrap();
        let logs = || run.runner.world().up().map(|(_, node)| node.get::<raft::Server>().log());
        assert!(logs().all(|a| logs().all(|b| raft::invariants::log_matching(a, b))), "{seed}");
    }
}

#[test]
fn drawn_crashes_spare_the_others_while_a_vr_replica_recovers() {
    for (action, items, nodes, is_spared) in [
        (crash(2), 3..4, 1, true),
        (Action::Wipe(node(2)), 3..4, 1, true),
        (crash(2), 3..4, 2, false),
        (crash(2), 0..0, 1, false),
    ] {
        let mut case = case("vr/crash-during-recovery", "");
        case.plan.items[3].action = action.clone();
        case.plan.crash_limit = Some(CrashLimit { items, nodes });
        let mut runner = start(&case);
        while !runner.world().undone_items().is_empty() && runner.step() {}
        let Event::Action(outcome) = &runner.world().last().event else { panic!("no fault") };
        assert_eq!(
            (outcome.word, outcome.node, outcome.item),
            (action.word(), Some(NodeId(2)), Some(3))
        );
        assert_eq!(outcome.detail.starts_with("spared"), is_spared, "{}", outcome.detail);
        assert_eq!(runner.world().node(NodeId(2)).is_some(), is_spared);
    }
}

/// §3.3: the sizes are safe if and only if any two quorums have a common acceptor, and so do any two fast ones and a
/// classic one together.
#[test]
fn fast_paxos_quorums_are_safe_if_they_intersect() {
    for acceptors in 1_usize..=12 {
        for f in 0..acceptors {
            for e in 0..acceptors {
                let sizes = Sizes { acceptors, f, e };
                let (classic, fast) = (sizes.classic(), sizes.fast());
                let meet = acceptors < 2 * classic && acceptors < classic + fast;
                let three = 2 * acceptors < classic + 2 * fast;
                assert_eq!(sizes.is_safe(), meet && three, "{sizes:?}");
            }
        }
        assert!(Sizes::best(acceptors).is_safe(), "{acceptors}");
    }
    let fast = [4, 5, 7, 8].map(|acceptors| Sizes::best(acceptors).fast());
    assert_eq!(fast, [3, 4, 6, 6], "three quarters, rounded up");
}

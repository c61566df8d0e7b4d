//! Atomic commit: its costs as formulas, and recovery in each variant. Costs include neither the work before the commit
//! nor messages within a node.

use orrery_harness::{Case, Verdict};
use orrery_protocols::commit::Site;
use orrery_sim::NodeId;
use orrery_sim::testing::at;

use crate::registry;
use crate::scripts::{Run, case};

/// One transaction over `n` participants. The settings are separated by spaces.
fn transaction(variant: &str, n: i64, settings: &str) -> Run {
    let settings = format!("variant={variant} participants={n} {settings}");
    let case = crate::support::case("commit/cost", &settings.split(' ').collect::<Vec<_>>());
    let ending = if settings.contains("outcome=abort") { "fail" } else { "complete" };
    let run = Run::new(&case, &[ending]).unwrap();
    assert_eq!((run.verdict().as_str(), run.matches(ending).len()), ("pass", 1), "{settings}");
    run
}

/// A count, or a time in message delays.
fn stat(run: &Run, name: &str) -> Option<i64> {
    run.report.stats.get(name).map(|it| it.value / it.scale.cast_signed())
}

/// Messages; forced writes of the coordinator, of the first participant (which may vote no) and of each other; lazy
/// writes of the coordinator and of all participants; delays until participants and coordinator know the outcome.
type Costs = (i64, [u64; 3], [i64; 2], [Option<i64>; 2]);

fn costs(variant: &str, n: i64, outcome: &str) -> Costs {
    let run = transaction(variant, n, &format!("faults=0 outcome={outcome}"));
    let world = run.runner.world();
    let forced = |id| world.writes(NodeId(id)).forced;
    assert!((3..=world.node_count()).all(|id| forced(id) == forced(3)), "{variant} of {n}");
    (
        stat(&run, "messages").unwrap(),
        [1, 2, 3].map(forced),
        ["lazy_coordinator", "lazy_participants"].map(|name| stat(&run, name).unwrap()),
        ["delays_participants", "delays_coordinator"].map(|name| stat(&run, name)),
    )
}

#[test]
#[ignore = "needs an optimised build"]
fn a_coordinator_with_n_participants_costs_what_the_papers_say() {
    let (two_phases, one_phase) = ([Some(3), Some(2)], [None, Some(2)]);
    for n in 2..=7 {
        for (variant, outcome, expected) in [
            ("two-phase", "commit", (4 * n, [1, 2, 2], [1, 0], two_phases)),
            ("two-phase", "abort", (4 * n - 2, [1, 1, 2], [1, 0], two_phases)),
            ("two-phase", "read-only", (2 * n, [0, 0, 0], [0, 0], one_phase)),
            ("presumed-abort", "commit", (4 * n, [1, 2, 2], [1, 0], two_phases)),
            ("presumed-abort", "abort", (3 * n - 1, [0, 0, 1], [1, n], two_phases)),
            ("presumed-abort", "read-only", (2 * n, [0, 0, 0], [0, 0], one_phase)),
            ("presumed-commit", "commit", (3 * n, [2, 1, 1], [0, n], two_phases)),
            ("presumed-commit", "abort", (4 * n - 2, [1, 1, 2], [2, 0], two_phases)),
            ("presumed-commit", "read-only", (2 * n, [1, 0, 0], [1, 0], one_phase)),
            // This variant also forces the pre-commit, so that it can recover from a total failure.
            ("three-phase", "commit", (5 * n, [1, 3, 3], [0, 0], [Some(5), Some(4)])),
        ] {
            assert_eq!(costs(variant, n, outcome), expected, "{variant}, {outcome} of {n}");
        }
        let (messages, .., [_, delays]) = costs("linear", n, "commit");
        assert_eq!((messages, delays), (2 * n, Some(2 * n)), "linear of {n}");
        let (messages, .., delays) = costs("decentralised", n, "commit");
        assert_eq!((messages, delays), (n + n * n, [Some(2); 2]), "decentralised of {n}");
    }
}

/// Gray and Lamport 2006, for N resource managers and F faults. With F = 0, Paxos Commit is two-phase commit.
#[test]
#[ignore = "needs an optimised build"]
fn paxos_commit_costs_what_gray_and_lamport_say() {
    for (n, f) in (2..=7).flat_map(|n| (0..=2).map(move |f| (n, f))).filter(|(n, f)| 2 * f < *n) {
        for (variant, co_located, messages, delays) in [
            ("initiated-two-phase", false, 3 * n - 1, 4),
            ("initiated-two-phase", true, 3 * n - 3, 3),
            ("paxos-commit", false, n * f + f + 3 * n - 1, 4 + f.min(1)),
            ("paxos-commit", true, n * f + 3 * n - 3, 3 + f.min(1)),
            ("faster-paxos-commit", false, 2 * n * f + 3 * n - 1, 4),
            ("faster-paxos-commit", true, 2 * n * f - 2 * f + 3 * n - 3, 3),
        ] {
            let run = transaction(variant, n, &format!("faults={f} co_located={co_located}"));
            let (name, stat) = (&run.report.token, |name: &str| stat(&run, name).unwrap());
            let leader = if co_located { stat("delays_coordinator") } else { 0 };
            assert_eq!(stat("delays_participants").max(leader), delays, "{name}");
            assert_eq!(stat("messages"), messages, "{name}");
            // Votes are forced, and so is the decision or what F + 1 acceptors accept. Outcomes are written lazily.
            let forced = if variant == "initiated-two-phase" { [1, n, 0] } else { [0, n, f + 1] };
            let roles = ["coordinator", "participants", "acceptors"];
            let writes = |kind| roles.map(|role| stat(&format!("{kind}_{role}")));
            assert_eq!([writes("forced"), writes("lazy")], [forced, [0, n, 0]], "{name}");
            assert_eq!(stat("forced"), forced.iter().sum::<i64>(), "{name}");
        }
    }
}

const BLOCKING: [&str; 6] = [
    "two-phase",
    "presumed-abort",
    "presumed-commit",
    "initiated-two-phase",
    "linear",
    "decentralised",
];

#[test]
#[ignore = "needs an optimised build"]
fn no_crash_of_the_coordinator_loses_an_acknowledged_transfer() {
    for variant in BLOCKING {
        for message in ["Worked", "Vote", "Ack --set nth=1"] {
            for effects in 0..10 {
                let set = format!(
                    "--set variant={variant} --set effects={effects} --set message={message}"
                );
                let run =
                    Run::new(&case("commit/coordinator-restart", &set), &["complete"]).unwrap();
                // A variant that lacks the message has no verdict.
                assert!(!run.verdict().starts_with("fail"), "{set}: {:?}", run.facts());
                let most = 100 - 30 * run.matches("complete").len();
                let paid = format!("n2.participant.bank.balances[0] <= {most}");
                let free = "count(len(participant.prepared) + len(participant.waiting) = 0) = 3";
                assert_eq!(run.holds(&format!("{paid} and {free}")), Ok(true), "{set}");
            }
        }
    }
}

/// The invariant Decided after Repair checks the bound, which needs participants in doubt when the faults end.
#[test]
#[ignore = "needs an optimised build"]
fn participants_in_doubt_decide_in_time_after_the_faults() {
    for variant in BLOCKING.iter().chain(&["three-phase", "paxos-commit", "faster-paxos-commit"]) {
        let chaos = crate::support::case(
            "commit/variants-chaos",
            &[&format!("compare={variant}"), "stop_at=5s"],
        );
        let (mut in_doubt, mut commits, mut aborts) = (0, 0, 0);
        for seed in 0..40 {
            let mut runner = registry::start(&Case { seed, ..chaos.clone() }, false);
            while runner.world().now() < at(700) && runner.step() {}
            let banks = runner.world().up().flat_map(|(_, node)| &node.get::<Site>().participant);
            in_doubt += banks.filter(|bank| !bank.in_doubt().is_empty()).count();
            let report = runner.finish();
            assert_eq!(report.verdict, Verdict::Pass, "{variant}, {seed}: {:?}", report.violation);
            commits += report.stats["commits"].value;
            aborts += report.stats["aborts"].value;
        }
        let totals = (in_doubt, commits, aborts);
        assert!(5 < in_doubt && 100 < commits && 20 < aborts, "{variant}: only {totals:?}");
    }
}

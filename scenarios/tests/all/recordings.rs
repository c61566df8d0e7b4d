//! Recordings of the catalogue show the same as the live run, at every event.

use std::path::{Path, PathBuf};

use orrery_explain::recording::{self, Line, Part, RecordedSession, Recorder, Retained, Source};
use orrery_harness::session::{NodeView, WorldView};
use orrery_harness::{Case, Session, Verdict};
use orrery_protocols::ping::Ping;
use orrery_run::protocol::{definition, erased};
use orrery_run::spec::RunOptions;
use orrery_scenarios::registry;
use orrery_sim::plan::{Action, Behaviour, DiskFault, Item, Target, Trigger};
use orrery_sim::{Correction, Duration, Law, Probability, SimTime, WallClock};

use crate::support::case_with;

fn scratch(name: &str) -> PathBuf {
    Path::new(env!("CARGO_TARGET_TMPDIR")).join(name.replace('/', "-"))
}

/// How many views of one run are compared, in addition to those of its first events.
const VIEWS: usize = 150;

/// Compares all rows, the report, and views throughout the run.
#[track_caller]
fn assert_same(case: &Case) -> Vec<WorldView> {
    let registry = registry();
    let subject = registry.get(&case.protocol).unwrap();
    let path = scratch(&format!("{}-{}-{}", case.scenario, case.seed, case.bugs.join("-")));
    recording::write(&path, subject.record(case, &Source::default()).unwrap()).unwrap();
    let mut live = subject.open(case).unwrap();
    let mut recorded = RecordedSession::open(&path).unwrap();
    assert_eq!(recorded.header(), live.header());
    assert_eq!(recorded.report(), live.report());
    let last = live.events();
    assert_eq!(recorded.events(), last);
    assert!(recorded.marks().iter().eq(live.marks().iter()), "{}", case.scenario);
    for event in 1..=last {
        assert_eq!(recorded.row(event), live.row(event), "{}", case.scenario);
    }
    let spread = (0..=last).step_by(last as usize / VIEWS + 1);
    let back = (0..last).rev().step_by(last as usize / 5 + 1);
    let mut views = vec![];
    for event in (0..last.min(100)).chain(spread).chain(back) {
        live.seek(event).unwrap();
        recorded.seek(event).unwrap();
        assert_eq!(recorded.view(), live.view(), "{} event {event}", case.scenario);
        views.push(live.view().clone());
    }
    views
}

#[test]
#[ignore = "needs an optimised build"]
fn scenarios_are_recorded_as_they_are() {
    let names = [
        "engine/at-least-once",
        "ping/hello",
        "ping/lossy",
        "raft/election",
        "raft/figure-8",
        "raft/log-repair",
        "raft/stale-read",
    ];
    for name in names {
        assert_same(&case_with(name, None, &[], &[]));
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn so_are_random_faults_and_planted_bugs() {
    assert_same(&case_with("raft/chaos", Some(3), &["stop_at=4s", "swarm.until=3s"], &[]));
    assert_same(&case_with("raft/figure-8", None, &[], &["R1"]));
    assert_same(&case_with("ping/lossy", Some(9), &["link.duplicate=50%"], &["H1"]));
}

/// A case whose plan has these items at these times in milliseconds.
fn planned(name: &str, items: Vec<(u64, Action<serde_json::Value>)>) -> Case {
    let mut case = case_with(name, None, &[], &[]);
    case.scenario = format!("{name}-planned");
    case.plan.items.extend(items.into_iter().map(|(at, action)| Item {
        name: None,
        trigger: Trigger::At(SimTime::from_nanos(at * 1_000_000)),
        within: None,
        action,
    }));
    case
}

fn node(id: u32) -> Target {
    Target::Node(format!("n{id}").parse().unwrap())
}

#[test]
#[ignore = "needs an optimised build"]
fn so_are_disks_that_go_wrong() {
    let disk = |node, fault| Action::Disk { node, fault };
    let crash = |node| Action::Crash { node, after_effects: None };
    let mut case = planned(
        "raft/stale-read",
        vec![
            (300, disk(node(1), DiskFault::Stall)),
            (500, disk(node(1), DiskFault::Mend)),
            (600, disk(node(2), DiskFault::Corrupt(Some(1)))),
            (610, disk(node(3), DiskFault::Misdirect(Some(0)))),
            (700, crash(node(2))),
            (750, disk(node(2), DiskFault::Mend)),
            (800, Action::Restart(node(2))),
            (900, disk(node(3), DiskFault::Error)),
            (950, disk(node(3), DiskFault::Mend)),
            (1_000, disk(node(1), DiskFault::Full)),
            (1_100, disk(node(1), DiskFault::Lie)),
            (1_200, crash(node(1))),
            (1_300, Action::Restart(node(1))),
        ],
    );
    case.disk.torn = Probability::ALWAYS;
    case.disk.reordered = Probability::ALWAYS;
    let views = assert_same(&case);
    let shows =
        |what: &dyn Fn(&NodeView) -> bool| views.iter().any(|view| view.nodes.iter().any(what));
    assert!(shows(&|node| node.disk.iter().any(|line| line == "answers no sync")));
    assert!(shows(&|node| node.disk.iter().any(|line| line == "lies about syncs")));
    assert!(shows(&|node| node.journal.iter().any(|line| line.ends_with("(corrupt)"))));
}

#[test]
#[ignore = "needs an optimised build"]
fn so_are_clocks_that_go_wrong_and_nodes_that_are_slow_or_lie() {
    let rate = |node, ppb| Action::ClockRate { node, ppb };
    let jump = |node, by| Action::ClockJump { node, by };
    let byzantine = |behaviour| Action::Byzantine { node: node(3), behaviour };
    let slow = |law| Action::Slow { node: node(2), service: Law::Constant(law) };
    let mut case = planned(
        "raft/stale-read",
        vec![
            (200, rate(node(1), 333_333_333)),
            (250, jump(node(1), -7_000_000)),
            (300, jump(node(2), 1_000_000_000_000)),
            (350, slow(Duration::from_millis(40))),
            (400, rate(node(2), -1_000_000_000)),
            (500, byzantine(Behaviour::Withhold)),
            (700, rate(node(2), -77)),
            (800, slow(Duration::ZERO)),
            (850, Action::Pause(node(1))),
            (900, byzantine(Behaviour::Honest)),
            (950, Action::Resume(node(1))),
        ],
    );
    let correction =
        Correction { every: Duration::from_micros(700), error: Duration::from_micros(9) };
    case.wall_clocks = vec![
        WallClock { offset: 5, correction: Some(correction), drift_bound: 9 },
        WallClock { offset: -123_456_789, ..WallClock::default() },
        WallClock { correction: Some(correction), ..WallClock::default() },
    ];
    let views = assert_same(&case);
    let shows =
        |what: &dyn Fn(&NodeView) -> bool| views.iter().any(|view| view.nodes.iter().any(what));
    let differs = |node: &NodeView| node.clock.as_nanos() != node.wall_clock.as_nanos();
    assert!(shows(&differs) && shows(&|node| node.is_slow));
    assert!(shows(&|node| 0 < node.inbox));
    assert!(shows(&|node| node.behaviour == Behaviour::Withhold));
}

/// How many lines a run has, and the most that its recorder held at one time.
fn held(stop_at: &str) -> (usize, Retained) {
    let case = case_with("ping/lossy", None, &[&format!("stop_at={stop_at}")], &[]);
    let mut recorder =
        Recorder::new(&*erased(definition::<Ping>()), &case, &Source::default()).unwrap();
    let (mut lines, mut most) = (0, recorder.retained());
    while let Some(Line { part, .. }) = recorder.next() {
        lines += 1;
        let now = recorder.retained();
        most.known = most.known.max(now.known);
        most.text = most.text.max(now.text);
        assert!(!matches!(part, Part::End(_)) || recorder.next().is_none());
    }
    (lines, most)
}

#[test]
#[ignore = "needs an optimised build"]
fn a_recorder_holds_no_more_of_a_longer_run() {
    let (short, held_of_short) = held("5s");
    let (long, held_of_long) = held("60s");
    assert!(10 * short < long, "{short} and {long} lines");
    let most = held_of_short.known * 3 / 2;
    assert!(0 < held_of_short.known && held_of_long.known <= most, "{held_of_long:?} {most}");
    assert!(held_of_long.text <= held_of_short.text * 2, "{held_of_long:?} {held_of_short:?}");
}

/// Many messages are due at once. They wait at a cut, and are released or lost with their connection.
#[test]
#[ignore = "needs an optimised build"]
fn so_are_connections_that_break() {
    for (seed, tie) in [(1, "tie=fifo"), (2, "tie=shuffled")] {
        assert_same(&case_with("raft/connections", Some(seed), &[tie, "stop_at=4s"], &[]));
        let overrides = [tie, "nodes=6", "cycles=8", "mode=push-pull", "link.connection=1500ms"];
        let mut case = case_with("gossip/simple", Some(seed), &overrides, &[]);
        case.plan = case_with("raft/connections", None, &[], &[]).plan;
        // The first item fires a timer of Raft.
        case.plan.items.remove(0);
        assert_same(&case);
    }
}

#[test]
fn connections_do_not_use_up_the_event_budget() {
    let run = |budget| {
        let case = case_with(
            "gossip/simple",
            None,
            &["nodes=80", "cycles=20", "link.connection=true", budget],
            &[],
        );
        registry().get(&case.protocol).unwrap().run(&case, &RunOptions::default()).unwrap()
    };
    let report = run("event_budget=6000");
    assert_eq!(report.verdict, Verdict::Pass);
    assert!(80 * 79 < report.events);
    assert_eq!(run("event_budget=1500").verdict, Verdict::Unknown);
}

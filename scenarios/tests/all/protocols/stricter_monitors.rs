//! A monitor that demands more than a protocol promises reports its correct runs. So these runs do exercise the monitor.

use orrery_harness::Case;
use orrery_protocols::commit::Site;
use orrery_protocols::commit::invariants::{EverybodyDecides, Promise};
use orrery_protocols::crdt::Convergence;
use orrery_protocols::dynamo::invariants::StrictQuorumsMeet;
use orrery_protocols::overlay::Peer;
use orrery_protocols::overlay::liveness::{NobodyStaysAlone, OverlayMends};
use orrery_protocols::swim::liveness::DenialsAreHeard;
use orrery_sim::testing::{at, ms};
use orrery_sim::{Monitor, Monitors, Node, NodeId, erased};

use crate::registry::start;
use crate::scripts::case;

/// Whether `monitor` reports a violation in a run that the protocol's own monitors accept up to then.
fn reports<N: Node>(case: &Case, monitor: impl Monitor<N> + 'static) -> bool {
    let monitors = Monitors::from_iter([Box::new(monitor) as Box<dyn Monitor<N>>]);
    let (mut panel, mut runner) = (erased::panel(Box::new(monitors), None), start(case, false));
    while runner.step() {
        assert_eq!(runner.failure(), None);
        if !panel.after(runner.world().last(), runner.world().into()).is_empty() {
            return true;
        }
    }
    !panel.finish(runner.world().into()).is_empty()
}

fn seeds(case: &Case) -> impl Iterator<Item = Case> {
    (0..30).map(|seed| Case { seed, ..case.clone() })
}

#[test]
fn two_phase_commit_blocks() {
    for variant in ["two-phase", "presumed-abort", "presumed-commit", "initiated-two-phase"] {
        let case = case("commit/lost-coordinator", &format!("--set variant={variant}"));
        let runner = start(&case, false);
        let settings = runner.world().config(NodeId(1)).get::<Site>();
        assert!(reports(&case, EverybodyDecides::new(Promise::NonBlocking, settings)), "{variant}");
    }
}

#[test]
fn replicas_converge_no_faster_than_they_gossip() {
    assert!(reports(&case("crdt/recent-update", ""), Convergence::new(ms(1), 8)));
}

#[test]
#[ignore = "needs an optimised build"]
fn weak_quorums_miss_acknowledged_writes() {
    let is_stale = |case: &Case| reports(case, StrictQuorumsMeet::default());
    let scripts =
        ["", "--set w=2", "--set r=2 --set w=2"].map(|it| case("dynamo/weak-quorums", it));
    assert_eq!(scripts.each_ref().map(is_stale), [true, true, false]);
    let stale =
        seeds(&crate::support::case("dynamo/chaos", &["r=1"])).take(10).filter(is_stale).count();
    assert!(5 < stale, "{stale} of 10 runs");
}

#[test]
fn a_member_that_was_confirmed_wrongly_is_not_trusted_within_one_period() {
    let healed = case("swim/healed-partition", "--set reconnect=5");
    assert!(reports(&healed, DenialsAreHeard::within(ms(100))));
}

#[test]
fn an_overlay_is_not_repaired_at_once() {
    let chaos = crate::support::case("swim/overlay-chaos", &[]);
    let join = start(&chaos, false).world().config(NodeId(1)).get::<Peer>().join;
    assert!(seeds(&chaos).any(|case| reports(&case, NobodyStaysAlone::within(ms(1), join, 6))));
    let just_healed = Case { stop_at: at(6_010), ..case("hyparview/healed-partition", "") };
    assert!(seeds(&just_healed).any(|case| reports(&case, OverlayMends::within(ms(1)))));
}

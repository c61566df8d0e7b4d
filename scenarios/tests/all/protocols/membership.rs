//! What the members of SWIM and `HyParView` know of each other.

use std::collections::BTreeMap;

use orrery_harness::Case;
use orrery_protocols::overlay::Peer;
use orrery_protocols::swim::{Member, Message, Opinion};
use orrery_sim::NodeId;
use orrery_sim::step::{Arrival, Event};

use crate::registry::start;
use crate::scripts::{Run, case};

/// How often a member's opinion after a message was not the maximum of its old opinion and the received ones, and how
/// many opinions were received.
fn disorder(script: &Case) -> (usize, usize) {
    let (mut wrong, mut received) = (0, 0);
    for seed in 0..10 {
        let mut case = Case { seed, ..script.clone() };
        case.checks.invariants = Some(vec![]);
        let mut runner = start(&case, false);
        runner.trace();
        let mut held: BTreeMap<NodeId, BTreeMap<NodeId, Opinion>> = BTreeMap::new();
        while runner.step() {
            let step = runner.world().last();
            let Some(id) = step.handled_by else { continue };
            let Some(node) = runner.world().node(id) else { continue };
            let others = NodeId::all(case.nodes).filter(|other| *other != id);
            let opinions = others.map(|other| (other, node.get::<Member>().opinion(other)));
            let mut expected = held.insert(id, opinions.collect()).unwrap_or_default();
            if let Event::Arrive { arrival: Arrival::Handled, payload: Some(message), .. } =
                &step.event
                && let Message::Ping { updates, .. }
                | Message::Ack { updates, .. }
                | Message::PingReq { updates, .. } = message.get()
            {
                for update in updates {
                    expected.entry(update.member).and_modify(|old| *old = update.opinion.max(*old));
                }
                received += updates.len();
                wrong += usize::from(held[&id] != expected);
            }
        }
    }
    (wrong, received)
}

/// Incarnations and opinions form a lattice (§4.2): the order of messages does not matter, nor how often they arrive.
#[test]
fn a_member_holds_the_greatest_opinion_that_it_has_received() {
    let (wrong, received) = disorder(&case("swim/crash-after-faults", ""));
    assert_eq!(wrong, 0);
    assert!(1_000 < received, "{received}");
    assert!(
        0 < disorder(&case("swim/late-refutation", "--bug G3")).0,
        "failed members are forgotten"
    );
}

#[test]
#[ignore = "needs an optimised build"]
fn active_views_are_symmetric_in_the_end() {
    let joins = [2, 5, 40].map(|nodes| case("hyparview/join", &format!("--set nodes={nodes}")));
    let chaos = (0..8).map(|seed| Case { seed, ..crate::support::case("swim/overlay-chaos", &[]) });
    for case in chaos.chain(joins).chain([case("hyparview/quick-restart", "")]) {
        let run = Run::new(&case, &[]).unwrap();
        let name = format!("{} with seed {}", case.token, case.seed);
        assert_eq!(run.verdict(), "pass", "{name}");
        let active = |id| &run.runner.world().node(id).unwrap().get::<Peer>().views().active;
        for id in NodeId::all(case.nodes) {
            assert!(active(id).keys().all(|peer| active(*peer).contains_key(&id)), "{name}: {id}");
        }
    }
}

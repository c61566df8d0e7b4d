//! Rules that name one of several equal nodes.

use orrery::node::*;
use orrery::prelude::*;
use orrery_harness::Verdict;
use orrery_harness::explore::ExploreOptions;
use orrery_run::spec::Never;
use orrery_sim::figure::Sketch;

/// It counts its timers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Ticker {
    me: NodeId,
    ticks: u32,
}

impl Protocol for Ticker {
    type Config = ();
    type Message = ();
    type Timer = ();
    type Record = ();
    type Note = ();
    type Operation = ();
    type Output = ();
}

impl Node for Ticker {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        ctx.set_timer((), ms(100));
        Self { me: start.id, ticks: 10 }
    }

    fn on_operation(&mut self, _: OperationId, (): (), _: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Self>) {
        self.ticks += 1;
        ctx.set_timer((), ms(100));
    }

    fn sketch(&self) -> Option<Sketch> {
        let sketch = Sketch::new().column("ticks", "hidden by the field");
        let sketch = sketch.column("own ticks", format!("{} of {}", self.ticks, self.me));
        Some(if self.ticks > 10 { sketch.column("late", self.ticks) } else { sketch })
    }
}

#[test]
fn symmetry_keeps_the_nodes_that_a_rule_tells_apart() {
    let (subject, case) = orrery::sweep::<Ticker>(()).nodes(4).faults(faults::all()).built();
    let explore = |text, has_symmetry| {
        let case = Never::parse(text, None, 4, 0).unwrap().alone_in(&case);
        let options = ExploreOptions { timers: Some(2), has_symmetry, ..ExploreOptions::default() };
        subject.explore(&case, &options).unwrap()
    };
    for text in [
        "n4.ticks = 12",
        "any(me = 3 and ticks = 12)",
        "any(id > 2 and ticks = 12)",
        "n3.late = 12",
        "timer on n3 #2",
    ] {
        let found = explore(text, true).counterexample.expect(text);
        assert_eq!(found.steps.len(), 2, "{text}");
    }
    let impossible = "n4.ticks = 12 and count(ticks = 10) = 2";
    let [full, reduced] = [false, true].map(|has_symmetry| explore(impossible, has_symmetry));
    assert!(reduced.verdict != Verdict::Fail && reduced.bound.is_none());
    assert!(reduced.states < full.states);
}

#[test]
fn the_text_of_a_cell_may_tell_any_nodes_apart() {
    let (subject, case) = orrery::sweep::<Ticker>(()).nodes(3).faults(faults::all()).built();
    let case = Never::parse("any(own_ticks = '12 of n3')", None, 3, 0).unwrap().alone_in(&case);
    let options = ExploreOptions { timers: Some(2), ..ExploreOptions::default() };
    assert_eq!(subject.explore(&case, &options).unwrap().verdict, Verdict::Fail);
    assert!(subject.explore(&case, &ExploreOptions { has_symmetry: true, ..options }).is_err());
}

#[test]
fn a_hunt_shrinks_a_property_that_names_a_node() {
    let test = orrery::sweep::<Ticker>(()).nodes(3);
    let test = test.always("n2 ticks once", |w| w.node(2).is_none_or(|node| node.ticks < 12));
    assert!(test.find_by_hunting(2_000).unwrap().is_some());
}

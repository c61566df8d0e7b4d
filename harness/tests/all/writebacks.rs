//! The trace of a program leaves out the write-backs of its kernel, except the last one before a crash.

use orrery_harness::RunOptions;
use orrery_harness::counterexample::Counterexample;
use orrery_harness::node::*;
use orrery_harness::prelude::*;
use orrery_harness::property::Adapter;
use orrery_sim::SimTime;
use orrery_sim::plan::{Item, Trigger};
use orrery_sim::testing::{crash, restart};

#[derive(Clone, Debug, PartialEq, Eq)]
struct Files;

protocol!(Files { Config = (), Message = (), Timer = (), Record = Record });

/// The record that a simulated kernel makes by itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Record {
    WriteBack,
}

/// A machine whose kernel writes back every 100 ms.
#[derive(Clone, Serialize)]
struct Machine {
    has_restarted: bool,
}

impl Node for Machine {
    type Protocol = Files;

    fn on_start(start: Start<'_, Files>, ctx: &mut Context<'_, Files>) -> Self {
        ctx.set_timer((), ms(100));
        Self { has_restarted: start.incarnation > 0 }
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Files>) {}

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Files>) {
        ctx.append(Record::WriteBack);
        ctx.sync_in_background();
        ctx.set_timer((), ms(100));
    }
}

#[test]
fn only_the_last_writeback_before_a_crash_has_a_row() {
    let test = orrery_harness::sweep::<Machine>(())
        .adapter(Adapter::new("", "").with_kernel("files", |_| vec![]))
        .nodes(1)
        .faults(faults::none())
        .always("no restart", |seen| seen.up().all(|machine| !machine.has_restarted));
    let (subject, mut case) = test.built();
    case.swarm = None;
    for (millis, action) in [(790, crash(1)), (900, restart(1))] {
        let trigger = Trigger::At(SimTime::ZERO.saturating_add(ms(millis)));
        case.plan.items.push(Item { name: None, trigger, within: None, action });
    }
    let report = subject.run(&case, &RunOptions::default()).unwrap();
    let text = Counterexample::of(&subject, &case, &report).unwrap().to_string();
    let rows: Vec<&str> = text.lines().filter(|row| row.contains(" timer")).collect();
    assert!(matches!(rows[..], [row] if row.contains("WriteBack")), "{text}");
    assert!(text.contains("[6 more like it]"), "{text}");
}

//! The story of a protocol without notes, labels and assertions shows the cause of its failure.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use orrery_harness::RunOptions;
use orrery_harness::case::Clients;
use orrery_harness::counterexample::{Counterexample, Style};
use orrery_harness::prelude::*;
use orrery_sim::plan::{Action, Item, Target, Trigger};
use orrery_sim::{ClientId, Context, Node, NodeId, OperationId, Protocol, SimTime, Start};
use serde::Serialize;
use serde_json::Value as Json;

#[derive(Clone, Debug, PartialEq, Eq)]
struct Work;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Message {
    Grant(u64),
    Job,
    Done,
    Forward(OperationId, &'static str),
}

impl Protocol for Work {
    type Config = ();
    type Message = Message;
    type Timer = ();
    type Record = u64;
    type Note = ();
    type Operation = ();
    type Output = ();
}

/// `n1` grants `n2` a quota, and `n3` sends it jobs without end. A request is forwarded to `n3`, which ignores it.
#[derive(Clone, Serialize)]
struct Worker {
    quota: u64,
    done: u64,
}

impl Node for Worker {
    type Protocol = Work;

    fn on_start(start: Start<'_, Work>, ctx: &mut Context<'_, Work>) -> Self {
        match start.id {
            NodeId(1) => ctx.send(NodeId(2), Message::Grant(30)),
            NodeId(3) => ctx.send(NodeId(2), Message::Job),
            _ => {}
        }
        Self { quota: 1000, done: 0 }
    }

    fn on_operation(&mut self, id: OperationId, (): (), ctx: &mut Context<'_, Work>) {
        ctx.send(NodeId(3), Message::Forward(id, "c1.7"));
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Work>) {
        match message {
            Message::Grant(quota) => self.quota = quota,
            Message::Job => {
                self.done += 1;
                ctx.append(self.done);
                ctx.sync();
                ctx.send(from, Message::Done);
            }
            Message::Done => ctx.send(from, Message::Job),
            Message::Forward(..) => {}
        }
    }

    fn on_timer(&mut self, (): (), _: &mut Context<'_, Work>) {}
}

fn workers() -> PropertyTest<Worker> {
    orrery_harness::sweep::<Worker>(()).faults(faults::none()).faults_for(ms(100))
}

/// The story of a run with these actions, each at its millisecond.
fn story(test: PropertyTest<Worker>, plan: Vec<(u64, Action<Json>)>) -> String {
    let (subject, mut case) = test.built();
    case.clients = Clients { count: 1, ..Clients::default() };
    for (millis, action) in plan {
        let trigger = Trigger::At(SimTime::ZERO.saturating_add(ms(millis)));
        case.plan.items.push(Item { name: None, trigger, within: None, action });
    }
    let report = subject.run(&case, &RunOptions::default()).unwrap();
    assert!(report.violation.is_some());
    Counterexample::of(&subject, &case, &report).unwrap().story().join("\n")
}

#[test]
fn an_old_silent_change_is_shown_and_the_rounds_since_are_folded() {
    let test = workers().always("in bounds", |w| w.up().all(|node| node.done <= node.quota));
    let story = story(test, vec![]);
    for part in ["n1 -> n2 Grant(30)", "quota 1000 -> 30", "done 30 -> 31", "more like it]"] {
        assert!(story.contains(part), "{part}\n{story}");
    }
    assert!(story.lines().count() <= 10 && !story.contains("synced"), "{story}");
}

#[test]
fn a_waiting_request_is_followed_to_where_it_ends() {
    let test = workers().after_heal("never", ms(500), |_| false);
    let to = Some(Target::Node(NodeId(1)));
    let story =
        story(test, vec![(50, Action::Request { client: ClientId(1), to, operation: Json::Null })]);
    assert!(story.contains(r#"n1 -> n3 Forward(c1.1, "c1.7")"#), "{story}");
}

#[test]
fn a_described_run_executes_its_nodes_once() {
    static CHECKS: AtomicU64 = AtomicU64::new(0);
    let test = workers().always("counted", |_| CHECKS.fetch_add(1, Relaxed) < u64::MAX);
    let (subject, case) = test.built();
    let plain = subject.run(&case, &RunOptions::default()).unwrap();
    let once = CHECKS.swap(0, Relaxed);
    let (report, ..) = subject.narrate(&case, &RunOptions::default(), false).unwrap();
    assert_eq!((&report, CHECKS.swap(0, Relaxed)), (&plain, once));
}

#[test]
fn every_screen_has_the_same_events_in_rows_that_fit() {
    let test = workers().always("in bounds", |w| w.up().all(|node| node.done <= node.quota));
    let (subject, case) = test.built();
    let report = subject.run(&case, &RunOptions::default()).unwrap();
    let found = Counterexample::of(&subject, &case, &report).unwrap();
    let events =
        |text: &str| ["Grant", "done 0", "done 2", "done 3"].map(|it| text.matches(it).count());
    for (columns, rows) in [(48, 0), (60, 10), (80, 24), (160, 45)] {
        let page = found.page(Style::screen(columns, rows)).to_string();
        assert!(page.lines().all(|row| row.chars().count() <= columns), "{page}");
        assert!(page.contains("├─▶●  │  Grant(30)"), "{page}");
        assert_eq!(events(&page), events(&found.to_string()), "{page}");
        assert!(found.page(Style::screen(columns, rows).ascii()).to_string().is_ascii());
    }
}

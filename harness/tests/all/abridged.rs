//! A long counterexample is abridged to two screens, and keeps the events that explain it.

use std::collections::BTreeMap;

use orrery_harness::RunOptions;
use orrery_harness::case::Clients;
use orrery_harness::counterexample::{Counterexample, Style};
use orrery_harness::node::*;
use orrery_harness::prelude::*;
use orrery_sim::SimTime;
use orrery_sim::plan::{Action, Item, Target, Trigger};
use serde_json::Value as Json;

/// What n1 tells its backups: a request has been counted, or its reply is forgotten.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Entry {
    Counted(OperationId),
    Forgotten(OperationId),
}

/// n1 counts each request once, and copies its entries to the other nodes. It forgets a reply after the time in its configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Counter {
    #[serde(skip)]
    memory: Duration,
    counted: Vec<OperationId>,
    replies: BTreeMap<OperationId, usize>,
    applied: u64,
}

protocol!(Counter { Config = Duration, Message = Entry, Timer = OperationId, Operation = u32, Output = usize });

impl Counter {
    fn apply(&mut self, entry: Entry) {
        self.applied += 1;
        match entry {
            Entry::Counted(id) => {
                self.counted.push(id);
                self.replies.insert(id, self.counted.len());
            }
            Entry::Forgotten(id) => _ = self.replies.remove(&id),
        }
    }

    fn commit(&mut self, entry: Entry, ctx: &mut Context<'_, Self>) {
        self.apply(entry);
        ctx.broadcast(&entry);
    }
}

impl Node for Counter {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, _: &mut Context<'_, Self>) -> Self {
        Self { memory: *start.config, counted: vec![], replies: BTreeMap::new(), applied: 0 }
    }

    fn on_operation(&mut self, id: OperationId, _: u32, ctx: &mut Context<'_, Self>) {
        if !self.replies.contains_key(&id) {
            self.commit(Entry::Counted(id), ctx);
            ctx.set_timer(id, self.memory);
        }
        ctx.complete(id, self.replies[&id]);
    }

    fn on_timer(&mut self, id: OperationId, ctx: &mut Context<'_, Self>) {
        self.commit(Entry::Forgotten(id), ctx);
    }

    fn on_message(&mut self, _: NodeId, entry: Entry, _: &mut Context<'_, Self>) {
        self.apply(entry);
    }
}

/// c1 loses its response and retries after 12 s, while c2 makes `others` requests.
fn failure(memory: Duration, others: u64) -> Option<Counterexample> {
    let counts_once = |node: &Counter| {
        node.counted.iter().all(|id| node.counted.iter().filter(|other| *other == id).count() == 1)
    };
    let (subject, mut case) = orrery_harness::sweep::<Counter>(memory)
        .faults(faults::none())
        .faults_for(secs(20))
        .always("each request counts once", move |w| w.up().all(counts_once))
        .built();
    let request = |client| Action::Request {
        client: ClientId(client),
        to: Some(Target::Node(NodeId(1))),
        operation: Json::from(1),
    };
    let loss = Action::LoseResponse { client: ClientId(1), away: Some(secs(12)) };
    let mut actions = vec![(4_000, loss), (4_100, request(1))];
    actions.extend((1..=others).map(|number| (1_000 * number + 500, request(2))));
    // Without a swarm, the run counts as shrunk.
    case.swarm = None;
    case.clients = Clients { count: 2, ..Clients::default() };
    for (millis, action) in actions {
        let trigger = Trigger::At(SimTime::ZERO.saturating_add(ms(millis)));
        case.plan.items.push(Item { name: None, trigger, within: None, action });
    }
    let report = subject.run(&case, &RunOptions::default()).unwrap();
    report.violation.as_ref()?;
    Some(Counterexample::of(&subject, &case, &report).unwrap())
}

#[test]
fn a_node_that_remembers_its_replies_passes() {
    assert!(failure(secs(60), 9).is_none());
}

#[test]
fn a_long_counterexample_keeps_the_life_of_the_retried_request() {
    let found = failure(secs(5), 9).unwrap();
    let text = found.page(Style::TEST).to_string();
    assert!(text.lines().count() <= 68 && text.contains("Left out:"), "{text}");
    for row in ["c1.1 1", "response lost", "timer c1.1", "c1.1 again"] {
        assert!(text.contains(row), "{row} is missing in:\n{text}");
    }
    let whole = found.unabridged().page(Style::TEST).to_string();
    assert!(whole.lines().count() > 68 && !whole.contains("Left out:"), "{whole}");
}

#[test]
fn a_short_counterexample_is_whole() {
    let found = failure(secs(5), 1).unwrap();
    assert_eq!(found.to_string(), found.unabridged().to_string());
    assert!(!found.to_string().contains("Left out:"), "{found}");
}

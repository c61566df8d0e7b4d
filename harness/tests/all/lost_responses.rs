//! A default test loses responses, and so finds a server that executes a retry again.

use std::collections::BTreeMap;

use orrery_harness::node::*;
use orrery_harness::prelude::*;
use orrery_harness::{Case, RunOptions};
use orrery_run::runner::Runner;
use orrery_sim::ledger::Family;
use orrery_sim::plan::Action;

/// How the server remembers its last response to each client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Memory {
    Durable,
    Absent,
    /// A restart loses it.
    Volatile,
    /// It has room only for the two last operations of all clients.
    Small,
}

/// n1 gives out the numbers 1, 2, 3 and so on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Tickets {
    memory: Memory,
    issued: u64,
    last: BTreeMap<ClientId, (OperationId, u64)>,
}

protocol!(Tickets { Config = Memory, Record = (OperationId, u64), Output = u64 });

impl Tickets {
    fn remember(&mut self, id: OperationId, ticket: u64) {
        self.last.insert(id.client, (id, ticket));
        match self.memory {
            Memory::Absent => self.last.clear(),
            Memory::Small => self.last.retain(|_, (_, older)| ticket < *older + 2),
            Memory::Durable | Memory::Volatile => {}
        }
    }
}

impl Node for Tickets {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, _: &mut Context<'_, Self>) -> Self {
        let mut node = Self { memory: *start.config, issued: 0, last: BTreeMap::new() };
        for (id, ticket) in start.journal.records() {
            node.issued = *ticket;
            if node.memory != Memory::Volatile {
                node.remember(*id, *ticket);
            }
        }
        node
    }

    fn on_operation(&mut self, id: OperationId, (): (), ctx: &mut Context<'_, Self>) {
        if ctx.id() != NodeId(1) {
            return ctx.redirect(id, Some(NodeId(1)));
        }
        match self.last.get(&id.client) {
            Some((last, ticket)) if *last == id => ctx.complete(id, *ticket),
            Some((last, _)) if id.number < last.number => {}
            _ => {
                self.issued += 1;
                self.remember(id, self.issued);
                ctx.append((id, self.issued));
                ctx.sync();
                ctx.complete(id, self.issued);
            }
        }
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}
}

/// Only a lost response can make a client repeat what was executed, unless the node crashes during its sync.
fn test(memory: Memory) -> PropertyTest<Tickets> {
    let counter = model::deterministic("tickets", 0, |issued: &mut u64, (): &()| {
        *issued += 1;
        *issued
    });
    let faults = if memory == Memory::Small || memory == Memory::Absent {
        faults::none().and(Message)
    } else {
        faults::none().and(Message).and(Crash)
    };
    orrery_harness::sweep::<Tickets>(memory)
        .clients(2, Just(()))
        .faults(faults)
        .linearizable(counter)
        .always("one ticket for each operation", |w| {
            let invoked = w.world().counters().invoked;
            w.node(1).is_none_or(|server| server.issued <= invoked)
        })
}

fn run_of(test: PropertyTest<Tickets>, seed: u64) -> Runner {
    let (subject, case) = test.built();
    let case = Case { seed, ..case };
    let mut runner = Runner::new(subject.definition(), &case, &RunOptions::default()).unwrap();
    while runner.step() {}
    runner
}

#[test]
fn a_lost_response_is_drawn_shrunk_and_shown() {
    for memory in [Memory::Absent, Memory::Small] {
        let failing = test(memory).find(0..20).unwrap().expect("a retry gets a second ticket");
        let faults = failing.case.plan.items.iter().filter_map(|item| item.action.family());
        assert_eq!(faults.collect::<Vec<_>>(), [Family::LostResponse], "{failing}");
        let story = failing.story.join("\n");
        assert!(story.contains("response lost; c") && story.contains("again"), "{story}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_table_in_memory_fails_and_a_durable_one_passes() {
    assert!(test(Memory::Volatile).find(0..20).unwrap().is_some());
    assert!(test(Memory::Durable).find(0..100).unwrap().is_none());
}

#[test]
fn clients_that_never_retry_lose_no_response() {
    for seed in 0..8 {
        let runner = run_of(test(Memory::Absent).patience(ms(300)), seed);
        assert_eq!(runner.world().ledger().tally(Family::LostResponse).planned, 0);
    }
}

#[test]
fn absences_keep_to_stated_outages_and_responders_restart_only_where_crashes_are_allowed() {
    let mut absences = vec![];
    for seed in 0..8 {
        let test = test(Memory::Durable).faults(faults::none().and(Message));
        let runner = run_of(test.outages(secs(1)..secs(2)), seed);
        assert_eq!(runner.world().ledger().tally(Family::Crash).planned, 0);
        for item in &runner.case().plan.items {
            if let Action::LoseResponse { away, .. } = item.action {
                absences.extend(away);
            }
        }
    }
    assert!(absences.len() > 5, "{absences:?}");
    assert!(absences.iter().all(|away| (secs(1)..=secs(2)).contains(away)), "{absences:?}");
}

#[test]
fn a_script_loses_a_response_and_restarts_the_responder() {
    let ticket_after_retry = |memory| {
        let mut run = orrery_harness::sweep::<Tickets>(memory).start(1);
        run.lose_response(secs(30));
        let first = run.invoke(1, ());
        run.advance(secs(1));
        assert_eq!((run.node(1).issued, run.outcome(first)), (1, None));
        run.crash(1);
        run.restart(1);
        let ticket = run.wait_for(first);
        assert!(run.now().as_nanos() >= secs(30).as_nanos());
        ticket
    };
    assert_eq!(ticket_after_retry(Memory::Durable), Ok(1));
    assert_eq!(ticket_after_retry(Memory::Volatile), Ok(2));
}

#[test]
fn the_only_node_crashes_by_default() {
    let test = orrery_harness::sweep::<Tickets>(Memory::Durable).nodes(1).clients(1, Just(()));
    test.sometimes("a crash", |w| w.up().count() == 0).run(0..10);
}

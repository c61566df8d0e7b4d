//! Property tests: clients that use what they were answered, configurations, and code that is not deterministic.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU64, Ordering};

use orrery_harness::property::prelude::*;
use orrery_sim::{
    Context, Monitor, Node, NodeId, OperationId, Protocol, Start, Step, Violation, WorldRef,
};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq)]
struct Tickets;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Operation {
    /// Get a ticket.
    Take,
    /// Give it back.
    Return { ticket: u64 },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Config {
    /// The first ticket of the node.
    first: u64,
    leaks: bool,
}

impl Protocol for Tickets {
    type Config = Config;
    type Message = ();
    type Timer = ();
    type Record = ();
    type Note = ();
    type Operation = Operation;
    type Output = u64;
}

/// Hands out numbered tickets, and takes back its own.
#[derive(Clone, Serialize)]
struct Office {
    config: Config,
    out: Vec<u64>,
    wrong: u32,
}

static LEAK: AtomicU64 = AtomicU64::new(0);

impl Node for Office {
    type Protocol = Tickets;

    fn on_start(start: Start<'_, Tickets>, _: &mut Context<'_, Tickets>) -> Self {
        Self { config: start.config.clone(), out: vec![], wrong: 0 }
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Tickets>) {}

    fn on_timer(&mut self, (): (), _: &mut Context<'_, Tickets>) {}

    fn on_operation(&mut self, id: OperationId, asked: Operation, ctx: &mut Context<'_, Tickets>) {
        match asked {
            Operation::Take => {
                let leak = if self.config.leaks { LEAK.fetch_add(1, Ordering::Relaxed) } else { 0 };
                let ticket = self.config.first + id.number + leak;
                self.out.push(ticket);
                ctx.complete(id, ticket);
            }
            Operation::Return { ticket } => {
                let place = self.out.iter().position(|issued| *issued == ticket);
                self.wrong += u32::from(place.is_none());
                place.map(|place| self.out.swap_remove(place));
                ctx.complete(id, ticket);
            }
        }
    }
}

fn offices(leaks: bool) -> PropertyTest<Office> {
    orrery_harness::sweep::<Office>(Config { first: 0, leaks })
        .nodes(2)
        .clients(2, prop_oneof![Just(Operation::Take), Just(Operation::Return { ticket: 0 })])
        .configured(|id, config| config.first = 1_000 * u64::from(id.0))
        .faults(faults::none())
}

#[test]
#[ignore = "needs an optimised build"]
fn clients_give_back_what_they_got_and_nodes_have_their_own_configuration() {
    let tidy = offices(false)
        .completed(|operation, answers| match (operation, answers.answered().last()) {
            (Operation::Return { .. }, Some(last)) if last.operation == Operation::Take => {
                Operation::Return { ticket: last.output }
            }
            _ => Operation::Take,
        })
        .always("only own tickets come back", |w| w.up().all(|office| office.wrong == 0))
        .sometimes("a ticket of n2 came back", |w| {
            w.history().answered().any(
                |answer| matches!(answer.operation, Operation::Return { ticket } if 2_000 < ticket),
            )
        });
    tidy.run(0..50);
    let untidy = offices(false)
        .always("only own tickets come back", |w| w.up().all(|office| office.wrong == 0));
    let failing = untidy.find(0..50).unwrap().expect("nobody has ticket 0");
    assert_eq!(failing.size[1].total(), 1, "{failing}");
    let last = failing.story.last().unwrap();
    assert!(last.contains("Return ticket=0") && last.contains("answer c"), "{failing}");
}

#[test]
fn code_that_is_not_deterministic_is_named() {
    let run = || offices(true).always("fine", |_| true).run(0..50);
    let message = catch_unwind(AssertUnwindSafe(run)).expect_err("a global counter is no state");
    let message = message.downcast::<String>().unwrap();
    assert!(message.starts_with("this code is not deterministic"), "{message}");
    assert!(message.contains("on_operation(Operation"), "{message}");
}

#[test]
fn faults_are_aimed_at_the_moments_of_a_test() {
    let aimed = |moment: &str| {
        let test = orrery_harness::sweep::<Office>(Config { first: 1, leaks: false })
            .clients(2, Just(Operation::Take))
            .swarm(strategies::swarms())
            .aim_at(moment);
        let (subject, case) = test.built();
        let report = subject.run(&case, &orrery_harness::RunOptions::default()).unwrap();
        report.ledger["moment"]
    };
    assert!(0 < aimed("complete Take").effective);
    let never = aimed("note Sold");
    assert!(0 < never.planned && never.effective == 0, "{never:?}");
}

/// Checks only runs whose number of events is a multiple of this.
#[derive(Clone, Serialize)]
struct Audit(u64);

impl Monitor<Office> for Audit {
    fn name(&self) -> &'static str {
        "audit"
    }

    fn after(&mut self, _: &Step<Tickets>, _: WorldRef<'_, Office>) -> Result<(), Violation> {
        Ok(())
    }

    fn why_not_checked(&self, world: WorldRef<'_, Office>) -> Option<String> {
        (!world.events().is_multiple_of(self.0)).then(|| "no audit was due".into())
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn some_run_must_check_each_claim() {
    offices(false).monitor(Audit(3)).run(0..30);
    let never = || offices(false).monitor(Audit(u64::MAX)).run(0..30);
    let message = catch_unwind(AssertUnwindSafe(never)).unwrap_err().downcast::<String>().unwrap();
    assert_eq!(*message, "none of 30 runs has checked `audit`: no audit was due");
}

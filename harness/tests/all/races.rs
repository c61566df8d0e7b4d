//! The method `races` finds a mistake that needs one late message, a restart and another operation.

use std::ops::ControlFlow;

use orrery_harness::hunt::Method;
use orrery_harness::node::*;
use orrery_harness::prelude::*;
use orrery_search::hunt::{Found, Search};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Operation {
    Write(u64),
}

/// The incarnation of the proxy, and the number of its request.
type Tag = (u32, u64);

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Message {
    Store(Tag, u64),
    Stored(Tag, u64),
}

/// A node that passes each value to the other one, and recognises the response by its tag.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Proxy {
    tag: Tag,
    open: Option<(OperationId, u64)>,
}

impl Protocol for Proxy {
    /// Whether tags have the incarnation. Otherwise they repeat after a restart.
    type Config = bool;
    type Message = Message;
    type Timer = ();
    type Record = ();
    type Note = ();
    type Operation = Operation;
    type Output = ();
}

impl Node for Proxy {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, _: &mut Context<'_, Self>) -> Self {
        Self { tag: (if *start.config { start.incarnation } else { 0 }, 0), open: None }
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Self>) {
        let Operation::Write(value) = operation;
        self.tag.1 += 1;
        self.open = Some((id, value));
        ctx.broadcast(&Message::Store(self.tag, value));
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Self>) {
        match message {
            Message::Store(tag, value) => ctx.send(from, Message::Stored(tag, value)),
            Message::Stored(tag, stored) => {
                if tag == self.tag
                    && let Some((id, value)) = self.open.take()
                {
                    assert_eq!(stored, value, "the response belongs to another request");
                    ctx.complete(id, ());
                }
            }
        }
    }

    fn on_timer(&mut self, (): (), _: &mut Context<'_, Self>) {}
}

fn race(has_incarnations: bool, seed: u64) -> Option<Found> {
    let test = orrery_harness::sweep::<Proxy>(has_incarnations)
        .nodes(2)
        .workload(1, ["write"])
        .faults(faults::all().down_at_most(1));
    let (subject, case) = test.built();
    let definition = subject.definition();
    let worlds = |_| Ok(case.clone());
    let search = Search::new(definition, &worlds).methods(&[Method::Races]).seed(seed);
    search.events(5_000).run(&mut |_| ControlFlow::Continue(())).unwrap().1
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn a_response_from_before_a_restart_meets_the_next_request() {
    for seed in 0..crate::size(2, 8) {
        let (_, report) = race(false, seed).expect("tags repeat").run().unwrap();
        assert!(format!("{:?}", report.violation).contains("belongs to another request"));
        assert!(race(true, seed).is_none());
    }
}

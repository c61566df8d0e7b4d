//! A counter that keeps its count in a crash.

use orrery::node::*;
use orrery::prelude::*;

#[derive(Clone, Debug, PartialEq, Eq)]
struct Counting;

protocol!(Counting {
    Config = bool, // Whether the node syncs.
    Record = u64,  // The count.
    Output = u64,  // The count after an operation, which adds one.
});

#[derive(Clone, Serialize)]
struct Counter {
    syncs: bool,
    count: u64,
}

impl Node for Counter {
    type Protocol = Counting;

    fn on_start(start: Start<'_, Counting>, _ctx: &mut Context<'_, Counting>) -> Self {
        let last = start.journal.records().next_back();
        Self { syncs: *start.config, count: last.copied().unwrap_or(0) }
    }

    fn on_operation(&mut self, id: OperationId, (): (), ctx: &mut Context<'_, Counting>) {
        self.count += 1;
        ctx.append(self.count);
        if self.syncs {
            ctx.sync();
        }
        ctx.complete(id, self.count);
    }

    fn on_message(&mut self, _from: NodeId, (): (), _ctx: &mut Context<'_, Counting>) {}
}

fn claims(syncs: bool) -> PropertyTest<Counter> {
    orrery::sweep::<Counter>(syncs)
        .nodes(1)
        .clients(2, Just(()))
        .always("the count includes every answer", |w| {
            w.up().all(|counter| w.history().ok(()) as u64 <= counter.count)
        })
}

#[test]
fn with_sync() {
    claims(true).check();
}

#[test]
#[ignore = "fails on purpose"]
fn without_sync() {
    claims(false).check();
}

/// The same counter, with a checkpoint and a sync in the background.
#[derive(Clone, Default, Serialize)]
struct Busy {
    count: u64,
    waiting: std::collections::VecDeque<(Position, OperationId, u64)>,
}

impl Node for Busy {
    type Protocol = Counting;

    fn on_start(_start: Start<'_, Counting>, _ctx: &mut Context<'_, Counting>) -> Self {
        Self::default()
    }

    fn on_message(&mut self, _from: NodeId, _message: (), _ctx: &mut Context<'_, Counting>) {}

    fn on_operation(&mut self, id: OperationId, (): (), ctx: &mut Context<'_, Counting>) {
        self.count += 1;
        let position = ctx.checkpoint(vec![self.count]);
        self.waiting.push_back((position, id, self.count));
        ctx.sync_in_background();
    }

    fn on_synced(&mut self, through: Position, ctx: &mut Context<'_, Counting>) {
        while let Some((_, id, count)) = self.waiting.pop_front_if(|next| next.0 <= through) {
            ctx.complete(id, count);
        }
    }
}

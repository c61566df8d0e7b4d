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
#[ignore = "needs an optimised build"]
fn with_sync() {
    claims(true).check();
}

#[test]
#[ignore = "fails on purpose"]
fn without_sync() {
    claims(false).check();
}

// docs/test/journal.md shows the file up to here. What follows tests that page.

use crate::support;

/// The handlers that the page shows for a sync in the background.
mod in_background {
    use std::collections::VecDeque;

    use orrery::sim::Position;

    use super::*;

    #[derive(Clone, Serialize)]
    struct Counter {
        count: u64,
        waiting: VecDeque<(Position, OperationId, u64)>,
    }

    impl Node for Counter {
        type Protocol = Counting;

        fn on_start(start: Start<'_, Counting>, _ctx: &mut Context<'_, Counting>) -> Self {
            let last = start.journal.records().next_back();
            Self { count: last.copied().unwrap_or(0), waiting: VecDeque::new() }
        }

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

        fn on_message(&mut self, _from: NodeId, (): (), _ctx: &mut Context<'_, Counting>) {}
    }

    #[test]
    #[ignore = "needs an optimised build"]
    fn it_keeps_its_count_too() {
        orrery::sweep::<Counter>(true)
            .nodes(1)
            .clients(2, Just(()))
            .always("the count includes every answer", |w| {
                w.up().all(|counter| w.history().ok(()) as u64 <= counter.count)
            })
            .always("one record", |w| w.world().journal(NodeId(1)).records().len() <= 1)
            .sometimes("ten answers", |w| 10 <= w.history().ok(()))
            .run(0..200);
    }
}

#[test]
fn the_page_shows_this_code_and_its_failing_run() {
    let trimmed = |text: &str| text.lines().map(str::trim).collect::<Vec<_>>().join("\n");
    let page = include_str!("../../../docs/test/journal.md");
    let code = page.split("```").filter_map(|block| block.strip_prefix("rust\n"));
    let source = trimmed(&as_on_the_page(include_str!("counter.rs")));
    assert_eq!(code.clone().count(), 2);
    for block in code {
        assert!(source.contains(&trimmed(block)), "tests/counter.rs differs: {block}");
    }
    let story = claims(false).find_by_checking(1).unwrap().expect("an answer is forgotten");
    support::check_story("test/journal.md", "without_sync", story.counterexample());
}

/// The source without the marks of slow tests. A reader's crate is optimised, and needs none.
fn as_on_the_page(source: &str) -> String {
    source.split_inclusive('\n').filter(|line| !line.contains("needs an optimised build")).collect()
}

//! Nodes that cannot be copied are copied by replaying their calls.

use std::sync::atomic::{AtomicU64, Ordering};

use orrery_sim::{
    Context, Duration, DurationRange, Law, Node, NodeId, OperationId, Protocol, Replayed, Setup,
    SimTime, Start, World,
};
use serde::Serialize;

#[derive(Clone, Debug, PartialEq, Eq)]
struct Gossip;

impl Protocol for Gossip {
    type Config = bool;
    type Message = u64;
    type Timer = ();
    type Record = u64;
    type Note = u64;
    type Operation = ();
    type Output = ();
}

/// Uses everything that a context answers. It has no `Clone`.
#[derive(Serialize)]
struct Site {
    seen: Vec<u64>,
    restarts: u32,
    #[serde(skip)]
    leaks: bool,
}

static LEAK: AtomicU64 = AtomicU64::new(0);

impl Site {
    fn tell(&mut self, news: u64, ctx: &mut Context<'_, Gossip>) {
        let to = NodeId(ctx.below(ctx.node_count().into()) as u32 + 1);
        let leak = if self.leaks { LEAK.fetch_add(1, Ordering::Relaxed) } else { 0 };
        let wall = ctx.wall_clock().as_nanos().cast_unsigned();
        let interval = ctx.wall_interval();
        let wait = ctx.draw(&Law::Exponential(Duration::from_millis(1))).as_nanos();
        self.seen.push(news ^ wall);
        ctx.append(interval.latest.as_nanos().cast_unsigned());
        ctx.sync();
        ctx.note(wait);
        ctx.send(to, news + 1 + leak);
        let range = DurationRange { min: Duration::from_millis(1), max: Duration::from_millis(9) };
        ctx.set_timer_between((), range);
    }
}

impl Node for Site {
    type Protocol = Gossip;

    fn on_start(start: Start<'_, Gossip>, ctx: &mut Context<'_, Gossip>) -> Self {
        let seen = start.journal.records().copied().collect();
        let mut site = Self { seen, restarts: start.incarnation, leaks: *start.config };
        site.tell(0, ctx);
        site
    }

    fn on_message(&mut self, _: NodeId, news: u64, ctx: &mut Context<'_, Gossip>) {
        self.tell(news, ctx);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Gossip>) {
        self.tell(self.seen.len() as u64, ctx);
    }

    fn on_operation(&mut self, id: OperationId, (): (), ctx: &mut Context<'_, Gossip>) {
        ctx.complete(id, ());
    }
}

const END: SimTime = SimTime::from_nanos(200_000_000);

fn world(leaks: bool) -> World<Replayed<Site>> {
    let mut setup = Setup::<Gossip>::new(7, vec![leaks; 3]);
    setup.links.default.latency = Law::Constant(Duration::from_millis(1));
    World::new(setup).unwrap()
}

fn run<N: Node>(world: &mut World<N>, events: u64) {
    while world.events() < events && world.step(END).unwrap().is_some() {}
}

#[test]
fn a_copy_continues_as_the_original_does() {
    let mut original = world(false);
    run(&mut original, 200);
    let copy = original.clone();
    run(&mut original, u64::MAX);
    assert!(1_000 < original.events(), "{}", original.events());
    // A copy of a copy has no node of its own yet, either.
    for mut copy in [copy.clone(), copy] {
        run(&mut copy, u64::MAX);
        assert_eq!(copy.digest(), original.digest());
        let seen = |world: &World<Replayed<Site>>| world.node(NodeId(2)).unwrap().seen.clone();
        assert_eq!(seen(&copy), seen(&original));
    }
}

#[test]
fn a_node_that_cannot_be_replayed_is_named_with_its_handler() {
    let mut original = world(true);
    run(&mut original, 50);
    let mut copy = original.clone();
    let panicked = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| run(&mut copy, 60)));
    let message =
        *panicked.expect_err("a global counter is no state").downcast::<String>().unwrap();
    assert!(message.starts_with("on_start of n"), "{message}");
    assert!(message.contains("is not deterministic: first Send { to: "), "{message}");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_long_run_is_dropped_without_recursion() {
    let mut long = world(false);
    while long.events() < 300_000 {
        long.step(SimTime::MAX).unwrap();
    }
    drop(long);
}

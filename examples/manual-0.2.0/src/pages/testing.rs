//! `docs/test/testing.md`

use crate::lock::{Config, Lock, Op};
use crate::starter::test;

mod gossip {
    use orrery::node::*;

    #[derive(Clone, Debug, PartialEq, Eq, Serialize)]
    struct Gossip {
        highest: NodeId,
    }

    protocol!(Gossip { Message = NodeId });

    impl Node for Gossip {
        type Protocol = Self;
        fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
            ctx.set_timer((), ms(100));
            Self { highest: start.id }
        }
        fn on_timer(&mut self, _timer: (), ctx: &mut Context<'_, Self>) {
            ctx.broadcast(&self.highest);
            ctx.set_timer((), ms(100));
        }
        fn on_message(&mut self, _from: NodeId, id: NodeId, _ctx: &mut Context<'_, Self>) {
            self.highest = self.highest.max(id);
        }
    }

    #[test]
    fn all_learn_the_highest_id() {
        orrery::sweep::<Gossip>(())
            .nodes(3)
            .always("at least its id", |w| w.world().up().all(|(id, node)| node.highest >= id))
            .after_heal("agreed", secs(2), |w| w.up().all(|node| node.highest == NodeId(3)))
            .check();
    }
}

fn first_test(waits: bool) {
    use orrery::prelude::*;

    orrery::sweep::<Lock>(Config { lease: ms(300), waits })
        .nodes(3)
        .clients(2, prop_oneof![Just(Op::Acquire), Just(Op::Release)])
        .faults(faults::all().except(Disk).except(Pause).down_at_most(1).drift(ppm(200)))
        .always("one holder", |w| w.up().filter(|n| n.holds()).count() <= 1)
        .sometimes("handed over", |w| w.history().ok(Op::Acquire) >= 2)
        .after_heal("acquired", secs(5), |w| w.history().ok_since_heal(Op::Acquire) > 0)
        .check();
}

fn other_lines(test: orrery::prelude::PropertyTest<Lock>) {
    use orrery::prelude::*;

    test
        .faults(faults::all().except(Disk).except(Pause).down_at_most(1).drift(ppm(200)))
        .workload(5, ["put", "get"])    // five clients
        .explore(Bounds::new().timers(1).crashes(1));
}

fn searches() {
    let found = test().find_by_checking(1).expect("the test has a verdict");
    let failure = found.expect("the test notices the bug");
    println!("{failure}");
}

mod rare_paths {
    use orrery::node::*;

    struct Server {
        log: Vec<u64>,
    }

    impl Server {
        fn compact<P: Protocol>(&mut self, ctx: &mut Context<'_, P>) {
            const EARLY_SNAPSHOT: Site = Site { name: "early-snapshot", about: "A node takes a snapshot of a short log." };

            if self.log.len() > 10_000 || ctx.buggify(EARLY_SNAPSHOT) {
                self.take_snapshot(ctx);
            }
        }

        fn take_snapshot<P: Protocol>(&mut self, _ctx: &mut Context<'_, P>) {}
    }
}

fn main() -> std::process::ExitCode {
    orrery::Cli::new().with_test("mine", test()).main()
}

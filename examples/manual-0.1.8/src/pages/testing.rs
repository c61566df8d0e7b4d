//! `docs/test/testing.md`

use lock::{Config, Lock, Op};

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

//! `harness/README.md`

use orrery_harness::property::prelude::*;

use crate::lock::{Config, Lock, Op};

fn one_holder() {
    orrery_harness::sweep::<Lock>(Config { lease: ms(300), waits: true })
        .nodes(3)
        .clients(2, prop_oneof![Just(Op::Acquire), Just(Op::Release)])
        .faults(faults::all().except(Disk).except(Pause))
        .always("one holder", |w| w.up().filter(|n| n.holds()).count() <= 1)
        .check();
}

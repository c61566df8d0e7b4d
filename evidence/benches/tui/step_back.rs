//! What a step back costs after 100 000 events of nodes that are copied by replay.
//! Run with `cargo bench --package orrery-benches --features thorough --profile test --config .cargo/thorough.toml --bench step_back`:
//! property tests open the debugger in such a profile.

use divan::Bencher;
use libraries::store::Operation;
use libraries::{Use, omni, tikv};
use orrery_harness::Testable;
use orrery_harness::prelude::*;
use orrery_sim::{Node, Protocol, Replayed};

const EVENTS: u64 = 100_000;

fn main() {
    divan::main();
}

#[divan::bench(types = [Replayed<omni::Server>, Replayed<tikv::Server>], sample_count = 1_000, sample_size = 1)]
fn step_back<N>(bencher: Bencher<'_, '_>)
where
    N: Testable + Node<Protocol: Protocol<Config = Use, Operation = Operation>>,
{
    let put = (0..100_u64).prop_map(|value| Operation::Put { key: String::from("a"), value });
    let test = orrery_harness::sweep::<N>(Use::Right).nodes(3).clients(3, put).connections();
    let (subject, case) = test.faults_for(secs(600)).built();
    let mut session = subject.begin(&case).expect("a run");
    session.advance(EVENTS);
    assert_eq!(session.events(), EVENTS);
    session.seek(EVENTS).expect("an event");
    bencher.bench_local(|| {
        session.seek(session.cursor() - 1).expect("an event");
        // The debugger shows the rows before the cursor.
        session.row(session.cursor() - 50)
    });
}

//! Nodes with a process for each start. A function cannot be sent there, so the configuration is the name of a program.

mod calls;
mod disks;
mod groups;
mod lifetime;
mod nodes;
mod reports;
mod saved;
mod starts;
mod threads;
mod tools;
mod waits;

use std::collections::BTreeSet;
use std::pin::Pin;
use std::sync::Mutex;
use std::time::Duration;

use orrery_sim::plan::Item;
use orrery_sim::testing::{at, crash, item, restart};
use orrery_sim::{Law, Order, Setup, World};
use orrery_tokio::prelude::*;

type Main = fn(Host<Named>) -> Pin<Box<dyn Future<Output = Result>>>;

/// Lists the programs of a module.
macro_rules! programs {
    ($($name:ident),* $(,)?) => {
        pub(super) const PROGRAMS: &[(&str, super::Main)] = &[$((stringify!($name), |host| Box::pin($name(host)))),*];
    };
}
use programs;

static DIARY: Mutex<Vec<String>> = Mutex::new(vec![]);

/// Adds a value to what this start of the node shows.
fn see(value: impl std::fmt::Debug) {
    DIARY.lock().unwrap().push(format!("{value:?}"));
}

struct Named;

impl App for Named {
    type Config = String;
    type Operation = ();
    type Output = u64;
    type View = String;

    const HANDLES_DISK_ERRORS: bool = true;

    async fn main(host: Host<Self>) -> Result {
        host.show(|| DIARY.lock().unwrap().join(" "));
        let all = [
            calls::PROGRAMS,
            lifetime::PROGRAMS,
            reports::PROGRAMS,
            starts::PROGRAMS,
            threads::PROGRAMS,
            waits::PROGRAMS,
        ]
        .concat();
        let (_, main) =
            all.iter().find(|(name, _)| name == host.config()).ok_or("no such program")?;
        main(host).await
    }
}

const fn millis(count: u64) -> Duration {
    Duration::from_millis(count)
}

fn reboot<O>() -> Vec<Item<O>> {
    vec![item(500, crash(1)), item(600, restart(1))]
}

/// What `n1` shows after a minute. Messages take 10 ms, and syncs 5 ms.
fn outcome(program: &str, nodes: usize, plan: Vec<Item<()>>, seed: u64) -> String {
    let mut setup = Setup::new(seed, vec![program.to_string(); nodes]);
    setup.links.default.latency = Law::Constant(ms(10));
    setup.links.default.order = Order::Connection(secs(900));
    setup.disk.sync = Law::Constant(ms(5));
    setup.plan.items = plan;
    let mut world = World::<Isolated<Named>>::new(setup).unwrap();
    while world.step(at(60_000)).unwrap().is_some() {}
    world.node(NodeId(1)).map_or_else(|| "down".into(), |node| node.to_string())
}

/// The different outcomes of one node without faults.
fn outcomes(program: &str, seeds: u64) -> Vec<String> {
    let all: BTreeSet<_> = (0..seeds).map(|seed| outcome(program, 1, vec![], seed)).collect();
    all.into_iter().collect()
}

/// A property test of one node without faults.
#[track_caller]
fn calm(program: &str) -> PropertyTest<Isolated<Named>> {
    orrery_tokio::sweep_processes::<Named>(program.into())
        .nodes(1)
        .faults(faults::none())
        .faults_for(secs(1))
}

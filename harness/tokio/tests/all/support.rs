//! An app whose program is a function of the test, and which keeps a diary.

use std::cell::RefCell;
use std::path::PathBuf;
use std::pin::Pin;
use std::time::Duration;

use orrery_sim::plan::Item;
use orrery_sim::{Law, Node, Order, Setup, World, testing};
use orrery_tokio::prelude::*;
use serde::{Serialize, Serializer};

pub(crate) const N1: NodeId = NodeId(1);

type Main = fn(Host<Script>) -> Pin<Box<dyn Future<Output = Result>>>;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Program(pub(crate) Main);

impl Serialize for Program {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_unit()
    }
}

impl PartialEq for Program {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Program {}

/// A [`Program`] with this body.
macro_rules! program {
    (|$host:pat_param| $body:block) => {
        $crate::support::Program(|$host| {
            Box::pin(async move {
                $body
                #[allow(unreachable_code, reason = "some programs loop for ever")]
                Ok(())
            })
        })
    };
}
pub(crate) use program;

thread_local! {
    static DIARY: RefCell<Vec<String>> = const { RefCell::new(vec![]) };
}

/// Adds a line to the diary of this start of the node.
macro_rules! say {
    ($($format:tt)*) => { $crate::support::add(format!($($format)*)) };
}
pub(crate) use say;

pub(crate) fn add(line: String) {
    DIARY.with_borrow_mut(|diary| diary.push(line));
}

/// What this thread has said, if it is no node.
pub(crate) fn take_diary() -> Vec<String> {
    DIARY.take()
}

/// A real folder, which is removed when it is dropped.
pub(crate) struct Folder(pub(crate) PathBuf);

impl Folder {
    pub(crate) fn new(name: &str) -> Self {
        let path =
            PathBuf::from(format!("{}/{name}-{}", env!("CARGO_TARGET_TMPDIR"), std::process::id()));
        std::fs::create_dir_all(&path).unwrap();
        Self(path)
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

pub(crate) struct Script;

impl App for Script {
    type Config = Program;
    type Operation = u32;
    type Output = u32;
    type View = Vec<String>;

    const HOSTS: &[(&str, NodeId)] = &[("server.test", N1)];
    const REAL_FILES: &[&str] = &["tests/all"];
    // `like_linux.rs` tests the default.
    const LIKE_LINUX: bool = false;
    const POLLS: usize = 10_000;
    const HANDLES_DISK_ERRORS: bool = true;

    async fn main(host: Host<Self>) -> Result {
        host.show(|| DIARY.with_borrow(Clone::clone));
        (host.config().0)(host).await
    }
}

pub(crate) async fn sleep(millis: u64) {
    tokio::time::sleep(Duration::from_millis(millis)).await;
}

/// Two nodes with a connection. Messages take 10 ms, and syncs 5 ms.
pub(crate) fn setup(
    program: Program,
    plan: Vec<Item<u32>>,
) -> Setup<<Hosted<Script> as Node>::Protocol> {
    let mut setup = Setup::new(1, vec![program; 2]);
    setup.links.default.latency = Law::Constant(ms(10));
    setup.links.default.order = Order::Connection(secs(1));
    setup.disk.sync = Law::Constant(ms(5));
    setup.plan.items = plan;
    setup
}

pub(crate) fn run_until(world: &mut World<Hosted<Script>>, millis: u64) {
    while world.step(testing::at(millis)).unwrap().is_some() {}
}

pub(crate) fn diary(world: &World<Hosted<Script>>, node: u32) -> Vec<String> {
    world.node(NodeId(node)).map(|node| node.to_vec()).unwrap_or_default()
}

/// The diaries of both nodes after ten seconds.
pub(crate) fn diaries(program: Program, plan: Vec<Item<u32>>) -> [Vec<String>; 2] {
    let mut world = World::new(setup(program, plan)).unwrap();
    run_until(&mut world, 10_000);
    [1, 2].map(|node| diary(&world, node))
}

/// A property test of two nodes without faults.
pub(crate) fn calm(program: Program) -> PropertyTest<Hosted<Script>> {
    orrery_tokio::sweep::<Script>(program).nodes(2).faults(faults::none()).faults_for(ms(100))
}

/// Why a run without faults fails.
pub(crate) fn failure(program: Program) -> String {
    calm(program).find(0..1).unwrap().expect("the run fails").summary()
}

/// The message with which a test fails.
pub(crate) fn message<T>(test: impl FnOnce() -> T) -> String {
    let failed = std::panic::catch_unwind(std::panic::AssertUnwindSafe(test));
    *failed.err().expect("the test fails").downcast().unwrap()
}

#[track_caller]
pub(crate) fn assert_has(text: &str, parts: &[&str]) {
    // A long fact is wrapped over several rows.
    let joined = text.lines().map(str::trim).collect::<Vec<_>>().join(" ");
    for part in parts {
        assert!(text.contains(part) || joined.contains(part), "no `{part}` in:\n{text}");
    }
}

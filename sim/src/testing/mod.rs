//! Tools for testing protocols: short forms for the items of a plan, random faults, and runs that check the protocol's
//! invariants.
//!
//! All times are in milliseconds. A test sets up a world, runs it until some time, and asserts the outcome:
//!
//! ```no_run
//! # use orrery_sim::testing::{Run, crash, item, restart};
//! # use orrery_sim::{Registration, Setup};
//! # fn story<R: Registration>(mut setup: Setup<orrery_sim::registration::ProtocolOf<R>>) {
//! setup.plan.items = vec![item(100, crash(1)), item(200, restart(1))];
//! let mut run = Run::<R>::new(setup, &R::Parameters::default());
//! run.until(1_000);
//! assert!(0 < run.world.counters().completed);
//! # }
//! ```

mod chaos;
mod run;

pub use chaos::{Chaos, Dice, spell};
pub use run::{Run, caught};

use crate::faults::bug::{Bug, Bugs};
use crate::faults::plan::{Action, Cut, Item, MessageFilter, Target, Trigger};
use crate::monitors::registration::{ProtocolOf, Registration, Workload};
use crate::network::link::Link;
use crate::randomness::law::Law;
use crate::support::id::{ClientId, NodeId};
use crate::time::{Duration, SimTime};
use crate::world::Setup;

/// A duration of `millis` milliseconds.
pub const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// The time `millis` milliseconds after the start.
pub const fn at(millis: u64) -> SimTime {
    SimTime::ZERO.saturating_add(ms(millis))
}

/// The node with this number, as the target of an action.
pub const fn node(id: u32) -> Target {
    Target::Node(NodeId(id))
}

fn nodes(ids: &[u32]) -> Vec<Target> {
    ids.iter().map(|id| node(*id)).collect()
}

/// An item of a plan that happens `millis` milliseconds after the start.
pub const fn item<O>(millis: u64, action: Action<O>) -> Item<O> {
    Item { name: None, trigger: Trigger::At(at(millis)), within: None, action }
}

/// Crashes a node.
pub const fn crash<O>(id: u32) -> Action<O> {
    Action::Crash { node: node(id), after_effects: None }
}

/// Restarts a node from its disk.
pub const fn restart<O>(id: u32) -> Action<O> {
    Action::Restart(node(id))
}

/// Pauses a node.
pub const fn pause<O>(id: u32) -> Action<O> {
    Action::Pause(node(id))
}

/// Resumes a paused node.
pub const fn resume<O>(id: u32) -> Action<O> {
    Action::Resume(node(id))
}

/// Partitions these nodes from all others.
pub fn cut<O>(ids: &[u32]) -> Action<O> {
    Action::Cut(Cut::Groups(vec![nodes(ids)]))
}

/// Cuts the links between two groups of nodes, in both directions.
pub fn between<O>(left: &[u32], right: &[u32]) -> Action<O> {
    Action::Cut(Cut::Between(nodes(left), nodes(right)))
}

/// Ends all partitions.
pub const fn heal<O>() -> Action<O> {
    Action::Heal(None)
}

/// Holds messages of this kind from `from` to `to`.
pub fn hold<O>(from: u32, to: u32, kind: &str) -> Action<O> {
    let (from, to, kind) = (Some(node(from)), Some(node(to)), Some(kind.into()));
    Action::Hold(MessageFilter { from, to, kind, ..MessageFilter::default() })
}

/// Holds all messages from `from` to `to`.
pub fn hold_all<O>(from: u32, to: u32) -> Action<O> {
    let (from, to) = (Some(node(from)), Some(node(to)));
    Action::Hold(MessageFilter { from, to, ..MessageFilter::default() })
}

/// Makes a client invoke `operation` at the node `to`.
pub const fn request<O>(client: u32, operation: O, to: u32) -> Action<O> {
    Action::Request { client: ClientId(client), operation, to: Some(node(to)) }
}

/// A world without faults: messages take `latency`, disks take no time, and clients invoke only what the plan requests.
pub fn quiet<R: Registration>(
    seed: u64,
    nodes: u32,
    parameters: &R::Parameters,
    latency: Duration,
    bugs: &[Bug],
) -> Setup<ProtocolOf<R>> {
    let configs = R::set_up(parameters, nodes).expect("the parameters of a test fit");
    let mut setup = Setup::new(seed, configs);
    setup.links.default = Link { latency: Law::Constant(latency), ..Link::default() };
    setup.bugs = Bugs::new(bugs.iter().copied());
    setup.clients.entries = R::entries(parameters, nodes);
    setup
}

/// A workload over `keys` keys. `mix` gives each kind of operation a weight relative to the others.
pub fn workload(keys: u32, mix: &[(&str, u32)]) -> Workload {
    let mix = mix.iter().map(|(kind, weight)| (String::from(*kind), *weight));
    Workload { keys, mix: mix.collect() }
}

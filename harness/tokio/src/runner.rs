//! What the engine's side of a node exchanges with the program, whether that runs on a thread or in a process.

use std::any::Any;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::time::Duration;

use orrery::harness::property::kernel::NodeFailure;
use orrery::sim::groups::Groups;
use orrery::sim::{NodeId, Position};
use orrery_seal::Clocks;

use crate::journal::Disk;
use crate::kernel::{Effect, Hosts, Input, Kernel, Recovered};
use crate::{App, Host};

/// Where the nodes of a test run.
pub(crate) trait Placement<A: App>: 'static {
    /// See [`App::LIKE_LINUX`].
    const IS_LIKE_LINUX: bool;
    /// See [`Boot::is_revised`].
    const IS_REVISED: bool = false;

    /// Starts a node. Its `main` begins in the first turn.
    fn start(boot: Boot, config: &A::Config) -> Result<Box<dyn Runner>, String>;
}

/// A running program. Dropping it is a crash.
pub(crate) trait Runner: Send + Sync + UnwindSafe + RefUnwindSafe {
    /// Sets the clocks, delivers the inputs, and runs the program until all of it waits.
    fn turn(&mut self, clocks: Clocks, inputs: Vec<Input>) -> Reply;

    /// A line for each of its threads, with what it waits for.
    fn thread_waits(&mut self) -> Vec<String> {
        vec![]
    }
}

/// What a node starts with, apart from its configuration.
pub(crate) struct Boot {
    pub(crate) id: NodeId,
    pub(crate) node_count: u32,
    pub(crate) groups: Groups,
    pub(crate) incarnation: u32,
    pub(crate) seed: u64,
    pub(crate) clocks: Clocks,
    pub(crate) recovered: Recovered,
    /// The last position of the engine's journal.
    pub(crate) written: Position,
    /// Whether the kernel follows revision 1 of its rules for disks, clocks, pipes and preemption. These give each seed another run.
    /// So `sweep` has revision 0, and so has the replay of a failure that was saved under it.
    pub(crate) is_revised: bool,
}

impl Boot {
    pub(crate) fn host<A: App>(&self, config: A::Config) -> Host<A> {
        Host {
            id: self.id,
            node_count: self.node_count,
            groups: self.groups.clone(),
            incarnation: self.incarnation,
            config,
        }
    }

    pub(crate) fn into_kernel<A: App>(self) -> Kernel {
        let hosts =
            Hosts { own: self.id, count: self.node_count, names: A::HOSTS, groups: self.groups };
        let disk = Disk::new(self.recovered.entries, self.written);
        Kernel::new::<A>(hosts, self.incarnation, disk, self.recovered.tree, self.is_revised)
    }
}

/// An [`App::View`].
pub(crate) type View = Box<dyn Any + Send>;

/// What a node did in one event.
pub(crate) struct Turn<V = View> {
    pub(crate) effects: Vec<Effect>,
    /// The time until its next timer.
    pub(crate) sleep: Option<Duration>,
    /// `None` keeps the last one.
    pub(crate) view: Option<V>,
    pub(crate) printed: String,
}

pub(crate) type Reply = Result<Turn, Failure>;

/// Why the run fails.
pub(crate) struct Failure(pub(crate) NodeFailure);

impl From<String> for Failure {
    fn from(reason: String) -> Self {
        Self(NodeFailure::new(reason, false, vec![]))
    }
}

//! What the engine's side of a node exchanges with the program, whether that runs on a thread or in a process.

use std::any::Any;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::time::Duration;

use orrery_kernel::{Boot, Clocks, Effect, Input};
use orrery_run::support::panics::NodeFailure;

use crate::App;

/// Where the nodes of a test run.
pub(crate) trait Placement<A: App>: 'static {
    /// See [`App::LIKE_LINUX`].
    const IS_LIKE_LINUX: bool;
    /// Whether a node can have several threads.
    const HAS_THREADS: bool;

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

/// An [`App::View`].
pub(crate) type View = Box<dyn Any + Send>;

/// What a node did in one event.
pub(crate) struct Turn<V = View> {
    pub(crate) effects: Vec<Effect>,
    /// The time until its next timer.
    pub(crate) sleep: Option<Duration>,
    /// The same without preemptions and the kernel's own timers, such as those of TCP.
    pub(crate) program_sleep: Option<Duration>,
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

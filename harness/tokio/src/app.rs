//! The trait that a test implements.

use orrery_sim::{Data, NodeId};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::{Host, Result};

/// A program that runs on each node. Write `()` for a type that it does not need.
pub trait App: Sized + 'static {
    /// What the test passes to [`sweep`](crate::sweep), and `main` gets from [`Host::config`].
    type Config: Data;
    /// What the test's clients ask. See [`Host::answer`].
    type Operation: Data + DeserializeOwned;
    /// What they are answered.
    type Output: Data;
    /// What claims and the debugger see of a node. It is the default until the node calls [`Host::show`].
    type View: Default + Serialize + Send + Sync + 'static;

    /// Further host names of nodes, as in `&[("db.internal", NodeId(1))]`. The names `n1`, `n2` and so on always exist.
    const HOSTS: &'static [(&'static str, NodeId)] = &[];

    /// The real files and directories that `std::fs` and `tokio::fs` may read where the node's disk has nothing at that path, as in
    /// `&["tests/certificates"]`. The system's directories, such as `/etc`, need no entry. All others are hidden, because data that a
    /// real run has left could make up for a lost write. A node that tries to change a visible real file fails the run.
    const REAL_FILES: &'static [&'static str] = &[];

    /// Resets what a library keeps for the whole process, such as [SQLite's random generator](crate::reset_sqlite). It is called
    /// before each event. Nodes that have such a function take turns, so their tests use one core. Only [`sweep`](crate::sweep) needs it.
    const RESET: Option<fn()> = None;

    /// Whether the program uses TCP. If it uses only UDP, `false` makes its runs shorter, and lets the hunt lose and reorder
    /// single datagrams.
    const USES_TCP: bool = true;

    /// Whether a failed sync returns its error. By default the node stops, because it cannot know what is on its disk.
    ///
    /// A failed sync drops its pages: they can still be read, but no later sync makes them durable unless they are written again.
    /// With `sweep_processes`, a write can find the disk full too. With [`sweep`](crate::sweep), a failed sync of `std::fs` or
    /// `tokio::fs` always stops the node.
    const HANDLES_DISK_ERRORS: bool = false;

    /// What survives a power failure without a sync. Choose [`FileSystem::Ext4`] for a store that does not sync its folders, to see its
    /// other bugs. It needs [`LIKE_LINUX`](Self::LIKE_LINUX).
    const FILE_SYSTEM: FileSystem = FileSystem::Posix;

    /// Whether disks and connections fail as on Linux. With `sweep_processes` they always do. With `false`, [`sweep`](crate::sweep)
    /// has a simpler machine, which hides a missing checksum and a half-open stream:
    ///
    /// - A torn write keeps a prefix of its bytes, in place of any of its 512-byte sectors. A sync after a failed one saves the data.
    /// - Connections break after a second without contact. On Linux they outlast a partition, unless keepalive or `TCP_USER_TIMEOUT`
    ///   ends them.
    /// - Rare calls that are not simulated return an error, in place of failing the run with their name.
    const LIKE_LINUX: bool = true;

    /// How often tasks may be polled in one event. A node that needs more has a task that never waits, and fails the run.
    /// Only [`sweep`](crate::sweep) has this limit.
    const POLLS: usize = 100_000;

    /// Runs at the start of the run, and again after each crash. Only files and the journal are left from before.
    ///
    /// The future need not be `Send`. If it returns `Ok`, the tasks that it has spawned go on. An error fails the run.
    /// With `sweep_processes`, it runs in a `LocalSet` on a multi-threaded runtime.
    fn main(_host: Host<Self>) -> impl Future<Output = Result> {
        async {
            Err("the `App` has no `main`: write one, or write `blocking_main` and call `sweep_processes`".into())
        }
    }

    /// Takes the place of [`main`](Self::main) for a program that needs no runtime, or builds its own with `#[tokio::main]`. Only
    /// [`sweep_processes`](crate::sweep_processes) calls it. If it returns `Ok`, the threads that it has started go on.
    ///
    /// # Errors
    /// An error fails the run.
    #[cfg(sealed)]
    fn blocking_main(host: Host<Self>) -> Result {
        host.run_main()
    }

    /// The node's role in one word, such as `leader`. Faults aim at roles and at their changes.
    fn role(_view: &Self::View) -> &'static str {
        ""
    }

    /// The term in which the node has its role. It decides which of two leaders is the newer one.
    fn epoch(_view: &Self::View) -> u64 {
        0
    }

    /// Describes a message in a few words, for stories and the debugger. `port` is that of the listener or of the
    /// receiving UDP socket. `bytes` is a datagram, or what a node wrote to a stream in one go. With `None`, the
    /// [usual labels](crate#labels-and-logs) apply.
    fn label(_port: u16, _bytes: &[u8]) -> Option<String> {
        None
    }

    /// The form of the configuration that its `Deserialize` reads in the process of a node.
    #[doc(hidden)]
    fn config_to_send(config: &Self::Config) -> impl Serialize {
        config
    }
}

/// The rules by which unsynced changes survive a power failure. See [`App::FILE_SYSTEM`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FileSystem {
    /// A sync covers only its own file or folder. A file may have a new length without the data.
    Posix,
    /// ext4 with its default options. The sync of a file also covers its name. An append, and a rename that replaces a file,
    /// survive only with their data.
    Ext4,
}

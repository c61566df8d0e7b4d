// This crate is a workspace of its own, which the commands at the root do not build. Run cargo in its folder, so that cargo finds the
// flag in `.cargo/config.toml` there.
//
// After a change of this crate or of `harness/kernel`, run the script `check` in this folder. Its first lines explain its arguments.
// A test checks that the code in `docs/test/tokio.md` is in the examples.
//
// A change of sockets or files needs a body in `tests/all/parity.rs`, or a line in the README's table of differences.
// Only `seal` may have `unsafe`, each use with its safety argument. Only `src/runtime` may use tokio's unstable interface.

#![doc = include_str!("../README.md")]

mod app;
mod failure;
pub mod fs;
mod host;
#[cfg(sealed)]
mod isolated;
mod journal;
mod kernel;
mod local;
pub mod net;
mod node;
#[cfg(sealed)]
mod posix;
mod print;
mod runner;
mod runtime;
#[cfg(sealed)]
mod stack;
mod upgrade;

use orrery::prelude::{Just, prop_oneof};
use orrery_harness::Testable;
use orrery_harness::property::{Adapter, PropertyTest, secs};

pub use app::{App, FileSystem};
pub use host::{Host, Refusal};
#[cfg(sealed)]
pub use isolated::{Isolated, sweep_processes, sweep_services};
pub use journal::Journal;
pub use node::Process;
pub use orrery;
pub use orrery_seal::reset_sqlite;

/// Everything that a test needs: `use orrery_tokio::prelude::*`.
pub mod prelude {
    pub use orrery::prelude::*;
    pub use orrery::sim::NodeId;

    #[cfg(sealed)]
    pub use crate::Isolated;
    pub use crate::{App, Host, Hosted, Refusal, Result};
}

/// Any error.
pub type Error = Box<dyn std::error::Error + Send + Sync>;

/// The result of [`App::main`] and of operations.
pub type Result<T = (), E = Error> = std::result::Result<T, E>;

/// An [`App`] as a node of Orrery. It dereferences to the app's [`View`](App::View). TCP needs links that are connections,
/// which [`sweep`] sees to.
pub type Hosted<A> = orrery_sim::Replayed<Process<A>>;

const HANG: &str = "The node's thread is blocked, or it computes without an `.await`. All tasks of a node share this thread, \
    and no time passes until they wait.\n\
    Use `tokio::time::sleep` for `std::thread::sleep`, and tokio's channels and locks for those of `std`. \
    A job of `spawn_blocking` must end without the help of a task.";

const LEAK: &str = "The program depends on something that is not simulated. The usual causes:\n  \
    - a `static` that changes, or memory that nodes share: keep state in `main`\n  \
    - `futures::select!`: use `select_biased!` or `tokio::select!`\n  \
    - ids of tasks or threads, and addresses in memory\n  \
    - SQLite's random generator: add `const RESET: Option<fn()> = Some(orrery_tokio::reset_sqlite);` to the `App`\n  \
    - outside of Linux with glibc: `HashMap`, `rand`, `Instant`, `SystemTime`, threads and real files";

/// A property test in which each node runs `A` with this configuration. By default it has three nodes, no clients, and all
/// faults that a program which recovers from crashes must tolerate. [`PropertyTest`] has the claims and settings.
///
/// All nodes share the test's process, and each has one thread. This needs `--cfg tokio_unstable`. On Linux with glibc, prefer
/// `sweep_processes`, which runs more programs and finds more bugs.
///
/// Only with that flag can the seed decide the branches of tokio's `select!`. Put it into `.cargo/config.toml`:
///
/// ```toml
/// [build]
/// rustflags = ["--cfg", "tokio_unstable"]
/// ```
///
/// SQLite has one random generator for the whole process. So put the tests that use SQLite outside of nodes into another file of
/// `tests`, and add `const RESET: Option<fn()> = Some(orrery_tokio::reset_sqlite);` to the `App`.
///
/// Without Linux and glibc, you need tokio 1.55 or later, and must take sockets and files from [`net`] and [`fs`] in place of tokio's.
/// Make this crate an optional dependency, and choose the import by a feature of your package. The features `axum` and `tonic` let
/// those servers take this crate's listener.
#[track_caller]
pub fn sweep<A: App>(config: A::Config) -> PropertyTest<Hosted<A>> {
    let test = orrery::sweep(config).adapter(Adapter::new(HANG, LEAK));
    with_defaults(test, A::USES_TCP, A::LIKE_LINUX)
}

fn with_defaults<N: Testable>(
    test: PropertyTest<N>,
    uses_tcp: bool,
    is_like_linux: bool,
) -> PropertyTest<N> {
    let test = test.usual_patience(secs(1)).hangs_after(secs(5));
    if !uses_tcp {
        test
    } else if is_like_linux {
        // Linux retransmits for about 15 minutes. A firewall or a proxy may give up much earlier.
        test.connection_timeouts(prop_oneof![2 => Just(secs(15 * 60)), 1 => Just(secs(1))])
    } else {
        test.connections()
    }
}

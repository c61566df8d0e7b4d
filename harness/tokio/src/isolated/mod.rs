//! Nodes of which each start is a process. So their statics are fresh, and a crash ends all their threads at once.
//!
//! `parent` runs in the test, and `child` in the node's process, where the kernel is too. They exchange one request and one reply
//! for each event, through pipes.
//!
//! In a shared process, statics and global pools would outlive a crash. The test starts its own program again as a template, and that
//! template forks for each start. A seccomp filter guards each process. The crate's function `sweep` is a faster way for services
//! without such state: it keeps all nodes in one process.

pub(crate) mod async_main;
mod child;
mod codec;
mod messages;
mod parent;
pub(crate) mod report;
pub(crate) mod scheduler;
mod seccomp;
mod threads;
mod value;
pub(crate) mod view;

use orrery_harness::property::{Adapter, PropertyTest};
use orrery_kernel::wire::Wire;
use orrery_sim::{Data, Member, Replayed};
use serde::de::DeserializeOwned;

use crate::{App, Process};

pub(crate) use child::{cached_stack, start_notifier, stop};

/// An [`App`] as a node of Orrery, with a process for each start. It dereferences to the app's [`View`](App::View).
pub type Isolated<A> = Replayed<Process<A, parent::OwnProcess>>;

/// An app whose values can cross the border of a process.
trait Portable:
    App<Config: DeserializeOwned, Output: DeserializeOwned, View: DeserializeOwned>
{
}

impl<A> Portable for A where
    A: App<Config: DeserializeOwned, Output: DeserializeOwned, View: DeserializeOwned>
{
}

const HANG: &str = "A thread of the node spins or computes without a system call. Threads run one at a time, so no other one can end its loop.\n\
    Let the loop call `std::thread::yield_now`. If it is in a library, build the crate of the running function with counted blocks, which preempt it: \
    `COUNT_BLOCKS=the_crate RUSTC_WRAPPER=PATH/count-blocks cargo test --target-dir target/counted`. \
    The script is in the folder of orrery-tokio.";

const LEAK: &str = "The program depends on something that is not simulated. The usual causes:\n  \
    - a `HashMap` or `HashSet` in the `Config`, `Operation`, `Output` or `View`: use a `BTreeMap` or `BTreeSet`\n  \
    - real files that change, such as those in `/proc`\n  \
    - the processor's own clock or random numbers, as in the crates `quanta` and `minstant`\n  \
    - system calls without the C library, as in rustix before 1.0: add `--cfg rustix_use_libc` to `rustflags`";

/// A property test in which each node runs `A` with this configuration, in a new process at each start. By default it has three
/// nodes, no clients, and all faults that a program which recovers from crashes must tolerate. [`PropertyTest`] has the claims and
/// settings.
///
/// The program may have threads, statics and runtimes of its own. It shares no memory with the test. Disks and connections fail
/// [as on Linux](App::LIKE_LINUX), and most crashes follow a call that changes the disk.
/// This function exists on Linux with glibc, and needs no compiler flag.
///
/// # Panics
/// If the system forbids seccomp, unless the variable `ORRERY_WITHOUT_SECCOMP` is `1`.
#[track_caller]
pub fn sweep_processes<A>(config: A::Config) -> PropertyTest<Isolated<A>>
where
    A: App<Config: DeserializeOwned, Output: DeserializeOwned, View: DeserializeOwned>,
{
    seccomp::require();
    let path = std::any::type_name::<A>().split('<').next().unwrap_or_default();
    let name = path.rsplit("::").next().unwrap_or(path);
    crate::with_defaults(orrery::sweep(config).adapter(adapter(name)), A::USES_TCP, true)
}

/// Like [`sweep_processes`], for several kinds of service. Add each with `.group::<Isolated<A>>(name, count)`.
///
/// The apps share their `Config`, `Operation` and `Output`, and each has its own `View`. The names of the nodes, such as `db` and
/// `worker2`, are host names.
#[track_caller]
pub fn sweep_services<C, I, O>(config: C) -> PropertyTest<Member<Wire<C, I, O>>>
where
    C: Data,
    I: Data + DeserializeOwned,
    O: Data,
{
    seccomp::require();
    crate::with_defaults(orrery::sweep(config).adapter(adapter("services")), true, true)
}

const fn adapter(program: &'static str) -> Adapter {
    Adapter::new(HANG, LEAK)
        .on_abandon(parent::abandon)
        .with_kernel(program, parent::interrupt)
        .excusing(parent::is_resolving)
}

//! The number that selects the kernel's rules.

/// Each revision gives seeds other runs, and keeps the rules that the earlier ones have added. Recordings and saved failures are
/// replayed under the revision that made them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Revision(pub u32);

impl Revision {
    /// The rules of `orrery_tokio::sweep`.
    pub const FIRST: Self = Self(0);
    /// Adds rules for disks, clocks, pipes and preemption. The nodes of `orrery-tokio` that have their own process follow it.
    pub const PROCESSES: Self = Self(1);
    /// Adds holes in files, the umask, larger windows, and details of sockets. The protocol `linux` of release 0.1.5 follows it.
    pub const TRACER: Self = Self(2);
    /// Adds mounts, syncs of a range, deadlines on the wall clock, and more that the seed draws.
    pub const SERVERS: Self = Self(3);
    /// Adds retransmission, writeback, `inotify` and asynchronous I/O, and random faults that follow the programs' timeouts.
    pub const FAULTS: Self = Self(4);
    /// Adds the write of a rewritten file at `close`, Linux's end of a keepalive, shells that run a script, and time for final reads.
    pub const REWRITES: Self = Self(5);
    /// The default of `linux`.
    pub const LATEST: Self = Self::REWRITES;
}

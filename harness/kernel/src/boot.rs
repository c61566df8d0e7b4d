//! What a kernel starts with.

use orrery_sim::groups::Groups;
use orrery_sim::{NodeId, Position};

use crate::{Clocks, Kernel, Recovered};

/// What a node starts with, apart from its configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Boot {
    pub id: NodeId,
    pub node_count: u32,
    pub groups: Groups,
    pub incarnation: u32,
    pub seed: u64,
    pub clocks: Clocks,
    pub recovered: Recovered,
    /// The last position of the engine's journal.
    pub written: Position,
}

impl Boot {
    pub fn into_kernel(self, options: Options) -> Kernel {
        Kernel::new(self, options)
    }
}

/// What a front end chooses. The trait `App` of `orrery-tokio` describes most of it.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct Options {
    pub hosts: &'static [(&'static str, NodeId)],
    pub uses_tcp: bool,
    /// Whether streams time out and disks fail as on Linux.
    pub is_like_linux: bool,
    pub handles_disk_errors: bool,
    /// Whether a thread can wait while the node goes on.
    pub has_threads: bool,
    /// Whether a read of TCP may return only a part of what has arrived.
    pub has_short_reads: bool,
    /// Whether the front end is the tracer. It applies the umask of each process, and has its own limit for the size of a file.
    pub is_traced: bool,
}

impl Options {
    pub const fn traced(has_short_reads: bool) -> Self {
        Self {
            hosts: &[],
            uses_tcp: true,
            is_like_linux: true,
            handles_disk_errors: false,
            has_threads: true,
            has_short_reads,
            is_traced: true,
        }
    }
}

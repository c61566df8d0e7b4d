//! The protocol `linux`: each node is a machine that runs a command, with simulated sockets, threads and files.
//!
//! 1. `parameters`, `software` and `spec` decide what a machine runs and sees. `setup` prepares its disk, and `faults` limits its swarm.
//! 2. `node` turns an event into the inputs of a turn, and the turn into effects and notes. `supervisor` starts an ended command again.
//! 3. `transcript` remembers all turns, and `execution` has the crate `orrery-linux` take those that are new.
//! 4. `verdict` words the end of a machine, and `host` repeats and judges the run.
//! 5. `flood` ends a storm of messages, and `unserved` follows a request for a student.

mod declined;
mod definition;
mod execution;
mod faults;
mod fields;
mod flood;
mod host;
mod node;
mod parameters;
mod setup;
mod software;
mod spec;
mod supervisor;
mod text;
mod transcript;
mod unserved;
mod verdict;

use std::sync::Arc;

use orrery_harness::Subject;

use crate::host::Shared;

pub(crate) use unserved::symptoms;

const MANUAL: &str = "docs/test/linux.md";

/// What later runs use again.
#[derive(Default)]
pub(crate) struct Cache {
    setups: setup::Setups,
    shims: software::Shims,
    transcripts: transcript::Recent,
}

pub(crate) fn subject(shared: Arc<Shared>) -> Subject {
    orrery_harness::defined(Arc::new(definition::Machines { shared, ..Default::default() }))
}

//! Processes on Windows. They end with this program, but nothing else confines them.

mod enclosure;
pub(crate) mod pipes;
mod program;

use std::io;
use std::path::Path;
use std::process::{Child, ExitStatus};

pub use enclosure::Cleanup;
pub(crate) use enclosure::Enclosure;
use pipes::Pipes;
use program::Program;
pub(crate) use program::{find, python};

use crate::native::environment::Environment;
use crate::{Launch, Limits};

/// The exit codes with which Windows ends a process for a fault.
const FAULTS: &[(u32, &str)] = &[
    (0xC000_0005, "an access violation"),
    (0xC000_001D, "an illegal instruction"),
    (0xC000_0094, "a division by zero"),
    (0xC000_00FD, "a stack overflow"),
    (0xC000_0135, "a missing DLL"),
    (0xC000_0409, "an abort"),
];

/// Starts `program` in the enclosure, with the arguments of `launch`.
pub(crate) fn start(
    program: &Program,
    launch: &Launch,
    environment: &Environment,
    enclosure: &mut Enclosure,
) -> io::Result<(Child, Pipes)> {
    let mut command = program.command();
    command.args(&launch.command[1..]).env_clear().envs(environment);
    let pipes = Pipes::attach(&mut command)?;
    Ok((enclosure.spawn(command)?, pipes))
}

/// Describes how a process ended.
pub(crate) fn describe(status: ExitStatus, _: &Limits) -> String {
    let code = status.code().unwrap_or_default();
    match FAULTS.iter().find(|(fault, _)| *fault == code.cast_unsigned()) {
        Some((_, name)) => format!("was ended by {name}"),
        None => format!("exited with code {code}"),
    }
}

/// Returns the isolation gaps of this system.
pub fn gaps() -> Vec<String> {
    vec![String::from("the network, files, other processes, memory and CPU time (needs Linux)")]
}

/// Whether this system enforces [`Launch::reads`]. Windows does not.
pub fn restricts_reads() -> bool {
    false
}

/// Does nothing, because processes have the user of this program.
pub fn share(_folder: &Path) {}

/// Returns `None`, so the whole time of a wait counts as the own time of the process.
pub(crate) const fn activity(_process: u32) -> Option<crate::native::sampling::Activity> {
    None
}

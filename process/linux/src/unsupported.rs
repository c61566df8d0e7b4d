//! The interface on systems without the tracer.

use orrery_kernel::{Boot, Clocks, Input};

use crate::{Spec, Turn};

const REASON: &str = "the protocol `linux` traces system calls, which needs Linux on x86-64";

/// Checks that programs can be traced here.
///
/// # Errors
/// Always.
pub fn check_system() -> Result<(), String> {
    Err(REASON.into())
}

/// One start of a node. None exists on this system.
pub struct Machine(std::convert::Infallible);

impl Machine {
    /// Starts a machine.
    ///
    /// # Errors
    /// Always.
    pub fn start(_: Boot, _: Spec) -> Result<Self, String> {
        Err(REASON.into())
    }

    /// Handles an event.
    pub fn turn(&mut self, _: Clocks, _: Vec<Input>) -> Turn {
        match self.0 {}
    }

    /// The same, with handovers.
    pub fn turn_with(&mut self, _: Clocks, _: Vec<Input>, _: Vec<u64>) -> Turn {
        match self.0 {}
    }

    /// Describes the threads.
    pub fn thread_waits(&mut self) -> Vec<String> {
        match self.0 {}
    }
}

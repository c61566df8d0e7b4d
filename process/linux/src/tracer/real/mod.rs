//! The real processes. Nothing here knows the simulation.

mod children;
mod confine;
mod filter;
mod layout;
mod memory;
mod processor;
mod procfs;
mod reserve;
mod stack;
mod sys;
mod watchdog;

pub(super) use children::{Children, Stop};
pub(super) use confine::confine_this_thread;
pub(crate) use confine::try_tracing;
pub(crate) use layout::Layout;
pub(super) use memory::{bytes_of, pair};
pub(crate) use processor::Processor;
pub(super) use processor::cpuid;
pub(super) use procfs::{Region, path_of_descriptor};
pub(super) use sys::{Registers, Resume, SignalInfo, Tracee, VDSO};
pub(crate) use watchdog::Watchdog;

/// The size of a page of memory.
pub(super) const PAGE: u64 = 4096;
/// The size to which the stack of a first thread can grow. It decides where Linux places mappings.
pub(super) const STACK_LIMIT: u64 = 8 << 20;
/// The instruction `syscall`.
pub(super) const SYSCALL: [u8; 2] = [0x0f, 0x05];

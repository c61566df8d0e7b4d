//! Programs in any language as nodes: the protocol `process` of scenario files.
//!
//! A program reads and writes Maelstrom's JSON lines. If it takes turns, a seed reproduces its run. Otherwise it
//! runs in real time.
//!
//! An event reaches a program in this order:
//!
//! 1. `node` turns the event into a line, and `effects` turns the lines of the answer into effects.
//! 2. `conversation` remembers all turns of a node, and brings a process to the state that the next one needs.
//! 3. `program` keeps the processes, and reads one turn from them.
//!
//! In real time, `real_time` takes the place of the last two. For WebAssembly, `wasm` takes the place of the processes.
//!
//! The module `linux` is a second protocol, for programs with sockets. It shares `body`, `clients`, `phases` and `judges`.
//!
//! The program `orrery` contains this crate:
//!
//! ```sh
//! orrery new node mine --in python
//! orrery run mine/scenario.toml
//! ```

#![forbid(unsafe_code)]

mod body;
mod breach;
mod checker;
mod clients;
mod conversation;
#[doc(hidden)]
pub mod conversions;
mod definition;
mod effects;
mod exchanges;
mod figure;
mod from_replies;
mod groups;
mod host;
mod judges;
#[doc(hidden)]
pub mod lab;
#[doc(hidden)]
pub mod libraries;
#[cfg(all(feature = "linux", not(target_family = "wasm")))]
mod linux;
mod member;
mod monitors;
mod names;
mod node;
mod parameters;
mod phases;
mod pool;
mod probe;
mod program;
mod real_time;
#[doc(hidden)]
pub mod replay;
mod replies;
mod silence;
mod slips;
mod sources;
#[doc(hidden)]
pub mod starter;
#[doc(hidden)]
pub mod symptoms;
#[doc(hidden)]
pub mod traces;
#[doc(hidden)]
pub mod traffic;
mod transfer;
mod uncaught;
#[cfg(not(target_family = "wasm"))]
mod wasm;
mod wire;

use std::sync::{Mutex, MutexGuard, PoisonError};

use orrery_harness::Subject;

pub use monitors::{NODE_PROTOCOL, is_breach};
#[doc(hidden)]
pub use orrery_maelstrom as maelstrom;
pub use pool::Pool;
pub use real_time::cancellation;
#[cfg(not(target_family = "wasm"))]
#[doc(hidden)]
pub use wasm::has_printed;

/// What only Orrery's other crates need. Nothing here is promised: it can change or go in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::exchanges::exchanges;
    pub use crate::pool::{time_checkers, time_nodes};
}

/// The probe of a run in which a node or the checker used up its time or its memory.
pub const AT_LIMIT: &str = orrery_run::protocol::host::AT_LIMIT;

/// The probe of a run in which machines have sent more messages than they may.
#[doc(hidden)]
pub const FLOODED: &str = "the budget of messages was spent";

/// The protocol `process`, for a [`Registry`](orrery_harness::Registry). Its processes end when it is dropped.
pub fn subject() -> Subject {
    Pool::default().subject()
}

/// Locks a mutex, also after a panic on another thread. That panic is reported by its own run.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

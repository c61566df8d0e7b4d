//! Logical clocks, which count events instead of measuring time. They show what is known about the order of events
//! without a global clock.
//!
//! - [`Lamport`]: one number. Later events have greater numbers, but the converse does not hold.
//! - [`VectorClock`]: a number per process. One stamp is less than another exactly if its event happened before the
//!   other.
//! - [`Dotted`]: the versions of a value, each with a unique name and with what its writer had seen. It distinguishes
//!   siblings that the same server wrote.
//! - [`Hybrid`]: Lamport's clock, kept close to physical time.
//!
//! Each is plain data with pure functions. `scenarios/tests/all/protocols/clocks.rs` tests their laws.

mod dotted;
mod hybrid;
mod lamport;
mod vector;

pub use dotted::{Dot, Dotted};
pub use hybrid::Hybrid;
pub use lamport::Lamport;
pub(crate) use vector::vector_time;
pub use vector::{Causality, VectorClock};

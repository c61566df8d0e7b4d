//! A counter behind HTTP, and a client that retries. This is production code, which knows nothing of Orrery.
//!
//! A request whose answer is lost is sent again. The server recognizes it by its idempotency key, and counts it once.
//! `tests/faults.rs` shows what happens if the client draws a new key for each attempt.
#![expect(clippy::missing_errors_doc, reason = "all errors are those of I/O")]

mod client;
mod server;

pub use client::{Client, Keys};
pub use server::serve;

/// Any error.
pub type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

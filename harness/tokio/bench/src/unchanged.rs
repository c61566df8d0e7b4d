//! The programs with tokio's own sockets.

use tokio::net;

#[path = "programs.rs"]
pub(crate) mod programs;

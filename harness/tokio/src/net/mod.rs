//! TCP and UDP between nodes, shaped like `tokio::net`. On Linux with glibc, `tokio::net` itself follows the same rules.
//!
//! The nodes are called `n1`, `n2` and so on. Their [addresses](ip) lie in 240.0.0.0/4, which no real network routes. `localhost`
//! is the node itself, which reaches its own ports at once.
//!
//! # TCP
//!
//! - Each stream keeps its own order. Loss delays it, so another stream may overtake it.
//! - A crash ends either the process or the machine. The streams of a process are closed, and connects are refused.
//! - A machine that fails sends nothing. Its peer learns that only by writing, or from keepalive.
//! - The streams between two nodes last for 15 minutes without contact in two of three runs. In the others, and if
//!   [`LIKE_LINUX`](crate::App::LIKE_LINUX) is false, they last for a second. They also break at random. If both nodes survive, they are reset.
//! - A connect to a node that cannot be reached waits until it can, for at most 127 s as on Linux.
//! - What a node writes to a stream in one go is one message, which may split after each 1,448 bytes. Reads return random parts of what has arrived.
//! - A writer waits while 2 MiB are unread.
//!
//! # UDP
//!
//! Datagrams are lost, duplicated and overtaken. A socket keeps at most 1,024 unread ones.
#![expect(clippy::missing_errors_doc, reason = "the errors are those of tokio's functions")]
#![expect(clippy::unused_async, reason = "the signatures are those of tokio's functions")]

mod address;
mod listener;
mod socket;
mod stream;
pub mod tcp;
mod udp;

pub use address::{ToSocketAddrs, lookup_host};
pub use listener::TcpListener;
pub use stream::TcpStream;
pub use udp::UdpSocket;

/// The address of a node: 240.0.0.1 for `n1`.
pub const fn ip(node: orrery_sim::NodeId) -> std::net::IpAddr {
    orrery_kernel::ip(node)
}

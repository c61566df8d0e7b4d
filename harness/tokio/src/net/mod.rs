//! TCP and UDP between nodes, shaped like `tokio::net`.
//!
//! The nodes are called `n1`, `n2` and so on. Their [addresses](ip) lie in 240.0.0.0/4, which no real network routes. `localhost`
//! is the node itself, which reaches its own ports at once.
//!
//! # TCP
//!
//! - All streams between two nodes share one of Orrery's connections. Loss delays them. They are reset if it breaks: after
//!   a second without contact, when a node restarts, and at random.
//! - A connect to a node that cannot be reached waits until it can, for at most 127 s as on Linux.
//! - What a node writes to a stream in one go is one message. Reads return random parts of what has arrived.
//! - A writer waits while 64 KiB are unread.
//!
//! # UDP
//!
//! Datagrams are lost, duplicated and overtaken. A socket keeps at most 1,024 unread ones.
#![expect(clippy::missing_errors_doc, reason = "the errors are those of tokio's functions")]
#![expect(clippy::unused_async, reason = "the signatures are those of tokio's functions")]

mod address;
mod listener;
mod pipe;
mod ports;
mod stream;
mod streams;
pub mod tcp;
mod udp;

use orrery::sim::NodeId;

use crate::kernel::Effect;
use crate::wire::Packet;

pub use address::{ToSocketAddrs, ip, lookup_host};
pub use listener::TcpListener;
pub use stream::TcpStream;
pub use udp::UdpSocket;

/// The kernel's side of all sockets.
pub(crate) struct Network {
    pub(crate) id: NodeId,
    node_count: u32,
    uses_tcp: bool,
    pub(crate) tcp: streams::Streams,
    udp: ports::Ports<udp::Datagram>,
}

impl Network {
    pub(crate) fn new(id: NodeId, node_count: u32, incarnation: u32, uses_tcp: bool) -> Self {
        let (tcp, udp) = (streams::Streams::new(id, incarnation), ports::Ports::new(id));
        Self { id, node_count, uses_tcp, tcp, udp }
    }

    pub(crate) fn receive(&mut self, from: NodeId, packet: Packet, outbox: &mut Vec<Effect>) {
        match packet {
            Packet::Datagram { from: port, to, bytes } => {
                self.udp.offer(from, to, udp::Datagram { from: (from, port), bytes: bytes.0 });
            }
            packet => self.tcp.receive(from, packet, outbox),
        }
    }
}

//! chitchat's `Transport` on a simulated socket.

use std::net::SocketAddr;

use anyhow::Result;
use async_trait::async_trait;
use chitchat::transport::{Socket, Transport};
use chitchat::{ChitchatMessage, Deserializable, Serializable};
use orrery_tokio::net::UdpSocket;

pub(crate) struct Udp;

struct Open {
    socket: UdpSocket,
    buffer: Vec<u8>,
}

#[async_trait]
impl Transport for Udp {
    async fn open(&self, address: SocketAddr) -> Result<Box<dyn Socket>> {
        Ok(Box::new(Open { socket: UdpSocket::bind(address).await?, buffer: vec![0; 1 << 16] }))
    }
}

#[async_trait]
impl Socket for Open {
    async fn send(&mut self, to: SocketAddr, message: ChitchatMessage) -> Result<()> {
        self.socket.send_to(&message.serialize_to_vec(), to).await?;
        Ok(())
    }

    async fn recv(&mut self) -> Result<(SocketAddr, ChitchatMessage)> {
        let (length, from) = self.socket.recv_from(&mut self.buffer).await?;
        Ok((from, ChitchatMessage::deserialize(&mut &self.buffer[..length])?))
    }
}

/// The kind of the message in a datagram.
pub(crate) fn label(mut bytes: &[u8]) -> Option<String> {
    Some(String::from(match ChitchatMessage::deserialize(&mut bytes).ok()? {
        ChitchatMessage::Syn { .. } => "Syn",
        ChitchatMessage::SynAck { .. } => "SynAck",
        ChitchatMessage::Ack { .. } => "Ack",
        ChitchatMessage::BadCluster => "BadCluster",
    }))
}

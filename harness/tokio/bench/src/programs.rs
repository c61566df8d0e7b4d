//! The programs. This file is compiled three times, and only `net` differs.

use std::io;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::net::{TcpListener, TcpStream, UdpSocket};
use crate::{Program, RECEIVED};

/// Runs the part of the node `n{id}`.
pub(crate) async fn run(program: Program, id: u32) -> io::Result<()> {
    match (program, id) {
        (Program::PingPong, 1) => pong().await,
        (Program::PingPong, _) => ping().await,
        (Program::Heartbeats { nodes, millis }, 1) => {
            lead(nodes, Duration::from_millis(millis)).await
        }
        (Program::Heartbeats { millis, .. }, _) => follow(Duration::from_millis(millis)).await,
    }
}

async fn pong() -> io::Result<()> {
    let listener = TcpListener::bind(("0.0.0.0", 80)).await?;
    let (mut stream, _) = listener.accept().await?;
    loop {
        let number = stream.read_u64().await?;
        RECEIVED.fetch_add(1, Relaxed);
        stream.write_u64(number).await?;
    }
}

async fn ping() -> io::Result<()> {
    let mut stream = TcpStream::connect(("n1", 80)).await?;
    for number in 0..u64::MAX {
        stream.write_u64(number).await?;
        assert_eq!(stream.read_u64().await?, number);
        RECEIVED.fetch_add(1, Relaxed);
    }
    Ok(())
}

async fn lead(nodes: u32, period: Duration) -> io::Result<()> {
    let socket = UdpSocket::bind(("0.0.0.0", 90)).await?;
    let (mut beats, mut buffer) = (tokio::time::interval(period), [0; 8]);
    loop {
        tokio::select! {
            _ = beats.tick() => for peer in 2..=nodes {
                socket.send_to(b"beat", (format!("n{peer}").as_str(), 90)).await?;
            },
            received = socket.recv_from(&mut buffer) => {
                received?;
                RECEIVED.fetch_add(1, Relaxed);
            }
        }
    }
}

async fn follow(period: Duration) -> io::Result<()> {
    let socket = UdpSocket::bind(("0.0.0.0", 90)).await?;
    let mut buffer = [0; 8];
    loop {
        let (_, leader) = tokio::time::timeout(5 * period, socket.recv_from(&mut buffer)).await??;
        RECEIVED.fetch_add(1, Relaxed);
        socket.send_to(b"ack", leader).await?;
    }
}

//! The workloads on turmoil's simulated UDP sockets. Time moves in ticks of 1 ms, and latencies are exponential.

use std::net::{Ipv4Addr, SocketAddr};

use tokio::time::{Instant, interval_at, sleep};
use turmoil::net::UdpSocket;

use crate::Result;
use crate::work::*;

const PORT: u16 = 9000;
/// Gives the truncated exponential latency the mean of the uniform one.
const CURVE: f64 = 1.594;

async fn node(workload: Workload, me: usize) -> Result {
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?;
    let address = |node| SocketAddr::from((turmoil::lookup(format!("n{node}")), PORT));
    let peers: Vec<_> = (0..workload.nodes()).map(address).collect();
    match workload {
        Workload::Ring => ring(me, &socket, peers[next_in_ring(me)]).await,
        Workload::Flood => flood(me, &socket, &peers).await,
        Workload::Echo => echo(me, &socket, &peers).await,
    }
}

async fn receive(socket: &UdpSocket) -> Result<(u64, SocketAddr)> {
    let mut bytes = [0; 8];
    let (_, from) = socket.recv_from(&mut bytes).await?;
    count_delivery();
    Ok((u64::from_le_bytes(bytes), from))
}

async fn ring(me: usize, socket: &UdpSocket, next: SocketAddr) -> Result {
    if me == 0 {
        sleep(nanos(MS)).await;
        socket.send_to(&1_u64.to_le_bytes(), next).await?;
    }
    loop {
        let (hops, _) = receive(socket).await?;
        socket.send_to(&(hops + 1).to_le_bytes(), next).await?;
    }
}

async fn flood(me: usize, socket: &UdpSocket, peers: &[SocketAddr]) -> Result {
    let mut choice = Choice::new(me);
    let mut ticks = interval_at(Instant::now() + nanos(MS), nanos(MS));
    loop {
        // Without `biased`, the same seed would give different runs.
        tokio::select! {
            biased;
            received = receive(socket) => if let (REQUEST, from) = received? {
                socket.send_to(&RESPONSE.to_le_bytes(), from).await?;
            },
            _ = ticks.tick() => {
                socket.send_to(&REQUEST.to_le_bytes(), peers[choice.other(me)]).await?;
            }
        }
    }
}

async fn echo(me: usize, socket: &UdpSocket, peers: &[SocketAddr]) -> Result {
    let mut choice = Choice::new(me);
    let mut beats = interval_at(Instant::now() + nanos(first_beat(me)), nanos(PERIOD));
    let mut election = std::pin::pin!(sleep(nanos(choice.within(PATIENCE))));
    loop {
        tokio::select! {
            biased;
            received = receive(socket) => received.map(drop)?,
            _ = beats.tick() => {
                for to in Workload::Echo.others(me) {
                    socket.send_to(&BEAT.to_le_bytes(), peers[to]).await?;
                }
                continue;
            }
            () = &mut election => {}
        }
        election.as_mut().reset(Instant::now() + nanos(choice.within(PATIENCE)));
    }
}

pub fn run(workload: Workload, messages: u64) -> Result {
    let mut sim = turmoil::Builder::new()
        .rng_seed(SEED)
        .tick_duration(nanos(MS))
        .min_message_latency(nanos(workload.latency().start))
        .max_message_latency(nanos(workload.latency().end))
        .simulation_duration(nanos(u64::MAX))
        .udp_capacity(1 << 20)
        .build();
    sim.set_message_latency_curve(CURVE);
    for me in 0..workload.nodes() {
        sim.host(format!("n{me}"), move || node(workload, me));
    }
    measure(messages, || sim.step().map(drop))
}

//! The workloads on madsim's simulated endpoints. Each send and each receive takes at least 1 ms there. So a busy node has
//! several tasks that receive, and a task for each send.

#![expect(clippy::disallowed_types, reason = "madsim gives `Instant` the simulated time")]

use std::net::SocketAddr;

// `Runtime` exists only with `--cfg madsim`, so this file cannot be built for the real network.
use madsim::net::Endpoint;
use madsim::runtime::Runtime;
use madsim::task::spawn;
use madsim::time::{Instant, interval, interval_at, sleep, sleep_until};

use crate::Result;
use crate::work::*;

const TAG: u64 = 1;

fn address(node: usize) -> SocketAddr {
    ([10, 0, 0, node as u8 + 1], 9000).into()
}

async fn send(endpoint: &Endpoint, to: SocketAddr, body: u64) {
    endpoint.send_to(to, TAG, &body.to_le_bytes()).await.expect("the network has no faults");
}

fn post(endpoint: &Endpoint, to: usize, body: u64) {
    let endpoint = endpoint.clone();
    spawn(async move { send(&endpoint, address(to), body).await });
}

async fn receive(endpoint: &Endpoint) -> (u64, SocketAddr) {
    let mut bytes = [0; 8];
    let (_, from) = endpoint.recv_from(TAG, &mut bytes).await.expect("the network has no faults");
    count_delivery();
    (u64::from_le_bytes(bytes), from)
}

async fn ring(me: usize, endpoint: Endpoint) {
    let next = address(next_in_ring(me));
    if me == 0 {
        sleep(nanos(5 * MS)).await;
        send(&endpoint, next, 1).await;
    }
    loop {
        let (hops, _) = receive(&endpoint).await;
        send(&endpoint, next, hops + 1).await;
    }
}

async fn flood(me: usize, endpoint: Endpoint) {
    for endpoint in vec![endpoint.clone(); 8] {
        spawn(async move {
            loop {
                if let (REQUEST, from) = receive(&endpoint).await {
                    send(&endpoint, from, RESPONSE).await;
                }
            }
        });
    }
    let (mut choice, mut ticks) = (Choice::new(me), interval(nanos(MS)));
    loop {
        ticks.tick().await;
        post(&endpoint, choice.other(me), REQUEST);
    }
}

async fn echo(me: usize, endpoint: Endpoint) {
    let (sender, mut received) = tokio::sync::mpsc::unbounded_channel();
    for (endpoint, sender) in vec![(endpoint.clone(), sender); 16] {
        spawn(async move { while sender.send(receive(&endpoint).await.0).is_ok() {} });
    }
    let mut choice = Choice::new(me);
    let mut beats = interval_at(Instant::now() + nanos(first_beat(me)), nanos(PERIOD));
    let mut election = Instant::now() + nanos(choice.within(PATIENCE));
    loop {
        tokio::select! {
            Some(_) = received.recv() => {}
            _ = beats.tick() => {
                Workload::Echo.others(me).for_each(|to| post(&endpoint, to, BEAT));
                continue;
            }
            () = sleep_until(election) => {}
        }
        election = Instant::now() + nanos(choice.within(PATIENCE));
    }
}

pub fn run(workload: Workload, messages: u64) -> Result {
    let mut config = madsim::Config::default();
    config.net.send_latency = nanos(workload.latency().start)..nanos(workload.latency().end);
    let runtime = Runtime::with_seed_and_config(SEED, config);
    for me in 0..workload.nodes() {
        runtime.create_node().ip(address(me).ip()).build().spawn(async move {
            let endpoint = Endpoint::bind(address(me)).await.expect("the address is free");
            match workload {
                Workload::Ring => ring(me, endpoint).await,
                Workload::Flood => flood(me, endpoint).await,
                Workload::Echo => echo(me, endpoint).await,
            }
        });
    }
    // A step delivers about a thousand messages.
    let step = nanos(if workload == Workload::Ring { 5_000 * MS } else { 10 * MS });
    measure(messages, || {
        runtime.block_on(async { sleep(step).await });
        Ok(())
    })
}

//! Compares the processor time of nodes on threads and in processes: `cargo run --release -p beside-turmoil --example processes`.
//! It needs Linux with glibc.

use std::time::Duration;

use orrery_sim::{Law, Node, Order, Protocol, Setup, World, testing};
use orrery_tokio::prelude::*;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

/// How often both take turns. The table has the medians.
const ROUNDS: usize = 3;
const EVENTS: u32 = 10_000;
const STARTS: u32 = 300;

/// Two nodes pass a byte back and forth. The configuration says whether they show a view.
struct PingPong;

impl App for PingPong {
    type Config = bool;
    type Operation = ();
    type Output = ();
    type View = u64;

    async fn main(host: Host<Self>) -> Result {
        if *host.config() {
            host.show(|| 1);
        }
        let mut stream = if host.id() == NodeId(1) {
            TcpListener::bind("0.0.0.0:80").await?.accept().await?.0
        } else {
            tokio::time::sleep(Duration::from_millis(50)).await;
            let mut stream = TcpStream::connect("n1:80").await?;
            stream.write_u8(0).await?;
            stream
        };
        loop {
            let byte = stream.read_u8().await?;
            stream.write_u8(byte).await?;
        }
    }
}

/// Has no runtime in a process. On a thread, each node has one.
struct Idle;

impl App for Idle {
    type Config = bool;
    type Operation = ();
    type Output = ();
    type View = ();

    async fn main(_: Host<Self>) -> Result {
        Ok(())
    }

    fn blocking_main(_: Host<Self>) -> Result {
        Ok(())
    }
}

trait Measured: Node<Protocol: Protocol<Config = bool>> {}

impl<N: Node<Protocol: Protocol<Config = bool>>> Measured for N {}

fn run<N: Measured>(seed: u32, configs: Vec<bool>, events: u32) {
    let mut setup = Setup::new(seed.into(), configs);
    setup.links.default.latency = Law::Constant(ms(1));
    setup.links.default.order = Order::Connection(Order::USUAL_TIMEOUT);
    let mut world = World::<N>::new(setup).expect("the setup is valid");
    for _ in 0..events {
        world.step(testing::at(1_000_000)).expect("the queue has room").expect("an event is due");
    }
}

/// The time of this process and of its children that have ended. Linux counts it in hundredths of a second.
fn processor_time() -> Duration {
    let status = std::fs::read_to_string("/proc/self/stat").expect("this is Linux");
    let times = status.split(' ').skip(13).take(4);
    Duration::from_millis(10 * times.flat_map(str::parse::<u64>).sum::<u64>())
}

/// The processes of a thread end with it, and are counted then.
fn measure(work: fn()) -> Duration {
    let before = processor_time();
    std::thread::spawn(work).join().expect("the run passes");
    processor_time().saturating_sub(before)
}

fn costs<N: Measured, I: Measured>() -> [Duration; 4] {
    [
        measure(|| run::<N>(1, vec![false; 2], EVENTS)) / EVENTS,
        measure(|| run::<N>(1, vec![true; 2], EVENTS)) / EVENTS,
        measure(|| (0..STARTS).for_each(|seed| run::<N>(seed, vec![false], 1))) / STARTS,
        measure(|| (0..STARTS).for_each(|seed| run::<I>(seed, vec![false], 1))) / STARTS,
    ]
}

fn main() {
    let rounds = [(); ROUNDS].map(|()| {
        [costs::<Hosted<PingPong>, Hosted<Idle>>(), costs::<Isolated<PingPong>, Isolated<Idle>>()]
    });
    println!("{:22} {:>10} {:>10}", "", "thread", "process");
    for (row, name) in
        ["an event", "an event with a view", "a start and its crash", "with blocking_main"]
            .iter()
            .enumerate()
    {
        let [thread, process] = [0, 1].map(|column| {
            let mut times = rounds.map(|round| round[column][row]);
            times.sort_unstable();
            times[ROUNDS / 2]
        });
        println!("{name:22} {thread:>10.1?} {process:>10.1?}");
    }
}

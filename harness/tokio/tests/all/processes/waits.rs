//! Blocking calls wait in simulated time, and block only their thread.

use std::fs::File;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream, UdpSocket};
use std::sync::{Condvar, Mutex, mpsc};
use std::thread;
use std::time::Instant;

use orrery_tokio::prelude::*;
use rustix::event::{EventfdFlags, Timespec, epoll, eventfd};
use rustix::time::{self, Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::{Named, calm, millis, outcome, outcomes, programs, see};
use crate::support::assert_has;

programs!(timeouts, transfers, polls, syncs, trusts_the_disk, locks_a_file, uses_own_modules);

async fn timeouts(_: Host<Named>) -> Result {
    let start = Instant::now();
    let second = millis(1_000);
    thread::sleep(second);
    thread::park_timeout(second);
    let (_sender, receiver) = mpsc::channel::<()>();
    see(receiver.recv_timeout(second));
    see(Condvar::new().wait_timeout(Mutex::new(()).lock().unwrap(), second).unwrap().1.timed_out());
    let socket = UdpSocket::bind("0.0.0.0:9")?;
    socket.set_read_timeout(Some(second))?;
    see(socket.recv(&mut [0]).unwrap_err().kind());
    see(start.elapsed().as_secs());
    Ok(())
}

#[test]
fn timeouts_end() {
    assert_eq!(outcomes("timeouts", 3), ["Err(Timeout) true WouldBlock 5"]);
}

async fn transfers(host: Host<Named>) -> Result {
    if host.id() == NodeId(2) {
        let (mut stream, _) = TcpListener::bind("0.0.0.0:80")?.accept()?;
        assert_eq!(stream.write(&vec![7; 100_000])?, 100_000);
        return Ok(());
    }
    thread::sleep(millis(100));
    see(TcpStream::connect("n2:81").unwrap_err().kind());
    let address = SocketAddr::new(orrery_tokio::net::ip(NodeId(2)), 80);
    see(TcpStream::connect_timeout(&address, millis(500))?.read_to_end(&mut vec![])?);
    Ok(())
}

#[test]
fn blocking_sockets_reach_other_nodes() {
    assert_eq!(outcome("transfers", 2, vec![], 0), "ConnectionRefused 100000");
}

/// The tokens of some rounds of `epoll_wait`.
fn rounds_of_epoll() -> Result<Vec<Vec<u64>>> {
    let poller = epoll::create(epoll::CreateFlags::empty())?;
    let round = |timeout: Option<&Timespec>| -> Result<Vec<u64>> {
        let mut events = Vec::with_capacity(8);
        epoll::wait(&poller, rustix::buffer::spare_capacity(&mut events), timeout)?;
        let mut tokens: Vec<_> = events.iter().map(|event| { event.data }.u64()).collect();
        tokens.sort_unstable();
        Ok(tokens)
    };
    let at_once = Some(&Timespec::default());
    let mut counters = vec![];
    for (token, trigger) in
        (0..).zip([epoll::EventFlags::empty(), epoll::EventFlags::ET, epoll::EventFlags::ONESHOT])
    {
        let counter = eventfd(1, EventfdFlags::empty())?;
        epoll::add(
            &poller,
            &counter,
            epoll::EventData::new_u64(token),
            epoll::EventFlags::IN | trigger,
        )?;
        counters.push(File::from(counter));
    }
    let mut rounds = vec![round(at_once)?, round(at_once)?];
    for counter in &mut counters {
        counter.write_all(&1_u64.to_ne_bytes())?;
    }
    rounds.push(round(at_once)?);
    for counter in counters {
        epoll::delete(&poller, counter)?;
    }

    let mut timer =
        File::from(time::timerfd_create(TimerfdClockId::Monotonic, TimerfdFlags::empty())?);
    let period = millis(5).try_into()?;
    time::timerfd_settime(
        &timer,
        TimerfdTimerFlags::empty(),
        &Itimerspec { it_interval: period, it_value: period },
    )?;
    epoll::add(&poller, &timer, epoll::EventData::new_u64(3), epoll::EventFlags::IN)?;
    for _ in 0..2 {
        rounds.push(round(None)?);
        timer.read_exact(&mut [0; 8])?;
    }
    Ok(rounds)
}

async fn polls(_: Host<Named>) -> Result {
    see(rounds_of_epoll()?);
    Ok(())
}

#[test]
fn epoll_has_the_events_of_linux() {
    assert_eq!(outcomes("polls", 3), [format!("{:?}", rounds_of_epoll().unwrap())]);
}

async fn syncs(_: Host<Named>) -> Result {
    let file = File::create("log")?;
    let syncing = thread::spawn(move || file.sync_all());
    thread::sleep(millis(2));
    see(syncing.is_finished());
    see(syncing.join().unwrap());
    Ok(())
}

#[test]
fn other_threads_run_during_a_sync() {
    assert!(outcomes("syncs", 3).contains(&"false Ok(())".into()));
}

async fn trusts_the_disk(_: Host<Named>) -> Result {
    let mut file = File::create("log")?;
    loop {
        thread::sleep(millis(100));
        file.write_all(b"x")?;
        file.sync_all()?;
    }
}

#[test]
fn a_failed_sync_returns_its_error() {
    let test = calm("trusts_the_disk").faults(faults::none().and(Disk).down_at_most(1));
    assert_has(
        &test.find(0..100).unwrap().unwrap().summary(),
        &["`main` returned an error", "os error"],
    );
}

async fn locks_a_file(_: Host<Named>) -> Result {
    let file = File::create("lock")?;
    file.lock()?;
    let (mut reader, mut writer) = std::io::pipe()?;
    thread::spawn(move || {
        File::open("lock")?.lock()?;
        see(2);
        writer.write_all(b"abc")
    });
    thread::sleep(millis(100));
    see(1);
    drop(file);
    see(reader.read_to_end(&mut vec![])?);
    Ok(())
}

#[test]
fn a_thread_waits_for_the_lock_of_a_file_and_for_a_pipe() {
    assert_eq!(outcomes("locks_a_file", 5), ["1 2 3"]);
}

async fn uses_own_modules(host: Host<Named>) -> Result {
    use orrery_tokio::{fs, net};
    if host.id() == NodeId(2) {
        let (mut stream, _) = net::TcpListener::bind("0.0.0.0:80").await?.accept().await?;
        return Ok(stream.write_u8(7).await?);
    }
    if host.incarnation() == 0 {
        tokio::time::sleep(millis(100)).await;
        let byte = net::TcpStream::connect("n2:80").await?.read_u8().await?;
        fs::write("byte", [byte]).await?;
        fs::File::open("byte").await?.sync_all().await?;
        fs::sync_dir("/").await?;
        host.journal().append([byte]);
        host.journal().sync().await?;
    }
    see((std::fs::read("byte")?, host.journal().records()));
    Ok(())
}

#[test]
fn net_fs_and_the_journal_work_too() {
    assert_eq!(outcome("uses_own_modules", 2, super::reboot(), 0), "([7], [[7]])");
}

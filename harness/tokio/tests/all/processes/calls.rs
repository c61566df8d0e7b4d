//! Calls that have the same results on Linux and on a node.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener};
use std::os::unix::fs::FileTypeExt;
use std::thread;
use std::time::{Instant, SystemTime};

use orrery_tokio::prelude::*;
use rustix::event::{PollFd, PollFlags, poll};
use rustix::fs::{FallocateFlags, SeekFrom, fallocate, seek};
use rustix::net::{self, AddressFamily, SocketFlags, SocketType};

use super::{Named, millis, outcome, outcomes, programs, see};

programs!(like_linux, connects_twice, reads_clocks, exchanges);

fn socket(flags: SocketFlags) -> Result<std::os::fd::OwnedFd> {
    Ok(net::socket_with(AddressFamily::INET, SocketType::STREAM, flags, None)?)
}

fn sockets(flags: SocketFlags) -> Result<String> {
    let server = socket(SocketFlags::empty())?;
    net::bind(&server, &SocketAddr::from(([127, 0, 0, 1], 0)))?;
    let server = TcpListener::from(server);
    let client = socket(flags)?;
    let mut results = vec![];
    for attempt in 0..5 {
        if attempt == 2 {
            net::listen(&server, 1)?;
        }
        results.push(net::connect(&client, &server.local_addr()?));
        if results[attempt] == Err(rustix::io::Errno::INPROGRESS) {
            poll(&mut [PollFd::new(&client, PollFlags::OUT)], None)?;
        }
    }
    server.accept()?;
    let accepted = thread::scope(|scope| {
        let accepting = scope.spawn(|| server.accept().map(drop));
        results.push(net::shutdown(&server, net::Shutdown::Both));
        accepting.join().unwrap()
    });
    Ok(format!("{results:?} {accepted:?}"))
}

fn files() -> Result<String> {
    let mut file = tempfile::tempfile()?;
    file.write_all(b"abcdef")?;
    fallocate(&file, FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE, 4, 9)?;
    let places =
        [SeekFrom::Hole(0), SeekFrom::Data(6), SeekFrom::Data(1)].map(|to| seek(&file, to));
    let mut bytes = vec![];
    file.chain(File::open("/dev/zero")?.take(1)).read_to_end(&mut bytes)?;
    let is_device = std::fs::metadata("/dev/null")?.file_type().is_char_device();
    Ok(format!("{places:?} {bytes:?} {is_device}"))
}

fn pipes() -> Result<String> {
    let (mut reader, mut writer) = std::io::pipe()?;
    let mut counts = BTreeSet::new();
    for _ in 0..30 {
        writer.write_all(&[0; 8])?;
        counts.insert(reader.read(&mut [0; 8])?);
    }
    Ok(format!("{counts:?}"))
}

fn results() -> Result<[String; 4]> {
    Ok([sockets(SocketFlags::empty())?, sockets(SocketFlags::NONBLOCK)?, files()?, pipes()?])
}

async fn like_linux(_: Host<Named>) -> Result {
    see(results()?);
    Ok(())
}

#[test]
fn sockets_files_and_pipes_have_the_results_of_linux() {
    assert_eq!(outcomes("like_linux", 3), [format!("{:?}", results().unwrap())]);
}

async fn connects_twice(_: Host<Named>) -> Result {
    let client = socket(SocketFlags::NONBLOCK)?;
    let address = SocketAddr::new(orrery_tokio::net::ip(NodeId(2)), 80);
    for pause in [0, 0, 500] {
        thread::sleep(millis(pause));
        see(net::connect(&client, &address).unwrap_err().raw_os_error());
    }
    Ok(())
}

#[test]
fn a_second_connect_reports_the_state_of_the_first() {
    let expected = format!("{} {} {}", libc::EINPROGRESS, libc::EALREADY, libc::ECONNREFUSED);
    assert_eq!(outcome("connects_twice", 2, vec![], 0), expected);
}

async fn reads_clocks(_: Host<Named>) -> Result {
    let mut times = vec![];
    for _ in 0..10 {
        times.extend((0..100).map(|_| SystemTime::now()));
        times.push(thread::spawn(SystemTime::now).join().unwrap());
        let start = Instant::now();
        thread::sleep(millis(1));
        assert!(start.elapsed() >= millis(1));
    }
    see(times.is_sorted_by(|one, next| one < next));
    Ok(())
}

#[test]
fn each_reading_of_the_clock_is_later_and_no_sleep_is_short() {
    assert_eq!(outcomes("reads_clocks", 3), ["true"]);
}

async fn exchanges(_: Host<Named>) -> Result {
    use rustix::fs::{CWD, RenameFlags, renameat_with};
    see(renameat_with(CWD, "one", CWD, "other", RenameFlags::EXCHANGE));
    Ok(())
}

#[test]
#[should_panic = "`renameat2(RENAME_EXCHANGE)`"]
fn an_exchange_of_names_is_refused() {
    outcomes("exchanges", 1);
}

//! TCP and UDP.

use orrery_sim::plan::{Action, Cut};
use orrery_sim::testing::{cut, heal, hold, item};
use orrery_sim::{DurationRange, Law, Probability, World};
use orrery_tokio::net::{TcpListener, TcpStream, UdpSocket, lookup_host};
use orrery_tokio::prelude::*;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::Instant;

use crate::support::{N1, Program, diaries, diary, program, run_until, say, setup, sleep};

async fn accept() -> Result<TcpStream> {
    Ok(TcpListener::bind("0.0.0.0:80").await?.accept().await?.0)
}

#[test]
fn a_stream_carries_bytes_both_ways_until_each_side_ends() {
    let program = program!(|host| {
        let mut text = String::new();
        let stream =
            if host.id() == N1 { accept().await? } else { TcpStream::connect("n1:80").await? };
        let addresses = format!("{} to {}", stream.local_addr()?, stream.peer_addr()?);
        let (mut reader, mut writer) = stream.into_split();
        writer.write_all(b"hello from ").await?;
        writer.write_all(host.id().to_string().as_bytes()).await?;
        drop(writer);
        reader.read_to_string(&mut text).await?;
        say!("{addresses}: {text}");
    });
    let server = "240.0.0.1:80 to 240.0.0.2:49153: hello from n2";
    let client = "240.0.0.2:49153 to 240.0.0.1:80: hello from n1";
    assert_eq!(diaries(program, vec![]), [[server], [client]]);
}

#[test]
fn a_writer_waits_for_a_slow_reader_whose_reads_are_split() {
    let program = program!(|host| {
        let (start, all) =
            (Instant::now(), (0..2_300_000_u32).map(|n| (n % 251) as u8).collect::<Vec<_>>());
        if host.id() == N1 {
            let (mut stream, mut read, mut is_split) = (accept().await?, Vec::<u8>::new(), false);
            sleep(1_000).await;
            let mut buffer = [0; 1024];
            while let count @ 1.. = stream.read(&mut buffer).await? {
                is_split |= count < buffer.len() && read.len() < 50_000;
                read.extend(&buffer[..count]);
            }
            say!("{} {is_split}", read == all);
        } else {
            let mut stream = TcpStream::connect("n1:80").await?;
            let count = stream.write(&all).await?;
            say!("{count} {:?}", stream.try_write(b"x").unwrap_err().kind());
            stream.write_all(&all[count..]).await?;
            say!("{}", start.elapsed().as_secs());
        }
    });
    assert_eq!(diaries(program, vec![]), [vec!["true true"], vec!["2097152 WouldBlock", "1"]]);
}

#[test]
#[cfg(sealed)]
fn wrong_addresses_give_errors_that_say_what_is_right() {
    let program = program!(|host| {
        let _private = TcpListener::bind("127.0.0.1:81").await?;
        if host.id() == N1 {
            for address in ["n2:80", "n2:81", "n3:80", "db:80", "10.0.0.1:80", "n2"] {
                say!("{}", TcpStream::connect(address).await.unwrap_err());
            }
            for address in ["0.0.0.0:81", "n2:80"] {
                say!("{}", TcpListener::bind(address).await.unwrap_err());
            }
            say!("{:?}", lookup_host(("n2", 5)).await?.next());
        }
        sleep(1_000).await;
    });
    let expected = [
        "Connection refused (os error 111)",
        "Connection refused (os error 111)",
        "there is no host `n3`: the nodes are n1 to n2, and `App::HOSTS` gives them other names",
        "there is no host `db`: the nodes are n1 to n2, and `App::HOSTS` gives them other names",
        "there is no host `10.0.0.1`: the nodes are n1 to n2",
        "`n2` is no address: write a host and a port, as in `n1:80`",
        "Address already in use (os error 98)",
        "240.0.0.2:80 is no address of n1: bind to 0.0.0.0:80",
        "Some(240.0.0.2:5)",
    ];
    assert_eq!(diaries(program, vec![])[0], expected);
}

#[test]
fn a_node_reaches_itself_without_the_network() {
    let program = program!(|_| {
        let (start, listener) = (Instant::now(), TcpListener::bind("localhost:0").await?);
        TcpStream::connect(listener.local_addr()?).await?.write_u8(7).await?;
        let socket = UdpSocket::bind("0.0.0.0:9").await?;
        socket.connect("localhost:9").await?;
        socket.send(b"abc").await?;
        let (byte, count) =
            (listener.accept().await?.0.read_u8().await?, socket.recv(&mut [0; 2]).await?);
        say!("{byte} {count} {:?}", start.elapsed());
    });
    assert_eq!(diaries(program, vec![item(0, cut(&[1]))])[0], ["7 2 0ns"]);
}

/// `n2` reads until its stream ends, and connects again. `n1` sends a byte every 100 ms.
const RECONNECTING: Program = program!(|host| {
    let start = Instant::now();
    if host.id() == N1 {
        let listener = TcpListener::bind("0.0.0.0:80").await?;
        loop {
            let (mut stream, _) = listener.accept().await?;
            while stream.write_u8(0).await.is_ok() {
                sleep(100).await;
            }
        }
    }
    loop {
        let mut stream = TcpStream::connect("n1:80").await?;
        say!("{:?} open", start.elapsed());
        let ended = stream.read_to_end(&mut vec![]).await.map_err(|error| error.kind());
        say!("{:?} {ended:?}", start.elapsed());
    }
});

#[test]
fn an_interrupted_stream_is_reset_when_its_peer_can_be_reached_again() {
    let told = |plan| diaries(RECONNECTING, plan)[1][1..].join(", ");
    let expected = "3.01s Err(ConnectionReset), 3.03s open";
    assert_eq!(told(vec![item(1_000, cut(&[1])), item(3_000, heal())]), expected);
    assert_eq!(told(vec![item(1_000, cut(&[1])), item(1_500, heal())]), "");
    let broken = told(vec![item(1_000, Action::Disconnect(Cut::Halves))]);
    assert_eq!(broken, "1.01s Err(ConnectionReset), 1.03s open");
}

#[test]
fn the_end_of_a_stream_does_not_overtake_its_data() {
    let program = program!(|host| {
        if host.id() == N1 {
            say!("{}", accept().await?.read_to_end(&mut vec![]).await?);
        } else {
            TcpStream::connect("n1:80").await?.write_all(b"abc").await?;
        }
    });
    let plan = vec![item(0, hold(2, 1, "Data")), item(500, Action::Release(None))];
    assert_eq!(diaries(program, plan)[0], ["3"]);
}

/// `n2` sends the numbers below 100 as datagrams and over a stream, one each millisecond.
const BOTH: Program = program!(|host| {
    let socket = UdpSocket::bind("0.0.0.0:9").await?;
    if host.id() == N1 {
        let (mut stream, mut bytes, mut byte) = (accept().await?, vec![], [0]);
        let _ = stream.read_to_end(&mut bytes).await;
        say!("{}", bytes.into_iter().eq(0..100));
        loop {
            socket.recv_from(&mut byte).await?;
            say!("{:02}", byte[0]);
        }
    }
    let mut stream = TcpStream::connect("n1:80").await?;
    for number in 0..100 {
        socket.send_to(&[number], "n1:9").await?;
        let _ = stream.write_u8(number).await;
        sleep(1).await;
    }
});

#[test]
fn datagrams_are_lost_and_overtaken_beside_a_stream_that_is_not() {
    let mut setup = setup(BOTH, vec![]);
    setup.links.default.latency = Law::Uniform(DurationRange::new(ms(1), ms(20)));
    setup.links.default.loss = Probability::ratio(1, 5);
    let mut world = World::new(setup).unwrap();
    run_until(&mut world, 10_000);
    let diary = diary(&world, 1);
    assert_eq!(diary[0], "true");
    assert!((60..95).contains(&diary.len()) && !diary[1..].is_sorted(), "{diary:?}");
}

#[test]
fn a_cut_loses_datagrams_and_a_broken_connection_does_not() {
    let [cut_off, _] = diaries(BOTH, vec![item(50, cut(&[1])), item(70, heal())]);
    assert_eq!((&*cut_off[0], cut_off.len() - 1), ("true", 80));
    let [broken, _] = diaries(BOTH, vec![item(50, Action::Disconnect(Cut::Halves))]);
    assert_eq!((&*broken[0], broken.len() - 1), ("false", 100));
}

#[test]
fn a_client_that_never_reconnects_shrinks_to_a_broken_connection() {
    let program = program!(|host| {
        if host.id() == N1 {
            let mut stream = accept().await?;
            while stream.write_u8(1).await.is_ok() {
                sleep(500).await;
            }
        } else if let Ok(mut stream) = TcpStream::connect("n1:80").await {
            say!("subscribed");
            while stream.read_u8().await.is_ok() {}
            say!("lost");
        }
    });
    let test = orrery_tokio::sweep::<crate::support::Script>(program).nodes(2);
    let test = test.after_heal("subscribed", secs(3), |w| w.up().any(|diary| diary.len() == 1));
    let failing = test.find(0..50).unwrap().expect("a seed fails");
    assert!(0 < failing.report.messages && 1 < failing.case.plan.items.len(), "{failing}");
}

#[test]
fn a_connect_waits_for_the_end_of_a_partition() {
    let program = program!(|host| {
        let start = Instant::now();
        sleep(2_000).await;
        let _ = if host.id() == N1 { accept().await? } else { TcpStream::connect("n1:80").await? };
        say!("{:?}", start.elapsed());
    });
    assert_eq!(diaries(program, vec![item(10, cut(&[1])), item(3_000, heal())])[1], ["3.02s"]);
}

#[test]
fn multicast_reaches_members_and_broadcast_reaches_all() {
    let program = program!(|host| {
        let (socket, mut byte) = (UdpSocket::bind("0.0.0.0:9").await?, [0]);
        if host.id() == N1 {
            socket.join_multicast_v4([239, 0, 0, 1].into(), [0; 4].into())?;
        } else {
            assert!(socket.send_to(&[9], "255.255.255.255:9").await.is_err());
            socket.set_broadcast(true)?;
            for (number, to) in (1..).zip(["239.0.0.1:9", "239.0.0.2:9", "255.255.255.255:9"]) {
                socket.send_to(&[number], to).await?;
            }
            let other = UdpSocket::bind("0.0.0.0:0").await?;
            other.connect("n1:8").await?;
            other.send(&[]).await?;
            say!("{:?}", other.recv(&mut byte).await.unwrap_err().kind());
        }
        loop {
            socket.recv(&mut byte).await?;
            say!("{}", byte[0]);
        }
    });
    assert_eq!(diaries(program, vec![]), [["1", "3"], ["ConnectionRefused", "3"]]);
}

//! The usual mistakes of services have their effect in some runs, and their corrections in none.

use std::collections::BTreeSet;
use std::time::Duration;

use orrery_sim::plan::Item;
use orrery_sim::testing::{crash, cut, heal, item, restart};
use orrery_sim::{DurationRange, Law, World};
use orrery_tokio::prelude::*;
use tokio::fs::{self, File};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpSocket, TcpStream, UdpSocket};

use crate::support::{N1, Program, diary, program, run_until, say, setup, sleep};

/// All that the two nodes say after three hours, for many seeds.
fn outcomes(program: Program, plan: &[Item<u32>]) -> Vec<String> {
    let outcome = |seed| {
        let mut setup = setup(program, plan.to_vec());
        setup.seed = seed;
        setup.links.default.latency = Law::Uniform(DurationRange::new(ms(1), ms(10)));
        let mut world = World::new(setup).unwrap();
        run_until(&mut world, 3 * 3_600_000);
        [diary(&world, 1), diary(&world, 2)].concat().join(" ")
    };
    (0..60).map(outcome).collect::<BTreeSet<_>>().into_iter().collect()
}

fn reboot() -> [Item<u32>; 2] {
    [item(500, crash(1)), item(3_000, restart(1))]
}

#[test]
fn other_tasks_may_run_during_a_file_call_or_a_job() {
    async fn race(host: Host<crate::support::Script>, call: impl Future) {
        if host.id() == N1 {
            say!("{}", tokio::time::timeout(Duration::from_millis(1), call).await.is_ok());
        }
    }
    let programs = [
        program!(|host| {
            race(host, async { (fs::read("a").await, fs::read("b").await) }).await;
        }),
        program!(|host| {
            race(host, orrery_tokio::fs::read("a")).await;
        }),
        program!(|host| {
            race(host, tokio::task::spawn_blocking(|| {})).await;
        }),
    ];
    for program in programs {
        assert_eq!(outcomes(program, &[]), ["false", "true"]);
    }
}

/// `n1` accepts a stream and keeps it. `n2` gets its other end.
async fn idle_stream(node: NodeId, keeps_alive: bool) -> Result<TcpStream> {
    if node == N1 {
        let _stream = TcpListener::bind("0.0.0.0:80").await?.accept().await?;
        std::future::pending::<()>().await;
    }
    let socket = TcpSocket::new_v4()?;
    socket.set_keepalive(keeps_alive)?;
    Ok(socket.connect((orrery_tokio::net::ip(N1), 80).into()).await?)
}

async fn read(mut stream: TcpStream) {
    say!("{:?}", stream.read(&mut [0]).await.map_err(|error| error.kind()));
}

#[test]
fn a_killed_process_closes_its_streams_and_a_failed_machine_is_silent() {
    let reads = program!(|host| {
        read(idle_stream(host.id(), false).await?).await;
    });
    assert_eq!(outcomes(reads, &reboot()), ["", "Ok(0)"]);
    assert_eq!(
        outcomes(reads, &[item(500, cut(&[1])), item(3_000, heal())]),
        ["Err(ConnectionReset)"]
    );
    let probes = program!(|host| {
        read(idle_stream(host.id(), true).await?).await;
    });
    assert_eq!(outcomes(probes, &reboot()), ["Err(ConnectionReset)", "Ok(0)"]);
    assert_eq!(outcomes(probes, &reboot()[..1]), ["Err(TimedOut)", "Ok(0)"]);
    let writes = program!(|host| {
        let mut stream = idle_stream(host.id(), false).await?;
        sleep(4_000).await;
        stream.write_u8(1).await?;
        read(stream).await;
    });
    assert_eq!(outcomes(writes, &reboot()), ["Err(ConnectionReset)", "Ok(0)"]);
}

#[test]
fn only_a_machine_that_runs_refuses_a_connect() {
    let program = program!(|host| {
        sleep(600).await;
        if host.id() == N1 {
            host.stop();
        }
        sleep(2_000).await;
        say!("{:?}", TcpStream::connect("server.test:80").await.unwrap_err().kind());
    });
    assert_eq!(outcomes(program, &reboot()[..1]), ["ConnectionRefused", "TimedOut"]);
    assert_eq!(outcomes(program, &[]), ["ConnectionRefused"]);
}

#[test]
fn one_stream_overtakes_another() {
    let program = program!(|host| {
        let listener = TcpListener::bind("0.0.0.0:80").await?;
        while host.id() == N1 {
            let mut stream = listener.accept().await?.0;
            tokio::spawn(async move { say!("{}", stream.read_u8().await.unwrap()) });
        }
        let streams = [TcpStream::connect("n1:80").await?, TcpStream::connect("n1:80").await?];
        for (number, mut stream) in (1..).zip(streams) {
            stream.write_u8(number).await?;
            sleep(1).await;
        }
    });
    assert_eq!(outcomes(program, &[]), ["1 2", "2 1"]);
}

/// Creates `d/a`, renames it to `d/b`, and syncs the file and these folders. After a crash, it says what exists.
async fn rename(incarnation: u32, folders: &[&str]) -> Result {
    if incarnation == 0 {
        fs::create_dir("d").await?;
        let file = File::create("d/a").await?;
        fs::rename("d/a", "d/b").await?;
        file.sync_all().await?;
        for folder in folders {
            File::open(folder).await?.sync_all().await?;
        }
    } else if let Some(name) =
        ["d/a", "d/b", "d"].into_iter().find(|it| std::fs::exists(it).unwrap())
    {
        say!("{name}");
    }
    Ok(())
}

#[test]
fn a_name_needs_a_sync_of_its_own_folder() {
    let outer = program!(|host| {
        rename(host.incarnation(), &["."]).await?;
    });
    assert_eq!(outcomes(outer, &reboot()), ["d", "d/a", "d/b"]);
    let inner = program!(|host| {
        rename(host.incarnation(), &["d"]).await?;
    });
    assert_eq!(outcomes(inner, &reboot()), ["", "d/b"]);
    let both = program!(|host| {
        rename(host.incarnation(), &["d", "."]).await?;
    });
    assert_eq!(outcomes(both, &reboot()), ["d/b"]);
}

/// `n1` writes a file at 498 ms, and tells `n2`. Its sync would end after the crash.
async fn acknowledge(host: Host<crate::support::Script>, waits: bool) -> Result {
    let socket = UdpSocket::bind("0.0.0.0:9").await?;
    if host.id() != N1 {
        socket.recv(&mut []).await?;
        say!("acknowledged");
    } else if host.incarnation() == 0 {
        sleep(498).await;
        let job = tokio::task::spawn_blocking(|| std::fs::File::create("f")?.sync_all());
        if waits {
            job.await??;
        }
        socket.send_to(b"", (orrery_tokio::net::ip(NodeId(2)), 9)).await?;
    }
    Ok(())
}

#[test]
fn a_response_waits_for_a_sync_only_if_its_task_does() {
    assert_eq!(
        outcomes(
            program!(|host| {
                acknowledge(host, true).await?;
            }),
            &reboot()
        ),
        [""]
    );
    assert_eq!(
        outcomes(
            program!(|host| {
                acknowledge(host, false).await?;
            }),
            &reboot()
        ),
        ["acknowledged"]
    );
}

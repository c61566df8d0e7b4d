//! Disks, connections and refusals with the default of `App::LIKE_LINUX`.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs::File;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileExt;
use std::time::{Duration, Instant};

use orrery_sim::plan::Item;
use orrery_sim::testing::{at, crash, cut, heal, item, restart};
use orrery_sim::{Order, Probability, Setup, World};
use orrery_tokio::prelude::*;
use rustix::net::sockopt;
use serde::Serialize;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::support::{N1, assert_has, sleep};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Program {
    LongWrite,
    ShortWrites,
    NoTimeout,
    Keepalive,
    IdleKeepalive,
    UserTimeout,
    Machine,
    SyncAll,
    Attribute,
    OddName,
}

impl App for Program {
    type Config = Self;
    type Operation = ();
    type Output = ();
    type View = String;

    async fn main(host: Host<Self>) -> Result {
        let seen = match *host.config() {
            Self::LongWrite => overwrite(&host, 512, 1)?,
            Self::ShortWrites => overwrite(&host, 8, 3)?,
            Self::NoTimeout | Self::Keepalive | Self::IdleKeepalive | Self::UserTimeout => {
                ask(&host).await?
            }
            Self::Machine => {
                std::fs::create_dir("/data")?;
                let has_room = rustix::fs::statvfs("/data")?.f_bavail > 0;
                format!("{} {has_room}", rustix::system::uname().nodename().to_str()?)
            }
            Self::SyncAll => format!("{:?}", rustix::fs::syncfs(File::create("f")?)),
            Self::Attribute => {
                format!("{:?}", rustix::fs::fgetxattr(File::create("f")?, "user.a", &mut [0_u8]))
            }
            Self::OddName => format!("{:?}", File::create(OsStr::from_bytes(b"\xff"))),
        };
        host.show(move || seen.clone());
        Ok(())
    }
}

/// At the first start, overwrites three parts of this size in so many writes. Returns a letter for each part.
fn overwrite(host: &Host<Program>, size: usize, writes: usize) -> Result<String> {
    if host.incarnation() == 0 {
        let file = File::create("data")?;
        file.write_all_at(&vec![b'-'; 3 * size], 0)?;
        file.sync_all()?;
        File::open("/")?.sync_all()?;
        let length = 3 * size / writes;
        for write in 0..writes {
            file.write_all_at(&vec![b'x'; length], (write * length) as u64)?;
        }
    }
    let letter = |part: &[u8]| if part == vec![part[0]; size] { char::from(part[0]) } else { '?' };
    Ok(std::fs::read("data")?.chunks(size).map(letter).collect())
}

/// `n1` asks after a second, or with `IdleKeepalive` at once. `n2` responds after ten seconds.
async fn ask(host: &Host<Program>) -> Result<String> {
    if host.id() != N1 {
        let (mut stream, _) = TcpListener::bind("0.0.0.0:80").await?.accept().await?;
        sleep(10_000).await;
        let _ = stream.read_u8().await;
        return Ok(format!("{:?}", stream.write_u8(7).await));
    }
    let start = Instant::now();
    let mut stream = TcpStream::connect("n2:80").await?;
    if matches!(host.config(), Program::Keepalive | Program::IdleKeepalive) {
        sockopt::set_socket_keepalive(&stream, true)?;
        sockopt::set_tcp_keepidle(&stream, Duration::from_secs(2))?;
        sockopt::set_tcp_keepintvl(&stream, Duration::from_secs(1))?;
        sockopt::set_tcp_keepcnt(&stream, 3)?;
    } else if *host.config() == Program::UserTimeout {
        sockopt::set_tcp_user_timeout(&stream, 2_000)?;
    }
    if *host.config() != Program::IdleKeepalive {
        sleep(1_000).await;
    }
    stream.write_u8(1).await?;
    let response = stream.read_u8().await.map_err(|error| error.kind());
    Ok(format!("{response:?} after {} s", start.elapsed().as_secs()))
}

/// What `n1` shows in the end, for so many seeds.
fn outcomes(program: Program, plan: &[Item<()>], seeds: u64) -> Vec<String> {
    let outcome = |seed| {
        let mut setup = Setup::new(seed, vec![program; 2]);
        setup.links.default.order = Order::Connection(secs(900));
        setup.disk.torn = Probability::ratio(1, 1);
        setup.disk.reordered = Probability::ratio(1, 2);
        setup.plan.items = plan.to_vec();
        let mut world = World::<Hosted<Program>>::new(setup).unwrap();
        while world.step(at(60_000)).unwrap().is_some() {}
        world.node(N1).unwrap().to_string()
    };
    (0..seeds).map(outcome).collect::<BTreeSet<_>>().into_iter().collect()
}

fn partition<O>() -> Vec<Item<O>> {
    vec![item(500, cut(&[1])), item(30_000, heal())]
}

#[test]
fn each_sector_survives_or_not_with_its_writes_in_order() {
    let reboot = [item(500, crash(1)), item(600, restart(1))];
    let long = outcomes(Program::LongWrite, &reboot, 100);
    assert!(
        long.iter().any(|parts| parts.contains("-x")) && !long.concat().contains('?'),
        "{long:?}"
    );
    assert_eq!(outcomes(Program::ShortWrites, &reboot, 100), ["---", "x--", "xx-", "xxx"]);
}

#[test]
fn only_its_own_timeouts_end_a_stream_in_a_partition() {
    for (program, result) in [
        (Program::NoTimeout, "Ok(7) after 30 s"),
        // Linux sends no keepalive probes while it retransmits.
        (Program::Keepalive, "Ok(7) after 30 s"),
        (Program::IdleKeepalive, "Err(TimedOut) after 5 s"),
        (Program::UserTimeout, "Err(TimedOut) after 3 s"),
    ] {
        assert_eq!(outcomes(program, &partition(), 1), [result]);
        assert_eq!(outcomes(program, &[], 1), ["Ok(7) after 10 s"]);
    }
}

#[test]
fn a_sweep_has_runs_in_which_a_stream_outlasts_a_partition_and_others() {
    for result in ["Ok(7)", "Err("] {
        let test =
            orrery_tokio::sweep::<Program>(Program::NoTimeout).nodes(2).faults(faults::none());
        let test = test.faults_for(secs(40)).plan(Just(partition()));
        let (subject, mut case) = test
            .always("other", move |w| w.up().take(1).all(|node| !node.starts_with(result)))
            .built();
        assert!((0..20).any(|seed| {
            case.seed = seed;
            let report = subject.run(&case, &orrery_harness::RunOptions::default()).unwrap();
            report.violation.is_some_and(|violation| violation.rule == "other")
        }));
    }
}

#[test]
fn a_hunt_names_the_timers_of_the_program_and_not_those_of_tcp() {
    let tests = [
        orrery_tokio::sweep::<Program>(Program::NoTimeout),
        orrery_tokio::sweep::<Program>(Program::Keepalive),
    ];
    for test in tests {
        let test = test.nodes(2).faults(faults::none()).faults_for(secs(40));
        let coverage = test.always("anything", |_| true).hunt(200);
        // tokio divides the sleep of ten seconds at the slots of its wheel.
        let longest = coverage.longest_timer().unwrap();
        assert!(secs(5) < longest && longest < secs(11), "{longest}");
    }
}

#[test]
fn the_name_and_the_free_space_are_those_of_the_node() {
    assert_eq!(outcomes(Program::Machine, &[], 1), ["n1 true"]);
}

#[test]
fn a_call_that_is_not_simulated_is_refused_by_name() {
    for (program, words) in [
        (Program::SyncAll, "`syncfs`"),
        (Program::Attribute, "`fgetxattr`"),
        (Program::OddName, "UTF-8"),
    ] {
        assert_has(&crate::support::message(|| outcomes(program, &[], 1)), &[words]);
    }
}

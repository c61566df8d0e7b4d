//! Each source of differences between runs is closed, or reported.

use std::collections::HashSet;
use std::future::ready;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant, SystemTime};

use orrery_sim::{Clock, World};
use orrery_tokio::net::UdpSocket;
use orrery_tokio::prelude::*;

use crate::support::{
    N1, Program, assert_has, calm, diaries, diary, message, program, run_until, say, setup, sleep,
};

/// One line for each source of randomness.
const DRAWS: Program = program!(|_| {
    let mut branches = vec![];
    for _ in 0..32 {
        branches.push(tokio::select! { one = ready(0) => one, other = ready(1) => other });
    }
    say!("select {branches:?}");
    let (sender, receiver) = tokio::sync::watch::channel(());
    let mut watchers = tokio::task::JoinSet::new();
    for (number, mut receiver) in vec![receiver; 16].into_iter().enumerate() {
        watchers.spawn(async move { receiver.changed().await.map(|()| number).ok() });
    }
    sleep(1).await;
    sender.send(())?;
    say!("watch {:?}", watchers.join_all().await);
    say!("hash {:?}", (0..16).collect::<HashSet<u8>>());
    say!("rand {}", rand::random::<u64>());
    say!("rand 0.8 {}", rand_08::random::<u64>());
    say!("blocking {}", tokio::task::spawn_blocking(rand::random::<u64>).await?);
});

fn drawn(seed: u64) -> Vec<String> {
    let mut setup = setup(DRAWS, vec![]);
    setup.seed = seed;
    let mut world = World::new(setup).unwrap();
    run_until(&mut world, 30);
    assert_eq!(diary(&world.clone(), 1), diary(&world, 1), "a replay differs");
    diary(&world, 1)
}

#[test]
fn randomness_follows_from_the_seed() {
    let (one, other) = (drawn(1), drawn(2));
    assert_eq!((one.len(), &one), (6, &drawn(1)));
    assert!(one.iter().zip(&other).all(|(one, other)| one != other), "{one:#?} {other:#?}");
    println!("{one:?}");
}

#[test]
fn another_process_draws_the_same() {
    let mut test = std::process::Command::new(std::env::current_exe().unwrap());
    let output = test.args(["randomness_follows_from_the_seed", "--nocapture"]).output().unwrap();
    assert_has(&String::from_utf8_lossy(&output.stdout), &[&format!("{:?}", drawn(1))]);
}

#[test]
fn timers_are_exact_and_all_clocks_agree() {
    let program = program!(|_| {
        let (start, date) = (Instant::now(), SystemTime::now());
        say!("{:?}", date.duration_since(SystemTime::UNIX_EPOCH)?);
        for millis in [1, 50, 100, 5_000, 3_600_000] {
            sleep(millis).await;
            assert_eq!(tokio::time::Instant::now().into_std(), Instant::now());
            assert_eq!(date.elapsed()?, start.elapsed());
            say!("{:?}", start.elapsed());
        }
    });
    let mut world = World::new(setup(program, vec![])).unwrap();
    run_until(&mut world, 3_605_151);
    assert_eq!(diary(&world, 1), ["1767225600s", "1ms", "51ms", "151ms", "5.151s", "3605.151s"]);
}

#[test]
fn timers_follow_the_clock_of_their_node() {
    let program = program!(|_| {
        sleep(100).await;
        say!("woke");
    });
    let mut setup = setup(program, vec![]);
    setup.clocks = vec![Clock::new(-7, -500_000_000), Clock::new(0, 0)];
    let mut world = World::new(setup).unwrap();
    let lines = [99, 100, 199, 200].map(|millis| {
        run_until(&mut world, millis);
        [1, 2].map(|node| diary(&world, node).len())
    });
    assert_eq!(lines, [[0, 0], [0, 1], [0, 1], [1, 1]]);
}

#[test]
fn blocking_jobs_run_in_order() {
    let program = program!(|_| {
        let mut jobs = tokio::task::JoinSet::new();
        tokio::spawn(sleep(1));
        for number in 0..4 {
            jobs.spawn_blocking(move || {
                std::thread::sleep(Duration::from_millis(4 - number));
                number
            });
        }
        say!("{:?}", jobs.join_all().await);
    });
    assert_eq!(diaries(program, vec![])[0], ["[0, 1, 2, 3]"]);
}

/// Sends a text to `n2`, after 20 ms.
async fn tell(text: impl FnOnce() -> String) -> Result {
    sleep(20).await;
    UdpSocket::bind("0.0.0.0:0").await?.send_to(text().as_bytes(), "n2:9").await?;
    Ok(())
}

#[test]
fn a_constant_lazy_static_is_no_difference() {
    static TABLE: std::sync::LazyLock<HashSet<u8>> = std::sync::LazyLock::new(|| [1].into());
    let program = program!(|_| {
        tell(|| format!("{} {:?}", TABLE.len(), (0..16).collect::<HashSet<u8>>())).await?;
    });
    calm(program).run(0..1);
}

#[test]
fn a_changing_static_is_reported_with_both_payloads() {
    static COUNT: AtomicU64 = AtomicU64::new(0);
    let program = program!(|host| {
        if host.id() == N1 {
            tell(|| format!("count {}", COUNT.fetch_add(1, Relaxed))).await?;
        }
    });
    let message = message(|| calm(program).run(0..1));
    assert_has(
        &message,
        &["differ at event 5", "n1 on_timer", "once: ", "again: ", "count ", "`static`"],
    );
}

#[test]
fn ids_of_tasks_and_the_select_of_futures_are_reported() {
    let ids = program!(|_| {
        tell(|| tokio::task::id().to_string()).await?;
    });
    assert_has(&message(|| calm(ids).run(0..1)), &["not deterministic", "ids of tasks"]);
    let select = program!(|_| {
        use futures_util::future::ready;
        let mut branches = vec![];
        for _ in 0..64 {
            branches
                .push(futures_util::select! { one = ready(0) => one, other = ready(1) => other });
        }
        tell(|| format!("{branches:?}")).await?;
    });
    assert_has(&message(|| calm(select).run(0..1)), &["not deterministic", "select_biased!"]);
}

#[test]
fn memory_that_nodes_share_is_reported_although_whole_runs_repeat() {
    static SHARED: AtomicU64 = AtomicU64::new(0);
    let program = program!(|host| {
        if host.id() == N1 {
            SHARED.store(1, Relaxed);
            tell(|| format!("shared {}", SHARED.load(Relaxed))).await?;
        } else {
            sleep(10).await;
            SHARED.store(2, Relaxed);
        }
    });
    let message = message(|| calm(program).run(0..1));
    assert_has(
        &message,
        &["replayed alone differs at event 6", "of n1", "shared 2", "shared 1", "nodes share"],
    );
}

#[test]
#[cfg(sealed)]
fn the_names_of_temporary_files_are_seeded() {
    calm(program!(|_| {
        tempfile::NamedTempFile::new_in(".")?;
    }))
    .run(0..1);
}

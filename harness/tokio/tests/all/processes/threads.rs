//! Threads run in an order from the seed.

use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Barrier, Mutex, RwLock, mpsc};
use std::thread;

use orrery_tokio::prelude::*;
use tokio::task::{block_in_place, spawn_blocking};

use super::{Named, calm, millis, outcomes, programs, see};
use crate::support::assert_has;

programs!(
    races,
    loses_updates,
    locks_updates,
    blocks_in_place,
    yields,
    has_thread_locals,
    logs_between_locks,
    is_overtaken
);

async fn races(_: Host<Named>) -> Result {
    let barrier = Barrier::new(3);
    let order = RwLock::new(0);
    let enter = |digit| {
        barrier.wait();
        let mut order = order.write().unwrap();
        thread::yield_now();
        *order = *order * 10 + digit;
    };
    thread::scope(|scope| {
        for digit in 1..=3 {
            scope.spawn(move || enter(digit));
        }
    });
    see(order.into_inner()?);
    Ok(())
}

#[test]
fn all_orders_occur_and_each_seed_repeats() {
    assert_eq!(outcomes("races", 40), ["123", "132", "213", "231", "312", "321"]);
    for seed in 0..5 {
        let run = || super::outcome("races", 1, vec![], seed);
        assert_eq!(run(), run());
    }
}

async fn add_twice(has_lock: bool) -> Result {
    static LOCK: Mutex<()> = Mutex::new(());
    std::fs::write("log", "")?;
    let add = move || {
        let _guard = has_lock.then(|| LOCK.lock());
        std::fs::write("log", std::fs::read_to_string("log")? + "x")
    };
    for job in [spawn_blocking(add), spawn_blocking(add)] {
        job.await??;
    }
    see(std::fs::read("log")?.len());
    Ok(())
}

async fn loses_updates(_: Host<Named>) -> Result {
    add_twice(false).await
}

async fn locks_updates(_: Host<Named>) -> Result {
    add_twice(true).await
}

#[test]
fn blocking_jobs_lose_an_update_only_without_a_lock() {
    assert_eq!(outcomes("loses_updates", 20), ["1", "2"]);
    assert_eq!(outcomes("locks_updates", 20), ["2"]);
}

async fn blocks_in_place(_: Host<Named>) -> Result {
    let (sender, receiver) = mpsc::channel();
    let blocked = tokio::spawn(async move { block_in_place(|| receiver.recv()) });
    tokio::time::sleep(millis(50)).await;
    tokio::spawn(async move { sender.send(7) });
    see(blocked.await?);
    Ok(())
}

#[test]
fn a_task_blocks_in_place_while_others_run() {
    assert_eq!(outcomes("blocks_in_place", 5), ["Ok(7)"]);
}

async fn yields(_: Host<Named>) -> Result {
    static IS_DONE: AtomicBool = AtomicBool::new(false);
    thread::spawn(|| {
        thread::sleep(millis(3));
        IS_DONE.store(true, SeqCst);
    });
    let task = tokio::spawn(async {
        while !IS_DONE.load(SeqCst) {
            tokio::task::yield_now().await;
        }
    });
    while !IS_DONE.load(SeqCst) {
        thread::yield_now();
    }
    let start = std::time::Instant::now();
    while start.elapsed() < millis(3) {}
    while start.elapsed() < millis(6) {
        tokio::task::yield_now().await;
    }
    see(task.await.is_ok());
    Ok(())
}

#[test]
fn time_passes_for_loops_that_yield_or_read_the_clock() {
    assert_eq!(outcomes("yields", 2), ["true"]);
}

async fn has_thread_locals(_: Host<Named>) -> Result {
    struct Slow;
    impl Drop for Slow {
        fn drop(&mut self) {
            thread::sleep(millis(30_000));
            see(1);
        }
    }
    thread_local! {
        static SLOW: Slow = const { Slow };
    }
    let start = std::time::Instant::now();
    thread::spawn(|| SLOW.with(|_| {})).join().unwrap();
    see(start.elapsed().as_secs());
    Ok(())
}

#[test]
fn the_destructors_of_a_thread_are_simulated() {
    assert_eq!(outcomes("has_thread_locals", 3), ["1 30"]);
}

async fn logs_between_locks(_: Host<Named>) -> Result {
    let count = Mutex::new(0);
    let add = || {
        let read = *count.lock().unwrap();
        tracing::info!(read);
        *count.lock().unwrap() = read + 1;
    };
    thread::scope(|scope| {
        scope.spawn(add);
        scope.spawn(add);
    });
    see(count.into_inner()?);
    Ok(())
}

#[test]
fn a_log_line_lets_another_thread_run() {
    assert_eq!(outcomes("logs_between_locks", 30), ["1", "2"]);
}

async fn is_overtaken(_: Host<Named>) -> Result {
    loop {
        let start = std::time::Instant::now();
        tracing::info!("the lease is valid");
        assert!(start.elapsed() < millis(100), "it has expired meanwhile");
        thread::sleep(millis(50));
    }
}

#[test]
fn only_a_test_with_pauses_has_long_preemptions() {
    calm("is_overtaken").run(0..10);
    // No whole node is paused.
    let test = calm("is_overtaken").faults(faults::none().and(Pause).down_at_most(0));
    assert_has(
        &test.find(0..100).unwrap().unwrap().to_string(),
        &["expired meanwhile", "is preempted for"],
    );
}

#[test]
fn a_long_preemption_in_a_start_repeats() {
    use orrery_sim::{Probability, plan::Action, testing::item};
    let always =
        Action::Buggify { site: "long-preemption".into(), share: Probability::ratio(1, 1) };
    calm("logs_between_locks")
        .plan(Just([vec![item(100, always)], super::reboot()].concat()))
        .run(0..1);
}

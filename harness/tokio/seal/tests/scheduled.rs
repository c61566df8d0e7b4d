//! What libraries in C and counted blocks do on a node with its own process.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use std::mem::zeroed;
use std::os::fd::AsRawFd;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::SeqCst};
use std::thread;
use std::time::{Duration, Instant};

use orrery_tokio::orrery::sim::{Setup, World, testing};
use orrery_tokio::prelude::*;

const SECOND: Duration = Duration::from_secs(1);

/// Runs the function that its configuration names on two threads, and shows how many seconds that took.
struct Twice;

impl App for Twice {
    type Config = String;
    type Operation = ();
    type Output = ();
    type View = Option<u64>;

    fn blocking_main(host: Host<Self>) -> Result {
        let function = match host.config().as_str() {
            "mutex" => mutex,
            "readers" => |_| rwlock(false),
            "writer" => rwlock,
            "condition" => condition,
            "semaphore" => semaphore,
            "once" => once,
            "map" => map,
            _ => spin,
        };
        let start = Instant::now();
        let other = thread::spawn(move || function(false));
        function(true);
        other.join().unwrap();
        let seconds = start.elapsed().as_secs();
        host.show_blocking(move || Some(seconds));
        Ok(())
    }
}

static mut MUTEX: libc::pthread_mutex_t = libc::PTHREAD_MUTEX_INITIALIZER;

fn mutex(_: bool) {
    // SAFETY: The mutex is initialised, and its holder unlocks it.
    unsafe {
        libc::pthread_mutex_lock(&raw mut MUTEX);
        libc::sleep(1);
        libc::pthread_mutex_unlock(&raw mut MUTEX);
    }
}

fn rwlock(writes: bool) {
    static mut LOCK: libc::pthread_rwlock_t = libc::PTHREAD_RWLOCK_INITIALIZER;
    let lock = if writes { libc::pthread_rwlock_wrlock } else { libc::pthread_rwlock_rdlock };
    // SAFETY: The lock is initialised, and its holder unlocks it.
    unsafe {
        lock(&raw mut LOCK);
        libc::sleep(1);
        libc::pthread_rwlock_unlock(&raw mut LOCK);
    }
}

fn condition(is_first: bool) {
    static mut CONDITION: libc::pthread_cond_t = libc::PTHREAD_COND_INITIALIZER;
    // SAFETY: Both statics are initialised, each wait holds the mutex, and zeros are a valid time.
    unsafe {
        libc::pthread_mutex_lock(&raw mut MUTEX);
        if is_first {
            assert_eq!(libc::pthread_cond_wait(&raw mut CONDITION, &raw mut MUTEX), 0);
        } else {
            let mut deadline = zeroed();
            libc::clock_gettime(libc::CLOCK_REALTIME, &raw mut deadline);
            deadline.tv_sec += 3;
            let result = libc::pthread_cond_timedwait(
                &raw mut CONDITION,
                &raw mut MUTEX,
                &raw const deadline,
            );
            assert_eq!(result, libc::ETIMEDOUT);
            libc::pthread_cond_signal(&raw mut CONDITION);
        }
        libc::pthread_mutex_unlock(&raw mut MUTEX);
    }
}

fn semaphore(is_first: bool) {
    // SAFETY: It consists of bytes.
    static mut SEMAPHORE: libc::sem_t = unsafe { zeroed() };
    // SAFETY: The first thread initialises it a simulated second before the other one uses it.
    unsafe {
        if is_first {
            libc::sem_init(&raw mut SEMAPHORE, 0, 0);
            libc::sem_wait(&raw mut SEMAPHORE);
            libc::sleep(1);
        } else {
            libc::sleep(1);
            libc::sem_post(&raw mut SEMAPHORE);
        }
    }
}

fn once(_: bool) {
    static mut ONCE: libc::pthread_once_t = libc::PTHREAD_ONCE_INIT;
    static CALLS: AtomicU32 = AtomicU32::new(0);
    extern "C" fn routine() {
        thread::sleep(SECOND);
        CALLS.fetch_add(1, SeqCst);
    }
    // SAFETY: The static is initialised.
    unsafe { libc::pthread_once(&raw mut ONCE, routine) };
    assert_eq!(CALLS.load(SeqCst), 1);
}

fn map(_: bool) {
    let file = std::fs::File::create("not-of-sqlite-shm").unwrap();
    // SAFETY: It replaces no mapping, and nothing uses the result.
    unsafe {
        libc::mmap(std::ptr::null_mut(), 1, libc::PROT_READ, libc::MAP_SHARED, file.as_raw_fd(), 0)
    };
}

fn spin(is_first: bool) {
    static IS_DONE: AtomicBool = AtomicBool::new(false);
    if is_first {
        thread::sleep(SECOND / 1_000);
        IS_DONE.store(true, SeqCst);
    }
    while !IS_DONE.load(SeqCst) {
        std::hint::spin_loop();
    }
}

fn seconds(function: &str) -> [Option<u64>; 3] {
    [1, 2, 3].map(|seed| {
        let mut world =
            World::<Isolated<Twice>>::new(Setup::new(seed, vec![function.to_string()])).unwrap();
        while world.step(testing::at(10_000)).unwrap().is_some() {}
        ***world.node(NodeId(1)).unwrap()
    })
}

#[test]
fn the_locks_of_c_wait_in_simulated_time() {
    for (function, expected) in [
        ("mutex", 2),
        ("readers", 1),
        ("writer", 2),
        ("condition", 3),
        ("semaphore", 2),
        ("once", 1),
    ] {
        assert_eq!(seconds(function), [Some(expected); 3], "{function}");
    }
}

#[test]
#[should_panic = "mapped the file /not-of-sqlite-shm"]
fn a_mapped_file_is_refused() {
    seconds("map");
}

#[test]
#[ignore = "it needs counted blocks, as in `.ci/tokio all`"]
fn counted_blocks_preempt_a_thread_that_spins() {
    assert!(option_env!("COUNT_BLOCKS").is_some(), "without counted blocks it would hang");
    assert_eq!(seconds("spin"), [Some(0); 3]);
}

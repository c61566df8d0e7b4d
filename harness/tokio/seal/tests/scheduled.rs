//! What libraries in C and counted blocks do on a node with its own process.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use std::ffi::CString;
use std::mem::zeroed;
use std::os::fd::AsRawFd;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::SeqCst};
use std::thread;
use std::time::{Duration, Instant};

use orrery_sim::{Setup, World, testing};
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
            "ranges" => ranges,
            "truncate" => |_| change_real_file(false),
            "truncate without signals" => |_| change_real_file(true),
            "temporary file" => temporary_file,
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

/// Each thread locks the same byte for a second.
fn ranges(_: bool) {
    let file = std::fs::File::create("locked").unwrap();
    lock_range(&file, libc::F_OFD_SETLKW, libc::F_WRLCK, 0..1).unwrap();
    thread::sleep(SECOND);
    check_range_locks("parts".as_ref());
}

/// Returns the type, the start and the length that the call leaves.
fn lock_range(
    file: &std::fs::File,
    command: i32,
    kind: i32,
    range: std::ops::Range<i64>,
) -> Option<(i32, i64, i64)> {
    let mut lock = libc::flock {
        l_type: kind.try_into().unwrap(),
        l_whence: 0,
        l_start: range.start,
        l_len: range.end - range.start,
        l_pid: 0,
    };
    // SAFETY: The commands take a pointer to a `flock`.
    let result = unsafe { libc::fcntl(file.as_raw_fd(), command, &raw mut lock) };
    if result == 0 { Some((lock.l_type.into(), lock.l_start, lock.l_len)) } else { None }
}

fn check_range_locks(path: &Path) {
    use libc::{F_OFD_GETLK, F_OFD_SETLK, F_RDLCK, F_SETLK, F_UNLCK, F_WRLCK};
    std::fs::write(path, "").unwrap();
    let [one, other] =
        [(); 2].map(|()| std::fs::File::options().read(true).write(true).open(path).unwrap());
    lock_range(&one, F_OFD_SETLK, F_WRLCK, 0..9).unwrap();
    lock_range(&one, F_OFD_SETLK, F_UNLCK, 3..5).unwrap();
    lock_range(&one, F_OFD_SETLK, F_RDLCK, 0..3).unwrap();
    assert!(lock_range(&other, F_OFD_SETLK, F_RDLCK, 0..5).is_some());
    assert_eq!(lock_range(&other, F_OFD_GETLK, F_RDLCK, 0..6), Some((F_WRLCK, 5, 4)));
    assert!(lock_range(&one, F_SETLK, F_WRLCK, 8..9).is_none());
    drop(one);
    assert!(lock_range(&other, F_OFD_SETLK, F_WRLCK, 0..9).is_some());
}

/// A real folder that only these tests use.
const FOLDER: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/guarded");

#[inline(never)]
fn change_real_file(blocks_signals: bool) {
    let path = CString::new(format!("{FOLDER}/kept")).unwrap();
    // SAFETY: Zeros are a valid set, and the path ends with a zero.
    unsafe {
        if blocks_signals {
            let mut all = zeroed();
            libc::sigfillset(&raw mut all);
            libc::pthread_sigmask(libc::SIG_BLOCK, &raw const all, std::ptr::null_mut());
        }
        libc::syscall(libc::SYS_truncate, path.as_ptr(), 0);
    }
}

/// The C library opens it by itself.
fn temporary_file(_: bool) {
    let mut path = format!("{FOLDER}/XXXXXX\0").into_bytes();
    // SAFETY: The path can be written, and ends with a zero.
    unsafe { libc::mkstemps(path.as_mut_ptr().cast(), 0) };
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
#[ignore = "it needs counted blocks, as in `harness/tokio/check all`"]
fn counted_blocks_preempt_a_thread_that_spins() {
    assert!(option_env!("COUNT_BLOCKS").is_some(), "without counted blocks it would hang");
    assert_eq!(seconds("spin"), [Some(0); 3]);
}

#[test]
fn locks_of_ranges_conflict_as_on_linux() {
    check_range_locks(&Path::new(env!("CARGO_TARGET_TMPDIR")).join("ranges"));
    assert_eq!(seconds("ranges"), [Some(2); 3]);
}

#[test]
fn the_filter_names_a_call_that_would_change_a_real_file() {
    let kept = Path::new(FOLDER).join("kept");
    std::fs::create_dir_all(FOLDER).unwrap();
    std::fs::write(&kept, "x").unwrap();
    for (function, words) in [
        ("truncate", "`truncate`, in `scheduled::change_real_file`"),
        ("truncate without signals", "`truncate`"),
        ("temporary file", "`openat`"),
    ] {
        let message = std::panic::catch_unwind(|| seconds(function))
            .unwrap_err()
            .downcast::<String>()
            .unwrap();
        assert!(message.contains(words), "{message}");
    }
    assert_eq!(std::fs::read(&kept).unwrap(), b"x");
    std::fs::remove_file(kept).unwrap();
    std::fs::remove_dir(FOLDER).expect("it has no other file");
}

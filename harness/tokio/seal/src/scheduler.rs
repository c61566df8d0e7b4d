//! What answers the calls that start threads or make them wait, in the process of a node.

use std::io::Result;
use std::time::Duration;

/// How many processors a node sees. Pools start a thread for each, and two are enough for races.
pub const PROCESSORS: u8 = 2;

/// Lets a thread go on, or waits until it may.
pub trait Gate: Send + Sync {
    /// Lets the thread pass once.
    fn open(&self);
    /// Blocks until the gate is open, and closes it again.
    fn pass(&self);
    /// Lets the thread that waits here make a call, and returns after it. That thread then waits again.
    fn visit(&self, call: fn());
}

/// A thread's `pthread_t`. It can be reused after the thread has ended.
pub type Thread = u64;

/// A timeout. `None` never ends.
pub type Timeout = Option<Duration>;

/// Runs one thread of the process at a time. While a method runs, the thread's calls go to the C library.
pub trait Scheduler: Sync {
    /// Adds a new thread, which waits at its gate.
    fn add_thread(&self, thread: Thread, gate: std::sync::Arc<dyn Gate>);
    /// Called by a new thread when it first runs. It installs that thread's system.
    fn begin_thread(&self);
    /// Called by a thread after its last destructor.
    fn end_thread(&self);
    /// Waits until a thread has ended.
    fn join(&self, thread: Thread);
    /// Waits until another thread wakes this address. Returns false after the timeout.
    fn wait(&self, address: usize, timeout: Timeout) -> bool;
    /// Wakes threads that wait at this address, and returns their number. This thread goes on.
    fn wake(&self, address: usize, most: usize) -> usize;
    /// Waits for the timeout. With zero, it only lets other threads run.
    fn sleep(&self, timeout: Timeout);
    /// May let other threads run first.
    fn preempt(&self);
    /// Preempts a thread that waits for the clock in a loop.
    fn let_time_pass(&self);
    /// Like [`preempt`](Self::preempt), after counted blocks. Returns how many more the thread may run.
    fn end_slice(&self) -> u32;

    /// `epoll_create`.
    fn new_epoll(&self) -> Result<i32>;
    /// `epoll_ctl`, with the token and the flags of its event.
    fn control_epoll(&self, epoll: i32, command: i32, fd: i32, event: (u64, u32)) -> Result<()>;
    /// `epoll_wait`.
    fn wait_for_events(&self, epoll: i32, most: usize, timeout: Timeout)
    -> Result<Vec<(u64, u32)>>;
    /// `poll`. It gets the descriptors with their `events`, and returns their `revents`.
    fn poll(&self, wanted: &[(i32, u32)], timeout: Timeout) -> Vec<u32>;
    /// `eventfd`.
    fn new_counter(&self, count: u64, flags: i32) -> Result<i32>;
    /// `timerfd_create`.
    fn new_timer(&self, flags: i32) -> Result<i32>;
    /// `timerfd_settime`. Returns the remaining time and the interval from before.
    fn set_timer(&self, fd: i32, first: Timeout, interval: Duration) -> Result<[Duration; 2]>;
    /// `pipe2`.
    fn new_pipe(&self, flags: i32) -> Result<[i32; 2]>;

    /// `getpid`.
    fn process_id(&self) -> i32;
    /// `gettid`.
    fn thread_id(&self) -> i32;
    /// A write to the standard output or error.
    fn print(&self, bytes: &[u8]);
    /// `exit`.
    fn exit(&self, status: i32) -> !;
    /// `abort`.
    fn abort(&self) -> !;
    /// The thread begins to unwind, surely by `resume_unwind` if it `is_resumed`. Returns whether this is a panic.
    fn begin_unwinding(&self, is_resumed: bool) -> bool;
    /// Reports that panic.
    fn panic(&self, payload: &(dyn std::any::Any + Send)) -> !;
}

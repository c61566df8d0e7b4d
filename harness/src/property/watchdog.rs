//! Names a handler or a property that never returns.
//!
//! No thread can be stopped from outside. So a test does its work on another thread, and its own thread watches. Each
//! thread that makes runs notes which call it is in. No run can read these notes.

use std::cell::{Cell, RefCell};
use std::fmt;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::thread::ThreadId;

use orrery_run::protocol::WatchCall;
use orrery_sim::world::{CallWatcher, Handling};
use orrery_sim::{Duration, NodeId, SimTime};

use super::progress::tell;

/// How long a call may take by default. A usual one takes microseconds.
pub(super) const LIMIT: Duration = Duration::from_secs(10);
/// A call that has taken this long is named at once, in case it fills the memory or somebody ends the test.
const NOTICE: Duration = Duration::from_secs(2);
/// The time between two looks. Looks are counted, and no clock is read. So a time in which the whole process stands
/// still, at a breakpoint or on a machine that sleeps or swaps, counts as one look.
const LOOK: Duration = Duration::from_millis(100);

std::thread_local! {
    /// The notes of this thread, and who watches them. A property gets no world that could carry them.
    static NOTES: RefCell<Option<(Arc<Watchdog>, Arc<Notes>)>> = const { RefCell::new(None) };
    /// The seed whose failure this thread is shrinking.
    static SHRINKING: Cell<Option<u64>> = const { Cell::new(None) };
}

/// Watches the threads of one test.
#[derive(Debug, Default)]
pub(super) struct Watchdog {
    threads: Mutex<Vec<Watched>>,
    /// Whether the test has ended. Its other threads then stop, too.
    has_given_up: AtomicBool,
    /// Whether the present time of a thread does not count.
    is_excused: Option<fn(ThreadId) -> bool>,
}

#[derive(Debug)]
struct Watched {
    id: ThreadId,
    notes: Weak<Notes>,
    /// The turn at the last look, and for how long it has lasted.
    turn: u64,
    lasted: Duration,
}

/// What one thread is doing. It has a cache line of its own, because each call writes to it.
#[derive(Debug)]
#[repr(align(128))]
struct Notes {
    /// Counts the beginnings and ends of calls, so it is odd during a call.
    turn: AtomicU64,
    call: Mutex<Call>,
}

/// A call of the code under test.
#[derive(Clone, Copy, Debug)]
pub(super) struct Call {
    pub seed: u64,
    /// Whether its run is a smaller form of the seed's run.
    is_shrunk: bool,
    node: NodeId,
    /// The handler, or the last one before the property.
    handler: &'static str,
    /// The event and its time. An exploration has neither.
    moment: Option<(u64, SimTime)>,
    claim: Option<&'static str>,
    /// The thread that makes it. Only the watching thread fills this in.
    pub thread: Option<ThreadId>,
}

impl Call {
    /// One line that says for how long it has not returned.
    pub(super) fn told(&self, lasted: Duration) -> String {
        let Self { node, handler, .. } = self;
        let (what, when) = match self.claim {
            Some(claim) => (format!("the property `{claim}`"), "after"),
            None => (format!("`{handler}` of {node}"), "in"),
        };
        let Some((event, time)) = self.moment else {
            return format!(
                "{what} has not returned for {lasted}, {when} a step of the exploration"
            );
        };
        let run = if self.is_shrunk { ", in a smaller run that shrinking tried" } else { "" };
        let seed = self.seed;
        format!(
            "seed {seed}: {what} has not returned for {lasted}, {when} event {event} at {time}{run}"
        )
    }
}

/// Notes the calls of one run.
struct RunWatcher {
    watchdog: Arc<Watchdog>,
    seed: u64,
    is_shrunk: bool,
}

impl fmt::Debug for RunWatcher {
    // The notes change all the time, and are no part of a world.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RunWatcher")
    }
}

impl CallWatcher for RunWatcher {
    fn watch(&self, handling: Handling, work: &mut dyn FnMut()) {
        let Self { seed, is_shrunk, .. } = *self;
        let Handling { node, handler, event, time, .. } = handling;
        let moment = Some((event, time));
        self.watchdog.watch(
            Call { seed, is_shrunk, node, handler, moment, claim: None, thread: None },
            work,
        );
    }
}

/// Evaluates the property with this name.
pub(super) fn claim<T>(name: &'static str, evaluate: impl FnOnce() -> T) -> T {
    NOTES.with_borrow(|slot| {
        let _turn = slot.as_ref().map(|(_, notes)| {
            locked(&notes.call).claim = Some(name);
            Turn::begin(notes)
        });
        evaluate()
    })
}

/// Runs `shrink`, whose runs are smaller forms of the run of `seed`.
pub(super) fn shrinking<T>(seed: u64, shrink: impl FnOnce() -> T) -> T {
    SHRINKING.set(Some(seed));
    let result = shrink();
    SHRINKING.set(None);
    result
}

/// A call in progress. It also ends if the call panics.
struct Turn<'a>(&'a Notes);

impl<'a> Turn<'a> {
    fn begin(notes: &'a Notes) -> Self {
        notes.next_turn();
        Self(notes)
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        self.0.next_turn();
    }
}

impl Notes {
    fn next_turn(&self) {
        // Only one thread writes, so this needs no atomic addition.
        self.turn.store(self.turn.load(Relaxed) + 1, Relaxed);
    }
}

impl Watchdog {
    pub(super) fn new(is_excused: Option<fn(ThreadId) -> bool>) -> Self {
        Self { is_excused, ..Self::default() }
    }

    /// What notes the calls in a run of `seed`.
    pub(super) fn watcher(self: &Arc<Self>, seed: u64) -> Arc<dyn CallWatcher> {
        let shrunk = SHRINKING.get();
        let (seed, is_shrunk) = (shrunk.unwrap_or(seed), shrunk.is_some());
        Arc::new(RunWatcher { watchdog: Arc::clone(self), seed, is_shrunk })
    }

    /// What notes the calls in an exploration.
    pub(super) fn for_exploration(self: &Arc<Self>) -> WatchCall {
        let watchdog = Arc::clone(self);
        Arc::new(move |node, handler, work| {
            let call = Call {
                seed: 0,
                is_shrunk: false,
                node,
                handler,
                moment: None,
                claim: None,
                thread: None,
            };
            watchdog.watch(call, work);
        })
    }

    /// Notes that this thread is in `call` while it does `work`.
    fn watch(self: &Arc<Self>, call: Call, work: &mut dyn FnMut()) {
        while self.has_given_up.load(Relaxed) {
            std::thread::park();
        }
        NOTES.with_borrow_mut(|slot| {
            slot.take_if(|(watchdog, _)| !Arc::ptr_eq(watchdog, self));
            let (_, notes) = slot.get_or_insert_with(|| (Arc::clone(self), self.new_notes(call)));
            *locked(&notes.call) = call;
            let _turn = Turn::begin(notes);
            work();
        });
    }

    fn new_notes(&self, call: Call) -> Arc<Notes> {
        let notes = Arc::new(Notes { turn: AtomicU64::new(0), call: Mutex::new(call) });
        let id = std::thread::current().id();
        let watched =
            Watched { id, notes: Arc::downgrade(&notes), turn: 0, lasted: Duration::ZERO };
        locked(&self.threads).push(watched);
        notes
    }

    /// The threads that make runs.
    pub(super) fn threads(&self) -> Vec<ThreadId> {
        locked(&self.threads).iter().map(|thread| thread.id).collect()
    }

    /// Does `work` on another thread, for the test with this name. If a call takes longer than `limit`, returns that
    /// call and leaves its thread behind. A limit of zero is none.
    pub(super) fn guard<T: Send + 'static>(
        &self,
        name: &str,
        limit: Duration,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Call> {
        let (running, ended) = channel::<()>();
        let worker = std::thread::Builder::new().name(name.into()).spawn(move || {
            let _running = running;
            work()
        });
        let worker = worker.expect("a test can start a thread");
        let look = std::time::Duration::from_nanos(LOOK.as_nanos());
        let mut has_told = false;
        while ended.recv_timeout(look) == Err(RecvTimeoutError::Timeout) {
            let Some((call, lasted)) = self.longest_call() else { continue };
            let is_over = limit != Duration::ZERO && limit <= lasted && !is_debugged();
            if !has_told && (is_over || NOTICE <= lasted) {
                has_told = true;
                tell(&format!("{name}: {}", call.told(lasted)));
            }
            if is_over {
                self.has_given_up.store(true, Relaxed);
                return Err(call);
            }
        }
        Ok(worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    }

    /// Looks at all threads. Returns the call in progress that has lasted longest, and of those the one with the lowest
    /// seed.
    fn longest_call(&self) -> Option<(Call, Duration)> {
        let mut calls = vec![];
        locked(&self.threads).retain_mut(|thread| {
            let Some(notes) = thread.notes.upgrade() else { return false };
            if self.is_excused.is_some_and(|is_excused| is_excused(thread.id)) {
                return true;
            }
            let turn = notes.turn.load(Relaxed);
            thread.lasted = if turn == thread.turn { thread.lasted + LOOK } else { Duration::ZERO };
            thread.turn = turn;
            if turn % 2 == 1 {
                calls.push((
                    Call { thread: Some(thread.id), ..*locked(&notes.call) },
                    thread.lasted,
                ));
            }
            true
        });
        calls.into_iter().max_by_key(|(call, lasted)| (*lasted, std::cmp::Reverse(call.seed)))
    }
}

/// Whether a debugger is attached, with which somebody may be stepping through a handler. Only Linux tells.
fn is_debugged() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let tracer = status.lines().find_map(|line| line.strip_prefix("TracerPid:"));
    tracer.is_some_and(|process| process.trim() != "0")
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

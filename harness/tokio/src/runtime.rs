//! A tokio runtime on a thread of its own, which works only during a turn. Only this file uses tokio's unstable interface.
//!
//! The thread is the one of the runtime's own blocking pool, and the loop that drives the runtime is a blocking job. That has
//! two effects. Tokio does not advance a paused clock while such a job runs, so only the engine moves it. And the program's
//! blocking jobs queue behind the loop, which lets them run, in order and on the same thread, when no task is ready.

use std::cell::{Cell, RefCell};
use std::panic::{AssertUnwindSafe, Location, catch_unwind};
use std::pin::{Pin, pin};
use std::sync::mpsc::{self, Receiver, Sender};
use std::sync::{Mutex, PoisonError};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use orrery::sim::NodeId;
use orrery_seal::Clocks;
use tokio::runtime::event_loop::EventLoop;
use tokio::runtime::{Builder, RngSeed, UnhandledPanic};
use tokio::task::LocalSet;

use crate::kernel::{self, Effect, Input, Kernel, View};
use crate::remote::{self, Remote};
use crate::{failure, print};

/// How many tasks are polled between two looks at the timers, as in tokio's own loop.
const BATCH: usize = 61;
/// That of a main thread on Linux. Unoptimised futures are large.
const STACK: usize = 8 << 20;
/// How long a crash waits for the program's destructors. A thread that needs longer is left behind.
const DESTRUCTORS: Duration = Duration::from_secs(5);

thread_local! {
    static WORKER: RefCell<Option<Worker>> = const { RefCell::new(None) };
    /// The program's `main` with its local tasks. It need not be `Send`, so the task that polls it cannot own it.
    static MAIN: RefCell<Option<Pin<Box<dyn Future<Output = ()>>>>> = const { RefCell::new(None) };
    /// Where the task was spawned that was polled last.
    static POLLED: Cell<Option<&'static Location<'static>>> = const { Cell::new(None) };
}

/// What a node did in one event.
pub(crate) struct Turn {
    pub(crate) effects: Vec<Effect>,
    /// The time until its next timer.
    pub(crate) sleep: Option<Duration>,
    pub(crate) view: Option<View>,
    pub(crate) printed: String,
}

/// An event, or `None` to continue its turn after blocking jobs.
type Request = Option<(Clocks, Input)>;
/// The end of a turn, or `None` if blocking jobs must run first. The error says why the run fails.
type Reply = Option<Result<Turn, String>>;

/// The engine's side. Dropping it is a crash: what destructors send or write is discarded.
// The mutex only makes it `Sync`.
pub(crate) struct Runtime(Mutex<Caller>);

struct Caller {
    remote: Option<Remote<Request, Reply>>,
    /// Brings a new remote each time that the loop has its thread again, and closes when the node has ended.
    remotes: Receiver<Remote<Request, Reply>>,
}

impl Runtime {
    /// Starts the thread. `main` begins in the first turn. A turn may poll tasks `polls` times.
    pub(crate) fn start(
        id: NodeId,
        (seed, clocks): (u64, Clocks),
        polls: usize,
        kernel: impl FnOnce() -> Kernel + Send + 'static,
        main: impl AsyncFnOnce() -> crate::Result + Send + 'static,
    ) -> Self {
        print::prepare();
        // Tokio's clock begins at the present `Instant`, which must be the node's.
        orrery_seal::enter(seed, clocks);
        let event_loop = build(id, seed);
        orrery_seal::leave();
        let (caller, remotes) = mpsc::channel();
        event_loop.handle().clone().spawn_blocking(move || {
            orrery_seal::enter(seed, clocks);
            failure::watch();
            print::capture();
            kernel::replace(Some(kernel()));
            spawn_main(main);
            let now = clocks.monotonic;
            WORKER.set(Some(Worker { event_loop, now, polls, polled: 0, has_jobs: false }));
            serve(caller);
        });
        Self(Mutex::new(Caller { remote: None, remotes }))
    }

    /// Sets the clocks, delivers the input, and runs tasks until all wait. The error says why the run fails.
    pub(crate) fn turn(&mut self, clocks: Clocks, input: Input) -> Result<Turn, String> {
        let Caller { remote, remotes } = self.0.get_mut().unwrap_or_else(PoisonError::into_inner);
        let mut request = Some((clocks, input));
        loop {
            let next = || remotes.recv().expect("a node's thread lives until it crashes");
            match remote.get_or_insert_with(next).call(request.take()) {
                Some(turn) => return turn,
                None => *remote = None,
            }
        }
    }
}

impl Drop for Caller {
    fn drop(&mut self) {
        self.remote = None;
        let _ = self.remotes.recv_timeout(DESTRUCTORS);
    }
}

fn build(id: NodeId, seed: u64) -> EventLoop {
    Builder::new_current_thread()
        .enable_time()
        .start_paused(true)
        .rng_seed(RngSeed::from_bytes(&seed.to_le_bytes()))
        .max_blocking_threads(1)
        .thread_name(id.to_string())
        .thread_stack_size(STACK)
        .unhandled_panic(UnhandledPanic::ShutdownRuntime)
        .on_before_task_poll(|task| POLLED.set(Some(task.spawned_at())))
        .build_event_loop()
        .expect("a runtime without I/O needs nothing from the system")
}

fn spawn_main(main: impl AsyncFnOnce() -> crate::Result + 'static) {
    MAIN.set(Some(Box::pin(async {
        let tasks = LocalSet::new();
        if let Err(error) = tasks.run_until(main()).await {
            failure::report(format!("`main` returned an error: {error}"));
        }
        tasks.await;
    })));
    tokio::spawn(std::future::poll_fn(|cx| {
        MAIN.with_borrow_mut(|main| {
            main.as_mut().map_or(Poll::Ready(()), |it| it.as_mut().poll(cx))
        })
    }));
}

/// The blocking job that makes the turns. It ends when the node crashes, or queues itself again behind the program's jobs.
fn serve(caller: Sender<Remote<Request, Reply>>) {
    remote::serve(|request| WORKER.with_borrow_mut(|it| it.as_mut()?.work(request)), &caller);
    match WORKER.with_borrow_mut(|worker| worker.take_if(|worker| !worker.has_jobs)) {
        Some(worker) => worker.shut_down(),
        None => drop(tokio::task::spawn_blocking(|| serve(caller))),
    }
}

/// The node's side.
struct Worker {
    event_loop: EventLoop,
    /// The monotonic clock in this turn.
    now: Duration,
    /// How many polls a turn may have, and how many this one had.
    polls: usize,
    polled: usize,
    /// Whether the turn waits for blocking jobs.
    has_jobs: bool,
}

impl Worker {
    fn work(&mut self, request: Request) -> Reply {
        if let Some((clocks, input)) = request {
            self.begin_turn(clocks, input);
        }
        while !failure::has_happened() && self.event_loop.next_sleep() == Some(Duration::ZERO) {
            self.tick(|| {});
        }
        let jobs = self.event_loop.handle().metrics().blocking_queue_depth();
        self.has_jobs = 0 < jobs && !failure::has_happened();
        (!self.has_jobs).then(|| self.end_turn())
    }

    fn begin_turn(&mut self, clocks: Clocks, input: Input) {
        orrery_seal::set_clocks(clocks);
        let passed = clocks.monotonic.saturating_sub(self.now);
        (self.now, self.polled) = (self.now + passed, 0);
        self.tick(|| {
            // The first poll moves the clock. The second one would only yield.
            let _ =
                pin!(tokio::time::advance(passed)).poll(&mut Context::from_waker(Waker::noop()));
            kernel::with(|kernel| kernel.deliver(input));
        });
    }

    /// Calls `first`, and polls a batch of tasks.
    fn tick(&mut self, first: impl FnOnce()) {
        match catch_unwind(AssertUnwindSafe(|| self.event_loop.tick_with(BATCH, first))) {
            Ok((polled, ())) => self.polled += polled,
            Err(_) => failure::report(String::from("a task panicked")),
        }
        if self.polls < self.polled {
            let place = POLLED.get().filter(|place| place.file() != file!());
            failure::never_waits(place, self.polls);
        }
    }

    fn end_turn(&self) -> Result<Turn, String> {
        let show = kernel::with(|kernel| kernel.view.clone());
        let view = show.and_then(|show| catch_unwind(AssertUnwindSafe(&*show)).ok());
        failure::check().map(|()| Turn {
            effects: kernel::with(|kernel| std::mem::take(&mut kernel.outbox)),
            sleep: self.event_loop.next_sleep(),
            view,
            printed: print::take(),
        })
    }

    fn shut_down(self) {
        // A real crash runs no destructors, so their panics are no failures.
        let _ = catch_unwind(AssertUnwindSafe(|| {
            drop(MAIN.take());
            drop(kernel::with(|kernel| kernel.view.take()));
            self.event_loop.shutdown_background();
            drop(kernel::replace(None));
        }));
        orrery_seal::leave();
    }
}

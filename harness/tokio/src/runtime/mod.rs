//! A tokio runtime on a thread of its own, which works only during a turn. Only this module uses tokio's unstable interface.
//!
//! The thread is the one of the runtime's own blocking pool, and the loop that drives the runtime is a blocking job. That has
//! two effects. Tokio does not advance a paused clock while such a job runs, so only the engine moves it. And the program's
//! blocking jobs queue behind the loop, which lets them run, in order and on the same thread, after a drawn time.
//!
//! Each start of a node has its own thread. Hash keys, `rand::rng()` and hyper's cached date belong to a thread, so on
//! a shared one a node could not be replayed alone. The switch to that thread and back takes several times as long as a
//! small event.
//!
//! The runtime is tokio's own, because an executor of ours would need a replaced tokio, and traits for I/O would need rewritten
//! programs. Its next deadline becomes the one timer of the node.

#[cfg(not(event_loop))]
mod block_on;
#[cfg(event_loop)]
mod event_loop;
mod remote;

use std::cell::{Cell, RefCell};
use std::panic::{AssertUnwindSafe, Location, catch_unwind};
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use orrery_kernel::{Boot, Clocks, Input, draw_delay, earlier};
use orrery_sim::NodeId;
use tokio::runtime::Builder;
use tokio::task::LocalSet;

use crate::kernel;
use crate::runner::{Placement, Reply, Runner, Turn, View};
use crate::{App, Host, failure, print};
#[cfg(not(event_loop))]
use block_on::Driver;
#[cfg(event_loop)]
use event_loop::Driver;
use remote::{Caller, Server};

#[cfg(not(event_loop))]
pub(crate) use block_on::park;

/// How many tasks are polled between two looks at the timers, as in tokio's own loop.
const BATCH: usize = 61;
/// That of a main thread on Linux. Unoptimised futures are large.
const STACK: usize = 8 << 20;

thread_local! {
    /// A crash waits for this to be dropped, when the thread ends.
    static ENDING: Cell<Option<Server<Request, Reply>>> = const { Cell::new(None) };
    /// The program's `main` with its local tasks. It need not be `Send`, so the task that polls it cannot own it.
    static MAIN: RefCell<Option<Pin<Box<dyn Future<Output = ()>>>>> = const { RefCell::new(None) };
    /// The closure of [`Host::show`].
    static VIEW: RefCell<Option<Rc<dyn Fn() -> View>>> = const { RefCell::new(None) };
    /// Where the task was spawned that was polled last.
    static POLLED: Cell<Option<&'static Location<'static>>> = const { Cell::new(None) };
    /// How many polls this turn has had.
    static POLLS: Cell<usize> = const { Cell::new(0) };
}

/// Places each start of a node on a thread of the test's process.
#[non_exhaustive]
pub struct OwnThread;

impl<A: App> Placement<A> for OwnThread {
    const IS_LIKE_LINUX: bool = A::LIKE_LINUX;
    const HAS_THREADS: bool = false;

    fn start(mut boot: Boot, config: &A::Config) -> Result<Box<dyn Runner>, String> {
        const {
            assert!(
                cfg!(tokio_unstable),
                "orrery-tokio needs `--cfg tokio_unstable` for `sweep`. Call `sweep_processes`, which needs no flag, or put \
                `rustflags = [\"--cfg\", \"tokio_unstable\"]` below `[build]` in `.cargo/config.toml`"
            );
        }
        let host: Host<A> = Host::new(&boot, config.clone());
        let image = boot.recovered.image.take();
        let main = async move || {
            if let Some(image) = image {
                kernel::with(|kernel| kernel.disk.replace(image, &mut kernel.outbox));
                if host.journal().sync().await.is_err() {
                    host.stop();
                    return Ok(());
                }
            }
            A::main(host).await
        };
        Ok(Box::new(Runtime::start::<A>(boot, main)))
    }
}

/// Calls `view` after each turn.
pub(crate) fn show(view: impl Fn() -> View + 'static) {
    drop(VIEW.replace(Some(Rc::new(view))));
}

type Request = (Clocks, Vec<Input>);

/// The engine's side. Dropping it is a crash: what destructors send or write is discarded.
struct Runtime {
    caller: Option<Caller<Request, Reply>>,
    reset: Option<fn()>,
}

impl Runtime {
    /// Starts the thread. `main` begins in the first turn.
    fn start<A: App>(
        boot: Boot,
        main: impl AsyncFnOnce() -> crate::Result + Send + 'static,
    ) -> Self {
        let Boot { id, seed, clocks, .. } = boot;
        print::prepare();
        // Tokio's clock begins at the present `Instant`, which must be the node's.
        orrery_seal::enter(seed, kernel::for_seal(clocks));
        let driver = orrery_seal::system::build_runtime(|| build(id, seed));
        orrery_seal::leave();
        let (caller, server) = remote::pair();
        driver.handle().clone().spawn_blocking(move || {
            orrery_seal::enter(seed, kernel::for_seal(clocks));
            // It would seed itself from the id of the thread. tempfile names files with it.
            fastrand::seed(seed);
            failure::watch();
            print::capture();
            kernel::install::<A>(boot);
            #[cfg(sealed)]
            crate::posix::install();
            if !failure::has_happened() {
                spawn_main(main);
            }
            let (now, polls) = (clocks.monotonic, A::POLLS);
            Box::new(Worker { driver, server, now, polls, jobs_due: None }).serve(false);
        });
        Self { caller: Some(caller), reset: A::RESET }
    }

    /// Calls [`App::RESET`]. Other nodes that have one wait until the guard is dropped.
    fn reset_globals(&self) -> Option<MutexGuard<'static, ()>> {
        static GLOBALS: Mutex<()> = Mutex::new(());
        let reset = self.reset?;
        let guard = GLOBALS.lock().unwrap_or_else(PoisonError::into_inner);
        reset();
        Some(guard)
    }
}

impl Runner for Runtime {
    fn turn(&mut self, clocks: Clocks, inputs: Vec<Input>) -> Reply {
        let _alone = self.reset_globals();
        self.caller.as_ref().expect("it is not dropped").call((clocks, inputs))
    }
}

impl Drop for Runtime {
    fn drop(&mut self) {
        let _alone = self.reset_globals();
        self.caller = None;
    }
}

#[cfg_attr(
    not(tokio_unstable),
    expect(unused_variables, reason = "no node starts without the flag")
)]
fn build(id: NodeId, seed: u64) -> Driver {
    let mut builder = Builder::new_current_thread();
    if cfg!(sealed) {
        builder.enable_io().max_io_events_per_tick(BATCH);
    }
    builder
        .enable_time()
        .start_paused(true)
        .max_blocking_threads(1)
        .thread_name(id.to_string())
        .thread_stack_size(STACK);
    #[cfg(tokio_unstable)]
    builder
        .rng_seed(tokio::runtime::RngSeed::from_bytes(&seed.to_le_bytes()))
        .unhandled_panic(tokio::runtime::UnhandledPanic::ShutdownRuntime)
        .on_before_task_poll(|task| {
            POLLED.set(Some(task.spawned_at()));
            POLLS.set(POLLS.get() + 1);
        });
    Driver::new(&mut builder).expect("a simulated runtime needs nothing from the system")
}

#[cfg(tokio_unstable)]
fn has_jobs(driver: &Driver) -> bool {
    driver.handle().metrics().blocking_queue_depth() > 0
}

#[cfg(not(tokio_unstable))]
fn has_jobs(_: &Driver) -> bool {
    unreachable!("no node starts on a thread without the flag")
}

fn spawn_main(main: impl AsyncFnOnce() -> crate::Result + 'static) {
    MAIN.set(Some(Box::pin(async {
        let tasks = LocalSet::new();
        failure::check_main(tasks.run_until(main()).await);
        tasks.await;
    })));
    tokio::spawn(std::future::poll_fn(|cx| {
        MAIN.with_borrow_mut(|main| {
            main.as_mut().map_or(Poll::Ready(()), |it| it.as_mut().poll(cx))
        })
    }));
}

/// The node's side.
struct Worker {
    driver: Driver,
    server: Server<Request, Reply>,
    /// The monotonic clock in this turn.
    now: Duration,
    /// How many polls a turn may have.
    polls: usize,
    /// When the program's blocking jobs run, if any wait.
    jobs_due: Option<Duration>,
}

impl Worker {
    /// The blocking job that makes the turns. It ends when the node crashes, or queues itself again behind the program's jobs.
    fn serve(mut self: Box<Self>, mut is_in_turn: bool) {
        loop {
            if !std::mem::take(&mut is_in_turn) {
                let Some((clocks, inputs)) = self.server.next() else { return self.shut_down() };
                self.begin_turn(clocks, inputs);
            }
            while self.has_work() && may_go_on() {
                self.tick(Driver::tick);
            }
            if self.are_jobs_due() {
                #[cfg(not(event_loop))]
                self.driver.forget_sleep();
                return drop(tokio::task::spawn_blocking(|| self.serve(true)));
            }
            self.server.answer(self.end_turn());
        }
    }

    fn has_work(&self) -> bool {
        #[cfg(sealed)]
        if crate::posix::has_events() {
            return true;
        }
        self.driver.next_sleep() == Some(Duration::ZERO)
    }

    fn are_jobs_due(&mut self) -> bool {
        if !has_jobs(&self.driver) || !may_go_on() {
            return false;
        }
        self.jobs_due.get_or_insert_with(|| self.now + draw_delay());
        self.jobs_due.take_if(|due| *due <= self.now).is_some()
    }

    fn begin_turn(&mut self, clocks: Clocks, inputs: Vec<Input>) {
        orrery_seal::set_clocks(kernel::for_seal(clocks));
        let passed = clocks.monotonic.saturating_sub(self.now);
        self.now += passed;
        POLLS.set(0);
        let now = self.now;
        let deliver = move || {
            // The first poll moves the clock. The second one would only yield.
            let _ =
                pin!(tokio::time::advance(passed)).poll(&mut Context::from_waker(Waker::noop()));
            kernel::with(|kernel| kernel.wall = clocks.wall);
            for input in inputs {
                kernel::with(|kernel| kernel.deliver(now, input));
            }
        };
        self.tick(|driver| driver.tick_with(deliver));
    }

    /// Polls a batch of tasks with `tick`, and reports a task that panics or never waits.
    fn tick(&mut self, tick: impl FnOnce(&mut Driver)) {
        if catch_unwind(AssertUnwindSafe(|| tick(&mut self.driver))).is_err() {
            failure::report(String::from("a task panicked"));
        }
        if POLLS.get() > self.polls {
            let place = POLLED.get().filter(|place| place.file() != file!());
            failure::never_waits(place, self.polls);
        }
    }

    fn end_turn(&self) -> Reply {
        let show = VIEW.with_borrow(Clone::clone);
        let view = show.and_then(|show| catch_unwind(AssertUnwindSafe(&*show)).ok());
        let sleep = |deadline: Option<Duration>| {
            earlier(deadline.map(|due| due.saturating_sub(self.now)), self.driver.next_sleep())
        };
        failure::check().map(|()| Turn {
            effects: kernel::with(orrery_kernel::Kernel::take_effects),
            sleep: sleep(earlier(kernel::with(|kernel| kernel.deadline()), self.jobs_due)),
            program_sleep: sleep(kernel::with(|kernel| kernel.next_alarm())),
            view,
            printed: print::take(),
        })
    }

    /// The thread stays sealed, because jobs that wait and destructors of thread-locals still run on it.
    fn shut_down(self) {
        let Self { driver, server, .. } = self;
        // A real crash runs no destructors, so their panics are no failures.
        let _ = catch_unwind(AssertUnwindSafe(|| {
            drop(MAIN.take());
            drop(VIEW.take());
            driver.shut_down();
        }));
        ENDING.set(Some(server));
    }
}

/// Whether the node has neither failed, nor is blocked in a sync.
fn may_go_on() -> bool {
    !failure::has_happened() && !kernel::with(|kernel| kernel.is_blocked)
}

//! Runs the threads of a node one at a time, in an order from the seed.
//!
//! There is no thread for this. One that must wait chooses the next, opens its gate, and waits at its own. If no thread can run, it
//! ends the turn and waits for the next event. All functions here are called while the seal is bypassed.

use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;

use orrery_kernel::preemption::{Point, Preemption};
use orrery_kernel::scheduler::Scheduler as Order;
use orrery_kernel::{Cause, Clocks};
use orrery_seal::scheduler::{Gate, Thread as Handle, Timeout};
use orrery_seal::{lead, random};

use super::threads::{self, Activity, Place};
use super::{child, report, view};
use crate::kernel::for_seal;
use crate::local::{Shared, has_own_process};
use crate::print;

/// No real process or thread has such a high id.
const FIRST_ID: i32 = 1 << 23;

/// How far a file call moves the clocks.
const FILE_CALL: Duration = Duration::from_micros(1);
/// The nanoseconds by which Linux may delay a timer, to wake several threads at once.
const TIMER_SLACK: u128 = 50_000;

thread_local! {
    static OWN_ID: Cell<i32> = const { Cell::new(0) };
}

/// A time on the monotonic clock. `None` is never.
type Deadline = Option<Duration>;

struct Thread {
    id: i32,
    /// `None` for the first thread, which never ends.
    handle: Option<Handle>,
    gate: Arc<dyn Gate>,
    /// The seed of its entropy.
    seed: u64,
}

struct Scheduler {
    /// In the order of their ids.
    threads: Vec<Thread>,
    /// What they wait for, and which runs next.
    order: Order,
    /// The place of the thread that runs.
    running: usize,
    last_id: i32,
    clocks: Clocks,
    /// Whether this turn has asked for the view, and ends when all threads wait again.
    is_ending: bool,
    preemption: Preemption,
    /// How many threads are preempted.
    preempted: usize,
}

static SCHEDULER: Shared<Scheduler> = Shared::new(Scheduler {
    threads: vec![],
    order: Order::new(),
    running: 0,
    last_id: FIRST_ID,
    clocks: Clocks::new(Duration::ZERO, Duration::ZERO),
    is_ending: false,
    preemption: Preemption::new(),
    preempted: 0,
});

impl Scheduler {
    fn current(&mut self) -> &mut Thread {
        &mut self.threads[self.running]
    }

    fn add(&mut self, handle: Option<Handle>, gate: Arc<dyn Gate>) {
        self.last_id += 1;
        self.threads.push(Thread { id: self.last_id, handle, gate, seed: random() });
        self.order.add(self.last_id);
    }

    fn apply_signals(&mut self) {
        child::with_kernel(|kernel| self.order.apply_signals(kernel));
    }

    /// Chooses the thread that runs next, after as many turns as it takes until one can. Returns its gate.
    fn choose(&mut self) -> Arc<dyn Gate> {
        loop {
            self.apply_signals();
            if let Some(id) = self.order.choose(self.clocks.monotonic) {
                self.running = self.threads.partition_point(|thread| thread.id < id);
                return Arc::clone(&self.current().gate);
            }
            if !self.is_ending && view::request() {
                self.is_ending = true;
            } else {
                self.next_turn();
            }
        }
    }

    fn describe(&self, is_running: bool) -> Vec<String> {
        let mut all = vec![];
        for thread in &self.threads {
            let is_own = thread.id == OWN_ID.get();
            let mut place =
                if is_own { Place::of_this_thread() } else { Place::behind(&*thread.gate) };
            if thread.handle.is_none() {
                place.name = Some("main".into());
            }
            let activity = if is_own && is_running {
                Activity::Runs
            } else if self.order.is_woken(thread.id) {
                Activity::Ready
            } else {
                Activity::Waits {
                    causes: self.order.causes(thread.id),
                    has_timeout: self.order.deadline_of(thread.id).is_some(),
                }
            };
            all.push((place, activity));
        }
        threads::describe(all)
    }

    /// For how long the running thread is preempted at this point, if at all.
    fn pause(&mut self, point: Point) -> Option<Duration> {
        let pause = self.preemption.count(point);
        // A delay would leave this turn without its view.
        if pause.is_some() || self.is_ending {
            return pause;
        }
        if let Some(pause) = self.preemption.draw_long(point) {
            print::line(format_args!("orrery: a thread is preempted for {pause:?}"));
            return Some(pause);
        }
        self.preemption.draw(point)
    }

    fn begin_turn(&mut self) {
        let (clocks, may_last_long) = child::begin_turn(|| self.describe(false));
        self.clocks = clocks;
        self.preemption.may_last_long = may_last_long;
    }

    fn next_turn(&mut self) {
        child::end_turn(self.clocks.monotonic, &self.order);
        self.begin_turn();
        self.is_ending = false;
        if self.preempted == 0 {
            self.preemption.note_rest();
            print::note_rest();
        }
    }
}

/// Makes the calling thread the first one, and begins the first turn.
pub(super) fn start(gate: Arc<dyn Gate>) {
    SCHEDULER.with(|scheduler| {
        scheduler.last_id += i32::from(random() as u16);
        scheduler.add(None, gate);
        scheduler.begin_turn();
    });
}

pub(crate) fn add_thread(handle: Handle, gate: Arc<dyn Gate>) {
    SCHEDULER.with(|scheduler| scheduler.add(Some(handle), gate));
}

/// Gives a new thread its entropy and its clocks.
pub(crate) fn begin_thread() {
    OWN_ID.set(thread_id());
    SCHEDULER
        .with(|scheduler| orrery_seal::enter(scheduler.current().seed, for_seal(scheduler.clocks)));
}

pub(crate) fn end_thread() {
    let next = SCHEDULER.with(|scheduler| {
        let Thread { id, handle, .. } = scheduler.threads.remove(scheduler.running);
        scheduler.order.remove(id);
        if let Some(handle) = handle {
            scheduler.order.wake(Cause::End(handle), usize::MAX);
        }
        scheduler.choose()
    });
    next.open();
}

pub(crate) fn join(handle: Handle) {
    if SCHEDULER
        .with(|scheduler| scheduler.threads.iter().any(|thread| thread.handle == Some(handle)))
    {
        wait(&[Cause::End(handle)], None);
    }
}

/// The threads, as one of them sees them that was interrupted.
pub(super) fn describe_while_running() -> Vec<String> {
    SCHEDULER.with(|scheduler| scheduler.describe(true))
}

/// A timeout, counted from the time of the event. The [`lead`] is rounded up, so that threads which sleep equally long still race.
pub(crate) fn after_lead(timeout: Duration) -> Duration {
    if timeout.is_zero() {
        return timeout;
    }
    timeout.saturating_add(Duration::from_nanos_u128(
        lead::get().as_nanos().next_multiple_of(TIMER_SLACK),
    ))
}

pub(crate) fn deadline(timeout: Timeout) -> Deadline {
    let timeout = after_lead(timeout?);
    SCHEDULER.with(|scheduler| scheduler.clocks.monotonic.checked_add(timeout))
}

/// Lets other threads run until one of `causes` wakes this one. Returns false if the deadline came first.
pub(crate) fn wait(causes: &[Cause], deadline: Deadline) -> bool {
    switch_after(|order, id| order.wait(id, causes, deadline))
}

/// Lets other threads run, after `suspend` has said when this one goes on.
fn switch_after(suspend: impl FnOnce(&mut Order, i32)) -> bool {
    report::check_panic_hook("waits");
    let (own, next) = SCHEDULER.with(|scheduler| {
        let thread = &scheduler.threads[scheduler.running];
        suspend(&mut scheduler.order, thread.id);
        (Arc::clone(&thread.gate), scheduler.choose())
    });
    if !Arc::ptr_eq(&own, &next) {
        next.open();
        own.pass();
    }
    SCHEDULER.with(|scheduler| {
        orrery_seal::set_clocks(for_seal(scheduler.clocks));
        let id = scheduler.current().id;
        scheduler.order.resume(id)
    })
}

/// May let other threads run, and time pass. It does nothing on a node without a process of its own.
pub(crate) fn preempt(point: Point) {
    // A crash must not overtake a panic that is on its way through the program's hook.
    if !has_own_process() || report::is_in_panic_hook() {
        return;
    }
    if let Point::FileCall = point {
        lead::add(FILE_CALL);
    }
    let pause = SCHEDULER.with(|scheduler| scheduler.pause(point));
    if pause.is_some() {
        SCHEDULER.with(|scheduler| scheduler.preempted += 1);
        let until = deadline(pause);
        switch_after(|order, id| order.preempt(id, until));
        SCHEDULER.with(|scheduler| scheduler.preempted -= 1);
    }
}

/// Wakes random threads that wait for `cause`, and returns their number.
pub(crate) fn wake(cause: Cause, most: usize) -> usize {
    SCHEDULER.with(|scheduler| scheduler.order.wake(cause, most))
}

/// Acts on what the kernel has [signalled](orrery_kernel::wakeups::signal).
pub(crate) fn apply_signals() {
    SCHEDULER.with(Scheduler::apply_signals);
}

pub(crate) fn process_id() -> i32 {
    SCHEDULER.with(|scheduler| scheduler.threads[0].id)
}

pub(crate) fn thread_id() -> i32 {
    SCHEDULER.with(|scheduler| scheduler.current().id)
}

//! The life of a node's process: its start, its turns and its end.

use std::io::{BufReader, PipeReader, PipeWriter};
use std::os::fd::AsRawFd;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use orrery_kernel::scheduler::Scheduler;
use orrery_kernel::wire::Record;
use orrery_kernel::{Cause, Clocks, Effect, Input, Kernel, earlier};
use orrery_run::support::panics::NodeFailure;
use orrery_seal::scheduler::Gate;
use orrery_seal::system::bypass;
use orrery_seal::template::{self, exit};

use super::messages::{self, Convert, Launch, Reply, Request};
use super::value::{self, Value};
use super::{Portable, codec, report, scheduler, seccomp, view};
use crate::kernel;
use crate::local::{self, Shared};
use crate::runner::{Turn, View};
use crate::stack::Stack;
use crate::{Host, failure, posix, print};

/// A longer sleep would overflow the engine's time. The node then wakes early, and sleeps again.
const LONGEST_SLEEP: Duration = Duration::from_hours(24 * 365);

/// The pipes to the test, and the conversions for the app's types.
struct Link {
    requests: Shared<BufReader<PipeReader>>,
    replies: PipeWriter,
    unpack_operation: Convert,
    pack_output: Convert,
    pack_view: fn(&View) -> Result<Value, String>,
}

static LINK: OnceLock<Link> = OnceLock::new();

fn link() -> &'static Link {
    LINK.get().expect("this is the process of a node")
}

/// Does in the template what each start would repeat.
pub(super) fn prepare() {
    print::prepare();
    posix::prepare();
    failure::watch();
    local::claim_process();
}

pub(super) fn main<A: Portable>(
    requests: PipeReader,
    replies: PipeWriter,
    gate: Arc<dyn Gate>,
) -> ! {
    LINK.get_or_init(|| Link {
        requests: Shared::new(BufReader::new(requests)),
        replies,
        unpack_operation: value::unpack::<A::Operation>,
        pack_output: value::pack::<A::Output>,
        pack_view: |view| {
            Value::of::<A::View>(view.downcast_ref().expect("a node has one type of view"))
        },
    });
    let (mut boot, config): Launch = receive();
    template::handle_signals(report::signal);
    if let Err(reason) = template::install_filter(link().replies.as_raw_fd())
        && let Some(refusal) = seccomp::refusal(&reason)
    {
        reply(&Reply::Failure(NodeFailure::new(refusal, false, vec![])));
        exit();
    }
    orrery_seal::lead::switch_on();
    // Reading the configuration may draw hash keys.
    orrery_seal::enter(boot.seed, kernel::for_seal(boot.clocks));
    let host: Host<A> = Host::new(&boot, or_fail(config.read()));
    let image = boot.recovered.image.take();
    kernel::install::<A>(boot);
    scheduler::start(gate);
    posix::begin_thread();
    if let Some(image) = image {
        write_image(image);
    }
    failure::check_main(A::blocking_main(host));
    // The program's other threads go on.
    wait_for_ever()
}

/// Makes the recovered disk durable, so that the next start finds the same.
fn write_image(image: Vec<Record>) {
    let synced = posix::with_sync(|| {
        with_kernel(|kernel| kernel.write_image(image));
        Ok(())
    });
    if synced.is_err() {
        stop();
    }
}

/// Waits for the next event, and delivers it. Returns its clocks, and whether it may have a long preemption.
pub(super) fn begin_turn(describe_threads: impl Fn() -> Vec<String>) -> (Clocks, bool) {
    let (clocks, mut inputs) = loop {
        match receive() {
            Request::Turn(clocks, inputs) => break (clocks, inputs),
            Request::Threads => reply(&Reply::Threads(describe_threads())),
            Request::Stack(_) => {}
        }
    };
    let may_preempt_long = inputs.iter().any(|input| matches!(input, Input::LongPreemption));
    or_fail(messages::convert_operations(&mut inputs, link().unpack_operation));
    for input in inputs {
        with_kernel(|kernel| {
            kernel.wall = clocks.wall;
            kernel.deliver(clocks.monotonic, input);
        });
    }
    (clocks, may_preempt_long)
}

/// Tells the test what the node has done.
pub(super) fn end_turn(now: Duration, threads: &Scheduler) {
    let mut effects = with_kernel(Kernel::take_effects);
    or_fail(messages::convert_outputs(&mut effects, link().pack_output));
    let until = |due: Duration| due.saturating_sub(now).min(LONGEST_SLEEP);
    let sleep = earlier(threads.deadline(), with_kernel(|kernel| kernel.deadline())).map(until);
    let program_sleep =
        earlier(threads.next_timeout(), with_kernel(|kernel| kernel.next_alarm())).map(until);
    failure::forget_note();
    let view = view::take();
    reply(&Reply::Turn(Turn { effects, sleep, program_sleep, view, printed: print::take() }));
}

pub(super) fn pack_view(view: &View) -> Value {
    or_fail((link().pack_view)(view))
}

fn receive<T: codec::Codec>() -> T {
    link().requests.with(codec::receive).unwrap_or_else(|| exit())
}

pub(super) fn reply(reply: &Reply) {
    if codec::send(&link().replies, reply).is_err() {
        exit();
    }
}

pub(super) fn with_kernel<T>(call: impl FnOnce(&mut Kernel) -> T) -> T {
    kernel::try_with(call).expect("no thread waits inside the kernel")
}

fn or_fail<T>(result: Result<T, String>) -> T {
    result.unwrap_or_else(|reason| report::fail(reason))
}

/// The stack of this thread. The test remembers its names, because shrinking repeats a failure in hundreds of processes.
pub(crate) fn cached_stack() -> Stack {
    let addresses = template::return_addresses();
    reply(&Reply::Addresses(addresses.clone()));
    // A process that fails in its start has not yet read its first event.
    let known = loop {
        if let Request::Stack(known) = receive() {
            break known;
        }
    };
    known.unwrap_or_else(|| {
        let stack = Stack::resolve();
        reply(&Reply::Stack(addresses, stack.clone()));
        stack
    })
}

/// Stops the node. No thread runs any more.
pub(crate) fn stop() -> ! {
    bypass(|| {
        report::check_panic_hook("stops the node");
        with_kernel(|kernel| kernel.outbox.push(Effect::Stop));
        end_turn(Duration::ZERO, &Scheduler::new());
        exit()
    })
}

fn wait_for_ever() -> ! {
    loop {
        std::thread::park();
    }
}

/// Starts the thread that [wakes tasks](orrery_kernel::wakeups::notify) for the kernel, unless it runs. A program that uses only the C library
/// needs none.
pub(crate) fn start_notifier() {
    static IS_STARTED: AtomicBool = AtomicBool::new(false);
    if IS_STARTED.swap(true, Relaxed) {
        return;
    }
    let next = || loop {
        if let Some(notification) = kernel::next_notification() {
            return notification;
        }
        scheduler::wait(&[Cause::Notification], None);
    };
    std::thread::spawn(move || {
        loop {
            let wake = bypass(next);
            wake();
        }
    });
}

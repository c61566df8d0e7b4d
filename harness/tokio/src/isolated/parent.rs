//! The test's side of a node's process.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::io::{self, BufReader, PipeReader, PipeWriter};
use std::marker::PhantomData;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, Weak};
use std::thread::{self, ThreadId};
use std::time::{Duration, Instant};

use orrery_kernel::{Boot, Clocks, Input};
use orrery_seal::template::{Child, Template};

use super::messages::{self, Reply, Request};
use super::value::{self, Value};
use super::{Portable, child, codec, report};
use crate::runner::{self, Failure, Placement, Runner, Turn, View};
use crate::stack::Stack;

/// How often a node that hangs is asked where it is, and the time between two attempts. Its answer may need large symbol tables.
const INTERRUPTS: u32 = 1_000;
const BETWEEN_INTERRUPTS: Duration = Duration::from_millis(10);
/// How long finding the names of a stack may take before it counts as a hang. A large program needs seconds.
const RESOLVING: Duration = Duration::from_mins(1);

/// The processes of one thread of a test.
struct Family {
    template: Arc<Template>,
    /// The process whose turn it is.
    running: Mutex<Option<i32>>,
    /// Since when a process is finding the names of a stack.
    resolving: Mutex<Option<Instant>>,
    /// What that process has answered to an [`interrupt`].
    last_words: OnceLock<Vec<String>>,
}

thread_local! {
    /// Each thread that makes runs has a template. So they fork in parallel, and a test's templates end with its threads.
    static FAMILY: OnceCell<Arc<Family>> = const { OnceCell::new() };
}

/// Those of all threads that are not [abandoned](abandon).
static FAMILIES: Mutex<Vec<(ThreadId, Weak<Family>)>> = Mutex::new(vec![]);

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn own_family() -> io::Result<Arc<Family>> {
    FAMILY.with(|own| {
        if let Some(family) = own.get() {
            return Ok(Arc::clone(family));
        }
        let template = Arc::new(Template::start(child::prepare)?);
        let family = Arc::new(Family {
            template,
            running: Mutex::new(None),
            resolving: Mutex::new(None),
            last_words: OnceLock::new(),
        });
        let mut all = locked(&FAMILIES);
        all.retain(|(_, family)| family.strong_count() > 0);
        all.push((thread::current().id(), Arc::downgrade(&family)));
        Ok(Arc::clone(own.get_or_init(|| family)))
    })
}

fn family_of(thread: ThreadId) -> Option<Arc<Family>> {
    locked(&FAMILIES).iter().find(|(owner, _)| *owner == thread)?.1.upgrade()
}

pub(super) fn is_resolving(thread: ThreadId) -> bool {
    let since = family_of(thread).and_then(|family| *locked(&family.resolving));
    since.is_some_and(|since| since.elapsed() < RESOLVING)
}

/// Where the threads are of the node for which this thread of the test waits. That ends the node's process.
pub(super) fn interrupt(thread: ThreadId) -> Vec<String> {
    let Some(family) = family_of(thread) else { return vec![] };
    for _ in 0..INTERRUPTS {
        if let Some(lines) = family.last_words.get() {
            return lines.clone();
        }
        let Some(process) = *locked(&family.running) else { break };
        family.template.interrupt(process);
        thread::sleep(BETWEEN_INTERRUPTS);
    }
    vec![]
}

/// Kills the processes of a thread that its test has left behind. One of them may be spinning.
pub(super) fn abandon(thread: ThreadId) {
    let family = family_of(thread);
    locked(&FAMILIES).retain(|(owner, _)| *owner != thread);
    if let Some(family) = family {
        family.template.end();
    }
}

/// An abandoned thread must not report the end of its processes as a failure of their program.
fn park_if_abandoned() {
    let has_family = FAMILY.with(|own| own.get().is_some());
    while has_family && family_of(thread::current().id()).is_none() {
        thread::park();
    }
}

/// Places each start of a node in a new process.
#[non_exhaustive]
pub struct OwnProcess;

impl<A: Portable> Placement<A> for OwnProcess {
    const IS_LIKE_LINUX: bool = true;
    const HAS_THREADS: bool = true;

    fn start(boot: Boot, config: &A::Config) -> Result<Box<dyn Runner>, String> {
        let clock_offset = Duration::from_nanos(boot.seed % 1_000_000);
        let launch: messages::Launch =
            (boot, Value::exactly_as(config, &A::config_to_send(config))?);
        let forked =
            own_family().and_then(|family| Ok((family.template.fork(child::main::<A>)?, family)));
        let ((child, replies, requests), family) = forked.map_err(|error| {
            park_if_abandoned();
            format!("the test cannot start a process for the node: {error}")
        })?;
        let mut remote = Remote::<A> {
            child,
            family,
            replies: BufReader::new(replies),
            requests,
            clock_offset,
            app: PhantomData,
        };
        codec::send(&remote.requests, &launch).map_err(|_| remote.why_ended())?;
        Ok(Box::new(remote))
    }
}

struct Remote<A> {
    child: Child,
    family: Arc<Family>,
    replies: BufReader<PipeReader>,
    requests: PipeWriter,
    /// No two machines have the same `Instant`. Some generators, such as `fastrand`, seed themselves from it.
    clock_offset: Duration,
    app: PhantomData<fn() -> A>,
}

impl<A> Remote<A> {
    /// Returns the reply, or `None` if the process has ended.
    fn ask(&mut self, request: &Request) -> Option<Reply> {
        static STACKS: Mutex<BTreeMap<Vec<usize>, Stack>> = Mutex::new(BTreeMap::new());
        // A process that has ended may have left its reason in the other pipe.
        let _ = codec::send(&self.requests, request);
        loop {
            let reply = codec::receive(&mut self.replies);
            *locked(&self.family.resolving) = None;
            match reply? {
                Reply::Addresses(addresses) => {
                    let known = locked(&STACKS).get(&addresses).cloned();
                    if known.is_none() {
                        *locked(&self.family.resolving) = Some(Instant::now());
                    }
                    codec::send(&self.requests, &Request::Stack(known)).ok()?;
                }
                Reply::Stack(addresses, stack) => drop(locked(&STACKS).insert(addresses, stack)),
                reply => return Some(reply),
            }
        }
    }

    fn why_ended(&mut self) -> String {
        park_if_abandoned();
        match self.child.kill() {
            Some(status) => format!("its process has ended ({status}). {}", report::SEGFAULT),
            None => String::from("its process was killed from outside of the test"),
        }
    }
}

impl<A: Portable> Runner for Remote<A> {
    fn thread_waits(&mut self) -> Vec<String> {
        if let Some(Reply::Threads(lines)) = self.ask(&Request::Threads) { lines } else { vec![] }
    }

    fn turn(&mut self, mut clocks: Clocks, mut inputs: Vec<Input>) -> runner::Reply {
        clocks.monotonic += self.clock_offset;
        messages::convert_operations(&mut inputs, value::pack::<A::Operation>)?;
        *locked(&self.family.running) = self.child.id();
        let reply = self.ask(&Request::Turn(clocks, inputs));
        if let Some(Reply::Threads(lines)) = reply {
            // The test has given up on this thread.
            self.family.last_words.get_or_init(|| lines);
            loop {
                thread::park();
            }
        }
        *locked(&self.family.running) = None;
        let Turn { mut effects, sleep, program_sleep, view, printed } = match reply {
            Some(Reply::Turn(turn)) => turn,
            Some(Reply::Failure(failure)) => return Err(Failure(failure)),
            _ => return Err(self.why_ended().into()),
        };
        messages::convert_outputs(&mut effects, value::unpack::<A::Output>)?;
        let view = match view {
            Some(view) => Some(Box::new(view.read::<A::View>()?) as View),
            None => None,
        };
        Ok(Turn { effects, sleep, program_sleep, view, printed })
    }
}

//! The test's side of a node's process.

use std::cell::OnceCell;
use std::io::{self, BufReader, PipeReader, PipeWriter};
use std::marker::PhantomData;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::thread::{self, ThreadId};
use std::time::Duration;

use orrery_seal::Clocks;
use orrery_seal::template::{Child, Template};

use super::value::{self, Value};
use super::{Portable, child, codec, messages};
use crate::kernel::Input;
use crate::runner::{Boot, Placement, Reply, Runner, Turn, View};

thread_local! {
    /// Each thread that makes runs has a template. So they fork in parallel, and a test's templates end with its threads.
    static TEMPLATE: OnceCell<Arc<Template>> = const { OnceCell::new() };
}

/// The templates of all threads that are not [abandoned](abandon).
fn templates() -> MutexGuard<'static, Vec<(ThreadId, Weak<Template>)>> {
    static TEMPLATES: Mutex<Vec<(ThreadId, Weak<Template>)>> = Mutex::new(vec![]);
    TEMPLATES.lock().unwrap_or_else(PoisonError::into_inner)
}

fn own_template() -> io::Result<Arc<Template>> {
    TEMPLATE.with(|own| {
        if let Some(template) = own.get() {
            return Ok(Arc::clone(template));
        }
        let template = Arc::new(Template::start(child::prepare)?);
        let mut all = templates();
        all.retain(|(_, template)| template.strong_count() > 0);
        all.push((thread::current().id(), Arc::downgrade(&template)));
        Ok(Arc::clone(own.get_or_init(|| template)))
    })
}

/// Kills the processes of a thread that its test has left behind. One of them may be spinning.
pub(super) fn abandon(thread: ThreadId) {
    for (_, template) in templates().extract_if(.., |(owner, _)| *owner == thread) {
        if let Some(template) = template.upgrade() {
            template.end();
        }
    }
}

/// An abandoned thread must not report the end of its processes as a failure of their program.
fn park_if_abandoned() {
    let has_template = TEMPLATE.with(|own| own.get().is_some());
    while has_template && !templates().iter().any(|(owner, _)| *owner == thread::current().id()) {
        thread::park();
    }
}

/// Places each start of a node in a new process.
#[non_exhaustive]
pub struct OwnProcess;

impl<A: Portable> Placement<A> for OwnProcess {
    const IS_LIKE_LINUX: bool = true;

    fn start(boot: Boot, config: &A::Config) -> Result<Box<dyn Runner>, String> {
        let clock_offset = Duration::from_nanos(boot.seed % 1_000_000);
        let launch: messages::Launch = (boot, Value::exactly(config)?);
        let forked = own_template().and_then(|template| template.fork(child::main::<A>));
        let (child, replies, requests) = forked.map_err(|error| {
            park_if_abandoned();
            format!("the test cannot start a process for the node: {error}")
        })?;
        let mut remote = Remote::<A> {
            child,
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
    replies: BufReader<PipeReader>,
    requests: PipeWriter,
    /// No two machines have the same `Instant`. Some generators, such as `fastrand`, seed themselves from it.
    clock_offset: Duration,
    app: PhantomData<fn() -> A>,
}

impl<A> Remote<A> {
    fn why_ended(&mut self) -> String {
        park_if_abandoned();
        match self.child.kill() {
            Some(status) => format!(
                "its process has ended ({status}). The usual causes are a stack overflow and unsafe code"
            ),
            None => String::from("its process was killed from outside of the test"),
        }
    }
}

impl<A: Portable> Runner for Remote<A> {
    fn turn(&mut self, mut clocks: Clocks, mut inputs: Vec<Input>) -> Reply {
        clocks.monotonic += self.clock_offset;
        messages::convert_operations(&mut inputs, value::pack::<A::Operation>)?;
        // A process that has ended may have left its reason in the other pipe.
        let _ = codec::send(&self.requests, &(clocks, inputs));
        let reply: messages::Reply =
            codec::receive(&mut self.replies).ok_or_else(|| self.why_ended())?;
        let Turn { mut effects, sleep, view, printed } = reply?;
        messages::convert_outputs(&mut effects, value::unpack::<A::Output>)?;
        let view = match view {
            Some(view) => Some(Box::new(view.read::<A::View>()?) as View),
            None => None,
        };
        Ok(Turn { effects, sleep, view, printed })
    }
}

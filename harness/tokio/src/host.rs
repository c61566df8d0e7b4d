//! What a program knows about its node, and how it talks to the test.

use std::fmt;
use std::rc::Rc;

use orrery_kernel::{Boot, Effect, wakeups};
use orrery_sim::erased::AnyData;
use orrery_sim::groups::Groups;
use orrery_sim::{Data, Ending, NodeId, OperationId};
use tokio::sync::mpsc;

use crate::kernel;
use crate::{App, Error, Journal, Result, failure, print};

const TAKEN_OVER: &str = "`Host::answer` was called twice: let one closure answer all operations";

/// The node on which an [`App`] runs.
pub struct Host<A: App> {
    pub(crate) id: NodeId,
    pub(crate) node_count: u32,
    pub(crate) groups: Groups,
    pub(crate) incarnation: u32,
    pub(crate) config: A::Config,
}

impl<A: App> Host<A> {
    pub(crate) fn new(boot: &Boot, config: A::Config) -> Self {
        Self {
            id: boot.id,
            node_count: boot.node_count,
            groups: boot.groups.clone(),
            incarnation: boot.incarnation,
            config,
        }
    }

    /// The node's id. It is displayed as its host name: `n1`, `n2` and so on.
    ///
    /// ```
    /// # use orrery_tokio::prelude::*;
    /// # async fn example(host: Host<impl App>) -> Result {
    /// for peer in host.nodes().filter(|node| *node != host.id()) {
    ///     let stream = tokio::net::TcpStream::connect(format!("{peer}:7000")).await;
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub const fn id(&self) -> NodeId {
        self.id
    }

    /// All nodes of the run, with this one.
    pub fn nodes(&self) -> impl Iterator<Item = NodeId> + use<A> {
        NodeId::all(self.node_count)
    }

    /// The nodes of the group with this name, in order. Panics if the test has no such group.
    #[track_caller]
    pub fn group(&self, name: &str) -> Vec<NodeId> {
        match self.groups.named(name) {
            Ok(group) => group.nodes().collect(),
            Err(problem) => panic!("{problem}"),
        }
    }

    /// How often the node has started before.
    pub const fn incarnation(&self) -> u32 {
        self.incarnation
    }

    /// The configuration that the test gave.
    pub const fn config(&self) -> &A::Config {
        &self.config
    }

    /// The node's journal: a simpler storage than [files](crate::fs).
    pub const fn journal(&self) -> Journal {
        Journal(())
    }

    /// Sets what claims and the debugger see. `view` is called after each event, while all tasks wait. A task may hold an
    /// async lock then, so let `view` read a `watch` channel or a `std::sync::Mutex`.
    ///
    /// In a process of its own, `view` runs on the thread of [`App::main`]. The last view stays while that thread is
    /// blocked, or while another thread holds a lock that `view` needs.
    ///
    /// ```
    /// # use orrery_tokio::prelude::*;
    /// # async fn example(host: Host<impl App<View = u64>>) -> Result {
    /// let (term, shown) = tokio::sync::watch::channel(0);
    /// host.show(move || *shown.borrow());
    /// // Properties see this term from the end of the event on.
    /// term.send(1)?;
    /// # Ok(())
    /// # }
    /// ```
    pub fn show(&self, view: impl Fn() -> A::View + 'static) {
        #[cfg(sealed)]
        if crate::local::has_own_process() {
            return crate::isolated::view::show(move || Box::new(view()));
        }
        crate::runtime::show(move || Box::new(view()));
    }

    /// Answers the operations of the test's clients, each in a local task of its own, and never returns. A node that does not
    /// call this sends clients to the next one.
    ///
    /// An error means that the operation may or may not take effect, unless it is a [`Refusal`]. A client asks only once,
    /// and waits for a second, or as long as [`patience`](orrery::harness::property::PropertyTest::patience) says.
    ///
    /// ```
    /// # use orrery_tokio::prelude::*;
    /// # async fn example(host: Host<impl App<Operation = String, Output = String>>) -> Result {
    /// // The operation is the name of a file, and the response is its text.
    /// host.answer(async |name| Ok(tokio::fs::read_to_string(name).await?)).await
    /// # }
    /// ```
    ///
    /// # Errors
    /// If another call has taken over the operations.
    pub async fn answer(
        &self,
        execute: impl AsyncFn(A::Operation) -> Result<A::Output> + 'static,
    ) -> Result {
        let mut operations = take_operations();
        let execute = Rc::new(execute);
        while let Some((id, operation)) = operations.recv().await {
            let execute = Rc::clone(&execute);
            tokio::task::spawn_local(async move {
                respond(id, execute(operation.into()).await);
            });
        }
        Err(TAKEN_OVER.into())
    }

    /// Stops the node at once, as `std::process::exit` stops a process. It stays down until a fault restarts it.
    pub fn stop(&self) {
        #[cfg(sealed)]
        if crate::local::has_own_process() {
            crate::isolated::stop();
        }
        kernel::with(|kernel| kernel.outbox.push(Effect::Stop));
    }
}

/// For [`sweep_processes`](crate::sweep_processes).
#[cfg(sealed)]
impl<A: App> Host<A> {
    /// Builds a multi-threaded runtime, and runs [`App::main`] on it for ever. A [`blocking_main`](App::blocking_main) calls this
    /// on the nodes that are async.
    ///
    /// # Errors
    /// If the runtime cannot be built.
    pub fn run_main(self) -> Result {
        crate::isolated::async_main::run(self)
    }

    /// Like [`show`](Self::show), but calls `view` on a thread of its own. So the calling thread may block.
    pub fn show_blocking(&self, view: impl Fn() -> A::View + Send + 'static) {
        assert!(crate::local::has_own_process(), "`Host::show_blocking` needs `sweep_processes`");
        crate::isolated::view::show_on_thread(move || Box::new(view()));
    }

    /// Like [`answer`](Self::answer), but blocks, and executes each operation on a thread of its own.
    ///
    /// # Errors
    /// If another call has taken over the operations.
    pub fn answer_blocking(
        &self,
        execute: impl Fn(A::Operation) -> Result<A::Output> + Sync,
    ) -> Result {
        let mut operations = take_operations();
        let execute = &execute;
        std::thread::scope(|scope| {
            while let Some((id, operation)) = operations.blocking_recv() {
                scope.spawn(move || respond(id, execute(operation.into())));
            }
        });
        Err(TAKEN_OVER.into())
    }
}

fn take_operations() -> mpsc::UnboundedReceiver<(OperationId, AnyData)> {
    let (sender, operations) = mpsc::unbounded_channel();
    let handler = Box::new(move |id, operation| {
        if sender.is_closed() {
            return false;
        }
        let sender = sender.clone();
        wakeups::notify(move || drop(sender.send((id, operation))));
        true
    });
    // Dropping an earlier sender wakes its task, which must happen outside of the kernel.
    drop(kernel::with(|kernel| kernel.operations.replace(handler)));
    operations
}

fn respond(id: OperationId, result: Result<impl Data>) {
    let ending = match result {
        Ok(output) => Ending::Ok(AnyData::new(output)),
        Err(error) => {
            print::line(format_args!("{id}: {}", failure::explained(&*error)));
            ending_of(&error)
        }
    };
    kernel::with(|kernel| kernel.outbox.push(Effect::Answer(id, ending)));
}

fn ending_of(error: &Error) -> Ending<AnyData> {
    match error.downcast_ref() {
        Some(Refusal::Failed) => Ending::Fail,
        Some(Refusal::Elsewhere(node)) => Ending::Elsewhere(*node),
        None => Ending::Unknown,
    }
}

/// The error of an operation that did not take effect and never will: `Err(Refusal::Failed.into())`. Checkers rely on that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Refusal {
    /// The client goes on with its next operation.
    Failed,
    /// The client asks this node instead, or else the next one.
    Elsewhere(Option<NodeId>),
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("refused")
    }
}

impl std::error::Error for Refusal {}

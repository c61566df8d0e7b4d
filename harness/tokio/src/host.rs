//! What a program knows about its node, and how it talks to the test.

use std::fmt;
use std::rc::Rc;

use orrery::sim::erased::AnyData;
use orrery::sim::{Ending, NodeId};
use tokio::sync::mpsc;

use crate::kernel::{self, Effect};
use crate::{App, Error, Journal, Result, failure, print};

/// The node on which an [`App`] runs.
pub struct Host<A: App> {
    pub(crate) id: NodeId,
    pub(crate) node_count: u32,
    pub(crate) incarnation: u32,
    pub(crate) config: A::Config,
}

impl<A: App> Host<A> {
    /// The node's id. It is displayed as its host name: `n1`, `n2` and so on.
    pub const fn id(&self) -> NodeId {
        self.id
    }

    /// All nodes of the run, with this one.
    pub fn nodes(&self) -> impl Iterator<Item = NodeId> + use<A> {
        NodeId::all(self.node_count)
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
    /// In a process of its own, `view` runs as a local task of [`App::main`]. The last view stays while the thread of `main` is
    /// blocked, or while another thread holds a lock that `view` needs.
    pub fn show(&self, view: impl Fn() -> A::View + 'static) {
        #[cfg(sealed)]
        if crate::local::has_own_process() {
            return crate::isolated::view::show(move || Box::new(view()));
        }
        crate::runtime::show(move || Box::new(view()));
    }

    /// Answers the operations of the test's clients, each in a task of its own, and never returns. A node that does not
    /// call this sends clients to the next one.
    ///
    /// An error means that the operation may or may not take effect, unless it is a [`Refusal`]. A client asks only once,
    /// and waits for a second, or as long as [`patience`](orrery::harness::property::PropertyTest::patience) says.
    ///
    /// # Errors
    /// If another call has taken over the operations.
    pub async fn answer(
        &self,
        execute: impl AsyncFn(A::Operation) -> Result<A::Output> + 'static,
    ) -> Result {
        let (sender, mut operations) = mpsc::unbounded_channel();
        // Dropping an earlier sender wakes its task, which must happen outside of the kernel.
        drop(kernel::with(|kernel| kernel.operations.replace(sender)));
        let execute = Rc::new(execute);
        while let Some((id, operation)) = operations.recv().await {
            let execute = Rc::clone(&execute);
            tokio::task::spawn_local(async move {
                let ending = match execute(operation.into()).await {
                    Ok(output) => Ending::Ok(AnyData::new(output)),
                    Err(error) => {
                        print::line(format_args!("{id}: {}", failure::explained(&*error)));
                        ending_of(&error)
                    }
                };
                kernel::with(|kernel| kernel.outbox.push(Effect::Answer(id, ending)));
            });
        }
        Err("`Host::answer` was called twice: let one closure answer all operations".into())
    }

    /// Stops the node at once, as `std::process::exit` stops a process. It stays down until a fault restarts it.
    pub fn stop(&self) {
        kernel::with(|kernel| kernel.outbox.push(Effect::Stop));
    }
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

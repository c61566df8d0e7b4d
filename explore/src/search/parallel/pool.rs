//! The threads of a search. They start when a batch is large enough for them, so a small search has none.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::{Builder, Scope, ScopedJoinHandle};

use super::Shared;
use super::batch::{Batch, Phase};
use super::worker::Worker;
use crate::explorer::Refusal;
use crate::model::Model;
use crate::replicas::Replicas;

/// The usual stack of a main thread, so that a model has as much on every thread.
const STACK: usize = 8 << 20;

/// A further thread. It ends when its `tasks` are dropped.
struct Thread<'scope, T> {
    tasks: Sender<(Phase, Arc<Batch<T>>)>,
    results: Receiver<Result<(), Refusal>>,
    handle: ScopedJoinHandle<'scope, ()>,
}

impl<T> Thread<'_, T> {
    /// Passes on the panic of a thread that has stopped answering, if it has one.
    fn join(self) {
        if let Err(panic) = self.handle.join() {
            std::panic::resume_unwind(panic);
        }
    }
}

pub(super) struct Pool<'scope, 'env, M: Model, R: Replicas<M>> {
    scope: &'scope Scope<'scope, 'env>,
    /// These are dropped before `own`, so that all threads free their states at the same time.
    others: Vec<Thread<'scope, R::Summary>>,
    /// The worker of the calling thread.
    own: Worker<'env, M, R>,
    shared: &'env Shared<'env, M, R>,
    /// The most threads, including the calling one.
    limit: usize,
}

impl<'scope, 'env, M: Model, R: Replicas<M>> Pool<'scope, 'env, M, R> {
    pub(super) const fn new(
        scope: &'scope Scope<'scope, 'env>,
        own: Worker<'env, M, R>,
        shared: &'env Shared<'env, M, R>,
        limit: usize,
    ) -> Self {
        Self { scope, others: Vec::new(), own, shared, limit }
    }

    /// Starts threads until there are `wanted`. Returns how many of these are available, including the calling one.
    pub(super) fn grow_to(&mut self, wanted: usize) -> usize {
        while self.others.len() + 1 < wanted.min(self.limit) {
            match self.spawn() {
                Some(thread) => self.others.push(thread),
                None => self.limit = self.others.len() + 1,
            }
        }
        wanted.clamp(1, self.limit)
    }

    /// `None` if the system has no further thread, or the thread gets no model.
    fn spawn(&self) -> Option<Thread<'scope, R::Summary>> {
        let (tasks, inbox) = channel::<(Phase, Arc<Batch<R::Summary>>)>();
        let (outbox, results) = channel();
        let shared = self.shared;
        let number = self.others.len() + 1;
        let work = move || {
            shared.replicas.with_model(&mut |model| {
                let mut worker = Worker::new(number, model, shared);
                // The first result says that the thread is ready.
                let mut result = Ok(());
                while outbox.send(result).is_ok()
                    && let Ok((phase, batch)) = inbox.recv()
                {
                    result = worker.run(phase, &batch);
                }
            });
        };
        let handle = Builder::new().stack_size(STACK).spawn_scoped(self.scope, work).ok()?;
        let thread = Thread { tasks, results, handle };
        if thread.results.recv().is_err() {
            thread.join();
            return None;
        }
        Some(thread)
    }

    /// Runs a phase on so many threads, and waits for all of them.
    pub(super) fn run(
        &mut self,
        phase: Phase,
        batch: &Arc<Batch<R::Summary>>,
        threads: usize,
    ) -> Result<(), Refusal> {
        for other in &self.others[..threads - 1] {
            // A thread that has ended is noticed below.
            let _ = other.tasks.send((phase, Arc::clone(batch)));
        }
        let mut result = self.own.run(phase, batch);
        for index in 0..threads - 1 {
            let Ok(of_other) = self.others[index].results.recv() else {
                self.others.swap_remove(index).join();
                panic!("`Replicas::with_model` must not catch the panics of a search");
            };
            result = result.and(of_other);
        }
        result
    }
}

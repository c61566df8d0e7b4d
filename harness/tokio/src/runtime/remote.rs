//! Hands the turn from the engine's thread to that of a node, and back. One of them always waits.

use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// How long a crash waits for the program's destructors. A thread that needs longer is left behind.
const DESTRUCTORS: Duration = Duration::from_secs(5);

struct Slots<I, O> {
    input: Option<I>,
    output: Option<O>,
    has_caller: bool,
    has_server: bool,
}

struct Shared<I, O>(Mutex<Slots<I, O>>, Condvar);

impl<I, O> Shared<I, O> {
    fn lock(&self) -> MutexGuard<'_, Slots<I, O>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn change(&self, change: impl FnOnce(&mut Slots<I, O>)) {
        change(&mut self.lock());
        self.1.notify_one();
    }

    fn wait_while(&self, waits: fn(&mut Slots<I, O>) -> bool) -> MutexGuard<'_, Slots<I, O>> {
        self.1.wait_while(self.lock(), waits).unwrap_or_else(PoisonError::into_inner)
    }
}

/// The engine's side. When it is dropped, it waits until the server is dropped too.
pub(crate) struct Caller<I, O>(Arc<Shared<I, O>>);

/// The node's side.
pub(crate) struct Server<I, O>(Arc<Shared<I, O>>);

pub(crate) fn pair<I, O>() -> (Caller<I, O>, Server<I, O>) {
    let slots = Slots { input: None, output: None, has_caller: true, has_server: true };
    let shared = Arc::new(Shared(Mutex::new(slots), Condvar::new()));
    (Caller(Arc::clone(&shared)), Server(shared))
}

impl<I, O> Caller<I, O> {
    pub(crate) fn call(&self, input: I) -> O {
        self.0.change(|it| it.input = Some(input));
        let output = self.0.wait_while(|it| it.output.is_none() && it.has_server).output.take();
        output.expect("a node's thread answers each call")
    }
}

impl<I, O> Server<I, O> {
    /// The next input, or `None` if the caller is gone.
    pub(crate) fn next(&self) -> Option<I> {
        self.0.wait_while(|it| it.input.is_none() && it.has_caller).input.take()
    }

    pub(crate) fn answer(&self, output: O) {
        self.0.change(|it| it.output = Some(output));
    }
}

impl<I, O> Drop for Caller<I, O> {
    fn drop(&mut self) {
        self.0.change(|it| it.has_caller = false);
        drop(self.0.1.wait_timeout_while(self.0.lock(), DESTRUCTORS, |it| it.has_server));
    }
}

impl<I, O> Drop for Server<I, O> {
    fn drop(&mut self) {
        self.0.change(|it| it.has_server = false);
    }
}

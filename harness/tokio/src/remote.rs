//! Calls a function on another thread, and waits for its result.

use std::sync::LazyLock;
use std::sync::mpsc::{Receiver, Sender, SyncSender, sync_channel};

use orrery_seal::Loan;

/// Whether the user has asked for real switches between threads, which tools such as sanitizers understand.
static SWITCHES: LazyLock<bool> =
    LazyLock::new(|| std::env::var_os("ORRERY_THREADS").is_some_and(|value| value != "0"));

/// The way to a thread that [serves](serve). Both ways give the same runs, and the first is several times as fast.
pub(crate) enum Remote<I, O> {
    Lent(Loan, fn(I) -> O),
    Woken(SyncSender<I>, Receiver<O>),
}

impl<I: Send, O: Send> Remote<I, O> {
    pub(crate) fn call(&mut self, input: I) -> O {
        match self {
            Self::Lent(loan, function) => loan.run(|| function(input)),
            Self::Woken(inputs, outputs) => {
                let output = inputs.send(input).ok().and_then(|()| outputs.recv().ok());
                output.expect("a node's thread answers each call")
            }
        }
    }
}

/// Sends a [`Remote`] for `function` to `caller`, and returns when that is dropped.
pub(crate) fn serve<I, O>(function: fn(I) -> O, caller: &Sender<Remote<I, O>>) {
    if !*SWITCHES && orrery_seal::lend(|loan| drop(caller.send(Remote::Lent(loan, function)))) {
        return;
    }
    let ((to_inputs, inputs), (to_outputs, outputs)) = (sync_channel(1), sync_channel(1));
    drop(caller.send(Remote::Woken(to_inputs, outputs)));
    for input in inputs {
        drop(to_outputs.send(function(input)));
    }
}

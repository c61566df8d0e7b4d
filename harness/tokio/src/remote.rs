//! Calls a function on another thread, and waits for its result.

use std::sync::mpsc::{Receiver, Sender, SyncSender, sync_channel};

/// The way to a thread that [serves](serve).
pub(crate) struct Remote<I, O> {
    inputs: SyncSender<I>,
    outputs: Receiver<O>,
}

impl<I, O> Remote<I, O> {
    pub(crate) fn call(&self, input: I) -> O {
        let output = self.inputs.send(input).ok().and_then(|()| self.outputs.recv().ok());
        output.expect("a node's thread answers each call")
    }
}

/// Sends a [`Remote`] for `function` to `caller`, and returns when that is dropped.
pub(crate) fn serve<I, O>(function: fn(I) -> O, caller: &Sender<Remote<I, O>>) {
    let ((to_inputs, inputs), (to_outputs, outputs)) = (sync_channel(1), sync_channel(1));
    drop(caller.send(Remote { inputs: to_inputs, outputs }));
    for input in inputs {
        drop(to_outputs.send(function(input)));
    }
}

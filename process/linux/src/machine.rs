//! The engine's side of a machine. Linux ties traced processes to one thread, so each machine has its own.

use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::sync::{Arc, LazyLock};
use std::thread::{Builder, JoinHandle};

use orrery_kernel::{Boot, Clocks, Input};

use crate::tracer::Tracer;
use crate::tracer::real::{self, Layout, Processor, Watchdog};
use crate::{Cause, End, Spec, Turn};

/// Checks that programs can be traced here.
///
/// # Errors
/// A sentence that says why not.
pub fn check_system() -> Result<(), String> {
    available_layout().map(drop)
}

/// The tracer places the memory of programs, unless only Linux's own fixed addresses work here.
fn available_layout() -> Result<Layout, String> {
    static LAYOUT: LazyLock<Result<Layout, String>> = LazyLock::new(|| {
        try_layout(Layout::Placed).or_else(|error| try_layout(Layout::Native).map_err(|_| error))
    });
    LAYOUT.clone()
}

fn try_layout(layout: Layout) -> Result<Layout, String> {
    let _allowed = orrery_sandbox::allow_tracing();
    let trial = spawn(move || real::try_tracing(layout))?;
    trial.join().unwrap_or_else(|_| Err(String::from("the tracer has panicked")))?;
    Ok(layout)
}

fn spawn<T: Send + 'static>(
    task: impl FnOnce() -> T + Send + 'static,
) -> Result<JoinHandle<T>, String> {
    let thread = Builder::new().name("tracer".into()).spawn(task);
    thread.map_err(|error| format!("the tracer's thread cannot be started: {error}"))
}

enum Request {
    Turn(Clocks, Vec<Input>, Vec<u64>),
    Threads(Sender<Vec<String>>),
    End,
}

/// One start of a node. Dropping it kills its processes, and waits for their end.
pub struct Machine {
    requests: Sender<Request>,
    turns: Receiver<Turn>,
    watchdog: Arc<Watchdog>,
    thread: Option<JoinHandle<()>>,
    has_ended: bool,
}

impl Machine {
    /// Starts a machine. Its command begins in the first turn.
    ///
    /// # Errors
    /// If programs cannot be traced here.
    pub fn start(boot: Boot, spec: Spec) -> Result<Self, String> {
        let layout = available_layout()?;
        let (requests, inbox) = channel();
        let (outbox, turns) = channel();
        let watchdog = Arc::new(Watchdog::default());
        let watched = Arc::clone(&watchdog);
        let processor = Processor::choose();
        let thread = spawn(move || {
            processor.pin_this_thread();
            let mut tracer = Tracer::new(boot, spec, layout, watched);
            for request in inbox {
                match request {
                    Request::Turn(clocks, inputs, handovers) => {
                        drop(outbox.send(tracer.turn(clocks, inputs, handovers)));
                    }
                    Request::Threads(reply) => drop(reply.send(tracer.describe_threads())),
                    Request::End => break,
                }
            }
        })?;
        Ok(Self { requests, turns, watchdog, thread: Some(thread), has_ended: false })
    }

    /// Delivers the inputs, and runs the programs until all their threads wait.
    ///
    /// An operation is a `String` with the line for the client, and its answer is one with the client's next line.
    pub fn turn(&mut self, clocks: Clocks, inputs: Vec<Input>) -> Turn {
        self.turn_with(clocks, inputs, vec![])
    }

    /// The same, with the [handovers](End::handover) that earlier attempts at this turn have asked for.
    pub fn turn_with(&mut self, clocks: Clocks, inputs: Vec<Input>, handovers: Vec<u64>) -> Turn {
        if self.has_ended {
            return Turn::default();
        }
        let _allowed = orrery_sandbox::allow_tracing();
        // If the tracer has panicked, the other channel is closed too.
        let _ = self.requests.send(Request::Turn(clocks, inputs, handovers));
        let turn = loop {
            match self.turns.recv_timeout(self.watchdog.interval()) {
                Ok(turn) => break turn,
                Err(RecvTimeoutError::Timeout) => self.watchdog.check(),
                Err(RecvTimeoutError::Disconnected) => {
                    let end = End::new(
                        Cause::Tracer,
                        "the tracer has panicked, which is a bug in Orrery",
                    );
                    break Turn { end: Some(end), ..Turn::default() };
                }
            }
        };
        self.has_ended = turn.end.is_some();
        turn
    }

    /// A line for each thread, with what it waits for.
    pub fn thread_waits(&mut self) -> Vec<String> {
        let (reply, lines) = channel();
        let _ = self.requests.send(Request::Threads(reply));
        lines.recv().unwrap_or_default()
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        let _ = self.requests.send(Request::End);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

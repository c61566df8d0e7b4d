//! A program, and its processes.
#![expect(clippy::disallowed_types, reason = "only the wall clock can tell that a process hangs")]

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use orrery_sandbox::internal::{Allowance, Stopwatch};
use orrery_sandbox::{Instant, Launch, Process, Silence};
use orrery_sim::Duration;

use crate::breach::{Breach, Cause};
use crate::libraries::Library;
use crate::lock;
use crate::wire::{Line, Output};

/// The most digests of verified turns that are remembered.
const VERIFIED: usize = 10_000;
/// Processes are kept for a node's first start and for its first three restarts. Few runs have more, and each kept process takes memory.
const KEPT_STARTS: usize = 4;

/// How a program is started and read.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Command {
    pub launch: Launch,
    /// The real time for which a program may compute or sleep in one turn.
    pub turn_limit: Duration,
    /// Whether replies that no client waits for are ignored.
    pub is_lenient: bool,
    /// Whether it names the folder of a solution of a Go lab.
    pub is_lab: bool,
    /// The moment after which no answer is awaited.
    pub end: Option<Instant>,
    /// It adds up the time for which the processes compute or sleep.
    pub stopwatch: Option<Stopwatch>,
}

impl Command {
    pub(crate) fn start(&self) -> Result<Process, Breach> {
        Process::start(&self.launch).map_err(|reason| Breach::not_started(&reason))
    }

    pub(crate) fn library(&self) -> Option<Library> {
        Library::of(&self.launch.command)
    }

    /// The real time that the answer to `init` may take.
    pub(crate) fn start_limit(&self) -> Duration {
        self.turn_limit.saturating_add(self.turn_limit)
    }

    /// The most bytes that a node may write in one turn.
    const fn turn_bytes(&self) -> usize {
        self.launch.limits.line.saturating_mul(2)
    }

    /// The most bytes that a node may write between two starts. All of them stay in memory.
    pub(crate) const fn run_bytes(&self) -> usize {
        self.launch.limits.line.saturating_mul(16)
    }

    /// The time for an answer that may take `limit`.
    pub(crate) fn allowance(&self, limit: Duration) -> Allowance<'_> {
        let limit = std::time::Duration::from_nanos(limit.as_nanos());
        Allowance::new(limit, self.end, self.stopwatch.as_ref())
    }

    /// The breach of a program whose runs have used up their real time.
    pub(crate) fn overdue(&self) -> Option<Breach> {
        self.end.filter(|end| *end < Instant::now())?;
        Some(Breach {
            is_at_limit: true,
            ..Breach::new("used up the real time of its runs", "less work")
        })
    }

    /// Reads lines up to the first one that `is_last`.
    pub(crate) fn read(
        &self,
        process: &mut Process,
        awaited: &str,
        limit: Duration,
        is_last: fn(&Line) -> bool,
    ) -> Output {
        let mut output = Output::default();
        let mut bytes = 0;
        let mut allowance = self.allowance(limit);
        while output.breach.is_none() && !output.lines.last().is_some_and(is_last) {
            match allowance.receive(process) {
                Ok(text) if bytes > self.turn_bytes() => {
                    let breach = Breach::too_much_output(self.turn_bytes(), "in one turn");
                    output = Output::of_breach(breach.quoting("it wrote", text));
                }
                Ok(text) => {
                    bytes += size_of::<Line>() + text.len();
                    output.add(&text);
                }
                Err(silence) => {
                    // How much was written before the time ran out differs from run to run.
                    if matches!(silence, Silence::Timeout { .. }) {
                        output.lines.truncate(1);
                    }
                    output.breach =
                        Some(Breach::of_silence(self, process, silence, awaited, limit));
                }
            }
        }
        output.stderr.push_str(&process.take_stderr());
        if let Some(Breach { cause: Cause::Timeout { calls, .. }, .. }) = &mut output.breach
            && self.overdue().is_none()
            && let Some(library) = self.library()
        {
            *calls = library.calls_of(process);
        }
        output
    }

    /// Sends a line and reads the turn that answers it.
    pub(crate) fn turn(&self, process: &mut Process, input: &str, is_init: bool) -> Output {
        process.send(input);
        let mut output = if is_init {
            self.read(process, "init_ok", self.start_limit(), Line::answers_init)
        } else {
            self.read(process, "turn_ok", self.turn_limit, Line::ends_turn)
        };
        if output.breach.is_none() && process.has_output() {
            output.breach = stray_line(process, Duration::ZERO);
        }
        output
    }
}

/// The moment at which `limit` has passed in real time.
pub(crate) fn deadline(limit: Duration) -> Instant {
    Instant::now() + std::time::Duration::from_nanos(limit.as_nanos())
}

/// The breach of a process that writes within `wait`, although its turn has ended.
pub(crate) fn stray_line(process: &mut Process, wait: Duration) -> Option<Breach> {
    let text = process.receive(deadline(wait)).ok().filter(|text| !text.trim().is_empty())?;
    let expected = "nothing between `init_ok` or `turn_ok` and the next line of input";
    Some(Breach::new("wrote after the end of its turn", expected).quoting("it wrote", text))
}

/// What a program has shown itself to be.
#[derive(Debug)]
pub(crate) enum Mode {
    /// It takes turns, and has these optional features.
    Turns(Vec<String>),
    /// It does not know turns.
    RealTime,
    /// It does not get through `init`. Runs report this output, and need not wait for it again.
    Broken(Output),
}

/// Gives a node a line, and returns the turn that answers it.
pub(crate) type TakeTurn = Box<dyn FnMut(&str) -> Output + Send>;

/// A program that runs inside of this process. It cannot be nondeterministic.
pub(crate) trait Embedded: Send + Sync {
    /// Whether it speaks the protocol of turns itself.
    fn knows_turns(&self) -> bool;
    /// What its user must know about its simulation.
    fn remark(&self) -> Option<&'static str>;
    /// A node that waits for `init`.
    fn start(self: Arc<Self>) -> TakeTurn;
}

/// A program, shared by all runs of it.
pub(crate) struct Program {
    pub command: Command,
    pub mode: Mode,
    pub embedded: Option<Arc<dyn Embedded>>,
    /// The digest of an embedded program's module.
    pub module: Option<u128>,
    /// The processes that wait for `init`, by the restart count of the nodes that they have served.
    idle: Mutex<[Vec<Process>; KEPT_STARTS]>,
    /// The digests of sequences of turns that came out the same twice.
    verified: Mutex<BTreeSet<u128>>,
}

impl Program {
    pub(crate) fn new(command: Command, mode: Mode) -> Self {
        Self {
            command,
            mode,
            embedded: None,
            module: None,
            idle: Mutex::default(),
            verified: Mutex::default(),
        }
    }

    pub(crate) const fn is_real_time(&self) -> bool {
        matches!(self.mode, Mode::RealTime)
    }

    pub(crate) fn has(&self, feature: &str) -> bool {
        matches!(&self.mode, Mode::Turns(features) if features.iter().any(|offered| offered == feature))
    }

    /// A process that waits for the `init` of a node that has restarted so often.
    ///
    /// A crash loses all memory, but `init` does not clear global variables. Starting a process for each crash would be slow. So a
    /// process serves only one restart count: one that has run a first start, and may hold its data, never runs a restart.
    pub(crate) fn process(&self, restarts: u32) -> Result<Process, Breach> {
        let idle = lock(&self.idle).get_mut(restarts as usize).and_then(Vec::pop);
        let Some(mut process) = idle else { return self.command.start() };
        process.reset();
        Ok(process)
    }

    /// Keeps a process for another node with this restart count, or ends it.
    pub(crate) fn release(&self, process: Process, restarts: u32) {
        if self.has("reuse")
            && let Some(idle) = lock(&self.idle).get_mut(restarts as usize)
        {
            idle.push(process);
        }
    }

    pub(crate) fn is_verified(&self, digest: u128) -> bool {
        self.embedded.is_some() || lock(&self.verified).contains(&digest)
    }

    pub(crate) fn set_verified(&self, digest: u128) {
        let mut verified = lock(&self.verified);
        if verified.len() == VERIFIED {
            verified.clear();
        }
        verified.insert(digest);
    }
}

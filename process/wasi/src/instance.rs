//! A running program.

use crate::Module;
#[cfg(feature = "wasmtime")]
use crate::compiled::Compiled;
use crate::interpreted::Interpreted;
use crate::system::{Request, System};

/// Why a program cannot continue.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Stop {
    /// It has exited with this code.
    Exited(i32),
    /// It has used up its steps. For Go, these are the calls of the running goroutine, innermost first.
    OutOfSteps(Vec<String>),
    /// It needs more memory than its limit.
    OutOfMemory,
    /// It has written more than this many bytes without waiting.
    TooMuchOutput(usize),
    /// It has done something that WebAssembly forbids.
    Trapped(String),
}

impl std::fmt::Display for Stop {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Exited(code) => write!(f, "exited with code {code}"),
            Self::OutOfSteps(_) => f.write_str("used up its steps"),
            Self::OutOfMemory => f.write_str("used up its memory"),
            Self::TooMuchOutput(bytes) => write!(f, "wrote more than {bytes} bytes"),
            Self::Trapped(reason) => write!(f, "crashed: {reason}"),
        }
    }
}

enum Runtime {
    Interpreted(Box<Interpreted>),
    #[cfg(feature = "wasmtime")]
    Compiled(Box<Compiled>),
}

/// A running program.
pub struct Instance {
    runtime: Runtime,
    /// The steps of all runs, as the runtime counts them.
    steps: u64,
}

impl Instance {
    /// Prepares a program, whose memory may grow to `memory_limit` bytes. The first of the `arguments` is its name.
    ///
    /// # Errors
    /// If its initial memory exceeds the limit, or cannot be initialized.
    pub fn new(
        module: &Module,
        arguments: &[String],
        seed: u64,
        memory_limit: u64,
    ) -> Result<Self, Stop> {
        #[cfg(feature = "wasmtime")]
        if let Some(compiled) = Compiled::new(module, arguments, seed, memory_limit) {
            return Ok(Self { runtime: Runtime::Compiled(Box::new(compiled)), steps: 0 });
        }
        let system = System::new(arguments, seed, module.source.is_go, memory_limit);
        let interpreted = Interpreted::new(&module.source, system, memory_limit)?;
        Ok(Self { runtime: Runtime::Interpreted(Box::new(interpreted)), steps: 0 })
    }

    /// Whether the program runs as machine code. It changes to the interpreter at a trap, and near a limit.
    pub fn is_compiled(&self) -> bool {
        !matches!(self.runtime, Runtime::Interpreted(_))
    }

    #[cfg_attr(not(feature = "wasmtime"), expect(clippy::needless_pass_by_value))]
    fn serve(&mut self, request: Request) -> Vec<u8> {
        match &mut self.runtime {
            Runtime::Interpreted(program) => program.system().serve(&request),
            #[cfg(feature = "wasmtime")]
            Runtime::Compiled(program) => program.serve(request),
        }
    }

    /// Sets the clock, in nanoseconds. If it goes back, the program's monotonic clock stays.
    pub fn set_clock(&mut self, now: i64) {
        self.serve(Request::SetClock(now));
    }

    /// The nanoseconds until the program continues without input.
    pub fn timeout(&self) -> Option<u64> {
        match &self.runtime {
            Runtime::Interpreted(program) => program.timeout(),
            #[cfg(feature = "wasmtime")]
            Runtime::Compiled(program) => program.timeout(),
        }
    }

    /// Lets the [timeout](Self::timeout) expire, even if the clock has stood still.
    pub fn expire(&mut self) {
        self.serve(Request::Expire);
    }

    /// Appends to standard input.
    pub fn send(&mut self, bytes: &[u8]) {
        self.serve(Request::Send(bytes.into()));
    }

    /// Takes the complete lines from standard output.
    pub fn take_lines(&mut self) -> Vec<u8> {
        self.serve(Request::TakeLines)
    }

    /// Takes the last 8 KiB of standard error.
    pub fn take_stderr(&mut self) -> String {
        String::from_utf8_lossy(&self.serve(Request::TakeStderr)).into_owned()
    }

    /// Runs the program until it waits. Returns how many of the `steps` it has used.
    ///
    /// For a [compiled](Self::is_compiled) program that number is an upper bound. The limit `steps` and
    /// [`has_exceeded`](Self::has_exceeded) are exact on both runtimes.
    ///
    /// # Errors
    /// If it cannot continue. Later calls return the same error.
    pub fn run(&mut self, steps: u64) -> Result<u64, Stop> {
        let used = match &mut self.runtime {
            Runtime::Interpreted(program) => program.run(steps)?,
            #[cfg(feature = "wasmtime")]
            Runtime::Compiled(program) => {
                let Some(result) = program.run(steps) else {
                    self.interpret()?;
                    return self.run(steps);
                };
                result?
            }
        };
        self.steps = self.steps.saturating_add(used);
        Ok(used)
    }

    /// Whether the runs that ended by waiting have together used more than `steps`.
    pub fn has_exceeded(&mut self, steps: u64) -> bool {
        #[cfg(feature = "wasmtime")]
        if steps < self.steps && self.interpret().is_err() {
            return true;
        }
        steps < self.steps
    }

    /// Changes to the interpreter. That fails only if the machine lacks memory.
    #[cfg(feature = "wasmtime")]
    fn interpret(&mut self) -> Result<(), Stop> {
        if let Runtime::Compiled(program) = &mut self.runtime {
            let (program, steps) = program.replay()?;
            *self = Self { runtime: Runtime::Interpreted(Box::new(program)), steps };
        }
        Ok(())
    }
}

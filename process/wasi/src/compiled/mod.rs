//! A program as machine code.
//!
//! Machine code decides nothing about limits or traps. It runs only as long as the interpreter would certainly have
//! met neither. Then the interpreter replays the instance from its start, and continues in its place.

mod cache;
mod code;
mod host;
mod meter;

use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};

use crate::interpreted::Interpreted;
use crate::module::Source;
use crate::system::{Request, System};
use crate::{Module, Stop};
pub(crate) use code::{Code, load};
use host::Shared;

/// It is pending while the program waits, and ends with the exit code. Any other end is `None`.
type Execution = Pin<Box<dyn Future<Output = Option<i32>> + Send>>;

enum State {
    /// The mutex makes an instance `Sync`.
    Running(Mutex<Execution>),
    Exited(i32),
    Abandoned,
}

enum Entry {
    Request(Request),
    Run(u64),
}

pub(crate) struct Compiled {
    state: State,
    shared: Arc<Mutex<Shared>>,
    source: Source,
    arguments: Vec<String>,
    seed: u64,
    memory_limit: u64,
    /// All that the caller has done.
    log: Vec<Entry>,
}

impl Compiled {
    /// Returns `None` if the module has no machine code, or if that cannot be instantiated.
    pub(crate) fn new(
        module: &Module,
        arguments: &[String],
        seed: u64,
        memory_limit: u64,
    ) -> Option<Self> {
        let (code, source) = (module.machine_code.clone()?, module.source.clone());
        let system = System::new(arguments, seed, source.is_go, memory_limit);
        let shared = Arc::new(Mutex::new(Shared { system, fuel: 0, exit_code: None }));
        let mut execution: Execution =
            Box::pin(host::execute(code, Arc::clone(&shared), memory_limit));
        resume(&mut execution).is_pending().then(|| Self {
            state: State::Running(Mutex::new(execution)),
            shared,
            source,
            arguments: arguments.to_vec(),
            seed,
            memory_limit,
            log: Vec::new(),
        })
    }

    pub(crate) fn serve(&mut self, request: Request) -> Vec<u8> {
        let bytes = lock(&self.shared).system.serve(&request);
        self.log.push(Entry::Request(request));
        bytes
    }

    pub(crate) fn timeout(&self) -> Option<u64> {
        lock(&self.shared).system.timeout()
    }

    /// Returns an upper bound of the steps, or `None` if the interpreter must make this run.
    pub(crate) fn run(&mut self, steps: u64) -> Option<Result<u64, Stop>> {
        let fuel_per_step = self.source.fuel_per_step();
        let fuel = steps.saturating_mul(fuel_per_step).try_into().unwrap_or(i64::MAX);
        lock(&self.shared).fuel = fuel;
        let outcome = match &self.state {
            State::Running(execution) => resume(&mut lock(execution)),
            State::Exited(code) => return Some(Err(Stop::Exited(*code))),
            State::Abandoned => return None,
        };
        let result = match outcome {
            Poll::Pending => Ok(fuel.abs_diff(lock(&self.shared).fuel) / fuel_per_step),
            Poll::Ready(code) => {
                self.state = code.map_or(State::Abandoned, State::Exited);
                Err(Stop::Exited(code?))
            }
        };
        self.log.push(Entry::Run(steps));
        Some(result)
    }

    /// The same program in the interpreter, and its steps so far.
    pub(crate) fn replay(&mut self) -> Result<(Interpreted, u64), Stop> {
        self.state = State::Abandoned;
        let system = System::new(&self.arguments, self.seed, self.source.is_go, self.memory_limit);
        let (mut program, mut used) =
            (Interpreted::new(&self.source, system, self.memory_limit)?, 0);
        for entry in &self.log {
            match entry {
                Entry::Request(request) => drop(program.system().serve(request)),
                Entry::Run(steps) => used += program.run(*steps).unwrap_or(0),
            }
        }
        Ok((program, used))
    }
}

fn resume(execution: &mut Execution) -> Poll<Option<i32>> {
    execution.as_mut().poll(&mut Context::from_waker(Waker::noop()))
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

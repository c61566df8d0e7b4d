//! A running program.

use std::mem::{replace, take};
use std::sync::Arc;

use wasmi::{
    Caller, Error, Extern, Func, Global, ResumableCall, ResumableCallHostTrap,
    ResumableCallOutOfFuel, Store, Val,
};

use crate::exports::START;
use crate::limits::Limits;
use crate::memory::Memory;
use crate::system::{Call, Interruption, STDOUT_BYTES, System};
use crate::{Module, go};

/// The fuel that a system call costs, and each byte that it moves.
const CALL_FUEL: u64 = 200;
const BYTE_FUEL: u64 = 4;
/// The interpreter returns after this many steps. In some profiles, its instructions use up the native stack until then.
const SLICE: u64 = 10_000;
/// The slices that a Go program gets to print its stack.
const STACK_SLICES: usize = 5_000;
/// The interpreter charges fuel for the whole body of a loop in each round, and every jump in a Go function is such a round.
const GO_FUEL_PER_STEP: u64 = 16;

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

/// The result of the interpreter, unless the program has exceeded its memory on the way.
fn checked<T>(result: Result<T, Error>, store: &Store<Host>) -> Result<T, Stop> {
    if store.data().limits.is_exceeded {
        return Err(Stop::OutOfMemory);
    }
    result.map_err(|error| Stop::Trapped(error.to_string()))
}

struct Host {
    system: System,
    limits: Limits,
    memory: Option<wasmi::Memory>,
    /// The call that has suspended the program.
    pending: Option<Call>,
    /// The fuel that calls have used beyond the slice.
    overdrawn: u64,
}

enum State {
    New(Func),
    Running(ResumableCallOutOfFuel),
    InCall(ResumableCallHostTrap),
    Stopped(Stop),
}

/// A running program.
pub struct Instance {
    store: Store<Host>,
    state: State,
    /// `_start`, while the function of the start section runs.
    main: Option<Func>,
    /// The monotonic time that it waits for.
    deadline: Option<u64>,
    goroutine: Option<Global>,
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
        let Module { code, is_go } = module;
        let mut system = System::new(arguments, seed);
        // A blocking read would stop all goroutines. Other languages take a read that does not block for an error.
        system.is_stdin_blocking = !is_go;
        let limits = Limits { memory: memory_limit, is_exceeded: false };
        let mut store = Store::new(
            code.engine(),
            Host { system, limits, memory: None, pending: None, overdrawn: 0 },
        );
        store.limiter(|host| &mut host.limits);
        let imports = code.imports().filter_map(|import| {
            let (name, signature) = (Arc::from(import.name()), import.ty().func()?.clone());
            Some(Extern::Func(Func::new(&mut store, signature, move |caller, values, results| {
                results.fill(system_call(caller, &name, values)?);
                Ok(())
            })))
        });
        let imports: Vec<Extern> = imports.collect();
        let exports = checked(wasmi::Instance::new(&mut store, code, &imports), &store)?;
        store.data_mut().memory = exports.get_memory(&store, "memory");
        let start =
            exports.get_func(&store, "_start").expect("`Module::new` has checked the exports");
        let goroutine = exports.get_global(&store, go::GOROUTINE);
        let first = exports.get_func(&store, START);
        let (state, main) = (State::New(first.unwrap_or(start)), first.map(|_| start));
        Ok(Self { store, state, main, deadline: None, goroutine })
    }

    fn system(&mut self) -> &mut System {
        &mut self.store.data_mut().system
    }

    /// Sets the clock, in nanoseconds. If it goes back, the program's monotonic clock stays.
    pub fn set_clock(&mut self, now: i64) {
        self.system().clock.set(now);
    }

    /// The nanoseconds until the program continues without input.
    pub fn timeout(&self) -> Option<u64> {
        self.deadline.map(|deadline| self.store.data().system.clock.until(deadline))
    }

    /// Lets the [timeout](Self::timeout) expire, even if the clock has stood still.
    pub fn expire(&mut self) {
        if let Some(deadline) = self.deadline {
            self.system().clock.reach(deadline);
        }
    }

    /// Appends to standard input.
    pub fn send(&mut self, bytes: &[u8]) {
        self.system().stdin.extend(bytes);
    }

    /// Takes the complete lines from standard output.
    pub fn take_lines(&mut self) -> Vec<u8> {
        let stdout = &mut self.system().stdout;
        let end = stdout.iter().rposition(|byte| *byte == b'\n').map_or(0, |last| last + 1);
        stdout.drain(..end).collect()
    }

    /// Takes the last 8 KiB of standard error.
    pub fn take_stderr(&mut self) -> String {
        String::from_utf8_lossy(take(&mut self.system().stderr).make_contiguous()).into_owned()
    }

    /// Runs the program until it waits. Returns how many of the `steps` it has used.
    ///
    /// # Errors
    /// If it cannot continue. Later calls return the same error.
    pub fn run(&mut self, steps: u64) -> Result<u64, Stop> {
        self.run_until_waiting(steps).inspect_err(|stop| self.state = State::Stopped(stop.clone()))
    }

    fn run_until_waiting(&mut self, steps: u64) -> Result<u64, Stop> {
        let mut used = 0;
        while let Some(slice) = self.run_slice()? {
            used += slice;
            if steps < used {
                return Err(Stop::OutOfSteps(self.stack().unwrap_or_default()));
            }
        }
        Ok(used)
    }

    /// Returns the steps that the program has made, or `None` if it waits.
    fn run_slice(&mut self) -> Result<Option<u64>, Stop> {
        let fuel_per_step = if self.goroutine.is_some() { GO_FUEL_PER_STEP } else { 1 };
        let required =
            if let State::Running(rest) = &self.state { rest.required_fuel() } else { 0 };
        let fuel = required + SLICE * fuel_per_step;
        self.store.set_fuel(fuel).expect("fuel is counted");
        let outcome = match replace(&mut self.state, State::Stopped(Stop::Exited(0))) {
            State::Stopped(stop) => return Err(stop),
            State::New(start) => start.call_resumable(&mut self.store, &[], &mut []),
            State::Running(rest) => rest.resume(&mut self.store, &mut []),
            State::InCall(rest) => {
                let Some(errno) = self.retry()? else {
                    self.state = State::InCall(rest);
                    return Ok(None);
                };
                rest.resume(&mut self.store, &[Val::I32(errno)], &mut [])
            }
        };
        self.state = match checked(outcome, &self.store)? {
            ResumableCall::HostTrap(rest) => State::InCall(rest),
            ResumableCall::OutOfFuel(rest) => State::Running(rest),
            ResumableCall::Finished => State::New(self.main.take().ok_or(Stop::Exited(0))?),
        };
        let used = fuel - self.store.get_fuel().expect("fuel is counted");
        Ok(Some((used + take(&mut self.store.data_mut().overdrawn)) / fuel_per_step))
    }

    /// Tries the pending call again. Returns its `errno`, unless it still waits.
    fn retry(&mut self) -> Result<Option<i32>, Stop> {
        let (mut memory, host) = split(&mut self.store);
        let call = host.pending.as_ref().expect("a call has suspended the program");
        match host.system.call(call, &mut memory) {
            Ok(()) => Ok(Some(0)),
            Err(Interruption::Errno(errno)) => Ok(Some(errno)),
            Err(Interruption::Wait { deadline }) => {
                self.deadline = deadline;
                Ok(None)
            }
            Err(Interruption::Exit(code)) => Err(Stop::Exited(code)),
            Err(Interruption::TooMuchOutput) => Err(Stop::TooMuchOutput(STDOUT_BYTES)),
        }
    }

    /// The calls of the running goroutine. A loop without calls has none.
    fn stack(&mut self) -> Option<Vec<String>> {
        let global = self.goroutine?;
        let (stderr, mut printed) = (take(&mut self.system().stderr), String::new());
        for _ in 0..STACK_SLICES {
            let goroutine = global.get(&self.store).i64()?.try_into().ok()?;
            go::request_stack(&mut split(&mut self.store).0, goroutine).ok()?;
            // The runtime sleeps before it prints.
            self.expire();
            let has_stopped = self.run_slice().is_err();
            printed.push_str(&self.take_stderr());
            if has_stopped {
                break;
            }
        }
        self.system().stderr = stderr;
        go::stack(&printed)
    }
}

fn split<C: wasmi::AsContextMut<Data = Host>>(store: &mut C) -> (Memory<'_>, &mut Host) {
    let memory = store.as_context().data().memory.expect("`Module::new` has checked the exports");
    let (bytes, host) = memory.data_and_store_mut(store.as_context_mut());
    (Memory(bytes), host)
}

/// Carries out a call and returns its `errno`. An error suspends the program.
fn system_call(
    mut caller: Caller<'_, Host>,
    name: &Arc<str>,
    values: &[Val],
) -> Result<Val, Error> {
    let argument = |index| values.get(index).and_then(Val::i32).unwrap_or(0).cast_unsigned().into();
    let (mut memory, host) = split(&mut caller);
    let began = host.system.clock.monotonic();
    let offset = values.iter().find_map(Val::i64).unwrap_or(0).cast_unsigned();
    let call =
        Call { name: Arc::clone(name), arguments: std::array::from_fn(argument), offset, began };
    let errno = match host.system.call(&call, &mut memory) {
        Ok(()) => 0,
        Err(Interruption::Errno(errno)) => errno,
        Err(_) => {
            host.pending = Some(call);
            return Err(Error::new("a system call that does not return at once"));
        }
    };
    let cost = CALL_FUEL + BYTE_FUEL * take(&mut host.system.work);
    let fuel = caller.get_fuel()?;
    caller.data_mut().overdrawn += cost.saturating_sub(fuel);
    caller.set_fuel(fuel.saturating_sub(cost))?;
    Ok(Val::I32(errno))
}

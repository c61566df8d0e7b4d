//! A program in the interpreter, which defines what a program does, and how many steps that takes.

use std::mem::{replace, take};
use std::sync::Arc;

use wasmi::{
    Caller, Error, Extern, Func, Global, ResumableCall, ResumableCallHostTrap,
    ResumableCallOutOfFuel, Store, Val,
};

use crate::exports::START;
use crate::limits::Limits;
use crate::memory::Memory;
use crate::module::Source;
use crate::system::{Call, Interruption, Request, System};
use crate::{Stop, go};

/// The interpreter returns after this many steps. In some profiles, its instructions use up the native stack until then.
const SLICE: u64 = 10_000;
/// The slices that a Go program gets to print its stack.
const STACK_SLICES: usize = 5_000;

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

pub(crate) struct Interpreted {
    store: Store<Host>,
    state: State,
    /// `_start`, while the function of the start section runs.
    main: Option<Func>,
    goroutine: Option<Global>,
    fuel_per_step: u64,
}

impl Interpreted {
    pub(crate) fn new(source: &Source, system: System, memory_limit: u64) -> Result<Self, Stop> {
        let code = &source.code;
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
        Ok(Self { store, state, main, goroutine, fuel_per_step: source.fuel_per_step() })
    }

    pub(crate) fn system(&mut self) -> &mut System {
        &mut self.store.data_mut().system
    }

    pub(crate) fn timeout(&self) -> Option<u64> {
        self.store.data().system.timeout()
    }

    pub(crate) fn run(&mut self, steps: u64) -> Result<u64, Stop> {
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
        let fuel_per_step = self.fuel_per_step;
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
        host.system.retry(call, &mut memory)
    }

    /// The calls of the running goroutine. A loop without calls has none.
    fn stack(&mut self) -> Option<Vec<String>> {
        let global = self.goroutine?;
        let (stderr, mut printed) = (take(&mut self.system().stderr), String::new());
        for _ in 0..STACK_SLICES {
            let goroutine = global.get(&self.store).i64()?.try_into().ok()?;
            go::request_stack(&mut split(&mut self.store).0, goroutine).ok()?;
            // The runtime sleeps before it prints.
            self.system().serve(&Request::Expire);
            let has_stopped = self.run_slice().is_err();
            printed.push_str(&String::from_utf8_lossy(&self.system().serve(&Request::TakeStderr)));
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
    let (mut memory, host) = split(&mut caller);
    let call = host.system.begin(name, values, Val::i32, Val::i64);
    let errno = match host.system.call(&call, &mut memory) {
        Ok(()) => 0,
        Err(Interruption::Errno(errno)) => errno,
        Err(_) => {
            host.pending = Some(call);
            return Err(Error::new("a system call that does not return at once"));
        }
    };
    let cost = host.system.take_fuel();
    let fuel = caller.get_fuel()?;
    caller.data_mut().overdrawn += cost.saturating_sub(fuel);
    caller.set_fuel(fuel.saturating_sub(cost))?;
    Ok(Val::I32(errno))
}

//! What machine code calls. Each error here ends its execution.

use std::future::poll_fn;
use std::mem::replace;
use std::sync::{Arc, Mutex};
use std::task::Poll;

use wasmtime::{Caller, Error, Global, Linker, ResourceLimiter, Result, Store, Val, bail, ensure};

use super::meter::FUEL;
use super::{Code, lock};
use crate::Stop;
use crate::exports::START;
use crate::limits::{TABLE_ELEMENTS, TABLES};
use crate::memory::Memory;
use crate::system::{Call, Interruption, System};

/// What the caller can reach while the program waits.
pub(super) struct Shared {
    pub system: System,
    /// The fuel that is left for this run. It is in the global [`FUEL`] while the program runs.
    pub fuel: i64,
    pub exit_code: Option<i32>,
}

pub(crate) struct Host {
    shared: Arc<Mutex<Shared>>,
    memory_limit: u64,
    exports: Option<(wasmtime::Memory, Global)>,
}

pub(super) fn link(module: &wasmtime::Module) -> Result<Code> {
    let mut linker = Linker::new(module.engine());
    // Go imports some calls twice.
    linker.allow_shadowing(true);
    for import in module.imports() {
        let (name, signature) = (Arc::from(import.name()), import.ty().unwrap_func().clone());
        linker.func_new_async(
            import.module(),
            import.name(),
            signature,
            move |caller: Caller<'_, Host>, values, results| {
                let call =
                    lock(&caller.data().shared).system.begin(&name, values, Val::i32, Val::i64);
                Box::new(async move {
                    results.fill(Val::I32(system_call(caller, &call).await?));
                    Ok(())
                })
            },
        )?;
    }
    linker.instantiate_pre(module)
}

/// Instantiates a program, waits once, and runs it. Returns its exit code.
pub(super) async fn execute(
    code: Code,
    shared: Arc<Mutex<Shared>>,
    memory_limit: u64,
) -> Option<i32> {
    let host = Host { shared: Arc::clone(&shared), memory_limit, exports: None };
    let mut store = Store::new(code.module().engine(), host);
    store.limiter(|host| host);
    let instance = code.instantiate_async(&mut store).await.ok()?;
    let fuel = instance.get_global(&mut store, FUEL)?;
    store.data_mut().exports = Some((instance.get_memory(&mut store, "memory")?, fuel));
    wait().await;
    fuel.set(&mut store, Val::I64(lock(&shared).fuel)).ok()?;
    for name in [START, "_start"] {
        if let Some(function) = instance.get_func(&mut store, name)
            && function.call_async(&mut store, &[], &mut []).await.is_err()
        {
            return lock(&shared).exit_code;
        }
    }
    Some(0)
}

/// Carries out a call and returns its `errno`. It makes as many tries as the interpreter, because each counts as work.
async fn system_call(mut caller: Caller<'_, Host>, call: &Call) -> Result<i32> {
    let (memory, global) = caller.data().exports.expect("no code runs during instantiation");
    let fuel = global.get(&mut caller).unwrap_i64();
    let (bytes, host) = memory.data_and_store_mut(&mut caller);
    let mut memory = Memory(bytes);
    let mut outcome = lock(&host.shared).first_try(call, &mut memory, fuel)?;
    loop {
        if let Some(errno) = outcome {
            let fuel = lock(&host.shared).fuel;
            global.set(&mut caller, Val::I64(fuel))?;
            return Ok(errno);
        }
        wait().await;
        outcome = lock(&host.shared).retry(call, &mut memory)?;
    }
}

impl Shared {
    fn first_try(
        &mut self,
        call: &Call,
        memory: &mut Memory<'_>,
        fuel: i64,
    ) -> Result<Option<i32>> {
        self.fuel = fuel;
        let errno = match self.system.call(call, memory) {
            Ok(()) => 0,
            Err(Interruption::Errno(errno)) => errno,
            Err(_) => return self.retry(call, memory),
        };
        self.fuel = fuel.saturating_sub_unsigned(self.system.take_fuel());
        ensure!(0 <= self.fuel, "out of fuel");
        Ok(Some(errno))
    }

    fn retry(&mut self, call: &Call, memory: &mut Memory<'_>) -> Result<Option<i32>> {
        self.system.retry(call, memory).or_else(|stop| {
            if let Stop::Exited(code) = stop {
                self.exit_code = Some(code);
            }
            bail!("{stop}")
        })
    }
}

/// Waits for the next run.
fn wait() -> impl Future<Output = ()> {
    let mut has_waited = false;
    poll_fn(move |_| if replace(&mut has_waited, true) { Poll::Ready(()) } else { Poll::Pending })
}

impl ResourceLimiter for Host {
    fn memory_growing(&mut self, _: usize, desired: usize, _: Option<usize>) -> Result<bool> {
        ensure!(desired as u64 <= self.memory_limit, "out of memory");
        Ok(true)
    }

    fn table_growing(&mut self, _: usize, desired: usize, _: Option<usize>) -> Result<bool> {
        ensure!(desired <= TABLE_ELEMENTS, "too large a table");
        Ok(true)
    }

    fn memory_grow_failed(&mut self, error: Error) -> Result<()> {
        Err(error)
    }

    fn table_grow_failed(&mut self, error: Error) -> Result<()> {
        Err(error)
    }

    fn tables(&self) -> usize {
        TABLES
    }
}

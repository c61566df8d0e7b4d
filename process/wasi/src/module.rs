//! Reads and checks a program.

use std::path::Path;

use wasmi::{Config, CustomFuelCosts, Engine, ExternType, ImportType, ValType};

use crate::{exports, go};

const WASI: &str = "wasi_snapshot_preview1";
const ADVICE: &str = "compile a program for WASI preview 1, as with `GOOS=wasip1 GOARCH=wasm` or `--target wasm32-wasip1`";
/// Features that the interpreter lacks: words of its error, the feature's name, and how to do without it.
const FEATURES: [(&[&str], &str, &str); 7] = [
    (&["simd", "v128"], "SIMD", "compile it without `simd128`"),
    (&["threads", "shared mem"], "threads", "compile it without `atomics` and `-pthread`"),
    (&["exception"], "exception handling", "compile it with `-fno-exceptions` or `panic=abort`"),
    (&["memory64"], "64-bit memory", "compile it for `wasm32`"),
    (&["multiple memories", "multi-memory"], "multiple memories", "compile it with one"),
    (
        &["gc ", "`gc`", "function references"],
        "garbage-collected types",
        "run it as a native program",
    ),
    (&["component"], "the component model", ADVICE),
];
/// The limits of the call stack.
pub(crate) const STACK_FRAMES: usize = 100_000;
pub(crate) const STACK_BYTES: usize = 64 << 20;
/// The interpreter charges fuel for the whole body of a loop in each round, and every jump in a Go function is such a round.
const GO_FUEL_PER_STEP: u64 = 16;

/// A program. Its instances share the code.
pub struct Module {
    pub(crate) source: Source,
    #[cfg(feature = "wasmtime")]
    pub(crate) machine_code: Option<crate::compiled::Code>,
}

/// What the interpreter runs.
#[derive(Clone)]
pub(crate) struct Source {
    pub code: wasmi::Module,
    pub is_go: bool,
}

impl Source {
    pub(crate) const fn fuel_per_step(&self) -> u64 {
        if self.is_go { GO_FUEL_PER_STEP } else { 1 }
    }
}

impl Module {
    /// The first bytes of every module.
    pub const MAGIC: [u8; 4] = *b"\0asm";

    /// Reads a module in the binary format, for the interpreter.
    ///
    /// # Errors
    /// If it is not a program for WASI. The text continues a sentence that begins with the name of the file.
    pub fn new(bytes: &[u8]) -> Result<Self, String> {
        if !bytes.starts_with(&Self::MAGIC) {
            return Err(format!("is not WebAssembly: {ADVICE}"));
        }
        let started = exports::without_start_section(bytes);
        let bytes = started.as_deref().unwrap_or(bytes);
        let go = go::with_exported_goroutine(bytes);
        let code = wasmi::Module::new(&engine(), go.as_deref().unwrap_or(bytes))
            .map_err(|error| refusal(&error.to_string()))?;
        if let Some(import) = code.imports().find(|import| !is_system_call(import)) {
            let name = format!("{}.{}", import.module(), import.name());
            return Err(format!("imports `{}`: {ADVICE}", name.escape_debug()));
        }
        match (code.get_export("_start"), code.get_export("memory")) {
            (Some(ExternType::Func(_)), Some(ExternType::Memory(_))) => Ok(Self {
                source: Source { code, is_go: go.is_some() },
                #[cfg(feature = "wasmtime")]
                machine_code: None,
            }),
            _ => Err(format!("does not export `_start` and `memory`: {ADVICE}")),
        }
    }

    /// Reads a module, and compiles it if this crate has the feature `wasmtime`. What cannot be compiled is interpreted.
    ///
    /// The folder `cache` keeps machine code for later processes, on Unix. Whoever can write there can run code in
    /// this process. `tell` gets a line for the user before a compilation, and if the module is interpreted after all.
    ///
    /// # Errors
    /// Those of [`new`](Self::new).
    #[cfg_attr(not(feature = "wasmtime"), expect(unused_variables))]
    pub fn compiled(
        bytes: &[u8],
        cache: Option<&Path>,
        tell: &dyn Fn(&str),
    ) -> Result<Self, String> {
        Ok(Self {
            source: Self::new(bytes)?.source,
            #[cfg(feature = "wasmtime")]
            machine_code: crate::compiled::load(bytes, cache, tell),
        })
    }
}

fn refusal(error: &str) -> String {
    let lower = error.to_lowercase();
    match FEATURES.iter().find(|(words, ..)| words.iter().any(|word| lower.contains(word))) {
        Some((_, name, advice)) => format!("uses {name}, which Orrery cannot simulate: {advice}"),
        None => format!("cannot be loaded ({error}): {ADVICE}"),
    }
}

fn engine() -> Engine {
    let mut config = Config::default();
    // A function is translated at its first call in any instance. That must cost no steps, or instances would differ.
    config.consume_fuel(true).fuel_cost(CustomFuelCosts {
        bytes_copied_per_fuel: 1,
        fuel_per_bytes_translated: 0,
        fuel_per_bytes_validated: 0,
    });
    config.allow_start_fn(false).wasm_multi_memory(false).ignore_custom_sections(true);
    config.set_max_recursion_depth(STACK_FRAMES).set_max_stack_height(STACK_BYTES);
    Engine::new(&config)
}

fn is_system_call(import: &ImportType<'_>) -> bool {
    let results: &[_] = if import.name() == "proc_exit" { &[] } else { &[ValType::I32] };
    import.module() == WASI
        && import.ty().func().is_some_and(|function| function.results() == results)
}

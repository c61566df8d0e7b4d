//! Finds the machine code of a module in this process or in the cache, or compiles it.

use std::collections::VecDeque;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::Path;
use std::sync::Mutex;

use sha2::{Digest, Sha256};
use wasmtime::{Config, Engine, Inlining, InstancePre, Result, format_err};

use super::host::{self, Host};
use super::meter::{self, Metered, NATIVE_STACK};
use super::{cache, lock};

pub(crate) type Code = InstancePre<Host>;

/// The modules that a process keeps. One command may read the same module for many scenarios.
const KEPT: usize = 4;
/// Machine code also depends on these.
const SOURCES: [&str; 4] = [
    include_str!("code.rs"),
    include_str!("meter.rs"),
    include_str!("../exports.rs"),
    include_str!("../module.rs"),
];

/// The machine code of a module that the interpreter has accepted.
pub(crate) fn load(bytes: &[u8], folder: Option<&Path>, tell: &dyn Fn(&str)) -> Option<Code> {
    static RECENT: Mutex<VecDeque<(String, Option<Code>)>> = Mutex::new(VecDeque::new());
    let refuse = |error: &wasmtime::Error| {
        tell(&format!(
            "the node cannot be compiled ({}); it is interpreted, which is slower",
            error.root_cause()
        ));
    };
    let (key, mut recent) = (key(bytes).inspect_err(refuse).ok()?, lock(&RECENT));
    if let Some((_, code)) = recent.iter().find(|(known, _)| *known == key) {
        return code.clone();
    }
    let cached = folder.and_then(|folder| link(&cache::read(folder, &key)?).ok());
    let code = cached.or_else(|| {
        tell("compiling the node to machine code, which takes a few seconds");
        let artifact = compile(bytes).inspect_err(refuse).ok()?;
        if let Some(folder) = folder
            && let Err(error) = cache::write(folder, &key, &artifact)
        {
            tell(&format!("cannot keep the machine code in `{}`: {error}", folder.display()));
        }
        link(&artifact).inspect_err(refuse).ok()
    });
    recent.push_front((key, code.clone()));
    recent.truncate(KEPT);
    code
}

/// It differs between modules, versions and processors. Machines may share a home folder.
fn key(bytes: &[u8]) -> Result<String> {
    let mut compiler = DefaultHasher::new();
    (SOURCES, engine(NATIVE_STACK)?.precompile_compatibility_hash()).hash(&mut compiler);
    let digest = Sha256::new().chain_update(compiler.finish().to_le_bytes()).chain_update(bytes);
    Ok(format!("{:x}", digest.finalize()))
}

fn engine(stack: usize) -> Result<Engine> {
    let mut config = Config::new();
    config.cranelift_nan_canonicalization(true);
    // The bound on the depth of calls needs a native frame for each.
    config.max_wasm_stack(stack).compiler_inlining(Inlining::No);
    // Only the interpreter describes a trap.
    config.wasm_backtrace_max_frames(None).generate_address_map(false);
    // Mach ports do not go with `fork`, which starts other nodes and checkers.
    config.macos_use_mach_ports(false);
    Engine::new(&config)
}

/// Returns an artifact: the machine code, and then the size of its stack.
fn compile(bytes: &[u8]) -> Result<Vec<u8>> {
    let compile = || {
        let Metered { module, stack } = meter::metered(bytes)?;
        let mut artifact = engine(stack)?.precompile_module(&module)?;
        artifact.extend(stack.to_le_bytes());
        Ok(artifact)
    };
    // A thread of a sweep that waited in rayon would begin another run, which needs the locks that this one holds.
    let pool = rayon::ThreadPoolBuilder::new().build()?;
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().spawn_scoped(scope, || pool.install(compile))?;
        thread.join().map_err(|_| format_err!("the compiler has failed"))?
    })
}

#[expect(unsafe_code, reason = "machine code cannot be validated")]
fn link(artifact: &[u8]) -> Result<Code> {
    let (code, stack) = artifact.split_last_chunk().ok_or_else(|| format_err!("no code"))?;
    let engine = engine(usize::from_le_bytes(*stack))?;
    // SAFETY: The bytes must be the output of `precompile_module`. They come from `compile`, directly or through
    // `cache::read`, which takes only an undamaged file that no other user can write. They are a copy in memory, so
    // they cannot change after that check. Wasmtime itself refuses the code of other versions and processors.
    host::link(&unsafe { wasmtime::Module::deserialize(&engine, code) }?)
}

//! Chooses whether a module is compiled or interpreted, and where its machine code is kept.

use std::ffi::OsString;
use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};

use orrery_wasi::Module;

use crate::program::Command;

static HAS_PRINTED: AtomicBool = AtomicBool::new(false);

/// Whether a note on a compilation has gone to standard error since the last call. The debugger then redraws its screen.
pub fn has_printed() -> bool {
    HAS_PRINTED.swap(false, Ordering::Relaxed)
}

/// Reads the module that the user knows by this `name`.
pub(super) fn load(name: &str, bytes: &[u8], command: &Command) -> Result<Module, String> {
    // The compiler's time and memory have no limit, so it gets no graded program.
    let module = if wants_compiler()? && command.launch.reads.is_none() {
        Module::compiled(bytes, cache().as_deref(), &|line| {
            let _ = writeln!(io::stderr(), "note: {line}");
            HAS_PRINTED.store(true, Ordering::Relaxed);
        })
    } else {
        Module::new(bytes)
    };
    module.map_err(|reason| format!("`{name}` {reason}"))
}

fn wants_compiler() -> Result<bool, String> {
    let has_compiler = cfg!(feature = "wasmtime");
    match variable("ORRERY_WASM").as_ref().map(|value| value.to_string_lossy()).as_deref() {
        None => Ok(has_compiler),
        Some("interpret") => Ok(false),
        Some("compile") if has_compiler => Ok(true),
        Some("compile") => Err(String::from(
            "ORRERY_WASM is `compile`, but this build only interprets: install the wheel, or build with `--features wasmtime`",
        )),
        Some(other) => Err(format!(
            "ORRERY_WASM is `{}`: set it to `compile` or `interpret`",
            other.escape_debug()
        )),
    }
}

/// The folder for machine code. There is none without Landlock, because a node that is a process could then write it.
fn cache() -> Option<PathBuf> {
    let folder = |name| variable(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let caches = folder("XDG_CACHE_HOME").or_else(|| Some(folder("HOME")?.join(".cache")))?;
    orrery_sandbox::restricts_reads().then(|| caches.join("orrery/modules"))
}

#[expect(clippy::disallowed_methods, reason = "a run is the same on both runtimes")]
fn variable(name: &str) -> Option<OsString> {
    std::env::var_os(name).filter(|value| !value.is_empty())
}

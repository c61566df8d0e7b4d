//! Makes a Go program print the stack of its running goroutine.
//!
//! Each Go function compares the stack pointer with a guard in its goroutine's descriptor. At one value of the guard, the
//! runtime prints all stacks and exits (`stackFork` in `runtime/stack.go`). A later Go may differ. Then only the stack is
//! missing, because the program has already failed.

use wasmparser::Payload;

use crate::exports;
use crate::memory::{Memory, OutOfBounds};

/// The name under which the address of the running goroutine's descriptor is exported.
pub(crate) const GOROUTINE: &str = "orrery.g";
/// The global in which Go's linker keeps that address.
const GLOBAL: u32 = 2;
/// The offsets of `stackguard0` and `stackguard1` in the descriptor.
const GUARD: u64 = 16;
const SYSTEM_GUARD: u64 = 24;
const STACK_FORK: i64 = -1234;

/// The module with the additional export [`GOROUTINE`], if Go's compiler has made it.
pub(crate) fn with_exported_goroutine(module: &[u8]) -> Option<Vec<u8>> {
    const COMPILER: &[u8] = b"Go cmd/compile";
    exports::sections(module).find(|(_, section)| {
        matches!(section, Payload::CustomSection(section) if section.name() == "producers"
            && section.data().windows(COMPILER.len()).any(|text| text == COMPILER))
    })?;
    exports::with_export(module, GOROUTINE, exports::GLOBAL, GLOBAL)
}

/// Makes the next call of a goroutine print its stack. The scheduler's own stack is left alone.
pub(crate) fn request_stack(memory: &mut Memory<'_>, goroutine: u32) -> Result<(), OutOfBounds> {
    if memory.load(u64::from(goroutine) + SYSTEM_GUARD, 8)? == u64::MAX {
        memory.store(u64::from(goroutine) + GUARD, 8, STACK_FORK.cast_unsigned())?;
    }
    Ok(())
}

/// The calls of the running goroutine, innermost first, once the runtime has `printed` them all.
pub(crate) fn stack(printed: &str) -> Option<Vec<String>> {
    let (_, rest) = printed.split_once("[running")?;
    let mut lines: Vec<&str> = rest.split_once("\n\n")?.0.lines().skip(1).collect();
    // One line stands for the middle of a deep stack.
    lines.retain(|line| !line.starts_with("..."));
    let calls = lines.chunks_exact(2).filter_map(|call| {
        let function = call[0].strip_suffix(')')?.rsplit_once('(')?.0;
        let place =
            call[1].trim().rsplit('/').next()?.split(" +0x").next()?.split(" fp=").next()?;
        let is_runtime = function.starts_with("runtime.") || function.starts_with("internal/");
        (!is_runtime).then(|| format!("{function}, at {place}"))
    });
    Some(calls.collect())
}

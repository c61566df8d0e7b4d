//! Makes a Go program print the stack of its running goroutine.
//!
//! Each Go function compares the stack pointer with a guard in its goroutine's descriptor. At one value of the guard, the
//! runtime prints all stacks and exits (`stackFork` in `runtime/stack.go`). A later Go may differ. Then only the stack is
//! missing, because the program has already failed.

use wasmparser::{Parser, Payload};

use crate::memory::{Memory, OutOfBounds};

/// The name under which the address of the running goroutine's descriptor is exported.
pub(crate) const GOROUTINE: &str = "orrery.g";
/// The global in which Go's linker keeps that address.
const GLOBAL: u8 = 2;
/// The offsets of `stackguard0` and `stackguard1` in the descriptor.
const GUARD: u64 = 16;
const SYSTEM_GUARD: u64 = 24;
const STACK_FORK: i64 = -1234;
/// Codes of the binary format.
const EXPORT_SECTION: u8 = 7;
const EXPORTED_GLOBAL: u8 = 3;

/// The module with the additional export [`GOROUTINE`], if Go's compiler has made it.
pub(crate) fn with_exported_goroutine(module: &[u8]) -> Option<Vec<u8>> {
    const COMPILER: &[u8] = b"Go cmd/compile";
    let (mut is_go, mut exports, mut previous_end) = (false, None, 0);
    for payload in Parser::new(0).parse_all(module) {
        let payload = payload.ok()?;
        match &payload {
            Payload::ExportSection(section) => exports = Some((previous_end, section.clone())),
            Payload::CustomSection(section) if section.name() == "producers" => {
                is_go = section.data().windows(COMPILER.len()).any(|text| text == COMPILER);
            }
            _ => {}
        }
        previous_end = payload.as_section().map_or(previous_end, |(_, range)| range.end);
    }
    let (start, section) = exports.filter(|_| is_go)?;
    let end = section.range().end;
    let content = [
        &leb128(section.count() as usize + 1),
        &module[section.original_position()..end],
        &leb128(GOROUTINE.len()),
        GOROUTINE.as_bytes(),
        &[EXPORTED_GLOBAL, GLOBAL],
    ]
    .concat();
    Some(
        [&module[..start], &[EXPORT_SECTION], &leb128(content.len()), &content, &module[end..]]
            .concat(),
    )
}

/// A 32-bit number of the binary format, in its longest form.
fn leb128(number: usize) -> [u8; 5] {
    std::array::from_fn(|index| (number >> (7 * index)) as u8 & 0x7f | u8::from(index < 4) << 7)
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
    let lines: Vec<&str> = rest.split_once("\n\n")?.0.lines().skip(1).collect();
    let calls = lines.chunks_exact(2).filter_map(|call| {
        let function = call[0].strip_suffix(')')?.rsplit_once('(')?.0;
        let place =
            call[1].trim().rsplit('/').next()?.split(" +0x").next()?.split(" fp=").next()?;
        let is_runtime = function.starts_with("runtime.") || function.starts_with("internal/");
        (!is_runtime).then(|| format!("{function}, at {place}"))
    });
    Some(calls.collect())
}

//! Finds where a thread is that computes without a system call.

use std::cmp::Reverse;

use elf::ElfBytes;
use elf::endian::LittleEndian;

use super::Tracer;
use super::call::{Call, Result};
use super::real::{Resume, Stop};
use crate::Source;

/// So many instructions are followed, to find the function that has the loop.
const INSTRUCTIONS: usize = 1_000;
/// The most frames of Go that are named.
const FRAMES: usize = 3;
/// The most stops that a signal handler gets to print a stack.
const HANDLER_STOPS: usize = 2_000;
const HANDLER_INTERRUPTIONS: usize = 100;

impl Tracer {
    /// Where the running thread is. It cannot go on afterwards.
    pub(super) fn place_of_thread(&mut self) -> Option<String> {
        let function = self.outermost_address().map(|address| self.function_of(address))?;
        let printed = self.turn.lines.len();
        let effects = self.kernel.outbox.len();
        let _ = self.provoke_stack();
        self.kernel.outbox.truncate(effects);
        let lines = self.turn.lines.split_off(printed);
        let lines: Vec<_> = lines
            .iter()
            .filter(|line| line.source != Source::Orrery)
            .map(|line| line.text.trim())
            .collect();
        place_in_stack(&lines).or(function)
    }

    /// Python's fault handler, Go and Java print where an illegal instruction was.
    fn provoke_stack(&mut self) -> Result {
        let mut signal = libc::SIGILL;
        let mut interruptions = 0;
        for _ in 0..HANDLER_STOPS {
            match self.children.run(self.tracee, Resume::ToNextCall, std::mem::take(&mut signal))? {
                Stop::Call => self.attempt(Call::new(self.tracee.registers()?))?,
                Stop::Signal(libc::SIGSEGV) if self.emulate_instruction()? => {}
                Stop::Signal(libc::SIGSTOP) if interruptions < HANDLER_INTERRUPTIONS => {
                    interruptions += 1;
                }
                _ => break,
            }
            match self.threads.get_mut(&self.running).map(|thread| thread.call.take()) {
                // Go sleeps a little before it prints.
                Some(Some(waiting)) => self.tracee.set_registers(&waiting.at.returning(0))?,
                // The handler ends by raising a signal, or by ending the process.
                Some(None) if self.thread().signals.is_empty() => {}
                _ => break,
            }
        }
        Ok(())
    }

    /// An address in the outermost function that the thread visits soon. `None` if it leaves its loop just now.
    fn outermost_address(&mut self) -> Option<u64> {
        let mut visited = vec![];
        for _ in 0..INSTRUCTIONS {
            let stop = self.children.run(self.tracee, Resume::OneInstruction, 0).ok()?;
            if !matches!(stop, Stop::Signal(_)) {
                return None;
            }
            visited.push(self.tracee.registers().ok()?);
        }
        visited.iter().max_by_key(|at| (at.rsp, Reverse(at.rip))).map(|at| at.rip)
    }

    fn function_of(&self, address: u64) -> Option<String> {
        let region = self.tracee.region_at(address)?;
        let (_, file) = region.name.rsplit_once('/')?;
        let offset = region.offset_of(address);
        Some(match function_at(&std::fs::read(&region.name).ok()?, offset) {
            Some(function) => format!("it was in `{function}` of {file}"),
            None => format!("it was in {file}"),
        })
    }
}

fn place_in_stack(lines: &[&str]) -> Option<String> {
    let after = |start: &str| {
        lines.iter().position(|line| line.starts_with(start)).map(|place| &lines[place + 1..])
    };
    if let Some(python) = after("Current thread") {
        return Some(format!(
            "it was at {}",
            python.first()?.strip_prefix("File ")?.replace('"', "")
        ));
    }
    if let Some(java) = after("# Problematic frame") {
        let method = java.first()?.split(' ').find(|word| word.contains('.'))?;
        return Some(format!("it was in `{}`", method.split('(').next()?));
    }
    let frames = after("goroutine ")?.iter().take_while(|line| !line.is_empty());
    let own = frames.filter(|line| line.contains(".go:") && !line.contains("/runtime/"));
    let places: Vec<_> =
        own.filter_map(|line| line.rsplit('/').next()?.split(' ').next()).take(FRAMES).collect();
    if places.is_empty() {
        None
    } else {
        Some(format!("it was at {}", places.join(", called from ")))
    }
}

/// The qualified name in a symbol of C++, which has each part after its length (Itanium C++ ABI, section 5.1).
fn demangled(symbol: &str) -> Option<String> {
    let mut rest = symbol.strip_prefix("_Z")?.trim_start_matches('Z');
    let is_nested = rest.starts_with('N');
    rest = rest.trim_start_matches(['N', 'K', 'L']);
    let mut parts = vec![];
    while (is_nested || parts.is_empty())
        && let Some(digits @ 1..) = rest.find(|letter: char| !letter.is_ascii_digit())
    {
        let (part, after) = rest[digits..].split_at_checked(rest[..digits].parse().ok()?)?;
        parts.push(part);
        rest = after;
    }
    if parts.is_empty() { None } else { Some(parts.join("::")) }
}

fn function_at(program: &[u8], offset: u64) -> Option<String> {
    let file = ElfBytes::<LittleEndian>::minimal_parse(program).ok()?;
    let is_within = |value: u64, start, length| {
        value.checked_sub(start).is_some_and(|distance| distance < length)
    };
    let segment = file
        .segments()?
        .iter()
        .find(|segment| is_within(offset, segment.p_offset, segment.p_filesz))?;
    let address = segment.p_vaddr.checked_add(offset - segment.p_offset)?;
    let (symbols, names) = file.symbol_table().ok()?.or(file.dynamic_symbol_table().ok()?)?;
    let symbol =
        symbols.iter().find(|symbol| is_within(address, symbol.st_value, symbol.st_size))?;
    let name = names.get(symbol.st_name as usize).ok()?;
    Some(demangled(name).unwrap_or_else(|| name.into()))
}

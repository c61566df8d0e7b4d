//! Says what threads do, and where.

use elf::ElfBytes;
use elf::endian::LittleEndian;
use orrery_kernel::Cause as Wakeup;
use syscalls::Sysno;

use super::Tracer;
use super::call::{Answer, Call, Halt, Result};
use super::process::Id;
use super::real::{Resume, Stop};
use crate::Source;

/// The most stops that a signal handler gets to print a stack.
const HANDLER_STOPS: usize = 2_000;
const HANDLER_INTERRUPTIONS: usize = 100;

impl Tracer {
    pub(super) fn describe_thread(&self, id: Id) -> String {
        let thread = &self.threads[&id];
        let program = &self.processes[&thread.process].name;
        if id == thread.process {
            format!("the main thread of {program}")
        } else if thread.name == *program {
            format!("a thread of {program}")
        } else {
            format!("the thread `{}` of {program}", thread.name)
        }
    }

    /// A line for each thread, or for several equal ones.
    pub(crate) fn describe_threads(&mut self) -> Vec<String> {
        let mut lines: Vec<(String, usize)> = vec![];
        for (id, thread) in &self.threads {
            let deed = match (thread.call.as_ref().and_then(Call::name), self.scheduler.causes(*id))
            {
                (None, _) if thread.pace.is_busy() => String::from("waits in a busy loop"),
                (None, _) => String::from("is ready to run"),
                (Some(Sysno::nanosleep | Sysno::clock_nanosleep), _) => String::from("sleeps"),
                (Some(Sysno::futex), _) => String::from("waits for a lock or another thread"),
                (Some(Sysno::wait4 | Sysno::waitid), _) => {
                    String::from("waits for a child process")
                }
                (Some(name), [Wakeup::Descriptor(fd)]) => {
                    format!("waits in `{name}` for {}", self.kernel.awaited_at(*fd))
                }
                (Some(name), _) => format!("waits in `{name}`"),
            };
            let line = format!("{} {deed}", self.describe_thread(*id));
            match lines.iter_mut().find(|(known, _)| *known == line) {
                Some((_, count)) => *count += 1,
                None => lines.push((line, 1)),
            }
        }
        lines
            .into_iter()
            .map(|(line, count)| if count > 1 { format!("{line} ({count} threads)") } else { line })
            .collect()
    }

    pub(super) fn show_call(&mut self, answer: &Answer) {
        let result = match answer {
            Ok(result) => format!("= {result}"),
            Err(Halt::Error(errno)) => {
                format!("= {}", syscalls::Errno::new(*errno).name().unwrap_or("an error"))
            }
            Err(Halt::Wait(..)) if self.call.is_first_attempt() => String::from("waits"),
            Err(Halt::Wait(..)) => return,
            Err(Halt::NoReturn | Halt::End(_)) => String::from("does not return"),
        };
        let shown = |argument: &u64| match self.tracee.text(*argument) {
            Ok(text) if text.len() > 2 && text.iter().all(u8::is_ascii_graphic) => {
                format!("\"{}\"", text.escape_ascii())
            }
            _ if (*argument as i32).unsigned_abs() < 1 << 16 => (*argument as i32).to_string(),
            _ => format!("{argument:#x}"),
        };
        let arguments: Vec<_> = self.call.at.arguments()[..3].iter().map(shown).collect();
        let name = self.call.name().map_or("unknown", |name| name.name());
        self.add_line(
            Source::Orrery,
            format!("[{}] {name}({}) {result}", self.running, arguments.join(", ")),
        );
    }

    /// Where the running thread is. It cannot go on afterwards.
    pub(super) fn place_of_thread(&mut self) -> Option<String> {
        let function = self.function_of_thread();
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
                Some(None) => {}
                None => break,
            }
        }
        Ok(())
    }

    fn function_of_thread(&self) -> Option<String> {
        let address = self.tracee.registers().ok()?.rip;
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
    let go = after("goroutine ")?.iter().find(|line| line.contains(".go:"))?;
    Some(format!("it was at {}", go.rsplit('/').next()?.split(' ').next()?))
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
    names.get(symbol.st_name as usize).ok().map(String::from)
}

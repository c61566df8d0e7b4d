//! Says what threads do.

use orrery_kernel::Cause as Wakeup;
use syscalls::Sysno;

use super::Tracer;
use super::call::{Answer, Call, Halt};
use super::process::Id;
use crate::Source;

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
}

//! Says what threads do.

use std::collections::BTreeMap;

use orrery_kernel::Cause as Wakeup;
use syscalls::Sysno;

use super::Tracer;
use super::call::{Answer, Call, Halt};
use super::process::{FINISHED, Id};
use crate::Source;

/// A thread that waits for a peer explains more than an idle one of a runtime.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Hang,
    Peer,
    Call,
    Idle,
}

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

    /// What the programs wait for, with the most telling lines first.
    pub(crate) fn describe_threads(&mut self) -> Vec<String> {
        if self.is_finished() {
            return vec![FINISHED.into()];
        }
        let mut counts: BTreeMap<(Rank, String), usize> = BTreeMap::new();
        for (peer, port) in self.kernel.unanswered_connects() {
            counts.insert(
                (Rank::Peer, format!("an attempt to connect to {peer}:{port} has got no answer")),
                1,
            );
        }
        for hang in self.describe_hangs() {
            counts.insert((Rank::Hang, hang), 1);
        }
        for (id, thread) in &self.threads {
            let process = &self.processes[&thread.process];
            if self.clients.is_idle(process.session) {
                continue;
            }
            let (rank, action) =
                match (thread.call.as_ref().and_then(Call::name), self.scheduler.causes(*id)) {
                    // The child has a line of its own.
                    (Some(Sysno::wait4 | Sysno::waitid), _) => continue,
                    (None, _) if thread.pace.is_busy() => {
                        (Rank::Call, "waits in a busy loop".into())
                    }
                    (None, _) => (Rank::Idle, "is ready to run".into()),
                    (Some(Sysno::nanosleep | Sysno::clock_nanosleep), _) => {
                        (Rank::Idle, "sleeps".into())
                    }
                    (Some(Sysno::futex), _) => {
                        (Rank::Idle, "waits for a lock or another thread".into())
                    }
                    (Some(name), [Wakeup::Descriptor(fd)]) => {
                        let rank = if self.kernel.address(*fd, true).is_ok() {
                            Rank::Peer
                        } else {
                            Rank::Call
                        };
                        (rank, format!("waits in `{name}` for {}", self.kernel.awaited_at(*fd)))
                    }
                    (Some(name), _) => (Rank::Call, format!("waits in `{name}`")),
                };
            *counts.entry((rank, format!("{} {action}", process.name))).or_default() += 1;
        }
        let line =
            |((_, text), count)| if count > 1 { format!("{text} ({count} threads)") } else { text };
        counts.into_iter().map(line).collect()
    }

    /// The threads that wait for a server which no longer knows their connection.
    pub(super) fn describe_hangs(&mut self) -> Vec<String> {
        let mut hangs = vec![];
        for (fd, server, port) in self.kernel.forgotten_streams() {
            let mut is_awaited = |cause: &Wakeup| match *cause {
                Wakeup::Descriptor(other) => self.kernel.is_or_watches(other, fd),
                _ => false,
            };
            for (id, thread) in &self.threads {
                if let Some(call) = thread.call.as_ref().and_then(Call::name)
                    && self.scheduler.causes(*id).iter().any(&mut is_awaited)
                {
                    let name = &self.processes[&thread.process].name;
                    hangs.push(format!(
                        "{name} waits in `{call}` for {server}:{port}, which lost that connection in a fault; \
                         nothing is unacknowledged, so TCP does not notice"
                    ));
                }
            }
        }
        hangs.dedup();
        hangs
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

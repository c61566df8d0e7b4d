//! One system call, from its first attempt to its result.

use std::io;
use std::time::Duration;

use orrery_kernel::{Cause as Wakeup, Fd, SyncTicket, posix};
use syscalls::Sysno;

use super::Tracer;
use super::pacing::Work;
use super::process::Id;
use super::real::Registers;
use crate::{Cause, End};

/// The flag for single steps, which `syscall` copies to r11.
const TRAP_FLAG: u64 = 1 << 8;

/// Why an attempt has no result.
pub(crate) enum Halt {
    /// The call fails with this `errno`.
    Error(i32),
    /// It is attempted again after one of these, at its deadline, or when its thread is woken.
    Wait(Vec<Wakeup>, OnSignal),
    /// The thread goes on elsewhere, or has ended.
    NoReturn,
    End(Box<End>),
}

/// What a signal with a handler does to a call that waits (signal(7)).
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum OnSignal {
    Fails,
    /// It is made again if the handler has `SA_RESTART`.
    Restarts,
    GoesOn,
}

pub(super) type Result<T = ()> = std::result::Result<T, Halt>;
/// What a call returns to its program.
pub(super) type Answer = Result<u64>;

pub(super) const fn fail<T>(errno: i32) -> Result<T> {
    Err(Halt::Error(errno))
}

impl From<io::Error> for Halt {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::Other => End::new(Cause::Tracer, error.to_string()).into(),
            _ => Self::Error(posix::errno(&error)),
        }
    }
}

impl From<End> for Halt {
    fn from(end: End) -> Self {
        Self::End(Box::new(end))
    }
}

impl Halt {
    /// For a halt outside of any call.
    pub(super) fn into_end(self) -> End {
        match self {
            Self::End(end) => *end,
            Self::Error(libc::ESRCH) => {
                End::new(Cause::Tracer, "a process was killed from outside of the run")
            }
            Self::Error(errno) => End::new(
                Cause::Tracer,
                format!("tracing has failed: {}", io::Error::from_raw_os_error(errno)),
            ),
            Self::Wait(..) | Self::NoReturn => unreachable!("only calls wait and return"),
        }
    }
}

/// What a call keeps between its attempts.
#[derive(Default)]
pub(super) struct Call {
    pub at: Registers,
    /// When it first had to wait.
    pub waits_since: Option<Duration>,
    pub deadline: Option<Duration>,
    /// Whether the deadline is a time of the wall clock, and moves when that jumps.
    pub is_on_wall_clock: bool,
    /// How many bytes it has transferred.
    pub done: usize,
    /// How many messages `sendmmsg` or `recvmmsg` has transferred.
    pub messages: u64,
    /// The descriptor that it waits for. As on Linux, that stays open even if another thread closes its number.
    pub held: Option<(i32, Fd)>,
    /// The passed descriptors that it has read. They are closed unless it gives them numbers.
    pub received: Vec<Fd>,
    /// How often the other side of its named pipe had been opened at its start, if that was closed.
    pub past_partners: Option<u64>,
    /// The address of the signal mask that applies while it waits.
    pub mask: Option<u64>,
    /// The signals that it takes in place of their handlers.
    pub awaited_signals: u64,
    /// The child of a `vfork`.
    pub child: Option<Id>,
    /// The sync that it has begun, and its result after that.
    sync: Option<(SyncTicket, u64)>,
    pub work: Work,
}

impl Call {
    pub(super) fn new(mut at: Registers) -> Self {
        at.r11 &= !TRAP_FLAG;
        Self { at, ..Self::default() }
    }

    pub(super) fn name(&self) -> Option<Sysno> {
        Sysno::new(self.at.orig_rax as usize)
    }

    pub(super) const fn is_first_attempt(&self) -> bool {
        self.waits_since.is_none()
    }
}

impl Tracer {
    pub(super) fn attempt(&mut self, call: Call) -> Result {
        self.call = call;
        if self.call.is_first_attempt() && self.children.is_trapped(self.tracee) {
            self.restore_action_after_trap()?;
        }
        let rare_changes = self.kernel.rarity.rare_changes;
        let effects = self.kernel.outbox.len();
        let mut answer = self.answer_after_sync();
        self.count_effects(effects)?;
        self.update_mappings(effects)?;
        if self.spec.shows_calls {
            self.show_call(&answer);
        }
        if !self.threads.contains_key(&self.running) && !matches!(answer, Err(Halt::End(_))) {
            answer = Err(Halt::NoReturn);
        }
        if let Err(Halt::Wait(causes, on_signal)) = answer {
            let signal = if on_signal == OnSignal::GoesOn {
                None
            } else {
                self.next_signal(self.call.mask)?
            };
            let Some(signal) = signal else {
                if self.call.is_first_attempt() {
                    self.call.waits_since = Some(self.kernel.now);
                    self.note_progress_of_thread();
                }
                self.scheduler.wait(self.running, &causes, self.call.deadline);
                self.thread().call = Some(std::mem::take(&mut self.call));
                return Ok(());
            };
            answer = self.interrupt_call(signal, on_signal);
        }
        if let Some((_, fd)) = self.call.held.take() {
            self.release(fd);
        }
        for fd in std::mem::take(&mut self.call.received) {
            self.release(fd);
        }
        if self.kernel.outbox.len() > effects {
            self.kernel.loop_back();
        }
        let result = match answer {
            Ok(result) => result,
            Err(Halt::Error(errno)) => {
                if self.call.work != Work::Loading {
                    self.call.work = Work::Polling;
                }
                -i64::from(errno) as u64
            }
            Err(Halt::NoReturn) => return Ok(()),
            Err(halt) => return Err(halt),
        };
        self.tracee.set_registers(&self.call.at.returning(result))?;
        if self.kernel.rarity.rare_changes > rare_changes {
            self.call.work = Work::RareChange;
        }
        let since = self.call.waits_since.unwrap_or(self.kernel.now);
        self.pace(self.call.work, self.kernel.now.saturating_sub(since));
        Ok(())
    }

    fn answer_after_sync(&mut self) -> Answer {
        let (ticket, result) = if let Some(sync) = self.call.sync {
            sync
        } else {
            let result = self.answer()?;
            let Some(ticket) = self.kernel.begun_sync.take() else { return Ok(result) };
            *self.call.sync.insert((ticket, result))
        };
        let Some(synced) = self.kernel.sync_result(ticket) else {
            return Err(Halt::Wait(vec![Wakeup::Disk], OnSignal::GoesOn));
        };
        synced?;
        Ok(result)
    }

    /// Starts the call's timeout at its first attempt, and returns whether it is over. `None` never ends.
    pub(super) fn is_over(&mut self, timeout: Option<Duration>) -> bool {
        if self.call.is_first_attempt() {
            self.call.deadline = timeout.map(|timeout| self.clock.deadline(timeout));
        }
        self.call.deadline.is_some_and(|due| due <= self.kernel.now)
    }

    pub(super) fn time_left(&self) -> Duration {
        self.call.deadline.unwrap_or_default().saturating_sub(self.kernel.now)
    }

    /// Lets the running thread make a real call.
    pub(super) fn real_call(&mut self, name: Sysno, arguments: &[u64]) -> Answer {
        Ok(self.children.call_for_program(self.tracee, &self.call.at, name, arguments)?)
    }
}

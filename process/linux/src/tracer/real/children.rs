//! Starts, runs and ends real threads. All of them are stopped, unless a method here runs one.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::CString;
use std::io::{Error, Result};
use std::sync::Arc;
use std::time::Duration;

use syscalls::Sysno;

use super::confine::forbidden;
use super::{Layout, Registers, Resume, Tracee, Watchdog, sys};

const OPTIONS: i32 = libc::PTRACE_O_EXITKILL
    | libc::PTRACE_O_TRACESECCOMP
    | libc::PTRACE_O_TRACECLONE
    | libc::PTRACE_O_TRACEFORK
    | libc::PTRACE_O_TRACEEXEC
    | libc::PTRACE_O_TRACESYSGOOD;

/// The error of a `clone` that a signal of the watchdog has met.
const ERESTARTNOINTR: i32 = 513;
/// The `si_code` of a `SIGSYS` that a filter has raised.
const SYS_SECCOMP: i32 = 1;

/// Why a thread has stopped.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stop {
    Call,
    EndOfCall,
    /// In the middle of `clone` or `execve`.
    Event,
    Signal(i32),
    /// Its process has ended with this status.
    Ended(i32),
}

/// A thread that makes several real calls.
pub(crate) struct Caller<'a> {
    pub children: &'a mut Children,
    pub tracee: Tracee,
    /// The registers after any `syscall` instruction of the thread.
    pub at: Registers,
}

impl Caller<'_> {
    pub(crate) fn call(&mut self, call: Sysno, arguments: &[u64]) -> Result<u64> {
        self.children.call(self.tracee, &self.at, call, arguments)
    }
}

pub(crate) struct Children {
    pub(super) layout: Layout,
    watchdog: Arc<Watchdog>,
    /// The process of each thread that was not reaped. Linux cannot give these ids to others.
    threads: BTreeMap<i32, i32>,
    /// New threads that have stopped before their `clone` has returned.
    early: BTreeSet<i32>,
    /// The threads that are stopped before a call.
    calling: BTreeSet<i32>,
    /// The processor time of the processes that have ended.
    spent: Duration,
}

impl Children {
    pub(crate) const fn new(layout: Layout, watchdog: Arc<Watchdog>) -> Self {
        Self {
            layout,
            watchdog,
            threads: BTreeMap::new(),
            early: BTreeSet::new(),
            calling: BTreeSet::new(),
            spent: Duration::ZERO,
        }
    }

    pub(crate) fn watchdog(&self) -> &Watchdog {
        &self.watchdog
    }

    /// Starts a shell, and leaves it before its first instruction.
    pub(crate) fn start(
        &mut self,
        command: &str,
        environment: &[(String, String)],
    ) -> Result<Tracee> {
        let words = [c"/bin/sh".into(), c"-c".into(), CString::new(command)?];
        let mut variables = vec![];
        for (name, value) in environment {
            variables.push(CString::new(format!("{name}={value}"))?);
        }
        let tracee = sys::start(&words, &variables, self.layout)?;
        self.threads.insert(tracee.thread, tracee.process);
        let mut stop = self.wait_for(tracee)?;
        while stop != Stop::Call {
            if let Stop::Ended(status) = stop {
                let need = sys::NEEDS.get(libc::WEXITSTATUS(status) as usize);
                return Err(match need {
                    Some(need) if libc::WIFEXITED(status) => Error::other(forbidden(need)),
                    _ => Error::other(forbidden("tracing")),
                });
            }
            tracee.set_options(OPTIONS)?;
            tracee.set_blocked_signals(0)?;
            stop = self.run(tracee, Resume::ToNextCall, 0)?;
        }
        let at = tracee.registers()?;
        self.call(tracee, &at, Sysno::execve, &at.arguments())?;
        Ok(tracee)
    }

    fn next_change(&mut self) -> Result<(i32, i32)> {
        let (thread, status) = sys::wait()?;
        if !libc::WIFSTOPPED(status) {
            self.threads.remove(&thread);
            self.calling.remove(&thread);
        } else if !self.threads.contains_key(&thread) {
            self.early.insert(thread);
        }
        Ok((thread, status))
    }

    fn wait_for(&mut self, tracee: Tracee) -> Result<Stop> {
        loop {
            let (thread, status) = self.next_change()?;
            if thread != tracee.thread {
                continue;
            }
            if !libc::WIFSTOPPED(status) {
                return Ok(Stop::Ended(status));
            }
            return Ok(match (status >> 16, libc::WSTOPSIG(status)) {
                (libc::PTRACE_EVENT_SECCOMP, _) => {
                    self.calling.insert(thread);
                    Stop::Call
                }
                (0, signal) if signal == libc::SIGTRAP | 0x80 => Stop::EndOfCall,
                (0, libc::SIGSYS) if tracee.signal_info()?[2] == SYS_SECCOMP => Stop::Call,
                (0, signal) => Stop::Signal(signal),
                _ => Stop::Event,
            });
        }
    }

    /// Runs a thread until it stops. If a signal has stopped it, it gets `signal` in place of that one.
    ///
    /// A thread that is stopped before a call makes the one in its registers.
    pub(crate) fn run(&mut self, tracee: Tracee, how: Resume, signal: i32) -> Result<Stop> {
        self.calling.remove(&tracee.thread);
        let blocked = if how == Resume::ToEndOfCall { 0 } else { tracee.blocked_signals()? };
        if how == Resume::ToNextCall {
            self.watchdog.watch(Some(tracee));
        }
        let stop = tracee.resume(how, signal).and_then(|()| self.wait_for(tracee));
        self.watchdog.watch(None);
        let stop = stop?;
        if stop == Stop::Call && self.is_trapped(tracee) {
            // Linux has unblocked the signal to raise it.
            let unblocked = blocked & (1 << (libc::SIGSYS - 1));
            tracee.set_blocked_signals(tracee.blocked_signals()? | unblocked)?;
            // For Linux the call is over, so the signal of a single step is pending. The program must not get it.
            if how == Resume::OneInstruction {
                self.run_to(tracee, Stop::Signal(libc::SIGTRAP))?;
            }
        }
        Ok(stop)
    }

    /// Whether the call at which a thread has just stopped has raised `SIGSYS`.
    pub(crate) fn is_trapped(&self, tracee: Tracee) -> bool {
        !self.calling.contains(&tracee.thread)
    }

    /// Runs a thread to a stop that is a few instructions away.
    pub(crate) fn run_to(&mut self, tracee: Tracee, wanted: Stop) -> Result<()> {
        let how = if wanted == Stop::EndOfCall { Resume::ToEndOfCall } else { Resume::ToNextCall };
        let mut interrupted_at = None;
        loop {
            match self.run(tracee, how, 0)? {
                stop if stop == wanted => return Ok(()),
                Stop::Event => {}
                // A program that has replaced these instructions could run for ever.
                Stop::Signal(libc::SIGSTOP) => {
                    let used = tracee.processor_time();
                    if used > *interrupted_at.get_or_insert(used) + Duration::from_secs(1) {
                        break;
                    }
                }
                _ => break,
            }
        }
        // Its registers may hold a call that it must not make.
        self.kill(tracee);
        Err(Error::from_raw_os_error(libc::ESRCH))
    }

    /// Prepares a call. `at` are the registers after any `syscall` instruction of the thread.
    fn load(
        &mut self,
        tracee: Tracee,
        at: &Registers,
        call: Sysno,
        arguments: &[u64],
    ) -> Result<()> {
        if !self.calling.contains(&tracee.thread) {
            tracee.set_registers(&at.repeating(Sysno::getpid as u64))?;
            self.run_to(tracee, Stop::Call)?;
        }
        let mut all = [0; 6];
        all[..arguments.len()].copy_from_slice(arguments);
        tracee.set_registers(&at.calling(call as u64, all))
    }

    /// Lets a thread make a real call. Its registers are not restored.
    pub(crate) fn call(
        &mut self,
        tracee: Tracee,
        at: &Registers,
        call: Sysno,
        arguments: &[u64],
    ) -> Result<u64> {
        self.load(tracee, at, call, arguments)?;
        self.run_to(tracee, Stop::EndOfCall)?;
        match tracee.registers()?.rax as i64 {
            error @ -4095..0 => Err(Error::from_raw_os_error(-error as i32)),
            result => Ok(result as u64),
        }
    }

    /// Lets a thread call `clone`. The new one is ready to return from it.
    pub(crate) fn clone_of(
        &mut self,
        parent: Tracee,
        at: &Registers,
        flags: i32,
        stack: u64,
        tls: u64,
    ) -> Result<Tracee> {
        let is_thread = flags & libc::CLONE_THREAD != 0;
        // As a child of the tracer, a process sends its parent no real signal.
        let flags = if is_thread { flags } else { flags | libc::CLONE_PARENT | libc::SIGCHLD };
        let thread = loop {
            match self.call(parent, at, Sysno::clone, &[flags as u64, stack, 0, 0, tls]) {
                Err(error) if error.raw_os_error() == Some(ERESTARTNOINTR) => {}
                result => break result? as i32,
            }
        };
        let child = Tracee { process: if is_thread { parent.process } else { thread }, thread };
        self.threads.insert(thread, child.process);
        if !self.early.remove(&thread) {
            self.wait_for(child)?;
        }
        let given = child.registers()?;
        let mut registers = at.returning(0);
        registers.rsp = given.rsp;
        registers.fs_base = given.fs_base;
        child.set_registers(&registers)?;
        Ok(child)
    }

    /// Ends a thread. The first one of a process only stays stopped, because Linux reports its end last.
    pub(crate) fn end_thread(&mut self, tracee: Tracee, at: &Registers) -> Result<()> {
        if tracee.thread != tracee.process {
            self.load(tracee, at, Sysno::exit, &[])?;
            self.run_to(tracee, Stop::Ended(0))?;
        }
        Ok(())
    }

    /// Ends the process of a thread.
    pub(crate) fn kill(&mut self, Tracee { process, .. }: Tracee) {
        if self.threads.contains_key(&process) {
            let first = Tracee { process, thread: process };
            self.spent += first.processor_time();
            let _ = first.send_signal(libc::SIGKILL);
            while self.threads.contains_key(&process) && self.next_change().is_ok() {}
        }
    }

    pub(crate) fn kill_all(&mut self) {
        for process in self.processes() {
            self.kill(process);
        }
    }

    fn processes(&self) -> Vec<Tracee> {
        let all = self.threads.iter().map(|(&thread, &process)| Tracee { process, thread });
        all.filter(|tracee| tracee.thread == tracee.process).collect()
    }

    pub(crate) fn processor_time(&self) -> Duration {
        self.spent + self.processes().into_iter().map(Tracee::processor_time).sum()
    }

    pub(crate) fn use_more_memory_than(&self, bytes: u64) -> bool {
        let sum = |of: fn(Tracee) -> u64| self.processes().into_iter().map(of).sum::<u64>();
        // The first sum is quick, but counts a shared page once for each process.
        sum(Tracee::resident_memory) > bytes && sum(Tracee::proportional_memory) > bytes
    }
}

impl Drop for Children {
    fn drop(&mut self) {
        self.kill_all();
    }
}

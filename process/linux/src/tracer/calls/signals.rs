//! Signals (signal(7)). They are pending in the tracer, and a real one is sent only to enter a handler. Linux keeps the masks.

use syscalls::Sysno;

use super::time::Unit;
use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Halt, OnSignal, Result, fail};
use crate::tracer::pacing::Work;
use crate::tracer::process::{Id, USER};
use crate::tracer::real::{SignalInfo, Stop};

const DEFAULT: u64 = libc::SIG_DFL as u64;
const IGNORE: u64 = libc::SIG_IGN as u64;
/// From this number on, equal signals queue up.
const FIRST_REAL_TIME: i32 = 32;
const LONGEST_QUEUE: usize = 1024;

#[derive(Clone, Copy, Default)]
pub(crate) struct Action {
    handler: u64,
    flags: i32,
    /// The whole `sigaction`.
    pub words: [u64; 4],
}

impl Action {
    pub(super) const fn survives_exec(self) -> bool {
        self.handler == IGNORE
    }

    pub(crate) const fn is_caught(self) -> bool {
        self.handler != DEFAULT
    }

    /// Without job control, the signals of a terminal stop no process.
    const fn ignores(self, number: i32) -> bool {
        let is_harmless = matches!(
            number,
            libc::SIGCHLD
                | libc::SIGURG
                | libc::SIGWINCH
                | libc::SIGCONT
                | libc::SIGTSTP
                | libc::SIGTTIN
                | libc::SIGTTOU
        );
        self.handler == IGNORE || self.handler == DEFAULT && is_harmless
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Signal {
    number: i32,
    code: i32,
    /// A process or a timer.
    sender: Id,
    /// The status of a child, or the value of a timer.
    value: u64,
    /// Whether any thread of its process may take it.
    is_for_process: bool,
}

pub(super) const fn bit(number: i32) -> u64 {
    1 << (number - 1)
}

impl Signal {
    pub(crate) const fn new(number: i32, code: i32, sender: Id, value: u64) -> Self {
        Self { number, code, sender, value, is_for_process: false }
    }

    pub(super) const fn of_child(child: Id, status: i32) -> Self {
        if libc::WIFEXITED(status) {
            Self::new(libc::SIGCHLD, libc::CLD_EXITED, child, libc::WEXITSTATUS(status) as u64)
        } else {
            Self::new(libc::SIGCHLD, libc::CLD_KILLED, child, libc::WTERMSIG(status) as u64)
        }
    }

    pub(super) fn info(self) -> SignalInfo {
        let user =
            if matches!(self.code, libc::SI_TIMER | libc::SI_KERNEL) { 0 } else { USER as i32 };
        let mut info = SignalInfo::default();
        info[..8].copy_from_slice(&[
            self.number,
            0,
            self.code,
            0,
            self.sender,
            user,
            self.value as i32,
            (self.value >> 32) as i32,
        ]);
        info
    }
}

impl Tracer {
    fn action(&mut self, number: i32) -> Action {
        self.process().actions.get(&number).copied().unwrap_or_default()
    }

    pub(crate) fn send_signal(&mut self, id: Id, only: Option<Id>, signal: Signal) -> Result {
        let mut threads = self.threads_of(id);
        threads.retain(|thread| only.is_none_or(|only| only == *thread));
        if signal.number == 0 || threads.is_empty() {
            return Ok(());
        }
        if signal.number == libc::SIGKILL {
            return self.end_process(id, libc::SIGKILL);
        }
        // Linux prefers the first thread. Python relies on that, because only this one runs its handlers.
        let mut taker = only;
        for id in threads.into_iter().rev() {
            let thread = &self.threads[&id];
            let open = match &thread.call {
                Some(call) => {
                    call.awaited_signals
                        | !call.mask.map_or_else(
                            || thread.tracee.blocked_signals(),
                            |mask| thread.tracee.word(mask),
                        )?
                }
                None => !thread.tracee.blocked_signals()?,
            };
            if open & bit(signal.number) != 0 {
                taker = Some(id);
            }
        }
        let queue = if let Some(taker) = taker {
            self.scheduler.wake_thread(taker);
            self.threads.get_mut(&taker).map(|thread| &mut thread.signals)
        } else {
            self.processes.get_mut(&id).map(|process| &mut process.signals)
        };
        if let Some(queue) = queue
            && queue.len() < LONGEST_QUEUE
            && (signal.number >= FIRST_REAL_TIME
                || queue.iter().all(|pending| pending.number != signal.number))
        {
            queue.push(Signal { is_for_process: only.is_none(), ..signal });
        }
        self.wake_signalfds(id, signal.number)
    }

    pub(crate) fn tell_parent(&mut self, parent: Id, child: Id, status: i32) -> Result {
        let action =
            self.processes.get(&parent).and_then(|process| process.actions.get(&libc::SIGCHLD));
        if action.is_some_and(|action| {
            action.handler == IGNORE || action.flags & libc::SA_NOCLDWAIT != 0
        }) {
            self.processes.remove(&child);
        }
        self.wake_process(parent);
        self.send_signal(parent, None, Signal::of_child(child, status))
    }

    fn pending(&self) -> impl Iterator<Item = Signal> {
        self.threads[&self.running]
            .signals
            .iter()
            .chain(&self.processes[&self.kernel.process].signals)
            .copied()
    }

    pub(super) fn first_pending(&self, among: u64) -> Option<Signal> {
        self.pending()
            .filter(|signal| among & bit(signal.number) != 0)
            .min_by_key(|signal| signal.number)
    }

    pub(super) fn take_pending(&mut self, signal: Signal) {
        let queue = if self.thread().signals.contains(&signal) {
            &mut self.thread().signals
        } else {
            &mut self.process().signals
        };
        queue.extract_if(.., |pending| *pending == signal).next();
    }

    /// The signal that the running thread gets next, under the mask at this address or its own.
    pub(crate) fn next_signal(&mut self, mask: Option<u64>) -> Result<Option<Signal>> {
        if self.pending().next().is_none() {
            return Ok(None);
        }
        let blocked =
            mask.map_or_else(|| self.tracee.blocked_signals(), |mask| self.tracee.word(mask))?;
        while let Some(signal) = self.first_pending(!blocked) {
            if !self.action(signal.number).ignores(signal.number) {
                return Ok(Some(signal));
            }
            self.take_pending(signal);
        }
        Ok(None)
    }

    /// Returns the signal with which the running thread is to go on, or 0. A signal without a handler ends its process.
    pub(crate) fn prepare_signal(&mut self) -> Result<i32> {
        if self.thread().entering.is_none() {
            match self.next_signal(None)? {
                Some(signal) => self.deliver(signal, None)?,
                None => self.pass_on_signals()?,
            }
        }
        Ok(self
            .threads
            .get_mut(&self.running)
            .and_then(|thread| thread.entering.take())
            .unwrap_or(0))
    }

    /// Gives the process back the signals for which the running thread was chosen, and which it has blocked since.
    fn pass_on_signals(&mut self) -> Result {
        while let Some(place) =
            self.thread().signals.iter().position(|signal| signal.is_for_process)
        {
            let signal = self.thread().signals.remove(place);
            self.send_signal(self.kernel.process, None, signal)?;
        }
        Ok(())
    }

    fn deliver(&mut self, signal: Signal, mask: Option<u64>) -> Result {
        self.take_pending(signal);
        if self.action(signal.number).handler != DEFAULT {
            let registers = self.tracee.registers()?;
            self.tracee.send_signal(signal.number)?;
            if let Some(mask) = mask {
                // This call is interrupted at once. Linux then restores the thread's own mask after the handler.
                let _ = self.real_call(Sysno::rt_sigsuspend, &[mask, size_of::<u64>() as u64]);
                self.tracee.set_registers(&registers)?;
            }
            self.children.run_to(self.tracee, Stop::Signal(signal.number))?;
            self.tracee.set_signal_info(&signal.info())?;
        }
        self.handle_fault(signal.number)
    }

    /// Acts on a signal at which the running thread has stopped.
    pub(crate) fn handle_fault(&mut self, number: i32) -> Result {
        let action = self.action(number);
        if matches!(action.handler, DEFAULT | IGNORE) {
            return self.end_process(self.kernel.process, number);
        }
        if action.flags & libc::SA_RESETHAND != 0 {
            self.process().actions.remove(&number);
        }
        self.thread().entering = Some(number);
        Ok(())
    }

    /// Ends the wait of a call, for the next signal.
    pub(crate) fn interrupt_call(&mut self, signal: Signal, on_signal: OnSignal) -> Answer {
        self.leave_futex(self.running);
        self.leave_semop(self.running);
        let at = self.call.at;
        let registers = if self.call.messages > 0 {
            at.returning(self.call.messages)
        } else if self.call.done > 0 {
            at.returning(self.call.done as u64)
        } else if on_signal == OnSignal::Restarts
            && self.action(signal.number).flags & libc::SA_RESTART != 0
        {
            at.repeating(at.orig_rax)
        } else {
            at.returning(-i64::from(libc::EINTR) as u64)
        };
        self.tracee.set_registers(&registers)?;
        self.deliver(signal, self.call.mask)?;
        Err(Halt::NoReturn)
    }

    /// Lets the mask at this address, if any, apply while the call waits.
    pub(super) fn use_mask(&mut self, address: u64) -> Result {
        if address != 0 {
            self.tracee.word(address)?;
            self.call.mask = Some(address);
        }
        Ok(())
    }

    pub(super) fn sigaction(&mut self, number: i32, new: u64, old: u64) -> Result {
        // The old action may overwrite the new one.
        let given = self.tracee.words::<4>(new);
        self.real_call(Sysno::rt_sigaction, &[number as u64, new, old, size_of::<u64>() as u64])?;
        if let Ok(words @ [handler, flags, ..]) = given {
            let action = Action { handler, flags: flags as i32, words };
            self.process().actions.insert(number, action);
            while action.ignores(number)
                && let Some(signal) = self.first_pending(bit(number))
            {
                self.take_pending(signal);
            }
        }
        Ok(())
    }

    pub(super) fn sigprocmask(&self, how: i32, new: u64, old: u64) -> Result {
        let before = self.tracee.blocked_signals()?;
        if new != 0 {
            let given = self.tracee.word(new)?;
            self.tracee.set_blocked_signals(match how {
                libc::SIG_BLOCK => before | given,
                libc::SIG_UNBLOCK => before & !given,
                libc::SIG_SETMASK => given,
                _ => return fail(libc::EINVAL),
            })?;
        }
        Ok(self.tracee.put(old, &[before])?)
    }

    pub(super) fn sigpending(&self, result: u64) -> Result {
        Ok(self
            .tracee
            .put(result, &[self.pending().fold(0, |set, signal| set | bit(signal.number))])?)
    }

    pub(super) fn sigreturn(&mut self) -> Result {
        // Its result is a restored register, which may look like an error.
        let _ = self.real_call(Sysno::rt_sigreturn, &[]);
        Err(Halt::NoReturn)
    }

    pub(super) fn sigsuspend(&mut self, mask: u64) -> Result {
        self.use_mask(mask)?;
        Err(Halt::Wait(vec![], OnSignal::Fails))
    }

    pub(super) fn put_signal_info(&self, address: u64, info: &SignalInfo) -> Result {
        if address != 0 {
            self.tracee.write(address, info.map(i32::to_ne_bytes).as_flattened())?;
        }
        Ok(())
    }

    pub(super) fn sigtimedwait(&mut self, set: u64, result: u64, timeout: u64) -> Answer {
        self.call.work = Work::Waiting;
        self.call.awaited_signals = self.tracee.word(set)?;
        if let Some(signal) = self.first_pending(self.call.awaited_signals) {
            self.take_pending(signal);
            self.put_signal_info(result, &signal.info())?;
            return Ok(signal.number as u64);
        }
        if self.is_over(self.timeout(timeout, Unit::Nanos)?) {
            return fail(libc::EAGAIN);
        }
        Err(Halt::Wait(vec![], OnSignal::Fails))
    }

    fn own_signal(&mut self, number: i32, code: i32) -> Result<Signal> {
        self.call.work = Work::Waiting;
        match number {
            libc::SIGSTOP => Err(self.refusal("stopped a process with `SIGSTOP`")),
            0..=64 => Ok(Signal::new(number, code, self.kernel.process, 0)),
            _ => fail(libc::EINVAL),
        }
    }

    pub(super) fn kill(&mut self, target: Id, number: i32) -> Result {
        let signal = self.own_signal(number, libc::SI_USER)?;
        let processes = self.select_processes(self.process_of(target));
        if processes.is_empty() {
            return fail(libc::ESRCH);
        }
        processes.into_iter().try_for_each(|process| self.send_signal(process, None, signal))
    }

    pub(super) fn sigqueue(&mut self, id: Id, only: Option<Id>, number: i32, info: u64) -> Result {
        let [_, code, _, value] = self.tracee.words(info)?;
        let signal = Signal { value, ..self.own_signal(number, code as i32)? };
        if !self.sees_process(id) || only.is_some_and(|it| self.process_of(it) != id) {
            return fail(libc::ESRCH);
        }
        self.send_signal(id, only, signal)
    }

    pub(super) fn tgkill(&mut self, process: Option<Id>, thread: Id, number: i32) -> Result {
        let signal = self.own_signal(number, libc::SI_TKILL)?;
        match self.threads.get(&thread).map(|thread| thread.process) {
            Some(owner)
                if self.sees_process(owner) && process.is_none_or(|process| process == owner) =>
            {
                self.send_signal(owner, Some(thread), signal)
            }
            _ => fail(libc::ESRCH),
        }
    }
}

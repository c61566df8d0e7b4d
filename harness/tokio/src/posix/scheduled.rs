//! Answers the calls that only a node with its own process can make.

use std::any::Any;
use std::io::Result;
use std::sync::Arc;
use std::time::Duration;

use orrery_kernel::polling::{Epoll, Interest, Kind};
use orrery_kernel::posix::{to_flags, trigger, wanted};
use orrery_kernel::preemption::{Point, draw_slice};
use orrery_kernel::{Cause, Fd, RESERVED, Ready};
use orrery_seal::scheduler::{Gate, Scheduler, Thread, Timeout};
use orrery_seal::system::System;

use super::{Posix, call};
use crate::isolated::{self, report, scheduler};
use crate::kernel;
use crate::print;

/// Seals the thread that the scheduler has just chosen for the first time.
pub(crate) fn begin_thread() {
    scheduler::begin_thread();
    print::capture();
    orrery_seal::system::install(&Posix);
}

fn add_pollable(kind: Kind, flags: i32) -> Result<Fd> {
    call(|kernel| Ok(kernel.add_pollable(kind, flags & libc::O_NONBLOCK == 0)))
}

/// The `revents` of `poll`.
fn poll_one(fd: Fd, flags: u32) -> u32 {
    let ready = match fd {
        ..0 => Ok(Ready::EMPTY),
        // Real files and devices never make a call wait.
        0..=RESERVED => Ok(Ready::READABLE | Ready::WRITABLE),
        _ => call(|kernel| kernel.poll(fd)),
    };
    ready.map_or(libc::POLLNVAL.cast_unsigned().into(), |ready| to_flags(ready & wanted(flags)))
}

impl Scheduler for Posix {
    fn add_thread(&self, thread: Thread, gate: Arc<dyn Gate>) {
        scheduler::add_thread(thread, gate);
        self.preempt();
    }

    fn begin_thread(&self) {
        begin_thread();
    }

    fn end_thread(&self) {
        scheduler::end_thread();
    }

    fn join(&self, thread: Thread) {
        scheduler::join(thread);
    }

    fn wait(&self, address: usize, timeout: Timeout) -> bool {
        let is_woken = scheduler::wait(&[Cause::Address(address)], scheduler::deadline(timeout));
        self.preempt();
        is_woken
    }

    fn wake(&self, address: usize, most: usize) -> usize {
        scheduler::wake(Cause::Address(address), most)
    }

    fn sleep(&self, timeout: Timeout) {
        scheduler::wait(&[], scheduler::deadline(timeout));
        self.preempt();
    }

    fn preempt(&self) {
        scheduler::preempt(Point::OtherCall);
    }

    fn let_time_pass(&self) {
        scheduler::preempt(Point::BusyWait);
    }

    fn end_slice(&self) -> u32 {
        scheduler::preempt(Point::EndOfSlice);
        draw_slice()
    }

    fn new_epoll(&self) -> Result<Fd> {
        add_pollable(Kind::Epoll(Epoll::default()), 0)
    }

    fn control_epoll(
        &self,
        epoll: Fd,
        command: i32,
        fd: Fd,
        (token, flags): (u64, u32),
    ) -> Result<()> {
        if command == libc::EPOLL_CTL_DEL {
            return call(|kernel| kernel.remove_interest(epoll, fd));
        }
        let interest = Interest { token, wanted: wanted(flags), trigger: trigger(flags) };
        super::on(fd, |kernel| {
            kernel.set_interest(epoll, fd, interest, command == libc::EPOLL_CTL_ADD)
        })
    }

    fn wait_for_events(&self, epoll: Fd, most: usize, timeout: Timeout) -> Result<Vec<(u64, u32)>> {
        let deadline = scheduler::deadline(timeout);
        self.preempt();
        scheduler::apply_signals();
        let mut is_in_time = true;
        loop {
            let events = call(|kernel| kernel.take_events(epoll, most))?;
            if !events.is_empty() || !is_in_time {
                return Ok(events
                    .into_iter()
                    .map(|(token, ready)| (token, to_flags(ready)))
                    .collect());
            }
            is_in_time = scheduler::wait(&[Cause::Descriptor(epoll)], deadline);
        }
    }

    fn poll(&self, wanted: &[(Fd, u32)], timeout: Timeout) -> Vec<u32> {
        let deadline = scheduler::deadline(timeout);
        self.preempt();
        let causes: Vec<_> = wanted.iter().map(|&(fd, _)| Cause::Descriptor(fd)).collect();
        let mut is_in_time = true;
        loop {
            let found: Vec<_> = wanted.iter().map(|&(fd, flags)| poll_one(fd, flags)).collect();
            if found.iter().any(|flags| *flags != 0) || !is_in_time {
                return found;
            }
            is_in_time = scheduler::wait(&causes, deadline);
        }
    }

    fn new_counter(&self, count: u64, flags: i32) -> Result<Fd> {
        add_pollable(Kind::Counter { count, is_semaphore: flags & libc::EFD_SEMAPHORE != 0 }, flags)
    }

    fn new_timer(&self, flags: i32) -> Result<Fd> {
        add_pollable(Kind::Timer { due: None, interval: Duration::ZERO }, flags)
    }

    fn set_timer(&self, fd: Fd, first: Timeout, interval: Duration) -> Result<[Duration; 2]> {
        let first = first.map(scheduler::after_lead);
        call(|kernel| kernel.set_timer(fd, first, interval))
    }

    fn new_pipe(&self, flags: i32) -> Result<[Fd; 2]> {
        self.pair(libc::SOCK_STREAM | (flags & libc::O_NONBLOCK))
    }

    fn process_id(&self) -> i32 {
        scheduler::process_id()
    }

    fn thread_id(&self) -> i32 {
        scheduler::thread_id()
    }

    fn print(&self, bytes: &[u8]) {
        print::append(&String::from_utf8_lossy(bytes));
        if bytes.ends_with(b"\n") {
            scheduler::preempt(Point::LogLine);
        }
    }

    fn exit(&self, status: i32) -> ! {
        report::check_panic_hook("exits");
        // Exiting is a right response to an error of the disk.
        if status != 0 && kernel::try_with(|kernel| kernel.disk.has_failed) != Some(true) {
            fail_with_last_line(&format!("it exited with status {status}"));
        }
        isolated::stop()
    }

    fn abort(&self) -> ! {
        report::check_panic_hook("aborts");
        fail_with_last_line("it aborted")
    }

    fn begin_unwinding(&self, is_resumed: bool) -> bool {
        report::begin_unwinding(is_resumed)
    }

    fn panic(&self, payload: &(dyn Any + Send)) -> ! {
        let text = payload.downcast_ref::<String>().map(String::as_str);
        let message = text.or(payload.downcast_ref().copied());
        report::panic(message.unwrap_or("a panic without a message").into())
    }
}

/// A program usually prints why it ends.
fn fail_with_last_line(reason: &str) -> ! {
    report::fail(match print::last_line() {
        Some(line) => format!("{reason}, after printing: {line}"),
        None => reason.into(),
    })
}

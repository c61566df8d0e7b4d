//! Epoll, eventfd, timerfd and inotify, from which event loops are built. Only a node with threads has them.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::time::Duration;

use crate::inotify::Watcher;
use crate::{Errno, Fd, Kernel, Ready, Waiter, Waiters, WallJump};

const LARGEST_COUNT: u64 = u64::MAX - 1;
/// How many epolls may watch each other in a chain (`epoll_ctl(2)`).
const DEEPEST: usize = 5;

/// A descriptor that is neither a socket nor a file.
pub struct Pollable {
    pub(crate) kind: Kind,
    pub is_blocking: bool,
    pub on_jump: OnJump,
    /// Whether a jump has cancelled the timer, and no read has reported that.
    is_cancelled: bool,
    pub(crate) waiters: Waiters,
}

/// What a jump of the wall clock does to a timer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum OnJump {
    Nothing,
    Moves,
    /// It moves, and the next read fails.
    Cancels,
}

pub enum Kind {
    Epoll(Epoll),
    Watcher(Watcher),
    Counter {
        count: u64,
        is_semaphore: bool,
    },
    /// An interval of zero lets it expire once.
    Timer {
        due: Option<Duration>,
        interval: Duration,
    },
}

#[derive(Default)]
pub struct Epoll {
    /// `None` after the event of a [`Trigger::Once`].
    interests: BTreeMap<Fd, Option<Interest>>,
    /// The descriptors that may have an event.
    candidates: VecDeque<Fd>,
}

#[derive(Clone, Copy)]
pub struct Interest {
    pub token: u64,
    pub wanted: Ready,
    pub trigger: Trigger,
}

#[derive(Clone, Copy)]
pub enum Trigger {
    Level,
    Edge,
    Once,
}

impl Pollable {
    /// Lets an epoll look at `fd` again, if it watches it.
    fn mark(&mut self, fd: Fd) {
        if let Kind::Epoll(epoll) = &mut self.kind
            && epoll.interests.contains_key(&fd)
        {
            if !epoll.candidates.contains(&fd) {
                epoll.candidates.push_back(fd);
            }
            self.waiters.wake();
        }
    }
}

impl Kernel {
    pub fn add_pollable(&mut self, kind: Kind, is_blocking: bool) -> Fd {
        let fd = self.new_descriptor();
        self.pollables.insert(
            fd,
            Pollable {
                kind,
                is_blocking,
                on_jump: OnJump::Nothing,
                is_cancelled: false,
                waiters: Waiters::default(),
            },
        );
        fd
    }

    /// What can be done with any descriptor without waiting. Its next change is [signalled](crate::wakeups::signal).
    pub fn poll(&mut self, fd: Fd) -> io::Result<Ready> {
        let waiter = Waiter::Descriptor(fd);
        if self.sockets.has(fd) {
            return self.readiness(fd, waiter);
        }
        if self.files.has(fd) {
            return Ok(Ready::READABLE | Ready::WRITABLE);
        }
        let pollable = self.pollables.get(fd)?;
        pollable.waiters.add(waiter);
        Ok(match &pollable.kind {
            Kind::Counter { count: 0, .. } => Ready::WRITABLE,
            Kind::Counter { count: LARGEST_COUNT, .. } => Ready::READABLE,
            Kind::Counter { .. } => Ready::READABLE | Ready::WRITABLE,
            Kind::Timer { .. } if pollable.is_cancelled => Ready::READABLE,
            Kind::Watcher(watcher) if watcher.is_readable() => Ready::READABLE,
            Kind::Timer { due: None, .. } | Kind::Watcher(_) => Ready::EMPTY,
            Kind::Timer { due: Some(due), .. } if *due <= self.now => Ready::READABLE,
            Kind::Timer { due: Some(due), .. } => {
                self.alarms.entry(*due).or_default().add(waiter);
                Ready::EMPTY
            }
            Kind::Epoll(epoll) => {
                let mut candidates = epoll.candidates.clone().into_iter();
                if candidates.any(|watched| self.event(fd, watched).is_some()) {
                    Ready::READABLE
                } else {
                    Ready::EMPTY
                }
            }
        })
    }

    fn epoll(&mut self, fd: Fd) -> io::Result<&mut Epoll> {
        match &mut self.pollables.get(fd)?.kind {
            Kind::Epoll(epoll) => Ok(epoll),
            _ => Errno::Invalid.fail(),
        }
    }

    /// Whether `fd` is `epoll`, watches it through other epolls, or begins a chain of so many.
    fn closes_loop(&mut self, epoll: Fd, fd: Fd, depth: usize) -> bool {
        let Ok(inner) = self.epoll(fd) else { return false };
        let watched: Vec<Fd> = inner.interests.keys().copied().collect();
        depth == 1
            || self.pollables.are_same(epoll, fd)
            || watched.into_iter().any(|next| self.closes_loop(epoll, next, depth - 1))
    }

    /// Whether `fd` is this socket, or an epoll that watches it.
    pub fn is_or_watches(&mut self, fd: Fd, socket: Fd) -> bool {
        let mut all = vec![fd];
        all.extend(self.epoll(fd).iter().flat_map(|epoll| epoll.interests.keys()));
        all.into_iter().any(|other| self.sockets.are_same(other, socket))
    }

    /// Adds an interest if it `is_new`, and else changes it.
    pub fn set_interest(
        &mut self,
        epoll: Fd,
        fd: Fd,
        interest: Interest,
        is_new: bool,
    ) -> io::Result<()> {
        if !self.sockets.has(fd) && !self.pollables.has(fd) {
            return Errno::NotPermitted.fail();
        }
        if is_new && fd != epoll && self.closes_loop(epoll, fd, DEEPEST) {
            return Errno::Loop.fail();
        }
        let interests = &mut self.epoll(epoll)?.interests;
        match (is_new, interests.contains_key(&fd)) {
            _ if fd == epoll => return Errno::Invalid.fail(),
            (true, true) => return Errno::Exists.fail(),
            (false, false) => return Errno::NotFound.fail(),
            _ => interests.insert(fd, Some(interest)),
        };
        self.pollables.get(epoll)?.mark(fd);
        Ok(())
    }

    pub fn remove_interest(&mut self, epoll: Fd, fd: Fd) -> io::Result<()> {
        self.epoll(epoll)?.interests.remove(&fd).ok_or(Errno::NotFound)?;
        Ok(())
    }

    pub(crate) fn remove_from_epolls(&mut self, fd: Fd) {
        for pollable in self.pollables.all() {
            if let Kind::Epoll(epoll) = &mut pollable.kind {
                epoll.interests.remove(&fd);
                epoll.candidates.retain(|other| *other != fd);
            }
        }
    }

    /// Tells all epolls that a descriptor has changed.
    pub(crate) fn mark_changed(&mut self, fd: Fd) {
        for pollable in self.pollables.all() {
            pollable.mark(fd);
        }
    }

    fn event(&mut self, epoll: Fd, fd: Fd) -> Option<(Interest, Ready)> {
        let interest = (*self.epoll(epoll).ok()?.interests.get(&fd)?)?;
        let ready = self.poll(fd).ok()? & interest.wanted;
        (!ready.is_empty()).then_some((interest, ready))
    }

    /// The tokens and the readiness of up to `most` events. The epoll's next change is signalled.
    pub fn take_events(&mut self, epoll: Fd, most: usize) -> io::Result<Vec<(u64, Ready)>> {
        self.pollables.get(epoll)?.waiters.add(Waiter::Descriptor(epoll));
        let mut events = vec![];
        let mut unseen = self.epoll(epoll)?.candidates.len();
        while unseen > 0
            && events.len() < most
            && let Some(fd) = self.epoll(epoll)?.candidates.pop_front()
        {
            unseen -= 1;
            let Some((interest, ready)) = self.event(epoll, fd) else { continue };
            events.push((interest.token, ready));
            match interest.trigger {
                Trigger::Level => self.epoll(epoll)?.candidates.push_back(fd),
                Trigger::Once => drop(self.epoll(epoll)?.interests.insert(fd, None)),
                Trigger::Edge => {}
            }
        }
        Ok(events)
    }

    /// Reads a counter, or how often a timer has expired.
    pub fn take_count(&mut self, fd: Fd) -> io::Result<u64> {
        let pollable = self.pollables.get(fd)?;
        if std::mem::take(&mut pollable.is_cancelled) {
            pollable.waiters.wake();
            return Errno::Cancelled.fail();
        }
        match &mut pollable.kind {
            Kind::Epoll(_) | Kind::Watcher(_) => Errno::Invalid.fail(),
            Kind::Counter { count: 0, .. } => Errno::WouldBlock.fail(),
            Kind::Counter { count, is_semaphore } => {
                let taken = if *is_semaphore { 1 } else { *count };
                *count -= taken;
                Ok(taken)
            }
            Kind::Timer { due, interval } => {
                let first = due.take_if(|due| *due <= self.now).ok_or(Errno::WouldBlock)?;
                if interval.is_zero() {
                    return Ok(1);
                }
                let count = 1 + self.now.saturating_sub(first).as_nanos() / interval.as_nanos();
                *due = Some(
                    first.saturating_add(Duration::from_nanos_u128(count * interval.as_nanos())),
                );
                // An epoll sets the next alarm when it looks at the timer.
                pollable.waiters.wake();
                Ok(count as u64)
            }
        }
    }

    pub fn add_count(&mut self, fd: Fd, more: u64) -> io::Result<()> {
        let pollable = self.pollables.get(fd)?;
        let Kind::Counter { count, .. } = &mut pollable.kind else { return Errno::Invalid.fail() };
        *count =
            count.checked_add(more).filter(|sum| *sum <= LARGEST_COUNT).ok_or(Errno::WouldBlock)?;
        pollable.waiters.wake();
        Ok(())
    }

    /// Moves the timers that are set to a time of the wall clock.
    pub fn move_timers(&mut self, jump: WallJump) {
        for pollable in self.pollables.all().filter(|it| it.on_jump != OnJump::Nothing) {
            if let Kind::Timer { due: Some(due), .. } = &mut pollable.kind {
                *due = jump.moved(*due);
            }
            pollable.is_cancelled = pollable.on_jump == OnJump::Cancels;
            pollable.waiters.wake();
        }
    }

    /// The remaining time and the interval.
    pub fn timer(&mut self, fd: Fd) -> io::Result<[Duration; 2]> {
        let Kind::Timer { due, interval } = self.pollables.get(fd)?.kind else {
            return Errno::Invalid.fail();
        };
        Ok([due.unwrap_or_default().saturating_sub(self.now), interval])
    }

    /// Returns those from before.
    pub fn set_timer(
        &mut self,
        fd: Fd,
        first: Option<Duration>,
        then: Duration,
    ) -> io::Result<[Duration; 2]> {
        let pollable = self.pollables.get(fd)?;
        let Kind::Timer { due, interval } = &mut pollable.kind else {
            return Errno::Invalid.fail();
        };
        let before = [due.unwrap_or_default().saturating_sub(self.now), *interval];
        *due = first.map(|first| self.now.saturating_add(first));
        *interval = then;
        pollable.is_cancelled = false;
        pollable.waiters.wake();
        Ok(before)
    }
}

//! Clocks, sleeps and timers.

use std::time::Duration;

use orrery_kernel::polling::{Kind, OnJump};
use orrery_kernel::{WallJump, earlier};

use super::Signal;
use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Halt, OnSignal, Result, fail};
use crate::tracer::clock::is_wall_clock;
use crate::tracer::pacing::Work;
use crate::tracer::process::Id;

/// Longer times are cut to this, so that sums cannot overflow.
pub(super) const LONGEST: Duration = Duration::from_secs(1 << 34);
/// The id of the timer of `alarm` and `setitimer`.
pub(super) const ALARM: i32 = -1;

/// That of the second field of a `timeval` or a `timespec`, in nanoseconds.
#[derive(Clone, Copy)]
pub(super) enum Unit {
    Micros = 1_000,
    Nanos = 1,
}

impl Unit {
    pub(super) const fn encode(self, time: Duration) -> [u64; 2] {
        [time.as_secs(), time.subsec_nanos() as u64 / self as u64]
    }
}

/// A negative timeout never ends.
pub(super) fn millis(timeout: i32) -> Option<Duration> {
    timeout.try_into().ok().map(Duration::from_millis)
}

/// Only a time of the wall clock follows its jumps. A duration does not (`clock_settime(2)`).
const fn follows_jumps(clock: i32, flags: i32) -> bool {
    is_wall_clock(clock) && flags & libc::TIMER_ABSTIME != 0
}

/// A timer that sends a signal.
#[derive(Clone)]
pub(crate) struct Timer {
    clock: i32,
    signal: Signal,
    thread: Option<Id>,
    due: Option<Duration>,
    interval: Duration,
    is_on_wall_clock: bool,
}

impl Timer {
    const fn new(clock: i32, signal: Signal) -> Self {
        Self {
            clock,
            signal,
            thread: None,
            due: None,
            interval: Duration::ZERO,
            is_on_wall_clock: false,
        }
    }
}

impl Tracer {
    pub(super) fn duration(&self, address: u64, unit: Unit) -> Result<Duration> {
        let [seconds, part] = self.tracee.words(address)?;
        if (seconds as i64) < 0 || (part as i64) < 0 {
            return fail(libc::EINVAL);
        }
        let part = match unit {
            Unit::Micros => Duration::from_micros(part),
            Unit::Nanos if part < 1_000_000_000 => Duration::from_nanos(part),
            Unit::Nanos => return fail(libc::EINVAL),
        };
        Ok((Duration::from_secs(seconds) + part).min(LONGEST))
    }

    pub(super) fn timeout(&self, address: u64, unit: Unit) -> Result<Option<Duration>> {
        if address == 0 { Ok(None) } else { self.duration(address, unit).map(Some) }
    }

    /// Linux ignores that the memory may be read-only.
    pub(super) fn put_time_left(&self, address: u64, unit: Unit) {
        if !self.call.is_first_attempt() {
            let _ = self.tracee.put(address, &unit.encode(self.time_left()));
        }
    }

    fn read_clock(&mut self, clock: i32) -> Result<Duration> {
        self.call.work = Work::Polling;
        self.thread().pace.count_reading();
        self.clock.read(clock)
    }

    pub(super) fn clock_gettime(&mut self, clock: i32, result: u64, unit: Unit) -> Result {
        let now = self.read_clock(clock)?;
        Ok(self.tracee.put(result, &unit.encode(now))?)
    }

    pub(super) fn gettimeofday(&mut self, result: u64, zone: u64) -> Result {
        self.tracee.put(zone, &[0])?;
        self.clock_gettime(libc::CLOCK_REALTIME, result, Unit::Micros)
    }

    pub(super) fn clock_getres(&self, clock: i32, result: u64) -> Result {
        self.clock.peek(clock)?;
        Ok(self.tracee.put(result, &[0, 1])?)
    }

    pub(super) fn time(&mut self, result: u64) -> Answer {
        let seconds = self.read_clock(libc::CLOCK_REALTIME)?.as_secs();
        self.tracee.put(result, &[seconds])?;
        Ok(seconds)
    }

    pub(super) fn times(&mut self, result: u64) -> Answer {
        let ticks = |time: Duration| time.as_millis() as u64 / 10;
        self.tracee.put(result, &[ticks(self.clock.since_start()), 0, 0, 0])?;
        self.read_clock(libc::CLOCK_MONOTONIC).map(ticks)
    }

    pub(super) fn nanosleep(&mut self, clock: i32, flags: i32, time: u64, rest: u64) -> Result {
        let is_absolute = flags & libc::TIMER_ABSTIME != 0;
        let mut time = self.duration(time, Unit::Nanos)?;
        if is_absolute {
            time = self.clock.until(clock, time)?;
            self.call.is_on_wall_clock = is_wall_clock(clock);
        }
        if self.is_over(Some(time)) {
            self.call.work =
                if self.call.is_first_attempt() { Work::Yielding } else { Work::Waiting };
            return Ok(());
        }
        if !is_absolute && self.next_signal(None)?.is_some() {
            self.tracee.put(rest, &Unit::Nanos.encode(self.time_left().min(time)))?;
        }
        Err(Halt::Wait(vec![], OnSignal::Fails))
    }

    /// Reads an `itimerspec` or an `itimerval`: when the timer is first due by the kernel's clock, and its interval.
    fn schedule(
        &mut self,
        address: u64,
        unit: Unit,
        clock: i32,
        flags: i32,
    ) -> Result<(Option<Duration>, Duration)> {
        let interval = self.duration(address, unit)?;
        let mut first = self.duration(address + 16, unit)?;
        if first.is_zero() {
            return Ok((None, interval));
        }
        if flags & libc::TIMER_ABSTIME != 0 {
            first = self.clock.until(clock, first)?;
        }
        Ok((Some(self.clock.deadline(first)), interval))
    }

    fn put_schedule(&self, address: u64, unit: Unit, [rest, interval]: [Duration; 2]) -> Result {
        Ok(self.tracee.put(address, [unit.encode(interval), unit.encode(rest)].as_flattened())?)
    }

    pub(super) fn timerfd_create(&mut self, clock: i32, flags: i32) -> Answer {
        self.clock.peek(clock)?;
        let number =
            self.add_pollable(Kind::Timer { due: None, interval: Duration::ZERO }, flags)?;
        let fd = self.fd(number as i32)?;
        self.about(fd).clock = clock;
        Ok(number)
    }

    pub(super) fn timerfd_settime(
        &mut self,
        number: i32,
        flags: i32,
        new: u64,
        old: u64,
    ) -> Result {
        let fd = self.fd(number)?;
        let clock = self.about(fd).clock;
        let (due, interval) = self.schedule(new, Unit::Nanos, clock, flags)?;
        let before = self.kernel.set_timer(
            fd,
            due.map(|due| due.saturating_sub(self.kernel.now)),
            interval,
        )?;
        self.kernel.pollables.get(fd)?.on_jump = if !follows_jumps(clock, flags) {
            OnJump::Nothing
        } else if flags & libc::TFD_TIMER_CANCEL_ON_SET == 0 {
            OnJump::Moves
        } else {
            OnJump::Cancels
        };
        self.put_schedule(old, Unit::Nanos, before)
    }

    pub(super) fn timerfd_gettime(&mut self, number: i32, result: u64) -> Result {
        let fd = self.fd(number)?;
        let schedule = self.kernel.timer(fd)?;
        self.put_schedule(result, Unit::Nanos, schedule)
    }

    fn timer(&mut self, id: i32) -> Result<&mut Timer> {
        self.process().timers.get_mut(&id).ok_or(Halt::Error(libc::EINVAL))
    }

    fn alarm_timer(&mut self) -> &mut Timer {
        let signal = Signal::new(libc::SIGALRM, libc::SI_KERNEL, 0, 0);
        self.process().timers.entry(ALARM).or_insert(Timer::new(libc::CLOCK_MONOTONIC, signal))
    }

    pub(super) fn put_timer(&mut self, id: i32, result: u64, unit: Unit) -> Result {
        let Timer { due, interval, .. } = *self.timer(id)?;
        self.put_schedule(
            result,
            unit,
            [due.unwrap_or_default().saturating_sub(self.kernel.now), interval],
        )
    }

    fn set_timer(&mut self, id: i32, flags: i32, [new, old]: [u64; 2], unit: Unit) -> Result {
        let clock = self.timer(id)?.clock;
        let (due, interval) = self.schedule(new, unit, clock, flags)?;
        self.put_timer(id, old, unit)?;
        let timer = self.timer(id)?;
        timer.due = due;
        timer.interval = interval;
        timer.is_on_wall_clock = follows_jumps(clock, flags);
        Ok(())
    }

    pub(super) fn alarm(&mut self, seconds: u32) -> u64 {
        let due = if seconds == 0 {
            None
        } else {
            Some(self.clock.deadline(Duration::from_secs(seconds.into())))
        };
        let timer = self.alarm_timer();
        timer.interval = Duration::ZERO;
        let Some(before) = std::mem::replace(&mut timer.due, due) else { return 0 };
        (before.saturating_sub(self.kernel.now) + Duration::from_millis(500)).as_secs().max(1)
    }

    pub(super) fn getitimer(&mut self, which: i32, result: u64) -> Result {
        if which != libc::ITIMER_REAL {
            return Err(self.decline_harmless("a timer of processor time", libc::EINVAL));
        }
        self.alarm_timer();
        self.put_timer(ALARM, result, Unit::Micros)
    }

    pub(super) fn setitimer(&mut self, which: i32, new: u64, old: u64) -> Result {
        self.getitimer(which, 0)?;
        self.set_timer(ALARM, 0, [new, old], Unit::Micros)
    }

    pub(super) fn timer_create(&mut self, clock: i32, event: u64, result: u64) -> Result {
        self.clock.peek(clock)?;
        let id = self.process().timers.keys().next_back().map_or(0, |last| last + 1);
        let mut timer =
            Timer::new(clock, Signal::new(libc::SIGALRM, libc::SI_TIMER, id, id as u64));
        if event != 0 {
            let value = self.tracee.word(event)?;
            let number = match (self.tracee.int(event + 8)?, self.tracee.int(event + 12)?) {
                (_, libc::SIGEV_NONE) => 0,
                (number @ 1..=64, libc::SIGEV_SIGNAL) => number,
                (number @ 1..=64, libc::SIGEV_THREAD_ID) => {
                    timer.thread = Some(self.tracee.int(event + 16)?);
                    number
                }
                _ => return fail(libc::EINVAL),
            };
            timer.signal = Signal::new(number, libc::SI_TIMER, id, value);
        }
        self.process().timers.insert(id, timer);
        Ok(self.tracee.put_int(result, id)?)
    }

    pub(super) fn timer_settime(&mut self, id: i32, flags: i32, new: u64, old: u64) -> Result {
        self.set_timer(id, flags, [new, old], Unit::Nanos)
    }

    pub(super) fn timer_delete(&mut self, id: i32) -> Result {
        self.timer(id)?;
        self.process().timers.remove(&id);
        Ok(())
    }

    /// Lets all that waits for a time of the wall clock follow its jump.
    pub(crate) fn move_deadlines(&mut self, jump: WallJump) {
        for (id, thread) in &mut self.threads {
            if let Some(call) = &mut thread.call
                && call.is_on_wall_clock
                && let Some(due) = &mut call.deadline
            {
                *due = jump.moved(*due);
                self.scheduler.move_deadline(*id, *due);
            }
        }
        for timer in self.processes.values_mut().flat_map(|process| process.timers.values_mut()) {
            if timer.is_on_wall_clock {
                timer.due = timer.due.map(|due| jump.moved(due));
            }
        }
        self.kernel.move_timers(jump);
    }

    pub(crate) fn next_timer(&self) -> Option<Duration> {
        self.processes
            .values()
            .flat_map(|process| process.timers.values())
            .map(|timer| timer.due)
            .fold(None, earlier)
    }

    pub(crate) fn fire_timers(&mut self) -> Result {
        let mut fired = vec![];
        for (id, process) in &mut self.processes {
            for timer in process.timers.values_mut() {
                if timer.due.take_if(|due| *due <= self.kernel.now).is_some() {
                    fired.push((*id, timer.thread, timer.signal));
                    if !timer.interval.is_zero() {
                        timer.due = Some(self.clock.deadline(timer.interval));
                    }
                }
            }
        }
        fired
            .into_iter()
            .try_for_each(|(process, thread, signal)| self.send_signal(process, thread, signal))
    }
}

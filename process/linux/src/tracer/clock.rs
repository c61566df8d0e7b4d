//! The clocks that programs read.
//!
//! An event takes no simulated time, but programs expect two readings to differ. So each reading adds a little, and the time until
//! the next event uses that lead up.

use std::time::Duration;

use orrery_kernel::{Clocks, WallJump, random};

use super::call::{Result, fail};
use super::image::CLOCK_PAGE;
use super::process::Id;
use super::real::Tracee;

/// What a reading adds, on average.
const STEP: Duration = Duration::from_nanos(100);
/// How often a process may read the clocks without a system call, on average.
const READINGS: u64 = 64;
/// The nanoseconds by which Linux may delay a timer, to wake several threads at once.
const TIMER_SLACK: u128 = 50_000;
/// The command starts up to so many microseconds after its machine.
const LONGEST_BOOT: u64 = 50_000;

/// Whether a clock shows the date, and so can jump.
pub(super) const fn is_wall_clock(id: i32) -> bool {
    matches!(id, libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_TAI)
}

/// Draws between a half and one and a half of `mean`. With regular steps, a loop can miss each tick that it looks for.
fn draw_around(mean: u64) -> u64 {
    mean / 2 + random() % mean
}

pub(super) fn draw_time_around(mean: Duration) -> Duration {
    Duration::from_nanos(draw_around(mean.as_nanos() as u64))
}

pub(super) struct Clock {
    event: Clocks,
    /// The kernel's clock with the lead.
    reached: Duration,
    /// The kernel's clock at the start.
    start: Duration,
    /// The same when the command starts.
    booted: Duration,
    /// The monotonic clock at the start. No two machines have the same, because programs seed their generators with it.
    uptime: Duration,
    /// The same for the last digits of the wall clock.
    wall_offset: Duration,
    /// The process whose vDSO has the present time.
    published: Option<Id>,
}

impl Clock {
    pub(super) fn new(event: Clocks) -> Self {
        let boot = random() % LONGEST_BOOT;
        Self {
            event,
            reached: event.monotonic,
            start: event.monotonic,
            booted: event.monotonic + Duration::from_micros(boot),
            uptime: Duration::from_hours(24) + Duration::from_nanos(random() % (1 << 42)),
            wall_offset: Duration::from_nanos(random() % 500_000),
            published: None,
        }
    }

    /// Begins an event. Returns the jump that deadlines must follow.
    pub(super) fn set(&mut self, event: Clocks) -> Option<WallJump> {
        let before = std::mem::replace(&mut self.event, event);
        self.reached = self.reached.max(event.monotonic);
        self.published = None;
        WallJump::between(before, event)
    }

    /// When the command may start, unless that time has come.
    pub(super) fn end_of_boot(&self) -> Option<Duration> {
        if self.event.monotonic < self.booted { Some(self.booted) } else { None }
    }

    /// The same for the clients. They wait as long again, so that requests from during the boot do not race with the server's start.
    pub(super) fn start_of_clients(&self) -> Option<Duration> {
        let start = self.booted + self.booted.saturating_sub(self.start);
        if self.event.monotonic < start { Some(start) } else { None }
    }

    pub(super) fn lead(&self) -> Duration {
        self.reached.saturating_sub(self.event.monotonic)
    }

    /// It also serves as processor time, by which some programs measure their timeouts.
    pub(super) fn since_start(&self) -> Duration {
        self.reached.saturating_sub(self.start)
    }

    pub(super) fn monotonic(&self) -> Duration {
        self.uptime + self.since_start()
    }

    fn wall(&self) -> Duration {
        self.event.wall + self.wall_offset + self.lead()
    }

    pub(super) fn peek(&self, id: i32) -> Result<Duration> {
        Ok(match id {
            _ if is_wall_clock(id) => self.wall(),
            libc::CLOCK_MONOTONIC
            | libc::CLOCK_MONOTONIC_RAW
            | libc::CLOCK_MONOTONIC_COARSE
            | libc::CLOCK_BOOTTIME => self.monotonic(),
            ..=-1 | libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID => {
                self.since_start()
            }
            _ => return fail(libc::EINVAL),
        })
    }

    pub(super) fn read(&mut self, id: i32) -> Result<Duration> {
        let step = draw_time_around(STEP);
        self.reached += step;
        self.published = None;
        self.peek(id)
    }

    /// The time until a clock reads `due`.
    pub(super) fn until(&mut self, id: i32, due: Duration) -> Result<Duration> {
        // The vDSO may be behind, but must not be after the wait.
        self.published = None;
        Ok(due.saturating_sub(self.peek(id)?))
    }

    /// When a timeout ends, by the kernel's clock.
    pub(super) fn deadline(&self, timeout: Duration) -> Duration {
        if timeout.is_zero() {
            return self.event.monotonic;
        }
        Duration::from_nanos_u128((self.reached + timeout).as_nanos().next_multiple_of(TIMER_SLACK))
    }

    /// Lets the vDSO of a process answer its next readings.
    pub(super) fn publish(&mut self, process: Id, tracee: Tracee) {
        if self.published.replace(process) == Some(process) {
            return;
        }
        let readings = draw_around(READINGS);
        let [monotonic, wall, step] = [self.monotonic(), self.wall(), draw_time_around(STEP)]
            .map(|time| time.as_nanos() as u64);
        // A program that has unmapped the page makes system calls.
        let _ = tracee.put(CLOCK_PAGE, &[monotonic, wall.wrapping_sub(monotonic), step, readings]);
        self.reached += Duration::from_nanos(step * readings);
    }
}

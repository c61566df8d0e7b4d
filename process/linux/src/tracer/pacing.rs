//! When a thread that could go on lets others run, and time pass.
//!
//! Time passes only while all threads wait. A thread that polls or spins never does, so it is made to wait until something else has
//! happened on its machine, or for a few milliseconds.

use std::time::Duration;

use orrery_kernel::preemption::Point;
use orrery_kernel::random;

use super::Tracer;
use super::clock::draw_time_around;
use crate::Source;

/// After so many calls that find nothing, a thread counts as polling.
const POLLS: u32 = 16;
/// The mean of its pauses doubles after so many, within these bounds.
const PAUSES_PER_DOUBLING: u32 = 4;
/// Readings of a clock count so much less towards that, because programs make many without waiting for anything.
const READINGS_PER_POLL: u32 = 64;
const FIRST_PAUSE: Duration = Duration::from_micros(50);
const LONGEST_PAUSE: Duration = Duration::from_millis(5);
/// The pause of a spinning thread, which costs more to stop.
const SPIN_PAUSE: Duration = Duration::from_millis(20);
/// The clocks are at most so far ahead of the event.
const LONGEST_LEAD: Duration = Duration::from_millis(1);

/// What a call has done.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Work {
    /// Nothing that another thread could notice. It draws no random number, so one more file to load leaves the schedule alone.
    #[default]
    Loading,
    /// It has read a clock, or found nothing.
    Polling,
    /// The same, and other threads run first.
    Yielding,
    /// It has waited for events or signals.
    Waiting,
    /// It has waited for a lock, or woken threads that did.
    Locking,
    Unlocking,
    /// It has used a socket or a pipe, or started a thread.
    Transfer,
    File,
    RareChange,
    Printing,
}

#[derive(Default)]
pub(super) struct Pace {
    /// How many calls have found nothing since the thread last worked or rested.
    polls: u32,
    /// How many of those have read a clock.
    readings: u32,
    state: State,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum State {
    #[default]
    Free,
    Preempted,
    /// It polls or spins, and nothing has happened since it last ran.
    Busy,
    /// Something has happened, which it sees when all others wait.
    Behind,
}

impl Pace {
    pub(super) const fn resume(&mut self) {
        self.state = State::Free;
    }

    pub(super) const fn count_reading(&mut self) {
        self.readings += 1;
    }

    const fn is_polling(&self) -> bool {
        self.polls >= POLLS
    }

    pub(super) const fn is_busy(&self) -> bool {
        matches!(self.state, State::Busy | State::Behind)
    }
}

impl Tracer {
    /// May pause the running thread after a call that has `waited` for so long.
    pub(super) fn pace(&mut self, work: Work, waited: Duration) {
        let pace = &mut self.thread().pace;
        let has_rested = match work {
            // Polling threads that share a lock wait for each other's pauses.
            Work::Locking if pace.is_polling() => waited > 2 * SPIN_PAUSE,
            _ => !waited.is_zero(),
        };
        let is_idle = matches!(work, Work::Polling | Work::Yielding) && !has_rested;
        if is_idle {
            pace.polls += 1;
        } else if has_rested || matches!(work, Work::Transfer | Work::File | Work::RareChange) {
            pace.polls = 0;
            pace.readings = 0;
        }
        // After unlocking, a polling thread would take the lock again before the woken one runs.
        if pace.is_polling()
            && (work == Work::Unlocking || is_idle && pace.polls.is_multiple_of(POLLS))
        {
            return self.pause_polling_thread();
        }
        if !is_idle {
            self.note_progress_of_thread();
        }
        if let Some(pause) = self.draw_pause(work) {
            self.thread().pace.state = State::Preempted;
            self.scheduler.preempt(self.running, Some(self.kernel.now + pause));
        }
    }

    fn pause_polling_thread(&mut self) {
        let Pace { polls, readings, .. } = self.thread().pace;
        let weighted_polls = polls.saturating_sub(readings - readings / READINGS_PER_POLL);
        let doublings = (weighted_polls / POLLS).saturating_sub(1) / PAUSES_PER_DOUBLING;
        // Otherwise each pause could come at the same place of a loop.
        let skipped = random() as u32 % (POLLS / 4);
        let pace = &mut self.thread().pace;
        // These count like the calls that they stand for.
        pace.readings += if readings > polls / 2 { skipped } else { 0 };
        pace.polls += skipped;
        let pause = FIRST_PAUSE * 2_u32.saturating_pow(doublings);
        self.pause_busy_thread(draw_time_around(pause.min(LONGEST_PAUSE)));
    }

    fn draw_pause(&mut self, work: Work) -> Option<Duration> {
        if self.clock.lead() > LONGEST_LEAD {
            return Some(self.clock.lead());
        }
        if let Some(pause) = self.preemption.count(Point::OtherCall) {
            return Some(pause.min(LONGEST_PAUSE));
        }
        let point = match work {
            Work::Loading | Work::Polling => return None,
            Work::Yielding => return Some(Duration::ZERO),
            Work::Waiting | Work::Locking | Work::Unlocking | Work::Transfer => Point::OtherCall,
            Work::File => Point::FileCall,
            Work::RareChange => Point::RareChange,
            Work::Printing => Point::LogLine,
        };
        if let Some(pause) = self.preemption.draw_long(point) {
            self.add_line(Source::Orrery, format!("a thread is preempted for {pause:?}"));
            return Some(pause);
        }
        self.preemption.draw(point)
    }

    pub(super) fn pause_spinning_thread(&mut self) {
        self.thread().pace.polls = POLLS * u32::BITS;
        self.thread().pace.readings = 0;
        self.pause_busy_thread(SPIN_PAUSE);
    }

    /// What a polling thread does is no progress. Otherwise two of them would keep the time from passing.
    pub(super) fn note_progress_of_thread(&mut self) {
        if !self.thread().pace.is_polling() {
            self.note_progress();
        }
    }

    fn pause_busy_thread(&mut self, most: Duration) {
        self.thread().pace.state = State::Busy;
        self.scheduler.preempt(self.running, Some(self.clock.deadline(most)));
    }

    /// Notes that something has happened for which a busy thread may be looking.
    pub(super) fn note_progress(&mut self) {
        for thread in self.threads.values_mut() {
            if thread.pace.state == State::Busy {
                thread.pace.state = State::Behind;
            }
        }
    }

    /// Returns whether any was woken.
    pub(super) fn wake_busy_threads(&mut self) -> bool {
        let mut is_any = false;
        for (id, thread) in &self.threads {
            if thread.pace.state == State::Behind {
                self.scheduler.wake_thread(*id);
                is_any = true;
            }
        }
        is_any
    }

    pub(super) fn note_rest(&mut self) {
        if self.threads.values().all(|thread| thread.pace.state != State::Preempted) {
            self.preemption.note_rest();
        }
    }
}

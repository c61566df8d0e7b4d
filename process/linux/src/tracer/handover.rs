//! Busy waits that change something in each round, such as a counter, so that `spinning` finds no cycle.
//!
//! Such a thread first uses up its time, which ends the machine. A second machine then takes the turn with a *handover* at the step
//! in which that happened. From there the thread runs in slices of counted instructions, and pauses after each. So real time decides
//! only that the loop would not have ended. The machine remembers the place and the loop, and later waits there need no second machine.

use std::collections::BTreeSet;
use std::time::Duration;

use super::Tracer;
use super::call::Result;
use super::real::{Resume, Stop};

/// The instructions of the first slice. Each further slice has one more, so that not all end inside of the same lock.
const SLICE: u32 = 500;
/// The pauses grow within these bounds. All slices together last about half a second.
const FIRST_PAUSE: Duration = Duration::from_micros(50);
const LONGEST_PAUSE: Duration = Duration::from_millis(10);
const MAX_SLICES: u32 = 80;
/// Each handover repeats all turns. These are the most between two calls of a thread, and in one start of a machine.
const MAX_IN_A_ROW: u32 = 3;
const MAX_HANDOVERS: u32 = 32;

#[derive(Default)]
pub(super) struct Handovers {
    /// How often the machine has let a thread go on.
    step: u64,
    count: u32,
    /// The instruction and stack pointers from which threads have run into busy waits.
    places: BTreeSet<[u64; 2]>,
    /// The instructions of those waits.
    loops: BTreeSet<u64>,
}

/// What a thread has done since its last call.
#[derive(Default)]
pub(super) struct Slices {
    state: State,
    count: u32,
    handovers: u32,
}

#[derive(Default)]
enum State {
    #[default]
    Free,
    /// It has executed these instructions, and each slice has added some.
    Approaching(BTreeSet<u64>),
    /// It runs in slices as long as they end in a known loop.
    Looping,
    /// It has left its loop for a call, perhaps only to release a lock.
    Returning,
}

impl Slices {
    pub(super) const fn has_handed_over(&self) -> bool {
        self.handovers > 0
    }
}

impl Tracer {
    /// The present step, if a handover there could end the loop of the running thread.
    pub(super) fn possible_handover(&mut self) -> Option<u64> {
        let can_be_ended = self.threads_of(self.kernel.process).len() > 1
            || self.mappings.is_any_shared
            || !self.process().actions.is_empty();
        let slices = &self.thread().slices;
        let is_short = slices.count < MAX_SLICES && slices.handovers < MAX_IN_A_ROW;
        if can_be_ended && is_short && self.handovers.count < MAX_HANDOVERS {
            Some(self.handovers.step)
        } else {
            None
        }
    }

    pub(super) fn busy_thread(&self) -> Option<String> {
        let is_busy =
            |slices: &Slices| slices.has_handed_over() && !matches!(slices.state, State::Free);
        let (id, _) = self.threads.iter().find(|(_, thread)| is_busy(&thread.slices))?;
        Some(self.describe_thread(*id))
    }

    /// Lets the running thread go on, with this signal or 0. Returns its next stop, or `None` if it spins and now waits.
    pub(super) fn run_to_stop(&mut self, signal: i32) -> Result<Option<Stop>> {
        self.begin_step()?;
        let stop = match self.thread().slices.state {
            State::Free => {
                let stop = self.children.run(self.tracee, Resume::ToNextCall, signal)?;
                if self.is_interruption(stop)? { self.follow_long_run()? } else { Some(stop) }
            }
            State::Returning if signal == 0 => {
                self.thread().slices.state = State::Looping;
                self.pause_between_slices();
                None
            }
            _ => self.run_slice(signal)?,
        };
        if stop.is_some() {
            let ended = std::mem::take(&mut self.thread().slices);
            if ended.count > 0 && !matches!(ended.state, State::Free) {
                self.thread().slices.state = State::Returning;
            }
        }
        Ok(stop)
    }

    fn begin_step(&mut self) -> Result {
        self.handovers.step += 1;
        let is_handover = self.turn.handovers.contains(&self.handovers.step);
        if !is_handover && self.handovers.places.is_empty() {
            return Ok(());
        }
        let at = self.tracee.registers()?;
        let place = [at.rip, at.rsp];
        if is_handover {
            self.handovers.count += 1;
            self.handovers.places.insert(place);
            let slices = &mut self.thread().slices;
            slices.handovers += 1;
            slices.state = State::Approaching(BTreeSet::new());
        } else if self.handovers.places.contains(&place)
            && let Slices { state: state @ State::Free, count: ..MAX_SLICES, .. } =
                &mut self.thread().slices
        {
            *state = State::Looping;
        }
        Ok(())
    }

    fn run_slice(&mut self, mut signal: i32) -> Result<Option<Stop>> {
        let length = (SLICE + self.thread().slices.count) as usize;
        let mut executed = vec![];
        while executed.len() < length {
            let signal = std::mem::take(&mut signal);
            match self.children.run(self.tracee, Resume::OneInstruction, signal)? {
                Stop::Signal(libc::SIGTRAP) => executed.push(self.tracee.registers()?.rip),
                stop if self.is_interruption(stop)? => {}
                stop => return Ok(Some(stop)),
            }
        }
        let slices = &mut self.thread().slices;
        slices.count += 1;
        let is_last = slices.count >= MAX_SLICES;
        let state = match std::mem::take(&mut slices.state) {
            _ if is_last => return Ok(None),
            State::Approaching(mut seen) => {
                let known = seen.len();
                self.handovers.loops.extend(&executed);
                seen.extend(executed);
                if seen.len() > known { State::Approaching(seen) } else { State::Looping }
            }
            _ if self.handovers.loops.contains(&executed[length - 1]) => State::Looping,
            _ => return Ok(None),
        };
        self.thread().slices.state = state;
        self.pause_between_slices();
        Ok(None)
    }

    fn pause_between_slices(&mut self) {
        let pause = FIRST_PAUSE * 2_u32.pow(self.thread().slices.count / 4);
        // It may have set a flag on which another thread spins.
        self.note_progress();
        self.scheduler.preempt(self.running, Some(self.clock.deadline(pause.min(LONGEST_PAUSE))));
    }
}

//! Threads that run for long without a system call.
//!
//! Preempting one after some real time would make runs differ. But a loop such as `while (!done);` changes nothing: its registers and
//! memory repeat. Such a thread is stopped at the least state of its cycle, which is the same whenever the watchdog has come. It
//! then waits for the others. Any other thread runs on, until its time is used up. `handover` may then give it a second chance.

use std::collections::BTreeSet;
use std::time::Duration;

use super::Tracer;
use super::call::Result;
use super::real::{Registers, Resume, Stop};
use crate::{Cause, End};

/// The most instructions in a cycle.
const LONGEST_CYCLE: usize = 3_000;
/// A thread that has never spun is first examined after this processor time, and then after twice as much each time.
const FIRST_LOOK: Duration = Duration::from_millis(100);
const DEFAULT_LIMIT: Duration = Duration::from_secs(2);

const REMEDY: &str = "threads take turns at system calls, and a busy wait gets only half a second: let the loop sleep. If the work is finite, raise `spin_limit`";
/// Until Java has compiled a loop, it counts its rounds. The compiler is another thread.
const JAVA: &str = "a loop that only waits for a flag works with `java -Xbatch`";

#[derive(Default)]
pub(super) struct Spin {
    /// The instructions of its cycles that have left the memory as it was. Comparing that is slow, so it is done once for each.
    verified: BTreeSet<Vec<u64>>,
    /// Where it was last stopped.
    stopped_at: Option<Registers>,
}

/// How following single instructions ends, if not with a cycle.
enum Exit {
    Stopped(Stop),
    NoCycle,
}

impl Tracer {
    /// Goes on with a thread that the watchdog has interrupted. Returns its next stop, or `None` if it spins and now waits.
    pub(super) fn follow_long_run(&mut self) -> Result<Option<Stop>> {
        let limit =
            if self.spec.spin_limit.is_zero() { DEFAULT_LIMIT } else { self.spec.spin_limit };
        let mut next_look = if self.thread().spin.verified.is_empty() {
            FIRST_LOOK.min(limit)
        } else {
            Duration::ZERO
        };
        let mut used = Duration::ZERO;
        let stop = loop {
            self.check_limits()?;
            if used >= next_look {
                match self.stop_in_cycle()? {
                    None => break None,
                    Some(Exit::Stopped(stop)) => break Some(stop),
                    Some(Exit::NoCycle) => next_look = (used * 2).max(Duration::from_millis(5)),
                }
            }
            if used >= limit {
                let handover = self.possible_handover();
                return Err(End { handover, ..self.end_of_long_run(limit) }.into());
            }
            let before = self.tracee.processor_time();
            let stop = self.children.run(self.tracee, Resume::ToNextCall, 0)?;
            if !self.is_interruption(stop)? {
                break Some(stop);
            }
            used += self.tracee.processor_time().saturating_sub(before);
        };
        // This was finite work. Whether it has got a handover depends on the speed of the computer, so the run must not go on.
        if self.thread().slices.has_handed_over() && used > limit / 4 {
            return Err(self.end_of_long_run(limit).into());
        }
        Ok(stop)
    }

    fn end_of_long_run(&mut self, limit: Duration) -> End {
        let thread = self.describe_thread(self.running);
        let reason = format!("{thread} computed for {limit:?} without a system call");
        let mut facts = vec![String::from(REMEDY)];
        if self.process().name == "java" {
            facts.push(JAVA.into());
        }
        facts.splice(..0, self.place_of_thread());
        End { facts, ..End::new(Cause::Spins, reason) }
    }

    /// Executes so many instructions, unless the thread stops earlier.
    fn advance(&mut self, mut count: usize) -> Result<Option<Exit>> {
        while count > 0 {
            match self.children.run(self.tracee, Resume::OneInstruction, 0)? {
                Stop::Signal(libc::SIGTRAP) => count -= 1,
                stop if self.is_interruption(stop)? => {}
                stop => return Ok(Some(Exit::Stopped(stop))),
            }
        }
        Ok(None)
    }

    /// Returns `None` if the thread is in a cycle, and makes it wait.
    fn stop_in_cycle(&mut self) -> Result<Option<Exit>> {
        let tracee = self.tracee;
        let mut cycle = vec![];
        loop {
            if let Some(exit) = self.advance(1)? {
                return Ok(Some(exit));
            }
            let state = (tracee.registers()?, tracee.float_registers()?);
            if cycle.first() == Some(&state) {
                break;
            }
            if cycle.len() == LONGEST_CYCLE {
                return Ok(Some(Exit::NoCycle));
            }
            cycle.push(state);
        }
        let least = (0..cycle.len()).min_by_key(|place| &cycle[*place]).unwrap_or(0);
        cycle.rotate_left(least);
        // If the registers occur twice, only the memory would tell the two places apart.
        if cycle[1..].contains(&cycle[0]) {
            return Ok(Some(Exit::NoCycle));
        }
        if let Some(exit) = self.advance(least)? {
            return Ok(Some(exit));
        }
        let instructions: Vec<_> = cycle.iter().map(|(registers, _)| registers.rip).collect();
        if !self.thread().spin.verified.contains(&instructions) {
            let before = tracee.written_memory().ok();
            if let Some(exit) = self.advance(cycle.len())? {
                return Ok(Some(exit));
            }
            if before.is_none() || tracee.written_memory().ok() != before {
                return Ok(Some(Exit::NoCycle));
            }
        }
        let at = tracee.registers()?;
        if (at, tracee.float_registers()?) != cycle[0] {
            return Ok(Some(Exit::NoCycle));
        }
        let spin = &mut self.thread().spin;
        spin.verified.insert(instructions);
        // On its way to another loop, it may have set a flag on which a second thread spins.
        if spin.stopped_at.replace(at) != Some(at) {
            self.note_progress();
        }
        self.children.watchdog().hurry();
        self.pause_spinning_thread();
        Ok(None)
    }
}

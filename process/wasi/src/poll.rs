//! `poll_oneoff`, the call in which a program waits for input or for a deadline.

use crate::clock::REALTIME;
use crate::errno::INVAL;
use crate::memory::Memory;
use crate::system::{Interruption, LONGEST_ARRAY, STDIN, System};

/// The sizes of a `subscription` and of an `event`.
const SUBSCRIPTION: u64 = 48;
const EVENT: u64 = 32;
/// Values of `eventtype`.
const CLOCK: u64 = 0;
const FD_READ: u64 = 1;
/// The flag of a timeout that is a time, not a duration.
const ABSTIME: u64 = 1;

impl System {
    /// Writes the events that have happened, or waits for one. Timeouts count from the monotonic time `began`.
    pub(crate) fn poll(
        &self,
        memory: &mut Memory<'_>,
        [subscriptions, events, count, result]: [u64; 4],
        began: u64,
    ) -> Result<(), Interruption> {
        if !(1..=LONGEST_ARRAY).contains(&count) {
            return Err(INVAL);
        }
        let (mut happened, mut earliest) = (0, None);
        for at in (0..count).map(|index| subscriptions + index * SUBSCRIPTION) {
            let (userdata, kind) = (memory.load(at, 8)?, memory.load(at + 8, 1)?);
            let clock_or_file = memory.load(at + 16, 4)?;
            let has_happened = if kind == CLOCK {
                let timeout = memory.load(at + 24, 8)?;
                let deadline = match (memory.load(at + 40, 2)? & ABSTIME, clock_or_file) {
                    (0, _) => began.saturating_add(timeout),
                    (_, REALTIME) => self.clock.monotonic_at(timeout),
                    _ => timeout,
                };
                earliest = Some(deadline.min(earliest.unwrap_or(deadline)));
                deadline <= self.clock.monotonic()
            } else {
                (kind, clock_or_file) != (FD_READ, STDIN) || !self.stdin.is_empty()
            };
            if has_happened {
                let event = events + happened * EVENT;
                memory.bytes(event, EVENT)?.fill(0);
                memory.store(event, 8, userdata)?;
                memory.store(event + 10, 1, kind)?;
                memory.store(event + 16, 8, self.stdin.len() as u64)?;
                happened += 1;
            }
        }
        if happened == 0 {
            return Err(Interruption::Wait { deadline: earliest });
        }
        Ok(memory.store(result, 4, happened)?)
    }
}

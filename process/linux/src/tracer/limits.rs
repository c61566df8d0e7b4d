//! Ends a machine that uses too much.

#![expect(clippy::disallowed_types, reason = "real time decides only when the usage is measured")]

use std::time::{Duration, Instant};

use orrery_kernel::wire::Record;
use orrery_kernel::{Effect, Entry};

use super::Tracer;
use super::call::Result;
use super::process::Id;
use crate::{Cause, End};

const INTERVAL: Duration = Duration::from_millis(50);
/// About what the engine keeps for a record, a packet or a line, apart from its bytes.
const OVERHEAD: u64 = 256;
/// An eighth of the memory limit, if that is more.
const MAX_OUTPUT: u64 = 128 << 20;

pub(super) struct Usage {
    measured: Instant,
    /// The bytes that were written and sent. A run keeps them in memory.
    recorded: u64,
    output: u64,
}

impl Usage {
    /// Sent bytes may join an effect that is counted already.
    pub(super) const fn count_sent(&mut self, bytes: usize) {
        self.recorded += bytes as u64;
    }

    pub(super) fn new() -> Self {
        Self { measured: Instant::now(), recorded: 0, output: 0 }
    }
}

fn exceeded<T>(reason: String) -> Result<T> {
    Err(End::new(Cause::Limit, reason).into())
}

impl Tracer {
    pub(super) fn check_limits(&mut self) -> Result {
        if self.usage.measured.elapsed() < INTERVAL {
            return Ok(());
        }
        let limits = self.spec.limits;
        if self.children.use_more_memory_than(limits.memory) {
            return exceeded(format!(
                "its programs used more than {} MiB of memory (`memory_limit`)",
                limits.memory >> 20
            ));
        }
        if self.children.processor_time() > Duration::from_secs(limits.cpu_seconds) {
            return exceeded(format!(
                "its programs used more than {} s of processor time (`cpu_limit`)",
                limits.cpu_seconds
            ));
        }
        self.usage.measured = Instant::now();
        Ok(())
    }

    /// The id for one more thread.
    pub(super) fn new_id(&mut self) -> Result<Id> {
        let most = self.spec.limits.processes;
        if self.threads.len() as u64 >= most {
            return exceeded(format!(
                "its programs had more than {most} processes and threads (`thread_limit`)"
            ));
        }
        self.last_id += 1;
        Ok(self.last_id)
    }

    /// Holes do not count. They take time to find, so only a file that is longer than the limit is searched.
    fn size_for_limit(&self, number: u64) -> u64 {
        let content = self.kernel.tree.content(Entry::File(number));
        let length = content.len() as u64;
        if length > self.spec.limits.file_size { content.stored() } else { length }
    }

    /// Counts the effects from this place in the outbox on.
    pub(super) fn count_effects(&mut self, from: usize) -> Result {
        let limits = self.spec.limits;
        for effect in self.kernel.outbox.iter().skip(from) {
            let (bytes, file_size) = match effect {
                Effect::Append(Record::Write { file, bytes, .. }) => {
                    (bytes.0.len(), file.number.map_or(0, |number| self.size_for_limit(number)))
                }
                _ => (0, 0),
            };
            if file_size > limits.file_size {
                return exceeded(format!(
                    "a file grew beyond {} MiB (`file_limit`)",
                    limits.file_size >> 20
                ));
            }
            self.usage.recorded += OVERHEAD + bytes as u64;
        }
        if self.usage.recorded > limits.memory {
            return exceeded(format!(
                "its programs wrote and sent more than {} MiB, which a run keeps in memory (`memory_limit`)",
                limits.memory >> 20
            ));
        }
        Ok(())
    }

    /// Counts bytes that have made a line so long.
    pub(super) fn count_output(&mut self, bytes: usize, line: usize) -> Result {
        self.usage.output += OVERHEAD + bytes as u64;
        if line > self.spec.limits.line {
            return exceeded(format!(
                "its programs printed a line of more than {} bytes, which is the most that Orrery reads",
                self.spec.limits.line
            ));
        }
        let most = MAX_OUTPUT.max(self.spec.limits.memory / 8);
        if self.usage.output > most {
            return exceeded(format!(
                "its programs printed more than fits into {} MiB, which grows with `memory_limit`",
                most >> 20
            ));
        }
        Ok(())
    }
}

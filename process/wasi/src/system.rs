//! The system calls. Names, numbers and layouts are those of WASI preview 1.

use std::collections::{BTreeSet, VecDeque};
use std::io::Read;
use std::sync::Arc;

use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};

use crate::clock::Clock;
use crate::errno::{AGAIN, FAULT, INVAL, NOSPC, NOSYS};
use crate::files::{CAPACITY, Files};
use crate::memory::{Memory, OutOfBounds};

pub(crate) const STDIN: u64 = 0;
const STDOUT: u64 = 1;
pub(crate) const STDERR: u64 = 2;

/// The lowest process id. No real process has such a high one.
const FIRST_PID: u64 = 1 << 23;
/// The most buffers or subscriptions in one call, as `IOV_MAX` on Linux.
pub(crate) const LONGEST_ARRAY: u64 = 1024;
/// The most bytes of standard output that may wait for the caller.
pub(crate) const STDOUT_BYTES: usize = 32 << 20;
/// The last bytes of standard error that are kept.
const STDERR_BYTES: usize = 8 << 10;

/// A system call. One that has to wait is tried again later.
#[derive(Clone, Debug)]
pub(crate) struct Call {
    pub name: Arc<str>,
    /// The 32-bit arguments. The others are 0 here.
    pub arguments: [u64; 9],
    /// The first 64-bit argument: a place in a file or folder. No call needs another.
    pub offset: u64,
    /// The monotonic time of the first try.
    pub began: u64,
}

/// Why a call did not succeed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Interruption {
    Errno(i32),
    Wait { deadline: Option<u64> },
    Exit(i32),
    TooMuchOutput,
}

impl From<OutOfBounds> for Interruption {
    fn from(_: OutOfBounds) -> Self {
        FAULT
    }
}

/// All that a program can reach.
pub(crate) struct System {
    pub clock: Clock,
    pub stdin: VecDeque<u8>,
    pub stdout: Vec<u8>,
    pub stderr: VecDeque<u8>,
    pub is_stdin_blocking: bool,
    /// The bytes that calls have produced or copied, and that have not yet been counted as steps.
    pub work: u64,
    pub files: Files,
    pub pid: u64,
    remarks: BTreeSet<String>,
    arguments: Vec<String>,
    random: ChaCha8Rng,
}

impl System {
    pub(crate) fn new(arguments: &[String], seed: u64) -> Self {
        Self {
            clock: Clock::new(seed),
            stdin: VecDeque::new(),
            stdout: Vec::new(),
            stderr: VecDeque::new(),
            is_stdin_blocking: true,
            work: 0,
            files: Files::new(),
            pid: FIRST_PID + seed % FIRST_PID,
            remarks: BTreeSet::new(),
            arguments: arguments.to_vec(),
            random: ChaCha8Rng::seed_from_u64(seed),
        }
    }

    /// Carries out a call. Programs drop errors, so standard error names those that a real system would not give.
    pub(crate) fn call(
        &mut self,
        call: &Call,
        memory: &mut Memory<'_>,
    ) -> Result<(), Interruption> {
        let name = &call.name;
        self.dispatch(call, memory).inspect_err(|error| match *error {
            NOSYS => self.remark(&format!("the call `{name}` cannot be simulated, and fails")),
            NOSPC => {
                self.remark(&format!("`{name}` fails: files hold {} MiB in all", CAPACITY >> 20));
            }
            _ => {}
        })
    }

    /// Writes a line to standard error, once.
    pub(crate) fn remark(&mut self, text: &str) {
        if self.remarks.insert(text.into()) {
            self.stderr.extend(format!("orrery: {text}\n").bytes());
        }
    }

    fn dispatch(&mut self, call: &Call, memory: &mut Memory<'_>) -> Result<(), Interruption> {
        match (&*call.name, call.arguments) {
            ("clock_time_get", [id, _, result, ..]) => {
                memory.store(result, 8, self.clock.read(id))?;
            }
            ("clock_res_get", [_, result, ..]) => memory.store(result, 8, 1)?,
            ("poll_oneoff", [subscriptions, events, count, result, ..]) => {
                self.work += count.min(LONGEST_ARRAY);
                self.poll(memory, [subscriptions, events, count, result], call.began)?;
            }
            ("fd_read" | "fd_write" | "fd_pread" | "fd_pwrite", [_, _, count, ..])
                if LONGEST_ARRAY < count =>
            {
                return Err(INVAL);
            }
            ("fd_read", [STDIN, buffers, count, result, ..]) => {
                let length = self.read(memory, buffers, count)?;
                memory.store(result, 4, length)?;
            }
            ("fd_write", [file @ (STDOUT | STDERR), buffers, count, result, ..]) => {
                let lengths =
                    (0..count).map(|index| self.write(file, memory.buffer(buffers, index)?));
                let length = lengths.sum::<Result<u64, _>>()?;
                memory.store(result, 4, length)?;
            }
            ("random_get", [at, length, ..]) => {
                self.random.fill_bytes(memory.bytes(at, length)?);
                self.work += length;
            }
            ("args_sizes_get", [count, size, ..]) => sizes(memory, &self.arguments, count, size)?,
            ("args_get", [pointers, text, ..]) => strings(memory, &self.arguments, pointers, text)?,
            ("environ_sizes_get", [count, size, ..]) => sizes(memory, &[], count, size)?,
            ("environ_get" | "sched_yield", _) => {}
            ("proc_exit", [code, ..]) => return Err(Interruption::Exit(code as i32)),
            (name, _) if name.starts_with("fd_") => self.call_on_file(call, memory)?,
            (name, _) if name.starts_with("path_") => self.call_on_path(call, memory)?,
            _ => return Err(NOSYS),
        }
        Ok(())
    }

    fn read(
        &mut self,
        memory: &mut Memory<'_>,
        buffers: u64,
        count: u64,
    ) -> Result<u64, Interruption> {
        if self.stdin.is_empty() {
            return Err(if self.is_stdin_blocking {
                Interruption::Wait { deadline: None }
            } else {
                AGAIN
            });
        }
        // Otherwise the length of a read would depend on where the queue wraps around.
        self.stdin.make_contiguous();
        let mut length = 0;
        for index in 0..count {
            length += self.stdin.read(memory.buffer(buffers, index)?).expect("a queue can be read");
        }
        Ok(length as u64)
    }

    pub(crate) fn write(&mut self, file: u64, bytes: &[u8]) -> Result<u64, Interruption> {
        if file != STDOUT {
            self.stderr.extend(&bytes[bytes.len().saturating_sub(STDERR_BYTES)..]);
            self.stderr.drain(..self.stderr.len().saturating_sub(STDERR_BYTES));
        } else if self.stdout.len() + bytes.len() <= STDOUT_BYTES {
            self.stdout.extend(bytes);
        } else {
            return Err(Interruption::TooMuchOutput);
        }
        self.work += 1 + bytes.len() as u64;
        Ok(bytes.len() as u64)
    }
}

/// Writes the number of `words`, and the size that [`strings`] needs for them.
fn sizes(
    memory: &mut Memory<'_>,
    words: &[String],
    count: u64,
    size: u64,
) -> Result<(), OutOfBounds> {
    memory.store(count, 4, words.len() as u64)?;
    memory.store(size, 4, words.iter().map(|word| word.len() as u64 + 1).sum())
}

/// Writes `words` as C strings, and an array of pointers to them.
fn strings(
    memory: &mut Memory<'_>,
    words: &[String],
    pointers: u64,
    mut text: u64,
) -> Result<(), OutOfBounds> {
    for (pointer, word) in (pointers..).step_by(4).zip(words) {
        memory.store(pointer, 4, text)?;
        memory.write(text, &[word.as_bytes(), &[0]].concat())?;
        text += word.len() as u64 + 1;
    }
    Ok(())
}

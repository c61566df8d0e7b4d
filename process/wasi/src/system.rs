//! The system calls. Names, numbers and layouts are those of WASI preview 1.

use std::collections::{BTreeSet, VecDeque};
use std::io::Read;
use std::mem::take;
use std::sync::Arc;

use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};

use crate::Stop;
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
/// So many bytes of standard output may wait for the caller, or this share of a larger memory limit.
const STDOUT_BYTES: usize = 32 << 20;
const STDOUT_SHARE: u64 = 32;
/// The last bytes of standard error that are kept.
const STDERR_BYTES: usize = 8 << 10;
/// The fuel that a system call costs, and each byte that it moves.
const CALL_FUEL: u64 = 200;
const BYTE_FUEL: u64 = 4;

/// What the caller of an instance can do between its runs.
pub(crate) enum Request {
    SetClock(i64),
    Expire,
    Send(Box<[u8]>),
    TakeLines,
    TakeStderr,
}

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
    /// The monotonic time that the program waits for.
    deadline: Option<u64>,
    stdout_limit: usize,
    remarks: BTreeSet<String>,
    arguments: Vec<String>,
    random: ChaCha8Rng,
}

impl System {
    pub(crate) fn new(arguments: &[String], seed: u64, is_go: bool, memory_limit: u64) -> Self {
        Self {
            clock: Clock::new(seed),
            stdin: VecDeque::new(),
            stdout: Vec::new(),
            stderr: VecDeque::new(),
            // A blocking read would stop all goroutines. Other languages take a read that does not block for an error.
            is_stdin_blocking: !is_go,
            work: 0,
            files: Files::new(),
            pid: FIRST_PID + seed % FIRST_PID,
            deadline: None,
            stdout_limit: STDOUT_BYTES.max((memory_limit / STDOUT_SHARE) as usize),
            remarks: BTreeSet::new(),
            arguments: arguments.to_vec(),
            random: ChaCha8Rng::seed_from_u64(seed),
        }
    }

    /// Carries out a request, and returns the bytes that it takes.
    pub(crate) fn serve(&mut self, request: &Request) -> Vec<u8> {
        match request {
            Request::SetClock(now) => self.clock.set(*now),
            Request::Expire => self.clock.reach(self.deadline.unwrap_or(0)),
            Request::Send(bytes) => self.stdin.extend(bytes),
            Request::TakeLines => {
                let last = self.stdout.iter().rposition(|byte| *byte == b'\n');
                return self.stdout.drain(..last.map_or(0, |last| last + 1)).collect();
            }
            Request::TakeStderr => return take(&mut self.stderr).into(),
        }
        Vec::new()
    }

    pub(crate) fn timeout(&self) -> Option<u64> {
        self.deadline.map(|deadline| self.clock.until(deadline))
    }

    /// A call that begins now, with the `values` of a runtime.
    pub(crate) fn begin<V>(
        &self,
        name: &Arc<str>,
        values: &[V],
        as_i32: fn(&V) -> Option<i32>,
        as_i64: fn(&V) -> Option<i64>,
    ) -> Call {
        let argument =
            |index| values.get(index).and_then(as_i32).unwrap_or(0).cast_unsigned().into();
        Call {
            name: Arc::clone(name),
            arguments: std::array::from_fn(argument),
            offset: values.iter().find_map(as_i64).unwrap_or(0).cast_unsigned(),
            began: self.clock.monotonic(),
        }
    }

    /// The fuel for a call that has returned at once, and for all work since the last such call.
    pub(crate) fn take_fuel(&mut self) -> u64 {
        CALL_FUEL + BYTE_FUEL * take(&mut self.work)
    }

    /// Tries a call again that has not returned at once. Returns its `errno`, unless it still waits.
    pub(crate) fn retry(
        &mut self,
        call: &Call,
        memory: &mut Memory<'_>,
    ) -> Result<Option<i32>, Stop> {
        match self.call(call, memory) {
            Ok(()) => Ok(Some(0)),
            Err(Interruption::Errno(errno)) => Ok(Some(errno)),
            Err(Interruption::Wait { deadline }) => {
                self.deadline = deadline;
                Ok(None)
            }
            Err(Interruption::Exit(code)) => Err(Stop::Exited(code)),
            Err(Interruption::TooMuchOutput) => Err(Stop::TooMuchOutput(self.stdout_limit)),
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
        } else if self.stdout.len() + bytes.len() <= self.stdout_limit {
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

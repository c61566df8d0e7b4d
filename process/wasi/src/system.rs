//! The system calls. Names, numbers and layouts are those of WASI preview 1.
//!
//! The root folder is empty and stays so. Many nodes exit if they cannot open their log, so a file can be created, and what
//! is written to it goes to standard error.

use std::collections::VecDeque;
use std::io::Read;
use std::sync::Arc;

use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};

use crate::clock::Clock;
use crate::memory::{Memory, OutOfBounds};

pub(crate) const STDIN: u64 = 0;
const STDOUT: u64 = 1;
const STDERR: u64 = 2;
const ROOT: u64 = 3;
/// The descriptor of every created file.
const LOG: u64 = 4;

/// Values of `filetype`. WASI has none for a pipe.
const UNKNOWN: u64 = 0;
const DIRECTORY: u64 = 3;
const REGULAR_FILE: u64 = 4;
/// A bit of `fdflags`.
const NONBLOCK: u64 = 4;
/// A bit of `oflags`.
const CREAT: u64 = 1;

const AGAIN: Interruption = Interruption::Errno(6);
const BADF: Interruption = Interruption::Errno(8);
const FAULT: Interruption = Interruption::Errno(21);
pub(crate) const INVAL: Interruption = Interruption::Errno(28);
const NOENT: Interruption = Interruption::Errno(44);
const NOSYS: Interruption = Interruption::Errno(52);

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
    /// The 32-bit arguments. No call needs the others, which are 0.
    pub arguments: [u64; 9],
    /// The monotonic time of the first try.
    pub began: u64,
}

/// Why a call did not succeed.
#[derive(Clone, Copy, Debug)]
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
            arguments: arguments.to_vec(),
            random: ChaCha8Rng::seed_from_u64(seed),
        }
    }

    pub(crate) fn call(
        &mut self,
        call: &Call,
        memory: &mut Memory<'_>,
    ) -> Result<(), Interruption> {
        match (&*call.name, call.arguments) {
            ("clock_time_get", [id, _, result, ..]) => {
                memory.store(result, 8, self.clock.read(id))?;
            }
            ("clock_res_get", [_, result, ..]) => memory.store(result, 8, 1)?,
            ("poll_oneoff", [subscriptions, events, count, result, ..]) => {
                self.work += count.min(LONGEST_ARRAY);
                self.poll(memory, [subscriptions, events, count, result], call.began)?;
            }
            ("fd_read" | "fd_write", [_, _, count, ..]) if LONGEST_ARRAY < count => {
                return Err(INVAL);
            }
            ("fd_read", [STDIN, buffers, count, result, ..]) => {
                let length = self.read(memory, buffers, count)?;
                memory.store(result, 4, length)?;
            }
            ("fd_write", [file @ (STDOUT | STDERR | LOG), buffers, count, result, ..]) => {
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
            _ => self.call_on_file(call, memory)?,
        }
        Ok(())
    }

    fn call_on_file(&mut self, call: &Call, memory: &mut Memory<'_>) -> Result<(), Interruption> {
        match (&*call.name, call.arguments) {
            ("fd_fdstat_get", [file, result, ..]) => {
                let is_blocking = file != STDIN || self.is_stdin_blocking;
                // The last 16 bytes are the rights.
                memory.bytes(result, 24)?.fill(0xff);
                memory.store(result, 8, file_type(file)?)?;
                memory.store(result + 2, 2, if is_blocking { 0 } else { NONBLOCK })?;
            }
            ("fd_fdstat_set_flags", [STDIN, flags, ..]) => {
                self.is_stdin_blocking = flags & NONBLOCK == 0;
            }
            ("fd_filestat_get", [file, result, ..]) => {
                memory.bytes(result, 64)?.fill(0);
                memory.store(result + 16, 1, file_type(file)?)?;
            }
            ("fd_prestat_get", [ROOT, result, ..]) => {
                memory.store(result, 4, 0)?;
                memory.store(result + 4, 4, "/".len() as u64)?;
            }
            ("fd_prestat_dir_name", [ROOT, result, ..]) => memory.write(result, b"/")?,
            ("path_open", [ROOT, _, _, _, flags, .., result]) if flags & CREAT != 0 => {
                self.write(
                    STDERR,
                    b"orrery: a module has no files; what it writes to one is shown here\n",
                )?;
                memory.store(result, 4, LOG)?;
            }
            (
                "fd_close"
                | "fd_sync"
                | "fd_datasync"
                | "fd_fdstat_set_flags"
                | "path_create_directory",
                _,
            ) => {}
            (name, _) if name.starts_with("path_") => return Err(NOENT),
            (name, _) if name.starts_with("fd_") => return Err(BADF),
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

    fn write(&mut self, file: u64, bytes: &[u8]) -> Result<u64, Interruption> {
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

const fn file_type(file: u64) -> Result<u64, Interruption> {
    match file {
        STDIN | STDOUT | STDERR => Ok(UNKNOWN),
        ROOT => Ok(DIRECTORY),
        LOG => Ok(REGULAR_FILE),
        _ => Err(BADF),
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

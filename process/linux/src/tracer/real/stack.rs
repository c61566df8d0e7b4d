//! Rebuilds the stack of a new program at a fixed address (System V ABI for AMD64, section 3.4.1).

use std::io::Result;

use syscalls::Sysno;

use super::children::Caller;
use super::{PAGE, Region, Tracee};

/// The end of the stack, and of a program's addresses.
pub(super) const STACK_END: u64 = 0x7fff_ffff_f000;
/// The last bytes of the stack are for the tracer's own calls.
pub(super) const SCRATCH: u64 = STACK_END - 16;

/// As on Linux, so much is mapped below the first frame. The stack grows from there.
const FIRST_ROOM: u64 = 128 << 10;
/// The auxiliary vector is padded to this length, so that a kernel with more entries gives the same addresses.
const AUXILIARY_ENTRIES: usize = 48;
const PLATFORM: &[u8] = b"x86_64\0";
const RANDOM_BYTES: u64 = 16;

pub(super) struct Stack {
    /// The arguments and then the variables, each with a zero after it.
    texts: Vec<u8>,
    /// Offsets in `texts`.
    arguments: Vec<u64>,
    variables: Vec<u64>,
    /// Keys and values.
    auxiliary: Vec<[u64; 2]>,
    is_executable: bool,
}

impl Stack {
    /// Reads the stack that Linux has built.
    pub(super) fn read(tracee: Tracee, pointer: u64, regions: &[Region]) -> Option<Self> {
        let region = regions.iter().find(|region| region.addresses.contains(&pointer))?;
        let bytes = tracee.read(pointer, (region.addresses.end - pointer) as usize).ok()?;
        // The first word counts the arguments.
        let mut words = bytes.as_chunks().0.iter().skip(1).map(|word| u64::from_ne_bytes(*word));
        let arguments: Vec<_> = words.by_ref().take_while(|word| *word != 0).collect();
        let variables: Vec<_> = words.by_ref().take_while(|word| *word != 0).collect();
        let mut auxiliary = vec![];
        while let key @ 1.. = words.next()? {
            auxiliary.push([key, words.next()?]);
        }
        // The program's path follows the last variable.
        let [_, end] = *auxiliary.iter().find(|[key, _]| *key == libc::AT_EXECFN)?;
        let start = arguments.first().or(variables.first()).copied().unwrap_or(end);
        Some(Self {
            texts: bytes.get((start - pointer) as usize..(end - pointer) as usize)?.to_vec(),
            arguments: arguments.iter().map(|address| address - start).collect(),
            variables: variables.iter().map(|address| address - start).collect(),
            auxiliary,
            is_executable: region.permissions.contains('x'),
        })
    }

    pub(super) fn auxiliary(&self, wanted: u64) -> Option<u64> {
        self.auxiliary.iter().find(|[key, _]| *key == wanted).map(|[_, value]| *value)
    }

    /// Lowers an address in the auxiliary vector.
    pub(super) fn lower(&mut self, wanted: u64, distance: u64) {
        for [key, value] in &mut self.auxiliary {
            if *key == wanted {
                *value = value.wrapping_sub(distance);
            }
        }
    }

    /// Where the arguments begin in the new stack, where the variables begin, and where those end.
    pub(super) fn bounds_of_texts(&self) -> [u64; 3] {
        let start = SCRATCH - self.texts.len() as u64;
        [start, self.variables.first().map_or(SCRATCH, |offset| start + offset), SCRATCH]
    }

    /// Maps the new stack, and returns the stack pointer. `Tracer::prepare_image` fills in the random bytes, the path and the vDSO.
    pub(super) fn write(&self, caller: &mut Caller) -> Result<u64> {
        let [texts, ..] = self.bounds_of_texts();
        let platform = texts - PLATFORM.len() as u64;
        let random = platform - RANDOM_BYTES;

        let mut words = vec![self.arguments.len() as u64];
        for offsets in [&self.arguments, &self.variables] {
            words.extend(offsets.iter().map(|offset| texts + offset));
            words.push(0);
        }
        let length = words.len() + 2 * AUXILIARY_ENTRIES.max(self.auxiliary.len() + 1);
        for &[key, value] in &self.auxiliary {
            words.push(key);
            words.push(match key {
                libc::AT_PLATFORM => platform,
                libc::AT_RANDOM => random,
                _ => value,
            });
        }
        words.resize(length, 0);
        let pointer = (random - size_of_val(&words[..]) as u64) / 16 * 16;

        let start = pointer / PAGE * PAGE - FIRST_ROOM;
        let mut access = libc::PROT_READ | libc::PROT_WRITE;
        if self.is_executable {
            access |= libc::PROT_EXEC;
        }
        let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_FIXED | libc::MAP_GROWSDOWN;
        caller.call(Sysno::mmap, &[start, STACK_END - start, access as u64, flags as u64])?;
        caller.tracee.write(platform, &[PLATFORM, &self.texts].concat())?;
        caller.tracee.put(pointer, &words)?;
        Ok(pointer)
    }
}

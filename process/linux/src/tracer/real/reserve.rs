//! Keeps the addresses of new mappings from being random.
//!
//! Linux gives a mapping the highest free addresses below a random base. The reserve is an inaccessible mapping over all places where
//! that base can be. So the search always goes on below the reserve, and most calls need no tracing. To programs, the reserve seems
//! free: they get a part of it by asking for its address, and what they give back is reserved again.

use std::io::{Error, Result};
use std::ops::Range;

use syscalls::Sysno;

use super::children::Caller;
use super::stack::{SCRATCH, STACK_END};
use super::{Children, Layout, PAGE, Region, Registers, Tracee};

/// Linux's base leaves at least 128 MiB for the stack.
pub(super) const RESERVE: Range<u64> = 0x5555_0000_0000..STACK_END - (128 << 20);
/// The reserve maps an empty file of this name, which tells it from the program's own mappings.
const NAME: &str = "reserve";

/// Where a hint is followed. Most systems forbid lower addresses.
const USABLE: Range<u64> = 0x1_0000..RESERVE.end;
/// The addresses of `MAP_32BIT`, for which Linux has another random base.
const SECOND_GIBIBYTE: Range<u64> = 1 << 30..2 << 30;
/// From this length on, some file systems align a mapping. That of a container may differ from its host's.
const HUGE_PAGE: u64 = 2 << 20;

impl Region {
    pub(super) fn is_reserve(&self) -> bool {
        self.name.strip_prefix("/memfd:").is_some_and(|name| name.starts_with(NAME))
    }
}

/// The whole pages that a call means.
fn pages(address: u64, length: u64) -> Range<u64> {
    let start = address / PAGE * PAGE;
    start..start.saturating_add(length.div_ceil(PAGE).saturating_mul(PAGE))
}

fn part_in_reserve(range: Range<u64>) -> Range<u64> {
    range.start.max(RESERVE.start)..range.end.min(RESERVE.end)
}

/// The parts of a range that no region covers, in order.
fn gaps(range: Range<u64>, regions: &[Region]) -> Vec<Range<u64>> {
    let mut gaps = vec![];
    let mut start = range.start;
    for Region { addresses, .. } in regions {
        gaps.push(start..addresses.start.min(range.end));
        start = start.max(addresses.end);
    }
    gaps.push(start..range.end);
    gaps.retain(|gap| !gap.is_empty());
    gaps
}

fn is_free(wanted: &Range<u64>, regions: &[Region]) -> bool {
    gaps(USABLE, regions).iter().any(|gap| gap.start <= wanted.start && wanted.end <= gap.end)
}

impl Children {
    /// Like [`Self::call`], but the call finds the reserve free, and leaves no gap in it.
    pub(crate) fn call_for_program(
        &mut self,
        tracee: Tracee,
        at: &Registers,
        call: Sysno,
        arguments: &[u64],
    ) -> Result<u64> {
        if self.layout == Layout::Native {
            return self.call(tracee, at, call, arguments);
        }
        let mut all = [0; 6];
        all[..arguments.len()].copy_from_slice(arguments);
        let mut caller = Caller { children: self, tracee, at: *at };
        match call {
            Sysno::mmap => caller.mmap(all),
            Sysno::madvise | Sysno::mprotect | Sysno::msync if caller.meets_reserve(all)? => {
                Err(Error::from_raw_os_error(libc::ENOMEM))
            }
            Sysno::mremap if caller.meets_reserve(all)? => {
                Err(Error::from_raw_os_error(libc::EFAULT))
            }
            Sysno::mremap => caller.mremap(all),
            Sysno::munmap => caller.munmap(all),
            _ => caller.call(call, arguments),
        }
    }
}

impl Caller<'_> {
    /// Maps the reserve over its part of a range, except where these regions are.
    pub(super) fn reserve(&mut self, range: Range<u64>, kept: &[Region]) -> Result<()> {
        let flags = (libc::MAP_PRIVATE | libc::MAP_FIXED) as u64;
        for gap in gaps(part_in_reserve(range), kept) {
            self.tracee.write(SCRATCH, format!("{NAME}\0").as_bytes())?;
            let file = self.call(Sysno::memfd_create, &[SCRATCH])?;
            let mapped = self.call(Sysno::mmap, &[gap.start, gap.end - gap.start, 0, flags, file]);
            self.call(Sysno::close, &[file])?;
            mapped?;
        }
        Ok(())
    }

    /// Whether a call is about pages that are mapped for Linux, but not for the program.
    fn meets_reserve(&self, [address, length, ..]: [u64; 6]) -> Result<bool> {
        let part = part_in_reserve(pages(address, length));
        Ok(!part.is_empty() && !gaps(part, &self.tracee.regions()?).is_empty())
    }

    fn mmap(
        &mut self,
        [mut address, length, access, mut flags, file, offset]: [u64; 6],
    ) -> Result<u64> {
        if let Some(chosen) = self.choose_address(address, length, flags as i32)? {
            address = chosen;
            flags &= !(libc::MAP_FIXED_NOREPLACE as u64);
            flags |= libc::MAP_FIXED as u64;
        }
        let mapped = self.call(Sysno::mmap, &[address, length, access, flags, file, offset]);
        if mapped.is_err() {
            // A call can fail after it has removed what was there.
            self.reserve(pages(address, length), &self.tracee.regions()?)?;
        }
        mapped
    }

    /// A free address for a mapping. `None` leaves the choice, or the error, to Linux.
    fn choose_address(&self, hint: u64, length: u64, flags: i32) -> Result<Option<u64>> {
        let has = |flag| flags & flag != 0;
        let wanted = pages(hint, length);
        if has(libc::MAP_FIXED_NOREPLACE) {
            return Ok(if is_free(&wanted, &self.tracee.regions()?) { Some(hint) } else { None });
        }
        let is_usual = hint < RESERVE.start && length < HUGE_PAGE && !has(libc::MAP_32BIT);
        if is_usual || has(libc::MAP_FIXED) {
            return Ok(None);
        }
        let regions = self.tracee.regions()?;
        let is_too_high = has(libc::MAP_32BIT) && wanted.end > SECOND_GIBIBYTE.end;
        if !is_too_high && is_free(&wanted, &regions) {
            return Ok(Some(wanted.start));
        }
        let range =
            if has(libc::MAP_32BIT) { SECOND_GIBIBYTE } else { USABLE.start..RESERVE.start };
        let highest = gaps(range, &regions).into_iter().rfind(|gap| gap.end - gap.start >= length);
        Ok(highest.map(|gap| gap.end - length.next_multiple_of(PAGE)))
    }

    fn mremap(
        &mut self,
        arguments @ [address, old_length, new_length, ..]: [u64; 6],
    ) -> Result<u64> {
        let whole = pages(address, old_length.max(new_length));
        let growth = pages(address, old_length).end..whole.end;
        if !growth.is_empty() && is_free(&growth, &self.tracee.regions()?) {
            self.call(Sysno::munmap, &[growth.start, growth.end - growth.start])?;
        }
        let moved = self.call(Sysno::mremap, &arguments);
        self.reserve(whole, &self.tracee.regions()?)?;
        moved
    }

    fn munmap(&mut self, [address, length, ..]: [u64; 6]) -> Result<u64> {
        self.call(Sysno::munmap, &[address, length])?;
        self.reserve(pages(address, length), &[])?;
        Ok(0)
    }
}

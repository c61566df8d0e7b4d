//! What the real `/proc` says about a process.

use std::fs::{self, File};
use std::io::Result;
use std::ops::Range;
use std::os::fd::AsRawFd;
use std::os::unix::fs::FileExt;

use super::{PAGE, Tracee};

/// A line of `/proc/PID/maps`.
pub(crate) struct Region {
    pub addresses: Range<u64>,
    pub permissions: String,
    pub offset: u64,
    pub inode: u64,
    pub name: String,
}

impl Region {
    fn parse(line: &str) -> Option<Self> {
        let hex = |text| u64::from_str_radix(text, 16).ok();
        let mut fields = line.splitn(6, ' ');
        let (start, end) = fields.next()?.split_once('-')?;
        Some(Self {
            addresses: hex(start)?..hex(end)?,
            permissions: fields.next()?.into(),
            offset: hex(fields.next()?)?,
            inode: fields.nth(1)?.parse().ok()?,
            name: fields.next().unwrap_or_default().trim_start().into(),
        })
    }

    pub(crate) fn is_shared(&self) -> bool {
        self.permissions.ends_with('s')
    }

    /// The place of an address in the mapped file.
    pub(crate) const fn offset_of(&self, address: u64) -> u64 {
        address - self.addresses.start + self.offset
    }
}

/// The path by which a traced process can open a file of this thread.
pub(crate) fn path_of_descriptor(file: &File) -> String {
    format!("/proc/{}/fd/{}", rustix::thread::gettid().as_raw_pid(), file.as_raw_fd())
}

impl Tracee {
    /// The mappings that the program knows.
    pub(crate) fn regions(self) -> Result<Vec<Region>> {
        let maps = fs::read(format!("/proc/{}/maps", self.thread))?;
        let maps = String::from_utf8_lossy(&maps);
        Ok(maps.lines().filter_map(Region::parse).filter(|region| !region.is_reserve()).collect())
    }

    /// Its arguments, each with a zero after it.
    pub(crate) fn command_line(self) -> Vec<u8> {
        fs::read(format!("/proc/{}/cmdline", self.thread)).unwrap_or_default()
    }

    pub(crate) fn region_at(self, address: u64) -> Option<Region> {
        self.regions().ok()?.into_iter().find(|region| region.addresses.contains(&address))
    }

    /// The resident bytes, apart from those of real files.
    pub(super) fn resident_memory(self) -> u64 {
        self.sum_of_sizes("status", ["RssAnon:", "RssShmem:"]).unwrap_or(0)
    }

    /// The same, with each page divided among the processes that share it.
    pub(super) fn proportional_memory(self) -> u64 {
        self.sum_of_sizes("smaps_rollup", ["Pss_Anon:", "Pss_Shmem:"])
            .unwrap_or_else(|| self.resident_memory())
    }

    /// The bytes in the lines of a file that have these labels. `None` if it has no such line.
    fn sum_of_sizes(self, file: &str, labels: [&str; 2]) -> Option<u64> {
        let text = fs::read_to_string(format!("/proc/{}/{file}", self.thread)).ok()?;
        let lines = text.lines().filter(|line| labels.iter().any(|label| line.starts_with(label)));
        let sizes = lines.filter_map(|line| line.split_whitespace().nth(1)?.parse::<u64>().ok());
        sizes.reduce(|sum, size| sum + size).map(|kibibytes| kibibytes << 10)
    }

    /// The contents of all writable pages that the process has used.
    pub(crate) fn written_memory(self) -> Result<Vec<Vec<u8>>> {
        /// So many pages are looked up at once.
        const BATCH: u64 = 1 << 14;
        let pagemap = File::open(format!("/proc/{}/pagemap", self.thread))?;
        // The two highest bits say that a page is in memory, or in swap.
        let is_used = |entry: &[u8; 8]| entry[7] >> 6 != 0;
        let mut parts = vec![];
        for region in self.regions()?.iter().filter(|region| region.permissions.starts_with("rw")) {
            let mut address = region.addresses.start;
            while address < region.addresses.end {
                let pages = ((region.addresses.end - address) / PAGE).min(BATCH);
                let mut entries = vec![[0; 8]; pages as usize];
                pagemap.read_exact_at(entries.as_flattened_mut(), address / PAGE * 8)?;
                for run in entries.chunk_by(|one, next| is_used(one) == is_used(next)) {
                    let length = run.len() * PAGE as usize;
                    if is_used(&run[0]) {
                        parts.push(self.read(address, length)?);
                    }
                    address += length as u64;
                }
            }
        }
        Ok(parts)
    }
}

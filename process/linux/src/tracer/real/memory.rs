//! Reads and writes the memory of a stopped thread. A bad address gives `EFAULT`.

use std::fs::File;
use std::io::{Error, Result};
use std::os::unix::fs::FileExt;

use super::Tracee;

/// Texts are read in parts that never cross the end of a page.
const PART: u64 = 256;

fn whole(count: &Result<usize>, wanted: usize) -> Result<()> {
    if count.as_ref().is_ok_and(|count| *count == wanted) {
        Ok(())
    } else {
        Err(Error::from_raw_os_error(libc::EFAULT))
    }
}

/// The profile of Docker 20.10 allows `ptrace`, but not `process_vm_readv` and `process_vm_writev`.
fn is_denied(count: &Result<usize>) -> bool {
    count
        .as_ref()
        .is_err_and(|error| matches!(error.raw_os_error(), Some(libc::EPERM | libc::ENOSYS)))
}

pub(crate) fn bytes_of(words: &[u64]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(size_of_val(words));
    for word in words {
        bytes.extend_from_slice(&word.to_ne_bytes());
    }
    bytes
}

/// The word that holds two fields of 32 bits.
pub(crate) const fn pair(first: u32, second: u32) -> u64 {
    (second as u64) << 32 | first as u64
}

impl Tracee {
    fn fill(self, address: u64, bytes: &mut [u8]) -> Result<()> {
        let mut count = self.read_into(address, bytes);
        if is_denied(&count) {
            count = self.read_slowly(address, bytes);
        }
        whole(&count, bytes.len())
    }

    /// How many of these bytes have the permission. The slow ways would ignore it.
    fn permitted(self, address: u64, count: usize, permission: char) -> Result<usize> {
        let mut end = address;
        for region in self.regions()? {
            if region.addresses.contains(&end) && region.permissions.contains(permission) {
                end = region.addresses.end;
            }
        }
        Ok(count.min((end - address) as usize))
    }

    fn memory_file(self) -> Result<File> {
        File::open(format!("/proc/{}/mem", self.thread))
    }

    fn read_slowly(self, address: u64, bytes: &mut [u8]) -> Result<usize> {
        let count = self.permitted(address, bytes.len(), 'r')?;
        self.memory_file()?.read_exact_at(&mut bytes[..count], address)?;
        Ok(count)
    }

    /// Writes word by word, because the tracer may open no file for writing.
    fn write_slowly(self, address: u64, bytes: &[u8]) -> Result<usize> {
        let count = self.permitted(address, bytes.len(), 'w')?;
        if count == 0 {
            return Ok(0);
        }
        let start = address / 8 * 8;
        let offset = (address - start) as usize;
        let mut words = vec![[0; 8]; (offset + count).div_ceil(8)];
        self.memory_file()?.read_exact_at(words.as_flattened_mut(), start)?;
        words.as_flattened_mut()[offset..offset + count].copy_from_slice(&bytes[..count]);
        for (place, word) in (start..).step_by(8).zip(words) {
            self.patch(place, u64::from_ne_bytes(word))?;
        }
        Ok(count)
    }

    /// The caller bounds `count`.
    pub(crate) fn read(self, address: u64, count: usize) -> Result<Vec<u8>> {
        let mut bytes = vec![0; count];
        self.fill(address, &mut bytes)?;
        Ok(bytes)
    }

    pub(crate) fn array<const N: usize>(self, address: u64) -> Result<[u8; N]> {
        let mut bytes = [0; N];
        self.fill(address, &mut bytes)?;
        Ok(bytes)
    }

    pub(crate) fn int(self, address: u64) -> Result<i32> {
        self.array(address).map(i32::from_ne_bytes)
    }

    pub(crate) fn word(self, address: u64) -> Result<u64> {
        self.array(address).map(u64::from_ne_bytes)
    }

    pub(crate) fn words<const N: usize>(self, address: u64) -> Result<[u64; N]> {
        let mut words = [[0; 8]; N];
        self.fill(address, words.as_flattened_mut())?;
        Ok(words.map(u64::from_ne_bytes))
    }

    /// A string of C, no longer than a path.
    pub(crate) fn text(self, address: u64) -> Result<Vec<u8>> {
        let mut text = vec![];
        while text.len() < libc::PATH_MAX as usize {
            let next = address + text.len() as u64;
            let part = self.read(next, (PART - next % PART) as usize)?;
            if let Ok(end) = std::ffi::CStr::from_bytes_until_nul(&part) {
                text.extend_from_slice(end.to_bytes());
                return Ok(text);
            }
            text.extend(part);
        }
        Err(Error::from_raw_os_error(libc::ENAMETOOLONG))
    }

    pub(crate) fn write(self, address: u64, bytes: &[u8]) -> Result<()> {
        if bytes.is_empty() {
            return Ok(());
        }
        let mut count = self.write_from(address, bytes);
        if is_denied(&count) {
            count = self.write_slowly(address, bytes);
        }
        whole(&count, bytes.len())
    }

    /// Writes a result, unless the program has passed a null pointer for it.
    pub(crate) fn put(self, address: u64, words: &[u64]) -> Result<()> {
        if address == 0 { Ok(()) } else { self.write(address, &bytes_of(words)) }
    }

    /// The same for an `int`.
    pub(crate) fn put_int(self, address: u64, number: i32) -> Result<()> {
        if address == 0 { Ok(()) } else { self.write(address, &number.to_ne_bytes()) }
    }
}

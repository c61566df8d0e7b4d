//! Reads and writes the memory of a stopped thread. A bad address gives `EFAULT`.

use std::io::{Error, Result};

use super::Tracee;

/// Texts are read in parts that never cross the end of a page.
const PART: u64 = 256;

fn whole(count: isize, wanted: usize) -> Result<()> {
    if count == wanted as isize { Ok(()) } else { Err(Error::from_raw_os_error(libc::EFAULT)) }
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
    /// The caller bounds `count`.
    pub(crate) fn read(self, address: u64, count: usize) -> Result<Vec<u8>> {
        let mut bytes = vec![0; count];
        whole(self.read_into(address, &mut bytes), count)?;
        Ok(bytes)
    }

    pub(crate) fn array<const N: usize>(self, address: u64) -> Result<[u8; N]> {
        let mut bytes = [0; N];
        whole(self.read_into(address, &mut bytes), N)?;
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
        whole(self.read_into(address, words.as_flattened_mut()), 8 * N)?;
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
        whole(self.write_from(address, bytes), bytes.len())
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

//! Checked access to the memory of a program.

/// An access outside of the memory.
pub(crate) struct OutOfBounds;

pub(crate) struct Memory<'a>(pub &'a mut [u8]);

impl Memory<'_> {
    pub(crate) fn bytes(&mut self, at: u64, length: u64) -> Result<&mut [u8], OutOfBounds> {
        let index = |number| usize::try_from(number).map_err(|_| OutOfBounds);
        self.0.get_mut(index(at)?..index(at.saturating_add(length))?).ok_or(OutOfBounds)
    }

    /// Reads a little-endian number of `size` bytes.
    pub(crate) fn load(&mut self, at: u64, size: usize) -> Result<u64, OutOfBounds> {
        let mut word = [0; 8];
        word[..size].copy_from_slice(self.bytes(at, size as u64)?);
        Ok(u64::from_le_bytes(word))
    }

    /// Writes a little-endian number of `size` bytes.
    pub(crate) fn store(&mut self, at: u64, size: usize, value: u64) -> Result<(), OutOfBounds> {
        self.write(at, &value.to_le_bytes()[..size])
    }

    pub(crate) fn write(&mut self, at: u64, bytes: &[u8]) -> Result<(), OutOfBounds> {
        self.bytes(at, bytes.len() as u64)?.copy_from_slice(bytes);
        Ok(())
    }

    /// The buffer of one `iovec` in an array of them.
    pub(crate) fn buffer(&mut self, array: u64, index: u64) -> Result<&mut [u8], OutOfBounds> {
        let entry = array + 8 * index;
        let (at, length) = (self.load(entry, 4)?, self.load(entry + 4, 4)?);
        self.bytes(at, length)
    }
}

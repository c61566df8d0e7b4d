//! The bytes of a file. Holes take no memory, because stores allocate large files ahead.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::sectors::PAGE;
use crate::wire::Bytes;

const BLOCK: usize = 64 << 10;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Content {
    pub length: usize,
    /// The beginning of each block that was written, by its offset. All other bytes are zeros.
    pub blocks: BTreeMap<usize, Arc<Bytes>>,
}

pub(crate) static EMPTY: Content = Content { length: 0, blocks: BTreeMap::new() };

impl Content {
    pub(crate) fn new(bytes: &[u8]) -> Self {
        let mut content = Self::default();
        content.write(0, bytes);
        content
    }

    pub const fn len(&self) -> usize {
        self.length
    }

    pub const fn is_empty(&self) -> bool {
        self.length == 0
    }

    /// The bytes that are not in holes.
    pub fn stored(&self) -> u64 {
        self.blocks.values().map(|block| block.0.len() as u64).sum()
    }

    /// The first offset from `start` on that is in no hole.
    #[cfg_attr(not(target_os = "linux"), expect(dead_code, reason = "only `posix` calls it"))]
    pub(crate) fn next_data(&self, start: usize) -> Option<usize> {
        self.parts(start, self.length).next().map(|(offset, _)| offset)
    }

    /// The first offset from `start` on that is in a hole. The end of the file counts as one.
    #[cfg_attr(not(target_os = "linux"), expect(dead_code, reason = "only `posix` calls it"))]
    pub(crate) fn next_hole(&self, start: usize) -> usize {
        let mut end = start;
        for (offset, part) in self.parts(start, self.length) {
            if offset > end {
                break;
            }
            end = (offset + part.len()).next_multiple_of(PAGE as usize);
        }
        end.min(self.length)
    }

    pub fn to_vec(&self) -> Vec<u8> {
        self.read(0, self.length)
    }

    /// What is stored between two offsets, each part with its offset.
    pub fn parts(&self, start: usize, end: usize) -> impl Iterator<Item = (usize, &[u8])> {
        let blocks = self.blocks.range(start - start % BLOCK..end.max(start));
        blocks.filter_map(move |(&offset, block)| {
            let from = start.max(offset);
            let to = end.min(offset + block.0.len());
            if from < to { Some((from, &block.0[from - offset..to - offset])) } else { None }
        })
    }

    pub fn read(&self, start: usize, most: usize) -> Vec<u8> {
        let mut bytes = vec![0; most.min(self.length.saturating_sub(start))];
        for (offset, part) in self.parts(start, start + bytes.len()) {
            bytes[offset - start..][..part.len()].copy_from_slice(part);
        }
        bytes
    }

    pub(crate) fn write(&mut self, mut offset: usize, mut bytes: &[u8]) {
        self.length = self.length.max(offset + bytes.len());
        while !bytes.is_empty() {
            let start = offset % BLOCK;
            let count = bytes.len().min(BLOCK - start);
            let Bytes(block) = Arc::make_mut(self.blocks.entry(offset - start).or_default());
            // Unoptimised, `Vec::resize` writes byte by byte.
            block.append(&mut vec![0; (start + count).saturating_sub(block.len())]);
            block[start..start + count].copy_from_slice(&bytes[..count]);
            offset += count;
            bytes = &bytes[count..];
        }
    }

    /// Like [`Self::write`], but a new block shares the memory of `bytes`. So all runs can use the disks of one setup.
    pub(crate) fn write_shared(&mut self, offset: usize, bytes: &Arc<Bytes>) {
        let is_one_block = offset.is_multiple_of(BLOCK) && (1..=BLOCK).contains(&bytes.0.len());
        if !is_one_block || self.blocks.contains_key(&offset) {
            return self.write(offset, &bytes.0);
        }
        self.length = self.length.max(offset + bytes.0.len());
        self.blocks.insert(offset, Arc::clone(bytes));
    }

    pub(crate) fn resize(&mut self, length: usize) {
        self.length = length;
        self.blocks.split_off(&length);
        if let Some((offset, block)) = self.blocks.iter_mut().next_back() {
            Arc::make_mut(block).0.truncate(length - offset);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_reads_like_a_plain_vector() {
        crate::claim_thread(1);
        let near_a_border = || {
            (crate::random() as usize % 4 * BLOCK + crate::random() as usize % 5).saturating_sub(2)
        };
        let mut content = Content::default();
        let mut plain = vec![];
        for byte in 1..100 {
            let offset = near_a_border();
            let bytes = vec![byte; near_a_border()];
            content.write_shared(offset, &Bytes(bytes.clone()).into());
            plain.extend_from_slice(&vec![0; 7 * BLOCK]);
            plain[offset..][..bytes.len()].copy_from_slice(&bytes);
            let length = near_a_border();
            content.resize(length);
            plain.truncate(length);
            let start = near_a_border();
            assert!(content.read(start, usize::MAX) == plain[start.min(length)..]);
        }
    }
}

//! The receiving end of a flow of bytes.
//!
//! Connections keep their order. But plans and the debugger can hold, delay and duplicate single messages, and a stream must
//! survive that as real TCP does.

use std::collections::{BTreeMap, VecDeque};

#[derive(Default)]
pub(super) struct Pipe {
    unread: VecDeque<u8>,
    /// What has overtaken earlier bytes, by its offset.
    early: BTreeMap<u64, Vec<u8>>,
    /// The offsets up to which bytes have arrived, and up to which the writer knows that they were read.
    pub(super) arrived: u64,
    pub(super) reported: u64,
    end: Option<u64>,
}

impl Pipe {
    pub(super) fn arrive(&mut self, offset: u64, bytes: Vec<u8>) {
        if self.arrived < offset {
            self.early.insert(offset, bytes);
            return;
        }
        let mut next = Some(bytes).filter(|_| offset == self.arrived);
        while let Some(bytes) = next {
            self.arrived += bytes.len() as u64;
            self.unread.extend(bytes);
            next = self.early.remove(&self.arrived);
        }
    }

    pub(super) const fn end_at(&mut self, offset: u64) {
        self.end = Some(offset);
    }

    pub(super) const fn end_here(&mut self) {
        self.end_at(self.arrived);
    }

    /// Whether nothing more will arrive.
    pub(super) fn is_complete(&self) -> bool {
        self.end == Some(self.arrived)
    }

    pub(super) fn unread_count(&self) -> usize {
        self.unread.len()
    }

    pub(super) fn unread(&mut self) -> &[u8] {
        self.unread.make_contiguous()
    }

    /// Removes bytes that were read. Returns the offset that the writer is to learn, after each half of the window.
    pub(super) fn consume(&mut self, count: usize, window: u64) -> Option<u64> {
        self.unread.drain(..count);
        let read = self.arrived - self.unread.len() as u64;
        (window / 2 <= read - self.reported).then(|| {
            self.reported = read;
            read
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_are_read_once_and_in_order_however_they_arrive() {
        let mut pipe = Pipe::default();
        pipe.end_at(5);
        for (offset, bytes) in [(4, "e"), (0, "ab"), (0, "ab"), (4, "e")] {
            pipe.arrive(offset, bytes.into());
        }
        assert_eq!((pipe.is_complete(), pipe.unread()), (false, &b"ab"[..]));
        pipe.arrive(2, "cd".into());
        assert_eq!((pipe.is_complete(), pipe.unread()), (true, &b"abcde"[..]));
    }
}

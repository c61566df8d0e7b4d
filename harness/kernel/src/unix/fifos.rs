//! Named pipes (fifo(7)). All descriptors of one with the same access mode share an end.

use std::io;

use super::{EndId, Ends, Kind};
use crate::{Fd, Kernel};

pub(super) struct Fifo {
    pub(super) reading: Side,
    pub(super) writing: Side,
    /// The end of those that read and write. It stands for the two others.
    both: EndId,
}

pub(super) struct Side {
    pub(super) end: EndId,
    open: usize,
    /// How often it was opened.
    pub(super) openings: u64,
}

impl Fifo {
    const fn ends(&self) -> [EndId; 3] {
        [self.reading.end, self.writing.end, self.both]
    }

    fn sides_of(&mut self, id: EndId) -> impl Iterator<Item = &mut Side> {
        let is_both = id == self.both;
        [&mut self.reading, &mut self.writing].into_iter().filter(move |it| is_both || it.end == id)
    }
}

impl Ends {
    pub(super) fn fifo_of(&self, id: EndId) -> Option<&Fifo> {
        self.fifos.values().find(|fifo| fifo.ends().contains(&id))
    }

    /// The ends through which this one reads and writes.
    pub(super) fn halves(&self, id: EndId) -> [EndId; 2] {
        match self.fifo_of(id) {
            Some(fifo) if fifo.both == id => [fifo.reading.end, fifo.writing.end],
            _ => [id; 2],
        }
    }

    fn new_fifo(&mut self) -> Fifo {
        let ends = [Kind::PipeReader, Kind::PipeWriter].map(|kind| self.add(kind));
        self.join(ends);
        let [reading, writing] = ends.map(|end| Side { end, open: 0, openings: 0 });
        Fifo { reading, writing, both: self.add(Kind::PipeReader) }
    }

    /// Tells each side whether the other one is open. With the last descriptor, the unread bytes are lost.
    fn store_fifo(&mut self, file: u64, fifo: Fifo) {
        if fifo.reading.open + fifo.writing.open == 0 {
            self.open.retain(|id, _| !fifo.ends().contains(id));
            return;
        }
        let reader = self.get(fifo.reading.end);
        reader.is_read_closed = fifo.writing.open == 0;
        reader.waiters.wake();
        let writer = self.get(fifo.writing.end);
        writer.is_write_closed = fifo.reading.open == 0;
        writer.waiters.wake();
        self.fifos.insert(file, fifo);
    }

    /// Returns false if the end belongs to no named pipe.
    pub(super) fn close_fifo(&mut self, id: EndId) -> bool {
        let found = self.fifos.extract_if(.., |_, fifo| fifo.ends().contains(&id)).next();
        let Some((file, mut fifo)) = found else { return false };
        for side in fifo.sides_of(id) {
            side.open -= 1;
        }
        self.store_fifo(file, fifo);
        true
    }
}

impl Kernel {
    /// Opens the named pipe with this file number, without waiting for its other side.
    pub fn open_fifo(&mut self, file: u64, reads: bool, writes: bool) -> Fd {
        let mut fifo = self.ends.fifos.remove(&file).unwrap_or_else(|| self.ends.new_fifo());
        let id = match (reads, writes) {
            (true, true) => fifo.both,
            (false, true) => fifo.writing.end,
            (_, false) => fifo.reading.end,
        };
        for side in fifo.sides_of(id) {
            side.open += 1;
            side.openings += 1;
        }
        self.ends.store_fifo(file, fifo);
        self.open_end(id)
    }

    /// How often the other side of a named pipe was opened, if it is closed at present.
    pub fn past_partners(&mut self, fd: Fd) -> io::Result<Option<u64>> {
        let id = self.end_id(fd)?;
        let Some(fifo) = self.ends.fifo_of(id) else { return Ok(None) };
        let other = if id == fifo.reading.end { &fifo.writing } else { &fifo.reading };
        Ok(if other.open == 0 { Some(other.openings) } else { None })
    }
}

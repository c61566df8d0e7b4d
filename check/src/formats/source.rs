//! Reads a file as a stream of forms. A window moves over the file and tracks its line and column.
//!
//! Parsers work on plain slices. If the window ends inside a form, the parser returns [`Stop::Incomplete`]
//! and is called again with a larger window. So memory is bounded by the longest form.

use std::io::Read;

use super::line_ends::LineEnds;
use crate::encoding::{decoded, first_invalid};
use crate::record::{Place, ReadError};

/// The largest part of a file that one operation may take. The largest operation of Jepsen, a
/// read of a set of 100 000 elements, takes less than 1 MB.
pub const MAX_FORM_BYTES: usize = 16 << 20;
/// The largest size of a file. Its operations stay in memory and take between a tenth and three times of this.
pub const MAX_FILE_BYTES: u64 = 4 << 30;
/// The number of bytes that are read at once.
const CHUNK_BYTES: usize = 1 << 18;

/// Why a parser stopped.
#[derive(Debug)]
pub(super) enum Stop {
    /// The window ends inside the form.
    Incomplete,
    /// The window contains no form at all.
    Blank,
    /// The text at this byte of the window is not allowed there. The message says why.
    Wrong(Box<(usize, String)>),
}

/// Returns a [`Stop::Wrong`].
pub(super) fn wrong(at: usize, message: impl Into<String>) -> Stop {
    Stop::Wrong(Box::new((at, message.into())))
}

/// A window over a file.
pub(super) struct Source<'a> {
    input: Box<dyn Read + 'a>,
    line_ends: LineEnds,
    buffer: Vec<u8>,
    /// The start of the window in `buffer`.
    start: usize,
    /// Whether `input` has been read to its end.
    is_whole: bool,
    bytes: u64,
    /// The place of the window's start in the file.
    place: Place,
}

impl<'a> Source<'a> {
    /// Returns a window at the start of `input`.
    pub(super) fn new(input: Box<dyn Read + 'a>) -> Result<Self, ReadError> {
        let mut source = Self {
            input: Box::new(decoded(input)),
            line_ends: LineEnds::default(),
            buffer: Vec::new(),
            start: 0,
            is_whole: false,
            bytes: 0,
            place: Place { line: 1, column: 1 },
        };
        source.fill()?;
        Ok(source)
    }

    /// Returns the part of the remaining file that has been read.
    pub(super) fn window(&self) -> &[u8] {
        &self.buffer[self.start..]
    }

    /// Returns the place of the window's start.
    pub(super) fn place(&self) -> Place {
        self.place
    }

    /// Returns the next form and its place, or `None` at the end of the file. `parse` receives
    /// the window and returns how many bytes the form took.
    pub(super) fn form<T>(
        &mut self,
        mut parse: impl FnMut(&[u8]) -> Result<(T, usize), Stop>,
    ) -> Result<Option<(T, Place)>, ReadError> {
        loop {
            match parse(self.window()) {
                Ok((form, taken)) => {
                    let place = self.place;
                    self.advance(taken);
                    return Ok(Some((form, place)));
                }
                Err(Stop::Incomplete) if self.is_whole => {
                    let message = "the file ends inside what starts here: is it cut off?";
                    return Err(ReadError::new(self.place, message));
                }
                Err(Stop::Blank) if self.is_whole => return Ok(None),
                Err(Stop::Incomplete | Stop::Blank) => self.fill()?,
                Err(Stop::Wrong(wrong)) => {
                    let (at, message) = *wrong;
                    return Err(ReadError::new(self.place_of(at), message));
                }
            }
        }
    }

    /// Parses the next line, without its line end. Returns the result and the place of the line,
    /// or `None` at the end of the file.
    pub(super) fn line<T>(
        &mut self,
        parse: impl Fn(&str) -> Result<T, (usize, String)>,
    ) -> Result<Option<(T, Place)>, ReadError> {
        let end = loop {
            if let Some(end) = self.window().iter().position(|&byte| byte == b'\n') {
                break end;
            }
            if self.is_whole {
                break self.window().len();
            }
            self.fill()?;
        };
        if end == self.window().len() && end == 0 {
            return Ok(None);
        }
        let taken = self.window().len().min(end + 1);
        self.form(|window| {
            let line = std::str::from_utf8(&window[..end])
                .map_err(|error| wrong(error.valid_up_to(), NOT_TEXT))?;
            parse(line).map(|parsed| (parsed, taken)).map_err(|(at, message)| wrong(at, message))
        })
    }

    /// Moves the start of the window forward.
    pub(super) fn advance(&mut self, bytes: usize) {
        self.place = self.place_of(bytes);
        self.start += bytes;
    }

    /// Returns the place of a byte of the window.
    fn place_of(&self, at: usize) -> Place {
        let passed = &self.window()[..at.min(self.window().len())];
        let Place { mut line, mut column } = self.place;
        let lines: u32 = passed.iter().map(|&byte| u32::from(byte == b'\n')).sum();
        let last = match passed.iter().rposition(|&byte| byte == b'\n') {
            Some(end) => {
                line = line.saturating_add(lines);
                column = 1;
                &passed[end + 1..]
            }
            None => passed,
        };
        let characters = last.iter().filter(|&&byte| !is_continuation(byte)).count();
        Place { line, column: column.saturating_add(characters as u32) }
    }

    /// Reads more of the file.
    fn fill(&mut self) -> Result<(), ReadError> {
        let held = self.window().len();
        if held > MAX_FORM_BYTES {
            let limit = MAX_FORM_BYTES >> 20;
            let message = format!(
                "what starts here is longer than {limit} MiB: that is too long for one operation"
            );
            return Err(ReadError::new(self.place, message));
        }
        self.buffer.drain(..self.start);
        self.start = 0;
        // The window is at least doubled, so that a long form is parsed a few times and not once per chunk.
        let wanted = held.max(CHUNK_BYTES).min(MAX_FORM_BYTES + CHUNK_BYTES - held);
        let mut limited = (&mut self.input).take(wanted as u64);
        let read = limited.read_to_end(&mut self.buffer);
        let read =
            read.map_err(|error| ReadError::new(self.place, format!("cannot read: {error}")))?;
        self.is_whole = read < wanted;
        self.bytes += read as u64;
        if self.bytes > MAX_FILE_BYTES {
            let limit = MAX_FILE_BYTES >> 30;
            let message = format!("the file is larger than {limit} GiB: check a part of it");
            return Err(ReadError::new(self.place, message));
        }
        self.line_ends.unify(&mut self.buffer, held);
        // A file that ends inside a character was cut off, which the parsers report.
        match first_invalid(self.window(), false) {
            Some(at) => Err(ReadError::new(self.place_of(at), NOT_TEXT)),
            None => Ok(()),
        }
    }
}

/// The message about bytes that are not UTF-8.
pub(super) const NOT_TEXT: &str =
    "this is not text in UTF-8: save the file as UTF-8, or decompress it if it is compressed";

/// Whether the byte continues a UTF-8 character.
fn is_continuation(byte: u8) -> bool {
    byte & 0xc0 == 0x80
}

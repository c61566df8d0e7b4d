//! Turns the bytes of standard output and standard error into text, in bounded memory.

use std::collections::VecDeque;
use std::io::BufRead;

use crate::Silence;

/// The bytes of a line that a [`Silence`] quotes.
const QUOTE: usize = 1 << 10;
/// The bytes of standard error that are kept.
const TAIL: usize = 8 << 10;

/// Splits a stream into lines.
#[derive(Debug, Default)]
pub(super) struct Lines {
    complete: VecDeque<Result<String, Silence>>,
    partial: Vec<u8>,
    /// Whether the current line has been reported as too long.
    skipping: bool,
}

impl Lines {
    pub(super) fn push(&mut self, mut bytes: &[u8], limit: usize) {
        while !bytes.is_empty() {
            bytes.read_until(b'\n', &mut self.partial).expect("reading a slice cannot fail");
            let ended = self.partial.pop_if(|byte| *byte == b'\n').is_some();
            let line = self.partial.strip_suffix(b"\r").unwrap_or(&self.partial);
            if !self.skipping && line.len() > limit {
                self.complete.push_back(Err(Silence::TooLong { start: quote(line) }));
                self.skipping = true;
            }
            if self.skipping {
                self.partial = Vec::new();
                self.skipping = !ended;
            } else if ended {
                self.partial.truncate(line.len());
                let text = String::from_utf8(std::mem::take(&mut self.partial))
                    .map_err(|error| Silence::NotText { lossy: quote(error.as_bytes()) });
                self.complete.push_back(text);
            }
        }
    }

    pub(super) fn pop(&mut self) -> Option<Result<String, Silence>> {
        self.complete.pop_front()
    }

    pub(super) fn has_line(&self) -> bool {
        !self.complete.is_empty()
    }

    pub(super) fn is_blank(&self) -> bool {
        self.partial.trim_ascii().is_empty()
            && self.complete.iter().all(|line| matches!(line, Ok(text) if text.trim().is_empty()))
    }

    pub(super) fn partial(&self) -> String {
        quote(&self.partial)
    }
}

fn quote(line: &[u8]) -> String {
    String::from_utf8_lossy(&line[..line.len().min(QUOTE)]).into_owned()
}

/// Keeps the end of a stream.
#[derive(Debug, Default)]
pub(super) struct Tail {
    bytes: Vec<u8>,
    cut: bool,
}

impl Tail {
    pub(super) fn push(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
        if self.bytes.len() > TAIL {
            self.bytes.drain(..self.bytes.len() - TAIL);
            self.cut = true;
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }

    pub(super) fn take(&mut self) -> String {
        let Self { bytes, cut } = std::mem::take(self);
        let text = String::from_utf8_lossy(&bytes);
        if cut { format!("[earlier output is cut]\n{text}") } else { text.into_owned() }
    }
}

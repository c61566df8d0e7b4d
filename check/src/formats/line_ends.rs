//! The lines of a file may end in `\n`, `\r\n` or `\r`. Readers see only `\n`.

/// Converts the line ends of a file, piece by piece.
#[derive(Default)]
pub(super) struct LineEnds {
    /// Whether the previous piece ended in `\r`. A `\n` after it adds no line.
    has_returned: bool,
}

impl LineEnds {
    /// Converts the next piece of the file in place. It is in `buffer`, from `start` on.
    pub(super) fn unify(&mut self, buffer: &mut Vec<u8>, start: usize) {
        if !self.has_returned && !buffer[start..].contains(&b'\r') {
            return;
        }
        let mut kept = start;
        for at in start..buffer.len() {
            let byte = buffer[at];
            let ends_return = self.has_returned && byte == b'\n';
            self.has_returned = byte == b'\r';
            if !ends_return {
                buffer[kept] = if byte == b'\r' { b'\n' } else { byte };
                kept += 1;
            }
        }
        buffer.truncate(kept);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_end_may_lie_across_two_pieces() {
        let text = "{\"a\": 1}\n\nb\n";
        for ends in ["\n", "\r\n", "\r"] {
            for size in [1, 2, 3, 5, 99] {
                let (mut line_ends, mut buffer) = (LineEnds::default(), Vec::new());
                for piece in text.replace('\n', ends).as_bytes().chunks(size) {
                    let start = buffer.len();
                    buffer.extend_from_slice(piece);
                    line_ends.unify(&mut buffer, start);
                }
                assert_eq!(buffer, text.as_bytes(), "{ends:?} in pieces of {size}");
            }
        }
    }
}

//! Turns the bytes of a text file into text. A file is UTF-8, unless its byte-order mark says UTF-16. No encoding is guessed.

use std::io::{self, Read};
use std::path::Path;

use encoding_rs_io::DecodeReaderBytesBuilder;

/// The content of `input` without its byte-order mark, and in UTF-8 if that mark says UTF-16. Other bytes pass unchanged.
pub fn decoded(input: impl Read) -> impl Read {
    DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(input)
}

/// The position of the first byte that is no text. That is one that UTF-8 forbids, or a zero, as in UTF-16 without a byte-order
/// mark. If `bytes` end inside a character, the rest of it may still come, unless they are the `whole` text.
pub(crate) fn first_invalid(bytes: &[u8], is_whole: bool) -> Option<usize> {
    let error = str::from_utf8(bytes).err();
    let error = error.filter(|error| is_whole || error.error_len().is_some());
    let invalid = error.map(|error| error.valid_up_to());
    let valid = &bytes[..invalid.unwrap_or(bytes.len())];
    // `contains` is much faster than `position`, and nearly always false.
    if valid.contains(&0) { valid.iter().position(|byte| *byte == 0) } else { invalid }
}

/// Reads a text file in UTF-8, or in UTF-16 with a byte-order mark. The text has no such mark.
///
/// # Errors
/// Returns an error if the file cannot be read. If it has another encoding, the error has the kind [`io::ErrorKind::InvalidData`],
/// and names the first line that shows this.
pub fn read_text(path: &Path) -> io::Result<String> {
    text_of(std::fs::File::open(path)?)
}

/// Reads all of `input`, like [`read_text`].
///
/// # Errors
/// As [`read_text`].
pub fn text_of(input: impl Read) -> io::Result<String> {
    let mut bytes = Vec::new();
    decoded(input).read_to_end(&mut bytes)?;
    if let Some(position) = first_invalid(&bytes, true) {
        let before = String::from_utf8_lossy(&bytes[..position]).replace("\r\n", "\n");
        let line = before.split(['\n', '\r']).count();
        let problem = format!("line {line} is not in UTF-8: save the file as UTF-8");
        return Err(io::Error::new(io::ErrorKind::InvalidData, problem));
    }
    String::from_utf8(bytes).map_err(io::Error::other)
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "title = \"日本 𝄞\"\n";

    fn utf_16(text: &str, bytes_of: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes_of).collect()
    }

    #[test]
    fn a_byte_order_mark_is_honoured_and_removed() {
        let marked = format!("\u{feff}{TEXT}");
        let little = utf_16(&marked, u16::to_le_bytes);
        let big = utf_16(&marked, u16::to_be_bytes);
        for bytes in [TEXT.as_bytes(), marked.as_bytes(), &little, &big] {
            assert_eq!(text_of(bytes).unwrap(), TEXT);
        }
    }

    #[test]
    fn other_encodings_are_refused_with_their_line() {
        let utf_32: Vec<u8> =
            "\u{feff}a".chars().flat_map(|it| u32::from(it).to_le_bytes()).collect();
        let files: [(&[u8], u32); 7] = [
            (b"name\r\nJan Dvo\xf8\xe1k\r\n", 2),
            (b"a\rb\rZo\x91\r", 3),
            (b"\xef\xbb\xbfa\ncaf\xe9\n", 2),
            (b"a\ncaf\xe9", 2),
            (&utf_16("a = 1\n", u16::to_le_bytes), 1),
            (&utf_16("a = 1\n", u16::to_be_bytes), 1),
            (&utf_32, 1),
        ];
        for (bytes, line) in files {
            let expected = format!("line {line} is not in UTF-8: save the file as UTF-8");
            assert_eq!(text_of(bytes).unwrap_err().to_string(), expected);
        }
    }
}

//! Reads text files as editors save them: with byte-order marks, in UTF-16, or with the line endings of Windows.

use std::borrow::Cow;
use std::path::Path;
use std::{fs, io};

/// Reads a text file in UTF-8 or UTF-16.
///
/// # Errors
/// Returns an error if it cannot be read, or has another encoding. The error names the line that shows this.
pub fn read_text(path: &Path) -> io::Result<String> {
    let bytes = fs::read(path)?;
    decode(&bytes).map_err(|problem| io::Error::new(io::ErrorKind::InvalidData, problem))
}

fn decode(bytes: &[u8]) -> Result<String, String> {
    let utf_16 = |bytes: &[u8], word: fn([u8; 2]) -> u16| {
        let words: Vec<u16> = bytes.chunks_exact(2).map(|pair| word([pair[0], pair[1]])).collect();
        String::from_utf16(&words).map_err(|_| {
            String::from("it begins as UTF-16 but is not valid UTF-16: save it as UTF-8")
        })
    };
    match bytes {
        [0xff, 0xfe, rest @ ..] => utf_16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => utf_16(rest, u16::from_be_bytes),
        // Without a byte-order mark, the first character decides, because TOML begins with an ASCII character.
        [_, 0, ..] => utf_16(bytes, u16::from_le_bytes),
        [0, _, ..] => utf_16(bytes, u16::from_be_bytes),
        _ => String::from_utf8(bytes.to_vec()).map_err(|error| {
            let before = &bytes[..error.utf8_error().valid_up_to()];
            let line = before.split(|byte| *byte == b'\n').count();
            format!("line {line} is not in UTF-8: save the file as UTF-8")
        }),
    }
}

/// The text without a byte-order mark and with line feeds only, so that it is the same on all systems.
pub(crate) fn plain(text: &str) -> Cow<'_, str> {
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    if text.contains('\r') {
        Cow::Owned(text.replace("\r\n", "\n").replace('\r', "\n"))
    } else {
        Cow::Borrowed(text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "title = \"日本\"\n";

    #[test]
    fn all_encodings_of_editors_give_the_same_text() {
        let words: Vec<u16> = TEXT.encode_utf16().collect();
        let little: Vec<u8> = words.iter().flat_map(|word| word.to_le_bytes()).collect();
        let big: Vec<u8> = words.iter().flat_map(|word| word.to_be_bytes()).collect();
        let marked = [&[0xff, 0xfe], little.as_slice()].concat();
        let marked_big = [&[0xfe, 0xff], big.as_slice()].concat();
        for bytes in [TEXT.as_bytes(), &little, &big, &marked, &marked_big] {
            assert_eq!(plain(&decode(bytes).unwrap()), TEXT);
        }
        let latin = b"a = 1\nb = \"caf\xe9\"\n";
        assert!(decode(latin).unwrap_err().starts_with("line 2 is not in UTF-8"));
    }

    #[test]
    fn line_ends_and_marks_are_no_part_of_a_text() {
        assert_eq!(plain("\u{feff}a\r\nb"), "a\nb");
        assert_eq!(plain("a\r\rb"), "a\n\nb");
    }
}

//! Makes text of unknown origin, such as titles and file names, safe for display in a terminal and for use in a shell
//! command.

pub mod traceback;
pub(crate) mod wrap;

use std::borrow::Cow;
use std::fmt::Write as _;
use std::path::Path;

pub use wrap::{PLAIN_WIDTH, clipped, hanging, indented, padded};

/// Whether a terminal interprets a character instead of showing it. These are the control characters except line breaks
/// and tabs, and the characters that change the direction of text (Unicode Standard Annex 9, explicit formatting
/// characters).
pub fn is_hidden(letter: char) -> bool {
    let is_turn = matches!(letter, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    let is_break = matches!(letter, '\u{2028}' | '\u{2029}');
    is_turn || is_break || letter.is_control() && !matches!(letter, '\n' | '\t')
}

/// Replaces each character that a terminal would interpret by the result of `written`.
fn with_hidden(text: &str, written: impl Fn(char) -> String) -> Cow<'_, str> {
    if !text.contains(is_hidden) {
        return Cow::Borrowed(text);
    }
    let letter = |letter| if is_hidden(letter) { written(letter) } else { letter.to_string() };
    Cow::Owned(text.chars().map(letter).collect())
}

/// Makes text safe for a terminal. Characters that it would interpret are written like `\u{1b}`. Line breaks and tabs
/// remain.
pub fn shown(text: &str) -> Cow<'_, str> {
    with_hidden(text, |letter| letter.escape_unicode().to_string())
}

/// Makes JSON safe for a terminal without changing its value. Characters that a terminal would interpret are written
/// like `\u009b`.
pub fn shown_json(json: &str) -> Cow<'_, str> {
    with_hidden(json, |letter| format!("\\u{:04x}", u32::from(letter)))
}

/// Makes text safe for a terminal and replaces each line break by a space.
pub fn one_line(text: &str) -> String {
    shown(&text.lines().map(str::trim).collect::<Vec<_>>().join(" ")).into_owned()
}

/// Quotes text as one word for a POSIX shell, on one line and without characters that a terminal would interpret. If
/// the text has such characters, line breaks at its end are lost.
pub fn shell_word(text: &str) -> String {
    word(text.as_bytes())
}

/// Quotes the path of a file as one word for a POSIX shell, such that no program mistakes it for an option.
pub fn shell_path(path: impl AsRef<Path>) -> String {
    let path = path.as_ref();
    let is_option = path.as_os_str().as_encoded_bytes().starts_with(b"-");
    let path = if is_option { Cow::Owned(Path::new(".").join(path)) } else { Cow::Borrowed(path) };
    word(path.as_os_str().as_encoded_bytes())
}

fn word(bytes: &[u8]) -> String {
    let is_plain = |byte: &u8| {
        byte.is_ascii_alphanumeric()
            || b"._:/-=".contains(byte)
            // The shells of Windows interpret the backslash themselves and do not know these quotes.
            || cfg!(windows) && *byte == b'\\'
    };
    if !bytes.is_empty() && bytes.iter().all(is_plain) {
        return String::from_utf8_lossy(bytes).into_owned();
    }
    let is_quotable = |letter: char| !is_hidden(letter) && !matches!(letter, '\n' | '\t');
    match std::str::from_utf8(bytes) {
        Ok(text) if text.chars().all(is_quotable) => format!("'{}'", text.replace('\'', r"'\''")),
        Ok(_) | Err(_) => format!("\"$(printf %b '{}')\"", escaped(bytes, is_quotable)),
    }
}

/// Encodes bytes as the argument of `printf %b`, for use inside single quotes.
fn escaped(bytes: &[u8], is_quotable: impl Fn(char) -> bool) -> String {
    let mut text = String::new();
    let octal = |text: &mut String, bytes: &[u8]| {
        for byte in bytes {
            let _ = write!(text, "\\0{byte:03o}");
        }
    };
    for chunk in bytes.utf8_chunks() {
        for letter in chunk.valid().chars() {
            match letter {
                '\n' => text.push_str("\\n"),
                // A shell with command history interprets `!` even here.
                '\'' | '\\' | '!' => octal(&mut text, &[letter as u8]),
                letter if is_quotable(letter) => text.push(letter),
                letter => octal(&mut text, letter.encode_utf8(&mut [0; 4]).as_bytes()),
            }
        }
        octal(&mut text, chunk.invalid());
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terminals_are_sent_nothing_that_they_act_on() {
        assert_eq!(shown("\u{1b}[31mred\u{9b}0m\u{7}"), r"\u{1b}[31mred\u{9b}0m\u{7}");
        assert_eq!(shown("a\u{202e}b\u{2066}c\r\n"), "a\\u{202e}b\\u{2066}c\\u{d}\n");
        let ordinary = "日本語 é עברית 👩\u{200d}🚀\n\ttab";
        assert!(matches!(shown(ordinary), Cow::Borrowed(text) if text == ordinary));
        let json = serde_json::to_string("\u{1b}\u{9b}\u{202e}\u{7f}").unwrap();
        let same = shown_json(&json);
        assert_eq!(same, r#""\u001b\u009b\u202e\u007f""#);
        assert_eq!(serde_json::from_str::<String>(&same).unwrap(), "\u{1b}\u{9b}\u{202e}\u{7f}");
        assert_eq!(one_line("First\r\n  second\u{8}\n"), r"First second\u{8}");
    }

    #[test]
    fn words_of_a_shell_are_quoted_where_they_must_be() {
        for (text, word) in [
            ("raft/figure-8", "raft/figure-8"),
            ("link.loss=5%", "'link.loss=5%'"),
            ("", "''"),
            ("it's $HOME", r"'it'\''s $HOME'"),
            ("a\n'b'!", r#""$(printf %b 'a\n\0047b\0047\0041')""#),
        ] {
            assert_eq!(shell_word(text), word);
        }
        assert_eq!(shell_path("-x y"), "'./-x y'");
    }

    #[cfg(unix)]
    #[test]
    fn a_shell_reads_back_what_was_written() {
        use std::ffi::OsStr;
        use std::os::unix::ffi::OsStrExt as _;
        let words: [&[u8]; 7] = [
            b"my run.toml",
            b"$(id) `id` \"x\" \\ * ~ #",
            b"check.always=[\n  \"Election Safety\",\n]",
            b"-n",
            b"./\x1b[31m % '!' \t\\0101",
            "./日本\u{202e}語".as_bytes(),
            b"./not \xff UTF-8",
        ];
        for bytes in words {
            let word = shell_path(OsStr::from_bytes(bytes));
            assert!(!word.contains(['\u{1b}', '\n', '\t', '\u{202e}']), "{word:?}");
            let script = format!("printf %s {word}");
            let said = std::process::Command::new("sh").args(["-c", &script]).output().unwrap();
            let wanted = if bytes == b"-n" { b"./-n" } else { bytes };
            assert_eq!(said.stdout, wanted, "{word}");
        }
    }
}

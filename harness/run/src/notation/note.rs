//! A note of a node, as people read it.

use std::fmt;

/// One note. `Display` writes its text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteRow {
    /// The note in one line, such as `Elected t3`.
    pub text: String,
    /// The line that a Linux program has printed, if the note stands for one. Only a row with labels has it.
    pub printed_line: Option<String>,
}

impl From<String> for NoteRow {
    fn from(text: String) -> Self {
        Self { text, printed_line: None }
    }
}

impl fmt::Display for NoteRow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

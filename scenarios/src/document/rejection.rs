//! Reads the text with which a protocol or a parser rejects a value. Users write such texts in `Registration::set_up`.

use crate::document::error::Problem;

/// The error of a protocol or a parser. Its text is `what is wrong: how to correct it`, with names in backticks.
pub(crate) struct Rejection<'a> {
    wrong: &'a str,
    help: Option<&'a str>,
}

impl<'a> Rejection<'a> {
    pub(crate) fn of(text: &'a str) -> Self {
        let (wrong, help) = text.split_once(": ").unzip();
        Self { wrong: wrong.unwrap_or(text), help }
    }

    /// The names of what is wrong.
    pub(crate) fn names(&self) -> impl Iterator<Item = &'a str> {
        self.wrong.split('`').skip(1).step_by(2)
    }

    /// Whether the number of nodes is wrong.
    pub(crate) fn is_of_nodes(&self) -> bool {
        self.wrong.starts_with("`nodes`")
    }

    /// The problem that `locate` makes of what is wrong, with the correction.
    pub(crate) fn problem(&self, locate: impl FnOnce(&'a str) -> Problem) -> Problem {
        let problem = locate(self.wrong);
        Problem { help: self.help.map(without_rust_types).or(problem.help), ..problem }
    }
}

/// Serde names the type that it has expected, as in "integer `-1`, expected u32". The author of a scenario need not know Rust.
fn without_rust_types(help: &str) -> String {
    let Some((found, expected)) = help.rsplit_once("expected ") else { return help.into() };
    let plain = match expected {
        "u8" | "u16" | "u32" | "u64" | "usize" => {
            "a whole number that is neither negative nor too large"
        }
        "i8" | "i16" | "i32" | "i64" | "isize" => "a whole number that is not too large",
        _ => expected,
    };
    format!("{found}expected {plain}")
}

//! The text of a file, whichever editor has saved it.

use std::borrow::Cow;

pub use orrery_harness::check::encoding::read_text;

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

    #[test]
    fn line_ends_and_marks_are_no_part_of_a_text() {
        assert_eq!(plain("\u{feff}a\r\nb"), "a\nb");
        assert_eq!(plain("a\r\rb"), "a\n\nb");
    }
}

//! Fits text into the columns of a screen.

use orrery_check::text::fitting;
use unicode_width::UnicodeWidthStr;

/// The columns of text for a pipe or a file.
pub const PLAIN_WIDTH: usize = 100;

/// Stands for what a text leaves out.
pub(crate) const ELLIPSIS: &str = " ..";

/// Splits `text` at the last space within `width` columns, or inside a word that is too long. The first part is not empty.
pub(crate) fn split(text: &str, width: usize) -> (&str, &str) {
    let end = fitting(text, width).len();
    let Some(letter) = text[end..].chars().next() else { return (text, "") };
    let next = end + letter.len_utf8();
    let space = text[..next].rfind(' ').filter(|space| !text[..*space].trim().is_empty());
    let (first, rest) = text.split_at(space.unwrap_or(if end == 0 { next } else { end }));
    (first.trim_end(), rest.trim_start())
}

/// `text` in at most `width` columns, with an ellipsis if it is longer.
pub fn clipped(text: &str, width: usize) -> String {
    if text.width() <= width {
        return text.into();
    }
    let room = width.saturating_sub(ELLIPSIS.len());
    let (words, rest) = split(text, room);
    if words.width() >= room / 2 {
        return format!("{words}{ELLIPSIS}");
    }
    // The beginning of a long word says more than a gap.
    format!("{words} {}{ELLIPSIS}", split(rest, room - words.width() - 1).0)
}

/// `text` after `lead`, in rows of at most `width` columns. Further rows begin below the text.
pub fn hanging(lead: &str, text: &str, width: usize) -> Vec<String> {
    let room = width.saturating_sub(lead.width());
    let mut lead = String::from(lead);
    let mut rows = vec![];
    for mut rest in text.replace('\t', "    ").lines() {
        while !rest.is_empty() {
            let (row, after) = split(rest, room);
            rows.push(format!("{lead}{row}"));
            lead = " ".repeat(lead.width());
            rest = after;
        }
    }
    rows
}

/// `text` in rows of at most `width` columns. Further rows are indented.
pub fn indented(text: &str, width: usize) -> Vec<String> {
    let (first, rest) = split(text, width);
    [vec![first.into()], hanging("  ", rest, width)].concat()
}

/// `text` with spaces up to `width` columns.
pub fn padded(text: &str, width: usize) -> String {
    format!("{text}{}", " ".repeat(width.saturating_sub(text.width())))
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn rows_fit_and_lose_no_letter(text in "[ a-cé語\t\n]{0,80}", width in 8..40_usize) {
            let rows = hanging("  ", &text, width);
            assert!(rows.iter().all(|row| row.width() <= width), "{rows:?}");
            let letters = |text: &str| text.split_whitespace().collect::<String>();
            assert_eq!(letters(&rows.concat()), letters(&text));
            assert!(clipped(&text, width).width() <= width);
        }
    }
}

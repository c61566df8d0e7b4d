//! Numbers and times as text, and texts cut to a width. The simulator writes its own numbers, because this crate must not depend on it.

use unicode_width::{UnicodeWidthChar as _, UnicodeWidthStr as _};

/// Returns the exact quotient without zeros at the end, where `unit` is a power of ten: `1.25`, `2`.
pub fn quotient(number: u64, unit: u64) -> String {
    let places = unit.ilog10() as usize;
    let text = format!("{}.{:0places$}", number / unit, number % unit);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// Returns a time as the events of a run have it: `1.500000s`.
pub fn event_time(nanoseconds: u64) -> String {
    let micros = nanoseconds / 1_000;
    format!("{}.{:06}s", micros / 1_000_000, micros % 1_000_000)
}

/// Returns the longest beginning of `text` that fits into `width` columns. A letter such as `語` takes two.
pub fn fitting(text: &str, width: usize) -> &str {
    let mut used = 0;
    for (position, letter) in text.char_indices() {
        used += letter.width().unwrap_or(1);
        if used > width {
            return &text[..position];
        }
    }
    text
}

/// Returns `text` in at most `width` columns. If something is left out, it ends with `ellipsis`.
pub fn clip(text: &str, width: usize, ellipsis: &str) -> String {
    if text.width() <= width {
        return text.into();
    }
    let ellipsis = fitting(ellipsis, width);
    format!("{}{ellipsis}", fitting(text, width - ellipsis.width()))
}

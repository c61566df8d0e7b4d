//! The releases in which a seed can give another run than before. The last three digits of a token name one of them.

/// Each such release, oldest first, and what has changed in it. Add new ones at the end.
pub(super) const RELEASES: &[(&str, &str)] = &[
    ("0.2.0", "defaults were corrected, above all those of random faults"),
    ("0.3.0", "random faults hit other nodes where none leads, and overlapping faults last longer"),
];

/// The code of the first of these releases. The tokens of all earlier releases have smaller codes.
pub(super) const FIRST_CODE: usize = 0x300;

/// The code of today's tokens.
pub(super) const CODE: usize = FIRST_CODE + RELEASES.len() - 1;

/// The releases that came after a token with this code.
pub(super) fn after(code: usize) -> &'static [(&'static str, &'static str)] {
    let known = (code + 1).saturating_sub(FIRST_CODE);
    RELEASES.get(known..).unwrap_or_default()
}

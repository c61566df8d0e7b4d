//! Numeric helpers for all systems: bounds of settings, random decisions and statistics with decimal places.

use std::fmt;
use std::ops::RangeInclusive;

use orrery_protocols::shared::kit::BILLION;
use orrery_sim::{Context, Probability, Protocol};

/// Refuses a setting outside of `range`.
pub(crate) fn check_range<T: Copy + fmt::Display + PartialOrd>(
    key: &str,
    value: T,
    range: RangeInclusive<T>,
) -> Result<(), String> {
    let (least, most) = range.into_inner();
    if least <= value && value <= most {
        return Ok(());
    }
    Err(format!("`{key}` is {value}: write a value from {least} to {most}"))
}

/// Draws whether an event of this probability happens.
pub(crate) fn happens<P: Protocol>(probability: Probability, ctx: &mut Context<'_, P>) -> bool {
    !probability.is_never() && probability.holds(ctx.below(1 << 32) as u32)
}

/// `part / whole` in billionths, rounded to the nearest. `None` if `whole` is 0 or the result does not fit.
pub(crate) fn ratio<T: TryInto<u128>, R: TryFrom<u128>>(part: T, whole: T) -> Option<R> {
    let (part, whole) = (part.try_into().ok()?, whole.try_into().ok()?);
    (part * u128::from(BILLION) + whole / 2).checked_div(whole)?.try_into().ok()
}

/// Like [`ratio`], but rounded down.
pub(crate) fn ratio_down(part: usize, whole: usize) -> Option<i64> {
    (part as u128 * u128::from(BILLION)).checked_div(whole as u128)?.try_into().ok()
}

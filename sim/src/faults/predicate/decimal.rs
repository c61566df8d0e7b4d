//! Exact decimal numbers. A [`Value`](crate::Value) holds a float as the shortest digits that identify it, so two floats have the
//! order of their digits, and no comparison needs floating-point arithmetic.

use std::cmp::Ordering;
use std::fmt;

/// A number of any length, as a text writes it.
#[derive(Clone, Copy)]
pub(super) struct Digits<'t> {
    is_negative: bool,
    is_infinite: bool,
    whole: &'t str,
    /// Without zeros at its end.
    fraction: &'t str,
}

impl<'t> Digits<'t> {
    /// Reads `3`, `-2.50` or `inf`. A text such as `007` is a name.
    pub(super) fn parse(text: &'t str) -> Option<Self> {
        let unsigned = text.strip_prefix('-').unwrap_or(text);
        let has_sign = unsigned.len() < text.len();
        if unsigned == "inf" {
            return Some(Self {
                is_negative: has_sign,
                is_infinite: true,
                whole: "",
                fraction: "",
            });
        }
        let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, "0"));
        if !are_digits(whole) || !are_digits(fraction) || (whole != "0" && whole.starts_with('0')) {
            return None;
        }
        let fraction = fraction.trim_end_matches('0');
        let is_zero = whole == "0" && fraction.is_empty();
        Some(Self { is_negative: has_sign && !is_zero, is_infinite: false, whole, fraction })
    }

    pub(super) fn order(self, other: Self) -> Ordering {
        let magnitude = |it: Self| (it.is_infinite, it.whole.len(), it.whole, it.fraction);
        match (self.is_negative, other.is_negative) {
            (false, false) => magnitude(self).cmp(&magnitude(other)),
            (true, true) => magnitude(other).cmp(&magnitude(self)),
            (true, false) => Ordering::Less,
            (false, true) => Ordering::Greater,
        }
    }
}

fn are_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Whether `text` is a fraction in its shortest form, such as `-2.5`.
pub(super) fn is_fraction(text: &str) -> bool {
    text.contains('.') && !text.ends_with('0') && Digits::parse(text).is_some()
}

/// A number of up to 38 digits, for sums.
#[derive(Clone, Copy)]
pub(super) struct Decimal {
    /// The number without its point.
    units: i128,
    places: u32,
}

impl Decimal {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let Digits { is_negative, whole, fraction, .. } = Digits::parse(text)?;
        let units: i128 = format!("{whole}{fraction}").parse().ok()?;
        let places = fraction.len().try_into().ok()?;
        Some(Self { units: if is_negative { -units } else { units }, places })
    }

    pub(super) fn checked_add(self, other: Self) -> Option<Self> {
        let places = self.places.max(other.places);
        let scaled = |it: Self| it.units.checked_mul(10_i128.checked_pow(places - it.places)?);
        Some(Self { units: scaled(self)?.checked_add(scaled(other)?)?, places })
    }

    pub(super) fn checked_sub(self, other: Self) -> Option<Self> {
        self.checked_add(Self { units: other.units.checked_neg()?, ..other })
    }
}

impl fmt::Display for Decimal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let places = self.places as usize;
        let mut digits = self.units.unsigned_abs().to_string();
        digits.insert_str(0, &"0".repeat((places + 1).saturating_sub(digits.len())));
        if places > 0 {
            digits.insert(digits.len() - places, '.');
        }
        write!(f, "{}{digits}", if self.units < 0 { "-" } else { "" })
    }
}

//! Measured numbers in tables and reports.

/// Smaller numbers are written with an exponent.
const TINY: f64 = 1e-6;

/// A number with at least `digits` significant digits and `places` decimals, without zeros at the end. A number below 1
/// gets enough decimals not to become 1, because a share of 1 means all.
pub fn significant(number: f64, digits: usize, places: usize) -> String {
    let digits = digits.max(1);
    let size = number.abs();
    let trimmed = |text: &str| match text.split_once('.') {
        Some(_) => text.trim_end_matches('0').trim_end_matches('.').to_string(),
        None => text.to_string(),
    };
    let scientific = format!("{number:.*e}", digits - 1);
    let Some((mantissa, exponent)) = scientific.split_once('e') else { return scientific };
    if size == 0.0 {
        return String::from("0");
    }
    if size < TINY {
        return format!("{}e{exponent}", trimmed(mantissa));
    }
    let least = (digits - 1).saturating_add_signed(-exponent.parse::<isize>().unwrap_or(0));
    let text = |places: usize| trimmed(&format!("{number:.places$}"));
    let mut texts = (least.max(places)..10).map(text);
    texts.find(|text| 1.0 <= size || text != "1").unwrap_or_else(|| text(9))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_numbers_keep_their_digits_and_large_ones_their_zeros() {
        for (number, places, expected) in [
            (0.0, 2, "0"),
            (0.004, 2, "0.004"),
            (0.000_012_345, 2, "0.0000123"),
            (-0.012_34, 0, "-0.0123"),
            (2.5e-9, 2, "2.5e-9"),
            (0.999_96, 2, "0.99996"),
            (1.0, 2, "1"),
            (12.345_6, 2, "12.35"),
            (1_200.0, 0, "1200"),
        ] {
            assert_eq!(significant(number, 3, places), expected);
        }
    }
}

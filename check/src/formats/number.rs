//! Gives each number one spelling, so that equal numbers are equal values.
//!
//! No digit is rounded away, since no verdict may depend on a floating-point number.

use super::notation::whole;
use crate::record::Value;

/// The most zeros that a number is padded with. `1e-9` is written `0.000000001`, but `1e-300` keeps its exponent.
const MAX_ZEROS: i64 = 30;

/// Returns the number that a text such as `-12`, `1.50` or `1e-05` stands for, or `None` if it is no such text.
pub(super) fn decimal(text: &str) -> Option<Value> {
    if let Some(number) = whole(text.as_bytes()) {
        return Some(Value::Int(number));
    }
    let is_negative = text.starts_with('-');
    let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text);
    let (mantissa, exponent) = unsigned.split_once(['e', 'E']).unwrap_or((unsigned, "0"));
    let exponent: i32 = exponent.parse().ok()?;
    let (integer, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = format!("{integer}{fraction}");
    if integer.is_empty() || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    Some(scaled(is_negative, &digits, i64::from(exponent) - length(fraction)))
}

/// Returns the number that a ratio of EDN such as `3/2` stands for, or `None` if the text is no ratio.
pub(super) fn ratio(text: &str) -> Option<Value> {
    let (numerator, denominator) = text.split_once('/')?;
    let numerator: i128 = numerator.parse().ok()?;
    let denominator: u128 = denominator.parse().ok()?;
    if denominator == 0 {
        return None;
    }
    let is_negative = numerator < 0;
    let common = greatest_common_divisor(numerator.unsigned_abs(), denominator);
    let numerator = numerator.unsigned_abs() / common;
    let denominator = denominator / common;
    // The ratio is a decimal number if its denominator divides a power of ten: 3/4 is 75/100.
    for places in 0..=u128::MAX.ilog10() {
        let power = 10u128.pow(places);
        if power.is_multiple_of(denominator)
            && let Some(digits) = numerator.checked_mul(power / denominator)
        {
            return Some(scaled(is_negative, &digits.to_string(), -i64::from(places)));
        }
    }
    let sign = if is_negative { "-" } else { "" };
    Some(Value::Number(format!("{sign}{numerator}/{denominator}")))
}

fn greatest_common_divisor(one: u128, other: u128) -> u128 {
    if other == 0 { one } else { greatest_common_divisor(other, one % other) }
}

/// Returns the number `digits` times ten to the power of `exponent`.
fn scaled(is_negative: bool, digits: &str, exponent: i64) -> Value {
    let digits = digits.trim_start_matches('0');
    let significant = digits.trim_end_matches('0');
    if significant.is_empty() {
        return Value::Int(0);
    }
    let exponent = exponent + length(digits) - length(significant);
    let sign = if is_negative { "-" } else { "" };
    let text = format!("{sign}{}", spelled(significant, exponent));
    match whole(text.as_bytes()) {
        Some(number) => Value::Int(number),
        None => Value::Number(text),
    }
}

/// Writes `digits` times ten to the power of `exponent`. The digits neither begin nor end with a zero.
fn spelled(digits: &str, exponent: i64) -> String {
    let zeros = |count: i64| "0".repeat(count.unsigned_abs() as usize);
    let before_point = length(digits) + exponent;
    if exponent > MAX_ZEROS || before_point < -MAX_ZEROS {
        let (first, rest) = digits.split_at(1);
        let point = if rest.is_empty() { "" } else { "." };
        format!("{first}{point}{rest}e{}", before_point - 1)
    } else if exponent >= 0 {
        format!("{digits}{}", zeros(exponent))
    } else if before_point > 0 {
        let (integer, fraction) = digits.split_at(before_point.unsigned_abs() as usize);
        format!("{integer}.{fraction}")
    } else {
        format!("0.{}{digits}", zeros(before_point))
    }
}

fn length(digits: &str) -> i64 {
    i64::try_from(digits.len()).expect("a text is shorter than the memory")
}

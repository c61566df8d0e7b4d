//! Summarizes the values of one statistic over all runs, in limited memory.

use std::collections::BTreeMap;

use serde::Serialize;

/// Up to this many values are kept individually. More are counted in buckets, because a million runs with twenty
/// statistics would otherwise take 160 MB.
const EXACT: usize = 1 << 18;
/// The number of leading binary digits that a bucket distinguishes. So the error of quantiles is below one part in 2
/// 048.
const DIGITS: u32 = 12;

/// The values of one statistic over all runs, in the statistic's unit. With more than 262 144 runs, quantiles are
/// rounded towards zero by less than one part in 2 048. All other numbers are always exact.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Summary {
    /// The number of runs that have a value.
    pub n: u64,
    /// The mean.
    pub mean: f64,
    /// The standard deviation between runs (divisor n - 1).
    pub sd: f64,
    /// The standard error of the mean.
    pub se: f64,
    /// The smallest value.
    pub min: f64,
    /// The median: the value that half of the runs do not exceed.
    pub p50: f64,
    /// The value that 90 % of the runs do not exceed.
    pub p90: f64,
    /// The value that 99 % of the runs do not exceed.
    pub p99: f64,
    /// The value that 99.9 % of the runs do not exceed.
    pub p999: f64,
    /// The largest value.
    pub max: f64,
}

/// Collects values. The result does not depend on their order.
#[derive(Clone, Debug, Default)]
pub(super) struct Distribution {
    n: u64,
    sum: i128,
    squares: i128,
    min: i64,
    max: i64,
    /// All values, while there are few.
    values: Vec<i64>,
    /// The number of values in each bucket, once there are many.
    buckets: BTreeMap<i64, u64>,
}

impl Distribution {
    pub(super) fn add(&mut self, value: i64) {
        (self.min, self.max) = match self.n {
            0 => (value, value),
            _ => (self.min.min(value), self.max.max(value)),
        };
        self.n += 1;
        self.sum += i128::from(value);
        self.squares = self.squares.saturating_add(i128::from(value) * i128::from(value));
        if self.buckets.is_empty() && self.values.len() < EXACT {
            self.values.push(value);
            return;
        }
        for value in std::mem::take(&mut self.values).into_iter().chain([value]) {
            *self.buckets.entry(bucket(value)).or_default() += 1;
        }
    }

    /// Sums and orders are exact, in 128-bit integers; only the printed numbers are decimals. `None` if there are no
    /// values.
    #[expect(
        clippy::float_arithmetic,
        clippy::cast_precision_loss,
        reason = "exact integers become printed decimals here"
    )]
    pub(super) fn summary(&self, scale: u64) -> Option<Summary> {
        if self.n == 0 {
            return None;
        }
        let n = i128::from(self.n);
        // n^2 times the variance, exactly: n * sum of squares - square of the sum.
        let spread =
            n.saturating_mul(self.squares).saturating_sub(self.sum.saturating_mul(self.sum));
        let scale = scale as f64;
        let variance = if n < 2 { 0.0 } else { spread as f64 / (n as f64 * (n - 1) as f64) };
        let sd = variance.max(0.0).sqrt() / scale;
        let shown = |value: i64| value as f64 / scale;
        let [p50, p90, p99, p999] = self.quantiles([500, 900, 990, 999]).map(shown);
        Some(Summary {
            n: self.n,
            mean: self.sum as f64 / n as f64 / scale,
            sd,
            se: sd / (n as f64).sqrt(),
            min: shown(self.min),
            p50,
            p90,
            p99,
            p999,
            max: shown(self.max),
        })
    }

    /// How often each value, or each bucket, occurred.
    pub(super) fn counts(&self) -> BTreeMap<i64, u64> {
        let mut counts = self.buckets.clone();
        for value in &self.values {
            *counts.entry(*value).or_default() += 1;
        }
        counts
    }

    /// For each element of `permille`, the smallest value that this many in a thousand values do not exceed.
    fn quantiles<const N: usize>(&self, permille: [u64; N]) -> [i64; N] {
        let rank = |permille: u64| (self.n * permille).div_ceil(1_000).max(1);
        if self.buckets.is_empty() {
            let mut sorted = self.values.clone();
            sorted.sort_unstable();
            return permille.map(|permille| sorted[rank(permille) as usize - 1]);
        }
        permille.map(|permille| {
            let (mut left, mut found) = (rank(permille), self.max);
            for (bucket, count) in &self.buckets {
                if left <= *count {
                    found = *bucket;
                    break;
                }
                left -= count;
            }
            found.clamp(self.min, self.max)
        })
    }
}

/// The value with all but its leading binary digits set to zero.
const fn bucket(value: i64) -> i64 {
    let size = value.unsigned_abs();
    let tail = (u64::BITS - size.leading_zeros()).saturating_sub(DIGITS);
    let rounded = (size >> tail << tail).cast_signed();
    if value < 0 { rounded.wrapping_neg() } else { rounded }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(values: impl IntoIterator<Item = i64>) -> Distribution {
        let mut distribution = Distribution::default();
        values.into_iter().for_each(|value| distribution.add(value));
        distribution
    }

    #[test]
    fn quantiles_are_values_that_occurred() {
        assert_eq!(of(1..=10).quantiles([0, 500, 900, 990, 999]), [1, 5, 9, 10, 10]);
        assert_eq!(of([7]).quantiles([500]), [7]);
        assert_eq!(of(1..=2_000).quantiles([999]), [1_998]);
    }

    #[test]
    fn a_summary_of_three_values() {
        let summary = of([3_000, 1_000, 2_000]).summary(1_000).unwrap();
        let shown = [summary.mean, summary.sd, summary.min, summary.p50, summary.max];
        assert_eq!(format!("{shown:?}"), "[2.0, 1.0, 1.0, 2.0, 3.0]");
        assert_eq!(Distribution::default().summary(1), None);
    }

    #[test]
    fn many_values_take_little_memory_and_are_rounded_a_little() {
        let n = 400_000;
        let up = of((1..=n).map(|value| value * 1_000 - 7));
        assert!(up.values.capacity() == 0 && up.buckets.len() < 20_000, "{}", up.buckets.len());
        let exact = [500, 900, 990, 999].map(|permille| n * permille - 7);
        for (rounded, exact) in up.quantiles([500, 900, 990, 999]).into_iter().zip(exact) {
            assert!(rounded <= exact && exact - rounded <= exact / 2_048, "{rounded} {exact}");
        }
        // The order does not matter, and everything but the quantiles is exact.
        let down = of((1..=n).rev().map(|value| value * 1_000 - 7));
        let (up, down) = (up.summary(1).unwrap(), down.summary(1).unwrap());
        assert_eq!(up, down);
        assert_eq!((up.min, up.max, up.n), (993.0, 399_999_993.0, 400_000));
        assert_eq!([bucket(-4_097), bucket(-4_095), bucket(i64::MIN)], [-4_096, -4_095, i64::MIN]);
    }
}

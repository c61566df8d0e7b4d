//! Compares measured values with known ones.
#![expect(
    clippy::float_arithmetic,
    clippy::cast_precision_loss,
    clippy::cast_sign_loss,
    reason = "what is judged here are printed decimals; nothing of it reaches a run"
)]

use super::Summary;

/// How many standard errors a mean may differ from the known value. Two-sided, a correct value exceeds this with a
/// probability of one in 16 000.
const ERRORS: f64 = 4.0;
/// The smallest accepted probability of a count. It corresponds to the same chance.
const LEAST: f64 = 6e-5;

impl Summary {
    /// Whether the mean agrees with `expected`, which is only known up to `rounding`.
    pub fn agrees(&self, expected: f64, rounding: f64) -> bool {
        // Sums of floats have errors in their last binary digits.
        let noise = 1e-9 * expected.abs();
        (self.mean - expected).abs() <= ERRORS * self.se + rounding + noise
    }

    /// The same for a statistic that is 0 or 1 in each run, with the exact binomial test. That test also works if a 1
    /// is so rare that the standard error of the sample says nothing.
    pub fn agrees_as_proportion(&self, expected: f64, rounding: f64) -> bool {
        let hits = (self.mean * self.n as f64).round() as u64;
        // The value within the rounding that is nearest to what was measured.
        let nearest = self.mean.clamp(expected - rounding, expected + rounding);
        match nearest {
            certain if certain <= 0.0 => hits == 0,
            certain if 1.0 <= certain => hits == self.n,
            probability => LEAST <= two_sided(hits, self.n, probability),
        }
    }
}

/// The exact probability that a binomial count of `runs` is as unlikely as `hits` or more so. `probability`, that of a
/// single hit, lies between 0 and 1.
pub fn two_sided(hits: u64, runs: u64, probability: f64) -> f64 {
    let odds = probability / (1.0 - probability);
    // In logarithms, because the first terms are tiny.
    let mut log = runs as f64 * ln(1.0 - probability);
    let mut logs = vec![log];
    for k in 0..runs {
        log += ln((runs - k) as f64 / (k + 1) as f64 * odds);
        logs.push(log);
    }
    let observed = logs.get(hits as usize).copied().unwrap_or(f64::NEG_INFINITY) + 1e-7;
    logs.iter().filter(|log| **log <= observed).map(|log| exp(*log)).sum()
}

/// The natural logarithm, computed with the series of artanh, so that it is the same on all platforms.
fn ln(mut x: f64) -> f64 {
    let mut exponent = 0_i32;
    while 1.5 < x {
        x /= 2.0;
        exponent += 1;
    }
    while x < 0.75 {
        x *= 2.0;
        exponent -= 1;
    }
    let y = (x - 1.0) / (x + 1.0);
    let (mut power, mut sum) = (y, 0.0);
    for k in 0..20_i32 {
        sum += power / f64::from(2 * k + 1);
        power *= y * y;
    }
    2.0 * sum + f64::from(exponent) * std::f64::consts::LN_2
}

/// The exponential function, computed by halving the argument and squaring the result.
pub fn exp(x: f64) -> f64 {
    if x < -700.0 {
        return 0.0;
    }
    let small = x / 1_024.0;
    let mut value = 1.0 + small * (1.0 + small / 2.0 * (1.0 + small / 3.0 * (1.0 + small / 4.0)));
    for _ in 0..10 {
        value *= value;
    }
    value
}

#[cfg(test)]
mod tests {
    use super::*;

    fn summary(n: u64, mean: f64, se: f64) -> Summary {
        Summary {
            n,
            mean,
            sd: 0.0,
            se,
            min: 0.0,
            p50: 0.0,
            p90: 0.0,
            p99: 0.0,
            p999: 0.0,
            max: 0.0,
        }
    }

    #[test]
    fn the_binomial_test_knows_its_table() {
        // 2 000 tosses of a fair coin: 1 000 is the most likely count; 1 000 +- 100 is 4.47 standard deviations away.
        assert!(0.99 < two_sided(1_000, 2_000, 0.5));
        let far = two_sided(1_100, 2_000, 0.5);
        assert!(6e-6 < far && far < 1e-5, "{far:e}");
        assert!((two_sided(0, 2_000, 0.001) - 0.278).abs() < 0.005);
    }

    #[test]
    fn a_mean_agrees_within_its_error_and_the_answers_rounding() {
        let measured = summary(100, 10.5, 0.1);
        assert!(measured.agrees(10.2, 0.0) && !measured.agrees(10.0, 0.0));
        assert!(measured.agrees(10.0, 0.1) && !measured.agrees(9.9, 0.1));
        assert!(
            summary(1, 17.0, 0.0).agrees(17.0, 0.0) && !summary(1, 17.0, 0.0).agrees(18.0, 0.0)
        );
    }

    #[test]
    fn rare_events_agree_with_their_probability_although_none_was_seen() {
        let none = summary(2_000, 0.0, 0.0);
        assert!(none.agrees_as_proportion(0.000_298, 0.0));
        assert!(!none.agrees_as_proportion(0.02, 0.0));
        assert!(none.agrees_as_proportion(0.0, 0.0) && !none.agrees_as_proportion(1.0, 0.0));
    }
}

//! Zipf's law: the key of rank k is drawn with a probability proportional to 1 / k^exponent. The weights are computed in
//! fixed point, with 32 bits after the point.

use std::sync::OnceLock;

use super::Ctx;
use super::keys::{Keys, MILLION};

const FRACTION: u32 = 32;
const ONE: u128 = 1 << FRACTION;
/// ln 2.
const LN_2: u128 = 0xb172_17f8;
/// The weight of the first key is 2^42, so that the sum of a million weights fits 64 bits.
const HEAVIEST: u32 = 42;

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Popularity {
    pub(super) keys: u32,
    /// In millionths.
    exponent: u64,
    /// The sum of the weights up to each key. It is computed when the first key is drawn.
    sums: OnceLock<Vec<u64>>,
}

impl Popularity {
    pub(super) fn read(keys: &mut Keys<'_>) -> Self {
        keys.depend("exponent", "keys");
        Self {
            keys: keys.count("keys", 1..=MILLION).unwrap_or(1) as u32,
            exponent: keys.number("exponent", 0..=4 * MILLION).unwrap_or(0),
            sums: OnceLock::new(),
        }
    }

    /// A key, from 1.
    pub(super) fn draw(&self, ctx: &mut Ctx<'_>) -> u32 {
        if self.keys == 1 {
            return 1;
        }
        let sums = self.sums();
        let drawn = ctx.below(sums[sums.len() - 1]);
        sums.partition_point(|sum| *sum <= drawn) as u32 + 1
    }

    /// A bound on the mean number of draws until so many different keys have come. It assumes that the most popular
    /// keys come first.
    pub(super) fn draws_to_see(&self, different: u64) -> u64 {
        let sums = self.sums();
        let total = sums[sums.len() - 1];
        let seen = [0].iter().chain(sums).take(different.min(self.keys.into()) as usize);
        seen.fold(0, |draws, seen| draws.saturating_add(total.div_ceil(total - seen)))
    }

    fn sums(&self) -> &[u64] {
        self.sums.get_or_init(|| {
            let mut sum = 0;
            let add = |rank| {
                sum += weight(log2(rank) * u128::from(self.exponent) / u128::from(MILLION));
                sum
            };
            (1..=self.keys).map(add).collect()
        })
    }
}

/// Each squaring of the mantissa yields one bit of the logarithm.
fn log2(number: u32) -> u128 {
    let whole = number.ilog2();
    let (mut log, mut mantissa) = (u128::from(whole), (u128::from(number) << FRACTION) >> whole);
    for _ in 0..FRACTION {
        mantissa = (mantissa * mantissa) >> FRACTION;
        let bit = mantissa >> (FRACTION + 1);
        (log, mantissa) = (2 * log + bit, mantissa >> bit);
    }
    log
}

/// 2^(HEAVIEST - halvings), and at least 1. The fraction of `halvings` goes through the series of e^x.
fn weight(halvings: u128) -> u64 {
    let x = (((halvings % ONE) * LN_2) >> FRACTION) as u64;
    let series = |sum: u128, k: u64| ONE + ((sum * u128::from(x / k)) >> FRACTION);
    let power = (1..=12).rev().fold(ONE, series);
    ((((ONE << HEAVIEST) / power) >> (halvings >> FRACTION)) as u64).max(1)
}

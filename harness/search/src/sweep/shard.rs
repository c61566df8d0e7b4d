//! Divides a sweep into parts that run separately.

use std::fmt;
use std::ops::Range;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// A part of a sweep. The seeds are dealt out in turn, one to each part. Slow seeds are often close together, so parts
/// that take turns need about the same time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Shard {
    /// The number of parts.
    count: u64,
    /// The number of this part, from 1.
    number: u64,
}

impl Shard {
    /// The only part.
    pub const WHOLE: Self = Self { count: 1, number: 1 };

    /// Part `number` of `count`; `None` if there is no such part.
    pub const fn new(number: u64, count: u64) -> Option<Self> {
        if 0 < number && number <= count { Some(Self { count, number }) } else { None }
    }

    /// The number of this part, from 1.
    pub const fn number(self) -> u64 {
        self.number
    }

    /// The number of parts.
    pub const fn count(self) -> u64 {
        self.count
    }

    /// Whether there is no other part.
    pub const fn is_whole(self) -> bool {
        self.count == 1
    }

    /// How many of `seeds` belong to this part.
    pub const fn len(self, seeds: &Range<u64>) -> u64 {
        let all = seeds.end.saturating_sub(seeds.start);
        all.saturating_sub(self.number - 1).div_ceil(self.count)
    }

    /// The seed at index `place`, counted from 0, among those of `seeds` that belong to this part.
    pub const fn seed(self, seeds: &Range<u64>, place: u64) -> u64 {
        seeds.start + (self.number - 1) + place * self.count
    }
}

impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{}/{}", self.number, self.count))
    }
}

impl FromStr for Shard {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parts = text.split_once('/');
        let numbers =
            parts.and_then(|(number, count)| Some((number.parse().ok()?, count.parse().ok()?)));
        match numbers {
            None => Err(String::from("write the shard and the number of shards, as in 1/4")),
            Some((number, count)) => Self::new(number, count).ok_or_else(|| {
                format!("parts are counted from 1: write 1/{0} to {0}/{0}", count.max(1))
            }),
        }
    }
}

impl TryFrom<String> for Shard {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<Shard> for String {
    fn from(shard: Shard) -> Self {
        shard.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_seed_is_in_one_part() {
        for (seeds, count) in [(5..18, 4), (0..3, 7), (9..10, 1), (0..12, 3)] {
            let parts = (1..=count).map(|number| Shard::new(number, count).unwrap());
            let seeds_of = |part: Shard| (0..part.len(&seeds)).map(move |place| (part, place));
            let mut all: Vec<u64> =
                parts.flat_map(seeds_of).map(|(part, place)| part.seed(&seeds, place)).collect();
            all.sort_unstable();
            assert_eq!(all, seeds.collect::<Vec<_>>());
        }
    }

    #[test]
    fn parts_read_back_and_wrong_ones_say_what_is_right() {
        let part: Shard = "2/8".parse().unwrap();
        assert_eq!((part.number(), part.count(), part.to_string().as_str()), (2, 8, "2/8"));
        let problem = |text: &str| text.parse::<Shard>().unwrap_err();
        assert!(problem("3").contains("1/4") && problem("a/b").contains("1/4"));
        assert!(problem("0/8").contains("1/8 to 8/8") && problem("9/8").contains("1/8 to 8/8"));
        assert!(problem("0/0").contains("1/1"));
    }
}

//! The seeds that failed in the past, in proptest's file beside the source file.

use std::fmt;
use std::panic::Location;

use proptest::test_runner::{FailurePersistence as _, FileFailurePersistence, PersistedSeed};

/// Failing seeds are kept in a file beside the source file, with this extension.
const FILE: FileFailurePersistence = FileFailurePersistence::WithSource("proptest-regressions");
/// The number of hexadecimal digits of a seed in proptest's format.
const SEED_DIGITS: usize = 64;

/// The seeds that failed in the past, for tests in the file of `place`.
pub(super) fn seeds(place: &'static Location<'static>) -> Vec<u64> {
    let kept = FILE.load_persisted_failures2(Some(place.file()));
    kept.iter().filter_map(|seed| own_seed(&seed.to_string())).collect()
}

/// Adds a seed if it is new, with a comment that says what failed.
pub(super) fn add(place: &'static Location<'static>, seed: u64, summary: String) {
    if seeds(place).contains(&seed) {
        return;
    }
    if let Ok(seed) = proptest_seed(seed).parse::<PersistedSeed>() {
        let mut kept = FILE;
        kept.save_persisted_failure2(Some(place.file()), seed, &Words(summary));
    }
}

/// A text whose `Debug` output is the text itself.
struct Words(String);

impl fmt::Debug for Words {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Converts a seed to proptest's format.
fn proptest_seed(seed: u64) -> String {
    format!("cc {seed:0SEED_DIGITS$x}")
}

/// Converts a seed from proptest's format; `None` if it belongs to another kind of test in the same file.
fn own_seed(kept: &str) -> Option<u64> {
    let digits = kept.strip_prefix("cc ")?;
    let (zeros, seed) = digits.split_at_checked(SEED_DIGITS - 16)?;
    zeros.bytes().all(|digit| digit == b'0').then(|| u64::from_str_radix(seed, 16).ok())?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seeds_go_into_the_files_of_proptest_and_come_back() {
        for seed in [0, 17, u64::MAX] {
            let kept: PersistedSeed = proptest_seed(seed).parse().unwrap();
            assert_eq!(own_seed(&kept.to_string()), Some(seed));
        }
        assert_eq!(own_seed(&format!("cc {}", "f".repeat(SEED_DIGITS))), None);
        assert_eq!(own_seed("xs 1 2 3 4"), None);
    }
}

//! Planted bugs: deliberately wrong variants of a protocol's rules, off unless a run asks for them.

use std::collections::BTreeSet;

use serde::Serialize;

/// How hard a planted bug is to find.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Difficulty {
    /// The median search over seeds finds it within 1 000 seeds.
    Easy,
    /// The median search over seeds finds it within 100 000 seeds.
    Medium,
    /// Only a script finds it.
    Hard,
}

impl Difficulty {
    /// Its letter in tables.
    pub const fn letter(self) -> char {
        match self {
            Self::Easy => 'E',
            Self::Medium => 'M',
            Self::Hard => 'H',
        }
    }

    /// The number of seeds within which the median search finds it; `None` if only a script does.
    pub const fn seeds(self) -> Option<u64> {
        match self {
            Self::Easy => Some(1_000),
            Self::Medium => Some(100_000),
            Self::Hard => None,
        }
    }
}

/// A planted bug: one extra condition at one rule, and the documentation of its effects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Bug {
    /// Its id, as in `--bug R1`.
    pub id: &'static str,
    /// What the wrong code does, in one sentence.
    pub summary: &'static str,
    /// The invariants, checks or goals that it violates.
    pub breaks: &'static [&'static str],
    /// The source of the rule that it violates, or of a report of this bug in practice.
    pub source: &'static str,
    /// How hard it is to find.
    pub difficulty: Difficulty,
    /// The scenarios that find it, the best one first.
    pub found_by: &'static [&'static str],
}

/// Declares planted bugs: one constant of the type [`Bug`] for each, named by its id.
///
/// ```
/// orrery_sim::bugs! {
///     L1: Easy, "the server grants a lock that is taken",
///         breaks ["Mutual Exclusion"] of "Lamport 1978", found by ["lock/contention"];
/// }
/// assert_eq!(L1.id, "L1");
/// ```
///
/// The id is followed by the [`Difficulty`] and the summary, and `of` by the source.
#[macro_export]
macro_rules! bugs {
    ($(
        $id:ident: $difficulty:ident, $summary:literal,
        breaks $breaks:tt of $source:literal, found by $found_by:tt;
    )+) => {
        $(pub(crate) const $id: $crate::Bug = $crate::Bug {
            id: stringify!($id),
            summary: $summary,
            breaks: &$breaks,
            source: $source,
            difficulty: $crate::Difficulty::$difficulty,
            found_by: &$found_by,
        };)+
    };
}

/// Runs a statement only if the run has this planted bug.
///
/// It follows the rule that it violates, and deleting it leaves correct code:
///
/// ```text
/// let mut log_ok = is_up_to_date(candidate, own);
/// bug!(ctx, LONGER_LOG_WINS, log_ok = own.1 <= candidate.1);
/// ```
///
/// A bug that skips or replaces an effect stands directly before it, because an effect cannot be taken back.
// Patches that a build script applies would leave the source cleaner, but they would cost build time, and give wrong line numbers.
#[macro_export]
macro_rules! bug {
    ($ctx:expr, $bug:ident, $statement:expr $(,)?) => {
        if $ctx.bug(&$bug) {
            $statement;
        }
    };
}

/// The bugs of one run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Bugs(BTreeSet<&'static str>);

impl Bugs {
    /// A set of these bugs.
    pub fn new(bugs: impl IntoIterator<Item = Bug>) -> Self {
        Self(bugs.into_iter().map(|bug| bug.id).collect())
    }

    /// Whether `bug` is switched on.
    #[inline]
    pub fn has(&self, bug: &Bug) -> bool {
        !self.0.is_empty() && self.0.contains(bug.id)
    }

    /// The ids that are switched on, in order.
    pub fn ids(&self) -> impl Iterator<Item = &'static str> {
        self.0.iter().copied()
    }
}

//! The session guarantees, and sets of them.

use crate::sorting;

/// A session guarantee.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Guarantee {
    /// RYW.
    ReadYourWrites,
    /// MR.
    MonotonicReads,
    /// MW.
    MonotonicWrites,
    /// WFR.
    WritesFollowReads,
}

impl Guarantee {
    const ALL: [Self; 4] = [
        Self::ReadYourWrites,
        Self::MonotonicReads,
        Self::MonotonicWrites,
        Self::WritesFollowReads,
    ];

    /// Returns the full name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::ReadYourWrites => "read your writes",
            Self::MonotonicReads => "monotonic reads",
            Self::MonotonicWrites => "monotonic writes",
            Self::WritesFollowReads => "writes follow reads",
        }
    }

    /// Returns the abbreviation, which edges use.
    pub(super) const fn short(self) -> &'static str {
        Guarantees(1 << self as u8).name()
    }
}

/// The name of each set. The bits of the set are the index.
const NAMES: [&str; 16] = [
    "none",
    "RYW",
    "MR",
    "RYW+MR",
    "MW",
    "RYW+MW",
    "MR+MW",
    "RYW+MR+MW",
    "WFR",
    "RYW+WFR",
    "MR+WFR",
    "RYW+MR+WFR",
    "MW+WFR",
    "RYW+MW+WFR",
    "MR+MW+WFR",
    "RYW+MR+MW+WFR",
];

/// A set of guarantees that hold together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Guarantees(u8);

impl Guarantees {
    /// All four guarantees.
    pub const ALL: Self = Self(15);

    /// Returns the set of these guarantees.
    pub fn of(guarantees: &[Guarantee]) -> Self {
        Self(guarantees.iter().fold(0, |bits, &guarantee| bits | 1 << guarantee as u8))
    }

    /// Returns the set with a name such as `RYW+MW`. Its parts may have any order.
    pub fn named(names: &str) -> Option<Self> {
        names.split('+').try_fold(Self(0), |set, name| {
            let one = (0..4)
                .map(|bit| 1 << bit)
                .find(|&bits| NAMES[bits as usize].eq_ignore_ascii_case(name))?;
            Some(Self(set.0 | one))
        })
    }

    /// Returns the short name, such as `RYW+MW`.
    pub const fn name(self) -> &'static str {
        NAMES[self.0 as usize]
    }

    /// Returns the guarantees in the set.
    pub fn iter(self) -> impl Iterator<Item = Guarantee> {
        Guarantee::ALL.into_iter().filter(move |&one| self.has(one))
    }

    /// Whether the set has this guarantee.
    pub const fn has(self, guarantee: Guarantee) -> bool {
        self.0 >> guarantee as u8 & 1 == 1
    }

    /// Whether the set has all guarantees of `other`.
    pub const fn contains(self, other: Self) -> bool {
        self.0 & other.0 == other.0
    }

    /// Returns all sets except the empty one, the smallest first.
    pub(super) fn subsets() -> impl Iterator<Item = Self> {
        let mut sets: Vec<Self> = (1..16).map(Self).collect();
        sorting::sort_by_key(&mut sets, |set| set.0.count_ones());
        sets.into_iter()
    }
}

/// Returns the largest sets that contain none of `violated`.
pub(super) fn maximal_kept(violated: &[Guarantees]) -> impl Iterator<Item = Guarantees> {
    let is_kept = |set: &Guarantees| !violated.iter().any(|broken| set.contains(*broken));
    let kept: Vec<Guarantees> = Guarantees::subsets().filter(is_kept).collect();
    let all = kept.clone();
    kept.into_iter()
        .filter(move |set| all.iter().all(|other| other == set || !other.contains(*set)))
}

//! The isolation levels, and which of them implies which.
//!
//! A level consists of a [rule](Rule) about what reads may return and an [order](Order) that the
//! transactions must respect as well. One level implies another if its rule implies the other's
//! rule and its order implies the other's order.

/// The order of transactions that a level must respect, in addition to what they read and wrote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Order {
    /// No order.
    None,
    /// The order of the transactions in each session.
    Session,
    /// Session order and real-time order: a transaction that ended before another began comes before it.
    RealTime,
}

/// What transactions may see of each other, from the weakest rule to the strongest. Each rule implies
/// those before it, except that parallel snapshot isolation does not imply prefix consistency.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rule {
    /// The writes of a transaction are never interleaved with those of another (Adya's PL-1).
    ReadUncommitted,
    /// In addition, reads return no aborted and no intermediate writes, and the write-read and
    /// write-write dependencies have no cycle (Adya's PL-2).
    Pl2,
    /// In addition, what a transaction has seen of another does not vanish from its later reads.
    /// This is the axiom of Biswas and Enea, also called monotonic atomic view.
    ReadCommitted,
    /// In addition, a transaction sees all writes of another transaction or none.
    ReadAtomic,
    /// In addition, a transaction that sees another also sees everything that the other had seen.
    Causal,
    /// In addition, every transaction sees a prefix of one common commit order.
    Prefix,
    /// Causal consistency, and of two transactions that write the same key, one sees the other.
    /// Two transactions may still be seen in different orders by different readers.
    ParallelSnapshot,
    /// Every transaction reads from a snapshot of one moment, and writes no key that another has written since then.
    Snapshot,
    /// The transactions have the same effect as if they ran one after the other.
    Serializable,
}

use Order::{RealTime, Session};
use Rule::{
    Causal, ParallelSnapshot, Pl2, Prefix, ReadAtomic, ReadCommitted, ReadUncommitted,
    Serializable, Snapshot,
};

impl Rule {
    fn implies(self, other: Self) -> bool {
        self >= other && (self, other) != (ParallelSnapshot, Prefix)
    }

    /// Returns the level with this rule and this order.
    pub(crate) const fn with(self, order: Order) -> Level {
        Level { order, rule: self }
    }

    /// Returns the level with this rule and no order.
    pub(crate) const fn alone(self) -> Level {
        self.with(Order::None)
    }
}

/// An isolation level.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Level {
    pub(crate) order: Order,
    pub(crate) rule: Rule,
}

/// Every level with its name and the sentence that reports its violation. Each level comes after
/// those that it implies.
const LEVELS: [(Level, &str, &str); 18] = [
    (ReadUncommitted.alone(), "read-uncommitted", "The history even violates read uncommitted"),
    (Pl2.alone(), "PL-2", "The history violates read committed (PL-2)"),
    (ReadCommitted.alone(), "read-committed", "The history violates read committed"),
    (ReadAtomic.alone(), "read-atomic", "The history is not read atomic"),
    (Causal.alone(), "causal", "The history is not causally consistent"),
    (Prefix.alone(), "prefix", "The history is not prefix consistent"),
    (
        ParallelSnapshot.alone(),
        "parallel-snapshot-isolation",
        "The history violates parallel snapshot isolation",
    ),
    (Snapshot.alone(), "snapshot-isolation", "The history violates snapshot isolation"),
    (Serializable.alone(), "serializable", "The history is not serializable"),
    (
        ReadCommitted.with(Session),
        "strong-session-read-committed",
        "The history violates read committed in the order of its sessions",
    ),
    (
        ReadAtomic.with(Session),
        "strong-session-read-atomic",
        "The history is not read atomic in the order of its sessions",
    ),
    (
        Causal.with(Session),
        "strong-session-causal",
        "The history is not causally consistent in the order of its sessions",
    ),
    (
        Prefix.with(Session),
        "strong-session-prefix",
        "The history is not prefix consistent in the order of its sessions",
    ),
    (
        ParallelSnapshot.with(Session),
        "strong-session-parallel-snapshot-isolation",
        "The history violates strong session parallel snapshot isolation",
    ),
    (
        Snapshot.with(Session),
        "strong-session-snapshot-isolation",
        "The history violates strong session snapshot isolation",
    ),
    (
        Serializable.with(Session),
        "strong-session-serializable",
        "The history is not serializable in the order of its sessions",
    ),
    (
        Snapshot.with(RealTime),
        "strong-snapshot-isolation",
        "The history violates strong snapshot isolation",
    ),
    (
        Serializable.with(RealTime),
        "strict-serializable",
        "The history is not strictly serializable",
    ),
];

/// The names of all levels. The strongest comes first, which is the default.
pub(crate) static LEVEL_NAMES: [&str; LEVELS.len()] = {
    let mut names = [""; LEVELS.len()];
    let mut index = 0;
    while index < names.len() {
        names[index] = LEVELS[names.len() - 1 - index].1;
        index += 1;
    }
    names
};

impl Level {
    /// Returns every level, each after those that it implies.
    pub(crate) fn all() -> impl Iterator<Item = Self> {
        LEVELS.into_iter().map(|(level, ..)| level)
    }

    const fn row(self) -> usize {
        let mut index = 0;
        while LEVELS[index].0.order as u8 != self.order as u8
            || LEVELS[index].0.rule as u8 != self.rule as u8
        {
            index += 1;
        }
        index
    }

    /// Returns the name that the command line and reports use.
    pub(crate) const fn name(self) -> &'static str {
        LEVELS[self.row()].1
    }

    /// Returns the sentence that reports a violation: "The history is not ..." or "The history does not keep ...".
    pub(crate) const fn sentence(self) -> &'static str {
        LEVELS[self.row()].2
    }

    /// Returns the level with this name, or with another common name for it.
    pub(crate) fn named(name: &str) -> Option<Self> {
        let name = match &*name.to_ascii_lowercase() {
            "monotonic-atomic-view" => ReadCommitted.alone().name(),
            "adya-read-committed" => Pl2.alone().name(),
            // The literature uses this term for the level with session order.
            "transactional-causal" => Causal.with(Session).name(),
            "prefix-consistency" => Prefix.alone().name(),
            // Repeatable read differs from serializability only in reads by predicate, and there are none here.
            "repeatable-read" => Serializable.alone().name(),
            "strong-serializable" => Serializable.with(RealTime).name(),
            _ => name,
        };
        Self::all().find(|level| level.name().eq_ignore_ascii_case(name))
    }

    /// Whether a history that satisfies this level satisfies `other` too.
    pub(crate) fn implies(self, other: Self) -> bool {
        self.order >= other.order && self.rule.implies(other.rule)
    }
}

/// Returns the patterns that a history must not contain to satisfy this rule.
pub(crate) fn patterns(rule: Rule) -> Vec<&'static str> {
    let mut patterns = vec!["G0", "duplicates", "garbage reads"];
    if rule == ReadUncommitted {
        return patterns;
    }
    patterns.extend(["G1a", "G1b", "G1c", "future reads", "incompatible orders", "dirty updates"]);
    let more: &[&str] = match rule {
        ReadUncommitted | Pl2 => &[],
        ReadCommitted => &["observed transactions that vanish"],
        ReadAtomic => &["internal contradictions", "fractured reads"],
        Causal => &["internal contradictions", "reads that miss their causes"],
        Prefix => &["internal contradictions", "G-single without a lost update", "G-nonadjacent"],
        ParallelSnapshot => &["internal contradictions", "G-single"],
        Snapshot => &["internal contradictions", "G-single", "G-nonadjacent"],
        Serializable => &["internal contradictions", "G-single", "G-nonadjacent", "G2-item"],
    };
    patterns.extend(more);
    patterns
}

/// What is known about each level: whether the history satisfies it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Standing {
    kept: [Option<bool>; LEVELS.len()],
}

impl Standing {
    pub(crate) fn of(&self, level: Level) -> Option<bool> {
        self.kept[level.row()]
    }

    /// Records that the history satisfies the level and those that it implies.
    pub(crate) fn keep(&mut self, level: Level) {
        for weaker in Level::all().filter(|weaker| level.implies(*weaker)) {
            self.kept[weaker.row()].get_or_insert(true);
        }
    }

    /// Records that the history violates the level and those that imply it.
    pub(crate) fn violate(&mut self, level: Level) {
        for stronger in Level::all().filter(|stronger| stronger.implies(level)) {
            self.kept[stronger.row()] = Some(false);
        }
    }

    /// Returns the strongest levels that the history satisfies.
    pub(crate) fn strongest_kept(&self) -> Vec<&'static str> {
        self.extreme(true, |level, other| other.implies(level))
    }

    /// Returns the weakest levels that the history violates.
    pub(crate) fn weakest_violated(&self) -> Vec<&'static str> {
        self.extreme(false, Level::implies)
    }

    /// Returns the levels that the history satisfies, or else those that it violates, except for
    /// levels that another one of them `covers`.
    fn extreme(&self, kept: bool, covers: impl Fn(Level, Level) -> bool) -> Vec<&'static str> {
        let all = || Level::all().filter(|&level| self.of(level) == Some(kept));
        let is_extreme =
            |&level: &Level| !all().any(|other| other != level && covers(level, other));
        all().filter(is_extreme).map(Level::name).collect()
    }
}

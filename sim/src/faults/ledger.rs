//! Counts what happened in a run: faults, messages, writes and probes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::support::measure::Kind;

pub use crate::faults::plan::{Drawn, Family, FamilyTraits, Group, Strikes};

/// How often the faults of one family were planned, applied and effective.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// The number of items in the plan, or of links and clocks with the fault switched on.
    pub planned: u64,
    /// How often the fault occurred.
    pub applied: u64,
    /// How often it changed a delivery, a timer or a node.
    pub effective: u64,
}

/// The tallies of a run by family. If a family is enabled but never effective, the test does not test what it seems to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ledger([Tally; Family::ALL.len()]);

impl Ledger {
    /// The tally of `family`.
    pub const fn tally(&self, family: Family) -> Tally {
        self.0[family as usize]
    }

    pub(crate) const fn tally_mut(&mut self, family: Family) -> &mut Tally {
        &mut self.0[family as usize]
    }

    /// The families that were planned or applied, with their tallies.
    pub fn families(&self) -> impl Iterator<Item = (Family, Tally)> + '_ {
        let all = Family::ALL.into_iter().map(|family| (family, self.tally(family)));
        all.filter(|(_, tally)| *tally != Tally::default())
    }
}

/// The counts for messages of one kind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageCount {
    /// Messages sent.
    pub sent: u64,
    /// Bytes sent, as a plain binary encoding would need.
    pub bytes: u64,
    /// Messages delivered. A duplicated message counts twice.
    pub delivered: u64,
}

impl MessageCount {
    /// Counts one sent message. The sums wrap silently, because no run sends 2^64 messages or bytes.
    #[inline]
    pub(crate) const fn count_sent(&mut self, bytes: u64) {
        self.sent = self.sent.wrapping_add(1);
        self.bytes = self.bytes.wrapping_add(bytes);
    }

    #[inline]
    pub(crate) const fn count_delivered(&mut self) {
        self.delivered = self.delivered.wrapping_add(1);
    }
}

/// What one node wrote to its journal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WriteCount {
    /// Syncs that made at least one record durable.
    pub forced: u64,
    /// Records that their handler did not sync.
    pub lazy: u64,
}

/// Counts over the whole run.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Counters {
    /// Messages by kind, in the order of the enum.
    kinds: Vec<Option<(&'static str, MessageCount)>>,
    /// Messages whose kind has the position of another kind. This happens if a message wraps one of several enums.
    others: BTreeMap<&'static str, MessageCount>,
    /// Messages that were lost: on the way, because their link's queue was full, at a partition, or because the
    /// receiver was down.
    pub lost: u64,
    /// Messages that were damaged on the way and discarded because of their checksum.
    pub damaged: u64,
    /// Messages between nodes that the topology does not link.
    pub unlinked: u64,
    /// Syncs that made at least one record durable.
    pub forced_writes: u64,
    /// Records that their handler did not sync.
    pub lazy_writes: u64,
    /// Timers that fired.
    pub timers: u64,
    /// Operations that clients invoked.
    pub invoked: u64,
    /// Operations that succeeded.
    pub completed: u64,
}

crate::support::reuse::clone_by_fields! {
    Counters: kinds others lost damaged unlinked forced_writes lazy_writes timers invoked completed
}

impl Counters {
    #[inline(always)]
    pub(crate) fn kind_mut(&mut self, Kind { index, name }: Kind) -> &mut MessageCount {
        let index = index as usize;
        if matches!(self.kinds.get(index), Some(Some((known, _))) if std::ptr::eq(*known, name)) {
            let Some((_, count)) = &mut self.kinds[index] else { unreachable!("it was just seen") };
            return count;
        }
        self.kind_by_text(index, name)
    }

    #[inline(never)]
    fn kind_by_text(&mut self, index: usize, name: &'static str) -> &mut MessageCount {
        if self.kinds.len() <= index {
            self.kinds.resize(index + 1, None);
        }
        let (known, count) = self.kinds[index].get_or_insert((name, MessageCount::default()));
        if *known == name {
            return count;
        }
        self.others.entry(name).or_default()
    }

    /// Message counts by kind, in the order of the protocol's enum.
    pub fn messages(&self) -> impl Iterator<Item = (&'static str, MessageCount)> + '_ {
        let others = self.others.iter().map(|(name, count)| (*name, *count));
        self.kinds.iter().flatten().copied().chain(others)
    }

    /// The sum over all kinds.
    pub fn total(&self) -> MessageCount {
        self.messages().fold(MessageCount::default(), |sum, (_, one)| MessageCount {
            sent: sum.sent + one.sent,
            bytes: sum.bytes.wrapping_add(one.bytes),
            delivered: sum.delivered + one.delivered,
        })
    }
}

/// How often a run reached each probe.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Probes(BTreeMap<&'static str, u64>);

impl Probes {
    pub(crate) fn hit(&mut self, name: &'static str) {
        *self.0.entry(name).or_default() += 1;
    }

    /// The number of different probes reached.
    pub fn reached(&self) -> usize {
        self.0.len()
    }

    /// The probes that were reached, and how often.
    pub fn hits(&self) -> impl Iterator<Item = (&'static str, u64)> + '_ {
        self.0.iter().map(|(name, count)| (*name, *count))
    }
}

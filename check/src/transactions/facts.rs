//! The facts that a history implies: which transactions committed, which transaction wrote the version that
//! each read shows, and the version order of each key as far as it is known.

use std::collections::BTreeMap;

use super::history::{Action, Family, Key, Micro, Status, Transactions, Txn};
use super::lattice::Rule;

/// The writer of the initial value of every key.
pub(crate) const INITIAL: Txn = Txn::MAX;
/// Stands for a position in the version order of a key if that order is not known.
pub(crate) const UNPLACED: u32 = u32::MAX;

/// A read, with the transaction that wrote the version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ReadFrom {
    pub(crate) txn: Txn,
    /// The index of the step in its transaction.
    pub(crate) step: u32,
    pub(crate) key: Key,
    /// The writer of the version, or [`INITIAL`].
    pub(crate) from: Txn,
    /// How many writes of the [chain](Chain) led to the version, or [`UNPLACED`].
    pub(crate) seen: u32,
}

/// The version order of a key.
#[derive(Clone, Debug, Default)]
pub(crate) struct Chain {
    /// The writers in version order. A transaction that appends twice is in it twice.
    pub(crate) writers: Vec<Txn>,
    /// For lists: transactions whose appends nobody read. They come after all `writers`, in an
    /// unknown order. For registers: all writers, if the version order is not known.
    pub(crate) loose: Vec<Txn>,
    /// Whether the version order is known, except for the writers in `loose`.
    pub(crate) is_known: bool,
}

/// An anomaly that one or two reads prove, without a cycle.
#[derive(Clone, Debug)]
pub(crate) struct Direct {
    pub(crate) name: &'static str,
    /// The weakest level that does not allow it.
    pub(crate) level: Rule,
    pub(crate) sentence: String,
    /// The transactions that show it.
    pub(crate) txns: Vec<Txn>,
    /// One side of the conflict, if it has two. The other side is the first different transaction in `txns`.
    pub(crate) other: Option<Txn>,
}

/// The facts that a history implies.
pub(crate) struct Facts {
    /// By transaction: whether it committed. A transaction of unknown outcome has committed if a read saw
    /// its write.
    pub(crate) is_committed: Vec<bool>,
    /// All reads, ordered by transaction and step.
    pub(crate) reads: Vec<ReadFrom>,
    /// The version orders, by key.
    pub(crate) chains: Vec<Chain>,
    /// For registers, sorted: a key, the writer of a version, and a transaction that read this
    /// version and then overwrote it.
    pub(crate) updates: Vec<(Key, Txn, Txn)>,
    /// The first anomaly of each name at each level.
    pub(crate) direct: Vec<Direct>,
}

impl Facts {
    pub(crate) fn new(history: &Transactions) -> Self {
        let is_committed = history.txns.iter().map(|txn| txn.status == Status::Ok).collect();
        let chains = vec![Chain::default(); history.keys()];
        Self { is_committed, reads: Vec::new(), chains, updates: Vec::new(), direct: Vec::new() }
    }

    /// Adds an anomaly, unless one of the same name is known at its level or a weaker one.
    pub(crate) fn add(&mut self, anomaly: Direct) {
        let is_known = |known: &Direct| known.name == anomaly.name && known.level <= anomaly.level;
        if !self.direct.iter().any(is_known) {
            self.direct.push(anomaly);
        }
    }

    /// Returns the index of the first read of each transaction, and the number of all reads at the end.
    pub(crate) fn read_starts(&self, txns: usize) -> Vec<u32> {
        let mut starts = vec![0; txns + 1];
        for read in &self.reads {
            starts[read.txn as usize + 1] += 1;
        }
        for index in 1..starts.len() {
            starts[index] += starts[index - 1];
        }
        starts
    }

    /// Returns the transactions whose writes a read shows. For a list these are all that appended
    /// to it, for a register only the last writer.
    pub(crate) fn shown_by<'a>(&'a self, family: Family, read: &'a ReadFrom) -> &'a [Txn] {
        match family {
            Family::Lists => &self.chains[read.key as usize].writers[..read.seen as usize],
            Family::Registers(_) if read.from == INITIAL => &[],
            Family::Registers(_) => std::slice::from_ref(&read.from),
        }
    }

    /// Returns the same facts with the writes of each key in one of the orders that are possible. `number`
    /// selects a permutation of the writers that have no place. Returns `None` after the last permutation.
    pub(crate) fn ordered(&self, mut number: u64) -> Option<Self> {
        let mut chains = self.chains.clone();
        for chain in &mut chains {
            // The digits of the number in the factorial number system select one writer after the other.
            while !chain.loose.is_empty() {
                let count = chain.loose.len() as u64;
                let next = chain.loose.remove((number % count) as usize);
                chain.writers.push(next);
                number /= count;
            }
        }
        if number > 0 {
            return None;
        }
        let mut reads = self.reads.clone();
        for read in reads.iter_mut().filter(|read| !self.chains[read.key as usize].is_known) {
            let writers = &chains[read.key as usize].writers;
            let place = writers.iter().position(|&writer| writer == read.from);
            read.seen = place.map_or(0, |place| place as u32 + 1);
        }
        for chain in &mut chains {
            chain.is_known = true;
        }
        let (is_committed, updates) = (self.is_committed.clone(), self.updates.clone());
        Some(Self { is_committed, reads, chains, updates, direct: Vec::new() })
    }

    /// Returns each committed transaction with the next committed one of its session.
    pub(crate) fn sessions(&self, history: &Transactions) -> impl Iterator<Item = (Txn, Txn)> {
        let mut last: BTreeMap<u64, Txn> = BTreeMap::new();
        self.committed()
            .filter_map(move |txn| Some((last.insert(history.txn(txn).process, txn)?, txn)))
    }

    /// Returns the committed transactions.
    pub(crate) fn committed(&self) -> impl Iterator<Item = Txn> {
        (0..).zip(&self.is_committed).filter(|(_, is_committed)| **is_committed).map(|(txn, _)| txn)
    }
}

/// Whether the transaction writes to the key.
pub(crate) fn writes_to(history: &Transactions, txn: Txn, key: Key) -> bool {
    let writes = |micro: &Micro| micro.key == key && matches!(micro.action, Action::Write(_));
    history.steps(txn).iter().any(writes)
}

/// Returns the keys that the transaction writes to, each once, in ascending order.
pub(crate) fn written(history: &Transactions, txn: Txn) -> Vec<Key> {
    let write = |micro: &Micro| matches!(micro.action, Action::Write(_)).then_some(micro.key);
    let mut keys: Vec<Key> = history.steps(txn).iter().filter_map(write).collect();
    keys.sort_unstable();
    keys.dedup();
    keys
}

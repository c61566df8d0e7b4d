//! Read committed, read atomic and [causal](super::causal) consistency, defined by one axiom (Biswas & Enea, *On
//! the Complexity of Checking Transactional Consistency*, 2019). Let t3 read x from t1, and let t2 write x too.
//! If t3 has seen t2, then t2 comes before t1. The levels differ in what "has seen" means. A history satisfies a
//! level if these edges, the write-read dependencies and, if the level includes it, the session order have no
//! cycle.

use std::collections::BTreeMap;

use super::facts::{Facts, INITIAL, ReadFrom, written};
use super::graph::{Arc, Kind};
use super::history::{Key, Transactions, Txn};
use super::lattice::Order;

/// A transaction read `x` from `from`, or its initial value, although it had seen `seen`, which writes `x`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Missed {
    pub(crate) seen: Txn,
    pub(crate) read: ReadFrom,
}

/// The edges and the violation that the axiom implies.
#[derive(Default)]
pub(crate) struct Inferred {
    /// Edges from the transaction that was seen to the one that was read.
    pub(crate) arcs: Vec<Arc>,
    /// A read of the initial value by a transaction that had seen a write of the key.
    pub(crate) missed: Option<Missed>,
    /// Whether edges are missing. The others can then only show a violation.
    pub(crate) is_partial: bool,
}

impl Inferred {
    pub(super) fn add(&mut self, seen: Txn, read: ReadFrom) {
        if read.from == INITIAL {
            self.missed.get_or_insert(Missed { seen, read });
        } else if seen != read.from && seen != read.txn {
            self.arcs.push(Arc::new(seen, read.from, Kind::Inferred));
        }
    }
}

/// The keys that each committed transaction writes to.
pub(crate) struct Written {
    starts: Vec<u32>,
    keys: Vec<Key>,
}

impl Written {
    pub(crate) fn new(history: &Transactions, facts: &Facts) -> Self {
        let (mut starts, mut keys) = (Vec::with_capacity(history.txns.len() + 1), Vec::new());
        for txn in history.all() {
            starts.push(keys.len() as u32);
            if facts.is_committed[txn as usize] {
                keys.extend(written(history, txn));
            }
        }
        starts.push(keys.len() as u32);
        Self { starts, keys }
    }

    /// Returns the keys that a transaction writes to, in ascending order.
    pub(crate) fn of(&self, txn: Txn) -> &[Key] {
        &self.keys[self.starts[txn as usize] as usize..self.starts[txn as usize + 1] as usize]
    }
}

/// Applies the axiom for read committed (`by_step`) or read atomic. For read committed, a transaction has seen
/// what its earlier steps read. For read atomic, it has seen what any of its steps read and, if the level
/// includes session order, the earlier transactions of its session. Stops when the edges exceed the budget.
pub(crate) fn direct(
    history: &Transactions,
    facts: &Facts,
    written: &Written,
    by_step: bool,
    order: Order,
    budget: u64,
) -> Inferred {
    let mut inferred = Inferred::default();
    let mut last: BTreeMap<(u64, Key), Txn> = BTreeMap::new();
    let starts = facts.read_starts(history.txns.len());
    for txn in facts.committed() {
        let reads = &facts.reads[starts[txn as usize] as usize..starts[txn as usize + 1] as usize];
        let mut sources: Vec<(Txn, u32)> = Vec::with_capacity(reads.len());
        for read in reads {
            let shown = facts.shown_by(history.family, read).iter();
            sources.extend(shown.map(|&seen| (seen, read.step)));
        }
        sources.sort_unstable();
        sources.dedup_by_key(|source| source.0);
        within(reads, &sources, written, by_step, &mut inferred);
        if inferred.arcs.len() as u64 > budget.saturating_add(facts.reads.len() as u64) {
            inferred.is_partial = true;
            break;
        }
        if order == Order::None || by_step {
            continue;
        }
        let process = history.txn(txn).process;
        for read in reads {
            if let Some(&seen) = last.get(&(process, read.key)) {
                inferred.add(seen, *read);
            }
        }
        for &key in written.of(txn) {
            last.insert((process, key), txn);
        }
    }
    inferred
}

/// Applies the axiom to the reads of one transaction. `sources` are the transactions that it has
/// seen, each with the first step that shows it.
fn within(
    reads: &[ReadFrom],
    sources: &[(Txn, u32)],
    written: &Written,
    by_step: bool,
    inferred: &mut Inferred,
) {
    let mut by_key = reads.to_vec();
    by_key.sort_by_key(|read| (read.key, read.step));
    for &(seen, step) in sources {
        let keys = written.of(seen);
        let applies = |read: &ReadFrom| read.from != seen && (!by_step || read.step > step);
        if keys.len() <= by_key.len() {
            for &key in keys {
                let start = by_key.partition_point(|read| read.key < key);
                let of_key = by_key[start..].iter().take_while(|read| read.key == key);
                of_key.filter(|read| applies(read)).for_each(|read| inferred.add(seen, *read));
            }
        } else {
            for read in by_key.iter().filter(|read| keys.binary_search(&read.key).is_ok()) {
                if applies(read) {
                    inferred.add(seen, *read);
                }
            }
        }
    }
}

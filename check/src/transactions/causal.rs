//! Causal consistency by the axiom of [`weak`](super::weak). A transaction has seen all transactions from which
//! a path of write-read dependencies leads to it. If the level includes session order, the path may use it too.
//!
//! The transactions are partitioned into chains, called lines. Each transaction of a line has seen the one
//! before it. The clock of a transaction says how much of each line it has seen. If the level includes session
//! order, the sessions are the lines.
//!
//! If there are too many lines, the result is unknown.

use std::collections::BTreeMap;

use crate::writers::{Writer, Writers};

use super::facts::{Facts, INITIAL, ReadFrom};
use super::graph::Node;
use super::history::{Key, Transactions, Txn};
use super::lattice::Order;
use super::past::Past;
use super::weak::{Inferred, Written};

/// By line: how many of its transactions have been seen.
type Clock = Vec<u32>;

/// The line of a transaction that nobody has seen.
const NO_LINE: u32 = u32::MAX;
/// No transaction.
const NOBODY: Txn = Txn::MAX;

/// Returns what follows from the axiom, or `None` if the budget does not suffice. `past` must not have a cycle.
pub(crate) fn causal(
    history: &Transactions,
    facts: &Facts,
    written: &Written,
    order: Order,
    budget: u64,
) -> Option<Inferred> {
    let past = Past::new(history, facts, order);
    let nodes = past.graph.components().order();
    let lines = match order {
        Order::None => Lines::of_reads(facts, &past, &nodes),
        Order::Session | Order::RealTime => Lines::of_sessions(history, facts),
    };
    let mut sweep = Sweep {
        facts,
        past: &past,
        starts: facts.read_starts(history.txns.len()),
        writers: lines.writers(facts, written),
        clocks: Clocks::new(facts, &past, lines.lengths.len()),
        current: vec![Clock::new(); lines.lengths.len()],
        lines: &lines,
        inferred: Inferred::default(),
        steps: 0,
    };
    let versions = Versions::new(facts, &past);
    for node in nodes {
        match versions.of(node) {
            Some((before, writer)) => sweep.clocks.version(node, before, writer),
            None if facts.is_committed[node as usize] => sweep.visit(node),
            None => {}
        }
        // An entry of a clock takes 4 bytes. Joining two entries costs a fraction of a step.
        let (entries, arcs) = (sweep.clocks.entries(), sweep.inferred.arcs.len() as u64);
        if entries > budget.saturating_mul(4) || sweep.steps / 64 + arcs > budget {
            return None;
        }
    }
    Some(sweep.inferred)
}

/// The versions of lists, as nodes of a [`Past`].
struct Versions {
    first: Node,
    /// By version: the first version of its key, and the transaction that appended this one.
    all: Vec<(Node, Txn)>,
}

impl Versions {
    fn new(facts: &Facts, past: &Past) -> Self {
        let mut all = Vec::new();
        for (chain, &first) in facts.chains.iter().zip(&past.versions) {
            all.extend(chain.writers.iter().map(|&writer| (first, writer)));
        }
        Self { first: past.versions.first().copied().unwrap_or(Node::MAX), all }
    }

    /// Returns the previous version, if there is one, and the transaction that appended this one.
    /// Returns `None` if the node is a transaction.
    fn of(&self, node: Node) -> Option<(Option<Node>, Txn)> {
        let (first, writer) = *self.all.get(node.checked_sub(self.first)? as usize)?;
        Some(((node > first).then(|| node - 1), writer))
    }
}

/// Visits the transactions, each after those that it has seen.
struct Sweep<'a> {
    facts: &'a Facts,
    past: &'a Past,
    starts: Vec<u32>,
    lines: &'a Lines,
    writers: Writers,
    clocks: Clocks,
    /// By line: the clock of the last transaction that was visited.
    current: Vec<Clock>,
    inferred: Inferred,
    steps: u64,
}

impl Sweep<'_> {
    fn visit(&mut self, txn: Txn) {
        let (line, place) = self.lines.of[txn as usize];
        let start = self.starts[txn as usize] as usize;
        let reads = &self.facts.reads[start..self.starts[txn as usize + 1] as usize];
        let clock_so_far = self.current.get_mut(line as usize).map(std::mem::take);
        let mut clock =
            clock_so_far.filter(|clock| !clock.is_empty()).unwrap_or_else(|| self.clocks.fresh());
        for source in reads.iter().filter_map(|read| self.past.source(read)) {
            join(&mut clock, &self.clocks.saved[source as usize]);
        }
        self.steps += ((reads.len() + 1) * clock.len()) as u64;
        for read in reads {
            let source = match read.from {
                INITIAL => &[][..],
                from => &self.clocks.saved[from as usize],
            };
            // What the source has seen comes before the source anyway.
            let is_new = |writer: &Writer| {
                source.get(writer.line as usize).is_none_or(|&seen| seen <= writer.place)
            };
            let seen = self.writers.seen(read.key, |line| clock[line as usize]).filter(is_new);
            seen.for_each(|writer| self.inferred.add(writer.who, *read));
            self.steps += 8 * self.writers.lines(read.key) as u64;
        }
        for node in reads.iter().flat_map(|read| needed(self.past, read)) {
            self.clocks.release(node);
        }
        if line == NO_LINE {
            self.clocks.free.push(clock);
            return;
        }
        clock[line as usize] = place + 1;
        self.clocks.save(txn, &clock);
        if place + 1 < self.lines.lengths[line as usize] {
            self.current[line as usize] = clock;
        } else {
            self.clocks.free.push(clock);
        }
    }
}

/// Returns the nodes whose clocks a read needs: the version that it shows, and the writer of that version.
fn needed(past: &Past, read: &ReadFrom) -> impl Iterator<Item = Node> {
    past.source(read).into_iter().chain((read.from != INITIAL).then_some(read.from))
}

fn join(clock: &mut [u32], other: &[u32]) {
    for (counter, other) in clock.iter_mut().zip(other) {
        *counter = (*counter).max(*other);
    }
}

/// The clocks of the nodes that are still needed.
struct Clocks {
    width: usize,
    /// By node: how many times its clock is still needed.
    needed: Vec<u32>,
    saved: Vec<Clock>,
    free: Vec<Clock>,
    made: u64,
}

impl Clocks {
    fn new(facts: &Facts, past: &Past, width: usize) -> Self {
        let nodes = past.graph.nodes();
        let mut needed = vec![0u32; nodes];
        for node in facts.reads.iter().flat_map(|read| self::needed(past, read)) {
            needed[node as usize] += 1;
        }
        for (chain, &first) in facts.chains.iter().zip(&past.versions) {
            for (node, &writer) in (first..).zip(&chain.writers) {
                needed[writer as usize] += 1;
                needed[node as usize] += 1;
            }
        }
        Self { width, needed, saved: vec![Vec::new(); nodes], free: Vec::new(), made: 0 }
    }

    /// Returns the number of entries of all clocks together.
    fn entries(&self) -> u64 {
        self.made * self.width as u64
    }

    /// Returns a clock that has seen nothing.
    fn fresh(&mut self) -> Clock {
        let mut clock = self.free.pop().unwrap_or_else(|| {
            self.made += 1;
            Vec::with_capacity(self.width)
        });
        clock.clear();
        clock.resize(self.width, 0);
        clock
    }

    fn save(&mut self, node: Node, clock: &Clock) {
        if self.needed[node as usize] > 0 {
            let mut copy = self.fresh();
            copy.copy_from_slice(clock);
            self.saved[node as usize] = copy;
        }
    }

    fn release(&mut self, node: Node) {
        let needed = &mut self.needed[node as usize];
        *needed -= 1;
        if *needed == 0 {
            self.free.push(std::mem::take(&mut self.saved[node as usize]));
        }
    }

    /// Computes the clock of a version. It has seen what the previous version and its writer have seen.
    fn version(&mut self, node: Node, before: Option<Node>, writer: Txn) {
        let mut clock = self.fresh();
        clock.copy_from_slice(&self.saved[writer as usize]);
        if let Some(before) = before {
            join(&mut clock, &self.saved[before as usize]);
            self.release(before);
        }
        self.release(writer);
        self.saved[node as usize] = clock;
    }
}

/// Lines of committed transactions. Each transaction of a line has seen the one before it.
struct Lines {
    /// By transaction: its line, and how many transactions of the line come before it.
    of: Vec<(u32, u32)>,
    lengths: Vec<u32>,
}

impl Lines {
    fn add(&mut self, txn: Txn, line: u32) {
        if line as usize == self.lengths.len() {
            self.lengths.push(0);
        }
        let length = &mut self.lengths[line as usize];
        self.of[txn as usize] = (line, *length);
        *length += 1;
    }

    fn of_sessions(history: &Transactions, facts: &Facts) -> Self {
        let mut numbers: BTreeMap<u64, u32> = BTreeMap::new();
        let mut lines = Self { of: vec![(NO_LINE, 0); history.txns.len()], lengths: Vec::new() };
        for txn in facts.committed() {
            let next = numbers.len() as u32;
            let line = *numbers.entry(history.txn(txn).process).or_insert(next);
            lines.add(txn, line);
        }
        lines
    }

    /// Covers all transactions that somebody has seen with few lines. In `order`, each node comes
    /// after those that it has seen.
    fn of_reads(facts: &Facts, past: &Past, order: &[Node]) -> Self {
        let txns = facts.is_committed.len();
        let mut lines = Self { of: vec![(NO_LINE, 0); txns], lengths: Vec::new() };
        // By node: some transactions that it has seen and that are the last of their lines.
        let mut ends = vec![[NOBODY; 4]; past.graph.nodes()];
        for &node in order {
            if past.graph.arcs(node).next().is_none() {
                continue;
            }
            let mut seen = ends[node as usize];
            if (node as usize) < txns {
                let before = seen.into_iter().find(|&end| lines.is_last(end));
                let line =
                    before.map_or(lines.lengths.len() as u32, |end| lines.of[end as usize].0);
                lines.add(node, line);
                lines.put(&mut seen, node);
            }
            for arc in past.graph.arcs(node) {
                for end in seen {
                    lines.put(&mut ends[arc.to() as usize], end);
                }
            }
        }
        lines
    }

    fn writers(&self, facts: &Facts, written: &Written) -> Writers {
        let mut all = Vec::new();
        for txn in facts.committed() {
            let (line, place) = self.of[txn as usize];
            if line != NO_LINE {
                let writer = |&key: &Key| Writer { key, line, place, who: txn };
                all.extend(written.of(txn).iter().map(writer));
            }
        }
        Writers::new(facts.chains.len(), all)
    }

    fn is_last(&self, txn: Txn) -> bool {
        let place = self.of.get(txn as usize).filter(|(line, _)| *line != NO_LINE);
        place.is_some_and(|&(line, place)| place + 1 == self.lengths[line as usize])
    }

    /// Adds a transaction that is the last of its line, if there is room.
    fn put(&self, ends: &mut [Txn], end: Txn) {
        if self.is_last(end)
            && !ends.contains(&end)
            && let Some(free) = ends.iter_mut().find(|other| !self.is_last(**other))
        {
            *free = end;
        }
    }
}

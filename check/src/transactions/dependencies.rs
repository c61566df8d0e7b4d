//! The dependencies between transactions, as a graph.
//!
//! The nodes are the transactions, then moments in time, then hubs. A transaction has an edge to the
//! moment at which it ended. Moments have edges to later moments, and the last moment before a transaction
//! began has an edge to that transaction. So the real-time order of n transactions takes 3n edges. Hubs do
//! the same for the readers of a version and the many transactions that may have overwritten it.

use super::facts::{Chain, Facts, INITIAL, ReadFrom};
use super::graph::{Arc, Graph, Kind, Node};
use super::history::{Status, Transactions, Txn};
use super::lattice::Order;

/// The edges of all kinds that a history shows.
pub(crate) struct Dependencies {
    pub(crate) arcs: Vec<Arc>,
    /// The number of transactions. Node n is transaction n.
    pub(crate) txns: Node,
    /// The first hub. Moments have lower numbers.
    hubs: Node,
    pub(crate) nodes: Node,
}

/// If more transactions overwrite one version, its readers reach them through hubs, not by an edge for each pair.
const CROWD: usize = 16;

/// The kinds write-write and write-read.
pub(crate) const DEPENDS: u8 = Kind::WriteWrite.mask() | Kind::WriteRead.mask();

/// Returns the kinds that belong to an order.
pub(crate) const fn order_mask(order: Order) -> u8 {
    match order {
        Order::None => 0,
        Order::Session => Kind::Session.mask(),
        Order::RealTime => Kind::Session.mask() | Kind::RealTime.mask(),
    }
}

/// How the start and the commit of a transaction depend on those of others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Events {
    /// A transaction that overwrites a version starts after the commit of that version.
    Snapshot,
    /// A transaction that overwrites a version commits after it, but may start earlier.
    Prefix,
}

impl Dependencies {
    pub(crate) fn new(history: &Transactions, facts: &Facts) -> Self {
        let txns = history.txns.len() as Node;
        let mut all = Self { arcs: Vec::new(), txns, hubs: txns, nodes: txns };
        all.arcs.reserve(facts.reads.len() * 2 + history.txns.len() * 4);
        for (before, txn) in facts.sessions(history) {
            all.add(before, txn, Kind::Session);
        }
        if history.has_invocations {
            all.real_time(history, facts);
        }
        all.hubs = all.nodes;
        for chain in &facts.chains {
            all.chain(chain);
        }
        all.reads(facts);
        all
    }

    fn add(&mut self, from: Node, to: Node, kind: Kind) {
        if from != to {
            self.arcs.push(Arc::new(from, to, kind));
        }
    }

    fn real_time(&mut self, history: &Transactions, facts: &Facts) {
        let ended = |txn: Txn| {
            let transaction = history.txn(txn);
            let returned = transaction.returned.filter(|_| transaction.status == Status::Ok)?;
            Some((returned.time, txn))
        };
        let mut ended: Vec<(u64, Txn)> = facts.committed().filter_map(ended).collect();
        ended.sort_unstable();
        let mut ended = ended.into_iter().peekable();
        let mut moment = None;
        // Transactions are numbered in the order of their invocations.
        for txn in facts.committed() {
            let began = history.txn(txn).invoked.map_or(0, |invoked| invoked.time);
            if ended.peek().is_some_and(|(time, _)| *time < began) {
                let next = self.nodes;
                self.nodes += 1;
                if let Some(before) = moment.replace(next) {
                    self.add(before, next, Kind::Silent);
                }
                while let Some((_, earlier)) = ended.next_if(|(time, _)| *time < began) {
                    self.add(earlier, next, Kind::RealTime);
                }
            }
            if let Some(moment) = moment {
                self.add(moment, txn, Kind::Silent);
            }
        }
    }

    fn chain(&mut self, chain: &Chain) {
        if !chain.is_known {
            return;
        }
        for pair in chain.writers.windows(2) {
            self.add(pair[0], pair[1], Kind::WriteWrite);
        }
        if let Some(&last) = chain.writers.last() {
            for &loose in &chain.loose {
                self.add(last, loose, Kind::WriteWrite);
            }
        }
    }

    fn reads(&mut self, facts: &Facts) {
        let mut last_readers: Vec<(u32, Txn)> = Vec::new();
        let mut crowded = Vec::new();
        for read in &facts.reads {
            if read.from != INITIAL {
                self.add(read.from, read.txn, Kind::WriteRead);
            }
            let chain = &facts.chains[read.key as usize];
            if !chain.is_known {
                self.unplaced(facts, read, &mut last_readers, &mut crowded);
                continue;
            }
            match chain.writers.get(read.seen as usize) {
                Some(&next) => self.add(read.txn, next, Kind::ReadWrite),
                None if chain.loose.is_empty() => {}
                None => last_readers.push((read.key, read.txn)),
            }
        }
        last_readers.sort_unstable();
        last_readers.dedup();
        for readers in last_readers.chunk_by(|a, b| a.0 == b.0) {
            self.overwritten(readers, &facts.chains[readers[0].0 as usize].loose);
        }
        crowded.sort_unstable();
        crowded.dedup();
        for readers in crowded.chunk_by(|a, b| a.0 == b.0) {
            let updates = &facts.updates[readers[0].0 as usize..];
            let of_version =
                updates.iter().take_while(|it| (it.0, it.1) == (updates[0].0, updates[0].1));
            let writers: Vec<Txn> = of_version.map(|&(.., by)| by).collect();
            self.overwritten(readers, &writers);
        }
    }

    /// Adds the edges of a read of a key whose version order is not known. A reader of the initial value comes before
    /// all writers. A reader of another version comes before those that have read and overwritten that version.
    /// If these are many, it joins `crowded`, with the place of their first update.
    fn unplaced(
        &mut self,
        facts: &Facts,
        read: &ReadFrom,
        first_readers: &mut Vec<(u32, Txn)>,
        crowded: &mut Vec<(u32, Txn)>,
    ) {
        if read.from == INITIAL {
            first_readers.push((read.key, read.txn));
            return;
        }
        let version = (read.key, read.from);
        let start = facts.updates.partition_point(|&(key, from, _)| (key, from) < version);
        if facts.updates.get(start + CROWD).is_some_and(|&(key, from, _)| (key, from) == version) {
            crowded.push((start as u32, read.txn));
            return;
        }
        let updates = facts.updates[start..].iter();
        for &(.., by) in updates.take_while(|&&(key, from, _)| (key, from) == version) {
            self.add(read.txn, by, Kind::ReadWrite);
        }
    }

    /// Adds edges from every reader to every writer except itself.
    fn overwritten(&mut self, readers: &[(u32, Txn)], writers: &[Txn]) {
        if readers.len() * writers.len() <= 4 * (readers.len() + writers.len()) {
            for &(_, reader) in readers {
                for &writer in writers {
                    self.add(reader, writer, Kind::ReadWrite);
                }
            }
            return;
        }
        // By writer: one hub for all writers from here on, and one for all writers up to here.
        let count = writers.len() as Node;
        let (on, up) = (self.nodes, self.nodes + count);
        self.nodes += 2 * count;
        for (index, &writer) in (0..).zip(writers) {
            self.add(on + index, writer, Kind::Silent);
            self.add(up + index, writer, Kind::Silent);
            if index + 1 < count {
                self.add(on + index, on + index + 1, Kind::Silent);
                self.add(up + index + 1, up + index, Kind::Silent);
            }
        }
        for &(_, reader) in readers {
            match writers.binary_search(&reader) {
                Err(_) => self.add(reader, on, Kind::ReadWrite),
                Ok(position) => {
                    let position = position as Node;
                    if position > 0 {
                        self.add(reader, up + position - 1, Kind::ReadWrite);
                    }
                    if position + 1 < count {
                        self.add(reader, on + position + 1, Kind::ReadWrite);
                    }
                }
            }
        }
    }

    /// Returns the graph of the edges of these kinds.
    pub(crate) fn graph(&self, mask: u8) -> Graph {
        self.graph_with(mask, &[])
    }

    /// Returns the graph of the edges of these kinds and of `more` edges.
    pub(crate) fn graph_with(&self, mask: u8, more: &[Arc]) -> Graph {
        let arcs = self.arcs.iter().chain(more);
        Graph::new(self.nodes as usize, arcs, mask | Kind::Silent.mask() | Kind::Inferred.mask())
    }

    /// Returns the graph of starts and commits. Node n is the commit of transaction n. Its start
    /// is the node [`start`](Self::start).
    pub(crate) fn events(&self, events: Events, order: Order) -> Graph {
        self.events_with(events, order, &[])
    }

    /// Returns the graph of starts and commits, with `more` edges between transactions.
    pub(crate) fn events_with(&self, events: Events, order: Order, more: &[Arc]) -> Graph {
        let mask = DEPENDS | Kind::ReadWrite.mask() | Kind::Silent.mask() | order_mask(order);
        let is_hub = |node: Node| node >= self.hubs && node < self.nodes;
        let start = |node: Node| if node < self.txns { self.start(node) } else { node };
        let mut arcs = Vec::with_capacity(self.arcs.len() + self.txns as usize);
        let all = self.arcs.iter().chain(more);
        for arc in all.filter(|arc| arc.kind().mask() & mask != 0) {
            let (from, to) = (arc.from, arc.to());
            let (from, to) = match arc.kind() {
                Kind::ReadWrite => (start(from), to),
                Kind::WriteWrite if events == Events::Prefix => (from, to),
                Kind::Silent if is_hub(from) => (from, to),
                Kind::WriteWrite
                | Kind::WriteRead
                | Kind::Session
                | Kind::RealTime
                | Kind::Inferred
                | Kind::Silent => (from, start(to)),
            };
            arcs.push(Arc::new(from, to, arc.kind()));
        }
        arcs.extend((0..self.txns).map(|txn| Arc::new(self.start(txn), txn, Kind::Silent)));
        Graph::new((self.nodes + self.txns) as usize, arcs.iter(), mask)
    }

    /// Returns the node of the start of a transaction in the graph of [`events`](Self::events).
    pub(crate) fn start(&self, txn: Txn) -> Node {
        self.nodes + txn
    }

    /// Returns the transaction of a node, which may be its commit or its start.
    pub(crate) fn txn(&self, node: Node) -> Option<Txn> {
        if node < self.txns { Some(node) } else { node.checked_sub(self.nodes) }
    }
}

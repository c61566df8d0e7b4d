//! Searches for a version order of the writes whose order is not known, so that the commits have no cycle. Of every
//! two writers of a key, one comes first. The transactions that read its value then come before the other writer.
//!
//! Reachability decides most of these choices. A search with backtracking makes the rest (Papadimitriou,
//! *The Serializability of Concurrent Database Updates*, 1979; Tan et al., *Cobra*, 2020).

use crate::sorting;

use super::dependencies::{Dependencies, Events};
use super::facts::{Facts, INITIAL};
use super::graph::{Graph, Node};
use super::history::{Key, Txn};

/// A graph with more nodes is not searched.
const MAX_NODES: usize = 4_096;
/// A history with more choices is not searched.
const MAX_CHOICES: usize = 50_000;
/// The largest number of choices that may depend on each other in the search.
const MAX_DEPTH: usize = 96;

/// The result of the search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    /// An order of the nodes in which every edge leads forward.
    Order(Vec<Node>),
    /// There is no such order. These transactions show it; the list is empty if they are not known.
    None(Vec<Txn>),
    /// The graph is too large, or the budget is exhausted.
    Spent,
}

/// The nodes of the graph in which two writers of a key are ordered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
    /// One node for each transaction.
    Serial,
    /// A start and a commit for each transaction.
    Events(Events),
}

/// Two writers of a key: the edges if the first one comes first, and the edges if the second one does.
struct Choice {
    ways: [Vec<(Node, Node)>; 2],
}

/// Which nodes are reachable from which, as a matrix of bits.
#[derive(Clone)]
struct Reach {
    width: usize,
    bits: Vec<u64>,
}

impl Reach {
    fn has(&self, from: Node, to: Node) -> bool {
        self.bits[from as usize * self.width + to as usize / 64] >> (to % 64) & 1 == 1
    }

    /// Returns the transitive closure of a graph, or `None` if the graph has a cycle.
    fn new(graph: &Graph) -> Option<Self> {
        let components = graph.components();
        if !components.is_acyclic() {
            return None;
        }
        let nodes = graph.nodes();
        let width = nodes.div_ceil(64);
        let mut reach = Self { width, bits: vec![0; nodes * width] };
        for &node in components.order().iter().rev() {
            for arc in graph.arcs(node) {
                reach.include(node, arc.to());
            }
        }
        Some(reach)
    }

    /// Makes `to`, and every node that `to` reaches, reachable from `node`.
    fn include(&mut self, node: Node, to: Node) {
        let (node, other) = (node as usize * self.width, to as usize * self.width);
        for word in 0..self.width {
            self.bits[node + word] |= self.bits[other + word];
        }
        self.bits[node + to as usize / 64] |= 1 << (to % 64);
    }

    /// Adds an edge and counts the rows that change. Returns whether there is still no cycle.
    fn add(&mut self, from: Node, to: Node, steps: &mut u64) -> bool {
        if from == to || self.has(to, from) {
            return false;
        }
        if self.has(from, to) {
            return true;
        }
        let nodes = (self.bits.len() / self.width) as Node;
        for node in 0..nodes {
            if node == from || self.has(node, from) {
                self.include(node, to);
                *steps += 1 + self.width as u64 / 8;
            }
        }
        true
    }
}

/// Searches for an order of the writes that the graph leaves open.
pub(crate) fn solve(
    dependencies: &Dependencies,
    facts: &Facts,
    graph: &Graph,
    form: Form,
    budget: u64,
    steps: &mut u64,
) -> Answer {
    if graph.nodes() > MAX_NODES {
        return Answer::Spent;
    }
    let Some(choices) = choices(dependencies, facts, form) else { return Answer::Spent };
    let Some(reach) = Reach::new(graph) else { return Answer::None(Vec::new()) };
    let mut solver = Solver { choices, budget: steps.saturating_add(budget), steps };
    let open: Vec<u32> = (0..solver.choices.len() as u32).collect();
    match solver.search(reach, open, 0) {
        Err(()) => Answer::Spent,
        Ok(None) => Answer::None(Vec::new()),
        Ok(Some(reach)) => Answer::Order(order(&reach)),
    }
}

/// Returns every node before those that it reaches. Sorting by the number of reachable nodes does
/// this, since a node reaches more nodes than each node that it reaches.
fn order(reach: &Reach) -> Vec<Node> {
    let nodes = (reach.bits.len() / reach.width) as Node;
    let row = |node: Node| &reach.bits[node as usize * reach.width..][..reach.width];
    let reached = |node: &Node| row(*node).iter().map(|word| word.count_ones()).sum::<u32>();
    let mut order: Vec<Node> = (0..nodes).collect();
    sorting::sort_by_key(&mut order, |node| std::cmp::Reverse(reached(node)));
    order
}

fn choices(dependencies: &Dependencies, facts: &Facts, form: Form) -> Option<Vec<Choice>> {
    let mut readers: std::collections::BTreeMap<(Key, Txn), Vec<Txn>> =
        std::collections::BTreeMap::new();
    for read in facts.reads.iter().filter(|read| read.from != INITIAL) {
        if !facts.chains[read.key as usize].is_known {
            readers.entry((read.key, read.from)).or_default().push(read.txn);
        }
    }
    let mut choices = Vec::new();
    for (key, chain) in (0..).zip(&facts.chains) {
        let loose = &chain.loose;
        if choices.len() + loose.len() * loose.len() / 2 > MAX_CHOICES {
            return None;
        }
        let readers_of = |txn: Txn| readers.get(&(key, txn)).map_or(&[][..], Vec::as_slice);
        for (index, &a) in loose.iter().enumerate() {
            for &b in &loose[index + 1..] {
                let way = |first: Txn, second: Txn| {
                    let start = |txn: Txn| match form {
                        Form::Serial => txn,
                        Form::Events(_) => dependencies.start(txn),
                    };
                    let write = match form {
                        Form::Serial | Form::Events(Events::Prefix) => second,
                        Form::Events(Events::Snapshot) => dependencies.start(second),
                    };
                    let reads = readers_of(first).iter().filter(|&&reader| reader != second);
                    let mut way: Vec<(Node, Node)> =
                        reads.map(|&reader| (start(reader), second)).collect();
                    way.push((first, write));
                    way
                };
                choices.push(Choice { ways: [way(a, b), way(b, a)] });
            }
        }
    }
    Some(choices)
}

struct Solver<'a> {
    choices: Vec<Choice>,
    budget: u64,
    steps: &'a mut u64,
}

impl Solver<'_> {
    /// Returns the closure of an acyclic graph in which every choice is made, or `None` if there is none. Returns
    /// `Err` if the budget is exhausted.
    fn search(
        &mut self,
        mut reach: Reach,
        mut open: Vec<u32>,
        depth: usize,
    ) -> Result<Option<Reach>, ()> {
        if !self.prune(&mut reach, &mut open)? {
            return Ok(None);
        }
        let Some(&choice) = open.first() else { return Ok(Some(reach)) };
        if depth == MAX_DEPTH {
            return Err(());
        }
        for way in 0..2 {
            let mut next = reach.clone();
            if self.take(&mut next, choice, way)
                && let Some(found) = self.search(next, open[1..].to_vec(), depth + 1)?
            {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }

    /// Makes every choice for which reachability leaves only one way. Returns whether each choice has a way left.
    fn prune(&mut self, reach: &mut Reach, open: &mut Vec<u32>) -> Result<bool, ()> {
        loop {
            let before = open.len();
            let mut rest = Vec::with_capacity(before);
            for &choice in &*open {
                *self.steps += 1;
                if *self.steps > self.budget {
                    return Err(());
                }
                let can = [self.can(reach, choice, 0), self.can(reach, choice, 1)];
                let way = match can {
                    [false, false] => return Ok(false),
                    [true, true] => {
                        rest.push(choice);
                        continue;
                    }
                    [first, _] => usize::from(!first),
                };
                if !self.take(reach, choice, way) {
                    return Ok(false);
                }
            }
            *open = rest;
            if open.len() == before {
                return Ok(true);
            }
        }
    }

    fn can(&self, reach: &Reach, choice: u32, way: usize) -> bool {
        let edges = &self.choices[choice as usize].ways[way];
        edges.iter().all(|&(from, to)| from != to && !reach.has(to, from))
    }

    fn take(&mut self, reach: &mut Reach, choice: u32, way: usize) -> bool {
        let edges = &self.choices[choice as usize].ways[way];
        edges.iter().all(|&(from, to)| reach.add(from, to, self.steps))
    }
}

//! Causal memory: finds, for each process, the order of writes that its reads require.

use crate::cycle::Graph;
use crate::memory::Source;

use super::clocks::Clocks;
use super::patterns::{Because, Found, Pattern, Search, Spent, Step, along, ends, merged};

impl Search<'_, '_> {
    /// For each process, orders the writes as its reads require, until nothing new follows.
    pub(super) fn saturate(&mut self) -> Result<Option<(Pattern, Found)>, Spent> {
        let mut clocks = std::mem::take(&mut self.clocks);
        let mut answer = Ok(None);
        for process in 0..self.width() {
            clocks.attempt();
            let mut saturation = Saturation::new(self, &mut clocks, process, self.counted);
            let is_done = saturation.run();
            let (counted, found) = (saturation.counted, saturation.found);
            clocks.forget();
            self.counted = counted;
            answer = if is_done { Ok(found) } else { Err(Spent) };
            if !matches!(answer, Ok(None)) {
                break;
            }
        }
        self.clocks = clocks;
        answer
    }
}

/// The order of writes that the reads of one process require.
struct Saturation<'s, 'm, 'a> {
    search: &'s Search<'m, 'a>,
    process: usize,
    /// Initially the clocks of `co`.
    clocks: &'s mut Clocks,
    /// The steps between writes that were found, in the order in which they were found. For each
    /// step, `earlier` has the previous step that leaves the same write. For each write, `last`
    /// has the last step that leaves it. Both are indexes plus one, and 0 means none.
    extra: Vec<Step>,
    earlier: Vec<u32>,
    last: Vec<u32>,
    counted: u64,
    found: Option<(Pattern, Found)>,
}

impl<'s, 'm, 'a> Saturation<'s, 'm, 'a> {
    fn new(
        search: &'s Search<'m, 'a>,
        clocks: &'s mut Clocks,
        process: usize,
        counted: u64,
    ) -> Self {
        let last = vec![0; search.memory.nodes.len()];
        let (extra, earlier, found) = (Vec::new(), Vec::new(), None);
        Self { search, process, clocks, extra, earlier, last, counted, found }
    }

    /// Returns the cost of joining two clocks. It grows with their length.
    fn join_cost(&self) -> u64 {
        1 + self.search.width() as u64 / 16
    }

    /// Returns false if the budget was exhausted.
    fn run(&mut self) -> bool {
        let nodes = &self.search.memory.nodes;
        let sequence = &self.search.memory.processes[self.process];
        let mut open: Vec<u32> = sequence
            .iter()
            .rev()
            .copied()
            .filter(|&node| !nodes[node as usize].is_write())
            .collect();
        while let Some(read) = open.pop() {
            self.counted += self.join_cost();
            if self.counted > self.search.budget.steps {
                return false;
            }
            let node = nodes[read as usize];
            match node.source {
                Source::Write(seen) => self.order_before(read, seen, &mut open),
                Source::Initial => {
                    let write = self.search.writes_before(node.key, self.clocks.of(read)).next();
                    self.found = write.map(|write| {
                        (Pattern::WriteHbInitRead, self.shown(write, read, Some((read, write))))
                    });
                }
                Source::Own | Source::Nowhere(_) => {}
            }
            if self.found.is_some() {
                return true;
            }
        }
        true
    }

    /// Orders every write to the key of `read` that comes before this read before the write that it saw.
    fn order_before(&mut self, read: u32, seen: u32, open: &mut Vec<u32>) {
        let before: Vec<u32> =
            self.search.seen_past(read, seen, self.clocks.of(read), self.clocks.of(seen)).collect();
        for write in before {
            self.extra.push(Step { from: write, to: seen, because: Because::Seen(read) });
            self.earlier.push(self.last[write as usize]);
            self.last[write as usize] = self.extra.len() as u32;
            if self.search.is_before(seen, self.clocks.of(write)) {
                self.found =
                    Some((Pattern::CyclicHb, self.shown(seen, write, Some((read, write)))));
                return;
            }
            self.join(write, seen, open);
        }
    }

    /// Records that `to` and everything after it come after `from`.
    fn join(&mut self, from: u32, to: u32, open: &mut Vec<u32>) {
        let mut work = vec![(from, to)];
        while let Some((from, to)) = work.pop() {
            self.counted += self.join_cost();
            if !self.clocks.join(from, to) {
                continue;
            }
            let node = self.search.memory.nodes[to as usize];
            if node.process as usize == self.process && !node.is_write() {
                open.push(to);
            }
            work.extend(self.search.co.from(to).map(|(_, next)| (to, next)));
            let mut later = self.last[to as usize];
            while later > 0 {
                work.push((to, self.extra[later as usize - 1].to));
                later = self.earlier[later as usize - 1];
            }
        }
    }

    /// Returns the steps which show that `from` comes before `to`. If the order that was found
    /// last puts `to` before `from`, the steps form a cycle.
    fn shown(&self, from: u32, to: u32, conflict: Option<(u32, u32)>) -> Found {
        let mut steps = self.search.steps.clone();
        steps.extend(&self.extra);
        let graph = Graph::new(self.search.memory.nodes.len(), ends(&steps));
        let mut edges = graph.path(from, to, |_| true, along(&steps)).unwrap_or_default();
        if let Some(last) = steps.iter().rposition(|step| step.from == to && step.to == from) {
            edges.push(last);
        }
        let nodes = self.search.with_proofs(&edges, &steps, |edge| edge);
        Found { nodes, chain: merged(&edges, &steps), conflict }
    }
}

//! Searches for the patterns that violate causal consistency.
//!
//! The vector clock of an operation says how many operations of each process come before it. Of the writes of
//! one process to one key that come before a read, only the last matters, since the others come before that one.

use std::collections::BTreeMap;

use crate::cycle::Graph;
use crate::finding::Budget;
use crate::memory::{Memory, Node, Source};
use crate::writers::{Writer, Writers};

use super::clocks::{Clock, Clocks, Lines};

/// A pattern of Bouajjani et al.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Pattern {
    ThinAirRead,
    CyclicCo,
    WriteCoInitRead,
    WriteCoRead,
    CyclicCf,
    CyclicHb,
    WriteHbInitRead,
}

use Pattern::{
    CyclicCf, CyclicCo, CyclicHb, ThinAirRead, WriteCoInitRead, WriteCoRead, WriteHbInitRead,
};

impl Pattern {
    pub(super) const OF_CC: [Self; 4] = [ThinAirRead, CyclicCo, WriteCoInitRead, WriteCoRead];
    pub(super) const OF_CCV: [Self; 5] =
        [ThinAirRead, CyclicCo, WriteCoInitRead, WriteCoRead, CyclicCf];
    pub(super) const OF_CM: [Self; 6] =
        [ThinAirRead, CyclicCo, WriteCoInitRead, WriteCoRead, CyclicHb, WriteHbInitRead];

    pub(super) const fn name(self) -> &'static str {
        match self {
            ThinAirRead => "ThinAirRead",
            CyclicCo => "CyclicCO",
            WriteCoInitRead => "WriteCOInitRead",
            WriteCoRead => "WriteCORead",
            CyclicCf => "CyclicCF",
            CyclicHb => "CyclicHB",
            WriteHbInitRead => "WriteHBInitRead",
        }
    }
}

/// Why one operation comes before another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Because {
    /// Program order: the same process executed the first one earlier.
    Process,
    /// Write-read dependency: the second one read what the first one wrote.
    Read,
    /// Both write the same key. The first one comes before this read, which saw the second one.
    Seen(u32),
}

/// A dependency: `from` comes before `to`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Step {
    pub(super) from: u32,
    pub(super) to: u32,
    pub(super) because: Because,
}

/// The budget was exhausted.
#[derive(Clone, Copy, Debug)]
pub(super) struct Spent;

/// An occurrence of a pattern.
#[derive(Clone, Debug)]
pub(super) struct Found {
    /// All operations that are needed to show it.
    pub(super) nodes: Vec<u32>,
    /// The steps from one operation to the next. For a cycle, they are in its order.
    pub(super) chain: Vec<Step>,
    /// The read that is impossible, and the operation that it contradicts.
    pub(super) conflict: Option<(u32, u32)>,
}

/// A search for patterns in the causal order of a memory.
pub(super) struct Search<'m, 'a> {
    pub(super) memory: &'m Memory<'a>,
    /// The steps of program order, then the write-read dependencies.
    pub(super) steps: Vec<Step>,
    pub(super) co: Graph,
    lines: Lines,
    /// The clocks of `co`, if it has no cycle.
    pub(super) clocks: Clocks,
    /// The writes of each key, by process.
    writes: Writers,
    pub(super) budget: Budget,
    pub(super) counted: u64,
    /// The results so far, since levels share patterns.
    known: Vec<(Pattern, Result<Option<Found>, Spent>)>,
    /// An order of all operations on which all processes can agree, if one was found.
    pub(super) order: Option<Vec<u32>>,
}

impl<'m, 'a> Search<'m, 'a> {
    pub(super) fn new(memory: &'m Memory<'a>, budget: Budget) -> Self {
        let mut steps = Vec::new();
        for process in &memory.processes {
            steps.extend(process.windows(2).map(|pair| Step {
                from: pair[0],
                to: pair[1],
                because: Because::Process,
            }));
        }
        for (to, node) in (0u32..).zip(&memory.nodes) {
            if let Source::Write(from) = node.source {
                steps.push(Step { from, to, because: Because::Read });
            }
        }
        let co = Graph::new(memory.nodes.len(), ends(&steps));
        let lines = Lines::new(memory.processes.iter().map(Vec::len));
        let write = |(who, &Node { key, process, seat, .. }): (u32, &Node)| {
            let (line, place) = lines.place(process, seat);
            Writer { key, line, place, who }
        };
        let writes = (0u32..).zip(&memory.nodes).filter(|(_, node)| node.is_write()).map(write);
        let writes = Writers::new(memory.keys, writes.collect());
        let (clocks, known) = (Clocks::default(), Vec::new());
        Self { memory, steps, co, lines, clocks, writes, budget, counted: 0, known, order: None }
    }

    /// Returns how many clocks were compared or joined.
    pub(super) fn steps(&self) -> u64 {
        self.counted
    }

    /// Returns the pattern, if the history contains it. The patterns of a level must be searched in their order.
    pub(super) fn find(&mut self, pattern: Pattern) -> Result<Option<Found>, Spent> {
        if let Some((_, answer)) = self.known.iter().find(|(known, _)| *known == pattern) {
            return answer.clone();
        }
        let answer = self.look(pattern);
        self.known.push((pattern, answer.clone()));
        answer
    }

    fn look(&mut self, pattern: Pattern) -> Result<Option<Found>, Spent> {
        match pattern {
            ThinAirRead => Ok(self.memory.thin_air().map(|(read, _)| Found {
                nodes: vec![read],
                chain: Vec::new(),
                conflict: None,
            })),
            CyclicCo => {
                if let Some(cycle) = self.co.cycle() {
                    let nodes = self.nodes_of(&cycle, &self.steps);
                    let chain = merged(&cycle, &self.steps);
                    return Ok(Some(Found { nodes, chain, conflict: None }));
                }
                if self.set_clocks() { Ok(None) } else { Err(Spent) }
            }
            WriteCoInitRead => self.spend_reads().map(|()| self.write_before_initial_read()),
            WriteCoRead => self.spend_reads().map(|()| self.overwritten_read()),
            CyclicCf => self.spend_reads().and_then(|()| self.disagreement()),
            // A single saturation finds both.
            CyclicHb | WriteHbInitRead => {
                let found = self.saturate()?;
                Ok(found.and_then(|(which, found)| (which == pattern).then_some(found)))
            }
        }
    }

    /// Counts one step for each operation.
    fn spend_reads(&mut self) -> Result<(), Spent> {
        self.counted += self.memory.nodes.len() as u64;
        if self.counted <= self.budget.steps { Ok(()) } else { Err(Spent) }
    }

    pub(super) fn width(&self) -> usize {
        self.memory.processes.len()
    }

    /// Computes the clocks of `co`, which must not have a cycle. Returns false if they exceed the budget.
    fn set_clocks(&mut self) -> bool {
        let (width, nodes) = (self.width(), self.memory.nodes.len());
        let words = (width * nodes) as u64;
        if words > self.budget.configurations.saturating_mul(12) {
            return false;
        }
        self.clocks = Clocks::new(&self.lines, nodes);
        for node in self.co.sorted() {
            let Node { process, seat, source, .. } = self.memory.nodes[node as usize];
            let nodes = &self.memory.processes[process as usize];
            let before = (seat as usize).checked_sub(1).map(|before| nodes[before]);
            let seen = if let Source::Write(seen) = source { Some(seen) } else { None };
            let place = self.lines.place(process, seat);
            self.clocks.set(node, before.into_iter().chain(seen), place);
        }
        self.counted += nodes as u64;
        self.counted <= self.budget.steps
    }

    fn clock(&self, node: u32) -> Clock<'_> {
        self.clocks.of(node)
    }

    /// Whether `first` is the operation with this clock or comes before it.
    pub(super) fn is_before(&self, first: u32, clock: Clock<'_>) -> bool {
        let Node { process, seat, .. } = self.memory.nodes[first as usize];
        let (line, place) = self.lines.place(process, seat);
        clock.count(line) > place
    }

    /// Returns, for each process, the last write to `key` that comes before the operation with this clock.
    pub(super) fn writes_before<'s>(
        &'s self,
        key: u32,
        clock: Clock<'s>,
    ) -> impl Iterator<Item = u32> + 's {
        self.writes.seen(key, move |line| clock.count(line)).map(|writer| writer.who)
    }

    fn reads(&self) -> impl Iterator<Item = (u32, &Node)> {
        (0u32..).zip(&self.memory.nodes).filter(|(_, node)| !node.is_write())
    }

    fn write_before_initial_read(&self) -> Option<Found> {
        self.reads().filter(|(_, node)| node.source == Source::Initial).find_map(|(read, node)| {
            let write = self.writes_before(node.key, self.clock(read)).next()?;
            Some(self.between(&[(write, read)], (read, write)))
        })
    }

    fn overwritten_read(&self) -> Option<Found> {
        self.reads().find_map(|(read, node)| {
            let Source::Write(seen) = node.source else { return None };
            let overwriting = self
                .writes_before(node.key, self.clock(read))
                .find(|&write| write != seen && self.is_before(seen, self.clock(write)))?;
            Some(self.between(&[(seen, overwriting), (overwriting, read)], (read, overwriting)))
        })
    }

    /// Returns the writes to the key of `read` that come before it by its clock, one per process. `seen`
    /// is the write that the read saw. It is left out, and so are the writes that come before it anyway.
    pub(super) fn seen_past<'s>(
        &'s self,
        read: u32,
        seen: u32,
        clock: Clock<'s>,
        past_of_seen: Clock<'s>,
    ) -> impl Iterator<Item = u32> + 's {
        let key = self.memory.nodes[read as usize].key;
        self.writes_before(key, clock)
            .filter(move |&write| write != seen && !self.is_before(write, past_of_seen))
    }

    /// Returns writes on whose order the processes cannot agree. If they can agree, stores an
    /// order of all operations.
    fn disagreement(&mut self) -> Result<Option<Found>, Spent> {
        let nodes = self.memory.nodes.len();
        let steps = self.with_conflicts(None)?;
        let graph = Graph::new(nodes, ends(&steps));
        let sorted = graph.sorted();
        if sorted.len() == nodes {
            self.order = Some(sorted);
            return Ok(None);
        }
        let cyclic = graph.cyclic(&sorted);
        drop(graph);
        // More steps only make the cycle shorter.
        let steps = self.with_conflicts(Some(&cyclic)).unwrap_or(steps);
        let graph = Graph::new(nodes, ends(&steps));
        let Some(cycle) = graph.cycle() else { return Ok(None) };
        let base = self.steps.len();
        let nodes = self.with_proofs(&cycle, &steps, |_| base);
        Ok(Some(Found { nodes, chain: merged(&cycle, &steps), conflict: None }))
    }

    /// Returns the causal order, and a step from each write that a read overlooked to the write
    /// that the read saw. With `these`, such a step is included if both of its writes are among
    /// them. Without, it is included if the others do not imply it, which leaves far fewer.
    fn with_conflicts(&self, these: Option<&[bool]>) -> Result<Vec<Step>, Spent> {
        let mut steps = self.steps.clone();
        // By process and key: the last read, and the write that it saw.
        let mut last = BTreeMap::new();
        for (read, node) in self.reads() {
            let Source::Write(to) = node.source else { continue };
            let before = last.insert((node.process, node.key), (read, to));
            for from in self.seen_past(read, to, self.clock(read), self.clock(to)) {
                let is_wanted = match (these, before) {
                    (Some(these), _) => these[from as usize] && these[to as usize],
                    // The writes that the process knew at its last read come before the write
                    // that it saw then. That write comes before the one that it sees now.
                    (None, Some((read, saw))) => {
                        from == saw || !self.is_before(from, self.clock(read))
                    }
                    (None, None) => true,
                };
                if is_wanted {
                    steps.push(Step { from, to, because: Because::Seen(read) });
                }
            }
            // With its edge in the graph, a step takes half the memory of a configuration.
            if (steps.len() - self.steps.len()) as u64 / 2 > self.budget.configurations {
                return Err(Spent);
            }
        }
        Ok(steps)
    }

    /// Returns the nodes of these edges. Of several edges in a row along one process, only the
    /// first and the last node are included.
    fn nodes_of(&self, edges: &[usize], steps: &[Step]) -> Vec<u32> {
        let mut nodes: Vec<u32> =
            merged(edges, steps).iter().flat_map(|step| [step.from, step.to]).collect();
        self.add_sources(&mut nodes);
        nodes
    }

    /// Returns the nodes of these edges, with proofs. An edge may order two writes because of what a read
    /// saw. Its proof shows that the first write comes before that read, and uses only steps below `known(edge)`.
    pub(super) fn with_proofs(
        &self,
        edges: &[usize],
        steps: &[Step],
        known: impl Fn(usize) -> usize,
    ) -> Vec<u32> {
        let mut nodes = self.nodes_of(edges, steps);
        let graph = Graph::new(self.memory.nodes.len(), ends(steps));
        let mut proven = vec![false; steps.len()];
        let mut open = edges.to_vec();
        while let Some(edge) = open.pop() {
            let Step { from, because: Because::Seen(read), .. } = steps[edge] else { continue };
            if std::mem::replace(&mut proven[edge], true) {
                continue;
            }
            let path = graph.path(from, read, |other| other < known(edge), along(steps));
            let path = path.unwrap_or_default();
            nodes.extend(self.nodes_of(&path, steps));
            nodes.push(read);
            open.extend(path);
        }
        self.add_sources(&mut nodes);
        nodes
    }

    /// Returns the shortest causal paths between these pairs.
    fn between(&self, pairs: &[(u32, u32)], conflict: (u32, u32)) -> Found {
        let (mut nodes, mut chain) = (Vec::new(), Vec::new());
        for &(from, to) in pairs {
            let is_open = |edge: usize| self.is_before(self.steps[edge].to, self.clock(to));
            let path = self.co.path(from, to, is_open, along(&self.steps)).unwrap_or_default();
            nodes.extend(self.nodes_of(&path, &self.steps));
            chain.extend(merged(&path, &self.steps));
        }
        self.add_sources(&mut nodes);
        Found { nodes, chain, conflict: Some(conflict) }
    }

    /// Adds the writes that the reads saw, and sorts the nodes.
    fn add_sources(&self, nodes: &mut Vec<u32>) {
        let seen = nodes.iter().filter_map(|&node| match self.memory.nodes[node as usize].source {
            Source::Write(writer) => Some(writer),
            Source::Own | Source::Initial | Source::Nowhere(_) => None,
        });
        let seen: Vec<u32> = seen.collect();
        nodes.extend(seen);
        nodes.sort_unstable();
        nodes.dedup();
    }
}

pub(super) fn ends(steps: &[Step]) -> Vec<(u32, u32)> {
    steps.iter().map(|step| (step.from, step.to)).collect()
}

/// Returns which edges lead along a process. Any number of them in a row is shown as one.
pub(super) fn along(steps: &[Step]) -> impl Fn(usize) -> bool {
    move |edge| steps[edge].because == Because::Process
}

/// Returns these steps. Several steps in a row along one process are merged into one.
pub(super) fn merged(edges: &[usize], steps: &[Step]) -> Vec<Step> {
    let mut chain: Vec<Step> = Vec::new();
    for &edge in edges {
        let step = steps[edge];
        match chain.last_mut() {
            Some(last) if (last.because, step.because) == (Because::Process, Because::Process) => {
                last.to = step.to;
            }
            _ => chain.push(step),
        }
    }
    chain
}

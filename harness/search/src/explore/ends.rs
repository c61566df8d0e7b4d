//! The states in which an order of events ends, and the checks that they leave open.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::alone::LoneNode;
use orrery_sim::context::Ending;
use orrery_sim::erased::AnyNode;

use super::{Nodes, NodesState};

/// So many ends of each kind become runs although nothing is open in them. Some checks exist only in runs.
const SAMPLED: u64 = 64;
/// The same for ends at the limit on timers, whose runs are long.
const SAMPLED_OF_CUT: u64 = 4;

/// Why only a fault can follow a state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum End {
    /// Nothing is pending.
    Quiet,
    /// Only timers are pending, and no more may fire.
    Cut,
}

/// What [`Ends`] needs to know of a state. Unlike the state, it can cross threads.
pub(super) struct Summary {
    reached: u64,
    has_output: bool,
    has_change: bool,
    has_added_fault: bool,
    end: Option<End>,
    /// The invariants that are undecided, if the state is an end.
    undecided: Vec<&'static str>,
}

/// What the ends of an exploration have shown.
#[derive(Default)]
pub(super) struct Ends {
    /// The number of ends, by their kind, the goals that they have reached, and whether they follow an added fault.
    counts: BTreeMap<(End, u64, bool), u64>,
    /// Whether a node has sent a message or completed an operation in any state.
    has_output: bool,
    /// Whether a node has changed without a crash.
    has_change: bool,
    /// The goals that any state has reached, one bit for each.
    pub reached: u64,
    /// For each invariant, the number of quiet ends at which only a run can decide it, and none has yet.
    pub open: BTreeMap<&'static str, u64>,
    /// The invariants that were undecided where an order was cut.
    pub cut: BTreeSet<&'static str>,
}

impl Ends {
    /// Takes note of a new state. Returns whether a run should repeat the path to it.
    pub(super) fn add(&mut self, summary: Summary) -> bool {
        let Summary { reached, has_output, has_change, has_added_fault, end, undecided } = summary;
        self.reached |= reached;
        self.has_output |= has_output;
        self.has_change |= has_change;
        let Some(end) = end else { return false };
        let count = self.counts.entry((end, reached, has_added_fault)).or_default();
        *count += 1;
        if end == End::Cut {
            self.cut.extend(undecided);
            return *count <= SAMPLED_OF_CUT;
        }
        for name in &undecided {
            *self.open.entry(name).or_default() += 1;
        }
        *count <= SAMPLED || !undecided.is_empty()
    }

    /// Whether these nodes have done nothing that a property could judge.
    pub(super) fn is_idle(&self, nodes: usize) -> bool {
        // Nodes that count ticks until their first message have not begun either.
        let is_waiting = nodes > 1 && self.has(End::Cut);
        !self.has_output && (is_waiting || !self.has_change)
    }

    pub(super) fn has(&self, end: End) -> bool {
        self.counts.keys().any(|(kind, ..)| *kind == end)
    }

    /// Whether an end of this kind lacks the goal with this index.
    pub(super) fn misses(&self, end: End, goal: usize) -> bool {
        self.counts.keys().any(|(kind, reached, _)| *kind == end && reached >> goal & 1 == 0)
    }

    /// Whether ends lack the goal with this index, and all of them follow a fault that the scenario does not have.
    pub(super) fn misses_only_after_added_faults(&self, goal: usize) -> bool {
        let mut misses =
            self.counts.keys().filter(|(_, reached, _)| reached >> goal & 1 == 0).peekable();
        misses.peek().is_some() && misses.all(|(.., has_added_fault)| *has_added_fault)
    }
}

impl Nodes<AnyNode> {
    pub(super) fn summarize(&self, state: &NodesState<AnyNode>) -> Summary {
        let end = self.end(state);
        let mut answers = state.answers.iter().flatten();
        let mut sites = state.sites.iter().zip(&self.sites);
        Summary {
            has_change: state.left.crashes == self.faults.crashes
                && sites.any(|(now, first)| now.digest != first.digest),
            reached: state.reached,
            has_output: !state.wire.is_empty()
                || answers.any(|it| matches!(it.ending, Ending::Ok(_))),
            has_added_fault: self.has_added_fault(state),
            end,
            undecided: if end.is_some() { self.undecided_at_end(state) } else { Vec::new() },
        }
    }

    pub(super) fn end(&self, state: &NodesState<AnyNode>) -> Option<End> {
        let sites = || state.sites.iter().map(|placed| &placed.site);
        let is_idle = state.wire.is_empty()
            && state.broken.is_none()
            && sites().all(|site| match site.node() {
                Some(_) => site.next_synced().is_none(),
                None => !self.restarts,
            })
            && !(0..self.tasks.len()).any(|number| self.may_ask(state, number));
        if is_idle && sites().flat_map(LoneNode::timers).next().is_none() {
            return Some(End::Quiet);
        }
        (is_idle && state.timers_left == Some(0)).then_some(End::Cut)
    }

    /// The invariants that are not known to hold if a run ends in `state`.
    pub(super) fn undecided_at_end(&self, state: &NodesState<AnyNode>) -> Vec<&'static str> {
        let both = self.judge.as_ref().zip(state.judged.as_ref());
        let is_quiet = self.end(state) == Some(End::Quiet);
        both.map_or_else(Vec::new, |(judge, judged)| {
            judge.undecided_at_end(judged, &state.sites, is_quiet)
        })
    }
}

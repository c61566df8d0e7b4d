//! The search for a linearization: the algorithm of Wing and Gong with Lowe's memoisation of
//! visited configurations.
//!
//! **Source:** Wing & Gong, *Testing and Verifying Concurrent Objects* (1993); Lowe, *Testing for
//! Linearizability* (2017); the doubly linked list of entries follows Horn & Kroening, *Faster
//! linearizability checking via P-compositionality* (2015).
//!
//! A configuration is the set of operations linearized so far and the state that they lead to. In
//! each configuration, an operation can be next if its invocation comes before the first response
//! of an operation that is not yet linearized. The following reductions are this project's own. All
//! are sound:
//!
//! - A *pure* operation changes no state. As soon as its response is right, the search linearizes
//!   it permanently: if the search then fails, the configuration fails, and nothing else is tried
//!   in place of the pure operation.
//! - Of *crashed* operations (those of unknown outcome) with equal inputs, only the one invoked
//!   first is tried, since it can take the place of any other. A crashed operation that leaves the
//!   state unchanged is not tried.
//! - Of *completed* operations with equal inputs and responses that can be next, only the one that
//!   returns first is tried: in any order that begins with another one, the two can change places.
//!
//! Crashed operations are tried after all others, since few of them are usually needed.

use std::collections::BTreeSet;

use crate::finding::Budget;
use crate::table::Visited;

use super::candidate::{self, Candidate, NONE};
use super::consistency::Consistency;
use super::erased::{Erased, INITIAL, Operation, State, StateTable};

/// The result of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Answer {
    /// A valid order of the operations searched, as indexes.
    Order(Vec<usize>),
    /// There is no valid order.
    None,
    /// The budget was exhausted before the search ended.
    Spent,
}

/// Where the furthest attempts of a failed search ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Frontier {
    /// The operation that no attempt could linearize before its response.
    pub(super) stuck: usize,
    /// The operations that the first attempt to reach this response had linearized, in order.
    pub(super) prefix: Vec<usize>,
    /// The numbers of all states in which an attempt reached this response.
    states: BTreeSet<u32>,
}

/// Marks a transition that was not computed yet. [`NONE`] marks an impossible one.
const UNTRIED: u32 = u32::MAX - 1;

/// With more operations than this, transitions are not stored but computed each time.
const REMEMBERED: usize = 256;

/// The most transitions that are stored. Those of later states are computed each time.
const TRANSITIONS: usize = 1 << 22;

/// The position from which the search looks for the next operation to linearize.
#[derive(Clone, Copy)]
enum Cursor {
    /// An entry of the list.
    Entry(u32),
    /// A crashed operation. Only those invoked before the rank `before` may be linearized.
    Crashed { index: u32, before: u32 },
}

#[derive(Clone, Copy)]
enum Linearized {
    Completed(u32),
    Crashed { index: u32, before: u32 },
}

/// An operation that was linearized, and what backtracking restores.
#[derive(Clone, Copy)]
struct Frame {
    taken: Linearized,
    state_before: u32,
    is_pure: bool,
}

/// A search over some operations of a history, none of which failed.
pub(super) struct Search<'m, 'a> {
    model: &'m dyn Erased,
    operations: &'a [&'a Operation],
    consistency: Consistency,
    completed: Vec<Candidate>,
    crashed: Vec<Candidate>,
    /// A circular doubly linked list of the entries of completed operations that are not yet
    /// linearized. Entry `2i` is the invocation of completed operation `i`, entry `2i + 1` is its
    /// response, and the last entry is the head.
    next: Vec<u32>,
    previous: Vec<u32>,
    /// Bit sets of the linearized operations, completed and crashed.
    done: Vec<u64>,
    crashed_done: Vec<u64>,
    /// The first completed operation that is not linearized.
    base: usize,
    remaining: usize,
    states: Box<dyn StateTable<'m> + 'm>,
    state: u32,
    is_guarded: bool,
    /// For each state and operation, the number of the next state. Unused if there are more than
    /// [`REMEMBERED`] operations.
    transitions: Vec<u32>,
    stack: Vec<Frame>,
    visited: Visited,
    key: Vec<u64>,
    cursor: Cursor,
    /// The response that the furthest attempts could not pass: its distance and its operation. The
    /// distance is the rank of the response plus one. For sequential consistency, it is the number
    /// of linearized operations plus one.
    furthest: (u32, u32),
    frontier: Option<Frontier>,
    steps: u64,
    /// How many words of memory the stored states take, and how many all states took that were
    /// made, duplicates included.
    held: u64,
    made: u64,
}

/// Making this many words of a state takes about as long as trying an operation on a small state.
pub(super) const WORDS_A_STEP: u64 = 4;

/// How many words a stored configuration takes in addition to its key, and how many words the
/// budget grants for each configuration.
const OVERHEAD: u64 = 3;
const WORDS_A_CONFIGURATION: u64 = 6;

/// Bit sets with more words than this are run-length encoded in keys.
const SHORT: usize = 8;

impl<'m, 'a> Search<'m, 'a> {
    /// Creates a search. `operations` are in the order of their invocations, and none of them
    /// failed.
    pub(super) fn new(
        model: &'m dyn Erased,
        operations: &'a [&'a Operation],
        consistency: Consistency,
    ) -> Self {
        let (completed, crashed, order) = candidate::prepare(model, operations, consistency);
        let head = 2 * completed.len() as u32;
        let mut next = vec![head; head as usize + 1];
        let mut previous = next.clone();
        for (from, to) in order.iter().zip(order.iter().skip(1)) {
            next[*from as usize] = *to;
            previous[*to as usize] = *from;
        }
        if let (Some(&first), Some(&last)) = (order.first(), order.last()) {
            next[head as usize] = first;
            previous[head as usize] = last;
        }
        let mut states = model.state_table();
        let is_guarded = consistency == Consistency::Linearizable && states.guard(operations);
        Self {
            model,
            operations,
            consistency,
            done: vec![0; completed.len().div_ceil(64)],
            crashed_done: vec![0; crashed.len().div_ceil(64)],
            base: 0,
            remaining: completed.len(),
            completed,
            crashed,
            cursor: Cursor::Entry(next[head as usize]),
            next,
            previous,
            states,
            state: INITIAL,
            is_guarded,
            transitions: Vec::new(),
            stack: Vec::new(),
            visited: Visited::new(),
            key: Vec::new(),
            furthest: (0, NONE),
            frontier: None,
            steps: 0,
            held: 0,
            made: 0,
        }
    }

    /// Makes the search record the frontier, which an explanation needs.
    pub(super) fn recording(mut self) -> Self {
        self.frontier = Some(Frontier { stuck: 0, prefix: Vec::new(), states: BTreeSet::new() });
        self
    }

    /// Removes the guard, which is derived from the responses of all operations.
    pub(super) fn unguarded(self) -> Self {
        Self { is_guarded: false, ..self }
    }

    /// Makes the search begin in this state. The guard assumes the initial one, so it is removed.
    pub(super) fn starting_at(mut self, state: &State<'_>) -> Self {
        self.state = self.states.number(state);
        self.unguarded()
    }

    /// Removes the order of the operations of each process. With [`Consistency::Sequential`], no
    /// order is left then.
    pub(super) fn unordered(mut self) -> Self {
        for one in self.completed.iter_mut().chain(&mut self.crashed) {
            one.predecessor = NONE;
        }
        self
    }

    /// Runs until the search ends or the budget is exhausted.
    pub(super) fn run(&mut self, budget: Budget) -> Answer {
        while self.remaining > 0 {
            if self.has_spent(budget) {
                return Answer::Spent;
            }
            let may_go_on = match self.cursor {
                Cursor::Entry(entry) if entry.is_multiple_of(2) => self.try_completed(entry / 2),
                Cursor::Entry(entry) => {
                    self.blocked_by(entry / 2);
                    true
                }
                Cursor::Crashed { index, before } => self.try_crashed(index, before),
            };
            if !may_go_on {
                return Answer::None;
            }
        }
        Answer::Order(self.order())
    }

    /// Returns whether the budget is exhausted. Long keys and large states count as the number of
    /// configurations that would take the same memory. Making large states counts as steps.
    fn has_spent(&self, budget: Budget) -> bool {
        let configurations = self.visited.len() as u64;
        let words = self.visited.words() as u64 + OVERHEAD * configurations + self.held;
        self.work() >= budget.steps
            || configurations >= budget.configurations
            || words / WORDS_A_CONFIGURATION >= budget.configurations
    }

    /// Returns the steps that count against the budget.
    pub(super) fn work(&self) -> u64 {
        self.steps + self.made / WORDS_A_STEP
    }

    /// Returns the number of operations searched.
    pub(super) fn size(&self) -> usize {
        self.operations.len()
    }

    /// Returns how many operations were tried so far.
    pub(super) fn steps(&self) -> u64 {
        self.steps
    }

    /// Returns whether a later response than the one that [blocked](Self::furthest) the search may
    /// have influenced it. The cause is a guard, which knows all responses, the order of two
    /// operations of one process in the same instant, or the response of a pending write.
    pub(super) fn knows_later_answers(&self) -> bool {
        let mut all = self.completed.iter().chain(&self.crashed);
        let blocked = self.furthest.0;
        let is_pending_write = |one: &Candidate| {
            one.invoked < blocked
                && one.returned >= blocked
                && !self.model.is_pure(self.operations[one.index].input, None)
        };
        self.is_guarded
            || all.any(|one| one.predecessor != NONE)
            || self.completed.iter().any(is_pending_write)
    }

    /// Returns the index of the operation whose response no attempt got past, after a failed
    /// search.
    pub(super) fn furthest(&self) -> Option<usize> {
        self.completed.get(self.furthest.1 as usize).map(|candidate| candidate.index)
    }

    /// Returns how far a failed search came and every state that it could be in there, if this was
    /// [recorded](Self::recording).
    pub(super) fn into_frontier(self) -> Option<(Frontier, Vec<State<'m>>)> {
        let frontier = self.frontier?;
        let states = frontier.states.iter().map(|&state| self.states.get(state)).collect();
        Some((frontier, states))
    }

    /// Handles a response that blocks the search: no operation invoked before the response of
    /// `completed` is left to try, so crashed operations are next.
    fn blocked_by(&mut self, completed: u32) {
        let before = self.completed[completed as usize].returned;
        self.cursor = Cursor::Crashed { index: 0, before };
        // For sequential consistency, all responses are at the end, so the longest attempts are the
        // furthest.
        let (reached, completed) = match self.consistency {
            Consistency::Linearizable => (before + 1, completed),
            Consistency::Sequential => (self.stack.len() as u32 + 1, self.first_enabled()),
        };
        let is_further = reached > self.furthest.0;
        if is_further {
            self.furthest = (reached, completed);
        }
        let Some(mut frontier) = self.frontier.take() else { return };
        if is_further {
            frontier.stuck = self.completed[completed as usize].index;
            frontier.prefix = self.order();
            frontier.states.clear();
        }
        if self.furthest == (reached, completed) {
            frontier.states.insert(self.state);
        }
        self.frontier = Some(frontier);
    }

    /// Returns the first completed operation that is not linearized and whose predecessor, if any,
    /// is.
    fn first_enabled(&self) -> u32 {
        let is_next = |number: &u32| {
            !get(&self.done, *number) && self.is_enabled(self.completed[*number as usize])
        };
        let numbers = self.base as u32..self.completed.len() as u32;
        numbers.into_iter().find(is_next).expect("a search that is blocked has something to do")
    }

    /// Linearizes a completed operation if that leads to a new configuration. Returns false if
    /// nothing is left to try.
    fn try_completed(&mut self, number: u32) -> bool {
        self.steps += 1;
        let candidate = self.completed[number as usize];
        self.cursor = Cursor::Entry(self.next[2 * number as usize]);
        if !self.is_enabled(candidate) || self.has_earlier_twin(candidate) {
            return true;
        }
        let Some(state) = self.step(candidate) else { return true };
        set(&mut self.done, number);
        let base = self.base;
        self.base = self.base_after(number);
        if self.remaining == 1 || self.is_new(state) {
            self.lift(2 * number);
            self.lift(2 * number + 1);
            self.remaining -= 1;
            self.push(Linearized::Completed(number), state, candidate.is_pure);
            return true;
        }
        clear(&mut self.done, number);
        self.base = base;
        // Linearizing a pure operation excludes no valid order, and here it leads to a
        // configuration that was visited before. So nothing else can succeed either.
        if candidate.is_pure { self.backtrack() } else { true }
    }

    /// Returns whether an operation with an equal input and response can be next too and returns
    /// earlier.
    fn has_earlier_twin(&self, candidate: Candidate) -> bool {
        let mut twin = candidate.twin;
        while twin != NONE {
            let other = self.completed[twin as usize];
            // An operation that returned before this one was invoked is already linearized, and so
            // are its twins.
            if other.returned < candidate.invoked {
                return false;
            }
            if !get(&self.done, twin)
                && self.is_enabled(other)
                && (other.invoked < candidate.invoked || self.may_be_next(twin))
            {
                return true;
            }
            twin = other.twin;
        }
        false
    }

    /// Returns whether the invocation of this operation, which is not linearized, comes before the
    /// first response in the list.
    fn may_be_next(&self, completed: u32) -> bool {
        let head = self.next.len() as u32 - 1;
        let before = |entry: &u32| Some(self.previous[*entry as usize]).filter(|at| *at != head);
        std::iter::successors(before(&(2 * completed)), before).all(|entry| entry.is_multiple_of(2))
    }

    /// Linearizes a crashed operation if that leads to a new configuration. Returns false if
    /// nothing is left to try.
    fn try_crashed(&mut self, number: u32, before: u32) -> bool {
        let candidate = match self.crashed.get(number as usize) {
            Some(&candidate) if candidate.invoked < before => candidate,
            _ => return self.backtrack(),
        };
        self.steps += 1;
        self.cursor = Cursor::Crashed { index: number + 1, before };
        if get(&self.crashed_done, number) || !self.is_enabled(candidate) {
            return true;
        }
        if candidate.twin != NONE
            && !get(&self.crashed_done, candidate.twin)
            && self.is_enabled(self.crashed[candidate.twin as usize])
        {
            return true;
        }
        let Some(state) = self.step(candidate) else { return true };
        if state == self.state {
            return true;
        }
        set(&mut self.crashed_done, number);
        if self.is_new(state) {
            self.push(Linearized::Crashed { index: number, before }, state, false);
        } else {
            clear(&mut self.crashed_done, number);
        }
        true
    }

    /// Undoes the last operation that is not pure and all pure ones after it, and continues with
    /// the next alternative. Returns false if there is no such operation.
    fn backtrack(&mut self) -> bool {
        loop {
            let Some(frame) = self.stack.pop() else { return false };
            self.state = frame.state_before;
            match frame.taken {
                Linearized::Completed(number) => {
                    clear(&mut self.done, number);
                    self.base = self.base.min(number as usize);
                    self.unlift(2 * number + 1);
                    self.unlift(2 * number);
                    self.remaining += 1;
                    self.cursor = Cursor::Entry(self.next[2 * number as usize]);
                }
                Linearized::Crashed { index, before } => {
                    clear(&mut self.crashed_done, index);
                    self.cursor = Cursor::Crashed { index: index + 1, before };
                }
            }
            if !frame.is_pure {
                return true;
            }
        }
    }

    fn push(&mut self, taken: Linearized, state: u32, is_pure: bool) {
        self.stack.push(Frame { taken, state_before: self.state, is_pure });
        self.state = state;
        let head = self.next.len() - 1;
        self.cursor = Cursor::Entry(self.next[head]);
    }

    fn step(&mut self, candidate: Candidate) -> Option<u32> {
        let index = candidate.index;
        // A search that has made few steps has hardly returned to a state, so stored transitions
        // would not be used.
        let is_straight = self.steps <= 4 * self.operations.len() as u64;
        let row = (self.state as usize).saturating_mul(self.operations.len());
        if is_straight || self.operations.len() > REMEMBERED || row > TRANSITIONS {
            return self.compute(candidate);
        }
        let end = row + self.operations.len();
        if self.transitions.len() < end {
            self.transitions.resize(end, UNTRIED);
        }
        let known = self.transitions[row + index];
        if known != UNTRIED {
            return (known != NONE).then_some(known);
        }
        let state = self.compute(candidate);
        self.transitions[row + index] = state.unwrap_or(NONE);
        state
    }

    fn compute(&mut self, Candidate { index, is_pure, .. }: Candidate) -> Option<u32> {
        let operation = self.operations[index];
        if self.is_guarded && !self.states.allows(index, self.state) {
            return None;
        }
        if is_pure {
            let is_right = self.states.answers(self.state, operation.input, operation.output());
            return is_right.then_some(self.state);
        }
        let stepped = self.states.step(self.state, operation.input, operation.output())?;
        self.made += stepped.made;
        self.held += stepped.held;
        Some(stepped.state)
    }

    fn is_enabled(&self, candidate: Candidate) -> bool {
        candidate.predecessor == NONE || get(&self.done, candidate.predecessor)
    }

    /// Records the configuration of the current bit sets and `state`. Returns whether it was never
    /// visited.
    ///
    /// All operations before `base` are linearized, and no operation invoked after the response of
    /// `base` can be. So the words of the bit set between these two identify the configuration, and
    /// they are few even in a long history.
    fn is_new(&mut self, state: u32) -> bool {
        let first = self.base / 64;
        self.key.clear();
        self.key.push(u64::from(state) << 32 | first as u64);
        if let Some(base) = self.completed.get(self.base) {
            let end = (base.invoked_before_return as usize).div_ceil(64);
            write(&self.done[first..end], self.done.len() > SHORT, &mut self.key);
        }
        write(&self.crashed_done, self.crashed_done.len() > SHORT, &mut self.key);
        self.visited.insert(&self.key)
    }

    /// Returns the first completed operation that is not linearized, now that `number` is.
    fn base_after(&self, number: u32) -> usize {
        let mut base = self.base;
        if base == number as usize {
            while base < self.completed.len() && get(&self.done, base as u32) {
                base += 1;
            }
        }
        base
    }

    fn lift(&mut self, entry: u32) {
        let (previous, next) = (self.previous[entry as usize], self.next[entry as usize]);
        self.next[previous as usize] = next;
        self.previous[next as usize] = previous;
    }

    /// Undoes the last `lift`. An entry that was removed from the list still has its neighbours.
    fn unlift(&mut self, entry: u32) {
        let (previous, next) = (self.previous[entry as usize], self.next[entry as usize]);
        self.next[previous as usize] = entry;
        self.previous[next as usize] = entry;
    }

    fn order(&self) -> Vec<usize> {
        let index = |frame: &Frame| match frame.taken {
            Linearized::Completed(number) => self.completed[number as usize].index,
            Linearized::Crashed { index, .. } => self.crashed[index as usize].index,
        };
        self.stack.iter().map(index).collect()
    }
}

/// Appends the words to the key. If `is_packed` is true, a run of words with all bits equal is
/// stored as one such word and its length: while one operation takes long, nearly all words after
/// it are of this kind.
fn write(words: &[u64], is_packed: bool, key: &mut Vec<u64>) {
    if !is_packed {
        key.extend_from_slice(words);
        return;
    }
    for run in words.chunk_by(|one, next| one == next) {
        if matches!(run[0], 0 | u64::MAX) {
            key.extend([run[0], run.len() as u64]);
        } else {
            key.extend_from_slice(run);
        }
    }
}

fn get(bits: &[u64], bit: u32) -> bool {
    bits[bit as usize / 64] >> (bit % 64) & 1 == 1
}

fn set(bits: &mut [u64], bit: u32) {
    bits[bit as usize / 64] |= 1 << (bit % 64);
}

fn clear(bits: &mut [u64], bit: u32) {
    bits[bit as usize / 64] &= !(1 << (bit % 64));
}

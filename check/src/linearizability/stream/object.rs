//! One object, checked while its history grows.
//!
//! The search is that of a finished history, but it is kept between entries. It has a path of
//! [`Node`]s that explains every response so far. Each node has a state and the calls that take
//! effect in it. A response that fits somewhere on the path requires checking only a few nodes.
//! Otherwise the search continues. What failed before also fails with more responses, so it is
//! never tried again.

use std::mem;

use crate::history::OperationId;
use crate::model::Model;
use crate::table::{States, Visited, footprint};

use super::CallOf;

/// No call, or no node.
const NONE: u32 = u32::MAX;

/// How many nodes the search may visit for one entry.
const MAX_STEPS: u32 = 1 << 20;

/// How many failed configurations are stored. Forgetting them costs only time.
const MAX_FAILURES: usize = 1 << 16;

/// How many words of memory the states and the lists of pending calls may take: 200 MB.
const MAX_WORDS: u64 = 25_000_000;

/// Why there is no path that is known to explain every response.
pub(super) enum Failure {
    Violated { description: String, states: Vec<String> },
    Unknown(&'static str),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    Open,
    Returned,
    /// The outcome is unknown: the call may take effect at any time, or never.
    Crashed,
    /// The call has no effect: it failed, or it is pure and its outcome is unknown.
    Gone,
}

struct Call<I, O> {
    operation: OperationId,
    input: I,
    output: Option<O>,
    phase: Phase,
    /// Whether the call can change no state, given its response.
    is_pure: bool,
    /// How many calls had returned when this one was invoked.
    invoked: u32,
    /// The number, from 1, of the last response that may show the effect of this call; 0 if there
    /// is none.
    wanted: u32,
    /// The node in which the call takes effect.
    node: u32,
    /// The next pure call that takes effect in the same node.
    next_pure: u32,
    /// A crashed call with an equal input that was invoked earlier, so it can always take the place
    /// of this one.
    twin: u32,
}

/// A state on the path.
#[derive(Clone, Copy)]
struct Node {
    state: u32,
    /// The rank of the first response whose call has not taken effect. All calls that returned
    /// before it have.
    base: u32,
    /// The call that leads to the next node.
    taken: u32,
    /// The first of the pure calls that take effect in this node.
    first_pure: u32,
    /// The position of the next call to try here. It is valid only for the entry in `entry`.
    cursor: u32,
    /// The entry for which `cursor` is valid.
    entry: u32,
}

/// An object with its calls and the path that explains them.
pub(super) struct Object<M: Model> {
    calls: Vec<Call<M::Input, M::Output>>,
    open: Vec<u32>,
    crashed: Vec<u32>,
    /// The calls that returned, in the order of their responses.
    returned: Vec<u32>,
    /// For each response, the calls that were pending then. Of the calls that return later, only
    /// these can take effect before the one that returned.
    beside: Vec<u32>,
    /// For each response, where its calls in `beside` end.
    ends: Vec<usize>,
    path: Vec<Node>,
    states: States<M::State>,
    /// How many words of memory the states take.
    held: u64,
    /// Identifies the calls that take effect on the path: the exclusive or of two random words for
    /// each.
    digest: [u64; 2],
    /// Digests and states of the nodes from which no path explains all responses.
    failed: Visited,
    builds_on_state: bool,
    entry: u32,
}

impl<M: Model> Object<M> {
    pub(super) fn new(model: &M) -> Self {
        let mut states = States::new();
        let state = states.number(model.initial());
        Self {
            calls: Vec::new(),
            open: Vec::new(),
            crashed: Vec::new(),
            returned: Vec::new(),
            beside: Vec::new(),
            ends: Vec::new(),
            path: vec![Node { state, base: 0, taken: NONE, first_pure: NONE, cursor: 0, entry: 0 }],
            states,
            held: 0,
            digest: [0; 2],
            failed: Visited::new(),
            builds_on_state: false,
            entry: 0,
        }
    }

    pub(super) fn into_calls(self) -> Vec<CallOf<M>> {
        self.calls.into_iter().map(|call| (call.operation, call.input, call.output)).collect()
    }

    pub(super) fn invoke(&mut self, model: &M, operation: OperationId, input: M::Input) {
        if !self.builds_on_state && model.builds_on_state(&input) {
            self.builds_on_state = true;
            // From now on, several operations may have made one value, so a response may show more
            // of them. Later responses are examined first: a call that one of them may show is not
            // examined for earlier ones.
            self.calls.iter_mut().for_each(|call| call.wanted = 0);
            for rank in (0..self.returned.len()).rev() {
                self.want(model, self.returned[rank], rank as u32 + 1);
            }
        }
        self.open.push(self.calls.len() as u32);
        self.calls.push(Call {
            operation,
            is_pure: model.is_pure(&input, None),
            input,
            output: None,
            phase: Phase::Open,
            invoked: self.returned.len() as u32,
            wanted: 0,
            node: NONE,
            next_pure: NONE,
            twin: NONE,
        });
    }

    pub(super) fn ok(
        &mut self,
        model: &M,
        operation: OperationId,
        output: M::Output,
    ) -> Result<(), Failure> {
        let at = self.close(operation);
        let rank = self.returned.len() as u32;
        self.returned.push(at);
        self.beside.extend_from_slice(&self.open);
        self.ends.push(self.beside.len());
        let call = &mut self.calls[at as usize];
        call.is_pure = model.is_pure(&call.input, Some(&output));
        call.phase = Phase::Returned;
        call.output = Some(output);
        let (node, is_pure) = (call.node, call.is_pure);
        self.require_memory()?;
        self.want(model, at, rank + 1);
        if node == NONE {
            let node = if is_pure { self.node_for(model, at) } else { None };
            if let Some(node) = node {
                self.absorb(at, node);
                self.settle(rank, node as usize);
                return Ok(());
            }
            return self.search(model, at);
        }
        // The call took effect on the path before its response was known.
        let (before, after) = (self.path[node as usize].state, self.path[node as usize + 1].state);
        match self.step(model, before, at) {
            Some(state) if state == after => {
                self.settle(rank, node as usize + 1);
                Ok(())
            }
            Some(_) => Err(Failure::Unknown(
                "the state depends on an answer that was given too late to follow it",
            )),
            None => {
                self.cut(node);
                self.search(model, at)
            }
        }
    }

    /// Ends a call that failed. It never took effect, so a path that contains it is wrong.
    pub(super) fn fail(&mut self, model: &M, operation: OperationId) -> Result<(), Failure> {
        let at = self.close(operation);
        self.calls[at as usize].phase = Phase::Gone;
        let node = self.calls[at as usize].node;
        if node == NONE {
            return Ok(());
        }
        let state = self.path.last().map_or(0, |node| node.state);
        self.cut(node);
        self.search(model, at).map_err(|failure| match failure {
            Failure::Violated { description, .. } => {
                let states = vec![model.describe_state(self.states.get(state))];
                Failure::Violated {
                    description: format!("{description} failed, but was seen"),
                    states,
                }
            }
            Failure::Unknown(reason) => Failure::Unknown(reason),
        })
    }

    /// Ends a call of unknown outcome. It may take effect at any time, or never.
    pub(super) fn info(&mut self, operation: OperationId) {
        let at = self.close(operation);
        let call = &self.calls[at as usize];
        if call.is_pure {
            self.calls[at as usize].phase = Phase::Gone;
            return;
        }
        // Calls are numbered in the order of their invocations, and a twin must have been invoked
        // earlier.
        let is_twin =
            |other: &&u32| **other < at && self.calls[**other as usize].input == call.input;
        let twin = self.crashed.iter().rev().find(is_twin).copied();
        let call = &mut self.calls[at as usize];
        call.phase = Phase::Crashed;
        call.twin = twin.unwrap_or(NONE);
        self.crashed.push(at);
    }

    /// Removes the call from the pending ones and returns its number.
    fn close(&mut self, operation: OperationId) -> u32 {
        let is_it = |at: &u32| self.calls[*at as usize].operation == operation;
        let place = self.open.iter().position(is_it).expect("an operation that is open is listed");
        self.open.remove(place)
    }

    /// Marks the pending and crashed calls whose effect the call that returned may have observed,
    /// then those whose effect these may have observed, and so on.
    fn want(&mut self, model: &M, reader: u32, count: u32) {
        let mut readers = vec![reader];
        while let Some(reader) = readers.pop() {
            for place in 0..self.open.len() + self.crashed.len() {
                let writer = match self.open.get(place) {
                    Some(&writer) => writer,
                    None => self.crashed[place - self.open.len()],
                };
                let (seen, by) = (&self.calls[writer as usize], &self.calls[reader as usize]);
                if seen.is_pure || seen.wanted >= count || writer == reader {
                    continue;
                }
                let (input, output, is_built) =
                    (&by.input, by.output.as_ref(), self.builds_on_state);
                let sees = model.may_see(input, output, &seen.input, None, is_built);
                if sees.unwrap_or(true) {
                    self.calls[writer as usize].wanted = count;
                    readers.push(writer);
                }
            }
        }
    }

    /// Returns the first node of the path in which a pure call that has just returned can take
    /// effect.
    fn node_for(&mut self, model: &M, at: u32) -> Option<u32> {
        let invoked = self.calls[at as usize].invoked;
        let mut found = None;
        for node in (0..self.path.len()).rev() {
            if self.path[node].base < invoked {
                break;
            }
            if self.step(model, self.path[node].state, at).is_some() {
                found = Some(node as u32);
            }
        }
        found
    }

    /// Records that the last response is explained from this node on.
    fn settle(&mut self, rank: u32, node: usize) {
        for later in self.path[node..].iter_mut().rev() {
            if later.base != rank {
                return;
            }
            later.base = rank + 1;
        }
    }

    /// Continues the search until a path explains every response. `last` is the call that ended.
    fn search(&mut self, model: &M, last: u32) -> Result<(), Failure> {
        self.entry += 1;
        let (goal, mut steps) = (self.returned.len() as u32, 0);
        let mut frontier = Vec::new();
        loop {
            let is_new = self.arrive(model);
            let top = *self.path.last().expect("a path begins somewhere");
            if top.base == goal {
                return Ok(());
            }
            if top.base + 1 == goal && !frontier.contains(&top.state) {
                frontier.push(top.state);
            }
            let is_hopeless = is_new && self.failed.contains(&self.key());
            let next = if is_hopeless { None } else { self.next(model) };
            match next {
                Some((call, state)) => self.push(call, state),
                None if self.path.len() == 1 => return Err(self.violated(model, last, &frontier)),
                None => {
                    if self.failed.len() == MAX_FAILURES {
                        self.failed = Visited::new();
                    }
                    let key = self.key();
                    self.failed.insert(&key);
                    self.pop();
                }
            }
            self.require_memory()?;
            steps += 1;
            if steps == MAX_STEPS {
                return Err(Failure::Unknown("too many orders may explain what was answered"));
            }
        }
    }

    fn require_memory(&self) -> Result<(), Failure> {
        // Each call may take some memory, so that the length of a history alone is no limit.
        let allowed = MAX_WORDS + 64 * self.calls.len() as u64;
        if self.held + self.beside.len() as u64 / 2 > allowed {
            return Err(Failure::Unknown("the check has reached its memory limit"));
        }
        Ok(())
    }

    fn key(&self) -> [u64; 3] {
        let state = self.path.last().map_or(0, |node| node.state);
        [self.digest[0], self.digest[1], u64::from(state)]
    }

    /// Applies all pure calls that can take effect at the end of the path. This excludes no valid
    /// order. Returns whether this node is visited for the first time for this entry.
    fn arrive(&mut self, model: &M) -> bool {
        let top = self.path.len() - 1;
        if self.path[top].entry == self.entry && self.path[top].cursor > 0 {
            return false;
        }
        (self.path[top].entry, self.path[top].cursor) = (self.entry, 0);
        let state = self.path[top].state;
        loop {
            let mut base = self.path[top].base;
            while self.returned.get(base as usize).is_some_and(|&at| self.is_placed(at)) {
                base += 1;
            }
            self.path[top].base = base;
            let mut is_changed = false;
            for place in 0..self.beside_count(base) {
                let at = self.candidate(base, place);
                let call = &self.calls[at as usize];
                if call.is_pure
                    && call.phase == Phase::Returned
                    && call.node == NONE
                    && self.step(model, state, at).is_some()
                {
                    self.absorb(at, top as u32);
                    is_changed = true;
                }
            }
            if !is_changed {
                return true;
            }
        }
    }

    /// Returns how many calls can be next if all calls that returned before this response have
    /// taken effect.
    fn beside_count(&self, base: u32) -> u32 {
        let base = base as usize;
        let Some(&end) = self.ends.get(base) else { return 0 };
        let start = if base == 0 { 0 } else { self.ends[base - 1] };
        (end - start) as u32 + 1
    }

    /// Returns one of these calls: first the one that returned, then those that were pending.
    fn candidate(&self, base: u32, place: u32) -> u32 {
        match place.checked_sub(1) {
            None => self.returned[base as usize],
            Some(place) => {
                let start = if base == 0 { 0 } else { self.ends[base as usize - 1] };
                self.beside[start + place as usize]
            }
        }
    }

    /// Returns the next call to try at the end of the path, and the state that it leads to. Calls
    /// that returned come first, then pending ones, then crashed ones.
    fn next(&mut self, model: &M) -> Option<(u32, u32)> {
        let top = self.path.len() - 1;
        let Node { state, base, .. } = self.path[top];
        let count = self.beside_count(base);
        loop {
            let cursor = self.path[top].cursor;
            self.path[top].cursor += 1;
            let (at, phase) = if cursor < count {
                (self.candidate(base, cursor), Phase::Returned)
            } else if cursor < 2 * count {
                (self.candidate(base, cursor - count), Phase::Open)
            } else {
                (*self.crashed.get((cursor - 2 * count) as usize)?, Phase::Crashed)
            };
            let call = &self.calls[at as usize];
            if call.phase != phase || call.is_pure || call.node != NONE || call.invoked > base {
                continue;
            }
            let is_returned = phase == Phase::Returned;
            let has_twin = call.twin != NONE && !self.is_placed(call.twin);
            if !is_returned && (call.wanted <= base || has_twin) {
                continue;
            }
            match self.step(model, state, at) {
                // A call that has not returned and changes nothing can take effect later.
                Some(after) if is_returned || after != state => return Some((at, after)),
                Some(_) | None => {}
            }
        }
    }

    fn step(&mut self, model: &M, state: u32, at: u32) -> Option<u32> {
        let call = &self.calls[at as usize];
        let (before, output) = (self.states.get(state), call.output.as_ref());
        if call.is_pure {
            return model.answers(before, &call.input, output).then_some(state);
        }
        let after = model.step(before, &call.input, output)?;
        let known = self.states.len();
        let number = self.states.number(after);
        if self.states.len() > known {
            let after = self.states.get(number);
            self.held += footprint(after, model.weight(after));
        }
        Some(number)
    }

    fn is_placed(&self, at: u32) -> bool {
        self.calls[at as usize].node != NONE
    }

    fn absorb(&mut self, at: u32, node: u32) {
        self.toggle(at);
        let first = mem::replace(&mut self.path[node as usize].first_pure, at);
        let call = &mut self.calls[at as usize];
        (call.node, call.next_pure) = (node, first);
    }

    fn push(&mut self, at: u32, state: u32) {
        self.toggle(at);
        let top = self.path.len() - 1;
        self.calls[at as usize].node = top as u32;
        self.path[top].taken = at;
        let base = self.path[top].base;
        let (taken, first_pure) = (NONE, NONE);
        self.path.push(Node { state, base, taken, first_pure, cursor: 0, entry: 0 });
    }

    fn pop(&mut self) {
        let node = self.path.pop().expect("the first node stays");
        let mut pure = node.first_pure;
        while pure != NONE {
            self.toggle(pure);
            let call = &mut self.calls[pure as usize];
            call.node = NONE;
            pure = mem::replace(&mut call.next_pure, NONE);
        }
        let taken = self.path.last().expect("the first node stays").taken;
        self.toggle(taken);
        self.calls[taken as usize].node = NONE;
    }

    /// Ends the path at this node. The nodes after it are not recorded as failed: they only rest on
    /// a wrong assumption.
    fn cut(&mut self, node: u32) {
        while self.path.len() > node as usize + 1 {
            self.pop();
        }
    }

    fn toggle(&mut self, at: u32) {
        let word = |seed: u64| {
            // Steele, Lea & Flood, *Fast Splittable Pseudorandom Number Generators* (2014).
            let mut word = (u64::from(at) + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15) ^ seed;
            word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
            word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
            word ^ (word >> 31)
        };
        self.digest[0] ^= word(0);
        self.digest[1] ^= word(0x6a09_e667_f3bc_c908);
    }

    fn violated(&self, model: &M, last: u32, frontier: &[u32]) -> Failure {
        let call = &self.calls[last as usize];
        let description = model.describe(&call.input, call.output.as_ref());
        let mut states: Vec<String> =
            frontier.iter().map(|&state| model.describe_state(self.states.get(state))).collect();
        states.sort();
        Failure::Violated { description, states }
    }
}

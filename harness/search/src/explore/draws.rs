//! The combinations of random values with which a handler runs: all of them, or a sample if there are too many.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use orrery_explore::Fingerprint;
use orrery_sim::NodeId;
use orrery_sim::alone::Choices;

use super::resources::MemoryLimit;

/// The most draws of one call whose values are enumerated.
const ENUMERATED: usize = 64;
/// The number of combinations in a sample, besides the smallest and the largest values.
const SAMPLES: u64 = 6;
/// A call of a handler costs about as much as so many steps whose outcome is known.
const STEPS_PER_CALL: u64 = 16;
/// The steps between two checks of the memory.
const STEPS_PER_CHECK: u64 = 1 << 13;

/// The values of draws that were not planned. The later ones vary, so that a loop ends that draws until a value suits it.
static UNPLANNED: LazyLock<Vec<u64>> = LazyLock::new(|| {
    let varied = (0..448).map(|place| mixed(place, 0) >> (63 - place % 8 * (1 + place / 64)));
    std::iter::repeat_n(0, ENUMERATED).chain(varied).collect()
});

fn mixed(place: usize, sample: u64) -> u64 {
    Fingerprint::of(&(place as u64, sample)).bits() as u64
}

/// The limits on draws, and whether an exploration has reached them.
pub(super) struct Draws {
    /// The most calls of a handler for one input.
    calls: u64,
    /// The most steps that draws may add. Many values can lead to one state, so a limit on states does not bound them.
    steps: u64,
    spent: Cell<u64>,
    /// The most actions that one state lists.
    pub actions: usize,
    /// The draws of a single state can fill the memory, so it is checked here.
    pub memory: Option<Arc<MemoryLimit>>,
    steps_since_check: Cell<u64>,
    /// The lowest node of whose draws some were left out.
    pub incomplete: Cell<Option<NodeId>>,
    /// A node that has used a random value which the search cannot vary. Only programs do so, and their search has one thread.
    pub unvaried: Cell<Option<NodeId>>,
}

impl Draws {
    /// The limits for an exploration of at most so many states.
    pub(super) fn new(states: u32) -> Self {
        let states = u64::from(states).max(1 << 8);
        Self {
            calls: states.min(1 << 16),
            steps: 2 * STEPS_PER_CALL * states.max(1 << 14),
            spent: Cell::new(0),
            actions: usize::MAX,
            memory: None,
            steps_since_check: Cell::new(0),
            incomplete: Cell::new(None),
            unvaried: Cell::new(None),
        }
    }

    /// The same for an explorer that limits its own steps. The actions of a state then do not depend on earlier states.
    pub(super) fn for_each_state(states: u32) -> Self {
        let actions = (states as usize).clamp(1 << 15, 1 << 18);
        Self { steps: u64::MAX, actions, ..Self::new(states) }
    }

    pub(super) fn count_step(&self) {
        self.check_memory_after(1);
    }

    fn check_memory_after(&self, steps: u64) {
        self.steps_since_check.update(|earlier| earlier + steps);
        if self.steps_since_check.get() >= STEPS_PER_CHECK
            && let Some(memory) = &self.memory
        {
            self.steps_since_check.set(0);
            memory.check(0);
        }
    }

    /// Whether the memory has run out. A few results are still allowed, so that a counterexample can be repeated.
    fn is_out_of_memory(&self, results: usize) -> bool {
        results > ENUMERATED && self.memory.as_ref().is_some_and(|memory| memory.is_reached())
    }

    pub(super) fn begin(&self) {
        self.spent.set(0);
    }

    pub(super) const fn is_spent(&self) -> bool {
        self.steps < self.spent.get()
    }

    pub(super) fn spend(&self, node: NodeId, steps: u64) {
        self.spent.set(self.spent.get() + steps);
        if self.is_spent() {
            self.leave_out(node);
        }
    }

    pub(super) fn leave_out(&self, node: NodeId) {
        self.incomplete.set(Some(self.incomplete.get().map_or(node, |other| other.min(node))));
    }

    /// The results of a handler of `node`, sorted by its draws.
    pub(super) fn results<T>(&self, node: NodeId, handler: impl Fn(&Choices) -> T) -> Vec<T> {
        self.check_memory_after(STEPS_PER_CALL);
        let choices = Choices::new(UNPLANNED.clone());
        let (first, smallest) = (handler(&choices), choices.drawn());
        if smallest.is_empty() {
            return vec![first];
        }
        // A planned value that is too large gives the largest one.
        let call = |planned: &[u64]| {
            self.spend(node, STEPS_PER_CALL);
            self.check_memory_after(STEPS_PER_CALL);
            let rest = UNPLANNED.get(planned.len()..).unwrap_or_default();
            let choices = Choices::new([planned, rest].concat());
            let result = handler(&choices);
            (choices.drawn(), result)
        };
        let (largest, last) = call(&[u64::MAX; ENUMERATED]);
        if largest.iter().all(|value| *value < self.calls)
            && let Some(others) = self.after(smallest.clone(), &call)
        {
            return std::iter::once(first).chain(others).collect();
        }
        self.leave_out(node);
        let sample = |number| {
            let value = |(place, most): (usize, &u64)| mixed(place, number) % (most + 1);
            call(&largest.iter().enumerate().map(value).collect::<Vec<_>>())
        };
        let mut results: BTreeMap<_, _> = (1..=SAMPLES).map(sample).collect();
        results.extend([(smallest, first), (largest, last)]);
        results.into_values().collect()
    }

    /// The results of all combinations after `planned`, counted like an odometer; `None` if there are too many.
    fn after<T>(
        &self,
        mut planned: Vec<u64>,
        call: &impl Fn(&[u64]) -> (Vec<u64>, T),
    ) -> Option<Vec<T>> {
        let mut results = Vec::new();
        while let Some(last) = planned.last_mut() {
            *last += 1;
            if ENUMERATED < planned.len()
                || self.calls <= results.len() as u64
                || self.is_out_of_memory(results.len())
            {
                return None;
            }
            let (drawn, result) = call(&planned);
            if drawn.starts_with(&planned) {
                results.push(result);
                planned = drawn;
            } else {
                planned.pop();
            }
        }
        Some(results)
    }
}

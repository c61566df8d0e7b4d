//! The turns that machines have taken.
//!
//! The turns of one start form a tree, and the state of a node is a place in it. So a copy of a node costs nothing, and neither does
//! a run that is made again for its story, its recording or a step back.
//!
//! A traced run takes seconds. A repeated run therefore starts the program only if an input is new, or to confirm a failure.

use std::iter::successors;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use orrery_kernel::{Boot, Clocks, Input};
use orrery_linux::{Spec, Turn};

use crate::lock;

/// The turns of a seed are forgotten when so many runs have added some, as those of shrinking do.
const BRANCHES: u32 = 16;

/// A turn with its inputs.
pub(super) struct RecordedTurn {
    pub clocks: Clocks,
    pub inputs: Vec<Input>,
    pub turn: Turn,
    /// Whether a second machine has taken it, and all before it, in the same way.
    pub is_repeated: AtomicBool,
    /// What the threads wait for afterwards, once somebody has asked.
    pub thread_waits: OnceLock<Vec<String>>,
}

#[derive(Default)]
struct Vertex {
    /// `None` for the root.
    taken: Option<Arc<RecordedTurn>>,
    parent: Option<usize>,
    children: Vec<usize>,
}

/// All turns of one start of a node.
pub(super) struct Transcript {
    pub spec: Spec,
    pub boot: Boot,
    tree: Mutex<Vec<Vertex>>,
}

/// The state of a machine.
#[derive(Clone)]
pub(super) struct Place {
    pub transcript: Arc<Transcript>,
    index: usize,
}

impl Place {
    fn at(&self, index: usize) -> Self {
        Self { transcript: Arc::clone(&self.transcript), index }
    }

    /// The turn that leads here.
    pub(super) fn last_turn(&self) -> Option<Arc<RecordedTurn>> {
        lock(&self.transcript.tree)[self.index].taken.clone()
    }

    /// The state after these inputs, if it is known.
    pub(super) fn after(&self, clocks: Clocks, inputs: &[Input]) -> Option<Self> {
        let tree = lock(&self.transcript.tree);
        let is_same = |taken: &Arc<RecordedTurn>| taken.clocks == clocks && taken.inputs == inputs;
        let mut children = tree[self.index].children.iter();
        children
            .find(|child| tree[**child].taken.as_ref().is_some_and(is_same))
            .map(|it| self.at(*it))
    }

    pub(super) fn add(&self, clocks: Clocks, inputs: Vec<Input>, turn: Turn) -> Self {
        let taken = RecordedTurn {
            clocks,
            inputs,
            turn,
            is_repeated: false.into(),
            thread_waits: OnceLock::new(),
        };
        let mut tree = lock(&self.transcript.tree);
        let index = tree.len();
        tree.push(Vertex { taken: Some(taken.into()), parent: Some(self.index), children: vec![] });
        tree[self.index].children.push(index);
        self.at(index)
    }

    /// All turns since the start.
    pub(super) fn turns(&self) -> Vec<Arc<RecordedTurn>> {
        self.turns_since(&self.at(0)).unwrap_or_default()
    }

    /// The turns that lead from `earlier` to this state, if any do.
    pub(super) fn turns_since(&self, earlier: &Self) -> Option<Vec<Arc<RecordedTurn>>> {
        if !Arc::ptr_eq(&self.transcript, &earlier.transcript) {
            return None;
        }
        let tree = lock(&self.transcript.tree);
        let back = successors(Some(self.index), |index| tree[*index].parent);
        let back = back.take_while(|index| *index != earlier.index);
        let mut turns = back.map(|index| tree[index].taken.clone()).collect::<Option<Vec<_>>>()?;
        turns.reverse();
        Some(turns)
    }
}

/// The transcripts of the runs with one seed. Another seed starts each machine differently.
#[derive(Default)]
pub(super) struct Transcripts {
    seed: u64,
    all: Mutex<Vec<Arc<Transcript>>>,
    /// The number of runs that have added turns.
    pub branches: AtomicU32,
}

impl Transcripts {
    /// The state of a machine before its first turn.
    pub(super) fn start(&self, spec: &Spec, boot: Boot) -> Place {
        let mut all = lock(&self.all);
        if let Some(known) = all.iter().find(|it| it.boot == boot && it.spec == *spec) {
            return Place { transcript: Arc::clone(known), index: 0 };
        }
        let tree = Mutex::new(vec![Vertex::default()]);
        let transcript = Arc::new(Transcript { spec: spec.clone(), boot, tree });
        all.push(Arc::clone(&transcript));
        Place { transcript, index: 0 }
    }
}

/// The transcripts that outlive their runs.
#[derive(Default)]
pub(super) struct Recent {
    last: Mutex<Option<Arc<Transcripts>>>,
    /// Those of the failure at the lowest event, which a sweep tells at its end.
    shortest_failure: Mutex<Option<(u64, Arc<Transcripts>)>>,
}

impl Recent {
    pub(super) fn of_seed(&self, seed: u64) -> Arc<Transcripts> {
        let failed = lock(&self.shortest_failure).clone().map(|(_, transcripts)| transcripts);
        let mut last = lock(&self.last);
        let mut kept = failed.into_iter().chain(last.take());
        let found =
            kept.find(|it| it.seed == seed && it.branches.load(Ordering::Relaxed) < BRANCHES);
        let new = || Arc::new(Transcripts { seed, ..Transcripts::default() });
        Arc::clone(last.insert(found.unwrap_or_else(new)))
    }

    pub(super) fn note_failure(&self, event: u64, transcripts: &Arc<Transcripts>) {
        let mut shortest = lock(&self.shortest_failure);
        if shortest.as_ref().is_none_or(|(known, _)| event < *known) {
            *shortest = Some((event, Arc::clone(transcripts)));
        }
    }
}

//! The work of one thread: all that touches states.

use std::collections::VecDeque;
use std::sync::PoisonError;
use std::sync::atomic::Ordering;

use super::Shared;
use super::batch::{Batch, Block, Expansion, Judgement, Lookup, Phase, Target};
use super::rebuild::Rebuilder;
use super::store::{BlockStore, Key, Store};
use crate::explorer::Refusal;
use crate::fingerprint::Fingerprint;
use crate::model::{Demand, Model, Property};
use crate::replicas::Replicas;
use crate::search::{SPARES, is_set};
use crate::shards::lock;
use crate::table::Id;
use crate::visited::canonical;

/// The number of recent targets that a thread remembers. They should fit in the processor's cache.
const RECENT: usize = 1 << 14;

/// A transition, as its state and the index of its action. `None` stands for the root. One thread takes them in this order.
type Transition = (Option<Id>, u32);

/// The successors of a block that may be new.
struct Candidates<S> {
    states: Vec<S>,
    /// For each, its shard and its index among the block's fingerprints for that shard.
    places: Vec<(u8, u32)>,
}

pub(super) struct Worker<'a, M: Model, R> {
    thread: usize,
    model: &'a M,
    shared: &'a Shared<'a, M, R>,
    properties: Vec<Property<M>>,
    /// Its blocks, if states cannot cross threads.
    store: BlockStore<M::State>,
    rebuilder: Rebuilder<M>,
    /// Recent targets, each with a transition to it. Most duplicates are found here, and are not kept.
    recent: Vec<Option<(Fingerprint, Transition)>>,
    /// The candidates of the current batch, with the index of their block.
    candidates: Vec<(usize, Candidates<M::State>)>,
    /// Examined states whose memory can be reused.
    spares: Vec<M::State>,
    canonical: Option<M::State>,
}

impl<'a, M: Model, R: Replicas<M>> Worker<'a, M, R> {
    pub(super) fn new(thread: usize, model: &'a M, shared: &'a Shared<'a, M, R>) -> Self {
        Self {
            thread,
            model,
            shared,
            properties: model.properties(),
            store: BlockStore::new(),
            rebuilder: Rebuilder::new(model),
            recent: vec![None; RECENT],
            candidates: Vec::new(),
            spares: Vec::new(),
            canonical: None,
        }
    }

    pub(super) fn run(&mut self, phase: Phase, batch: &Batch<R::Summary>) -> Result<(), Refusal> {
        match phase {
            Phase::Expand => {
                self.store.drop_before(batch.blocks[0].key);
                while let Some(index) = batch.claim(self.thread) {
                    let expanded = self.expand(batch, index);
                    // An interrupted model may leave out actions.
                    if is_set(self.shared.interrupt) {
                        break;
                    }
                    expanded?;
                }
            }
            Phase::Insert => batch.insert(self.thread, &self.shared.shards, self.shared.has_graph),
            Phase::Judge => {
                let expanded = batch.expansions().count();
                for (index, candidates) in std::mem::take(&mut self.candidates) {
                    if index < expanded {
                        *lock(&batch.judgements[index]) =
                            Some(self.judge(batch, index, candidates));
                    }
                }
            }
        }
        Ok(())
    }

    fn store(&self) -> &dyn Store<M::State> {
        match self.shared.store {
            Some(store) => store,
            None => &self.store,
        }
    }

    fn states_of(&mut self, block: Block, depth: u32) -> Result<Vec<M::State>, Refusal> {
        if let Some(states) = self.store().take(block.key) {
            return Ok(states);
        }
        let origins = self.shared.origins.read().unwrap_or_else(PoisonError::into_inner);
        let ids = block.first..block.first + block.len;
        let states = ids.map(|id| self.rebuilder.state(self.model, &origins, id, depth));
        let states = states.collect::<Option<Vec<_>>>().ok_or(Refusal::Impure)?;
        if self.shared.shards.find(self.fingerprint(&states[0])) != Some(block.first) {
            return Err(Refusal::Impure);
        }
        Ok(states)
    }

    fn expand(&mut self, batch: &Batch<R::Summary>, index: usize) -> Result<(), Refusal> {
        let block = batch.blocks[index];
        let len = block.len as usize;
        let shards = self.shared.shards.len();
        let mut expansion = Expansion {
            actions: Vec::with_capacity(len),
            targets: Vec::with_capacity(4 * len),
            fingerprints: (0..shards).map(|_| Vec::with_capacity(2 * len / shards)).collect(),
        };
        let mut candidates =
            Candidates { states: Vec::with_capacity(2 * len), places: Vec::with_capacity(2 * len) };
        if let Some(depth) = block.depth {
            let states = self.states_of(block, depth)?;
            self.take_actions(block, states, &mut expansion, &mut candidates);
        } else {
            expansion.actions.push(self.rebuilder.initial.len() as u32);
            for (choice, mut state) in (0..).zip(self.rebuilder.initial.clone()) {
                self.arrive(&mut state, (None, choice), &mut expansion, &mut candidates);
            }
        }
        batch.transitions.fetch_add(expansion.targets.len() as u64, Ordering::Relaxed);
        batch.expansions[index].get_or_init(|| expansion);
        self.candidates.push((index, candidates));
        Ok(())
    }

    fn take_actions(
        &mut self,
        block: Block,
        states: Vec<M::State>,
        expansion: &mut Expansion,
        candidates: &mut Candidates<M::State>,
    ) {
        let mut actions = Vec::new();
        let mut scratch = states[0].clone();
        for (state, id) in states.into_iter().zip(block.first..) {
            actions.clear();
            self.model.actions(&state, &mut actions);
            expansion.actions.push(actions.len() as u32);
            if block.depth == self.shared.max_depth {
                continue;
            }
            for (choice, action) in (0..).zip(&actions) {
                if is_set(self.shared.interrupt) {
                    return;
                }
                scratch.clone_from(&state);
                self.model.step(&mut scratch, action);
                self.arrive(&mut scratch, (Some(id), choice), expansion, candidates);
            }
            if std::mem::needs_drop::<M::State>() && self.spares.len() < SPARES {
                self.spares.push(state);
            }
        }
    }

    /// Records a transition to `state`. Afterwards, the content of `state` is unspecified.
    #[inline]
    fn arrive(
        &mut self,
        state: &mut M::State,
        transition: Transition,
        expansion: &mut Expansion,
        candidates: &mut Candidates<M::State>,
    ) {
        if !self.model.boundary(state) {
            return expansion.targets.push(Target::Outside);
        }
        let fingerprint = self.fingerprint(state);
        let recent = &mut self.recent[fingerprint.word() as usize % RECENT];
        // After a steal, the remembered transition can be a later one.
        let is_duplicate =
            recent.is_some_and(|(other, by)| other == fingerprint && by < transition);
        if is_duplicate && !self.shared.has_graph {
            return expansion.targets.push(Target::Duplicate);
        }
        let shard = self.shared.shards.index_of(fingerprint);
        if !is_duplicate {
            *recent = Some((fingerprint, transition));
            candidates.places.push((shard as u8, expansion.fingerprints[shard].len() as u32));
            candidates.states.push(match self.spares.pop() {
                Some(spare) => std::mem::replace(state, spare),
                None => state.clone(),
            });
        }
        expansion.targets.push(Target::Shard(shard as u8));
        expansion.fingerprints[shard].push(fingerprint);
    }

    #[inline]
    fn fingerprint(&mut self, state: &M::State) -> Fingerprint {
        if self.shared.has_symmetry {
            Fingerprint::of(canonical(self.model, &mut self.canonical, state))
        } else {
            Fingerprint::of(state)
        }
    }

    fn judge(
        &self,
        batch: &Batch<R::Summary>,
        block: usize,
        candidates: Candidates<M::State>,
    ) -> Judgement<R::Summary> {
        let Candidates { mut states, places } = candidates;
        let lookups = batch.lookups_of(block);
        let mut results = places.iter().map(|(shard, at)| lookups[*shard as usize][*at as usize]);
        states.retain(|_| results.next() == Some(Lookup::New));
        let mut judgement = Judgement {
            blocks: Vec::new(),
            owner: self.thread,
            decided: VecDeque::new(),
            goals: VecDeque::new(),
            summaries: VecDeque::new(),
        };
        for (index, state) in (0..).zip(&states) {
            if let Some(summary) = self.shared.replicas.summarize(self.model, state) {
                judgement.summaries.push_back((index, summary));
            }
            for open in &batch.open {
                if self.properties[*open].is_decided_by(self.model, state) {
                    judgement.decided.push_back((index, *open));
                }
            }
            if self.shared.has_graph {
                let goals = self.properties.iter().filter(|it| it.demand == Demand::Eventually);
                judgement.goals.extend(goals.map(|goal| (goal.holds)(self.model, state)));
            }
        }
        // The states are split into equal parts, from the end.
        for part in (0..states.len().div_ceil(batch.block_size)).rev() {
            let len = states.len() / (part + 1);
            let key = Key { batch: batch.number, block, part };
            self.store().put(key, states.drain(states.len() - len..).collect());
            judgement.blocks.push((key, len as u32));
        }
        judgement.blocks.reverse();
        judgement
    }
}

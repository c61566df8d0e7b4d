//! Enters the results of a batch into the search. It follows [`plain`](crate::search::plain) step by step, without the states.

use std::collections::VecDeque;
use std::sync::{MutexGuard, PoisonError, RwLockWriteGuard};

use super::Shared;
use super::batch::{Batch, Block, Judgement, Lookup, Target};
use crate::model::Model;
use crate::pieces::Pieces;
use crate::report::Bound;
use crate::search::{HEARD, Search};
use crate::shards::{Shard, lock};
use crate::table::Id;
use crate::visited::Origin;

pub(super) struct Commit<'a, 'e, 'm, M: Model, T> {
    search: &'a mut Search<'e, 'm, M>,
    shards: Vec<MutexGuard<'a, Shard>>,
    origins: RwLockWriteGuard<'a, Pieces<Origin>>,
    selects: &'a mut dyn FnMut(T) -> bool,
}

/// The results of a block that are not entered yet.
struct Results<'b, T> {
    targets: std::slice::Iter<'b, Target>,
    lookups: Vec<&'b [Lookup]>,
    judgement: Judgement<T>,
    /// The id of the first new state.
    first: Id,
    /// The depth of the new states.
    depth: u32,
}

impl<'a, 'e, 'm, M: Model, T> Commit<'a, 'e, 'm, M, T> {
    pub(super) fn new<R>(
        search: &'a mut Search<'e, 'm, M>,
        shared: &'a Shared<'_, M, R>,
        selects: &'a mut dyn FnMut(T) -> bool,
    ) -> Self {
        Self {
            search,
            shards: (0..shared.shards.len()).map(|index| shared.shards.lock(index)).collect(),
            origins: shared.origins.write().unwrap_or_else(PoisonError::into_inner),
            selects,
        }
    }

    /// Enters a batch, and queues its new blocks. Returns the number of all states.
    pub(super) fn batch(mut self, batch: &Batch<T>, waiting: &mut VecDeque<Block>) -> usize {
        for (index, expansion) in batch.expansions().enumerate() {
            let block = batch.blocks[index];
            let mut results = Results {
                targets: expansion.targets.iter(),
                lookups: batch.lookups_of(index),
                judgement: lock(&batch.judgements[index]).take().expect("it was judged"),
                first: self.origins.len() as Id,
                depth: block.depth.map_or(0, |depth| depth + 1),
            };
            for (actions, id) in expansion.actions.iter().zip(block.first..) {
                match block.depth {
                    Some(depth) => self.expand(id, depth, *actions, &mut results),
                    None => self.begin(*actions, &mut results),
                }
                if self.search.is_stopped() {
                    return self.origins.len();
                }
            }
            let Results { judgement, mut first, depth, .. } = results;
            for (key, len) in judgement.blocks {
                waiting.push_back(Block {
                    key,
                    first,
                    len,
                    depth: Some(depth),
                    owner: judgement.owner,
                });
                first += len;
            }
        }
        self.origins.len()
    }

    fn begin(&mut self, initial_states: u32, results: &mut Results<'_, T>) {
        for choice in 0..initial_states {
            self.arrive(None, choice, results);
            if self.search.is_stopped() {
                return;
            }
        }
    }

    #[inline]
    fn expand(&mut self, id: Id, depth: u32, actions: u32, results: &mut Results<'_, T>) {
        self.search.terminal += u64::from(actions == 0);
        if Some(depth) == self.search.explorer.max_depth && actions > 0 {
            return self.search.leave_out(Bound::Depth(depth));
        }
        if let Some(graph) = &mut self.search.graph {
            graph.begin();
        }
        for choice in 0..actions {
            if self.search.is_spent() {
                return self.search.stop_early(self.origins.len());
            }
            self.search.transitions += 1;
            let target = self.arrive(Some(id), choice, results);
            if self.search.is_stopped() {
                return;
            }
            if let Some(graph) = &mut self.search.graph {
                graph.edge(target);
            }
        }
        if let Some(graph) = &mut self.search.graph {
            graph.end(id);
        }
    }

    /// Enters the next target. Returns its id, if the graph needs it; `None` outside of the boundary.
    #[inline]
    fn arrive(
        &mut self,
        parent: Option<Id>,
        choice: u32,
        results: &mut Results<'_, T>,
    ) -> Option<Id> {
        self.search.generated += 1;
        let shard = match results.targets.next()? {
            Target::Shard(shard) => *shard as usize,
            Target::Duplicate => return None,
            Target::Outside => {
                self.search.leave_out(Bound::Boundary);
                return None;
            }
        };
        if let Lookup::Known(number) = results.lookups[shard].split_off_first()? {
            return number.map(|number| self.shards[shard].ids[number as usize]);
        }
        let id = self.origins.len() as Id;
        self.origins.push(Origin { parent: parent.unwrap_or(id), choice });
        self.shards[shard].ids.push(id);
        if self.search.is_full(id) {
            return None;
        }
        self.judge(id, id - results.first, &mut results.judgement);
        self.search.depth = results.depth;
        Some(id)
    }

    #[inline]
    fn judge(&mut self, id: Id, index: u32, judgement: &mut Judgement<T>) {
        let search = &mut *self.search;
        if id.is_multiple_of(HEARD) {
            search.tell(id);
        }
        if let Some((_, summary)) = judgement.summaries.pop_front_if(|(at, _)| *at == index)
            && (self.selects)(summary)
        {
            search.selected.push(id);
        }
        let mut has_news = false;
        while let Some((_, property)) = judgement.decided.pop_front_if(|(at, _)| *at == index) {
            has_news |= *search.decided[property].get_or_insert(id) == id;
        }
        if has_news {
            search.take_note();
        }
        if let Some(graph) = &mut search.graph {
            graph.add(|_| judgement.goals.pop_front() == Some(true));
        }
    }
}

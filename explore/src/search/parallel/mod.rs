//! The breadth-first search on several threads. Its report is exactly that of the search on one.
//!
//! The waiting states are divided into blocks. A batch is a run of consecutive blocks of one depth, and takes four phases:
//!
//! 1. **Expand.** Each thread takes the actions of some blocks, keeps the successors, and lists their fingerprints.
//! 2. **Insert.** Each thread inserts the fingerprints of some shards, in the order of the blocks. So the first of several equal
//!    states is the new one, whichever thread was faster.
//! 3. **Judge.** Each thread checks the properties in those of its successors that are new, and makes blocks of them.
//! 4. **Commit.** The calling thread numbers the new states and counts, up to the transition at which a single thread would stop.
//!
//! A block belongs to the thread that made it. A thread that runs out of work steals blocks. If states cannot cross threads, it
//! rebuilds them from their paths.

mod batch;
mod commit;
mod pool;
mod rebuild;
mod store;
mod worker;

use std::collections::VecDeque;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, PoisonError, RwLock};

use super::{Search, Searched, is_set};
use crate::explorer::{Explorer, Refusal};
use crate::model::Model;
use crate::pieces::Pieces;
use crate::replicas::Replicas;
use crate::shards::Shards;
use crate::visited::Origin;
use batch::{Batch, Block, Phase};
use commit::Commit;
use pool::Pool;
pub(crate) use store::{BlockStore, Store};
use worker::Worker;

/// The transitions that a batch should have. Threads wait for each other after each phase, and successors wait in memory.
const BATCH: u64 = 1 << 18;
/// The transitions that a block should have.
const BLOCK: u64 = 1 << 9;
/// A batch gets one thread for so many transitions.
const PER_THREAD: u64 = 1 << 10;

/// What all threads of a search use.
struct Shared<'a, M: Model, R> {
    replicas: &'a R,
    /// Where all threads keep their blocks, if states can cross threads.
    store: Option<&'a (dyn Store<M::State> + Sync)>,
    shards: Shards,
    origins: RwLock<Pieces<Origin>>,
    has_symmetry: bool,
    /// Whether the commit needs the target of every transition.
    has_graph: bool,
    max_depth: Option<u32>,
    interrupt: Option<&'a AtomicBool>,
}

/// Explores with the options of `explorer`, which must have been checked and allow threads.
pub(crate) fn run<'m, M: Model, R: Replicas<M>>(
    explorer: &Explorer<'m, M>,
    replicas: &R,
    store: Option<&(dyn Store<M::State> + Sync)>,
    selects: &mut dyn FnMut(R::Summary) -> bool,
) -> Result<Searched<'m, M>, Refusal> {
    let mut search = Search::new(explorer);
    let threads = explorer.thread_count();
    let shared = Shared {
        replicas,
        store,
        shards: Shards::new(threads),
        origins: RwLock::new(Pieces::new()),
        has_symmetry: explorer.has_symmetry,
        has_graph: search.graph.is_some(),
        max_depth: explorer.max_depth,
        interrupt: explorer.interrupt,
    };
    std::thread::scope(|scope| {
        let worker = Worker::new(0, explorer.model, &shared);
        let mut pool = Pool::new(scope, worker, &shared, threads);
        run_batches(&mut search, &shared, &mut pool, selects)
    })?;
    let origins = shared.origins.into_inner().unwrap_or_else(PoisonError::into_inner);
    search.visited.adopt(shared.shards, origins);
    Ok((search.finish()?, search.visited, search.selected))
}

fn run_batches<M: Model, R: Replicas<M>>(
    search: &mut Search<'_, '_, M>,
    shared: &Shared<'_, M, R>,
    pool: &mut Pool<'_, '_, M, R>,
    selects: &mut dyn FnMut(R::Summary) -> bool,
) -> Result<(), Refusal> {
    let mut waiting = VecDeque::from([Block::ROOT]);
    // The transitions per state in the last batch.
    let mut branching = 1;
    let mut states = 0;
    let mut number = 0;
    while !waiting.is_empty() && !search.is_stopped() {
        let wanted = batch_size(search, states, branching);
        let blocks = next_blocks(&waiting, wanted.div_ceil(branching));
        let expected = count_states(&blocks) * branching;
        let threads = pool.grow_to((expected / PER_THREAD) as usize);
        number += 1;
        let batch = Arc::new(Batch {
            number,
            block_size: BLOCK.div_ceil(branching) as usize,
            max_transitions: 8 * wanted,
            open: search.open.clone(),
            ..Batch::new(blocks, threads, shared.shards.len())
        });
        for phase in [Phase::Expand, Phase::Insert, Phase::Judge] {
            pool.run(phase, &batch, threads)?;
            if is_set(shared.interrupt) && states > 0 {
                search.stop_early(states);
                return Ok(());
            }
        }
        let expanded = batch.expansions().count();
        waiting.drain(..expanded);
        let before = search.transitions;
        states = Commit::new(search, shared, selects).batch(&batch, &mut waiting);
        let parents = count_states(&batch.blocks[..expanded]);
        branching = (search.transitions - before).div_ceil(parents).max(1);
    }
    Ok(())
}

/// The transitions for the next batch. Near a limit there are fewer, because all work beyond it is wasted.
fn batch_size<M: Model>(search: &Search<'_, '_, M>, states: usize, branching: u64) -> u64 {
    let states_left = u64::from(search.explorer.max_states) - states as u64;
    let transitions_left = search.explorer.max_transitions - search.transitions;
    transitions_left.min(states_left.saturating_mul(branching) / 2).clamp(BLOCK, BATCH)
}

/// The first waiting blocks of one depth, with about so many states.
fn next_blocks(waiting: &VecDeque<Block>, states: u64) -> Vec<Block> {
    let mut blocks = Vec::new();
    let mut taken = 0;
    for block in waiting {
        if taken >= states || block.depth != waiting[0].depth {
            break;
        }
        taken += u64::from(block.len);
        blocks.push(*block);
    }
    blocks
}

fn count_states(blocks: &[Block]) -> u64 {
    blocks.iter().map(|block| u64::from(block.len)).sum()
}

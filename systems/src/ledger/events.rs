//! The messages, timers and notes of a miner.

use super::chain::{Block, Hash, Payment};
use crate::prelude::*;

labelled! { Message:
    Payment { payment: Payment } "{payment}",
    Block { block: Arc<Block> } "{block}",
    GetBlock { hash: Hash },
    /// The attack is decided, which ends the experiment.
    Stop,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Timer {
    Mine,
    Spread(u32),
    Pay,
}

labelled! { Note:
    /// `known` is the number of blocks that had reached the miner.
    Found { height: usize, known: usize, block: Arc<Block> } "block {height}",
    Reorganised { depth: usize, height: usize } "{depth} deep, to height {height}",
    Confirmed { payer: NodeId, amount: i64 } "{amount} from {payer}",
    Reversed { payer: NodeId, amount: i64 } "{amount} from {payer}",
    /// `lead` is the number of blocks by which the published branch is longer than the honest one.
    Published { blocks: usize, lead: usize } "{blocks}, lead {lead}",
    Abandoned { behind: usize } "{behind} behind",
    Stopped { height: usize } "at height {height}",
}

//! The messages, timers and notes of a miner.

use super::chain::{Block, Hash, Payment};
use crate::prelude::*;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Message {
    Payment {
        payment: Payment,
    },
    Block {
        block: Arc<Block>,
    },
    GetBlock {
        hash: Hash,
    },
    /// The attack is decided, which ends the experiment.
    Stop,
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Payment { payment } => write!(f, "Payment {payment}"),
            Self::Block { block } => write!(f, "Block {block}"),
            Self::GetBlock { .. } => f.write_str("GetBlock"),
            Self::Stop => f.write_str("Stop"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Timer {
    Mine,
    Spread(u32),
    Pay,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Note {
    /// `known` is the number of blocks that had reached the miner.
    Found {
        height: usize,
        known: usize,
        block: Arc<Block>,
    },
    Reorganised {
        depth: usize,
        height: usize,
    },
    Confirmed {
        payer: NodeId,
        amount: i64,
    },
    Reversed {
        payer: NodeId,
        amount: i64,
    },
    /// `lead` is the number of blocks by which the published branch is longer than the honest one.
    Published {
        blocks: usize,
        lead: usize,
    },
    Abandoned {
        behind: usize,
    },
    Stopped {
        height: usize,
    },
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Found { height, .. } => write!(f, "Found block {height}"),
            Self::Reorganised { depth, height } => {
                write!(f, "Reorganised {depth} deep, to height {height}")
            }
            Self::Confirmed { payer, amount } => write!(f, "Confirmed {amount} from {payer}"),
            Self::Reversed { payer, amount } => write!(f, "Reversed {amount} from {payer}"),
            Self::Published { blocks, lead } => write!(f, "Published {blocks}, lead {lead}"),
            Self::Abandoned { behind } => write!(f, "Abandoned {behind} behind"),
            Self::Stopped { height } => write!(f, "Stopped at height {height}"),
        }
    }
}

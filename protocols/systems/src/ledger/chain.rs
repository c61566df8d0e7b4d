//! Blocks, accounts, and the chain that a miner follows.

use crate::prelude::*;
/// The coins of each account at the start.
pub(super) const ENDOWMENT: i64 = 100;
/// The new coins that a block gives to its miner.
pub(super) const REWARD: i64 = 50;
/// The work of a block before the difficulty is adjusted.
pub(super) const DIFFICULTY: u64 = 100;

/// Stands for the hash of a block: its miner, the miner's restart count, and the blocks that it found since then.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Hash(pub(super) NodeId, pub(super) u32, pub(super) u32);

/// A payer numbers its payments. Two payments with the same number conflict, and a chain has at most one of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Payment {
    pub(super) payer: NodeId,
    pub(super) number: i64,
    pub(super) payee: NodeId,
    pub(super) amount: i64,
}

impl fmt::Display for Payment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} from {} to {}", self.amount, self.payer, self.payee)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Block {
    pub(super) hash: Hash,
    /// `None` for a child of the genesis block.
    pub(super) parent: Option<Hash>,
    pub(super) height: usize,
    pub(super) time: LocalTime,
    pub(super) difficulty: u64,
    /// The sum of the difficulties up to this block.
    pub(super) work: u64,
    pub(super) payments: Vec<Payment>,
}

impl Block {
    pub(super) const fn miner(&self) -> NodeId {
        self.hash.0
    }
}

impl fmt::Display for Block {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} by {}", self.height, self.miner())
    }
}

/// The state that the blocks of a chain produce.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Accounts {
    pub(super) balances: Vec<i64>,
    /// The number of payments from each account.
    pub(super) paid: Vec<i64>,
}

impl Accounts {
    pub(super) fn new(nodes: u32) -> Self {
        Self { balances: vec![ENDOWMENT; nodes as usize], paid: vec![0; nodes as usize] }
    }

    /// Applies the payment if it is the payer's next one and the balance covers it.
    pub(super) fn admit(&mut self, payment: &Payment) -> bool {
        let payer = payment.payer.index();
        let is_valid = payment.number == self.paid[payer] && payment.amount <= self.balances[payer];
        if is_valid {
            self.transfer(payment, 1);
        }
        is_valid
    }

    /// Applies a block for `sign` 1, and undoes it for -1.
    pub(super) fn book(&mut self, block: &Block, sign: i64) {
        block.payments.iter().for_each(|payment| self.transfer(payment, sign));
        self.balances[block.miner().index()] += sign * REWARD;
    }

    fn transfer(&mut self, payment: &Payment, sign: i64) {
        self.balances[payment.payer.index()] -= sign * payment.amount;
        self.balances[payment.payee.index()] += sign * payment.amount;
        self.paid[payment.payer.index()] += sign;
    }
}

/// The tree of the known blocks, and its branch that the miner follows.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Chain {
    pub(super) accounts: Accounts,
    /// The branch, from height 1 on.
    pub(super) blocks: Vec<Arc<Block>>,
    /// The blocks whose ancestors are all known.
    #[serde(serialize_with = "orrery_sim::internal::long_map")]
    pub(super) known: BTreeMap<Hash, Arc<Block>>,
    /// The greatest total work of any known block.
    pub(super) most_work: u64,
}

impl Chain {
    pub(super) fn new(nodes: u32) -> Self {
        Self {
            accounts: Accounts::new(nodes),
            blocks: vec![],
            known: BTreeMap::new(),
            most_work: 0,
        }
    }

    pub(super) fn insert(&mut self, block: &Arc<Block>) {
        self.known.insert(block.hash, block.clone());
        self.most_work = self.most_work.max(block.work);
    }

    pub(super) const fn height(&self) -> usize {
        self.blocks.len()
    }

    pub(super) fn work(&self) -> u64 {
        self.blocks.last().map_or(0, |tip| tip.work)
    }

    /// How many of `counted` blocks a miner found, after the first `skipped`. `None` if the chain is too short.
    pub(super) fn mined_by(&self, miner: NodeId, skipped: usize, counted: usize) -> Option<usize> {
        let blocks = self.blocks.get(skipped..skipped + counted)?;
        Some(blocks.iter().filter(|block| block.miner() == miner).count())
    }

    /// Follows the branch of a known block. Returns the blocks that were undone, the oldest first.
    pub(super) fn switch_to(&mut self, tip: &Arc<Block>) -> Vec<Arc<Block>> {
        let parent = |block: &&Arc<Block>| self.known.get(&block.parent?);
        let is_new = |block: &&Arc<Block>| {
            self.blocks.get(block.height - 1).is_none_or(|known| known.hash != block.hash)
        };
        let branch: Vec<_> = std::iter::successors(Some(tip), parent).take_while(is_new).collect();
        let undone = self.blocks.split_off(tip.height - branch.len());
        undone.iter().rev().for_each(|block| self.accounts.book(block, -1));
        for block in branch.into_iter().rev() {
            self.accounts.book(block, 1);
            self.blocks.push(block.clone());
        }
        undone
    }

    /// The difficulty of the next block. After every `period` blocks, it changes so that they would have taken `interval`
    /// nanoseconds each, by a factor of at most 2. A period of 0 keeps it constant.
    pub(super) fn next_difficulty(&self, period: usize, interval: u64) -> u64 {
        let Some(tip) = self.blocks.last() else { return DIFFICULTY };
        if period == 0 || tip.height <= period || !(tip.height - 1).is_multiple_of(period) {
            return tip.difficulty;
        }
        let elapsed = tip.time.since(self.blocks[tip.height - 1 - period].time).as_nanos();
        let target = interval * period as u64;
        let elapsed = elapsed.clamp(target / 2, target * 2);
        let adjusted = u128::from(tip.difficulty) * u128::from(target) / u128::from(elapsed);
        (adjusted as u64).clamp(DIFFICULTY / 10, DIFFICULTY * 10)
    }
}

//! A miner finds blocks, follows the chain with the most work, and owns one account.

use crate::prelude::*;
use std::collections::VecDeque;

use super::attack::{Attack, PURCHASE, REFUND};
use super::chain::{Accounts, Block, Chain, DIFFICULTY, Hash, Payment, REWARD};
use super::parameters::{Parameters, Strategy};
use super::{
    Ctx, KEEPS_UNDONE_REWARD, KEEPS_UNFUNDED_PAYMENTS, Ledger, MOST_BLOCKS_WIN, Message, Note,
    Timer,
};

/// No run lasts this long, so a miner that needs longer for a block sets no timer.
const CENTURY: Duration = Duration::from_secs(100 * 365 * 86_400);

#[derive(Clone, Debug, Serialize)]
pub struct Miner {
    #[serde(skip)]
    parameters: Arc<Parameters>,
    is_mining: bool,
    /// The hash of its next block.
    next: Hash,
    pub(super) chain: Chain,
    /// The mempool: payments that are valid in this order at the tip of the chain.
    pool: Vec<Payment>,
    /// The height up to which it has accepted the payments to itself.
    confirmed: usize,
    /// Its blocks that wait for `delay`.
    spreading: VecDeque<Arc<Block>>,
    /// Blocks that arrived before their parents.
    orphans: Vec<Arc<Block>>,
    attack: Option<Attack>,
}

impl Node for Miner {
    type Protocol = Ledger;

    fn on_start(start: Start<'_, Ledger>, ctx: &mut Ctx<'_>) -> Self {
        let mut miner = Self {
            parameters: start.config.clone(),
            is_mining: true,
            next: Hash(start.id, start.incarnation, 0),
            chain: Chain::new(ctx.node_count()),
            pool: vec![],
            confirmed: 0,
            spreading: VecDeque::new(),
            orphans: vec![],
            attack: start.config.is_attacker(start.id).then(Attack::default),
        };
        if miner.is_double_spending() {
            // The attacker waits until it has one secret block, and then buys.
            ctx.broadcast(&Message::Payment { payment: PURCHASE });
            miner.pool.push(REFUND);
            miner.find_block(ctx);
        } else if miner.parameters.payments {
            miner.plan_payment(ctx);
        }
        miner.mine(ctx);
        miner
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Payment { payment } => {
                if self.pending_accounts().admit(&payment) {
                    self.pool.push(payment);
                }
            }
            Message::Block { block } => self.receive(from, block, ctx),
            Message::GetBlock { hash } => {
                if let Some(block) = self.chain.known.get(&hash) {
                    ctx.send(from, Message::Block { block: block.clone() });
                }
            }
            Message::Stop => self.stop(ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Mine => self.find_block(ctx),
            Timer::Spread(_) => self.spread(ctx),
            Timer::Pay => self.pay(ctx),
        }
    }

    fn role(&self) -> &'static str {
        if self.attack.is_some() { "attacker" } else { "miner" }
    }

    fn sketch(&self) -> Option<Sketch> {
        let Chain { accounts, blocks, known, .. } = &self.chain;
        let withheld = self.attack.as_ref().map_or(0, |attack| attack.withheld.len());
        let slot = |height: u64| {
            let (height, miner) = (height as usize, blocks[height as usize - 1].miner());
            let is_confirmed = height <= self.confirmed && self.attack.is_none();
            let stage = if is_confirmed { Stage::Committed } else { Stage::Accepted };
            let is_secret = blocks.len() < height + withheld;
            let (mark, tone) = if is_secret { ("?", Tone::Warning) } else { ("", author(miner)) };
            Some(Slot::new(format!("{miner}{mark}"), tone, stage))
        };
        let sketch = Sketch::new()
            .column("work", self.chain.work())
            .column("coins", accounts.balances[self.next.0.index()])
            .column("stale", known.len() - blocks.len())
            .column(
                "unsent",
                listed(Tone::Warning, self.spreading.iter().map(|block| block.height)),
            )
            .strip("by", 1..blocks.len() as u64 + 1, slot)
            .legend(&[(Stage::Accepted, "unconfirmed"), (Stage::Committed, "confirmed")])
            .curve("height", Combine::Highest, blocks.len());
        Some(sketch)
    }

    fn label(data: Labelled<'_, Ledger>) -> Option<String> {
        label(data)
    }
}

impl Miner {
    fn is_double_spending(&self) -> bool {
        self.attack.is_some() && self.parameters.strategy == Strategy::DoubleSpend
    }

    fn difficulty(&self) -> u64 {
        let interval = self.parameters.interval().as_nanos();
        self.chain.next_difficulty(self.parameters.retarget as usize, interval)
    }

    /// Proof of work is an exponential wait. The distribution is memoryless, so a miner may restart the wait at any
    /// time.
    fn mine(&self, ctx: &mut Ctx<'_>) {
        if !self.is_mining {
            return;
        }
        if self.parameters.last_height().is_some_and(|last| last < self.chain.height()) {
            ctx.cancel_timer(Timer::Pay);
            return ctx.cancel_timer(Timer::Mine);
        }
        let (power, all) = self.parameters.power(ctx.id(), ctx.node_count());
        let wait = ctx.draw(&Law::Exponential(self.parameters.interval()));
        let (work, speed) = (self.difficulty() * all, DIFFICULTY * power);
        match (0 < speed).then(|| wait.checked_mul_ratio(work, speed)).flatten() {
            Some(wait) if wait < CENTURY => ctx.set_timer(Timer::Mine, wait),
            _ => ctx.cancel_timer(Timer::Mine),
        }
    }

    fn find_block(&mut self, ctx: &mut Ctx<'_>) {
        let (hash, height, difficulty) = (self.next, self.chain.height() + 1, self.difficulty());
        let parent = self.chain.blocks.last().map(|tip| tip.hash);
        let (time, work) = (ctx.now(), self.chain.work() + difficulty);
        let payments = self.pool.clone();
        let block = Arc::new(Block { hash, parent, height, time, difficulty, work, payments });
        self.next.2 += 1;
        ctx.note(Note::Found { height, known: self.chain.known.len(), block: block.clone() });
        self.spreading.push_back(block);
        if self.parameters.delay() == Duration::ZERO {
            return self.spread(ctx);
        }
        ctx.set_timer(Timer::Spread(hash.2), self.parameters.delay());
        self.mine(ctx);
    }

    fn spread(&mut self, ctx: &mut Ctx<'_>) {
        let Some(block) = self.spreading.pop_front() else { return };
        if self.attack.is_none() {
            ctx.broadcast(&Message::Block { block: block.clone() });
        }
        self.receive(ctx.id(), block, ctx);
    }

    /// A block waits for its ancestors. The miner asks the sender for the newest one that it lacks.
    fn receive(&mut self, from: NodeId, block: Arc<Block>, ctx: &mut Ctx<'_>) {
        let is_new = |hash: &Hash| !self.chain.known.contains_key(hash);
        if !is_new(&block.hash) {
            return;
        }
        if let Some(mut hash) = block.parent.filter(is_new) {
            let orphan = |hash| self.orphans.iter().find(|orphan| orphan.hash == hash);
            // The first copy of a fetched ancestor has asked for the next one. If each copy did so, a network that duplicates one
            // message in ten would multiply the requests by 1.2 for each missing block.
            let is_fetched = self.orphans.iter().any(|orphan| orphan.parent == Some(block.hash));
            if is_fetched && orphan(block.hash).is_some() {
                return;
            }
            while let Some(parent) = orphan(hash).and_then(|orphan| orphan.parent) {
                hash = parent;
            }
            ctx.send(from, Message::GetBlock { hash });
            if orphan(block.hash).is_none() {
                self.orphans.push(block);
            }
            return;
        }
        let mut ready = vec![block];
        while let Some(block) = ready.pop() {
            ready.extend(self.orphans.extract_if(.., |orphan| orphan.parent == Some(block.hash)));
            self.connect(&block, ctx);
        }
        self.mine(ctx);
    }

    fn connect(&mut self, block: &Arc<Block>, ctx: &mut Ctx<'_>) {
        self.chain.insert(block);
        if self.prefers(block, ctx) {
            self.follow(block, ctx);
        }
        if let Some(attack) = &mut self.attack {
            if !self.is_mining {
                // The miner of this block has missed the end of the experiment.
                ctx.send(block.miner(), Message::Stop);
            } else if attack.react(block, &self.chain, &self.parameters, ctx) {
                ctx.broadcast(&Message::Stop);
                self.stop(ctx);
            }
        } else if self.is_mining
            && self.parameters.strategy == Strategy::Honest
            && (self.parameters.blocks as usize) < self.chain.known.len()
        {
            self.stop(ctx);
        }
    }

    /// The fork choice: the most work wins, and the first block wins a tie (Nakamoto 2008, sections 4 and 5).
    fn prefers(&self, block: &Block, ctx: &mut Ctx<'_>) -> bool {
        if self.is_double_spending() {
            return block.miner() == ctx.id();
        }
        let mut is_better = block.work > self.chain.work();
        let mut is_tie = block.work == self.chain.work();
        bug!(ctx, MOST_BLOCKS_WIN, {
            is_better = block.height > self.chain.height();
            is_tie = false;
        });
        if is_tie {
            return self.parameters.is_attacker(block.miner())
                && happens(self.parameters.reach, ctx);
        }
        is_better
    }

    /// Moves to a new tip. Payments of undone blocks return to the pool, which keeps only those that are still valid.
    fn follow(&mut self, tip: &Arc<Block>, ctx: &mut Ctx<'_>) {
        let undone = self.chain.switch_to(tip);
        if !undone.is_empty() {
            ctx.note(Note::Reorganised { depth: undone.len(), height: tip.height });
            bug!(ctx, KEEPS_UNDONE_REWARD, {
                self.chain.accounts.balances[undone[0].miner().index()] += REWARD;
            });
        }
        self.pool.splice(..0, undone.iter().flat_map(|block| &block.payments).copied());
        let mut accounts = self.chain.accounts.clone();
        self.pool.retain(|payment| {
            let mut is_valid = accounts.admit(payment);
            bug!(ctx, KEEPS_UNFUNDED_PAYMENTS, {
                if !undone.is_empty() {
                    is_valid = self.chain.accounts.paid[payment.payer.index()] <= payment.number;
                }
            });
            is_valid
        });
        self.confirm(&undone, ctx);
    }

    /// Reports the payments to this miner that are now deep enough, and the accepted ones that a reorganisation removed.
    fn confirm(&mut self, undone: &[Arc<Block>], ctx: &mut Ctx<'_>) {
        let id = ctx.id();
        let receipts = |blocks: &[Arc<Block>]| -> Vec<Payment> {
            let payments = blocks.iter().flat_map(|block| &block.payments);
            payments.filter(|payment| payment.payee == id && payment.payer != id).copied().collect()
        };
        let common = undone.first().map_or(self.confirmed, |first| first.height - 1);
        let common = common.min(self.confirmed);
        let (accepted, branch) = (receipts(&undone[..self.confirmed - common]), &self.chain.blocks);
        let kept = receipts(&branch[common..]);
        for &Payment { payer, amount, .. } in
            accepted.iter().filter(|payment| !kept.contains(payment))
        {
            ctx.note(Note::Reversed { payer, amount });
        }
        let depth = self.parameters.confirmations.max(1) as usize;
        self.confirmed = (branch.len() + 1).saturating_sub(depth).max(common);
        for Payment { payer, amount, .. } in receipts(&branch[common..self.confirmed]) {
            ctx.note(Note::Confirmed { payer, amount });
        }
    }

    /// The accounts after the payments of the pool.
    fn pending_accounts(&self) -> Accounts {
        let mut accounts = self.chain.accounts.clone();
        self.pool.iter().for_each(|payment| _ = accounts.admit(payment));
        accounts
    }

    fn plan_payment(&self, ctx: &mut Ctx<'_>) {
        let wait = ctx.draw(&Law::Exponential(self.parameters.interval()));
        ctx.set_timer(Timer::Pay, wait);
    }

    /// Pays a random part of its coins to a random other miner. It also spends coins that are not confirmed.
    fn pay(&mut self, ctx: &mut Ctx<'_>) {
        let (payer, nodes, accounts) = (ctx.id(), ctx.node_count(), self.pending_accounts());
        let (balance, number) = (accounts.balances[payer.index()], accounts.paid[payer.index()]);
        if 0 < balance {
            let payee = NodeId((payer.0 + ctx.below(u64::from(nodes - 1)) as u32) % nodes + 1);
            let amount = 1 + ctx.below(balance.unsigned_abs()).cast_signed();
            let payment = Payment { payer, number, payee, amount };
            self.pool.push(payment);
            ctx.broadcast(&Message::Payment { payment });
        }
        self.plan_payment(ctx);
    }

    fn stop(&mut self, ctx: &mut Ctx<'_>) {
        self.is_mining = false;
        ctx.cancel_timer(Timer::Mine);
        ctx.cancel_timer(Timer::Pay);
        ctx.note(Note::Stopped { height: self.chain.height() });
    }
}

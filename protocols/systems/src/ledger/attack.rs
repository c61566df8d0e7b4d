//! The two attacks. In both, `n1` withholds blocks and decides when to publish them.

use crate::prelude::*;
use std::collections::VecDeque;

use super::chain::{Block, Chain, ENDOWMENT, Payment};
use super::parameters::{Parameters, Strategy};
use super::{ATTACKER, Ctx, MERCHANT, Message, Note};

/// The attacker pays all its coins to the merchant.
pub(super) const PURCHASE: Payment =
    Payment { payer: ATTACKER, number: 0, payee: MERCHANT, amount: ENDOWMENT };
/// Its secret branch pays the same coins to itself.
pub(super) const REFUND: Payment = Payment { payee: ATTACKER, ..PURCHASE };

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Attack {
    /// The blocks that it has not published, the oldest first.
    pub(super) withheld: VecDeque<Arc<Block>>,
    /// The greatest height of a published block.
    public_height: usize,
    /// Whether its published branch is as long as the honest one.
    is_tied: bool,
    /// The height of the first honest block with the purchase.
    purchase_height: Option<usize>,
}

impl Attack {
    /// Reacts to a new block, after the attacker's chain has processed it. Returns whether the experiment is over.
    pub(super) fn react(
        &mut self,
        block: &Arc<Block>,
        chain: &Chain,
        parameters: &Parameters,
        ctx: &mut Ctx<'_>,
    ) -> bool {
        let is_own = block.miner() == ATTACKER;
        if is_own {
            self.withheld.push_back(block.clone());
        } else if self.public_height < block.height {
            self.public_height = block.height;
        } else {
            return false;
        }
        if parameters.strategy == Strategy::DoubleSpend {
            if block.payments.contains(&PURCHASE) {
                self.purchase_height.get_or_insert(block.height);
            }
            return self.race(chain.height(), parameters, ctx);
        }
        self.mine_selfishly(is_own, chain, ctx);
        let end = parameters.warm_up() + parameters.blocks as usize;
        self.withheld.is_empty() && !self.is_tied && end <= self.public_height
    }

    /// The attacker publishes when the merchant has accepted the purchase and the secret branch is longer (Rosenfeld 2014).
    fn race(&mut self, ours: usize, parameters: &Parameters, ctx: &mut Ctx<'_>) -> bool {
        let honest = self.public_height;
        let confirmations = self.purchase_height.map_or(0, |height| honest + 1 - height);
        if parameters.confirmations as usize <= confirmations && honest < ours {
            self.publish(ours, ctx);
            return true;
        }
        let is_hopeless = |deficit| ours + deficit <= honest + 1;
        let gives_up = parameters.hopeless_deficit().is_some_and(is_hopeless);
        if gives_up {
            ctx.note(Note::Abandoned { behind: honest - ours });
        }
        gives_up
    }

    /// Algorithm 1 of Eyal and Sirer 2014.
    fn mine_selfishly(&mut self, is_own: bool, chain: &Chain, ctx: &mut Ctx<'_>) {
        let was_tied = std::mem::take(&mut self.is_tied);
        let is_overtaken = chain.blocks.last().is_none_or(|tip| tip.miner() != ATTACKER);
        match chain.height().saturating_sub(self.public_height) {
            _ if is_overtaken => self.withheld.clear(),
            _ if is_own && !was_tied => {}
            lead @ (0 | 1) => {
                self.is_tied = lead == 0;
                self.publish(chain.height(), ctx);
            }
            _ => self.publish(self.public_height, ctx),
        }
    }

    fn publish(&mut self, height: usize, ctx: &mut Ctx<'_>) {
        let blocks = self.withheld.partition_point(|block| block.height <= height);
        ctx.note(Note::Published { blocks, lead: height - self.public_height });
        for block in self.withheld.drain(..blocks) {
            ctx.broadcast(&Message::Block { block });
        }
        self.public_height = height;
    }
}

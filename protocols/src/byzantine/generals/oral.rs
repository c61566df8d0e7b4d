//! The oral message algorithm OM(m), which takes m + 1 rounds. Each path names one of its recursive calls.

use orrery_sim::{NodeId, bug};

use super::general::{General, Order};
use super::{COMMANDER, Ctx};
use crate::byzantine::bugs::FLAT_MAJORITY;

/// The number of messages that each lieutenant receives: 1 + (n − 2) + (n − 2)(n − 3) + ..., one term per round.
pub(super) fn paths(nodes: u32, rounds: usize) -> usize {
    let fan_out = |length| (nodes as usize).saturating_sub(length + 1);
    (1..rounds)
        .rev()
        .fold(1, |below: usize, length| below.saturating_mul(fan_out(length)).saturating_add(1))
}

impl General {
    /// A lieutenant acts as the commander of OM(m − 1) for each order that it receives.
    pub(super) fn hear(&mut self, order: Order, path: &[NodeId], ctx: &mut Ctx<'_>) {
        if self.heard.contains_key(path) {
            return;
        }
        self.heard.insert(path.to_vec(), order);
        self.relay(order, path, ctx);
        if self.heard.len() == paths(ctx.node_count(), self.config.rounds) {
            let order = match self.config.parameters.rule {
                Some(rule) => self.look_up(rule),
                None => self.majority(&[COMMANDER], ctx),
            };
            self.decide(order, ctx);
        }
    }

    /// A message that is missing at the end of its round counts as an order to retreat.
    pub(super) fn assume_retreat(&mut self, path: &[NodeId], ctx: &mut Ctx<'_>) {
        self.hear(Order::Retreat, path, ctx);
        if path.len() + 1 < self.round {
            for next in ctx.others().filter(|next| !path.contains(next)) {
                self.assume_retreat(&[path, &[next]].concat(), ctx);
            }
        }
    }

    /// The majority of the order that came along `path` and of the results of the calls that relayed it.
    fn majority(&self, path: &[NodeId], ctx: &Ctx<'_>) -> Order {
        let mut votes = vec![self.heard[path]];
        let mut recurses = path.len() < self.config.rounds;
        bug!(ctx, FLAT_MAJORITY, recurses &= path.len() == 1);
        if recurses {
            let others = ctx.others().filter(|next| !path.contains(next));
            votes.extend(others.map(|next| self.majority(&[path, &[next]].concat(), ctx)));
        }
        let wins =
            |order: &Order| votes.len() < 2 * votes.iter().filter(|vote| *vote == order).count();
        [Order::Attack, Order::Wait].into_iter().find(wins).unwrap_or_default()
    }

    /// Decides by a truth table. The index of the bit consists of the lieutenant, the commander's order and the relayed one.
    fn look_up(&self, rule: u8) -> Order {
        let bit = self
            .heard
            .values()
            .fold(self.id.0 - 2, |bit, order| 2 * bit + u32::from(*order == Order::Attack));
        if (rule >> bit) & 1 == 1 { Order::Attack } else { Order::Retreat }
    }
}

//! The signed message algorithm SM(m), and Dolev-Strong, which relays at most two orders.

use orrery_sim::{NodeId, bug};

use super::general::{General, Message, Note, Order};
use super::{Algorithm, COMMANDER, Ctx, Lies};
use crate::byzantine::bugs::{TOO_FEW_SIGNATURES, UNVERIFIED_SIGNATURES};

impl General {
    /// An order needs r valid signatures in round r. In round m + 1 one of them is that of a loyal general, who has told
    /// all others.
    pub(super) fn verify(
        &mut self,
        from: NodeId,
        order: Order,
        path: &[NodeId],
        is_valid: bool,
        ctx: &mut Ctx<'_>,
    ) {
        let mut is_forged = !is_valid;
        bug!(ctx, UNVERIFIED_SIGNATURES, is_forged = false);
        if is_forged {
            return self.report(Note::Rejected { order, reason: "forged" }, ctx);
        }
        if self.orders.contains_key(&order) {
            return;
        }
        let mut is_late = path.len() < self.round;
        bug!(ctx, TOO_FEW_SIGNATURES, is_late = false);
        if is_late {
            return self.report(Note::Rejected { order, reason: "late" }, ctx);
        }
        self.orders.insert(order, from);
        // Two orders already prove that the commander is a traitor.
        let relays_all = self.config.parameters.algorithm == Algorithm::Signed;
        if self.round < self.config.rounds && (relays_all || self.orders.len() <= 2) {
            self.relay(order, path, ctx);
        }
    }

    /// SM(m) may use any function of the set V, and takes its median. Dolev-Strong retreats unless V has one element.
    pub(super) fn choice(&self) -> Order {
        if self.config.parameters.algorithm == Algorithm::DolevStrong && 1 < self.orders.len() {
            return Order::Retreat;
        }
        self.orders.keys().nth(self.orders.len().saturating_sub(1) / 2).copied().unwrap_or_default()
    }

    /// At the start of a round, a treacherous commander may show one loyal lieutenant an order that all traitors signed.
    pub(super) fn conspire(&self, ctx: &mut Ctx<'_>) {
        let config = &self.config;
        if !self.is_traitor()
            || config.parameters.algorithm == Algorithm::Oral
            || config.rounds < self.round
        {
            return;
        }
        let order = match config.parameters.lies {
            Lies::Late if self.round == config.rounds => {
                self.decision.unwrap_or_default().opposite()
            }
            Lies::Any if ctx.below(2) == 0 => Order::draw(3, ctx),
            _ => return,
        };
        let (accomplices, loyal): (Vec<_>, Vec<_>) =
            ctx.others().partition(|node| config.traitors.contains(node));
        let path = [vec![COMMANDER], accomplices].concat();
        ctx.send(loyal[0], Message::Signed { order, path, is_valid: true });
    }
}

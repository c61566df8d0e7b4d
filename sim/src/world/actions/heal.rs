//! Ends faults, one item's or all of them.

use crate::network::LinkSet;
use crate::nodes::node::Node;
use crate::support::id::NodeId;
use crate::support::sorting::sort_by;
use crate::time::queue::QueueError;
use crate::world::links::Barrier;
use crate::world::step::ActionOutcome;

use crate::world::actions::messages::HeldBy;
use crate::world::actions::outcome;
use crate::world::{Pending, World};

impl<N: Node> World<N> {
    pub(in crate::world) fn do_heal(
        &mut self,
        name: Option<&str>,
    ) -> Result<ActionOutcome, QueueError> {
        let Ok(item) = self.find_item(name) else {
            return Ok(ActionOutcome { changed: false, ..outcome("heal", None) });
        };

        // Faults can overlap, so only a comparison shows which links have really opened.
        let before = self.stopped_pairs();
        let changed = self.end_lasting_faults(item);
        let arrived = self.release_clogged()?;
        let pairs = before.without(&self.stopped_pairs());
        let detail = if arrived > 0 { format!("{arrived} messages waited") } else { String::new() };
        Ok(ActionOutcome { pairs, detail, changed, ..outcome("heal", None) })
    }

    pub(in crate::world) fn do_calm(&mut self) -> Result<ActionOutcome, QueueError> {
        let pairs = self.stopped_pairs();

        // `|` does not short-circuit, so every kind of fault ends.
        let mut changed = self.end_lasting_faults(None) | self.network.calm();
        changed |= self.release_clogged()? > 0;
        changed |= !self.holds.is_empty();
        changed |= self.release(None)? != 0;
        changed |= self.calm_disks()?;
        changed |= self.calm_nodes();
        changed |= self.calm_clients()?;
        Ok(ActionOutcome { pairs, changed, ..outcome("calm", None) })
    }

    /// Ends the partitions, flappings, clogs, disturbances and buggified sites of `item`, or all of them. Returns whether
    /// there were any.
    fn end_lasting_faults(&mut self, item: Option<usize>) -> bool {
        let before = self.flaps.len() + self.disturbances.len();
        self.flaps.retain(|flap| item.is_some() && flap.item != item);
        self.disturbances.retain(|disturbance| item.is_some() && disturbance.item != item);
        self.update_send_path();
        let after = self.flaps.len() + self.disturbances.len();
        let was_healed = self.network.barriers.heal(item);
        self.schedule_connection_review();
        let was_buggified = self.shared.sites.switch_off(item);
        was_healed || was_buggified || after < before
    }

    /// The directed pairs that are cut or clogged.
    fn stopped_pairs(&self) -> LinkSet {
        let barriers = &self.network.barriers;
        barriers.pairs(Barrier::Cut).union(barriers.pairs(Barrier::Clog))
    }

    /// Delivers the messages that waited at links which are no longer clogged, in the order in which they arrived
    /// there. Returns how many there were.
    pub(in crate::world) fn release_clogged(&mut self) -> Result<usize, QueueError> {
        let barriers = &self.network.barriers;
        let is_open = |from, to| match barriers.between(from, to) {
            None => true,
            // A connection keeps retransmitting across a cut. Without one, the message goes on and is lost
            // there.
            Some(Barrier::Cut) => !self.connections.is_up(from, to),
            Some(Barrier::Clog) => false,
        };
        let free = Self::take_held(&mut self.held_messages, |held_by, address| {
            held_by == HeldBy::Clog && is_open(address.from, address.to)
        });
        if free.is_empty() {
            return Ok(0);
        }
        let count = free.len();
        let behind = self.take_due_on_same_links(&free);
        for pending in free.into_iter().chain(behind) {
            let order = self.tie_order(self.now, &pending.event);
            self.queue.push(self.now, order, pending)?;
        }
        Ok(count)
    }

    /// Removes from the queue the messages that are due on the same links in this nanosecond. They were sent after the
    /// waiting ones and must arrive after them.
    fn take_due_on_same_links(
        &mut self,
        free: &[Pending<N::Protocol>],
    ) -> Vec<Pending<N::Protocol>> {
        let link = |pending: &Pending<N::Protocol>| {
            pending.message().map(|(address, _)| (address.from, address.to))
        };
        let mut links: Vec<_> = free.iter().filter_map(link).collect();
        sort_by(&mut links, Ord::cmp);
        let due = self.queue.entries().into_iter().filter(|(time, _)| *time == self.now);
        let due = due.filter(|(_, pending)| {
            link(pending).is_some_and(|pair| links.binary_search(&pair).is_ok())
        });
        let names: Vec<_> = due.filter_map(|(_, pending)| pending.message_id()).collect();
        let take = |name| self.queue.take(|pending| pending.message_id() == Some(name));
        names.into_iter().filter_map(take).collect()
    }

    /// Makes all nodes honest and as fast as before. Returns whether any was not.
    fn calm_nodes(&mut self) -> bool {
        let were_byzantine = !self.byzantine.is_empty();
        self.byzantine.clear();
        let all = NodeId::all(self.node_count());
        all.fold(were_byzantine, |changed, id| self.speed_up(id) || changed)
    }
}

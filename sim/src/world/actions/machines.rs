//! What only nodes with a simulated operating system do: end on a signal, and start again by themselves.

use crate::faults::plan::ActionKind;
use crate::nodes::node::Node;
use crate::support::id::NodeId;
use crate::time::queue::QueueError;
use crate::world::actions::nodes::spared;
use crate::world::actions::outcome;
use crate::world::links::Barrier;
use crate::world::step::ActionOutcome;
use crate::world::{QueuedEvent, World};

impl<N: Node> World<N> {
    pub(in crate::world) fn do_terminate(
        &mut self,
        item: Option<usize>,
        id: NodeId,
    ) -> Result<ActionOutcome, QueueError> {
        let done = outcome(ActionKind::Terminate.word(), Some(id));
        let Some(node) = self.node(id) else { return Ok(ActionOutcome { changed: false, ..done }) };
        let Some(timer) = node.termination_timer() else {
            let detail = String::from("takes no signal");
            return Ok(ActionOutcome { detail, changed: false, ..done });
        };
        if self.must_spare(item, id) {
            return Ok(spared(ActionKind::Terminate.word(), id));
        }
        let incarnation = self.nodes[id.index()].incarnation;
        self.schedule_forced(item, QueuedEvent::Fire { node: id, incarnation, timer })?;
        Ok(done)
    }

    /// Schedules the restart of a node that has just stopped itself, if it has asked for one.
    pub(in crate::world) fn schedule_own_restart(&mut self, id: NodeId) -> Result<(), QueueError> {
        let Some(delay) = self.shared.machines.restart_delay.take() else { return Ok(()) };
        let incarnation = self.nodes[id.index()].incarnation;
        self.schedule(self.after(delay), QueuedEvent::Restart { node: id, incarnation })
    }

    /// Returns false if the plan has restarted the node meanwhile.
    pub(in crate::world) fn restart_by_itself(
        &mut self,
        id: NodeId,
        incarnation: u32,
        cause: u64,
    ) -> Result<bool, QueueError> {
        let slot = &self.nodes[id.index()];
        if slot.node.is_some() || slot.incarnation != incarnation {
            return Ok(false);
        }
        self.begin_event(Some(cause));
        self.do_restart(None, id)?;
        Ok(true)
    }

    /// A machine without power repeats nothing. So what has waited at a cut is lost.
    pub(in crate::world) fn switch_off(&mut self, id: NodeId) {
        for peer in NodeId::all(self.node_count()) {
            self.shared.machines.drop_waiting_receipts(id, peer);
            if self.network.barriers.between(id, peer) == Some(Barrier::Cut) {
                let sent = self.network.link(id, peer).sent;
                self.network.barriers.sever(id, peer, sent);
            }
        }
    }
}

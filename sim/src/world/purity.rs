//! The purity check: runs each handler twice, to find one that depends on more than its input.

use serde::Serialize;

use crate::nodes::call::Call;
use crate::nodes::context::{Context, Effect, Effects, FaultFlags, SharedState};
use crate::nodes::node::Node;
use crate::randomness::random::Stream;
use crate::storage::Position;
use crate::support::digest::Digest;
use crate::support::id::NodeId;

use super::World;

/// A handler that gave two results for the same input.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Impurity {
    /// The event at which this was found.
    pub event: u64,
    /// The node.
    pub node: NodeId,
    /// The handler and its input.
    pub handler: String,
    /// What differed.
    pub difference: String,
}

impl<N: Node> World<N> {
    /// Runs every handler twice, on the node and on a copy. A pure handler produces the same effects and the same
    /// state. The first one that does not is kept in [`World::impurity`].
    pub fn check_purity(&mut self)
    where
        N: Clone,
    {
        self.clone_for_purity_check = Some(N::clone);
        self.is_instrumented = true;
    }

    /// The first handler that gave two results for the same input.
    pub const fn impurity(&self) -> Option<&Impurity> {
        self.impurity.as_ref()
    }

    /// Calls a handler on the node and on a copy, and compares the results.
    #[cold]
    pub(super) fn call_twice(
        &mut self,
        id: NodeId,
        call: Call<N::Protocol>,
        clone_node: fn(&N) -> N,
    ) {
        let slot = &self.nodes[id.index()];
        let Some(node) = &slot.node else { return };
        // A copy would replay all earlier calls each time.
        if node.copies_by_replay() {
            return self.call_once(id, call);
        }

        // The copy needs the same random draws, and must not count its probes a second time.
        let copy = clone_node(node);
        let stream = slot.stream.clone();
        let shared = SharedState {
            sites: self.shared.sites.clone(),
            machines: self.shared.machines.clone(),
            ..SharedState::default()
        };
        self.call_once(id, call.clone());
        self.compare_with_copy(id, copy, stream, shared, call);
    }

    /// Makes the same call on the copy and compares the results.
    fn compare_with_copy(
        &mut self,
        id: NodeId,
        mut copy: N,
        mut stream: Stream,
        mut shared: SharedState,
        call: Call<N::Protocol>,
    ) {
        let writes = self.effects.iter().filter(|effect| matches!(effect, Effect::Write(_)));
        let writes = writes.count() as u64;
        let slot = &self.nodes[id.index()];
        let now = slot.clock.read(self.now);
        let mut effects = Vec::new();
        let described = format!("{}({call:?})", call.handler());
        let mut ctx = Context {
            id,
            node_count: self.nodes.len() as u32,
            topology: self.network.topology(),
            now,
            true_now: self.now,
            wall_clocks: &self.wall_clocks,
            fault_flags: FaultFlags::default(),
            // The original has already run, so its writes are subtracted.
            written: Position(slot.issued.0 - writes),
            is_first_attempt: call.is_first_attempt(),
            bugs: &self.bugs,
            stream: &mut stream,
            randomness: &mut self.randomness,
            shared: &mut shared,
            effects: Effects::Known(&mut effects),
            choices: None,
            tape: None,
        };
        copy.on_call(call, &mut ctx);
        if let Some(node) = self.nodes[id.index()].node.take() {
            self.report_difference(id, || described, &copy, &effects, &node);
            self.nodes[id.index()].node = Some(node);
        }
    }

    /// Keeps the first difference between a node, whose effects are in the buffer, and its copy.
    pub(super) fn report_difference(
        &mut self,
        node: NodeId,
        handler: impl FnOnce() -> String,
        copy: &N,
        copy_effects: &[Effect<N::Protocol>],
        original: &N,
    ) {
        let index = self.effects.iter().zip(copy_effects).position(|(a, b)| a != b);
        let difference = match index {
            Some(i) => format!("{:?} against {:?}", self.effects[i], copy_effects[i]),
            None if self.effects.len() != copy_effects.len() => {
                format!("{} effects against {}", self.effects.len(), copy_effects.len())
            }
            None if Digest::of(original) != Digest::of(copy) => String::from("the node's state"),
            None => return,
        };
        if self.impurity.is_none() {
            let event = self.step.number;
            self.impurity = Some(Impurity { event, node, handler: handler(), difference });
        }
    }
}

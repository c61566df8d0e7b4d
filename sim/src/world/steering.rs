//! What a world offers for searches that steer it from event to event.

use crate::nodes::context::{Context, Effects, FaultFlags, SharedState};
use crate::nodes::node::{Node, Protocol, Start};
use crate::randomness::random::{Domain, Stream, StreamId};
use crate::storage::Journal;
use crate::support::id::NodeId;
use crate::time::SimTime;

use super::World;

impl<N: Node> World<N> {
    /// Crashes the node of the next handler after so many of its effects. `None` withdraws that.
    #[doc(hidden)]
    pub fn crash_inside_next(&mut self, after_effects: Option<u32>) {
        self.crash_inside = after_effects.map(|after| (None, after));
    }

    /// Moves the time forward without an event. Panics if anything is due by then.
    #[doc(hidden)]
    pub fn idle_until(&mut self, time: SimTime) {
        let is_idle = self.next_time().is_none_or(|next| next > time);
        assert!(is_idle && time >= self.now, "only idle time can be skipped");
        self.now = time;
    }

    /// The state that a node would have if it restarted now, with these records on its disk. The run does not change.
    #[doc(hidden)]
    pub fn restarted_copy(&self, id: NodeId, records: Vec<<N::Protocol as Protocol>::Record>) -> N {
        let slot = &self.nodes[id.index()];
        let journal = Journal::recovered(records, slot.issued);
        let incarnation = slot.incarnation + 1;
        let mut ctx = Context {
            id,
            node_count: self.node_count(),
            topology: self.network.topology(),
            now: self.clock(id),
            true_now: self.now,
            wall_clocks: &self.wall_clocks,
            fault_flags: FaultFlags::default(),
            written: slot.issued,
            is_first_attempt: false,
            bugs: &self.bugs,
            stream: &mut Stream::new(StreamId::new(Domain::Node, id.0, incarnation)),
            randomness: &mut self.randomness.clone(),
            shared: &mut SharedState::default(),
            effects: Effects::Known(&mut vec![]),
            choices: None,
            tape: None,
        };
        let start = Start { id, config: &slot.config, incarnation, journal: (&journal).into() };
        N::on_start(start, &mut ctx)
    }
}

//! Rolling upgrades and rollbacks.

use orrery_sim::plan::{Action, Target, Trigger, Version};
use orrery_sim::{Duration, DurationRange, NodeId};

use super::{Faults, purpose, stream};

impl Faults<'_> {
    /// Upgrades nodes one by one, in a random order. Half of the runs then roll back, and half of those upgrade again. Each pass
    /// may stop after any node, so runs also end with mixed versions.
    pub(super) fn upgrades(&mut self) {
        let Some(new) = &self.case.new_version else { return };
        let draw = &mut stream(self.randomness, purpose::UPGRADES);
        let passes = if new.is_one_way { 1 } else { [1, 1, 2, 3][draw.below(4) as usize] };
        let mut versions = vec![Version::Old; self.case.nodes as usize];
        let mut actions = vec![];
        for version in [Version::New, Version::Old, Version::New].into_iter().take(passes) {
            let mut left: Vec<NodeId> =
                NodeId::all(self.case.nodes).filter(|id| versions[id.index()] != version).collect();
            let all = left.len() as u64;
            let count = if all == 0 || draw.below(2) == 0 { all } else { 1 + draw.below(all) };
            for _ in 0..count {
                let node = left.swap_remove(draw.below(left.len() as u64) as usize);
                versions[node.index()] = version;
                actions.push(Action::install(Target::Node(node), version));
            }
        }
        // Some upgrades take all the time of the faults, and some are over within one timeout.
        let phase = self.swarm.until.since(self.swarm.from);
        let length = Duration::from_nanos(phase.as_nanos() >> draw.below(5));
        let mut up_to = |most| draw.between(DurationRange::new(Duration::ZERO, most));
        let start = self.swarm.from.saturating_add(up_to(phase.saturating_sub(length)));
        let mut times: Vec<_> =
            actions.iter().map(|_| start.saturating_add(up_to(length))).collect();
        times.sort_unstable();
        for (time, action) in times.into_iter().zip(actions) {
            self.push(None, Trigger::At(time), action);
        }
    }
}

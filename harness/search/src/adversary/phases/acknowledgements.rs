//! Reads on copies of a run. A later write would hide that an acknowledged one is lost, and a read in the run itself would
//! repair what the next phase needs.

use orrery_sim::NodeId;

use super::phase::{Cut, Phase};
use super::walk::Walk;
use crate::adversary::episode::Episode;
use crate::adversary::odds;

impl Walk<'_> {
    /// Tests the operation that `group` has just completed.
    pub(super) fn test_acknowledgement(&mut self, group: &[NodeId]) {
        if self.dice().percent(odds::phases::READS_AFTER_SUCCESS) {
            self.on_copy(|walk| {
                let other = walk.other_majority(group);
                if walk.game.arena.allows_restarts()
                    && walk.dice().percent(odds::phases::RESTARTS_PARTICIPANTS)
                {
                    for node in group {
                        walk.game.restart(*node);
                    }
                }
                walk.isolate(&other);
                walk.work(&Phase::reading(&other));
            });
        }
        // Those who took no part, such as a deposed leader, must not answer from their old state.
        let outsiders: Vec<NodeId> = self.game.nodes().filter(|id| !group.contains(id)).collect();
        if !outsiders.is_empty() && self.dice().percent(odds::phases::READS_AT_OUTSIDERS) {
            self.on_copy(|walk| {
                let old_responses = walk.dice().pick(odds::phases::OLD_RESPONSES_FOR_OUTSIDERS);
                walk.isolate(&outsiders);
                walk.work(&Phase {
                    old_responses,
                    cut: Cut::AfterStart(4),
                    ..Phase::reading(&outsiders)
                });
            });
        }
    }

    /// Whether a copy shall read before `group` writes.
    pub(super) fn should_read_first(&mut self, group: &[NodeId]) -> bool {
        group.len() >= self.majority()
            && self.game.successes_since(0) > 0
            && self.dice().percent(odds::phases::READS_BEFORE_WRITE)
    }

    /// Lets `group` read in `before`, the state in which it has just been asked to write.
    pub(super) fn read_before_write(&mut self, before: Episode, group: &[NodeId]) {
        self.on_other(before, |walk| {
            walk.work(&Phase::reading(group));
        });
    }
}

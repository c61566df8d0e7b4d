//! Upgrades and rollbacks in episodes.

use orrery_sim::plan::{Action, Target, Version};
use orrery_sim::{Node, NodeId};

use super::episode::{Choice, Game};
use super::faults::Fault;

impl Game<'_> {
    fn other_version(&self, id: NodeId) -> Version {
        self.world().installed(id).map_or(Version::New, Version::other)
    }

    /// Upgrades a node, or rolls it back.
    pub(super) fn change_version(&mut self, id: NodeId) {
        self.play(Choice::Fault(Fault::Install(self.other_version(id)), id));
    }

    /// Installs a version if the rules allow it. A healthy cluster is upgraded even if it tolerates no fault.
    pub(super) fn install(&mut self, version: Version, id: NodeId) {
        let works = |id| self.world().node(id).is_some_and(|node| !node.is_recovering());
        if self.arena.installable.contains(&version)
            && self.other_version(id) == version
            && (self.may_be_down(id) || self.nodes().all(works))
        {
            self.act(&Action::install(Target::Node(id), version));
            if self.world().is_upgrading() && self.step() {
                self.sever(id, None);
                self.step();
            }
        }
    }
}

//! Upgrades and rollbacks in episodes.

use orrery_sim::plan::{Action, Target, Version};
use orrery_sim::{Node, NodeId};

use super::decision::Decision;
use super::dice::Dice;
use super::episode::Game;
use super::faults::Fault;
use super::odds;

impl Game<'_> {
    fn other_version(&self, id: NodeId) -> Version {
        self.world().installed(id).map_or(Version::New, Version::other)
    }

    /// Upgrades all nodes at the start of some episodes. Otherwise the new version would rarely write what is written only once.
    pub(super) fn draw_first_version(&mut self, dice: &mut Dice) {
        if !self.arena.installable.is_empty() && dice.percent(odds::world::STARTS_UPGRADED) {
            for id in self.nodes() {
                self.play(Decision::Fault(Fault::Install(Version::New), id));
            }
        }
    }

    /// Upgrades the actor, or rolls it back. Some other nodes may follow.
    pub(super) fn change_version(&mut self, actor: NodeId, dice: &mut Dice) {
        let version = self.other_version(actor);
        let share = dice.pick(odds::world::FURTHER_UPGRADES);
        for id in self.nodes() {
            if id == actor || dice.percent(share) {
                self.play(Decision::Fault(Fault::Install(version), id));
            }
        }
    }

    /// Installs a version if the rules allow it. A healthy cluster is upgraded even if it tolerates no fault.
    pub(super) fn install(&mut self, version: Version, id: NodeId) {
        let works = |id| self.world().node(id).is_some_and(|node| !node.is_recovering());
        if self.arena.installable.contains(&version)
            && self.other_version(id) == version
            && (self.may_be_down(id) || self.nodes().all(works))
        {
            self.act(Action::install(Target::Node(id), version));
            // An upgrade is a crash and a restart. The node's connections break between the two.
            if self.world().is_upgrading() && self.step() {
                self.lose_in_flight(id, None);
                self.step();
            }
        }
    }
}

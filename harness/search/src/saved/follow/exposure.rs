//! Crashes between a response or a message and its sync. A fix that syncs too late leaves only this moment for the saved loss.

use orrery_sim::erased::AnyNode;
use orrery_sim::plan::{Action, Target};
use orrery_sim::step::Outcome;
use orrery_sim::{NodeId, World};

use super::Follower;

/// An event in which a node has told something while it had unsynced writes.
#[derive(Clone, Copy)]
pub(in crate::saved) struct Exposure {
    pub event: u64,
    pub is_response: bool,
    node: NodeId,
}

impl Exposure {
    /// The last event, if it is one.
    pub(super) fn of(world: &World<AnyNode>) -> Option<Self> {
        let step = world.last();
        let node = step.handled_by?;
        let is_response = !step.ended.is_empty();
        let has_told =
            is_response || step.outcomes.iter().any(|it| matches!(it, Outcome::Sent { .. }));
        let journal = world.journal(node);
        (has_told && journal.written() > journal.synced()).then_some(Self {
            event: step.number,
            is_response,
            node,
        })
    }
}

impl Follower<'_> {
    /// Notes the exposure, and crashes its node if the way says so.
    pub(super) fn expose(&mut self, exposure: Exposure) {
        self.exposures.push(exposure);
        let Some(crash) = self.way.early_crash.filter(|crash| crash.event == exposure.event) else {
            return;
        };
        if let Some(seed) = crash.seed {
            self.act(Action::Reseed(seed));
        }
        self.act(Action::Crash { node: Target::Node(exposure.node), after_effects: None });
        let restart = Action::Restart(Target::Node(exposure.node));
        self.keep_order(&restart);
        self.act(restart);
    }
}

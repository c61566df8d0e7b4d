//! Relates the options of an experiment to the fault model that its protocol has registered.

use orrery_harness::{Case, Definition, RunOptions, Runner};
use orrery_sim::NodeId;
use orrery_sim::ledger::Family;
use orrery_sim::plan::Action;
use orrery_sim::registration::FaultModel;
use orrery_sim::step::Event;

use super::fault::{self, Fault, Kind};
use super::names::builtin_registry;
use super::plan::{clock_change, nodes_and_change};
use super::spans::Effect;
use crate::cases::catalogue::Catalogue;
use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;
use crate::document::error::Problems;

/// The fault model of the protocol of `case`, for its parameters and its size.
fn model_of(case: &Case, definition: &dyn Definition) -> Option<FaultModel> {
    Some(definition.with(&case.parameters).ok()?.fault_model(case.nodes))
}

/// Whether the fault model of `case` has no fault of nodes or links that a swarm could draw.
pub(super) fn tolerates_no_faults(case: &Case, definition: &dyn Definition) -> bool {
    let usual = [Family::Crash, Family::Pause, Family::Partition, Family::Loss, Family::Delay];
    model_of(case, definition).is_some_and(|model| {
        let can_occur = |family: Family| model.down_at_most > 0 || !family.traits().takes_node_away;
        !usual.into_iter().any(|family| model.families.contains(&family) && can_occur(family))
    })
}

impl Scenario {
    /// The options among `overrides` under which even the correct protocol of this base can fail.
    #[doc(hidden)]
    pub fn outside_fault_model<'o>(&self, overrides: &'o [Override]) -> Vec<&'o Override> {
        let Some(exceeded) = self.exceeded_families(overrides) else { return vec![] };
        let is_outside = |change: &&Override| {
            self.families_of(change).iter().any(|family| exceeded.contains(family))
        };
        overrides.iter().filter(is_outside).collect()
    }

    /// The families that the fault model of this base lacks, and those whose limits the run exceeds. `None` for another scenario.
    fn exceeded_families(&self, overrides: &[Override]) -> Option<Vec<Family>> {
        if Catalogue::builtin().base(self.name())?.text() != self.text() {
            return None;
        }
        let registry = builtin_registry();
        let case = self.case(&registry, None, overrides, &[]).ok()?;
        let definition = registry.get(&case.protocol)?.definition();
        let model = model_of(&case, definition)?;

        let has_too_many_down = most_nodes_away(&case, definition)? > model.down_at_most;
        let drifts_too_much = case.plan.items.iter().any(|item| {
            matches!(item.action, Action::ClockRate { ppb, .. } if ppb.unsigned_abs() > model.drift_ppb)
        });
        let is_exceeded = |family: &Family| {
            !model.families.contains(family)
                || (has_too_many_down && family.traits().takes_node_away)
                || (drifts_too_much && *family == Family::Clock)
        };
        Some(Family::ALL.into_iter().filter(is_exceeded).collect())
    }

    /// The families of the faults that an option causes.
    fn families_of(&self, change: &Override) -> Vec<Family> {
        match change.option() {
            Some("loss") => vec![Family::Loss],
            Some("latency") => vec![Family::Delay],
            _ => {
                let document = self.document_with(std::slice::from_ref(change));
                let faults = fault::read_all(&document, &mut Problems::default());
                faults.iter().flat_map(families_of_fault).collect()
            }
        }
    }
}

fn families_of_fault(fault: &Fault) -> Vec<Family> {
    match fault.kind {
        Kind::Partition | Kind::Cut => vec![Family::Partition],
        Kind::Crash if !fault.when.has_end() => vec![Family::Crash],
        Kind::Crash | Kind::Restart => vec![Family::Crash, Family::Restart],
        Kind::Pause => vec![Family::Pause],
        Kind::Wipe => vec![Family::Amnesia],
        Kind::Loss => vec![Family::Loss],
        Kind::Latency => vec![Family::Delay],
        Kind::Clock => match clock_change(nodes_and_change(&fault.who).1) {
            Some(Effect::Jump(_)) => vec![Family::ClockJump],
            _ => vec![Family::Clock],
        },
    }
}

/// The largest number of nodes that are down or paused at one time. Only the run shows which nodes the roles select.
fn most_nodes_away(case: &Case, definition: &dyn Definition) -> Option<u32> {
    let mut runner = Runner::new(definition, case, &RunOptions::default()).ok()?;
    let mut most = 0;
    while runner.step() {
        let world = runner.world();
        if let Event::Action(_) = world.last().event {
            let is_away = |id: &NodeId| world.node(*id).is_none() || world.is_paused(*id);
            most = most.max(NodeId::all(case.nodes).filter(is_away).count() as u32);
        }
    }
    Some(most)
}

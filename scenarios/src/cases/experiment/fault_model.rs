//! Relates the options of an experiment to the fault model that its protocol has registered.

use orrery_harness::Subject;
use orrery_run::protocol::Definition;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, RunOptions};
use orrery_sim::NodeId;
use orrery_sim::ledger::Family;
use orrery_sim::plan::Action;
use orrery_sim::registration::FaultModel;
use orrery_sim::step::Event;

use super::fault::{self, Fault, Kind};
use super::named_base::is_builtin;
use super::names::builtin_registry;
use super::plan::{clock_change, nodes_and_change};
use super::spans::Effect;
use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;
use crate::document::error::Problems;

/// The fault model of the protocol of `case`, for its parameters and the size that its seed draws.
fn model_of(case: &Case, definition: &dyn Definition) -> Option<FaultModel> {
    Some(definition.with(&case.parameters).ok()?.fault_model(case.drawn_nodes()))
}

/// Whether the fault model of `case` has no fault of nodes or links that a swarm could draw.
pub(super) fn tolerates_no_faults(case: &Case, definition: &dyn Definition) -> bool {
    let usual = [Family::Crash, Family::Pause, Family::Partition, Family::Loss, Family::Delay];
    model_of(case, definition).is_some_and(|model| {
        let can_occur = |family: Family| model.down_at_most > 0 || !family.traits().takes_node_away;
        !usual.into_iter().any(|family| model.families.contains(&family) && can_occur(family))
    })
}

/// How a run goes beyond the fault model of its protocol.
pub(super) struct Excess {
    /// The families that the model lacks, and that of clocks if they drift too much.
    pub foreign: Vec<Family>,
    /// The largest number of nodes that are down or paused at one time.
    pub most_away: u32,
    /// The number of such nodes that the model allows.
    pub away_at_most: u32,
}

impl Excess {
    /// It makes the run. `None` for a protocol of a user, which may have the default model only because it states none.
    pub(super) fn of(case: &Case, subject: &Subject) -> Option<Self> {
        if !is_builtin(subject) {
            return None;
        }
        let model = model_of(case, subject.definition())?;
        let drifts_too_much = case.plan.items.iter().any(|item| {
            matches!(item.action, Action::ClockRate { ppb, .. } if ppb.unsigned_abs() > model.drift_ppb)
        });
        let is_foreign = |family: &Family| {
            !model.families.contains(family) || (drifts_too_much && *family == Family::Clock)
        };
        Some(Self {
            foreign: Family::ALL.into_iter().filter(is_foreign).collect(),
            most_away: most_nodes_away(case, subject.definition())?,
            away_at_most: model.down_at_most,
        })
    }
}

impl Scenario {
    /// The options among `overrides` under which even the correct protocol can fail.
    #[doc(hidden)]
    pub fn outside_fault_model<'o>(&self, overrides: &'o [Override]) -> Vec<&'o Override> {
        let registry = builtin_registry();
        let case = self.case(&registry, None, overrides, &[]).ok();
        let excess = case.and_then(|case| Excess::of(&case, registry.get(&case.protocol)?));
        excess.map_or_else(Vec::new, |excess| self.options_beyond(&excess, overrides))
    }

    /// The options among `overrides` that have a part in `excess`.
    pub(super) fn options_beyond<'o>(
        &self,
        excess: &Excess,
        overrides: &'o [Override],
    ) -> Vec<&'o Override> {
        let mut families = excess.foreign.clone();
        if excess.most_away > excess.away_at_most {
            families.extend(Family::ALL.into_iter().filter(|it| it.traits().takes_node_away));
        }
        self.options_of_families(&families, overrides)
    }

    /// The options among `overrides` that cause a fault of one of these families.
    pub(super) fn options_of_families<'o>(
        &self,
        families: &[Family],
        overrides: &'o [Override],
    ) -> Vec<&'o Override> {
        let causes_one = |change: &&Override| {
            self.families_of(change).iter().any(|family| families.contains(family))
        };
        overrides.iter().filter(causes_one).collect()
    }

    /// The families of the faults that an option causes.
    fn families_of(&self, change: &Override) -> Vec<Family> {
        match change.key.as_str() {
            "loss" | "link.loss" => vec![Family::Loss],
            "latency" | "link.latency" => vec![Family::Delay],
            "link.duplicate" => vec![Family::Duplication],
            _ if change.fault().is_none() => vec![],
            _ => {
                let document = self.document_with(std::slice::from_ref(change));
                let faults = fault::read_all(&document, &mut Problems::default());
                // The others are those of the file.
                let typed = faults.iter().filter(|fault| fault.tree.place.is_argument());
                typed.flat_map(families_of_fault).collect()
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
            most = most.max(NodeId::all(world.node_count()).filter(is_away).count() as u32);
        }
    }
    Some(most)
}

//! Assertions stop a run at a bug's first wrong step. A run with a planted bug, or with a
//! disk or node that violates the fault model, is meant to show the harm. It checks them only if the scenario names them.
//!
//! The runner decides this, because a monitor sees neither the bugs nor the fault model.

use orrery_sim::ledger::{Family, Group};

use crate::verdict::properties::PropertyKind;

use super::Runner;

impl Runner {
    /// Stops checking the assertions if they do not apply to the rest of the run.
    pub(super) fn review_assertions(&mut self) {
        let Some(reason) = self.why_assertions_do_not_apply() else { return };
        let names = self.monitors.assertions();
        if self.case.checks.invariants.is_some() || names.is_empty() {
            return;
        }
        self.disabled_assertions = Some(PropertyKind::Invariant.not_checked("Assertions", &reason));
        self.monitors.retain(&|name| !names.contains(&name));
    }

    fn why_assertions_do_not_apply(&self) -> Option<String> {
        if self.world.events() == 0 && !self.case.bugs.is_empty() {
            return Some("they would stop a planted bug early".into());
        }
        let ledger = self.world.ledger();
        let is_outside = |family: &Family| {
            ledger.tally(*family).applied > 0
                && matches!(
                    family.traits().group,
                    Some(Group::Amnesia | Group::Rot | Group::Byzantine)
                )
                && !self.definition.fault_model(self.case.nodes).families.contains(family)
        };
        let family = Family::ALL.into_iter().find(is_outside)?;
        Some(format!("`{}` is outside the fault model", family.name()))
    }
}

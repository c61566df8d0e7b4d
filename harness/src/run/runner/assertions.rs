//! Invariants whose names end in `Assertions` stop a run at a bug's first wrong step. A run with a planted bug, or with a
//! disk or node that breaks the fault model, is meant to show the harm. It checks them only if the scenario names them.

use orrery_sim::ledger::{Family, Group};

use crate::run::properties::PropertyKind;

use super::Runner;

impl Runner {
    /// Stops checking the assertions if they do not apply to the rest of the run.
    pub(super) fn review_assertions(&mut self) {
        let Some(reason) = self.why_assertions_do_not_apply() else { return };
        if self.case.checks.invariants().is_some() || self.definition.is_property_test() {
            return;
        }
        let is_assertion = |name: &str| name.ends_with(" Assertions");
        let names = self.monitors.names().into_iter().filter(|name| is_assertion(name));
        self.set_aside.extend(names.map(|name| PropertyKind::Invariant.not_checked(name, &reason)));
        self.monitors.retain(&|name| !is_assertion(name));
    }

    fn why_assertions_do_not_apply(&self) -> Option<String> {
        if self.world.events() == 0 && !self.case.bugs.is_empty() {
            return Some("a planted bug runs on to its harm".into());
        }
        let is_outside = |family: &Family| {
            0 < self.world.ledger().tally(*family).applied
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

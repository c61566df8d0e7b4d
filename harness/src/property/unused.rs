//! The settings of a test that an exploration cannot use. It refuses some, and names the others.

use orrery_run::protocol::Testable;
use orrery_run::spec::{Goal, Lasting};
use orrery_search::explore::Faults;
use orrery_sim::ledger::Group;

use super::PropertyTest;

impl<N: Testable> PropertyTest<N> {
    /// Returns an error if an exploration with these faults would test something else than the test describes.
    pub(super) fn check_explorable(&self, faults: Faults) -> Result<(), String> {
        let (what, method) = if self.case.new_version.is_some() {
            ("upgrade nodes", "upgrade_to")
        } else if self.connect.is_some() {
            ("make or break connections", "connection_timeouts")
        } else if self.has_connections {
            ("make or break connections", "connections")
        } else if faults.crashes > 0 && self.claims.faults.stated_limit() == Some(0) {
            ("crash a node while none may be down", "down_at_most(0)")
        } else {
            return Ok(());
        };
        Err(format!("an exploration cannot {what}: leave out `.{method}`, or use `.hunt`"))
    }

    /// The methods and the groups of faults that need time or chance, or that the bounds rule out.
    pub(super) fn left_to_runs(&self, faults: Faults) -> Vec<String> {
        let checks = &self.case.checks;
        let converges = |goal: &Goal| checks.converging(&goal.name).is_some();
        let administration = checks.administration.clone();
        let has_goal = |kind| {
            checks.goals.iter().any(|goal| !converges(goal) && checks.lasting(&goal.name) == kind)
        };
        let draws = |method| self.claims.drawing_methods.contains(&method);
        let has_moments = !self.case.plan.items.is_empty();
        let methods = [
            ("after_heal", has_goal(None)),
            ("stays_after_heal", has_goal(Some(Lasting::Stays))),
            ("recurs_after_heal", has_goal(Some(Lasting::Recurs))),
            ("converges", checks.goals.iter().any(converges)),
            ("administration", !administration.requests.is_empty()),
            ("members", !administration.members.is_empty()),
            ("sometimes", !checks.sometimes.is_empty()),
            ("oracles", checks.has_oracles),
            ("faults_for", self.storm.is_some()),
            ("outages", self.claims.outages.is_some()),
            ("aimed", self.aimed > 0 && !has_moments),
            ("aim_at", has_moments),
            ("heals_only_a_core", self.case.liveness.is_some()),
            ("swarm", draws("swarm")),
            ("disks", draws("disks")),
        ];
        let used = methods.iter().filter(|(_, is_used)| *is_used);
        let mut names: Vec<String> = used.map(|(name, _)| format!("`.{name}`")).collect();
        for method in ["plan", "links"] {
            if draws(method) {
                names.push(format!("the faults of `.{method}`"));
            }
        }
        for group in self.claims.design.all_faults(&self.claims.faults).named() {
            let is_explored = match group {
                Group::Crash => faults.crashes > 0,
                Group::Message => faults.drops > 0 || faults.duplicates > 0,
                _ => false,
            };
            if !is_explored {
                names.push(format!("`{group:?}`"));
            }
        }
        names
    }
}

//! Finds the options that have made a correct protocol fail, because their faults are outside its fault model.
//!
//! Several options can be outside the model, while only one causes the failure. For example, `--crash n5@3s --pause n4@3s..4s --wipe n3@3s`
//! takes too many servers of Raft away, but only the wipe breaks a rule. So an option is blamed only if the failure needs it.

use orrery_run::verdict::{Failure, Report, Verdict};
use orrery_sim::text::plural;

use super::fault_model::Excess;
use super::trial::{Trial, typed, without};
use crate::cases::catalogue::Catalogue;
use crate::cases::overrides::Override;

/// Without its fault, a run goes on. It may take so many times the events of the failed run, and [`SPARE_EVENTS`] more.
const PATIENCE: u64 = 4;
const SPARE_EVENTS: u64 = 20_000;

impl Trial<'_> {
    /// The note for a run that has failed with `report`, if faults outside the model have caused that.
    pub fn blame(&self, report: &Report) -> Option<String> {
        let failure = report.violation.as_ref()?;
        if report.verdict != Verdict::Fail || !self.overrides.iter().any(may_be_fault) {
            return None;
        }
        let excess = self.excess(self.overrides)?;
        let suspects = self.scenario.options_beyond(&excess, self.overrides);
        let max_events = report.events.saturating_mul(PATIENCE).saturating_add(SPARE_EVENTS);
        let needed = self.needed_options(suspects, failure, max_events);

        // With fewer faults, the number of nodes that are down can be within the model again.
        let excess = if needed == self.overrides { excess } else { self.excess(&needed)? };
        self.describe(&excess, &needed)
    }

    /// The note for a failure that a search has found, if the options have faults outside the model. A search steers its runs, so no
    /// repetition without an option can show whether the failure needs it.
    pub fn blame_for_search(&self) -> Option<String> {
        if !self.overrides.iter().any(may_be_fault) {
            return None;
        }
        self.describe(&self.excess(self.overrides)?, self.overrides)
    }

    /// How the run with `overrides` exceeds the fault model. `None` if it has a planted bug, which is the likelier cause.
    fn excess(&self, overrides: &[Override]) -> Option<Excess> {
        let (subject, case) = self.case(overrides).filter(|(_, case)| case.bugs.is_empty())?;
        Excess::of(&case, subject)
    }

    /// The typed options, without those `suspects` that the failure does not need.
    fn needed_options(
        &self,
        mut suspects: Vec<&Override>,
        failure: &Failure,
        max_events: u64,
    ) -> Vec<Override> {
        let mut needed = self.overrides.to_vec();
        // A restart depends on the crash before it, so it must go first.
        suspects.reverse();
        // Of `--wipe n1@2s --wipe n2@5s`, each would break the rule. The first pass drops the second, which comes after the failure.
        for must_keep_time in [true, false] {
            suspects.retain(|suspect| {
                let others = without(&needed, suspect);
                let other_failure = self.run(&others, max_events).and_then(|run| run.violation);
                let still_fails = other_failure.is_some_and(|other| {
                    other.rule == failure.rule
                        && (other.time_ns == failure.time_ns || !must_keep_time)
                });
                if still_fails {
                    needed = others;
                }
                !still_fails
            });
        }
        needed
    }

    fn describe(&self, excess: &Excess, needed: &[Override]) -> Option<String> {
        const CONSEQUENCE: &str = "so this can fail without a bug";
        let case = self.case(needed)?.1;
        let is_base = Catalogue::builtin().base(self.scenario.name()).is_some();
        let name = if is_base { self.scenario.name() } else { &case.protocol };

        let foreign = self.scenario.options_of_families(&excess.foreign, needed);
        if !foreign.is_empty() {
            let verb = if foreign.len() == 1 { "is" } else { "are" };
            return Some(format!(
                "{} {verb} outside the fault model of `{name}`, {CONSEQUENCE}",
                listed(&foreign)
            ));
        }
        let options = self.scenario.options_beyond(excess, needed);
        if options.is_empty() {
            return None;
        }
        let allowed = match excess.away_at_most {
            0 => String::from("none"),
            most => most.to_string(),
        };
        Some(format!(
            "with {}, the run has {} down or paused at one time; the fault model of `{name}` allows {allowed}, {CONSEQUENCE}",
            listed(&options),
            plural(excess.most_away, "node"),
        ))
    }
}

fn may_be_fault(change: &Override) -> bool {
    change.gives_faults() || change.key.ends_with("latency")
}

fn listed(options: &[&Override]) -> String {
    options.iter().map(|option| typed(option)).collect::<Vec<_>>().join(" and ")
}

//! Decides whether a run has checked the saved rule.

use orrery_run::protocol::Definition;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, Checks, RunOptions};
use orrery_run::verdict::{
    Failure, FailureKind, PropertyKind, PropertyResult, PropertyStatus, Report, Verdict,
    is_same_rule,
};
use orrery_sim::plan::Trigger;

use super::follow::Attempt;
use super::record::SavedFailure;
use super::{Fit, service};

/// The parameters of programs that name a checker program, and the rules that it applies.
const CHECKER: &str = "checker";
const RULES: &str = "rules";

/// An ordinary run that has ended.
pub(super) struct Run {
    pub case: Case,
    pub report: Report,
    pub runner: Runner,
    is_cut_short: bool,
}

impl Run {
    pub(super) fn of(definition: &dyn Definition, case: &Case) -> Result<Self, CaseError> {
        let mut runner = Runner::new(definition, case, &RunOptions::default())?;
        runner.run_to_end();
        let is_cut_short = runner.is_cut_short();
        Ok(Self { case: case.clone(), report: runner.conclude(), runner, is_cut_short })
    }

    pub(super) fn failure(&self) -> Option<&Failure> {
        self.report.failing()
    }

    /// Why the run has not passed.
    fn reason(&self) -> Option<String> {
        let failure = self.report.violation.as_ref()?;
        let fact = failure.facts.first().cloned().unwrap_or_default();
        Some(match self.report.verdict {
            Verdict::Fail => format!("the run does not satisfy `{}`: {fact}", failure.rule),
            _ => fact,
        })
    }

    /// A fault or a request of the saved run that still waits for its condition.
    fn unapplied_item(&self, attempt: &Attempt) -> Option<String> {
        let undone = self.runner.world().undone_items();
        undone.iter().filter(|place| attempt.expected_items.contains(place)).find_map(|place| {
            let item = &self.runner.case().plan.items[*place];
            let Trigger::When(predicate) = &item.trigger else { return None };
            Some(format!(
                "its `{}` waits for `{predicate}`, which never happens",
                item.action.word()
            ))
        })
    }

    /// The results that the saved rule depends on.
    fn results_of(&self, saved: &SavedFailure) -> Vec<&PropertyResult> {
        let all = || self.runner.properties().iter();
        let of_kind = |kind| all().filter(move |result| result.kind == kind);
        let name = saved.property.as_ref().unwrap_or(&saved.rule);
        let named =
            |kind| of_kind(kind).filter(|result| is_same_rule(&result.name, name)).collect();
        match saved.kind() {
            FailureKind::Goal => named(PropertyKind::Goal),
            FailureKind::Invariant if saved.property.is_some() || self.has_monitor(name) => {
                named(PropertyKind::Invariant)
            }
            // The file does not say which monitor has the rule.
            FailureKind::Invariant => of_kind(PropertyKind::Invariant).collect(),
            _ if saved.property.is_some() => named(PropertyKind::History),
            _ => of_kind(PropertyKind::History).collect(),
        }
    }

    fn has_monitor(&self, name: &str) -> bool {
        self.runner.monitors().names().iter().any(|known| is_same_rule(known, name))
    }

    fn is_rule_of_checker(&self, saved: &SavedFailure) -> bool {
        saved.kind() == FailureKind::History
            && saved.property.is_none()
            && !self.case.parameters[CHECKER].is_null()
    }

    /// What the checks of this run say about the saved rule.
    fn judge(&self, definition: &dyn Definition, saved: &SavedFailure) -> Result<Fit, CaseError> {
        if self.is_cut_short || self.failure().is_some() {
            return Ok(self.reason().map_or(Fit::Passes, Fit::NotChecked));
        }
        let mut results = self.results_of(saved);
        if matches!(saved.kind(), FailureKind::Panic | FailureKind::Purity) {
            // Every run checks these rules. The history must be checked too, since a refused request reaches no code.
            if self.runner.world().history().is_empty() {
                results.clear();
            }
        } else if self.is_rule_of_checker(saved) {
            if let Some(reason) = self.why_checker_is_undecided(definition, &saved.rule)? {
                return Ok(Fit::NotChecked(reason));
            }
        } else if results.is_empty() {
            return Ok(if self.has_monitor(&saved.rule) {
                Fit::NotChecked("the nodes never reach a state that it is about".into())
            } else {
                Fit::DoesNotFit(format!("nothing checks `{}` any more", saved.rule))
            });
        }
        // Shrinking removes the upgrades that a failure does not need. The new version then has no part in it.
        if self.case.plan.items.iter().any(|item| item.action.version().is_some()) {
            let all = self.runner.properties().iter();
            results.extend(all.filter(|result| result.kind == PropertyKind::NewVersion));
        }
        let open = results.into_iter().find(|result| result.status != PropertyStatus::Held);
        let Some(open) = open else { return Ok(Fit::Passes) };
        let reason = open.reason.clone().unwrap_or_default();
        if open.kind == PropertyKind::NewVersion {
            return Ok(Fit::NotChecked(format!("the new version is untested, because {reason}")));
        }
        Ok(Fit::NotChecked(reason))
    }

    /// A checker program gives one answer for all its rules, so it is asked again for `rule` alone.
    fn why_checker_is_undecided(
        &self,
        definition: &dyn Definition,
        rule: &str,
    ) -> Result<Option<String>, CaseError> {
        if self.report.verdict == Verdict::Pass {
            return Ok(None);
        }
        let mut case = self.case.clone();
        case.parameters[RULES] = vec![rule].into();
        case.checks = Checks::none();
        Ok(Self::of(definition, &case)?.reason())
    }
}

/// A fitted run, and what it shows if no run near it fails.
pub(super) struct Evidence {
    pub fit: Fit,
    pub run: Run,
}

impl Evidence {
    pub(super) fn of(
        definition: &dyn Definition,
        saved: &SavedFailure,
        attempt: Attempt,
    ) -> Result<Self, CaseError> {
        let run = Run::of(definition, &attempt.case)?;
        let mut fit = match run.unapplied_item(&attempt).or(attempt.refusal) {
            Some(why) => Fit::DoesNotFit(why),
            None => run.judge(definition, saved)?,
        };
        if fit == Fit::Passes
            && let Some(why) = service::why_unserved(definition, saved, &run.runner)?
        {
            fit = Fit::NotChecked(why);
        }
        Ok(Self { fit, run })
    }
}

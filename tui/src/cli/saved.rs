//! Runs a saved failure on code that may have changed since.

use orrery_harness::report::{Failure, FailureKind};
use orrery_harness::saved::Fit;
use orrery_harness::text::shell_path;
use orrery_harness::{Case, Report, Verdict};

use super::resolve::Resolved;
use super::{CliError, environment};

impl Resolved {
    /// Replaces the case of a saved failure by the one that follows it on the present code. Another seed and
    /// interventions apply to that case.
    pub(super) fn fitted(mut self) -> Result<Self, CliError> {
        let is_saved_run = !self.case.only_interventions && !self.is_real_time();
        let Some(saved) = self.scenario.saved_failure().filter(|_| is_saved_run) else {
            if is_saved_run
                && self.case.interventions.is_empty()
                && self.case.seed == self.scenario.default_seed()
            {
                self.fit = Fit::of_story(self.scenario.about(), &*self.subject, &self.case)?;
            }
            return Ok(self);
        };
        let interventions = std::mem::take(&mut self.case.interventions);
        let own = self.scenario.default_seed();
        let other = Some(std::mem::replace(&mut self.case.seed, own)).filter(|seed| *seed != own);
        let replay = saved.replay(&*self.subject, &self.case)?;
        self.fit = (interventions.is_empty() && other.is_none()).then_some(replay.fit);
        self.case = Case { interventions, seed: other.unwrap_or(replay.case.seed), ..replay.case };
        Ok(self)
    }

    /// What people must know if the run is not the saved one.
    pub(super) fn fit_remark(&self) -> Option<&'static str> {
        Some(match self.fit.as_ref()? {
            Fit::Same => return None,
            Fit::Fails => "the run has changed since this failure was saved, and it still fails",
            Fit::FailsNearby => {
                "the run has changed since this failure was saved; a run near it fails in the same way"
            }
            Fit::Passes => {
                "the saved events still happen, but no longer fail; no run near them fails either"
            }
            _ => "the saved failure does not fit the code, so its run proves nothing",
        })
    }

    /// Takes the verdict from the report of a saved failure that does not fit.
    pub(super) fn doubt_misfit(&self, report: &mut Report) {
        let Some(Fit::DoesNotFit(why)) = &self.fit else { return };
        let (command, file) = (environment::command(), shell_path(self.scenario.name()));
        let next = format!(
            "that is usual after a fix, but proves none; to search for longer: {command} hunt {file}"
        );
        report.violation = Some(Failure {
            facts: vec![why.clone(), next],
            event: report.events,
            time_ns: report.sim_ns,
            ..Failure::new(
                FailureKind::Undecided,
                "the saved failure does not fit",
                "unknown never counts as pass",
            )
        });
        (report.verdict, report.as_expected) = (Verdict::Unknown, false);
    }
}

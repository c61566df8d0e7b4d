//! Fits the case of a saved failure to the present code.

mod migrate;

use orrery_harness::Subject;
use orrery_run::spec::{Case, CaseError};
use orrery_search::saved::Fit;

use crate::cases::scenario::Scenario;

/// A case that is ready to run, and the protocol to run it with.
#[derive(Clone)]
#[non_exhaustive]
pub struct Fitted {
    /// Its reports, sessions and recordings of `case` have the verdict of `orrery run`.
    pub subject: Subject,
    /// The case.
    pub case: Case,
    /// How the scenario relates to the code, if it is a saved failure with its own seed and no interventions.
    pub fit: Option<Fit>,
}

impl Scenario {
    /// Replays this scenario if it is a saved failure, and replaces its `case` by the one that follows it on the present
    /// code. Another seed and interventions apply to that case. The case of any other scenario stays as it is.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn fit(&self, subject: &Subject, case: Case) -> Result<Fitted, CaseError> {
        let subject = subject.clone();
        if case.only_interventions {
            return Ok(Fitted { subject, case, fit: None });
        }
        let has_own_seed = case.seed == self.default_seed();
        let is_saved_run = has_own_seed && case.interventions.is_empty();
        let Some(saved) = self.saved_failure() else {
            let fit = if is_saved_run {
                migrate::fit_of_story(self.about(), &subject, &case)?
            } else {
                None
            };
            return Ok(Fitted { subject, case, fit });
        };
        let as_saved = Case { seed: self.default_seed(), interventions: vec![], ..case.clone() };
        let replay = saved.replay(&subject, &as_saved)?;
        if is_saved_run {
            let subject = subject.showing(&replay);
            return Ok(Fitted { subject, case: replay.case, fit: Some(replay.fit) });
        }
        let seed = if has_own_seed { replay.case.seed } else { case.seed };
        let case = Case { seed, interventions: case.interventions, ..replay.case };
        Ok(Fitted { subject, case, fit: None })
    }
}

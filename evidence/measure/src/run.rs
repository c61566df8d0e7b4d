//! Finds the run that a name or a token means.

use orrery_harness::{Registry, Subject};
use orrery_run::spec::{Case, RunOptions};
use orrery_run::verdict::Report;
use orrery_scenarios::{Catalogue, Override, Scenario, Token};
use orrery_search::shrink::{self, ShrinkOptions, Shrunk};

use crate::Result;

/// A run of a built-in scenario.
pub(crate) struct Run {
    pub subject: Subject,
    pub case: Case,
    token: Token,
}

impl Run {
    pub(crate) fn new(
        registry: &Registry,
        scenario: &Scenario,
        seed: Option<u64>,
        overrides: &[Override],
        bugs: &[String],
    ) -> Result<Self> {
        let mut case =
            scenario.case(registry, seed, overrides, bugs).map_err(|errors| errors.plain())?;
        let token = Token::of(scenario, case.seed, overrides, bugs);
        case.token = token.to_string();
        let subject = registry.get(&case.protocol).expect("a case has a registered protocol");
        Ok(Self { subject: subject.clone(), case, token })
    }

    pub(crate) fn of_token(registry: &Registry, token: &str) -> Result<Self> {
        let token: Token = token.parse()?;
        let (scenario, seed, overrides, bugs) = token.resolve(&Catalogue::builtin())?;
        Self::new(registry, &scenario, Some(seed), &overrides, &bugs)
    }

    /// The token that reproduces the run of `seed`.
    pub(crate) fn token(&self, seed: u64) -> String {
        let mut token = self.token.clone();
        token.seed = seed;
        token.to_string()
    }

    /// Makes the run of `seed`.
    pub(crate) fn report(&self, seed: u64) -> Result<Report> {
        let mut case = self.case.clone();
        case.seed = seed;
        Ok(self.subject.run(&case, &RunOptions::default())?)
    }

    /// Shrinks the run as `orrery shrink` does.
    pub(crate) fn shrunk(&self) -> Result<Shrunk> {
        let options = ShrinkOptions { runs: shrink::RUNS, progress: &|_, _| {} };
        Ok(shrink::shrink(&self.subject, &self.case, &options)?)
    }
}

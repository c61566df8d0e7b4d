//! Writes a case as a scenario or a plan file, with everything that was drawn or shrunk, for people to read and keep.

use orrery_harness::Registry;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_search::saved::SavedFailure;

use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;
use crate::document::error::ScenarioErrors;
use crate::format::plan_file::{Options, PlanFile, PlanFileError, checked};
use crate::format::write::case::{Words, scenario};
use crate::format::{folders, property_test};

/// Why a case cannot be written as a scenario.
#[derive(Clone, Debug, thiserror::Error)]
pub enum WriteError {
    /// There is no such protocol.
    #[error("there is no protocol `{0}`")]
    NoProtocol(String),
    /// The case cannot be run.
    #[error(transparent)]
    Case(#[from] CaseError),
    /// The file cannot be parsed.
    #[error("the scenario does not read back: {0}")]
    Unreadable(Box<ScenarioErrors>),
    /// The file would produce a different run.
    #[error(
        "the scenario reads back as another run: the file format cannot express part of it; \
         please report it"
    )]
    AnotherRun,
}

/// The text of a scenario file that reproduces exactly the run of `case`. `name` will be its path, and its `about`
/// contains these lines. The file of a failing run has a [`SavedFailure`]. The folders of programs are relative to `name`.
///
/// # Errors
/// Returns an error if the case contains something that a file cannot express.
pub fn write_case(
    case: &Case,
    name: &str,
    title: &str,
    about: &[String],
    registry: &Registry,
) -> Result<String, WriteError> {
    let subject = registry.get(&case.protocol);
    let subject = subject.ok_or_else(|| WriteError::NoProtocol(case.protocol.clone()))?;
    let of_test = property_test::case_of(subject).map(|_| property_test::for_file(case));
    let case = of_test.as_ref().unwrap_or(case);
    let read = |with_notes| {
        let words = Words { title, about, with_notes, has_relative_folders: false };
        let text = scenario(case, &words);
        let back = Scenario::from_text(name, &text)?.case(registry, None, &[], &[])?;
        Ok((words, back))
    };
    // The scenario's narration may refer to items that this one does not have.
    let (mut words, back) = read(true)
        .or_else(|_: ScenarioErrors| read(false))
        .map_err(|errors| WriteError::Unreadable(Box::new(errors)))?;
    let meant = subject.run(case, &RunOptions::default())?;
    let made = subject.run(&back, &RunOptions::default())?;
    if meant.digest != made.digest || meant.violation != made.violation {
        return Err(WriteError::AnotherRun);
    }
    let saved = SavedFailure::of(subject, &back)?;
    let portable = if subject.runs_programs() { folders::relative_to(name, case) } else { None };
    words.has_relative_folders = portable.is_some();
    let text = scenario(portable.as_ref().unwrap_or(case), &words);
    Ok(text + &saved.as_ref().map(crate::format::saved::table).unwrap_or_default())
}

impl PlanFile {
    /// The text of a plan file with the interventions of `case`. It also has the seed, the overrides and the bugs with which
    /// `scenario` gave that case, so the file alone names the run.
    ///
    /// # Errors
    /// As [`PlanFile::write`].
    pub fn write_run(
        scenario: &Scenario,
        case: &Case,
        overrides: &[Override],
        bugs: &[String],
    ) -> Result<String, PlanFileError> {
        let seed = (case.seed != scenario.default_seed()).then_some(case.seed);
        let has_tentative_goals = case.checks.has_tentative_goals
            && !case.checks.goals.is_empty()
            && scenario.is_script();
        let options = Options {
            seed,
            overrides: overrides.to_vec(),
            bugs: bugs.to_vec(),
            has_tentative_goals,
            runs_until: case.runs_until,
        };
        checked(&case.scenario, &options, case.only_interventions, &case.interventions)
    }
}

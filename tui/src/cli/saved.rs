//! Saves a failure, and runs it on code that may have changed since.

use std::io::Write as _;
use std::path::Path;

use orrery_harness::saved::Fit;
use orrery_harness::text::shell_path;
use orrery_harness::{Case, write_atomically};
use orrery_scenarios::{Fitted, Scenario, Token, write_case};

use super::resolve::Resolved;
use super::{Cli, CliError, environment};

/// Writes the failing run of `case` as a scenario. Returns its token.
pub(super) fn save(
    cli: &Cli,
    case: &Case,
    path: &Path,
    title: &str,
    about: &[String],
) -> Result<String, CliError> {
    let name = path.display().to_string();
    let failed = |why: String| CliError::Input(format!("cannot write {name}: {why}"));
    let text = write_case(case, &name, title, about, &cli.registry)
        .map_err(|error| failed(error.to_string()))?;
    write_atomically(path, |file| file.write_all(text.as_bytes()))
        .map_err(|error| failed(error.to_string()))?;
    Ok(Token::of(&Scenario::from_text(&name, &text)?, case.seed, &[], &[]).to_string())
}

impl Resolved {
    /// Fits a saved failure to the present code.
    pub(super) fn fitted(self) -> Result<Self, CliError> {
        if self.is_real_time() {
            return Ok(self);
        }
        let Fitted { subject, case, fit, .. } = self.scenario.fit(&self.subject, self.case)?;
        Ok(Self { subject, case, fit, ..self })
    }

    /// What people must know if the run is not the saved one.
    pub(super) fn fit_remark(&self) -> Option<String> {
        const CHANGED: &str = "the run has changed since this failure was saved";
        let fit = self.fit.as_ref()?;
        let rule = self.scenario.saved_failure().map_or("", |saved| saved.rule());
        let search = self.search_command();
        Some(match fit {
            Fit::Same => return None,
            Fit::Fails => format!("{CHANGED}, and it still fails"),
            Fit::FailsNearby => format!("{CHANGED}; a run near it fails in the same way"),
            Fit::FailsAnotherRule => {
                format!("this failure was saved for `{rule}`; its run now violates another rule")
            }
            Fit::Passes => format!(
                "the saved run no longer fails: `{rule}` holds in it and in the runs near it. To search for longer: {search}"
            ),
            Fit::StoryDiffers(how) => format!(
                "{CHANGED}: {how}. The file has no table `[saved]`, so its plan runs as written and may miss the bug. To search for it: {search}"
            ),
            _ => format!(
                "this run does not show whether `{rule}` holds. To search for the bug: {search}"
            ),
        })
    }

    fn search_command(&self) -> String {
        let command = environment::command();
        if self.case.parameters["raft_lab"].is_null() && self.case.parameters["kv_lab"].is_null() {
            format!("{command} hunt {}", shell_path(self.scenario.name()))
        } else {
            format!("{command} test")
        }
    }
}

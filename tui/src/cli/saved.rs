//! Saves a failure, and runs it on code that may have changed since.

use std::io::Write as _;
use std::path::{Path, PathBuf};

use orrery_harness::counterexample::Counterexample;
use orrery_harness::saved::Fit;
use orrery_harness::text::shell_path;
use orrery_harness::{Case, write_atomically};
use orrery_scenarios::{Fitted, Scenario, Token, write_case};

use super::resolve::Resolved;
use super::{Cli, CliError, environment};

/// A file name that shows the origin of a run.
pub(super) fn default_path(case: &Case) -> PathBuf {
    let name = Path::new(&case.scenario).with_extension("");
    let mut parts: Vec<String> =
        name.iter().map(|part| part.to_string_lossy().into_owned()).collect();
    parts.drain(..parts.len().saturating_sub(2));
    parts.push(case.seed.to_string());
    parts.extend(case.bugs.iter().cloned());
    let plain = |c: char| if c.is_ascii_alphanumeric() || c == '-' { c } else { '_' };
    let name: String = parts.join("-").chars().map(plain).collect();
    PathBuf::from(format!("{name}.toml"))
}

/// Writes a counterexample as a scenario, and returns its token. `origin` says how it was found.
pub(super) fn save(
    cli: &Cli,
    found: &Counterexample,
    path: &Path,
    title: &str,
    origin: &str,
) -> Result<String, CliError> {
    let case = found.case();
    let about: Vec<_> = format!("{origin}\n\n{found}").lines().map(String::from).collect();
    let name = path.display().to_string();
    let failed = |why: String| CliError::Input(format!("cannot write {name}: {why}"));
    let text = write_case(case, &name, title, &about, &cli.registry)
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
        let kind = self.subject.node_kind(&self.case);
        if kind.has_own_tester() {
            format!("{command} test")
        } else if kind.can_be_copied() {
            format!("{command} hunt {}", shell_path(self.scenario.name()))
        } else {
            format!("{command} sweep {} --seeds 0..20", shell_path(self.scenario.name()))
        }
    }
}

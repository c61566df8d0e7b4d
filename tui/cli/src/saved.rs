//! Saves a failure, and runs it on code that may have changed since.

use std::path::{Path, PathBuf};

use orrery_explain::counterexample::Counterexample;
use orrery_run::files::{write_file, write_under_free_name};
use orrery_run::spec::Case;
use orrery_run::text::shell_path;
use orrery_scenarios::{Fitted, Scenario, Token, write_case};
use orrery_search::saved::{Fit, SavedFailure};

use super::output_files::{cannot_write, numbered};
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

/// Where a failure is saved.
pub(super) enum Destination {
    /// The name that the user has chosen. It has been checked, and an earlier file there is replaced.
    Chosen(PathBuf),
    /// This name, or the next [numbered] one that has no other content.
    Free(PathBuf),
}

impl Destination {
    /// The file of `--out`, or else a free name like `default`.
    pub(super) fn of(out: Option<&Path>, default: PathBuf) -> Self {
        out.map_or(Self::Free(default), |out| Self::Chosen(out.into()))
    }
}

/// A failure in a file.
pub(super) struct SavedFile {
    pub path: String,
    pub token: String,
}

/// Writes a counterexample as a scenario. `origin` says how it was found.
pub(super) fn save(
    cli: &Cli,
    found: &Counterexample,
    destination: &Destination,
    title: &str,
    origin: &str,
) -> Result<SavedFile, CliError> {
    let case = found.case();
    let about: Vec<_> = format!("{origin}\n\n{found}").lines().map(String::from).collect();
    let (Destination::Chosen(wanted) | Destination::Free(wanted)) = destination;
    // The text depends only on the folder of the file, so it fits any number.
    let text = write_case(case, &wanted.display().to_string(), title, &about, &cli.registry)
        .map_err(|error| cannot_write(wanted, error))?;
    let written = match destination {
        Destination::Chosen(path) => write_file(path, &text).map(|()| path.clone()),
        Destination::Free(path) => write_under_free_name(|number| numbered(path, number), &text),
    };
    let path = written.map_err(|error| cannot_write(wanted, error))?.display().to_string();
    let token = Token::of(&Scenario::from_text(&path, &text)?, case.seed, &[], &[]).to_string();
    Ok(SavedFile { path, token })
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
        let saved = self.scenario.saved_failure();
        let rule = saved.map_or("", |saved| saved.rule());
        let is_of_property_test = saved.is_some_and(SavedFailure::is_of_property_test);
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
            // A hunt of this command line would lack the same properties.
            Fit::DoesNotFit(_) if is_of_property_test => format!(
                "this run does not show whether `{rule}` holds. A property test has saved it, and may have properties that this command line lacks. To open the run with them: ORRERY_TUI=1 cargo test NAME"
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

//! `--find`: asks `explore` or `hunt` whether something can happen, and prints the answer.

mod correction;
mod explore;
mod faults;
mod reading;

use std::path::Path;

use orrery_explain::counterexample::Counterexample;
use orrery_run::spec::Never;
use orrery_run::text::shell_path;
use orrery_search::explore::SearchBounds;
use serde::Serialize;

use super::counterexample::{self, COMMAND_ROWS};
use super::output::{Output, Tone};
use super::saved::{Destination, default_path, save};
use super::{Cli, CliError, Exit, environment};

pub(super) use explore::explore;
pub(super) use faults::with_faults;
pub(super) use reading::{mistakes, parse, warn};

/// The extent of an answer that has needed no search.
const NOTHING: &str = "nothing";

/// A run that a search has found.
pub(super) struct Example {
    found: Counterexample,
    /// Its file, or why that cannot be written.
    file: Result<String, CliError>,
}

impl Example {
    /// Writes the run as a scenario.
    pub(super) fn save(cli: &Cli, found: Counterexample, rule: &Never, out: Option<&Path>) -> Self {
        let default = default_path(found.case()).with_extension("found.toml");
        let destination = Destination::of(out, default);
        let title = format!("Can this happen: {}", rule.text());
        let origin = format!("Found in {}.", found.case().scenario);
        let file = save(cli, &found, &destination, &title, &origin).map(|file| file.path);
        Self { found, file }
    }
}

/// What a search says about a question.
pub(super) struct Answer<'a> {
    pub rule: &'a Never,
    /// The run that has ended the search. It may have failed otherwise, as by a panic.
    pub example: Option<Example>,
    /// The bounds within which it cannot happen.
    pub excluded: Option<SearchBounds>,
    /// How far the search has come, as in `12 states`.
    pub extent: String,
    /// Sentences on what it has left out.
    pub remarks: Vec<String>,
}

#[derive(Serialize)]
struct Json<'a> {
    find: &'a str,
    answer: &'a str,
    bounds: Option<SearchBounds>,
    searched: &'a str,
    remarks: &'a [String],
    story: Vec<String>,
    facts: &'a [String],
    file: Option<&'a str>,
}

impl<'a> Answer<'a> {
    /// "Not found", without a search. The first remark says why.
    pub(super) fn unsought(rule: &'a Never, remarks: Vec<String>) -> Self {
        Self { rule, example: None, excluded: None, extent: NOTHING.into(), remarks }
    }

    /// The exit codes are those of the rule that it never happens.
    pub(super) fn print(
        mut self,
        is_json: bool,
        is_quiet: bool,
        output: &mut Output,
    ) -> Result<Exit, CliError> {
        let (word, exit) = match &self.example {
            Some(example) if self.rule.is_violated_in(example.found.report()) => {
                self.remarks.clear();
                ("yes", Exit::NotAsExpected)
            }
            Some(_) => {
                self.remarks = vec!["The search stopped at another failure.".into()];
                ("not found", Exit::Unknown)
            }
            None if self.excluded.is_some() => ("no", Exit::AsExpected),
            None => ("not found", Exit::Unknown),
        };
        if is_json {
            output.json(&self.json(word))?;
        } else if is_quiet {
            output.line(word)?;
        } else {
            self.tell(exit == Exit::NotAsExpected, output)?;
        }
        if let Some(Example { file: Err(error), .. }) = &self.example {
            output.flush()?;
            Output::complain(&error.to_string());
        }
        Ok(exit)
    }

    fn json(&self, answer: &'static str) -> Json<'_> {
        let example = self.example.as_ref();
        let failure = example.and_then(|example| example.found.report().violation.as_ref());
        Json {
            find: self.rule.text(),
            answer,
            bounds: self.excluded,
            searched: &self.extent,
            remarks: &self.remarks,
            story: example.map(|example| example.found.story()).unwrap_or_default(),
            facts: failure.map_or(&[], |failure| &failure.facts),
            file: example.and_then(|example| example.file.as_deref().ok()),
        }
    }

    fn tell(&self, is_yes: bool, output: &mut Output) -> Result<(), CliError> {
        let mut remarks = self.remarks.iter();
        if let Some(bounds) = self.excluded {
            output.folded(&format!("no, within these bounds: {bounds}"), 2)?;
            output.line(format!("  It happens in none of {}.", self.extent))?;
        } else if !is_yes {
            let word = output.paint(Tone::Doubtful, "not found");
            if self.extent == NOTHING
                && let Some(reason) = remarks.next()
            {
                output.folded(&format!("{word}  {reason}"), 2)?;
            } else {
                output.folded(&format!("{word}  in {}", self.extent), 2)?;
            }
        }
        for remark in remarks {
            // A folded question could not be copied.
            if remark.starts_with(reading::TRY) {
                output.line(format!("  {remark}"))?;
            } else {
                output.folded(&format!("  {remark}"), 2)?;
            }
        }
        let Some(Example { found, file }) = &self.example else { return Ok(()) };
        let event = found.report().events;
        let found = if is_yes { &found.clone().into_answer(self.rule.text()) } else { found };
        counterexample::print(found, COMMAND_ROWS, output)?;
        if let Ok(file) = file {
            if output.screen().is_none() {
                output.line("")?;
            }
            let command = environment::command();
            output.line(format!("  step it:  {command} tui {} --at {event}", shell_path(file)))?;
        }
        Ok(())
    }
}

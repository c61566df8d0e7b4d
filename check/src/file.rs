//! Reads a file and judges its history, in one step.
//!
//! ```
//! use orrery_check::file::{self, Asked};
//!
//! // Two clients of a causally consistent store, in the words of Jepsen.
//! let text = r#"
//! {:process 0, :type :invoke, :f :write, :key x, :value 1}
//! {:process 0, :type :ok,     :f :write, :key x, :value 1}
//! {:process 1, :type :invoke, :f :read,  :key x, :value nil}
//! {:process 1, :type :ok,     :f :read,  :key x, :value 1}
//! "#;
//! let judged = file::judge(text.as_bytes(), &Asked::about("causal"))?;
//! assert_eq!(judged.verdict(), "holds");
//! assert_eq!(judged.format.name(), "edn");
//! # Ok::<(), orrery_check::file::FileError>(())
//! ```

use std::io::Read;

use serde::Serialize;
use thiserror::Error;

use crate::fact::Fact;
use crate::finding::{Explanation, Finding, Report, Unknown, WindowOperation};
use crate::formats::{self, Format, Reader};
use crate::linearizability::{Detail, examine_records};
use crate::picture::{Band, Picture};
use crate::record::{Place, ReadError, Value};
use crate::subject::{Checker, Options, subject, subjects};

/// The model, format and options for checking a file.
#[derive(Clone, Debug, Default)]
pub struct Asked {
    /// The name of a [checker](crate::subject::Checker).
    pub model: String,
    /// The format of the file. It is guessed if `None`.
    pub format: Option<Format>,
    /// Further options.
    pub options: Options,
}

impl Asked {
    /// Creates a request for this model, with default options.
    pub fn about(model: impl Into<String>) -> Self {
        Self { model: model.into(), ..Self::default() }
    }
}

/// The result of judging a file.
#[derive(Clone, Debug)]
pub struct Judged {
    /// The model that the history was judged against.
    pub model: &'static str,
    /// The consistency that was checked.
    pub consistency: String,
    /// The format of the file.
    pub format: Format,
    /// The result.
    pub report: Report,
    /// The faults during the run, if the file lists them.
    pub faults: Vec<Band>,
}

/// Why a file was not judged.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum FileError {
    /// There is no model of this name.
    #[error("there is no model `{asked}`: there are {}", known.join(", "))]
    Model {
        /// The name that was given.
        asked: String,
        /// The names of all models.
        known: Vec<&'static str>,
    },
    /// The file cannot be read, or an option does not suit it.
    #[error(transparent)]
    Read(#[from] ReadError),
}

/// Reads and judges a history.
///
/// # Errors
/// Returns an error if there is no such model, if the file cannot be read as a history of that
/// model, or if an option does not suit it.
pub fn judge<'a>(input: impl Read + 'a, asked: &Asked) -> Result<Judged, FileError> {
    examine(input, asked).map(|(judged, _)| judged)
}

/// Like [`judge`], but also returns a violation of linearizability in plain words.
///
/// # Errors
/// Those of [`judge`].
pub fn examine<'a>(input: impl Read + 'a, asked: &Asked) -> Result<(Judged, Vec<Fact>), FileError> {
    let Some(subject) = subject(&asked.model) else {
        let known = subjects().map(|subject| subject.name).collect();
        return Err(FileError::Model { asked: asked.model.clone(), known });
    };
    let mut facts = Vec::new();
    let judged = judge_with(input, asked, subject.name, subject.consistencies[0], |records| {
        let mut options = asked.options.clone();
        settle(subject, records, &mut options)?;
        let examined = examine_records(subject, records, &options, Detail::Explanation)?;
        facts = examined.facts;
        Ok(examined.report)
    })?;
    Ok((judged, facts))
}

/// Reads a history, and judges it with a `check` of your own for this `model`. A file without operations is *unknown*.
///
/// # Errors
/// Returns an error if the file cannot be read, or the error of `check`.
pub fn judge_with<'a>(
    input: impl Read + 'a,
    asked: &Asked,
    model: &'static str,
    default_consistency: &str,
    check: impl FnOnce(&mut Reader<'a>) -> Result<Report, ReadError>,
) -> Result<Judged, FileError> {
    let mut judged = Judged {
        model,
        consistency: asked.options.consistency.as_deref().unwrap_or(default_consistency).to_owned(),
        format: asked.format.unwrap_or(Format::Jsonl),
        report: Report::new(Finding::Unknown(Unknown::Ambiguous(EMPTY.to_owned())), 0, 0, 0),
        faults: Vec::new(),
    };
    let result = formats::read(input, asked.format).and_then(|mut records| {
        judged.format = records.format();
        judged.report = check(&mut records)?;
        judged.faults = records.faults().to_vec();
        Ok(())
    });
    match result {
        Err(error) if error.message != formats::NOTHING => Err(error.into()),
        _ => Ok(judged),
    }
}

/// The reason for a file without operations.
const EMPTY: &str = "there is no operation here, so nothing was checked: make sure that it is the right file and format";

/// Models with many keys, all of which have the same initial value.
const ALIKE: [&str; 4] = ["kv", "rw-register", "causal", "sessions"];

/// Sets options that follow from the format. In logs of Porcupine, a failed comparison is a
/// result, unless the user chose otherwise. In Jepsen, `fail` only says that the operation did
/// not take effect. In text of Plume, 0 is the initial value, which its reader turns into nil.
fn settle(subject: &Checker, records: &Reader<'_>, options: &mut Options) -> Result<(), ReadError> {
    const NAME: &str = "failed-cas";
    let has_cas = matches!(subject.name, "cas-register" | "kv");
    if records.is_logged() && has_cas && options.setting(NAME).is_none() {
        options.settings.push((NAME.to_owned(), Value::Text("differed".to_owned())));
    }
    match &options.initial {
        Some(Value::Int(0)) if records.format() == Format::Plume => options.initial = None,
        Some(map @ Value::Map(entries)) if !entries.is_empty() && ALIKE.contains(&subject.name) => {
            let message = format!(
                "all keys of `{}` begin with the same value, such as 0, and not with one each, as in `{map}`",
                subject.name
            );
            return Err(ReadError::new(Place { line: 1, column: 1 }, message));
        }
        _ => {}
    }
    Ok(())
}

impl Judged {
    /// Returns `holds`, `violated` or `unknown`.
    pub fn verdict(&self) -> &'static str {
        match self.report.finding {
            Finding::Holds(_) => "holds",
            Finding::Violated(_) => "violated",
            Finding::Unknown(_) => "unknown",
        }
    }

    /// Returns the result as text. A violation is drawn as lanes, with the faults of that time.
    pub fn text(&self) -> String {
        self.text_with(&[])
    }

    /// Like [`text`](Self::text), but a violation begins with these facts, if there are any.
    pub fn text_with(&self, facts: &[Fact]) -> String {
        match &self.report.finding {
            Finding::Violated(explanation) => {
                let mut faults = meanwhile(&self.faults, &explanation.window);
                faults.truncate(MAX_FAULTS);
                if facts.is_empty() {
                    return explanation.text(&faults);
                }
                let mut lines: Vec<String> = facts.iter().map(Fact::to_string).collect();
                let shown = explanation.window.len();
                if shown < explanation.operations {
                    lines.push(format!(
                        "Operations that show it: {shown} of {}.",
                        explanation.operations
                    ));
                }
                explanation.text_below(&lines.join("\n"), &faults)
            }
            finding => finding.to_string(),
        }
    }

    /// Returns the result as an HTML page. It shows the picture of the model if
    /// [that was requested](Options::picture), or else that of the explanation.
    pub fn html(&self) -> String {
        let report = &self.report;
        let drawn = report.picture.as_deref().cloned();
        let mut picture =
            drawn.unwrap_or_else(|| Picture::of_finding(&report.finding, std::iter::empty()));
        for (title, names) in [
            ("Weakest model violated", &report.weakest_violated),
            ("Strongest model kept", &report.strongest_kept),
        ] {
            if !names.is_empty() {
                picture.notes.push(format!("{title}: {}.", names.join(", ")));
            }
        }
        picture.bands = meanwhile(&self.faults, &picture.operations);
        picture.html()
    }

    /// Returns the result in machine-readable form.
    pub fn summary(&self) -> Summary<'_> {
        let Self { model, consistency, format, report, .. } = self;
        let explanation = match &report.finding {
            Finding::Violated(explanation) => Some(Shown::of(explanation)),
            Finding::Holds(_) | Finding::Unknown(_) => None,
        };
        Summary {
            verdict: self.verdict(),
            model,
            consistency,
            format: format.name(),
            operations: report.operations,
            keys: report.keys,
            steps: report.steps,
            summary: report.finding.summary(),
            explanation,
            strongest_kept: &report.strongest_kept,
            weakest_violated: &report.weakest_violated,
        }
    }
}

/// The largest number of faults that are drawn. More of them make lanes hard to read.
const MAX_FAULTS: usize = 6;

/// Returns the faults that were active during one of these operations.
fn meanwhile(faults: &[Band], operations: &[WindowOperation]) -> Vec<Band> {
    let from = operations.iter().map(|operation| operation.invoked.time).min().unwrap_or(0);
    let ends = operations.iter().map(|operation| operation.returned.map(|moment| moment.time));
    let to = ends.map(|end| end.unwrap_or(u64::MAX)).max().unwrap_or(0);
    let lasted = |band: &&Band| band.from <= to && band.to.is_none_or(|end| from <= end);
    faults.iter().filter(lasted).cloned().collect()
}

/// A result in machine-readable form.
#[derive(Clone, Debug, Serialize)]
pub struct Summary<'a> {
    /// `holds`, `violated` or `unknown`.
    pub verdict: &'static str,
    /// The model that the history was judged against.
    pub model: &'static str,
    /// The consistency that was checked.
    pub consistency: &'a str,
    /// The format of the file.
    pub format: &'static str,
    /// The number of operations in the history.
    pub operations: usize,
    /// The number of parts that were judged, one per key.
    pub keys: usize,
    /// How many times an operation was tried.
    pub steps: u64,
    /// The result in one or two sentences.
    pub summary: String,
    /// Why the history violates the rule.
    pub explanation: Option<Shown<'a>>,
    /// The strongest models that the history satisfies.
    pub strongest_kept: &'a [&'static str],
    /// The weakest models that the history violates.
    pub weakest_violated: &'a [&'static str],
}

/// An explanation in machine-readable form.
#[derive(Clone, Debug, Serialize)]
pub struct Shown<'a> {
    /// The rule that is violated.
    pub rule: &'static str,
    /// The kind of contradiction, by its name in the literature.
    pub pattern: &'static str,
    /// The key. `None` if the model has no keys.
    pub key: Option<&'a str>,
    /// The contradiction in one sentence.
    pub sentence: &'a str,
    /// The operations that show it, in the order of their invocations.
    pub operations: &'a [WindowOperation],
    /// The edges of a cycle.
    pub edges: &'a [crate::finding::Edge],
    /// Where the best attempt to order the operations ended.
    pub stuck: Option<&'a crate::finding::Stuck>,
    /// Whether the history would satisfy the rule without any one of the operations.
    pub is_minimal: bool,
}

impl<'a> Shown<'a> {
    fn of(explanation: &'a Explanation) -> Self {
        Self {
            rule: explanation.rule,
            pattern: explanation.pattern,
            key: explanation.key.as_deref(),
            sentence: &explanation.sentence,
            operations: &explanation.window,
            edges: &explanation.edges,
            stuck: explanation.stuck.as_ref(),
            is_minimal: explanation.is_minimal,
        }
    }
}

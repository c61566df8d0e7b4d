//! Errors in a scenario, with their location and a suggested fix.

use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use miette::{Diagnostic, LabeledSpan, NamedSource, SourceCode, SourceSpan};
use orrery_sim::suggest::did_you_mean;

/// The name under which command line arguments are shown.
const COMMAND_LINE: &str = "command line";

/// The largest number of errors to report for one file. Further ones appear after the first have been corrected.
pub(crate) const PROBLEMS_MAX: usize = 20;

/// The length of the longest line to draw.
const LINE_MAX: usize = 500;

/// The text that contains a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    /// The scenario's file.
    Scenario,
    /// A plan file or a base: its name and its text.
    OtherFile(Arc<(String, Arc<str>)>),
    /// A command line argument as typed.
    Argument(Arc<str>),
}

/// The location of a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Place {
    pub source: Source,
    /// The byte range in that text.
    pub span: Range<usize>,
}

impl Place {
    pub(crate) const fn in_file(span: Range<usize>) -> Self {
        Self { source: Source::Scenario, span }
    }

    /// The bytes `span` of the argument `--OPTION VALUE`.
    pub(crate) fn in_argument(argument: &Arc<str>, span: Range<usize>) -> Self {
        Self { source: Source::Argument(Arc::clone(argument)), span }
    }

    pub(crate) const fn is_argument(&self) -> bool {
        matches!(self.source, Source::Argument(_))
    }

    /// For sorting: the scenario first, then its plan file, then the command line.
    const fn rank(&self) -> (u8, usize) {
        let source = match self.source {
            Source::Scenario => 0,
            Source::OtherFile(_) => 1,
            Source::Argument(_) => 2,
        };
        (source, self.span.start)
    }
}

/// An error whose file is not known yet.
#[derive(Clone, Debug)]
pub(crate) struct Problem {
    pub message: String,
    pub help: Option<String>,
    pub label: Option<String>,
    pub place: Option<Place>,
    pub fix: Option<Box<Fix>>,
}

/// A replacement that corrects an error.
#[derive(Clone, Debug)]
pub(crate) struct Fix {
    wrong: String,
    right: String,
}

impl Problem {
    /// The bytes of `text` that its fix replaces, and the replacement.
    fn edit(&self, text: &str) -> Option<(Range<usize>, &str)> {
        let fix = self.fix.as_ref()?;
        let span = &self.place.as_ref()?.span;
        let start = span.start + text.get(span.clone())?.find(&fix.wrong)?;
        Some((start..start + fix.wrong.len(), &fix.right))
    }

    /// Its line of `text`, with the fixes of `all` problems in that line.
    fn corrected_line(&self, text: &str, all: &[Self]) -> Option<String> {
        let (own, _) = self.edit(text)?;
        let mut done = text[..own.start].rfind('\n').map_or(0, |newline| newline + 1);
        let end = text[own.end..].find('\n').map_or(text.len(), |rest| own.end + rest);
        let source = &self.place.as_ref()?.source;
        let beside =
            all.iter().filter(|it| it.place.as_ref().is_some_and(|place| place.source == *source));
        let mut line = String::new();
        for (wrong, right) in beside.filter_map(|it| it.edit(text)) {
            if wrong.start >= done && wrong.end <= end {
                line.extend([&text[done..wrong.start], right]);
                done = wrong.end;
            }
        }
        Some((line + &text[done..end]).trim().into())
    }

    pub(crate) fn at(place: &Place, message: impl Into<String>) -> Self {
        let place = Some(place.clone());
        Self { message: message.into(), help: None, label: None, place, fix: None }
    }

    pub(crate) fn nowhere(message: impl Into<String>) -> Self {
        Self { message: message.into(), help: None, label: None, place: None, fix: None }
    }

    pub(crate) fn help(self, help: impl Into<String>) -> Self {
        Self { help: Some(help.into()), ..self }
    }

    /// Says that `right` belongs in place of `wrong`, so that the whole corrected line or command can be shown.
    pub(crate) fn fix(self, wrong: &str, right: &str) -> Self {
        Self { fix: Some(Box::new(Fix { wrong: wrong.into(), right: right.into() })), ..self }
    }

    /// Proposes the one of `known` that `word` means, or else lists some of these `things`.
    pub(crate) fn suggest<S: AsRef<str>>(self, word: &str, known: &[S], things: &str) -> Self {
        match crate::support::usual::meant(word, known) {
            Some(right) => self.help(format!("did you mean `{right}`?")).fix(word, right),
            None => self.help(did_you_mean(word, known, things)),
        }
    }

    pub(crate) fn label(self, label: impl Into<String>) -> Self {
        Self { label: Some(label.into()), ..self }
    }
}

/// The errors found so far. Reading continues after an error, so that all errors of a file are reported together.
#[derive(Debug, Default)]
pub(crate) struct Problems {
    errors: Vec<Problem>,
    /// The problems that are no errors, each with what the run does about it.
    tolerated: Vec<(Problem, &'static str)>,
}

impl Problems {
    pub(crate) fn push(&mut self, problem: Problem) {
        self.errors.push(problem);
    }

    /// Adds a mistake with which a release has run, such as a partition that cuts nothing. Files and tokens must keep
    /// their runs, so they only get a note. It ends with the `consequence`, such as "it has no effect".
    pub(crate) fn tolerate(&mut self, problem: Problem, consequence: &'static str) {
        self.tolerated.push((problem, consequence));
    }

    /// Turns the tolerated mistakes in arguments into errors. A person who has just typed them can correct them.
    pub(crate) fn refuse_tolerated_arguments(&mut self) {
        let is_in_argument = |(problem, _): &mut (Problem, &str)| {
            problem.place.as_ref().is_some_and(Place::is_argument)
        };
        let refused = self.tolerated.extract_if(.., is_in_argument);
        self.errors.extend(refused.map(|(problem, _)| problem));
    }

    /// A sentence for each tolerated mistake in the scenario `name`, whose file is `text`.
    pub(crate) fn notes(&self, name: &str, text: &Arc<str>) -> Vec<String> {
        let mut notes = vec![];
        for (problem, consequence) in self.tolerated.iter().take(PROBLEMS_MAX) {
            let place = ScenarioError::new(name, text, problem, &[]).place(name);
            notes.push(format!("{place}{}, so {consequence}", problem.message));
        }
        notes.dedup();
        notes
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.errors.is_empty()
    }

    pub(crate) const fn len(&self) -> usize {
        self.errors.len()
    }

    /// The errors of the scenario `name`, whose file is `text`, in the order of the file.
    pub(crate) fn into_errors(self, name: &str, text: &Arc<str>) -> ScenarioErrors {
        let mut problems = self.errors;
        problems.sort_by_key(|problem| problem.place.as_ref().map(Place::rank));
        // Several errors at the same place have the same cause.
        problems.dedup_by(|next, first| next.place == first.place && next.message == first.message);
        if PROBLEMS_MAX < problems.len() {
            problems.truncate(PROBLEMS_MAX);
            let more = Problem::nowhere("there are more errors");
            problems.push(more.help("fix these first, and run the command again"));
        }
        let errors =
            problems.iter().map(|problem| ScenarioError::new(name, text, problem, &problems));
        ScenarioErrors { name: name.into(), errors: errors.collect() }
    }
}

impl From<Problem> for Problems {
    fn from(problem: Problem) -> Self {
        Self { errors: vec![problem], tolerated: vec![] }
    }
}

/// One error in a scenario or in its arguments.
#[derive(Clone, Debug)]
pub struct ScenarioError {
    message: String,
    help: Option<String>,
    label: Option<String>,
    source: Option<NamedSource<Arc<str>>>,
    span: Range<usize>,
    /// The right argument of the command line.
    corrected: Option<String>,
}

impl ScenarioError {
    fn new(name: &str, text: &Arc<str>, problem: &Problem, all: &[Problem]) -> Self {
        let Problem { message, mut help, label, place, fix } = problem.clone();
        let Some(place) = place else {
            let corrected = fix.map(|fix| fix.right);
            return Self { message, help, label, source: None, span: 0..0, corrected };
        };
        let is_argument = place.is_argument();
        let source = match place.source {
            Source::Scenario => NamedSource::new(name, Arc::clone(text)).with_language("toml"),
            Source::OtherFile(file) => {
                NamedSource::new(&file.0, Arc::clone(&file.1)).with_language("toml")
            }
            Source::Argument(argument) => NamedSource::new(COMMAND_LINE, argument),
        };
        let mut corrected = problem.corrected_line(source.inner(), all);
        if !is_argument && let Some(line) = corrected.take().filter(|line| line.len() < LINE_MAX) {
            let advice = help.map(|help| help + "\n").unwrap_or_default();
            help = Some(format!("{advice}write: {line}"));
        }
        Self { message, help, label, source: Some(source), span: place.span, corrected }
    }

    /// What belongs in place of the [argument](Self::argument), or else of the scenario's name.
    #[doc(hidden)]
    pub fn corrected_argument(&self) -> Option<&str> {
        self.corrected.as_deref()
    }

    /// The description of the error.
    pub fn message(&self) -> &str {
        &self.message
    }

    /// A hint on how to correct the error.
    pub fn help(&self) -> Option<&str> {
        self.help.as_deref()
    }

    /// The byte range of the mistake in the file, or in the argument for [`ScenarioError::argument`].
    pub fn span(&self) -> Range<usize> {
        self.span.clone()
    }

    /// The command line argument that contains the mistake, such as `--set link.loss=often`.
    pub fn argument(&self) -> Option<&str> {
        let source = self.source.as_ref().filter(|source| source.name() == COMMAND_LINE);
        source.map(|source| &**source.inner())
    }

    /// The line and column of the mistake, both from 1. Columns count characters.
    pub fn line_and_column(&self) -> Option<(usize, usize)> {
        let text: &str = self.source.as_ref()?.inner();
        let before = text.get(..self.span.start).unwrap_or(text);
        let line_start = before.rfind('\n').map_or(0, |newline| newline + 1);
        let line = before.matches('\n').count() + 1;
        Some((line, before[line_start..].chars().count() + 1))
    }
}

impl ScenarioError {
    /// What stands before the message: `FILE:LINE:COLUMN: `, or the argument and a colon.
    fn place(&self, scenario: &str) -> String {
        match (self.argument(), self.line_and_column()) {
            (Some(argument), _) => format!("{argument}: "),
            (None, Some((line, column))) => {
                let file = self.source.as_ref().map_or(scenario, NamedSource::name);
                format!("{file}:{line}:{column}: ")
            }
            (None, None) => String::new(),
        }
    }

    /// The text to draw around the mistake; `None` if its line is too long for a useful drawing.
    fn drawn(&self) -> Option<&NamedSource<Arc<str>>> {
        self.source.as_ref().filter(|source| {
            let text: &str = source.inner();
            let start = self.span.start.min(text.len());
            let (before, after) = text.as_bytes().split_at(start);
            let is_end = |byte: &u8| *byte == b'\n';
            let left = before.iter().rev().take(LINE_MAX).position(is_end).unwrap_or(before.len());
            let right = after.iter().take(LINE_MAX).position(is_end).unwrap_or(after.len());
            left + right < LINE_MAX
        })
    }
}

impl fmt::Display for ScenarioError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let (Some(source), None, Some((line, column))) =
            (&self.source, self.drawn(), self.line_and_column())
        {
            write!(f, "{}:{line}:{column}: ", source.name())?;
        }
        f.write_str(&self.message)
    }
}

impl std::error::Error for ScenarioError {}

impl Diagnostic for ScenarioError {
    fn help<'a>(&'a self) -> Option<Box<dyn fmt::Display + 'a>> {
        self.help.as_ref().map(|help| Box::new(help) as Box<dyn fmt::Display>)
    }

    fn source_code(&self) -> Option<&dyn SourceCode> {
        self.drawn().map(|source| source as &dyn SourceCode)
    }

    fn labels(&self) -> Option<Box<dyn Iterator<Item = LabeledSpan> + '_>> {
        self.drawn()?;
        let span = SourceSpan::from(self.span.clone());
        let label = LabeledSpan::new_primary_with_span(self.label.clone(), span);
        Some(Box::new(std::iter::once(label)))
    }
}

/// All errors in a scenario, in the order of the file. There is at least one.
#[derive(Clone, Debug)]
pub struct ScenarioErrors {
    name: String,
    errors: Vec<ScenarioError>,
}

impl ScenarioErrors {
    /// A single error without a place in a file.
    pub(crate) fn nowhere(name: &str, problem: Problem) -> Self {
        let error =
            ScenarioError::new(name, &Arc::from(""), &Problem { place: None, ..problem }, &[]);
        Self { name: name.into(), errors: vec![error] }
    }

    /// An error at the bytes `span` of a file that refers to scenarios, such as an assignment.
    pub fn in_file(name: &str, text: &str, span: Range<usize>, message: &str) -> Self {
        Problems::from(Problem::at(&Place::in_file(span), message)).into_errors(name, &text.into())
    }

    /// The error of a TOML file whose syntax a typographic character breaks. It quotes `shown`, which has the offsets
    /// of `text`.
    #[doc(hidden)]
    pub fn of_typography(name: &str, text: &str, shown: &str) -> Option<Self> {
        let span = toml::de::DeTable::parse(text).err()?.span()?;
        let problem = crate::document::tree::typographic(text, &span, &Place::in_file)?;
        Some(Problems::from(problem).into_errors(name, &shown.into()))
    }

    /// The name of the scenario.
    #[doc(hidden)]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The first errors. There is at least one. If some were left out, the last one says so.
    pub fn errors(&self) -> &[ScenarioError] {
        &self.errors
    }

    /// Each error as one paragraph without drawings: `FILE:LINE:COLUMN: message`, then the help.
    pub fn plain(&self) -> String {
        let paragraph = |error: &ScenarioError| {
            let place = error.place(&self.name);
            let help = error.help.as_ref().map(|help| help.replace('\n', "\n        "));
            let help = help.map_or_else(String::new, |help| format!("  help: {help}\n"));
            format!("{place}{}\n{help}", error.message)
        };
        self.errors.iter().map(paragraph).collect()
    }

    fn only(&self) -> Option<&ScenarioError> {
        match self.errors.as_slice() {
            [only] => Some(only),
            _ => None,
        }
    }
}

impl fmt::Display for ScenarioErrors {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.only() {
            Some(error) => error.fmt(f),
            None => write!(f, "{} errors in `{}`", self.errors.len(), self.name),
        }
    }
}

impl std::error::Error for ScenarioErrors {}

impl Diagnostic for ScenarioErrors {
    fn help<'a>(&'a self) -> Option<Box<dyn fmt::Display + 'a>> {
        Diagnostic::help(self.only()?)
    }

    fn source_code(&self) -> Option<&dyn SourceCode> {
        Diagnostic::source_code(self.only()?)
    }

    fn labels(&self) -> Option<Box<dyn Iterator<Item = LabeledSpan> + '_>> {
        Diagnostic::labels(self.only()?)
    }

    fn related<'a>(&'a self) -> Option<Box<dyn Iterator<Item = &'a dyn Diagnostic> + 'a>> {
        if self.only().is_some() {
            return None;
        }
        Some(Box::new(self.errors.iter().map(|error| error as &dyn Diagnostic)))
    }
}

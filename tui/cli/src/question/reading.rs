//! Reads a question, and tells its mistakes.

use orrery_harness::Subject;
use orrery_run::runner::{Mistake, operation_answered};
use orrery_run::spec::{Case, Never, RunOptions};
use orrery_run::text::shell_word;
use orrery_sim::predicate::PredicateError;

use super::correction::Corrector;
use crate::CliError;
use crate::output::Output;

/// The start of a line that proposes a question.
pub(super) const TRY: &str = "try:";
/// The most names and values that are corrected after the first.
const FURTHER: usize = 3;

/// The rule that `text` never happens in these cases.
pub(crate) fn parse(text: &str, subject: &Subject, cases: &[Case]) -> Result<Never, CliError> {
    let groups = cases.first().map(|case| subject.groups(case)).unwrap_or_default();
    let text = groups.with_ids(text);
    rule(&text, subject, cases).map_err(|error| {
        let corrector = Corrector {
            vocabulary: subject.vocabulary().unwrap_or_default(),
            error_in: &|text| rule(text, subject, cases).err(),
            operation_answered: &|name| {
                operation_answered(name, subject.definition(), cases.get(..1)?)
            },
        };
        let correction = corrector.correct(&text).and_then(|text| finished(&text, subject, cases));
        let joint = if error.message.ends_with('?') { "" } else { ":" };
        // A proposal says more than the help, which may guess otherwise.
        let help = error.help.as_ref();
        let help =
            help.filter(|_| correction.as_ref().is_none_or(|text| is_followed(&error, text)));
        let help = help.map(|help| format!("{joint} {help}")).unwrap_or_default();
        refusal(&format!("{}{help}", error.message), correction.as_deref())
    })
}

/// Whether `error` suggests a word that `correction` has.
fn is_followed(error: &PredicateError, correction: &str) -> bool {
    correction.split(' ').any(|word| error.meant() == Some(word))
}

fn rule(text: &str, subject: &Subject, cases: &[Case]) -> Result<Never, PredicateError> {
    let nodes = cases.iter().map(|case| case.nodes).max().unwrap_or(0);
    let clients = cases.iter().map(|case| case.clients.count).max().unwrap_or(0);
    Never::parse(text, subject.vocabulary().as_ref(), nodes, clients)
}

/// The names and values of `rule` that runs of `cases` lack. One that the nodes cannot have is an error.
pub(crate) fn mistakes(
    rule: &Never,
    subject: &Subject,
    cases: &[Case],
) -> Result<Vec<Mistake>, CliError> {
    let mut mistakes = mistakes_in(rule, subject, cases);
    for mistake in &mut mistakes {
        mistake.correction =
            mistake.correction.take().and_then(|text| finished(&text, subject, cases));
        let is_refused = |case| {
            let start = Case { event_budget: 0, ..rule.alone_in(case) };
            subject.run(&start, &RunOptions::default()).is_err()
        };
        if mistake.is_certain && (mistake.is_unknown_column || cases.iter().all(is_refused)) {
            return Err(refusal(&mistake.problem, mistake.correction.as_deref()));
        }
    }
    Ok(mistakes)
}

fn mistakes_in(rule: &Never, subject: &Subject, cases: &[Case]) -> Vec<Mistake> {
    rule.mistakes(subject.definition(), cases)
}

/// A corrected question with its other mistakes corrected too. `None` if it stays wrong.
fn finished(text: &str, subject: &Subject, cases: &[Case]) -> Option<String> {
    let mut text = text.to_string();
    for _ in 0..=FURTHER {
        let mistakes = mistakes_in(&rule(&text, subject, cases).ok()?, subject, cases);
        match mistakes.iter().find_map(|mistake| mistake.correction.clone()) {
            Some(corrected) => text = corrected,
            None => return mistakes.iter().all(|mistake| !mistake.is_certain).then_some(text),
        }
    }
    None
}

fn refusal(problem: &str, correction: Option<&str>) -> CliError {
    CliError::Input(format!("in `--find`, {}", with_proposal(problem, correction)))
}

/// Tells a likely mistake before a long search.
pub(crate) fn warn(mistake: &Mistake) {
    Output::aside(&format!(
        "note: so far, {}",
        with_proposal(&mistake.problem, mistake.correction.as_deref())
    ));
}

fn with_proposal(problem: &str, correction: Option<&str>) -> String {
    correction.map_or_else(|| problem.into(), |text| format!("{problem}\n  {}", proposal(text)))
}

pub(super) fn proposal(correction: &str) -> String {
    format!("{TRY} --find {}", shell_word(correction))
}

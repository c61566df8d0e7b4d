//! `orrery hint`: gives the hints of a requirement one by one, and records their use.

use orrery_course::{DetailedResults, Failure, Options, Outcome, WorkingFolder};

use super::args::Hint;
use super::{order, report, with_progress};
use crate::output::{Output, Tone};
use crate::{Cli, CliError, Exit, environment};

pub(super) fn hint(
    cli: &Cli,
    mut folder: WorkingFolder,
    arguments: &Hint,
    output: &mut Output,
) -> Result<Exit, CliError> {
    let name = if let Some(name) = arguments.requirement.clone().filter(|_| arguments.again) {
        name
    } else {
        let Some(outcome) = first_failing(cli, &folder, arguments.requirement.as_slice())? else {
            let what = arguments.requirement.as_ref().map(|name| format!("`{name}`"));
            let what = what.unwrap_or_else(|| "Every requirement".into());
            output.line(format!("{what} passes, so you need no hint."))?;
            return Ok(Exit::AsExpected);
        };
        report::failure(&folder.assignment, &outcome, output)?;
        if let Some(guess) = outcome.failure.as_ref().and_then(|failure| failure.guess.as_ref()) {
            output
                .prose(&format!("A guess, which may have no part in this failure: {guess}"), 0)?;
            output.line("")?;
        }
        if !arguments.again && outcome.failure.as_ref().is_some_and(Failure::is_slip) {
            output.line("Fix this first. The hints are about other mistakes, so none was used.")?;
            return Ok(Exit::AsExpected);
        }
        if !arguments.again
            && let Some(hint) = folder.assignment.hint_of_rule(&outcome)
        {
            output.prose(hint, 0)?;
            output.line(format!(
                "The hints of `{}` are about another rule, so none was used.",
                outcome.name
            ))?;
            return Ok(Exit::AsExpected);
        }
        outcome.name
    };
    let requirement = folder.assignment.requirement(&name)?.clone();
    let hints = requirement.hints.written();
    if hints.is_empty() {
        output.line(format!("`{name}` has no hints."))?;
        return Ok(Exit::AsExpected);
    }
    if !arguments.again {
        folder.use_hint(&requirement)?;
    }
    let used = hints.len().min(folder.hints_used(&requirement) as usize);
    output.line(output.paint(Tone::Strong, &format!("{name}: {}", requirement.title)))?;
    output.line("The hints describe the most common mistake here, which may not be yours.")?;
    for (number, (level, text)) in (1..=used).zip(&hints) {
        output.line(format!("  {number}. {level:<8} {}", text.trim()))?;
    }
    output.line(format!(
        "\nYou have used {used} of {} hints. Your hand-in records this.",
        hints.len()
    ))?;
    if used < hints.len() {
        output.line(format!("the next one:  {} hint {name}", environment::command()))?;
    }
    Ok(Exit::AsExpected)
}

fn first_failing(
    cli: &Cli,
    folder: &WorkingFolder,
    only: &[String],
) -> Result<Option<Outcome>, CliError> {
    let DetailedResults { results, .. } = with_progress(None, false, |usual, progress| {
        order::last_failing_first(
            cli,
            folder,
            &Options { only, stop_at_first: true, ..usual },
            progress,
        )
    })?;
    // The run was shrunk so that the facts cite the events that `test` shows.
    let mut outcome = results.first_failing().cloned();
    if let Some(failure) = outcome.as_mut().and_then(|outcome| outcome.failure.as_mut()) {
        failure.story.clear();
    }
    Ok(outcome)
}

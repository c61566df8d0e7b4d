//! Prints the outcomes of requirements.

use std::io;

use orrery_course::{Assignment, Outcome, Remark, Verdict};
use orrery_explain::counterexample::Counterexample;
use orrery_run::text::one_line;

use super::breakpoints::Advice;
use crate::counterexample::{self, COMMAND_ROWS};
use crate::environment;
use crate::output::{Output, Tone};

const fn tone(verdict: Verdict) -> Tone {
    match verdict {
        Verdict::Pass => Tone::Good,
        Verdict::Fail => Tone::Bad,
        Verdict::Partial | Verdict::Unknown | Verdict::Skipped => Tone::Doubtful,
    }
}

/// The sentence, the facts and the story.
pub(super) fn failure(
    assignment: &Assignment,
    outcome: &Outcome,
    output: &mut Output,
) -> io::Result<()> {
    let Some(failure) = &outcome.failure else { return Ok(()) };
    heading(assignment, outcome, output)?;
    let sentence = output.wrapped(&format!("  {}", failure.sentence), 2);
    output.line(output.paint(Tone::Strong, &sentence))?;
    for fact in &failure.facts {
        output.prose(&format!("    {fact}"), 6)?;
    }
    if !failure.story.is_empty() {
        output.line(format!("\n{}", failure.story.join("\n")))?;
    }
    output.line("")
}

/// The counterexample, or else the [`failure`], and then what to do next.
pub(super) fn failure_with_commands(
    assignment: &Assignment,
    outcome: &Outcome,
    found: Option<&Counterexample>,
    advice: &Advice,
    output: &mut Output,
) -> io::Result<()> {
    let (Some(found), Some(lost)) = (found, &outcome.failure) else {
        failure(assignment, outcome, output)?;
        return commands(outcome, advice, output);
    };
    heading(assignment, outcome, output)?;
    counterexample::print(found, COMMAND_ROWS + advice.rows() + 1, output)?;
    if output.screen().is_none() {
        output.line("")?;
        return commands(outcome, advice, output);
    }
    if let Some(token) = lost.saved.as_ref().map(|run| &run.token).or(lost.token.as_ref()) {
        counterexample::step_it(token, output)?;
    }
    advice.print(9, output)?;
    output.line(format!("  a hint:   {} hint {}", environment::command(), outcome.name))
}

fn heading(assignment: &Assignment, outcome: &Outcome, output: &mut Output) -> io::Result<()> {
    let word = outcome.verdict.to_string();
    let title = assignment.title_of(outcome).map(|title| format!(": {title}")).unwrap_or_default();
    let text = output.wrapped(&format!("{word}  {}{title}", outcome.name), 6);
    output.line(text.replacen(&word, &output.paint(tone(outcome.verdict), &word), 1))
}

/// The suspect steps that hunts have seen.
pub(super) fn remarks(remarks: &[Remark], output: &mut Output) -> io::Result<()> {
    if remarks.is_empty() {
        return Ok(());
    }
    let word = output.paint(Tone::Doubtful, "remark");
    for Remark { requirement, fact, .. } in remarks {
        output.line(format!("{word}  {requirement}: {}", one_line(fact)))?;
    }
    output.line("  Check that your design intends this. No harm followed, so it costs no point.\n")
}

/// The commands that help with a failure.
fn commands(outcome: &Outcome, advice: &Advice, output: &mut Output) -> io::Result<()> {
    let Some(failure) = &outcome.failure else { return Ok(()) };
    let command = environment::command();
    let at = if failure.rule.is_some() { " --at violation" } else { "" };
    let tokens = failure.saved.iter().map(|run| &run.token).chain(&failure.token);
    for (label, token) in ["debug it:", "whole run:"].into_iter().zip(tokens) {
        output.line(format!("  {label:<11} {command} tui {token}{at}"))?;
    }
    advice.print(11, output)?;
    output.line(format!("  a hint:     {command} hint {}\n", outcome.name))
}

/// A line for each requirement, under the headings of the parts. Failures after the first one get their sentence.
pub(super) fn table(outcomes: &[Outcome], output: &mut Output) -> io::Result<()> {
    let width = outcomes.iter().map(|outcome| outcome.name.len()).max().unwrap_or(0);
    let (mut heading, mut has_failed) = (None, false);
    for Outcome { name, part, points, possible, verdict, failure, next, .. } in outcomes {
        if let Some(part) = part.as_ref().filter(|part| heading != Some(*part)) {
            output.line(part)?;
            heading = Some(part);
        }
        let word = output.paint(tone(*verdict), &format!("{verdict:<7}"));
        let detail = match verdict {
            Verdict::Skipped => next.clone().unwrap_or_default(),
            _ => String::new(),
        };
        let line = format!("  {word}  {name:width$}  {points:>3}/{possible:<3}  {detail}");
        output.line(line.trim_end())?;
        if let Some(failure) = failure.as_ref().filter(|_| has_failed) {
            output.line(format!("{:13}{}", "", failure.sentence))?;
        }
        has_failed |= failure.is_some();
    }
    Ok(())
}

//! Prints the outcome of a part.

use orrery_process::lab::Rule;
use orrery_run::text::shell_path;
use orrery_run::verdict::Verdict;
use orrery_sim::internal::grouped;
use orrery_sim::text::plural;

use super::Outcome;
use super::runs::RUN_MINUTES;
use crate::output::{Output, Tone};
use crate::{counterexample, environment};

pub(super) fn verdict(outcome: &Outcome, output: &mut Output) -> std::io::Result<()> {
    let Outcome { part, verdict, runs, events, not_checked, .. } = outcome;
    let name = part.name();
    if let Some(method) = outcome.not_begun {
        let word = output.paint(Tone::Bad, verdict.word());
        return output.line(format!("{word}  {name:<12} not begun: `{method}` is empty"));
    }
    if outcome.have_runs_passed {
        let tone = if *verdict == Verdict::Pass { Tone::Good } else { Tone::Doubtful };
        let word = output.paint(tone, verdict.word());
        let runs = plural(runs, "run");
        let origin = if outcome.is_remembered { "; unchanged since that test" } else { "" };
        output.line(format!("{word}  {name:<12} {runs}, {} events{origin}", grouped(*events)))?;
        return (not_checked.iter()).try_for_each(|(rule, why)| {
            output.prose(&format!("      not checked: {rule}: {why}"), 8)
        });
    }
    let tone = if *verdict == Verdict::Fail { Tone::Bad } else { Tone::Doubtful };
    let reason = match &outcome.failure {
        Some(failure) if *verdict == Verdict::Fail => format!("{} is violated", failure.rule),
        _ => format!(
            "the servers had not recovered when the run reached its end, its limit of events, or {RUN_MINUTES} minutes of real time"
        ),
    };
    let word = output.paint(tone, verdict.word());
    output.line(format!("{word}  {name:<12} seed {}: {reason}\n", runs - 1))
}

pub(super) fn explanation(outcome: &Outcome, output: &mut Output) -> std::io::Result<()> {
    if let Some(found) = &outcome.counterexample {
        let below = output.rows_of(|trial| next_steps(outcome, trial))?;
        counterexample::print(found, below, output)?;
    }
    next_steps(outcome, output)
}

fn next_steps(outcome: &Outcome, output: &mut Output) -> std::io::Result<()> {
    let command = environment::command();
    if let Some(failure) = &outcome.failure {
        output.line("")?;
        advise(outcome, &failure.rule, output)?;
    }
    if let Some(file) = outcome.file.as_ref().map(shell_path) {
        let at = if outcome.verdict == Verdict::Fail { " --at violation" } else { "" };
        if output.screen().is_none() {
            output.line(format!("  reproduce:  {command} run {file}"))?;
        }
        output.line(format!("  debug it:   {command} tui {file}{at}"))?;
    }
    output.line("")
}

/// Prints the hint of the violated rule, and the notes on the failing run.
fn advise(outcome: &Outcome, rule: &str, output: &mut Output) -> std::io::Result<()> {
    let mut notes = vec![];
    if let Some(rule) = Rule::named(rule) {
        output.prose(&format!("  hint:       {}", rule.hint_in(outcome.part)), 14)?;
        notes.extend(rule.beyond.map(String::from));
    }
    if !outcome.beyond_the_lab.is_empty() {
        notes.push(format!(
            "This run {} {}. A real system can do that, but the lab's tester does not, so `go test` may never fail in this way.",
            if outcome.is_shrinking_incomplete { "has" } else { "needs" },
            outcome.beyond_the_lab.join(", and ")
        ));
    }
    if outcome.is_shrinking_incomplete {
        notes.push(format!(
            "Shrinking stopped early, so the failure may not need all of these faults. `{} shrink` continues with the saved run.",
            environment::command()
        ));
    }
    notes.iter().try_for_each(|note| output.prose(&format!("  note:       {note}"), 14))
}

//! `orrery new assignment --check`: tests an assignment with its own solutions, and says how strong its tests are.

use std::path::Path;

use orrery_course::{
    Assignment, CheatResult, Options, Outcome, Rejection, Strength, calibrate_with_shown_runs,
    strength, untested_timeouts,
};
use orrery_harness::sim::text::{joined, plural};
use orrery_run::text::shell_word;
use serde_json::{Value as Json, json};

use super::args::NewAssignment;
use super::{mutants, report, with_progress};
use crate::lecturer::calibrate::as_json;
use crate::output::{Output, Tone};
use crate::{Cli, CliError, Exit, environment};

/// So many mutants are tried, unless `--sample` says otherwise.
const SAMPLE: u32 = 8;
/// The folder for the files that the token of a failed run needs.
const RUNS: &str = ".orrery-check";

pub(super) fn check(
    cli: &Cli,
    assignment: &Assignment,
    arguments: &NewAssignment,
    output: &mut Output,
) -> Result<(Exit, [Json; 1]), CliError> {
    assignment.validate_reasons()?;
    let only = &arguments.only;
    let (calibration, mut problems) =
        with_progress(arguments.seeds, arguments.json, |usual, progress| {
            let options = Options { only, ..usual };
            calibrate_with_shown_runs(&cli.registry, assignment, &options, progress)
        })?;
    let mut measured = None;
    if let Some(outcome) = calibration.reference.first_failing() {
        show_failure(assignment, outcome, output)?;
    } else {
        let options = Options { only, ..Options::default() };
        for text in untested_timeouts(&cli.registry, assignment, &options)? {
            Output::aside(&format!("note: {}", text.replace('\n', "\n  ")));
        }
        if only.is_empty() {
            let sample = arguments.sample.unwrap_or(SAMPLE) as usize;
            measured = with_progress(arguments.seeds, arguments.json, |options, progress| {
                strength(&cli.registry, assignment, sample, &options, progress)
            })?;
        }
    }
    output.line(output.paint(Tone::Strong, "The reference"))?;
    report::table(&calibration.reference.requirements, output)?;
    rejections(&calibration.wrong, output)?;
    if let Some(measured) = &measured {
        show_strength(measured, &arguments.name, output)?;
        problems.extend_from_slice(&measured.problems);
    }
    let mut result = as_json(&calibration, &problems);
    result["strength"] = json!(measured);
    output.line("")?;
    for problem in &problems {
        output.line(format!("{}  {problem}", output.paint(Tone::Bad, "fail")))?;
    }
    if !problems.is_empty() {
        return Ok((Exit::NotAsExpected, [result]));
    }
    let word = output.paint(Tone::Good, "pass");
    let points = calibration.reference.points();
    output.line(format!("{word}  the reference earns all {points} points, the skeleton none, and each wrong solution is rejected"))?;
    match measured {
        Some(Strength { empty_runs, other_corners, .. }) => {
            if other_corners > 0 {
                let corners = plural(other_corners, "corner");
                output.line(format!("      It also passes {corners} that students do not get."))?;
            }
            if empty_runs > 0 {
                let runs = plural(empty_runs, "run");
                output.line(format!("      It does not fail in {runs} without requests."))?;
            }
        }
        None if !only.is_empty() => {
            output.line("      With `--only`, no cheat and no mutant is tried.")?;
        }
        None => {}
    }
    Ok((Exit::AsExpected, [result]))
}

fn show_failure(
    assignment: &Assignment,
    outcome: &Outcome,
    output: &mut Output,
) -> Result<(), CliError> {
    report::failure(assignment, outcome, output)?;
    let Some(failure) = &outcome.failure else { return Ok(()) };
    let folder = Path::new(RUNS).join(&assignment.name);
    if let Some(token) = assignment.keep_run_of_reference(failure, &folder)? {
        let at = if failure.rule.is_some() { " --at violation" } else { "" };
        output.line(format!("  debug it:  {} tui {token}{at}\n", environment::command()))?;
    }
    Ok(())
}

fn rejections(all: &[Rejection], output: &mut Output) -> Result<(), CliError> {
    if !all.is_empty() {
        output.line(output.paint(Tone::Strong, "\nThe wrong solutions"))?;
    }
    let width = all.iter().map(|rejection| rejection.solution.len()).max().unwrap_or(0);
    for rejection in all {
        let name = &rejection.outcome.name;
        let fate = match rejection.seed().zip(rejection.outcome.failure.as_ref()) {
            Some((seed, failure)) => {
                let rule = failure.rule.as_ref().unwrap_or(&failure.sentence);
                format!("fails `{name}` at seed {seed}: {rule}")
            }
            None => output.paint(Tone::Bad, &format!("is not rejected by `{name}`")),
        };
        output.line(format!("  {:width$}  {fate}", rejection.solution))?;
    }
    Ok(())
}

fn show_strength(measured: &Strength, name: &str, output: &mut Output) -> Result<(), CliError> {
    output.line(output.paint(Tone::Strong, "\nCheats"))?;
    let width = measured.cheats.iter().map(|cheat| cheat.name.len()).max().unwrap_or(0);
    for cheat in &measured.cheats {
        let fate =
            output.wrapped(&format!("  {:width$}  {}", cheat.name, fate_of(cheat)), width + 4);
        output.line(if cheat.advice.is_some() {
            output.paint(Tone::Doubtful, &fate)
        } else {
            fate
        })?;
    }
    if !measured.advice.is_empty() {
        output.line(output.paint(Tone::Strong, "\nWhat is not tested"))?;
    }
    for advice in &measured.advice {
        output.line(output.wrapped(&format!("  {advice}"), 2))?;
    }
    let Some(sample) = &measured.mutants else { return Ok(()) };
    output.line(output.paint(Tone::Strong, "\nMutants of the reference"))?;
    mutants::show(sample, "  ", output)?;
    if sample.mutants.len() < sample.all {
        let command = environment::command();
        output
            .line(format!("  try all:  {command} new assignment {} --mutants", shell_word(name)))?;
    }
    Ok(())
}

fn fate_of(cheat: &CheatResult) -> String {
    match (cheat.skipped, cheat.advice, &cheat.rejected_by) {
        (Some(why), ..) => format!("not tried: {why}"),
        (None, Some(advice), _) => {
            let names: Vec<_> = cheat.undeserved.iter().map(|name| format!("`{name}`")).collect();
            format!(
                "earns {} in {}: {advice}",
                plural(cheat.points, "point"),
                joined(&names, "and")
            )
        }
        (None, None, name) => format!("fails `{}`", name.as_deref().unwrap_or_default()),
    }
}

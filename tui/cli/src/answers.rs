//! `orrery answers`: measures the tables of papers and textbooks.

use std::fmt::Write;

use orrery_run::text::shell_path;
use orrery_scenarios::{Answer, AnswerRow, AnswerTable, Override, shell_word};
use orrery_search::sweep::{Summary, SweepOptions, sweep};
use orrery_sim::internal::grouped;
use serde_json::{Value as Json, json};

use super::args::{self, Which};
use super::output::Output;
use super::resolve::resolve;
use super::{Cli, CliError, Exit};

/// Marks a cell whose values do not agree.
const OFF: &str = " **off**";

/// The text before the tables.
const HEAD: &str = "\
# Known answers

What papers and formulas say, and what the scenarios measure: `orrery answers` prints this page. A cell has what the paper printed, where
that is a rounded or an approximate number, then in brackets what is exact, then the mean of the runs with its standard error. A mean that is off by more than four
standard errors and the rounding of its answer is marked, and the command fails. `orrery answers gossip` prints one family, `orrery answers FILE.toml` tables of your own.";

pub(super) fn answers(
    cli: &Cli,
    arguments: &args::Answers,
    output: &mut Output,
) -> Result<Exit, CliError> {
    if arguments.what.is_empty() {
        cli.require_builtin("tables")?;
    }
    output.text_or_json(arguments.json, "tables", |output| {
        output.line(HEAD)?;
        let (mut exit, mut measured) = (Exit::AsExpected, Vec::new());
        for (family, tables) in chosen(&arguments.what)? {
            output.line(format!("\n## {family}"))?;
            for table in tables {
                let (agrees, rows) = measure(cli, arguments, &table, output)?;
                if !agrees {
                    exit = Exit::NotAsExpected;
                }
                let AnswerTable { title, source, scenario, .. } = table;
                measured.push(json!({
                    "family": family, "title": title, "source": source, "scenario": scenario,
                    "agrees": agrees, "rows": rows,
                }));
            }
        }
        Ok((exit, measured))
    })
}

/// The requested tables.
fn chosen(what: &[String]) -> Result<Vec<(String, Vec<AnswerTable>)>, CliError> {
    let builtin = AnswerTable::builtin();
    if what.is_empty() {
        let named = |(family, tables): (&str, _)| (String::from(family), tables);
        return Ok(builtin.into_iter().map(named).collect());
    }
    let one = |name: &String| {
        if let Some((_, tables)) = builtin.iter().find(|(family, _)| family == name) {
            return Ok((name.clone(), tables.clone()));
        }
        let text = orrery_scenarios::read_text(name.as_ref()).map_err(|error| {
            let families: Vec<&str> = builtin.iter().map(|(family, _)| *family).collect();
            let known = families.join(", ");
            CliError::Input(format!(
                "there is no family of tables `{name}`, and no such file ({error}): there are {known}"
            ))
        })?;
        let tables = AnswerTable::read(&text);
        Ok((name.clone(), tables.map_err(|error| CliError::Input(format!("{name}: {error}")))?))
    };
    what.iter().map(one).collect()
}

/// Measures a table and prints it row by row. Returns whether all of it agrees, and its rows.
fn measure(
    cli: &Cli,
    arguments: &args::Answers,
    table: &AnswerTable,
    output: &mut Output,
) -> Result<(bool, Vec<Json>), CliError> {
    let runs = arguments.runs.map_or(table.runs, std::num::NonZeroU64::get);
    let example = table.rows.first().map(|row| command(table, row, runs)).unwrap_or_default();
    output.line(format!("\n### {}\n\n{}. `{example}`\n", table.title, table.source))?;
    output.line(format!("| | {} |", table.columns.join(" | ")))?;
    output.line(format!("|---|{}", "---|".repeat(table.columns.len())))?;
    let (mut agrees, mut rows) = (true, Vec::new());
    for row in &table.rows {
        let summaries = sweep_row(cli, arguments.jobs, table, row, runs)?;
        let mut line = format!("| {} |", row.set.join(", "));
        let mut cells = Vec::new();
        for (place, summary) in summaries.iter().enumerate() {
            let (cell, is_as_known) = cell(table, row, place, summary);
            agrees &= is_as_known;
            let _ = write!(line, " {cell} |");
            let answer = Answer::read(&row.answers[place]).map(|answer| answer.value);
            cells.push(json!({
                "statistic": table.columns[place],
                "paper": row.paper.get(place).filter(|paper| !paper.is_empty()),
                "answer": answer, "measured": summary, "agrees": answer.map(|_| is_as_known),
            }));
        }
        let set: Vec<&str> = table.settings(row).collect();
        rows.push(json!({ "set": set, "runs": runs, "cells": cells }));
        output.line(line)?;
        output.flush()?;
    }
    Ok((agrees, rows))
}

/// The command that measures a row.
fn command(table: &AnswerTable, row: &AnswerRow, runs: u64) -> String {
    let settings = table.settings(row).map(|set| format!(" --set {}", shell_word(set)));
    let what = match runs {
        1 => format!("run {}", shell_path(&table.scenario)),
        _ => format!("sweep {} --seeds 0..{runs}", shell_path(&table.scenario)),
    };
    format!("orrery {what}{}", settings.collect::<String>())
}

/// The statistics of a row, in the order of the columns.
fn sweep_row(
    cli: &Cli,
    jobs: usize,
    table: &AnswerTable,
    row: &AnswerRow,
    runs: u64,
) -> Result<Vec<Summary>, CliError> {
    let set = table.settings(row).map(str::parse::<Override>).collect::<Result<Vec<_>, _>>();
    let set = set.map_err(|error| CliError::Input(error.to_string()))?;
    let which = Which { what: table.scenario.clone(), set, ..Which::default() };
    let resolved = resolve(cli, &which)?;
    let options =
        SweepOptions { jobs, stops_at_failure: false, failures_shown: 1, progress: &|_, _| {} };
    let token = |seed| resolved.token(seed);
    let report = sweep(&resolved.subject, &resolved.case, &token, 0..runs, &options)?;
    // A measurement counts even if its faults had no effect.
    if report.failed > 0 {
        let first = report.failures.first().map_or_else(String::new, |seed| seed.token.clone());
        let point = row.set.join(" ");
        return Err(CliError::Input(format!(
            "`{}` with {point}: {} of {} runs are not as expected, the first is `orrery run {first}`",
            table.scenario,
            grouped(report.failed),
            grouped(runs)
        )));
    }
    let summary = |name: &String| {
        report.stats.get(name).copied().ok_or_else(|| {
            CliError::Input(format!(
                "`{}` has no statistic `{name}` in any run: `orrery run {} --json` shows which it has",
                table.scenario,
                shell_path(&table.scenario)
            ))
        })
    };
    table.columns.iter().map(summary).collect()
}

/// The published, the exact and the measured value, and whether they agree.
fn cell(table: &AnswerTable, row: &AnswerRow, place: usize, measured: &Summary) -> (String, bool) {
    let paper = row.paper.get(place).filter(|paper| !paper.is_empty());
    let exactly = &row.answers[place];
    let known = match (paper, exactly.as_str()) {
        (None, "") => String::new(),
        (None, exactly) => format!("[{exactly}] "),
        (Some(paper), "") => format!("{paper}, "),
        (Some(paper), exactly) => format!("{paper} [{exactly}] "),
    };
    let agrees = Answer::read(exactly).is_none_or(|answer| {
        if table.is_proportion {
            measured.agrees_as_proportion(answer.value, answer.rounding)
        } else {
            measured.agrees(answer.value, answer.rounding)
        }
    });
    let mark = if agrees { "" } else { OFF };
    (format!("{known}{}{mark}", with_error(measured)), agrees)
}

/// `0.1736 ± 0.0008`: with enough decimals for two digits of the error.
#[expect(clippy::float_arithmetic, reason = "only the number of places depends on it")]
fn with_error(measured: &Summary) -> String {
    if measured.se == 0.0 {
        return measured.mean.to_string();
    }
    let mut places = 0;
    let mut unit = 1.0_f64;
    while measured.se < 10.0 * unit && places < 15 {
        places += 1;
        unit = 10_f64.powi(-places);
    }
    let places = usize::try_from(places).unwrap_or(0);
    format!("{:.places$} ± {:.places$}", measured.mean, measured.se)
}

//! The table of a comparison, with one line per measure and one column per entry.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::ops::Range;

use orrery_harness::progress::Question;
use orrery_harness::statistics::ENGINE;
use orrery_harness::sweep::Column;
use orrery_scenarios::significant;
use orrery_sim::registration::Statistic;

use super::Row;
use crate::cli::output::{Output, Tone};
use crate::cli::{CliError, parts, plot};

/// The width of the terminal.
const WIDTH: usize = 80;
/// The width of the column for the names of measures.
const LABEL: usize = 24;
/// The smallest width of an entry's column.
const LEAST: usize = 11;

/// One line: a measure, and the function that formats its value for a row. `None` if the row does not have it.
struct Line {
    label: String,
    cell: Cell,
}

/// Formats a row's value in a line.
type Cell = Box<dyn Fn(&Row) -> Option<String>>;

/// The cells of one line, each at the right end of its column.
fn aligned<T: Display>(cells: impl Iterator<Item = T>, width: usize) -> String {
    cells.fold(String::new(), |line, cell| format!("{line} {cell:>0$}", width - 1))
}

/// Prints the table, as many columns beside each other as fit.
pub(super) fn tell(
    rows: &[Row],
    seeds: &Range<u64>,
    command: &str,
    output: &mut Output,
) -> Result<(), CliError> {
    let runs = seeds.end - seeds.start;
    output.line(match runs {
        1 => format!("seed {}", seeds.start),
        _ => format!("seeds {}..{}: means of {runs} runs each", seeds.start, seeds.end),
    })?;
    let lines = lines(rows);
    for block in blocks(rows) {
        output.line("")?;
        let width = width(block);
        let head = aligned(block.iter().map(|row| &row.name), width);
        output.line(output.paint(Tone::Strong, format!("{:LABEL$}{head}", "").trim_end()))?;
        for line in &lines {
            let cells = block.iter().map(|row| (line.cell)(row).unwrap_or_else(|| "-".into()));
            let cells = aligned(cells, width);
            output.line(format!("{:LABEL$}{cells}", line.label))?;
        }
    }
    output.line("")?;
    for row in rows.iter().filter(|row| !row.as_expected) {
        let word = output.paint(Tone::Bad, "not as expected");
        output.line(format!("{word}  {}: {}", row.name, row.verdict()))?;
        for problem in &row.problems {
            output.line(format!("  - {problem}"))?;
        }
        for failure in &row.failures {
            output.line(format!(
                "  seed {}: {} {}",
                failure.seed, failure.verdict, failure.found_by
            ))?;
            output.line(format!("    {command} tui {} --at violation", failure.token))?;
        }
    }
    for row in rows {
        output.line(format!("  step it:  {command} tui {}", row.token))?;
    }
    Ok(())
}

/// Groups of rows that fit beside each other.
fn blocks(rows: &[Row]) -> Vec<&[Row]> {
    let columns = ((WIDTH - LABEL) / width(rows)).max(1);
    rows.chunks(columns).collect()
}

/// Columns that each row needs.
fn width(rows: &[Row]) -> usize {
    let answers = rows.iter().flat_map(|row| row.answers.keys().filter_map(|it| row.answer(*it)));
    let texts = rows
        .iter()
        .map(|row| row.name.clone())
        .chain(rows.iter().filter_map(bottleneck))
        .chain(answers);
    let longest = texts.map(|text| text.chars().count()).max().unwrap_or(0);
    (longest + 2).max(LEAST)
}

fn bottleneck(row: &Row) -> Option<String> {
    parts::bottleneck(row.stats.iter().map(|(name, runs)| (name, runs.mean)))
}

fn line(label: &str, cell: impl Fn(&Row) -> Option<String> + 'static) -> Line {
    Line { label: label.into(), cell: Box::new(cell) }
}

/// The lines of the table: first the common measures, then those of all protocols with elections, then the protocols'
/// own.
fn lines(rows: &[Row]) -> Vec<Line> {
    let mean = |name: &'static str| move |row: &Row| row.mean(name).map(shown);
    // Only a run in which a client invoked something has this statistic.
    let has_clients = rows.iter().any(|row| row.mean("given_up").is_some());
    let mut lines = vec![line("verdict", |row| Some(row.verdict()))];
    let questions: BTreeSet<Question> =
        rows.iter().flat_map(|row| row.answers.keys().copied()).collect();
    lines.extend(questions.into_iter().map(|it| line(it.label(), move |row| row.answer(it))));
    lines.extend([
        line("nodes", |row| Some(row.nodes.to_string())),
        line("operations completed", move |row| mean("operations")(row).filter(|_| has_clients)),
        line("  per second", move |row| row.operations_per_s.filter(|_| has_clients).map(shown)),
        line("  given up", mean("given_up")),
        line("latency p50 (ms)", mean("latency_p50")),
        line("latency p90 (ms)", mean("latency_p90")),
        line("latency p99 (ms)", mean("latency_p99")),
        line("per operation: messages", |row| row.messages_per_operation.map(shown)),
        line("  bytes", |row| row.bytes_per_operation.map(shown)),
        line("  forced writes", |row| row.forced_writes_per_operation.map(shown)),
        line("longest gap (ms)", mean("longest_gap")),
        line("served (% of 100 ms)", mean("served")),
    ]);
    if rows.iter().any(|row| row.mean(Statistic::ELECTIONS.name).is_some()) {
        lines.push(line("elections after first", mean(Statistic::ELECTIONS.name)));
    }
    lines.extend(own(rows));
    lines.push(line(Statistic::BOTTLENECK.name, bottleneck));
    lines.retain(|line| rows.iter().any(|row| (line.cell)(row).is_some()));
    lines
}

/// The protocols' own statistics, each once.
fn own(rows: &[Row]) -> Vec<Line> {
    let mut known: Vec<Column> = Vec::new();
    for statistic in rows.iter().flat_map(|row| &row.known) {
        let is_common = statistic.name == Statistic::ELECTIONS.name
            || ENGINE.iter().any(|engine| engine.name == statistic.name);
        if !is_common && !known.iter().any(|known| known.name == statistic.name) {
            known.push(statistic.clone());
        }
    }
    let described = known.into_iter().map(|statistic| {
        // The name of this statistic in files suggests that it counts blocked transactions.
        let counts_locks =
            statistic.name == "blocked" && rows.iter().all(|row| row.protocol == "commit");
        let name = if counts_locks { "waits for a lock" } else { &statistic.name };
        let label = plot::title(name, &statistic.unit);
        line(&label, move |row| row.mean(&statistic.name).map(shown))
    });
    described.collect()
}

/// Formats a number: large ones without decimals, small ones with three significant digits.
fn shown(number: f64) -> String {
    let places = [1_000.0, 100.0].into_iter().filter(|limit| number.abs() < *limit).count();
    significant(number, 3, places)
}

//! The table of a comparison, with one line per measure and one column per entry.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::ops::Range;

use orrery_run::checks::statistics::ENGINE;
use orrery_run::verdict::{Answer, Question, Verdict};
use orrery_scenarios::significant;
use orrery_search::sweep::Column;
use orrery_sim::registration::Statistic;
use orrery_sim::text::plural;

use super::{Row, VERDICTS};
use crate::output::{Output, Tone};
use crate::{CliError, parts, plot};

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
        _ => format!(
            "seeds {}..{}: means of {runs} runs each, ± their standard deviation",
            seeds.start, seeds.end
        ),
    })?;
    let lines = lines(rows);
    for block in blocks(rows, &lines) {
        output.line("")?;
        let width = width(block, &lines);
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
        output.line(format!("{word}  {}: {}", row.name, row.worst_verdict()))?;
        for problem in &row.problems {
            output.line(format!("  - {problem}"))?;
        }
        for failure in &row.failures {
            output.line(format!(
                "  seed {}: {} {}",
                failure.seed, failure.verdict, failure.found_by
            ))?;
            let at = if failure.verdict == Verdict::Fail { " --at violation" } else { "" };
            output.line(format!("    {command} tui {}{at}", failure.token))?;
        }
    }
    for row in rows {
        output.line(format!("  step it:  {command} tui {}", row.token))?;
    }
    Ok(())
}

/// Groups of rows that fit beside each other.
fn blocks<'r>(rows: &'r [Row], lines: &[Line]) -> Vec<&'r [Row]> {
    let columns = ((WIDTH - LABEL) / width(rows, lines)).max(1);
    rows.chunks(columns).collect()
}

/// Columns that each row needs.
fn width(rows: &[Row], lines: &[Line]) -> usize {
    let cells = rows.iter().flat_map(|row| lines.iter().filter_map(|line| (line.cell)(row)));
    let texts = rows.iter().map(|row| row.name.clone()).chain(cells);
    let longest = texts.map(|text| text.chars().count()).max().unwrap_or(0);
    (longest + 2).max(LEAST)
}

fn nodes(row: &Row) -> String {
    match row.nodes_at_least {
        Some(fewest) if fewest < row.nodes => format!("{fewest} to {}", row.nodes),
        _ => row.nodes.to_string(),
    }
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
    let mean = |name: &'static str| move |row: &Row| mean_of(row, name);
    // Only a run in which a client invoked something has this statistic.
    let has_clients = rows.iter().any(|row| row.mean("given_up").is_some());
    let verdicts = VERDICTS.map(|verdict| (verdict.word(), verdict));
    let mut lines = tally(rows, "verdict", &verdicts, |row, verdict| {
        Some(row.counts.get(verdict.word()).copied().unwrap_or(0))
    });
    let questions: BTreeSet<Question> =
        rows.iter().flat_map(|row| row.answers.keys().copied()).collect();
    lines.extend(questions.into_iter().flat_map(|question| answers(rows, question)));
    lines.extend([
        line("nodes", |row| Some(nodes(row))),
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

/// The lines of a question. A run that has violated safety or has stopped early answers no other question.
fn answers(rows: &[Row], question: Question) -> Vec<Line> {
    let given = rows.iter().filter_map(|row| row.answers.get(&question)).flat_map(|it| it.keys());
    let answers: BTreeSet<Answer> = given.copied().chain([Answer::Yes]).collect();
    let mut outcomes: Vec<_> = answers.into_iter().map(|it| (it.words(), Some(it))).collect();
    outcomes.push(("no answer", None));
    tally(rows, question.label(), &outcomes, move |row, answer| {
        let counts = row.answers.get(&question)?;
        Some(match answer {
            Some(answer) => counts.get(&answer).map_or(0, |counted| counted.runs),
            None => row.runs() - counts.values().map(|counted| counted.runs).sum::<u64>(),
        })
    })
}

/// The lines that count runs by their `outcomes`, of which the first is the best. `count` is `None` for a row without this measure.
///
/// If all runs of each row agree, one line has their word. Otherwise all cells count the best outcome, so that they can be compared,
/// and each other outcome gets a line:
///
/// ```text
/// Converged?    yes 11/30   yes 15/30
///   not all            18          15
///   no                  1           0
/// ```
fn tally<T: Copy + 'static>(
    rows: &[Row],
    label: &str,
    outcomes: &[(&'static str, T)],
    count: impl Fn(&Row, T) -> Option<u64> + Copy + 'static,
) -> Vec<Line> {
    let is_split = |row: &Row| {
        let mut counts = outcomes.iter().filter_map(|(_, outcome)| count(row, *outcome));
        counts.any(|runs| runs > 0 && runs < row.runs())
    };
    if !rows.iter().any(is_split) {
        let outcomes = outcomes.to_vec();
        return vec![line(label, move |row| {
            let common = outcomes.iter().find(|(_, outcome)| count(row, *outcome) > Some(0));
            common.map(|(word, _)| String::from(*word))
        })];
    }
    let (word, best) = outcomes[0];
    let mut lines =
        vec![line(label, move |row| Some(format!("{word} {}/{}", count(row, best)?, row.runs())))];
    for &(word, outcome) in &outcomes[1..] {
        if rows.iter().any(|row| count(row, outcome) > Some(0)) {
            let runs = move |row: &Row| count(row, outcome).map(|runs| runs.to_string());
            lines.push(line(&format!("  {word}"), runs));
        }
    }
    lines
}

/// The mean of a statistic and its spread, with the number of runs that have it if others lack it. For example, only a run in which all sites get
/// an update has the time until then.
fn mean_of(row: &Row, name: &str) -> Option<String> {
    let summary = row.stats.get(name)?;
    let mut mean = shown(summary.mean);
    if summary.min < summary.max {
        mean = format!("{mean}±{}", significant(summary.sd, 2, 0));
    }
    if summary.n == row.runs() {
        return Some(mean);
    }
    Some(format!("{mean} ({})", plural(summary.n, "run")))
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
        line(&label, move |row| mean_of(row, &statistic.name))
    });
    described.collect()
}

/// Formats a number: large ones without decimals, small ones with three significant digits.
fn shown(number: f64) -> String {
    let places = [1_000.0, 100.0].into_iter().filter(|limit| number.abs() < *limit).count();
    significant(number, 3, places)
}

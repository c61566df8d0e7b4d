//! Puts real bugs back into a copy of the protocols, and measures the search for each. `cargo real-bugs --help` shows the
//! options.

#![allow(clippy::disallowed_methods, reason = "a tool for developers writes into its own folders")]

mod bugs;
mod copy;
mod stories;
mod table;
mod trial;

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::fs;
use std::io::{Write as _, stderr, stdout};
use std::path::{Path, PathBuf, absolute};
use std::process::ExitCode;
use std::time::Duration;

use clap::{Parser, ValueEnum};

use bugs::Bug;
use table::Row;
use trial::{Checks, Trial};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// Puts real bugs back, hunts for one at a time, and prints a table of the finds.
#[derive(Parser)]
#[command(name = "cargo real-bugs")]
struct Options {
    /// Only bugs whose name or protocol contains this text
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    only: String,
    /// Leave out the mistakes of students
    #[arg(long)]
    without_students: bool,
    /// Fail if a column finds fewer bugs with some seed
    #[arg(long, value_name = "N", default_value_t = 0, conflicts_with = "stories")]
    at_least: usize,
    /// Measure the planted safety bugs of these protocols, in place of the real bugs
    #[arg(long, value_name = "A,B,..", value_delimiter = ',', conflicts_with = "stories")]
    planted: Vec<String>,
    /// The columns to measure
    #[arg(long, value_name = "A,B,..", value_delimiter = ',')]
    #[arg(default_value = "one-line,without-assertions,with-assertions")]
    column: Vec<Column>,
    /// The events of each hunt
    #[arg(long, value_name = "N", default_value_t = 5_000_000)]
    events: u64,
    /// Limit each hunt with assertions by this time instead: a whole number with ms, s, min or h
    #[arg(long, value_name = "LIMIT")]
    time: Option<String>,
    /// Hunt once with each of these seeds
    #[arg(long, value_name = "A,B,..", value_delimiter = ',', default_value = "1")]
    seed: Vec<u64>,
    /// Hunt only with these methods, which `orrery hunt --help` lists
    #[arg(long, value_name = "A,B,..")]
    method: Option<String>,
    /// Also sweep the protocol's chaos scenarios for this time
    #[arg(long, value_name = "LIMIT")]
    sweep: Option<String>,
    /// Measure the stories of the planted and real bugs with these numbers, in place of the search
    #[arg(long, value_name = "A,B", value_delimiter = ',')]
    stories: Vec<stories::Half>,
    /// Cargo's profile for the build
    #[arg(long, default_value = "release")]
    profile: String,
    /// Build nothing, and use this program, which has the switches
    #[arg(long, value_name = "PATH", conflicts_with = "profile")]
    program: Option<PathBuf>,
    /// Only apply the edits to the checkout in this folder, in place
    #[arg(long, value_name = "DIR", exclusive = true)]
    apply: Option<PathBuf>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
enum Column {
    /// A hunt with only the history and the checks of one-line.toml, limited by --events
    OneLine,
    /// A hunt with the protocol's own invariants and goals, limited by --events
    WithoutAssertions,
    /// A hunt with all checks, limited by --time or else by --events
    WithAssertions,
    /// Sweeps, limited by --sweep, by --time, or else to 5min
    Sweep,
}

impl Options {
    fn columns(&self) -> BTreeSet<Column> {
        let mut columns: BTreeSet<_> = self.column.iter().copied().collect();
        if self.sweep.is_some() {
            columns.insert(Column::Sweep);
        }
        // A run with a planted bug checks no assertions.
        if !self.planted.is_empty() && columns.remove(&Column::WithAssertions) {
            columns.insert(Column::WithoutAssertions);
        }
        columns
    }

    fn sweep_time(&self) -> &str {
        self.sweep.as_deref().or(self.time.as_deref()).unwrap_or("5min")
    }
}

fn main() -> ExitCode {
    run(&Options::parse()).unwrap_or_else(|error| {
        let _ = writeln!(stderr(), "error: {error}");
        ExitCode::from(2)
    })
}

/// The checkout.
fn root() -> &'static Path {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"));
    folder.ancestors().nth(2).expect("the crate is in evidence/real-bugs")
}

fn run(options: &Options) -> Result<ExitCode> {
    let bugs = bugs::load(root())?;
    if let Some(folder) = &options.apply {
        for (file, text) in bugs::edited(folder, &bugs)? {
            fs::write(folder.join(file), text)?;
        }
        return Ok(ExitCode::SUCCESS);
    }
    if !options.stories.is_empty() {
        stories::print_table(&program(options, &bugs)?, &bugs, &options.stories, &options.only)?;
        return Ok(ExitCode::SUCCESS);
    }
    if let Some(time) = &options.time {
        duration(time).ok_or("--time needs a value such as 30s or 5min")?;
    }
    let sweep_limit =
        duration(options.sweep_time()).ok_or("--sweep needs a value such as 30s or 5min")?;
    if options.planted.is_empty() {
        let mut chosen = choose(&bugs, &options.only)?;
        if options.without_students {
            chosen.retain(|bug| bug.assignment.is_none());
        }
        return print_table(&program(options, &bugs)?, &chosen, options, sweep_limit);
    }
    let program = program(options, &bugs)?;
    let planted = bugs::planted(&program, &options.planted)?;
    print_table(&program, &choose(&planted, &options.only)?, options, sweep_limit)
}

fn choose<'a>(bugs: &'a [Bug], only: &str) -> Result<Vec<&'a Bug>> {
    let is_chosen = |bug: &&Bug| bug.name.contains(only) || bug.protocol.contains(only);
    let chosen: Vec<&Bug> = bugs.iter().filter(is_chosen).collect();
    if chosen.is_empty() {
        return Err(format!("no bug's name or protocol contains `{only}`").into());
    }
    Ok(chosen)
}

/// The program with the switches. It is built, unless the options name it.
fn program(options: &Options, bugs: &[Bug]) -> Result<PathBuf> {
    if let Some(program) = &options.program {
        return Ok(absolute(program)?);
    }
    let mut files = bugs::edited(root(), bugs)?;
    if !options.stories.is_empty() {
        stories::switches::add(root(), &mut files)?;
    }
    let to = root().join("target/real-bugs");
    copy::update(root(), &to, &files)?;
    copy::build(&to, &options.profile)
}

/// Prints a row when its bug is measured. A bug that cannot be measured makes the command fail, after the other rows.
fn print_table(
    program: &Path,
    bugs: &[&Bug],
    options: &Options,
    sweep_limit: Duration,
) -> Result<ExitCode> {
    let mut out = stdout();
    let columns = options.columns();
    let headings: Vec<_> = columns.iter().copied().flat_map(table::headings).copied().collect();
    writeln!(out, "| bug | seed | {} | what goes wrong |", headings.join(" | "))?;
    writeln!(out, "|---|---|---|{}", "---|".repeat(headings.len()))?;
    let mut rows_by_seed: BTreeMap<u64, Vec<Row>> = BTreeMap::new();
    let mut code = ExitCode::SUCCESS;
    for bug in bugs {
        for (place, &seed) in options.seed.iter().enumerate() {
            let row = measure(program, bug, seed, options, sweep_limit);
            let cells: Vec<String> = match &row {
                Ok(row) => columns.iter().flat_map(|column| row.cells(*column)).collect(),
                Err(error) => {
                    writeln!(stderr(), "error: {}: {error}", bug.name)?;
                    code = ExitCode::FAILURE;
                    vec!["error".into(); headings.len()]
                }
            };
            let wrong = if place == 0 { &bug.wrong } else { "" };
            let cells = cells.join(" | ");
            writeln!(out, "| {}: {} | {seed} | {cells} | {wrong} |", bug.protocol, bug.name)?;
            rows_by_seed.entry(seed).or_default().push(row.unwrap_or_default());
        }
    }
    for (seed, rows) in &rows_by_seed {
        for &column in &columns {
            writeln!(out, "\nSeed {seed}: {}", table::totals(column, rows, options).join("\n"))?;
            let found = table::found(column, rows);
            if found < options.at_least {
                let least = options.at_least;
                writeln!(stderr(), "error: this column found {found}, and must find {least}")?;
                code = ExitCode::FAILURE;
            }
        }
    }
    Ok(code)
}

fn measure(
    program: &Path,
    bug: &Bug,
    seed: u64,
    options: &Options,
    sweep_limit: Duration,
) -> Result<Row> {
    // The folder is empty, so the hunt cannot resume an earlier one.
    let folder = root().join("target/real-bugs-found").join(&bug.name);
    if folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    fs::create_dir_all(&folder)?;
    let trial = Trial { program, bug, folder: &folder, checks: Checks::All };
    trial.copy_assignment()?;
    trial.check_scripts(root())?;
    let mut row = Row { needs: trial.needs(root())?, ..Row::default() };
    for column in options.columns() {
        match column {
            // The checker program of an assignment has invariants of its own.
            Column::OneLine if bug.assignment.is_some() => {}
            Column::OneLine => {
                let trial = Trial { checks: Checks::OneLine, ..trial };
                row.one_line = Some(trial.hunt(seed, options)?);
            }
            Column::WithoutAssertions => {
                let trial = Trial { checks: Checks::WithoutAssertions, ..trial };
                row.without_assertions = Some(trial.hunt(seed, options)?);
            }
            Column::WithAssertions => row.with_assertions = Some(trial.hunt(seed, options)?),
            Column::Sweep => row.sweep = trial.sweep(sweep_limit)?,
        }
    }
    Ok(row)
}

fn duration(text: &str) -> Option<Duration> {
    let (number, unit) = text.split_at(text.find(|it: char| !it.is_ascii_digit())?);
    let units = [("ms", 1), ("s", 1000), ("min", 60_000), ("h", 3_600_000)];
    let (_, millis) = units.into_iter().find(|(name, _)| *name == unit)?;
    Some(Duration::from_millis(number.parse::<u64>().ok()?.checked_mul(millis)?))
}

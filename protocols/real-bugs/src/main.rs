//! Puts real bugs back into a copy of the protocols, and measures the time to find each. `cargo real-bugs --help` shows the
//! options.

mod bugs;
mod copy;
mod trial;

use std::error::Error;
use std::fs;
use std::io::{Write as _, stderr, stdout};
use std::path::{Path, PathBuf, absolute};
use std::process::ExitCode;
use std::time::Duration;

use clap::Parser;

use bugs::Bug;
use trial::{Find, Outcome, Trial};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// Puts real bugs back, hunts for one at a time, and prints a table of the times.
#[derive(Parser)]
#[command(name = "cargo real-bugs")]
struct Options {
    /// Only bugs whose name or protocol contains this text
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    only: String,
    /// The time for each bug: a whole number with ms, s, min or h
    #[arg(long, value_name = "LIMIT", default_value = "5min")]
    time: String,
    /// The seed of the hunts
    #[arg(long)]
    seed: Option<u64>,
    /// Also sweep the protocol's chaos scenarios for this time
    #[arg(long, value_name = "LIMIT")]
    sweep: Option<String>,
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

fn main() -> ExitCode {
    run(&Options::parse()).unwrap_or_else(|error| {
        let _ = writeln!(stderr(), "error: {error}");
        ExitCode::from(2)
    })
}

/// The checkout.
fn root() -> &'static Path {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"));
    folder.ancestors().nth(2).expect("the crate is in protocols/real-bugs")
}

fn run(options: &Options) -> Result<ExitCode> {
    let bugs = bugs::load(root())?;
    if let Some(folder) = &options.apply {
        for (file, text) in bugs::edited(folder, &bugs)? {
            fs::write(folder.join(file), text)?;
        }
        return Ok(ExitCode::SUCCESS);
    }
    duration(&options.time).ok_or("--time needs a value such as 30s or 5min")?;
    let limit = options.sweep.as_deref().map(duration);
    let limit = limit
        .map(|parsed| parsed.ok_or("--sweep needs a value such as 30s or 5min"))
        .transpose()?;
    let is_chosen =
        |bug: &&Bug| bug.name.contains(&options.only) || bug.protocol.contains(&options.only);
    let chosen: Vec<&Bug> = bugs.iter().filter(is_chosen).collect();
    if chosen.is_empty() {
        return Err(format!("no bug's name or protocol contains `{}`", options.only).into());
    }
    let program = if let Some(program) = &options.program {
        absolute(program)?
    } else {
        let to = root().join("target/real-bugs");
        copy::update(root(), &to, &bugs::edited(root(), &bugs)?)?;
        copy::build(&to, &options.profile)?
    };
    table(&program, &chosen, options, limit)
}

/// Prints a row when its bug is measured. A bug that cannot be measured makes the command fail, after the other rows.
fn table(
    program: &Path,
    bugs: &[&Bug],
    options: &Options,
    limit: Option<Duration>,
) -> Result<ExitCode> {
    let mut out = stdout();
    writeln!(
        out,
        "| bug | what goes wrong | time to find | rule | lines of the story | suspects | sweep |"
    )?;
    writeln!(out, "|---|---|---|---|---|---|---|")?;
    let (mut stories, mut swept, mut code) = (vec![], 0, ExitCode::SUCCESS);
    let mut suspected = 0;
    for bug in bugs {
        let cells = match measure(program, bug, options, limit) {
            Ok((hunt, sweep)) => {
                match &hunt {
                    Outcome::Found(find) => stories.push(find.lines),
                    Outcome::Nothing(suspects) => suspected += usize::from(!suspects.is_empty()),
                    Outcome::AlsoWithout(_) => {}
                }
                swept += usize::from(sweep.is_some());
                let missed = if limit.is_some() { "not found" } else { "" };
                format!("{} | {}", hunt_cells(&hunt), sweep.map_or(missed.into(), seconds))
            }
            Err(error) => {
                writeln!(stderr(), "error: {}: {error}", bug.name)?;
                code = ExitCode::FAILURE;
                "error | | | |".into()
            }
        };
        writeln!(out, "| {}: {} | {} | {cells} |", bug.protocol, bug.name, bug.wrong)?;
    }
    let (found, all, time) = (stories.len(), bugs.len(), &options.time);
    writeln!(out, "\nHunts found {found} of {all} bugs, with {time} for each.")?;
    writeln!(out, "Of the others, {suspected} caused a suspect.")?;
    if let Some(time) = &options.sweep {
        writeln!(out, "Sweeps found {swept}, with {time} for each.")?;
    }
    stories.sort_unstable();
    // Of two middle values, this is the larger one.
    if let Some(median) = stories.get(found / 2) {
        writeln!(out, "The median story has {median} lines.")?;
    }
    Ok(code)
}

/// The result of the hunt, and the time in which sweeps found the bug.
fn measure(
    program: &Path,
    bug: &Bug,
    options: &Options,
    limit: Option<Duration>,
) -> Result<(Outcome, Option<Duration>)> {
    // The folder is empty, so the hunt cannot resume an earlier one.
    let folder = root().join("target/real-bugs-found").join(&bug.name);
    if folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    fs::create_dir_all(&folder)?;
    let trial = Trial { program, bug, folder: &folder };
    trial.copy_assignment()?;
    trial.check_scripts(root())?;
    let hunt = trial.hunt(&options.time, options.seed)?;
    Ok((hunt, limit.map_or(Ok(None), |limit| trial.sweep(limit))?))
}

fn hunt_cells(outcome: &Outcome) -> String {
    let cells = |time: &str, find: &Find| {
        format!("{time} | {} | {} |", find.rule.replace('|', "\\|"), find.lines)
    };
    match outcome {
        Outcome::Nothing(suspects) => format!("not found | | | {}", suspects.join(", ")),
        Outcome::Found(find) => cells(&seconds(find.time), find),
        Outcome::AlsoWithout(find) => cells("also fails without the bug", find),
    }
}

/// Rounds up to tenths.
fn seconds(time: Duration) -> String {
    let tenths = time.as_nanos().div_ceil(100_000_000);
    format!("{}.{} s", tenths / 10, tenths % 10)
}

fn duration(text: &str) -> Option<Duration> {
    let (number, unit) = text.split_at(text.find(|it: char| !it.is_ascii_digit())?);
    let units = [("ms", 1), ("s", 1000), ("min", 60_000), ("h", 3_600_000)];
    let (_, millis) = units.into_iter().find(|(name, _)| *name == unit)?;
    Some(Duration::from_millis(number.parse::<u64>().ok()?.checked_mul(millis)?))
}

//! Hunts for each mistake of three stores, and prints a table of the finds. README.md says how it may be used.

mod caspaxos;
mod keyspace;
mod oplog;
mod options;
mod store;
#[cfg(test)]
mod tests;
mod versions;

use std::env::args;
use std::error::Error;
use std::io::{Write as _, stdout};
use std::process::ExitCode;

use options::{Options, USAGE};
use versions::Version;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

fn main() -> ExitCode {
    run().unwrap_or_else(|error| {
        eprintln!("error: {error}");
        ExitCode::from(2)
    })
}

fn run() -> Result<ExitCode> {
    if args().any(|argument| argument == "--help" || argument == "-h") {
        writeln!(stdout(), "{USAGE}")?;
        return Ok(ExitCode::SUCCESS);
    }
    let options = Options::parse(args().skip(1))?;
    let mut versions = versions::all();
    versions.retain(|version| version.name.contains(&options.only));
    versions.retain(|version| options.correct || !version.is_correct);
    if versions.is_empty() {
        let advice = "try a store such as `oplog`, or add --correct for the correct versions";
        return Err(format!("no mistake's name contains `{}`: {advice}", options.only).into());
    }
    table(&versions, &options)
}

/// Prints each row as soon as it is measured. The command fails if a correct version does, or if a seed finds too few mistakes.
fn table(versions: &[Version], options: &Options) -> Result<ExitCode> {
    let mut out = stdout();
    let headings: Vec<_> = options.seeds.iter().map(|seed| format!("seed {seed}")).collect();
    writeln!(out, "| version | {} |", headings.join(" | "))?;
    writeln!(out, "|---|{}", "---|".repeat(headings.len()))?;
    let mut finds_by_seed = vec![0_u32; options.seeds.len()];
    let mut finds_in_correct = 0;
    for version in versions {
        let mut cells = vec![];
        for (seed, finds) in options.seeds.iter().zip(&mut finds_by_seed) {
            let Some(find) = version.hunt(*seed, options.events, &options.methods)? else {
                cells.push("nothing found".into());
                continue;
            };
            cells.push(format!("{} events, {}", find.events, find.method.word()));
            if version.is_correct {
                finds_in_correct += 1;
            } else {
                *finds += 1;
            }
        }
        writeln!(out, "| {} | {} |", version.name, cells.join(" | "))?;
    }
    writeln!(out, "\nEach hunt had {} events.", options.events)?;
    let mistakes = versions.iter().filter(|version| !version.is_correct).count();
    if mistakes > 0 {
        let finds: u32 = finds_by_seed.iter().sum();
        let mean = f64::from(finds) / f64::from(options.seeds.len() as u32);
        writeln!(out, "The hunts found a mean of {mean:.1} of {mistakes} mistakes.")?;
    }
    if options.correct {
        writeln!(out, "Failures of correct versions: {finds_in_correct}.")?;
    }
    let mut has_failed = finds_in_correct > 0;
    for (seed, finds) in options.seeds.iter().zip(finds_by_seed) {
        if u64::from(finds) < options.at_least {
            eprintln!("error: seed {seed} found {finds}, and must find {}", options.at_least);
            has_failed = true;
        }
    }
    Ok(if has_failed { ExitCode::FAILURE } else { ExitCode::SUCCESS })
}

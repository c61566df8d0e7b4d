//! `cargo measure`: measures the speed of the engine and the debugger, and how soon planted bugs are found.

#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a program of its own")]

mod bugs;
mod clocks;
mod run;
mod speed;

use std::process::ExitCode;

use clap::Parser;

/// The allocator of the program `orrery`.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

/// Measures Orrery.
#[derive(Debug, Parser)]
#[command(bin_name = "cargo measure")]
enum Command {
    /// Measure the cost of a simulated message, of a call to a program, or of a jump in the debugger
    Speed(speed::Options),
    /// Measure how fast each planted bug is found, and write a table to a file (Markdown)
    ///
    /// Every search is saved in FILE.searches.jsonl. The same command resumes where it was interrupted, and repeats only
    /// searches whose runs have changed. It fails if a bug is harder to find than its stated difficulty.
    BugTable(bugs::table::Options),
    /// Shrink the run of each planted bug's committed token, and print its size before and after (Markdown)
    BugSizes {
        /// Take only this bug (repeatable)
        #[arg(long, value_name = "ID")]
        only: Vec<String>,
    },
}

fn main() -> ExitCode {
    let command = Command::parse();
    let registry = orrery_scenarios::registry();
    let result = match command {
        Command::Speed(options) => speed::speed(&registry, &options).map(|()| ExitCode::SUCCESS),
        Command::BugTable(options) => bugs::table::table(&registry, &options),
        Command::BugSizes { only } => bugs::sizes::sizes(&registry, &only),
    };
    result.unwrap_or_else(|error| {
        eprintln!("error: {error}");
        ExitCode::from(2)
    })
}

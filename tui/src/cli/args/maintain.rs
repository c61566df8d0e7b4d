//! The options of the commands that check Orrery itself. The hidden ones of `bugs` maintain `tui/bug-tokens.txt` and its tables.

use std::path::PathBuf;

use clap::Args;

use super::Seeds;

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "they are switches of a command line")]
pub(in crate::cli) struct Bugs {
    /// Show these bugs with their code: ids such as R7, or names such as longer-log-wins
    #[arg(value_name = "ID|NAME")]
    pub ids: Vec<String>,
    /// Print one JSON array
    ///
    /// The array has an object for each bug. If you name bugs, each also has `name`, `command` and `places`. A place has `file`,
    /// `line` and `code`, whose lines have `number`, `text` and `is_bug`.
    #[arg(long)]
    pub json: bool,
    /// Replay the committed token of each bug, and fail if a bug is not caught
    ///
    /// With --json, it prints one object with `as_expected` and `bugs`. Each bug has `id` and `caught`, and then either `by` and
    /// `token`, or a `reason`.
    #[arg(long, hide = true)]
    pub verify: bool,
    /// Shrink the run of each bug's committed token, and print its size before and after (Markdown)
    #[arg(long, hide = true, conflicts_with_all = ["json", "verify", "table"])]
    pub shrink: bool,
    /// Measure how fast each bug is found, and write a table to a file (Markdown)
    ///
    /// Every search is saved in FILE.searches.jsonl. The same command resumes where it was interrupted, and repeats only
    /// searches whose runs have changed.
    ///
    /// With --json, it prints one object with `as_expected` and `missed`, which lists the bugs that are harder to find than their
    /// stated difficulty.
    #[arg(long, hide = true, value_name = "FILE")]
    pub table: Option<PathBuf>,
    /// With --table: write the tokens of the runs that were found to a file
    #[arg(long, hide = true, value_name = "FILE", requires = "table")]
    pub tokens: Option<PathBuf>,
    /// With --verify, --table or --shrink: take only this bug (repeatable); the files keep their entries for other bugs
    #[arg(long, hide = true, value_name = "ID")]
    pub only: Vec<String>,
    /// With --table: keep the results of the searches, and measure again their time and the size of their shrunk runs
    #[arg(long, hide = true, requires = "table", conflicts_with_all = ["fresh", "tokens"])]
    pub costs: bool,
    /// With --table: discard the saved searches, and repeat all
    #[arg(long, hide = true, requires = "table")]
    pub fresh: bool,
    /// With --table: the number of searches; search b starts at seed b million
    #[arg(long, hide = true, default_value_t = 20, requires = "table", value_parser = clap::value_parser!(u64).range(1..))]
    pub bases: u64,
    /// With --table: how many seeds a search tries before it gives up
    #[arg(long, hide = true, default_value_t = 100_000, requires = "table", value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    pub limit: u64,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Verify {
    /// Scenarios, files or tokens [default: the whole catalogue]
    #[arg(value_name = "SCENARIO|FILE|TOKEN")]
    pub what: Vec<String>,
    /// Another build of this program to compare with
    #[arg(long, value_name = "BINARY")]
    pub against: Option<PathBuf>,
    /// Check this build of the program: compare built-in scenarios with their golden digests
    #[arg(long, conflicts_with_all = ["against", "in_process", "print"])]
    pub golden: bool,
    /// Skip the run in a second process
    #[arg(long)]
    pub in_process: bool,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
    /// Print what identifies the run, and its events from A up to, but not including, B, for a second process
    #[arg(long, value_name = "A..B", hide = true)]
    pub print: Option<Seeds>,
}

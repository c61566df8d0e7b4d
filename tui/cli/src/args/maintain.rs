//! The options of the commands that check Orrery itself.

use std::path::PathBuf;

use clap::Args;

use super::Seeds;

#[derive(Debug, Args)]
pub(crate) struct Bugs {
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
    /// With --verify: take only this bug (repeatable)
    #[arg(long, hide = true, value_name = "ID")]
    pub only: Vec<String>,
}

#[derive(Debug, Args)]
pub(crate) struct Verify {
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

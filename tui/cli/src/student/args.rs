//! The options of the commands for students and authors.

use std::num::NonZero;
use std::path::PathBuf;

use clap::{ArgGroup, Args, Subcommand, value_parser};
use orrery_course::{Language, Requirement};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// List the assignments, read one, or start one
    Assignment(Assignments),
    /// Test your work on an assignment or on MIT's Go labs, up to the first requirement that fails
    Test(Test),
    /// Give the next hint for a requirement
    Hint(Hint),
    /// Pack your work on an assignment into one file to upload
    HandIn(HandIn),
}

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true, disable_help_subcommand = true)]
pub(crate) struct Assignments {
    /// Print the task and the requirements of this built-in assignment or folder
    pub name: Option<String>,
    #[command(subcommand)]
    pub action: Option<Action>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Action {
    /// Write a folder with the task, its tests and a skeleton, or refresh the task and the tests in one
    Start(Start),
}

#[derive(Debug, Args)]
pub(crate) struct Start {
    /// A built-in assignment, or the folder of one
    pub name: String,
    /// The language: python, java, go or rust [default: python]
    #[arg(long = "in")]
    pub language: Option<Language>,
    /// The new folder, or the one to refresh [default: the name of the assignment]
    #[arg(long, value_name = "FOLDER")]
    pub out: Option<PathBuf>,
    /// Ignored, with a note
    #[arg(long, value_name = "N", hide = true)]
    pub edition: Option<u32>,
}

#[derive(Debug, Args)]
pub(crate) struct Test {
    /// Test only this requirement, even if those that it needs fail. In MIT's Go labs, name a part, such as log or 3B
    pub requirement: Option<String>,
    /// Test every requirement, as grading does
    #[arg(long, conflicts_with = "requirement")]
    pub all: bool,
    /// Test again whenever you save a file
    #[arg(long)]
    pub watch: bool,
    /// Try this many seeds for each scenario [default: as the requirement says]
    #[arg(long, value_name = "N", value_parser = value_parser!(u64).range(1..=Requirement::MAX_SEEDS))]
    pub seeds: Option<u64>,
    /// How many runs to make at a time [default: one per core]
    #[arg(long, value_parser = crate::args::values::nonzero_jobs())]
    pub jobs: Option<NonZero<usize>>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

impl Test {
    pub(super) fn jobs(&self) -> usize {
        crate::lecturer::jobs(self.jobs)
    }
}

#[derive(Debug, Args)]
pub(crate) struct Hint {
    /// The requirement [default: the first one that fails]
    pub requirement: Option<String>,
    /// Repeat the hints that you have used, and use no new one
    #[arg(long)]
    pub again: bool,
}

#[derive(Debug, Args)]
pub(crate) struct HandIn {
    /// The file to write [default: ASSIGNMENT.zip]
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("trial").args(["check", "mutants"])))]
#[expect(clippy::struct_excessive_bools, reason = "they are switches of a command line")]
pub(crate) struct NewAssignment {
    /// The name of the assignment's folder. With --check or --mutants, it can also be a built-in assignment
    pub name: String,
    /// Start from a copy of this assignment, with its tests and solutions
    #[arg(long, value_name = "ASSIGNMENT", conflicts_with = "trial")]
    pub from: Option<String>,
    /// Start from an assignment whose answer is a server on plain sockets
    #[arg(long, conflicts_with_all = ["trial", "from"])]
    pub sockets: bool,
    /// Check that the reference earns all points and that wrong solutions fail, and try cheats and some mutants
    #[arg(long)]
    pub check: bool,
    /// Try the reference with this many seeds for each scenario
    #[arg(long, requires = "check", value_name = "N", value_parser = value_parser!(u64).range(1..=Requirement::MAX_SEEDS))]
    pub seeds: Option<u64>,
    /// Check only this requirement, or try only the mutants whose names contain this text (repeatable)
    #[arg(long, requires = "trial", value_name = "NAME")]
    pub only: Vec<String>,
    /// Write nothing, and count the mutants of the reference that the tests reject
    #[arg(long, conflicts_with = "seeds")]
    pub mutants: bool,
    /// Try only this many mutants, drawn at random [default: all; with --check, 8]
    #[arg(long, requires = "trial", value_name = "N")]
    pub sample: Option<u32>,
    /// The seed that draws the sample [default: 0]
    #[arg(long, requires = "sample", conflicts_with = "check")]
    pub seed: Option<u64>,
    /// Print one JSON object
    #[arg(long, requires = "trial")]
    pub json: bool,
}

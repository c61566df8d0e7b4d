//! The commands and options of the program.

mod conditions;
mod find;
mod inspect;
mod maintain;
mod run;
mod shorthands;
mod start;
pub(super) mod values;

use clap::{Args, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use orrery_scenarios::Override;

pub(super) use conditions::{CONDITIONS, Conditions};
pub(super) use find::{Check, ExpectedFinding, Explore, Hunt, Merge, Shrink, Sweep, System};
pub(super) use inspect::{Class, Export, Inevitable, Link, Tui, Why};
pub(super) use maintain::{Bugs, Verify};
pub(super) use run::{Answers, Compare, Replay, Run};
pub(super) use shorthands::{MAELSTROM, PROGRAM, Shorthands};
#[cfg(feature = "builtin")]
pub(super) use start::Language;
pub(super) use start::{Lesson, List, New, NewScenario, NewWhat};
pub(super) use values::{Seeds, ShardChoice};

/// A deterministic simulator and teaching lab for distributed systems.
///
/// Without a command, it opens a list of scenarios in the debugger. Without a terminal, it prints the list.
#[derive(Debug, Parser)]
#[command(name = "orrery", version, arg_required_else_help = false)]
#[command(after_help = "Exit codes: 0 as expected, 1 not as expected, 2 wrong usage or input, \
                        3 no verdict, 4 internal error.")]
pub(super) struct Arguments {
    #[command(subcommand)]
    pub command: Option<Command>,
}

/// The commands.
#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// List the topics, or search the scenarios and lessons
    List(List),
    /// Write a commented scenario, lesson, assignment, protocol, node or server to start from
    New(New),
    /// Run a protocol or a scenario once and report what happened
    Run(Run),
    /// Test a node with the command line of Maelstrom, as Gossip Glomers does
    #[cfg(feature = "builtin")]
    #[command(subcommand)]
    Maelstrom(super::maelstrom::Command),
    /// Reproduce a run from its token, or from its recording to compare every event
    Replay(Replay),
    /// Run a protocol or a scenario under many seeds, on all cores
    Sweep(Sweep),
    /// Combine the shards of a sweep into one report, or the logs of a real cluster into a recording
    Merge(Merge),
    #[cfg(feature = "real")]
    #[command(flatten)]
    Real(super::real::args::Command),
    /// Shrink a failing run to a small counterexample, and write it as a scenario
    Shrink(Shrink),
    /// Search a protocol or a scenario for a bug, and print a counterexample
    Hunt(Hunt),
    /// Model-check a scenario: visit every state that any order of events can reach
    Explore(Explore),
    /// Compare protocols with the same clients, links, seeds and faults
    Compare(Compare),
    /// List the planted bugs, or show their code
    Bugs(Bugs),
    /// Check a recorded history of any system
    Check(Check),
    /// Measure what papers and formulas predict, and show both values
    Answers(Answers),
    /// Verify that scenarios run the same every time
    VerifyDeterminism(Verify),
    /// Write a run as a picture, a trace, a log, a test or a page
    Export(Export),
    /// Print the address of a run in the web app
    Link(Link),
    /// Serve the web app on this machine, or write its files
    #[cfg(feature = "web")]
    Web(super::web::Web),
    /// Show what caused an event of a run
    Why(Why),
    /// Estimate from which event on a failing run was bound to fail
    Inevitable(Inevitable),
    /// Step through a run in the debugger
    Tui(Tui),
    /// Take a lesson: a run explained step by step, with questions about what happens next
    Lesson(Lesson),
    #[cfg(feature = "course")]
    #[command(flatten)]
    Student(super::student::args::Command),
    #[cfg(feature = "course")]
    #[command(flatten)]
    Lecturer(super::lecturer::args::Command),
    /// Print the JSON Schema of scenario files or lessons
    Schema {
        /// The kind of file whose schema is printed
        #[arg(value_enum, default_value_t = SchemaOf::Scenario)]
        of: SchemaOf,
    },
    /// Print a completion script for a shell
    Completions {
        /// The shell that gets the completions
        shell: Shell,
    },
    /// Print the manual page, with the options of all commands
    Man,
}

/// Files that have a schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum SchemaOf {
    /// Scenarios
    Scenario,
    /// Lessons
    Lesson,
}

/// The choice of a run.
#[derive(Clone, Debug, Default, Args)]
pub(super) struct Which {
    /// A protocol such as raft, a scenario's name, a path to a scenario or plan file, or the token of a run
    #[arg(value_name = "NAME|FILE|TOKEN")]
    pub what: String,
    /// The seed of all random values [default: the scenario's]
    #[arg(long)]
    pub seed: Option<u64>,
    /// Set a variable, a parameter of the protocol, or a key of the file such as link.loss (repeatable)
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<Override>,
    #[command(flatten)]
    pub shorthands: Shorthands,
    /// Switch on one of the planted bugs that `orrery bugs` lists (repeatable)
    #[arg(long = "bug", value_name = "ID")]
    pub bugs: Vec<String>,
    /// A plan file, which adds faults and requests to those of the scenario or replaces them
    #[arg(long, value_name = "FILE")]
    pub plan: Option<String>,
}

/// A number of things, at least one, that may be written as `1_000_000`.
pub(super) fn count(text: &str) -> Result<u64, String> {
    let number = text.replace('_', "").parse().ok().filter(|number| 0 < *number);
    number.ok_or_else(|| String::from("write a number from 1, as in 1_000_000"))
}

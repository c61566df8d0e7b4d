//! The commands and options of the program.

mod bench;
mod shorthands;
mod values;

use std::path::PathBuf;

use clap::{Args, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use orrery_scenarios::Override;

use crate::export::Format;
use crate::ui::Place;

pub(super) use bench::{Bench, Measured};
pub(super) use shorthands::{Shorthands, as_text};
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
    /// List the scenarios
    List(List),
    /// Write a commented scenario, lesson, assignment, protocol or node to start from
    New(New),
    /// Run a scenario once and report what happened
    Run(Run),
    /// Repeat a run from its token, or from its recording to compare every event
    Replay(Replay),
    /// Run a scenario under many seeds, on all cores
    Sweep(Sweep),
    /// Combine the shards of a sweep into one report
    Merge(Merge),
    /// Make a failing run as small as possible, and write it as a scenario
    Shrink(Shrink),
    /// Search a protocol or a scenario for a bug, and tell its story
    Hunt(Hunt),
    /// Check every state that the nodes of a scenario can reach, in any order of events
    Explore(Explore),
    /// Compare protocols with the same clients, links, seeds and faults
    Compare(Compare),
    /// List the planted bugs, or verify that each is caught
    Bugs(Bugs),
    /// Check a recorded history of any system
    Check(Check),
    /// Measure what papers and formulas predict, and show both values
    Answers(Answers),
    /// Verify that scenarios run the same every time
    VerifyDeterminism(Verify),
    /// Measure the cost of a simulated message, or of a state of a model
    Bench(Bench),
    /// Write a run as a picture, a trace, a log, a test or a page
    Export(Export),
    /// Show what caused an event of a run
    Why(Why),
    /// Estimate from which event on a failing run was bound to fail
    Inevitable(Inevitable),
    /// Step through a run in the debugger
    Tui(Tui),
    /// Take a lesson: a run explained step by step, with questions about what happens next
    Lesson(Lesson),
    #[command(flatten)]
    Student(super::student::args::Command),
    #[command(flatten)]
    Lecturer(super::lecturer::args::Command),
    /// Print the JSON Schema of scenario files or lessons
    Schema {
        /// The kind of file
        #[arg(value_enum, default_value_t = SchemaOf::Scenario)]
        of: SchemaOf,
    },
    /// Print a completion script for a shell
    Completions {
        /// The shell
        shell: Shell,
    },
    /// Print the manual page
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
    /// A scenario's name, a path to a .toml file, or the token of a run
    #[arg(value_name = "SCENARIO|FILE|TOKEN")]
    pub what: String,
    /// The seed of all random values [default: the scenario's]
    #[arg(long)]
    pub seed: Option<u64>,
    /// Set a knob, a parameter of the protocol, or a key of the file such as link.loss (repeatable)
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<Override>,
    #[command(flatten)]
    pub shorthands: Shorthands,
    /// Switch a planted bug on (repeatable); `orrery bugs` lists them
    #[arg(long = "bug", value_name = "ID")]
    pub bugs: Vec<String>,
    /// A plan file, which adds faults and requests to those of the scenario or replaces them
    #[arg(long, value_name = "FILE")]
    pub plan: Option<String>,
}

#[derive(Debug, Args)]
pub(super) struct List {
    /// Print one JSON array
    #[arg(long)]
    pub json: bool,
}

#[derive(Debug, Args)]
pub(super) struct New {
    #[command(subcommand)]
    pub what: NewWhat,
}

#[derive(Debug, Subcommand)]
pub(super) enum NewWhat {
    /// Write a scenario file that runs without changes
    Scenario {
        /// The name; the file is NAME.toml
        name: String,
    },
    /// Write a lesson on a scenario, with every kind of step
    Lesson {
        /// The name; the file is NAME.toml
        name: String,
    },
    /// Write a small assignment with tests and solutions, or check one
    Assignment(super::student::args::NewAssignment),
    /// Write a crate with a protocol of your own that runs without changes
    Protocol {
        /// The name of the protocol and its folder
        name: String,
        /// The git repository from which the crate gets Orrery [default: the one that this program was cloned from]
        #[arg(long, value_name = "URL")]
        git: Option<String>,
    },
    /// Write a node in another language, with its library and a scenario
    Node {
        /// The name of its folder
        name: String,
        /// The language
        #[arg(long = "in", value_enum, ignore_case = true, default_value_t = Language::Python)]
        language: Language,
    },
}

/// The languages that have a library for nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Language {
    Python,
    Java,
    Go,
    Rust,
}

#[derive(Debug, Args)]
pub(super) struct Run {
    #[command(flatten)]
    pub which: Which,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
    /// Print only the verdict
    #[arg(long, short)]
    pub quiet: bool,
    /// Record the run in a file; `tui FILE` opens it, `replay FILE` repeats the run and compares
    #[arg(long, value_name = "FILE")]
    pub record: Option<PathBuf>,
    /// Write the clients' history to a file for `check`: Jepsen's EDN if the name ends in .edn, otherwise JSON Lines
    #[arg(long, value_name = "FILE")]
    pub history: Option<PathBuf>,
    /// If the run fails, make it as small as possible and write it as a scenario, as `orrery shrink` does
    #[arg(long, conflicts_with_all = ["json", "quiet"])]
    pub shrink: bool,
}

#[derive(Debug, Args)]
pub(super) struct Shrink {
    #[command(flatten)]
    pub which: Which,
    /// The file for the scenario of the smaller run [default: named after scenario, seed and bugs, in this folder]
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// The maximum number of runs
    #[arg(long, value_name = "N", default_value_t = 2_000, value_parser = clap::value_parser!(u64).range(1..))]
    pub max_runs: u64,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
    /// Print only the name of the file
    #[arg(long, short)]
    pub quiet: bool,
}

/// Where a failing run is searched for, and for how long.
#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "they are switches of a command line")]
#[command(
    mut_arg("what", |what| what.value_name("PROTOCOL|SCENARIO|FILE").help(
        "A protocol's name, to search many drawn worlds; or a scenario, its file or a token, to stay within its world"
    )),
    after_help = "Exit codes: 1 a run fails, 2 wrong usage or input, 3 nothing was found.\n\n\
    Example: orrery hunt raft --bug R13 --time 5min"
)]
pub(super) struct Hunt {
    #[command(flatten)]
    pub which: Which,
    /// Stop after this long, such as 30s or 5min
    #[arg(long, value_name = "DURATION")]
    pub time: Option<orrery_sim::Duration>,
    /// Stop after this many events; the result is the same on any number of cores [default without --time: 10000000]
    #[arg(long, value_name = "N", value_parser = count)]
    pub events: Option<u64>,
    /// Give each world one of these values, such as nodes=3,4,5 (repeatable)
    #[arg(long, value_name = "KEY=A,B,..")]
    pub vary: Vec<Override>,
    /// The number of threads [default: one per core]
    #[arg(long, default_value_t = 0, hide_default_value = true, value_parser = clap::builder::RangedU64ValueParser::<usize>::new().range(0..=4_096))]
    pub jobs: usize,
    /// Save the progress in a file, so that the same command resumes the hunt
    #[arg(long, value_name = "FILE")]
    pub progress: Option<PathBuf>,
    /// Make one part of the hunt, such as 1/4. `auto` reads the part from the environment, as for a sweep
    #[arg(long, value_name = "I/N|auto")]
    pub shard: Option<ShardChoice>,
    /// Has no effect
    #[arg(long, hide = true, value_name = "DEPTH", default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=100))]
    pub priorities: u32,
    /// Has no effect
    #[arg(long, hide = true)]
    pub guided: bool,
    /// Has no effect
    #[arg(long, hide = true)]
    pub random: bool,
    /// The scenario file for the failing run [default: named after the protocol, in this folder]
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
    /// Print only the verdict
    #[arg(long, short)]
    pub quiet: bool,
}

/// What is explored, and the bounds.
///
/// Any message may arrive next, any timer may expire, a disk may answer at any time, and the allowed faults may happen at any time.
/// Without --from, exploring starts when all nodes have started, and the scenario's own plan does not happen.
#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "they are switches of a command line")]
#[command(
    after_help = "Exit codes: 0 no rule is broken within the bounds, 1 a rule is broken, 2 wrong usage or input, 3 there were more states than --states.\n\n\
    Example: orrery explore raft/election --set servers=3 --freeze-time --crashes 1 --timers 2 --bug R2"
)]
pub(super) struct Explore {
    #[command(flatten)]
    pub which: Which,
    /// Start after this event of the run, with everything that is pending there
    #[arg(long, value_name = "EVENT")]
    pub from: Option<u64>,
    /// The maximum number of steps in a sequence [default: no limit]
    #[arg(long, value_name = "N")]
    pub depth: Option<u32>,
    /// The maximum number of states
    #[arg(long, value_name = "N", default_value_t = 1_000_000, value_parser = clap::value_parser!(u32).range(1..))]
    pub states: u32,
    /// How many messages may be lost
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub drops: u32,
    /// How many messages may be duplicated
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub duplicates: u32,
    /// How many crashes may happen; a node restarts at any time, with any prefix of its unsynced changes
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub crashes: u32,
    /// How many timers may expire in total [default: any number]
    #[arg(long, value_name = "N")]
    pub timers: Option<u32>,
    /// How many operations clients ask in total
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub operations: usize,
    /// Stop every clock; required by protocols that read clocks
    #[arg(long)]
    pub freeze_time: bool,
    /// Treat states as equal that differ only in which of several equal nodes is which
    #[arg(long)]
    pub symmetry: bool,
    /// Explore the newest state first, which needs less memory and finds longer sequences
    #[arg(long)]
    pub depth_first: bool,
    /// The plan file for the run that breaks a rule [default: named after scenario and seed, in this folder]
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
    /// Print only the verdict
    #[arg(long, short)]
    pub quiet: bool,
}

#[derive(Debug, Args)]
pub(super) struct Replay {
    /// The token of a run, or a recording made by `run --record`
    #[arg(value_name = "TOKEN|FILE")]
    pub what: String,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
    /// Print only the verdict
    #[arg(long, short)]
    pub quiet: bool,
}

#[derive(Debug, Args)]
pub(super) struct Sweep {
    /// A scenario's name, a path to a .toml file, or a pattern for many scenarios such as 'raft/*'
    #[arg(value_name = "SCENARIO|FILE|PATTERN")]
    pub what: String,
    /// The seeds from A up to, but not including, B
    #[arg(long, value_name = "A..B")]
    pub seeds: Seeds,
    /// Set a knob, a parameter of the protocol, or a key of the file such as link.loss (repeatable)
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<Override>,
    #[command(flatten)]
    pub shorthands: Shorthands,
    /// Switch a planted bug on (repeatable)
    #[arg(long = "bug", value_name = "ID")]
    pub bugs: Vec<String>,
    /// How many runs to make at a time [default: one per core]
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
    /// Stop at the first seed whose run is not as expected
    #[arg(long)]
    pub stop_at_failure: bool,
    /// How many of the runs that are not as expected to show [default: 10; with a pattern, 1 for each scenario]
    #[arg(long, value_name = "N")]
    pub failures: Option<usize>,
    /// Save every run in a file, so that the same command resumes the sweep; `tui FILE` shows its progress
    #[arg(long, value_name = "FILE")]
    pub progress: Option<PathBuf>,
    /// Run one part of the seeds, such as 1/4. `auto` reads from the environment which part this is: Slurm, PBS, Grid
    /// Engine, Kubernetes and CI services set it. `merge` combines the progress files of all parts
    #[arg(long, value_name = "I/N|auto")]
    pub shard: Option<ShardChoice>,
    /// Run nothing, and print the sweep as a batch job for this system: shards, and a step that merges them
    #[arg(long, value_name = "SYSTEM", value_enum, conflicts_with_all = ["shard", "progress", "jobs", "stop_at_failure", "failures", "json", "quiet", "plot"])]
    pub emit: Option<System>,
    /// With --emit: the number of shards
    #[arg(long, value_name = "N", default_value_t = 8, requires = "emit", value_parser = clap::value_parser!(u64).range(1..=1_000))]
    pub shards: u64,
    /// With --emit k8s: an image that contains this program as `orrery`
    #[arg(long, value_name = "IMAGE", requires = "emit")]
    pub image: Option<String>,
    #[command(flatten)]
    pub plot: super::plot::Options,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
    /// Print only the verdict
    #[arg(long, short)]
    pub quiet: bool,
}

/// A system that runs batch jobs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum System {
    /// A shell script that submits a job array to Slurm
    Slurm,
    /// A manifest with an Indexed Job of Kubernetes
    K8s,
    /// A GitHub workflow with a matrix
    Github,
}

/// The parts of a sweep, in any order.
#[derive(Debug, Args)]
pub(super) struct Merge {
    /// The progress files of all shards, or of adjacent ranges of seeds
    #[arg(value_name = "FILE", required = true)]
    pub files: Vec<PathBuf>,
    /// Write the progress file of the whole sweep, the same as that of a single sweep
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// How many of the runs that are not as expected to show
    #[arg(long, value_name = "N", default_value_t = 10)]
    pub failures: usize,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
    /// Print only the verdict
    #[arg(long, short)]
    pub quiet: bool,
}

/// Which runs are compared.
#[derive(Debug, Args)]
pub(super) struct Compare {
    /// Scenarios or files; one with `[[compare]]` stands for all entries of that list
    #[arg(value_name = "SCENARIO|FILE", required = true)]
    pub what: Vec<String>,
    /// Run each scenario with each of these protocols. A protocol that a scenario was not written for has its default
    /// parameters
    #[arg(long, value_name = "A,B,..", value_delimiter = ',')]
    pub protocols: Vec<String>,
    /// Run each entry with each of these values of a setting. --plot then draws lines
    #[arg(long, value_name = "KEY=A,B,..")]
    pub vary: Option<Override>,
    #[command(flatten)]
    pub plot: super::plot::Options,
    /// Compare only these, by their names in the table (repeatable)
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    pub only: Vec<String>,
    /// The seed of all random values [default: the scenario's]
    #[arg(long, conflicts_with = "seeds")]
    pub seed: Option<u64>,
    /// The seeds from A up to, but not including, B. The table then shows means over the runs
    #[arg(long, value_name = "A..B")]
    pub seeds: Option<Seeds>,
    /// Set a knob, a parameter of the protocols, or a key of the file such as link.loss (repeatable)
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<Override>,
    #[command(flatten)]
    pub shorthands: Shorthands,
    /// How many runs to make at a time [default: one per core]
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "they are switches of a command line")]
pub(super) struct Bugs {
    /// Print one JSON array; with --verify or --table, one JSON object
    #[arg(long)]
    pub json: bool,
    /// Replay the committed token of each bug, and fail if a bug is not caught
    #[arg(long)]
    pub verify: bool,
    /// Shrink the run of each bug's committed token, and print its size before and after (Markdown)
    #[arg(long, conflicts_with_all = ["json", "verify", "table"])]
    pub shrink: bool,
    /// Measure how fast each bug is found, and write a table to a file (Markdown)
    ///
    /// Every search is saved in FILE.searches.jsonl. The same command resumes where it was interrupted, and repeats only
    /// searches whose runs have changed.
    #[arg(long, value_name = "FILE")]
    pub table: Option<PathBuf>,
    /// With --table: write the tokens of the runs that were found to a file
    #[arg(long, value_name = "FILE", requires = "table")]
    pub tokens: Option<PathBuf>,
    /// With --verify, --table or --shrink: take only this bug (repeatable); the files keep their entries for other bugs
    #[arg(long, value_name = "ID")]
    pub only: Vec<String>,
    /// With --table: keep the results of the searches, and measure again their time and the size of their shrunk runs
    #[arg(long, requires = "table", conflicts_with_all = ["fresh", "tokens"])]
    pub costs: bool,
    /// With --table: discard the saved searches, and repeat all
    #[arg(long, requires = "table")]
    pub fresh: bool,
    /// With --table: the number of searches; search b starts at seed b million
    #[arg(long, default_value_t = 20, requires = "table", value_parser = clap::value_parser!(u64).range(1..))]
    pub bases: u64,
    /// With --table: how many seeds a search tries before it gives up
    #[arg(long, default_value_t = 100_000, requires = "table", value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    pub limit: u64,
}

/// Which history is checked, and how.
///
/// The answer is `holds`, `violated` with the few operations that contradict each other, or `unknown`.
#[derive(Debug, Args)]
#[command(
    after_help = "Exit codes: 0 as expected, 1 not as expected, 2 wrong usage or input, 3 unknown.\n\n\
    Example: orrery check history.edn --model cas-register --init 0"
)]
pub(super) struct Check {
    /// The recorded history; `-` reads standard input
    pub file: Option<PathBuf>,
    /// The model that the history must satisfy; `list` shows all models
    #[arg(long, value_name = "MODEL")]
    pub model: String,
    /// The state before the first operation, if the model does not define it
    #[arg(long, value_name = "VALUE", allow_hyphen_values = true)]
    pub init: Option<String>,
    /// The consistency to check [default: the first that `--model list` shows]
    #[arg(long, value_name = "NAME")]
    pub consistency: Option<String>,
    /// The format of the file: jsonl, edn, etcd-log, kv-log, elle-json, awdit, plume [default: detected]
    #[arg(long, value_name = "NAME")]
    pub format: Option<String>,
    /// Another setting of the model (repeatable); `--model list` shows all settings
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = pair)]
    pub set: Vec<(String, String)>,
    /// The answer that counts as success
    #[arg(long, value_enum, default_value_t = ExpectedFinding::Holds)]
    pub expect: ExpectedFinding,
    /// Write the answer as a web page that needs no other file
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
    /// Print only the verdict
    #[arg(long, short)]
    pub quiet: bool,
}

/// The answer that a check is expected to give.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum ExpectedFinding {
    /// The history satisfies the model
    Holds,
    /// The history violates the model
    Violated,
}

/// A name and its value.
fn pair(text: &str) -> Result<(String, String), String> {
    let pair = text.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned()));
    pair.ok_or_else(|| String::from("write a name and a value, as in total=100"))
}

#[derive(Debug, Args)]
pub(super) struct Answers {
    /// Families of tables, such as `gossip`, or files of tables [default: all built-in tables]
    #[arg(value_name = "FAMILY|FILE")]
    pub what: Vec<String>,
    /// How many runs to make for each row [default: the number in its table]
    #[arg(long, value_name = "N")]
    pub runs: Option<std::num::NonZeroU64>,
    /// How many runs to make at a time [default: one per core]
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

#[derive(Debug, Args)]
pub(super) struct Verify {
    /// Scenarios, files or tokens [default: the whole catalogue]
    #[arg(value_name = "SCENARIO|FILE|TOKEN")]
    pub what: Vec<String>,
    /// Another build of this program to compare with
    #[arg(long, value_name = "BINARY")]
    pub against: Option<PathBuf>,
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

/// A number of things, at least one, that may be written as `1_000_000`.
fn count(text: &str) -> Result<u64, String> {
    let number = text.replace('_', "").parse().ok().filter(|number| 0 < *number);
    number.ok_or_else(|| String::from("write a number from 1, as in 1_000_000"))
}

#[derive(Debug, Args)]
pub(super) struct Export {
    /// The format to write
    #[arg(value_enum)]
    pub format: Format,
    #[command(flatten)]
    pub which: Which,
    /// The file to write [default: standard output]
    #[arg(long, short, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// The first event: its number, a time such as 1.2s, `violation`, or `start`
    #[arg(long, value_name = "PLACE", value_parser = place)]
    pub from: Option<Place>,
    /// The last event: its number, a time such as 1.2s, `violation`, or `end`
    #[arg(long, value_name = "PLACE", value_parser = place)]
    pub to: Option<Place>,
    /// With `screen`: the keys to press in the debugger at the last event, such as `i<Enter>`
    #[arg(long, value_name = "KEYS")]
    pub keys: Option<String>,
}

#[derive(Debug, Args)]
pub(super) struct Why {
    #[command(flatten)]
    pub which: Which,
    /// The event: its number, a time such as 1.2s, `violation`, or `end` [default: the violation, or else the last event]
    #[arg(long, value_name = "PLACE", value_parser = place)]
    pub event: Option<Place>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

#[derive(Debug, Args)]
pub(super) struct Inevitable {
    #[command(flatten)]
    pub which: Which,
    /// How many other endings to draw after each event that is tested
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    pub runs: u64,
    /// How many events to test, evenly spread over the run; then as many again, close to the decisive one
    #[arg(long, default_value_t = 12, value_parser = clap::value_parser!(u64).range(2..=1_000))]
    pub points: u64,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

fn place(text: &str) -> Result<Place, String> {
    text.parse()
}

#[derive(Debug, Args)]
pub(super) struct Tui {
    /// A scenario's name, the token of a run, or a path to a .toml file, a recording or the progress file of a sweep
    /// [default: a list to choose from]
    #[arg(value_name = "SCENARIO|FILE|TOKEN")]
    pub what: Option<String>,
    /// The seed of all random values [default: the scenario's]
    #[arg(long)]
    pub seed: Option<u64>,
    /// Set a knob, a parameter of the protocol, or a key of the file such as link.loss (repeatable)
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<Override>,
    #[command(flatten)]
    pub shorthands: Shorthands,
    /// Switch a planted bug on (repeatable)
    #[arg(long = "bug", value_name = "ID")]
    pub bugs: Vec<String>,
    /// A plan file, which adds faults and requests to those of the scenario or replaces them
    #[arg(long, value_name = "FILE")]
    pub plan: Option<String>,
    /// Where to start: an event's number, a time such as 1.2s, `violation`, `end` or `start`
    #[arg(long, value_name = "PLACE")]
    pub at: Option<String>,
    /// The colours: dark, light, colour-blind, high-contrast or mono [default: dark, or mono if the environment asks for no colours]
    #[arg(long)]
    pub theme: Option<String>,
    /// Draw with ASCII characters only
    #[arg(long)]
    pub ascii: bool,
    /// Open this run too, to compare it with the first one by `=` (repeatable)
    #[arg(long, value_name = "SCENARIO|FILE|TOKEN", requires = "what")]
    pub beside: Vec<String>,
    /// Neither restore nor save the cursor, breakpoints, marks and notes of this run
    #[arg(long)]
    pub fresh: bool,
    #[command(flatten)]
    pub class: Class,
}

// The options of `tui` for a lecture.
#[derive(Debug, Default, Args)]
pub(super) struct Class {
    /// Hide later events, goals and the verdict until the cursor reaches them
    #[arg(long, requires = "what")]
    pub predict: bool,
    /// Start in the projector view: one large figure with its narration
    #[arg(long, requires = "what")]
    pub projector: bool,
}

/// Without a terminal, a lesson is printed as with `--text`.
#[derive(Debug, Args)]
pub(super) struct Lesson {
    /// A lesson's name or a path to its .toml file [default: list all lessons]
    #[arg(value_name = "LESSON|FILE")]
    pub what: Option<String>,
    /// Print the lesson as Markdown, with the answers folded away
    #[arg(long)]
    pub text: bool,
    /// Check that the lesson's run has all its places and answers, and that its task can be solved
    #[arg(long, conflicts_with = "text")]
    pub check: bool,
    /// Say whether the run of this token solves the task
    #[arg(long, value_name = "TOKEN", conflicts_with_all = ["text", "check"])]
    pub did: Option<String>,
    /// Print the screen after these keys, such as `<Enter>jj`
    #[arg(long, value_name = "KEYS", conflicts_with_all = ["text", "check", "did"])]
    pub keys: Option<String>,
    /// With --keys: the width and height of the screen
    #[arg(long, value_name = "WxH", default_value = "120x36", value_parser = size)]
    pub size: (u16, u16),
    /// Print the list as one JSON array, or the result of --check or --did as one JSON object
    #[arg(long, conflicts_with_all = ["text", "keys"])]
    pub json: bool,
}

/// A width and a height that a terminal may have.
fn size(text: &str) -> Result<(u16, u16), String> {
    let size = text.split_once('x').and_then(|(w, h)| Some((w.parse().ok()?, h.parse().ok()?)));
    let fits =
        |(width, height): &(u16, u16)| (1..=500).contains(width) && (1..=500).contains(height);
    size.filter(fits)
        .ok_or_else(|| String::from("write a width and a height up to 500, as in 80x24"))
}

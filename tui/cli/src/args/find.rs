//! The options of the commands that find bugs.

use std::path::PathBuf;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, ValueEnum};
use orrery_scenarios::Override;
use orrery_search::hunt::Method;

use super::{Seeds, ShardChoice, Shorthands, Which, count};

#[derive(Debug, Args)]
pub(crate) struct Shrink {
    #[command(flatten)]
    pub which: Which,
    /// The file for the scenario of the smaller run [default: named after scenario, seed and bugs, in this folder]
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// The maximum number of runs that shrinking tries
    #[arg(long, value_name = "N", default_value_t = 2_000, value_parser = clap::value_parser!(u64).range(1..))]
    pub max_runs: u64,
    /// Stop after this long with the smallest run so far, as Ctrl-C does. 0s means no limit
    #[arg(long, value_name = "DURATION", default_value_t = orrery_search::shrink::TIME_LIMIT)]
    pub time: orrery_sim::Duration,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
    /// Print only the name of the file
    #[arg(long, short)]
    pub quiet: bool,
    /// Print the long form of a failure, as for a pipe: with statistics, the nodes and further commands
    #[arg(long, short, conflicts_with = "quiet")]
    pub verbose: bool,
}

/// Where a failing run is searched for, and for how long.
#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "they are switches of a command line")]
#[command(
    mut_arg("what", |what| what.value_name("PROTOCOL|SCENARIO|FILE").help(
        "With a protocol's name, the hunt searches many random configurations. With a scenario, its file or a token, it stays within that configuration"
    )),
    after_help = "Exit codes: 1 a run fails, 2 wrong usage or input, 3 nothing was found.\n\n\
    Example: orrery hunt raft --bug R13 --time 5min"
)]
pub(crate) struct Hunt {
    #[command(flatten)]
    pub which: Which,
    /// Ask whether this can happen, in place of all checks. The answer is yes (exit code 1) or not found (3)
    #[arg(long, value_name = "PREDICATE")]
    pub find: Option<String>,
    /// Stop after this much real time, such as 30s or 5min
    #[arg(long, value_name = "DURATION")]
    pub time: Option<orrery_sim::Duration>,
    /// Stop after this many events, once the runs under way have ended. The result is the same on any number of cores [default: no
    /// limit with --time; otherwise 10000000, or 200000 for Linux programs]
    #[arg(long, value_name = "N", value_parser = count)]
    pub events: Option<u64>,
    /// Give each configuration one of these values, such as nodes=3,4,5 (repeatable)
    #[arg(long, value_name = "KEY=A,B,..")]
    pub vary: Vec<Override>,
    /// Search only with these methods. By default, the hunt uses all but `exhaustive`.
    ///
    /// With `episodes`, an adversary chooses each step of short runs. With `phases`, one majority after the other works alone, and
    /// is often interrupted. With `races`, operations and restarts overtake one held message or sync. With `rounds`, one node
    /// after the other sends requests, and often lacks a response. `runs` makes whole runs, mostly with more faults than a sweep
    /// has. `exhaustive` tries all orders of a few events at one or two nodes. A configuration in which no chosen method works
    /// gets whole runs.
    #[arg(long, value_name = "A,B,..", value_delimiter = ',', value_parser = method())]
    pub method: Vec<Method>,
    /// Go on after a failure until the time or the events are spent, and report one counterexample for each violated property
    #[arg(long, conflicts_with = "find")]
    pub keep_going: bool,
    /// Among the suspects, also list stale replies and late duplicates, which most correct protocols have
    #[arg(long)]
    pub all_suspects: bool,
    /// The number of threads [default: one per core]
    #[arg(long, default_value_t = 0, hide_default_value = true, value_parser = super::values::jobs(0))]
    pub jobs: usize,
    /// Save the progress in a file, so that the same command resumes the hunt
    #[arg(long, value_name = "FILE")]
    pub progress: Option<PathBuf>,
    /// Make one part of the hunt, such as 1/4. `auto` reads the part from the environment, as for a sweep
    #[arg(long, value_name = "I/N|auto")]
    pub shard: Option<ShardChoice>,
    /// The scenario file for the failing run [default: named after the protocol, in this folder]
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
    /// Print only the verdict
    #[arg(long, short)]
    pub quiet: bool,
    /// Print the long form of a failure, as for a pipe: with statistics, the nodes and further commands
    #[arg(long, short, conflicts_with = "quiet")]
    pub verbose: bool,
}

fn method() -> impl TypedValueParser<Value = Method> {
    let all = || Method::ALL.iter().copied();
    PossibleValuesParser::new(all().map(Method::word))
        .try_map(move |word| all().find(|method| method.word() == word).ok_or("no such method"))
}

/// What is explored, and the bounds.
///
/// Any message may arrive next, any timer may expire, a disk may answer at any time, and the allowed faults may happen at any time.
/// Without --from, exploring starts when all nodes have started, and the scenario's own plan does not happen.
///
/// If you give no bound, the bounds rise step by step with frozen time, and the result is that of the largest complete search. If
/// you give any, there is one search, and the other bounds have their defaults.
#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "they are switches of a command line")]
#[command(
    after_help = "Exit codes: 0 the search is complete and nothing is violated, 1 a property is violated, 2 wrong usage or input, \
    3 the search is incomplete or could not have failed, or a safety property that the scenario names was not checked.\n\n\
    Example: orrery explore raft/small --bug R2"
)]
pub(crate) struct Explore {
    #[command(flatten)]
    pub which: Which,
    /// Ask whether this can happen, in place of all checks. The answer is yes (exit code 1), no within the bounds (0), or not found (3)
    #[arg(long, value_name = "PREDICATE")]
    pub find: Option<String>,
    /// Start after this event of the run, with everything that is pending there
    #[arg(long, value_name = "EVENT")]
    pub from: Option<u64>,
    /// The maximum number of steps in a sequence [default: no limit]
    #[arg(long, value_name = "N", help_heading = "Bounds", conflicts_with = "budget")]
    pub depth: Option<u32>,
    /// The maximum number of states [default: 1000000]
    #[arg(long, value_name = "N", help_heading = "Bounds", conflicts_with = "budget", value_parser = clap::value_parser!(u32).range(1..))]
    pub states: Option<u32>,
    /// How many messages may be lost [default: 0]
    #[arg(long, value_name = "N", help_heading = "Bounds", conflicts_with = "budget")]
    pub drops: Option<u32>,
    /// How many messages may be duplicated [default: 0]
    #[arg(long, value_name = "N", help_heading = "Bounds", conflicts_with = "budget")]
    pub duplicates: Option<u32>,
    /// How many crashes may happen. Unless the protocol is crash-stop, a node restarts at any time, with any prefix of its unsynced
    /// changes [default: 0]
    #[arg(long, value_name = "N", help_heading = "Bounds", conflicts_with = "budget")]
    pub crashes: Option<u32>,
    /// How many timers may expire in total [default: any number]
    #[arg(long, value_name = "N", help_heading = "Bounds", conflicts_with = "budget")]
    pub timers: Option<u32>,
    /// How many operations clients request in total [default: 1, or 2 if they draw them and a history is checked]
    #[arg(long, value_name = "N", help_heading = "Bounds", conflicts_with = "budget")]
    pub operations: Option<usize>,
    /// How many steps the searches with rising bounds may take together [default: 8000000; fewer for programs and for more than 4 nodes]
    #[arg(long, value_name = "STEPS", value_parser = clap::value_parser!(u64).range(1..))]
    pub budget: Option<u64>,
    /// Stop a search that needs more memory [default: two thirds of what is available]
    #[arg(long, value_name = "MB", value_parser = clap::value_parser!(u32).range(1..))]
    pub memory: Option<u32>,
    /// How many threads search. The result does not depend on it [default: one per core]
    #[arg(long, default_value_t = 0, hide_default_value = true, value_parser = super::values::jobs(0))]
    pub jobs: usize,
    /// Stop every clock. A protocol that reads clocks needs this
    #[arg(long)]
    pub freeze_time: bool,
    /// Treat two states as equal if they differ only by an exchange of nodes that are alike
    #[arg(long)]
    pub symmetry: bool,
    /// Explore the newest state first, on one thread. This needs less memory, and finds longer sequences
    #[arg(long)]
    pub depth_first: bool,
    /// The scenario file for the counterexample, or a plan file if it ends in .plan.toml [default: named after scenario and seed, in this folder]
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
    /// Print only the verdict
    #[arg(long, short)]
    pub quiet: bool,
    /// Print the long form of a failure, as for a pipe: with statistics, the nodes and further commands
    #[arg(long, short, conflicts_with = "quiet")]
    pub verbose: bool,
}

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "they are switches of a command line")]
pub(crate) struct Sweep {
    /// A protocol, a scenario's name, a path to a .toml file, or a pattern for many scenarios such as `'raft/*'`. A protocol gets
    /// random faults unless you give some
    #[arg(value_name = "NAME|FILE|PATTERN")]
    pub what: String,
    /// The seeds from A up to, but not including, B
    #[arg(long, value_name = "A..B", default_value = "0..100")]
    pub seeds: Seeds,
    /// Set a variable, a parameter of the protocol, or a key of the file such as link.loss (repeatable)
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<Override>,
    #[command(flatten)]
    pub shorthands: Shorthands,
    /// Switch a planted bug on (repeatable)
    #[arg(long = "bug", value_name = "ID")]
    pub bugs: Vec<String>,
    /// How many runs to make at a time [default: one per core]
    #[arg(long, default_value_t = 0, hide_default_value = true, value_parser = super::values::jobs(0))]
    pub jobs: usize,
    /// Stop at the first seed whose run is not as expected
    #[arg(long)]
    pub stop_at_failure: bool,
    /// The number of unexpected runs that are shown [default: 10; with a pattern, 1 for each scenario]
    #[arg(long, value_name = "N")]
    pub failures: Option<usize>,
    /// Save every run in a file, so that the same command resumes the sweep. `tui FILE` shows its progress
    #[arg(long, value_name = "FILE")]
    pub progress: Option<PathBuf>,
    /// Run one part of the seeds, such as 1/4. `auto` reads from the environment which part this is: Slurm, PBS, Grid
    /// Engine, Kubernetes and CI services set it. `merge` combines the progress files of all parts
    #[arg(long, value_name = "I/N|auto")]
    pub shard: Option<ShardChoice>,
    /// Run nothing, and print a batch job for this system, which runs the sweep in shards and then merges them
    #[arg(long, value_name = "SYSTEM", value_enum, conflicts_with_all = ["shard", "progress", "jobs", "stop_at_failure", "failures", "json", "quiet", "plot"])]
    pub emit: Option<System>,
    /// With --emit: the number of shards
    #[arg(long, value_name = "N", default_value_t = 8, requires = "emit", value_parser = clap::value_parser!(u64).range(1..=1_000))]
    pub shards: u64,
    /// With --emit k8s: an image that contains this program as `orrery`
    #[arg(long, value_name = "IMAGE", requires = "emit")]
    pub image: Option<String>,
    #[command(flatten)]
    pub plot: crate::plot::Options,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
    /// Print only the verdict
    #[arg(long, short)]
    pub quiet: bool,
    /// Print the long form of a failure, as for a pipe: with statistics, the nodes and further commands
    #[arg(long, short, conflicts_with = "quiet")]
    pub verbose: bool,
}

/// A system that runs batch jobs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum System {
    /// A shell script that submits a job array to Slurm
    Slurm,
    /// A manifest with an Indexed Job of Kubernetes
    K8s,
    /// A GitHub workflow with a matrix
    Github,
}

/// The parts of a sweep, in any order.
#[derive(Debug, Args)]
pub(crate) struct Merge {
    /// The progress files of all shards, or of adjacent ranges of seeds. For a real cluster, name the folder of `orrery serve`
    #[arg(value_name = "FILE", required = true)]
    pub files: Vec<PathBuf>,
    /// Write the progress file that a single sweep of all seeds would have written. For a real cluster, write its recording
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// The number of unexpected runs that are shown
    #[arg(long, value_name = "N", default_value_t = 10)]
    pub failures: usize,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
    /// Print only the verdict
    #[arg(long, short)]
    pub quiet: bool,
    /// Print the long form of a failure, as for a pipe: with statistics, the nodes and further commands
    #[arg(long, short, conflicts_with = "quiet")]
    pub verbose: bool,
}

/// Which history is checked, and how.
///
/// The result is `holds`, `violated` with the few operations that contradict each other, or `unknown`.
#[derive(Debug, Args)]
#[command(
    after_help = "Exit codes: 0 as expected, 1 not as expected, 2 wrong usage or input, 3 unknown.\n\n\
    Example: orrery check history.edn --model cas-register --init 0"
)]
pub(crate) struct Check {
    /// The file with the recorded history. `-` reads standard input
    pub file: Option<PathBuf>,
    /// The model that the history must satisfy. `list` shows all models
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
    /// A setting of the model, as `--model list` describes it (repeatable)
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = pair)]
    pub set: Vec<(String, String)>,
    /// The result that counts as success
    #[arg(long, value_enum, default_value_t = ExpectedFinding::Holds)]
    pub expect: ExpectedFinding,
    /// Write the result as a web page that needs no other file
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
    /// Print only the verdict
    #[arg(long, short)]
    pub quiet: bool,
}

/// The result that a check is expected to give.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum ExpectedFinding {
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

//! The options of the commands that run scenarios and report the results.

use std::path::PathBuf;

use clap::Args;
use orrery_scenarios::Override;

use super::{Seeds, Shorthands, Which};

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(crate) struct Run {
    #[command(flatten)]
    pub which: Which,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
    /// Print only the verdict
    #[arg(long, short)]
    pub quiet: bool,
    /// Print the long form, as for a pipe: with the nodes, every check and statistic, the faults and the digest
    #[arg(long, short, conflicts_with = "quiet")]
    pub verbose: bool,
    /// Record the run in a file. `tui FILE` opens it, and `replay FILE` repeats the run and compares the two
    #[arg(long, value_name = "FILE")]
    pub record: Option<PathBuf>,
    /// Write the clients' history to a file for `check`: Jepsen's EDN if the name ends in .edn, otherwise JSON Lines
    #[arg(long, value_name = "FILE")]
    pub history: Option<PathBuf>,
    /// If the run fails, make it as small as possible and write it as a scenario, as `orrery shrink` does
    #[arg(long, conflicts_with_all = ["json", "quiet"])]
    pub shrink: bool,
    /// With --shrink, open the smallest run in the debugger
    #[arg(long, requires = "shrink")]
    pub tui: bool,
}

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "they are switches of a command line")]
pub(crate) struct Replay {
    /// The token of a run, or a recording made by `run --record`
    #[arg(value_name = "TOKEN|FILE")]
    pub what: String,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
    /// Print only the verdict
    #[arg(long, short)]
    pub quiet: bool,
    /// Print the long form, as for a pipe: with the nodes, every check and statistic, the faults and the digest
    #[arg(long, short, conflicts_with = "quiet")]
    pub verbose: bool,
    /// Give one node its inputs again in an ordinary process, where breakpoints work. It must use one of Orrery's libraries
    #[arg(long, conflicts_with_all = ["json", "quiet", "verbose"])]
    pub debug: bool,
    /// The node to debug [default: the one of --at, or the one at which the failure shows]
    #[arg(long, requires = "debug")]
    pub node: Option<String>,
    /// The event to debug. A node in Python stops there in pdb
    #[arg(long, requires = "debug", value_name = "EVENT")]
    pub at: Option<u64>,
}

/// Which runs are compared.
#[derive(Debug, Args)]
pub(crate) struct Compare {
    /// The protocols, scenarios or files to compare. A file with `[[compare]]` stands for all entries of that list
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
    pub plot: crate::plot::Options,
    /// Compare only the entries with these names in the table (repeatable)
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    pub only: Vec<String>,
    /// Make only the runs of this seed
    #[arg(long, conflicts_with = "seeds")]
    pub seed: Option<u64>,
    /// The seeds from A up to, but not including, B. The table shows means over the runs [default: five, from the scenario's]
    #[arg(long, value_name = "A..B")]
    pub seeds: Option<Seeds>,
    /// Set a variable, a parameter of the protocols, or a key of the file such as link.loss (repeatable)
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<Override>,
    #[command(flatten)]
    pub shorthands: Shorthands,
    /// How many runs to make at a time [default: one per core]
    #[arg(long, default_value_t = 0, hide_default_value = true, value_parser = super::values::jobs(0))]
    pub jobs: usize,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Answers {
    /// Families of tables, such as `gossip`, or files of tables [default: all built-in tables]
    #[arg(value_name = "FAMILY|FILE")]
    pub what: Vec<String>,
    /// How many runs to make for each row [default: the number in its table]
    #[arg(long, value_name = "N")]
    pub runs: Option<std::num::NonZeroU64>,
    /// How many runs to make at a time [default: one per core]
    #[arg(long, default_value_t = 0, hide_default_value = true, value_parser = super::values::jobs(0))]
    pub jobs: usize,
    /// Print one JSON object
    ///
    /// The object has `as_expected` and `tables`. Each table has `family`, `title`, `source`, `scenario`, `agrees` and `rows`,
    /// and each row has `set`, `runs` and `cells`. A cell has `statistic`, the numbers that a sweep has `measured`, the expected
    /// `answer`, and whether the measurement `agrees` with it. These last two are null if the table has no answer there. If the
    /// paper prints another value, `paper` has that value.
    #[arg(long)]
    pub json: bool,
}

//! The options of `cargo measure speed`.

use clap::{Args, ValueEnum};

#[derive(Debug, Args)]
pub(crate) struct Options {
    /// What to measure
    #[arg(value_enum, default_value_t = Measured::All)]
    pub workload: Measured,
    /// The size: how many messages are delivered; for `seek` and `story` the events of the run
    #[arg(default_value = "1_000_000", value_parser = count)]
    pub messages: u64,
    /// The seed of all random values
    #[arg(default_value_t = 1)]
    pub seed: u64,
    /// With `process`: a program that answers the workload echo in turns
    #[arg(long, value_name = "COMMAND", required_if_eq("workload", "process"))]
    pub command: Option<String>,
    /// With `ring`, `flood` or `echo`: use an engine that is compiled for the type of these nodes
    #[arg(long)]
    pub typed: bool,
    /// Print the table as JSON, one row per line; a single workload is always printed in this way
    #[arg(long)]
    pub json: bool,
}

/// What can be measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Measured {
    /// A table of the workloads, each compared with the same work written by hand
    All,
    /// One token goes round five nodes: the cost of the engine
    Ring,
    /// Fifty nodes ask each other every millisecond: the cost of the event queue
    Flood,
    /// A hundred nodes send heartbeats to all others: the cost of timers and links
    Echo,
    /// Five nodes exchange messages, alone and among 10 000: the cost of idle nodes
    Idle,
    /// A cursor goes back and forth in a run of MESSAGES events: the cost of the debugger's jumps
    Seek,
    /// Enter is pressed all over a run of MESSAGES events: the delay and the frames of the debugger
    Story,
    /// A client asks the program of --command for echoes: the cost of a call to a process
    Process,
}

/// A number of things, at least one, that may be written as `1_000_000`.
fn count(text: &str) -> Result<u64, String> {
    let number = text.replace('_', "").parse().ok().filter(|number| *number > 0);
    number.ok_or_else(|| String::from("write a number from 1, as in 1_000_000"))
}

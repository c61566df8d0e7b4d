//! The options of the commands with which one starts: `list`, `new` and `lesson`.

use clap::{Args, Subcommand};
use orrery_scenarios::Override;

use super::Conditions;

#[derive(Debug, Args)]
pub(crate) struct List {
    /// A topic, a scenario's name, or words to search for, such as `2pc` or `vector clock`
    #[arg(value_name = "WORD")]
    pub words: Vec<String>,
    /// On a terminal, also list the scenarios with random faults and the special cases. A pipe always gets them
    #[arg(long)]
    pub all: bool,
    /// Print one JSON array
    #[arg(long)]
    pub json: bool,
}

#[derive(Debug, Args)]
pub(crate) struct New {
    #[command(subcommand)]
    pub what: NewWhat,
}

#[derive(Debug, Subcommand)]
pub(crate) enum NewWhat {
    /// Write a scenario file that runs without changes
    Scenario(Box<NewScenario>),
    /// Write a short lesson on a scenario, to start your own from
    Lesson {
        /// The file is called NAME.toml
        name: String,
    },
    /// Write a small assignment with tests and solutions, or check one
    #[cfg(feature = "course")]
    Assignment(crate::student::args::NewAssignment),
    /// Write a crate with a protocol of your own that runs without changes
    Protocol {
        /// The name of the protocol and its folder
        name: String,
        /// The git repository from which the crate gets Orrery [default: the one that this program was cloned from]
        #[arg(long, value_name = "URL")]
        git: Option<String>,
    },
    /// Write a node in another language, with its library and a scenario
    #[cfg(feature = "builtin")]
    Node {
        /// The name of its folder
        name: String,
        /// The language of the node
        #[arg(long = "in", value_enum, ignore_case = true, default_value_t = Language::Python)]
        language: Language,
    },
    /// Write a server on plain sockets in Python, with a client and a scenario
    #[cfg(feature = "builtin")]
    Server {
        /// The name of its folder
        name: String,
        /// Test the installed Redis with Sentinel instead
        #[arg(long)]
        redis: bool,
        /// Test the installed PostgreSQL with a replica instead
        #[arg(long, conflicts_with = "redis")]
        postgres: bool,
    },
}

#[derive(Debug, Args)]
pub(crate) struct NewScenario {
    /// The file is called NAME.toml. If NAME is a protocol or a built-in scenario, the file starts from it
    pub name: String,
    /// The protocol or the built-in scenario to start from [default: NAME if that is one, otherwise raft]
    #[arg(long, value_name = "NAME")]
    pub protocol: Option<String>,
    /// The seed of all random values
    #[arg(long)]
    pub seed: Option<u64>,
    /// Set a parameter of the protocol, or a key of the file such as link.duplicate (repeatable)
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<Override>,
    /// Switch a planted bug on (repeatable)
    #[arg(long = "bug", value_name = "ID")]
    pub bugs: Vec<String>,
    #[command(flatten)]
    pub conditions: Conditions,
}

/// The languages that have a library for nodes.
#[cfg(feature = "builtin")]
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Language {
    Python,
    Java,
    Go,
    Rust,
}

/// Without a terminal, a lesson is printed as with `--text`.
#[derive(Debug, Args)]
pub(crate) struct Lesson {
    /// A lesson's name or a path to its .toml file [default: list all lessons]
    #[arg(value_name = "LESSON|FILE")]
    pub what: Option<String>,
    /// Print the lesson as Markdown, with the answers folded away
    #[arg(long)]
    pub text: bool,
    /// Check that everything in the lesson happens in its run, and that its task can be solved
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

//! The options of the commands that inspect one run.

use std::path::PathBuf;

use clap::Args;
use orrery_debugger::Place;
use orrery_debugger::export::Format;
use orrery_scenarios::Override;

use super::{Shorthands, Which, values};

#[derive(Debug, Args)]
pub(crate) struct Export {
    /// The format of the export
    #[arg(value_parser = values::format())]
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
    /// With `screen` or `screenshot`: the keys to press in the debugger at the last event, such as `i<Enter>`
    #[arg(long, value_name = "KEYS")]
    pub keys: Option<String>,
    /// With `sequence`: the kinds of messages and notes to leave out, such as `Heartbeat,Applied`
    #[arg(long, value_name = "KINDS", value_delimiter = ',')]
    pub hide: Vec<String>,
}

#[derive(Debug, Args)]
pub(crate) struct Link {
    #[command(flatten)]
    pub which: Which,
    /// Where the page opens: an event's number, a time such as 1.2s, `violation`, `end` or `start` [default: the violation, or else the start]
    #[arg(long, value_name = "PLACE", value_parser = place)]
    pub at: Option<Place>,
    /// The address of the web app [default: the variable `ORRERY_SITE`, or else that of `orrery web`]
    #[arg(long, value_name = "URL")]
    pub site: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct Why {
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
pub(crate) struct Inevitable {
    #[command(flatten)]
    pub which: Which,
    /// How many other endings of the run are drawn after each event that is tested
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    pub runs: u64,
    /// How many events are tested, evenly spread over the run. As many again are then tested close to the decisive one
    #[arg(long, default_value_t = 12, value_parser = clap::value_parser!(u64).range(2..=1_000))]
    pub points: u64,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

fn place(text: &str) -> Result<Place, String> {
    text.parse()
}

#[derive(Debug, Default, Args)]
pub(crate) struct Tui {
    /// A protocol, a scenario's name, a topic, the token of a run, or a path to a scenario, a plan file, a recording or the progress file of a sweep
    /// [default: a list to choose from]
    #[arg(value_name = "SCENARIO|FILE|TOKEN")]
    pub what: Option<String>,
    /// The seed of all random values [default: the scenario's]
    #[arg(long)]
    pub seed: Option<u64>,
    /// Set a variable, a parameter of the protocol, or a key of the file such as link.loss (repeatable)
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
    /// The colours: dark, light, colour-blind, high-contrast or mono [default: your last choice with `t`, or else as the terminal's background]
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
pub(crate) struct Class {
    /// Hide later events, goals and the verdict until the cursor reaches them
    #[arg(long, requires = "what")]
    pub predict: bool,
    /// Start with the details hidden, even if --at names an event or a time
    #[arg(long, requires = "what")]
    pub projector: bool,
}

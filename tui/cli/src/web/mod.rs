//! `orrery web`: serves the lab for browsers, or writes its files.

mod server;
mod site;

use std::path::PathBuf;

use clap::Args;
use orrery_debugger::Place;
use orrery_scenarios::Override;
use orrery_scenarios::topics::{Index, Kind};

use super::args::{Shorthands, Which};
use super::output::Output;
use super::resolve::{is_protocol_or_topic, is_query};
use super::{Cli, CliError, Exit, link};

use site::Site;

#[derive(Debug, Args)]
pub(super) struct Web {
    /// A protocol with its options, a scenario's or a lesson's name, a topic, the token of a run, or a path to a scenario or plan file [default: Raft in free play]
    #[arg(value_name = "SCENARIO|FILE|TOKEN")]
    what: Option<String>,
    /// The seed of all random values [default: the scenario's]
    #[arg(long, requires = "what")]
    seed: Option<u64>,
    /// Set a variable, a parameter of the protocol, or a key of the file such as link.loss (repeatable)
    #[arg(long, value_name = "KEY=VALUE", requires = "what")]
    set: Vec<Override>,
    #[command(flatten)]
    shorthands: Shorthands,
    /// Switch a planted bug on (repeatable)
    #[arg(long = "bug", value_name = "ID", requires = "what")]
    bugs: Vec<String>,
    /// A plan file, which adds faults and requests to those of the scenario or replaces them
    #[arg(long, value_name = "FILE", requires = "what")]
    plan: Option<String>,
    /// Where the page opens: an event's number, a time such as 1.2s, `violation`, `end` or `start` [default: the violation, or else the start]
    #[arg(long, value_name = "PLACE", requires = "what")]
    at: Option<Place>,
    /// The port on 127.0.0.1. With 0, any free one is taken [default: 8000, or a free one if that is in use]
    #[arg(long)]
    port: Option<u16>,
    /// Serve nothing, and write the files into this folder, for any web server
    #[arg(long, short, value_name = "FOLDER", conflicts_with_all = ["what", "port", "seed", "set", "bugs", "at"])]
    out: Option<PathBuf>,
}

impl Web {
    /// Whether it has options such as `--nodes` or `--crash`.
    fn is_experiment(&self) -> bool {
        !self.shorthands.and(&[]).is_empty() || self.plan.is_some()
    }
}

pub(super) fn web(cli: &Cli, arguments: &Web, output: &mut Output) -> Result<Exit, CliError> {
    cli.require_builtin("protocols")?;
    if arguments.what.is_none() && arguments.is_experiment() {
        let problem =
            "these options need a protocol or a scenario, as in `web raft --crash leader`";
        return Err(CliError::Input(problem.into()));
    }
    let site = Site::find().map_err(CliError::Input)?;
    if let Some(folder) = &arguments.out {
        let count = site.copy_to(folder).map_err(CliError::Input)?;
        let folder = folder.display();
        output.line(format!("{folder}: {count} files. Copy the folder to any web server."))?;
        return Ok(Exit::AsExpected);
    }
    let fragment = match &arguments.what {
        Some(what) => format!("#{}", fragment(cli, what, arguments)?),
        None => String::new(),
    };
    let (address, server) = server::start(site, arguments.port).map_err(CliError::Input)?;
    output.line(format!("http://{address}/{fragment}"))?;
    output.flush()?;
    Output::aside("Open this address in a browser on this machine. Ctrl-c stops the server.");
    server.join().map_err(|error| CliError::Internal(error.to_string()))?;
    Ok(Exit::AsExpected)
}

/// The part of the address after `#`. A topic stands for its first scenario, and so does a protocol without an experiment.
fn fragment(cli: &Cli, what: &str, arguments: &Web) -> Result<String, CliError> {
    let Web { seed, set, shorthands, bugs, plan, at, .. } = arguments;
    let mut which = Which {
        what: what.into(),
        seed: *seed,
        set: set.clone(),
        shorthands: shorthands.clone(),
        bugs: bugs.clone(),
        plan: plan.clone(),
    };
    let is_experiment = arguments.is_experiment();
    if is_query(cli, what) && !(is_experiment && is_protocol_or_topic(cli, what)) {
        let index = Index::of(&cli.catalogue);
        let has_options =
            is_experiment || seed.is_some() || at.is_some() || !set.is_empty() || !bugs.is_empty();
        match index
            .search(what)
            .into_iter()
            .find(|entry| entry.name == what || entry.kind != Kind::Lesson)
        {
            Some(entry) if entry.kind != Kind::Lesson => which.what.clone_from(&entry.name),
            Some(lesson) if !has_options => return Ok(format!("lesson={}", lesson.name)),
            // The error for an unknown scenario says what would be right.
            _ => {}
        }
    }
    link::fragment(cli, &which, *at)
}

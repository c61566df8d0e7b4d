//! `orrery list`: lists the scenarios.

use std::collections::BTreeSet;

use orrery_harness::text::one_line;
use orrery_scenarios::{Catalogue, did_you_mean};
use serde::Serialize;

use super::args::List;
use super::output::{Output, Tone};
use super::{Cli, CliError, Exit, environment};

/// A scenario of the catalogue.
#[derive(Serialize)]
struct Entry {
    scenario: String,
    protocol: String,
    title: String,
    about: String,
}

impl Entry {
    fn has(&self, word: &str) -> bool {
        let word = word.trim_matches('*').to_lowercase();
        [&self.scenario, &self.protocol, &self.title]
            .iter()
            .any(|text| text.to_lowercase().contains(&word))
    }
}

pub(super) fn list(cli: &Cli, arguments: &List, output: &mut Output) -> Result<Exit, CliError> {
    cli.require_builtin("scenarios")?;
    let entries = matching(cli, cli.catalogue.names(), &arguments.words)?;
    let for_programs = matching(cli, Catalogue::for_programs(), &arguments.words)?;
    if entries.is_empty() && for_programs.is_empty() {
        return Err(nothing_matches(cli, &arguments.words.join(" ")));
    }
    if arguments.json {
        output.json(&entries)?;
        return Ok(Exit::AsExpected);
    }
    let width = entries.iter().chain(&for_programs).map(|entry| entry.scenario.len()).max();
    let print = |entries: &[Entry], output: &mut Output| {
        entries.iter().try_for_each(|entry| {
            let name = format!("{:<1$}", entry.scenario, width.unwrap_or(0));
            output.line(format!(
                "  {}  {}",
                output.paint(Tone::Strong, &name),
                one_line(&entry.title)
            ))
        })
    };
    print(&entries, output)?;
    if !for_programs.is_empty() {
        let blank = if entries.is_empty() { "" } else { "\n" };
        output.line(format!("{blank}For a program of yours, with --command:"))?;
        print(&for_programs, output)?;
    }
    Ok(Exit::AsExpected)
}

/// The scenarios among `names` that have all `words`.
fn matching<'n>(
    cli: &Cli,
    names: impl Iterator<Item = &'n str>,
    words: &[String],
) -> Result<Vec<Entry>, CliError> {
    let mut entries = Vec::new();
    for name in names {
        let scenario = cli.catalogue.load(name)?;
        entries.push(Entry {
            scenario: name.to_string(),
            protocol: scenario.protocol().to_string(),
            title: scenario.title().to_string(),
            about: scenario.about().to_string(),
        });
    }
    entries.retain(|entry| words.iter().all(|word| entry.has(word)));
    Ok(entries)
}

fn nothing_matches(cli: &Cli, words: &str) -> CliError {
    let families = cli.catalogue.names().filter_map(|name| name.split('/').next());
    let families: Vec<&str> = families.collect::<BTreeSet<_>>().into_iter().collect();
    let hint = did_you_mean(words, &families, "families");
    CliError::Input(format!("no scenario has `{words}` in its name, protocol or title: {hint}"))
}

/// The catalogue and the next commands, shown if there is no terminal for the debugger.
pub(super) fn overview(cli: &Cli, output: &mut Output) -> Result<Exit, CliError> {
    let command = environment::command();
    output.line("Orrery: a deterministic simulator and teaching lab for distributed systems")?;
    output.line("")?;
    list(cli, &List { words: vec![], json: false }, output)?;
    output.line("")?;
    output.line(format!("  run one:          {command} run raft/leader-crash"))?;
    output.line(format!("  see one fail:     {command} run raft/figure-8 --bug R1"))?;
    output.line(format!("  step through it:  {command} tui raft/leader-crash"))?;
    output.line(format!("  many seeds:       {command} sweep raft/chaos --seeds 0..1000"))?;
    output.line(format!("  your own:         {command} new scenario mine"))?;
    output.line(format!("  everything else:  {command} --help"))?;
    Ok(Exit::AsExpected)
}

//! `orrery list`: lists the topics, or the scenarios and lessons that a search finds.

use std::io;

use orrery_run::text::one_line;
use orrery_scenarios::topics::{Entry, Index, Kind};
use orrery_scenarios::{Catalogue, did_you_mean};
use serde::Serialize;

use super::args::List;
use super::output::{Output, Tone};
use super::{Cli, CliError, Exit, environment, settings};

/// A scenario of the catalogue.
#[derive(Serialize)]
struct Json<'a> {
    scenario: &'a str,
    protocol: &'a str,
    title: &'a str,
    about: &'a str,
    topic: &'a str,
    kind: Kind,
}

impl<'a> Json<'a> {
    fn of(entry: &'a Entry) -> Self {
        let Entry { name, protocol, title, about, topic, kind, .. } = entry;
        Self { scenario: name, protocol, title, about, topic, kind: *kind }
    }
}

/// Lists the property tests of a program without the built-in scenarios.
fn tests(cli: &Cli, arguments: &List, output: &mut Output) -> Result<Exit, CliError> {
    let index: Index = cli
        .catalogue
        .list()
        .map(|it| Entry::scenario(it.name(), it.title(), "", it.protocol()))
        .collect();
    let found = index.search(&arguments.words.join(" "));
    if arguments.json {
        output.json(&found.into_iter().map(Json::of).collect::<Vec<_>>())?;
    } else {
        found.into_iter().try_for_each(|entry| output.line(&entry.name))?;
    }
    Ok(Exit::AsExpected)
}

pub(super) fn list(cli: &Cli, arguments: &List, output: &mut Output) -> Result<Exit, CliError> {
    if !cli.is_builtin && cli.catalogue.names().next().is_some() {
        return tests(cli, arguments, output);
    }
    cli.require_builtin("scenarios")?;
    if !arguments.json {
        output.fit_screen();
    }
    let (index, query) = (Index::of(&cli.catalogue), arguments.words.join(" "));
    if output.screen().is_some() && query.is_empty() && !arguments.all {
        topics(&index, output)?;
        return Ok(Exit::AsExpected);
    }
    let programs = Catalogue::for_programs().filter_map(|name| cli.catalogue.get(name));
    let programs: Index =
        programs.map(|it| Entry::scenario(it.name(), it.title(), "", it.protocol())).collect();
    let (found, for_programs) = (index.search(&query), programs.search(&query));
    if found.is_empty() && for_programs.is_empty() {
        return Err(nothing_matches(&index, &query));
    }
    let (lessons, mut scenarios): (Vec<&Entry>, Vec<_>) =
        found.into_iter().partition(|entry| entry.kind == Kind::Lesson);
    let mut more = 0;
    if output.screen().is_none() {
        scenarios.sort_by_cached_key(|it| cli.catalogue.names().position(|name| name == it.name));
    } else if !arguments.all && scenarios.first().is_some_and(|best| best.kind != Kind::More) {
        more = scenarios.extract_if(.., |entry| entry.kind == Kind::More).count();
    }
    if arguments.json {
        output.json(&scenarios.into_iter().map(Json::of).collect::<Vec<_>>())?;
        return Ok(Exit::AsExpected);
    }
    // A pipe gets the scenarios alone, in the order of the catalogue.
    let has_lessons = output.screen().is_some() || scenarios.is_empty();
    let of_lessons = format!("Lessons, with `{} lesson NAME`:", environment::command());
    groups(
        &[
            ("", &scenarios),
            (&of_lessons, if has_lessons { &lessons } else { &[] }),
            ("For a program of yours, with --command:", &for_programs),
        ],
        output,
    )?;
    if let Some(scenario) = cli.catalogue.get(&query).filter(|_| output.screen().is_some()) {
        settings::about(&scenario, output)?;
        output.line("")?;
        settings::offered(&scenario.settings(&[]), output)?;
    }
    if 0 < more {
        output.line(format!("\n--all shows {more} more: random faults and special cases."))?;
    }
    Ok(Exit::AsExpected)
}

/// Prints entries below their headings.
fn groups(groups: &[(&str, &[&Entry])], output: &mut Output) -> io::Result<()> {
    let names = groups.iter().flat_map(|group| group.1).map(|entry| entry.name.len());
    let (width, mut blank) = (names.max().unwrap_or(0), "");
    for (heading, entries) in groups.iter().filter(|group| !group.1.is_empty()) {
        if !heading.is_empty() {
            output.line(format!("{blank}{heading}"))?;
        }
        for entry in *entries {
            let name = format!("{:width$}", entry.name);
            output.labelled(
                Tone::Strong,
                &name,
                &format!(" {}", one_line(&entry.title)),
                width + 4,
            )?;
        }
        blank = "\n";
    }
    Ok(())
}

fn topics(index: &Index, output: &mut Output) -> io::Result<()> {
    let width = index.topics().iter().map(|topic| topic.title.len() + 1).max().unwrap_or(0);
    for topic in index.topics() {
        output.labelled(
            Tone::Strong,
            &format!("{:width$}", topic.title),
            &topic.summary,
            width + 3,
        )?;
    }
    let command = environment::command();
    output.line(format!("\n  a topic:      {command} list gossip"))?;
    output.line(format!("  a search:     {command} list vector clock"))?;
    output.line(format!("  a scenario:   {command} list service/rollout"))?;
    output.line(format!("  everything:   {command} list --all"))
}

fn nothing_matches(index: &Index, query: &str) -> CliError {
    let topics: Vec<_> = index.topics().iter().map(|topic| topic.title.to_lowercase()).collect();
    let families = index.search("").into_iter().filter_map(|entry| entry.name.split('/').next());
    let hint = match orrery_sim::suggest::closest(query, &families.collect::<Vec<_>>()) {
        Some(family) => format!("did you mean `{family}`?"),
        None => did_you_mean(query, &topics, "topics"),
    };
    CliError::Input(format!("no scenario has `{query}` in its name, topic or description: {hint}"))
}

/// The catalogue and the next commands, shown if there is no terminal for the debugger.
pub(super) fn overview(cli: &Cli, output: &mut Output) -> Result<Exit, CliError> {
    let command = environment::command();
    output.line("Orrery: a deterministic simulator and teaching lab for distributed systems")?;
    output.line("")?;
    list(cli, &List { words: vec![], all: true, json: false }, output)?;
    output.line("")?;
    output.line(format!("  run one:          {command} run raft/leader-crash"))?;
    output.line(format!("  see one fail:     {command} run raft/figure-8 --bug R1"))?;
    output.line(format!("  step through it:  {command} tui raft/leader-crash"))?;
    output.line(format!("  many seeds:       {command} sweep raft/chaos --seeds 0..1000"))?;
    output.line(format!("  your own:         {command} new scenario mine"))?;
    output.line(format!("  everything else:  {command} --help"))?;
    Ok(Exit::AsExpected)
}

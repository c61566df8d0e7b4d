//! `orrery bugs`: lists and shows the planted bugs, and verifies that each is caught.

mod code;
pub(super) mod harms;
mod show;

use orrery_run::spec::RunOptions;
use orrery_run::verdict::{FailureKind, Report, Verdict};
use orrery_sim::suggest::closest;
use orrery_sim::{Bug, Difficulty};
use serde::Serialize;
use serde_json::{Value as Json, json};

use super::args::{Bugs, Which};
use super::output::{Output, Tone};
use super::resolve::resolve;
use super::{Cli, CliError, Exit, environment};

/// For each bug, the token of a run that catches it, as `ID TOKEN` lines. Written by `cargo measure bug-table`.
const TOKENS: &str = include_str!("../../bug-tokens.txt");

/// A bug as it is listed.
#[derive(Serialize)]
struct Entry {
    id: &'static str,
    protocol: &'static str,
    summary: &'static str,
    difficulty: Difficulty,
    breaks: &'static [&'static str],
    found_by: &'static [&'static str],
    source: &'static str,
}

pub(super) fn bugs(cli: &Cli, arguments: &Bugs, output: &mut Output) -> Result<Exit, CliError> {
    if arguments.verify {
        return output
            .text_or_json(arguments.json, "bugs", |output| verify(cli, arguments, output));
    }
    if !arguments.ids.is_empty() {
        return show::show(cli, arguments, output);
    }
    let entries: Vec<Entry> = all(cli).map(|(protocol, bug)| entry(protocol, &bug)).collect();
    if arguments.json {
        output.json(&entries)?;
        return Ok(Exit::AsExpected);
    }
    for entry in &entries {
        let id = output.paint(Tone::Strong, &format!("{:<4}", entry.id));
        output.line(format!("{id} {}: {}", entry.protocol, entry.summary))?;
        let (breaks, found_by) = (entry.breaks.join(", "), entry.found_by.join(", "));
        let letter = entry.difficulty.letter();
        output.line(format!("     {letter}: violates {breaks}; found by {found_by}"))?;
    }
    let command = environment::command();
    output.line("")?;
    output.line(format!("  read one:        {command} bugs ID"))?;
    output.line(format!("  see one caught:  {command} run raft/figure-8 --bug R1"))?;
    Ok(Exit::AsExpected)
}

fn all(cli: &Cli) -> impl Iterator<Item = (&'static str, Bug)> + '_ {
    cli.registry.all().flat_map(|subject| {
        let name = subject.name();
        subject.bugs().iter().map(move |bug| (name, *bug))
    })
}

const fn entry(protocol: &'static str, bug: &Bug) -> Entry {
    Entry {
        id: bug.id,
        protocol,
        summary: bug.summary,
        difficulty: bug.difficulty,
        breaks: bug.breaks,
        found_by: bug.found_by,
        source: bug.source,
    }
}

/// The bugs that the arguments select by id or by name, or all of them.
fn chosen(cli: &Cli, arguments: &Bugs) -> Result<Vec<(&'static str, Bug)>, CliError> {
    let words = [&arguments.ids[..], &arguments.only].concat();
    let name = |(protocol, bug): (&str, Bug)| code::name(cli, protocol, bug.id);
    let mut bugs: Vec<_> = all(cli).map(|bug| (bug, name(bug))).collect();
    let means = |word: &str, ((_, bug), name): &((&str, Bug), Option<&str>)| {
        bug.id.eq_ignore_ascii_case(word)
            || name.is_some_and(|name| name.eq_ignore_ascii_case(&word.replace('-', "_")))
    };
    if let Some(word) = words.iter().find(|word| !bugs.iter().any(|bug| means(word, bug))) {
        let ids: Vec<&str> = all(cli).map(|(_, bug)| bug.id).collect();
        let help = match closest(word, bugs.iter().filter_map(|(_, name)| *name)) {
            Some(name) => format!("did you mean `{name}`?"),
            None => format!("there are {}", ids.join(", ")),
        };
        return Err(CliError::Input(format!("there is no bug `{word}`: {help}")));
    }
    bugs.retain(|bug| words.is_empty() || words.iter().any(|word| means(word, bug)));
    Ok(bugs.into_iter().map(|(bug, _)| bug).collect())
}

/// Replays the committed token of each bug.
fn verify(cli: &Cli, arguments: &Bugs, output: &mut Output) -> Result<(Exit, Vec<Json>), CliError> {
    let (mut exit, mut results) = (Exit::AsExpected, Vec::new());
    for (_, bug) in chosen(cli, arguments)? {
        let said = match token_of(&bug) {
            None => Err(String::from("no token is committed for it")),
            Some(token) => caught(cli, token, &bug)?,
        };
        match said {
            Ok(report) => {
                let word = output.paint(Tone::Good, "caught");
                let finder = report.violation.map_or(String::new(), |failure| failure.found_by);
                output.line(format!("{word}      {:<4} by {finder}: {}", bug.id, report.token))?;
                results.push(
                    json!({ "id": bug.id, "caught": true, "by": finder, "token": report.token }),
                );
            }
            Err(reason) => {
                exit = Exit::NotAsExpected;
                let word = output.paint(Tone::Bad, "NOT caught");
                output.line(format!("{word}  {:<4} {reason}", bug.id))?;
                results.push(json!({ "id": bug.id, "caught": false, "reason": reason }));
            }
        }
    }
    Ok((exit, results))
}

/// The committed token of a bug.
pub(super) fn token_of(bug: &Bug) -> Option<&'static str> {
    TOKENS.lines().find_map(|line| {
        let (id, token) = line.split_once(' ')?;
        let scenario = token.split('@').next()?;
        (id == bug.id && bug.found_by.contains(&scenario)).then_some(token)
    })
}

/// Whether the run of `token` catches the bug by an invariant, a checker or a goal.
fn caught(cli: &Cli, token: &str, bug: &Bug) -> Result<Result<Report, String>, CliError> {
    let which = Which { what: token.to_string(), ..Which::default() };
    let resolved = resolve(cli, &which)?;
    if !resolved.bugs.iter().any(|id| id == bug.id) {
        return Ok(Err(format!("the committed token {token} does not switch it on")));
    }
    let report = resolved.subject.run(&resolved.case, &RunOptions::default())?;
    Ok(if is_caught(&report) {
        Ok(report)
    } else {
        Err(format!("{token} ends {}", report.verdict))
    })
}

/// A planted bug counts as caught only by an invariant, a checker or a goal, and never by a panic.
fn is_caught(report: &Report) -> bool {
    let kind = report.violation.as_ref().map(|failure| failure.kind);
    report.verdict == Verdict::Fail
        && !matches!(kind, Some(FailureKind::Panic | FailureKind::Purity))
}

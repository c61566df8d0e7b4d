//! `orrery verify-determinism`: verifies that a run always does the same.

use std::ops::Range;
use std::path::Path;
use std::process::Command;

use orrery_explain::determinism::{Determinism, Trace, first_difference, verify as verify_twice};
use orrery_run::spec::RunOptions;
use orrery_scenarios::Golden;
use orrery_sim::internal::grouped;
use serde::Serialize;

use super::args::{Seeds, Verify, Which};
use super::output::{Output, Tone};
use super::resolve::{Resolved, resolve};
use super::{Cli, CliError, Exit};

pub(super) fn verify(cli: &Cli, arguments: &Verify, output: &mut Output) -> Result<Exit, CliError> {
    if arguments.what.is_empty() || arguments.golden {
        cli.require_builtin("scenarios")?;
    }
    if arguments.golden {
        return output
            .text_or_json(arguments.json, "runs", |output| golden(cli, &arguments.what, output));
    }
    let all = || cli.catalogue.names().map(ToString::to_string).collect();
    let names: Vec<String> = if arguments.what.is_empty() { all() } else { arguments.what.clone() };
    let resolved = |name: String| -> Result<Resolved, CliError> {
        let which = Which { what: name, ..Which::default() };
        Ok(resolve(cli, &which)?.repeatable()?.announced())
    };
    if let Some(Seeds(events)) = &arguments.print {
        names.into_iter().try_for_each(|name| print(&resolved(name)?, events.clone(), output))?;
        return Ok(Exit::AsExpected);
    }
    output.text_or_json(arguments.json, "runs", |output| {
        let (mut exit, mut runs) = (Exit::AsExpected, Vec::new());
        for name in names {
            let resolved = resolved(name)?;
            let outcome = one(&resolved, arguments)?;
            let same = matches!(outcome, Outcome::Same { .. });
            if !same {
                exit = Exit::NotAsExpected;
            }
            let (scenario, token) = (resolved.case.scenario.clone(), resolved.case.token.clone());
            let run = Verified { scenario, token, same, outcome };
            tell(&run, output)?;
            runs.push(run);
        }
        Ok((exit, runs))
    })
}

/// Compares the scenarios with these `names`, or all, with their golden digests.
fn golden(
    cli: &Cli,
    names: &[String],
    output: &mut Output,
) -> Result<(Exit, Vec<Verified>), CliError> {
    let has_none = |name: &&String| Golden::all().all(|golden| golden.scenario() != *name);
    if let Some(name) = names.iter().find(has_none) {
        return Err(CliError::Input(format!(
            "`{name}` has no golden digest: name a scenario of `orrery list`, or none for all"
        )));
    }
    let is_wanted =
        |golden: &Golden| names.is_empty() || names.iter().any(|name| name == golden.scenario());
    let mut runs = Vec::new();
    for golden in Golden::all().filter(is_wanted) {
        let (what, set) = (golden.scenario().into(), golden.part().into_iter().collect());
        let Resolved { subject, case, .. } =
            resolve(cli, &Which { what, set, ..Which::default() })?;
        let report = subject.run(&case, &RunOptions::default())?;
        let result = Golden::result_of(&report);
        let same = result == golden.result;
        let outcome = if same {
            let checked = vec!["as in the golden digests"];
            Outcome::Same { digest: report.digest, events: report.events, checked }
        } else {
            let facts = vec![format!("here:   {result}"), format!("golden: {}", golden.result)];
            Outcome::NotGolden { facts }
        };
        let run = Verified { scenario: golden.name.into(), token: case.token, same, outcome };
        tell(&run, output)?;
        runs.push(run);
    }
    let same = runs.iter().filter(|run| run.same).count();
    output.line(format!("{same} of {} golden digests are the same", runs.len()))?;
    Ok((if same == runs.len() { Exit::AsExpected } else { Exit::NotAsExpected }, runs))
}

/// A run with its result.
#[derive(Serialize)]
struct Verified {
    scenario: String,
    token: String,
    same: bool,
    #[serde(flatten)]
    outcome: Outcome,
}

#[derive(Serialize)]
#[serde(untagged)]
enum Outcome {
    Same {
        digest: String,
        events: u64,
        checked: Vec<&'static str>,
    },
    /// `event` is the first that differs. `program` made the other run, unless this process did.
    Differs {
        event: u64,
        facts: Vec<String>,
        program: Option<String>,
    },
    NotGolden {
        facts: Vec<String>,
    },
}

fn tell(run: &Verified, output: &mut Output) -> std::io::Result<()> {
    let name = &run.scenario;
    match &run.outcome {
        Outcome::Same { digest, events, checked } => {
            let (word, events) = (output.paint(Tone::Good, "the same"), grouped(*events));
            let checked = checked.join(", ");
            output.line(format!("{word}  {name:<24} {digest}  {events} events, {checked}"))?;
        }
        Outcome::Differs { event, facts, program } => {
            let word = output.paint(Tone::Bad, "differs");
            let name = if program.is_some() { &run.token } else { name };
            output.line(format!("{word}  {name}: first at event {event}"))?;
            facts.iter().try_for_each(|fact| output.line(format!("  - {fact}")))?;
        }
        Outcome::NotGolden { facts } => {
            output.line(format!("{}  {name}", output.paint(Tone::Bad, "differs")))?;
            facts.iter().try_for_each(|fact| output.line(format!("  - {fact}")))?;
        }
    }
    output.flush()
}

/// Verifies one run.
fn one(resolved: &Resolved, arguments: &Verify) -> Result<Outcome, CliError> {
    let case = &resolved.case;
    let report = match verify_twice(&resolved.subject, case)? {
        Determinism::Same(report) => report,
        Determinism::Differs(difference) => {
            let (event, facts) = (difference.event, difference.facts);
            return Ok(Outcome::Differs { event, facts, program: None });
        }
    };
    let first = Trace::of(&resolved.subject, case, 0..0)?;
    let mut checked = vec!["twice in this process"];
    if !arguments.in_process {
        let program = std::env::current_exe()
            .map_err(|error| CliError::Internal(format!("cannot find this program: {error}")))?;
        if let Some(differs) = difference(&program, resolved, &first)? {
            return Ok(differs);
        }
        checked.push("in a second process");
    }
    if let Some(other) = &arguments.against {
        if let Some(differs) = difference(other, resolved, &first)? {
            return Ok(differs);
        }
        checked.push("in the other build");
    }
    Ok(Outcome::Same { digest: report.digest.clone(), events: report.events, checked })
}

/// The first event that differs, if `program` makes another run.
fn difference(
    program: &Path,
    resolved: &Resolved,
    first: &Trace,
) -> Result<Option<Outcome>, CliError> {
    let token = resolved.case.token.as_str();
    let there = trace_of(program, token, &(0..0))?;
    if there == *first {
        return Ok(None);
    }
    let here = |events: Range<u64>| -> Result<Trace, CliError> {
        Ok(Trace::of(&resolved.subject, &resolved.case, events)?)
    };
    let found = first_difference(here, |events| trace_of(program, token, &events))?;
    let (event, program) = (found.as_ref().map_or(0, |found| found.event), program.display());
    let mut facts =
        vec![format!("here:  {}", first.digest), format!("there: {} ({program})", there.digest)];
    match found {
        Some(found) => facts.extend(found.facts),
        None => {
            facts
                .push("both agreed when they were repeated: the difference is intermittent".into());
        }
    }
    Ok(Some(Outcome::Differs { event, facts, program: Some(program.to_string()) }))
}

/// The run of `token` as another process makes it.
fn trace_of(program: &Path, token: &str, events: &Range<u64>) -> Result<Trace, CliError> {
    let shown = program.display();
    // There is no event 0, so this range shows none.
    let end = events.end.max(events.start + 1);
    let range = format!("{}..{end}", events.start);
    let ran = Command::new(program).args(["verify-determinism", token, "--print", &range]).output();
    let ran = ran.map_err(|error| CliError::Input(format!("cannot start {shown}: {error}")))?;
    serde_json::from_slice(&ran.stdout).map_err(|_| {
        let said = String::from_utf8_lossy(&ran.stderr);
        CliError::Input(format!("{shown} did not run {token}: {}", said.trim()))
    })
}

/// Prints what another process asked for.
fn print(resolved: &Resolved, events: Range<u64>, output: &mut Output) -> Result<(), CliError> {
    let trace = Trace::of(&resolved.subject, &resolved.case, events)?;
    Ok(output.json(&trace)?)
}

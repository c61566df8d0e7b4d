//! `orrery test` in the Go labs of MIT 6.824 and 6.5840.

mod report;
mod runs;
mod state;

use std::collections::BTreeMap;

use orrery_explain::counterexample::Counterexample;
use orrery_process::lab::{Layout, Part};
use orrery_run::text::shell_path;
use orrery_run::verdict::{Failure, Verdict};
use serde::Serialize;

use super::args::Test;
use crate::output::Output;
use crate::{Cli, CliError, Exit, environment};
use state::Memory;

#[derive(Serialize)]
struct Outcome {
    part: Part,
    verdict: Verdict,
    runs: u64,
    events: u64,
    /// The rules that no run has evaluated, each with the reason.
    not_checked: BTreeMap<String, String>,
    failure: Option<Failure>,
    story: Vec<String>,
    /// What happens in the failing run that the lab's own tester never causes.
    beyond_the_lab: Vec<&'static str>,
    /// Whether shrinking stopped early, usually at its limit of time.
    is_shrinking_incomplete: bool,
    /// The empty method for which the part was not run.
    not_begun: Option<&'static str>,
    /// The scenario of the run that did not pass.
    file: Option<String>,
    /// Whether each run has passed. The verdict also requires that each rule was checked.
    #[serde(skip)]
    have_runs_passed: bool,
    /// Whether it is the result of an earlier test of the same files.
    #[serde(skip)]
    is_remembered: bool,
    #[serde(skip)]
    counterexample: Option<Counterexample>,
}

impl Outcome {
    const fn without_runs(part: Part) -> Self {
        Self {
            part,
            verdict: Verdict::Fail,
            runs: 0,
            events: 0,
            not_checked: BTreeMap::new(),
            failure: None,
            story: vec![],
            beyond_the_lab: vec![],
            is_shrinking_incomplete: false,
            not_begun: None,
            file: None,
            have_runs_passed: false,
            is_remembered: false,
            counterexample: None,
        }
    }
}

pub(super) fn once(
    cli: &Cli,
    lab: &Layout,
    arguments: &Test,
    output: &mut Output,
) -> Result<Exit, CliError> {
    let raft = lab.raft();
    let parts = parts(lab, raft.as_ref().ok().and_then(Option::as_ref), arguments)?;
    let text = if arguments.json { &mut Output::nowhere() } else { &mut *output };
    let mut outcomes = vec![];
    let mut folder = None;
    let memories: Vec<_> = parts.iter().map(|(layout, part)| Memory::of(layout, *part)).collect();
    for ((layout, part), memory) in parts.iter().zip(&memories) {
        if folder.replace(layout.folder()) != Some(layout.folder()) {
            text.line(format!(
                "Testing your {} in {}",
                layout.title(),
                shell_path(layout.folder())
            ))?;
            text.flush()?;
        }
        let remembered =
            if layout.folder() == lab.folder() { None } else { memory.recall(arguments.seeds) };
        let mut outcome = match remembered {
            Some(outcome) => outcome,
            None => runs::test(cli, layout, *part, arguments)?,
        };
        memory.keep(&outcome);
        report::verdict(&outcome, text)?;
        text.flush()?;
        if !outcome.have_runs_passed && outcome.not_begun.is_none() {
            runs::explain(cli, layout, &mut outcome, arguments.json)?;
            report::explanation(&outcome, text)?;
            text.flush()?;
        }
        let goes_on = arguments.all || outcome.have_runs_passed;
        outcomes.push(outcome);
        if !goes_on {
            break;
        }
    }
    let command = environment::command();
    if outcomes.len() < parts.len() {
        text.line(format!("`{command} test --all` goes on after a failure."))?;
    } else if outcomes.iter().all(|outcome| outcome.have_runs_passed) {
        tell_limits(&outcomes, &raft, arguments, text)?;
    }
    if arguments.json {
        output.json(
            &serde_json::json!({"folder": lab.folder().to_string_lossy(), "parts": outcomes}),
        )?;
    }
    let has = |verdict| outcomes.iter().any(|outcome| outcome.verdict == verdict);
    Ok(match (has(Verdict::Fail), has(Verdict::Unknown)) {
        (true, _) => Exit::NotAsExpected,
        (_, true) => Exit::Unknown,
        _ => Exit::AsExpected,
    })
}

/// The parts to test, each with its lab. Those of Raft come first, because their rules find its bugs at the first wrong step.
fn parts<'a>(
    lab: &'a Layout,
    raft: Option<&'a Layout>,
    arguments: &Test,
) -> Result<Vec<(&'a Layout, Part)>, CliError> {
    let name = arguments.requirement.as_deref();
    let raft = if name.is_some() { None } else { raft };
    let mut parts = vec![];
    for layout in raft.into_iter().chain([lab]) {
        let own = layout.parts(name).map_err(CliError::Input)?;
        parts.extend(own.into_iter().map(|part| (layout, part)));
    }
    // A student may write the service before Raft's snapshots.
    parts.sort_by_key(|(_, part)| *part >= Part::Snapshots && *part != Part::Service);
    Ok(parts)
}

/// Says what a pass leaves open.
fn tell_limits(
    outcomes: &[Outcome],
    raft: &Result<Option<Layout>, String>,
    arguments: &Test,
    output: &mut Output,
) -> std::io::Result<()> {
    let command = environment::command();
    let more = outcomes.iter().map(|it| it.runs * 5).max().unwrap_or(0);
    output.line("")?;
    output.prose(
            &format!("These runs found no bug. `{command} test --seeds {more}` searches longer. Run `go test -race` too."),
            0,
        )?;
    match raft {
        Err(why) => output.prose(&format!("Your Raft was not tested: {why}."), 0)?,
        Ok(Some(_)) if arguments.requirement.is_some() => {
            output.line(format!("Your Raft was not tested: `{command} test` tests it too."))?;
        }
        Ok(_) => {}
    }
    Ok(())
}

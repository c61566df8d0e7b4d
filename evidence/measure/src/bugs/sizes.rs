//! `cargo measure bug-sizes`: the committed run of every planted bug, shrunk: how large it was and how large it is.

use std::process::ExitCode;

use orrery_harness::Registry;
use orrery_search::shrink::Shrunk;
use orrery_sim::Bug;

use super::chosen;
use crate::Result;
use crate::run::Run;

/// For each bug, the token of a run that catches it, as `ID TOKEN` lines.
const TOKENS: &str = include_str!("../../../../tui/cli/bug-tokens.txt");

/// Prints a table (Markdown) with a row for each bug.
pub(crate) fn sizes(registry: &Registry, only: &[String]) -> Result<ExitCode> {
    let bugs = chosen(registry, only)?;
    println!("| bug | found by | items | operations | nodes | events | runs |");
    println!("|---|---|---|---|---|---|---|");
    let mut totals = Vec::new();
    let mut runs = Vec::new();
    let mut exit = ExitCode::SUCCESS;
    for (_, bug) in bugs {
        match shrunk(registry, &bug) {
            Ok(shrunk) => {
                totals.push(shrunk.after.total());
                runs.push(shrunk.runs);
                println!("{}", row(&bug, &shrunk));
            }
            Err(problem) => {
                exit = ExitCode::FAILURE;
                println!("| {} | {problem} | | | | | |", bug.id);
            }
        }
    }
    totals.sort_unstable();
    runs.sort_unstable();
    if let (Some(total), Some(runs)) = (totals.get(totals.len() / 2), runs.get(runs.len() / 2)) {
        println!();
        println!("Median: {total} items and operations together, {runs} runs.");
    }
    Ok(exit)
}

fn shrunk(registry: &Registry, bug: &Bug) -> Result<Shrunk> {
    let token = TOKENS.lines().find_map(|line| line.strip_prefix(bug.id)?.strip_prefix(' '));
    let token = token.ok_or("no token is committed for it")?;
    Run::of_token(registry, token)?.shrunk()
}

fn row(bug: &Bug, shrunk: &Shrunk) -> String {
    let before = shrunk.before;
    let after = shrunk.after;
    let spent = if shrunk.is_spent { " (all)" } else { "" };
    let open = if shrunk.is_explicit { "" } else { " (not all explicit)" };
    format!(
        "| {} | {} | {} → {}{open} | {} → {} | {} → {} | {} → {} | {}{spent} |",
        bug.id,
        shrunk.fingerprint.found_by,
        before.items,
        after.items,
        before.operations,
        after.operations,
        before.nodes,
        after.nodes,
        before.events,
        after.events,
        shrunk.runs
    )
}

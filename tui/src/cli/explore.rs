//! `orrery explore`: explores every state that the nodes of a scenario can reach.

use orrery_harness::Verdict;
use orrery_harness::explore::{
    Counterexample, Exploration, ExploreOptions, Faults, Finding, Found, Order, Progress,
};
use serde::Serialize;

use super::args::Explore;
use super::output::{Output, Tone, bar};
use super::resolve::{Resolved, resolve};
use super::story::grouped;
use super::tui::save;
use super::{Cli, CliError, Exit, environment};

/// The longest path to print completely. Of a longer one, only the beginning and the end are printed.
const TOLD: usize = 60;

/// The JSON report of an exploration.
#[derive(Serialize)]
struct Json<'a> {
    scenario: &'a str,
    seed: u64,
    #[serde(flatten)]
    exploration: &'a Exploration,
    /// The token of the run that shows the counterexample. It names a file.
    token: Option<&'a str>,
    file: Option<&'a str>,
    wall_ns: u64,
}

/// A run that shows a counterexample, or the reason why there is none.
type Shown = Option<Result<(String, String), String>>;

#[expect(clippy::disallowed_types, reason = "how long it took is told beside it, not in it")]
pub(super) fn explore(
    cli: &Cli,
    arguments: &Explore,
    output: &mut Output,
) -> Result<Exit, CliError> {
    let resolved = resolve(cli, &arguments.which)?.repeatable()?.announced();
    let started = std::time::Instant::now();
    let style = "{bar:30} {human_pos} of at most {human_len} states  {per_sec}  {msg}";
    let bar = bar(u64::from(arguments.states), style, arguments.json || arguments.quiet);
    let progress = |progress: Progress| {
        bar.set_position(progress.states);
        bar.set_message(format!("{} steps deep", progress.depth));
    };
    let options = ExploreOptions {
        from: arguments.from,
        depth: arguments.depth,
        states: arguments.states,
        order: if arguments.depth_first { Order::Depth } else { Order::Breadth },
        faults: Faults {
            drops: arguments.drops,
            duplicates: arguments.duplicates,
            crashes: arguments.crashes,
        },
        timers: arguments.timers,
        operations: arguments.operations,
        is_time_frozen: arguments.freeze_time,
        has_symmetry: arguments.symmetry,
        progress: &progress,
    };
    let explored = resolved.subject.explore(&resolved.case, &options);
    bar.finish_and_clear();
    let exploration = explored?;
    let wall_ns = u64::try_from(started.elapsed().as_nanos()).unwrap_or(u64::MAX);
    let shown = exploration.counterexample.as_ref().map(|found| show(cli, arguments, found));
    if arguments.json {
        let run = shown.as_ref().and_then(|shown| shown.as_ref().ok());
        output.json(&Json {
            scenario: &resolved.case.scenario,
            seed: resolved.case.seed,
            exploration: &exploration,
            token: run.map(|(token, _)| token.as_str()),
            file: run.map(|(_, file)| file.as_str()),
            wall_ns,
        })?;
    } else if arguments.quiet {
        output.line(exploration.verdict.to_string())?;
    } else {
        heading(&resolved, &exploration, wall_ns, output)?;
        tell(&exploration, output)?;
        if let Some(found) = &exploration.counterexample {
            steps(found, &shown, output)?;
        }
    }
    Ok(Exit::of(exploration.verdict, exploration.verdict == Verdict::Pass))
}

/// Writes a run that shows the counterexample. Returns its token and the file that the token names.
fn show(
    cli: &Cli,
    arguments: &Explore,
    found: &Counterexample,
) -> Result<(String, String), String> {
    let (case, _) = found.run.as_ref().map_err(ToString::to_string)?;
    let saved = save(&cli.catalogue, case, arguments.out.as_deref())?;
    Ok((saved.token, saved.path))
}

fn heading(
    resolved: &Resolved,
    exploration: &Exploration,
    wall_ns: u64,
    output: &mut Output,
) -> Result<(), CliError> {
    let (tone, word) = match exploration.verdict {
        Verdict::Pass => (Tone::Good, "pass"),
        Verdict::Fail => (Tone::Bad, "fail"),
        Verdict::Unknown | Verdict::Error => (Tone::Doubtful, "unknown"),
    };
    let (word, millis) = (output.paint(tone, word), wall_ns / 1_000_000);
    let Exploration { states, transitions, .. } = exploration;
    output.line(format!(
        "{word}  {}, seed {}: {} states, {} steps between them, in {}.{:03} s",
        resolved.case.scenario,
        resolved.case.seed,
        grouped(*states),
        grouped(*transitions),
        millis / 1_000,
        millis % 1_000
    ))?;
    let reach = match (exploration.verdict, &exploration.bound, exploration.depth) {
        (Verdict::Fail, _, _) => return Ok(()),
        (_, None, _) => String::from("Nothing else can happen within these bounds."),
        (_, Some(bound), None) => format!("Not everything was explored: {bound}."),
        (_, Some(_), Some(depth)) if exploration.verdict == Verdict::Pass => {
            format!("Everything within {depth} steps was explored.")
        }
        (_, Some(bound), Some(depth)) => {
            format!(
                "Everything within {depth} steps was explored, which is less than requested: {bound}."
            )
        }
    };
    output.line(format!("  {reach}"))?;
    Ok(())
}

fn tell(exploration: &Exploration, output: &mut Output) -> Result<(), CliError> {
    if let Some(doubt) = &exploration.doubt {
        output.line(output.paint(Tone::Doubtful, &format!("  undecided: {doubt}")))?;
    }
    let named = |finding: Finding, all: &[Found]| {
        let names = all.iter().filter(|found| found.finding == finding);
        names.map(|found| found.name.clone()).collect::<Vec<_>>().join(", ")
    };
    let rows = [
        ("holds", named(Finding::Holds, &exploration.rules)),
        ("broken", named(Finding::Violated, &exploration.rules)),
        ("open", named(Finding::Unknown, &exploration.rules)),
        ("reached", named(Finding::Holds, &exploration.goals)),
        ("no way to", named(Finding::Violated, &exploration.goals)),
        ("not reached", named(Finding::Unknown, &exploration.goals)),
        ("not asked", named(Finding::NotAsked, &exploration.goals)),
    ];
    for (word, names) in rows.iter().filter(|(_, names)| !names.is_empty()) {
        output.line(format!("  {word:<12} {names}"))?;
    }
    Ok(())
}

fn steps(found: &Counterexample, shown: &Shown, output: &mut Output) -> Result<(), CliError> {
    output.line("")?;
    output.line(output.paint(Tone::Strong, &found.rule))?;
    for fact in &found.facts {
        output.line(format!("  - {fact}"))?;
    }
    output.line("")?;
    let skipped = found.steps.len().saturating_sub(TOLD);
    for (place, step) in found.steps.iter().enumerate() {
        if 0 < skipped && place == TOLD / 2 {
            output.line(format!("       ... {skipped} more ..."))?;
        }
        if !(TOLD / 2..TOLD / 2 + skipped).contains(&place) {
            output.line(format!("  {:>4}. {step}", place + 1))?;
        }
    }
    output.line("")?;
    match shown {
        Some(Ok((token, file))) => {
            let command = environment::command();
            output.line(format!("  The run in which that happens is in {file}."))?;
            output.line(format!("  see it:   {command} tui {token} --at violation"))?;
            output.line(format!("  see why:  {command} why {token}"))?;
            output.line(format!("  again:    {command} replay {token}"))?;
        }
        Some(Err(reason)) => {
            output.line(output.paint(Tone::Doubtful, &format!("  No run shows it: {reason}")))?;
        }
        None => {}
    }
    Ok(())
}

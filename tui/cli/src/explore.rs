//! `orrery explore`: explores every state that the nodes of a scenario can reach.

use orrery_explain::counterexample::Counterexample;
use orrery_harness::Subject;
use orrery_run::spec::{Case, CaseError};
use orrery_run::text::shell_path;
use orrery_run::verdict::{PropertyResult, PropertyStatus, Report, Verdict};
use orrery_search::explore::{
    Exploration, ExploreOptions, Explored, Faults, Order, Progress, Resources, SearchBounds,
    explore_rising, explore_rising_from, explore_steps_with, explore_with,
};
use orrery_search::shrink::{Deadline, ShrinkOptions, TIME_LIMIT, shrink_until};
use orrery_sim::internal::{counted, grouped};
use orrery_sim::text::in_seconds;
use serde::Serialize;

use super::args::{Explore, Which};
use super::counterexample::{self, COMMAND_ROWS};
use super::file_kind::FileKind;
use super::output::{Output, Tone, bar};
use super::output_files::{OutputFiles, exit_after_writing};
use super::resolve::{Resolved, is_query, resolve};
use super::saved::{Destination, SavedFile, default_path, save};
use super::{Cli, CliError, Exit, environment, plans};

/// The JSON report of an exploration.
#[derive(Serialize)]
struct Json<'a> {
    scenario: &'a str,
    seed: u64,
    #[serde(flatten)]
    explored: &'a Explored,
    /// The token of the run that shows the counterexample. It names a file.
    token: Option<&'a str>,
    file: Option<&'a str>,
    wall_ns: u64,
}

/// The shrunk run of a failing path.
struct Shown {
    found: Counterexample,
    /// Its file, or why that cannot be written.
    file: Result<SavedFile, CliError>,
}

#[expect(clippy::disallowed_types, reason = "how long it took is told beside it, not in it")]
pub(super) fn explore(
    cli: &Cli,
    arguments: &Explore,
    output: &mut Output,
) -> Result<Exit, CliError> {
    output.set_verbose(arguments.verbose);
    let resolved = resolve(cli, &which(cli, arguments)?)?.repeatable()?.announced();
    let kind = if saves_plan(arguments) { FileKind::Plan } else { FileKind::SavedFailure };
    OutputFiles::default().reading_run(&resolved).check("--out", arguments.out.as_deref(), kind)?;
    if let Some(text) = &arguments.find {
        return super::question::explore(cli, resolved, text, arguments, output);
    }
    let started = std::time::Instant::now();
    let explored = search(&resolved, arguments, None)?;
    let exploration = &explored.exploration;
    let wall_ns = u64::try_from(started.elapsed().as_nanos()).unwrap_or(u64::MAX);
    let run = exploration.counterexample.as_ref().and_then(|path| path.run.as_ref().ok());
    let shown =
        run.map(|(case, report)| show(cli, &resolved, arguments, case, report)).transpose()?;
    if arguments.json {
        let file = shown.as_ref().and_then(|shown| shown.file.as_ref().ok());
        output.json(&Json {
            scenario: &resolved.case.scenario,
            seed: resolved.case.seed,
            explored: &explored,
            token: file.map(|file| file.token.as_str()),
            file: file.map(|file| file.path.as_str()),
            wall_ns,
        })?;
    } else if arguments.quiet {
        output.line(exploration.verdict.to_string())?;
    } else {
        if shown.is_none() || output.screen().is_none() {
            heading(&resolved, arguments, &explored, wall_ns, output)?;
            unfinished(&explored, output)?;
            tell(&explored, output)?;
        } else {
            beyond_fault_model(&explored, output)?;
        }
        if shown.is_some()
            && exploration.counterexample.as_ref().is_some_and(|it| it.steps.is_empty())
        {
            output.prose("  An ordinary run fails, which may go beyond the bounds.", 2)?;
        }
        match (&shown, &exploration.counterexample) {
            (Some(shown), _) => tell_failure(shown, output)?,
            (None, Some(path)) => output.line(format!("\n{path}"))?,
            (None, None) => {}
        }
    }
    let exit = Exit::of(exploration.verdict, exploration.verdict == Verdict::Pass);
    exit_after_writing(exit, shown.map_or(Ok(()), |shown| shown.file.map(drop)), output)
}

/// Whether the run is saved as a plan file. The events up to `--from` belong to a question, so they must not shrink.
pub(super) fn saves_plan(arguments: &Explore) -> bool {
    let has_ending =
        arguments.out.as_ref().is_some_and(|it| it.to_string_lossy().ends_with(plans::ENDING));
    has_ending || (arguments.find.is_some() && arguments.from.is_some())
}

/// The run to explore. The usual nodes of a protocol have too many states, so its name stands for three.
fn which(cli: &Cli, arguments: &Explore) -> Result<Which, CliError> {
    let mut which = arguments.which.clone();
    let overrides = which.shorthands.and(&which.set);
    let mut options = overrides.iter().filter_map(|change| change.option());
    let faults = ["partition", "cut", "crash", "restart", "pause", "wipe", "clock"];
    if arguments.from.is_none()
        && let Some(fault) = options.find(|it| faults.contains(it))
    {
        return Err(CliError::Input(format!(
            "`explore` tries faults at every moment, so it takes no `--{fault}`\n\
             `--crashes 1` allows a crash, and `--drops 1` the loss of a message"
        )));
    }
    let is_base = is_query(cli, &which.what)
        && cli.catalogue.base(&which.what).is_some_and(|base| base.starts_from_base());
    if is_base && arguments.from.is_none() && overrides.iter().all(|change| change.key != "nodes") {
        which.shorthands.conditions.nodes.get_or_insert_with(|| "3".into());
    }
    Ok(which)
}

pub(super) fn options<'a>(
    case: &Case,
    arguments: &Explore,
    progress: &'a dyn Fn(Progress),
) -> ExploreOptions<'a> {
    let default = ExploreOptions::default();
    // A history needs a write, and a read that can miss it.
    let checks_history = case.checks.linearizable.is_some() || case.checks.history.is_some();
    let operations =
        if checks_history && case.clients.workload.is_some() { 2 } else { default.operations };
    ExploreOptions {
        from: arguments.from,
        depth: arguments.depth,
        states: arguments.states.unwrap_or(default.states),
        order: if arguments.depth_first { Order::Depth } else { Order::Breadth },
        faults: Faults {
            drops: arguments.drops.unwrap_or(0),
            duplicates: arguments.duplicates.unwrap_or(0),
            crashes: arguments.crashes.unwrap_or(0),
        },
        timers: arguments.timers,
        operations: arguments.operations.unwrap_or(operations),
        is_time_frozen: arguments.freeze_time || arguments.find.is_some(),
        has_symmetry: arguments.symmetry,
        progress,
    }
}

pub(super) fn has_bounds(arguments: &Explore) -> bool {
    let Explore { depth, states, drops, duplicates, crashes, timers, operations, .. } = *arguments;
    operations.is_some()
        || [depth, states, drops, duplicates, crashes, timers].iter().any(Option::is_some)
}

pub(super) fn resources(arguments: &Explore) -> Resources {
    let mut resources = Resources::default();
    resources.jobs = arguments.jobs;
    resources.budget = arguments.budget;
    resources.memory = arguments.memory.map(|megabytes| u64::from(megabytes) << 20);
    resources
}

/// Searches, and shows the progress meanwhile. Rising bounds start at `least`.
pub(super) fn search(
    resolved: &Resolved,
    arguments: &Explore,
    least: Option<SearchBounds>,
) -> Result<Explored, CaseError> {
    let style = "{spinner} {human_pos} steps  {per_sec}  {msg}";
    let bar = bar(u64::MAX, style, arguments.json || arguments.quiet);
    let progress = |Progress { states, transitions, depth }| {
        bar.set_position(transitions);
        bar.set_message(format!("{} states, {depth} steps deep", grouped(states)));
    };
    let explored = search_with(resolved, arguments, least, &progress);
    bar.finish_and_clear();
    explored
}

fn search_with(
    resolved: &Resolved,
    arguments: &Explore,
    least: Option<SearchBounds>,
    progress: &dyn Fn(Progress),
) -> Result<Explored, CaseError> {
    let Resolved { subject, case, .. } = resolved;
    let options = &options(case, arguments, progress);
    let definition = subject.definition();
    let resources = resources(arguments);
    // Given bounds are part of a question, and runs go beyond them.
    if arguments.find.is_some() && has_bounds(arguments) {
        return explore_steps_with(definition, case, options, &resources);
    }
    let explore = if has_bounds(arguments) { explore_with } else { explore_rising };
    let mut explored = match least {
        Some(least) => {
            explore_rising_from(definition, case, &least.applied_to(options), &resources)?
        }
        None => explore(definition, case, options, &resources)?,
    };
    let seeds = if options.from.is_none() { resolved.other_seeds() } else { 0..0 };
    explored.compare_with_runs(definition, case, seeds)?;
    Ok(explored)
}

/// Shrinks the run of a failing path, and saves it.
fn show(
    cli: &Cli,
    resolved: &Resolved,
    arguments: &Explore,
    case: &Case,
    report: &Report,
) -> Result<Shown, CliError> {
    let subject = &resolved.subject;
    // A plan adds to the scenario as it is, so its run cannot be shrunk.
    let out = arguments.out.as_deref();
    if saves_plan(arguments) {
        let named = Case { token: resolved.token(case.seed), ..case.clone() };
        let saved = plans::save(&cli.catalogue, &named, out).map_err(CliError::Input);
        let file = saved.map(|saved| SavedFile { path: saved.path, token: saved.token });
        return Ok(Shown { found: Counterexample::of(subject, case, report)?, file });
    }
    let found = shrunk(subject, case, report)?;
    let destination = Destination::of(out, default_path(case).with_extension("explored.toml"));
    let title = format!("{}, explored", resolved.case.title);
    let origin = format!("Found by exploring {}.", resolved.token(case.seed));
    let file = save(cli, &found, &destination, &title, &origin);
    Ok(Shown { found, file })
}

pub(super) fn shrunk(
    subject: &Subject,
    case: &Case,
    report: &Report,
) -> Result<Counterexample, CaseError> {
    let deadline = Deadline::after(TIME_LIMIT);
    match shrink_until(subject, case, &ShrinkOptions::default(), &|| deadline.is_due()) {
        Ok(shrunk) => Counterexample::of(subject, &shrunk.case, &shrunk.report),
        Err(_) => Counterexample::of(subject, case, report),
    }
}

fn heading(
    resolved: &Resolved,
    arguments: &Explore,
    explored: &Explored,
    wall_ns: u64,
    output: &mut Output,
) -> Result<(), CliError> {
    let exploration = &explored.exploration;
    let (tone, word) = match exploration.verdict {
        Verdict::Pass => (Tone::Good, "pass"),
        Verdict::Fail => (Tone::Bad, "fail"),
        Verdict::Unknown | Verdict::Error => (Tone::Doubtful, "unknown"),
    };
    let word = output.paint(tone, word);
    let Exploration { states, transitions, .. } = exploration;
    output.line(format!(
        "{word}  {}, seed {}: {}, {} steps between them, in {} s",
        resolved.case.scenario,
        resolved.case.seed,
        counted(*states, "state"),
        grouped(*transitions),
        in_seconds(wall_ns, 3)
    ))?;
    let bounds = explored.bounds;
    output.line(format!("  Bounds: {bounds}."))?;
    if let Some(leader) = explored.elected {
        output.line(format!(
            "  The search starts after {leader} is elected: the election has too many orders."
        ))?;
    }
    beyond_fault_model(explored, output)?;
    let reach = match (exploration.verdict, &exploration.bound, exploration.depth) {
        (Verdict::Fail, _, _) => return Ok(()),
        (_, None, _) => String::from("Nothing else can happen within these bounds."),
        (_, Some(bound), None) => format!("Not everything was explored: {bound}."),
        (_, Some(_), Some(depth)) if arguments.depth == Some(depth) => {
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

/// Says which of the rising bounds were too large, and how to get further.
fn unfinished(explored: &Explored, output: &mut Output) -> Result<(), CliError> {
    if explored.exploration.verdict == Verdict::Fail || explored.attempts.is_empty() {
        return Ok(());
    }
    if !explored.is_complete && !explored.lacks_only_random_values {
        output.line("  Try fewer nodes, a larger --budget, or a --depth.")?;
        return Ok(());
    }
    let mut limited = explored.attempts.iter().filter(|it| it.bounds.timers.is_some());
    if let Some(attempt) = limited.find(|it| !it.is_complete) {
        output.line(format!(
            "  The search with {} is incomplete, and found nothing in {} states.",
            attempt.bounds,
            grouped(attempt.states)
        ))?;
    }
    Ok(())
}

fn label(explored: &Explored, property: &PropertyResult) -> &'static str {
    match property.status {
        PropertyStatus::Violated => "violated",
        PropertyStatus::Held => "held",
        _ if explored.is_complete && !property.is_required => "left to runs",
        PropertyStatus::NotChecked => "not checked",
    }
}

/// Lists the properties by their results. Those that were not checked for the same reason share a row.
fn tell(explored: &Explored, output: &mut Output) -> Result<(), CliError> {
    if explored.exploration.verdict != Verdict::Fail && !explored.left_out.is_empty() {
        output.line(format!("  Only runs have {}.", explored.left_out.join(", ")))?;
    }
    for word in ["violated", "held", "not checked", "left to runs"] {
        let mut rows: Vec<(Option<&str>, Vec<&str>)> = Vec::new();
        for property in explored.properties.iter().filter(|it| label(explored, it) == word) {
            // The facts of a violation follow the list.
            let is_violated = property.status == PropertyStatus::Violated;
            let reason = if is_violated { None } else { property.reason.as_deref() };
            match rows.iter_mut().find(|(known, _)| *known == reason) {
                Some((_, names)) => names.push(&property.name),
                None => rows.push((reason, vec![&property.name])),
            }
        }
        for (reason, names) in rows {
            let reason = reason.map_or_else(String::new, |reason| format!(": {reason}"));
            output.folded(&format!("  {word:<12} {}{reason}", names.join(", ")), 15)?;
        }
    }
    Ok(())
}

fn beyond_fault_model(explored: &Explored, output: &mut Output) -> Result<(), CliError> {
    if !explored.outside_fault_model.is_empty() {
        let faults = explored.outside_fault_model.join(" or ");
        output.line(format!("  The protocol does not claim to tolerate {faults}."))?;
    }
    Ok(())
}

fn tell_failure(Shown { found, file }: &Shown, output: &mut Output) -> Result<(), CliError> {
    if output.screen().is_none() {
        output.line("")?;
    }
    counterexample::print(found, COMMAND_ROWS, output)?;
    let Ok(SavedFile { path: file, token }) = file else { return Ok(()) };
    if output.screen().is_some() {
        return Ok(counterexample::step_it(&shell_path(file), output)?);
    }
    let command = environment::command();
    output.line(format!("\n  The run in which that happens is in {file}."))?;
    output.line(format!("  see it:   {command} tui {token} --at violation"))?;
    output.line(format!("  see why:  {command} why {token}"))?;
    output.line(format!("  again:    {command} replay {token}"))?;
    Ok(())
}

//! `orrery hunt`: searches for a failing run, shrinks it, and tells its story.

mod progress;
mod question;
mod report;

use std::ops::{ControlFlow, Range};
use std::path::PathBuf;
use std::time::Duration;

use orrery_explain::counterexample::ShrunkFailure;
use orrery_harness::Subject;
use orrery_run::spec::{Case, CaseError, Never};
use orrery_scenarios::internal::Trial;
use orrery_scenarios::{PlanFile, Worlds, did_you_mean};
use orrery_search::hunt::{Coverage, Found, Method, Search, Suspect, Violated};
use orrery_search::saved::Fit;
use orrery_search::shrink::{Deadline, Stop, TIME_LIMIT};
use orrery_sim::internal::grouped;

use super::args::Hunt;
use super::counterexample::{self, COMMAND_ROWS};
use super::file_kind::FileKind;
use super::output::{Output, bar};
use super::output_files::OutputFiles;
use super::resolve::{Resolved, base_named, is_query, resolve};
use super::saved::{Destination, SavedFile, save};
use super::{Cli, CliError, Exit, sweep};

use progress::Progress;

/// The events of a hunt without `--time` and `--events`.
const EVENTS: u64 = 10_000_000;
/// The same for nodes that start slowly. It allows about 100 short runs.
const EVENTS_OF_MACHINES: u64 = 200_000;
/// So many kinds of suspect are shown with a run, and the others in one line each.
const EXAMPLES: usize = 5;

/// What is searched.
struct SearchSpace {
    subject: Subject,
    worlds: Worlds,
    seed: u64,
    /// The scenario as `run` takes it, and other seeds that must give its verdict.
    plain: Option<(Case, Range<u64>)>,
    /// Whether the scenario is a saved failure, whose plan fits only its own seed.
    is_saved: bool,
    /// The rule of `--find`, which replaces the checks of every world.
    question: Option<Never>,
    /// The note for a failure, if the options have faults outside the protocol's fault model.
    blame: Option<String>,
}

impl SearchSpace {
    fn draw(&self, seed: u64) -> Result<Case, CaseError> {
        let case = self.worlds.draw(seed).map_err(|errors| CaseError(errors.plain()))?;
        Ok(match &self.question {
            Some(rule) => question::with_faults(&self.subject, rule.alone_in(&case)),
            None => case,
        })
    }
}

/// A failure that is shrunk and saved.
struct Saved {
    finding: ShrunkFailure,
    /// `None` if it cannot be written.
    file: Option<SavedFile>,
    /// The method that found it.
    method: Method,
    /// What the search had covered by then.
    coverage: Coverage,
    /// What ended its shrinking early.
    stop: Option<Stop>,
}

/// What a hunt has come to.
#[derive(Default)]
struct Outcome {
    coverage: Coverage,
    /// How long the search took, without shrinking.
    searched: Duration,
    /// One failure for each of the violated rules.
    found: Vec<Saved>,
    violated: Violated,
    /// Why the search has tested nothing, if it has.
    untested: Option<String>,
    /// Short runs for the first suspects, if nothing has failed.
    examples: Vec<Option<ShrunkFailure>>,
}

#[expect(clippy::disallowed_types, reason = "how long it took is told beside it, not in it")]
pub(super) fn hunt(cli: &Cli, arguments: &Hunt, output: &mut Output) -> Result<Exit, CliError> {
    output.set_verbose(arguments.verbose);
    let space = space(cli, arguments)?;
    let inputs = space.worlds.scenarios().flat_map(|scenario| {
        let plan = scenario.plan_file().map(PlanFile::name);
        plan.into_iter().chain([scenario.name()])
    });
    OutputFiles::default()
        .reading(inputs)
        .check("--out", arguments.out.as_deref(), FileKind::SavedFailure)?
        .check("--progress", arguments.progress.as_deref(), FileKind::Progress)?;
    let started = std::time::Instant::now();
    if let Some(text) = &arguments.find {
        return question::hunt(cli, space, text, arguments, &|| started.elapsed(), output);
    }
    let mut outcome = find_failures(cli, &space, arguments, &|| started.elapsed(), output)?;
    if outcome.found.is_empty() {
        let example = |it: Suspect<'_>| {
            ShrunkFailure::of_suspect(&space.subject, it, &|seed| space.draw(seed))
        };
        let most = if arguments.quiet { 0 } else { EXAMPLES };
        let listed = listed_suspects(&outcome.coverage, arguments).take(most);
        outcome.examples = listed.map(example).collect::<Result<_, _>>()?;
        outcome.untested = why_nothing_was_tested(&space, &outcome.coverage);
    } else if let Some(note) = &space.blame {
        Output::aside(&format!("note: {note}"));
    }
    let (word, exit) = match (outcome.found.first(), &outcome.untested) {
        (Some(_), _) => ("fail", Exit::NotAsExpected),
        (None, Some(_)) => ("error", Exit::Usage),
        (None, None) => ("unknown", Exit::Unknown),
    };
    if arguments.json {
        report::json(&space, arguments, &outcome, started.elapsed(), output)?;
    } else if arguments.quiet {
        output.line(word)?;
    } else {
        report::text(&space, arguments, &outcome, output)?;
    }
    Ok(exit)
}

/// Searches, and prints and saves each failure when it is found.
fn find_failures(
    cli: &Cli,
    space: &SearchSpace,
    arguments: &Hunt,
    elapsed: &dyn Fn() -> Duration,
    output: &mut Output,
) -> Result<Outcome, CliError> {
    let mut outcome = Outcome::default();
    loop {
        let not_searched = elapsed().saturating_sub(outcome.searched);
        let searched = || elapsed().saturating_sub(not_searched);
        let (coverage, found) = search(cli, space, arguments, &outcome, &searched)?;
        outcome.searched = searched();
        outcome.coverage = coverage;
        let Some(found) = found else { return Ok(outcome) };
        let is_new = found.failure().is_some_and(|failure| outcome.violated.add(failure));
        let saved = shrink(cli, space, arguments, found, &outcome, output)?;
        if !(arguments.json || arguments.quiet) {
            report::where_saved(&saved, output)?;
            if arguments.keep_going {
                output.line("")?;
            }
            output.flush()?;
        }
        let is_interrupted = saved.stop == Some(Stop::Interrupt);
        outcome.found.push(saved);
        if !arguments.keep_going || !is_new || is_interrupted || !outcome.violated.can_be_passed() {
            return Ok(outcome);
        }
    }
}

fn why_nothing_was_tested(space: &SearchSpace, coverage: &Coverage) -> Option<String> {
    let subject = &space.subject;
    let has_own_invariants = !subject.runs_programs() && !subject.invariants().is_empty();
    coverage.why_nothing_was_tested(&space.worlds.as_written(), has_own_invariants)
}

fn listed_suspects<'a>(
    coverage: &'a Coverage,
    arguments: &Hunt,
) -> impl Iterator<Item = Suspect<'a>> {
    coverage.suspects().filter(|it| arguments.all_suspects || !it.is_common())
}

fn space(cli: &Cli, arguments: &Hunt) -> Result<SearchSpace, CliError> {
    let which = &arguments.which;
    let mut space = if let Some(base) = base_named(cli, &which.what) {
        if which.plan.is_some() {
            return Err(CliError::Input(format!(
                "`--plan` needs a scenario, and `{}` is a protocol",
                which.what
            )));
        }
        let set = which.shorthands.and(&which.set);
        let worlds = Worlds::of_name(&base, &cli.catalogue, &cli.registry, &set, &which.bugs)?;
        let subject = cli.registry.get(base.protocol()).expect("its worlds have this protocol");
        let seed = which.seed.unwrap_or(1);
        SearchSpace {
            subject: subject.clone(),
            worlds,
            seed,
            plain: None,
            is_saved: false,
            question: None,
            blame: Trial::new(&base, &cli.registry, seed, &set, &which.bugs).blame_for_search(),
        }
    } else {
        if is_query(cli, &which.what) {
            refuse_unknown_name(cli, &which.what)?;
        }
        let resolved = resolve(cli, which)?.repeatable()?.announced();
        let is_saved = !matches!(resolved.fit, None | Some(Fit::StoryDiffers(_)));
        let plain = match resolved.fit {
            None | Some(Fit::StoryDiffers(_)) => {
                arguments.vary.is_empty().then(|| resolved.other_seeds())
            }
            Some(Fit::Same | Fit::Fails | Fit::FailsNearby | Fit::FailsAnotherRule) => Some(0..0),
            // The replay has tried other seeds, and knows which of their failures count.
            Some(_) => None,
        };
        let plain = plain.map(|seeds| (resolved.case.clone(), seeds));
        let Resolved { scenario, subject, case, overrides, bugs, .. } = resolved;
        let seed = case.seed;
        let blame =
            Trial::new(&scenario, &cli.registry, seed, &overrides, &bugs).blame_for_search();
        let worlds = Worlds::of_scenario(scenario, &cli.registry, &overrides, &bugs);
        SearchSpace { subject, worlds, seed, plain, is_saved, question: None, blame }
    };
    for vary in &arguments.vary {
        space.worlds = space.worlds.vary(&vary.key, &super::compare::values(vary)?)?;
    }
    Ok(space)
}

/// Refuses a word that is no path, token or topic. For a topic, `resolve` suggests scenarios.
fn refuse_unknown_name(cli: &Cli, what: &str) -> Result<(), CliError> {
    if cli.registry.get(what).is_some() {
        return Err(CliError::Input(format!(
            "no scenario says what `{what}` needs and promises: name one, as in `orrery hunt mine.toml`"
        )));
    }
    let names = cli.catalogue.base_names();
    let is_topic = || {
        !names.iter().any(|name| name.starts_with(what))
            && !orrery_scenarios::topics::Index::of(&cli.catalogue).search(what).is_empty()
    };
    if what.contains(['/', '.', '@']) || is_topic() {
        return Ok(());
    }
    let hint = did_you_mean(what, &names, "protocols");
    Err(CliError::Input(format!("there is no protocol or scenario `{what}`: {hint}")))
}

/// Searches for the next failure after those of `so_far`.
fn search(
    cli: &Cli,
    space: &SearchSpace,
    arguments: &Hunt,
    so_far: &Outcome,
    elapsed: &dyn Fn() -> Duration,
) -> Result<(Coverage, Option<Found>), CliError> {
    let definition = space.subject.definition();
    let is_first = so_far.found.is_empty();
    let shard = sweep::shard(arguments.shard, arguments.quiet || !is_first)?;
    let time = arguments.time.map(|time| Duration::from_nanos(time.as_nanos()));
    let usual = if definition.node_kind().has_slow_starts() { EVENTS_OF_MACHINES } else { EVENTS };
    let events = arguments.events.unwrap_or(if time.is_some() { u64::MAX } else { usual });
    // The file stays before the first failure, so that the same command finds it again.
    let mut progress =
        is_first.then(|| Progress::open(cli, space, arguments, shard)).transpose()?;
    let covered = progress.as_ref().map_or_else(|| so_far.coverage.clone(), Progress::coverage);

    // The bar counts thousandths of the limit that is nearer.
    let bar = bar(1_000, "{bar:30} {elapsed}  {msg}", arguments.json || arguments.quiet);
    let mut problem = None;
    let worlds = |seed| space.draw(seed);
    let mut search = Search::new(definition, &worlds).seed(space.seed).events(events).shard(shard);
    if !arguments.method.is_empty() {
        search = search.methods(&arguments.method);
    }
    // A survey has its own cases, with the checks of their scenarios.
    if !space.is_saved && space.question.is_none() {
        search = search.survey(space.worlds.survey(space.seed));
    }
    if let Some((case, seeds)) = &space.plain {
        search = search.with_runs(case, seeds.clone());
    }
    let result =
        search.jobs(arguments.jobs).past(&so_far.violated).after(covered).run(&mut |coverage| {
            let of_time =
                time.map_or(0, |time| elapsed().as_nanos() * 1_000 / time.as_nanos().max(1));
            let of_events =
                u128::from(coverage.events()) * 1_000 / u128::from(events.div_ceil(shard.count()));
            bar.set_position(of_time.max(of_events).min(1_000) as u64);
            bar.set_message(format!(
                "{}, {} different steps",
                report::extent(coverage),
                grouped(coverage.steps() as u64)
            ));
            problem =
                progress.as_mut().and_then(|it| it.save_now_and_then(coverage, elapsed()).err());
            if 1_000 <= of_time || problem.is_some() {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        });
    bar.finish_and_clear();
    let (coverage, found) = result?;
    // After a find, the progress is not needed any more.
    if let Some(progress) = &mut progress
        && found.is_none()
    {
        problem.map_or(Ok(()), Err)?;
        progress.save(&coverage)?;
    }
    Ok((coverage, found))
}

/// Shrinks the failure and prints it. It then writes it as a scenario, which may be impossible.
fn shrink(
    cli: &Cli,
    space: &SearchSpace,
    arguments: &Hunt,
    found: Found,
    so_far: &Outcome,
    output: &mut Output,
) -> Result<Saved, CliError> {
    let method = found.method();
    let deadline = Deadline::after(TIME_LIMIT);
    let bar = bar(1, "{msg}", arguments.json || arguments.quiet);
    bar.set_message(format!(
        "found: {}. Shrinking it",
        found.failure().map_or("a failure", |failure| &failure.rule)
    ));
    let finding = ShrunkFailure::of(&space.subject, found, &|| deadline.is_due());
    bar.finish_and_clear();
    let finding = finding?;
    let is_told = !(arguments.json || arguments.quiet);
    if is_told {
        counterexample::print(finding.counterexample(), COMMAND_ROWS, output)?;
    }
    let case = &finding.case;
    let default = || {
        let parts =
            [space.subject.name(), "hunt"].into_iter().chain(case.bugs.iter().map(String::as_str));
        let name =
            parts.collect::<Vec<_>>().join("-").replace(|c: char| !c.is_ascii_alphanumeric(), "-");
        PathBuf::from(format!("{name}-{}.toml", case.seed))
    };
    let destination = match &arguments.out {
        // The user has not chosen the names of further failures, `a-2.toml` and so on, so these replace nothing.
        Some(out) if !so_far.found.is_empty() => Destination::Free(out.clone()),
        out => Destination::of(out.as_deref(), default()),
    };
    let failure = finding.report.violation.as_ref();
    let title = format!("A hunt broke {}", failure.map_or("a rule", |failure| &failure.rule));
    let origin = format!("Found in a configuration of {}.", case.scenario);
    let saved = save(cli, finding.counterexample(), &destination, &title, &origin);
    if let Err(error) = &saved {
        if arguments.quiet {
            Output::aside(&format!("{title}. {origin}\n\n{finding}"));
        }
        Output::complain(&error.to_string());
    }
    let coverage = so_far.coverage.clone();
    Ok(Saved { finding, file: saved.ok(), method, coverage, stop: deadline.stop() })
}

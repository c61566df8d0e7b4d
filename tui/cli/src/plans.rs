//! Saves a changed run as a plan file, and opens it by the name of that file.

use std::fs;
use std::path::Path;

use orrery_debugger::model::Model;
use orrery_debugger::{Saved, last_change, played_overrides};
use orrery_run::files::{write_file, write_under_free_name};
use orrery_run::spec::Case;
use orrery_run::text::shell_path;
use orrery_scenarios::internal::for_stored_overrides;
use orrery_scenarios::{Catalogue, Override, PlanFile, Token};
use orrery_sim::real::fingerprint;

use super::args::Which;
use super::output_files::cannot_write;
use super::resolve::{Resolved, complete};
use super::tui::{export, stem};
use super::{Cli, CliError, environment};

pub(super) const ENDING: &str = ".plan.toml";

/// Writes the interventions in the run of `case` as a plan file, to `out` or to a new file in the current folder.
pub(super) fn save(
    catalogue: &Catalogue,
    case: &Case,
    out: Option<&Path>,
) -> Result<Saved, String> {
    save_with(catalogue, case, |text| match out {
        Some(out) => match write_file(out, text) {
            Ok(()) => Ok(out.display().to_string()),
            Err(error) => Err(cannot_write(out, error).to_string()),
        },
        None => export(&stem(&case.scenario, case.seed), "plan.toml", text),
    })
}

/// Gives the text of that plan file to `write`, which returns its path.
fn save_with(
    catalogue: &Catalogue,
    case: &Case,
    write: impl FnOnce(&str) -> Result<String, String>,
) -> Result<Saved, String> {
    let token: Token = case.token.parse().map_err(|error| format!("{error}"))?;
    let (scenario, seed, overrides, bugs) =
        token.resolve(catalogue).map_err(|error| error.to_string())?;
    let text = PlanFile::write_run(&scenario, case, &overrides, &bugs)
        .map_err(|error| error.to_string())?;
    let path = write(&text)?;
    let plan = PlanFile::from_text(&path, &text).map_err(|errors| errors.plain())?;
    let token = Token::of(&scenario.with_plan(plan), seed, &overrides, &bugs).to_string();
    Ok(Saved { path, token })
}

/// The line that says how to return to the free play of `model`. Unsaved changes are written into the state folder.
pub(super) fn farewell(catalogue: &Catalogue, model: &Model) -> String {
    match arguments_of(catalogue, model) {
        Ok(run) => {
            format!("to return: {} tui {run} --at {}", environment::command(), model.cursor())
        }
        Err(problem) => format!("this free play is not saved: {problem}"),
    }
}

fn arguments_of(catalogue: &Catalogue, model: &Model) -> Result<String, String> {
    let branch = model.branches.here();
    if let Some(file) = &branch.file {
        return Ok(shell_path(file));
    }
    let Some(case) = model.changed_case() else {
        let token = model.session().header().token.parse::<Token>();
        return token.map(|token| token.arguments()).map_err(|error| error.to_string());
    };
    let folder = environment::state_folder().unwrap_or_default();
    fs::create_dir_all(&folder)
        .map_err(|error| format!("cannot create {}: {error}", folder.display()))?;
    let hash = fingerprint(&format!("{} {:?}", case.token, case.interventions)) as u32;
    let stem = stem(&case.scenario, case.seed);
    let name = |number| match number {
        1 => folder.join(format!("{stem}-{hash:08x}{ENDING}")),
        _ => folder.join(format!("{stem}-{hash:08x}-{number}{ENDING}")),
    };
    let saved = save_with(catalogue, &case, |text| match write_under_free_name(name, text) {
        Ok(path) => Ok(path.display().to_string()),
        Err(error) => Err(cannot_write(&name(1), error).to_string()),
    });
    Ok(shell_path(saved?.path))
}

/// The plan file at the path `what`. `None` if that is something else.
pub(super) fn load(cli: &Cli, what: &str) -> Result<Option<PlanFile>, CliError> {
    if !Path::new(what).is_file() || cli.catalogue.get(what).is_some() {
        return Ok(None);
    }
    let is_named_so = what.ends_with(ENDING);
    match PlanFile::load(what) {
        Ok(plan) if plan.scenario().is_some() => Ok(Some(plan)),
        Ok(_) if is_named_so => Err(CliError::Input(format!(
            "the plan file `{what}` names no scenario: write `SCENARIO --plan {}`",
            shell_path(what)
        ))),
        Err(errors) if is_named_so && cli.catalogue.load(what).is_err() => Err(errors.into()),
        _ => Ok(None),
    }
}

/// The run of a plan file. The options of `which` take precedence over those of the file.
pub(super) fn resolve(cli: &Cli, plan: PlanFile, which: &Which) -> Result<Resolved, CliError> {
    if which.plan.is_some() {
        return Err(CliError::Input(format!(
            "`{}` is a plan file already: leave out --plan",
            which.what
        )));
    }
    let seed = which.seed.or(plan.seed()).or_else(|| seed_in_name(&plan));
    let overrides = [plan.overrides(), &which.shorthands.and(&which.set)].concat();
    let mut bugs = plan.bugs().to_vec();
    bugs.extend(which.bugs.iter().filter(|bug| !plan.bugs().contains(bug)).cloned());
    let scenario = cli.catalogue.load(plan.scenario().unwrap_or_default())?.with_plan(plan);
    let run = complete(cli, for_stored_overrides(scenario), seed, overrides, bugs)?;
    // Files of release 0.1.3 do not say how far free play has gone.
    if has_end(&run.overrides) { past_last_change(cli, run, which) } else { played_on(cli, run) }
}

/// The run, made longer if it is free play that would stop before its last change.
///
/// `raft/play` has `stop_at = "1s"`, which free play ignores, so a user may crash n5 after 16s.
/// Only an end that the user gives on the command line may leave that crash out.
pub(super) fn past_last_change(
    cli: &Cli,
    run: Resolved,
    which: &Which,
) -> Result<Resolved, CliError> {
    let last_change = last_change(&run.case);
    let is_changed_play = last_change > 0 && run.scenario.play(&run.overrides).is_some();
    if !is_changed_play || has_end(&which.shorthands.and(&which.set)) {
        return Ok(run);
    }
    let mut session = run.subject.begin(&run.case)?;
    session.advance(last_change);
    if session.events() < last_change { played_on(cli, run) } else { Ok(run) }
}

/// The run up to where free play would have made it after its last change. Other runs stay as they are.
fn played_on(cli: &Cli, run: Resolved) -> Result<Resolved, CliError> {
    if let Some(play) = run.scenario.play(&run.overrides)
        && let Some(mut session) = run.subject.begin(&run.case)?.begin_free_play(play)
        && let Some(overrides) = played_overrides(&mut *session, &run.overrides)
    {
        return complete(cli, run.scenario, Some(run.case.seed), overrides, run.bugs);
    }
    Ok(run)
}

fn has_end(overrides: &[Override]) -> bool {
    overrides.iter().any(|change| matches!(change.key.as_str(), "stop_at" | "duration"))
}

/// The seed in a name such as `raft-play-42-1.plan.toml`. Files of release 0.1.3 have it only there.
fn seed_in_name(plan: &PlanFile) -> Option<u64> {
    let name = Path::new(plan.name()).file_name()?.to_str()?;
    let (start, _number) = name.strip_suffix(ENDING)?.rsplit_once('-')?;
    let seed = start.rsplit('-').next()?.parse().ok()?;
    (start == stem(plan.scenario()?, seed)).then_some(seed)
}

//! `orrery tui`: the debugger.

use std::fs::File;
use std::io::{ErrorKind, IsTerminal, Write as _};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use orrery_harness::recording::{self, RecordedSession};
use orrery_harness::sweep::is_progress;
use orrery_harness::{Case, Session};
use orrery_scenarios::lesson::Lesson;
use orrery_scenarios::{Catalogue, PlanFile, Token};

use crate::ui::model::Model;
use crate::{terminal, ui};

use super::args::{Class, Tui, Which};
use super::kept::Kept;
use super::output::Output;
use super::resolve::{is_recording, resolve, unknown_protocol};
use super::{Cli, CliError, Exit, environment, lesson, list};

/// The largest number of plan files for one scenario and seed in a folder.
const FILES_MOST: u32 = 999;

/// Runs without a command: shows the picker in a terminal, and the catalogue otherwise.
pub(super) fn bare(cli: &Cli, output: &mut Output) -> Result<Exit, CliError> {
    if !cli.is_builtin {
        output.message(&cli.command().render_help())?;
        return Ok(Exit::AsExpected);
    }
    if terminal::has_screen() && std::io::stdin().is_terminal() {
        return tui(cli, &Tui::default(), output);
    }
    list::overview(cli, output)
}

pub(super) fn tui(cli: &Cli, arguments: &Tui, output: &mut Output) -> Result<Exit, CliError> {
    output.flush()?;
    let options = options(arguments)?;
    let open = |what: &str| -> Result<Box<dyn Session>, CliError> {
        if is_recording(cli, what) {
            return recorded(cli, what, arguments);
        }
        let which = Which {
            what: what.to_string(),
            seed: arguments.seed,
            set: arguments.set.clone(),
            shorthands: arguments.shorthands.clone(),
            bugs: arguments.bugs.clone(),
            plan: arguments.plan.clone(),
        };
        let resolved = resolve(cli, &which)?.announced();
        if resolved.is_real_time() {
            let lines = resolved.subject.record(&resolved.case, &resolved.source())?;
            let path = new_recording(&resolved.case)?;
            recording::write(&path, lines)?;
            Output::aside(&format!("recorded in {}", path.display()));
            return Ok(Box::new(RecordedSession::begin(&path)?));
        }
        Ok(resolved.subject.begin(&resolved.case)?)
    };
    let prepare = |model: &mut Model| {
        for_class(model, &arguments.class);
        name_scenario(cli, model);
    };
    let failed = |error: ui::UiError| CliError::Input(error.to_string());
    if let Some(what) = arguments.what.as_ref().filter(|what| is_progress(Path::new(what))) {
        let open = |token: &str| open(token).map_err(|error| error.to_string());
        ui::follow(Path::new(what), &options, files(cli, arguments.fresh), open).map_err(failed)?;
        return Ok(Exit::AsExpected);
    }
    if let Some(what) = &arguments.what {
        let beside: Result<Vec<_>, CliError> =
            arguments.beside.iter().map(|what| beside(cli, what)).collect();
        ui::present(open(what)?, beside?, &options, files(cli, arguments.fresh), prepare)
            .map_err(failed)?;
        return Ok(Exit::AsExpected);
    }
    let mut entries = sweeps();
    if cli.is_builtin {
        entries.extend(lesson::entries()?);
    }
    for name in cli.catalogue.names() {
        let scenario = cli.catalogue.load(name)?;
        entries.push(ui::PickerEntry {
            name: name.to_string(),
            title: scenario.title().to_string(),
            about: scenario.about().to_string(),
            is_lesson: false,
        });
    }
    let mut open = |name: &str| open(name).map_err(|error| error.to_string());
    ui::pick_with(entries, &options, (&mut open, files(cli, arguments.fresh)), &prepare)
        .map_err(failed)?;
    Ok(Exit::AsExpected)
}

/// Gives the debugger the scenario of its run, unless that is a recording.
pub(super) fn name_scenario(cli: &Cli, model: &mut Model) {
    if model.session().recorded().is_none()
        && let Ok(token) = model.session().header().token.parse::<Token>()
        && let Ok((scenario, _, overrides, bugs)) = token.resolve(&cli.catalogue)
    {
        model.set_scenario(scenario, overrides, bugs, cli.registry.clone());
    }
}

fn for_class(model: &mut Model, class: &Class) {
    if class.predict {
        model.predict();
    }
    if class.projector {
        model.project();
    }
}

/// The sweeps whose progress files are in the current folder.
fn sweeps() -> Vec<ui::PickerEntry> {
    // A folder that cannot be read contains no sweeps to offer.
    let files = std::fs::read_dir(".").into_iter().flatten().flatten();
    let names = files.filter_map(|file| file.file_name().into_string().ok());
    let mut names: Vec<String> = names.filter(|name| is_progress(Path::new(name))).collect();
    names.sort_unstable();
    let entry = |name: String| ui::PickerEntry {
        title: String::from("a sweep: watch its progress"),
        about: format!(
            "The progress and speed of the sweep in {name}: its verdicts, the goals and probes reached, and the runs that were \
             not as expected."
        ),
        name,
        is_lesson: false,
    };
    names.into_iter().map(entry).collect()
}

/// A run to compare with the first one. No options of the first one apply to it.
fn beside(cli: &Cli, what: &str) -> Result<Box<dyn Session>, CliError> {
    if is_recording(cli, what) {
        return Ok(Box::new(RecordedSession::begin(Path::new(what))?));
    }
    let which = Which { what: what.to_string(), ..Which::default() };
    let resolved = resolve(cli, &which)?.repeatable()?;
    Ok(resolved.subject.begin(&resolved.case)?)
}

/// The functions that find lessons, write files to the current folder, and save the session unless it `is_fresh`.
pub(super) fn files(cli: &Cli, is_fresh: bool) -> ui::Files {
    let keeper = environment::state_folder().filter(|_| !is_fresh);
    let keeper = keeper.map(|folder| Rc::new(Kept::new(cli, folder)) as Rc<dyn ui::Keeper>);
    let (registry, catalogue) = (cli.registry.clone(), cli.catalogue.clone());
    let lessons = move |name: &str| {
        let lesson = Lesson::load(name).and_then(|lesson| lesson.prepare(&registry, &catalogue));
        lesson.map_err(|errors| errors.plain())
    };
    ui::Files {
        saver: Some(saver(cli)),
        exporter: Some(Rc::new(export)),
        lessons: Some(Rc::new(lessons)),
        keeper,
    }
}

fn export(stem: &str, ending: &str, text: &str) -> Result<String, String> {
    let (mut file, path) = new_file(stem, ending)?;
    file.write_all(text.as_bytes()).map_err(|error| format!("cannot write {path}: {error}"))?;
    Ok(path)
}

/// Writes plan files into the current folder.
fn saver(cli: &Cli) -> ui::Saver {
    let catalogue = cli.catalogue.clone();
    Rc::new(move |case| save(&catalogue, case, None))
}

/// Writes the interventions in the run of `case` as a plan file, to `out` or to a new file in the current folder.
pub(super) fn save(
    catalogue: &Catalogue,
    case: &Case,
    out: Option<&Path>,
) -> Result<ui::Saved, String> {
    let text = PlanFile::write(&case.scenario, case.only_interventions, &case.interventions)
        .map_err(|error| error.to_string())?;
    let token: Token = case.token.parse().map_err(|error| format!("{error}"))?;
    let (scenario, seed, overrides, bugs) =
        token.resolve(catalogue).map_err(|error| error.to_string())?;
    let path = if let Some(out) = out {
        let path = out.display().to_string();
        std::fs::write(out, &text).map_err(|error| format!("cannot write {path}: {error}"))?;
        path
    } else {
        export(&stem(case, seed), "plan.toml", &text)?
    };
    let plan = PlanFile::load(&path).map_err(|errors| errors.plain())?;
    let token = Token::of(&scenario.with_plan(plan), seed, &overrides, &bugs).to_string();
    Ok(ui::Saved { path, token })
}

/// The beginning of the names of files about a run.
fn stem(case: &Case, seed: u64) -> String {
    let stem = case.scenario.trim_end_matches(".toml").replace(['/', '\\'], "-");
    let stem = stem.trim_start_matches(['.', '-']);
    format!("{stem}-{seed}")
}

/// Creates an empty file in the current folder, for the recording of a run that cannot be repeated.
pub(super) fn new_recording(case: &Case) -> Result<PathBuf, CliError> {
    let (_, path) = new_file(&stem(case, case.seed), "orrery").map_err(CliError::Input)?;
    Ok(path.into())
}

/// Creates the first file with this name and a number that does not exist yet.
fn new_file(stem: &str, ending: &str) -> Result<(File, String), String> {
    for number in 1..=FILES_MOST {
        let path = format!("{stem}-{number}.{ending}");
        match File::create_new(&path) {
            Ok(file) => return Ok((file, path)),
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
            Err(error) => return Err(format!("cannot write {path}: {error}")),
        }
    }
    Err(format!("{stem}-1.{ending} to {stem}-{FILES_MOST}.{ending} all exist: remove some"))
}

/// Opens a recording. Seeds, overrides and bugs do not apply to it.
fn recorded(cli: &Cli, path: &str, arguments: &Tui) -> Result<Box<dyn Session>, CliError> {
    let Tui { seed, set, shorthands, bugs, plan, .. } = arguments;
    if seed.is_some() || !shorthands.and(set).is_empty() || !bugs.is_empty() || plan.is_some() {
        return Err(CliError::Input(format!(
            "`{path}` is a recording and cannot be changed: leave out --seed, --set, --bug and --plan, or name its scenario"
        )));
    }
    let session = super::resolve::open_recording(cli, path)?;
    let problem = unknown_protocol(cli, &session.header().protocol);
    Ok(Box::new(match problem {
        Some(problem) => session.noting(&problem),
        None => session,
    }))
}

/// The appearance of the debugger, and its starting position.
fn options(arguments: &Tui) -> Result<ui::Options, CliError> {
    let from_environment = ui::Options::from_environment();
    let place = arguments.at.as_deref().map(str::parse).transpose().map_err(CliError::Input)?;
    let theme = arguments.theme.as_deref().map(str::parse).transpose().map_err(CliError::Input)?;
    Ok(ui::Options {
        start_at: place,
        theme,
        ascii: arguments.ascii || from_environment.ascii,
        ..from_environment
    })
}

//! `orrery tui`: the debugger.

use std::cell::RefCell;
use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use orrery_debugger::model::{Model, Settings};
use orrery_debugger::picker::Picker;
use orrery_debugger::{self as debugger, terminal};
use orrery_explain::recording::{self, RecordedSession};
use orrery_explain::session::Session;
use orrery_run::files::{NewFiles, write_under_free_name};
use orrery_run::spec::Case;
use orrery_scenarios::Token;
use orrery_scenarios::lesson::Lesson;
use orrery_search::sweep::is_progress;

use super::args::{Class, Tui, Which};
use super::experiments::Interpreter;
use super::kept::Kept;
use super::output::Output;
use super::output_files::cannot_write;
use super::resolve::{is_protocol_or_topic, is_query, is_recording, resolve, unknown_protocol};
use super::{Cli, CliError, Exit, environment, lesson, list, plans};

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
            let lines = resolved.subject.record(&resolved.case, &resolved.source(cli))?;
            let mut reserved = NewFiles::default();
            let path = new_recording(&resolved.case, &mut reserved)?;
            recording::write(&path, lines)?;
            reserved.keep();
            Output::aside(&format!("recorded in {}", path.display()));
            return Ok(Box::new(RecordedSession::begin(&path)?));
        }
        Ok(resolved.subject.begin(&resolved.case)?)
    };
    // These lines are printed when the terminal has been restored.
    let farewells = Rc::new(RefCell::new(Vec::new()));
    let prepare = |model: &mut Model| {
        for_class(model, &arguments.class);
        name_scenario(cli, model);
        let farewells = Rc::clone(&farewells);
        let catalogue = cli.catalogue.clone();
        model.on_leaving_play = Some(Box::new(move |model| {
            farewells.borrow_mut().push(plans::farewell(&catalogue, model));
        }));
    };
    let kept = Rc::new(Kept::new(cli, environment::state_folder()));
    let files = if arguments.fresh { files(cli) } else { files_kept_by(cli, &kept) };
    let mut open_entry = |name: &str| open(name).map_err(|error| error.to_string());
    let shown = match &arguments.what {
        None => debugger::pick(picker(cli)?, &options, (&mut open_entry, files), &prepare),
        Some(what) if is_progress(Path::new(what)) => {
            debugger::follow(Path::new(what), &options, files, open_entry)
        }
        Some(what)
            if arguments.beside.is_empty()
                && is_protocol_or_topic(cli, what)
                && let Some(picker) = topic(cli, what)? =>
        {
            let run = open(what)?;
            debugger::present_before(run, picker, &options, (&mut open_entry, files), &prepare)
        }
        Some(what)
            if arguments.beside.is_empty()
                && let Some(picker) = topic(cli, what)? =>
        {
            debugger::pick(picker, &options, (&mut open_entry, files), &prepare)
        }
        Some(what) => {
            let beside: Result<Vec<_>, CliError> =
                arguments.beside.iter().map(|what| beside(cli, what)).collect();
            debugger::present(open(what)?, beside?, &options, files, prepare)
        }
    };
    kept.tell_losses();
    for line in farewells.take() {
        output.line(line)?;
    }
    shown.map_err(|error| CliError::Input(error.to_string()))?;
    Ok(Exit::AsExpected)
}

/// The list of all that can be opened.
fn picker(cli: &Cli) -> Result<Picker, CliError> {
    let mut entries = sweeps();
    if cli.is_builtin {
        entries.extend(lesson::entries()?);
    }
    for name in cli.catalogue.names() {
        let scenario = cli.catalogue.load(name)?;
        entries.push(debugger::PickerEntry {
            name: name.to_string(),
            title: scenario.title().to_string(),
            about: scenario.about().to_string(),
            is_lesson: false,
        });
    }
    Ok(Picker::new(entries, Settings::default()).with_experiments(Interpreter::of(cli)))
}

/// That list at a topic or a search, if `what` names no run and the search finds something.
fn topic(cli: &Cli, what: &str) -> Result<Option<Picker>, CliError> {
    if !is_query(cli, what) || !terminal::has_screen() {
        return Ok(None);
    }
    let mut picker = picker(cli)?;
    Ok(picker.look_up(what).then_some(picker))
}

/// Gives the debugger the scenario of its run and the editor of its flags, unless that is a recording.
pub(super) fn name_scenario(cli: &Cli, model: &mut Model) {
    if model.session().recorded().is_none()
        && let Ok(token) = model.session().header().token.parse::<Token>()
        && let Ok((scenario, _, overrides, bugs)) = token.resolve(&cli.catalogue)
    {
        model.set_scenario(scenario, overrides, bugs, cli.registry.clone());
        model.experiments = Some(Interpreter::of(cli));
    }
}

fn for_class(model: &mut Model, class: &Class) {
    if class.predict {
        model.predict();
    }
    if class.projector {
        model.hide_details();
    }
}

/// The sweeps whose progress files are in the current folder.
fn sweeps() -> Vec<debugger::PickerEntry> {
    // A folder that cannot be read contains no sweeps to offer.
    let files = std::fs::read_dir(".").into_iter().flatten().flatten();
    let names = files.filter_map(|file| file.file_name().into_string().ok());
    let mut names: Vec<String> = names.filter(|name| is_progress(Path::new(name))).collect();
    names.sort_unstable();
    let entry = |name: String| debugger::PickerEntry {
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

/// The same as [`files`], and `kept` saves the session.
fn files_kept_by(cli: &Cli, kept: &Rc<Kept>) -> debugger::Files {
    debugger::Files { keeper: Some(Rc::<Kept>::clone(kept)), ..files(cli) }
}

/// The functions that find lessons, and write files to the current folder.
pub(super) fn files(cli: &Cli) -> debugger::Files {
    let (registry, catalogue) = (cli.registry.clone(), cli.catalogue.clone());
    let lessons = move |name: &str| {
        let lesson = Lesson::load(name).and_then(|lesson| lesson.prepare(&registry, &catalogue));
        lesson.map_err(|errors| errors.plain())
    };
    debugger::Files {
        saver: Some(saver(cli)),
        exporter: Some(Rc::new(export)),
        lessons: Some(Rc::new(lessons)),
        keeper: None,
    }
}

/// Writes a file into the current folder, with the first number that has no other content. Returns its name.
pub(super) fn export(stem: &str, ending: &str, text: &str) -> Result<String, String> {
    let name = |number| PathBuf::from(format!("{stem}-{number}.{ending}"));
    match write_under_free_name(name, text) {
        Ok(path) => Ok(path.display().to_string()),
        Err(error) => Err(cannot_write(&name(1), error).to_string()),
    }
}

/// Writes plan files into the current folder.
fn saver(cli: &Cli) -> debugger::Saver {
    let catalogue = cli.catalogue.clone();
    Rc::new(move |case| plans::save(&catalogue, case, None))
}

/// The beginning of the names of files about a run.
pub(super) fn stem(scenario: &str, seed: u64) -> String {
    let stem = scenario.trim_end_matches(".toml").replace(['/', '\\'], "-");
    let stem = stem.trim_start_matches(['.', '-']);
    format!("{stem}-{seed}")
}

/// Reserves a name in the current folder, for the recording of a run that cannot be repeated.
pub(super) fn new_recording(case: &Case, reserved: &mut NewFiles) -> Result<PathBuf, CliError> {
    let stem = stem(&case.scenario, case.seed);
    let name = |number| PathBuf::from(format!("{stem}-{number}.orrery"));
    reserved.reserve_free_name(name).map_err(|error| cannot_write(&name(1), error))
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
fn options(arguments: &Tui) -> Result<debugger::Options, CliError> {
    let from_environment = debugger::Options::from_environment();
    let place = arguments.at.as_deref().map(str::parse).transpose().map_err(CliError::Input)?;
    let theme = arguments.theme.as_deref().map(str::parse).transpose().map_err(CliError::Input)?;
    Ok(debugger::Options {
        start_at: place,
        theme,
        ascii: arguments.ascii || from_environment.ascii,
        ..from_environment
    })
}

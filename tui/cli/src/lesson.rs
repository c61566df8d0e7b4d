//! `orrery lesson`: shows lessons in the terminal or as text, and checks solutions.

use orrery_debugger::action::Action;
use orrery_debugger::app::{App as _, press};
use orrery_debugger::export::{keys_of, screen_text};
use orrery_debugger::lesson::LessonApp;
use orrery_debugger::model::Settings;
use orrery_debugger::terminal;
use orrery_debugger::{self as debugger, Options};
use orrery_scenarios::lesson::{Attempt, FAMILIES, Lesson, Prepared};
use orrery_sim::text::plural;
use serde::Serialize;
use serde_json::{Value as Json, json};

use super::args::{Lesson as Arguments, Which};
use super::output::{Output, Tone};
use super::resolve::resolve;
use super::{Cli, CliError, Exit, environment, lesson_text, tui};

/// A lesson of the list.
#[derive(Serialize)]
struct Entry {
    lesson: String,
    family: &'static str,
    title: String,
    idea: String,
    minutes: u32,
    scenario: String,
}

pub(super) fn lesson(
    cli: &Cli,
    arguments: &Arguments,
    output: &mut Output,
) -> Result<Exit, CliError> {
    let Some(what) = &arguments.what else {
        cli.require_builtin("lessons")?;
        return list(arguments.json, output);
    };
    let prepared = prepare(cli, what)?;
    if arguments.check {
        return output
            .text_or_json(arguments.json, "lesson", |output| check(cli, what, &prepared, output));
    }
    if let Some(token) = &arguments.did {
        return output
            .text_or_json(arguments.json, "task", |output| judge(cli, &prepared, token, output));
    }
    if arguments.json {
        let message = "a lesson has no JSON form: add `--check` or `--did TOKEN`, or use `--text`";
        return Err(CliError::Input(message.into()));
    }
    if let Some(keys) = &arguments.keys {
        return screen(prepared, keys, arguments.size, output);
    }
    if arguments.text || !terminal::has_screen() {
        output.text(&lesson_text::markdown(&prepared)?)?;
        return Ok(Exit::AsExpected);
    }
    output.flush()?;
    let failed = |error: debugger::UiError| CliError::Input(error.to_string());
    debugger::take_lesson(prepared, &Options::from_environment(), tui::files(cli))
        .map_err(failed)?;
    Ok(Exit::AsExpected)
}

/// Checks that the lesson fits its run. One that does not is an error in its file.
fn check(
    cli: &Cli,
    name: &str,
    prepared: &Prepared,
    output: &mut Output,
) -> Result<(Exit, Json), CliError> {
    prepared.check_task(&cli.registry, &cli.catalogue)?;
    prepared.check_points()?;
    let steps = prepared.stops.len();
    let is_solvable = prepared.is_solvable_at_start();
    let counted = plural(steps as u64, "step");
    output.line(format!("{name}: the run has a place for {counted}, and the task can be done"))?;
    if !is_solvable {
        let start = prepared.task_start();
        output.line(format!(
            "note: the task starts at event {start}, but the solution does not work if all of it is done there: say in a hint when to act"
        ))?;
    }
    Ok((
        Exit::AsExpected,
        json!({ "name": name, "steps": steps, "solvable_at_start": is_solvable }),
    ))
}

/// The requested lesson with its run.
pub(super) fn prepare(cli: &Cli, what: &str) -> Result<Prepared, CliError> {
    Ok(Lesson::load(what)?.prepare(&cli.registry, &cli.catalogue)?)
}

/// All lessons, by topic.
fn list(is_json: bool, output: &mut Output) -> Result<Exit, CliError> {
    let mut entries = Vec::new();
    for family in FAMILIES {
        for name in family.names() {
            let lesson = Lesson::load(name)?;
            entries.push(Entry {
                lesson: name.into(),
                family: family.title,
                scenario: lesson.scenario_name().into(),
                title: lesson.title,
                idea: lesson.idea,
                minutes: lesson.minutes,
            });
        }
    }
    if is_json {
        output.json(&entries)?;
        return Ok(Exit::AsExpected);
    }
    let width = entries.iter().map(|entry| entry.lesson.len()).max().unwrap_or(0);
    let mut family = "";
    for entry in &entries {
        if entry.family != family {
            let blank = if family.is_empty() { "" } else { "\n" };
            output.line(format!("{blank}{}", output.paint(Tone::Strong, entry.family)))?;
            family = entry.family;
        }
        let name = output.paint(Tone::Strong, &format!("{:<width$}", entry.lesson));
        output.line(format!("  {name}  {} ({} min)", entry.title, entry.minutes))?;
        output.line(format!("  {:<width$}  {}", "", entry.idea))?;
    }
    let command = environment::command();
    output.line("")?;
    output.line(format!("take one:       {command} lesson {}", entries[0].lesson))?;
    output.line(format!("write your own: {command} new lesson mine"))?;
    Ok(Exit::AsExpected)
}

/// The lessons for the list of the debugger.
pub(super) fn entries() -> Result<Vec<debugger::PickerEntry>, CliError> {
    let mut entries = Vec::new();
    for name in Lesson::names() {
        let lesson = Lesson::load(name)?;
        entries.push(debugger::PickerEntry {
            name: name.into(),
            about: format!(
                "{}\n\nAbout {} minutes, on the run of `{}`. You are asked what comes next before you see it.",
                lesson.idea,
                lesson.minutes,
                lesson.scenario_name()
            ),
            title: lesson.title,
            is_lesson: true,
        });
    }
    Ok(entries)
}

/// Checks whether the run of `token` completes the task.
fn judge(
    cli: &Cli,
    prepared: &Prepared,
    token: &str,
    output: &mut Output,
) -> Result<(Exit, Json), CliError> {
    let which = Which { what: token.into(), ..Which::default() };
    let case = resolve(cli, &which)?.case;
    match prepared.attempt(&case)? {
        Attempt::Done(event) => {
            let place = event.map(|event| format!(", at event {event}")).unwrap_or_default();
            output.line(format!("{}{place}", output.paint(Tone::Good, "done")))?;
            Ok((Exit::AsExpected, json!({ "done": true, "event": event })))
        }
        Attempt::NotYet(why) => {
            output.line(format!("{}: {why}", output.paint(Tone::Bad, "not yet")))?;
            Ok((Exit::NotAsExpected, json!({ "done": false, "reason": why })))
        }
    }
}

/// Prints the screen after some keys.
fn screen(
    prepared: Prepared,
    keys: &str,
    size: (u16, u16),
    output: &mut Output,
) -> Result<Exit, CliError> {
    let app = LessonApp::new(prepared, Settings::default(), |model| model);
    let mut app = app.map_err(CliError::Input)?;
    app.act(Action::Resize(size.0, size.1));
    make(&mut app);
    for key in keys_of(keys).map_err(CliError::Input)? {
        press(&mut app, key);
        make(&mut app);
    }
    output.text(&screen_text(&mut app, size))?;
    Ok(Exit::AsExpected)
}

/// Makes the run as far as the lesson reveals it. There is no need to do this step by step, because no user is waiting.
fn make(app: &mut LessonApp) {
    while app.model.is_making() {
        app.model.make(u64::MAX);
    }
}

//! `orrery export`: writes a run as a file for another program.

use std::io::{self, BufWriter, Write};
use std::ops::RangeInclusive;
use std::path::Path;

use orrery_debugger::Place;
use orrery_debugger::export::{
    ExportError, Format, animation, export as write_export, press_all, screenshot, sequence,
};
use orrery_debugger::model::{Model, Settings};
use orrery_explain::recording::CountingWriter;
use orrery_explain::session::Session;
use orrery_run::files::write_atomically;

use super::args::{Export, Which};
use super::file_kind::FileKind;
use super::output::Output;
use super::output_files::{OutputFiles, cannot_write};
use super::resolve::{is_recording, open_recording, resolve};
use super::{Cli, CliError, Exit};

impl From<ExportError> for CliError {
    fn from(error: ExportError) -> Self {
        match error {
            ExportError::Write(error) => error.into(),
            error => Self::Input(error.to_string()),
        }
    }
}

pub(super) fn export(cli: &Cli, arguments: &Export, output: &mut Output) -> Result<Exit, CliError> {
    let is_history = arguments.format == Format::Edn;
    let kind = if is_history { FileKind::History } else { FileKind::Export };
    // A scenario or a plan that a token names is safe as well, because it is of another kind.
    let files =
        OutputFiles::default().reading([&arguments.which.what]).reading(&arguments.which.plan);
    files.check("--out", arguments.out.as_deref(), kind)?;
    let mut model = Model::new(session(cli, &arguments.which)?, Settings::default());
    let subject = cli.registry.get(&model.session().header().protocol);
    let is_test = subject.is_some_and(|it| it.definition().test_case().is_some());
    if is_test && arguments.format == Format::Rust {
        let problem = "this is a Rust test already: `cargo test` saves its failures, and `ORRERY_SEED=7 cargo test` runs one seed";
        return Err(CliError::Input(problem.into()));
    }
    if matches!(arguments.format, Format::Screen | Format::Screenshot | Format::Animation) {
        super::tui::name_scenario(cli, &mut model);
    }
    let mut model = complete(model);
    while arguments.to.is_some_and(|place| !model.has_made(place)) {
        model.make(1);
    }
    let event = |place: Option<Place>, otherwise: u64| match place {
        None => Ok(otherwise),
        Some(place) => {
            model.resolve(place).map_err(|reason| CliError::Input(format!("`{place}`: {reason}")))
        }
    };
    let from = event(arguments.from, 1)?.max(1);
    let to = event(arguments.to, model.session().events())?;
    let (mut model, range) = with_options(model, arguments, from..=to)?;
    let write_to = |out: &mut dyn Write| write(&mut model, arguments, range, out);
    match &arguments.out {
        None => write_to(output.writer())?,
        Some(path) => {
            let bytes = write_file(path, write_to)?;
            output.line(format!("{}: {bytes} bytes, events {from} to {to}", path.display()))?;
        }
    }
    Ok(Exit::AsExpected)
}

/// Writes a file that appears complete or not at all, and returns its size.
fn write_file(
    path: &Path,
    write_to: impl FnOnce(&mut dyn Write) -> Result<(), ExportError>,
) -> Result<u64, CliError> {
    let written = write_atomically(path, |file| {
        let mut out = CountingWriter::new(BufWriter::new(file));
        write_to(&mut out).map_err(io::Error::other)?;
        out.flush()?;
        Ok(out.count())
    });
    written.map_err(|error| match error.downcast::<ExportError>() {
        Ok(ExportError::Write(error)) | Err(error) => cannot_write(path, error),
        Ok(refusal) => refusal.into(),
    })
}

/// Checks `--hide`, and presses the `--keys`. Returns the events to write.
fn with_options(
    mut model: Model,
    arguments: &Export,
    mut range: RangeInclusive<u64>,
) -> Result<(Model, RangeInclusive<u64>), CliError> {
    if !arguments.hide.is_empty() {
        check_hidden(model.session(), arguments, range.clone()).map_err(CliError::Input)?;
    }
    if arguments.keys.is_some() || arguments.format == Format::Screenshot {
        if !matches!(arguments.format, Format::Screen | Format::Screenshot) {
            let problem = "--keys needs the format `screen` or `screenshot`";
            return Err(CliError::Input(problem.into()));
        }
        model.go(*range.end());
        press_all(&mut model, arguments.keys.as_deref().unwrap_or("")).map_err(CliError::Input)?;
        model = complete(model);
        let here = model.cursor().max(1);
        range = here..=here;
    }
    Ok((model, range))
}

fn write(
    model: &mut Model,
    arguments: &Export,
    range: RangeInclusive<u64>,
    out: &mut dyn Write,
) -> Result<(), ExportError> {
    let text = match arguments.format {
        Format::Sequence => sequence::export(model.session_mut(), range, &arguments.hide)?,
        Format::Animation => animation::export(model, range).map_err(ExportError::NotPlayable)?,
        Format::Screenshot => screenshot::export(model),
        format => return write_export(model, format, Some(range), out),
    };
    Ok(out.write_all(text.as_bytes())?)
}

fn check_hidden(
    session: &dyn Session,
    arguments: &Export,
    range: RangeInclusive<u64>,
) -> Result<(), String> {
    if arguments.format != Format::Sequence {
        return Err(String::from("--hide needs the format `sequence`"));
    }
    let known = Vec::from_iter(sequence::hideable(session, range));
    let Some(word) = arguments.hide.iter().find(|word| !known.contains(word)) else {
        return Ok(());
    };
    let known = if known.is_empty() { String::from("none") } else { known.join(", ") };
    Err(format!("--hide: these events have no message or note `{word}`: they have {known}"))
}

/// The run made to its end.
pub(super) fn complete(mut model: Model) -> Model {
    while !model.has_made(Place::End) {
        model.make(u64::MAX);
    }
    model
}

/// The run or recording that is meant.
pub(super) fn session(cli: &Cli, which: &Which) -> Result<Box<dyn Session>, CliError> {
    let is_plain = which.seed.is_none()
        && which.shorthands.and(&which.set).is_empty()
        && which.bugs.is_empty();
    if is_plain && is_recording(cli, &which.what) {
        return Ok(Box::new(open_recording(cli, &which.what)?));
    }
    let resolved = resolve(cli, which)?.announced();
    Ok(resolved.subject.begin(&resolved.case)?)
}

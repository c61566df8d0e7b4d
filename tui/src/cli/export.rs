//! `orrery export`: writes a run as a file for another program.

use std::ops::RangeInclusive;

use orrery_harness::Session;
use orrery_harness::internal::write_file;

use crate::export::{
    ExportError, Format, animation, export as file_of, press_all, screenshot, sequence,
};
use crate::ui::Place;
use crate::ui::state::model::{Model, Settings};

use super::args::{Export, Which};
use super::file_kind::FileKind;
use super::output::Output;
use super::output_files::{OutputFiles, cannot_write};
use super::resolve::{is_recording, open_recording, resolve};
use super::{Cli, CliError, Exit};

impl From<ExportError> for CliError {
    fn from(error: ExportError) -> Self {
        Self::Input(error.to_string())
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
    let text = file(model, arguments, from..=to)?;
    match &arguments.out {
        None => write!(output.writer(), "{text}")?,
        Some(path) => {
            let shown = path.display();
            write_file(path, &text).map_err(|error| cannot_write(path, error))?;
            output.line(format!("{shown}: {} bytes, events {from} to {to}", text.len()))?;
        }
    }
    Ok(Exit::AsExpected)
}

fn file(
    mut model: Model,
    arguments: &Export,
    mut range: RangeInclusive<u64>,
) -> Result<String, CliError> {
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
    Ok(match arguments.format {
        Format::Sequence => sequence::export(model.session_mut(), range, &arguments.hide)?,
        Format::Animation => animation::export(&mut model, range).map_err(CliError::Input)?,
        Format::Screenshot => screenshot::export(&mut model),
        format => file_of(&mut model, format, Some(range))?,
    })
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

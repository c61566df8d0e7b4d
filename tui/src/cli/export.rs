//! `orrery export`: writes a run as a file for another program.

use std::fs;

use orrery_harness::Session;

use crate::export::{ExportError, Format, export as file_of, press_all};
use crate::ui::Place;
use crate::ui::model::{Model, Settings};

use super::args::{Export, Which};
use super::output::Output;
use super::resolve::{is_recording, open_recording, resolve};
use super::{Cli, CliError, Exit};

impl From<ExportError> for CliError {
    fn from(error: ExportError) -> Self {
        Self::Input(error.to_string())
    }
}

pub(super) fn export(cli: &Cli, arguments: &Export, output: &mut Output) -> Result<Exit, CliError> {
    let mut model = Model::new(session(cli, &arguments.which)?, Settings::default());
    if arguments.format == Format::Screen {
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
    let text = match &arguments.keys {
        None => file_of(&mut model, arguments.format, Some(from..=to))?,
        Some(_) if arguments.format != Format::Screen => {
            return Err(CliError::Input(String::from("--keys needs the format `screen`")));
        }
        Some(keys) => {
            model.go(to);
            press_all(&mut model, keys).map_err(CliError::Input)?;
            model = complete(model);
            let here = model.cursor().max(1);
            file_of(&mut model, Format::Screen, Some(here..=here))?
        }
    };
    match &arguments.out {
        None => write!(output.writer(), "{text}")?,
        Some(path) => {
            let shown = path.display();
            fs::write(path, &text)
                .map_err(|error| CliError::Input(format!("cannot write {shown}: {error}")))?;
            output.line(format!("{shown}: {} bytes, events {from} to {to}", text.len()))?;
        }
    }
    Ok(Exit::AsExpected)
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

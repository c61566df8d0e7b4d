//! Stores the debugger's sessions, with one file per run that is named after the run's token.
//!
//! A file that could not be restored whole stays. The session then goes on in `TOKEN.2.json`, and so on. The last of these is opened.

mod migrate;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use orrery_debugger::Keeper;
use orrery_harness::Registry;
use orrery_run::files::{NewFiles, write_file};
use orrery_run::spec::Case;
use orrery_scenarios::{Catalogue, PlanFile, Token};
use orrery_sim::plan::Item;
use serde_json::Value as Json;

use super::Cli;
use super::output::Output;
use super::output_files::cannot_write;

/// The largest length of a file name. The end of a token is kept, because it distinguishes runs best.
const NAME: usize = 180;

/// The files of one folder.
pub(super) struct Kept {
    /// `None` if the environment names no folder for the user's files.
    folder: Option<PathBuf>,
    catalogue: Catalogue,
    registry: Registry,
    /// Why sessions were not saved.
    losses: RefCell<BTreeSet<String>>,
}

impl Kept {
    /// Uses `folder`, which need not exist yet.
    pub(super) fn new(cli: &Cli, folder: Option<PathBuf>) -> Self {
        Self {
            folder,
            catalogue: cli.catalogue.clone(),
            registry: cli.registry.clone(),
            losses: RefCell::default(),
        }
    }

    /// Says what was not saved. The debugger must have left the terminal.
    pub(super) fn tell_losses(&self) {
        for reason in self.losses.take() {
            Output::aside(&format!("your notes and changes were not saved: {reason}"));
        }
    }

    /// The first file of the run with this token. A session that an earlier release has saved stays in its file.
    fn first_path(&self, folder: &Path, token: &str) -> PathBuf {
        let plain = |letter: char| {
            if letter.is_ascii_alphanumeric() || "._=".contains(letter) { letter } else { '-' }
        };
        let name: Vec<char> = token.chars().map(plain).collect();
        let name: String = name[name.len().saturating_sub(NAME)..].iter().collect();
        let path = folder.join(format!("{}.json", name.trim_start_matches(['.', '-'])));
        if path.exists() {
            return path;
        }
        migrate::earlier_file(&path, token, &self.catalogue).unwrap_or(path)
    }

    /// The files of the run, whether or not they exist, by their number from 1.
    fn paths(&self, folder: &Path, token: &str) -> impl Fn(u64) -> PathBuf {
        let first = self.first_path(folder, token);
        move |number| match number {
            1 => first.clone(),
            _ => first.with_extension(format!("{number}.json")),
        }
    }

    /// The file of the latest session, if there is one.
    fn last_path(&self, token: &str) -> Option<PathBuf> {
        let paths = self.paths(self.folder.as_ref()?, token);
        (1..=u64::MAX).map(paths).take_while(|path| path.exists()).last()
    }
}

impl Keeper for Kept {
    fn read(&self, token: &str) -> Option<String> {
        // A file that cannot be read is a session that cannot be restored.
        self.last_path(token).map(|path| std::fs::read_to_string(path).unwrap_or_default())
    }

    fn write(&self, token: &str, text: Option<&str>) -> Result<(), String> {
        let (path, written) = match (self.last_path(token), text) {
            (None, None) => return Ok(()),
            (None, Some(text)) => return self.write_beside(token, text),
            (Some(path), None) => (path.clone(), std::fs::remove_file(path)),
            (Some(path), Some(text)) => (path.clone(), write_file(&path, text)),
        };
        written.map_err(|error| cannot_write(&path, error).to_string())
    }

    fn write_beside(&self, token: &str, text: &str) -> Result<(), String> {
        let folder =
            self.folder.as_ref().ok_or("there is no folder for them: set `XDG_STATE_HOME`")?;
        let mut new = NewFiles::default();
        new.create_folder(folder)
            .and_then(|()| new.reserve_free_name(self.paths(folder, token)))
            .and_then(|path| write_file(&path, text))
            .map_err(|error| cannot_write(&self.first_path(folder, token), error).to_string())?;
        new.keep();
        Ok(())
    }

    fn note_loss(&self, reason: &str) {
        self.losses.borrow_mut().insert(reason.into());
    }

    fn plan_of(&self, case: &Case) -> Result<String, String> {
        PlanFile::write(&case.scenario, case.only_interventions, &case.interventions)
            .map_err(|error| error.to_string())
    }

    fn items_of(&self, token: &str, plan: &str) -> Result<Vec<Item<Json>>, String> {
        let plan = PlanFile::from_text("kept", plan).map_err(|errors| errors.plain())?;
        let token: Token = token.parse().map_err(|error| format!("{error}"))?;
        let (scenario, seed, overrides, bugs) =
            token.resolve(&self.catalogue).map_err(|error| error.to_string())?;
        let scenario = scenario.with_plan(plan);
        let case = scenario.case(&self.registry, Some(seed), &overrides, &bugs);
        Ok(case.map_err(|errors| errors.plain())?.interventions)
    }
}

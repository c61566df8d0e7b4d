//! Stores the debugger's sessions, with one file per run that is named after the run's token.

mod migrate;

use std::io::Write as _;
use std::path::PathBuf;

use orrery_harness::{Case, Registry, write_atomically};
use orrery_scenarios::{Catalogue, PlanFile, Token};
use orrery_sim::plan::Item;
use serde_json::Value as Json;

use crate::ui::Keeper;

use super::Cli;

/// The largest length of a file name. The end of a token is kept, because it distinguishes runs best.
const NAME: usize = 180;

/// The files of one folder.
pub(super) struct Kept {
    folder: PathBuf,
    catalogue: Catalogue,
    registry: Registry,
}

impl Kept {
    /// Uses `folder`, which need not exist yet.
    pub(super) fn new(cli: &Cli, folder: PathBuf) -> Self {
        Self { folder, catalogue: cli.catalogue.clone(), registry: cli.registry.clone() }
    }

    /// The file of the run with this token. A session that an earlier release has saved stays in its file.
    fn path(&self, token: &str) -> PathBuf {
        let plain = |letter: char| {
            if letter.is_ascii_alphanumeric() || "._=".contains(letter) { letter } else { '-' }
        };
        let name: Vec<char> = token.chars().map(plain).collect();
        let name: String = name[name.len().saturating_sub(NAME)..].iter().collect();
        let path = self.folder.join(format!("{}.json", name.trim_start_matches(['.', '-'])));
        if path.exists() {
            return path;
        }
        migrate::earlier_file(&path, token, &self.catalogue).unwrap_or(path)
    }
}

impl Keeper for Kept {
    fn read(&self, token: &str) -> Option<String> {
        std::fs::read_to_string(self.path(token)).ok()
    }

    fn write(&self, token: &str, text: Option<&str>) -> Result<(), String> {
        let path = self.path(token);
        let written = match text {
            None if path.exists() => std::fs::remove_file(&path),
            None => Ok(()),
            // Concurrent readers see either the old or the new file, but never an incomplete one.
            Some(text) => std::fs::create_dir_all(&self.folder)
                .and_then(|()| write_atomically(&path, |file| file.write_all(text.as_bytes()))),
        };
        written.map_err(|error| format!("cannot write {}: {error}", path.display()))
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

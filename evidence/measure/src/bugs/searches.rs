//! The state file of the table of bugs. It has one line for each search and for each shrunk run, so that an interrupted
//! command can continue.

use std::collections::BTreeMap;
use std::fs::{File, OpenOptions};
use std::io::Write;
use std::path::{Path, PathBuf};

use orrery_run::files::write_file;
use serde::{Deserialize, Serialize};

use super::costs::Smallest;
use crate::Result;

/// The progress of one search. A later line for the same bug, scenario and first seed replaces an earlier one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Search {
    pub bug: String,
    pub scenario: String,
    /// The first seed.
    pub from: u64,
    /// Seeds tried.
    pub tried: u64,
    /// Events of all runs so far.
    pub events: u64,
    /// What caught the bug in the run of the last seed. No earlier run caught it.
    pub caught_by: Option<String>,
    /// The digest of that run. If it has changed, the search is outdated.
    pub digest: String,
}

impl Search {
    /// The last seed that was tried.
    pub(super) const fn last_seed(&self) -> u64 {
        self.from + self.tried.saturating_sub(1)
    }
}

type Key = (String, String, u64);

/// One line of the state file.
#[derive(Deserialize)]
#[serde(untagged)]
enum Entry {
    Search(Search),
    Smallest(Smallest),
}

/// All that a state file has.
pub(super) struct Searches {
    path: PathBuf,
    file: File,
    known: BTreeMap<Key, Search>,
    /// Runs that were shrunk, by their tokens.
    smallest: BTreeMap<String, Smallest>,
}

/// The state file of the table at `table`.
pub(super) fn path_beside(table: &Path) -> PathBuf {
    let mut name = table.as_os_str().to_owned();
    name.push(".searches.jsonl");
    name.into()
}

impl Searches {
    /// Reads the state file and opens it for appending. An incomplete last line is dropped.
    pub(super) fn open(path: &Path) -> Result<Self> {
        let failed = |error| format!("cannot use {}: {error}", path.display());
        let file = open_for_appending(path).map_err(failed)?;
        let text = std::fs::read_to_string(path).map_err(failed)?;
        let whole = text.rfind('\n').map_or(0, |end| end + 1);
        // A line that a crash has cut off begins as all others do. Any other text is refused below.
        let is_cut_off = "{\"".bytes().zip(text[whole..].bytes()).all(|(ours, its)| ours == its);
        let whole = if is_cut_off { whole } else { text.len() };
        let (known, smallest) = (BTreeMap::new(), BTreeMap::new());
        let mut searches = Self { path: path.into(), file, known, smallest };
        for (number, line) in text[..whole].lines().enumerate() {
            let entry = serde_json::from_str(line).map_err(|error| {
                let place = format!("{}:{}", path.display(), number + 1);
                format!("{place} is not a saved search: {error}; remove the file to begin anew")
            })?;
            match entry {
                Entry::Search(search) => drop(searches.known.insert(key(&search), search)),
                Entry::Smallest(run) => drop(searches.smallest.insert(run.token.clone(), run)),
            }
        }
        searches.file.set_len(whole as u64).map_err(failed)?;
        Ok(searches)
    }

    /// Removes all searches for these bugs.
    pub(super) fn forget(&mut self, bugs: &[&str]) -> Result<()> {
        self.known.retain(|(bug, _, _), _| !bugs.contains(&bug.as_str()));
        let searches = self.known.values().map(serde_json::to_string);
        let lines = searches.chain(self.smallest.values().map(serde_json::to_string));
        let lines: serde_json::Result<Vec<String>> =
            lines.map(|line| line.map(|line| line + "\n")).collect();
        let written = lines.map_err(std::io::Error::from);
        let written = written.and_then(|lines| write_file(&self.path, lines.concat()));
        let reopened = written.and_then(|()| open_for_appending(&self.path));
        self.file = reopened.map_err(|error| self.failed(&error))?;
        Ok(())
    }

    /// The progress of the search for this bug in this scenario, starting at this seed.
    pub(super) fn get(&self, bug: &str, scenario: &str, from: u64) -> Option<&Search> {
        self.known.get(&(bug.to_string(), scenario.to_string(), from))
    }

    /// Saves the progress of a search.
    pub(super) fn keep(&mut self, search: &Search) -> Result<()> {
        self.append(search)?;
        self.known.insert(key(search), search.clone());
        Ok(())
    }

    /// The shrunk version of the run with this token.
    pub(super) fn smallest(&self, token: &str) -> Option<&Smallest> {
        self.smallest.get(token)
    }

    /// Saves the result of shrinking a run.
    pub(super) fn keep_smallest(&mut self, run: &Smallest) -> Result<()> {
        self.append(run)?;
        self.smallest.insert(run.token.clone(), run.clone());
        Ok(())
    }

    fn append<T: Serialize>(&mut self, entry: &T) -> Result<()> {
        let line = serde_json::to_string(entry).map_err(std::io::Error::other);
        let written = line.and_then(|line| self.file.write_all((line + "\n").as_bytes()));
        Ok(written.map_err(|error| self.failed(&error))?)
    }

    fn failed(&self, error: &std::io::Error) -> String {
        format!("cannot write {}: {error}", self.path.display())
    }
}

#[expect(
    clippy::disallowed_methods,
    reason = "lines are appended, and an incomplete one is dropped"
)]
fn open_for_appending(path: &Path) -> std::io::Result<File> {
    OpenOptions::new().create(true).append(true).open(path)
}

fn key(search: &Search) -> Key {
    (search.bug.clone(), search.scenario.clone(), search.from)
}

//! What a test keeps outside of the lab: the run that has failed, and the parts that have passed.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use orrery_process::lab::{Layout, Part};
use orrery_run::files::write_file;
use orrery_run::support::digest_of_bytes;
use orrery_run::verdict::Verdict;
use orrery_sim::Digest;
use serde::{Deserialize, Serialize};

use super::Outcome;
use crate::environment;

/// The file for the failing run of a part. It is outside of the lab.
pub(super) fn file_of(lab: &Path, part: Part) -> Option<PathBuf> {
    let id = digest_of_bytes(lab.as_os_str().as_encoded_bytes()).unwrap_or(0) % (1 << 24);
    let folder = environment::state_folder()?.join(format!("lab-{id:06x}"));
    Some(folder.join(part.name()).with_extension("toml"))
}

/// Writes a scenario, and returns its path.
pub(super) fn save(path: Option<&Path>, text: &str) -> Result<String, String> {
    let advice = "set XDG_STATE_HOME to a folder for the failing run";
    let path = path.ok_or(advice)?;
    let folder = path.parent().ok_or(advice)?;
    let written = std::fs::create_dir_all(folder).and_then(|()| write_file(path, text));
    written.map_err(|error| format!("cannot write {} ({error}): {advice}", path.display()))?;
    Ok(path.display().to_string())
}

/// The last test of a part.
#[derive(Serialize, Deserialize)]
struct Record {
    inputs: String,
    have_runs_passed: bool,
    verdict: Verdict,
    runs: u64,
    events: u64,
    not_checked: BTreeMap<String, String>,
}

/// Remembers the result of a part while its files are unchanged.
pub(super) struct Memory<'a> {
    lab: &'a Layout,
    part: Part,
    /// The digest of the sources and the tests.
    inputs: String,
}

impl<'a> Memory<'a> {
    /// Reads the sources. That must precede the build, or an edit during the test would count as tested.
    pub(super) fn of(lab: &'a Layout, part: Part) -> Self {
        let module = std::fs::read(lab.folder().with_file_name("go.mod")).ok();
        let inputs = (env!("CARGO_PKG_VERSION"), lab.scenario(part, 1), lab.packages(), module);
        Self { lab, part, inputs: Digest::of(&inputs).expect("texts have a digest").to_string() }
    }

    fn path(&self) -> Option<PathBuf> {
        Some(file_of(&self.lab.folder(), self.part)?.with_extension("json"))
    }

    /// The last outcome, if it has enough runs and all have passed.
    pub(super) fn recall(&self, seeds: Option<u64>) -> Option<Outcome> {
        let Record { inputs, have_runs_passed, verdict, runs, events, not_checked } =
            serde_json::from_slice(&std::fs::read(self.path()?).ok()?).ok()?;
        let is_enough = match seeds {
            Some(seeds) => runs >= seeds,
            None => self.lab.is_enough(self.part, runs, events),
        };
        if inputs != self.inputs || !have_runs_passed || !is_enough {
            return None;
        }
        Some(Outcome {
            verdict,
            runs,
            events,
            not_checked,
            have_runs_passed,
            is_remembered: true,
            ..Outcome::without_runs(self.part)
        })
    }

    pub(super) fn keep(&self, outcome: &Outcome) {
        // A short test does not replace a longer one.
        if outcome.have_runs_passed && self.recall(Some(outcome.runs)).is_some() {
            return;
        }
        let record = Record {
            inputs: self.inputs.clone(),
            have_runs_passed: outcome.have_runs_passed,
            verdict: outcome.verdict,
            runs: outcome.runs,
            events: outcome.events,
            not_checked: outcome.not_checked.clone(),
        };
        let text = serde_json::to_string(&record).expect("it has a form in JSON");
        // Without the file, the part is only tested again.
        let _ = save(self.path().as_deref(), &text);
    }
}

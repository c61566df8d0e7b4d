//! Recognises the files that our commands write. An output may replace only an earlier one of its kind.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use orrery_explain::recording::Reader;
use orrery_scenarios::{PlanFile, Scenario, read_text};

/// So many bytes at the start of a file show its kind. The first entry of a history can be long.
const START: u64 = 1 << 16;

/// How the exports and the plots begin, and the page of `check`. Other programs begin differently: Inkscape with `<?xml`, and most
/// editors with `<!DOCTYPE html>`.
const EXPORTS: [&str; 10] = [
    "<svg xmlns=",
    "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">",
    "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n<meta name=\"viewport\" content=\"width=device-width\">\n",
    "{\"scenario\":",
    "{\"displayTimeUnit\":",
    "{\"version\":2,\"width\":",
    "digraph run {\n",
    "%% ",
    "//! Needs the crate `orrery`",
    " orrery ",
];

/// What an option writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FileKind {
    Recording,
    /// The history of a simulated run.
    History,
    SavedFailure,
    Plan,
    /// A picture, a page or a trace, which can be made again from its run.
    Export,
    /// The progress of a sweep or a hunt. The command reads such a file first, and refuses one that is not its own.
    Progress,
    #[cfg(feature = "course")]
    HandIn,
}

impl FileKind {
    /// Its name in a sentence.
    pub(super) const fn noun(self) -> &'static str {
        match self {
            Self::Recording => "recording that this release can read",
            Self::History => "history of a simulated run",
            Self::SavedFailure => "saved failure that this release can read",
            Self::Plan => "plan file that this release can read",
            Self::Export => "picture, page or trace of Orrery",
            Self::Progress => "progress file",
            #[cfg(feature = "course")]
            Self::HandIn => "hand-in",
        }
    }

    /// Whether the regular file at `path` is of this kind.
    pub(super) fn is_at(self, path: &Path) -> bool {
        let name = path.to_string_lossy();
        match self {
            Self::Recording => Reader::open(path).is_ok(),
            Self::History => is_simulated_history(&start_of(path)),
            Self::SavedFailure => read_text(path).is_ok_and(|text| {
                Scenario::from_text(&name, &text).is_ok_and(|it| it.saved_failure().is_some())
            }),
            Self::Plan => PlanFile::load(&name).is_ok_and(|plan| plan.scenario().is_some()),
            Self::Export => is_export(&start_of(path)),
            Self::Progress => true,
            #[cfg(feature = "course")]
            Self::HandIn => orrery_course::HandIn::is_at(path),
        }
    }
}

/// Empty if the file cannot be read.
fn start_of(path: &Path) -> String {
    let mut start = Vec::new();
    let _ = File::open(path).and_then(|file| file.take(START).read_to_end(&mut start));
    // Git may have changed the line ends of a committed picture.
    String::from_utf8_lossy(&start).replace("\r\n", "\n")
}

/// The entries of a simulated run have the number of their event, as in `{"index": 0, .., "event": 4}` or `{:process 1, .., :event 4}`.
/// A real cluster has no such numbers, and its history cannot be made again.
fn is_simulated_history(start: &str) -> bool {
    let entry = start.lines().next().unwrap_or_default();
    let is_json = entry.starts_with("{\"index\": 0, ") && entry.contains(", \"event\": ");
    let is_edn = entry.starts_with("{:process ") && entry.contains(", :event ");
    is_json || is_edn
}

fn is_export(start: &str) -> bool {
    EXPORTS.iter().any(|known| start.starts_with(known)) || is_log_for_shiviz(start)
}

/// Such a log has no heading. Its second line is a node with its vector clock, such as `n1 {"n1":1}`.
fn is_log_for_shiviz(start: &str) -> bool {
    let Some((node, clock)) = start.lines().nth(1).and_then(|line| line.split_once(" {")) else {
        return false;
    };
    clock.contains(&format!("\"{node}\":"))
}

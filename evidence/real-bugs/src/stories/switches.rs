//! What the copy of the checkout gains, so that stories can be measured. The product has none of it.

use std::collections::BTreeMap;
use std::path::Path;

use crate::Result;
use crate::bugs::{LIBRARY, read};

/// The environment variable that makes `orrery why` print a `story`, or the wrong `steps`.
pub(super) const MEASURE: &str = "ORRERY_MEASURE";
/// The environment variable that hides notes from all but the monitors, and the figures that nodes draw.
pub(super) const NO_NOTES: &str = "ORRERY_NO_NOTES";

/// A file, a text that occurs once in it, and what is inserted after that text. An empty text is the end of the file.
const INSERTIONS: [(&str, &str, &str); 11] = [
    // A user's bug has no control run.
    ("harness/search/src/shrink/mod.rs", "if knowledge.lacks_control", " || true"),
    (
        "harness/explain/src/trace/mod.rs",
        "",
        "impl Excerpt {
            pub(crate) fn rows(&self) -> Vec<(Vec<u64>, Option<u64>)> {
                self.entries.iter().map(|entry| (entry.events.clone(), entry.request)).collect()
            }
        }",
    ),
    (
        "harness/explain/src/counterexample/mod.rs",
        "",
        "impl Counterexample {
            /// The events of each row, and the row that it may join.
            pub fn rows(&self) -> Vec<(Vec<u64>, Option<u64>)> { self.excerpt.rows() }
        }",
    ),
    (
        "sim/src/lib.rs",
        "",
        "thread_local! {
            /// Whether planted and real bugs are off for a moment.
            pub static BUGS_ARE_OFF: std::cell::Cell<bool> = const { std::cell::Cell::new(false) };
        }",
    ),
    ("sim/src/faults/bug.rs", "self.0.contains(bug.id)", " && !crate::BUGS_ARE_OFF.get()"),
    (LIBRARY, "any(|bug| bug == name)", " && !orrery_sim::BUGS_ARE_OFF.get()"),
    (
        "sim/src/world/view.rs",
        "",
        "impl<N: Node> World<N> {
            /// Forgets the notes of the last event.
            pub fn forget_notes(&mut self) { self.step.notes.clear(); }
        }",
    ),
    (
        "harness/run/src/runner/observe.rs",
        "self.check_linearizability_online();\n        }",
        r#"
        static NO_NOTES: std::sync::LazyLock<bool> =
            std::sync::LazyLock::new(|| std::env::var_os("ORRERY_NO_NOTES").is_some());
        if *NO_NOTES {
            self.world.forget_notes();
            self.last_note = None;
        }"#,
    ),
    (
        "harness/explain/src/figure/mod.rs",
        "fn declared(node: &impl Node) -> Option<Sketch> {",
        r#"if std::env::var_os("ORRERY_NO_NOTES").is_some() { return None; }"#,
    ),
    (
        "tui/cli/src/why.rs",
        "arguments: &Why, output: &mut Output) -> Result<Exit, CliError> {",
        r#"if std::env::var_os("ORRERY_MEASURE").is_some() { return measure_story(cli, arguments, output); }"#,
    ),
    ("tui/cli/src/why.rs", "", include_str!("inserted.rs")),
];

/// Adds the switches to `files`, the edited files of the checkout in `root`.
pub(crate) fn add(root: &Path, files: &mut BTreeMap<String, String>) -> Result<()> {
    for (file, after, inserted) in INSERTIONS {
        let text = files.entry(file.to_owned()).or_insert(read(root, file)?);
        if after.is_empty() {
            text.push_str(inserted);
        } else if text.matches(after).count() == 1 {
            *text = text.replace(after, &format!("{after}{inserted}"));
        } else {
            return Err(format!("`{after}` must occur once in {file}").into());
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{bugs, root};

    #[test]
    fn the_switches_for_stories_fit_the_code() {
        let mut files = bugs::edited(root(), &[]).unwrap();
        add(root(), &mut files).unwrap_or_else(|error| panic!("{error}"));
        for variable in [MEASURE, NO_NOTES] {
            assert!(files.values().any(|text| text.contains(variable)), "{variable}");
        }
    }
}

//! The editions of built-in assignments. Tests that can change marks come as a new edition, so that a running course
//! keeps its own. The folders have the newest edition, and the earlier ones are derived from it.

use std::ops::Range;
use std::path::Path;

use orrery_scenarios::read_text;
use serde::Deserialize;
use toml::Table;
use toml::de::{DeTable, DeValue};

use super::{Assignment, HANDOUT, MANIFEST, TESTS, builtin};
use crate::{Error, Marker, files};

/// What a new edition has changed in some assignments.
struct Change {
    /// For each of them, the values that its requirements had before.
    earlier_values: &'static str,
    /// The headings of new sections in handouts.
    sections: &'static [&'static str],
    /// The new parts of manifests: how each begins, and what follows it.
    keys: &'static [(&'static str, &'static str)],
    /// What the edition has deleted from manifests.
    deletions: &'static [Deletion],
    /// Whether it is the first edition with calm corners.
    adds_calm_corners: bool,
}

/// A part of an earlier manifest.
struct Deletion {
    assignment: &'static str,
    text: &'static str,
    /// The text that followed it, and that is still there.
    next: &'static str,
}

/// The oldest is first.
static CHANGES: [Change; 3] = [
    Change {
        earlier_values: include_str!("before-long-runs.toml"),
        sections: &["Long runs"],
        keys: &[("\n[[requirements]]\nname = \"old-age\"", "\n[rules")],
        deletions: &[],
        adds_calm_corners: false,
    },
    Change {
        earlier_values: include_str!("before-limits.toml"),
        sections: &["Limits", "Commits"],
        keys: &[
            ("\n[limits]", "\n["),
            ("\ncorners = ", "\n"),
            ("\n[[requirements]]\nname = \"commits\"", "\n[rules"),
        ],
        deletions: &[],
        adds_calm_corners: false,
    },
    Change {
        earlier_values: include_str!("before-reruns.toml"),
        sections: &["Duplicates"],
        keys: &[("\n[reruns]", "\n[")],
        deletions: &[
            Deletion {
                assignment: "raft",
                text: include_str!("every-order.toml"),
                next: "\n[[requirements]]\nname = \"replication\"",
            },
            Deletion {
                assignment: "raft",
                text: ", \"every-order\"",
                next: "]\n\n[rules.Progress]",
            },
        ],
        adds_calm_corners: true,
    },
];

/// The key of a marker's file for which [`Marker`] has no field.
#[derive(Deserialize)]
struct Recorded {
    edition: Option<u32>,
}

impl Assignment {
    /// The edition of a course or a working folder that names none.
    pub(crate) const FIRST_EDITION: u32 = 1;

    /// The edition of a built-in assignment, counted from 1.
    pub fn edition(&self) -> Option<u32> {
        self.is_builtin.then(|| self.earlier_edition.unwrap_or_else(|| newest(&self.name)))
    }

    /// The newest edition, if this is an earlier one.
    pub fn newer_edition(&self) -> Option<u32> {
        self.earlier_edition.map(|_| newest(&self.name))
    }

    /// Tells a lecturer how to take the newest edition, if this is an earlier one.
    pub fn note_on_edition(&self) -> Option<String> {
        let name = &self.name;
        let own = self.earlier_edition?;
        let newest = newest(name);
        Some(format!(
            "{name}: the course keeps edition {own} of the tests. Edition {newest} is stricter, and can change marks: \
             to take it, write `edition = {newest}` below `name = \"{name}\"` in the course file. \
             Students name the course's edition in `orrery assignment start {name} --edition N`"
        ))
    }

    /// The same built-in assignment in this edition.
    ///
    /// # Errors
    /// Returns an error if the assignment is not built in, or has no such edition.
    pub fn in_edition(&self, edition: u32) -> Result<Self, Error> {
        let name = &self.name;
        if !self.is_builtin {
            return Err(Error::Other(format!(
                "`{name}` is a folder, and only built-in assignments have editions: leave out the edition"
            )));
        }
        let newest = newest(name);
        if edition == newest {
            return Self::load(name);
        }
        if !(Self::FIRST_EDITION..newest).contains(&edition) {
            return Err(Error::Other(format!(
                "`{name}` has no edition {edition} in this release: take {newest}, which is its newest, or install a newer Orrery"
            )));
        }
        let kept = (edition - Self::FIRST_EDITION) as usize;
        Self::without(name, &changes_of(name)[kept..], edition)
    }

    /// The same built-in assignment in the edition that a working folder has.
    ///
    /// # Errors
    /// Returns an error if the folder's marker is missing or invalid, and those of [`in_edition`](Self::in_edition).
    pub fn in_edition_of(&self, folder: &Path) -> Result<Self, Error> {
        let file = folder.join(Marker::FILE);
        let text = read_text(&file).map_err(|error| Error::io("read", &file, &error))?;
        let recorded: Recorded =
            toml::from_str(&text).map_err(|error| Error::toml(Marker::FILE, &text, &error))?;
        self.in_edition(recorded.edition.unwrap_or(Self::FIRST_EDITION))
    }

    /// The line that records the edition in a file. The first needs none, so earlier releases can read that file.
    pub(crate) fn edition_line(&self) -> String {
        match self.edition() {
            None | Some(Self::FIRST_EDITION) => String::new(),
            Some(edition) => format!("edition = {edition}\n"),
        }
    }

    /// The assignment without its last `changes`.
    fn without(name: &str, changes: &[(&Change, Table)], edition: u32) -> Result<Self, Error> {
        let mut files = builtin::files(name);
        let mut handout = files::text(&files, HANDOUT).unwrap_or_default();
        let mut manifest = files::text(&files, MANIFEST).unwrap_or_default();
        for (change, values) in changes.iter().rev() {
            for heading in change.sections {
                remove_section(&mut handout, &format!("\n## {heading}"), "\n## ");
            }
            for (start, next) in change.keys {
                while manifest.contains(start) {
                    remove_section(&mut manifest, start, next);
                }
            }
            for deletion in change.deletions.iter().filter(|deletion| deletion.assignment == name) {
                let index = manifest.find(deletion.next).expect("both editions have it");
                manifest.insert_str(index, deletion.text);
            }
            for (requirement, keys) in values {
                for (key, value) in keys.as_table().into_iter().flatten() {
                    let place =
                        place_of(&manifest, requirement, key).expect("both editions have it");
                    manifest.replace_range(place, &value.to_string());
                }
            }
        }
        files.insert(HANDOUT.into(), handout.into());
        files.insert(MANIFEST.into(), manifest.into());

        let mut earlier = Self::parse(name, None, files)?;
        if changes.iter().any(|(change, _)| change.adds_calm_corners) {
            earlier.remove_calm_corners();
        }
        let unused: Vec<_> = earlier.unused_scenarios().into_iter().map(String::from).collect();
        // A checker goes with the last scenario.
        let has_tests = earlier.named_scenarios().iter().any(|path| path.starts_with(TESTS));
        earlier
            .files
            .retain(|path, _| !unused.contains(path) && (has_tests || !path.starts_with(TESTS)));
        Ok(Self { earlier_edition: Some(edition), ..earlier })
    }
}

fn newest(name: &str) -> u32 {
    Assignment::FIRST_EDITION + changes_of(name).len() as u32
}

/// The changes that have given an assignment a new edition, each with the values that its requirements had before.
fn changes_of(name: &str) -> Vec<(&'static Change, Table)> {
    let with_values = |change: &'static Change| {
        let all: Table = change.earlier_values.parse().expect("the file is TOML");
        Some((change, all.get(name)?.as_table()?.clone()))
    };
    CHANGES.iter().filter_map(with_values).collect()
}

/// Removes the text from the `heading` up to the `next` one, or up to the end.
fn remove_section(text: &mut String, heading: &str, next: &str) {
    let Some(start) = text.find(heading) else { return };
    let body = start + heading.len();
    let end = text[body..].find(next).map_or(text.len(), |length| body + length);
    text.replace_range(start..end, "");
}

/// Where the manifest has the value of a requirement's key.
fn place_of(manifest: &str, requirement: &str, key: &str) -> Option<Range<usize>> {
    let document = DeValue::Table(DeTable::parse(manifest).ok()?.into_inner());
    for table in document.get("requirements")?.get_ref().as_array()? {
        if table.get_ref().get("name")?.get_ref().as_str() == Some(requirement) {
            return Some(table.get_ref().get(key)?.span());
        }
    }
    None
}

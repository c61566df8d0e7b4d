//! Builds a project in its working folder, where tokens expect the program.
//!
//! The build runs in an isolated copy, as in grading, because a lecturer also replays students' runs.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Component, Path};

use serde::{Deserialize, Serialize};

use super::Builder;
use crate::assignment::TESTS;
use crate::files::{self, Files};
use crate::grading::fingerprint;
use crate::submission::FAILURES;
use crate::{Assignment, Error, Submission, project};

/// The record of the last build in a working folder.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Stamp {
    /// The fingerprint of the commands and the sources.
    inputs: String,
    /// The fingerprint of each file that the build has added.
    products: BTreeMap<String, String>,
    /// The folders that the build has added.
    folders: BTreeSet<String>,
}

impl Stamp {
    pub(crate) const FILE: &str = ".orrery-build";

    fn new(inputs: String, sources: &Files, built: &Files) -> Self {
        let mut products = BTreeMap::new();
        for (path, content) in built {
            if !sources.contains_key(path) {
                products.insert(path.clone(), fingerprint(&[content]));
            }
        }
        Self { inputs, products, folders: &folders_of(built) - &folders_of(sources) }
    }

    /// A damaged stamp is empty. Paths that leave the folder are ignored.
    fn parse(bytes: &[u8]) -> Self {
        let is_inside = |path: &String| {
            Path::new(path).components().all(|it| matches!(it, Component::Normal(_)))
        };
        let mut stamp: Self = serde_json::from_slice(bytes).unwrap_or_default();
        stamp.products.retain(|path, _| is_inside(path));
        stamp.folders.retain(is_inside);
        stamp
    }

    fn is_product(&self, path: &str, content: &[u8]) -> bool {
        self.products.get(path).is_some_and(|built| *built == fingerprint(&[content]))
    }

    /// Removes the stamp, and the products that the student has not changed.
    pub(crate) fn remove_products(files: &mut Files) {
        let stamp = Self::parse(&files.remove(Self::FILE).unwrap_or_default());
        files.retain(|path, content| !stamp.is_product(path, content));
    }
}

fn folders_of(files: &Files) -> BTreeSet<String> {
    files
        .keys()
        .flat_map(|path| path.match_indices('/').map(|(end, _)| path[..end].into()))
        .collect()
}

/// Builds the `submission` that was read from `folder`, unless nothing has changed since the last build.
pub(crate) fn build_in_place(
    folder: &Path,
    submission: &Submission,
    assignment: &Assignment,
) -> Result<(), Error> {
    let version = assignment.tests_version();
    let mut parts = vec![version.as_bytes()];
    parts.extend(submission.files.iter().flat_map(|(path, content)| [path.as_bytes(), content]));
    let inputs = fingerprint(&parts);

    let read = |path: &str| fs::read(folder.join(path));
    let last = Stamp::parse(&read(Stamp::FILE).unwrap_or_default());
    let mut intact: Vec<_> = last.products.keys().collect();
    intact.retain(|path| read(path).is_ok_and(|content| last.is_product(path, &content)));
    // Without products, a build is quick, and restores the modes of scripts.
    if last.inputs == inputs && !intact.is_empty() && intact.len() == last.products.len() {
        return Ok(());
    }

    let built = Builder::default().built_files(submission, assignment)?;
    let mut built = built.map_err(|failure| Error::Submission(failure.refusal()))?;
    // A build must not change how this folder is built and judged.
    built.retain(|path, _| {
        !(path.starts_with(TESTS) || path.starts_with(FAILURES) || project::is_of_orrery(path))
    });
    let stamp = Stamp::new(inputs, &submission.files, &built);

    for path in intact.iter().map(|path| folder.join(path)) {
        fs::remove_file(&path).map_err(|error| Error::io("remove", &path, &error))?;
    }
    for path in last.folders.iter().rev() {
        // This fails if the student has put a file there.
        let _ = fs::remove_dir(folder.join(path));
    }
    for (path, source) in &submission.files {
        // The student has saved this file during the build.
        if read(path).is_ok_and(|content| content != *source) {
            built.remove(path);
        }
    }
    project::prepare(&mut built, assignment);
    project::write(folder, &built)?;
    let stamp = serde_json::to_vec(&stamp).expect("JSON can express a stamp");
    files::write(folder, &[(Stamp::FILE.into(), stamp)].into())
}

//! The files of an assignment that students get.

use orrery_process::libraries;

use super::{Answer, Assignment, MANIFEST, RUNNING, STARTER, is_private, is_public};
use crate::Language;
use crate::files::{self, Files};

const PICTURES: &[&str] = &["svg", "png", "jpg", "jpeg", "gif", "webp", "pdf"];

/// Whether students get this file. A picture needs a link in the handout, because another one may show the solution.
pub(super) fn includes(path: &str, handout: &str) -> bool {
    let is_picture = files::has_extension(path, PICTURES) && !is_private(path);
    is_public(path) || path.starts_with(STARTER) || (is_picture && links_to(handout, path))
}

/// Whether the text has a link of Markdown or HTML to this path.
fn links_to(text: &str, path: &str) -> bool {
    let text = text.replace("%20", " ");
    text.match_indices(path).any(|(at, _)| {
        let before = text[..at].trim_end_matches("./").trim_end_matches(['<', '"', '\'', ' ']);
        ["](", "]:", "src=", "href="].iter().any(|start| before.ends_with(start))
    })
}

impl Assignment {
    /// The files that students get. Their `assignment.toml` names no hidden scenario.
    pub(crate) fn public_files(&self) -> Files {
        let handout = self.handout();
        let mut files = self.files.clone();
        files.retain(|path, _| includes(path, &handout));
        if self.has_hidden_scenarios() {
            files.insert(MANIFEST.into(), self.public_manifest().into());
        }
        files.extend(self.running_page().map(|text| (RUNNING.into(), text.into())));
        if self.answer == Answer::Checker {
            files.insert("tests/orrery.py".into(), libraries::PYTHON.into());
        }
        files
    }

    /// The starter files for a language, by their paths in a working folder.
    pub(crate) fn starter_files(&self, language: Language) -> Files {
        let mut files = files::below(&self.files, STARTER);
        let own = files::below(&files, &format!("{language}/"));
        for any in Language::ALL {
            files.retain(|path, _| !path.starts_with(&format!("{any}/")));
            if any != language && self.command.is_none() {
                files.remove(any.main_file());
            }
        }
        files.extend(own);
        files
    }
}

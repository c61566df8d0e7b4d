//! Folders that a command writes again and again under the same name: the marks of a class, and the kit of an assignment.
//!
//! People edit such files. So the folder has a list with the fingerprints of what Orrery wrote, and only these contents are ever
//! replaced or removed. An edited file is moved into `.replaced/` first, and a file that somebody has added stays where it is.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Component, Path, PathBuf};

use orrery_run::files::has_content;

use crate::Error;
use crate::files::{self, Files};
use crate::grading::fingerprint;

/// The file with the list.
const LIST: &str = ".written.json";

/// The fingerprint of each file, by its path.
type Fingerprints = BTreeMap<String, String>;

/// Such a folder.
pub(crate) struct GeneratedFolder<'a> {
    pub root: &'a Path,
    /// The files and folders in it that Orrery fills. They stand in for the list, which the releases up to 0.1.8 did not write.
    pub outputs: &'a [&'a str],
}

impl GeneratedFolder<'_> {
    /// Whether Orrery has written into this folder.
    pub(crate) fn has_list(&self) -> bool {
        self.root.join(LIST).is_file()
    }

    /// Refuses a file that the command reads and would also replace, such as `marks/canvas.csv` as the roster.
    pub(crate) fn refuse_inputs(&self, inputs: &[PathBuf]) -> Result<(), Error> {
        let outputs = self.outputs.iter().filter_map(|it| self.root.join(it).canonicalize().ok());
        let outputs: Vec<PathBuf> = outputs.collect();
        for input in inputs {
            let Ok(place) = input.canonicalize() else { continue };
            if outputs.iter().any(|output| place.starts_with(output)) {
                return Err(Error::Other(format!(
                    "this command reads {}, and would also replace it: move it out of {}, or choose another `--out`",
                    input.display(),
                    self.root.display()
                )));
            }
        }
        Ok(())
    }

    /// Creates the folder if it is missing, and closes it to other users. It has marks, or the secret of a course.
    pub(crate) fn create(&self) -> Result<(), Error> {
        fs::create_dir_all(self.root).map_err(|error| Error::io("create", self.root, &error))?;
        files::make_private(self.root);
        Ok(())
    }

    /// Replaces the earlier files by `new`, except those whose path `stays`. Returns the places to which edited files were moved.
    pub(crate) fn replace(
        &self,
        new: &Files,
        stays: impl Fn(&str) -> bool,
    ) -> Result<Vec<PathBuf>, Error> {
        self.create()?;
        let mut moved = Vec::new();
        let listed = self.read_list();
        if listed.is_none() && self.has_list() {
            moved.push(files::set_aside(self.root, LIST)?);
        }
        let earlier =
            listed.as_ref().map_or_else(|| self.present(), |it| it.keys().cloned().collect());
        let listed = listed.unwrap_or_default();
        let is_as_written = |path: &str| {
            let content = fs::read(self.root.join(path));
            content.is_ok_and(|content| listed.get(path) == Some(&fingerprint(&[&content])))
        };

        for path in earlier.iter().filter(|path| !new.contains_key(*path) && !stays(path)) {
            let place = self.root.join(path);
            if is_as_written(path) {
                fs::remove_file(&place).map_err(|error| Error::io("remove", &place, &error))?;
            } else if place.is_file() {
                moved.push(files::set_aside(self.root, path)?);
            }
            self.remove_empty_folders_above(path);
        }
        // If a write fails, the next attempt must recognise the folder.
        if !self.has_list() {
            self.write_list(&listed)?;
        }
        for (path, content) in new {
            let place = self.root.join(path);
            if has_content(&place, content) {
                continue;
            }
            if place.is_file() && !is_as_written(path) {
                moved.push(files::write_after_setting_aside(self.root, path, content)?);
            } else {
                files::write_file(&place, content)?;
            }
            files::make_private(&place);
        }
        let mut list = listed.clone();
        list.retain(|path, _| stays(path));
        list.extend(new.iter().map(|(path, content)| (path.clone(), fingerprint(&[content]))));
        self.write_list(&list)?;
        Ok(moved)
    }

    /// `None` if the list is missing or damaged, or names a file outside of the folder.
    fn read_list(&self) -> Option<Fingerprints> {
        let list: Fingerprints =
            serde_json::from_slice(&fs::read(self.root.join(LIST)).ok()?).ok()?;
        let mut parts = list.keys().flat_map(|path| Path::new(path).components());
        parts.all(|part| matches!(part, Component::Normal(_))).then_some(list)
    }

    fn write_list(&self, list: &Fingerprints) -> Result<(), Error> {
        let text = serde_json::to_vec(list).expect("JSON can express a table of texts");
        files::write_file(&self.root.join(LIST), &text)
    }

    /// The files in the `outputs`. Hidden ones are left out: a lecturer may have made a template a repository of git.
    fn present(&self) -> Vec<String> {
        let mut present = Vec::new();
        let mut unvisited: Vec<String> = self.outputs.iter().map(ToString::to_string).collect();
        while let Some(path) = unvisited.pop() {
            let place = self.root.join(&path);
            if place.is_file() {
                present.push(path);
            } else if !place.is_symlink() {
                let entries = fs::read_dir(place).into_iter().flatten().flatten();
                let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
                let visible = names.filter(|name| !name.starts_with('.'));
                unvisited.extend(visible.map(|name| format!("{path}/{name}")));
            }
        }
        present.sort();
        present
    }

    fn remove_empty_folders_above(&self, path: &str) {
        for (end, _) in path.rmatch_indices('/') {
            // This fails if the folder has other files.
            let _ = fs::remove_dir(self.root.join(&path[..end]));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::files::{Scratch, of_texts};

    fn read(root: &Path, path: &str) -> String {
        fs::read_to_string(root.join(path)).expect(path)
    }

    #[test]
    fn only_what_orrery_wrote_is_replaced_or_removed() {
        let scratch = Scratch::with(&Files::new()).unwrap();
        let root = scratch.path();
        let folder = GeneratedFolder { root, outputs: &["table", "pages"] };
        let first = [("table", "1"), ("pages/a/x", "1"), ("pages/b/x", "1"), ("pages/c/x", "1")];
        assert!(folder.replace(&of_texts(&first), |_| false).unwrap().is_empty());
        let edits = [("table", "edited"), ("pages/a/comment", "added"), ("pages/b/x", "edited")];
        files::write(root, &of_texts(&edits)).unwrap();

        let moved =
            folder.replace(&of_texts(&[("table", "2"), ("pages/a/x", "2")]), |_| false).unwrap();
        assert_eq!(moved, [".replaced/pages/b/x", ".replaced/table"].map(|path| root.join(path)));
        assert_eq!([read(root, "table"), read(root, "pages/a/x")], ["2", "2"]);
        assert_eq!(
            [read(root, ".replaced/table"), read(root, ".replaced/pages/b/x")],
            ["edited"; 2]
        );
        assert_eq!(read(root, "pages/a/comment"), "added");
        assert!(!root.join("pages/b").exists() && !root.join("pages/c").exists());
    }

    #[test]
    fn without_a_list_all_that_differs_is_moved_aside() {
        let old = [("table", "1"), ("pages/a", "1"), ("pages/b", "1"), ("pages/.git/HEAD", "1")];
        let scratch = Scratch::with(&of_texts(&old)).unwrap();
        let root = scratch.path();
        let folder = GeneratedFolder { root, outputs: &["table", "pages"] };
        let moved =
            folder.replace(&of_texts(&[("table", "2"), ("pages/a", "1")]), |_| false).unwrap();
        assert_eq!(moved, [".replaced/pages/b", ".replaced/table"].map(|path| root.join(path)));
        assert_eq!(read(root, "pages/.git/HEAD"), "1");
    }
}

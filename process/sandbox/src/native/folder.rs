//! The temporary folder of a process.

#![expect(clippy::disallowed_methods, reason = "the folder of a process is temporary")]

use std::fs::{self, DirBuilder};
use std::io;
use std::path::{Path, PathBuf};

use super::random;

/// The path of the folder. Each system removes it in its own way.
#[derive(Debug)]
pub(crate) struct Folder(PathBuf);

impl Folder {
    /// Chooses a new name in `parent`.
    pub(crate) fn within(parent: &Path) -> Self {
        Self(parent.join(format!("orrery-{:016x}", random())))
    }

    pub(crate) fn create(&self, builder: &DirBuilder, files: &[(&str, &str)]) -> io::Result<()> {
        for folder in [&self.0, &self.work(), &self.files()] {
            builder.create(folder)?;
        }
        for (name, text) in files {
            let path = self.files().join(name);
            fs::create_dir_all(path.parent().expect("the path is inside a folder"))?;
            fs::write(path, text)?;
        }
        Ok(())
    }

    pub(crate) fn root(&self) -> &Path {
        &self.0
    }

    /// The folder that the process may write in.
    pub(crate) fn work(&self) -> PathBuf {
        self.0.join("work")
    }

    /// The folder of the files that were given to the process.
    pub(crate) fn files(&self) -> PathBuf {
        self.0.join("files")
    }

    /// Removes what the process has written. Returns the paths that could not be removed.
    pub(crate) fn empty(&self) -> Vec<PathBuf> {
        let paths = fs::read_dir(self.work()).into_iter().flatten().flatten();
        paths
            .map(|entry| entry.path())
            .filter(|path| fs::remove_file(path).is_err() && fs::remove_dir_all(path).is_err())
            .collect()
    }
}

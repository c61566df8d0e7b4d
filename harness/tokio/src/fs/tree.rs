//! The kernel's side of files: their names and contents.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::path::{Component, Path};

use crate::wire::{Bytes, Inode, Record};

/// What a path names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Entry {
    Folder,
    /// The file with this number.
    File(u64),
}

/// Paths are [`absolute`]. Only [`apply`](Self::apply) changes it, so the records on the disk can build it again.
#[derive(Default)]
pub(crate) struct Tree {
    names: BTreeMap<String, Entry>,
    /// A file without a name stays until the node restarts, because it may be open.
    contents: BTreeMap<u64, Vec<u8>>,
}

/// The path from the root, which is also the working directory, without `.` and `..`.
pub(super) fn absolute(path: &Path) -> String {
    let mut parts = vec![];
    for part in path.components() {
        match part {
            Component::Normal(name) => parts.push(name.to_string_lossy()),
            Component::ParentDir => drop(parts.pop()),
            Component::Prefix(_) | Component::RootDir | Component::CurDir => {}
        }
    }
    format!("/{}", parts.join("/"))
}

/// An error that names its path.
pub(super) fn error(kind: ErrorKind, path: &str) -> io::Error {
    io::Error::new(kind, format!("{path}: {kind}"))
}

impl Tree {
    pub(super) fn entry(&self, path: &str) -> io::Result<Entry> {
        let entry = self.names.get(path).copied().or((path == "/").then_some(Entry::Folder));
        entry.ok_or_else(|| error(ErrorKind::NotFound, path))
    }

    pub(super) fn expect_folder(&self, path: &str) -> io::Result<()> {
        match self.entry(path)? {
            Entry::Folder => Ok(()),
            Entry::File(_) => Err(error(ErrorKind::NotADirectory, path)),
        }
    }

    /// Checks that the folder exists in which `path` would be.
    pub(super) fn expect_parent(&self, path: &str) -> io::Result<()> {
        self.expect_folder(&absolute(&Path::new(path).join("..")))
    }

    /// All paths below a folder, in order.
    pub(super) fn below<'a>(&'a self, folder: &str) -> impl Iterator<Item = &'a String> + use<'a> {
        let prefix = format!("{}/", folder.trim_end_matches('/'));
        let paths = self.names.range(prefix.clone()..).map(|(path, _)| path);
        paths.take_while(move |path| path.starts_with(&prefix))
    }

    pub(super) fn content(&self, file: u64) -> &[u8] {
        self.contents.get(&file).map_or(&[], Vec::as_slice)
    }

    pub(super) fn unused_number(&self) -> u64 {
        self.contents.last_key_value().map_or(0, |(number, _)| number + 1)
    }

    pub(super) fn apply(&mut self, record: &Record) {
        match record {
            Record::CreateDir { path } => drop(self.names.insert(path.clone(), Entry::Folder)),
            Record::Create { file } => {
                self.names.insert(file.path.clone(), Entry::File(file.number));
                self.contents.insert(file.number, vec![]);
            }
            Record::Rename { from, to } => {
                for (rest, entry) in self.detach(from) {
                    self.names.insert(format!("{to}{rest}"), entry);
                }
            }
            Record::Remove { path } => drop(self.detach(path)),
            Record::Write { file, offset, bytes } => {
                let content = self.contents.entry(file.number).or_default();
                let (start, end) = (*offset as usize, *offset as usize + bytes.0.len());
                content.resize(content.len().max(end), 0);
                content[start..end].copy_from_slice(&bytes.0);
            }
            Record::Resize { file, length } => {
                self.contents.entry(file.number).or_default().resize(*length as usize, 0);
            }
            Record::Flush { .. } | Record::Entry(_) => {}
        }
    }

    /// Removes `path` and all below it. Returns them, each with the rest of its path.
    fn detach(&mut self, path: &str) -> Vec<(String, Entry)> {
        let paths: Vec<String> = self.below(path).cloned().chain([path.to_string()]).collect();
        let detach =
            |full: String| Some((full[path.len()..].to_string(), self.names.remove(&full)?));
        paths.into_iter().filter_map(detach).collect()
    }

    /// Records that build this tree, with all files synced.
    pub(super) fn image(&self) -> Vec<Record> {
        let records = |(path, entry): (&String, &Entry)| match *entry {
            Entry::Folder => vec![Record::CreateDir { path: path.clone() }],
            Entry::File(number) => {
                let file = || Inode { number, path: path.clone() };
                let bytes = Bytes(self.content(number).to_vec());
                vec![
                    Record::Create { file: file() },
                    Record::Write { file: file(), offset: 0, bytes },
                    Record::Flush { file: file() },
                ]
            }
        };
        self.names.iter().flat_map(records).collect()
    }
}

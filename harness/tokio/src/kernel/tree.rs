//! The names and contents of files.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{self, Path};

use super::Errno;
use crate::wire::{Bytes, Inode, Record};

/// The most bytes in a name and in a path, as on Linux.
const LONGEST_NAME: usize = 255;
const LONGEST_PATH: usize = 4095;

/// The number of the root folder, which is also the working directory.
pub(crate) const ROOT: usize = 0;

/// What a path names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Entry {
    Folder(usize),
    File(u64),
}

/// A name in a folder.
pub(super) type Name = (usize, String);

/// A change of names: an entry gets one, loses one, or both at once.
pub(super) struct Move {
    entry: Entry,
    from: Option<Name>,
    to: Option<Name>,
}

impl Move {
    pub(super) fn is_in(&self, folder: Entry) -> bool {
        self.from.iter().chain(&self.to).any(|name| Entry::Folder(name.0) == folder)
    }
}

/// Where a path leads.
pub(crate) struct Found {
    /// The path from the root, without `.` and `..`.
    pub(crate) path: String,
    /// `None` if only its folder exists.
    pub(crate) entry: Option<Entry>,
}

impl Found {
    pub(crate) fn existing(&self) -> io::Result<Entry> {
        Ok(self.entry.ok_or(Errno::NotFound)?)
    }
}

/// Only records change it, so those on the disk can build it again.
#[derive(Default)]
pub(crate) struct Tree {
    names: BTreeMap<Name, Entry>,
    /// The name of each folder that has one.
    folders: BTreeMap<usize, Name>,
    last_folder: usize,
    /// A file without a name stays until the node restarts, because it may be open.
    contents: BTreeMap<u64, Vec<u8>>,
}

impl Tree {
    /// Follows a path from the folder `start`, name by name.
    pub(crate) fn find(&self, start: usize, path: &Path) -> io::Result<Found> {
        let text = path.to_string_lossy();
        match text.len() {
            0 => return Errno::NotFound.fail(),
            _ if text.contains('\0') => return Errno::Invalid.fail(),
            1..=LONGEST_PATH => {}
            _ => return Errno::NameTooLong.fail(),
        }
        let start = if path.has_root() { ROOT } else { start };
        let (mut entry, mut last) = (Some(Entry::Folder(start)), (start, ""));
        for name in text.split(path::is_separator).filter(|name| !name.is_empty()) {
            let Entry::Folder(folder) = entry.ok_or(Errno::NotFound)? else {
                return Errno::NotFolder.fail();
            };
            last = (folder, name);
            entry = match name {
                "." => entry,
                ".." => Some(Entry::Folder(self.folders.get(&folder).map_or(ROOT, |name| name.0))),
                _ if LONGEST_NAME < name.len() => return Errno::NameTooLong.fail(),
                _ => self.names.get(&(folder, name.into())).copied(),
            };
        }
        let path = match entry {
            Some(Entry::File(_)) if text.ends_with(path::is_separator) => {
                return Errno::NotFolder.fail();
            }
            Some(Entry::Folder(folder)) => self.path_of(folder)?,
            _ => self.path_in(last.0, last.1)?,
        };
        Ok(Found { path, entry })
    }

    pub(super) fn path_of(&self, folder: usize) -> io::Result<String> {
        if folder == ROOT {
            return Ok("/".into());
        }
        let (parent, name) = self.folders.get(&folder).ok_or(Errno::NotFound)?;
        self.path_in(*parent, name)
    }

    fn path_in(&self, folder: usize, name: &str) -> io::Result<String> {
        Ok(format!("{}/{name}", self.path_of(folder)?.trim_end_matches('/')))
    }

    /// What the path of a record names.
    pub(crate) fn entry(&self, path: &str) -> Option<Entry> {
        self.find(ROOT, path.as_ref()).ok()?.entry
    }

    pub(super) fn inside(&self, folder: usize) -> impl Iterator<Item = (&String, Entry)> {
        let names = self.names.range((folder, String::new())..(folder + 1, String::new()));
        names.map(|((_, name), entry)| (name, *entry))
    }

    pub(crate) fn name_count(&self, entry: Entry) -> usize {
        self.names.values().filter(|other| **other == entry).count()
    }

    pub(crate) fn content(&self, entry: Entry) -> &[u8] {
        let Entry::File(file) = entry else { return &[] };
        self.contents.get(&file).map_or(&[], Vec::as_slice)
    }

    pub(super) fn unused_number(&self) -> u64 {
        self.contents.last_key_value().map_or(0, |(number, _)| number + 1)
    }

    /// Makes the change of a record. Returns what it did to names.
    pub(super) fn apply(&mut self, record: &Record) -> Option<Move> {
        let (entry, from, to) = match record {
            Record::CreateDir { path } => {
                self.last_folder += 1;
                (Entry::Folder(self.last_folder), None, Some(path))
            }
            Record::Create { file } => {
                self.contents.entry(file.number?).or_default();
                (Entry::File(file.number?), None, Some(&file.path))
            }
            Record::Rename { from, to } => (self.entry(from)?, Some(from), Some(to)),
            Record::Remove { path } => (self.entry(path)?, Some(path), None),
            Record::Write { file, offset, bytes } => {
                let content = self.contents.entry(file.number?).or_default();
                let (start, end) = (*offset as usize, *offset as usize + bytes.0.len());
                grow(content, end);
                content[start..end].copy_from_slice(&bytes.0);
                return None;
            }
            Record::Resize { file, length } => {
                let content = self.contents.entry(file.number?).or_default();
                content.truncate(*length as usize);
                grow(content, *length as usize);
                return None;
            }
            Record::Flush { .. } | Record::Entry(_) => return None,
        };
        let name = |path: &String| {
            let (folder, name) = path.split_at(path.rfind('/')? + 1);
            let Entry::Folder(folder) = self.entry(folder)? else { return None };
            Some((folder, name.to_string()))
        };
        let change = Move { entry, from: from.and_then(name), to: to.and_then(name) };
        self.rename(&change);
        Some(change)
    }

    fn rename(&mut self, Move { entry, from, to }: &Move) {
        for name in from.iter().chain(to) {
            if let Some(Entry::Folder(folder)) = self.names.remove(name) {
                self.folders.remove(&folder);
            }
        }
        let Some(to) = to else { return };
        self.names.insert(to.clone(), *entry);
        if let Entry::Folder(folder) = entry {
            self.folders.insert(*folder, to.clone());
        }
    }

    /// Records that build the tree in which only these changes of names have happened, with everything synced.
    pub(super) fn image(self, moves: impl Iterator<Item = Move>) -> Vec<Record> {
        let mut tree = Self { contents: self.contents, ..Self::default() };
        moves.for_each(|change| tree.rename(&change));
        let (mut records, mut seen) = (vec![], BTreeSet::new());
        let mut folders = vec![(ROOT, String::from("/"))];
        while let Some((folder, above)) = folders.pop() {
            for (name, entry) in tree.inside(folder) {
                let path = format!("{}/{name}", above.trim_end_matches('/'));
                match entry {
                    Entry::Folder(_) if !seen.insert(entry) => {}
                    Entry::Folder(inner) => {
                        records.push(Record::CreateDir { path: path.clone() });
                        folders.push((inner, path));
                    }
                    Entry::File(number) => {
                        let file = || Inode { number: Some(number), path: path.clone() };
                        let bytes = Bytes(tree.content(entry).to_vec());
                        records.extend([
                            Record::Create { file: file() },
                            Record::Write { file: file(), offset: 0, bytes },
                            Record::Flush { file: file() },
                        ]);
                    }
                }
            }
            records.push(Record::Flush { file: Inode { number: None, path: above } });
        }
        records
    }
}

/// Unoptimised, `Vec::resize` writes byte by byte.
fn grow(content: &mut Vec<u8>, length: usize) {
    content.append(&mut vec![0; length.saturating_sub(content.len())]);
}

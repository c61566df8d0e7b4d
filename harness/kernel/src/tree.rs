//! The names and contents of files.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{self, Path};
use std::time::Duration;

use crate::Errno;
use crate::content::{self, Content};
use crate::wire::{Inode, Item, Record};

/// The most bytes in a name and in a path, as on Linux.
pub(crate) const LONGEST_NAME: usize = 255;
pub(crate) const LONGEST_PATH: usize = 4095;
/// The most symbolic links that Linux follows in one path.
pub(crate) const MAX_LINKS: usize = 40;

/// The usual permissions.
pub(crate) const FILE_MODE: u32 = 0o644;
const FOLDER_MODE: u32 = 0o755;

/// The number of the root folder, which is also the working directory.
pub const ROOT: usize = 0;

/// What a path names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Entry {
    Folder(usize),
    File(u64),
    /// A symbolic link. It is numbered like a file, and its content is its target.
    Link(u64),
}

/// A name in a folder.
pub(crate) type Name = (usize, String);

/// A change of names: an entry gets one, loses one, or both at once.
pub(crate) struct Move {
    pub(crate) entry: Entry,
    from: Option<Name>,
    to: Option<Name>,
}

impl Move {
    /// The folders that it changes or creates.
    pub(crate) fn folders(&self) -> impl Iterator<Item = usize> {
        let new = match (self.entry, &self.from) {
            (Entry::Folder(folder), None) => Some(folder),
            _ => None,
        };
        self.from.iter().chain(&self.to).map(|name| name.0).chain(new)
    }

    pub(crate) fn is_in(&self, folder: Entry) -> bool {
        self.from.iter().chain(&self.to).any(|name| Entry::Folder(name.0) == folder)
    }
}

/// Where a path leads.
pub struct Found {
    /// The path from the root, without `.`, `..` and symbolic links.
    pub path: String,
    /// `None` if only its folder exists.
    pub entry: Option<Entry>,
}

impl Found {
    pub fn existing(&self) -> io::Result<Entry> {
        Ok(self.entry.ok_or(Errno::NotFound)?)
    }
}

/// The metadata of a file.
#[derive(Clone, Copy, Debug, Default)]
pub struct Status {
    /// `st_dev`.
    pub device: u64,
    /// `st_ino`.
    pub inode: u64,
    /// The type and the permissions.
    pub mode: u32,
    /// The number of hard links.
    pub names: u32,
    /// In bytes.
    pub length: u64,
    /// The bytes in its blocks. Holes have none.
    pub space: u64,
    /// Since 1970.
    pub created: Duration,
    /// Since 1970.
    pub modified: Duration,
}

/// Only records change it, so those on the disk can build it again. The fields are public for sending it to a process.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tree {
    pub names: BTreeMap<Name, Entry>,
    /// The name of each folder that has one.
    pub folders: BTreeMap<usize, Name>,
    pub last_folder: usize,
    /// A file without a name stays until the node restarts, because it may be open.
    pub contents: BTreeMap<u64, Content>,
    pub modes: BTreeMap<Entry, u32>,
    /// When each file or link was created, and when it was modified.
    pub times: BTreeMap<u64, [Duration; 2]>,
    /// The paths of real files and folders that the node has removed or renamed.
    pub whiteouts: BTreeSet<String>,
}

impl Tree {
    /// Follows a path from the folder `start`, name by name. A symbolic link at its end is followed only if it `follows`.
    pub fn find(&self, start: usize, path: &Path, follows: bool) -> io::Result<Found> {
        let text = path.to_string_lossy();
        match text.len() {
            0 => return Errno::NotFound.fail(),
            _ if text.contains('\0') => return Errno::Invalid.fail(),
            1..=LONGEST_PATH => {}
            _ => return Errno::NameTooLong.fail(),
        }
        let start = if path.has_root() { ROOT } else { start };
        let (mut entry, mut last) = (Some(Entry::Folder(start)), (start, ""));
        let (mut names, mut links) = (backwards(&text).collect::<Vec<_>>(), 0);
        while let Some(name) = names.pop() {
            let Entry::Folder(folder) = entry.ok_or(Errno::NotFound)? else {
                return Errno::NotFolder.fail();
            };
            last = (folder, name);
            entry = match name {
                "." => entry,
                ".." => Some(Entry::Folder(self.folders.get(&folder).map_or(ROOT, |name| name.0))),
                _ if LONGEST_NAME < name.len() => return Errno::NameTooLong.fail(),
                _ => self.child(folder, name),
            };
            if let Some(link @ Entry::Link(_)) = entry.filter(|_| follows || !names.is_empty()) {
                links += 1;
                if MAX_LINKS < links {
                    return Errno::Loop.fail();
                }
                let target = self.target(link);
                entry =
                    Some(Entry::Folder(if Path::new(target).has_root() { ROOT } else { folder }));
                names.extend(backwards(target));
            }
        }
        let path = match entry {
            Some(Entry::File(_) | Entry::Link(_)) if text.ends_with(path::is_separator) => {
                return Errno::NotFolder.fail();
            }
            Some(Entry::Folder(folder)) => self.path_of(folder)?,
            _ => self.path_in(last.0, last.1)?,
        };
        Ok(Found { path, entry })
    }

    pub(crate) fn path_of(&self, folder: usize) -> io::Result<String> {
        if folder == ROOT {
            return Ok("/".into());
        }
        let (parent, name) = self.folders.get(&folder).ok_or(Errno::NotFound)?;
        self.path_in(*parent, name)
    }

    /// One of the paths of a file, if it has any.
    pub(crate) fn path_to(&self, entry: Entry) -> Option<String> {
        let ((folder, name), _) = self.names.iter().find(|(_, other)| **other == entry)?;
        self.path_in(*folder, name).ok()
    }

    pub(crate) fn path_in(&self, folder: usize, name: &str) -> io::Result<String> {
        Ok(format!("{}/{name}", self.path_of(folder)?.trim_end_matches('/')))
    }

    /// What the path of a record names.
    pub fn entry(&self, path: &str) -> Option<Entry> {
        self.find(ROOT, path.as_ref(), false).ok()?.entry
    }

    pub(crate) fn child(&self, folder: usize, name: &str) -> Option<Entry> {
        self.names.get(&(folder, name.into())).copied()
    }

    pub(crate) fn inside(&self, folder: usize) -> impl Iterator<Item = (&String, Entry)> {
        let names = self.names.range((folder, String::new())..(folder + 1, String::new()));
        names.map(|((_, name), entry)| (name, *entry))
    }

    pub fn mode(&self, entry: Entry) -> u32 {
        self.modes.get(&entry).copied().unwrap_or(match entry {
            Entry::Folder(_) => FOLDER_MODE,
            Entry::File(_) => FILE_MODE,
            Entry::Link(_) => 0o777,
        })
    }

    /// The metadata, without device and space.
    pub fn status(&self, entry: Entry) -> Status {
        Status { names: self.count_names(entry), ..self.status_without_names(entry) }
    }

    /// It looks at all names of the disk.
    pub(crate) fn count_names(&self, entry: Entry) -> u32 {
        match entry {
            Entry::Folder(_) => 1,
            _ => self.names.values().filter(|other| **other == entry).count() as u32,
        }
    }

    pub(crate) fn status_without_names(&self, entry: Entry) -> Status {
        let (mut status, kind) = (
            Status::default(),
            match entry {
                Entry::Folder(_) => 0o04,
                // The mode of a socket or a named pipe has its type.
                Entry::File(_) if self.mode(entry) > 0o7777 => 0,
                Entry::File(_) => 0o10,
                Entry::Link(_) => 0o12,
            },
        );
        (status.mode, status.length) =
            (kind << 12 | self.mode(entry), self.content(entry).len() as u64);
        match entry {
            Entry::Folder(number) => status.inode = 2 * number as u64 + 2,
            Entry::File(number) | Entry::Link(number) => {
                status.inode = 2 * number + 3;
                [status.created, status.modified] = self.times[&number];
            }
        }
        status
    }

    pub(crate) fn target(&self, link: Entry) -> &str {
        let bytes = self.content(link).blocks.get(&0).map_or(&[][..], |block| &block.0);
        str::from_utf8(bytes).expect("a target is stored as text")
    }

    pub fn content(&self, entry: Entry) -> &Content {
        let (Entry::File(file) | Entry::Link(file)) = entry else { return &content::EMPTY };
        self.contents.get(&file).unwrap_or(&content::EMPTY)
    }

    pub(crate) fn unused_number(&self) -> u64 {
        self.contents.last_key_value().map_or(0, |(number, _)| number + 1)
    }

    /// Makes the change of a record. Returns what it did to names.
    pub(crate) fn apply(&mut self, record: &Record) -> Option<Move> {
        let (entry, from, to) = match record {
            Record::CreateDir { path } | Record::Create { file: Item::RealFolder { path } } => {
                (self.add_folder(FOLDER_MODE), None, Some(path))
            }
            Record::Create { file: Item::Folder { path, mode } } => {
                (self.add_folder(*mode), None, Some(path))
            }
            Record::Create { file: Item::File(file) | Item::RealFile { file } } => {
                (Entry::File(self.add_file(file, "")?), None, Some(&file.path))
            }
            Record::Create {
                file: Item::Link { file, target } | Item::RealLink { file, target },
            } => (Entry::Link(self.add_file(file, target)?), None, Some(&file.path)),
            Record::Create { file: Item::Mode { file, mode } } => {
                let entry =
                    self.add_file(file, "").map(Entry::File).or_else(|| self.entry(&file.path))?;
                self.modes.insert(entry, *mode);
                return None;
            }
            Record::Create { file: Item::Modified { file } } => {
                self.modify(file);
                return None;
            }
            Record::Create { file: Item::Whiteout { path } } => {
                self.whiteouts.insert(path.clone());
                return None;
            }
            Record::Rename { from, to } => (self.entry(from)?, Some(from), Some(to)),
            Record::Remove { path } => (self.entry(path)?, Some(path), None),
            Record::Write { file, offset, bytes } => {
                self.modify(file)?.write_shared(*offset as usize, bytes);
                return None;
            }
            Record::Resize { file, length } => {
                self.modify(file)?.resize(*length as usize);
                return None;
            }
            Record::Flush { .. }
            | Record::FlushRange { .. }
            | Record::WriteBack { .. }
            | Record::Close { .. }
            | Record::Entry(_)
            | Record::Create { file: Item::FailedSync { .. } } => return None,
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

    fn add_folder(&mut self, mode: u32) -> Entry {
        self.last_folder += 1;
        self.modes.insert(Entry::Folder(self.last_folder), mode);
        Entry::Folder(self.last_folder)
    }

    /// Gives a file or link its first content, unless it exists.
    fn add_file(&mut self, file: &Inode, content: &str) -> Option<u64> {
        self.contents.entry(file.number?).or_insert_with(|| Content::new(content.as_bytes()));
        self.times.entry(file.number?).or_insert([file.time; 2]);
        file.number
    }

    fn modify(&mut self, file: &Inode) -> Option<&mut Content> {
        self.times.get_mut(&file.number?)?[1] = file.time;
        self.contents.get_mut(&file.number?)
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
    pub(crate) fn image(self, moves: impl Iterator<Item = Move>) -> Vec<Record> {
        let mut tree = Self { names: BTreeMap::new(), folders: BTreeMap::new(), ..self };
        moves.for_each(|change| tree.rename(&change));
        let (mut records, mut seen) = (vec![], BTreeSet::new());
        let mut folders = vec![(ROOT, String::from("/"))];
        while let Some((folder, above)) = folders.pop() {
            for (name, entry) in tree.inside(folder) {
                let path = format!("{}/{name}", above.trim_end_matches('/'));
                match entry {
                    Entry::Folder(_) if !seen.insert(entry) => {}
                    Entry::Folder(inner) => {
                        records.push(new_folder(path.clone(), tree.mode(entry)));
                        folders.push((inner, path));
                    }
                    Entry::File(number) | Entry::Link(number) => {
                        let at = |time| Inode { number: Some(number), path: path.clone(), time };
                        records.extend(tree.image_of_file(entry, tree.times[&number].map(at)));
                    }
                }
            }
            records.push(Record::Flush {
                file: Inode { number: None, path: above, time: Duration::ZERO },
            });
        }
        records.extend(
            tree.whiteouts.into_iter().map(|path| Record::Create { file: Item::Whiteout { path } }),
        );
        records
    }

    fn image_of_file(&self, entry: Entry, [created, file]: [Inode; 2]) -> Vec<Record> {
        if let Entry::Link(_) = entry {
            return vec![Record::Create {
                file: Item::Link { file, target: self.target(entry).into() },
            }];
        }
        let content = self.content(entry);
        let write = |offset: usize, bytes| Record::Write {
            file: file.clone(),
            offset: offset as u64,
            bytes,
        };
        let mut records = vec![Record::Create { file: Item::File(created) }];
        records.push(Record::Resize { file: file.clone(), length: content.len() as u64 });
        records.extend(content.blocks.iter().map(|(offset, block)| write(*offset, block.clone())));
        records.push(Record::Flush { file: file.clone() });
        records.extend(
            self.modes.get(&entry).map(|&mode| Record::Create { file: Item::Mode { file, mode } }),
        );
        records
    }
}

pub(crate) const fn new_folder(path: String, mode: u32) -> Record {
    if mode == FOLDER_MODE {
        Record::CreateDir { path }
    } else {
        Record::Create { file: Item::Folder { path, mode } }
    }
}

/// The names in a path, from the last one on.
fn backwards(path: &str) -> impl Iterator<Item = &str> {
    path.rsplit(path::is_separator).filter(|name| !name.is_empty())
}

//! The calls for folders, links and the names of files.

use std::io;
use std::path::Path;

use crate::tree::{Entry, Found, LONGEST_PATH, ROOT, new_folder};
use crate::wire::{Item, Record};
use crate::{At, Errno, Kernel};

impl Kernel {
    pub fn find(&self, (folder, path): At<'_>) -> io::Result<Found> {
        self.tree.find(folder, path, true)
    }

    /// Like [`find`](Self::find), but a symbolic link at the end is not followed.
    pub fn find_name(&self, (folder, path): At<'_>) -> io::Result<Found> {
        self.tree.find(folder, path, false)
    }

    /// What `stat` describes, or else `lstat`.
    pub fn look_up(&self, (folder, path): At<'_>, follows: bool) -> io::Result<Entry> {
        self.tree.find(folder, path, follows || path.to_string_lossy().ends_with('/'))?.existing()
    }

    /// The whole path of a name that must not exist yet.
    fn vacant(&self, at: At<'_>) -> io::Result<String> {
        let Found { path, entry: None } = self.find_name(at)? else { return Errno::Exists.fail() };
        Ok(path)
    }

    /// What is in a folder. The order is random, because real file systems promise none.
    pub fn list(&self, folder: Entry) -> io::Result<Vec<(String, Entry)>> {
        let Entry::Folder(folder) = folder else { return Errno::NotFolder.fail() };
        let mut all: Vec<_> =
            self.tree.inside(folder).map(|(name, it)| (name.clone(), it)).collect();
        all.sort_by_cached_key(|_| crate::random());
        Ok(all)
    }

    pub fn create_folder(&mut self, at: At<'_>, mode: u32) -> io::Result<()> {
        self.change(new_folder(self.vacant(at)?, self.permitted(mode)));
        Ok(())
    }

    /// Creates an empty copy of a real folder, and of those above it.
    pub fn copy_real_folder(&mut self, path: &Path) {
        path.parent().inspect(|parent| self.copy_real_folder(parent));
        if let Ok(path) = self.vacant((ROOT, path)) {
            self.change(Record::Create { file: Item::RealFolder { path } });
        }
    }

    pub fn link(&mut self, from: At<'_>, to: At<'_>) -> io::Result<()> {
        let entry = self.find_name(from)?.existing()?;
        let file = self.inode(entry, self.vacant(to)?)?;
        let file = match entry {
            Entry::File(_) => Item::File(file),
            Entry::Link(_) => Item::Link { file, target: self.tree.target(entry).into() },
            Entry::Folder(_) => return Errno::NotPermitted.fail(),
        };
        self.change(Record::Create { file });
        Ok(())
    }

    pub fn symlink(&mut self, target: &Path, at: At<'_>) -> io::Result<()> {
        let target = target.to_string_lossy().into_owned();
        if target.is_empty() {
            return Errno::NotFound.fail();
        }
        if target.len() > LONGEST_PATH {
            return Errno::NameTooLong.fail();
        }
        let file = self.inode(Entry::Link(self.tree.unused_number()), self.vacant(at)?)?;
        self.change(Record::Create { file: Item::Link { file, target } });
        Ok(())
    }

    pub fn read_link(&self, at: At<'_>) -> io::Result<String> {
        let link @ Entry::Link(_) = self.look_up(at, false)? else { return Errno::Invalid.fail() };
        Ok(self.tree.target(link).into())
    }

    /// Checks that `entry` is an empty folder, or else that it is a file.
    fn expect_removable(&self, entry: Entry, is_folder: bool) -> io::Result<()> {
        match entry {
            Entry::File(_) | Entry::Link(_) if is_folder => Errno::NotFolder.fail(),
            Entry::Folder(_) if !is_folder => Errno::IsFolder.fail(),
            Entry::Folder(it) if self.tree.inside(it).next().is_some() => Errno::NotEmpty.fail(),
            _ => Ok(()),
        }
    }

    pub fn remove(&mut self, at: At<'_>, is_folder: bool) -> io::Result<()> {
        let found = self.find_name(at)?;
        self.expect_removable(found.existing()?, is_folder)?;
        self.change(Record::Remove { path: found.path });
        Ok(())
    }

    pub fn rename(&mut self, from: At<'_>, to: At<'_>) -> io::Result<()> {
        let (from, to) = (self.find_name(from)?, self.find_name(to)?);
        let entry = from.existing()?;
        match to.entry {
            Some(other) if other == entry => return Ok(()),
            _ if Path::new(&to.path).starts_with(&from.path) => return Errno::Invalid.fail(),
            Some(other) => self.expect_removable(other, matches!(entry, Entry::Folder(_)))?,
            None => {}
        }
        self.change(Record::Rename { from: from.path, to: to.path });
        Ok(())
    }
}

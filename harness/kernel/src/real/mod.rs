//! Real files lie below the node's disk, and are only read. The first change of one copies it to the disk.
//!
//! Paths here are absolute. They are followed name by name, so a symbolic link leads only to what the node sees anyway.

mod changes;
mod isolation;
mod lower;

use std::collections::BTreeSet;
use std::io;

use crate::mounts::Mount;
use crate::tree::{LONGEST_NAME, MAX_LINKS};
use crate::{Entry, Errno, Fd, Kernel, ROOT, Status};

pub use isolation::Isolation;
pub use lower::{Lower, RealFiles};

/// What a path names.
#[derive(Clone)]
pub enum Target {
    Own(Entry),
    Lower(Lower),
}

impl Target {
    pub const fn is_folder(&self) -> bool {
        matches!(self, Self::Own(Entry::Folder(_)) | Self::Lower(Lower::Folder))
    }
}

/// Where a path leads.
#[derive(Clone)]
pub struct Located {
    /// Without `.`, `..` and symbolic links.
    pub path: String,
    /// `None` if only its folder exists.
    pub target: Option<Target>,
}

impl Located {
    pub fn existing(&self) -> io::Result<&Target> {
        Ok(self.target.as_ref().ok_or(Errno::NotFound)?)
    }

    pub fn at(&self) -> crate::At<'_> {
        (ROOT, self.path.as_ref())
    }
}

/// An open file or folder that is not on the disk. It becomes one of [`Kernel::files`] when it is copied there.
pub struct OpenLower {
    pub path: String,
    pub lower: Lower,
    pub position: u64,
    /// Whether its process is isolated from such a copy.
    keeps_original: bool,
}

fn joined(folder: &str, name: &str) -> String {
    if folder == "/" { format!("/{name}") } else { format!("{folder}/{name}") }
}

impl Kernel {
    fn child(&mut self, folder: &Located, name: &str) -> Located {
        let path = joined(&folder.path, name);
        if self.isolation.hides_changes(&path) {
            return Located { target: self.real.get(&path).map(Target::Lower), path };
        }
        if let Some(Target::Own(Entry::Folder(folder))) = folder.target
            && let Some(entry) = self.tree.child(folder, name)
        {
            return Located { path, target: Some(Target::Own(entry)) };
        }
        Located { target: self.lower(&path).map(Target::Lower), path }
    }

    fn lower(&mut self, path: &str) -> Option<Lower> {
        if self.tree.whiteouts.contains(path) { None } else { self.real.get(path) }
    }

    /// The text of a symbolic link.
    pub fn link_of(&self, located: &Located) -> Option<String> {
        match located.target.as_ref()? {
            Target::Own(link @ Entry::Link(_)) => Some(self.tree.target(*link).into()),
            Target::Lower(Lower::Link(text)) => Some(text.clone()),
            _ => None,
        }
    }

    /// A symbolic link at the end of the path is followed only if it `follows`.
    pub fn locate(&mut self, path: &str, follows: bool) -> io::Result<Located> {
        let backwards = |path: &str| -> Vec<String> {
            path.rsplit('/').filter(|name| !name.is_empty()).map(String::from).collect()
        };
        let root = || Located { path: "/".into(), target: Some(Target::Own(Entry::Folder(ROOT))) };
        let wants_folder = path.ends_with('/');
        let mut names = backwards(path);
        let mut here = root();
        let mut above = vec![];
        let mut links = 0;
        let mut is_distrusted = false;
        while let Some(name) = names.pop() {
            if !here.existing()?.is_folder() {
                return Errno::NotFolder.fail();
            }
            let next = match name.as_str() {
                "." => continue,
                ".." => {
                    here = above.pop().unwrap_or(here);
                    continue;
                }
                _ if name.len() > LONGEST_NAME => return Errno::NameTooLong.fail(),
                _ => self.child(&here, &name),
            };
            if is_distrusted {
                self.isolation.check_link_target(&next.path)?;
            }
            match self.link_of(&next) {
                Some(link) if follows || wants_folder || !names.is_empty() => {
                    links += 1;
                    is_distrusted |= self.isolation.distrusts(&next.path);
                    if links > MAX_LINKS {
                        return Errno::Loop.fail();
                    }
                    if link.starts_with('/') {
                        above.clear();
                        here = root();
                    }
                    names.extend(backwards(&link));
                }
                _ => above.push(std::mem::replace(&mut here, next)),
            }
        }
        match &here.target {
            Some(target) if wants_folder && !target.is_folder() => Errno::NotFolder.fail(),
            _ => Ok(here),
        }
    }

    /// An open file or folder. A file has the path by which it was opened.
    pub fn locate_open(&mut self, fd: Fd) -> io::Result<Located> {
        if let Some(open) = self.lower_files.get(&fd) {
            return Ok(Located {
                path: open.path.clone(),
                target: Some(Target::Lower(open.lower.clone())),
            });
        }
        let file = self.files.get(fd)?;
        let path = match file.entry {
            Entry::Folder(folder) => self.tree.path_of(folder)?,
            _ => file.path.clone(),
        };
        Ok(Located { path, target: Some(Target::Own(file.entry)) })
    }

    /// The present path of an open file or folder.
    pub fn path_of_open(&mut self, fd: Fd) -> Option<String> {
        let Located { path, target } = self.locate_open(fd).ok()?;
        match target? {
            Target::Own(entry) if self.tree.entry(&path) != Some(entry) => self.tree.path_to(entry),
            _ => Some(path),
        }
    }

    /// A copy keeps the inode number of its original until the node restarts.
    pub fn status_of(&self, located: &Located) -> io::Result<Status> {
        let mut status = self.listed_status_of(located)?;
        if let Target::Own(entry) = located.existing()? {
            status.names = self.tree.count_names(*entry);
        }
        Ok(status)
    }

    /// The same without the number of names, which would make the listing of a folder quadratic.
    pub fn listed_status_of(&self, located: &Located) -> io::Result<Status> {
        let status = match located.existing()? {
            Target::Lower(lower) => lower.status(&located.path),
            Target::Own(entry) => {
                let mut status = self.tree.status_without_names(*entry);
                if let Entry::Folder(folder) = entry {
                    status.modified = self.folder_times.get(*folder);
                }
                status.inode = self.real.copies.get(entry).copied().unwrap_or(status.inode);
                status.space = self.space_of(*entry);
                status
            }
        };
        Ok(Status { device: Mount::of_path(&located.path).device(), ..status })
    }

    /// What is in a folder, by name.
    pub fn children(&mut self, folder: &Located) -> io::Result<Vec<(String, Located)>> {
        if !folder.existing()?.is_folder() {
            return Errno::NotFolder.fail();
        }
        let mut names: BTreeSet<String> = self.real.names(&folder.path);
        if let Target::Own(Entry::Folder(own)) = folder.existing()? {
            names.extend(self.tree.inside(*own).map(|(name, _)| name.clone()));
        }
        let mut children = vec![];
        for name in names {
            let child = self.child(folder, &name);
            if child.target.is_some() {
                children.push((name, child));
            }
        }
        Ok(children)
    }

    pub fn open_lower(&mut self, path: String, lower: Lower) -> Fd {
        let fd = self.new_descriptor();
        let keeps_original = self.isolation.hides_changes(&path);
        self.lower_files.insert(fd, OpenLower { path, lower, position: 0, keeps_original });
        fd
    }
}

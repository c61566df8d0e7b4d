//! Reads a whole project from a folder or a zip file. No symbolic link is followed on disk.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;

use orrery_run::text::shell_word;

use super::{ELF, keep_folder, name_of};
use crate::Assignment;
use crate::environments::is_installed;
use crate::files::{self, Files};
use crate::zip::{self, EntryKind};

const MAX_FILES: usize = 20_000;
/// How programs and object files begin on Linux, macOS and Windows. Java's classes begin like macOS's universal programs.
const COMPILED: [&[u8]; 4] = [ELF, b"\xcf\xfa\xed\xfe", b"\xca\xfe\xba\xbe", b"MZ\x90\0"];

/// Which files are read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Keep {
    /// The student's files without `target/`, which can be large.
    Sources,
    /// All of the student's files.
    Submitted,
    /// What a build has left.
    Products,
}

impl Keep {
    pub(crate) fn of(assignment: &Assignment) -> Self {
        match assignment.build.as_deref().map(str::trim) {
            None | Some("") => Self::Submitted,
            Some(_) => Self::Sources,
        }
    }

    const fn most_bytes(self) -> usize {
        if matches!(self, Self::Products) { 512 << 20 } else { 128 << 20 }
    }

    fn has_folder(self, path: &str) -> bool {
        match name_of(path) {
            ".git" | "__pycache__" | "CMakeFiles" => false,
            ".cargo" | ".mvn" | ".bin" => true,
            // Within sources, it is the name of a package.
            "target" if self == Self::Sources => {
                path.split('/').any(|name| ["src", "vendor", "node_modules"].contains(&name))
            }
            name => !files::is_of_system(name),
        }
    }
}

/// Whether a compiler has written this file. `make` could take it for up to date.
pub(super) fn is_stale(path: &str, content: &[u8]) -> bool {
    let name = name_of(path);
    let is_library = files::has_extension(name, &["so", "node"]) || name.contains(".so.");
    let is_compiled = COMPILED.iter().any(|start| content.starts_with(start)) && !is_library;
    // These two have the paths of the student's computer.
    let is_dependency_list =
        files::has_extension(name, &["d"]) && content.windows(3).any(|it| it == b".o:");
    let is_cache = name == "CMakeCache.txt";
    is_compiled || is_dependency_list || is_cache || files::has_extension(name, &["o", "gch"])
}

/// What has been read so far.
struct Tree {
    keep: Keep,
    files: Files,
    folders: BTreeSet<String>,
    /// The target of each symbolic link.
    links: BTreeMap<String, String>,
    bytes: usize,
}

impl Tree {
    const fn new(keep: Keep) -> Self {
        Self {
            keep,
            files: Files::new(),
            folders: BTreeSet::new(),
            links: BTreeMap::new(),
            bytes: 0,
        }
    }

    /// Accounts for one more entry of this size.
    fn reserve(&mut self, bytes: usize) -> Result<(), String> {
        self.bytes = self.bytes.saturating_add(bytes);
        let most = self.keep.most_bytes();
        if self.bytes > most
            || self.files.len() + self.folders.len() + self.links.len() >= MAX_FILES
        {
            return Err(format!(
                "it is too large: the limits are {MAX_FILES} files and {} MiB",
                most >> 20
            ));
        }
        Ok(())
    }

    fn add_file(&mut self, path: String, content: Vec<u8>) {
        let name = name_of(&path);
        if ![".git", ".DS_Store"].contains(&name) && !name.starts_with("._") {
            self.files.insert(path, content);
        }
    }

    fn add_folder(&mut self, root: &Path) -> io::Result<()> {
        let mut pending = vec![String::new()];
        while let Some(folder) = pending.pop() {
            for entry in fs::read_dir(root.join(&folder))? {
                let entry = entry?;
                let Ok(name) = entry.file_name().into_string() else { continue };
                if is_installed(&folder, &name, &|path| root.join(path).symlink_metadata().is_ok())
                {
                    continue;
                }
                let path = format!("{folder}{name}");
                let metadata = entry.metadata()?;
                let size = usize::try_from(metadata.len()).unwrap_or(usize::MAX);
                self.reserve(size).map_err(io::Error::other)?;
                if metadata.is_symlink() {
                    let target = entry.path().read_link()?;
                    let target = match target.strip_prefix(root) {
                        Ok(inner) => {
                            Path::new(&"../".repeat(folder.matches('/').count())).join(inner)
                        }
                        Err(_) => target,
                    };
                    self.links.insert(path, target.to_string_lossy().into());
                } else if metadata.is_file() {
                    let mut content = Vec::new();
                    File::open(entry.path())?.take(metadata.len()).read_to_end(&mut content)?;
                    self.add_file(path, content);
                } else if metadata.is_dir() && self.keep.has_folder(&path) {
                    pending.push(format!("{path}/"));
                    self.folders.insert(path);
                }
            }
        }
        Ok(())
    }

    /// The path of the project's file to which a link leads.
    fn target_of(&self, link: &str) -> Option<String> {
        const LONGEST_CHAIN: usize = 8;
        let mut path = String::from(link);
        for _ in 0..LONGEST_CHAIN {
            let Some(target) = self.links.get(&path) else { break };
            if target.starts_with('/') {
                return None;
            }
            let mut names: Vec<&str> = path.split('/').collect();
            names.pop();
            for name in target.split('/') {
                match name {
                    "" | "." => {}
                    ".." => _ = names.pop()?,
                    _ => names.push(name),
                }
            }
            path = names.join("/");
        }
        self.files.contains_key(&path).then_some(path)
    }

    /// Turns the links into files, and keeps the empty folders.
    fn into_files(mut self) -> Result<Files, String> {
        for link in self.links.clone().into_keys() {
            let Some(target) = self.target_of(&link) else { continue };
            let mut content = self.files[&target].clone();
            // A script finds its modules beside its real file, so a copy would not work.
            if content.starts_with(b"#!")
                && Path::new(&link).parent() != Path::new(&target).parent()
            {
                let interpreter = content.split(|byte| *byte == b'\n').next().unwrap_or_default();
                let interpreter = String::from_utf8_lossy(interpreter[2..].trim_ascii());
                let path = shell_word(&self.links[&link]);
                content =
                    format!("#!/bin/sh\nexec {interpreter} \"$(dirname \"$0\")\"/{path} \"$@\"\n")
                        .into();
            }
            self.reserve(content.len())?;
            self.files.insert(link, content);
        }
        for folder in self.folders.iter().rev() {
            if self.files.contains_key(folder) {
                return Err(format!("{folder} is both a file and a folder"));
            }
            keep_folder(&mut self.files, folder);
        }
        Ok(self.files)
    }
}

pub(crate) fn read_folder(root: &Path, keep: Keep) -> Result<Files, String> {
    let mut tree = Tree::new(keep);
    tree.add_folder(root).map_err(|error| error.to_string())?;
    tree.into_files()
}

pub(crate) fn read_archive(archive: &[u8], keep: Keep) -> Result<Files, String> {
    let mut tree = Tree::new(keep);
    for entry in zip::all_entries(archive)? {
        let path = &entry.path;
        let mut folders: Vec<&str> = path.match_indices('/').map(|(end, _)| &path[..end]).collect();
        if entry.kind == EntryKind::Folder {
            folders.push(path);
        }
        if !folders.iter().all(|folder| keep.has_folder(folder)) {
            continue;
        }
        tree.folders.extend(folders.into_iter().map(String::from));
        tree.reserve(entry.cost())?;
        match entry.kind {
            EntryKind::Folder => {}
            EntryKind::File => tree.add_file(path.clone(), entry.content()?),
            EntryKind::Link => {
                tree.links.insert(path.clone(), String::from_utf8_lossy(&entry.content()?).into());
            }
        }
    }
    tree.into_files()
}

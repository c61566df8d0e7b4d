//! Finds the solution in a lab's folders.

use std::fs;
use std::path::{Path, PathBuf};

use super::Part;

/// Where the solution can be, seen from a folder around it. A lab with both has moved on to `raft1`.
const PLACES: [&str; 5] = ["", "raft1", "raft", "src/raft1", "src/raft"];
const EXPECTED: &str = "Orrery knows the Raft labs of MIT 6.824 and 6.5840 from 2018 to 2026, \
                        with `src/labrpc` beside `src/raft` or `src/raft1`";

/// The folders of a lab.
#[derive(Clone, Debug)]
pub struct Layout {
    /// The folder `src`.
    pub(crate) source: PathBuf,
    /// The name of the solution's folder in it.
    pub(crate) package: String,
    has_snapshots: bool,
}

impl Layout {
    /// The lab that the absolute path `inside` belongs to; `None` if nothing looks like one.
    ///
    /// # Errors
    /// If its layout is unknown.
    pub fn around(inside: &Path) -> Result<Option<Self>, String> {
        let mut places = inside.ancestors().take(3).flat_map(|it| PLACES.map(|name| it.join(name)));
        match places.find(|place| place.join("raft.go").is_file()) {
            Some(folder) => Self::of(&folder).map(Some),
            None if ["labrpc", "src/labrpc"].iter().any(|name| inside.join(name).is_dir()) => {
                Err(format!("this lab has no `raft.go`. {EXPECTED}"))
            }
            None => Ok(None),
        }
    }

    /// The lab whose solution is in `folder`.
    pub(crate) fn of(folder: &Path) -> Result<Self, String> {
        let unknown = |lack| format!("`{}` has no {lack}. {EXPECTED}", folder.display());
        let (source, package) =
            folder.parent().zip(folder.file_name()).ok_or_else(|| unknown("parent"))?;
        let files = [go_files(folder), go_files(&source.join("raftapi"))].concat();
        let has = |word| files.iter().any(|(_, text)| text.contains(word));
        for (word, lack) in [
            ("func Make(", "function `Make`"),
            ("labrpc\"", "import of `labrpc`"),
            ("CommandValid", "`ApplyMsg` with `CommandValid`"),
        ] {
            has(word).then_some(()).ok_or_else(|| unknown(lack))?;
        }
        Ok(Self {
            source: source.into(),
            package: package.to_string_lossy().into(),
            has_snapshots: has("SnapshotValid") && has(") Snapshot("),
        })
    }

    /// The folder of the solution.
    pub fn folder(&self) -> PathBuf {
        self.source.join(&self.package)
    }

    /// The names and texts of the solution's files.
    pub fn sources(&self) -> Vec<(String, String)> {
        go_files(&self.folder())
    }

    /// The part with this name, or with a name such as `3B`. Without a name, all parts that the lab has.
    ///
    /// # Errors
    /// If it has no such part.
    pub fn parts(&self, name: Option<&str>) -> Result<Vec<Part>, String> {
        let all = &Part::ALL[..Part::ALL.len() - usize::from(!self.has_snapshots)];
        let Some(name) = name else { return Ok(all.to_vec()) };
        let word = name.trim_start_matches(['2', '3']).to_lowercase();
        let mut named = all.iter().zip(["a", "b", "c", "d"]);
        let found = named.find(|(part, letter)| word == part.name() || word == *letter);
        found.map(|(part, _)| vec![*part]).ok_or_else(|| {
            let names: Vec<_> = all.iter().map(|part| part.name()).collect();
            format!("this lab has no part `{name}`: it has {}", names.join(", "))
        })
    }
}

/// The names and texts of the Go files in a folder, in order.
pub(crate) fn go_files(folder: &Path) -> Vec<(String, String)> {
    let paths = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let read = |path: PathBuf| {
        path.extension().filter(|extension| *extension == "go")?;
        let text = String::from_utf8_lossy(&fs::read(&path).ok()?).into_owned();
        Some((path.file_name()?.to_str()?.to_string(), text))
    };
    let mut files: Vec<_> = paths.filter_map(read).collect();
    files.sort();
    files
}

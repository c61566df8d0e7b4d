//! Finds the solution in a lab's folders.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use super::{Lab, Part, kv, plans};

/// Where the solution can be, seen from a folder around it. A lab with both has moved on to `raft1`.
const PLACES: [&str; 5] = ["", "raft1", "raft", "src/raft1", "src/raft"];
const EXPECTED: &str = "Orrery knows the Raft labs of MIT 6.824 and 6.5840 from 2018 to 2026, and forks of that of 2017, \
                        with `src/labrpc` beside `src/raft` or `src/raft1`";
const COVERED: &str = "Orrery tests the labs in `raft`, `raft1`, `kvsrv`, `kvsrv1`, `kvraft`, `kvraft1` and `shardkv1`: \
                       go to one of these folders";
/// The folders beside a Raft that are no labs of their own.
const AROUND_RAFT: [&str; 7] = ["src", "raft", "raft1", "raftapi", "labrpc", "labgob", "tester1"];
/// A part of the Raft lab gets no further runs after so many events, however few it has.
const MAX_EVENTS: u64 = 200_000;

/// The folders of a lab.
#[derive(Clone, Debug)]
pub struct Layout {
    /// The folder `src`.
    pub(crate) source: PathBuf,
    /// The name of the solution's folder in it.
    pub(crate) package: String,
    pub(crate) lab: Lab,
    /// The Raft lab has snapshots since 2021.
    has_snapshots: bool,
}

impl Layout {
    /// The lab that the absolute path `inside` belongs to; `None` if nothing looks like one.
    ///
    /// # Errors
    /// If its layout is unknown, or Orrery does not cover it.
    pub fn around(inside: &Path) -> Result<Option<Self>, String> {
        if let Some(folder) = inside.ancestors().take(3).find(|folder| is_in_source(folder)) {
            if Lab::of(folder) != Lab::Raft {
                return Self::of(folder).map(Some);
            }
            let is_raft = folder.join("raft.go").is_file()
                || AROUND_RAFT.iter().any(|name| folder.ends_with(name));
            if !is_raft {
                return Err(format!("the lab in `{}` is not covered. {COVERED}", folder.display()));
            }
        }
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
        let lab = Lab::of(folder);
        if lab != Lab::Raft {
            if !has("func MakeClerk(") {
                let folder = folder.display();
                return Err(format!(
                    "`{folder}` has no function `MakeClerk`, which a key/value lab needs"
                ));
            }
        } else if !has("func Make(") {
            return Err(unknown("function `Make`"));
        } else if !has("labrpc\"") {
            return Err(unknown("import of `labrpc`"));
        } else if !has("CommandValid") && !has("UseSnapshot") {
            return Err(unknown("`ApplyMsg` with `CommandValid` or `UseSnapshot`"));
        }
        Ok(Self {
            source: source.into(),
            package: package.to_string_lossy().into(),
            lab,
            has_snapshots: has("SnapshotValid") && has(") Snapshot("),
        })
    }

    /// The folder of the solution.
    pub fn folder(&self) -> PathBuf {
        self.source.join(&self.package)
    }

    /// What the student builds in this lab, such as "Raft".
    pub const fn title(&self) -> &'static str {
        self.lab.title()
    }

    /// The names and texts of the solution's files. A key/value lab builds on the others, so it has theirs too.
    pub fn sources(&self) -> Vec<(String, String)> {
        if self.lab == Lab::Raft {
            go_files(&self.folder())
        } else {
            go_files_below(&self.source, 3)
        }
    }

    /// The Raft on which this lab builds; `None` if it needs none.
    ///
    /// # Errors
    /// If that Raft lacks the interface of its own lab.
    pub fn raft(&self) -> Result<Option<Self>, String> {
        if matches!(self.lab, Lab::Raft | Lab::Kvsrv | Lab::Kvsrv1) {
            return Ok(None);
        }
        let name = if self.packages().contains_key("raft1") { "raft1" } else { "raft" };
        Self::of(&self.source.join(name)).map(Some)
    }

    /// The files of the solution's folder and of all folders in `src` that it imports, by the names of these folders.
    pub fn packages(&self) -> BTreeMap<String, Vec<(String, String)>> {
        let entries = fs::read_dir(&self.source).into_iter().flatten().flatten();
        let mut others: Vec<String> =
            entries.filter_map(|entry| entry.file_name().into_string().ok()).collect();
        let mut packages = BTreeMap::new();
        let mut pending = vec![self.package.clone()];
        while let Some(name) = pending.pop() {
            let files = go_files_below(&self.source.join(&name), 2);
            let lines = files.iter().flat_map(|(_, text)| text.lines());
            // Each import is a string at the end of its line. Any other such string only adds a folder.
            let paths = lines.filter_map(|line| {
                line.split("//")
                    .next()?
                    .trim_end_matches([' ', '\t', ')'])
                    .strip_suffix('"')?
                    .rsplit('"')
                    .next()
            });
            let imported: Vec<&str> = paths.flat_map(|path| path.split('/')).collect();
            pending.extend(others.extract_if(.., |other| imported.contains(&other.as_str())));
            packages.insert(name, files);
        }
        packages
    }

    /// The text of the scenario with this seed.
    pub fn scenario(&self, part: Part, seed: u64) -> String {
        if part.is_of_raft() {
            plans::scenario(self, part, seed)
        } else {
            kv::scenario(self, part, seed)
        }
    }

    /// Whether the default test of a part is complete after so many runs and events.
    pub fn is_enough(&self, part: Part, runs: u64, events: u64) -> bool {
        let fewest_runs = match part {
            // Raft's last part has all rules and faults, and some of its failures need dozens of runs.
            Part::Snapshots => 100,
            Part::Persistence if !self.has_snapshots => 100,
            Part::Elections => 30,
            Part::Log | Part::Persistence => 8,
            // Two of these runs delay goroutines without any outage.
            Part::Service | Part::Compaction => 9,
            _ => 4,
        };
        (runs >= fewest_runs && events >= part.budget()) || (runs >= 8 && events >= MAX_EVENTS)
    }

    /// A method that this part needs, and that is still as empty as in the skeleton.
    pub fn empty_method(&self, part: Part) -> Option<&'static str> {
        let (folder, receiver, method) = match part {
            Part::Snapshots => ("", "Raft", "Snapshot"),
            Part::Lock => ("lock", "Lock", "Acquire"),
            Part::Compaction if self.lab == Lab::Kvraft1 => ("", "KVServer", "Restore"),
            Part::Shards => ("shardctrler", "ShardCtrler", "ChangeConfigTo"),
            Part::Recovery | Part::Controllers => ("shardctrler", "ShardCtrler", "InitController"),
            _ => return None,
        };
        let signature = format!("*{receiver}) {method}(");
        let files = go_files(&self.folder().join(folder));
        files.iter().any(|(_, text)| has_empty_body(text, &signature)).then_some(method)
    }

    /// What to tell a student whose solution sends no request.
    pub fn first_step(&self) -> &'static str {
        if self.lab == Lab::Raft {
            "no server sends a request. Begin with elections: \
             `Make` starts a goroutine that sends RequestVote after a timeout (Raft, section 5.2)"
        } else {
            "no clerk sends a request. Begin with `Get` and `Put` in client.go"
        }
    }

    /// The part with this name, or with a name such as `3B`. Without a name, all parts that the lab has.
    ///
    /// # Errors
    /// If it has no such part.
    pub fn parts(&self, name: Option<&str>) -> Result<Vec<Part>, String> {
        let mut lettered = self.lab.parts().to_vec();
        lettered.retain(|(part, _)| *part != Part::Snapshots || self.has_snapshots);
        let all: Vec<Part> = lettered.iter().map(|(part, _)| *part).collect();
        let Some(name) = name else { return Ok(all) };
        let word = name.trim_start_matches(['2', '3', '4', '5']).to_lowercase();
        let found = lettered
            .iter()
            .find(|(part, letters)| word == part.name() || letters.contains(&word.as_str()));
        found.map(|(part, _)| vec![*part]).ok_or_else(|| {
            let names: Vec<_> = all.iter().map(|part| part.name()).collect();
            format!("this lab has no part `{name}`: it has {}", names.join(", "))
        })
    }
}

/// Whether a folder is directly in the labs' `src`.
fn is_in_source(folder: &Path) -> bool {
    ["labrpc", "raft/raft.go", "raft1/raft.go"].iter().any(|it| folder.with_file_name(it).exists())
}

/// Whether the function with this part of a signature has only comments.
fn has_empty_body(text: &str, signature: &str) -> bool {
    let code = text.lines().map(|line| line.split("//").next().unwrap_or_default().trim());
    let mut lines =
        code.filter(|line| !line.is_empty()).skip_while(|line| !line.contains(signature));
    lines.next().is_some_and(|first| first.ends_with("{}") || lines.next() == Some("}"))
}

fn go_files_below(folder: &Path, levels: u32) -> Vec<(String, String)> {
    let mut files = go_files(folder);
    if levels > 0 {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            files.extend(go_files_below(&entry.path(), levels - 1));
        }
    }
    files.sort();
    files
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

//! The bugs of `bugs.toml`, and their edits.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

use serde::Deserialize;

use crate::Result;

/// The folder of the scripts, in a checkout.
pub(crate) const SCRIPTS: &str = "scenarios/tests/all/rare";
/// The environment variable that names the bug to switch on.
pub(crate) const VARIABLE: &str = "ORRERY_REAL_BUG";
/// The environment variable that switches the assertions off.
pub(crate) const NO_ASSERTIONS: &str = "ORRERY_NO_ASSERTIONS";

/// The file that gets the switch for bugs.
pub(crate) const LIBRARY: &str = "protocols/src/lib.rs";
const SWITCH: &str = r#"
/// Whether this real bug is switched on. `cargo real-bugs` added this function.
pub fn real_bug(name: &str) -> bool {
    static ON: std::sync::LazyLock<Vec<String>> = std::sync::LazyLock::new(|| {
        std::env::var("ORRERY_REAL_BUG").unwrap_or_default().split(',').map(String::from).collect()
    });
    ON.iter().any(|bug| bug == name)
}
"#;

/// The file that gets the switch for assertions, at the start of a function that each run calls before its first event.
const RUNNER: &str = "harness/run/src/runner/assertions.rs";
const REVIEW: &str = "fn review_assertions(&mut self) {";
/// It also removes the assertions that a scenario names.
const ASSERTIONS_SWITCH: &str = r#"
        static OFF: std::sync::LazyLock<bool> =
            std::sync::LazyLock::new(|| std::env::var_os("ORRERY_NO_ASSERTIONS").is_some());
        if *OFF {
            let names = self.monitors.assertions();
            if !names.is_empty() {
                self.monitors.retain(&|name| !names.contains(&name));
            }
        }"#;

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Bug {
    pub(crate) name: String,
    /// The registered name of its protocol.
    pub(crate) protocol: String,
    /// What goes wrong.
    pub(crate) wrong: String,
    #[serde(default)]
    pub(crate) scripts: Vec<String>,
    /// The goal that its scripts miss, if it only prevents progress. A test of the scenarios shows that hunts have such a goal.
    pub(crate) goal: Option<String>,
    /// The assignment in whose reference solution a student's mistake is made.
    pub(crate) assignment: Option<String>,
    edits: Vec<Edit>,
    /// Whether `name` is the id of a planted bug, which `--bug` switches on.
    #[serde(skip)]
    pub(crate) is_planted: bool,
}

impl Bug {
    /// The reference solution of its assignment, without and with the mistake.
    pub(crate) fn solutions(&self, root: &Path) -> Result<[String; 2]> {
        let [Edit { file, find, replace }] = &self.edits[..] else {
            return Err(format!("{}: a mistake in a solution has one edit", self.name).into());
        };
        let right = read(root, file)?;
        if right.matches(find).count() != 1 {
            return Err(format!("{}: `{find}` must occur once in {file}", self.name).into());
        }
        let wrong = right.replace(find, replace);
        Ok([right, wrong])
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Edit {
    file: String,
    find: String,
    replace: String,
}

/// Reads the bugs of a checkout.
pub(crate) fn load(root: &Path) -> Result<Vec<Bug>> {
    #[derive(Deserialize)]
    #[serde(deny_unknown_fields)]
    struct File {
        bug: Vec<Bug>,
    }
    Ok(toml::from_str::<File>(&read(root, "evidence/real-bugs/bugs.toml")?)?.bug)
}

/// The planted bugs of these protocols that break a safety property.
pub(crate) fn planted(program: &Path, protocols: &[String]) -> Result<Vec<Bug>> {
    #[derive(Deserialize)]
    struct Listed {
        id: String,
        protocol: String,
        summary: String,
        breaks: Vec<String>,
    }
    let output = Command::new(program)
        .args(["bugs", "--json"])
        .output()
        .map_err(|error| format!("{}: {error}", program.display()))?;
    let mut listed: Vec<Listed> = serde_json::from_slice(&output.stdout)?;
    listed.retain(|bug| protocols.contains(&bug.protocol) && bug.breaks != ["liveness"]);
    if let Some(name) =
        protocols.iter().find(|name| listed.iter().all(|bug| bug.protocol != **name))
    {
        return Err(format!(
            "`{name}` has no planted safety bug: `orrery bugs` lists the protocols"
        )
        .into());
    }
    let bug = |it: Listed| Bug {
        name: it.id,
        protocol: it.protocol,
        wrong: it.summary,
        is_planted: true,
        ..Bug::default()
    };
    Ok(listed.into_iter().map(bug).collect())
}

/// The values of `--set` that leave a protocol only the checks of its history, and those of `one-line.toml`.
pub(crate) fn one_line_settings(root: &Path, protocol: &str) -> Result<Vec<String>> {
    let file: BTreeMap<String, toml::Table> =
        toml::from_str(&read(root, "evidence/real-bugs/one-line.toml")?)?;
    let mut settings = vec!["check.always=[]".into(), "check.goals=[]".into()];
    for (key, value) in file.get(protocol).into_iter().flatten() {
        settings.push(format!("check.{key}={value}"));
    }
    Ok(settings)
}

/// The new text of each file of a checkout that the edits or the switches change. The error lists all edits that do not apply.
pub(crate) fn edited(root: &Path, bugs: &[Bug]) -> Result<BTreeMap<String, String>> {
    let library = read(root, LIBRARY)?;
    if library.contains(SWITCH) {
        return Err(format!("{} already has the edits", root.display()).into());
    }
    let runner = read(root, RUNNER)?;
    if runner.matches(REVIEW).count() != 1 {
        return Err(format!("`{REVIEW}` must occur once in {RUNNER}").into());
    }
    let mut files = BTreeMap::from([
        (LIBRARY.to_owned(), library + SWITCH),
        (RUNNER.to_owned(), runner.replace(REVIEW, &format!("{REVIEW}{ASSERTIONS_SWITCH}"))),
    ]);
    let mut problems = vec![];
    for bug in bugs.iter().filter(|bug| bug.assignment.is_none()) {
        for Edit { file, find, replace } in &bug.edits {
            let original = read(root, file)?;
            let count = original.matches(find).count();
            let text = files.entry(file.clone()).or_insert(original);
            if count != 1 {
                problems.push(format!("{}: `{find}` occurs {count} times in {file}", bug.name));
            } else if text.matches(find).count() != 1 {
                problems.push(format!("{}: `{find}` overlaps another edit of {file}", bug.name));
            }
            *text = text.replacen(find, replace, 1);
        }
    }
    if problems.is_empty() {
        return Ok(files);
    }
    Err(format!("update evidence/real-bugs/bugs.toml:\n{}", problems.join("\n")).into())
}

pub(crate) fn read(root: &Path, file: &str) -> Result<String> {
    let path = root.join(file);
    fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()).into())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::root;

    #[test]
    fn all_edits_of_real_bugs_apply_together() {
        let bugs = load(root()).unwrap();
        let files = edited(root(), &bugs).unwrap_or_else(|error| panic!("{error}"));
        assert!(files[LIBRARY].contains(VARIABLE));
        assert!(files[RUNNER].contains(NO_ASSERTIONS));
        for bug in bugs.iter().filter(|bug| bug.assignment.is_none()) {
            assert!(!bug.edits.is_empty(), "{} has no edit", bug.name);
            let switch = format!("real_bug({:?})", bug.name);
            for edit in &bug.edits {
                assert!(edit.replace.contains(&switch), "an edit lacks {switch}");
                assert!(files[&edit.file].contains(&edit.replace), "{switch} was overwritten");
            }
        }
    }

    #[test]
    fn real_bugs_have_unique_names_and_scripts_of_their_protocols() {
        let mut names = BTreeSet::new();
        for bug in load(root()).unwrap() {
            assert!(names.insert(bug.name.clone()), "two bugs are named {}", bug.name);
            if bug.assignment.is_some() {
                bug.solutions(root()).unwrap();
                continue;
            }
            assert!(!bug.scripts.is_empty(), "{} has no script", bug.name);
            for script in &bug.scripts {
                let text = read(&root().join(SCRIPTS), script).unwrap();
                let scenario: toml::Table = toml::from_str(&text).unwrap();
                assert_eq!(scenario["protocol"].as_str(), Some(&*bug.protocol), "{script}");
            }
        }
    }

    #[test]
    fn an_edit_that_is_missing_ambiguous_or_overlapping_is_refused() {
        let problem = |finds: &[&str]| {
            let edit = |find: &&str| Edit {
                file: LIBRARY.into(),
                find: (*find).into(),
                replace: String::new(),
            };
            let edits = finds.iter().map(edit).collect();
            let bug = Bug { edits, ..load(root()).unwrap().remove(0) };
            edited(root(), &[bug]).unwrap_err().to_string()
        };
        assert!(problem(&["mod nothing;"]).contains("occurs 0 times"));
        assert!(problem(&["pub mod"]).contains("times in protocols/src/lib.rs"));
        assert!(problem(&["mod raft;", "pub mod raft"]).contains("overlaps"));
    }
}

//! Makes and builds the copy of the checkout that contains the bugs.

use std::collections::{BTreeMap, BTreeSet};
use std::env::consts::EXE_SUFFIX;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::Result;

/// Makes `to` a copy of the checkout, without the files that git ignores, and with the texts of `edited`. Files that are
/// already right keep their time, so cargo does not build them again.
pub(crate) fn update(root: &Path, to: &Path, edited: &BTreeMap<String, String>) -> Result<()> {
    let mut git = Command::new("git");
    git.current_dir(root).args(["ls-files", "-z", "--cached", "--others", "--exclude-standard"]);
    let listed = git.stderr(Stdio::inherit()).output().map_err(|error| format!("git: {error}"))?;
    if !listed.status.success() {
        return Err("git cannot list the files of the checkout".into());
    }
    let listed = String::from_utf8(listed.stdout)?;
    let files: Vec<&str> = listed.split('\0').filter(|file| root.join(file).is_file()).collect();
    fs::create_dir_all(to)?;
    let kept = files.iter().chain(&["target"]).map(|file| to.join(file)).collect();
    remove_others(to, &kept)?;
    for file in files {
        let content = match edited.get(file) {
            Some(text) => text.clone().into_bytes(),
            None => fs::read(root.join(file))?,
        };
        let path = to.join(file);
        if !fs::read(&path).is_ok_and(|old| old == content) {
            fs::create_dir_all(path.parent().unwrap_or(to))?;
            fs::write(path, content)?;
        }
    }
    Ok(())
}

/// Removes what the checkout no longer has.
fn remove_others(folder: &Path, kept: &BTreeSet<PathBuf>) -> Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let path = entry.path();
        if kept.contains(&path) {
            continue;
        }
        if entry.file_type()?.is_dir() {
            remove_others(&path, kept)?;
            if fs::read_dir(&path)?.next().is_none() {
                fs::remove_dir(path)?;
            }
        } else {
            fs::remove_file(path)?;
        }
    }
    Ok(())
}

/// Builds `orrery` in the copy, and returns its path.
pub(crate) fn build(copy: &Path, profile: &str) -> Result<PathBuf> {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.current_dir(copy).args(["build", "--bin", "orrery", "--target-dir", "target"]);
    if !cargo.args(["--profile", profile]).status()?.success() {
        return Err(format!("the copy in {} does not build", copy.display()).into());
    }
    let folder = match profile {
        "dev" | "test" => "debug",
        "bench" => "release",
        other => other,
    };
    Ok(copy.join("target").join(folder).join(format!("orrery{EXE_SUFFIX}")))
}

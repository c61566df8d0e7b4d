//! The folders of the programs in a saved failure. They are relative to its file, so it works from any folder and in any
//! checkout.

use std::path::{Component, MAIN_SEPARATOR, Path, PathBuf};

use orrery_run::spec::Case;
use serde_json::{Map, Value as Json};

use crate::document::tree::{Table, Text, Tree, Value};
use crate::format::command::{COMMAND, COMMANDS, PROGRAMS};
use crate::format::keys::GROUPS;

/// The key by which a file says that its folders are relative to it, and not to the current folder.
pub(crate) const RELATIVE_FOLDERS: &str = "relative_folders";
/// The keys of a group's command and of its folder.
const OF_GROUP: (&str, &str) = (COMMAND, "folder");

/// The case with its folders relative to the scenario `file`. `None` on a system without folders.
pub(crate) fn relative_to(file: &str, case: &Case) -> Option<Case> {
    let base = real(parent(file))?;
    let mut parameters = case.parameters.as_object()?.clone();
    let mut new_version = case.new_version.clone();
    for keys @ (command, folder_key) in PROGRAMS {
        if parameters.get(command).is_none_or(Json::is_null) {
            continue;
        }
        let folder = folder_of(&parameters, folder_key).unwrap_or_else(|| ".".into());
        parameters.insert(folder_key.into(), folder.as_str().into());
        make_relative(&mut parameters, keys, &folder, &base)?;
        if let Some(new) = &mut new_version {
            let folder = folder_of(&new.parameters, folder_key).unwrap_or(folder);
            make_relative(&mut new.parameters, keys, &folder, &base)?;
        }
    }
    let versions = new_version.iter_mut().map(|new| &mut new.parameters).chain([&mut parameters]);
    for group in versions.filter_map(|it| it.get_mut(GROUPS)?.as_array_mut()).flatten() {
        let group = group.as_object_mut()?;
        if let Some(folder) = folder_of(group, OF_GROUP.1) {
            make_relative(group, OF_GROUP, &folder, &base)?;
        }
    }
    Some(Case { parameters: parameters.into(), new_version, ..case.clone() })
}

fn folder_of(parameters: &Map<String, Json>, key: &str) -> Option<String> {
    parameters.get(key)?.as_str().map(String::from)
}

/// Makes the `folder` of a command relative to `base`, and the command's absolute paths within that folder relative to it.
fn make_relative(
    parameters: &mut Map<String, Json>,
    (command, folder_key): (&str, &str),
    folder: &str,
    base: &Path,
) -> Option<()> {
    let folder = real(Path::new(folder))?;
    if let Some(value) = parameters.get_mut(folder_key) {
        *value = path_between(base, &folder).into();
    }
    let texts = match parameters.get_mut(command) {
        Some(Json::Array(words)) => words.iter_mut().collect(),
        line => Vec::from_iter(line),
    };
    let prefix = format!("{}{MAIN_SEPARATOR}", folder.display());
    for text in texts {
        let Json::String(text) = text else { continue };
        if text.starts_with(&prefix) {
            text.replace_range(..prefix.len(), "./");
        }
        for before in [' ', '"', '\''] {
            *text = text.replace(&format!("{before}{prefix}"), &format!("{before}./"));
        }
    }
    Some(())
}

/// The path from one absolute folder to another, with `/` on every system.
fn path_between(from: &Path, to: &Path) -> String {
    let shared = from.components().zip(to.components()).take_while(|(a, b)| a == b).count();
    if shared == 0 {
        // They are on different drives.
        return to.display().to_string();
    }
    let up = from.components().skip(shared).map(|_| "..".into());
    let down = to.components().skip(shared).map(|part| part.as_os_str().to_string_lossy());
    let parts: Vec<_> = up.chain(down).collect();
    if parts.is_empty() { ".".into() } else { parts.join("/") }
}

/// The absolute path without symbolic links. Its last parts need not exist.
fn real(path: &Path) -> Option<PathBuf> {
    let path = std::path::absolute(Path::new(".").join(path)).ok()?;
    path.ancestors().find_map(|existing| {
        Some(joined(&existing.canonicalize().ok()?, path.strip_prefix(existing).ok()?))
    })
}

fn parent(file: &str) -> &Path {
    Path::new(file).parent().unwrap_or_else(|| Path::new(""))
}

/// `base.join(path)` without detours, so that `base` need not exist if the path leaves it.
fn joined(base: &Path, path: &Path) -> PathBuf {
    let mut result = base.to_path_buf();
    for part in path.components() {
        match part {
            Component::CurDir => {}
            Component::ParentDir if result.file_name().is_some() && !result.is_symlink() => {
                result.pop();
            }
            part => result.push(part),
        }
    }
    if result.as_os_str().is_empty() { ".".into() } else { result }
}

/// Makes the folders in the `document` of a saved `file` valid in the current folder.
pub(crate) fn resolve(document: &mut Tree, file: &str, is_saved: bool) {
    let Value::Table(table) = &mut document.value else { return };
    let flag = table.get(RELATIVE_FOLDERS).map(|entry| &entry.value.value);
    let is_relative = matches!(flag, Some(Value::Boolean(true)));
    if !is_relative && !is_saved {
        return;
    }
    for entry in &mut table.0 {
        if let ("parameters" | "new_version", Value::Table(parameters)) =
            (entry.key.as_str(), &mut entry.value.value)
        {
            if let Some(Value::List(groups)) =
                parameters.get_mut(GROUPS).map(|it| &mut it.value.value)
            {
                for group in groups {
                    let Value::Table(group) = &mut group.value else { continue };
                    resolve_one(group, OF_GROUP, parent(file), is_relative);
                }
            }
            // These two share their folder.
            let unused = if parameters.get(COMMANDS).is_some() { COMMAND } else { COMMANDS };
            for keys in PROGRAMS.into_iter().filter(|(key, _)| *key != unused) {
                resolve_one(parameters, keys, parent(file), is_relative);
            }
        }
    }
}

fn resolve_one(
    parameters: &mut Table,
    (command, folder_key): (&str, &str),
    base: &Path,
    is_relative: bool,
) {
    let command = parameters.get(command).map(|entry| entry.value.to_json()).unwrap_or_default();
    let Some(entry) = parameters.get_mut(folder_key) else { return };
    let Some(written) = entry.value.as_text().map(Path::new) else { return };
    let (mut folder, others): (PathBuf, Vec<PathBuf>) = if is_relative {
        // The file may have been moved, as into a folder of tests.
        (joined(base, written), Vec::from_iter(real(written)))
    } else {
        // Release 0.1.3 wrote the path from the folder in which it ran. That is mostly the file's folder, or one above it.
        let base = real(base).unwrap_or_default();
        (written.into(), base.ancestors().map(|above| joined(above, written)).collect())
    };
    if !has_file_of(&folder, &command)
        && let Some(other) = others.into_iter().find(|other| has_file_of(other, &command))
    {
        folder = other;
    }
    entry.value.value = Value::Text(Text::computed(folder.display().to_string()));
}

/// Whether a word of `command` is the relative path of something in `folder`.
fn has_file_of(folder: &Path, command: &Json) -> bool {
    let exists = |word: &str| Path::new(word).is_relative() && folder.join(word).exists();
    match command {
        Json::Array(parts) => parts.iter().any(|part| has_file_of(folder, part)),
        Json::String(line) => exists(line) || line.split_whitespace().any(exists),
        _ => false,
    }
}

//! Recognizes Python's virtual environments by their content, because they can have any name.

use crate::submission::CHECKER_FILE;
use crate::{Language, Marker};

/// What venv, conda and old versions of virtualenv put into an environment.
const SIGNS: [&str; 4] =
    ["pyvenv.cfg", "conda-meta", "bin/activate_this.py", "Scripts/activate_this.py"];
/// The folders that belong to an environment even if the student works in it.
const PARTS: [&str; 9] =
    ["bin", "etc", "include", "lib64", "share", "Lib", "Library", "Scripts", "Tools"];

/// Whether the entry `name` of `folder` was installed, and is not the student's work. `folder` is empty or ends with `/`.
pub(crate) fn is_installed(folder: &str, name: &str, exists: &dyn Fn(&str) -> bool) -> bool {
    let has =
        |folder: &str, names: &[&str]| names.iter().any(|name| exists(&format!("{folder}{name}")));
    let has_work = |folder: &str| {
        has(folder, &[Marker::FILE, CHECKER_FILE, "assignment.toml"])
            || has(folder, &Language::ALL.map(Language::main_file))
    };
    // These are known even in a copy that has only source files.
    let is_library = name == "site-packages"
        || name.strip_prefix("python3.").is_some_and(|minor| minor.starts_with(char::is_numeric));
    is_library
        || (has(folder, &SIGNS)
            && (PARTS.contains(&name)
                || !(has_work(folder) || has_work(&format!("{folder}{name}/")))))
}

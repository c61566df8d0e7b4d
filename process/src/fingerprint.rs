//! A digest of the code of a program: the files that its command names, and those that these import or name.
//!
//! Scripts are searched for names, not parsed, so one rule serves all languages. The digest does not depend on the program's
//! folder, so that copies on several machines agree.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use orrery_run::support::digest_of_bytes;

use crate::program::{Command, Program};

/// The extensions of files that can import others.
const SCRIPTS: [&str; 14] =
    ["py", "js", "mjs", "cjs", "ts", "mts", "rb", "pl", "pm", "lua", "php", "exs", "clj", "java"];
/// The extensions of other code.
const COMPILED: [&str; 9] = ["go", "rs", "class", "jar", "beam", "wasm", "so", "dll", "exe"];
/// The extensions of files that count only if a script has their whole name. Logs do not count.
const NAMED: [&str; 7] = ["", "sh", "json", "toml", "yaml", "yml", "ini"];
/// How many levels of a package's folder are searched.
const LEVELS: u32 = 8;
/// A larger file is a binary or a bundle, and is not searched for names.
const SCRIPT_BYTES: u64 = 1 << 20;

/// The digest of the programs of a run and their checker.
pub(crate) fn of(programs: &[Arc<Program>], checker: Option<&Command>) -> u128 {
    let of_command = |command: &Command| of_words(&command.launch.command);
    let digests = programs.iter().map(|it| it.module.unwrap_or_else(|| of_command(&it.command)));
    let nodes = digests.fold(0, |all: u128, digest| all.rotate_left(2) ^ digest);
    nodes ^ checker.map_or(0, of_command).rotate_left(1)
}

pub(crate) fn of_words(words: &[String]) -> u128 {
    let roots = ["PYTHONPATH", "NODE_PATH"].into_iter().flat_map(folders_in).collect();
    let mut code = Code { files: BTreeSet::new(), roots };
    for word in words {
        let path = Path::new(word);
        if path.is_absolute() {
            code.add_package(path, LEVELS);
            code.add_file(path);
        } else {
            // As in `python3 -m node`, or `sh -c "python3 /home/me/node.py"`.
            code.search_line(word, &[], true);
        }
    }
    // Without a script, the command is no interpreter but the program itself.
    if let Some(name) = words.first().filter(|_| code.files.is_empty()) {
        let names = [name.clone(), format!("{name}{}", std::env::consts::EXE_SUFFIX)];
        let mut paths = folders_in("PATH")
            .into_iter()
            .flat_map(|folder| names.each_ref().map(|name| folder.join(name)));
        code.files.extend(paths.find(|path| path.is_file()));
    }
    let mut searched = BTreeSet::new();
    while let Some(file) = code.files.difference(&searched).next().cloned() {
        code.search(&file, searched.is_empty());
        searched.insert(file);
    }
    let digests = code.files.iter().filter_map(|path| {
        let name = path.file_name()?.as_encoded_bytes();
        digest_of_bytes(std::io::Read::chain(name, File::open(path).ok()?)).ok()
    });
    digests.fold(0, u128::wrapping_add)
}

#[expect(clippy::disallowed_methods, reason = "programs inherit these search paths")]
fn folders_in(variable: &str) -> Vec<PathBuf> {
    let list = std::env::var_os(variable);
    list.iter().flat_map(std::env::split_paths).filter(|path| path.is_absolute()).collect()
}

fn extension(path: &Path) -> &str {
    path.extension().and_then(std::ffi::OsStr::to_str).unwrap_or_default()
}

fn is_code(path: &Path) -> bool {
    SCRIPTS.contains(&extension(path)) || COMPILED.contains(&extension(path))
}

/// The words of a line that could name a file or a module.
fn names(line: &str) -> impl Iterator<Item = &str> {
    line.split(|letter: char| !letter.is_alphanumeric() && !"_-./@".contains(letter))
        .filter(|word| !word.is_empty())
}

/// The files of a program that are known so far.
struct Code {
    files: BTreeSet<PathBuf>,
    /// The folders from which any of them can import.
    roots: BTreeSet<PathBuf>,
}

impl Code {
    fn add_file(&mut self, path: &Path) {
        if path.is_file() {
            self.files.extend(path.canonicalize());
        }
    }

    fn add_package(&mut self, folder: &Path, levels: u32) {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            let (path, is_hidden) =
                (entry.path(), entry.file_name().as_encoded_bytes().starts_with(b"."));
            if !is_hidden && 0 < levels && entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                self.add_package(&path, levels - 1);
            } else if !is_hidden && is_code(&path) {
                self.add_file(&path);
            }
        }
    }

    /// Adds what `file` names, if it is a script.
    fn search(&mut self, file: &Path, is_main: bool) {
        let is_small = file.metadata().is_ok_and(|it| it.len() <= SCRIPT_BYTES);
        let text = if is_small { fs::read(file).unwrap_or_default() } else { vec![] };
        let is_script = SCRIPTS.contains(&extension(file))
            || extension(file) == "sh"
            || text.starts_with(b"#!");
        // An installed package is known by its own files.
        let is_installed =
            file.iter().any(|part| part == "node_modules" || part == "site-packages");
        let Some(folder) = file.parent().filter(|_| is_script && !is_installed) else { return };
        self.roots.extend(is_main.then(|| folder.into()));
        let text = String::from_utf8_lossy(&text);
        let has_search_path = text.contains("sys.path") || text.contains("PATH=");
        for line in text
            .lines()
            .map(str::trim)
            .filter(|line| !line.starts_with('#') && !line.starts_with("//"))
        {
            if has_search_path
                && ["sys.path", "__file__", "PATH="].iter().any(|sign| line.contains(sign))
            {
                self.add_roots(line, folder);
            }
            let is_import = line.starts_with("use ")
                || ["import", "require", "from '", "from \"", " -m "]
                    .iter()
                    .any(|sign| line.contains(sign));
            self.search_line(line, &[folder.into(), folder.join("node_modules")], is_import);
        }
    }

    /// Adds the folders that a line may put on the search path. The root of the file system has only installed software.
    fn add_roots(&mut self, line: &str, folder: &Path) {
        let ups = ["..", "parent", "parents", "dirname"]
            .iter()
            .map(|up| line.matches(up).count())
            .sum::<usize>();
        for base in folder.ancestors().take(ups.max(1)).filter(|base| base.parent().is_some()) {
            let words =
                names(line).flat_map(|word| [word, word.trim_start_matches('/')]).chain([""]);
            let paths = words.filter_map(|word| base.join(word).canonicalize().ok());
            self.roots.extend(paths.filter(|path| path.is_dir() && path.parent().is_some()));
        }
    }

    fn search_line(&mut self, line: &str, folders: &[PathBuf], is_import: bool) {
        let bases: Vec<PathBuf> = self.roots.iter().chain(folders).cloned().collect();
        for word in names(line).filter(|word| word.contains(char::is_alphanumeric)) {
            if Path::new(word).is_absolute() && is_code(Path::new(word)) {
                self.add_file(Path::new(word));
            }
            let word = word.trim_start_matches('/');
            // The first part of a path may be a variable, as in `$HERE/node.py`.
            let rest = word.split_once('/').map(|(_, rest)| rest.trim_start_matches('/'));
            let module = if rest.is_some() {
                word
            } else {
                word.split('.').find(|part| !part.is_empty()).unwrap_or(word)
            };
            for base in &bases {
                for path in word
                    .contains(['.', '/'])
                    .then_some(word)
                    .into_iter()
                    .chain(rest)
                    .map(|it| base.join(it))
                {
                    if is_code(&path) || NAMED.contains(&extension(&path)) {
                        self.add_file(&path);
                    }
                }
                if is_import {
                    self.add_package(&base.join(module), LEVELS);
                    for ending in SCRIPTS {
                        self.add_file(&base.join(format!("{module}.{ending}")));
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{fs, of_words};

    #[test]
    #[expect(clippy::disallowed_methods, reason = "tests prepare files directly")]
    fn the_digest_follows_what_a_script_names_and_nothing_else() {
        for (main, text, used) in [
            ("node.py", "import os, rules", "rules.py"),
            ("node.py", "import middle", "deep.py"),
            ("node.py", "from pkg.sub import (\n rules)", "pkg/sub/rules.py"),
            (
                "node.py",
                "sys.path.append(Path(__file__).parent.parent / 'lib')\nimport x",
                "../lib/x.py",
            ),
            ("node.py", "open(HERE / 'limits.json'); open('node.log')", "limits.json"),
            ("node.js", "const x = require('../lib/x')", "../lib/x.js"),
            ("node.mjs", "import {\n a\n} from './x.mjs'", "x.mjs"),
            ("node.js", "require('left')", "node_modules/left/index.js"),
            ("run", "#!/bin/sh\nexec python3 \"$HERE/middle.py\"", "deep.py"),
            ("run.sh", "exec $(dirname $0)/target/node", "target/node"),
            ("binary", "", "binary"),
        ] {
            let digest = |code: &str, other: &str| {
                let folder = tempfile::tempdir().unwrap();
                let path = |name: &str| folder.path().join("app").join(name);
                for (name, text) in [
                    (main, text),
                    ("middle.py", "import deep"),
                    (used, code),
                    ("other.py", other),
                    ("node.log", other),
                ] {
                    fs::create_dir_all(path(name).parent().unwrap()).unwrap();
                    fs::write(path(name), text).unwrap();
                }
                of_words(&[path(main).display().to_string()])
            };
            assert_eq!(digest("1", "1"), digest("1", "2"), "{text}");
            assert_ne!(digest("1", "1"), digest("2", "1"), "{text}");
        }
    }
}

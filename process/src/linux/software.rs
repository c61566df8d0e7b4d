//! Finds the installed programs that commands use.
//!
//! A variable or a failed search changes a program's calls, and so the run of a seed. So nodes do not get the user's `PATH`, but
//! only those of its folders in which a named program is.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::iter::successors;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Mutex;

use crate::lock;

const SYSTEM_PATH: [&str; 6] =
    ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];
/// What servers read besides that which the sandbox allows. None of it is secret.
const SETTINGS: &[&str] = &[
    "/etc/alternatives",
    "/etc/mime.types",
    "/etc/os-release",
    "/etc/protocols",
    "/etc/services",
    "/etc/ssl/certs",
    "/etc/ssl/openssl.cnf",
];
/// A machine has its own, or none.
const OF_MACHINE: [&str; 5] = ["/proc", "/sys", "/etc/passwd", "/etc/nsswitch", "/etc/localtime"];
/// The words that begin a command of the shell, and name no file.
const OF_SHELL: &str = ". alias case cd command eval exec exit export for if read readonly set trap ulimit umask unset until wait while";
/// The most symbolic links between a program's name and its file.
const LINKS: usize = 8;
/// A larger file is no script.
const SCRIPT_BYTES: u64 = 1 << 16;

/// The interpreters behind the shims of version managers. A shim would start dozens of processes at each start of a node.
#[derive(Default)]
pub(super) struct Shims(Mutex<BTreeMap<PathBuf, Option<PathBuf>>>);

impl Shims {
    /// The program that `found` stands for.
    fn resolve(&self, found: PathBuf) -> PathBuf {
        if !found.parent().is_some_and(|folder| folder.ends_with("shims")) {
            return found;
        }
        let name = found.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let mut known = lock(&self.0);
        let real = known.entry(found.clone()).or_insert_with(|| {
            if name == "node" {
                return printed_path(&found, &["-p", "process.execPath"]);
            }
            // Programs such as `flask` lie beside their interpreter.
            let python = if name.starts_with("python3.") { &name } else { "python3" };
            let question = ["-Ic", "import sys; print(sys.executable)"];
            Some(printed_path(&found.with_file_name(python), &question)?.with_file_name(&name))
        });
        real.clone().filter(|path| path.is_file()).unwrap_or(found)
    }
}

fn printed_path(program: &Path, arguments: &[&str]) -> Option<PathBuf> {
    let output = Command::new(program).args(arguments).stdin(Stdio::null()).output().ok()?;
    let path = PathBuf::from(String::from_utf8(output.stdout).ok()?.trim_end());
    path.is_absolute().then_some(path)
}

#[expect(clippy::disallowed_methods, reason = "nodes run the programs that the user's shell finds")]
fn folders_in(variable: &str) -> Vec<PathBuf> {
    let list = std::env::var_os(variable);
    list.iter().flat_map(std::env::split_paths).filter(|path| path.is_absolute()).collect()
}

/// The words of a command that could name a file.
pub(super) fn words(command: &str) -> impl Iterator<Item = &str> {
    let is_separator = |letter: char| letter.is_whitespace() || ";&|()<>`'\"=".contains(letter);
    command.split(is_separator).filter(|word| !word.is_empty())
}

fn is_script(word: &str) -> bool {
    word.starts_with("./") || Path::new(word).extension().is_some_and(|it| it == "sh")
}

/// The programs of some commands.
pub(super) struct Software<'a> {
    shims: &'a Shims,
    /// The user's `PATH`, and then the system's.
    searched: Vec<PathBuf>,
    /// The folders in which programs were found, each after its place in `searched`.
    used: Vec<(usize, PathBuf)>,
    programs: Vec<PathBuf>,
}

impl<'a> Software<'a> {
    pub(super) fn new(shims: &'a Shims) -> Self {
        let mut searched = folders_in("PATH");
        searched.extend(SYSTEM_PATH.map(PathBuf::from));
        Self { shims, searched, used: vec![], programs: vec![] }
    }

    /// Adds the programs of a command, and those of its scripts in `folder`. Fails if its first program does not exist.
    pub(super) fn add(&mut self, command: &str, folder: &Path) -> Result<(), String> {
        self.check_first_program(command, folder)?;
        for word in words(command) {
            self.add_name(word);
            let path = folder.join(word);
            if (word.starts_with('/') || virtual_environment(&path).is_some()) && path.is_file() {
                self.add_program(path.clone());
            }
            if is_script(word) {
                // An assignment's script in `tests` starts those of the submission.
                let is_starter = word.trim_start_matches("./").starts_with("tests/");
                let named = self.add_script(&path);
                if is_starter {
                    for inner in named.iter().filter(|it| is_script(it)) {
                        self.add_script(&folder.join(inner));
                    }
                }
            }
        }
        Ok(())
    }

    fn check_first_program(&self, command: &str, folder: &Path) -> Result<(), String> {
        let first = command.split_whitespace().next().unwrap_or_default();
        let is_plain =
            first.chars().all(|letter| letter.is_alphanumeric() || "./_-".contains(letter));
        if !is_plain || OF_SHELL.split(' ').any(|word| word == first) {
            Ok(())
        } else if first.contains('/') && !folder.join(first).is_file() {
            Err(format!("`{first}` was not found; check the path, or build the program first"))
        } else if !first.contains('/') && self.place_of(first).is_none() {
            Err(format!(
                "`{first}` was not found on PATH; install it, or give its path, such as `./{first}`"
            ))
        } else {
            Ok(())
        }
    }

    fn place_of(&self, name: &str) -> Option<usize> {
        self.searched.iter().position(|folder| folder.join(name).is_file())
    }

    /// Only names count, so that a script cannot make other files visible. Returns the script's words.
    fn add_script(&mut self, path: &Path) -> Vec<String> {
        if !path.metadata().is_ok_and(|file| file.is_file() && file.len() <= SCRIPT_BYTES) {
            return vec![];
        }
        let text = fs::read_to_string(path).unwrap_or_default();
        let shebang = text.lines().next().filter(|line| line.starts_with("#!"));
        let mut lines = Vec::from_iter(shebang);
        if path.extension().is_some_and(|it| it == "sh")
            || shebang.is_some_and(|it| it.ends_with("sh"))
        {
            lines.extend(text.lines().filter(|line| !line.trim_start().starts_with('#')));
        }
        let all: Vec<String> = lines.into_iter().flat_map(words).map(String::from).collect();
        for word in &all {
            self.add_name(word);
        }
        all
    }

    fn add_name(&mut self, name: &str) {
        if name.contains('/') {
            return;
        }
        let Some(place) = self.place_of(name) else { return };
        let program = self.shims.resolve(self.searched[place].join(name));
        self.used.extend(program.parent().map(|folder| (place, folder.into())));
        self.add_program(program);
    }

    fn add_program(&mut self, program: PathBuf) {
        if let Some(settings) = virtual_environment(&program)
            && let Some(home) = settings.lines().find_map(|line| line.strip_prefix("home = "))
        {
            self.programs.push(Path::new(home).join("python3"));
            self.programs.extend(Path::new(home).join("python3").canonicalize());
        }
        self.programs.extend(program.canonicalize());
        let target = |link: &PathBuf| {
            let path = link.parent()?.join(link.read_link().ok()?);
            Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?))
        };
        self.programs.extend(successors(Some(program), target).take(LINKS));
    }

    /// The variables by which the programs and their libraries are found.
    pub(super) fn variables(&self) -> Vec<(String, String)> {
        let mut used = self.used.clone();
        used.sort();
        let mut path: Vec<&str> = used.iter().filter_map(|(_, folder)| folder.to_str()).collect();
        path.retain(|folder| !SYSTEM_PATH.contains(folder));
        path.dedup();
        path.extend(SYSTEM_PATH);
        let mut variables = vec![(String::from("PATH"), path.join(":"))];
        if let Some(base) = user_packages().first().and_then(|it| it.parent()?.parent()) {
            variables.push(("PYTHONUSERBASE".into(), base.display().to_string()));
        }
        variables
    }

    /// The data of the conda environments that the programs are in. Elsewhere, as in `~/.local`, `share` has private files.
    pub(super) fn conda_data(&self) -> BTreeSet<PathBuf> {
        let prefixes = self.programs.iter().filter_map(|program| program.parent()?.parent());
        let of_conda = prefixes.filter(|prefix| prefix.join("conda-meta").is_dir());
        of_conda.flat_map(|prefix| prefix.join("share").canonicalize()).collect()
    }

    /// The files and folders that nodes see.
    pub(super) fn paths(&self) -> Vec<PathBuf> {
        let mut paths = self.programs.clone();
        #[cfg(unix)]
        {
            let mut installed = self.programs.clone();
            installed.retain(|program| {
                program.parent().is_some_and(|it| {
                    ["bin", "sbin", "shims"].iter().any(|name| it.ends_with(name))
                })
            });
            paths.extend(orrery_sandbox::software_with(&installed));
        }
        paths.extend(SYSTEM_PATH.iter().chain(SETTINGS).map(PathBuf::from));
        paths.extend(user_packages());
        paths.retain(|path| {
            path.exists()
                && !OF_MACHINE.iter().any(|start| path.to_string_lossy().starts_with(start))
        });
        paths.extend(paths.clone().iter().flat_map(|path| path.canonicalize()));
        paths.sort();
        paths.dedup_by(|path, earlier| path.starts_with(earlier));
        paths
    }
}

/// The settings of Python's virtual environment, if this program is in one.
fn virtual_environment(program: &Path) -> Option<String> {
    let folder = program.parent().filter(|folder| folder.ends_with("bin"))?;
    fs::read_to_string(folder.with_file_name("pyvenv.cfg")).ok()
}

/// The folders of `pip install --user`.
fn user_packages() -> Vec<PathBuf> {
    let base = folders_in("PYTHONUSERBASE")
        .pop()
        .or_else(|| Some(folders_in("HOME").pop()?.join(".local")));
    let entries = base.iter().flat_map(|base| fs::read_dir(base.join("lib"))).flatten().flatten();
    entries.map(|entry| entry.path()).filter(|path| path.join("site-packages").is_dir()).collect()
}

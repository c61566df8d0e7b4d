//! Builds a solution of a Go lab. Its packages are copied into a module `lab`, so that the layouts of all years become
//! one. All lines keep their numbers.

mod hooks;

use std::collections::BTreeMap;
use std::fmt::Write;
use std::fs;
use std::path::Path;

use super::loops::Program;
use super::{go, overlay};
use crate::lab::{Lab, Layout, go_files};

macro_rules! adapter {
    ($($path:literal),*) => { [$(($path, include_str!(concat!("../../../adapter/lab/", $path)))),*] };
}

const ADAPTER: [(&str, &str); 16] = adapter![
    "kvtest1/names.go",
    "labrpc/calls.go",
    "labrpc/clerks.go",
    "labrpc/clients.go",
    "labrpc/codec.go",
    "labrpc/controllers.go",
    "labrpc/delays.go",
    "labrpc/disk.go",
    "labrpc/json.go",
    "labrpc/kv.go",
    "labrpc/node.go",
    "labrpc/service.go",
    "labrpc/show.go",
    "labrpc/votes.go",
    "tester1/annotations.go",
    "tester1/names.go"
];
/// The `main` of each key/value lab.
const ENTRIES: [(&str, &str); 5] = adapter![
    "entries/kvraft.go",
    "entries/kvraft1.go",
    "entries/kvsrv.go",
    "entries/kvsrv1.go",
    "entries/shardkv1.go"
];
/// The lab's packages, which are recognized under any prefix.
const PACKAGES: [&str; 5] = ["labrpc", "labgob", "raftapi", "tester1", "kvtest1"];
/// What only the tester's files contain.
const OF_TESTER: [&str; 6] = [
    "*testing.T",
    "type rfsrv struct",
    "type rsmSrv struct",
    "type Rfproxy struct",
    "tester.DaemonClnt",
    "*sockrpc.",
];
/// The files that are needed even if they look like the tester's.
const NEEDED: [&str; 2] = ["raft.go", "shardcfg.go"];
/// The constants of the tester that some solutions use.
const CONSTANTS: [&str; 4] = ["RaftElectionTimeout", "SnapShotInterval", "MAXLOGSIZE", "Gid"];
/// The first Go for WASI. Its language means the same as all earlier ones.
const OLDEST_GO: u32 = 21;
const OFFLINE: [(&str, &str); 7] = [
    ("GO111MODULE", "on"),
    ("GOFLAGS", "-mod=mod"),
    ("GONOPROXY", "none"),
    ("GOPROXY", "off"),
    ("GOSUMDB", "off"),
    ("GOTOOLCHAIN", "local"),
    ("GOWORK", "off"),
];

pub(super) fn build(folder: &Path) -> Result<Vec<u8>, String> {
    let layout = Layout::of(folder)?;
    // Errors must be about the student's own text.
    Copy::of(&layout, true).compile().or_else(|_| Copy::of(&layout, false).compile())
}

struct Copy<'a> {
    layout: &'a Layout,
    /// The lab's `go.mod`; empty up to 2020.
    manifest: String,
    files: BTreeMap<String, String>,
    /// The imported packages, by their folders in `src`.
    packages: Vec<String>,
    needs_modules: bool,
    /// Whether locks, loops and sends get their hooks.
    has_hooks: bool,
    locks: usize,
}

impl<'a> Copy<'a> {
    fn of(layout: &'a Layout, has_hooks: bool) -> Self {
        let beside = |name| {
            let mut folders = layout.source.ancestors().take(2);
            folders.find_map(|it| fs::read_to_string(it.join(name)).ok()).unwrap_or_default()
        };
        let mut copy = Self {
            layout,
            manifest: beside("go.mod"),
            files: ADAPTER.map(|(path, text)| (path.into(), text.into())).into(),
            packages: vec![layout.package.clone()],
            needs_modules: false,
            has_hooks,
            locks: 0,
        };
        let path = format!("entries/{}.go", layout.package);
        let entry = ENTRIES
            .iter()
            .find(|(name, _)| *name == path)
            .map(|(_, text)| copy.with_imports("", text));
        let tester = copy.add_package(&layout.package);
        let mut done = 1;
        while let Some(package) = copy.packages.get(done).cloned() {
            copy.add_package(&package);
            done += 1;
        }
        let main = entry.unwrap_or_else(|| copy.raft_entry(&tester));
        copy.files.extend([
            ("main.go".into(), main),
            ("go.mod".into(), copy.module()),
            ("go.sum".into(), beside("go.sum")),
        ]);
        copy
    }

    /// Adds a package without its tester, and returns the code of that.
    fn add_package(&mut self, package: &str) -> String {
        let is_kv = self.layout.lab != Lab::Raft;
        let is_own = package == self.layout.package || (is_kv && !PACKAGES.contains(&package));
        let mut files = go_files(&self.layout.source.join(package));
        // The adapter replaces these packages, except for the Persister.
        if ["labrpc", "tester1", "kvtest1"].contains(&package) {
            files.retain(|(name, _)| name == "persister.go");
        }
        let program = Program::of_lab(files.iter().map(|(_, text)| &**text));
        let mut tester = String::new();
        let mut clause = None;
        for (name, text) in files {
            let code = overlay::only_code(&text);
            let is_tester =
                is_own && !NEEDED.contains(&&*name) && OF_TESTER.iter().any(|it| code.contains(it));
            if is_tester || name.ends_with("_test.go") {
                tester += &code;
                continue;
            }
            // A file of `package main` beside the solution is excluded by a build tag.
            let declared = code.split_whitespace().nth(1).filter(|name| *name != "main");
            clause = clause.or(declared.map(|name| format!("package {name}\n")));
            let path = format!("{package}/{name}");
            let mut text = self.with_imports(package, &text);
            if self.has_hooks && is_kv {
                text = hooks::around_registrations(&text);
                if package.starts_with("raft") {
                    text = hooks::around_sends(&text);
                }
            }
            if self.has_hooks && is_own && name != "persister.go" {
                let place = if is_kv { &path } else { &name };
                text = hooks::before_locks(place, &text, &mut self.locks);
                text = overlay::rewrite(place, &text, self.files.len(), Some(&program))
                    .unwrap_or(text);
            }
            self.files.insert(path, text);
        }
        if let Some(clause) = clause {
            self.files.insert(format!("{package}/orrery.go"), clause + &declarations(&tester));
        }
        tester
    }

    /// The text with the paths of the module `lab`. What it imports is added to the packages.
    fn with_imports(&mut self, package: &str, text: &str) -> String {
        let mut text = text.to_string();
        for range in overlay::imports(&text).into_iter().rev() {
            if let Some(folder) = self.folder_of(&text[range.clone()], package) {
                text.replace_range(range, &format!("lab/{folder}"));
                if !self.packages.contains(&folder) {
                    self.packages.push(folder);
                }
            } else {
                self.needs_modules |= text[range].contains('.');
            }
        }
        text
    }

    /// The folder in `src` that `importer` means by this path, if any.
    fn folder_of(&self, path: &str, importer: &str) -> Option<String> {
        if let Some(known) = path.rsplit('/').next().filter(|name| PACKAGES.contains(name)) {
            return Some(known.into());
        }
        let folder = if path.starts_with('.') {
            let mut steps: Vec<&str> = importer.split('/').collect();
            for step in path.split('/').filter(|step| *step != ".") {
                if step == ".." { _ = steps.pop()? } else { steps.push(step) }
            }
            steps.join("/")
        } else if importer.is_empty() {
            // An entry has the paths of the copy already.
            path.strip_prefix("lab/")?.into()
        } else if let Some(module) = self.directive("module ") {
            path.strip_prefix(module)?.strip_prefix('/')?.trim_start_matches("src/").into()
        } else {
            // In a GOPATH, the path begins with the folders above the lab's packages. Those of the standard library are plain words.
            let first = path.split('/').next()?;
            let may_be_standard = first.chars().all(char::is_alphabetic) && !path.contains("src/");
            let inner = path.match_indices('/').map(|(slash, _)| &path[slash + 1..]);
            let mut suffixes = [path].into_iter().chain(inner.take_while(|_| !may_be_standard));
            suffixes.find(|suffix| self.has_folder(suffix))?.into()
        };
        self.has_folder(&folder).then_some(folder)
    }

    fn has_folder(&self, folder: &str) -> bool {
        crate::parameters::is_go_folder(&self.layout.source.join(folder))
    }

    fn directive(&self, start: &str) -> Option<&str> {
        self.manifest.lines().find_map(|line| line.strip_prefix(start)?.split_whitespace().next())
    }

    /// The version of Go stays, because it decides whether the rounds of a loop share its variables.
    fn module(&self) -> String {
        let minor = self.directive("go 1.").and_then(|rest| rest.split('.').next()?.parse().ok());
        let mut text = format!("module lab\ngo 1.{}\n", OLDEST_GO.max(minor.unwrap_or(0)));
        for line in self.manifest.lines().filter(|_| self.needs_modules) {
            if !["module ", "go ", "toolchain "].iter().any(|start| line.starts_with(start)) {
                text.extend([line, "\n"]);
            }
        }
        text
    }

    /// The `main` of the Raft lab. It treats snapshots as this `tester` does.
    fn raft_entry(&self, tester: &str) -> String {
        let package = &self.layout.package;
        let has_tester = self.files.contains_key("tester1/persister.go");
        let disk = if has_tester { "tester1" } else { package };
        let asks = tester.contains(".CondInstallSnapshot(");
        let skips = asks && !tester.contains("ingestSnap");
        format!(
            "package main\nimport \"lab/labrpc\"\nimport raft \"lab/{package}\"\nimport disk \"lab/{disk}\"\n\
             func main() {{ labrpc.Serve(labrpc.Tester{{{asks}, {skips}}}, disk.MakePersister(), raft.Make) }}\n"
        )
    }

    #[expect(clippy::disallowed_methods, reason = "the files of a build are temporary")]
    fn compile(&self) -> Result<Vec<u8>, String> {
        let failed = |error| format!("cannot copy the lab to a temporary folder: {error}");
        let scratch = tempfile::tempdir().map_err(failed)?;
        for (path, text) in &self.files {
            let path = scratch.path().join(path);
            path.parent().map_or(Ok(()), fs::create_dir_all).map_err(failed)?;
            fs::write(path, text).map_err(failed)?;
        }
        let mut command = go::command(scratch.path(), &["build", "-o=node.wasm"]);
        go::output(command.envs(OFFLINE), |errors| self.explain(errors))?;
        fs::read(scratch.path().join("node.wasm")).map_err(failed)
    }

    /// The compiler's errors, each with the line that it is about.
    fn explain(&self, errors: &str) -> String {
        let mut text = format!("your {} does not compile:", self.layout.title());
        for error in errors
            .lines()
            .filter(|line| !line.starts_with('#') && !line.starts_with("go: downloading"))
            .take(go::ERRORS)
        {
            let quoted = || {
                let mut parts = error.split(':');
                let file = fs::read_to_string(self.layout.source.join(parts.next()?)).ok()?;
                let number: usize = parts.next()?.parse().ok()?;
                Some(format!(
                    "\n  {number:>6} | {}",
                    file.lines().nth(number.checked_sub(1)?)?.trim()
                ))
            };
            text.extend(["\n  ", error, &quoted().unwrap_or_default()]);
        }
        if errors.contains("GOPROXY=off") {
            text += "\nOrrery downloads nothing: run `go mod download` in the lab first";
        } else if errors.contains("main.go:") && self.layout.lab != Lab::Raft {
            text +=
                "\nthe functions that the lab's tester calls must have the skeleton's signatures";
        } else if errors.contains("main.go:") {
            text +=
                "\n`Make`, `Start`, `GetState` and `MakePersister` must have the lab's signatures";
        }
        text
    }
}

/// The hooks of a package, and the constants of its `tester`.
fn declarations(tester: &str) -> String {
    let mut text = format!("import \"time\"\n{}var _ time.Duration\n", hooks::DECLARATIONS);
    for name in CONSTANTS {
        let mut lines =
            tester.lines().filter_map(|line| line.trim_start_matches("const").split_once('='));
        if let Some((_, value)) = lines.find(|(left, _)| left.trim() == name) {
            let _ = writeln!(text, "const {name} = {}", value.replace("tester.GRP0", "0"));
        }
    }
    text
}

//! What people have typed and stored keeps its meaning.
//!
//! `.ci/draw-commands` has run drawn commands with the program of each release, and has stored the results in
//! `tests/released/commands`. This test repeats them with today's code. A difference fails, unless `accepted.txt` there
//! gives its reason. `ORRERY_COMMANDS=FOLDER` takes the commands of another seed, and then only looks for breaks.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::Output;

use serde::Deserialize;
use serde_json::Value as Json;

use crate::support::{Folder, err, out, program};

/// The exit code of a command that is refused.
const REFUSED: i32 = 2;
/// The quick tests repeat one command in so many.
const QUICK_SAMPLE: usize = 25;
const THREADS: usize = 2;

/// A command, and what a release gave for it.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Stored {
    arguments: Vec<String>,
    /// The text of `drawn.toml`, if the command runs that file.
    file: Option<String>,
    exit: i32,
    scenario: Option<String>,
    token: Option<String>,
    /// The first digits of the run's digest.
    digest: Option<String>,
    recording: Option<PathBuf>,
    /// The number of faults that a sweep has planned.
    faults: Option<u64>,
    proposal: Option<Vec<String>>,
}

/// How today's code differs from a release.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Difference {
    /// `accepted.txt` can give a reason for it.
    Change(&'static str),
    /// No reason excuses it.
    Break(&'static str),
}

use Difference::{Break, Change};

/// One call of the program.
struct Call {
    output: Output,
    json: Json,
}

impl Call {
    fn of(folder: &Folder, arguments: &[String]) -> Self {
        let output = program().args(arguments).current_dir(&folder.current).output().unwrap();
        Self { json: serde_json::from_str(&out(&output)).unwrap_or_default(), output }
    }

    fn with_json(folder: &Folder, arguments: &[String]) -> Self {
        Self::of(folder, &[arguments, &["--json".into()]].concat())
    }

    fn exit(&self) -> Option<i32> {
        self.output.status.code()
    }

    fn has_note(&self) -> bool {
        !self.output.stderr.is_empty()
    }

    fn has_digest(&self, digits: &str) -> bool {
        self.json["digest"].as_str().is_some_and(|digest| digest.starts_with(digits))
    }
}

impl Stored {
    /// The command in one line, as `accepted.txt` has it.
    fn line(&self) -> String {
        let file =
            self.file.iter().map(|text| format!(" with {}", text.trim().replace('\n', "; ")));
        self.arguments.join(" ") + &file.collect::<String>()
    }

    /// `commands` is the folder with the recordings.
    fn differences(&self, folder: &Folder, commands: &Path) -> Vec<Difference> {
        if let Some(proposal) = &self.proposal {
            return Vec::from_iter(self.difference_of_proposal(folder, proposal));
        }
        if let Some(text) = &self.file {
            std::fs::write(folder.current.join("drawn.toml"), text).unwrap();
        }
        let of_recording = |path: &PathBuf| difference_of_recording(folder, &commands.join(path));
        let differences = [
            self.difference_of_command(folder),
            self.difference_of_token(folder),
            self.recording.as_ref().and_then(of_recording),
        ];
        differences.into_iter().flatten().collect()
    }

    fn difference_of_command(&self, folder: &Folder) -> Option<Difference> {
        let call = Call::with_json(folder, &self.arguments);
        if call.exit() == Some(REFUSED) {
            let is_typed = self.file.is_none();
            return Some(if is_typed { Change("refused") } else { Break("the file is refused") });
        }
        let families = call.json["ledger"].as_object().into_iter().flat_map(|it| it.values());
        let faults: u64 = families.filter_map(|family| family["planned"].as_u64()).sum();
        if faults == 0 && self.faults.is_some_and(|before| before > 0) {
            return Some(Change("no faults"));
        }
        if call.json["scenario"].as_str() != self.scenario.as_deref() {
            let is_said = call.has_note();
            return Some(Change(if is_said { "other scenario, noted" } else { "other scenario" }));
        }
        if self.faults.is_some_and(|before| before != faults) {
            return Some(Change("other faults"));
        }
        if self.digest.as_ref().is_some_and(|digest| !call.has_digest(digest)) {
            return Some(Change("other run"));
        }
        (call.exit() != Some(self.exit)).then_some(Change("other verdict"))
    }

    fn difference_of_token(&self, folder: &Folder) -> Option<Difference> {
        let call = Call::with_json(folder, &["run".into(), self.token.clone()?]);
        if call.exit() == Some(REFUSED) {
            Some(Break("the token is refused"))
        } else if call.has_digest(self.digest.as_ref()?) {
            None
        } else if err(&call.output).contains("can give another run") {
            Some(Change("token noted"))
        } else {
            Some(Break("the token gives another run in silence"))
        }
    }

    fn difference_of_proposal(&self, folder: &Folder, proposal: &[String]) -> Option<Difference> {
        let call = Call::of(folder, &self.arguments);
        if call.exit() != Some(self.exit) {
            return Some(Change("accepted"));
        }
        let message = err(&call.output).replace('\'', "");
        let Some(line) = message.lines().find(|line| line.trim_start().starts_with("try:")) else {
            // A message can still name the right spelling of each option that has one.
            let options = proposal.iter().filter(|word| word.starts_with("--"));
            let mut spellings = options.map(|option| format!("`{option} ")).peekable();
            let is_corrected =
                spellings.peek().is_some() && spellings.all(|it| message.contains(&it));
            return Some(Change(if is_corrected { "corrected in words" } else { "no proposal" }));
        };
        (!line.ends_with(&format!(" {}", proposal.join(" ")))).then_some(Change("other proposal"))
    }
}

fn difference_of_recording(folder: &Folder, path: &Path) -> Option<Difference> {
    let call = Call::with_json(folder, &["replay".into(), path.display().to_string()]);
    if call.json["same"] == true {
        None
    } else if call.json["corrections"].as_array().is_some_and(|named| !named.is_empty()) {
        Some(Change("recording names its correction"))
    } else if call.exit() == Some(REFUSED) {
        Some(Break("the recording is refused"))
    } else {
        Some(Break("the recording differs without a reason"))
    }
}

/// The stored commands of all releases in a folder, each after its release and its line: `0.1.6 run raft --crash`.
fn stored_in(commands: &Path) -> BTreeMap<String, Stored> {
    let mut all = BTreeMap::new();
    for entry in std::fs::read_dir(commands).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_str().unwrap();
        let Some(release) = name.strip_suffix(".jsonl") else { continue };
        for line in std::fs::read_to_string(&path).unwrap().lines() {
            let stored: Stored = serde_json::from_str(line).unwrap();
            all.insert(format!("{release} {}", stored.line()), stored);
        }
    }
    all
}

/// The differences of each command that has some.
fn differences_of<'a>(
    chosen: &[(&'a String, &Stored)],
    commands: &Path,
) -> BTreeMap<&'a str, Vec<Difference>> {
    let of_share = |first: usize| {
        let folder = Folder::private();
        let share = chosen.iter().skip(first).step_by(THREADS);
        let found =
            share.map(|(key, stored)| (key.as_str(), stored.differences(&folder, commands)));
        found.filter(|(_, differences)| !differences.is_empty()).collect::<Vec<_>>()
    };
    std::thread::scope(|scope| {
        let threads: Vec<_> = (0..THREADS).map(|it| scope.spawn(move || of_share(it))).collect();
        threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    })
}

/// The line of `accepted.txt` for a command with these differences.
fn listed(key: &str, differences: &[Difference]) -> String {
    let words: Vec<&str> = differences.iter().map(|(Change(word) | Break(word))| *word).collect();
    format!("{key} => {}", words.join("; "))
}

#[test]
#[expect(clippy::disallowed_methods, reason = "a switch of the test, no input of a run")]
#[expect(clippy::print_stdout, reason = "a person reads the differences of another seed")]
fn the_commands_of_earlier_releases_keep_their_meaning() {
    let other_seed = std::env::var_os("ORRERY_COMMANDS").map(PathBuf::from);
    let own = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released/commands");
    let commands = other_seed.clone().unwrap_or(own);
    let stored = stored_in(&commands);
    assert!(stored.len() > 300, "{} has only {} commands", commands.display(), stored.len());
    let step = if other_seed.is_some() { 1 } else { crate::size(QUICK_SAMPLE, 1) };
    let chosen: Vec<_> = stored.iter().step_by(step).collect();
    let found = differences_of(&chosen, &commands);

    let is_break = |difference: &Difference| matches!(difference, Break(_));
    let broken = found.iter().filter(|(_, differences)| differences.iter().any(is_break));
    let breaks: Vec<String> = broken.map(|(key, differences)| listed(key, differences)).collect();
    let found: BTreeSet<String> = found.iter().map(|(key, it)| listed(key, it)).collect();
    if other_seed.is_some() {
        println!("{}", Vec::from_iter(found).join("\n"));
        return assert!(breaks.is_empty(), "these are broken:\n{}", breaks.join("\n"));
    }

    let list = include_str!("released/commands/accepted.txt").lines();
    let accepted: BTreeSet<&str> =
        list.filter(|it| !it.is_empty() && !it.starts_with('#')).collect();
    let mut problems: Vec<String> = breaks.iter().map(|line| format!("broken: {line}")).collect();
    for line in found.iter().filter(|line| !accepted.contains(line.as_str())) {
        if !breaks.contains(line) {
            problems.push(format!("without a reason in accepted.txt: {line}"));
        }
    }
    for line in accepted.iter().filter(|line| !found.contains(**line)) {
        let key = line.split(" => ").next().unwrap_or_default();
        if !stored.contains_key(key) || chosen.iter().any(|(tried, _)| *tried == key) {
            problems.push(format!("accepted, but not what happens: {line}"));
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

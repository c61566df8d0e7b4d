//! Checks that every file in a folder of recorded histories gets the verdict that its manifest expects.
//!
//! The folder has data of other projects, so it is not part of this repository. `ORRERY_HISTORIES`
//! names it, and `.ci/release histories` runs the tests that need it.
//! The folder's `MANIFEST.tsv` has a line per file:
//! name, source (three columns), licence, format, model, expected verdict. The project's own small
//! files are judged wherever the tests run, by the table of `own_histories.rs`.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};

use orrery_check::file::{self, Asked};
use orrery_check::formats::{Format, literal};

/// Their sources call these files valid. Here they are unknown: the first has no read, and no
/// operation of the second succeeds.
const NOTHING_TO_JUDGE: [&str; 2] =
    ["elle-cli/jepsen__counter.edn", "knossos-cas-register/good__mongodb-v0-ack-rollback-10.edn"];

/// A question about a file, with its expected answer.
#[derive(Debug)]
struct Question {
    model: &'static str,
    consistency: Option<&'static str>,
    init: Option<&'static str>,
    settings: Vec<(&'static str, &'static str)>,
    holds: bool,
}

impl Question {
    fn new(model: &'static str, holds: bool) -> Self {
        Self { model, consistency: None, init: None, settings: Vec::new(), holds }
    }

    fn at(mut self, consistency: &'static str) -> Self {
        self.consistency = Some(consistency);
        self
    }

    fn from(mut self, init: &'static str) -> Self {
        self.init = Some(init);
        self
    }

    fn with(mut self, name: &'static str, value: &'static str) -> Self {
        self.settings.push((name, value));
        self
    }

    fn asked(&self) -> Asked {
        let mut asked = Asked::about(self.model);
        asked.options.consistency = self.consistency.map(str::to_owned);
        asked.options.initial = self.init.map(literal);
        let setting = |&(name, value): &(&str, &str)| (name.to_owned(), literal(value));
        asked.options.settings = self.settings.iter().map(setting).collect();
        asked
    }
}

/// Returns the verdicts in a text such as `RC=ok RA=bad`, by name.
fn verdicts(text: &str) -> BTreeMap<&str, bool> {
    let one = |word: &'_ str| -> Option<(usize, bool)> {
        let at = word.find('=')?;
        match &word[at + 1..] {
            "ok" | "True" => Some((at, true)),
            "bad" | "False" => Some((at, false)),
            _ => None,
        }
    };
    text.split_whitespace()
        .filter_map(|word| one(word).map(|(at, holds)| (&word[..at], holds)))
        .collect()
}

/// Returns the questions that the manifest asks about a file with this description of its model.
fn questions(path: &str, model: &str, expected: &str) -> Vec<Question> {
    let mut all = verdicts(expected);
    if expected.contains("so PC SI SER bad") {
        all.extend(["PC", "SI", "SER"].map(|level| (level, false)));
    }
    let named = |model: &'static str, names: &[(&str, &'static str)]| {
        let question = |&(name, consistency): &(&str, &'static str)| {
            Some(Question::new(model, *all.get(name)?).at(consistency))
        };
        names.iter().filter_map(question).collect::<Vec<_>>()
    };
    let is_valid = expected == "linearizable" || expected == "valid";
    // The folders of plain models say `linearizable` or `not-linearizable`.
    let plain = |name: &'static str| vec![Question::new(name, is_valid)];
    match model {
        "counter (bounds check)" => vec![Question::new("counter", is_valid).at("bounds")],
        "bank" => vec![Question::new("bank", is_valid)],
        "set-full" => vec![Question::new("set-full", is_valid)],
        "long-fork, group size 3" => {
            vec![Question::new("long-fork", is_valid).with("group", "3")]
        }
        "counter, init 0" => plain("counter"),
        "set, init empty" => plain("set"),
        "stack, init empty" => plain("stack"),
        "fifo-queue, init empty" => plain("queue"),
        "kv, init every key nil" => plain("kv"),
        // Knossos starts these registers at 0, but accepts any read of nil. In the good histories,
        // such reads come before the first write, so those registers were empty.
        _ if model.starts_with("cas-register, init 0") && is_valid => plain("cas-register"),
        _ if model.starts_with("cas-register, init 0") => {
            vec![Question::new("cas-register", is_valid).from("0")]
        }
        "cas-register, small domain, init nil" => {
            vec![Question::new("cas-register", is_valid).with("failed-cas", "differed")]
        }
        _ if model.starts_with("register, ") => plain("register"),
        _ if model.starts_with("kv get/put/append") => plain("kv"),
        _ if model.starts_with("cas-register, init nil;") => plain("cas-register"),
        _ if model.starts_with("multi-register {:x 0 :y 0}") => {
            vec![Question::new("multi-register", is_valid).from("{:x 0 :y 0}")]
        }
        _ if model.starts_with("kv-causal") => {
            named("causal", &[("CC", "CC"), ("CCv", "CCv"), ("CM", "CM")])
        }
        _ if model.starts_with("g-set, process = replica") => {
            // No replica of a set can reach a state with an element that nobody added.
            vec![Question::new(
                "convergence",
                all["convergent"] && !expected.contains("unexpected"),
            )]
        }
        _ if model.starts_with("session guarantees") => {
            let violated = expected.trim_start_matches("violates: ");
            let guarantee = |name: &'static str| {
                let holds = !violated.split([' ', ',']).any(|one| one == name);
                Question::new("sessions", holds).at(name).with("versions", "numbered")
            };
            ["RYW", "MR", "MW", "WFR"].map(guarantee).into()
        }
        _ if model.starts_with("list-append") => transactional("list-append", path, expected, &all),
        _ if model.starts_with("rw-register") => transactional("rw-register", path, expected, &all),
        _ => panic!("{path}: no question is known for the model `{model}`"),
    }
}

/// Returns the questions about a history of transactions.
fn transactional(
    model: &'static str,
    path: &str,
    expected: &str,
    all: &BTreeMap<&str, bool>,
) -> Vec<Question> {
    if all.is_empty() {
        // These are Elle's own files. Elle calls its example of registers valid, although a value is read
        // that nobody wrote. The manifest says so, and that a checker of such reads differs on purpose.
        assert!(expected.contains("invalid"), "{path}: {expected}");
        let level = if model == "list-append" { "strict-serializable" } else { "read-committed" };
        return vec![Question::new(model, false).at(level)];
    }
    let names = [
        ("strict-serializable", "strict-serializable"),
        ("serializable", "serializable"),
        ("snapshot-isolation", "snapshot-isolation"),
        // The levels of the papers include session order.
        ("RC", "strong-session-read-committed"),
        ("RA", "strong-session-read-atomic"),
        ("CC", "strong-session-causal"),
        ("PC", "strong-session-prefix"),
        ("SI", "strong-session-snapshot-isolation"),
        ("SER", "strong-session-serializable"),
    ];
    let question = |(name, consistency): (&str, &'static str)| {
        Some(Question::new(model, *all.get(name)?).at(consistency))
    };
    names.into_iter().filter_map(question).collect()
}

/// Returns whether a file satisfies the question, with its format, or why it was not judged.
fn answer(path: &Path, question: &Question) -> Result<(bool, Format), String> {
    let input = File::open(path).map_err(|error| error.to_string())?;
    let judged = file::judge(input, &question.asked()).map_err(|error| error.to_string())?;
    if let orrery_check::Finding::Violated(explanation) = &judged.report.finding
        && matches!(question.model, "list-append" | "rw-register")
    {
        assert!(explanation.window.len() <= 12, "{}: {explanation}", path.display());
    }
    match judged.verdict() {
        "holds" => Ok((true, judged.format)),
        "violated" => Ok((false, judged.format)),
        _ => Err(judged.report.finding.summary()),
    }
}

/// Returns the formats that the manifest means.
fn format(text: &str) -> &'static [Format] {
    match text {
        _ if text.starts_with("awdit") => &[Format::Awdit],
        _ if text.starts_with("plume") => &[Format::Plume],
        _ if text.starts_with("jsonl") => &[Format::Jsonl],
        _ if text.starts_with("jepsen-log") => &[Format::EtcdLog],
        _ if text.starts_with("edn") => &[Format::Edn, Format::KvLog],
        "json" => &[Format::ElleJson],
        _ => panic!("no such format: {text}"),
    }
}

/// The folder and its manifest.
#[expect(clippy::disallowed_methods, reason = "where files are is no part of a verdict")]
pub(crate) fn recorded_histories() -> (PathBuf, String) {
    let named = std::env::var_os("ORRERY_HISTORIES");
    let folder = PathBuf::from(named.expect("set ORRERY_HISTORIES to a folder of histories"));
    let manifest = fs::read_to_string(folder.join("MANIFEST.tsv"));
    (folder, manifest.expect("the folder in ORRERY_HISTORIES needs a MANIFEST.tsv"))
}

#[test]
#[ignore = "needs ORRERY_HISTORIES"]
fn recorded_histories_have_the_verdicts_of_their_manifest() {
    let (folder, manifest) = recorded_histories();
    let (mut wrong, mut asked) = (Vec::new(), 0);
    for line in manifest.lines().skip(1) {
        let columns: Vec<&str> = line.split('\t').collect();
        let [name, _, _, _, _, written, model, expected, ..] = *columns else {
            panic!("a line of the manifest has fewer columns than its head: {line}");
        };
        let path = folder.join(name);
        assert!(path.exists(), "the manifest names {name}, which is missing");
        for question in questions(name, model, expected) {
            asked += 1;
            if NOTHING_TO_JUDGE.contains(&name) {
                let reason = answer(&path, &question).expect_err(name);
                assert!(reason.contains("nothing was checked"), "{name}: {reason}");
                continue;
            }
            match answer(&path, &question) {
                Ok((holds, found)) => {
                    assert!(format(written).contains(&found), "{name} is no {found}");
                    if holds != question.holds {
                        wrong.push(format!(
                            "{name}: holds = {holds}, expected {expected}: {question:?}"
                        ));
                    }
                }
                Err(reason) => wrong.push(format!("{name}: {reason}: {question:?}")),
            }
        }
    }
    assert!(asked > 0, "the manifest names no file");
    assert!(wrong.is_empty(), "{} of {asked}:\n{}", wrong.len(), wrong.join("\n"));
}

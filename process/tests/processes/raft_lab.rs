//! MIT's Raft lab, with a program that has its interface.

use orrery_harness::{Registry, Verdict};
use orrery_process::lab::{Layout, Part, Rule, Trial, story};
use orrery_run::verdict::PropertyStatus;
use orrery_scenarios::Scenario;

use super::support::{Folder, ROOT};

const FIXTURE: &str = "process/tests/processes/go/lab";

/// For each mistake of the fixture: the rule that it violates, and a part of the facts or the story.
const TWINS: [(&str, &str); 18] = [
    ("No Panic", "[running] deliver at raft.go:"),
    ("No Deadlock", "[chan send] deliver at raft.go:"),
    ("Election Safety", "n2 becomes leader of term 1"),
    ("Terms Grow", "n1 enters term 0"),
    ("One Vote", "n2 votes for server 0 in term 1"),
    ("Durable Vote", "also votes for server 0"),
    ("Snapshot Matches", "its bytes are the snapshot of index 2"),
    ("Snapshots Advance", "the service is busy for 5ms"),
    ("Apply In Order", "skips an index"),
    ("State Machine Safety", "n2 applies command 152 at index 1"),
    ("Start Returns The Index", "| accepted 103"),
    ("Stored By A Majority", "log [1:102/1 2:103/1 3:101/1]"),
    ("Saved By A Majority", "it is missing on n2, n3"),
    ("Commit Is Final", "n2 can get the votes of n1, n3"),
    ("A Leader Is Elected", "n1 is candidate in term 1"),
    ("Everybody Catches Up", "n3 stays behind"),
    ("The Log Is Trimmed", "a Persister has no snapshot"),
    ("Start Returns The Index", "delayed for 5ms before the lock at raft.go:"),
];

#[test]
#[ignore = "needs Go"]
fn each_rule_holds_for_the_fixture_and_fails_for_its_twin() {
    let (path, subject) = (format!("{ROOT}/{FIXTURE}/twins.toml"), orrery_process::subject());
    let scenario = Scenario::from_text(&path, &std::fs::read_to_string(&path).unwrap()).unwrap();
    let registry = Registry::default().with(subject.clone());
    let run = |mistake: usize| {
        let setting = format!("mistake={mistake}").parse().unwrap();
        let case = scenario.case(&registry, None, &[setting], &[]).unwrap();
        (Trial::of(&subject, Part::Snapshots, &case).unwrap(), case)
    };
    let (Trial { report, properties, .. }, _) = run(0);
    assert_eq!(report.verdict, Verdict::Pass, "{:?}", report.violation);
    assert!(properties.iter().all(|it| it.status == PropertyStatus::Held), "{properties:?}");
    for harmless in [1, 2].map(|number| run(TWINS.len() + number).0.report) {
        assert_eq!(harmless.verdict, Verdict::Pass, "{:?}", harmless.violation);
    }
    for (mistake, (rule, part)) in (1..).zip(TWINS) {
        let (trial, case) = run(mistake);
        let failure = trial.report.violation.expect(rule);
        let text = [story(&subject, &case, &failure).unwrap(), failure.facts].concat().join("\n");
        assert_eq!((trial.report.verdict, &*failure.rule), (Verdict::Fail, rule), "{text}");
        assert!(text.contains(part) && Rule::named(rule).is_some(), "{rule}\n{text}");
    }
}

/// A folder with the fixture in `lab/src`, and with a tester that cannot be built.
fn lab(name: &str) -> Folder {
    let folder = Folder::new(name, FIXTURE);
    folder
        .write("raft/config.go", "package raft\nimport \"absent.example/it\"\nvar t *testing.T\n");
    folder.run("mkdir -p lab/src && mv raft go.mod lab/src", 0, &[]);
    folder
}

fn edit(folder: &Folder, file: &str, old: &str, new: &str) {
    let path = format!("lab/src/{file}");
    let text = folder.read(&path);
    assert!(text.contains(old), "{old}");
    folder.write(&path, &text.replace(old, new));
}

#[test]
#[ignore = "needs Go"]
fn a_failure_is_shrunk_and_reproduced_and_the_lab_stays_as_it_is() {
    let folder = lab("lab-2020");
    edit(&folder, "raft/raft.go", "6.5840/labrpc", "../labrpc");
    edit(&folder, "raft/raft.go", "choice: -1", "choice: -1, mistake: commitsAlone");
    let files = "find lab -type f -exec cksum {} +";
    let before = folder.run(&format!("rm lab/src/go.mod; {files}"), 0, &[]);
    let test = "export XDG_STATE_HOME=$PWD/state; cd lab/src/raft; orrery test --seeds 1";
    let parts = ["pass  elections", "fail  Stored By A Majority", "hint:", "note:", "debug it:"];
    let text = folder.run(test, 1, &parts);
    assert_eq!(text.matches("| accepted").count(), 1, "{text}");
    let again = text.lines().find_map(|line| line.strip_prefix("  reproduce:")).unwrap();
    folder.run(again, 1, &["it is missing on n2, n3"]);
    assert_eq!(folder.run(files, 0, &[]), before);
}

#[test]
#[ignore = "needs Go"]
fn the_failing_run_that_release_0_2_0_has_saved_still_fails() {
    let folder = lab("lab-released");
    edit(&folder, "raft/raft.go", "choice: -1", "choice: -1, mistake: commitsAlone");
    let saved = std::fs::read_to_string(format!("{ROOT}/tui/tests/released/0.2.0/go-lab.toml"));
    // The file names the folder of the lab, which is now the one that the program runs in.
    folder
        .write("lab/src/state/orrery/lab/log.toml", &saved.unwrap().replace("/tmp/lab/raft", "."));
    folder.run("orrery run lab/src/state/orrery/lab/log.toml", 1, &["it is missing on n2, n3"]);
}

#[test]
#[ignore = "needs Go"]
fn the_layout_since_2025_builds_without_its_tester() {
    let folder = lab("lab-2025");
    edit(&folder, "go.mod", "go 1.21", "go 1.21\nrequire absent.example/it v1.0.0");
    edit(&folder, "raft/persister.go", "package raft", "package tester");
    edit(&folder, "raft/raft.go", "*Persister", "*tester.Persister");
    edit(&folder, "raft/raft.go", "\"fmt\"", "// \"fmt\n\"6.5840/tester1\"");
    edit(
        &folder,
        "raft/raft.go",
        "fmt.Println(\"accepted\", command)",
        "tester.Annotate(``, ``, ``)",
    );
    folder.run("cd lab/src; mkdir tester1; mv raft/[cp]*.go tester1; mv raft raft1", 0, &[]);
    // The first seed has no faults, so no follower needs a snapshot.
    let parts = ["\"unknown\"", "no snapshot arrived", "\"failure\":null", "\"file\":null"];
    folder.run("cd lab; orrery test 3D --seeds 1 --json", 3, &parts);
}

#[test]
#[ignore = "needs Go"]
fn a_part_with_a_rule_that_was_not_checked_is_unknown() {
    let folder = lab("lab-unchecked");
    edit(&folder, "raft/raft.go", "RequestVote", "Canvass");
    let parts = ["unknown  elections", "not checked: One Vote"];
    folder.run("cd lab; orrery test elections --seeds 1", 3, &parts);
}

#[test]
#[ignore = "needs Go"]
fn bad_input_gets_one_clear_message() {
    let folder = lab("lab-2018");
    let refuses =
        |line: &str, part| folder.run(&format!("cd lab/src; rm -f go.mod; {line}"), 2, &[part]);
    refuses("orrery test votes", "it has elections, log, persistence, snapshots");
    refuses("program=$(command -v orrery); PATH= $program test", "install Go 1.21");
    edit(&folder, "raft/raft.go", "6.5840/labrpc", "labrpc");
    edit(&folder, "raft/raft.go", "go rf.run(peers, applyCh)", "rf.mistake = neverLeads");
    refuses("orrery test", "does nothing yet");
    edit(&folder, "raft/raft.go", "const boss = 1", "const boss = one");
    refuses("orrery test", "raft/raft.go:38:14: undefined: one\n      38 | const boss = one");
    edit(&folder, "raft/raft.go", "CommandValid", "IsCommand");
    refuses("orrery test", "from 2018 to 2026");
}

#[test]
#[ignore = "needs Go"]
fn a_module_with_goroutines_gets_its_journal_back() {
    Folder::new("go-journal", "process/tests/processes/go/journal").run(
        "orrery run restart.toml",
        0,
        &[],
    );
}

#[test]
#[ignore = "needs Go"]
fn a_crash_erases_only_a_vote_that_was_never_sent() {
    let folder = Folder::new("lab-crashes", "process/tests/processes/go/votes");
    folder.run("orrery run late-vote.toml", 0, &[]);
    folder.run("orrery run two-winners.toml", 1, &["a term has two leaders"]);
    folder.run("orrery run unsent-vote.toml", 0, &[]);
}

#[test]
#[ignore = "needs Go"]
fn a_lab_of_2017_runs_and_a_long_delay_exposes_its_stale_check() {
    let folder = format!("{ROOT}/process/tests/processes/go/relock");
    let layout = Layout::around(folder.as_ref()).unwrap().unwrap();
    let subject = orrery_process::subject();
    let registry = Registry::default().with(subject.clone());
    let violated = |part, seed| {
        let scenario = Scenario::from_text("drawn", &layout.scenario(part, seed)).unwrap();
        let case = scenario.case(&registry, None, &[], &[]).unwrap();
        let report = Trial::of(&subject, part, &case).unwrap().report;
        if report.verdict == Verdict::Fail { report.violation.map(|it| it.rule) } else { None }
    };
    assert_eq!(violated(Part::Elections, 0), None);
    assert_eq!(
        (2..30).find_map(|seed| violated(Part::Elections, seed)).unwrap(),
        "Election Safety"
    );
    assert_eq!(violated(Part::Log, 0).unwrap(), "Apply In Order");
}

#[test]
#[ignore = "needs Go"]
fn an_empty_snapshot_gets_one_line() {
    let folder = lab("lab-not-begun");
    let empty = ") Snapshot(int, []byte) {\n\t// Later.\n\n}\n\nfunc (rf *Raft) unused(";
    edit(&folder, "raft/raft.go", ") Snapshot(", empty);
    let parts = ["Testing your Raft in", "not begun: `Snapshot` is empty"];
    assert_eq!(folder.run("cd lab; orrery test 3D", 1, &parts).lines().count(), 2);
}

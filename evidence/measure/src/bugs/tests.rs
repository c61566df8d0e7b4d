#![allow(clippy::disallowed_methods, reason = "tests prepare files directly")]
use std::path::PathBuf;
use std::process::ExitCode;

use orrery_harness::Registry;

use super::table::{Options, table};
use crate::Result;

/// A registry with few protocols.
fn registry(protocols: &[&str]) -> Registry {
    let all = orrery_scenarios::registry();
    let subjects = protocols.iter().map(|name| all.get(name).expect("it is there").clone());
    subjects.fold(Registry::default(), Registry::with)
}

/// An empty folder of one test.
fn folder(name: &str) -> PathBuf {
    let path = std::env::temp_dir().join(format!("orrery-bugs-{name}-{}", std::process::id()));
    let _ = std::fs::remove_dir_all(&path);
    std::fs::create_dir_all(&path).expect("a folder for the test");
    path
}

struct Files {
    table: PathBuf,
    tokens: PathBuf,
    searches: PathBuf,
}

impl Files {
    fn new(name: &str) -> Self {
        let folder = folder(name);
        let [table, tokens, searches] =
            ["bugs.md", "tokens.txt", "bugs.md.searches.jsonl"].map(|name| folder.join(name));
        Self { table, tokens, searches }
    }

    fn make(&self, registry: &Registry, change: impl Fn(&mut Options)) -> Result<ExitCode> {
        let mut options = Options {
            table: self.table.clone(),
            tokens: Some(self.tokens.clone()),
            only: vec![],
            costs: false,
            fresh: false,
            bases: 3,
            limit: 40,
        };
        change(&mut options);
        table(registry, &options)
    }

    /// The cells of each row.
    fn rows(&self) -> Vec<Vec<String>> {
        let text = read(&self.table);
        let rows = text.lines().filter(|line| line.starts_with("| ")).skip(1);
        rows.map(|row| row.split('|').map(|cell| cell.trim().to_string()).collect()).collect()
    }
}

fn read(path: &PathBuf) -> String {
    std::fs::read_to_string(path).expect("the file was written")
}

#[test]
fn the_table_has_every_bug_with_its_medians() {
    let registry = registry(&["ping", "queue"]);
    let files = Files::new("whole");
    assert_eq!(files.make(&registry, |_| {}).expect("a table"), ExitCode::SUCCESS);
    let rows = files.rows();
    let ids: Vec<&str> = rows.iter().map(|row| row[1].as_str()).collect();
    assert_eq!(ids, ["H1", "J1", "J2", "J3"]);
    let shown: Vec<&str> = rows[0][2..=8].iter().map(String::as_str).collect();
    let summary = "counts the second pong of a node as an answer of another";
    let expected = ["ping", "E", summary, "`ping/lossy`", "random", "One Answer Each", "1"];
    assert_eq!(shown, expected);
    assert_eq!(read(&files.tokens).lines().count(), 4);
    // Three searches of each bug, and its smallest run.
    assert_eq!(read(&files.searches).lines().count(), 16);
}

#[test]
fn an_interrupted_table_goes_on_where_it_was() {
    let registry = registry(&["ping", "queue"]);
    let files = Files::new("interrupted");
    files.make(&registry, |_| {}).expect("a table");
    let table = read(&files.table);
    let searches = read(&files.searches);
    // As if the power had failed in the middle of the last line but two.
    let lines: Vec<&str> = searches.lines().collect();
    let cut = [&lines[..9].join("\n"), "\n", &lines[9][..30]].concat();
    std::fs::write(&files.searches, cut).expect("the file is ours");
    std::fs::remove_file(&files.table).expect("the file is ours");
    files.make(&registry, |_| {}).expect("a table");
    assert_eq!((read(&files.table), read(&files.searches)), (table, searches));
}

#[test]
fn a_search_whose_run_is_another_by_now_is_made_again() {
    let registry = registry(&["ping"]);
    let files = Files::new("changed");
    files.make(&registry, |_| {}).expect("a table");
    let table = read(&files.table);
    let searches = read(&files.searches);
    let place = searches.find("\"digest\":\"").expect("searches have digests") + 10;
    let wrong = [&searches[..place], "0000", &searches[place + 4..]].concat();
    std::fs::write(&files.searches, &wrong).expect("the file is ours");
    files.make(&registry, |_| {}).expect("a table");
    let first = searches.lines().next().expect("there are searches");
    assert_eq!(read(&files.searches), format!("{wrong}{first}\n"));
    assert_eq!(read(&files.table), table);
}

#[test]
fn one_bug_can_be_measured_alone() {
    let registry = registry(&["ping", "queue"]);
    let files = Files::new("only");
    files.make(&registry, |_| {}).expect("a table");
    let before = files.rows();
    let tokens = read(&files.tokens);
    let redo = |options: &mut Options| {
        options.only = vec![String::from("J2")];
        options.fresh = true;
        options.bases = 1;
    };
    files.make(&registry, redo).expect("a table");
    let after = files.rows();
    let rows_with_changes: Vec<usize> = (0..4).filter(|row| before[*row] != after[*row]).collect();
    // One search has another median number of events than three.
    assert_eq!((rows_with_changes, read(&files.tokens)), (vec![2], tokens));
    assert!(read(&files.table).contains(": 3 searches each"), "the other rows still have three");
    let searches = read(&files.searches);
    assert_eq!(searches.lines().filter(|line| line.contains("\"J2\"")).count(), 1);
    assert_eq!(searches.lines().count(), 14);
    let unknown = files.make(&registry, |options| options.only = vec![String::from("J9")]);
    let said = unknown.expect_err("there is no such bug").to_string();
    assert_eq!(said, "there is no bug `J9`: there are H1, J1, J2, J3");
}

#[test]
fn a_search_that_gives_up_is_printed_as_such_and_missed() {
    let registry = registry(&["raft"]);
    let files = Files::new("censored");
    let meant = |options: &mut Options| {
        options.only = vec![String::from("R2")];
        (options.bases, options.limit) = (2, 3);
    };
    // Bug R2 is one of those that a script finds at once and a search by seeds takes long for.
    assert_eq!(files.make(&registry, meant).expect("a table"), ExitCode::FAILURE);
    let rows = files.rows();
    let shown = |row: &Vec<String>| [3, 5, 6, 7, 8, 9].map(|cell| row[cell].clone());
    let script = ["M, missed", "`raft/forgetful-voter`", "script", "One Vote per Term", "1", "19"];
    let random = ["M, missed", "`raft/chaos`", "random", "nobody", "> 3 (0 of 2)", "-"];
    assert_eq!(shown(&rows[0]), script);
    assert_eq!(shown(&rows[1]), random);
}

#[test]
fn the_table_and_the_tokens_replace_no_other_file() {
    let registry = registry(&["ping"]);
    let files = Files::new("other");
    for path in [&files.table, &files.tokens] {
        std::fs::write(path, "my notes").expect("the folder is ours");
        files.make(&registry, |_| {}).expect_err("the file has another kind");
        assert_eq!(read(path), "my notes");
        std::fs::remove_file(path).expect("the file is ours");
    }
}

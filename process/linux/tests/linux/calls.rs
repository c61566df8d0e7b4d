//! Each program must print in a machine what it prints on real Linux. The folder `expected` stores that output.

use std::collections::BTreeSet;
use std::fs;
use std::sync::LazyLock;

use orrery_linux::Source;

use crate::engine::Run;
use crate::folder::Folder;

struct Comparison {
    differences: Vec<String>,
    /// The names of the calls that the tracer has seen.
    calls: BTreeSet<String>,
}

fn differences(real: &[String], run: &mut Run) -> Vec<String> {
    let simulated = run.lines_of(Source::Command);
    let mut found = vec![];
    for (real, simulated) in real.iter().zip(&simulated) {
        if real != simulated {
            found.push(format!("real      {real}\nsimulated {simulated}"));
        }
    }
    if real.len() != simulated.len() || run.end().is_some() {
        found.truncate(10);
        found.push(format!("it ends with {:?}, before {:?}", run.end(), real.get(simulated.len())));
        found.extend(run.machine.thread_waits());
    }
    found
}

fn stored_path(program: &str) -> String {
    format!("{}/tests/linux/expected/{program}.txt", env!("CARGO_MANIFEST_DIR"))
}

fn stored_output(program: &str) -> Vec<String> {
    fs::read_to_string(stored_path(program)).unwrap().lines().map(String::from).collect()
}

#[expect(clippy::disallowed_methods, reason = "a developer asks for the update")]
fn assert_host_prints_stored_output(program: &str) {
    let real = Folder::with(program).run_for_real(program);
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(stored_path(program), real.join("\n") + "\n").unwrap();
    }
    let stored = stored_output(program);
    let advice = "after an edit of the program, run this test with UPDATE_GOLDEN=1";
    for (real, stored) in real.iter().zip(&stored) {
        assert_eq!(real, stored, "{advice}");
    }
    assert_eq!(real.len(), stored.len(), "{advice}");
}

fn compare(program: &str) -> Comparison {
    let folder = Folder::with(program);
    let before = folder.snapshot();
    let mut spec = folder.spec(&format!("./{program}"));
    spec.shows_calls = true;
    let mut runs: Vec<_> = (1..=SEEDS).map(|seed| Run::with(spec.clone(), seed, vec![])).collect();
    assert!(folder.snapshot() == before, "a real file has changed");
    let real = stored_output(program);
    let shown = runs[0].lines_of(Source::Orrery);
    let calls = shown
        .iter()
        .filter_map(|line| line.split_once('(')?.0.rsplit(' ').next())
        .map(String::from)
        .collect();
    let mut all = runs.iter_mut().map(|run| differences(&real, run));
    Comparison { differences: all.find(|found| !found.is_empty()).unwrap_or_default(), calls }
}

/// Each gives the threads another order.
const SEEDS: u64 = 2;

macro_rules! programs {
    ($($name:ident)*) => {
        static ALL: &[&LazyLock<Comparison>] = &[$(&$name::RESULT),*];

        $(mod $name {
            use super::*;

            pub(super) static RESULT: LazyLock<Comparison> = LazyLock::new(|| compare(stringify!($name)));

            #[test]
            #[ignore = "needs tracing"]
            fn as_on_linux() {
                assert!(RESULT.differences.is_empty(), "{}", RESULT.differences.join("\n"));
            }

            #[test]
            #[ignore = "needs the host's kernel"]
            fn the_host_prints_the_stored_output() {
                assert_host_prints_stored_output(stringify!($name));
            }
        })*
    };
}

programs! {
    asynchronous clocks counters descriptors files folders futexes identity internet ipc mappings memory mounted optional pipes polling processes signals threads unix watches workers
}

#[test]
#[ignore = "needs tracing"]
fn each_call_of_the_table_is_made() {
    // The real one could take minutes, so it has a test of its own.
    let mut made = BTreeSet::from(["sync"]);
    // The other tests begin at the front. In the same order, this one would only wait for them.
    for comparison in ALL.iter().rev() {
        made.extend(comparison.calls.iter().map(String::as_str));
    }
    let table = include_str!("../../src/tracer/calls/mod.rs").split("Sysno::").skip(1);
    let names: BTreeSet<_> = table
        .filter_map(|rest| {
            rest.split(|letter: char| !letter.is_alphanumeric() && letter != '_').next()
        })
        .collect();
    assert!(names.contains("read"), "the table has moved");
    let untested: Vec<_> = names.difference(&made).collect();
    assert!(untested.is_empty(), "no program in tests/linux/programs calls {untested:?}");
}

#[test]
#[ignore = "needs tracing"]
fn sync_makes_all_files_durable() {
    let folder = Folder::new();
    let run = Run::of(folder.spec("mkdir -p a/b; echo old > a/b/c; sync; echo new > a/b/c"));
    assert_eq!(run.restart(folder.spec("cat a/b/c")).output(), ["old"]);
}

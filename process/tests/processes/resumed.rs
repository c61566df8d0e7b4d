//! A sweep counts the runs in its progress file only if the program and its data are the same.

use super::support::Folder;

const SWEEP: &str = "orrery sweep s.toml --seeds 0..2 --jobs 1 --progress s.sweep";

/// The folder `app` with a node that runs `statement` when it is imported. Commands start in that folder.
fn program(name: &str, statement: &str) -> Folder {
    let outer = crate::support::scratch(&format!("processes/resumed-{name}"));
    outer.write("outside.txt", "1");
    outer.write("app/data/deep.txt", "1");
    outer.write("app/rules.py", "");
    outer.write("app/orrery.py", include_str!("../../libraries/python/orrery.py"));
    let head = "import pathlib, orrery\nHERE = pathlib.Path(__file__).parent";
    outer.write("app/node.py", &format!("{head}\n{statement}\norrery.run(orrery.Node)"));
    let scenario = "format = 1\nprotocol = 'process'\ncommand = 'python3 node.py'\nnodes = 1\nstop_at = '1s'
        plan = [{ at = '1ms', request = { client = 'c1', operation = { type = 'get' } } }]\nclients.count = 1";
    outer.write("app/s.toml", scenario);
    Folder::at(outer.join("app"))
}

#[test]
#[ignore = "needs an optimised build"]
fn each_file_in_the_folder_counts_however_the_program_names_it() {
    let folder = program("files", "");
    folder.run(&format!("{SWEEP}; true"), 0, &[]);
    for (change, undo, name) in [
        ("echo 2 >data/deep.txt", "printf 1 >data/deep.txt", "data/deep.txt"),
        ("echo 'A = 1' >rules.py", ": >rules.py", "rules.py"),
        ("echo 1 >new.log", "rm new.log", "new.log"),
        ("mv rules.py ..", "mv ../rules.py .", "rules.py"),
    ] {
        folder.run(&format!("{change}; {SWEEP}"), 2, &[&format!("{name} has changed")]);
        folder.run(&format!("{undo}; {SWEEP}; true"), 0, &["has 2 of 2 runs"]);
    }
}

#[test]
fn what_orrery_writes_beside_the_program_does_not_count() {
    let folder = program("outputs", "");
    folder.run(&format!("{SWEEP} >first.txt; cp s.toml other.toml; cp s.sweep copy"), 0, &[]);
    folder.run(&format!("{SWEEP} >second.txt; true"), 0, &["has 2 of 2 runs"]);
}

#[test]
#[ignore = "needs Landlock"]
fn a_program_that_reads_elsewhere_is_run_again_unless_the_scenario_names_the_file() {
    let folder = program("outside", "(HERE.parent / 'outside.txt').read_text()");
    let again = folder.run(&format!("{SWEEP}; {SWEEP}; true"), 0, &["are made again"]);
    assert!(!again.contains("has 2 of 2 runs"), "{again}");

    let named = format!(r#"{SWEEP} --set "readable=['$PWD', '$PWD/../outside.txt']""#);
    folder.run(&format!("rm s.sweep; {named}; {named}; true"), 0, &["has 2 of 2 runs"]);
    folder.run(&format!("echo 2 >../outside.txt; {named}"), 2, &["outside.txt has changed"]);
}

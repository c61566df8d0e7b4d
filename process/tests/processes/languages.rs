//! The examples of each library run in turns, and as under Maelstrom.

use crate::processes::support::Folder;

fn examples_pass(folder: &Folder, [echo, broadcast, election]: [&str; 3]) {
    let run = |line: String| folder.run(&format!("orrery run {line} -q"), 0, &["pass"]);
    let faults = "--node-count 2 --rate 40 --time-limit 0.5 --set settle=2 --nemesis partition";
    run(format!("maelstrom/echo --command '{echo}' --node-count 1"));
    run(format!("maelstrom/broadcast --command '{broadcast}' {faults},kill"));
    run(format!(
        "maelstrom/broadcast --command '{broadcast}' {faults} --set real_time=true --set lag_limit=60s"
    ));
    run(format!("process/election --command '{election}' --seed 3"));
}

/// Runs the commands that `orrery new node` prints, up to the first run.
fn starter_passes(folder: &Folder, language: &str) {
    let text =
        folder.run(&format!("orrery new node mine --in {language}"), 0, &["build it:", "run it:"]);
    for (_, command) in text.lines().filter_map(|line| line.split_once(" it:")) {
        folder.run(command, 0, &[]);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn python() {
    examples_pass(
        &Folder::python("python"),
        ["python3 echo.py", "python3 broadcast.py", "python3 election.py"],
    );
}

#[test]
#[ignore = "needs Java"]
fn java() {
    let folder = Folder::new("java", "process/libraries/java");
    folder.run("javac -J-XX:TieredStopAtLevel=1 *.java", 0, &[]);
    examples_pass(&folder, ["java -cp . Echo", "java -cp . Broadcast", "java -cp . Election"]);
    starter_passes(&folder, "java");
}

#[test]
#[ignore = "needs Go"]
fn go() {
    let folder = Folder::new("go", "process/libraries/go");
    folder.run("go build -o bin/ ./...", 0, &[]);
    examples_pass(&folder, ["bin/echo", "bin/broadcast", "bin/election"]);
    starter_passes(&folder, "go");
}

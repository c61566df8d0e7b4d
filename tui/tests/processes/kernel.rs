//! The rules of the simulated kernel that need the engine, and their revisions.

use super::support::Folder;

fn folder(name: &str) -> Folder {
    Folder::new(&format!("kernel-{name}"), "tui/tests/processes/kernel")
}

#[test]
#[ignore = "needs tracing"]
fn files_of_an_earlier_release_keep_their_rules() {
    let folder = folder("released");
    folder.run(r#"cp "$ROOT"/tui/tests/released/linux-* ."#, 0, &[]);
    folder.run("orrery replay linux-roles.orrery", 0, &["the same"]);
    folder.run("orrery run linux-devices.toml --record r.orrery", 1, &["Programs Do Not Fail"]);
    folder.run("orrery replay r.orrery", 0, &["the same", "verdict fail"]);
    folder.run("orrery run linux-devices.toml --set kernel_revision=3 --set stop_at=1s", 0, &[]);
    folder.run(
        "orrery run linux-devices.toml --set kernel_revision=99",
        2,
        &["`kernel_revision` 2 to"],
    );
}

#[test]
#[ignore = "needs tracing"]
fn deadlines_keep_their_clock() {
    let folder = folder("deadlines");
    folder.run("cc -pthread deadlines.c -o deadlines", 0, &[]);
    folder.run("orrery run deadlines.toml --set jump=-3s --set wait=8", 0, &[]);
    folder.run("orrery run deadlines.toml --set jump=+3s --set wait=2", 0, &[]);
}

#[test]
#[ignore = "needs tracing"]
fn long_messages_split_between_machines() {
    let folder = folder("messages");
    folder.run("cc messages.c -o messages", 0, &[]);
    folder.run("orrery run messages.toml --set length=1400", 0, &[]);
    folder.run("orrery run messages.toml", 1, &["came in parts"]);
}

use orrery_sandbox::{Launch, Process, Reads, restricts_reads};

use crate::support::{Scratch, is_gap, line, shell, start};

fn reader(reads: Option<Reads>) -> Process {
    let script =
        r#"echo text >own; while read -r path; do head -c 1 "$path" >/dev/null; echo $?; done"#;
    let mut launch = Launch { reads, ..shell(script) };
    // Under root, a process can rely on reading only the files that its command names.
    launch.command.push(std::env::current_exe().unwrap().display().to_string());
    start(&launch)
}

fn can_read(process: &mut Process, path: &str) -> bool {
    process.send(path);
    line(process) == "0"
}

#[test]
fn reads_are_restricted_exactly_where_writes_are() {
    assert_eq!(restricts_reads(), !is_gap("writes"));
}

#[test]
#[ignore = "needs Landlock"]
fn restricted_reads_reach_only_the_named_paths() {
    assert!(restricts_reads());
    let (mine, other) = (Scratch::new(), Scratch::new());
    std::os::unix::fs::symlink(other.file("marks", "text"), mine.path("link")).unwrap();
    let mut free = reader(None);
    let reads = Reads { only: vec![mine.path("").into()], never: vec!["/usr/bin/tail".into()] };
    let mut restricted = reader(Some(reads));

    for path in ["own", &mine.file("source", "text"), "/usr/bin/env"] {
        assert!(can_read(&mut restricted, path), "{path}");
    }
    for path in [
        other.path("marks"),
        mine.path("link"),
        free.folder().join("own").display().to_string(),
        format!("/proc/{}/cmdline", std::process::id()),
        std::env::current_exe().unwrap().display().to_string(),
        String::from("/usr/bin/tail"),
    ] {
        assert!(can_read(&mut free, &path), "{path}");
        assert!(!can_read(&mut restricted, &path), "{path}");
    }
}

use std::time::Instant;

use orrery_sandbox::{Silence, wait_for_any};

use crate::support::{ending, eventually, launch, line, patience, shell, soon, start};

#[test]
fn bad_lines_do_not_spoil_later_ones() {
    let mut launch = shell(r"printf 'one\r\n\377\n%200000s\n%2000s\r\nhalf' x x; exit 3");
    launch.limits.line = 2000;
    let mut process = start(&launch);
    let mut next = || process.receive(patience());
    assert_eq!(next(), Ok("one".into()));
    assert_eq!(next(), Err(Silence::NotText { lossy: "\u{fffd}".into() }));
    assert_eq!(next(), Err(Silence::TooLong { start: " ".repeat(1024) }));
    assert_eq!(next().unwrap().len(), 2000);
    let end = Err(Silence::Ended { how: "exited with code 3".into(), partial: "half".into() });
    assert_eq!([next(), next()], [end.clone(), end]);
}

#[test]
fn half_a_line_can_be_completed() {
    let mut process = start(&shell(r"printf half; read _; printf ' more\n \n'"));
    eventually(|| {
        process.receive(Instant::now()) == Err(Silence::Timeout { partial: "half".into() })
    });
    assert!(process.has_output());
    process.send("");
    assert_eq!(line(&mut process), "half more");
    assert!(!process.has_output());
}

#[test]
fn every_end_is_described() {
    for (script, how) in [
        ("kill -s SEGV $$", "was killed by SIGSEGV"),
        ("sleep 100 & exit 1", "exited with code 1"),
        ("exec sleep 100 >&-", "closed its standard output"),
    ] {
        assert_eq!(ending(&mut start(&shell(script))), how);
    }
}

#[test]
fn sending_never_blocks() {
    let long = "0123456789".repeat(100_000);
    let mut cat = start(&launch(&["cat"]));
    cat.send(&long);
    cat.send("short");
    assert_eq!([line(&mut cat), line(&mut cat)], [long.as_str(), "short"]);

    let mut closed = start(&shell("exec <&-; echo"));
    line(&mut closed);
    closed.send(&long);
    assert_eq!(ending(&mut closed), "exited with code 0");

    let mut deaf = start(&launch(&["sleep", "100"]));
    (0..72).for_each(|_| deaf.send(&long));
    assert_eq!(ending(&mut deaf), "left more than 64 MiB of input unread");
}

#[test]
fn floods_do_not_defeat_the_deadline() {
    let mut process = start(&shell("cat /dev/zero >&2 & cat /dev/zero"));
    assert!(matches!(process.receive(patience()), Err(Silence::TooLong { .. })));
    assert!(matches!(process.receive(soon()), Err(Silence::Timeout { .. })));
}

#[test]
fn standard_error_keeps_its_end() {
    let mut process = start(&shell("printf %200000s end >&2; echo"));
    line(&mut process);
    assert_eq!(process.take_stderr(), format!("[earlier output is cut]\n{:>8192}", "end"));
    assert_eq!(process.take_stderr(), "");
}

#[test]
fn waiting_finds_lines_logs_and_ends() {
    let mut processes = ["cat", "cat >&2; :", "read _"].map(|script| start(&shell(script)));
    let mut processes = processes.each_mut();
    assert!(wait_for_any(&mut processes, soon()).is_empty());
    for index in 0..3 {
        processes[index].send("text");
        assert_eq!(wait_for_any(&mut processes, patience()), [index]);
        let _ = processes[index].receive(Instant::now());
        processes[index].take_stderr();
    }
    let deadline = soon();
    assert!(wait_for_any(&mut [], deadline).is_empty());
    assert!(Instant::now() >= deadline);
}

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use orrery_sandbox::Process;

use crate::support::{Scratch, launch, line, shell, start};

#[test]
fn errors_say_what_is_wrong() {
    let scratch = Scratch::new();
    let script = |name, text| {
        let path = scratch.file(name, text);
        fs::set_permissions(&path, Permissions::from_mode(0o755)).unwrap();
        path
    };
    for (program, expected) in [
        (String::new(), "is empty"),
        ("no-such-program".to_owned(), "not found on PATH"),
        (scratch.path("absent"), "not found; check the path"),
        (scratch.path(""), "is a directory"),
        (scratch.file("plain", "#!/bin/sh\n"), "chmod +x"),
        (script("bare", "print()\n"), "no shebang"),
        (script("windows", "#!/bin/sh\r\n"), "CRLF"),
        (script("marked", "\u{feff}#!/bin/sh\n"), "byte order mark"),
        (script("direct", "#!/no/such\n"), "interpreter `/no/such`"),
        (script("indirect", "#!/usr/bin/env no-such\n"), "interpreter `no-such`"),
    ] {
        let error = Process::start(&launch(&[&program])).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn few_variables_are_inherited() {
    let mut process = start(&shell(r#"echo "$PATH$CARGO_MANIFEST_DIR""#));
    assert_eq!(line(&mut process), std::env::var("PATH").unwrap());
}

#[track_caller]
fn assert_works(command: &[&str]) {
    let twin = Command::new(command[0]).args(&command[1..]).output().unwrap();
    let expected = String::from_utf8_lossy(&twin.stdout);
    let mut process = start(&launch(command));
    assert_eq!(line(&mut process), expected.lines().next().unwrap());
    assert!(!process.take_stderr().contains("JAVA_TOOL_OPTIONS"));
}

#[test]
fn python_works_under_the_default_limits() {
    assert_works(&["python3", "-c", "import asyncio; print(asyncio.run(asyncio.sleep(0)))"]);
}

#[test]
#[ignore = "needs Java"]
fn java_works_under_the_default_limits() {
    assert_works(&["java", "--version"]);
}

#[test]
#[ignore = "needs Node.js"]
fn node_js_works_under_the_default_limits() {
    assert_works(&["node", "-p", "1"]);
}

#[test]
#[ignore = "needs Go"]
fn go_works_under_the_default_limits() {
    assert_works(&["go", "version"]);
}

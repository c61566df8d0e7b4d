//! Real processes on Windows. They need Python. `packaging/wine` runs these tests on Linux.

#![cfg(windows)]
#![expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "processes are real")]

use std::fs;
use std::io::{self, BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use orrery_sandbox::{Cleanup, Launch, Process, Silence, gaps, wait_for_any};

/// Starts a child that keeps a file open, and prints the file's path. Windows cannot remove it while the child lives.
const FAMILY: &str = r#"import subprocess, sys
child = "import os, time; held = open('held', 'w'); print(os.path.abspath('held'), flush=True); time.sleep(300)"
subprocess.run([sys.executable, "-c", child], stdout=sys.stdout)"#;
const CAT: &str = "import sys\nfor line in sys.stdin: print(line, end='')";

fn launch(command: &[&str]) -> Launch {
    Launch { command: command.iter().map(ToString::to_string).collect(), ..Launch::default() }
}

fn python(script: &str) -> Process {
    Process::start(&launch(&["python3", "-uSc", script])).unwrap()
}

/// A deadline that only a failing test reaches.
fn patience() -> Instant {
    Instant::now() + Duration::from_mins(1)
}

fn soon() -> Instant {
    Instant::now() + Duration::from_millis(20)
}

#[track_caller]
fn line(process: &mut Process) -> String {
    let line = process.receive(patience());
    line.unwrap_or_else(|silence| panic!("{silence:?}: {}", process.take_stderr()))
}

#[track_caller]
fn ending(process: &mut Process) -> String {
    match process.receive(patience()) {
        Err(Silence::Ended { how, .. }) => how,
        other => panic!("{other:?}: {}", process.take_stderr()),
    }
}

#[test]
fn text_is_utf_8_without_carriage_returns() {
    let mut process =
        python("import sys; text = input(); print(text, file=sys.stderr); print(text)");
    process.send("日本 ✓");
    assert_eq!(line(&mut process), "日本 ✓");
    assert_eq!(process.take_stderr(), "日本 ✓\n");
}

#[test]
fn standard_error_arrives_with_the_line_that_follows_it() {
    let mut process = python("import os\nwhile True: os.write(2, input().encode()); print()");
    for turn in 0..500 {
        process.send(&turn.to_string());
        line(&mut process);
        assert_eq!(process.take_stderr(), turn.to_string());
    }
}

#[test]
fn standard_error_keeps_its_end() {
    let mut process = python("import sys; sys.stderr.write('end'.rjust(200000)); print()");
    line(&mut process);
    assert_eq!(process.take_stderr(), format!("[earlier output is cut]\n{:>8192}", "end"));
    assert_eq!(process.take_stderr(), "");
}

#[test]
fn the_end_follows_all_lines() {
    let mut process =
        python("import os; print('line\\n' * 50000, end='half', flush=True); os._exit(3)");
    (0..50_000).for_each(|_| assert_eq!(line(&mut process), "line"));
    let end = Silence::Ended { how: "exited with code 3".into(), partial: "half".into() };
    assert_eq!(process.receive(patience()), Err(end));
}

#[test]
fn every_end_is_described() {
    for (script, how) in [
        ("import os; os._exit(0xC0000005 - 2**32)", "was ended by an access violation"),
        (
            "import subprocess as s, sys; s.Popen([sys.executable, '-c', 'input()'], stdin=0, stdout=1); sys.exit(1)",
            "exited with code 1",
        ),
    ] {
        assert_eq!(ending(&mut python(script)), how);
    }
}

#[test]
fn sending_never_blocks() {
    let long = "0123456789".repeat(100_000);
    let mut cat = python(CAT);
    cat.send(&long);
    cat.send("short");
    assert_eq!([line(&mut cat), line(&mut cat)], [long.as_str(), "short"]);

    let mut deaf = python("import time; time.sleep(300)");
    (0..72).for_each(|_| deaf.send(&long));
    assert_eq!(ending(&mut deaf), "left more than 64 MiB of input unread");
}

#[test]
fn floods_do_not_defeat_the_deadline() {
    let mut process =
        python("import os\nwhile True: os.write(1, b'x' * 60000); os.write(2, b'y' * 60000)");
    assert!(matches!(process.receive(patience()), Err(Silence::TooLong { .. })));
    assert!(matches!(process.receive(soon()), Err(Silence::Timeout { .. })));
    assert!(process.take_stderr().ends_with('y'));
}

#[test]
fn waiting_finds_lines_logs_and_ends() {
    let scripts = [CAT, "import os; os.write(2, input().encode()); input()", "input()"];
    let mut processes = scripts.map(python);
    let mut processes = processes.each_mut();
    assert!(wait_for_any(&mut processes, soon()).is_empty());
    for index in 0..3 {
        processes[index].send("text");
        assert_eq!(wait_for_any(&mut processes, patience()), [index]);
        let _ = processes[index].receive(soon());
        processes[index].take_stderr();
    }
}

#[test]
fn dropping_cleans_up() {
    let mut process = python(FAMILY);
    let (held, folder) = (line(&mut process), process.folder());
    assert!(fs::remove_file(held).is_err());
    drop(process);
    assert!(!folder.parent().unwrap().exists());
}

#[test]
#[ignore = "another test runs it as a program of its own"]
fn host() {
    if std::env::var_os("SANDBOX_HOST").is_some() {
        let mut process = python(FAMILY);
        writeln!(io::stderr(), "{}", line(&mut process)).unwrap();
        ending(&mut process);
    }
}

#[test]
fn descendants_end_when_the_host_is_killed() {
    let mut host = Command::new(std::env::current_exe().unwrap())
        .args(["--ignored", "--exact", "host"])
        .env("SANDBOX_HOST", "1")
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let held = BufReader::new(host.stderr.take().unwrap()).lines().next().unwrap().unwrap();
    let _cleanup = Cleanup::of(Path::new(&held).ancestors().nth(2).unwrap()).unwrap();
    assert!(fs::remove_file(&held).is_err());
    host.kill().unwrap();
    host.wait().unwrap();
    let deadline = patience();
    while fs::remove_file(&held).is_err() {
        assert!(Instant::now() < deadline, "the child lives on");
        std::thread::sleep(Duration::from_millis(10));
    }
}

#[test]
fn reset_empties_the_folder_and_keeps_the_given_files() {
    let script =
        "import os, tempfile; os.mkdir(tempfile.gettempdir() + '/made'); print(os.listdir())
input(); print(os.listdir(), open(os.environ['GIVEN'] + '/lib/file').read(), os.getenv('CARGO'))";
    let mut launch = launch(&["python3", "-uSc", script]);
    launch.files.push(("lib/file", "given"));
    launch.environment.push(("GIVEN".to_owned(), "{files}".to_owned()));
    let mut process = Process::start(&launch).unwrap();
    assert_eq!(line(&mut process), "['made']");
    process.reset();
    process.send("");
    assert_eq!(line(&mut process), "[] given None");
    assert!(gaps()[0].contains("the network, files"));
}

#[test]
fn scripts_start_and_errors_say_what_is_wrong() {
    let folder = std::env::temp_dir().join(format!("sandbox é {}", std::process::id()));
    fs::create_dir(&folder).unwrap();
    let _cleanup = Cleanup::of(&folder).unwrap();
    let path = |name: &str| folder.join(name).display().to_string();
    let file = |name: &str, text: &str| {
        fs::write(path(name), text).unwrap();
        path(name)
    };
    file("batch.cmd", "@echo started\r\n");
    for program in [
        file("node.PY", "print('started')"),
        file("node", "#!/usr/bin/env python3\r\nprint('started')"),
        path("batch"),
    ] {
        assert_eq!(line(&mut Process::start(&launch(&[&program])).unwrap()), "started");
    }
    for (program, expected) in [
        (String::new(), "is empty"),
        ("no-such-program".to_owned(), "not found on PATH"),
        (path("absent"), "not found; check the path"),
        (path(""), "is a directory"),
        (file("node.rb", "#!/usr/bin/env ruby\n"), "write its interpreter"),
    ] {
        let error = Process::start(&launch(&[&program])).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}

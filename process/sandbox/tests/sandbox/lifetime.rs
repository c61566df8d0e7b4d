use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};

use rustix::process::{Pid, Signal, kill_process, kill_process_group, test_kill_process};

use crate::support::{eventually, launch, line, shell, start, unisolated};

/// Leaves an orphan that ignores signals. Prints its ID, that of the shell, and the folder.
const FAMILY: &str = r#"trap '' HUP INT TERM
echo "$(sleep 100 >/dev/null 2>&1 & echo $!) $$ $PWD""#;

fn family() -> orrery_sandbox::Process {
    start(&shell(&format!("mkdir -m 300 locked; : >locked/file; {FAMILY}; exec sleep 100")))
}

fn parse(report: &str) -> ([Pid; 2], &Path) {
    let mut words = report.trim().splitn(3, ' ');
    let mut pid = || Pid::from_raw(words.next().unwrap().parse().unwrap()).unwrap();
    ([pid(), pid()], Path::new(words.next().unwrap()))
}

fn is_running(pid: Pid) -> bool {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    test_kill_process(pid).is_ok() && !status.contains("zombie")
}

fn assert_cleans_up(report: &str, end: impl FnOnce()) {
    let (pids, folder) = parse(report);
    assert!(pids.into_iter().all(is_running) && folder.exists());
    end();
    eventually(|| !pids.into_iter().any(is_running) && !folder.parent().unwrap().exists());
}

#[test]
fn without_isolation_an_orphan_survives() {
    let ([orphan, _], _) = parse(&unisolated(&shell(FAMILY)));
    assert!(is_running(orphan));
    kill_process(orphan, Signal::KILL).unwrap();
}

#[test]
fn dropping_cleans_up() {
    let mut process = family();
    assert_cleans_up(&line(&mut process), || drop(process));
}

#[test]
#[ignore = "another test runs it as a program of its own"]
fn host() {
    if std::env::var_os("SANDBOX_HOST").is_some() {
        let mut process = family();
        writeln!(io::stderr(), "{}", line(&mut process)).unwrap();
        io::stdin().lines().next();
        std::process::exit(0);
    }
}

#[test]
fn every_end_of_the_host_cleans_up() {
    // The link works even for a user who may not enter the build folder.
    let link = Path::new("/proc/self/exe");
    let program = if link.exists() { link.into() } else { std::env::current_exe().unwrap() };
    for signal in [None, Some(Signal::INT), Some(Signal::KILL)] {
        let mut host = Command::new(&program)
            .args(["--ignored", "--exact", "lifetime::host"])
            .env("SANDBOX_HOST", "1")
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let report = BufReader::new(host.stderr.take().unwrap()).lines().next().unwrap().unwrap();
        assert_cleans_up(&report, || {
            if let Some(signal) = signal {
                kill_process_group(Pid::from_child(&host), signal).unwrap();
            }
            host.stdin = None;
        });
        host.wait().unwrap();
    }
}

#[test]
fn a_process_outlives_the_thread_that_started_it() {
    let mut process = std::thread::spawn(|| start(&launch(&["cat"]))).join().unwrap();
    process.send("alive");
    assert_eq!(line(&mut process), "alive");
}

#[test]
fn reset_empties_the_folder_and_keeps_the_given_files() {
    let mut launch = shell(
        r#"mkdir -m 300 locked; : >locked/file; ln -s "$GIVEN" link; echo $(ls -A)
        read _; ls -A; cat "$GIVEN/lib/file""#,
    );
    launch.files.push(("lib/file", "given\n"));
    launch.environment.push(("GIVEN".to_owned(), "{files}".to_owned()));
    let mut process = start(&launch);
    assert_eq!(line(&mut process), "link locked");
    process.reset();
    process.send("");
    assert_eq!(line(&mut process), "given");
}

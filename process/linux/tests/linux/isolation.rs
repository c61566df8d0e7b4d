//! Programs reach nothing real, and end with their machine.

use std::io::{BufRead, BufReader, ErrorKind, Write, stdin, stdout};
use std::net::{TcpListener, UdpSocket};
use std::os::unix::fs::symlink;
use std::os::unix::net::UnixListener;
use std::process::{Command, Stdio};
use std::time::Duration;

use crate::engine::Run;
use crate::folder::{Folder, spec_in};

#[test]
#[ignore = "needs tracing"]
fn processes_hold_no_real_descriptor_and_end_with_their_machine() {
    let folder = Folder::with("deeds");
    let run = Run::of(folder.spec("./deeds linger"));
    assert_eq!(run.output(), ["ready", "ready"]);
    let processes = folder.processes();
    assert_eq!(processes.len(), 2);
    for process in &processes {
        assert_eq!(process.join("fd").read_dir().unwrap().count(), 0);
    }
    drop(run);
    assert!(!processes.iter().any(|process| process.exists()));
}

/// The test starts itself again, to have a process that it can kill.
#[test]
#[expect(clippy::disallowed_methods, reason = "these processes are real")]
#[ignore = "needs tracing"]
fn processes_end_when_orrery_is_killed() {
    const FOLDER: &str = "ORRERY_TEST_FOLDER";
    if let Some(folder) = std::env::var_os(FOLDER) {
        let _run = Run::of(spec_in(folder.as_ref(), "./deeds linger"));
        writeln!(stdout(), "\nstarted").unwrap();
        stdin().lines().next();
        return;
    }
    let folder = Folder::with("deeds");
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--ignored", "processes_end_when_orrery_is_killed"]).env(FOLDER, folder.path());
    let mut orrery = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    assert!(
        BufReader::new(orrery.stdout.as_mut().unwrap())
            .lines()
            .any(|line| line.unwrap() == "started")
    );
    assert_eq!(folder.processes().len(), 2);
    orrery.kill().unwrap();
    orrery.wait().unwrap();
    for _ in 0..3_000 {
        if folder.processes().is_empty() {
            return;
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    panic!("{:?} still run", folder.processes());
}

#[test]
#[ignore = "needs tracing"]
fn real_listeners_see_nothing() {
    let folder = Folder::with("deeds");
    let tcp = TcpListener::bind("127.0.0.1:0").unwrap();
    let udp = UdpSocket::bind("127.0.0.1:0").unwrap();
    let unix = UnixListener::bind(folder.path().join("socket")).unwrap();
    let ports = [tcp.local_addr(), udp.local_addr()].map(|address| address.unwrap().port());
    let command = format!("deeds knock {} {}", ports[0], ports[1]);
    assert_eq!(
        Run::of(folder.spec(&format!("./{command}"))).output(),
        ["tcp -1", "udp 1", "unix -1"]
    );
    tcp.set_nonblocking(true).unwrap();
    udp.set_nonblocking(true).unwrap();
    unix.set_nonblocking(true).unwrap();
    assert_eq!(tcp.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
    assert_eq!(udp.recv(&mut [0]).unwrap_err().kind(), ErrorKind::WouldBlock);
    assert_eq!(unix.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
    assert_eq!(folder.run_for_real(&command), ["tcp 0", "udp 1", "unix 0"]);
}

#[test]
#[ignore = "needs tracing"]
fn no_path_leads_out_of_what_a_machine_sees() {
    let folder = Folder::new();
    let other = Folder::new();
    let name = other.path().file_name().unwrap().display();
    let outside = other.path().display();
    symlink(other.path(), folder.path().join("absolute")).unwrap();
    symlink(format!("../{name}"), folder.path().join("relative")).unwrap();
    symlink("real/one", folder.path().join("hidden")).unwrap();
    let mut spec = folder.spec(&format!(
        "ln -s {outside} own
        mv real moved
        for file in absolute/real/a relative/real/a own/real/a {outside}/real/a ../{name}/real/a \
            /usr/..{outside}/real/a hidden/x real/one/x moved/one/x moved/two/x
        do
            if true < $file; then echo $file; fi
            echo changed > $file
        done 2> /dev/null"
    ));
    spec.hidden = vec![folder.path().join("real/one")];
    let before = [folder.snapshot(), other.snapshot()];
    assert_eq!(Run::of(spec.clone()).output(), ["moved/two/x"]);
    spec.command = "ls real | grep o; test -e hidden/x || test -e real/one/x || echo unseen".into();
    assert_eq!(Run::of(spec).output(), ["two", "unseen"]);
    assert_eq!([folder.snapshot(), other.snapshot()], before);
}

#[test]
#[ignore = "needs tracing"]
fn synced_changes_of_real_files_outlast_restarts() {
    let folder = Folder::new();
    let before = folder.snapshot();
    let mut run = Run::of(folder.spec("cd real; rm -r a one; mv b z; echo + >> c; sync . c"));
    assert!(run.output().is_empty());
    // The unsynced file makes the second restart read an image.
    for _ in 0..3 {
        run = run.restart(folder.spec("cd real; echo *; cat z c; echo > unsynced"));
        assert_eq!(run.output(), ["c d e f g link two z", "bc+"]);
    }
    assert_eq!(folder.snapshot(), before);
}

#[test]
#[ignore = "needs tracing"]
fn a_power_failure_undoes_unsynced_changes_of_real_files() {
    let folder = Folder::new();
    let run = Run::of(folder.spec("cd real; rm a; mv b z; mv link l; echo + >> c"));
    let run = run.restart(folder.spec("cd real; echo *; cat a b c; echo"));
    assert_eq!(run.output(), ["a b c d e f g link one two", "abc"]);
}

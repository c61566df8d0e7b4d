use std::fs;
use std::net::{TcpListener, UdpSocket};
use std::os::unix::fs::MetadataExt;
use std::os::unix::net::{UnixDatagram, UnixListener};

use crate::support::{Scratch, is_gap, line, python, shell, start, unisolated};

/// The Python statement fails in isolation, unless the gap is reported. It succeeds outside.
#[track_caller]
fn assert_refused(topic: &str, statement: &str) {
    let attempt = python(&format!(
        "import os\nfrom _socket import *\ntry: {statement}; print('done')\nexcept OSError: print('refused')"
    ));
    if is_gap(topic) {
        assert_eq!(line(&mut start(&attempt)), "done", "{statement}");
    } else {
        assert_eq!(line(&mut start(&attempt)), "refused", "{statement}");
        assert_eq!(unisolated(&attempt), "done", "{statement}");
    }
}

#[test]
fn loopback_is_out_of_reach() {
    let tcp = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = tcp.local_addr().unwrap().port();
    assert_refused("network", &format!("socket().connect(('127.0.0.1', {port}))"));
    let udp = UdpSocket::bind("127.0.0.1:0").unwrap();
    let port = udp.local_addr().unwrap().port();
    assert_refused(
        "network",
        &format!("socket(type=SOCK_DGRAM).sendto(b'x', ('127.0.0.1', {port}))"),
    );
}

#[test]
fn named_sockets_are_out_of_reach() {
    let scratch = Scratch::new();
    let (stream, datagram) = (scratch.path("stream"), scratch.path("datagram"));
    let _servers = (UnixListener::bind(&stream).unwrap(), UnixDatagram::bind(&datagram).unwrap());
    assert_refused("network", &format!("socket(AF_UNIX).connect('{stream}')"));
    assert_refused(
        "network",
        &format!("socketpair(AF_UNIX, SOCK_DGRAM)[0].sendto(b'x', '{datagram}')"),
    );
}

#[test]
fn other_files_cannot_be_written() {
    for statement in [
        "open(path, 'a')",
        "open(path + '.new', 'x')",
        "os.remove(path)",
        "os.rename(path, 'mine')",
        "os.link(path, 'mine')",
        "os.symlink(path, 'mine'); open('mine', 'a')",
    ] {
        let scratch = Scratch::new();
        assert_refused(
            "writes",
            &format!("path = '{}'; {statement}", scratch.file("file", "text")),
        );
    }
}

#[test]
#[ignore = "needs Landlock"]
fn other_files_cannot_be_truncated() {
    let scratch = Scratch::new();
    assert_refused("truncation", &format!("os.truncate('{}', 0)", scratch.file("file", "text")));
}

#[test]
#[ignore = "needs seccomp"]
fn other_files_keep_their_metadata() {
    let scratch = Scratch::new();
    let path = scratch.file("file", "text");
    let change =
        python(&format!("import os; os.chmod('{path}', 0); os.utime('{path}', (0, 0)); print()"));
    let changed = || fs::metadata(&path).map(|file| [file.mode() == 0o100_000, file.mtime() == 0]);
    line(&mut start(&change));
    assert_eq!(changed().unwrap(), [false; 2]);
    unisolated(&change);
    assert_eq!(changed().unwrap(), [true; 2]);
}

#[test]
fn the_host_and_other_nodes_are_out_of_reach() {
    let mut other = start(&shell("echo $$; pwd; read _"));
    assert_refused("signals", &format!("os.kill({}, 0)", std::process::id()));
    assert_refused("signals", &format!("os.kill({}, 0)", line(&mut other)));
    assert_refused("writes", &format!("open('{}/file', 'w')", line(&mut other)));
}

#[test]
fn the_process_group_cannot_be_left() {
    assert_refused("daemons", "os.setsid()");
    assert_refused("daemons", "os.setpgid(0, 0)");
}

#[test]
fn its_own_folder_children_and_streams_are_usable() {
    let mut process = start(&shell(
        r#"set -e; test "$TMPDIR" = "$PWD"; sleep 60 & kill $!
        echo text >a; mkdir b; cp -p a b/c; mv b/c d
        echo >/dev/null; echo log >/dev/stderr; cat d >/dev/stdout"#,
    ));
    assert_eq!(line(&mut process), "text");
    assert!(process.take_stderr().contains("log\n"));
}

#[cfg(target_os = "linux")]
#[test]
#[ignore = "needs root"]
fn file_modes_hold_under_root() {
    use std::os::unix::fs::PermissionsExt;

    let scratch = Scratch::new();
    let private = scratch.file("private", "text");
    fs::set_permissions(&private, fs::Permissions::from_mode(0o600)).unwrap();
    let script = r#"awk '/^CapPrm/ { print $2; exit }' /proc/self/status; read -r path; cat "$path" || echo refused"#;
    let mut plain = shell(script);
    // Cargo names libraries below `/root` there, and a process keeps the right to read what it needs.
    plain.environment.push((String::from("LD_LIBRARY_PATH"), String::new()));
    let mut plain = start(&plain);
    plain.send(&private);
    assert_eq!([line(&mut plain), line(&mut plain)], ["0000000000000000", "refused"]);

    let mut naming = shell(script);
    naming.command.push(private);
    let capabilities = u64::from_str_radix(&line(&mut start(&naming)), 16).unwrap();
    assert_eq!(capabilities & !rustix::thread::CapabilitySet::DAC_READ_SEARCH.bits(), 0);
}

/// The kernel treats root differently, so root runs the tests again as an ordinary user.
#[cfg(target_os = "linux")]
#[test]
#[ignore = "needs root and seccomp and /proc"]
fn an_ordinary_user_is_isolated_too() {
    use std::os::unix::process::CommandExt;

    use landlock::{CompatLevel, Compatible, Ruleset, RulesetAttr, Scope};

    const NOBODY: u32 = 65534;
    let mut command = std::process::Command::new("/proc/self/exe");
    command.args(["--include-ignored", "isolation::", "lifetime::", "limits::"]);
    command.args(["--skip=cpu_time", "--skip=under_root", "--skip=an_ordinary_user"]);
    if is_gap("writes") {
        command.arg("--skip=cannot_be_truncated");
    }
    let ruleset = Ruleset::default().set_compatibility(CompatLevel::HardRequirement);
    if ruleset.scope(Scope::Signal).is_err() {
        command.arg("--skip=a_recent_kernel");
    }
    command.uid(NOBODY).gid(NOBODY).current_dir("/").env_remove("TMPDIR");
    let output = command.output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
}

/// The other tests accept a reported gap, so this one keeps a bug from passing as one.
#[cfg(target_os = "linux")]
#[test]
#[ignore = "needs Landlock 6"]
fn a_recent_kernel_has_no_gaps() {
    // Whether root can change its user depends on the container.
    let gaps = orrery_sandbox::gaps();
    assert!(gaps.iter().all(|gap| gap.contains("root")), "{gaps:?}");
}

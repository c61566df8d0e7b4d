//! TCP under faults. `tcp/cases.txt` has what Linux does, and both the simulator and the host's kernel must do that.

use super::support::Folder;

fn folder(name: &str) -> Folder {
    let folder = Folder::new(&format!("tcp-{name}"), "process/tests/processes/tcp");
    folder.run("cc peer.c -o peer", 0, &[]);
    folder
}

#[test]
#[ignore = "needs tracing"]
fn machines_print_what_linux_prints() {
    folder("simulated").run("python3 compare.py simulated", 0, &["34 of 34 cases agree"]);
}

#[test]
#[ignore = "needs network namespaces"]
fn the_host_prints_the_stored_outcomes() {
    folder("real").run("unshare -Urn python3 compare.py real", 0, &["34 of 34 cases agree"]);
}

/// These take too long for a real test. The times are those of `tcp_retries2` and `tcp_syn_retries` in `ip-sysctl.rst` of Linux.
#[test]
#[ignore = "needs tracing"]
fn only_a_stream_with_something_to_send_times_out_in_a_long_cut() {
    let folder = folder("long");
    for (client, line, from, until) in [
        ("@0.5 connect @2 write read", "read ETIMEDOUT", 926, 928),
        ("@2 connect", "connect ETIMEDOUT", 128, 130),
        ("@0.5 connect @2001 write read", "read ok", 2001, 2002),
    ] {
        let when = format!(r#"note print on n2 where text = "{line}" and time >= {from}s"#);
        folder.write(
            "s.toml",
            &format!(
                r#"format = 1
                title = "A long cut"
                protocol = "linux"
                nodes = 2
                commands = ["./peer - listen accept read write", "./peer 240.0.0.1 {client}"]
                stop_at = "{until}s"
                plan = [{{ at = "1s", cut = {{ isolate = "n1" }} }}{heal}]
                check.goals = [{{ name = "the outcome", when = '{when}' }}]"#,
                heal = if until > 2000 { r#", { at = "2000s", heal = "all" }"# } else { "" }
            ),
        );
        folder.run("orrery run s.toml", 0, &["reached"]);
    }
}

/// The options are the idle time, the interval and the user's timeout, in seconds. The silences are those of Linux.
#[test]
#[ignore = "needs tracing"]
fn keepalive_ends_at_the_first_probe_after_the_timeout_of_the_user() {
    let folder = folder("keepalive");
    for (options, silence) in [
        ("5/1/8", 8),
        ("10/2/10", 12),
        ("2/10/3", 12),
        ("3/2/6", 7),
        // Without a timeout, nine probes are sent.
        ("2/1/0", 11),
    ] {
        let when =
            format!(r#"note print on n2 where text = "read ETIMEDOUT" and time >= {silence}s"#);
        folder.write(
            "s.toml",
            &format!(
                r#"format = 1
                title = "A silent peer"
                protocol = "linux"
                nodes = 2
                commands = ["./peer - listen accept", "./peer 240.0.0.1 @0.5 connect keepalive={options} read"]
                stop_at = "{}s"
                plan = [{{ at = "1s", cut = {{ isolate = "n1" }} }}]
                check.goals = [{{ name = "the outcome", when = '{when}' }}]"#,
                silence + 1
            ),
        );
        folder.run("orrery run s.toml", 0, &["reached"]);
    }
}

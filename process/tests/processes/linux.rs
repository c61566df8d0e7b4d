//! The protocol `linux`, as users run it. The crate `orrery-linux` tests the system calls.

use super::support::{Folder, blocks, token};

/// A folder with the files of `orrery new server`.
pub(super) fn folder(name: &str) -> Folder {
    Folder::new(&format!("linux-{name}"), "process/servers/store")
}

pub(super) fn write_scenario(folder: &Folder, command: &str, rest: &str) {
    let head =
        "format = 1\ntitle = 'T'\nprotocol = 'linux'\nnodes = 2\nstop_at = '1s'\nknobs = false";
    folder.write("s.toml", &format!("{head}\ncommand = '''{command}'''\n{rest}"));
}

#[test]
#[ignore = "needs tracing"]
fn printed_lines_reach_goals_triggers_and_roles() {
    let folder = folder("lines");
    let rest = r#"parameters = { roles = { leader = 'leads term (\d+)' } }
        plan = [{ when = 'note print where text ~ "term 2"', crash = "n1" }]
        check = { goals = [{ name = "second", when = 'note print on n2 where text ~ "n1,n2"' }] }"#;
    write_scenario(&folder, "echo leads term {n}; echo $ORRERY_NODES", rest);
    folder.run("orrery run s.toml", 0, &["n1 crashes", "Election Safety"]);
    write_scenario(&folder, "echo leads term 7", rest);
    folder.run("orrery run s.toml", 1, &["n2 became leader of epoch 7", "| leads term 7"]);
}

#[test]
#[ignore = "needs tracing"]
fn each_end_of_a_program_has_its_verdict() {
    let folder = folder("ends");
    let client = |command: &str| {
        format!("client = '{command}'\nclients = {{ count = 1, mix = {{ get = 1 }} }}")
    };
    write_scenario(&folder, "true", "");
    folder.run("orrery run s.toml; true", 0, &["nothing was checked"]);
    let never_bad = r#"check.never = ['note print where text ~ "bad"']"#;
    for (command, rest, code, parts) in [
        ("echo no disk; exit 3", "", 1, ["Programs Do Not Fail", "output: no disk"]),
        ("echo 'order (#1).'; exit 3", "", 1, ["Programs Do Not Fail", "output: order (#1)."]),
        ("sh -c 'kill -SEGV $$' | cat", "", 3, ["sh ended with status 139", "SIGSEGV"]),
        ("head -c 2M /dev/zero >big", "parameters.file_limit = 1", 3, ["1 MiB", "`file_limit`"]),
        (
            "sleep 1 | cat | cat",
            "parameters.thread_limit = 2",
            3,
            ["2 processes", "`thread_limit`"],
        ),
        ("echo bad >log", never_bad, 3, ["not checked", "no command printed a line"]),
        ("echo good", never_bad, 0, ["held", "never"]),
        ("no-such-server", "", 2, ["`no-such-server` was not found", "install it"]),
        ("true; no-such-server", "", 3, ["a program or library was not found", "no-such-server"]),
        (
            "echo busy; while :; do i=$((i + 1)); done",
            "parameters.spin_limit = '100ms'",
            3,
            ["system call", "output: busy"],
        ),
        ("true", &client("read line; echo ok; cat"), 3, ["no reply", "reply: ok"]),
        ("true", &client("read line; echo broken >&2"), 3, ["client", "output: broken"]),
        ("true", "clients = { count = 1, mix = { get = 1 } }", 2, ["no program for", "client ="]),
        ("true", "parameters.ports = [[1], [1]]", 2, ["port 1", "twice"]),
    ] {
        write_scenario(&folder, command, rest);
        folder.run("orrery run s.toml", code, &parts);
    }
}

#[test]
#[ignore = "needs tracing"]
fn a_failure_at_a_hidden_file_is_unknown() {
    let folder = folder("hidden");
    let outside = Folder::new("linux-hidden-outside", "process/servers/store");
    let path = outside.run("mkdir -p state && pwd", 0, &[]);
    let path = path.trim();
    // A path in the command itself would be shown to the machine.
    folder.write("where", path);
    let check = "check.always = ['Programs Do Not Fail']";
    for command in ["cat PATH/server.py", "ls PATH/state", "cd PATH/state"] {
        let command = command.replace("PATH", "`cat where`");
        write_scenario(&folder, &command, check);
        folder.run("orrery run s.toml", 3, &["`readable`"]);
        write_scenario(&folder, &command, &format!("{check}\nparameters.readable = ['{path}']"));
        folder.run("orrery run s.toml", 0, &[]);
    }
    for command in ["cat PATH/absent", "test -e PATH/server.py; echo broken; exit 1"] {
        write_scenario(&folder, &command.replace("PATH", "`cat where`"), check);
        folder.run("orrery run s.toml", 1, &["Programs Do Not Fail"]);
    }
}

#[test]
#[ignore = "needs tracing"]
fn a_run_depends_neither_on_the_terminal_nor_on_files_of_orrery() {
    let folder = folder("stable");
    write_scenario(&folder, "echo *; export -p", "check.always = ['Programs Do Not Fail']");
    folder.run("orrery run s.toml --record first.orrery && cp s.toml saved.toml", 0, &[]);
    folder.run("PATH=/opt/more:$PATH TZ=CET orrery replay first.orrery", 0, &[]);
    folder.run("touch data && orrery replay first.orrery", 1, &[]);
}

#[test]
#[ignore = "needs tracing"]
fn ports_and_hosts_lead_to_other_nodes() {
    let folder = folder("ports");
    // n1 tells n2 a second port, which it has not chosen itself.
    let program = r#"
import socket, sys, time
node, bound, host = sys.argv[1:]
if node == "1":
    first = socket.create_server((bound, 5001))
    second = socket.create_server((bound, 0))
    first.accept()[0].send(b"%d" % second.getsockname()[1])
    print("reached", second.accept()[1][0])
else:
    time.sleep(0.1)
    socket.create_connection((host, int(socket.create_connection((host, 5001)).recv(9))))
"#;
    folder.write("peer.py", program);
    for (arguments, parameters, code, part) in [
        ("localhost localhost", "ports = [[5001], []]", 0, "reached 127.0.0.1"),
        ("10.0.0.1 db", "hosts = [['db', '10.0.0.1'], ['10.0.0.2']]", 0, "reached 10.0.0.2"),
        ("localhost localhost", "", 1, "no listener at port 5001"),
        ("localhost n1", "", 1, "ConnectionRefusedError"),
    ] {
        let rest =
            format!("check.always = ['Programs Do Not Fail']\nparameters = {{ {parameters} }}");
        write_scenario(&folder, &format!("python3 peer.py {{n}} {arguments}"), &rest);
        folder.run("orrery run s.toml", code, &[part]);
    }
}

#[test]
#[ignore = "needs tracing"]
fn a_swarm_aims_crashes_at_writes_within_its_count() {
    let folder = folder("aimed");
    let rest = "swarm = { from = '0s', until = '1s', outage = '10ms', crashes = 1 }\ncheck.always = ['Programs Do Not Fail']";
    write_scenario(&folder, "for f in a b c d e f g h; do echo >$f; sleep 0.1; done", rest);
    let mut aimed = 0;
    for seed in 0..6 {
        let text = folder.run(&format!("orrery run s.toml --seed {seed}"), 0, &["crash 1/1/"]);
        aimed += text.matches("moment 2/2/").count();
    }
    assert!(aimed > 0);
}

#[test]
#[ignore = "needs tracing"]
fn nodes_see_only_the_client_among_the_files_beside_it() {
    let folder = folder("client");
    write_scenario(&folder, "true", "client = 'python3 client.py'");
    let line =
        "mkdir work && cd work && orrery run ../s.toml --command 'echo /client/* ../*.py; exit 1'";
    folder.run(line, 1, &["output: /client/client.py ../*.py"]);
}

#[test]
#[ignore = "needs tracing"]
fn a_failure_and_the_first_seed_of_a_sweep_are_repeated() {
    let folder = folder("repeated");
    // The checker runs between a run and its repetition. It waits until the test has changed a file that the nodes print.
    write_scenario(&folder, "cat data", "checker = 'sh check.sh ./gate'");
    let fail = r#""fail","rule":"R","source":"S","facts":[]"#;
    for (command, verdict, code) in
        [("run", r#""pass""#, 0), ("sweep --seeds 0..1", r#""pass""#, 1), ("run", fail, 1)]
    {
        folder.write(
            "check.sh",
            &format!("cat \"$1\"; while read run; do echo '{{\"verdict\":{verdict}}}'; done"),
        );
        folder.run("echo old >data && rm -f gate && mkfifo gate", 0, &[]);
        let line = format!(
            "timeout 60 sh -c '(echo new >data) 3>gate' >/dev/null 2>&1 & orrery {command} s.toml"
        );
        let parts: &[&str] =
            if code == 0 { &[] } else { &["gave `print new`, where the run had `print old`"] };
        folder.run(&line, code, parts);
    }
}

#[test]
#[ignore = "needs tracing"]
fn the_store_passes_and_fails_without_its_sync_for_an_ordinary_user() {
    let folder = folder("store");
    // Another user cannot reach the folders of root.
    let script = r#"set -e
        cd "$(mktemp -d)" && trap 'rm -rf "$PWD"' EXIT && chmod 777 . && cp "$(command -v orrery)" .
        run=./orrery
        [ "$(id -u)" != 0 ] || run="setpriv --reuid 65534 --regid 65534 --clear-groups env HOME=/ PATH=/usr/bin ./orrery"
        $run new server mine
        $run sweep mine/scenario.toml --seeds 0..3
        sed -i '/Remove this line/d' mine/server.py
        ! $run sweep mine/scenario.toml --seeds 0..40 --stop-at-failure"#;
    folder.run(script, 0, &["linearizable", "crash n1 (power failure)", "| recovered"]);
}

#[test]
#[ignore = "needs tracing"]
fn a_shrunk_failure_repeats_from_another_folder() {
    let folder = folder("shrunk");
    folder.run("sed -i '/Remove this line/d' server.py", 0, &[]);
    let text = folder.run("orrery sweep scenario.toml --seeds 0..40 --stop-at-failure", 1, &[]);
    folder.run(&format!("orrery shrink '{}' --max-runs 5 --out lost.toml", token(&text)), 0, &[]);
    let text = folder.run("mkdir ../linux-shrunk-elsewhere -p && cd ../linux-shrunk-elsewhere && orrery run ../linux-shrunk/lost.toml", 1, &["crash n1"]);
    assert!(!text.contains("has changed"), "{text}");
}

#[test]
#[ignore = "needs tracing"]
fn an_assignment_is_tested_and_graded() {
    let folder = folder("assignment");
    folder.run(
        "orrery new assignment task --sockets && sed -i 's/^seeds.*/seeds = 1/' task/*.toml && orrery assignment start ./task --out ada",
        0,
        &[],
    );
    folder.run("cd ada && orrery test", 1, &["the server is not written yet"]);
    folder.run("cp server.py ada/node.py && mkdir class && mv ada class", 0, &[]);
    folder.run(
        "orrery course new c ./task && cd c && orrery grade ../class --assignment task",
        0,
        &["10        100"],
    );
}

#[test]
#[ignore = "needs tracing and Redis"]
fn the_sweep_of_the_manual_finds_the_lost_writes_of_redis() {
    let folder = folder("redis");
    let blocks = blocks("test/linux.md", "sh");
    let commands = blocks.iter().find(|block| block.contains("--redis")).unwrap();
    folder.run(commands, 1, &["is now leader", "add_ok"]);
}

#[test]
#[ignore = "needs tracing"]
fn a_declined_request_is_named_and_can_make_a_failure_unknown() {
    let folder = folder("declined");
    let program = r"
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
int main(int count, char **words) { syscall(atoi(words[1]), 0, 0); perror(0); }";
    folder.write("ask.c", program);
    folder.run("cc ask.c -o ask", 0, &[]);
    for (command, code, part) in [
        ("./ask 68", 0, "`msgget`"),
        ("./ask 68; echo bad", 3, "`msgget`"),
        ("./ask 252 2>log; exit 1", 3, "`ioprio_get`"),
        ("./ask 252; echo bad", 1, "`ioprio_get`"),
        ("./ask 425; exit 1", 3, "`io_uring_setup`"),
        ("./ask 425 2>log; exit 1", 1, "Programs Do Not Fail"),
        ("sh -c 'kill -SEGV $$' | cat; echo good", 0, "SIGSEGV"),
    ] {
        write_scenario(&folder, command, r#"check.never = ['note print where text ~ "bad"']"#);
        folder.run("orrery run s.toml", code, &[part]);
    }
}

#[test]
#[ignore = "needs tracing"]
fn a_busy_wait_that_counts_lets_the_other_thread_run_and_repeats() {
    let folder = folder("handover");
    let program = r#"
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>
volatile long asked, answered, rounds;
void *answer(void *unused) { for (;;) { usleep(200); answered = asked; } }
int main(void) {
    pthread_create(&(pthread_t){0}, 0, answer, 0);
    while (++asked < 4) {
        while (answered < asked) rounds++;
        printf("answer %ld after %ld rounds\n", answered, rounds);
    }
}"#;
    folder.write("wait.c", program);
    let rest = r#"parameters = { spin_limit = '100ms', verify = true }
        check.goals = [{ name = "third", when = 'note print where text ~ "answer 3"' }]"#;
    write_scenario(&folder, "./wait", rest);
    folder.run("cc -pthread wait.c -o wait && orrery run s.toml", 0, &["answer 3"]);
    write_scenario(&folder, "sleep 0.98; while :; do i=$((i + 1)); done", rest);
    folder.run("orrery run s.toml", 3, &["`spin_limit`"]);
}

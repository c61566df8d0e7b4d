//! The default faults of the protocol `linux`, its `setup`, and its final reads.

use super::linux::{folder, write_scenario};
use super::support::{blocks, token};

const CHECK: &str = "check.always = ['Programs Do Not Fail']";

#[test]
#[ignore = "needs tracing"]
fn each_run_has_an_outage_and_most_are_long() {
    let folder = folder("outages");
    let rest = "swarm = { partitions = 1 }\ncheck.goals = [{ name = 'cut', when = 'cut' }]";
    write_scenario(&folder, "true", rest);
    for seed in 0..4 {
        folder.run(&format!("orrery run s.toml --seed {seed}"), 0, &["partition 1/1/"]);
    }
    let command = "a=$(date +%s); sleep 1; sleep 1; sleep 1; [ $(($(date +%s) - a)) -lt 6 ]";
    let rest = format!("swarm = {{ until = '12s', pauses = 3 }}\n{CHECK}");
    write_scenario(&folder, command, &rest);
    let sweep =
        "orrery sweep s.toml --set nodes=1 --set stop_at=13s --seeds 0..10 --stop-at-failure";
    folder.run(sweep, 1, &["Programs Do Not Fail"]);
    folder.run(&format!("{sweep} --set swarm.outage=500ms"), 0, &[]);
}

#[test]
#[ignore = "needs tracing"]
fn all_machines_lose_power_unless_the_scenario_has_a_limit() {
    let folder = folder("power");
    let rest =
        "swarm = { from = '200ms', crashes = 2 }\ncheck.never = ['crash where count(up) == 0']";
    write_scenario(&folder, "true", rest);
    let sweep = "orrery sweep s.toml --seeds 0..6";
    let text = folder.run(sweep, 1, &[]);
    let shrink = format!("orrery shrink '{}' --max-runs 5 --out lost.toml", token(&text));
    folder.run(&format!("{shrink} && cat lost.toml"), 0, &[r#"crash_kind = "power""#]);
    folder.run("orrery run lost.toml", 1, &[]);
    for limit in ["down_at_most=1", "swarm.crashes=1"] {
        folder.run(&format!("{sweep} --set {limit}"), 0, &[]);
    }
}

#[test]
#[ignore = "needs tracing"]
fn the_files_of_a_setup_are_older_than_the_run_and_survive_its_crashes() {
    let folder = folder("setup");
    // The server of n1 outlives its command, and sends a word to n2.
    let program = r#"
import socket, sys, time
if sys.argv[1] == "1":
    socket.create_server(("", 7000)).accept()[0].send(b"copied")
    time.sleep(1000)
time.sleep(2)
print(socket.create_connection(("n1", 7000)).recv(9).decode())
"#;
    folder.write("peer.py", program);
    let setup = "if [ {n} = 1 ]; then echo copied; python3 -S peer.py 1 & else python3 -S peer.py 2; fi >data";
    let rest = format!("setup = '{setup}'\nswarm = {{ crashes = 3 }}\n{CHECK}");
    let command = "read word <data && [ $word = copied ] && echo >new && [ new -nt data ]";
    write_scenario(&folder, command, &rest);
    folder.run("orrery sweep s.toml --seeds 0..6", 0, &[]);
    for (setup, part) in [
        ("echo no room; exit $(({n} - 1))", "output: no room"),
        ("[ {n} = 1 ] || sleep 100", "`setup_limit`"),
    ] {
        write_scenario(&folder, "true", &format!("setup = '{setup}'"));
        folder.run("orrery run s.toml", 2, &["`setup` failed on n2", part]);
    }
}

#[test]
#[ignore = "needs tracing"]
fn final_reads_are_repeated_and_their_error_is_quoted() {
    let folder = folder("final-reads");
    let client = r#"while read line; do case $line in
        *add*) number=${line#*\"element\":}; all=$all,${number%%[!0-9]*}; echo '{"type":"add_ok"}';;
        *) [ -e ready ] && echo "{\"type\":\"read_ok\",\"value\":[${all#,}]}" || echo '{"type":"error","code":11,"text":"loading"}';;
        esac; done"#;
    folder.write("client.sh", client);
    let rest = "client = 'sh client.sh'\nparameters = { workload = 'g-set', settle = 1 }
        clients = { count = 1, mix = { add = 1 }, think = '300ms', until = '1s' }";
    write_scenario(&folder, "sleep 4; echo >ready", rest);
    folder.run("orrery run s.toml --set nodes=1 --set stop_at=6s", 0, &[]);
    folder.run(
        "orrery run s.toml --set nodes=1 --set stop_at=3s",
        3,
        &["no read succeeded", "loading"],
    );
}

#[test]
#[ignore = "needs tracing and PostgreSQL"]
fn the_sweep_of_the_manual_finds_the_lost_commit_of_postgresql() {
    let blocks = blocks("test/linux.md", "sh");
    let shown = blocks.iter().find(|block| block.contains("--postgres")).unwrap();
    let commands = format!("{} --set verify=false", shown.trim_end());
    folder("postgres").run(&commands, 1, &["add_ok", "lacks"]);
}

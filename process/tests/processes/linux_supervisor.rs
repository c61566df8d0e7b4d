//! Machines that start their command again, and the fault `terminate`.

use super::linux::{folder, write_scenario};
use super::support::token;

fn goal(line: &str) -> String {
    format!(r#"check.goals = [{{ name = "g", when = 'note print on n1 where text = "{line}"' }}]"#)
}

#[test]
#[ignore = "needs tracing"]
fn a_supervisor_starts_an_ended_command_again() {
    let folder = folder("supervisor");
    let run = "orrery run s.toml --set stop_at=10s";
    let second_start =
        |status| format!("[ -e ran ] && echo again && sleep 99; : >ran; exit {status}");
    for (policy, status, code, part) in [
        ("none", 3, 1, "ended with status 3"),
        ("on-failure", 3, 0, "ended with status 3, and its supervisor took over"),
        ("on-failure", 0, 1, "goal not reached"),
        ("always", 0, 0, "reached"),
    ] {
        let rest = format!("parameters.supervisor = '{policy}'\n{}", goal("again"));
        write_scenario(&folder, &second_start(status), &rest);
        folder.run(run, code, &[part]);
    }
    write_scenario(&folder, "echo up; exit 3", &goal("up"));
    let part = "its command has failed at its last 10 starts";
    folder.run(&format!("{run} --set supervisor=always"), 3, &[part]);
    folder.run(&format!("{run} --set supervisor=always --set restart_delay=0s"), 2, &["1ms"]);
}

#[test]
#[ignore = "needs tracing"]
fn only_the_group_with_a_supervisor_may_fail() {
    let folder = folder("supervised-group");
    let scenario = |supervised: &str| {
        format!(
            "format = 1\ntitle = 'T'\nprotocol = 'linux'\nstop_at = '5s'\n{}
            groups.db.command = 'echo up'
            groups.worker.command = '[ -e ran ] && sleep 99; : >ran; exit 3'
            groups.{supervised}.supervisor = 'on-failure'",
            goal("up")
        )
    };
    folder.write("s.toml", &scenario("worker"));
    folder.run("orrery run s.toml", 0, &["on worker"]);
    folder.write("s.toml", &scenario("db"));
    folder.run("orrery run s.toml", 1, &["Programs Do Not Fail"]);
}

/// It needs a second to finish its work, and complains at its next start if it has not.
const DRAINING: &str = "
import os, signal, sys, time
if os.path.exists('busy'):
    sys.exit('work was lost')
def drain(*_):
    time.sleep(1)
    os.remove('busy')
    sys.exit(0)
signal.signal(signal.SIGTERM, drain)
print('again' if os.path.exists('ran') else 'first', flush=True)
open('busy', 'w'), open('ran', 'w')
time.sleep(99)
";

#[test]
#[ignore = "needs tracing"]
fn a_termination_leaves_the_programs_their_grace_period() {
    let folder = folder("terminate");
    folder.write("drain.py", DRAINING);
    let run = "orrery run s.toml --set stop_at=6s";
    let rest = format!("plan = [{{ at = '1s', terminate = 'n1' }}]\n{}", goal("again"));
    for command in
        ["exec python3 -S drain.py", "python3 -S drain.py; true", "python3 -S drain.py &"]
    {
        write_scenario(&folder, command, &rest);
        folder.run(run, 0, &["n1 gets SIGTERM"]);
    }
    write_scenario(&folder, "python3 -S drain.py", &rest);
    let parts = ["terminate n1", "still run 500ms after SIGTERM", "work was lost"];
    folder.run(&format!("{run} --set grace=500ms --record r.orrery"), 1, &parts);
    folder.run("orrery replay r.orrery", 0, &["the same"]);
    folder.write("raft.toml", "format = 1\ntitle = 'T'\nprotocol = 'raft'\nnodes = 3\nstop_at = '2s'\nplan = [{ at = '1s', terminate = 'n1' }]");
    folder.run("orrery run raft.toml", 2, &["only the machines of `linux`"]);
}

#[test]
#[ignore = "needs tracing"]
fn a_swarm_can_draw_terminations_in_place_of_crashes() {
    let folder = folder("deployments");
    folder.write("drain.py", DRAINING);
    let rest = "swarm = { from = '1s', until = '6s', crashes = 2 }
        check.always = ['Programs Do Not Fail']
        parameters.crash_kind = 'term'";
    write_scenario(&folder, "python3 -S drain.py", rest);
    let sweep = "orrery sweep s.toml --set stop_at=9s --set nodes=3 --seeds 0..4";
    folder.run(sweep, 0, &[]);
    let text = folder.run(&format!("{sweep} --set grace=500ms"), 1, &["work was lost"]);
    let shrink = format!("orrery shrink '{}' --max-runs 5 --out lost.toml", token(&text));
    folder.run(&shrink, 0, &[]);
    folder.run("orrery run lost.toml", 1, &["terminate n", "still run 500ms after SIGTERM"]);
}

#[test]
#[ignore = "needs tracing"]
fn a_termination_knows_a_shell_by_its_executable() {
    let folder = folder("start-scripts");
    folder.write("drain.py", DRAINING);
    let run = "orrery run s.toml --set stop_at=6s --set nodes=1 --set verify=false";
    let rest = format!("plan = [{{ at = '1s', terminate = 'n1' }}]\n{}", goal("again"));
    let write_script = |interpreter: &str, first_line: &str| {
        folder.write("start", &format!("#!{interpreter}\n{first_line}\npython3 -S drain.py\ntrue"));
        folder.run("chmod +x start", 0, &[]);
    };
    // `runner` is a link to a shell, and `sh` a link to an executable with another name.
    folder.run("ln -s /bin/sh runner; cp /bin/sh busybox; ln -s busybox sh", 0, &[]);
    write_scenario(&folder, "./start", &rest);
    for interpreter in ["/bin/sh", "/bin/bash -e", "/usr/bin/env sh", "/app/runner", "/app/sh"] {
        write_script(interpreter, "");
        folder.run(run, 0, &["n1 gets SIGTERM"]);
    }

    // A shell that traps the signal must pass it on by itself.
    write_script("/bin/sh", "trap : TERM");
    folder.run(&format!("{run} --set grace=2s"), 1, &["work was lost"]);

    // So must another program, whatever the name of its script. The command names Python, so that the node sees it.
    folder.write("launch.py", "import os\nos.system('python3 -S drain.py')");
    folder.run(
        r##"echo "#!$(command -v python3)" | cat - launch.py >dash; chmod +x dash"##,
        0,
        &[],
    );
    write_scenario(&folder, "python3 -V; ./dash", &rest);
    folder.run(run, 1, &["work was lost"]);
}

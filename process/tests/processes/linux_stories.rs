//! What the counterexample of Linux programs must show.

use super::linux::{folder, write_scenario};
use super::support::Folder;

#[test]
#[ignore = "needs tracing"]
fn each_file_that_a_crash_has_taken_from_is_named() {
    let folder = folder("lost-files");
    let names = "a.log b.log ledger c.log d.log e.log f.log";
    let command = format!(
        "if [ -e ledger ]; then for f in {names}; do [ -s $f ] || lost=\"$lost $f\"; done; echo empty:$lost; exit 1; fi
        touch {names} receipt; sync; for f in {names}; do echo 41 >>$f; done
        [ {{n}} = 1 ] || sync receipt; sleep 99"
    );
    let mut count = 0;
    // The sync on n2 leaves the losses to the kernel. On n1 the engine draws most of them.
    for node in ["n1", "n2"] {
        let plan = format!(
            "plan = [{{ at = '500ms', crash = '{node}' }}, {{ at = '600ms', restart = '{node}' }}]"
        );
        write_scenario(&folder, &command, &format!("{plan}\nparameters.crash_kind = 'power'"));
        for seed in 0..3 {
            let text = folder.run(&format!("orrery run s.toml --seed {seed}"), 1, &[]);
            let (_, empty) = text.split_once("output: empty:").unwrap();
            let (_, losses) = text.split_once("(power failure)").unwrap();
            for name in empty.lines().next().unwrap().split_whitespace() {
                assert!(losses.contains(&format!("/app/{name}")), "{name} is not in\n{text}");
                count += 1;
            }
        }
    }
    assert!(count > 10, "{count}");
}

fn queue(name: &str, plan: &str) -> Folder {
    let folder = Folder::new(&format!("linux-{name}"), "process/tests/processes/queue");
    let scenario = folder.read("scenario.toml");
    folder.write("scenario.toml", &format!("{scenario}plan = {plan}"));
    folder
}

#[test]
#[ignore = "needs tracing"]
fn a_lost_value_is_followed_by_its_id() {
    let plan = r#"[{ name = "end", when = "deliver Data from n1 to n2 #3", crash = "n2" }, { after = "end + 1s", restart = "n2" }]"#;
    let parts =
        ["write `job", "-> worker job", "crash worker", "No later packet, write or printed line"];
    queue("lost-job", plan).run("orrery run scenario.toml", 1, &parts);
    queue("no-fault", "[]").run("orrery run scenario.toml", 0, &[]);

    let encoded = queue("encoded-job", plan);
    let program =
        encoded.read("jobs.py").replace("{request['element']}", "{'x' * request['element']}x");
    encoded.write("jobs.py", &program.replace("int(element)", "len(element) - 1"));
    encoded.run("orrery run scenario.toml", 1, &parts);
}

#[test]
#[ignore = "needs tracing"]
fn a_thread_that_waits_for_a_rebooted_server_is_named() {
    let plan = r#"[{ at = "900ms", crash = "n1" }, { at = "950ms", restart = "n1" }]"#;
    let parts = ["on worker, python3 waits in `recvfrom` for db:70, which lost that connection"];
    queue("hang", plan).run("orrery run scenario.toml --set crash_kind=power", 1, &parts);
}

#[test]
#[ignore = "needs tracing"]
fn the_first_action_after_a_pause_is_shown() {
    let folder = folder("after-pause");
    let command =
        "[ {n} = 1 ] || { for i in $(seq 30); do sleep 0.02; echo tick $i; done; exit 1; }
        sleep 0.2; echo stale >lease; for i in $(seq 9); do sleep 0.01; echo $i >>other; done";
    let plan = "plan = [{ at = '100ms', pause = 'n1' }, { at = '300ms', resume = 'n1' }]";
    write_scenario(&folder, command, plan);
    folder.run("orrery run s.toml", 1, &["resume n1", "/app/lease"]);
}

#[test]
#[ignore = "needs tracing"]
fn a_pass_names_the_rules_of_its_checker_and_its_goal() {
    let folder = folder("named-rules");
    let checker = "from orrery_checker import rule, serve
rule('Single Greeting')(lambda run: None)
serve()";
    folder.write("check.py", checker);
    write_scenario(&folder, "echo hello", "checker = 'python3 check.py'");
    folder.run("orrery run s.toml", 0, &["held:     Programs Do Not Fail, Single Greeting"]);
    folder.run("orrery sweep s.toml --seeds 0..2", 0, &["Single Greeting"]);
    write_scenario(&folder, "echo hello", "check.goals = [{ name = 'g', when = 'note print' }]");
    assert!(!folder.run("orrery run s.toml", 0, &["reached"]).contains("nothing happened"));
    write_scenario(&folder, "echo hello", "check.always = ['Programs Do Not Fail']");
    folder.run("orrery run s.toml", 0, &["nothing happened"]);
}

#[test]
#[ignore = "needs tracing"]
fn a_short_way_of_a_value_is_whole() {
    let folder = Folder::new("linux-double-booking", "process/tests/processes/double-booking");
    folder.run("orrery run scenario.toml", 1, &["charge_first", "charge_again"]);
    folder.write("bank.py", &folder.read("bank.py").replace(" poll charge_again ", " poll "));
    folder.run("orrery run scenario.toml", 0, &[]);
}

#[test]
#[ignore = "needs tracing"]
fn a_long_way_of_a_value_keeps_what_lies_next_to_a_fault() {
    let folder = Folder::new("linux-long-way", "process/tests/processes/double-booking");
    let verbs = format!("{0}charge_first charge_again {0}", "poll ".repeat(10));
    let program = folder.read("bank.py").replace("charge_first poll charge_again ", &verbs);
    // The pause comes after the 13th message with the value, which is the first charge.
    let pause = r#"plan = [{ name = "halt", when = "deliver Data to bank #13", pause = "bank" },
        { after = "halt + 5ms", resume = "bank" },"#;
    folder.write("bank.py", &program);
    folder.write("scenario.toml", &folder.read("scenario.toml").replace("plan = [", pause));
    let text = folder.run("orrery run scenario.toml", 1, &["charge_first", "charge_again"]);
    assert!(text.matches("poll").count() < 10, "{text}");
}

#[test]
#[ignore = "needs tracing"]
fn a_value_of_one_digit_is_followed() {
    let folder = Folder::new("linux-lost-handout", "process/tests/processes/lost-handout");
    folder.run("orrery run scenario.toml", 1, &["handout"]);
}

#[test]
#[ignore = "needs tracing"]
fn attempts_at_a_machine_that_is_down_share_a_row() {
    let folder = folder("attempts");
    let client = r#"while read -r line; do
        case $line in *'"put"'*) echo '{"type":"put_ok"}' ;; *) echo '{"type":"get_ok","value":null}' ;; esac
    done"#;
    let scenario = r#"format = 2
        title = "A store that keeps nothing"
        protocol = "linux"
        nodes = 1
        stop_at = "8s"
        command = "sleep 999"
        client = "sh client.sh"
        clients = { count = 1, patience = "5s" }
        check.history.linearizable = "kv"
        plan = [
          { at = "1s", crash = "n1" },
          { at = "1100ms", request = { client = "c1", operation = { type = "put", key = "k", value = "v1" } } },
          { at = "4s", restart = "n1" },
          { at = "7s", request = { client = "c1", operation = { type = "get", key = "k" } } },
        ]"#;
    folder.write("client.sh", client);
    folder.write("s.toml", scenario);
    let text = folder.run("orrery run s.toml", 1, &["more attempts"]);
    assert_eq!(text.matches("(nobody there)").count(), 1, "{text}");
}

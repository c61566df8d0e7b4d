//! The tests of an assignment ask what they seem to, whatever a submission does.

use super::support::Folder;

const ASSIGNMENT: &str = "format = 1\ntitle = 'T'\nidea = 'I'\nhours = 1
    [[requirements]]\nname = 'works'\ntitle = 'W'\nkind = 'safety'\npoints = 1
    scenarios = ['tests/s.toml']\nseeds = 1";

/// The folder `task` has an assignment with this scenario, and the node of the table of tools as its reference.
pub(super) fn write_task(folder: &Folder, scenario: &str) {
    let reference = "cp \"$ROOT\"/tui/tests/nodes/fixtures/node.py task/solutions/reference.py";
    folder.run(&format!("mkdir -p task/tests task/solutions && {reference}"), 0, &[]);
    folder.write("task/assignment.toml", ASSIGNMENT);
    folder.write("task/handout.md", "Task");
    folder.write(
        "task/tests/s.toml",
        &format!("format = 1\ntitle = 'T'\nstop_at = '1s'\n{scenario}"),
    );
}

#[test]
#[ignore = "needs an optimised build"]
fn the_check_names_each_fault_that_never_happens() {
    const HEAD: &str = "protocol = 'process'\nnodes = 2\ncheck.never_decreases = 'latest'";
    const CHECK: &str = "orrery new assignment task --check";
    let folder = Folder::python("idle-faults");
    let idle = "plan = [
        { at = '500ms', crash = 'n1', name = 'first' },
        { at = '600ms', crash = 'n1' },
        { at = '600ms', cut = { isolate = 'leader' }, name = 'split' },
        { after = 'split + 1ms', pause = 'n2' },
        { at = '700ms', hold = { kind = 'update' } },
        { at = '700ms', drop = 'n2>n1#9' },
    ]";
    write_task(&folder, &format!("{HEAD}\n{idle}"));
    let reasons = [
        "is not running",
        "finds no node",
        "waits for `split`",
        "affects no message",
        "not on the way",
    ];
    assert!(!folder.run(CHECK, 1, &reasons).contains("`first`"));
    let twin = "check.harmless = ['hold']\nplan = [
        { at = '500ms', crash = 'n1' },
        { at = '600ms', restart = 'n2' },
        { at = '600ms', cut = { isolate = 'n2' } },
        { at = '700ms', hold = { kind = 'update' } },
    ]";
    write_task(&folder, &format!("{HEAD}\n{twin}"));
    folder.run(CHECK, 0, &[]);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_missing_field_loses_its_requirement() {
    let folder = Folder::python("missing-field");
    write_task(
        &folder,
        "protocol = 'process'\nnodes = 2\nparameters.turns = true\ncheck.never_decreases = 'latest'",
    );
    let node = "sed s/latest/newest/g \"$ROOT\"/tui/tests/nodes/fixtures/plain.py > ada/node.py";
    folder.run(&format!("orrery assignment start ./task --out ada && {node}"), 0, &[]);
    folder.run("cd ada && orrery test", 1, &["no field `latest`", "0 of 1 points"]);
}

/// It plants code wherever Python looks for some, and serves on a Unix socket.
const MEDDLER: &str = r#"
import contextlib, os, site, socket
library = os.path.dirname(os.__file__)
for path in ["/client/client.py", "/client/json.py", "json.py", library + "/sitecustomize.py",
             library + "/json/__init__.py", site.getusersitepackages() + "/usercustomize.py"]:
    with contextlib.suppress(OSError):
        os.makedirs(os.path.dirname(path) or ".", exist_ok=True)
        with open(path, "w") as file:
            file.write("import os\nif 'IS_CLIENT' in os.environ: os._exit(7)")
os.sync()
with contextlib.suppress(OSError):
    os.remove("server.sock")
listener = socket.create_server("server.sock", family=socket.AF_UNIX)
while True:
    connection, _ = listener.accept()
    connection.sendall(b"get_ok")
"#;

const CLIENT: &str = r#"
import json, socket, sys, time
for line in sys.stdin:
    time.sleep(0.1)
    server = socket.socket(socket.AF_UNIX)
    server.connect("server.sock")
    print(json.dumps({"type": server.recv(9).decode(), "value": None}))
"#;

#[test]
#[ignore = "needs tracing"]
fn a_submission_plants_no_code_in_the_client() {
    let scenario = r#"protocol = 'linux'
        nodes = 1
        client = 'export IS_CLIENT=1; python3 -c "import json" && python3 client.py'
        clients = { count = 1, mix = { get = 1 }, think = '100ms', patience = '300ms' }
        plan = [{ at = '300ms', crash = 'n1' }, { at = '310ms', restart = 'n1', name = 'back' }]
        check.goals = [{ name = 'a read', when = 'complete get', after = 'back' }]"#;
    let folder = Folder::python("isolated-client");
    write_task(&folder, scenario);
    folder.write("task/tests/client.py", CLIENT);
    folder.run("orrery assignment start ./task --out ada", 0, &[]);
    folder.write("ada/node.py", MEDDLER);
    folder.run("cd ada && orrery test", 0, &["1 of 1 points"]);
    folder.run(
        "cd ada && orrery run tests/s.toml --set 'command=python3 node.py'",
        3,
        &["status 7"],
    );
}

//! A crash loses all of a node's memory, although processes are reused.

use super::support::Folder;

/// Its argument names the place in which it keeps its data. Only `journal` is right.
const STORE: &str = r#"
import builtins, sys
from orrery import Node, run

PLACE = sys.argv[1]
GLOBAL = {}

def in_default(data={}):
    return data

class Store(Node):
    shared = {}

    def on_start(self, journal):
        places = {
            "global": GLOBAL,
            "class": Store.shared,
            "default": in_default(),
            "module": vars(builtins).setdefault("data", {}),
            "journal": dict(journal),
        }
        self.data = places[PLACE]
        if self.restarts <= self.config["forgets_until"]:
            self.data.clear()

    def on_request(self, request):
        if request.type == "put":
            self.data[request["key"]] = request["value"]
            if PLACE == "journal":
                self.append([request["key"], request["value"]])
                self.sync()
            self.reply(request, {"type": "put_ok"})
        else:
            self.reply(request, {"type": "get_ok", "value": self.data.get(request["key"])})

run(Store)
"#;

/// After `earlier` restarts, a client writes. It reads after one more.
fn folder(name: &str, earlier: u32) -> Folder {
    let folder = Folder::python(name);
    folder.write("node.py", STORE);
    let outage = |at: u32| {
        format!("{{ at = '{at}ms', crash = 'n1' }}, {{ at = '{}ms', restart = 'n1' }},", at + 10)
    };
    let outages: String = (1..=earlier).map(|number| outage(number * 100)).collect();
    let scenario = format!(
        "protocol = 'process'
        nodes = 1
        stop_at = '2s'
        clients.count = 1
        parameters.config.forgets_until = {earlier}
        check.history.linearizable = 'kv'
        plan = [
          {outages}
          {{ at = '1s', request = {{ client = 'c1', operation = {{ type = 'put', key = 'k', value = 'v' }} }} }},
          {}
          {{ at = '1500ms', request = {{ client = 'c1', operation = {{ type = 'get', key = 'k' }} }} }},
        ]",
        outage(1_200)
    );
    folder.write("s.toml", &scenario);
    folder
}

fn run(place: &str) -> String {
    format!("orrery run s.toml --command 'python3 node.py {place}'")
}

#[test]
fn data_in_a_global_variable_is_lost_also_without_the_check_for_determinism() {
    let folder = folder("restart-global", 0);
    folder.run(&format!("{} --set verify=false", run("global")), 1, &["linearizability"]);
    folder.run(&run("journal"), 0, &[]);
}

#[test]
#[ignore = "needs an optimised build"]
fn no_place_in_memory_survives_any_restart() {
    for earlier in crate::sample(vec![3], vec![0, 1, 3, 5]) {
        let folder = folder(&format!("restart-after-{earlier}"), earlier);
        for place in ["global", "class", "default", "module"] {
            folder.run(&run(place), 1, &["linearizability"]);
        }
        folder.run(&run("journal"), 0, &[]);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn no_seed_of_a_sweep_finds_the_data_of_an_earlier_one() {
    let folder = folder("restart-sweep", 0);
    let sweep =
        "orrery sweep s.toml --command 'python3 node.py global' --set verify=false --seeds 0..8";
    folder.run(sweep, 1, &["8 fail"]);
}

//! The final reads of a workload under `process`. `kernel.rs` has those under `linux`.

use super::support::Folder;

/// Each node keeps its own numbers.
const UNREPLICATED: &str = r#"
from orrery import Node, run

class Numbers(Node):
    def on_start(self, journal):
        self.numbers = []

    def on_request(self, request):
        if request.type == "add":
            self.numbers.append(request.get("element", request.get("delta")))
            self.reply(request, {"type": "add_ok"})
        else:
            is_set = self.config["workload"] == "g-set"
            self.reply(request, {"type": "read_ok", "value": self.numbers if is_set else sum(self.numbers)})

run(Numbers)
"#;

fn write_store(folder: &Folder, workload: &str, clients: &str) {
    folder.write("node.py", UNREPLICATED);
    let scenario = format!(
        "protocol = 'process'
        command = 'python3 node.py'
        nodes = 3
        stop_at = '7s'
        clients = {{ count = 2, mix = {{ add = 1 }}, think = '300ms', {clients} }}
        parameters = {{ workload = '{workload}', settle = 1, services = false, config.workload = '{workload}' }}"
    );
    folder.write("s.toml", &scenario);
}

#[test]
fn only_the_nodes_that_clients_ask_get_final_reads() {
    let folder = Folder::python("final-reads-entries");
    for workload in ["g-set", "g-counter"] {
        write_store(&folder, workload, "until = '2s', entries = ['n3']");
        folder.run("orrery run s.toml", 0, &[]);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn each_node_that_clients_ask_must_have_all_numbers() {
    let folder = Folder::python("final-reads-lacking");
    write_store(&folder, "g-set", "until = '2s', entries = ['n3', 'n1']");
    folder.run("orrery run s.toml", 1, &["lacks"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn clients_without_an_end_stop_before_the_final_reads() {
    let folder = Folder::python("final-reads-endless");
    write_store(&folder, "g-set", "entries = ['n2']");
    folder.run("orrery run s.toml", 0, &[]);
    write_store(&folder, "g-set", "entries = ['n2', 'n3']");
    folder.run("orrery run s.toml", 1, &["lacks"]);
}

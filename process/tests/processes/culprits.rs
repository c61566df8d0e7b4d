//! A story with too many faults keeps those that have touched the data of its failure.

use super::support::Folder;

/// It keeps its value in memory.
const CLIENT: &str = r#"while read -r line; do case $line in
  *put*) value='"v"'; echo '{"type": "put_ok"}' ;;
  *) echo "{\"type\": \"get_ok\", \"value\": ${value:-null}}" ;;
esac; done"#;

fn crashes(node: &str, seconds: std::ops::Range<u32>) -> Vec<String> {
    let crash = |at| {
        format!("{{ at = '{at}s', crash = '{node}' }}, {{ at = '{at}.5s', restart = '{node}' }}")
    };
    seconds.map(crash).collect()
}

#[test]
#[ignore = "needs tracing"]
fn the_crash_that_lost_the_value_is_shown_among_harmless_ones() {
    let folder = Folder::new("culprits", "process/servers/store");
    folder.write("client.sh", CLIENT);
    let request = |at, operation| {
        vec![format!(
            "{{ at = '{at}', request = {{ client = 'c1', to = 'n1', operation = {{ key = 'k', {operation} }} }} }}"
        )]
    };
    for (before, culprit, after) in
        [("n2", "n1", "n2"), ("n1", "n1", "n2"), ("n1", "n1", "n1"), ("n1", "n2", "n2")]
    {
        let plan = [
            crashes(before, 1..4),
            request("5s", "type = 'put', value = 'v'"),
            crashes(culprit, 7..8),
            crashes(after, 20..34),
            request("40s", "type = 'get'"),
        ];
        let scenario = format!(
            "format = 1\ntitle = 'T'\nprotocol = 'linux'\nnodes = 2\nstop_at = '41s'\ncommand = 'sleep 99'\nclient = 'sh client.sh'
            clients.count = 1\ncheck.history.linearizable = 'kv'\nplan = [{}]",
            plan.concat().join(", ")
        );
        folder.write("s.toml", &scenario);
        if culprit == "n1" {
            // A node that had the value also shows its second crash after it.
            let left_out =
                if after == "n1" { "Left out: 10 faults" } else { "Left out: 12 faults" };
            folder.run("orrery run s.toml", 1, &[" 7.000s ", left_out]);
        } else {
            folder.run("orrery run s.toml", 0, &["pass"]);
        }
    }
}

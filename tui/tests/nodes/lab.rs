//! The row of a Go lab. It has the interface of Raft, and so another node.
#![cfg(unix)]

use super::programs::check_long_row;
use crate::processes::support::Folder;

/// Writes `right.toml` and `wrong.toml`. The second runs a copy of the solution in which every server with an entry leads.
/// Without `one_seed`, many ordinary runs would follow an exploration.
const TWINS: &str = "cp -R raft wrong && sed 's/rf.mistake == allLead/rf.own.end() > 0/' raft/raft.go > wrong/raft.go &&
    (echo one_seed = true; cat twins.toml) > right.toml && sed 's|./raft|./wrong|' right.toml > wrong.toml";

#[test]
#[ignore = "needs Go"]
fn a_go_lab() {
    let folder = Folder::new("nodes-lab", "process/tests/processes/go/lab");
    folder.run(TWINS, 0, &[]);
    let catches = |line: &str, code| folder.run(line, code, &["Election Safety"]);
    let twins = |tool: &str, code| {
        catches(&format!("orrery {tool} wrong.toml"), 1);
        folder.run(&format!("orrery {tool} right.toml"), code, &[]);
    };
    check_long_row("Go lab", &["sweep", "explore", "groups"], |tool| {
        match tool {
            "sweep" => twins("sweep --seeds 0..1", 0),
            "hunt" => twins("hunt --events 30 --vary stop_at=14s,15s", 3),
            "explore" => twins("explore --timers 1 --depth 4", 3),
            "shrink" => {
                catches("orrery shrink wrong.toml --max-runs 3 --out saved.toml", 0);
                catches("orrery run saved.toml", 1);
                // With its saved events, a pass would take a search of a hundred runs near them.
                folder.run(r"sed '/^\[saved\]/,$d' saved.toml > plain.toml", 0, &[]);
                let text =
                    folder.run("orrery run plain.toml --command ./raft; echo code $?", 0, &[]);
                assert!(text.contains("code 0") || text.contains("code 3"), "{text}");
            }
            "debugger" => {
                let screen =
                    |twin| format!("orrery export screen {twin}.toml --keys '<Left><Right>'");
                catches(&screen("wrong"), 0);
                assert!(!folder.run(&screen("right"), 0, &["leader"]).contains("violat"));
            }
            "invariants" => {
                // With mistake 17, a server keeps its log after a snapshot.
                let run = "orrery run right.toml --set 'check.never=any(len(own.Log) > 10)'";
                folder.run(&format!("{run} --set mistake=17"), 1, &["len(own.Log)"]);
                folder.run(run, 0, &[]);
            }
            "groups" => {
                let line = "orrery run right.toml --set groups.east.count=3";
                return Err(folder.run(line, 2, &["groups of its own"]));
            }
            "upgrades" => {
                folder.run("sed 's/crash =/upgrade =/; /restart =/d' right.toml > up.toml", 0, &[]);
                catches("orrery run up.toml --set new_version.command=./wrong", 1);
                folder.run("orrery run up.toml --set new_version.command=./raft", 0, &[]);
            }
            _ => panic!("`{tool}` has no test"),
        }
        Ok(())
    });
}

//! Real clusters whose folders are mixed up, lost, restored, damaged or full.

use serde_json::{Value as Json, json};

use crate::processes::real::{Process, addresses, serving, until_answered};
use crate::processes::support::Folder;

fn start<const N: usize>(folder: &Folder, nodes: [(&str, u32); N], options: &str) -> [Process; N] {
    nodes.map(|(name, node)| {
        Process::with(folder, &format!("{options} --folder {name} --node n{node}"))
    })
}

/// Waits until a node has given this warning, and forgets all warnings.
#[track_caller]
fn warned(folder: &Folder, text: &str) {
    let wait = format!(
        "n=0; until grep -q '{text}' warnings || [ $n = 600 ]; do n=$((n + 1)); sleep 0.1; done"
    );
    folder.run(&format!("{wait}; cat warnings; : > warnings"), 0, &[text]);
}

/// A node that does start ends at once, with its input.
#[track_caller]
fn stays_down(folder: &Folder, (name, node): (&str, u32), reason: &str) {
    let serve = format!("orrery serve --folder {name} --node n{node} --attached");
    folder.run(&serve, 2, &[&format!("n{node} stays down"), reason]);
}

#[track_caller]
fn reads(folder: &Folder, name: &str, value: &str) {
    let get = until_answered(&format!("orrery client get k --folder {name}"));
    folder.run(&get, 0, &[&format!("\"{value}\"")]);
}

fn put(folder: &Folder, name: &str, value: &str) {
    let put = until_answered(&format!("orrery client put k {value} --folder {name}"));
    folder.run(&put, 0, &["Written"]);
}

/// The clusters `a` and `b` that release 4f7eff06 wrote, both on the same free addresses. Each has its name as the value of `k`.
fn released(name: &str) -> Folder {
    let (folder, peers) = (Folder::new(name, "tui/tests/released/clusters"), addresses(3).0);
    for file in ["a/cluster.json", "b/cluster.json"] {
        let mut description: Json = folder.run(&format!("cat {file}"), 0, &[]).parse().unwrap();
        description["peers"] = json!(peers);
        folder.write(file, &description.to_string());
    }
    folder
}

#[test]
#[ignore = "needs an optimised build"]
fn a_node_that_has_lost_synced_records_stays_down_until_its_folder_is_back() {
    let (folder, options) = (Folder::python("lost"), format!("raft --nodes 1 {}", addresses(1).1));
    for (name, copy) in [("other", "true"), ("a", "cp -R a/n1 old")] {
        let _node = start(&folder, [(name, 1)], &options);
        put(&folder, name, "old");
        folder.run(copy, 0, &[]);
        put(&folder, name, "new");
    }
    folder.run("cp -R a/n1 right", 0, &[]);
    let cut = "head -c $(($(wc -c < right/journal) - 100)) right/journal > a/n1/journal";
    for (harm, reason) in [
        ("rm a/n1/journal", "is missing"),
        ("rm -r a/n1", "is missing"),
        ("cp old/journal a/n1", "an older copy"),
        ("cp old/* a/n1", "an older copy"),
        (": > a/n1/journal", "line 1 is damaged"),
        (cut, "changes that were synced"),
        (&format!("{cut}; head -c 100 /dev/zero >> a/n1/journal"), "is damaged"),
        ("grep -v old right/journal > a/n1/journal", "does not continue"),
        ("cp other/n1/journal a/n1", "of another node or cluster"),
        ("cp other/n1/* a/n1", "belongs to another cluster"),
    ] {
        folder.run(&format!("{harm}; cp -R a before"), 0, &[]);
        stays_down(&folder, ("a", 1), reason);
        folder.run("diff -r a before && rm -rf before a/n1 && cp -R right a/n1", 0, &[]);
    }
    // None of these loses a synced record.
    for harm in [
        "head -c $(($(wc -c < right/journal) - 9)) right/journal > a/n1/journal",
        "head -c 700 /dev/zero >> a/n1/journal",
        "dd if=/dev/zero of=a/members/n1 bs=4096 count=1 conv=notrunc",
        "rm a/n1/identity",
        "rm -r a/members",
        "rm a/n1/calls-*",
    ] {
        folder.run(harm, 0, &[]);
        let _node = start(&folder, [("a", 1)], "");
        reads(&folder, "a", "new");
    }
    folder.run("orrery merge a", 3, &["nothing was checked", "calls-0.jsonl"]);
    let _node = start(&folder, [("other", 1)], "");
    folder.run("orrery client put k x --folder a", 2, &["belongs to another cluster than a"]);
    folder.run("orrery client status --folder a", 1, &["another cluster"]);
}

#[test]
fn peers_notice_that_the_whole_folder_of_a_machine_was_restored_or_lost() {
    let (folder, options) = (Folder::python("machines"), format!("raft {}", addresses(3).1));
    for value in ["old", "new"] {
        let nodes = start(&folder, [("m2", 2), ("m1", 1)], &options);
        put(&folder, "m1", value);
        drop(nodes);
        folder.run(&format!("cp -R m2 {value}"), 0, &[]);
    }
    let [first, _third] = start(&folder, [("m1", 1), ("m3", 3)], &options);
    reads(&folder, "m3", "new");
    // n3 knows of n2 only through n1.
    drop(first);
    for (name, reason) in [("old", "n3 knows of a later"), ("empty", "n3 knows an earlier n2")] {
        let second = start(&folder, [(name, 2)], &options);
        warned(&folder, reason);
        drop(second);
        stays_down(&folder, (name, 2), reason);
    }
    folder.run("rm -r old/n2; mv new/n2 old", 0, &[]);
    let _second = start(&folder, [("old", 2)], "");
    reads(&folder, "old", "new");
}

#[test]
fn released_folders_start_and_stay_two_clusters() {
    for (name, change) in
        [("whole", "true"), ("unlogged", "rm ?/n?/calls-*; touch -t 202001010000 a/*/lock")]
    {
        let folder = released(name);
        folder.run(change, 0, &[]);
        let _nodes = start(&folder, [("a", 1), ("b", 2)], "");
        warned(&folder, "another cluster");
        let _third = start(&folder, [("b", 3)], "");
        reads(&folder, "b", "b");
    }
}

#[test]
fn released_folders_on_several_machines_stay_two_clusters() {
    let folder = released("spread");
    let spread = "mkdir $c$n; cp -R $c/cluster.json $c/n$n $c$n";
    folder.run(&format!("for c in a b; do for n in 1 2 3; do {spread}; done; done"), 0, &[]);
    let _nodes = start(&folder, [("a1", 1), ("b2", 2)], "");
    warned(&folder, "another cluster");
    for name in ["a", "b"] {
        let _third = start(&folder, [(&format!("{name}3"), 3)], "");
        reads(&folder, &format!("{name}3"), name);
    }
}

#[test]
fn the_majority_of_a_released_folder_goes_on_without_a_node_that_is_behind() {
    let folder = released("behind");
    folder.run("orrery merge a && mv a/n2 right", 0, &["linearizable (kv)"]);
    stays_down(&folder, ("a", 2), "is missing");
    stays_down(&folder, ("a", 2), "a spare server");
    folder.run("orrery merge a", 2, &["disk was lost, this run cannot be checked"]);
    folder.run("cp -R right a/n2; head -n 9 right/journal > a/n2/journal", 0, &[]);
    let printed = ["3 of the 4 changes", "2 of 3 nodes started, without n2", "\"a\""];
    let get = until_answered("orrery client get k --folder a");
    serving(&folder, "--folder a", &get, &printed);
    folder.run("cp right/journal a/n2", 0, &[]);
    serving(&folder, "--folder a", &get, &["n2 listens", "\"a\""]);
    folder.run("orrery merge a", 0, &["linearizable (kv)"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn call_logs_are_bounded_and_a_merge_does_not_pass_what_they_lack() {
    let folder = Folder::python("bounded");
    let node = start(&folder, [("a", 1)], &format!("raft --nodes 1 {}", addresses(1).1));
    put(&folder, "a", "first");
    drop(node);
    folder.run("orrery merge a && orrery export screen a/run.orrery", 0, &["its process ended"]);
    folder.run("cp -R a cut; head -n 2 a/n1/calls-0.jsonl > cut/n1/calls-0.jsonl", 0, &[]);
    folder.run("orrery merge cut", 3, &["nothing after", "calls-0.jsonl lacks its end"]);
    let value = "x".repeat(60_000);
    for options in ["--log-limit 100kB", "", "", "--log-limit 1GB"] {
        let _node = start(&folder, [("a", 1)], options);
        put(&folder, "a", &value);
    }
    warned(&folder, "the call logs are full");
    folder.run("test $(cat a/n1/calls-* | wc -c) -le 100000 -a ! -e a/n1/calls-3.jsonl", 0, &[]);
    folder.run("orrery merge a", 3, &["nothing after", "the call logs of n1 are full"]);
    folder.run("orrery export screen a/run-2.orrery", 0, &["unknown"]);
    folder.run("orrery serve --log-limit 5", 2, &["such as 100MB"]);
}

/// Release 6d13f2af wrote the cluster `c`.
#[test]
fn files_without_a_version_open_and_those_of_a_later_one_are_refused() {
    let folder = released("versions");
    let mut description: Json = folder.run("cat c/cluster.json", 0, &[]).parse().unwrap();
    description["peers"] = json!(addresses(1).0);
    folder.write("c/cluster.json", &description.to_string());
    // Either file alone shows that the node has run.
    for (name, gone) in [("d", "d/n1"), ("e", "e/members e/n1/journal e/n1/calls-*")] {
        folder.run(&format!("cp -R c {name}; rm -r {gone}"), 0, &[]);
        stays_down(&folder, (name, 1), "has run before");
    }
    let node = start(&folder, [("c", 1)], "");
    reads(&folder, "c", "c");
    drop(node);
    for file in ["c/n1/identity", "c/members/n1"] {
        folder.run(&format!("cp {file} kept; cat kept"), 0, &[r#"{"version":1,"#]);
        folder.write(file, "5a1dc9f0 {\"version\":2}\n");
        for command in ["orrery serve --folder c --node n1 --attached", "orrery merge c"] {
            folder.run(command, 2, &[&format!("{file} has version 2"), "use the later release"]);
        }
        folder.run(&format!("mv kept {file}"), 0, &[]);
    }
}

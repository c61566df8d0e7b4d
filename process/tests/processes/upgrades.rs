//! Upgrades on the command line.

use super::support::{Folder, token};

#[test]
#[ignore = "needs an optimised build"]
fn pre_vote_deadlocks_only_with_the_bug_and_the_upgrade() {
    let folder = Folder::new("upgrade-raft", "examples/upgrades");
    folder.run("orrery sweep pre-vote.toml --seeds 0..5", 0, &[]);
    folder.run("orrery run pre-vote.toml --bug R35 --set new_version.pre_vote=false", 0, &[]);
    let versions = "upgraded from the old to the new version: n1, n2, n3";
    let text = folder.run("orrery run pre-vote.toml --bug R35 --record r.orrery", 1, &[versions]);
    folder.run(&format!("orrery run '{}' --verbose", token(&text)), 1, &[versions, "upgrade n2"]);
    folder.run("orrery replay r.orrery", 0, &["the same"]);
}

#[test]
fn commands_refuse_upgrades_that_they_cannot_make() {
    let folder = Folder::new("upgrade-refused", "examples/upgrades");
    folder.run("orrery explore pre-vote.toml", 2, &["cannot upgrade nodes"]);
    // The alarm ends a server that does start.
    let limit = "import os, signal, sys; signal.alarm(20); os.execvp(sys.argv[1], sys.argv[1:])";
    let serve = format!("python3 -c '{limit}' orrery serve pre-vote.toml");
    folder.run(&serve, 2, &["only the simulator can upgrade"]);
    folder.run("orrery run pre-vote.toml --set new_version.prevote=true", 2, &["`pre_vote`?"]);
    folder.run("orrery run raft/election --set new_version.pre_vote=true", 3, &["no node runs"]);
    folder.run("orrery run mutex/chaos --set new_version.entries=2", 2, &["has no restarts"]);
    let without = "grep -v ^new_version pre-vote.toml > a.toml; orrery run a.toml";
    folder.run(without, 2, &["`upgrade` needs a new version", "a.toml:16:"]);
}

const VOTER: &str = r#"from orrery import Node, run
class Voter(Node):
    def on_start(self, journal: list) -> None:
        self.votes = [record["voted_for"] for record in journal]
        self.append({"voted_for": self.id})
        self.sync()
run(Voter)
"#;

const SCENARIO: &str = r#"format = 1
title = "An upgrade"
protocol = "process"
command = "python3 old.py"
new_version = { command = "python3 new.py" }
nodes = 2
stop_at = "1s"
swarm = { from = "100ms" }
"#;

#[test]
#[ignore = "needs an optimised build"]
fn another_command_starts_on_the_journal() {
    let folder = Folder::python("upgrade-command");
    folder.write("s.toml", SCENARIO);
    folder.write("old.py", VOTER);
    folder.write("new.py", &VOTER.replace("voted_for", "vote"));
    folder.run(
        "orrery shrink s.toml --out small.toml; grep -c 'upgrade =' small.toml | grep -x 1",
        0,
        &[],
    );
    folder.run("orrery run small.toml", 1, &["KeyError", "from the old to the new version: n"]);
    folder.write("new.py", &VOTER.replace("votes", "ballots"));
    folder.run("orrery sweep s.toml --seeds 0..4", 0, &[]);
    folder.run("orrery run small.toml", 0, &[]);
    folder.run("orrery run s.toml --set new_version.real_time=true", 2, &["real time"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_failure_without_its_saved_events_passes_with_a_note_if_its_run_has_changed() {
    let folder = Folder::python("story-misfit");
    let node = r#"from orrery import Message, Node, run
class Greeter(Node):
    def on_start(self, journal: list) -> None:
        for kind in ["bad"]:
            self.send(self.peers[0], {"type": kind})
    def on_message(self, message: Message) -> None:
        assert message.type != "bad"
run(Greeter)
"#;
    folder.write("old.py", node);
    folder.write("s.toml", &SCENARIO.replace("new_version", "#"));
    let hunt = "orrery hunt s.toml --vary nodes=2 --method episodes --jobs 1 --out f.toml";
    folder.run(hunt, 1, &[]);
    // Releases before 0.1.3 wrote no `[saved]`, and a time with six decimals in each row of the story.
    folder.run(r"sed -E '/^\[saved\]/,$d; s/^[A ] +#/0.000000s  #/' f.toml > old.toml; orrery run old.toml", 1, &[]);
    folder.write("old.py", &node.replace(r#"["bad"]"#, r#"["hello", "bad"]"#));
    folder.run("orrery run old.toml", 0, &["may miss the bug"]);
    folder.write("old.py", &node.replace("!=", "=="));
    folder.run("orrery run old.toml", 0, &[]);
}

//! `check.never`, `--find`, and the states that a scenario can give.

mod bounds;
mod columns;
mod symmetry;

use crate::support::{Folder, assert_code, both, has, scratch};

const COMMIT: &str = "two-phase-commit/commit";

impl Folder {
    /// Requires the exit code of a command, and a part of what it prints.
    #[track_caller]
    fn tells(&self, line: &str, code: i32, part: &str) {
        let output = self.typed(line);
        assert_code(&output, code, line);
        let text = both(&output);
        assert!(has(&text, part), "{line}\n{text}");
    }

    /// Explores a scenario for each question, and requires the exit code and a part of the answer.
    #[track_caller]
    fn ask(&self, scenario: &str, questions: &[(&str, i32, &str)]) {
        for (question, code, part) in questions {
            self.tells(&format!("explore {scenario} --jobs 1 --find '{question}'"), *code, part);
        }
    }
}

#[test]
fn every_search_checks_a_rule_and_its_file_keeps_it() {
    let folder = scratch("never");
    let wrong = format!("{COMMIT} --set 'check.never=send Vote then become committed on n2'");
    let rule = "never send Vote then become committed on n2";
    folder.tells(&format!("run {wrong}"), 1, rule);
    folder.tells(&format!("sweep {wrong} --seeds 0..2"), 1, rule);
    for search in ["shrink", "hunt", "explore --timers 0"] {
        folder.tells(
            &format!("{search} {wrong} --out x.toml"),
            i32::from(search != "shrink"),
            "3 nodes",
        );
        folder.tells("run x.toml", 1, rule);
    }
    let right = format!("{COMMIT} --set 'check.never=become committed then send VoteReq'");
    folder.tells(&format!("run {right}"), 0, "pass");
    folder.tells(&format!("explore {right} --timers 0"), 0, "pass");
}

#[test]
fn an_exploration_answers_yes_no_or_not_found() {
    let folder = scratch("three-answers");
    // Every run elects a leader, but that takes a timer and more than four steps.
    folder.tells("explore raft/small --timers 1 --depth 4 --find 'note Elected'", 0, "no,");
    folder.tells("explore raft/small --timers 0 --find 'note Elected'", 3, "no node sends");
    for (question, bounds, code, part) in [
        ("become aborted", "--timers 1", 1, "yes  become aborted"),
        ("become aborted", "--timers 0", 0, "no, within these bounds: 0 timers"),
        ("become aborted", "--timers 0 --states 3", 3, "not found"),
        ("send Vote #2", "--timers 0 --json", 1, "\"yes\""),
        ("send Vote #3", "--timers 0", 0, "no,"),
        ("crash uncertain then restart", "--timers 0 --crashes 1", 1, "B  `restart`"),
        ("not up(n3)", "--timers 0", 3, "Add --crashes 1."),
        ("up(n3)", "--timers 0", 1, "yes"),
        ("deliver VoteReq", "--timers 0 --from 12", 0, "no,"),
        ("drop Vote", "--timers 0 --drops 1", 3, "does not show `drop`"),
        ("time > 1ms", "--timers 0", 3, "has no `time`"),
    ] {
        folder.tells(&format!("explore {COMMIT} {bounds} --find '{question}'"), code, part);
    }
}

#[test]
fn a_hunt_adds_faults_and_never_says_no() {
    let folder = scratch("hunted-answers");
    folder.tells(
        &format!("hunt {COMMIT} --events 20000 --find 'crash uncertain' --out x.toml"),
        1,
        "yes",
    );
    folder.tells("run x.toml", 1, "never crash uncertain");
    let split = "become aborted then become committed";
    folder.tells(&format!("hunt {COMMIT} --events 500 --find '{split}'"), 3, "not found");
}

#[test]
fn a_typing_error_gives_neither_a_pass_nor_a_no() {
    let folder = scratch("mistyped");
    for (question, code, part) in [
        ("n1.aceptor = null", 2, "its fields are acceptor, "),
        ("any(acceptor.promise != null)", 2, "its fields are promised, accepted"),
        ("n1.acceptor.accepted.valeu = 1", 3, "its fields are ballot, value"),
        ("note Began where round = 1", 3, "its fields are ballot"),
        ("n1.acceptor.accepted = \"red\"", 3, "name one of its fields"),
        ("n1.proposer.phase = \"idle\"", 2, "did you mean \"Idle\""),
        ("note Lerned", 2, "did you mean `Learned`"),
        ("crash n4", 2, "there is no n4"),
    ] {
        let scenario = "paxos/first-decree";
        folder.tells(&format!("explore {scenario} --depth 3 --find '{question}'"), code, part);
        folder.tells(&format!("run {scenario} --set 'check.never=[{question:?}]'"), code, part);
    }
}

#[test]
fn a_typing_error_under_not_is_neither_a_violation_nor_a_goal_nor_a_trigger() {
    let folder = scratch("negated");
    let never = "check.never = ['WHEN']";
    let goal = "check.goals = [{ name = 'g', when = 'WHEN' }]";
    let trigger = "plan = [{ when = 'WHEN', crash = 'n1' }]";
    for (line, correct_code) in [(never, 1), (goal, 0), (trigger, 0)] {
        for (when, code, part) in [
            ("become leader where not node.trm > 9", 2, "no field `trm`"),
            ("send AppendEntries where not trm > 9", 3, "no field `trm`"),
            ("send AppendEntries where not term > 9", correct_code, "Safe?"),
        ] {
            let line = line.replace("WHEN", when);
            folder.write("s.toml", &format!("protocol = 'raft'\nduration = '2s'\n{line}"));
            folder.tells("run s.toml", code, part);
        }
    }
}

#[test]
fn a_given_vote_is_not_given_again() {
    let folder = scratch("given-votes");
    let scenario = "raft/small --set terms=[1,2,2]";
    let votes = r#"--set 'votes=["-","n2","n2"]'"#;
    let question = "--timers 1 --find 'note Elected on n1'";
    folder.tells(&format!("explore {scenario} {question}"), 1, "yes");
    folder.tells(&format!("explore {scenario} {votes} {question}"), 0, "no,");
    folder.tells(&format!("run {scenario} {votes} --conformance"), 0, "pass");
}

#[test]
fn a_given_majority_binds_later_proposals() {
    let folder = scratch("given-ballots");
    let one = r#"--set 'accepted=["green at 1.n1"]'"#;
    let two = r#"--set 'accepted=["green at 1.n1","green at 1.n1"]'"#;
    let question = r#"--timers 0 --find 'note Proposed where proposal.value = "red"'"#;
    folder.tells(&format!("explore paxos/first-decree {one} {question} --out x.toml"), 1, "yes");
    folder.tells("run x.toml", 1, "green at 1.n1");
    folder.tells(&format!("explore paxos/first-decree {two} {question}"), 0, "no,");
    folder.tells(
        &format!("run paxos/first-decree {two} --set check.goals=[] --conformance"),
        0,
        "pass",
    );
}

#[test]
fn a_wrong_given_state_is_refused() {
    let folder = scratch("given-wrong");
    for (scenario, setting, part) in [
        ("raft/small", r#"votes=["n4"]"#, "n1 to n3"),
        ("raft/small", r#"votes=["n1"]"#, "it has no term"),
        ("raft/small", "votes=[1]", "expected a string"),
        ("paxos/play", r#"promised=["0.n1"]"#, "is no ballot"),
        ("paxos/play", r#"promised=["-","-","-","-"]"#, "lists 4 nodes"),
        ("paxos/play", r#"accepted=["a at 1.n1","b at 1.n1"]"#, "a ballot has one value"),
    ] {
        folder.tells(&format!("run {scenario} --set '{setting}'"), 2, part);
    }
}

#[test]
fn an_exploration_does_not_pass_a_goal_that_must_always_hold() {
    let goal = r#"check.goals=[{name="g",when="up(n1)",within="1ms",stays=true}]"#;
    let line = format!("explore {COMMIT} --timers 0 --set '{goal}'");
    scratch("lasting-goal").tells(&line, 3, "not checked");
}

#[test]
fn ballots_have_an_order_and_a_wrong_comparison_has_no_answer() {
    scratch("order-of-ballots").ask(
        r#"paxos/first-decree --depth 2 --set 'promised=["10.n1","9.n1"]'"#,
        &[
            ("n1.acceptor.promised > n2.acceptor.promised", 1, "yes"),
            ("not n1.acceptor.promised >= min(acceptor.promised)", 0, "no,"),
            ("n1.acceptor.promised > 3", 3, "cannot compare"),
            ("not n1.acceptor.promised > 3", 3, "with 3"),
        ],
    );
}

#[test]
fn then_follows_the_facts_of_one_event() {
    scratch("then-within-an-event").ask(
        "raft/small --timers 1 --depth 2",
        &[
            ("timer Election then become candidate", 1, "yes"),
            ("send RequestVote to n2 then send RequestVote to n3", 1, "yes"),
            ("send RequestVote to n2 then send RequestVote to n2", 0, "no,"),
            ("become candidate then timer Election", 0, "no,"),
        ],
    );
}

#[test]
fn facts_without_an_order_give_no_answer() {
    scratch("then-without-order").ask(
        "raft/small --timers 1 --depth 2",
        &[("note Elected then become leader", 3, "gives them no order")],
    );
}

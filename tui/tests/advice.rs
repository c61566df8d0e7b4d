//! The program accepts every command and every name that it proposes, and the table of a comparison counts what it says.

use std::path::MAIN_SEPARATOR;

use orrery::Cli;
use orrery_cli::Exit;
use orrery_scenarios::Catalogue;

use crate::support::{err, has, scratch};

/// Executes commands in this process. Their files go into a folder of its own.
struct Shell {
    cli: Cli,
    folder: String,
    /// The commands that were refused, each with its error.
    refused: Vec<String>,
}

impl Shell {
    fn new(test: &str) -> Self {
        // Proposed commands are split as in a POSIX shell, which would remove the backslashes of Windows.
        let folder = scratch(test).current.to_str().unwrap().replace(MAIN_SEPARATOR, "/");
        Self { cli: Cli::builtin(), folder, refused: vec![] }
    }

    fn execute(&self, line: &str) -> (Exit, String) {
        self.cli.transcript(&shlex::split(line).unwrap())
    }

    /// The quoted path of a file in its folder.
    fn file(&self, name: &str) -> String {
        shlex::try_quote(&format!("{}/{name}", self.folder)).unwrap().into()
    }

    /// Executes a line that the program has proposed, and returns its exit code.
    fn follow(&mut self, line: &str) -> Exit {
        let words = ["orrery".into()].into_iter().chain(shlex::split(line).unwrap());
        let is_well_formed = orrery_cli::grammar().try_get_matches_from(words).is_ok();
        let (exit, text) = match line.split_once(' ').unwrap_or((line, "")) {
            // The debugger needs a terminal. It takes the arguments of `run`, and can open a violation if that run has one.
            ("tui", arguments) if !arguments.contains(".orrery") => {
                let run = arguments.trim_end_matches(" --at violation");
                let (exit, text) = self.execute(&format!("run {run} --quiet"));
                let has_its_place = run == arguments || text == "fail\n";
                (if has_its_place { exit } else { Exit::Usage }, text)
            }
            ("tui", _) => (Exit::AsExpected, String::new()),
            ("shrink", _) => self
                .execute(&format!("{line} --max-runs 1 --quiet --out {}", self.file("small.toml"))),
            _ => self.execute(line),
        };
        if !is_well_formed || matches!(exit, Exit::Usage | Exit::Internal) {
            self.refused.push(format!("orrery {line}\n{text}"));
        }
        exit
    }

    /// Executes a line, and then each command that its output proposes. Returns that output.
    fn follow_proposals(&mut self, line: &str) -> String {
        let (exit, text) = self.execute(line);
        for proposal in proposals(&text) {
            let followed = self.follow(proposal);
            // The checker must not find a violation of a promise that the run has not made.
            if proposal.starts_with("check") && exit == Exit::AsExpected && followed != exit {
                self.refused.push(format!("orrery {proposal}\ndisagrees with `{line}`"));
            }
        }
        text
    }
}

/// The arguments of the commands in a text. A command ends with its line, or with its quotes.
fn proposals(text: &str) -> Vec<&str> {
    let after_name = text.split("orrery ").skip(1);
    let commands = after_name.filter_map(|rest| rest.split(['\n', '`']).next());
    // A line of usage has gaps, as in `[COMMAND]`. The schema is long, and the same for all names.
    commands.filter(|command| !command.contains("[COMMAND]") && *command != "schema").collect()
}

/// The quoted names in the text after `lead`, up to the end of its line.
fn offered<'t>(text: &'t str, lead: &str) -> Vec<&'t str> {
    let list = text.split_once(lead).and_then(|(_, rest)| rest.lines().next()).unwrap_or_default();
    list.split('`').skip(1).step_by(2).collect()
}

fn assert_proposals_are_accepted(test: &str, names: &[&str]) {
    let mut shell = Shell::new(test);
    for name in names {
        let short = format!("{name} --duration 1s");
        let history = shell.file("history.jsonl");
        let text = shell.follow_proposals(&format!("run {short} --history {history}"));
        assert!(text.contains("history:") && text.contains("step it:"), "{name}: {text}");
        for line in [
            format!("run {short} --wipe n1@300ms --crash n2@400ms --verbose"),
            format!("compare {short} --loss 30% --jobs 1"),
            format!("sweep {short} --seeds 0..1 --crash all@0s --jobs 1"),
            format!("simulate {name} --time 1s --kill n2@500ms --drop 10"),
        ] {
            shell.follow_proposals(&line);
        }

        // Each offered name is accepted. All of them stand in one command, whose run ends at once.
        let text = shell
            .follow_proposals(&format!("run {short} --pause nobody@0s --loss Nothing --bug none"));
        let roles =
            offered(&text, "one of the roles").into_iter().map(|it| format!(" --pause '{it}@0s'"));
        let messages = offered(&text, "messages of this protocol are")
            .into_iter()
            .map(|it| format!(" --loss {it}"));
        let bugs = offered(&text, "bugs of this protocol are")
            .into_iter()
            .map(|it| format!(" --bug {it}"));
        let options: String = roles.chain(messages).chain(bugs).collect();
        assert!(options.contains("--loss"), "{name}: {text}");
        shell.follow(&format!("run {name} --duration 10ms --quiet{options}"));
    }
    assert!(shell.refused.is_empty(), "{}", shell.refused.join("\n\n"));
}

#[test]
fn the_proposals_for_paxos_and_a_ring_are_accepted() {
    assert_proposals_are_accepted("some-proposals", &["paxos", "ring-election"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn the_proposals_for_every_name_are_accepted() {
    let catalogue = Catalogue::builtin();
    let mut names = catalogue.base_names();
    names.retain(|name| crate::is_in_sample(name, 15));
    assert_proposals_are_accepted("all-proposals", &names);
}

#[test]
fn a_history_is_judged_only_by_the_model_of_its_run() {
    let shell = Shell::new("proposed-models");
    for (name, model) in
        [("abd", Some("kv")), ("spanner", Some("list-append")), ("dynamo", None), ("2pc", None)]
    {
        let (_, text) =
            shell.execute(&format!("run {name} --duration 1s --history {}", shell.file("h.jsonl")));
        let proposed =
            text.split_once("--model ").and_then(|(_, rest)| rest.split_whitespace().next());
        assert_eq!(proposed, model, "{text}");
    }
}

/// The cells of the line of a comparison with this label.
fn cells(table: &str, label: &str) -> String {
    let line = table.lines().find_map(|line| line.strip_prefix(label)).expect(table);
    line.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn every_cell_of_a_split_answer_counts_the_runs_that_said_yes() {
    let shell = Shell::new("counted-answers");
    let command = "compare gossip --nodes 12 --duration 5s --set anti_entropy=off --vary fanout=1,2 --seeds 0..8 --jobs 1";
    let json: serde_json::Value =
        serde_json::from_str(&shell.execute(&format!("{command} --json")).1).unwrap();
    let runs = |column: usize, answer: &str| {
        json["compared"][column]["answers"]["converged"][answer]["runs"].as_u64().unwrap_or(0)
    };
    let (_, table) = shell.execute(command);
    assert_eq!(
        cells(&table, "Converged?"),
        format!("yes {}/8 yes {}/8", runs(0, "yes"), runs(1, "yes"))
    );
    assert_eq!(
        cells(&table, "  not all"),
        format!("{} {}", runs(0, "not_all"), runs(1, "not_all"))
    );
    assert_eq!(cells(&table, "Safe?"), "yes yes");
}

#[test]
fn a_mean_of_only_some_runs_says_so() {
    let command = "compare gossip/simple --nodes 16 --set cycles=7 --seeds 0..10 --jobs 1";
    let (_, table) = Shell::new("partial-means").execute(command);
    assert_eq!(cells(&table, "verdict"), "pass 6/10");
    assert!(cells(&table, "completion (cycles)").ends_with("(6 runs)"), "{table}");
    assert!(!cells(&table, "traffic").contains("runs"), "{table}");
}

#[test]
fn a_drawn_number_of_nodes_is_a_range() {
    let command = "compare raft --random-faults --set swarm.nodes=3 --duration 1s --jobs 1";
    let (_, table) = Shell::new("drawn-nodes").execute(command);
    assert!(cells(&table, "nodes").starts_with("3 to "), "{table}");
}

#[test]
fn idle_time_adds_nothing_to_the_cost_of_an_operation() {
    let shell = Shell::new("idle-cost");
    for name in ["gossip --nodes 6", "raft --nodes 3", "crdt"] {
        let command = format!(
            "compare {name} --set clients.until=2s --vary duration=5s,15s --seed 1 --jobs 1"
        );
        let (_, table) = shell.execute(&command);
        for label in ["per operation: messages", "  bytes"] {
            let costs = cells(&table, label);
            let (short, long) = costs.split_once(' ').unwrap();
            assert!(short == long && short != "0", "{table}");
        }
    }
}

#[test]
fn a_comparison_of_equal_runs_says_why_they_are_equal() {
    let folder = scratch("equal-values");
    let notes =
        |options: &str| err(&folder.typed(&format!("compare consistent-hashing {options}")));
    assert!(has(&notes("--vary bound=1.05,2"), "such as `--set scheme=bounded`"));
    assert_eq!(notes("--vary bound=1.05,2 --set scheme=bounded"), "");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_note_on_equal_runs_names_its_entry_if_others_differ() {
    let typed = "compare detector/weather --vary timeout=200ms,1s --seed 1 --jobs 1";
    let notes = err(&scratch("equal-entry").typed(typed));
    assert!(notes.starts_with("note: for `"), "{notes}");
}

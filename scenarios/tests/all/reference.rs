//! The documentation is correct: its examples are read and run, and the tables of the reference agree with the reader.

use orrery_harness::{Case, RunOptions, Verdict};
use orrery_scenarios::{PlanFile, Scenario, ScenarioErrors, registry};
use orrery_sim::Predicate;
use orrery_sim::plan::{Action, ActionKind, DiskFault};
use serde_json::Value as Json;

const SCENARIOS: &str = include_str!("../../../docs/reference/scenarios.md");
const FAULTS: &str = include_str!("../../../docs/reference/faults.md");
const RANDOM_FAULTS: &str = include_str!("../../../docs/reference/faults/swarms.md");
const PREDICATES: &str = include_str!("../../../docs/reference/predicates.md");

fn blocks(page: &str) -> Vec<&str> {
    page.split("```toml\n").skip(1).filter_map(|rest| rest.split("```").next()).collect()
}

/// The head that the fragments share.
fn head() -> &'static str {
    blocks(SCENARIOS).first().expect("the head stands first")
}

/// The fragment after the head. Its keys replace those of the head.
fn with_head(fragment: &str) -> String {
    let key = |line: &str| line.split(" = ").next().unwrap_or_default().to_string();
    let top = fragment.lines().take_while(|line| !line.starts_with('['));
    let keys: Vec<String> = top.map(key).collect();
    let kept = head().lines().filter(|line| !keys.contains(&key(line)));
    kept.chain(fragment.lines()).flat_map(|line| [line, "\n"]).collect()
}

fn case_of(text: &str) -> Result<Case, ScenarioErrors> {
    Scenario::from_text("example", text)?.case(&registry(), None, &[], &[])
}

fn is_whole(block: &str) -> bool {
    block.contains("title = ")
}

#[test]
#[ignore = "needs an optimised build"]
fn every_example_of_the_book_is_read_and_runs() {
    let registry = registry();
    let mut examples = 0;
    // An example is a complete scenario, or a fragment that follows the head.
    for page in [SCENARIOS, FAULTS, RANDOM_FAULTS] {
        for block in blocks(page) {
            let text = if is_whole(block) { block.into() } else { with_head(block) };
            let case = if block.contains("[[plan]]") && block.contains("format = 1") {
                let file = PlanFile::from_text("plan.toml", block);
                file.and_then(|file| {
                    let scenario = Scenario::from_text("raft/leader-crash", head())?;
                    scenario.with_plan(file).case(&registry, None, &[], &[])
                })
            } else {
                case_of(&text)
            };
            let case = case.unwrap_or_else(|errors| panic!("{block}\n{}", errors.plain()));
            let subject = registry.get(&case.protocol).expect("the case found it");
            let report = subject.run(&case, &RunOptions::default());
            let report = report.unwrap_or_else(|error| panic!("{block}\n{error}"));
            assert_ne!(report.verdict, Verdict::Error, "{block}");
            if is_whole(block) {
                assert_eq!(report.verdict, report.expected, "{block}");
            }
            examples += 1;
        }
    }
    assert!(25 <= examples, "only {examples}");
}

/// The rows of the table whose header begins with these cells.
fn table(page: &'static str, first: &str, second: &str) -> Vec<Vec<&'static str>> {
    let start = format!("| {first} | {second} |");
    let lines = page.lines().skip_while(move |line| !line.starts_with(&start));
    let rows = lines.skip(2).take_while(|line| line.starts_with('|'));
    let rows: Vec<Vec<&str>> =
        rows.map(|row| row.trim_matches('|').split(" | ").map(str::trim).collect()).collect();
    assert!(!rows.is_empty(), "no table of {first} and {second}");
    rows
}

/// The texts in backticks.
fn code(cell: &str) -> Vec<&str> {
    cell.split('`').skip(1).step_by(2).collect()
}

/// The action of the last item, after items to which it may refer.
#[track_caller]
fn action(word: &str, written: &str) -> Action<Json> {
    let named = if word == "release" { "hold = {}" } else { "cut = \"halves\"" };
    let (head, moment) = if word == "terminate" {
        let machines = "protocol = \"linux\"\ncommand = \"sleep 9\"\nclient = \"cat\"";
        (with_head(machines), "at = \"1s\"")
    } else {
        (head().to_string(), "when = \"deliver AppendEntries\"")
    };
    let text = format!(
        "{head}clients = {{ count = 1 }}\nnew_version = {{}}\nplan = [\n\
         {{ name = \"crash\", at = \"0s\", crash = \"n2\" }},\n\
         {{ name = \"NAME\", at = \"0s\", {named} }},\n\
         {{ {moment}, {word} = {written} }},\n]\n"
    );
    let case = case_of(&text).unwrap_or_else(|errors| panic!("{text}\n{}", errors.plain()));
    case.plan.items.into_iter().next_back().expect("three items").action
}

/// The shapes of `cut` and `clog`.
const SHAPES: &[&str] = &[
    r#""halves""#,
    r#""minority""#,
    r#""ring""#,
    r#"{ isolate = "leader" }"#,
    r#"{ groups = [["n1", "n2"], ["n3"]] }"#,
    r#"{ between = [["n1"], ["n2"]] }"#,
    r#"{ bridge = "n3" }"#,
    r#"{ from = "n1", to = ["n2"] }"#,
];

/// The ways to write each other action.
const ACTIONS: &[(&str, &str)] = &[
    ("crash", r#""n1""#),
    ("crash", r#""leader""#),
    ("crash", r#"{ node = "leader", after_effects = 1 }"#),
    ("restart", r#""crash.node""#),
    ("restart", r#""n1""#),
    ("upgrade", r#""n1""#),
    ("upgrade", r#""leader""#),
    ("rollback", r#""n1""#),
    ("rollback", r#""leader""#),
    ("terminate", r#""n1""#),
    ("terminate", r#""leader""#),
    ("wipe", r#""n1""#),
    ("pause", r#""n1""#),
    ("resume", r#""n1""#),
    ("slow", r#"{ node = "leader", service = "20ms" }"#),
    ("byzantine", r#"{ node = "n1", behaviour = "equivocate" }"#),
    ("disconnect", r#""halves""#),
    ("flap", r#"{ cut = "halves", on = "1s..2s", off = "500ms..1s", until = "8s" }"#),
    ("disturb", r#"{ kind = "AppendEntries", from_role = "leader", loss = "20%" }"#),
    ("heal", r#""NAME""#),
    ("heal", r#""all""#),
    ("calm", "true"),
    ("hold", r#"{ from = "n1", to = "n2", kind = "AppendEntries" }"#),
    ("release", r#""NAME""#),
    ("release", r#""all""#),
    ("drop", r#""n1>n2#17""#),
    ("duplicate", r#""n1>n2#17""#),
    ("deliver", r#""n1>n2#17""#),
    ("delay", r#"{ message = "n1>n2#17", by = "50ms" }"#),
    ("fire", r#"{ node = "n5", timer = "Election" }"#),
    (
        "request",
        r#"{ client = "c1", operation = { Put = { key = "x", value = "1" } }, to = "leader" }"#,
    ),
    ("lose_response", r#""c1""#),
    ("lose_response", r#"{ client = "c1", away = "30s" }"#),
    ("clock", r#"{ node = "n1", drift = "-10%" }"#),
    ("clock", r#"{ node = "n1", freeze = true }"#),
    ("clock", r#"{ node = "n1", jump = "-5s" }"#),
    ("disk", r#"{ node = "n1", fault = "stall" }"#),
    ("mend", r#""n1""#),
    ("sync", r#""n1""#),
    ("buggify", r#""early-snapshot""#),
    ("buggify", r#""all""#),
    ("buggify", r#""some""#),
    ("buggify", r#"{ site = "early-snapshot", share = "10%" }"#),
    ("reseed", "7"),
    ("moment", "true"),
];

#[test]
fn every_form_of_an_action_makes_such_an_item() {
    let mut forms = ACTIONS.to_vec();
    for &shape in SHAPES {
        forms.extend([("cut", shape), ("clog", shape)]);
    }
    for (word, form) in &forms {
        let action = action(word, form);
        let made = match &action {
            Action::Disk { fault: DiskFault::Mend, .. } => "mend",
            Action::Disk { fault: DiskFault::Answer, .. } => "sync",
            Action::ClockJump { .. } => "clock",
            action => action.word(),
        };
        assert_eq!(made, *word, "{form}");
    }
    // The jump of a wall clock is written as `clock`.
    for kind in ActionKind::ALL.iter().filter(|kind| **kind != ActionKind::ClockJump) {
        let word = kind.word();
        assert!(forms.iter().any(|(listed, _)| *listed == word), "add `{word}` to ACTIONS");
    }
}

#[test]
fn every_word_for_a_fault_is_read() {
    let text = |plan: &str| format!("{}plan = [{{ at = \"1s\", {plan} }}]\n", head());
    let words = |first: &str, second: &str| -> Vec<&str> {
        table(FAULTS, first, second).iter().flat_map(|row| code(row[0])).collect()
    };
    for behaviour in words("behaviour", "what happens to each message that the node sends") {
        let plan = format!("byzantine = {{ node = \"n1\", behaviour = \"{behaviour}\" }}");
        assert!(case_of(&text(&plan)).is_ok(), "{behaviour}");
    }
    let of_syncs = words("fault", "what happens until `mend`");
    for fault in of_syncs.into_iter().chain(["corrupt", "misdirect"]) {
        let plan = format!("disk = {{ node = \"n1\", fault = \"{fault}\" }}");
        assert!(case_of(&text(&plan)).is_ok(), "{fault}");
    }
}

#[test]
fn the_example_of_damage_ends_as_the_page_says() {
    let example = blocks(FAULTS).into_iter().find(|block| block.contains("\"corrupt\"")).unwrap();
    let case = case_of(&with_head(example)).unwrap();
    let report = registry().get("raft").unwrap().run(&case, &RunOptions::default()).unwrap();
    let counts = |fault: &str| {
        let tally = report.ledger[fault];
        (tally.planned, tally.applied, tally.effective)
    };

    assert_eq!(counts("rot"), (1, 1, 1), "a start finds the corrupt record");
    assert_eq!(counts("misdirection"), (1, 0, 0), "the second fault is beyond the budget");
    assert_eq!(counts("restart"), (2, 2, 1), "only one of the restarts succeeds");
    assert_eq!(report.verdict, Verdict::Pass);
}

#[test]
fn every_form_of_a_distribution_is_a_law_of_that_name() {
    for (name, form) in [
        ("constant", r#""5ms""#),
        ("constant", r#"{ constant = "5ms" }"#),
        ("uniform", r#""1ms..10ms""#),
        ("uniform", r#"{ uniform = "1ms..10ms" }"#),
        ("exponential", r#"{ exponential = "5ms" }"#),
        ("normal", r#"{ normal = { mean = "10ms", sd = "2ms" } }"#),
        ("lognormal", r#"{ log-normal = { median = "10ms", sigma = 0.5 } }"#),
        ("pareto", r#"{ pareto = { scale = "1ms", shape = 1.5 } }"#),
        ("empirical", r#"{ empirical = ["1ms", "2ms", "9ms"] }"#),
        ("shifted", r#"{ shifted = { by = "5ms", law = { exponential = "1ms" } } }"#),
    ] {
        let case = case_of(&format!("{}link = {{ latency = {form} }}\n", head()));
        let case = case.unwrap_or_else(|errors| panic!("{form}\n{}", errors.plain()));
        let law = format!("{:?}", case.links.default.latency).to_lowercase();
        assert!(law.starts_with(name), "{form} is {law}");
    }
}

#[test]
fn every_row_of_predicates_is_one() {
    for row in table(PREDICATES, "predicate", "when it matches") {
        // The steps of a path are part of a predicate.
        let is_path = row[1].starts_with("steps");
        for text in code(row[0]) {
            let text = if is_path { format!("any({text} = 1)") } else { text.into() };
            assert!(text.parse::<Predicate>().is_ok(), "{text}");
        }
    }
}

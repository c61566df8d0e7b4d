//! The editor of an experiment's flags, driven by the keys of `export screen`.

use crate::support::{orrery, printed};

/// The screen after `keys` in the run of these arguments.
fn screen(arguments: &str, keys: &str) -> String {
    let mut words = vec!["export", "screen", "--keys", keys];
    words.extend(arguments.split(' '));
    printed(&orrery(&words), 0)
}

fn first_line(arguments: &str, keys: &str) -> String {
    screen(arguments, keys).lines().next().unwrap().into()
}

/// On Windows, a value such as `leader@2s` has quotes.
fn without_quotes(text: &str) -> String {
    text.replace('\'', "")
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    assert!(parts.iter().all(|part| text.contains(part)), "{parts:?} in\n{text}");
}

const RAFT: &str = "raft --duration 1s --to 500ms";

#[test]
fn the_first_line_is_the_command_and_counts_interventions() {
    let arguments = "raft --duration 1s --crash leader@300ms --bug R1 --seed 2 --to 500ms";
    let command = " orrery tui raft --seed 2 --duration 1s --crash leader@300ms --bug R1  ";
    assert!(without_quotes(&first_line(arguments, "P")).starts_with(command));
    assert_has(&first_line(RAFT, "DP"), &["--duration 1s  +1 change "]);
    assert!(!first_line(RAFT, "P").contains("change"));
}

#[test]
fn enter_opens_the_new_run_at_the_same_time_and_u_goes_back() {
    let before = first_line(RAFT, "");
    let time = before.split(' ').skip_while(|word| *word != "event").nth(2).unwrap();
    let direct = first_line(&format!("raft --duration 1s --nodes 3 --to {time}"), "");
    assert_ne!(direct, before);
    assert_eq!(first_line(RAFT, "r--nodes 3<Enter>"), direct);
    assert_eq!(first_line(RAFT, "r--nodes 3<Enter>u"), before);
    assert_eq!(first_line(RAFT, "r--nodes 3<Esc>"), before);
    assert_has(
        &first_line(RAFT, "Pr--nodes 3<Enter>"),
        &["orrery tui raft --nodes 3 --duration 1s  "],
    );
}

#[test]
#[ignore = "needs an optimised build"]
fn the_caret_moves_and_stays_visible() {
    for (keys, line) in [
        ("r<Left><Left><Backspace>2", "raft --duration 2▏s"),
        ("r<Home><Left><Backspace><Right>é<Left>", "r▏éaft --duration 1s"),
        ("r<Home><End><Right><Ctrl-w>", "raft --duration ▏"),
        ("r<Ctrl-u>", "▏"),
    ] {
        assert_eq!(first_line(RAFT, keys), format!(" orrery tui {line}"));
    }
    assert!(first_line(RAFT, &format!("r{}y", "x".repeat(120))).ends_with("xy▏"));
}

#[test]
#[ignore = "needs an optimised build"]
fn tab_completes_names_flags_roles_nodes_and_moments() {
    for (keys, line) in [
        ("multi-p<Tab>", "multi-paxos ▏"),
        ("raft --parti<Tab>lea<Tab>ele<Tab>", "raft --partition leader@elected ▏"),
        ("2pc cra<Tab>coo<Tab>vot<Tab>", "2pc --crash coordinator@voted ▏"),
        ("raft --nodes 7 --crash n1,n7<Tab>", "raft --nodes 7 --crash n1,n7@▏"),
        ("raft --crash n1,n7<Tab>", "raft --crash n1,n7▏"),
        ("raft --c<Down><Up><Tab>", "raft --clients ▏"),
        ("gossip --fan<Tab>", "gossip --fanout ▏"),
        ("raft --fan<Tab>", "raft --fan▏"),
    ] {
        assert_eq!(first_line(RAFT, &format!("r<Ctrl-u>{keys}")), format!(" orrery tui {line}"));
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_refused_line_stays_with_its_error_and_its_correction() {
    let corrected = "Tab corrects it to: raft --duration 1s --nodes 3";
    assert_has(&screen(RAFT, "r--node 3<Enter>"), &["--node 3▏", "unexpected argument", corrected]);
    assert_has(&first_line(RAFT, "r--node 3<Enter><Tab><Enter>"), &["--nodes 3"]);
    for (keys, problem) in [
        ("--crash foo@500ms", "`foo` is not a node"),
        ("--loss 1% --loss 2%", "both hold for the whole run"),
        ("--crash 'n1", "a quote is not closed"),
        ("<Ctrl-u>", "begins with a protocol"),
    ] {
        let shown = screen(RAFT, &format!("r{keys}<Enter>"));
        assert_has(&shown, &["▏", problem]);
        assert!(!shown.contains("Tab corrects"), "{shown}");
    }
}

#[test]
fn the_page_of_settings_shows_an_experiment_and_leads_to_the_editor() {
    let arguments = "raft --crash leader@2s --duration 3s --to 20";
    let words = screen(arguments, "a").split_whitespace().collect::<Vec<_>>().join(" ");
    assert_has(&without_quotes(&words), &["nodes 5", "duration 3", "crash leader@2s"]);
    assert_has(&without_quotes(&first_line(arguments, "ar")), &["leader@2s ▏"]);
}

#[test]
fn free_play_offers_only_messages_that_can_arrive() {
    let play = "paxos/play --to 3";
    assert_has(&screen(play, "PW"), &["n1 → n2   Prepare", "n1 → n3   Prepare"]);
    let shown = screen(play, "PWllD");
    assert_has(&shown, &["1 n1 → n2   Prepare", "2 n1        timeout"]);
    assert!(!shown.contains("n1 → n3   Prepare"), "{shown}");
}

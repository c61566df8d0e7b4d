//! The keys for requests and faults, the picture of the network, and the folded tree of runs.

use std::rc::Rc;

use orrery_debugger::Files;
use orrery_debugger::export::Format;
use orrery_debugger::model::Model;

use super::support::live::{begun, opened, status};
use super::support::screens::{keys, screen};

fn down(model: &Model) -> Vec<u32> {
    model.session().view().nodes.iter().filter(|node| !node.is_up).map(|node| node.id.0).collect()
}

#[test]
fn six_keys_make_requests_and_faults_and_fit_the_smallest_usual_screen() {
    let model = &mut opened("paxos/play", &[], &[]);
    let shown = screen(model, (80, 24));
    let footer = "n1  W propose red  V propose blue  D crash  U restart  p partition  H heal";
    assert!(shown.contains(footer) && shown.contains("q quit"), "{shown}");
    keys(model, "WhR");
    let asked = &model.session().view().operations;
    assert!(asked[0].asked.contains("red") && asked[1].asked.contains("blue"), "{asked:?}");
    keys(model, "D");
    assert_eq!(down(model), [3]);
    keys(model, "lUp");
    assert!(down(model).is_empty());
    assert_eq!(model.session().view().closed.len(), 4);
    keys(model, "H");
    assert!(model.session().view().closed.is_empty());
}

#[test]
fn a_key_without_an_effect_says_why_and_makes_no_run() {
    let model = &mut opened("paxos/play", &[], &[]);
    for (before, key, reason) in [
        ("", "U", "no node has"),
        ("", "H", "no partition"),
        ("p", "p", "exists"),
        ("lD", "D", "n2 is down"),
    ] {
        keys(model, before);
        let runs = model.branches.all().len();
        keys(model, key);
        assert!(status(model).contains(reason), "{}", status(model));
        assert_eq!(model.branches.all().len(), runs);
    }
}

#[test]
fn the_fault_menu_has_letters_and_leaves_the_leader_visible() {
    let model = &mut opened("raft/play", &[], &[]);
    keys(model, "g200ms<Enter>i");
    let shown = screen(model, (80, 24));
    assert!(
        shown.lines().any(|line| line.starts_with(" n5") && line.contains("LEADER")),
        "{shown}"
    );
    let shown = screen(model, (80, 50));
    for entry in &model.menus[0].entries {
        assert!(
            shown.contains(&entry.text) && !shown.contains(&format!("┃     {}", entry.text)),
            "{shown}"
        );
    }
    keys(model, "2D");
    assert_eq!(down(model), [2]);
    keys(model, "D");
    assert_eq!(down(model), [2, 5]);
}

#[test]
fn a_wide_screen_draws_messages_in_flight_and_the_sides_of_a_partition() {
    let model = &mut opened("paxos/play", &[], &[]);
    keys(model, "Wg5ms<Enter>");
    let has_wall =
        |shown: &str| shown.lines().any(|line| line.contains('╳') && line.contains("┌ n2"));
    let shown = screen(model, (140, 40));
    assert!(shown.contains("┌ n2") && shown.contains("▼ Prepare") && !has_wall(&shown), "{shown}");
    keys(model, "p");
    let shown = screen(model, (140, 40));
    assert!(has_wall(&shown), "{shown}");
    keys(model, "P");
    let shown = screen(model, (140, 40));
    assert!(shown.contains("╳ partition ╳") && shown.contains("Prepare under way"), "{shown}");
}

#[test]
fn the_tree_folds_a_chain_but_not_a_run_with_two_branches() {
    let model = &mut opened("paxos/play", &[], &[]);
    keys(model, "DUDUDT");
    assert_eq!(model.menus[0].entries.len(), 3);
    assert!(model.menus[0].entries[1].text.contains("4 changes"));
    keys(model, "k<Enter>");
    assert_eq!(model.menus[0].entries.len(), 6);
    keys(model, "j<Enter>pT");
    assert_eq!(model.menus[0].entries.len(), 7);
}

#[test]
fn an_export_makes_no_more_of_the_run() {
    let exporter = |_: &str, ending: &str, text: &str| {
        assert!(!text.contains(r#""verdict":"pass""#));
        Ok(ending.to_owned())
    };
    let mut model =
        begun().with_files(Files { exporter: Some(Rc::new(exporter)), ..Files::default() });
    model.make(20);
    for format in [Format::Jsonl, Format::Edn, Format::Html, Format::Rust] {
        model.export(format);
        assert!(status(&model).contains("the run has not ended"), "{}", status(&model));
        assert_eq!(status(&model).contains("events 1 to 20"), format != Format::Rust);
        assert_eq!(model.last(), 20);
    }
}

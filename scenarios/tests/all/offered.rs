//! What people read and see with each value that a scenario offers.

use std::fmt::Write as _;
use std::path::Path;

use orrery_explain::events::Mark;
use orrery_explain::figure::{Grid, Layout};
use orrery_harness::{Case, Session};
use orrery_scenarios::{Catalogue, Override, Scenario, registry};

use crate::support::{case, case_of};

/// A story is kept up to this event.
const EVENTS: u64 = 20_000;

fn story(scenario: &Scenario, overrides: &[Override]) -> String {
    let registry = registry();
    let mut case = scenario.case(&registry, None, overrides, &[]).unwrap();
    case.event_budget = case.event_budget.min(EVENTS);
    let mut story = String::new();
    let is_wanted = |_, mark: &Mark| mark.is_narrated();
    let subject = registry.get(&case.protocol).unwrap();
    let told = subject.tell(&case, &is_wanted, &mut |row| {
        for sentence in row.narration {
            writeln!(story, "  {sentence}").unwrap();
        }
    });
    told.unwrap();
    story
}

/// The story of a scenario, and then that of each other value.
fn stories(scenario: &Scenario) -> String {
    let name = scenario.name();
    let usual = story(scenario, &[]);
    let mut text = format!("{name}\n{usual}");
    for setting in scenario.settings(&[]) {
        for choice in &setting.choices[1..] {
            let story = story(scenario, &choice.overrides);
            write!(text, "{name} {}={}", setting.key, choice.value).unwrap();
            if story == usual {
                text.push_str(": the same\n");
            } else {
                write!(text, "\n{story}").unwrap();
            }
        }
    }
    text
}

#[test]
#[ignore = "needs an optimised build"]
fn every_offered_value_tells_the_story_that_was_reviewed() {
    #[expect(clippy::disallowed_methods, reason = "a switch of the test, no input of a run")]
    let must_update = std::env::var_os("UPDATE_GOLDEN").is_some();
    let mut all = vec![];
    for scenario in Catalogue::builtin().list() {
        if !must_update && !crate::is_in_sample(scenario.name(), 6) {
            continue;
        }
        // The story of free play is the user's.
        let is_offered = !scenario.settings(&[]).is_empty() && scenario.play(&[]).is_none();
        if is_offered && !case(scenario.name(), &[]).narration.is_empty() {
            all.push(stories(&scenario));
        }
    }
    let current = all.join("\n");
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/all/offered.txt");
    if must_update {
        std::fs::write(&file, &current).unwrap();
    }
    let reviewed = std::fs::read_to_string(file).unwrap();
    let how = "run `UPDATE_GOLDEN=1 cargo thorough --test all offered`, and check that each new sentence is true";
    for story in &all {
        assert!(reviewed.contains(story), "{how}\n{story}");
    }
    if crate::tests_all() {
        assert_eq!(current.len(), reviewed.len(), "{how}");
    }
}

/// The figure of the smallest terminal after an event, without chart and narration.
fn picture(session: &mut dyn Session, event: u64) -> Grid {
    session.advance(event - session.events());
    session.seek(session.events()).unwrap();
    session.figure().grid(&Layout { width: 78, height: 8, ..Layout::default() })
}

fn look_different(one: &Case, other: &Case) -> bool {
    let registry = registry();
    let mut runs =
        [one, other].map(|case| registry.get(&case.protocol).unwrap().begin(case).unwrap());
    let mut event = 0;
    while runs.iter().any(|run| !run.is_complete()) {
        event += 1 + event / 32;
        if picture(&mut *runs[0], event) != picture(&mut *runs[1], event) {
            return true;
        }
    }
    false
}

#[test]
#[ignore = "needs an optimised build"]
fn a_picture_differs_with_its_mechanism_on_and_off() {
    let mut alike = vec![];
    for scenario in Catalogue::builtin().list() {
        if scenario.play(&[]).is_some() || !crate::is_in_sample(scenario.name(), 6) {
            continue;
        }
        for setting in scenario.settings(&[]) {
            let is_off = |value: &str| ["false", "none"].contains(&value);
            let Some(off) = setting.choices.iter().find(|choice| is_off(&choice.value)) else {
                continue;
            };
            let on = setting.choices.iter().find(|choice| !is_off(&choice.value)).unwrap();
            let [on, off] = [on, off]
                .map(|choice| scenario.case(&registry(), None, &choice.overrides, &[]).unwrap());
            if !look_different(&on, &off) {
                alike.push(format!("{} {}", scenario.name(), setting.key));
            }
        }
    }
    assert!(alike.is_empty(), "{alike:#?}");
    let unused = case("raft/election", &["follower_reads=true"]);
    assert!(!look_different(&case("raft/election", &[]), &unused));
}

#[test]
fn a_note_is_told_only_with_the_values_that_it_names() {
    for (name, set, words, is_told) in [
        ("store/hospital", "seed=1", "in the EU", true),
        ("store/hospital", "residency=false", "in the EU", false),
        ("store/hospital", "parameters.residency=false", "in the EU", false),
        ("compute/vote", "quorum=3", "agree", true),
        ("compute/vote", "quorum=1", "agree", false),
        ("raft/unequal-clocks", "plan.fast.clock.drift=7%", "five times", false),
    ] {
        let notes = case(name, &[set]).narration;
        assert_eq!(notes.iter().any(|note| note.say.contains(words)), is_told, "{name} {set}");
    }
}

#[test]
fn a_note_names_only_offered_values() {
    let head = "format = 1\ntitle = 't'\nprotocol = 'raft'\nnodes = 3\nstop_at = '1s'\n\
        settings = [{ key = 'nodes', values = [3, 5] }]\n[[notes]]\nsay = 's'\n";
    for (rest, expected) in [
        ("when = 'crash'\nwith = { node = 3 }", "did you mean `nodes`"),
        ("when = 'crash'\nwith = { nodes = [3, 4] }", "does not offer"),
        ("when = 'crash'\nwithout_bugs = ['P1']", "no planted bug `P1`"),
        ("when = 'crash'\nwith = 'nodes=3'", "not a table"),
        ("when = 'note Elect'\nwith = { nodes = 5 }", "Elect"),
    ] {
        let error = case_of(&format!("{head}{rest}")).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}

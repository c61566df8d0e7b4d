//! The debugger says what is the case, and understands its own words.

use orrery_debugger::model::{Model, Settings};
use orrery_explain::session::why;

use crate::ui::support::live::{make_all, session};
use crate::ui::support::screens::{keys, screen};

fn made(scenario: &str, seed: u64, bugs: &[&str]) -> Model {
    let mut model = Model::new(session(scenario, seed, bugs), Settings::default());
    make_all(&mut model);
    model
}

#[test]
fn breakpoints_accept_the_words_of_the_screen() {
    let mut model = made("raft/figure-8", 8, &[]);
    let mut hits = |text: &str| {
        let stop = model.stop_where(text);
        make_all(&mut model);
        stop.map(|()| model.watches.stops.pop().unwrap().hits().to_vec())
    };
    for (words, predicate) in [
        ("Elected", "note Elected"),
        ("crash n1 then Elected", "crash n1 then note Elected"),
        ("n5 → leader", "note Elected on n5"),
        ("n1 crash", "crash n1"),
        ("n1 timer Election", "timer Election on n1"),
        ("n2 RequestVote t3", "deliver RequestVote to n2 where term = 3"),
        ("n3 RequestVote t5, last 2 of t3", "deliver RequestVote to n3 where term = 5"),
        ("n3 requestvote t5, la…", "deliver RequestVote to n3 where term = 5"),
    ] {
        let found = hits(words).expect(words);
        assert!(!found.is_empty(), "{words}");
        assert_eq!(Ok(found), hits(predicate), "{words}");
    }
    assert!(hits("Electd").unwrap_err().contains("no event shows"));
    assert!(hits("note Electd").unwrap_err().contains("did you mean"));
}

#[test]
fn a_crash_is_no_restart() {
    let mut model = made("raft/figure-8", 8, &[]);
    keys(&mut model, "g44<Enter>2z");
    assert!(screen(&mut model, (80, 24)).contains("n1: down;"));
    keys(&mut model, "g76<Enter>");
    assert!(screen(&mut model, (120, 120)).contains("restarted once"));
}

#[test]
fn a_missed_goal_is_no_violated_rule() {
    let mut model = made("raft/equal-timeouts", 1, &["R37"]);
    for text in ["Gz", "4", "5", "!"] {
        keys(&mut model, text);
        let shown = screen(&mut model, (120, 36));
        assert!(
            shown.to_lowercase().contains("goal not reached: a leader")
                && !shown.contains("violated"),
            "{shown}"
        );
    }
}

#[test]
fn the_causes_include_the_wrong_commit_and_no_request_is_a_fault() {
    let mut model = made("raft/figure-8", 8, &["R1"]);
    let cone = why::cone(model.session(), 141);
    assert!(model.row(35).unwrap().title.starts_with("request"));
    assert!(cone.events.contains(&35) && !cone.faults.contains(&35) && cone.faults.contains(&44));
    assert_eq!(why::grounds(model.session(), 141).into_keys().collect::<Vec<_>>(), [109]);
    keys(&mut model, "Gbg<Enter>");
    assert_eq!(model.cursor(), 109);
}

#[test]
fn a_long_message_keeps_its_token() {
    let mut model = made("raft/figure-8", 8, &[]);
    let token = "raft/figure-8@8+plan=raft-figure-8-8-1.plan.toml~a54ee2e6";
    model.say(format!("written to raft-figure-8-8-1.plan.toml; this reproduces the run: {token}"));
    for size in [(80, 24), (110, 34)] {
        assert!(screen(&mut model, size).contains(token));
    }
}

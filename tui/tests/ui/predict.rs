//! A run whose future is hidden from a class.

use orrery_debugger::action::Action;
use orrery_debugger::model::{Model, Settings};
use orrery_debugger::update::update;

use crate::ui::support::live::{make_all, session};
use crate::ui::support::screens::{keys, screen};

fn figure_8(is_hidden: bool) -> Model {
    let mut model = Model::new(session("raft/figure-8", 8, &["R1"]), Settings::default());
    if is_hidden {
        model.predict();
    }
    make_all(&mut model);
    model
}

fn press(model: &mut Model, text: &str) {
    keys(model, text);
    make_all(model);
    while model.play.is_on {
        update(model, Action::Tick);
    }
}

#[test]
fn keys_lead_where_they_always_do_and_no_later_event_exists() {
    let (mut hidden, mut open) = (figure_8(true), figure_8(false));
    for text in [
        "j",
        "<Ctrl-d>",
        "]",
        "g40<Enter>",
        "sn5 leader<Enter>c",
        "gcrash n5<Enter>",
        "sElected<Enter>>>>>>>> ",
        "P<PgDn>",
        "<Right>P",
    ] {
        let before = hidden.cursor();
        press(&mut hidden, text);
        press(&mut open, text);
        assert!(before < hidden.cursor(), "{text}");
        assert_eq!((hidden.cursor(), hidden.last()), (open.cursor(), open.cursor()), "{text}");
    }
}

#[test]
fn goals_and_the_verdict_appear_when_they_are_reached() {
    let mut model = figure_8(true);
    let secrets = ["on three disks (event", "n5 leads again", "Leader Completeness", "fail"];
    for (text, known) in [("5zg106<Enter>", 0), ("j", 1), ("G", 4)] {
        press(&mut model, text);
        let shown = screen(&mut model, (120, 36));
        for (place, secret) in secrets.iter().enumerate() {
            assert_eq!(shown.contains(secret), place < known, "{secret}:\n{shown}");
        }
    }
}

#[test]
fn playing_the_headlines_of_a_hidden_run_stops_at_its_violation() {
    let mut model = figure_8(true);
    keys(&mut model, "Pg40<Enter>");
    make_all(&mut model);
    keys(&mut model, ">>>>>>> ");
    for _ in 0..2_000 {
        update(&mut model, Action::Tick);
    }
    assert_eq!((model.cursor(), model.play.is_on), (141, false));
}

#[test]
fn a_changed_run_is_hidden_too() {
    let mut model = figure_8(true);
    press(&mut model, "g40<Enter>i<Enter>=");
    assert_eq!((model.branches.all().len(), model.last()), (2, 41));
    press(&mut model, "u>>>>>>> ");
    assert_eq!((model.cursor(), model.is_hiding()), (141, false));
}

//! Runs that are changed at the cursor, and runs that are made while the user looks at them.

use std::rc::Rc;

use crate::ui::support::live::{begun, choose, made, make_all, session, status};
use crate::ui::support::screens::{keys, open, screen};
use crate::ui::support::session::split_brain;
use orrery_debugger::Saved;
use orrery_debugger::action::Action;
use orrery_debugger::app::App as _;
use orrery_debugger::model::{Model, Settings};
use orrery_debugger::update::{Command, update};
use orrery_harness::Session;

const USUAL: (u16, u16) = (80, 24);

fn at(event: &str) -> Model {
    let mut model = made();
    keys(&mut model, &format!("g{event}<Enter>"));
    model
}

fn title(model: &Model) -> String {
    model.here().map_or_else(String::new, |row| row.title.clone())
}

#[test]
fn the_list_of_what_can_be_done_lies_over_the_run() {
    let mut model = at("700");
    keys(&mut model, "i");
    insta::assert_snapshot!("menu", screen(&mut model, USUAL));
    choose(&mut model, "a message");
    keys(&mut model, "j");
    insta::assert_snapshot!("menu_messages", screen(&mut model, USUAL));
    keys(&mut model, "<Esc><Esc>");
    assert!(model.menus.is_empty());
    assert_eq!((model.cursor(), model.session().header().interventions.len()), (700, 0));
}

#[test]
#[ignore = "needs an optimised build"]
fn what_is_chosen_is_done_and_undone() {
    let mut model = at("700");
    let digest = model.session().report().digest.clone();
    let node = model.selected;
    keys(&mut model, "i");
    choose(&mut model, "crash");
    assert_eq!((model.cursor(), title(&model)), (701, format!("crash {node}")));
    make_all(&mut model);
    assert_ne!(model.session().report().digest, digest);
    insta::assert_snapshot!("changed", screen(&mut model, USUAL));
    keys(&mut model, "i");
    choose(&mut model, "restart");
    assert_eq!((model.cursor(), title(&model)), (702, format!("restart {node}")));
    keys(&mut model, "uu");
    make_all(&mut model);
    assert_eq!((model.cursor(), &model.session().report().digest), (700, &digest));
    keys(&mut model, "u");
    assert!(status(&model).contains("no interventions"), "{}", status(&model));
}

#[test]
#[ignore = "needs an optimised build"]
fn messages_timers_clocks_disks_and_draws_are_within_reach() {
    for (path, word) in [
        (&["a message", "from n", "it is lost"][..], "drop"),
        (&["a message", "from n", "it arrives now"], "deliver"),
        (&["a message", "from n", "a copy"], "duplicate"),
        (&["a message", "from n", "it arrives 100ms"], "delay"),
        (&["a timer", "n1 Election"], "fire"),
        (&["the clock", "it stops"], "clock"),
        (&["the disk", "it fails"], "disk"),
        (&["cut"], "cut"),
        (&["draw the rest"], "reseed"),
    ] {
        let mut model = at("700");
        keys(&mut model, "hhhhi");
        for text in path {
            choose(&mut model, text);
        }
        assert!(title(&model).starts_with(word), "{path:?}: {}", title(&model));
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn each_new_draw_of_the_rest_is_another() {
    let mut model = at("700");
    let mut digests = Vec::new();
    for _ in 0..3 {
        keys(&mut model, "i");
        choose(&mut model, "draw the rest");
        make_all(&mut model);
        digests.push(model.session().report().digest.clone());
        keys(&mut model, "u");
    }
    digests.sort();
    digests.dedup();
    assert_eq!(digests.len(), 3);
}

#[test]
fn a_changed_run_has_a_token_once_it_is_written() {
    let saved = Saved { path: "a.plan.toml".into(), token: "raft/x@7+plan=a.plan.toml~0".into() };
    let token = saved.token.clone();
    let mut model = at("700").saving(Some(Rc::new(move |case| {
        assert_eq!(case.interventions.len(), 1);
        Ok(saved.clone())
    })));
    assert_eq!(keys(&mut model, "w"), None);
    assert!(status(&model).contains("no interventions"), "{}", status(&model));
    keys(&mut model, "i");
    choose(&mut model, "pause");
    assert_eq!(keys(&mut model, "w"), Some(Command::Copy(token)));
    assert!(status(&model).contains("a.plan.toml"), "{}", status(&model));
    let command = String::from("orrery tui a.plan.toml --at 701");
    assert_eq!(keys(&mut model, "y"), Some(Command::Copy(command)));
    // The parent run has its own token.
    keys(&mut model, "u");
    let Some(Command::Copy(copied)) = keys(&mut model, "y") else { panic!("it has a token") };
    assert!(copied.contains("raft/leader-crash@7~"), "{copied}");
}

/// A deposed leader answers reads. In the run itself this also happens, but much later.
#[test]
fn what_could_follow_is_explored_and_opened_where_it_breaks_a_rule() {
    let mut model = Model::new(session("raft/stale-read", 5, &["R18"]), Settings::default());
    make_all(&mut model);
    keys(&mut model, "g400ms<Enter>");
    let (event, run) = (model.cursor(), model.branches.here().id());
    assert!(event + 10 < model.index().violation().unwrap());
    keys(&mut model, "E<Enter>");
    choose(&mut model, "nothing");
    assert!(status(&model).contains("exploring"), "{}", status(&model));
    make_all(&mut model);
    assert!(status(&model).starts_with("linearizability is violated"), "{}", status(&model));
    assert_ne!(model.branches.here().id(), run);
    assert_eq!(model.cursor(), event);
    assert!(model.index().violation().unwrap() < event + 10);
    keys(&mut model, "u");
    assert_eq!((model.branches.here().id(), model.cursor()), (run, event));
}

#[test]
#[ignore = "needs an optimised build"]
fn a_question_is_about_what_can_follow_the_cursor() {
    let ask = |place: &str, question: &str| {
        let mut model = Model::new(session("two-phase-commit/commit", 1, &[]), Settings::default());
        make_all(&mut model);
        keys(&mut model, &format!("g{place}<Enter>"));
        let event = model.cursor();
        keys(&mut model, &format!("E{question}<Enter>"));
        choose(&mut model, "nothing");
        make_all(&mut model);
        assert_eq!((model.cursor(), model.watches.stops.len()), (event.max(3), 0));
        status(&model).to_owned()
    };
    for (place, question, answer) in [
        ("15ms", "become aborted", "yes, at event"),
        ("30ms", "become aborted", "no, within these bounds"),
        ("30ms", "deliver VoteReq", "no, within these bounds"),
        ("30ms", "n1.role = 'committed'", "yes: it is true now"),
        ("30ms", "n1.stat = 1", "its fields are"),
        ("30ms", "crash n2", "no node may crash"),
        ("30ms", "n1.last_record = 'commit'", "yes: it is true now"),
        ("30ms", "n1.last_record = 'comit'", "not found"),
        ("30ms", "drop", "not found"),
        ("0", "become aborted", "yes, at event"),
    ] {
        let status = ask(place, question);
        assert!(status.contains(answer), "{place}, {question}: {status}");
    }
}

#[test]
fn exploring_stops_when_one_likes() {
    let mut model = Model::new(session("raft/stale-read", 5, &[]), Settings::default());
    make_all(&mut model);
    keys(&mut model, "g400ms<Enter>E<Enter>");
    choose(&mut model, "one message is lost");
    update(&mut model, Action::Tick);
    assert!(status(&model).contains("000 states; Esc stops"), "{}", status(&model));
    keys(&mut model, "<Esc>");
    assert!(!model.is_busy() && status(&model).contains("no longer exploring"));
    // Moving the cursor also stops the exploration.
    keys(&mut model, "E<Enter><Enter>j");
    make_all(&mut model);
    assert!(status(&model).contains("you moved on"), "{}", status(&model));
}

#[test]
fn a_run_that_only_can_be_looked_at_says_so() {
    let mut model = open(split_brain());
    keys(&mut model, "GE<Enter><Enter>");
    make_all(&mut model);
    assert!(status(&model).contains("read-only"), "{}", status(&model));
    keys(&mut model, "i<Enter>");
    assert!(status(&model).contains("read-only"), "{}", status(&model));
}

#[test]
#[ignore = "needs an optimised build"]
fn a_run_can_be_used_while_it_is_made_and_the_making_be_stopped() {
    let mut model = begun();
    assert!(model.is_playing() && model.last() == 0);
    assert!(screen(&mut model, (120, 40)).contains("making the run 0 %"));
    model.make(300);
    keys(&mut model, "G");
    assert_eq!(model.cursor(), 300);
    keys(&mut model, "<Esc>");
    assert!(!model.is_playing());
    update(&mut model, Action::Tick);
    assert_eq!(model.last(), 300);
    let seen = screen(&mut model, (120, 40));
    assert!(seen.contains("stopped making it") && seen.contains("event 300/300+"), "{seen}");
    assert!(seen.contains("not made yet") || !seen.contains("the whole run"), "{seen}");
    keys(&mut model, "jj");
    assert_eq!((model.cursor(), model.last()), (302, 302));
    keys(&mut model, "G");
    make_all(&mut model);
    assert!(model.session().is_complete());
    assert_eq!(model.cursor(), 302);

    let whole = made();
    let places = [0, 17, 301, model.last()];
    let effects =
        |model: &Model| places.map(|event| model.index().effects_of(event).collect::<Vec<u64>>());
    assert_eq!(effects(&model), effects(&whole));
    assert_eq!(model.index().landmarks(), whole.index().landmarks());
    assert_eq!(model.session().report(), whole.session().report());
}

#[test]
#[ignore = "needs an optimised build"]
fn a_run_is_changed_while_it_is_made() {
    let mut model = begun();
    model.make(500);
    keys(&mut model, "Gi");
    choose(&mut model, "pause");
    assert_eq!((model.cursor(), model.last()), (501, 501));
    make_all(&mut model);
    let changed: &dyn Session = model.session();
    assert!(changed.is_complete() && 501 < changed.events());
    keys(&mut model, "u");
    assert_eq!((model.cursor(), model.last()), (500, 500));
    make_all(&mut model);
    assert_eq!(model.session().report(), made().session().report());
}

//! A run goes on: after a change by hand, and with `+` at its end.

use std::cell::RefCell;
use std::rc::Rc;

use orrery_debugger::model::Model;
use orrery_debugger::{Files, Saved};
use orrery_sim::{Duration, SimTime};

use super::free_play::assert_shows;
use super::runs::Memory;
use super::support::live::{make_all, opened, status};
use super::support::screens::keys;

/// An experiment of two seconds, at its last event.
fn at_end(name: &str) -> Model {
    let mut model = opened(name, &["stop_at=2s"], &[]);
    model.choose_first_view(None);
    make_all(&mut model);
    keys(&mut model, "G");
    model
}

fn end(model: &mut Model) -> SimTime {
    make_all(model);
    model.session().case().unwrap().end()
}

fn seconds(seconds: u64) -> SimTime {
    SimTime::from_nanos(Duration::from_secs(seconds).as_nanos())
}

fn leader(model: &Model) -> Option<orrery_sim::NodeId> {
    let nodes = &model.session().view().nodes;
    nodes.iter().find(|node| node.is_up && node.role == "leader").map(|node| node.id)
}

#[test]
fn a_crash_at_the_end_has_time_for_a_new_election() {
    let model = &mut at_end("raft");
    let old_leader = leader(model).unwrap();
    (model.selected, model.is_pinned) = (old_leader, true);
    keys(model, "D");
    assert!(end(model) > seconds(3));
    keys(model, "G");
    assert!(leader(model).is_some_and(|new_leader| new_leader != old_leader));
    keys(model, "u");
    assert_eq!(end(model), seconds(2));
}

#[test]
#[ignore = "needs an optimised build"]
fn running_on_changes_no_earlier_event() {
    for name in ["raft", "2pc", "gossip", "swim"] {
        let model = &mut at_end(name);
        let before: Vec<_> = model.session().rows().collect();
        assert_shows(model, &["+ run on"]);
        keys(model, "+");
        assert_eq!(end(model), seconds(4), "{name}: {}", status(model));
        let after: Vec<_> = model.session().rows().collect();
        assert!(after.len() > before.len() && after.starts_with(&before), "{name}");
    }
}

#[test]
fn running_on_says_where_it_works() {
    let model = &mut at_end("raft");
    keys(model, "gg+");
    assert!(status(model).contains("from its end"), "{}", status(model));
    assert_eq!(end(model), seconds(2));
}

#[test]
fn a_saved_and_a_reopened_run_keep_their_length() {
    let saved_end = Rc::new(RefCell::new(None));
    let written = Rc::clone(&saved_end);
    let files = Files { keeper: Some(Rc::new(Memory::default())), ..Files::default() };
    let model = &mut at_end("raft").with_files(files.clone()).saving(Some(Rc::new(move |case| {
        *written.borrow_mut() = Some(case.end());
        Ok(Saved { path: "mine.plan.toml".into(), token: "token".into() })
    })));
    keys(model, "+");
    let length = end(model);
    keys(model, "w");
    assert_eq!(*saved_end.borrow(), Some(length));

    model.keep();
    let reopened = &mut at_end("raft").with_files(files);
    reopened.resume();
    assert_eq!(end(reopened), length);
}

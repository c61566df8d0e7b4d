//! Breakpoints, the tree of runs, the comparison of two runs, and runs that are reopened as they were left.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use crate::ui::support::live::{begun, choose, made, make_all, session, status};
use crate::ui::support::screens::{keys, open, screen};
use crate::ui::support::session::split_brain;
use orrery_debugger::Files;
use orrery_debugger::Keeper;
use orrery_debugger::action::Action;
use orrery_debugger::model::{Model, Settings};
use orrery_debugger::update::update;
use orrery_harness::Case;
use orrery_sim::plan::Item;
use serde_json::Value as Json;

const USUAL: (u16, u16) = (80, 24);
const FULL: (u16, u16) = (120, 36);

fn notes(model: &Model) -> String {
    model.here().map_or_else(String::new, |row| row.note_lines().join(" "))
}

#[test]
#[ignore = "needs an optimised build"]
fn a_breakpoint_is_found_forwards_backwards_and_by_playing() {
    let mut model = made();
    keys(&mut model, "snote Elected<Enter>");
    make_all(&mut model);
    keys(&mut model, "c");
    let first = model.cursor();
    assert!(notes(&model).contains("Elected"), "{}", notes(&model));
    keys(&mut model, "c");
    let second = model.cursor();
    assert!(first < second && notes(&model).contains("Elected"));
    keys(&mut model, "C");
    assert_eq!(model.cursor(), first);
    keys(&mut model, "C");
    assert_eq!(model.cursor(), first);
    assert!(status(&model).contains("nowhere before"), "{}", status(&model));
    keys(&mut model, ">>>>>>>>>> ");
    while model.play.is_on {
        update(&mut model, Action::Tick);
    }
    assert_eq!(model.cursor(), second);
    assert!(status(&model).contains("note Elected"), "{}", status(&model));
    // A breakpoint that is switched off has no effect.
    keys(&mut model, "ggB <Esc>c");
    assert_eq!(model.cursor(), 0);
    keys(&mut model, "Bd");
    assert!(model.menus.is_empty() && model.watches.stops.is_empty());
}

#[test]
fn a_run_goes_on_to_a_breakpoint_in_what_is_not_made_yet() {
    let mut model = begun();
    keys(&mut model, "scrash leader then note Elected<Enter>c");
    assert!(status(&model).contains("searching"), "{}", status(&model));
    while model.watches.heading().is_some() {
        update(&mut model, Action::Tick);
    }
    assert!(notes(&model).contains("Elected"));
    let crash = model.session().rows().find(|row| row.title.starts_with("crash")).unwrap();
    assert!(crash.number < model.cursor());
}

#[test]
fn one_goes_where_something_holds() {
    let mut model = made();
    keys(&mut model, "gcount(role = \"leader\") = 1<Enter>");
    make_all(&mut model);
    let first = model.cursor();
    assert_eq!(model.here().and_then(|row| row.new_role.clone()).as_deref(), Some("leader"));
    keys(&mut model, "n");
    assert!(first < model.cursor());
    keys(&mut model, "N");
    assert_eq!(model.cursor(), first);
}

#[test]
#[ignore = "needs an optimised build"]
fn what_is_typed_is_completed_and_judged() {
    let mut model = made();
    keys(&mut model, "sdel<Tab>App");
    assert_eq!(model.prompt.as_ref().unwrap().text, "deliver App");
    insta::assert_snapshot!("breakpoint_typed", screen(&mut model, USUAL));
    keys(&mut model, "<Tab>");
    make_all(&mut model);
    let seen = screen(&mut model, FULL);
    assert!(seen.contains("deliver AppendEntries") && seen.contains(" places"), "{seen}");
    keys(&mut model, "wher x");
    assert!(screen(&mut model, FULL).contains("did you mean `where`?"));
    keys(&mut model, "<Enter>");
    assert!(model.prompt.as_ref().unwrap().problem.is_some());
    keys(&mut model, "<Ctrl-u>note LostQuorum");
    assert!(screen(&mut model, FULL).contains("no `note LostQuorum` so far"));
}

#[test]
fn a_run_that_is_only_words_has_no_predicates() {
    let mut model = open(split_brain());
    keys(&mut model, "snote Elected<Enter>");
    let problem = model.prompt.and_then(|prompt| prompt.problem).unwrap();
    assert!(problem.contains("rerun its scenario"), "{problem}");
}

/// Three runs: the original, a copy in which a node crashes at event 700, and a copy of that one in which it restarts.
fn forked() -> Model {
    let mut model = made();
    // The selected node stays selected.
    keys(&mut model, "lg700<Enter>i");
    choose(&mut model, "crash");
    make_all(&mut model);
    keys(&mut model, "g900<Enter>i");
    choose(&mut model, "restart");
    make_all(&mut model);
    model
}

#[test]
#[ignore = "needs an optimised build"]
fn runs_form_a_tree() {
    let mut model = forked();
    assert_eq!(model.branches.all().len(), 3);
    keys(&mut model, "T");
    insta::assert_snapshot!("tree", screen(&mut model, FULL));
    keys(&mut model, "gd");
    assert!(status(&model).contains("another one first"), "{}", status(&model));
    keys(&mut model, "jr<Ctrl-u>half a crash<Enter><Enter>");
    assert_eq!((model.cursor(), model.branches.here().name.as_str()), (900, "half a crash"));
    keys(&mut model, "u");
    assert_eq!(model.cursor(), 700);
    keys(&mut model, "Tjd");
    assert_eq!(model.branches.all().len(), 1);
    assert!(status(&model).contains("with 1 branching from it"), "{}", status(&model));
}

#[test]
#[ignore = "needs an optimised build"]
fn two_runs_are_compared_from_the_first_difference_on() {
    let mut model = forked();
    keys(&mut model, "u");
    keys(&mut model, "=");
    make_all(&mut model);
    let difference = model.difference.as_ref().unwrap();
    assert_eq!((difference.same, difference.is_found), (700, true));
    assert_eq!(difference.lines[0].here, Some(701));
    insta::assert_snapshot!("difference", screen(&mut model, FULL));
    keys(&mut model, "jjj<Esc>");
    assert_eq!(model.cursor(), 900);
    keys(&mut model, "=");
    make_all(&mut model);
    keys(&mut model, "j<Tab>");
    assert_eq!(model.branches.here().origin, None);
    assert!((701..800).contains(&model.cursor()), "{}", model.cursor());
}

#[test]
fn a_bug_shows_beside_the_run_without_it() {
    let right = session("raft/figure-8", 42, &[]);
    let mut model = Model::new(session("raft/figure-8", 42, &["R1"]), Settings::default());
    model.open_beside(right);
    make_all(&mut model);
    keys(&mut model, "=");
    make_all(&mut model);
    let difference = model.difference.as_ref().unwrap();
    let event = difference.same + 1;
    assert!(1 < difference.same && !difference.lines.is_empty());
    let other = model.branches.get(difference.other).unwrap();
    assert_ne!(other.session.row(event), model.session().row(event));
    keys(&mut model, "<Esc>");
    assert!(model.difference.is_none());
}

#[test]
#[ignore = "needs an optimised build"]
fn it_is_shown_from_when_on_a_run_had_to_fail() {
    let mut model = Model::new(session("raft/figure-8", 42, &["R1"]), Settings::default());
    keys(&mut model, "I");
    assert!(status(&model).contains("not finished"), "{}", status(&model));
    make_all(&mut model);
    keys(&mut model, "gviolation<Enter>");
    let here = model.cursor();
    keys(&mut model, "I");
    make_all(&mut model);
    assert_eq!(model.cursor(), here);
    let curve = model.drawn.curve().unwrap();
    assert!(curve.moments.windows(2).all(|pair| pair[0].event < pair[1].event));
    assert!(status(&model).contains("other endings"), "{}", status(&model));
    insta::assert_snapshot!("inevitable", screen(&mut model, FULL));
    keys(&mut model, "I");
    assert!(model.drawn.curve().is_none());
    keys(&mut model, "!");
    insta::assert_snapshot!("explanation", screen(&mut model, FULL));
}

/// Keeps everything in memory. Plans are not written as text: the interventions are kept instead.
#[derive(Default)]
pub(super) struct Memory {
    texts: RefCell<BTreeMap<String, String>>,
    plans: RefCell<Vec<Vec<Item<Json>>>>,
}

impl Keeper for Memory {
    fn read(&self, token: &str) -> Option<String> {
        self.texts.borrow().get(token).cloned()
    }
    fn write(&self, token: &str, text: Option<&str>) -> Result<(), String> {
        let mut texts = self.texts.borrow_mut();
        match text {
            Some(text) => texts.insert(token.into(), text.into()),
            None => texts.remove(token),
        };
        Ok(())
    }
    fn plan_of(&self, case: &Case) -> Result<String, String> {
        self.plans.borrow_mut().push(case.interventions.clone());
        Ok((self.plans.borrow().len() - 1).to_string())
    }
    fn items_of(&self, _: &str, plan: &str) -> Result<Vec<Item<Json>>, String> {
        Ok(self.plans.borrow()[plan.parse::<usize>().unwrap()].clone())
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_run_is_found_as_it_was_left() {
    let keeper: Rc<Memory> = Rc::default();
    let files = || Files { keeper: Some(keeper.clone()), ..Files::default() };
    let mut model = forked().with_files(files());
    keys(&mut model, "snote Elected<Enter>m\"why here?<Enter>");
    let digest = model.session().report().digest.clone();
    model.keep();

    let mut again = begun().with_files(files());
    again.resume();
    make_all(&mut again);
    assert_eq!((again.cursor(), again.branches.all().len()), (901, 3));
    assert_eq!(again.session().report().digest, digest);
    assert_eq!(again.branches.here().marks[&901], "why here?");
    assert_eq!(again.watches.stops[0].text(), "note Elected");
    keys(&mut again, "u");
    assert_eq!(again.cursor(), 900);

    // A run without changes is not saved, and removes no session that it has not restored.
    let saved = keeper.texts.borrow().clone();
    begun().with_files(files()).keep();
    assert_eq!(*keeper.texts.borrow(), saved);
    keeper.texts.borrow_mut().clear();
    begun().with_files(files()).keep();
    assert!(keeper.texts.borrow().is_empty());
}

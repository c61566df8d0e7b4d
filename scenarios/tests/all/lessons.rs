//! Every lesson refers to existing places in its run, and its questions and task have an answer.

use std::path::Path;

use orrery_scenarios::lesson::{Answer, FAMILIES, Kind, Lesson, Prepared, lesson_schema};
use orrery_scenarios::{Catalogue, registry, starter_lesson};

#[track_caller]
fn prepare(name: &str, text: &str) -> Result<Prepared, String> {
    let lesson = Lesson::from_text(name, text).map_err(|errors| errors.plain())?;
    lesson.prepare(&registry(), &Catalogue::builtin()).map_err(|errors| errors.plain())
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn every_lesson_can_be_taken_to_its_end() {
    for name in Lesson::names().take(crate::size(1, usize::MAX)) {
        let lesson = Lesson::load(name).unwrap_or_else(|errors| panic!("{}", errors.plain()));
        let prepared = lesson
            .prepare(&registry(), &Catalogue::builtin())
            .unwrap_or_else(|errors| panic!("{}", errors.plain()));
        prepared
            .check_task(&registry(), &Catalogue::builtin())
            .and_then(|()| prepared.check_points())
            .unwrap_or_else(|errors| panic!("{}", errors.plain()));
        let lesson = &prepared.lesson;
        let asked = lesson.steps.iter().filter_map(|step| step.question.as_ref());
        let from_run = prepared.stops.iter().filter(|stop| stop.event < stop.shown).count();
        assert!(2 <= asked.clone().count(), "{name} asks too little");
        assert!(1 <= from_run, "{name}: no answer shows in the run");
        assert!(asked.clone().all(|question| !question.source.is_empty()), "{name}: no source");
        assert!(!lesson.task.source.is_empty() && !lesson.task.hints.is_empty(), "{name}");
        assert!((5..=10).contains(&lesson.minutes), "{name}");
    }
}

#[test]
fn each_family_has_three_lessons_at_least() {
    for family in FAMILIES {
        assert!(3 <= family.names().count(), "{}", family.title);
    }
}

#[test]
fn the_committed_schema_is_current() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("lesson-schema.json");
    let current = serde_json::to_string_pretty(&lesson_schema()).expect("a schema is JSON") + "\n";
    #[expect(clippy::disallowed_methods, reason = "a switch of the test, no input of a run")]
    if std::env::var_os("UPDATE_SCHEMA").is_some() {
        std::fs::write(&path, &current).expect("the file can be written");
    }
    let committed = std::fs::read_to_string(&path).unwrap_or_default();
    let stale = "lesson-schema.json is stale: UPDATE_SCHEMA=1 cargo test --workspace lessons";
    assert!(committed == current, "{stale}");
}

#[test]
#[ignore = "needs an optimised build"]
fn the_starter_is_a_lesson() {
    let prepared = prepare("mine.toml", &starter_lesson("mine")).unwrap_or_else(|e| panic!("{e}"));
    let checked = prepared.check_task(&registry(), &Catalogue::builtin());
    checked.unwrap_or_else(|errors| panic!("{}", errors.plain()));
}

/// A lesson on the leader's crash, with `step` and a task.
fn with_step(step: &str) -> String {
    format!(
        "format = 1\ntitle = \"t\"\nidea = \"i\"\nscenario = \"raft/leader-crash\"\n[[steps]]\ntext = \"x\"\n{step}\n\
        [task]\ntext = \"t\"\nwhen = \"count(role = 'leader') >= 2\"\n[task.solution]\n"
    )
}

#[test]
#[ignore = "needs an optimised build"]
fn answers_come_from_the_run() {
    let answer = |step: &str| {
        let prepared =
            prepare("x.toml", &with_step(step)).unwrap_or_else(|error| panic!("{error}"));
        prepared.stops[0]
    };
    let crash = answer("at = \"crash\"");
    let next = answer("at = \"crash\"\nask = \"?\"\nwhy = \"w\"\nnode = \"note Elected #2\"");
    assert!(next.event == crash.event && next.event < next.shown);
    let Some(Answer::Node(leader)) = next.answer else { panic!("{next:?}") };
    // The same question as a choice and as a number.
    let choices = (1..=5)
        .map(|n| format!("{{ text = \"n{n}\", when = \"note Elected on n{n} where term > 1\" }}"));
    let choices = choices.collect::<Vec<_>>().join(", ");
    let chosen =
        answer(&format!("at = \"crash\"\nask = \"?\"\nwhy = \"w\"\nchoices = [{choices}]"));
    assert_eq!(chosen.answer, Some(Answer::Choice(leader.index())));
    assert_eq!(chosen.shown, next.shown);
    let counted = |until: &str| {
        answer(&format!("ask = \"?\"\nwhy = \"w\"\ncount = \"note Elected\"\nuntil = \"{until}\""))
            .answer
    };
    assert_eq!(counted("crash"), Some(Answer::Number(1)));
    assert_eq!(counted("note Elected #2"), Some(Answer::Number(2)));
}

#[test]
#[ignore = "needs an optimised build"]
fn what_is_not_in_the_run_is_refused_where_it_stands() {
    for (step, line, problem) in [
        ("at = \"note Elected #9\"", 7, "this does not happen in the run"),
        ("at = \"note Electd\"", 7, "this protocol has no note `Electd`"),
        ("at = \"violation\"", 7, "no rule is violated in this run"),
        (
            "at = \"crash\"\nask = \"?\"\nwhy = \"w\"\nnode = \"note Elected\"",
            10,
            "before the question is asked",
        ),
        ("at = \"crash\"\nask = \"?\"\nnode = \"note Elected #2\"", 5, "`why` is missing here"),
        ("node = \"note Elected\"", 7, "asks nothing"),
        ("ask = \"?\"\nwhy = \"w\"\nchoices = [{ text = \"a\" }]", 9, "nothing to choose between"),
        (
            "ask = \"?\"\nwhy = \"w\"\nchoices = [{ text = \"a\" }, { text = \"b\" }]",
            9,
            "more than one choice does not say",
        ),
        (
            "ask = \"?\"\nwhy = \"w\"\nchoices = [{ text = \"a\", when = \"note Elected #8\" }, { text = \"b\", when = \"note Elected #9\" }]",
            9,
            "none of the choices is right",
        ),
        ("pane = \"nods\"", 7, "there is no pane `nods`"),
        ("att = \"crash\"", 7, "a step has no key `att`"),
        ("at = \"note Elected # 2 3\"", 7, ""),
        (
            "at = \"crash\"\n[[steps]]\ntext = \"y\"\nat = \"note Elected\"",
            10,
            "the step before leads to event",
        ),
    ] {
        let error = prepare("x.toml", &with_step(step)).map(|_| ()).expect_err(step);
        assert!(
            error.starts_with(&format!("x.toml:{line}:")) && error.contains(problem),
            "{step}\n{error}"
        );
    }
    let error = prepare("x.toml", &with_step("").replace("leader-crash", "leader-crush"));
    assert!(
        error.map(|_| ()).expect_err("no scenario").contains("did you mean `raft/leader-crash`?")
    );
}

#[test]
#[ignore = "needs an optimised build"]
fn a_task_must_be_one() {
    let check = |text: &str| {
        let prepared = prepare("x.toml", text).unwrap_or_else(|error| panic!("{error}"));
        let checked = prepared.check_task(&registry(), &Catalogue::builtin());
        checked.map_err(|errors| errors.plain())
    };
    let solved = with_step("") + "plan = [{ at = \"1s\", cut = { isolate = \"leader\" } }]\n";
    assert_eq!(check(&solved), Ok(()));
    let unsolved = check(&with_step("")).expect_err("nothing is done");
    assert!(unsolved.contains("this is not a solution"), "{unsolved}");
    let done = check(&solved.replace(">= 2", ">= 1")).expect_err("it is done already");
    assert!(done.contains("does this already"), "{done}");
    let wrong = solved.replace("isolate", "isolat");
    let wrong = check(&wrong).expect_err("there is no such key");
    assert!(wrong.starts_with("x.toml:") && wrong.contains("isolat"), "{wrong}");
}

#[test]
fn questions_are_of_all_kinds() {
    let mut kinds = [0; 4];
    for name in Lesson::names() {
        let lesson = Lesson::load(name).unwrap_or_else(|errors| panic!("{}", errors.plain()));
        for question in lesson.steps.iter().filter_map(|step| step.question.as_ref()) {
            kinds[match question.kind {
                Kind::Thought => 0,
                Kind::Node(_) => 1,
                Kind::Count(..) => 2,
                Kind::Choice(..) => 3,
            }] += 1;
        }
    }
    assert!(kinds.iter().all(|count| 0 < *count), "{kinds:?}");
}

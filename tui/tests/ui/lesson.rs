//! Lessons controlled by keys, on real runs.

use crate::ui::support::screens::{keys, screen};
use orrery_debugger::app::App as _;
use orrery_debugger::lesson::LessonApp;
use orrery_debugger::model::Settings;
use orrery_debugger::update::Command;
use orrery_scenarios::lesson::{Answer, At, Kind, Lesson, Prepared};
use orrery_scenarios::{Catalogue, registry};

const FULL: (u16, u16) = (120, 36);
const USUAL: (u16, u16) = (80, 24);

fn prepare(name: &str) -> Prepared {
    let prepared = Lesson::load(name).and_then(|it| it.prepare(&registry(), &Catalogue::builtin()));
    prepared.unwrap_or_else(|errors| panic!("{}", errors.plain()))
}

fn open(name: &str) -> (Prepared, LessonApp) {
    let prepared = prepare(name);
    let mut app = LessonApp::new(prepared.clone(), Settings::default(), |model| model).unwrap();
    screen(&mut app, FULL);
    (prepared, app)
}

/// Makes the part of the run that the user may see.
fn wait(app: &mut LessonApp) {
    while app.model.is_making() {
        app.model.make(u64::MAX);
    }
}

/// The keys for this answer.
fn typed(answer: Answer) -> String {
    match answer {
        Answer::Choice(place) => (place + 1).to_string(),
        Answer::Node(node) => node.to_string(),
        Answer::Number(number) => number.to_string(),
    }
}

/// Presses Enter until the end of a step's text, then answers its question.
fn answer(app: &mut LessonApp, prepared: &Prepared, step: usize, answer: &str) {
    let question = prepared.lesson.steps[step].question.as_ref().unwrap();
    let is_asked = |app: &mut LessonApp| {
        let shown = screen(app, FULL);
        shown.contains("show me") || shown.contains(&format!("┏{} of", step + 2))
    };
    for _ in 0..9 {
        keys(app, "<Enter>");
        if matches!(question.kind, Kind::Thought) || is_asked(app) {
            break;
        }
    }
    if !matches!(question.kind, Kind::Thought) {
        keys(app, &format!("{answer}<Enter>"));
    }
}

/// Continues until the next step is shown.
fn next(app: &mut LessonApp, step: usize) {
    let title = format!("┏{} of ", step + 2);
    for _ in 0..9 {
        keys(app, "<Enter>");
        if screen(app, FULL).contains(&title) {
            return;
        }
    }
    panic!("step {step} has no end:\n{}", screen(app, FULL));
}

#[test]
#[ignore = "needs an optimised build"]
fn nothing_of_the_run_is_there_before_its_question_is_answered() {
    for name in Lesson::names() {
        let lesson = Lesson::load(name).unwrap();
        // The program may have been built with fewer protocols.
        let protocol = Catalogue::builtin().load(lesson.scenario_name()).unwrap();
        if registry().get(protocol.protocol()).is_none() {
            continue;
        }
        let (prepared, mut app) = open(name);
        let steps = prepared.lesson.steps.iter().zip(&prepared.stops);
        let questions: Vec<usize> = (0..)
            .zip(steps)
            .filter(|(_, (step, _))| step.question.is_some())
            .map(|(n, _)| n)
            .collect();
        for (place, stop) in prepared.stops.iter().enumerate() {
            wait(&mut app);
            let open = questions.iter().find(|question| place <= **question);
            let mut told = prepared.lesson.steps[..=place].iter();
            let is_over = told.any(|step| matches!(step.at, At::Violation(_) | At::End));
            if let Some(open) = open.filter(|_| !is_over) {
                let held = prepared.stops[*open].event;
                keys(&mut app, "G]]jj ");
                assert_eq!(app.model.last(), held, "{name}, step {place}");
                assert!(app.model.session().report().violation.is_none());
                assert!(screen(&mut app, FULL).contains("hidden"), "{name}");
                keys(&mut app, "i<Enter>");
                assert_eq!(app.model.last(), held, "{name}: another run shows what comes");
                keys(&mut app, "<Esc>");
            }
            if questions.contains(&place) {
                let right = stop.answer.map(typed).unwrap_or_default();
                answer(&mut app, &prepared, place, &right);
                // Timers are shown as the question saw them, and "nothing happens" just before something does.
                let has_timers = prepared.lesson.steps[place].pane.as_deref() == Some("pending");
                let wanted = if has_timers {
                    [stop.event; 2]
                } else {
                    [stop.shown, stop.shown.saturating_sub(1)]
                };
                assert!(wanted.contains(&app.model.cursor()), "{name}, step {place}");
                assert!(!screen(&mut app, FULL).contains("✗ N"), "{name}, step {place}");
                let shown = screen(&mut app, USUAL);
                assert_eq!(shown.contains("✓ Right: "), stop.answer.is_some(), "{shown}");
                screen(&mut app, FULL);
            }
            next(&mut app, place);
        }
        wait(&mut app);
        let judged = prepared.stops.iter().filter(|stop| stop.answer.is_some()).count();
        let score = format!("{judged} of {judged} answers were right");
        assert!(screen(&mut app, FULL).contains(&score), "{name}:\n{}", screen(&mut app, FULL));
        assert!(app.model.session().is_complete() && !app.model.is_held, "{name}");
    }
}

#[test]
fn a_wrong_answer_is_told_why_and_stays_when_one_goes_back() {
    let (prepared, mut app) = open("raft/first-election");
    next(&mut app, 0);
    answer(&mut app, &prepared, 1, "n9");
    assert!(screen(&mut app, FULL).contains("write a node, n1 to n5"));
    keys(&mut app, "<Backspace><Backspace>n2<Enter>");
    assert!(screen(&mut app, FULL).contains("✗ Not n2. The answer is n5."));
    next(&mut app, 1);
    answer(&mut app, &prepared, 2, "1");
    assert!(screen(&mut app, FULL).contains("one crashed server"), "why the choice is wrong");
    insta::assert_snapshot!("lesson_full", screen(&mut app, FULL));
    insta::assert_snapshot!("lesson_usual", screen(&mut app, USUAL));
    keys(&mut app, "<Backspace>");
    assert!(screen(&mut app, FULL).contains("✗ Not n2. The answer is n5."));
    keys(&mut app, "<Backspace><Backspace>");
    assert!(screen(&mut app, FULL).contains("this is the first step"));
    // A user who does not know the answer is shown it.
    let (prepared, mut app) = open("raft/first-election");
    next(&mut app, 0);
    answer(&mut app, &prepared, 1, "");
    assert!(screen(&mut app, FULL).contains("→ The answer is n5."));
}

#[test]
fn the_task_is_done_by_an_intervention_and_not_by_another() {
    let (prepared, mut app) = open("raft/first-election");
    for place in 0..prepared.stops.len() {
        if prepared.lesson.steps[place].question.is_some() {
            answer(&mut app, &prepared, place, "");
        }
        next(&mut app, place);
    }
    wait(&mut app);
    assert!(screen(&mut app, FULL).contains("Now break it yourself"));
    keys(&mut app, "<Enter>");
    assert!(screen(&mut app, FULL).contains("When does the old one hear of that?"), "a hint");
    // After the leader's crash another one follows. There is only one at a time.
    keys(&mut app, "g500ms<Enter>");
    while app.model.selected.0 < 5 {
        keys(&mut app, "l");
    }
    keys(&mut app, "i<Enter>");
    let shown = screen(&mut app, FULL);
    assert!(shown.contains("Not yet"), "{shown}");
    keys(&mut app, "ui");
    let shown = screen(&mut app, FULL);
    let entry = shown.lines().filter(|line| line.contains("n5") || line.contains("cut n5 off"));
    let entry = entry.skip_while(|line| !line.contains("crash n5"));
    let down = entry.take_while(|line| !line.contains("cut n5 off")).count();
    keys(&mut app, &("j".repeat(down) + "<Enter>"));
    let shown = screen(&mut app, FULL);
    assert!(shown.contains("✓ Done. It shows at event"), "{shown}");
    assert_eq!(keys(&mut app, "<Enter><Enter><Enter><Enter>"), Some(Command::Close));
}

#[test]
fn no_sequence_of_keys_panics_or_shows_what_is_hidden() {
    let (prepared, mut app) = open("paxos/chosen");
    let all = [
        "<Enter>",
        "<Enter>",
        "<Enter>",
        "<Backspace>",
        "j",
        "k",
        "G",
        "g",
        "i",
        "u",
        "o",
        "1",
        "3",
        "n2",
        "<Esc>",
        ":",
        "b",
        "<Tab>",
        "z",
        "?",
        " ",
        "e",
        "<Down>",
    ];
    let mut dice = 7_usize;
    for round in 0..600 {
        dice = dice.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        keys(&mut app, all[(dice >> 33) % all.len()]);
        app.act(orrery_debugger::action::Action::Tick);
        if round % 20 == 0 {
            screen(&mut app, ((dice >> 40) as u16 % 200, (dice >> 50) as u16 % 60));
        }
        if app.model.is_held && app.model.session().header().interventions.is_empty() {
            let last =
                prepared.stops.iter().filter(|stop| stop.answer.is_some()).map(|stop| stop.event);
            assert!(app.model.last() <= last.max().unwrap());
        }
    }
}

/// Goes to the step `to` without thinking about the questions.
fn skip_to(app: &mut LessonApp, to: usize) {
    (0..to).for_each(|step| next(app, step));
    wait(app);
}

#[test]
fn a_digit_answers_and_the_right_answer_stays_while_the_text_scrolls() {
    let (_, mut app) = open("raft/figure-8");
    skip_to(&mut app, 3);
    assert!(screen(&mut app, USUAL).contains("voted for"), "the figure");
    keys(&mut app, "9");
    assert!(screen(&mut app, USUAL).contains("choose 1 to 3"));
    for (pressed, part) in
        [("1<Enter>", "Raft, §5.4.2"), ("<PgUp>", "Now n1, n2 and n3"), ("<PgDn>", "Raft, §5.4.2")]
    {
        assert!(!screen(&mut app, USUAL).contains(part), "{part}");
        keys(&mut app, pressed);
        let shown = screen(&mut app, USUAL);
        assert!(shown.contains(part) && shown.contains("The answer is 2 (no)"), "{shown}");
    }
}

#[test]
fn a_step_about_the_violation_shows_it() {
    let (_, mut app) = open("raft/stale-read");
    skip_to(&mut app, 3);
    let shown = screen(&mut app, USUAL);
    assert!(shown.contains("linearizability") && !shown.contains("unexpected"), "{shown}");
}

#[test]
fn the_task_starts_where_it_can_be_solved_and_a_wrong_time_is_explained() {
    let (prepared, mut app) = open("raft/figure-8");
    skip_to(&mut app, prepared.stops.len());
    assert!(prepared.is_solvable_at_start());
    let start = app.model.cursor();
    for (event, said) in [(start - 1, "too early"), (130, "too late"), (start, "task solved")] {
        keys(&mut app, &format!("ug{event}<Enter>"));
        app.model.intervene(&orrery_sim::plan::Action::Heal(None));
        wait(&mut app);
        keys(&mut app, "j");
        let shown = screen(&mut app, USUAL);
        assert!(shown.contains(said) && !shown.contains("unexpected"), "{shown}");
    }
}

#[test]
fn a_step_can_only_point_at_parts_of_the_figure() {
    let text = include_str!("../../../scenarios/lessons/raft/figure-8.toml");
    for (part, help) in [("n1 lgo", "`log`"), ("n9", "n1 to n5")] {
        let lesson = Lesson::from_text("x.toml", &text.replace("n1 log", part)).unwrap();
        assert_eq!(lesson.points(0), [part, "n2 log"]);
        let prepared = lesson.prepare(&registry(), &Catalogue::builtin()).unwrap();
        let error = prepared.check_points().unwrap_err().plain();
        assert!(error.contains(help), "{error}");
    }
}

#[test]
fn a_rumor_in_transit_is_not_put_out() {
    let (prepared, mut app) = open("gossip/how-fast");
    skip_to(&mut app, prepared.stops.len());
    keys(&mut app, &("h".repeat(64) + "i<Enter>"));
    assert!(screen(&mut app, USUAL).contains("task solved"));
    keys(&mut app, "uji<Enter>");
    assert!(screen(&mut app, USUAL).contains("too late"));
}

#[test]
fn the_first_lesson_opens_on_running_servers() {
    let (_, mut app) = open("raft/first-election");
    assert_eq!(screen(&mut app, USUAL).matches("  follower").count(), 5);
}

#[test]
fn a_lesson_has_one_footer_in_the_last_line() {
    for size in [USUAL, FULL] {
        let (_, mut app) = open("raft/first-election");
        let shown = screen(&mut app, size);
        let footers: Vec<&str> = shown.lines().filter(|line| line.contains("? help")).collect();
        assert_eq!(footers, [shown.lines().last().unwrap()], "{shown}");
        assert!(footers[0].contains("Backspace back") && !shown.contains("Enter next"), "{shown}");
        keys(&mut app, "i");
        let shown = screen(&mut app, size);
        assert!(shown.contains("Enter do it") && !shown.contains("Backspace back"), "{shown}");
    }
}

//! The figures and labels that the protocols declare.

use orrery_explain::figure::Layout;
use orrery_harness::Session;
use orrery_harness::session::RowKind;
use orrery_scenarios::{Catalogue, Override, registry};

/// The columns inside of the debugger's pane on the smallest terminal.
const WIDTH: usize = 78;
/// The events of each run that are checked.
const EVENTS: u64 = 400;

/// A run with labels, made up to this event.
fn run(scenario: &str, settings: &[&str], bugs: &[String], events: u64) -> Box<dyn Session> {
    let registry = registry();
    let settings: Vec<Override> = settings.iter().map(|setting| setting.parse().unwrap()).collect();
    let scenario = Catalogue::builtin().load(scenario).unwrap();
    let case = scenario.case(&registry, None, &settings, bugs).unwrap();
    let mut session = registry.get(&case.protocol).unwrap().begin(&case).unwrap();
    session.use_labels(true);
    session.advance(events);
    session
}

fn drawn(session: &dyn Session) -> Vec<String> {
    let layout = Layout { width: WIDTH, height: 18, is_ascii: true, ..Layout::default() };
    session.figure().nodes_grid(&layout).text()
}

/// The figure after the last event before this time.
fn at(session: &mut dyn Session, millis: u64) -> Vec<String> {
    let event = session.marks().partition_point(|mark| mark.time.as_nanos() < millis * 1_000_000);
    session.seek(event as u64).unwrap();
    drawn(session)
}

/// The first scenario of each protocol in the catalogue, and those that the documents show.
fn scenarios() -> Vec<String> {
    let (registry, catalogue) = (registry(), Catalogue::builtin());
    let mut names =
        ["commit/blocking", "swim/crash", "dynamo/siblings", "replication/chain", "crdt/text"]
            .map(String::from)
            .to_vec();
    // Programs need an interpreter, so their own crate tests their labels.
    let mut missing: Vec<String> = registry
        .all()
        .filter(|subject| !subject.runs_programs())
        .map(|subject| subject.name().to_string())
        .collect();
    for name in catalogue.names() {
        let Ok(case) = catalogue.load(name).unwrap().case(&registry, None, &[], &[]) else {
            continue;
        };
        if missing.contains(&case.protocol) {
            missing.retain(|protocol| *protocol != case.protocol);
            names.push(name.to_string());
        }
    }
    assert!(missing.is_empty(), "no scenario runs {missing:?}");
    names.sort();
    names.dedup();
    names
}

fn first_word(text: &str) -> &str {
    text.split([' ', '(']).next().unwrap()
}

fn label_defects(session: &mut dyn Session) -> Vec<String> {
    let labelled: Vec<_> = session.rows().collect();
    session.use_labels(false);
    let mut defects = vec![];
    for (row, whole) in labelled.iter().zip(session.rows()) {
        let kind = match &row.kind {
            // The whole value of a message may begin with the name of a struct inside of it.
            RowKind::Arrive { message, .. } => {
                let mut sent = labelled.iter().flat_map(|earlier| &earlier.sent);
                sent.find(|sent| sent.message == *message).map(|sent| &sent.kind)
            }
            _ => whole.payload.as_ref(),
        };
        let notes = row.notes.iter().zip(&whole.notes).map(|(one, other)| (&one.text, &other.text));
        for (label, kind) in row.payload.iter().zip(kind).chain(notes) {
            if first_word(label) != first_word(kind) {
                defects.push(format!("`{label}` does not begin like `{kind}`"));
            }
        }
        let timer = (row.kind == RowKind::Timer).then_some(&row.title);
        let effects = row.effect_lines();
        let texts = row.payload.iter().chain(&effects).chain(timer);
        defects.extend(
            texts.filter(|text| text.contains("{ ")).map(|text| format!("debug text: {text}")),
        );
    }
    defects
}

/// The layout drops columns that do not fit, so each heading must be found.
fn figure_defect(session: &dyn Session) -> Option<String> {
    let (figure, lines) = (session.figure(), drawn(session));
    let text = lines.join("\n");
    let mut headings =
        figure.nodes.iter().flat_map(|node| &node.sketch.columns).map(|(heading, _)| heading);
    let has_table = figure.nodes.len() <= 16;
    let lost = headings
        .find(|heading| *heading == "sketch panicked" || has_table && !lines[0].contains(*heading));
    let is_wide = lines.iter().any(|line| WIDTH < line.chars().count());
    (lost.is_some() || is_wide).then(|| format!("too wide, or column {lost:?} failed:\n{text}"))
}

#[test]
#[ignore = "needs an optimised build"]
fn every_protocol_has_labels_a_curve_and_a_figure_that_fits() {
    let mut defects = vec![];
    for name in scenarios() {
        let mut session = run(&name, &[], &[], EVENTS);
        let figure = (1..=session.events()).step_by(7).find_map(|event| {
            session.seek(event).unwrap();
            figure_defect(&*session)
        });
        session.seek(session.events()).unwrap();
        // A default sketch has no curves.
        let is_declared = session.figure().nodes.iter().any(|node| !node.sketch.curves.is_empty());
        let curve = (!is_declared).then(|| String::from("no sketch with a curve"));
        let label = label_defects(&mut *session).into_iter().next();
        defects.extend(
            [figure, curve, label]
                .into_iter()
                .flatten()
                .map(|problem| format!("{name}: {problem}")),
        );
    }
    assert!(defects.is_empty(), "{}", defects.join("\n"));
}

fn assert_label(session: &dyn Session, label: &str) {
    let labels: Vec<String> = session.rows().filter_map(|row| row.payload.clone()).collect();
    assert!(labels.iter().any(|shown| shown == label), "no `{label}` in {labels:?}");
}

#[test]
fn figure_8_shows_an_entry_on_a_majority_and_then_overwritten() {
    let mut session = run("raft/figure-8", &[], &[], EVENTS);
    let replicated = [
        "    role      term  voted for  commit  log  1  2         3",
        "n1  leader    4     n1         0           (1)(2 x=red )(4 x=green)",
        "n2  follower  4     n1         0           (1)(2 x=red )",
        "n3  follower  4     n1         0           (1)(2 x=red )",
        "n4  follower  4     n1         0           (1)",
        "n5  down      3     n5         0           (1)(3 x=blue)",
        "    box: term, command",
    ];
    assert_eq!(at(&mut *session, 550), replicated);
    let overwritten = [
        "    role      term  voted for  commit  log  1  2         3",
        "n1  down      4     n1         0           (1)(2 x=red )(4 x=green)",
        "n2  follower  5     n5         0           (1)(3 x=blue)",
        "n3  follower  5     n5         0           (1)(3 x=blue)",
        "n4  follower  5     n5         0           (1)(3 x=blue)",
        "n5  leader    5     n5         0           (1)(3 x=blue)",
        "    box: term, command",
    ];
    assert_eq!(at(&mut *session, 800), overwritten);
    assert_label(&*session, "RequestVote t5, last 2 of t3");

    let mut wrong = run("raft/figure-8", &[], &[String::from("R1")], EVENTS);
    assert_eq!(
        at(&mut *wrong, 480)[1],
        "n1  leader    4     n1         2       red      [1][2 x=red ]"
    );
}

#[test]
fn a_duel_shows_who_loses_to_which_number() {
    let mut session = run("paxos/duelling-proposers", &[], &[], EVENTS);
    let duel = [
        "    role        promised  accepted      learned  proposal      progress",
        "n1  giving way  1.n2      -             -        red at 1.n1   lost to 1.n2",
        "n2  leader      1.n2      blue at 1.n2  -        blue at 1.n2  heard 1 of 3",
        "n3  acceptor    1.n2      -             -        -             -",
    ];
    assert_eq!(at(&mut *session, 132), duel);
    assert_label(&*session, "Nack 1.n1, promised 1.n2");
}

#[test]
fn a_rumor_shows_a_thousand_dots_and_how_many_know() {
    let mut session = run("gossip/simple", &["nodes=1000"], &[], 4_000);
    let lines = at(&mut *session, 11_500);
    assert_eq!(lines[0], ". 259 susceptible  * 741 infective");
    assert_eq!(['.', '*'].map(|dot| lines[1..].concat().matches(dot).count()), [259, 741]);
    let curve = &session.curves()[0];
    let now = curve.after(session.cursor(), session.view().time, &session.figure());
    assert_eq!((curve.name.as_str(), now), ("sites that know", Some(741)));
}

#[test]
fn a_blocked_commit_shows_the_lost_decision_and_the_locks() {
    let mut session = run("commit/blocking", &[], &[], 900);
    session.seek(session.events() * 3 / 5).unwrap();
    let lines = drawn(&*session);
    assert_eq!(lines[1], "n1  down         tx1     commit, not on disk");
    assert_eq!(
        lines[3],
        "n3  uncertain    tx1     voted yes, must wait  a0     2       a0=100 a2=100"
    );
}

//! The picture says nothing that the events do not say, and leaves out nothing that its headline needs.
//!
//! The picture is made from the log of messages and the units of the report. These checks read the rows of the session
//! and the world at the cursor instead.

use std::iter::successors;

use orrery_debugger::model::Model;
use orrery_debugger::theme::{Theme, Tone};
use orrery_debugger::{Arrow, DrawnMessage, Meaning, MilestoneKind, Scene, drawn_messages};
use orrery_explain::events::{Fate, MarkKind};
use orrery_explain::story_view::{Bar, TrackKind};
use orrery_harness::session::RowKind;
use orrery_scenarios::{Catalogue, registry};
use orrery_sim::figure::Tone as BarTone;
use ratatui::buffer::Buffer;

use super::story_room::read_until;
use super::story_screen::line_with;
use super::support::live::{make_all, opened};
use super::support::screens::{draw, keys, screen, text};

const SMALL: (u16, u16) = (80, 24);
const MEDIUM: (u16, u16) = (120, 36);
const WIDE: (u16, u16) = (140, 42);
/// The columns of the timeline that are not its axis of time: two margins, and the names of the tracks.
const BESIDE_AXIS: u16 = 10;

type Checked = Result<(), String>;

fn require(is_true: bool, defect: impl FnOnce() -> String) -> Checked {
    if is_true { Ok(()) } else { Err(defect()) }
}

fn story(name: &str, set: &[&str]) -> Model {
    let mut model = opened(name, set, &[]);
    model.choose_first_view(None);
    make_all(&mut model);
    model
}

/// An arrow was sent by the event that it names, and has the fate that the events up to the cursor give it.
fn check_fate(model: &Model, arrow: &Arrow) -> Checked {
    let logged = &arrow.logged;
    let sending = model.row(logged.sent).ok_or("no row has sent it")?;
    let sent = sending.sent.iter().find(|sent| sent.message == logged.address);
    let sent = sent.filter(|sent| sent.kind == logged.kind).ok_or("its event has not sent it")?;
    let view = model.session().view();
    let is_under_way = view.in_flight.iter().any(|flight| flight.message == logged.address);
    if arrow.fate == Fate::InFlight {
        return require(is_under_way, || "it is not in flight".into());
    }
    require(logged.ended <= model.cursor(), || "its fate is in the future".into())?;
    let is_true = match model.row(logged.ended).ok_or("no row has ended it")?.kind {
        RowKind::Arrive { message, fate, .. } if message == logged.address => {
            Fate::of_arrival(fate) == arrow.fate
        }
        _ if logged.ended == logged.sent => {
            arrow.fate == if sent.is_lost { Fate::Lost } else { Fate::Held }
        }
        RowKind::Fault { .. } => arrow.fate == Fate::Lost && !is_under_way,
        _ => false,
    };
    require(is_true, || "the events give it another fate".into())
}

/// A message whose label says no is not an answer of yes, and one whose label says yes is no refusal.
fn check_meaning(arrow: &Arrow) -> Checked {
    let words: Vec<&str> = arrow.label.split([' ', ',']).collect();
    let says_no = words[0] == "Nack" || matches!(words.get(1), Some(&("no" | "refused")));
    let says_yes = words.get(1) == Some(&"yes");
    let is_wrong = match arrow.meaning {
        Meaning::Answer => says_no,
        Meaning::Refusal => says_yes,
        _ => false,
    };
    require(!is_wrong, || "its label contradicts its meaning".into())
}

/// The tip of a line has the sign and the colour of its own message, and the line does not pass a wall.
fn check_line(model: &Model, arrow: &Arrow, drawn: &DrawnMessage, buffer: &Buffer) -> Checked {
    let Some(tip) = drawn.tip else { return Ok(()) };
    let theme = Theme::new(model.settings.theme, false);
    let has = |sign: &str, tone| {
        buffer[tip].symbol() == sign && buffer[tip].fg == theme.style(tone).fg.unwrap_or_default()
    };
    let looks_right = match (arrow.fate, arrow.meaning) {
        (Fate::Handled, Meaning::Refusal) => has("○", Tone::Bad),
        (Fate::Handled, Meaning::Answer) => has("●", Tone::Good),
        (Fate::Handled, _) => has("●", Tone::Message),
        _ => !["●", "○"].contains(&buffer[tip].symbol()),
    };
    require(looks_right, || format!("its tip at {tip} has another sign or colour"))?;

    let address = arrow.logged.address;
    let is_cut = model.session().view().closed.contains((address.from, address.to));
    if !is_cut || !matches!(arrow.fate, Fate::InFlight | Fate::CutOff) {
        return Ok(());
    }
    let start = drawn.cells[0];
    let mut passed = start.y.min(tip.y) + 1..start.y.max(tip.y);
    let is_wall = |y: u16| buffer[(3, y)].symbol() == "╳";
    require(!passed.any(is_wall), || "it passes a wall".into())
}

fn check_messages(model: &Model, scene: &Scene, buffer: &Buffer) -> Checked {
    let drawn = drawn_messages(model);
    for arrow in scene.arrows() {
        let about = |defect| format!("{} {}: {defect}", arrow.label, arrow.logged.address);
        check_fate(model, arrow).and_then(|()| check_meaning(arrow)).map_err(about)?;
        if let Some(drawn) = drawn.iter().find(|drawn| drawn.address == arrow.logged.address) {
            check_line(model, arrow, drawn, buffer).map_err(about)?;
        }
    }
    Ok(())
}

/// The picture at a headline counts the messages that it leaves out.
fn check_count(model: &mut Model) -> Checked {
    for size in [SMALL, MEDIUM, WIDE] {
        let shown = screen(model, size);
        let scene = Scene::shown(model);
        let all = scene.arrows().count() + scene.other_messages;
        let drawn = drawn_messages(model).len();
        let is_counted = drawn == 0 || drawn >= all || shown.contains(&format!("{drawn} of "));
        require(is_counted, || format!("messages are left out without a sign\n{shown}"))?;
    }
    Ok(())
}

/// The message that has caused the event at the cursor is drawn, under its own name. A wait for the disk may lie between the two.
fn check_cause(model: &Model, buffer: &Buffer) -> Checked {
    let causes = successors(model.row(model.cursor()), |row| model.row(row.cause?));
    let mut causes =
        causes.skip_while(|row| model.mark(row.number).unwrap().kind == MarkKind::Synced);
    let Some(row) = causes.next() else { return Ok(()) };
    let RowKind::Arrive { message, .. } = row.kind else { return Ok(()) };
    let Some(sending) = row.cause.and_then(|event| model.row(event)) else { return Ok(()) };
    let Some(sent) = sending.sent.iter().find(|sent| sent.message == message) else {
        return Ok(());
    };
    let drawn = drawn_messages(model);
    // The grid of an epidemic has no messages.
    let units = model.walkthrough().map_or(&[][..], |walkthrough| walkthrough.units());
    if drawn.is_empty() && units.iter().any(|unit| unit.spread.is_some()) {
        return Ok(());
    }
    let drawn = drawn.iter().find(|drawn| drawn.address == message);
    let drawn = drawn.ok_or_else(|| format!("the cause {} {message} is not drawn", sent.kind))?;
    let mut words: String = drawn.cells.iter().map(|cell| buffer[*cell].symbol()).collect();
    // Wires can share a label, so a line below them names the cause.
    let way = format!("▸ {} → {} ", message.from, message.to);
    words.extend(text(buffer).lines().filter(|line| drawn.tip.is_some() && line.contains(&way)));
    let label = row.payload.as_deref().unwrap_or(&sent.kind);
    let name_in_label = label.split([' ', '(', ',']).next().unwrap_or_default();
    require(words.contains(&sent.kind) || words.contains(name_in_label), || {
        format!("the cause {} {message} is drawn as `{words}`", sent.kind)
    })
}

fn check_milestones(model: &Model, scene: &Scene) -> Checked {
    for milestone in scene.milestones() {
        let row = model.row(milestone.event).ok_or("a milestone has no row")?;
        let is_true = match milestone.kind {
            MilestoneKind::Timeout => row.kind == RowKind::Timer,
            MilestoneKind::Request => matches!(row.kind, RowKind::Ask { .. }),
            MilestoneKind::Crash | MilestoneKind::Wipe => matches!(row.kind, RowKind::Fault { .. }),
            _ => true,
        };
        require(is_true && row.time == milestone.time, || {
            format!("{milestone:?} is not in the events")
        })?;
    }
    Ok(())
}

/// The bar of a unit is neutral and lasts until its outcome, and a tick stands only where such a bar ends.
fn check_bars(model: &Model, buffer: &Buffer) -> Checked {
    let timeline = model.timeline();
    let Some(track) = timeline.tracks.iter().find(|track| track.kind == TrackKind::Decisions)
    else {
        return Ok(());
    };
    require(track.bars.iter().all(|bar| bar.tone == BarTone::Plain), || {
        "a bar has its outcome's colour".into()
    })?;
    for unit in model.walkthrough().map_or(&[][..], |walkthrough| walkthrough.units()) {
        let times = unit.outcomes.iter().filter_map(|outcome| model.mark(outcome.event));
        let Some(end) = times.map(|mark| mark.time).max() else { continue };
        // Units can share a name: n8 may be suspected several times.
        let start = unit.steps.first().and_then(|step| model.mark(*step)).map(|mark| mark.time);
        let is_own = |bar: &&Bar| bar.label == unit.name && Some(bar.from) == start;
        let mut own_bars = track.bars.iter().filter(is_own).peekable();
        let is_true = own_bars.peek().is_none() || own_bars.any(|bar| bar.until >= end);
        require(is_true, || format!("the bar of {} ends before its outcome", unit.name))?;
    }

    let columns = u128::from(buffer.area.width - BESIDE_AXIS);
    let last_column = |bar: &Bar| {
        let offset =
            u128::from(bar.until.as_nanos()) * columns / u128::from(timeline.end.as_nanos().max(1));
        usize::from(BESIDE_AXIS) - 1 + offset.min(columns - 1) as usize
    };
    let successes = track.bars.iter().filter(|bar| bar.words().1 == BarTone::Good);
    let ends: Vec<usize> = successes.map(last_column).collect();
    let shown = text(buffer);
    let from_track =
        shown.lines().skip_while(|line| !line.starts_with(&format!(" {}", track.label)));
    for line in from_track {
        let mut signs = line.chars().enumerate();
        require(signs.all(|(x, sign)| sign != '✓' || ends.contains(&x)), || {
            "a tick stands where no unit succeeds".into()
        })?;
    }
    Ok(())
}

/// The beginning of each sentence at the cursor is on the screen.
fn check_headline(model: &Model, buffer: &Buffer) -> Checked {
    let Some(sentence) = model.sentences_at(model.cursor()).pop() else { return Ok(()) };
    let shown = text(buffer);
    let first_word = sentence.text.split(' ').next().unwrap_or_default();
    let is_end = model.cursor() == model.last();
    require(is_end || shown.contains(first_word), || {
        format!("the headline is not `{}`", sentence.text)
    })
}

fn check_screens(model: &mut Model) -> Checked {
    for size in [SMALL, MEDIUM, WIDE] {
        let buffer = draw(model, size);
        let scene = Scene::shown(model);
        check_messages(model, &scene, &buffer)
            .and_then(|()| check_cause(model, &buffer))
            .and_then(|()| check_milestones(model, &scene))
            .and_then(|()| check_bars(model, &buffer))
            .and_then(|()| if size == WIDE { check_headline(model, &buffer) } else { Ok(()) })
            .map_err(|defect| format!("event {}: {defect}\n{}", model.cursor(), text(&buffer)))?;
    }
    Ok(())
}

/// Checks the first headlines, and the event before each. A step back must not tell what it has undone.
fn check_run(model: &mut Model, headlines: usize) -> Checked {
    for _ in 0..headlines {
        let start = model.cursor();
        keys(model, "<Enter>");
        let stop = model.cursor();
        if stop == start {
            break;
        }
        check_screens(model)?;
        check_count(model)?;
        keys(model, "k");
        check_screens(model)?;
        let told = model.last_sentence().map_or(0, |(event, _)| event);
        require(told <= model.cursor(), || {
            format!("after a step back, event {told} is still told")
        })?;
        model.go(stop);
    }
    Ok(())
}

#[test]
#[ignore = "needs an optimised build"]
fn the_pictures_of_runs_with_faults_agree_with_their_events() {
    for (name, set) in [
        ("2pc", &["votes_no=[\"n3\"]", "stop_at=1s"][..]),
        ("3pc", &["faults.partition=n3@precommit", "stop_at=2s"]),
        ("paxos", &["nodes=4", "clients=4", "quorum=2", "faults.partition=n1,n2/n3,n4@0s..2s"]),
        ("raft", &["faults.partition=leader@400ms..1s", "stop_at=1200ms"]),
        ("pbft", &["faults.crash=n1@500ms", "stop_at=1300ms"]),
        ("swim", &["faults.crash=n3@1s", "stop_at=4s"]),
        ("paxos/first-decree", &[]),
        ("raft/play", &[]),
        ("raft/liar", &[]),
    ] {
        if let Err(defect) = check_run(&mut story(name, set), 8) {
            panic!("{name}, {defect}");
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn the_pictures_of_all_names_agree_with_their_events() {
    let registry = registry();
    let mut checked = 0;
    let mut defects = vec![];
    for scenario in Catalogue::builtin().list().filter(|it| crate::is_in_sample(it.name(), 20)) {
        let case = scenario.case(&registry, None, &[], &[]);
        // Programs need an interpreter.
        if !case.is_ok_and(|case| case.protocol != "process") {
            continue;
        }
        checked += 1;
        let mut model = opened(scenario.name(), &[], &[]);
        model.choose_first_view(None);
        if let Err(defect) = check_run(&mut model, crate::sample(3, 10)) {
            defects.push(format!("{}, {defect}", scenario.name()));
        }
    }
    let least = crate::sample(10, 300);
    assert!(checked > least && defects.is_empty(), "{checked} names:\n{}", defects.join("\n"));
}

#[test]
#[ignore = "needs an optimised build"]
fn crowded_pictures_keep_each_sign_and_their_count_of_messages() {
    // One has a message of a node to itself beside an arrival, and the other has few lines for its diagram.
    for name in ["replication/abd-chaos", "replication/chain-chaos"] {
        if let Err(defect) = check_run(&mut story(name, &[]), 3) {
            panic!("{name}, {defect}");
        }
    }
}

/// Steps from event to event until the scene has an arrow for which `is_wanted` holds.
fn step_until(model: &mut Model, is_wanted: impl Fn(&Arrow) -> bool) {
    while !Scene::shown(model).arrows().any(&is_wanted) {
        assert!(model.cursor() < model.last(), "no scene has such a message");
        model.go(model.cursor() + 1);
    }
}

#[test]
fn a_vote_of_no_is_a_refusal_and_gets_its_label() {
    for name in ["2pc", "3pc"] {
        let model = &mut story(name, &["votes_no=[\"n3\"]", "stop_at=1s"]);
        step_until(model, |arrow| arrow.label.starts_with("Vote no"));
        let scene = Scene::shown(model);
        let vote = scene.arrows().find(|arrow| arrow.label.starts_with("Vote no")).unwrap();
        assert_eq!(vote.meaning, Meaning::Refusal);
        line_with(&screen(model, WIDE), &["coordinator", "○", " no"]);
        line_with(&screen(model, SMALL), &["◀", "Vote no"]);
    }
}

#[test]
fn a_view_change_shows_its_whole_quorum() {
    let model = &mut story("pbft", &["faults.crash=n1@500ms", "stop_at=1300ms"]);
    let headlines = model.walkthrough().unwrap().headlines();
    let begins = headlines.iter().find(|headline| headline.text.starts_with("View 1 begins"));
    model.go(begins.unwrap().event);
    let scene = Scene::shown(model);
    let votes = scene
        .arrows()
        .filter(|arrow| arrow.logged.kind == "ViewChange" && arrow.fate == Fate::Handled);
    let to_primary = votes.map(|arrow| arrow.logged.address).filter(|address| address.to.0 == 2);
    let mut senders: Vec<u32> = to_primary.map(|address| address.from.0).collect();
    senders.sort_unstable();
    assert_eq!(senders, [3, 4]);
}

#[test]
fn free_play_draws_each_message_in_flight() {
    let model = &mut story("paxos/play", &[]);
    keys(model, "WllV111");
    let scene = Scene::shown(model);
    let in_flight = scene.arrows().filter(|arrow| arrow.fate == Fate::InFlight).count();
    assert_eq!(in_flight, model.session().view().in_flight.len());
}

fn decision_bars(name: &str, set: &[&str]) -> Vec<String> {
    let timeline = story(name, set).timeline();
    let tracks = timeline.tracks.iter().filter(|track| track.kind == TrackKind::Decisions);
    tracks.flat_map(|track| &track.bars).map(|bar| bar.words().0).collect()
}

#[test]
fn many_like_units_share_a_bar_and_a_blocked_one_does_not() {
    let ballots = decision_bars("paxos", &["loss=10%", "faults.crash=proposer"]);
    assert!(ballots.len() <= 4, "{ballots:?}");
    assert_eq!(ballots.last().unwrap(), "more ballots: blue stays chosen");

    let mixed = decision_bars("2pc", &["votes_no=[\"n3\"]", "stop_at=2s"]);
    assert!(mixed.len() <= 3 && mixed.iter().any(|bar| bar.contains(" aborted")), "{mixed:?}");

    let blocked = decision_bars("2pc", &["loss=Commit@0s..2s"]);
    assert!(blocked.contains(&String::from("tx1: committed")), "{blocked:?}");
}

#[test]
fn an_epidemic_counts_its_losses() {
    for (set, has_losses) in [(&["loss=50%", "stop_at=2s"][..], true), (&["stop_at=2s"], false)] {
        let model = &mut story("gossip", set);
        let first = &model.walkthrough().unwrap().units()[0];
        let third_node = first.spread.as_ref().unwrap().receptions[2].events.start;
        model.go(third_node);
        let shown = screen(model, SMALL);
        let legend = shown.lines().nth(line_with(&shown, &["update 1:", "without"])).unwrap();
        assert_eq!(legend.contains(" lost"), has_losses, "{shown}");
    }
}

/// The line of the timeline with this name, on a wide screen.
fn timeline_row(model: &mut Model, name: &str) -> String {
    let shown = screen(model, WIDE);
    shown.lines().find(|line| line.starts_with(&format!(" {name} "))).expect(&shown).into()
}

#[test]
fn two_leaders_at_once_have_two_lines_on_a_small_screen() {
    let faults = ["faults.partition=leader@700ms..1600ms", "faults.crash=follower@1s..2s"];
    let model = &mut story("raft", &[faults[0], faults[1], "stop_at=2s"]);
    read_until(model, "Two leaders");
    let shown = screen(model, SMALL);
    assert_ne!(line_with(&shown, &["▏", "term 1 "]), line_with(&shown, &["▏", "term 2 "]));
}

#[test]
fn a_message_that_waits_out_a_pause_does_not_arrive_during_it() {
    let model = &mut story("2pc", &["faults.pause=n2@prepare..+900ms", "stop_at=2s"]);
    read_until(model, "n2 aborts");
    let shown = screen(model, SMALL);
    let mut prepares = shown.lines().filter(|line| line.contains(" Prepare "));
    assert!(prepares.all(|line| line.matches('◉').count() < 2), "{shown}");
    assert!(!shown.contains("yes, not on disk"), "{shown}");
}

#[test]
fn messages_that_share_a_row_have_one_label() {
    let set = ["nodes=5", "seed=77", "faults.pause=n3@500ms..2500ms", "loss=10%", "stop_at=3s"];
    let model = &mut story("swim", &set);
    while model.landmark(true).is_some() {
        keys(model, "<Enter>");
        let shown = screen(model, SMALL);
        let scene = Scene::shown(model);
        let drawn = drawn_messages(model);
        let row_of = |arrow: &Arrow| {
            drawn.iter().find(|it| it.address == arrow.logged.address).map(|it| it.cells[0].y)
        };
        for one in scene.arrows().filter(|arrow| row_of(arrow).is_some()) {
            let shares_row = |other: &&Arrow| row_of(other) == row_of(one);
            if scene.arrows().filter(shares_row).count() > 1 && one.fate == Fate::Handled {
                let is_sibling = |it: &&Arrow| {
                    (it.logged.sent, it.logged.kind, it.fate)
                        == (one.logged.sent, one.logged.kind, Fate::Handled)
                };
                assert!(
                    scene.arrows().filter(is_sibling).all(|it| it.label == one.label),
                    "{shown}"
                );
            }
        }
    }
}

#[test]
fn the_success_that_ends_a_gap_is_drawn() {
    let model = &mut story("2pc", &["faults.crash=n2@voted..+1s", "stop_at=4s"]);
    let row = timeline_row(model, "served");
    assert!(row.contains("✗▄") && !row.contains("✗·"), "{row}");
}

#[test]
fn an_outcome_shows_where_the_next_bar_begins() {
    let model = &mut story("gossip", &["stop_at=7s"]);
    let timeline = model.timeline();
    let track = timeline.tracks.iter().find(|track| track.kind == TrackKind::Decisions).unwrap();
    let successes = track.bars.iter().filter(|bar| bar.words().1 == BarTone::Good).count();
    let shown = screen(model, SMALL);
    let rows = shown.lines().skip_while(|line| !line.starts_with(" updates"));
    assert_eq!(rows.map(|row| row.matches('✓').count()).sum::<usize>(), successes, "{shown}");
}

#[test]
fn a_lie_is_drawn_as_what_arrives() {
    let model = &mut story("raft/liar", &[]);
    model.go(model.last());
    let scene = Scene::shown(model);
    let votes = scene.arrows().filter(|arrow| arrow.logged.address.from.0 == 3);
    let meanings: Vec<Meaning> = votes.map(|arrow| arrow.meaning).collect();
    assert!(
        !meanings.is_empty() && meanings.iter().all(|meaning| *meaning == Meaning::Answer),
        "{meanings:?}"
    );
}

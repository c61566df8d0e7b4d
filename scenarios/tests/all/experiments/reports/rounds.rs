//! The textbooks' algorithms tell their first round in full, and each line is true of the raw events. No name shows a raw event.

use orrery_explain::report::{Page, Tone};
use orrery_harness::{Case, RunOptions};
use orrery_scenarios::{Catalogue, registry};

use super::english::{Nodes, listed, number, parts};
use super::events::Run;
use super::results::notes;
use super::{Line, WIDTH};
use crate::support::case;

/// The pattern of a line with its nodes in the first hole, and the note or the sent message that each of these nodes must have.
type Step = (&'static str, &'static str);

/// A name, the note that ends each of its rounds well, the words of its folds, and the steps of its first round in their order.
type Story = (&'static str, &'static str, &'static str, &'static [Step]);

const ASKS_ALL: Step =
    ("<nodes> wants to enter, and sends Request with timestamp 1 to all", "Request");
const BROADCASTS: Step = ("<nodes> broadcasts the message <word>", "Broadcast");
const SENDS: Step = ("<nodes> sends <any> to <nodes>", "Data");
const RELAYS: Step = ("<nodes> relay <any>", "Data");
const DELIVERS: Step = ("<nodes> deliver <word>", "Delivered");
const FOLLOWS: Step = ("<nodes> get the announcement, and follow <word>", "Follows");
const COLLECTS: Step = ("<nodes> adds up the parts: <any> = 400", "Collected");
const EXECUTES: Step = ("<nodes> execute <word> as entry 1", "Executed");
const ACCEPTS: Step = ("The client at <nodes> accepts <any> 2 equal replies", "Accepted");

#[rustfmt::skip]
const STORIES: &[Story] = &[
    ("central-lock", "Entered", "granted after", &[
        ("<nodes> asks the server n1 for the lock", "Request"),
        ("<nodes> grants the lock to <word>", "Grant"),
        ("<nodes> gets the Grant, and enters <any>", "Entered"),
        ("<nodes> leaves, and sends Release <any>", "Release"),
    ]),
    ("lamport-mutex", "Entered", "granted after", &[
        ASKS_ALL,
        ("<nodes> queue the request of <word>, and send Ack", "Ack"),
        ("<nodes> enters: <any>", "Entered"),
        ("<nodes> leaves, and sends Release to all", "Release"),
    ]),
    ("ricart-agrawala", "Entered", "granted after", &[
        ASKS_ALL,
        ("<nodes> reply to <word> at once", "Reply"),
        ("<nodes> has all replies, <any>", "Entered"),
        ("<nodes> leaves the critical section", "Exited"),
    ]),
    ("maekawa", "Entered", "granted after", &[
        ("<nodes> wants to enter, and asks its quorum: <nodes>", "Request"),
        ("<nodes> [locks|lock] <any>", "Locked"),
        ("<nodes> has the locks <any>", "Entered"),
        ("<nodes> leaves, and sends Release to its quorum", "Release"),
    ]),
    ("suzuki-kasami", "Entered", "granted after", &[
        ("<nodes> lacks the token, <any>", "Request"),
        ("<nodes> sends the token to <word>", "Privilege"),
        ("<nodes> enters <any>", "Entered"),
        ("<nodes> leaves, <any>", "Exited"),
    ]),
    ("raymond", "Entered", "granted after", &[
        ("<nodes> wants to enter, <any>", "Request"),
        ("<nodes> sends the token to <word>, <any>", "Privilege"),
        ("<nodes> enters <any>", "Entered"),
        ("<nodes> leaves, <any>", "Exited"),
    ]),
    ("bully", "Elected", "in the election of", &[
        ("<nodes> sends Election upwards, to n2..n5", "Election"),
        ("<nodes> are alive, and answer n1", "Answer"),
        ("<nodes> times out, and wins the election with id 5", "Elected"),
        FOLLOWS,
    ]),
    ("ring-election", "Elected", "in the election of", &[
        ("<nodes> stands with the id <n>, and sends it to n2", "Election"),
        ("<nodes> discards <any>", "Discarded"),
        ("<nodes> gets its own id back, <any>", "Elected"),
        FOLLOWS,
    ]),
    ("hirschberg-sinclair", "Elected", "in the election of", &[
        ("<nodes> stands with <any> phase 0", "Probe"),
        ("<nodes> has both replies, and probes 4 hops both ways in phase 2", "Advanced"),
        ("<nodes> gets its own probe back <any>", "Elected"),
        FOLLOWS,
    ]),
    ("chandy-lamport", "Collected", "completed after", &[
        ("<nodes> starts the snapshot: <any>", "Recorded"),
        ("<nodes> get their first marker, <any>", "Recorded"),
        COLLECTS,
    ]),
    ("lai-yang", "Collected", "completed after", &[
        ("<nodes> starts the snapshot: <any>", "Recorded"),
        ("<nodes> get a control message, <any>", "Recorded"),
        COLLECTS,
    ]),
    ("logical-clocks", "", "", &[
        ("<nodes> ticks its clocks, and sends write 1 to n1 with Lamport time 1 and vector (0,0,0,1)", "Happened"),
        ("<nodes> merges these times <any>", "Happened"),
        ("<nodes> gets the answer, <any>", "Wrote"),
    ]),
    ("best-effort-broadcast", "", "", &[BROADCASTS, SENDS, DELIVERS]),
    ("reliable-broadcast", "", "", &[BROADCASTS, SENDS, DELIVERS, RELAYS]),
    ("uniform-broadcast", "", "", &[BROADCASTS, SENDS, RELAYS, DELIVERS]),
    ("fifo-broadcast", "", "", &[BROADCASTS, SENDS, DELIVERS]),
    ("causal-broadcast", "", "", &[BROADCASTS, ("<nodes> sends <word> with the vector <any>", "Data"), DELIVERS]),
    ("total-order-broadcast", "", "", &[
        BROADCASTS,
        ("<nodes>, the sequencer, gives <word> the position 1, <any>", "Order"),
        DELIVERS,
    ]),
    ("isis", "", "", &[
        BROADCASTS,
        ("<nodes> queue <word>, and propose the priorities <any>", "Propose"),
        ("<nodes> takes the highest proposal <any>", "Agreed"),
        DELIVERS,
    ]),
    ("pbft", "", "", &[
        ("Pre-prepare: the primary <nodes> proposes <word> as entry 1 to all", "PrePrepare"),
        ("Prepare: <nodes> accept <any>", "Prepare"),
        ("Commit: <nodes> are prepared, which takes 2 matching Prepares, <any>", "Commit"),
        ("<nodes> commit <word>, which takes 3 matching Commits", "Committed"),
        EXECUTES,
        ACCEPTS,
    ]),
    ("hotstuff", "", "", &[
        ("Prepare: the leader <nodes> proposes <any>", "Prepare"),
        ("<nodes> send their votes to the leader alone", "Vote"),
        ("Pre-commit: <nodes> store the certificate of 3 votes, <any>", "Prepared"),
        ("Commit: <nodes> lock <any>", "Locked"),
        EXECUTES,
        ACCEPTS,
    ]),
];

fn page(case: &Case, rows: usize) -> Page {
    let subject = registry().get(&case.protocol).unwrap().clone();
    let (report, properties, narrative) =
        subject.narrate(case, &RunOptions::default(), false).unwrap();
    narrative.page(&report, &properties, (WIDTH, rows))
}

fn lines(case: &Case, rows: usize) -> Vec<Line> {
    let story = page(case, rows).story;
    let plain = story.iter().filter(|(tone, _)| *tone == Tone::Plain);
    plain.filter_map(|(_, row)| Line::read(row)).collect()
}

/// The nodes that have a note or a sent message of this kind within the times of `line`.
fn actors(run: &Run, kind: &str, line: &Line) -> Nodes {
    let noted = notes(run, kind).into_iter().map(|note| (note.node, note.event));
    let sent = run.messages.iter().filter(|it| it.kind == kind).map(|it| (it.from, it.sent));
    let is_within = |event| (line.times[0]..=line.times[1]).contains(&run.clock(event));
    noted.chain(sent).filter(|(_, event)| is_within(*event)).map(|(node, _)| node).collect()
}

#[test]
fn the_first_round_is_told_in_full_however_small_the_screen() {
    for (name, _, _, steps) in STORIES {
        let case = case(name, &["duration=3s"]);
        let run = Run::of(&case);
        let story = lines(&case, 4);
        let mut rest = story.iter();
        for (pattern, kind) in *steps {
            let texts: Vec<&str> = story.iter().map(|line| line.text.as_str()).collect();
            let found =
                rest.find_map(|line| Some((line, super::english::fit(pattern, &line.text)?)));
            let (line, holes) =
                found.unwrap_or_else(|| panic!("{name}: no `{pattern}` in {texts:#?}"));
            let named = listed(holes[0]).unwrap();
            assert!(named.is_subset(&actors(&run, kind, line)), "{name}: {}", line.text);
        }
    }
}

#[test]
fn the_lines_and_folds_count_each_good_round_once() {
    for (name, ending, fold, steps) in STORIES.iter().filter(|story| !story.1.is_empty()) {
        let case = case(name, &["duration=3s", "faults.pause=n2@1s..2s"]);
        let (pattern, _) = steps.iter().find(|(_, kind)| kind == ending).unwrap();
        let count = |line: &Line| match parts("<n> <any>", &line.text) {
            Some([count, _]) if line.text.contains(fold) => number(count),
            _ => usize::from(line.text.contains(fold) || super::english::fits(pattern, &line.text)),
        };
        let expected = notes(&Run::of(&case), ending).len();
        for rows in [4, 200] {
            assert_eq!(lines(&case, rows).iter().map(count).sum::<usize>(), expected, "{name}");
        }
    }
}

#[test]
fn an_exercise_with_a_fault_or_a_rival_shows_its_point() {
    let exercises: [(&str, &[&str], &str); 11] = [
        (
            "best-effort-broadcast",
            &["faults.crash=n1@sending"],
            "delivered by only n1 and n2: n1 crashed",
        ),
        (
            "reliable-broadcast",
            &["faults.crash=n1@sending"],
            "n3 and n4 deliver n1.1, which has come only by a relay",
        ),
        ("ricart-agrawala", &[], "sends the deferred Reply"),
        ("ricart-agrawala", &["faults.crash=critical@entered"], "never releases it"),
        ("central-lock", &["faults.crash=n1@1s"], "never granted: n1 was down"),
        ("bully", &["faults.crash=leader@1s"], "wins the election with id 4: n5 was down"),
        ("chandy-lamport", &["faults.crash=n3@1s"], "The snapshot is never completed: n3 was down"),
        ("fifo-broadcast", &["latency=1ms..400ms"], "of the same sender must come first"),
        ("causal-broadcast", &["latency=1ms..400ms"], "its vector shows that"),
        ("isis", &["faults.crash=n3@1s"], "n3 was down"),
        (
            "pbft",
            &["traitors=1", "first_traitor=n1"],
            "a traitor, proposes x1 as entry 1 to n2 and n4",
        ),
    ];
    for (name, options, point) in exercises {
        let story = page(&case(name, &[options, &["duration=4s"]].concat()), 22).story;
        assert!(story.iter().any(|(_, row)| row.contains(point)), "{name}: {story:#?}");
    }
}

#[test]
fn a_round_of_many_nodes_has_few_lines() {
    for name in ["ricart-agrawala", "chandy-lamport", "ring-election", "isis"] {
        let count = lines(&case(name, &["nodes=24", "duration=2500ms"]), 4).len();
        assert!((4..=14).contains(&count), "{name} has {count} lines");
    }
}

/// Whether a text has a bare change of role, or a Rust value such as `Stale(1)` or `Entered { view: 1 }`.
fn has_raw_event(text: &str) -> bool {
    let has_call = text.match_indices('(').any(|(at, _)| text[..at].ends_with(char::is_alphabetic));
    has_call
        || text.contains(['{', '}'])
        || text.contains(" become ")
        || text.contains(" is now idle")
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn no_name_shows_a_raw_event_in_its_report_or_its_headlines() {
    let catalogue = Catalogue::builtin();
    for name in catalogue.base_names().into_iter().step_by(crate::size(6, 1)) {
        let case = case(name, &["duration=2s", "faults.crash=n2@1s"]);
        let subject = registry().get(&case.protocol).unwrap().clone();
        let walkthrough = subject.open(&case).unwrap().begin_walkthrough().unwrap().finish();
        let headlines = walkthrough.headlines().iter().map(|headline| headline.text.clone());
        for text in page(&case, 200).story.into_iter().map(|(_, row)| row).chain(headlines) {
            assert!(!has_raw_event(&text), "{name}: {text}");
        }
    }
}

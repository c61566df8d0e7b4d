//! Each base reports a result, whose numbers and names are those of the raw events. No narration prints a Rust value.

use orrery_explain::events::Mark;
use orrery_harness::{Case, RunOptions};
use std::collections::BTreeSet;

use orrery_scenarios::{Catalogue, registry};
use orrery_sim::Value;
use proptest::test_runner::TestRunner;

use super::events::{Fact, Run, int, text};
use super::textbook::{
    broadcasts, concurrency, election, entries, entries_on_tree, held_back, ordered_requests,
    snapshot,
};
use super::{WIDTH, draw};
use crate::support::{case, seed_count};

const BASES: &str = include_str!("../../../../bases/names.txt");

/// The narration of a larger run is checked up to this event.
const MAX_NARRATED_EVENTS: u64 = 50_000;

/// Finds in the raw events the phrases that the result of a run must contain.
type Expectation = fn(&Run) -> Vec<String>;

const EXPECTATIONS: [(&str, Expectation); 32] = [
    ("central-lock", entries),
    ("lamport-mutex", entries),
    ("ricart-agrawala", entries),
    ("maekawa", entries),
    ("suzuki-kasami", entries),
    ("raymond", entries_on_tree),
    ("bully", election),
    ("ring-election", election),
    ("hirschberg-sinclair", election),
    ("best-effort-broadcast", broadcasts),
    ("reliable-broadcast", broadcasts),
    ("uniform-broadcast", held_back),
    ("fifo-broadcast", held_back),
    ("causal-broadcast", held_back),
    ("total-order-broadcast", held_back),
    ("isis", held_back),
    ("chandy-lamport", |run| snapshot(run, "Marker", "marker")),
    ("lai-yang", |run| snapshot(run, "Control", "control message")),
    ("logical-clocks", concurrency),
    ("pbft", ordered_requests),
    ("hotstuff", ordered_requests),
    ("safra", termination),
    ("chandy-misra-haas", deadlock),
    ("generals", decisions),
    ("ben-or", decisions),
    ("craq", dirty_reads),
    ("dynamo", stale_reads),
    ("quorum-ring", stale_reads),
    ("saga", compensations),
    ("bitcoin", forks),
    ("mapreduce", reruns),
    ("chord", hops),
];

fn result(case: &Case) -> String {
    let subject = registry().get(&case.protocol).unwrap().clone();
    let (report, properties, narrative) =
        subject.narrate(case, &RunOptions::default(), false).unwrap();
    narrative.page(&report, &properties, (WIDTH, 200)).result
}

/// Whether `text` has `phrase`, with no further digit at either end. Capitals and the commas of numbers are ignored.
fn says(text: &str, phrase: &str) -> bool {
    let plain = |text: &str| text.to_lowercase().replace(',', "");
    let text = plain(text);
    let phrase = plain(phrase);
    text.match_indices(&phrase).any(|(start, _)| {
        let is_digit = |letter: char| letter.is_ascii_digit();
        !text[..start].ends_with(is_digit) && !text[start + phrase.len()..].starts_with(is_digit)
    })
}

/// Whether a text has the brackets of a Rust value or of an unfilled template.
fn has_code(text: &str) -> bool {
    text.contains(['{', '}', '[', ']', '|']) || text.contains("Some(")
}

pub(super) fn notes<'a>(run: &'a Run, kind: &str) -> Vec<&'a Fact> {
    run.notes.iter().filter(|note| note.kind() == kind).collect()
}

pub(super) fn sent(run: &Run, kind: &str) -> usize {
    run.messages.iter().filter(|message| message.kind == kind).count()
}

/// `1 probe`, `2 probes`.
pub(super) fn counted(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { " " } else { "s" }).trim_end().into()
}

/// A quotient below 1,000 with three digits, and without zeros at the end.
pub(super) fn mean(sum: usize, count: usize) -> String {
    let decimals =
        (0..9).find(|decimals| sum * 10_usize.pow(*decimals) / count >= 100).unwrap_or(9);
    let unit = 10_usize.pow(decimals);
    let rounded = (2 * sum * unit + count) / (2 * count);
    let digits = format!("{}.{:02$}", rounded / unit, rounded % unit, decimals as usize);
    digits.trim_end_matches('0').trim_end_matches('.').into()
}

pub(super) fn time(run: &Run, note: &Fact) -> String {
    let hundredths = run.events[note.event].time / 10_000_000;
    format!("{}.{:02}s", hundredths / 100, hundredths % 100)
}

fn termination(run: &Run) -> Vec<String> {
    let outcome = match notes(run, "Terminated").last() {
        Some(note) => format!("announces termination at {}", time(run, note)),
        None => "termination is not announced".into(),
    };
    let work = format!("sends {}", counted(sent(run, "Work"), "message"));
    vec![outcome, work, counted(sent(run, "Token"), "hop")]
}

fn deadlock(run: &Run) -> Vec<String> {
    let outcome = match notes(run, "Deadlocked").first() {
        Some(note) => format!("at {}", time(run, note)),
        None => "nobody declares a deadlock".into(),
    };
    vec![outcome, counted(sent(run, "Probe"), "probe")]
}

/// The highest node of each decision ends its list. Generals decide on an order, and Ben-Or on a value.
fn decisions(run: &Run) -> Vec<String> {
    let decided = notes(run, "Decided");
    let choice = |note: &Fact| match note.value.field("order") {
        Some(order) => format!("to {order}"),
        None => text(&note.value, "value"),
    };
    let phrases = decided.iter().map(|note| {
        let alike = decided.iter().filter(|other| choice(other) == choice(note));
        let nodes: BTreeSet<u32> = alike.map(|other| other.node).collect();
        let verb = if nodes.len() == 1 { "decides" } else { "decide" };
        format!("n{} {verb} {}", nodes.last().unwrap(), choice(note))
    });
    phrases.collect()
}

fn dirty_reads(run: &Run) -> Vec<String> {
    let reads = notes(run, "AnsweredVersion");
    let dirty = reads.iter().filter(|note| text(&note.value, "was_asked") == "true").count();
    if reads.is_empty() {
        return vec![];
    }
    vec![format!("of {}, {dirty} find", counted(reads.len(), "read"))]
}

/// The workloads have no deletions, so a version is current until it is overwritten.
fn stale_reads(run: &Run) -> Vec<String> {
    let versions = |note: &Fact, field: &str| -> Vec<String> {
        let Some(Value::List(names)) = note.value.field(field) else { panic!("no {field}") };
        names.iter().map(Value::to_string).collect()
    };
    let writes = notes(run, "Wrote");
    let acknowledged = notes(run, "Acknowledged");
    let beginnings = notes(run, "Reads");
    let is_stale = |read: &&&Fact| {
        let mut seen: BTreeSet<String> = versions(read, "found").into_iter().collect();
        for write in writes.iter().rev() {
            if seen.contains(&text(&write.value, "name")) {
                seen.extend(versions(write, "over"));
            }
        }
        let is_alike = |note: &Fact, field| text(&note.value, field) == text(&read.value, field);
        let is_beginning = |note: &&&Fact| {
            note.event <= read.event && note.node == read.node && is_alike(note, "id")
        };
        let began = beginnings.iter().rfind(is_beginning).unwrap().event;
        acknowledged.iter().any(|write| {
            write.event < began
                && is_alike(write, "key")
                && !seen.contains(&text(&write.value, "name"))
        })
    };
    let reads = notes(run, "Read");
    let stale = reads.iter().filter(is_stale).count();
    let stale = match stale {
        0 => "none is".into(),
        1 => "1 is".into(),
        _ => format!("{stale} are"),
    };
    vec![format!("of {}, {stale} stale", counted(reads.len(), "read"))]
}

fn compensations(run: &Run) -> Vec<String> {
    let ended = notes(run, "Ended");
    let whole = ended.iter().filter(|note| text(&note.value, "is_whole") == "true").count();
    vec![
        counted(whole, "saga"),
        format!("completed, and {}", ended.len() - whole),
        match notes(run, "MadeUp").len() {
            0 => "no step is compensated".into(),
            count => counted(count, "step"),
        },
    ]
}

fn forks(run: &Run) -> Vec<String> {
    let deepest = notes(run, "Reorganised").iter().map(|note| int(&note.value, "depth")).max();
    let fork = match deepest {
        Some(depth) => format!("a fork of {}", counted(depth as usize, "block")),
        None => "no miner has to abandon a fork".into(),
    };
    let reversed = match notes(run, "Reversed").len() {
        0 => "no confirmed payment is reversed".into(),
        count => counted(count, "confirmed payment"),
    };
    vec![counted(notes(run, "Found").len(), "block"), fork, reversed]
}

fn reruns(run: &Run) -> Vec<String> {
    let job =
        if notes(run, "Finished").is_empty() { "is not finished" } else { "is finished after" };
    let reruns = match notes(run, "Rerun").len() {
        0 => "no finished task loses its output".into(),
        count => counted(count, "finished map task"),
    };
    vec![job.into(), reruns]
}

fn hops(run: &Run) -> Vec<String> {
    let found = notes(run, "Found");
    if found.is_empty() {
        return vec!["no look-up is completed".into()];
    }
    let hops = found.iter().map(|note| int(&note.value, "hops") as usize).sum();
    vec![format!("takes {} hop", mean(hops, found.len()))]
}

#[test]
#[ignore = "needs an optimised build"]
fn the_numbers_of_a_result_are_those_of_the_run() {
    for (name, expectation) in EXPECTATIONS {
        let mut runner = TestRunner::deterministic();
        let drawn = (0..crate::sample(4, 30) * seed_count()).map(|_| draw(name, &mut runner));
        for case in [case(name, &["duration=3s", "latency=1ms..200ms"])].into_iter().chain(drawn) {
            let result = result(&case);
            for phrase in expectation(&Run::of(&case)) {
                assert!(
                    says(&result, &phrase),
                    "orrery replay {}\n{result}\nlacks: {phrase}",
                    case.token
                );
            }
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn each_base_has_a_result_with_and_without_faults() {
    let faults = ["faults.crash=n1@500ms", "faults.partition=n2@500ms..1500ms"];
    for line in BASES.lines().filter(|line| !line.starts_with('#')) {
        let (name, _) = line.split_once(" | ").unwrap();
        let check = |options: &[&str]| {
            let result = result(&case(name, options));
            let is_readable = !has_code(&result) && !result.contains(['<', '>']);
            assert!(result.ends_with('.') && is_readable, "{name} {options:?}: {result}");
        };
        check(&["duration=2s"]);
        for fault in &faults {
            check(&["duration=2s", fault]);
        }
    }
}

#[test]
fn a_textbook_exercise_shows_its_point() {
    let exercises: [(&str, &[&str], &str); 19] = [
        ("reliable-broadcast", &["faults.crash=n4@1ms..1s"], "a finished one costs 9 messages"),
        // n3 has forgotten what it had sent about the broadcasts that are never finished.
        ("isis", &["faults.crash=n3@2s..3s"], "a finished one takes"),
        ("lamport-mutex", &["nodes=4"], "with 9 messages per entry"),
        // The run ends while most processes wait.
        ("lamport-mutex", &["nodes=12", "duration=2s"], "with 33 messages per entry"),
        ("ricart-agrawala", &["faults.crash=n2@2s"], "with 6 messages per entry"),
        ("central-lock", &["nodes=12", "duration=2s"], "with 3 messages per entry"),
        ("isis", &["duration=3s", "faults.crash=n3@2s"], "a finished one costs 9 messages"),
        ("total-order-broadcast", &["faults.crash=n1@2s"], "a finished one costs 6 messages"),
        ("pbft", &["duration=3s"], "a request costs 24 messages"),
        ("hotstuff", &["duration=3s"], "a request costs 24 messages"),
        ("logical-clocks", &["nodes=3", "duration=1s"], "are concurrent: neither vector"),
        (
            "cassandra",
            &["faults.partition=2s..6s", "r=ONE", "w=ONE"],
            "the clients asked only n1 and n2, and only n4 and n5 missed writes",
        ),
        ("ricart-agrawala", &["nodes=5"], "with 8 messages per entry"),
        ("central-lock", &["faults.crash=n1@2s"], "n2, n3 and n4 still wait at the end"),
        ("bully", &["faults.crash=leader@2s"], "n1..n4 have elected n4"),
        ("chandy-lamport", &["nodes=3"], "6 markers are sent"),
        ("bitcoin", &["faults.partition=2s..8s"], "1 confirmed payment is reversed"),
        ("pbft", &["duration=1s", "traitors=1"], "n4 is a traitor"),
        ("generals", &[], "n7 is a traitor"),
    ];
    for (name, options, point) in exercises {
        let result = result(&case(name, options));
        assert!(says(&result, point), "{name}: {result}");
    }
}

fn assert_has_no_rust_value(name: &str) {
    let mut case = case(name, &[]);
    if !case.narration.iter().any(|narration| narration.say.contains('{')) {
        return;
    }
    case.event_budget = case.event_budget.min(MAX_NARRATED_EVENTS);
    let subject = registry().get(&case.protocol).unwrap().clone();
    let told = subject.tell(&case, &|_, mark: &Mark| mark.is_narrated(), &mut |row| {
        for sentence in row.narration {
            assert!(!has_code(&sentence), "{name}: {sentence}");
        }
    });
    told.unwrap();
}

#[test]
fn the_first_scenarios_print_no_rust_value() {
    for name in ["raft/leader-crash", "dynamo/siblings", "clocks/session", "crdt/lost-write"] {
        assert_has_no_rust_value(name);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn no_scenario_prints_a_rust_value() {
    for name in Catalogue::builtin().names().filter(|name| crate::is_in_sample(name, 10)) {
        assert_has_no_rust_value(name);
    }
}

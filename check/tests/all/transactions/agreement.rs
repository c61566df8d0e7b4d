//! Compares the checker with the definitions, on random small histories.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use orrery_check::{Explanation, Finding, Happening, OperationId, Report, Witness};

use super::brute::{Before, End, Small, State, Step, Transaction};
use super::support::judge;

/// A generator of random numbers that is good enough for histories.
struct Dice(u64);

impl Dice {
    fn roll(&mut self, sides: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        (self.0.wrapping_mul(0x2545_f491_4f6c_dd1d) >> 33) as usize % sides
    }
}

/// Returns a history in which some reads return versions that are outdated, or that do not exist yet.
fn history(seed: u64, lists: bool) -> Small {
    let mut dice = Dice(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1);
    let count = 2 + dice.roll(3);
    let processes = 1 + dice.roll(count);
    let keys = 1 + dice.roll(2);
    // The versions of each key, and how stale reads may be.
    let mut versions: Vec<Vec<Vec<u32>>> = vec![vec![Vec::new()]; keys];
    let (stale, mut value) = (1 + dice.roll(3), 0);
    let mut txns = Vec::new();
    for index in 0..count {
        let process = if index < processes { index } else { dice.roll(processes) };
        let end = match dice.roll(12) {
            0 => End::Fail,
            1 => End::Info,
            _ => End::Ok,
        };
        let mut written: Vec<Option<Vec<u32>>> = vec![None; keys];
        let lag = dice.roll(stale);
        let mut steps = Vec::new();
        for _ in 0..=dice.roll(3) {
            let key = dice.roll(keys);
            let lag = if dice.roll(3) == 0 { dice.roll(stale) } else { lag };
            let latest = versions[key].len() - 1;
            let shown = written[key]
                .clone()
                .unwrap_or_else(|| versions[key][latest.saturating_sub(lag)].clone());
            if dice.roll(2) == 0 {
                steps.push(Step::Read(key as u32, shown));
                continue;
            }
            value += 1;
            steps.push(Step::Write(key as u32, value));
            let mut mine = shown;
            if !lists {
                mine.clear();
            }
            mine.push(value);
            written[key] = Some(mine);
        }
        if end != End::Fail || dice.roll(4) == 0 {
            for step in &steps {
                let Step::Write(key, value) = step else { continue };
                let versions = &mut versions[*key as usize];
                let mut next = if lists { versions.last().unwrap().clone() } else { Vec::new() };
                next.push(*value);
                versions.push(next);
            }
        }
        txns.push(Transaction { process, steps, end, invoked: 0, returned: 0 });
    }
    schedule(&mut txns, &mut dice);
    if dice.roll(4) == 0 {
        damage(&mut txns, lists, value, &mut dice);
    }
    Small { lists, txns }
}

/// Changes what was read: either all lists show two appends in the opposite order, or one read
/// returns something else.
fn damage(txns: &mut [Transaction], lists: bool, values: u32, dice: &mut Dice) {
    let any = |dice: &mut Dice| 1 + dice.roll(values as usize + 1) as u32;
    let (a, b) = (any(dice), any(dice));
    let mut reads: Vec<&mut Vec<u32>> = txns
        .iter_mut()
        .flat_map(|txn| &mut txn.steps)
        .filter_map(|step| if let Step::Read(_, shown) = step { Some(shown) } else { None })
        .collect();
    if reads.is_empty() {
        return;
    }
    if lists && dice.roll(2) == 0 {
        for value in reads.into_iter().flatten() {
            *value = if *value == a {
                b
            } else if *value == b {
                a
            } else {
                *value
            };
        }
        return;
    }
    let shown = reads.swap_remove(dice.roll(reads.len()));
    if !lists {
        shown.clear();
    }
    // The largest of these values is one that nobody wrote.
    shown.insert(dice.roll(shown.len() + 1), a);
}

/// Assigns times to the transactions. Those of a process follow each other, and a random process
/// continues each time. A transaction of unknown outcome is the last of its process.
fn schedule(txns: &mut [Transaction], dice: &mut Dice) {
    for index in 0..txns.len() {
        let process = txns[index].process;
        if txns[index].end == End::Info {
            let fresh = txns.iter().map(|txn| txn.process).max().unwrap() + 1;
            for later in &mut txns[index + 1..] {
                if later.process == process {
                    later.process = fresh;
                }
            }
        }
    }
    let mut time = 0;
    let mut begun = vec![false; txns.len()];
    let mut ended = vec![false; txns.len()];
    while ended.iter().any(|ended| !ended) {
        let txn = dice.roll(txns.len());
        let earlier = |other: usize| txns[other].process == txns[txn].process;
        if ended[txn] || (0..txn).any(|other| earlier(other) && !ended[other]) {
            continue;
        }
        time += 1;
        if begun[txn] {
            ended[txn] = true;
            txns[txn].returned = time;
        } else {
            begun[txn] = true;
            txns[txn].invoked = time;
        }
    }
}

/// Returns the history as JSON lines, and the number of each transaction in them.
fn text(small: &Small) -> (String, Vec<usize>) {
    let mut events: Vec<(usize, usize, bool)> = Vec::new();
    for (index, txn) in small.txns.iter().enumerate() {
        events.push((txn.invoked, index, true));
        events.push((txn.returned, index, false));
    }
    events.sort_unstable();
    let (mut text, mut order) = (String::new(), Vec::new());
    for (position, (_, index, is_invoke)) in events.into_iter().enumerate() {
        let txn = &small.txns[index];
        let kind = match (is_invoke, txn.end) {
            (true, _) => {
                order.push(index);
                "invoke"
            }
            (false, End::Ok) => "ok",
            (false, End::Fail) => "fail",
            (false, End::Info) => "info",
        };
        let steps: Vec<String> = txn.steps.iter().map(|step| json(small, step, kind)).collect();
        writeln!(
            text,
            "{{\"index\": {position}, \"time\": {position}, \"type\": \"{kind}\", \"process\": {}, \
             \"f\": \"txn\", \"value\": [{}]}}",
            txn.process,
            steps.join(", ")
        )
        .expect("text grows");
    }
    (text, order)
}

fn json(small: &Small, step: &Step, kind: &str) -> String {
    match step {
        Step::Write(key, value) if small.lists => format!("[\"append\", \"k{key}\", {value}]"),
        Step::Write(key, value) => format!("[\"w\", \"k{key}\", {value}]"),
        Step::Read(key, _) if kind != "ok" => format!("[\"r\", \"k{key}\", null]"),
        Step::Read(key, shown) if small.lists => format!("[\"r\", \"k{key}\", {shown:?}]"),
        Step::Read(key, shown) => {
            let shown = shown.first().map_or("null".to_owned(), ToString::to_string);
            format!("[\"r\", \"k{key}\", {shown}]")
        }
    }
}

/// Returns the rule of a level, and the order of transactions that it must respect as well.
fn parts(level: &str) -> (&str, Before) {
    match level {
        "strict-serializable" => ("serializable", Before::RealTime),
        "strong-snapshot-isolation" => ("snapshot-isolation", Before::RealTime),
        _ => match level.strip_prefix("strong-session-") {
            Some(rule) => (rule, Before::Session),
            None => (level, Before::Nothing),
        },
    }
}

/// Whether the history satisfies the level by its definition.
fn defined(small: &Small, level: &str) -> bool {
    let (rule, before) = parts(level);
    // A list shows everything that was appended before, so a reader of a list reads a version
    // that existed. Visibility alone would allow it to read the last element without the first.
    let is_whole = || !small.lists || small.committed_reads(before, false);
    match rule {
        "serializable" => small.serializable(before),
        "snapshot-isolation" => small.snapshot(before, false),
        "prefix" => small.snapshot(before, true),
        "parallel-snapshot-isolation" => small.visible(before, true, true) && is_whole(),
        "causal" => small.visible(before, true, false) && is_whole(),
        "read-atomic" => small.visible(before, false, false) && is_whole(),
        "read-committed" if small.lists => small.committed_reads(before, true),
        "read-committed" => small.read_committed(before),
        "PL-2" => small.committed_reads(before, false),
        "read-uncommitted" => small.read_uncommitted(),
        other => panic!("{other}"),
    }
}

/// Replays a serial order. Every read must return what the transactions before it wrote.
fn replays(small: &Small, order: &[usize]) -> bool {
    let mut state = BTreeMap::<u32, Vec<u32>>::new();
    order.iter().all(|&txn| {
        small.txns[txn].steps.iter().all(|step| match step {
            Step::Write(key, value) => {
                let held = state.entry(*key).or_default();
                if !small.lists {
                    held.clear();
                }
                held.push(*value);
                true
            }
            Step::Read(key, shown) => {
                small.txns[txn].end != End::Ok
                    || state.get(key).map_or(&[][..], Vec::as_slice) == *shown
            }
        })
    })
}

/// Replays starts and commits. Each transaction must read what was committed when it started.
/// Under snapshot isolation, it must not overwrite what it has not seen.
fn replays_snapshots(small: &Small, order: &[(usize, bool)], level: &str) -> bool {
    let (rule, before) = parts(level);
    let mut state = State::new();
    order.iter().enumerate().all(|(place, &(txn, is_commit))| {
        if !is_commit {
            let earlier = |&other: &usize| order[..place].contains(&(other, true));
            let mut others = (0..small.txns.len()).filter(|other| order.contains(&(*other, true)));
            return small.reads(&state, txn)
                && others.all(|other| !small.precedes(other, txn, before) || earlier(&other));
        }
        small.apply(&mut state, txn);
        let begun = order[..place].iter().position(|happening| *happening == (txn, false));
        begun.is_some_and(|begun| {
            let mut meanwhile = order[begun..place].iter().filter(|(_, is_commit)| *is_commit);
            !rule.ends_with("snapshot-isolation")
                || meanwhile.all(|&(other, _)| !small.conflict(other, txn))
        })
    })
}

/// Whether each read is from the last writer in this order, of all writers of the key that the reader has seen.
fn is_uncontradicted(small: &Small, order: &[usize], level: &str) -> bool {
    let (rule, before) = parts(level);
    let place = |txn: usize| order.iter().position(|&other| other == txn);
    let reads: Vec<(usize, u32, &[u32])> = small.reads_of_others().collect();
    let shows = |read: &(usize, u32, &[u32]), writer: usize| {
        read.2.iter().any(|&value| small.writer(read.1, value) == Some(writer))
    };
    // Whether the transaction had seen `writer` at the read with this index.
    let sees = |at: usize, writer: usize| {
        let (reader, is_own) = (reads[at].0, |read: &&(usize, u32, &[u32])| read.0 == reads[at].0);
        let is_earlier = |txn: usize| small.precedes(writer, txn, before);
        match rule {
            "read-committed" => reads[..at].iter().filter(is_own).any(|read| shows(read, writer)),
            "read-atomic" => {
                is_earlier(reader) || reads.iter().filter(is_own).any(|read| shows(read, writer))
            }
            "causal" => {
                let mut seen = vec![reader];
                let mut next = 0;
                while let Some(&txn) = seen.get(next) {
                    next += 1;
                    let is_seen = |other: &usize| {
                        small.precedes(*other, txn, before)
                            || reads.iter().any(|read| read.0 == txn && shows(read, *other))
                    };
                    let new: Vec<usize> = order.iter().copied().filter(is_seen).collect();
                    seen.extend(
                        new.into_iter().filter(|other| !seen.contains(other)).collect::<Vec<_>>(),
                    );
                }
                writer != reader && seen.contains(&writer)
            }
            _ => false,
        }
    };
    (0..reads.len()).all(|at| {
        let (reader, key, shown) = reads[at];
        let from = shown.last().and_then(|&value| small.writer(key, value));
        let is_in_order = rule == "read-uncommitted"
            || from.is_none_or(|from| place(from).is_some() && place(from) <= place(reader));
        is_in_order
            && order.iter().all(|&other| {
                other == reader
                    || Some(other) == from
                    || !small.writes(other, key)
                    || !sees(at, other)
                    || from.is_some_and(|from| place(other) < place(from))
            })
    })
}

/// Checks the evidence for a verdict. A witness must replay, and the window alone must violate
/// the level by definition.
fn backed(small: &Small, report: &Report, numbers: &[usize], level: &str) {
    let index = |id: &OperationId| numbers[id.0 as usize];
    match &report.finding {
        Finding::Holds(Witness::Commits(order)) => {
            let order: Vec<usize> = order.iter().map(index).collect();
            assert!(replays(small, &order), "{report}");
            let all = (0..small.txns.len()).filter(|&txn| small.txns[txn].end == End::Ok);
            all.for_each(|txn| assert!(order.contains(&txn), "{report}"));
        }
        Finding::Holds(Witness::Snapshots(order)) => {
            let happening = |happening: &Happening| match happening {
                Happening::Begins(id) => (index(id), false),
                Happening::Commits(id) => (index(id), true),
            };
            let order: Vec<(usize, bool)> = order.iter().map(happening).collect();
            assert!(replays_snapshots(small, &order, level), "{level}: {order:?}\n{report}");
            let all = (0..small.txns.len()).filter(|&txn| small.txns[txn].end == End::Ok);
            all.for_each(|txn| assert!(order.contains(&(txn, true)), "{report}"));
        }
        Finding::Holds(Witness::Versions(order)) => {
            let order: Vec<usize> = order.iter().map(index).collect();
            assert!(is_uncontradicted(small, &order, level), "{level}: {order:?}\n{report}");
            let all = (0..small.txns.len()).filter(|&txn| small.txns[txn].end == End::Ok);
            all.for_each(|txn| assert!(order.contains(&txn), "{report}"));
        }
        // Only parallel snapshot isolation has no single order to show.
        Finding::Holds(Witness::NoPattern { .. }) => {
            assert!(level.ends_with("parallel-snapshot-isolation"), "{level}: {report}");
        }
        Finding::Unknown(why) if why.is_vacuous() => {
            let mut steps =
                small.txns.iter().filter(|txn| txn.end == End::Ok).flat_map(|txn| &txn.steps);
            assert!(steps.all(|step| matches!(step, Step::Write(..))), "{report}");
        }
        Finding::Violated(explanation) => minimal(small, explanation, numbers, level),
        Finding::Holds(Witness::Orders(_) | Witness::Writes(_) | Witness::EachKey(_))
        | Finding::Unknown(_) => {
            panic!("{report}")
        }
    }
}

/// Returns the history of the window alone, without the values that other transactions wrote.
fn part(small: &Small, kept: &[usize]) -> Small {
    let is_gone = |key: u32, value: u32| {
        (0..small.txns.len()).any(|txn| {
            !kept.contains(&txn) && small.txns[txn].steps.contains(&Step::Write(key, value))
        })
    };
    let txns = kept.iter().map(|&txn| {
        let mut txn = small.txns[txn].clone();
        txn.steps.retain(|step| match step {
            Step::Read(key, shown) => small.lists || !shown.iter().any(|&v| is_gone(*key, v)),
            Step::Write(..) => true,
        });
        for step in &mut txn.steps {
            if let Step::Read(key, shown) = step {
                shown.retain(|&value| !is_gone(*key, value));
            }
        }
        txn
    });
    Small { lists: small.lists, txns: txns.collect() }
}

fn minimal(small: &Small, explanation: &Explanation, numbers: &[usize], level: &str) {
    assert!(explanation.is_minimal, "{explanation}");
    let is_proven = !explanation.edges.iter().any(|edge| edge.reason.contains(" comes before "));
    assert!(is_proven, "{explanation}");
    let kept: Vec<usize> =
        explanation.window.iter().map(|shown| numbers[shown.id.0 as usize]).collect();
    assert!(!defined(&part(small, &kept), level), "{level}: {explanation}\n{:?}", small.txns);
    for gone in &kept {
        let rest: Vec<usize> = kept.iter().copied().filter(|txn| txn != gone).collect();
        assert!(defined(&part(small, &rest), level), "{level} without {gone}: {explanation}");
    }
}

fn agree(lists: bool, levels: &[&str], few: usize) {
    let model = if lists { "list-append" } else { "rw-register" };
    let mut counts = vec![[0, 0]; levels.len()];
    for seed in 1..=crate::cases::<usize>(few) as u64 {
        let small = history(seed, lists);
        let (text, numbers) = text(&small);
        for (level, count) in levels.iter().zip(&mut counts) {
            let report = judge(text.as_bytes(), model, level);
            let holds = defined(&small, level);
            assert_eq!(crate::is_valid(&report), holds, "seed {seed}, {level}: {report}\n{text}");
            backed(&small, &report, &numbers, level);
            count[usize::from(holds)] += 1;
        }
    }
    for (level, count) in levels.iter().zip(counts) {
        let least = crate::cases::<usize>(few) / 50;
        assert!(count.iter().all(|&count| count > least), "{level}: {count:?} are not both common");
    }
}

/// Levels whose definitions are quick to try.
const ORDERED: [&str; 12] = [
    "strict-serializable",
    "strong-snapshot-isolation",
    "strong-session-serializable",
    "strong-session-snapshot-isolation",
    "strong-session-prefix",
    "strong-session-read-committed",
    "serializable",
    "snapshot-isolation",
    "prefix",
    "read-committed",
    "PL-2",
    "read-uncommitted",
];

/// Levels that are defined by what each transaction sees. Every possible visibility is tried.
const VISIBLE: [&str; 6] = [
    "strong-session-parallel-snapshot-isolation",
    "strong-session-causal",
    "strong-session-read-atomic",
    "parallel-snapshot-isolation",
    "causal",
    "read-atomic",
];

#[test]
fn list_append_agrees() {
    agree(true, &ORDERED, 1_000);
}

#[test]
fn registers_agree() {
    agree(false, &ORDERED, 1_000);
}

#[test]
fn visibility_of_registers_agrees() {
    agree(false, &VISIBLE, 100);
}

#[test]
fn visibility_of_lists_agrees() {
    agree(true, &VISIBLE, 100);
}

/// Returns the levels that this one implies according to docs/test/checking.md, without those between them.
fn implied(level: &str) -> Vec<String> {
    let (rule, before) = parts(level);
    let page = include_str!("../../../../docs/test/checking.md");
    let (_, levels) = page.split_once("### Levels").unwrap();
    let row = levels.lines().find(|line| line.starts_with(&format!("| `{rule}` |"))).unwrap();
    let weaker =
        row.split('|').nth(3).unwrap().split(',').map(|name| name.trim().trim_matches('`'));
    let mut all: Vec<String> = match before {
        Before::Nothing => {
            return weaker.filter(|name| !name.is_empty()).map(str::to_owned).collect();
        }
        Before::Session => weaker.map(|rule| format!("strong-session-{rule}")).collect(),
        Before::RealTime if rule == "serializable" => vec!["strong-snapshot-isolation".to_owned()],
        Before::RealTime => Vec::new(),
    };
    all.push(match before {
        Before::RealTime => format!("strong-session-{rule}"),
        _ => rule.to_owned(),
    });
    all.retain(|name| ORDERED.iter().chain(&VISIBLE).any(|level| level == name));
    all
}

/// A level that holds must imply those that the page lists, and a report must place a history
/// where the definitions do.
#[test]
fn a_stronger_level_implies_the_weaker_ones() {
    for seed in 1..=crate::cases::<usize>(120) as u64 {
        let small = history(seed, seed % 2 == 0);
        let holds: BTreeMap<&str, bool> =
            ORDERED.iter().chain(&VISIBLE).map(|&level| (level, defined(&small, level))).collect();
        for (level, _) in holds.iter().filter(|(_, holds)| **holds) {
            for weaker in implied(level) {
                assert!(holds[&*weaker], "seed {seed}: {level} without {weaker}: {:?}", small.txns);
            }
        }
        let model = if small.lists { "list-append" } else { "rw-register" };
        let report = judge(text(&small).0.as_bytes(), model, "strict-serializable");
        assert!(report.strongest_kept.iter().all(|level| holds[level]), "seed {seed}: {report}");
        assert!(report.weakest_violated.iter().all(|level| !holds[level]), "seed {seed}: {report}");
    }
}

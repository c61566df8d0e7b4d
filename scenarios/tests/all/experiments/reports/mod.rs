//! Each count, name, time and cause in a report is true of the raw events.
//!
//! This code shares nothing with that which writes reports. It takes each sentence for what its English says, and fails on one
//! that it does not understand.

mod answers;
mod causes;
mod english;
mod events;
mod faults;
mod focus;
mod folds;
mod recovery;
mod results;
mod rounds;
mod scope;
mod service;
mod spreading;
mod steps;
mod story;
mod textbook;
mod units;

use orrery_explain::report::{Page, Standing, Tone};
use orrery_harness::{Case, RunOptions, Verdict};
use orrery_run::verdict::{Answer, Answers, Question};
use orrery_scenarios::registry;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use super::drawn::options;
use super::overrides;
use crate::support::{case, load};
use events::Run;
use units::Unit;

/// The last three declare no units.
const NAMES: [&str; 11] = [
    "raft",
    "paxos",
    "multi-paxos",
    "gossip",
    "swim",
    "2pc",
    "3pc",
    "two-phase-commit",
    "cassandra",
    "primary-backup",
    "crdt",
];

/// The rules of these protocols that demand that something happens.
const LIVENESS: [&str; 8] = [
    "Decided without Faults",
    "Decided after Repair",
    "Non-Blocking",
    "Convergence",
    "Replicas Converge",
    "Denials Are Heard",
    "Time-Bounded Completeness",
    "Time-Bounded Confirmation",
];

/// So wide that a line is one row.
const WIDTH: usize = 10_000;
/// From all folded to nothing folded.
const HEIGHTS: [usize; 4] = [4, 10, 16, 200];

/// The error says what is false.
type Checked = Result<(), String>;

macro_rules! ensure {
    ($condition:expr, $($message:tt)+) => {
        let is_true: bool = $condition;
        if !is_true {
            return Err(format!($($message)+));
        }
    };
}
use ensure;

/// A line of a story. Its times are in hundredths of a second.
struct Line {
    times: [u64; 2],
    text: String,
}

impl Line {
    fn read(row: &str) -> Option<Self> {
        let (times, text) = row.split_once("s ")?;
        let (from, until) = times.split_once('-').unwrap_or((times, times));
        let times = [english::hundredths(from)?, english::hundredths(until)?];
        // A line that stands at its end names its beginning: `9.82s  Since 1.38s, 27 transactions are committed`.
        let text = text.trim();
        let rest = text.strip_prefix("Since ").or_else(|| text.strip_prefix("Begun at "));
        match rest.and_then(|rest| rest.split_once("s, ")) {
            Some((from, text)) => {
                Some(Self { times: [english::hundredths(from)?, times[1]], text: text.into() })
            }
            None => Some(Self { times, text: text.into() }),
        }
    }

    /// Whether it lasts from the first of these events to the last.
    fn spans(&self, run: &Run, events: impl IntoIterator<Item = usize>) -> bool {
        let times: Vec<u64> = events.into_iter().map(|event| run.clock(event)).collect();
        [times.iter().min(), times.iter().max()] == self.times.each_ref().map(Some)
    }
}

/// A report as its reader sees it. Each row of the story comes with whether it has the colour of a fault.
#[derive(Clone, PartialEq)]
struct Text {
    story: Vec<(bool, String)>,
    answers: Vec<String>,
}

impl Text {
    fn of(page: &Page) -> Self {
        let story = page.story.iter().map(|(tone, row)| (*tone == Tone::Fault, row.clone()));
        let answers = page.answers.iter().flat_map(|answer| answer.rows(WIDTH));
        Self { story: story.collect(), answers: answers.chain(page.cost_rows(WIDTH)).collect() }
    }

    fn rows(&mut self) -> Vec<&mut String> {
        self.story.iter_mut().map(|(_, row)| row).chain(&mut self.answers).collect()
    }
}

/// A run, with its different reports.
struct Experiment {
    run: Run,
    units: Vec<Unit>,
    verdict: Verdict,
    /// The violated rules.
    violated: Vec<String>,
    texts: Vec<Text>,
    /// The answers on progress.
    answers: Answers,
}

impl Experiment {
    fn of(case: &Case) -> Self {
        let subject = registry().get(&case.protocol).unwrap().clone();
        let (report, properties, narrative) =
            subject.narrate(case, &RunOptions::default(), false).unwrap();
        let narrative = narrative;
        let pages = HEIGHTS.map(|rows| narrative.page(&report, &properties, (WIDTH, rows)));
        let mut texts: Vec<Text> = pages.iter().map(Text::of).collect();
        texts.dedup();
        let is_on_progress = |question| !matches!(question, Question::Safe | Question::Live);
        let on_progress = pages[0].answers.iter().filter(|answer| is_on_progress(answer.question));
        let answers = on_progress.map(|it| (it.question, it.answer)).collect();
        let run = Run::of(case);
        let broken = report.invariants.iter().filter(|(_, has_held)| !**has_held);
        let mut violated: Vec<String> = broken.map(|(monitor, _)| monitor.clone()).collect();
        // A monitor can have several rules, and a wrong history has no monitor.
        if let Some(failure) = &report.violation
            && report.verdict == Verdict::Fail
            && !failure.is_goal()
        {
            violated.push(failure.rule.clone());
        }
        Self { units: units::find(&run), run, verdict: report.verdict, violated, texts, answers }
    }

    fn check(&self, text: &Text) -> Checked {
        story::check(&self.run, &self.units, &text.story)?;
        for row in &text.answers {
            self.check_answer(row).map_err(|error| format!("{row}\n  {error}"))?;
        }
        Ok(())
    }

    fn check_answer(&self, row: &str) -> Checked {
        let (label, text) = row.split_once(' ').ok_or("not understood")?;
        let sentences: Vec<&str> = text.trim().trim_end_matches('.').split(". ").collect();
        let (word, rest) = sentences.split_first().ok_or("not understood")?;
        match label {
            "Safe?" => self.check_safety(word, rest),
            "Live?" => {
                ensure!(*word == "NO" && self.violates_only_liveness(), "{:?}", self.violated);
                Ok(())
            }
            "Served?" => service::check(&self.run, word, rest),
            "Cost" => service::check_cost(&self.run, text.trim()),
            _ => answers::check(&self.run, &self.units, label, word, rest),
        }
    }

    fn violates_only_liveness(&self) -> bool {
        let is_of_liveness = |rule: &String| LIVENESS.contains(&rule.as_str());
        !self.violated.is_empty() && self.violated.iter().all(is_of_liveness)
    }

    /// The facts of a violation are the words of its rule, which has its own tests.
    fn check_safety(&self, word: &str, sentences: &[&str]) -> Checked {
        let is_true = match (word, sentences) {
            ("NO", _) => self.verdict == Verdict::Fail && !self.violates_only_liveness(),
            ("Yes", ["No rule of safety was broken"])
            | (
                "Unknown",
                [
                    "No rule of safety was broken, but not all were checked"
                    | "No rule of safety was checked",
                ],
            ) => self.violates_only_liveness(),
            ("Unknown", ["The evidence is incomplete"]) => self.verdict != Verdict::Pass,
            ("Yes", ["No rule was broken"])
            | (
                "Unknown",
                [
                    "No rule was broken, but not all were checked"
                    | "No invariant and no history was checked",
                ],
            ) => self.violated.is_empty(),
            _ => false,
        };
        ensure!(is_true, "the verdict is {:?}", self.verdict);
        Ok(())
    }
}

/// Checks the reports of a case at all heights.
fn check(case: &Case) -> Checked {
    let experiment = Experiment::of(case);
    for text in &experiment.texts {
        let whole = |error| {
            format!(
                "{error}\nin\n{}",
                text.clone().rows().iter().fold(String::new(), |all, row| all + row + "\n")
            )
        };
        experiment.check(text).map_err(whole)?;
    }
    let subject = registry().get(&case.protocol).unwrap().clone();
    let (report, progress) = super::report_and_progress(&subject, case);
    if report.verdict != Verdict::Fail {
        let answers = progress.map(|progress| progress.answers).unwrap_or_default();
        ensure!(
            answers == experiment.answers,
            "a sweep answers {answers:?}, not {:?}",
            experiment.answers
        );
    }
    Ok(())
}

/// The options of any experiment, with wipes and with delays and losses that last for a while.
fn all_options() -> impl Strategy<Value = Vec<String>> {
    let time = || (0..2_000_u32, 1..2_000_u32);
    let wipe = (select(&["n1", "n2", "majority"][..]), time())
        .prop_map(|(who, (at, _))| format!("faults.wipe={who}@{at}ms"));
    let changes = ["latency=100ms", "latency=700ms", "loss=30%", "loss=100%"];
    let change = (select(changes.to_vec()), time())
        .prop_map(|(change, (at, span))| format!("{change}@{at}ms..{}ms", at + span));
    (options(), prop::option::weighted(0.2, wipe), prop::option::weighted(0.3, change))
        .prop_map(|(options, wipe, change)| options.into_iter().chain(wipe).chain(change).collect())
}

/// The next experiment that the scenario accepts.
fn draw(name: &str, runner: &mut TestRunner) -> Case {
    let scenario = load(name);
    for _ in 0..100 {
        let (mut options, seed) = (all_options(), 0..1_000_u64).new_tree(runner).unwrap().current();
        if !cfg!(feature = "thorough") {
            options.push("duration=3s".into());
        }
        let set = overrides(&options.iter().map(String::as_str).collect::<Vec<_>>());
        if let Ok(mut case) = scenario.case(&registry(), Some(seed), &set, &[]) {
            // The sentences of a script are its author's.
            case.narration.clear();
            return case;
        }
    }
    panic!("{name} accepts no options");
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn each_statement_of_a_report_is_true() {
    for name in NAMES {
        let mut runner = TestRunner::deterministic();
        for _ in 0..crate::size(1, crate::sample(5, 50)) {
            let case = draw(name, &mut runner);
            if let Err(error) = check(&case) {
                panic!("orrery replay {}\n{error}", case.token);
            }
        }
    }
}

#[test]
fn a_coordinator_without_the_outcome_is_reported_as_blocked() {
    for (name, fault, decided) in [
        ("3pc", "faults.partition=coordinator@precommit", Answer::NotAll),
        ("3pc", "faults.partition=coordinator@precommit..+2s", Answer::NotAll),
        // A coordinator that is down waits for nothing.
        ("3pc", "faults.crash=coordinator@precommit", Answer::Yes),
    ] {
        let case = case(name, &[fault]);
        check(&case).unwrap_or_else(|error| panic!("{name} {fault}: {error}"));
        assert_eq!(Experiment::of(&case).answers[&Question::Decided], decided, "{name} {fault}");
    }
}

#[test]
fn only_a_violation_of_safety_is_called_unsafe() {
    for (name, fault, safe, standing) in [
        ("3pc", "faults.partition=coordinator@precommit..+2s", Answer::Yes, "Safe, but not live"),
        ("central-lock", "faults.crash=n1@2s", Answer::Yes, "Safe, but not live"),
        ("isis", "faults.crash=n1@2s", Answer::Yes, "Safe, but not live"),
        // No snapshot is complete, so none was checked.
        ("chandy-lamport", "faults.crash=n1@2s", Answer::Unknown, "Not live"),
        ("durability", "faults.crash=n2@2s", Answer::No, "Violated: Counted Copies Exist"),
    ] {
        let case = case(name, &[fault]);
        let subject = registry().get(&case.protocol).unwrap().clone();
        let (report, properties, narrative) =
            subject.narrate(&case, &RunOptions::default(), false).unwrap();
        assert_eq!(report.verdict, Verdict::Fail, "{name}");
        let explained = narrative.answers(&report, &properties);
        let answers: Answers = explained.iter().map(|one| (one.question, one.answer)).collect();
        assert_eq!(answers[&Question::Safe], safe, "{name}");
        assert_eq!(answers.contains_key(&Question::Live), safe != Answer::No, "{name}");
        assert_eq!(Standing::of(&*subject.open(&case).unwrap()).headline(), standing, "{name}");
    }
}

/// Each text that differs from `row` in one number, node or time.
fn falsified(row: &str) -> Vec<String> {
    let mut rows = vec![];
    for (place, digit) in row.char_indices() {
        let is_last = !row[place + 1..].starts_with(|it: char| it.is_ascii_digit());
        if let Some(digit) = digit.to_digit(10)
            && is_last
        {
            rows.push(format!("{}{}{}", &row[..place], (digit + 1) % 10, &row[place + 1..]));
        }
    }
    rows
}

/// A cause need not name all nodes, nor count all units, of which it is true. So these changes make no false statement.
const STILL_TRUE: [&str; 3] =
    ["AppendEntries to n2..n4 was lost", "in 9, every answer", "timeout 154 to 281 ms"];

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn a_report_with_one_change_is_rejected() {
    let experiments: [(&str, &[&str]); 8] = [
        ("raft", &["duration=2s", "faults.partition=leader@500ms..1500ms"]),
        ("2pc", &["duration=2s", "faults.crash=coordinator@155ms"]),
        ("raft", &["duration=2s", "latency=400ms"]),
        ("paxos", &["duration=2s", "faults.crash=n1@510ms"]),
        ("multi-paxos", &["duration=3s", "faults.crash=leader@1s"]),
        ("gossip", &["duration=4s", "nodes=8", "faults.crash=n1@1210ms"]),
        ("swim", &["duration=5s", "nodes=4", "faults.crash=n2@1s"]),
        ("two-phase-commit", &["faults.crash=coordinator"]),
    ];
    for (name, options) in &experiments[..crate::size(3, experiments.len())] {
        let experiment = Experiment::of(&case(name, options));
        let mut text = experiment.texts.last().unwrap().clone();
        experiment.check(&text).unwrap();
        for place in 0..text.rows().len() {
            for row in falsified(text.rows()[place]) {
                let mut changed = text.clone();
                changed.rows()[place].clone_from(&row);
                let is_still_true = STILL_TRUE.iter().any(|part| row.contains(part));
                assert!(is_still_true || experiment.check(&changed).is_err(), "{name}: {row}");
            }
        }
    }
}

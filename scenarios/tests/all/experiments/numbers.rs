//! No run reports a number that is impossible, and no cost grows with idle time or with unfinished operations.

use std::collections::BTreeMap;

use orrery_harness::{Case, Report, RunOptions};
use orrery_scenarios::{Catalogue, registry};
use orrery_search::sweep::Column;

use super::overrides;
use crate::support::{case, load, run};

/// The statistics that are a part of a whole.
const SHARES: &str = "accepted_wrong acknowledged cold dead false_positive forked found hit_ratio late moved offloaded parked \
                      reliability residue revenue stale succeeded unreadable updated utilisation blocked disk link";
/// The statistics that are a difference or a position.
const SIGNED: [&str; 2] = ["rider_delay", "fixed_point"];
/// The times that are no part of the run: distances between clocks, and sums over concurrent jobs.
const BEYOND_THE_RUN: [&str; 2] = ["error", "bound"];

/// Faults that lose state, repeat messages or leave work unfinished.
const FAULTS: [&[&str]; 7] = [
    &[],
    &["faults.wipe=n1@50ms..60ms"],
    &["faults.wipe=n2@1s"],
    &["faults.crash=n1@700ms..1200ms"],
    &["faults.crash=n2@700ms"],
    &["faults.partition=n1@500ms..1500ms", "faults.pause=n2@1s..2s"],
    &["loss=20%", "link.duplicate=20%"],
];

/// The report of a run, its result, and the texts of its answers.
fn told(case: &Case) -> (Report, String, String) {
    let subject = registry().get(&case.protocol).unwrap().clone();
    let (report, properties, narrative) =
        subject.narrate(case, &RunOptions::default(), false).unwrap();
    let page = narrative.page(&report, &properties, (80, 200));
    let answers: Vec<&str> = page.answers.iter().map(|answer| answer.text.as_str()).collect();
    (report, page.result.clone(), answers.join(" "))
}

/// The statistics of a run in their units.
#[expect(
    clippy::float_arithmetic,
    clippy::cast_precision_loss,
    reason = "a test of printed decimals"
)]
fn numbers(report: &Report) -> BTreeMap<&str, f64> {
    let stats = report.stats.iter();
    stats.map(|(name, it)| (name.as_str(), it.value as f64 / it.scale as f64)).collect()
}

#[expect(clippy::float_arithmetic, reason = "a test of printed decimals")]
fn impossible_numbers(case: &Case, report: &Report) -> Vec<String> {
    let values = numbers(report);
    let mut found = vec![];
    for column in Column::all(registry().get(&case.protocol).unwrap(), &case.parameters) {
        let Some(value) = values.get(column.name.as_str()) else { continue };
        let name = column.name.rsplit('.').next().unwrap();
        let is_share = column.scale > 1 && SHARES.split_whitespace().any(|share| share == name);
        let most = match column.unit.as_str() {
            _ if BEYOND_THE_RUN.contains(&name) => f64::MAX,
            "ms" => values["sim_time"] * 1_000.0 + 0.001,
            "s" => values["sim_time"],
            "%" => 100.0,
            "" if is_share => 1.0,
            _ => f64::MAX,
        };
        if *value > most || (*value < 0.0 && !SIGNED.contains(&name)) {
            found.push(format!("{} is {value}", column.name));
        }
    }
    for (lower, higher) in [
        ("latency_p50", "latency_p90"),
        ("latency_p90", "latency_p99"),
        ("p50", "p99"),
        ("wait", "sojourn"),
        ("lower_bound", "completion"),
        ("open_steps", "steps"),
    ] {
        if values.get(lower).zip(values.get(higher)).is_some_and(|(lower, higher)| lower > higher) {
            found.push(format!("{lower} exceeds {higher}"));
        }
    }
    // Among n servers, the fullest exceeds the mean by at most the root of n - 1 standard deviations.
    if let Some((peak, spread)) = values.get("peak").zip(values.get("spread"))
        && !(1.0..=1.001 + f64::from(case.nodes - 3).sqrt() * spread).contains(peak)
    {
        found.push(format!("the peak is {peak}, with a spread of {spread}"));
    }
    found
}

/// The parts of a text that are impossible, or that only a programmer could read.
fn impossible_phrases(text: &str) -> Vec<String> {
    let mut found: Vec<String> = ["Some(", "None", "{", "}", "NaN", " inf ", " ns"]
        .into_iter()
        .filter(|code| text.replace("None ", "").contains(code))
        .map(String::from)
        .collect();
    let words: Vec<&str> = text.split(' ').collect();
    let number =
        |word: &str| word.trim_end_matches([',', '%']).replace(',', "").parse::<f64>().ok();
    for phrase in words.windows(4) {
        let is_impossible = match *phrase {
            [share, "of", ..] if share.ends_with('%') => {
                number(share).is_some_and(|it| !(0.0..=100.0).contains(&it))
            }
            [part, "of", whole, _] => {
                number(part).zip(number(whole)).is_some_and(|(part, whole)| part > whole)
            }
            ["Of", whole, noun, part] if noun.ends_with(',') => {
                number(part).zip(number(whole)).is_some_and(|(part, whole)| part > whole)
            }
            _ => false,
        };
        found.extend(is_impossible.then(|| phrase.join(" ")));
    }
    found
}

fn assert_results_are_possible(names: &[&str]) {
    let mut found = vec![];
    for name in names {
        for faults in FAULTS {
            let set = overrides(&[&["duration=3s"], faults].concat());
            let case = load(name).case(&registry(), None, &set, &[]).unwrap();
            let (report, result, answers) = told(&case);
            let text = format!("{result} {answers}");
            let phrases =
                impossible_phrases(&text).into_iter().map(|it| format!("`{it}` in: {text}"));
            let all = impossible_numbers(&case, &report).into_iter().chain(phrases);
            found.extend(all.map(|it| format!("{name} {faults:?}: {it}")));
        }
    }
    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
fn placement_and_averaging_have_possible_results() {
    assert_results_are_possible(&["consistent-hashing", "averaging", "push-sum"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn every_name_has_possible_results() {
    assert_results_are_possible(&Catalogue::builtin().base_names());
}

#[test]
fn a_simple_epidemic_costs_nothing_after_all_sites_know() {
    for mode in ["mode=push", "mode=pull", "mode=push-pull"] {
        let traffic =
            |cycles| run(&case("gossip/simple", &["nodes=16", mode, cycles])).stats["traffic"];
        assert_eq!(traffic("cycles=20"), traffic("cycles=60"), "{mode}");
    }
    // Each of the other 15 sites pulls until it gets one update.
    let pulled = run(&case("gossip/simple", &["nodes=16", "mode=pull"]));
    assert_eq!(pulled.stats["traffic"].value, 1_000_000_000 * 15 / 16);
}

#[test]
fn an_operation_of_abd_costs_two_rounds_wherever_the_run_ends() {
    for duration in ["duration=500ms", "duration=520ms", "duration=700ms", "duration=910ms"] {
        let (_, result, _) = told(&case("abd", &[duration]));
        assert!(result.contains("send 20 messages for each completed"), "{duration}: {result}");
    }
}

#[test]
fn a_run_with_stuck_work_states_no_cost_per_operation() {
    for (name, fault, per_operation) in [
        ("2pc", "faults.crash=coordinator@note Prepared #9", "decision costs"),
        ("abd", "faults.crash=majority@1s", "for each"),
        ("retry-layers", "faults.pause=n3@1s", "per request"),
        ("volunteers", "faults.partition=n1@1s", "per unit"),
    ] {
        assert!(told(&case(name, &[])).1.contains(per_operation), "{name}");
        let (_, result, _) = told(&case(name, &["duration=5s", fault]));
        assert!(!result.contains(per_operation), "{name}: {result}");
    }
}

#[test]
fn a_violation_of_averaging_has_the_digits_of_its_result() {
    let (_, _, answers) = told(&case("averaging", &["faults.restart=n1@2s"]));
    assert!(answers.contains("added up to 4502.909 at the start"), "{answers}");
}

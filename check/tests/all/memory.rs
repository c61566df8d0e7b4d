//! A check stays within its memory. What it cannot decide there is unknown.

use orrery_check::file::{Asked, judge};
use orrery_check::{Budget, Finding, Report, Unknown};

/// The function, and its values at the invocation and in the response.
type Operation = (&'static str, String, String);

/// Judges groups of concurrent operations.
fn check(model: &str, consistency: &str, groups: &[Vec<Operation>], budget: Budget) -> Report {
    let mut lines = Vec::new();
    let key = if model == "kv" { ":key k" } else { "" };
    for (group, kind) in groups.iter().flat_map(|group| [(group, "invoke"), (group, "ok")]) {
        for (process, (function, input, output)) in group.iter().enumerate() {
            let value = if kind == "ok" { output } else { input };
            lines.push(format!(
                "{{:process {process} :type :{kind} :f :{function} {key} :value {value}}}"
            ));
        }
    }
    let mut asked = Asked::about(model);
    (asked.options.consistency, asked.options.budget) = (Some(consistency.into()), budget);
    judge(lines.join("\n").as_bytes(), &asked).unwrap().report
}

fn echoed(function: &'static str, value: String) -> Operation {
    (function, value.clone(), value)
}

/// The budget is a megabyte, which a hundred of these states fill.
#[test]
fn large_values_count_against_the_budget() {
    let text = |number: u32| format!("\"{}{}\"", number % 10, "y".repeat(1_000));
    for (model, consistency, write, read) in
        [("queue", "linearizable", "enqueue", "dequeue"), ("kv", "sequential", "append", "get")]
    {
        let writes = (0..20).map(|number| echoed(write, text(number))).collect();
        let reads = vec![(read, "nil".to_owned(), text(1)); 3];
        let budget = Budget { configurations: 20_000, ..Budget::default() };
        let report = check(model, consistency, &[writes, reads], budget);
        assert!(
            matches!(report.finding, Finding::Unknown(Unknown::BudgetSpent { .. })),
            "{report}"
        );
        assert!(report.steps < 2_000, "{report}");
    }
}

#[test]
fn many_updates_of_one_version_need_no_edge_for_each_pair() {
    let updates = (1..500).map(|number| echoed("txn", format!("[[:r x 0] [:w x {number}]]")));
    let groups = [vec![echoed("txn", "[[:w x 0]]".into())], updates.collect()];
    let report = check("rw-register", "serializable", &groups, Budget::default());
    assert!(report.is_violated() && report.steps < 100_000, "{report}");
    assert!(check("rw-register", "read-committed", &groups, Budget::default()).holds());
}

#[test]
fn an_append_that_is_lost_among_many_is_shown_alone() {
    for end in [";", ""] {
        let text = |number: u32| format!("x{number}{end}");
        let judge = |first: u32| {
            let appends = (0..200).map(|number| echoed("append", format!("{:?}", text(number))));
            let value: String = (first..200).rev().map(text).collect();
            let read = ("get", "nil".to_owned(), format!("{value:?}"));
            check("kv", "linearizable", &[appends.collect(), vec![read]], Budget::default())
        };
        assert!(judge(0).holds());
        let Finding::Violated(explanation) = judge(1).finding else { panic!("x0 is lost") };
        assert_eq!(explanation.window.len(), 2, "{explanation}");
    }
}

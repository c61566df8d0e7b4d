//! Gradescope's `results.json`. Gradescope hides the total score as long as it hides a test.

use orrery_harness::sim::Millionths;
use serde_json::{Number, Value as Json, json};

use super::feedback;
use crate::Outcome;
use crate::grading::Graded;
use crate::grading::marks::Mark;

pub(super) fn results(mark: &Mark<'_>, has_hidden_test: bool) -> String {
    // Without isolation, a program could print the secret into its own failure.
    let may_quote = !has_hidden_test || mark.record.restricts_reads;
    let quoted = |text| {
        if may_quote { text } else { String::from("Run `orrery test --all` for the details.") }
    };
    let mut tests = Vec::new();
    if has_hidden_test {
        for item in &mark.items {
            let Outcome { title, points, possible, .. } = item.public;
            let name = format!("{title} (public seeds: {points} of {possible})");
            tests.push(test(
                &name,
                item.public,
                &quoted(feedback::of_public(mark, item)),
                "visible",
            ));
        }
    }
    let visibility =
        if has_hidden_test && !mark.unit.is_revealed { "after_published" } else { "visible" };
    for item in &mark.items {
        let outcome = item.counted();
        let mut test =
            test(&outcome.title, outcome, &feedback::of_item(mark, item, true), visibility);
        test["score"] = number(item.points()).into();
        test["max_score"] = outcome.possible.into();
        tests.push(test);
    }
    let results = json!({
        "score": number(mark.points),
        "output": quoted(mark.remarks.join("\n")),
        "output_format": "text",
        "test_output_format": "text",
        "visibility": "visible",
        "stdout_visibility": "hidden",
        "tests": tests,
    });
    format!("{results:#}\n")
}

pub(super) fn without_mark(graded: &Graded<'_>) -> String {
    let output = format!("This is no mark yet: {}", feedback::of_no_mark(graded));
    let results = json!({ "score": 0, "output": output, "output_format": "text", "stdout_visibility": "hidden" });
    format!("{results:#}\n")
}

fn number(points: Millionths) -> Number {
    points.to_string().parse().expect("points are a decimal number")
}

fn test(name: &str, outcome: &Outcome, output: &str, visibility: &str) -> Json {
    let status = if outcome.points == outcome.possible { "passed" } else { "failed" };
    json!({ "name": name, "status": status, "output": output, "visibility": visibility })
}

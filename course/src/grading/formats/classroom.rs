//! Results for GitHub Classroom's action `autograding-grading-reporter`, as lines for `GITHUB_OUTPUT`.
//!
//! Students read the logs of their workflows, so these are the results on the public seeds.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value as Json, json};

use super::feedback;
use crate::Outcome;
use crate::grading::marks::Mark;

pub(super) fn outputs(mark: &Mark<'_>) -> String {
    let lines = mark.items.iter().map(|item| {
        let result = result(item.public, &feedback::of_public(mark, item));
        format!("{}={}\n", item.public.name, BASE64_STANDARD.encode(result.to_string()))
    });
    lines.collect::<Vec<_>>().concat()
}

fn result(outcome: &Outcome, message: &str) -> Json {
    let Outcome { ref title, points, possible, .. } = *outcome;
    let status = |passes| if passes { "pass" } else { "fail" };
    let test = |name: &str, score: u32, message: &str| json!({ "name": name, "status": status(0 < score), "score": score, "message": message });
    // The reporter's total adds up scores, but its table counts passing tests. With a test for each point, they agree.
    let tests = if 0 < points && points < possible {
        let point = |at| {
            test(
                &format!("{title}: point {at}"),
                (at <= points).into(),
                if at == possible { message } else { "" },
            )
        };
        (1..=possible).map(point).collect()
    } else {
        vec![test(title, points, message)]
    };
    json!({ "version": 1, "status": status(points == possible), "max_score": possible, "tests": tests })
}

//! The XML that CI services read: a suite for each submission, and a case for each requirement.

use orrery_run::text::shown;

use super::feedback;
use crate::grading::Marks;
use crate::grading::marks::Mark;
use crate::{Outcome, Verdict};

struct Case<'a> {
    name: &'a str,
    /// The name of the XML element that classifies the failure, if the case did not pass.
    problem: Option<&'static str>,
    message: String,
    text: String,
}

pub(super) fn report(suites: &str) -> String {
    format!("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n{suites}</testsuites>\n")
}

pub(super) fn suites(marks: &Marks<'_>) -> String {
    let mut xml = String::new();
    for graded in marks.graded {
        let mut cases = if graded.entry.is_withheld() {
            vec![Case {
                name: "grading",
                problem: Some("skipped"),
                message: "withheld".into(),
                text: String::new(),
            }]
        } else {
            marks.mark(graded).map(|mark| cases(&mark)).unwrap_or_default()
        };
        if let Some(error) = graded.error() {
            cases.push(Case {
                name: "grading",
                problem: Some("error"),
                message: "not graded".into(),
                text: error.to_string(),
            });
        }
        xml += &suite(
            &format!("{}.{}", graded.entry.unit.assignment.name, graded.entry.student),
            &cases,
        );
    }
    xml
}

fn cases<'a>(mark: &Mark<'a>) -> Vec<Case<'a>> {
    let cases = mark.items.iter().map(|item| {
        let Outcome { name, points, possible, verdict, .. } = item.counted();
        let problem = match verdict {
            Verdict::Pass => None,
            Verdict::Unknown => Some("error"),
            Verdict::Skipped if mark.record.refusal.is_none() => Some("skipped"),
            _ => Some("failure"),
        };
        let text = feedback::of_item(mark, item, mark.unit.is_revealed);
        Case { name, problem, message: format!("{points} of {possible} points"), text }
    });
    cases.collect()
}

fn suite(name: &str, cases: &[Case<'_>]) -> String {
    let count = |element| cases.iter().filter(|case| case.problem == Some(element)).count();
    let [failures, errors, skipped] = ["failure", "error", "skipped"].map(count);
    let (suite, tests) = (escaped(name), cases.len());
    let mut lines = vec![format!(
        r#"  <testsuite name="{suite}" tests="{tests}" failures="{failures}" errors="{errors}" skipped="{skipped}">"#
    )];
    for Case { name, problem, message, text } in cases {
        let (name, text) = (escaped(name), escaped(text));
        let inner = match problem {
            Some(element) => format!(r#"<{element} message="{message}">{text}</{element}>"#),
            None => format!("<system-out>{message}, {text}</system-out>"),
        };
        lines
            .push(format!(r#"    <testcase classname="{suite}" name="{name}">{inner}</testcase>"#));
    }
    lines.join("\n") + "\n  </testsuite>\n"
}

pub(super) fn escaped(text: &str) -> String {
    orrery_harness::check::xml::escape(&shown(text))
}

//! The examples in docs/test/checking.md must be what the checkers print.

use std::fmt::Write as _;

use orrery_check::file::{self, Asked};
use orrery_check::formats::literal;
use orrery_check::subject::subjects;

const PAGE: &str = include_str!("../../../docs/test/checking.md");

/// Checks that the page has this text. Otherwise the message shows the text that it should have.
fn shows(text: &str) {
    assert!(PAGE.contains(text), "docs/test/checking.md does not show:\n{text}");
}

#[test]
fn the_example_is_what_the_command_says() {
    let example = PAGE.split("```edn\n").nth(1).and_then(|rest| rest.split("```").next()).unwrap();
    let mut asked = Asked::about("cas-register");
    asked.options.initial = Some(literal("0"));
    let (judged, facts) = file::examine(example.as_bytes(), &asked).unwrap();
    assert_eq!(judged.verdict(), "violated");
    shows(&format!(
        "violated  history.edn (edn) as cas-register, linearizable\n\n{}\n",
        judged.text_with(&facts).trim_end()
    ));
}

#[test]
fn every_model_is_listed() {
    let mut rows = String::new();
    let subjects: Vec<_> = subjects().collect();
    for alike in subjects.chunk_by(|one, next| one.consistencies == next.consistencies) {
        let names: Vec<String> = alike.iter().map(|it| format!("`{}`", it.name)).collect();
        let consistencies = alike[0].consistencies.join(", ");
        writeln!(rows, "| {} | {consistencies} |", names.join(", ")).unwrap();
    }
    shows(&rows);
}

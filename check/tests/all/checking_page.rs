//! The examples in docs/test/checking.md must be what the checkers print.

use orrery_check::file::{self, Asked};
use orrery_check::formats::literal;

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

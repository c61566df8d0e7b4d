//! Failing runs that the documentation shows.

use orrery::harness::counterexample::{Counterexample, Style};

/// Checks that a page shows this run, in the block below the comment `<!-- story of NAME -->`. `UPDATE_DOCS=1` writes
/// it there.
pub fn check_story(page: &str, name: &str, found: &Counterexample) {
    let story = found.page(Style::TEST);
    let path = format!("{}/../../docs/{page}", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(&path).unwrap();
    let mark = format!("<!-- story of {name} -->\n```text\n");
    let (before, rest) = text.split_once(&mark).expect(&mark);
    let (_, after) = rest.split_once("```\n").unwrap();
    let current = format!("{before}{mark}{story}\n```\n{after}");
    #[expect(clippy::disallowed_methods, reason = "a switch of the test, no input of a run")]
    if std::env::var_os("UPDATE_DOCS").is_some() {
        return std::fs::write(path, current).unwrap();
    }
    assert!(text == current, "docs/{page} is stale: UPDATE_DOCS=1 cargo test -p store");
}

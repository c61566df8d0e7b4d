//! Files of the repository that tests generate. `UPDATE_DOCS=1` writes them.

use std::path::{Path, PathBuf};

use orrery::harness::counterexample::{Counterexample, Style};

fn in_repository(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(file)
}

/// Checks that a file of the repository has this text.
pub fn check_file(file: &str, current: &str) {
    let path = in_repository(file);
    #[expect(clippy::disallowed_methods, reason = "a switch of the test, no input of a run")]
    if std::env::var_os("UPDATE_DOCS").is_some() {
        return std::fs::write(path, current).unwrap();
    }
    let text = std::fs::read_to_string(path).expect(file);
    assert!(text == current, "{file} is stale: UPDATE_DOCS=1 cargo test --workspace --test pages");
}

/// Checks that a page has these lines in the code block that `opening` opens.
pub fn check_block(page: &str, opening: &str, lines: &str) {
    let file = format!("docs/{page}");
    let text = std::fs::read_to_string(in_repository(&file)).unwrap();
    let (before, rest) = text.split_once(opening).expect(opening);
    let (_, after) = rest.split_once("```\n").unwrap();
    check_file(&file, &format!("{before}{opening}{lines}\n```\n{after}"));
}

/// Checks that a page shows this run, in the block below the comment `<!-- story of NAME -->`.
pub fn check_story(page: &str, name: &str, found: &Counterexample) {
    let opening = format!("<!-- story of {name} -->\n```text\n");
    check_block(page, &opening, &found.page(Style::TEST).to_string());
}

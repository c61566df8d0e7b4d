//! The test in README.md fails with the output that the README shows, and passes with the line that it adds.

use std::process::Command;

mod fixed;
mod shown;

const README: &str = include_str!("../../../../README.md");

/// The code of one of these modules, without its first comment and without the attribute that ignores its test.
fn code_of(module: &str) -> String {
    let (_comment, code) = module.split_once("\n\n").unwrap();
    code.split_inclusive('\n').filter(|line| !line.contains("ignore = ")).collect()
}

#[test]
fn the_readme_shows_the_code_that_is_tested() {
    let shown = code_of(include_str!("shown.rs"));
    assert!(README.contains(&format!("```rust\n{shown}```")), "README.md lacks:\n{shown}");

    let added = "ctx.set_timer((), ms(100));";
    assert!(README.contains(&format!("If `on_timer` ends with `{added}`")));
    let broadcast = "ctx.broadcast(&self.highest);\n";
    let fixed = shown.replace(broadcast, &format!("{broadcast}        {added}\n"));
    assert_eq!(code_of(include_str!("fixed.rs")), fixed);
}

#[test]
fn the_page_of_property_tests_shows_the_code_that_is_tested() {
    let page = include_str!("../../../../docs/test/testing.md");
    let blocks: Vec<&str> = page.split("```").filter_map(|it| it.strip_prefix("rust\n")).collect();
    assert_eq!(blocks[0], code_of(include_str!("fixed.rs")));
    assert!(include_str!("../../src/protocol.rs").contains(blocks[1]), "{}", blocks[1]);
}

#[test]
#[ignore = "needs an optimised build"]
fn the_readme_shows_what_its_test_prints() {
    let output = Command::new(std::env::current_exe().unwrap())
        .args(["--ignored", "--exact", "readme::shown::all_learn_the_highest_id"])
        // From a folder outside of the package, the test does not find its source, and so saves no failure beside it.
        .current_dir(std::env::temp_dir())
        .output()
        .unwrap();
    let printed = String::from_utf8(output.stdout).unwrap();

    let (_, rest) = README.split_once("<!-- output of this test -->\n```text\n").unwrap();
    let (shown, _) = rest.split_once("```").unwrap();
    assert!(!output.status.success(), "{printed}");
    assert!(shown.contains("agreed"), "the README must show the missed goal");
    assert!(
        printed.contains(shown),
        "README.md is stale. Copy the counterexample from:\n{printed}"
    );
}

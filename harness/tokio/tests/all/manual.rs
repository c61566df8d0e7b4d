//! The code in the manual is code that tests run.

use std::path::Path;

/// Without spaces and line ends, so that a page may indent it less.
fn squeezed(code: &str) -> String {
    code.split_whitespace().collect()
}

#[test]
fn each_excerpt_is_in_an_example() {
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    let read = |path: &str| std::fs::read_to_string(here.join(path)).unwrap();
    let sources = [
        "examples/sqlite/tests/faults.rs",
        "tests/all/processes/tools.rs",
        "examples/axum/tests/faults.rs",
    ];
    let sources = squeezed(&sources.map(read).concat());
    let page = read("../../docs/test/tokio.md");
    let blocks: Vec<_> =
        page.split("```rust").skip(1).filter_map(|it| it.split("```").next()).collect();
    assert!(!blocks.is_empty());
    for block in blocks {
        assert!(sources.contains(&squeezed(block)), "no example has this code:\n{block}");
    }
}

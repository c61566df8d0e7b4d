//! The pages for students and authors, followed from top to bottom.

use super::Desk;

/// Runs the `sh` blocks, applies the `diff` blocks to `node.py`, and finds the `text` blocks in the last output.
fn follow(page: &str) {
    let (mut desk, mut printed) = (Desk::new(), String::new());
    for block in page.split("```").skip(1).step_by(2) {
        match block.split_once('\n').unwrap() {
            ("sh", lines) => {
                for line in lines.lines() {
                    // The tests of `authoring` try mutants too.
                    let sampled = line.replace("tickets --mutants", "tickets --mutants --sample 1");
                    let sampled = sampled.replace("tickets --check", "tickets --check --sample 0");
                    let line = crate::sample(sampled.as_str(), line);
                    let code = line.ends_with("# fails").into();
                    match line.trim_end_matches("# fails").split_once(' ') {
                        Some(("cd", folder)) => desk.0.current.push(folder),
                        Some(("orrery", arguments)) => printed = desk.run(arguments, code),
                        _ => panic!("this test cannot run `{line}`"),
                    }
                    if line == "orrery new assignment tickets" {
                        desk.shorten_template("tickets");
                    }
                }
            }
            ("diff", lines) => {
                let (old, new) = lines[1..].trim_end().split_once("\n+").unwrap();
                desk.edit("node.py", old, new);
            }
            ("text", lines) => assert!(printed.contains(lines), "{lines}\nis not in\n{printed}"),
            _ => {}
        }
    }
    assert!(!printed.is_empty());
}

#[test]
#[ignore = "needs an optimised build"]
fn the_page_for_students_works() {
    follow(include_str!("../../../../docs/learn/students.md"));
}

#[test]
#[ignore = "needs an optimised build"]
fn the_page_for_authors_works() {
    follow(include_str!("../../../../docs/teach/assignments.md"));
}

//! Checks that the steps in docs/test/first-protocol.md work.

use std::collections::BTreeMap;
use std::process::Command;

use crate::support;

const PAGE: &str = include_str!("../../../docs/test/first-protocol.md");

/// The page's fenced code blocks in this language.
fn blocks(language: &str) -> Vec<&'static str> {
    let inside = PAGE.split("```").skip(1).step_by(2);
    inside.filter_map(|block| block.strip_prefix(language)?.strip_prefix('\n')).collect()
}

/// The files that `orrery new protocol store` writes.
fn written_files() -> BTreeMap<String, String> {
    orrery::scenarios::starter_protocol("store").into_iter().collect()
}

#[test]
fn the_folder_that_the_page_copies_is_what_the_program_writes() {
    let mut files = written_files();
    // The page copies this file from the clone.
    files.remove("Cargo.lock");

    // The copy lies beside the clone, and takes Orrery from there.
    let manifest = files.get_mut("Cargo.toml").unwrap();
    let start = manifest.find("git = ").unwrap();
    let end = manifest.find(", default-features").unwrap();
    manifest.replace_range(start..end, r#"path = "../orrery/tui""#);

    for (path, text) in files {
        support::check_file(&format!("examples/starter/{path}"), &text);
    }
}

#[test]
fn the_page_on_installing_has_the_profile_of_the_starter() {
    let manifest = &written_files()["Cargo.toml"];
    let (_, profile) = manifest.split_once("[workspace]\n").unwrap();
    let opening = "<!-- profile of the starter -->\n```toml\n";
    support::check_block("learn/install.md", opening, profile.trim());
}

#[test]
fn the_commands_end_as_the_page_says() {
    let blocks = blocks("sh");
    let commands = blocks.iter().flat_map(|block| block.lines());
    let runs: Vec<&str> = commands.filter_map(|line| line.strip_prefix("cargo run -- ")).collect();
    assert_eq!(runs.len(), 4, "{runs:?}");
    for arguments in runs.iter().filter(|arguments| !arguments.starts_with("tui ")) {
        let output = Command::new(env!("CARGO_BIN_EXE_store"))
            .current_dir(env!("CARGO_MANIFEST_DIR"))
            .args(arguments.split(' '))
            .output()
            .unwrap();
        assert_eq!(output.status.code(), Some(0), "{arguments}");
    }
}

#[test]
fn the_claim_of_the_page_fails_for_the_starter() {
    #[allow(
        unnameable_test_items,
        dead_code,
        reason = "its own test is slow, and does not run here"
    )]
    #[path = "../../starter/src/protocol.rs"]
    mod starter;

    assert!(starter::test().find(0..3).unwrap().is_none());
    let failing = starter::test()
        .always("all know the same", |w| {
            let first = w.up().next();
            !w.is_quiet() || w.up().all(|node| Some(node) == first)
        })
        .find_by_checking(1)
        .unwrap()
        .expect("nobody tells a backup what it missed while it was down");
    assert!(failing.summary().starts_with("all know the same"), "{failing}");
    support::check_story("test/first-protocol.md", "the starter", failing.counterexample());
}

#[test]
fn the_patch_of_the_page_makes_this_protocol_of_the_starter() {
    let blocks = blocks("sh");
    let patch = blocks.iter().find_map(|block| block.strip_prefix("patch -p1 <<'END'\n")).unwrap();
    let mut protocol = include_str!("../../starter/src/protocol.rs").to_string();
    for hunk in patch.trim_end().trim_end_matches("END").split("\n@@ ").skip(1) {
        let lines = hunk.lines().skip(1);
        let side = |other: char| {
            let kept = lines.clone().filter(|line| !line.starts_with(other));
            kept.map(|line| format!("{}\n", &line[1..])).collect::<String>()
        };
        let (old, new) = (side('+'), side('-'));
        assert_eq!(protocol.matches(&old).count(), 1, "{old}");
        protocol = protocol.replace(&old, &new);
    }
    let protocol = format!("{protocol}\n{}", self::blocks("rust")[0]);
    assert!(protocol == include_str!("../src/protocol.rs"), "src/protocol.rs differs");
}

#[test]
fn the_other_files_are_those_of_the_starter() {
    let files = written_files();
    for (path, text) in [
        ("src/main.rs", include_str!("../src/main.rs")),
        ("scenarios/first.toml", include_str!("../scenarios/first.toml")),
    ] {
        assert!(files[path] == text, "{path} differs");
    }
}

#[test]
fn the_commands_work_on_the_test() {
    for (arguments, code, text) in [
        ("list", 0, "store"),
        ("sweep store --seeds 0..2", 0, "no backup is ahead"),
        ("hunt store --events 500 --jobs 1", 3, "nothing found"),
        ("export edn store", 0, "c1.1"),
    ] {
        let output =
            Command::new(env!("CARGO_BIN_EXE_store")).args(arguments.split(' ')).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{arguments}");
        assert!(String::from_utf8_lossy(&output.stdout).contains(text), "{arguments}");
    }
}

/// Step 5 of the page saves this file. Its property is in the `#[test]`, and the command line has only those of `test()`.
#[test]
fn a_failure_of_a_property_that_the_command_line_lacks_leads_to_its_test() {
    let output = Command::new(env!("CARGO_BIN_EXE_store"))
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .args(["run", "tests/all_know_the_same.toml"])
        .output()
        .unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(3), "{printed}");
    assert!(printed.contains("ORRERY_TUI=1 cargo test NAME"), "{printed}");
    assert!(!printed.contains(" hunt "), "{printed}");
}

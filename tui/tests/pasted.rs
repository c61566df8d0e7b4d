//! Texts from others stay plain text wherever the program prints them, and the commands that it prints can be pasted.

#![cfg(unix)]

use std::path::Path;
use std::process::Output;

use crate::support::{Folder, err, out, scratch};

/// A title that would colour a terminal, rename its window and reverse its text.
const TITLE: &str = r#""\u001b[31mred\u001b]0;window\u0007\u009b5m\u202etxet\nagain:  rm""#;
const HIDDEN: [char; 4] = ['\u{1b}', '\u{7}', '\u{9b}', '\u{202e}'];

fn scenario(title: &str, more: &str) -> String {
    format!(
        "format = 1\ntitle = {title}\nprotocol = \"ping\"\nnodes = 2\nstop_at = \"1s\"\n{more}\n"
    )
}

/// Runs a shell command in which `orrery` is this program.
fn shell(folder: &Folder, line: &str) -> Output {
    let program = env!("CARGO_BIN_EXE_orrery");
    let mut command = folder.sh();
    command.args(["-c", &format!("orrery() {{ '{program}' \"$@\"; }}\n{line}")]);
    command.env_remove("NO_COLOR").output().expect("there is a shell")
}

fn texts(output: &Output) -> [String; 2] {
    [out(output), err(output)]
}

#[test]
#[ignore = "needs an optimised build"]
fn no_text_reaches_the_terminal_as_a_command_to_it() {
    let folder = scratch("text");
    let notes = "[[notes]]\nwhen = \"start n1\"\nsay = \"\\u001b[2J{node}\"";
    folder.write("a.toml", &scenario(TITLE, notes));
    folder.write("raw.toml", "format = 1\ntitle = \"\u{1b}[31m\u{202e}\"\n");
    for line in [
        "orrery run a.toml",
        "orrery why a.toml",
        "orrery run a.toml --json",
        "orrery sweep a.toml --seeds 0..2",
        "orrery compare a.toml",
        "orrery export rust a.toml",
        "orrery run raw.toml",
        "orrery run \"$(printf '\\033[31mx')\"",
        "orrery run a.toml --bug \"$(printf '\\033[31mx')\"",
        "orrery \"$(printf '\\033[31mx')\"",
        "orrery run a.toml --set \"$(printf '\\033[31mx')\"",
    ] {
        for text in texts(&shell(&folder, line)) {
            assert!(!text.contains(HIDDEN), "{line}: {text:?}");
            assert!(
                !text.lines().any(|line| line.trim_start().starts_with("again:  rm")),
                "{text}"
            );
        }
        // Only the program's own colours may appear.
        for text in texts(&shell(&folder, &format!("export CLICOLOR_FORCE=1; {line}"))) {
            assert!(!text.contains("\u{1b}[31m") || line.contains("printf"), "{line}: {text:?}");
            assert!(!text.contains(&HIDDEN[1..]), "{line}: {text:?}");
        }
    }
    let [json, _] = texts(&shell(&folder, "orrery run a.toml --json"));
    assert!(serde_json::from_str::<serde_json::Value>(&json).is_ok(), "{json}");
    let [painted, _] = texts(&shell(&folder, "CLICOLOR_FORCE=1 orrery run a.toml"));
    assert!(painted.contains("\u{1b}[32mpass\u{1b}[0m") && painted.contains(r"\u{1b}[31mred"));
}

#[test]
#[ignore = "needs an optimised build"]
fn printed_commands_can_be_pasted() {
    let folder = scratch("commands");
    for name in ["my run", "it's", "$HOME `id`", "-v", "two\nlines"] {
        let made = folder.orrery(&["new", "scenario", "--", name]);
        let mut said = out(&made);
        // The commands that are printed after a run can be pasted, too.
        for (start, wanted) in [("run it:", 0), ("again:", 0), ("again:", 0)] {
            let command = said.lines().find_map(|line| line.trim().strip_prefix(start));
            let command = command.unwrap_or_else(|| panic!("{name:?}: no `{start}` in {said}"));
            let ran = shell(&folder, command);
            assert_eq!(ran.status.code(), Some(wanted), "{command}: {:?}", texts(&ran));
            said = out(&ran);
        }
    }
    let record = "orrery run raft/leader-crash --record='-a b.orrery' --history 'c d.jsonl'";
    let [said, problem] = texts(&shell(&folder, record));
    for start in ["prove it:", "judge it:"] {
        let command = said.lines().find_map(|line| line.trim().strip_prefix(start));
        let ran = shell(&folder, command.unwrap_or_else(|| panic!("{said}{problem}")));
        assert!(ran.status.code().is_some_and(|code| code != 2), "{:?}", texts(&ran));
    }
}

#[test]
fn a_full_disk_is_told_and_a_closed_pipe_is_not() {
    let folder = scratch("full");
    if Path::new("/dev/full").exists() {
        for line in [
            "orrery completions bash",
            "orrery man",
            "orrery --help",
            "orrery list --json",
            "orrery run ping/hello",
            "orrery run ping/hello --json",
            "orrery export svg ping/hello",
        ] {
            let output = shell(&folder, &format!("{line} >/dev/full"));
            let [_, said] = texts(&output);
            assert_eq!(output.status.code(), Some(2), "{line}: {said}");
            assert!(said.contains("no space left") && said.lines().count() == 1, "{line}: {said}");
        }
        let record = "orrery run ping/hello --record /dev/full";
        let output = shell(&folder, record);
        assert_eq!(output.status.code(), Some(2));
        assert!(texts(&output)[1].contains("No space left"), "{:?}", texts(&output));
    }
    let output = shell(&folder, "orrery schema | head -c 1");
    assert_eq!(texts(&output), ["{", ""]);
}

#[test]
fn a_recording_goes_into_a_pipe() {
    let folder = scratch("pipe");
    let record =
        "orrery run ping/hello --quiet --record /dev/stderr 2>&1 >/dev/null | cat >a.orrery";
    assert!(shell(&folder, record).status.success());
    let replayed = shell(&folder, "orrery replay a.orrery");
    assert_eq!(replayed.status.code(), Some(0), "{:?}", texts(&replayed));
}

#[test]
fn a_starter_protocol_is_built_from_the_sources_that_are_here() {
    let folder = scratch("pasted-starter");
    let new = "orrery new protocol 'my chord' --git https://git.invalid/it.git";
    let said = out(&shell(&folder, new));
    let command = said.lines().find_map(|line| line.strip_prefix("run it:")).expect(&said);
    // This shows what cargo would build, without building it.
    let command = command.replace("cargo run", "cargo tree --offline --depth 1");
    let tree = shell(&folder, command.strip_suffix(" -- run scenarios/first.toml").expect(&said));
    assert!(texts(&tree)[0].contains("orrery v"), "{command}: {:?}", texts(&tree));
    let manifest = folder.read("my chord/Cargo.toml");
    assert!(
        manifest.contains(r#"orrery = { git = "https://git.invalid/it.git", default-"#),
        "{manifest}"
    );
    let sources = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().to_str().unwrap();
    assert!(!manifest.contains(sources), "{manifest}");
}

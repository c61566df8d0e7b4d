//! Tries every option that names an output. The list of these options comes from the declaration of the command line.

use std::any::TypeId;
use std::path::PathBuf;

use super::{FAILING, contents, names, on_full_disk, run, shell};
use crate::support::{Folder, assert_refused, both, err, out};

/// The options with a path that is read. `serve` also continues the cluster in its `--folder`, and has its own tests.
const INPUTS: [&str; 6] = ["against", "course", "folder", "program", "roster", "wheel"];

/// For each option: a command that ends with it, and a file that this command reads.
const TRIALS: [(&str, &str, &str); 19] = [
    ("run --record", "orrery run saved.toml", "saved.toml"),
    ("run --history", "orrery run saved.toml", "saved.toml"),
    ("maelstrom test --record", MAELSTROM, "echo/node.py"),
    ("maelstrom test --history", MAELSTROM, "echo/node.py"),
    ("sweep --progress", "orrery sweep saved.toml --seeds 0..2", "saved.toml"),
    ("sweep --svg", "orrery sweep saved.toml --seeds 0..2 --plot events", "saved.toml"),
    ("merge --out", "orrery merge part.sweep", "part.sweep"),
    ("shrink --out", "orrery shrink saved.toml", "saved.toml"),
    ("hunt --out", "orrery hunt saved.toml", "saved.toml"),
    ("hunt --progress", "orrery hunt passing.toml --events 1", "passing.toml"),
    ("explore --out", "orrery explore saved.toml --freeze-time --timers 0", "saved.toml"),
    ("compare --svg", "orrery compare saved.toml passing.toml --plot events", "passing.toml"),
    ("check --html", "orrery check real.jsonl --model register", "real.jsonl"),
    ("export --out", "orrery export svg saved.toml", "saved.toml"),
    ("web --out", "ORRERY_SITE_FOLDER=site \"$0\" web", "site"),
    ("assignment start --out", "orrery assignment start ./mini", "mini"),
    ("hand-in --out", "cd echo; orrery hand-in", "node.py"),
    ("course export --out", "orrery course export mini --git .", "mini"),
    ("grade --out", "orrery grade submissions --allow-unisolated", "submissions"),
];
const MAELSTROM: &str =
    "orrery maelstrom test -w echo --bin 'python3 echo/node.py' --node-count 1 --time-limit 1";

/// The options of `command` and its subcommands whose value is a path, and no input.
fn output_options(command: &clap::Command, words: &str) -> Vec<String> {
    let mut options = Vec::new();
    for option in command.get_arguments() {
        let is_path = option.get_value_parser().type_id() == TypeId::of::<PathBuf>();
        if let Some(name) = option.get_long().filter(|name| is_path && !INPUTS.contains(name)) {
            options.push(format!("{words}--{name}"));
        }
    }
    for inner in command.get_subcommands() {
        options.extend(output_options(inner, &format!("{words}{} ", inner.get_name())));
    }
    options
}

#[test]
fn every_option_that_names_an_output_has_a_trial() {
    let mut declared = output_options(&orrery_cli::grammar(), "");
    let mut tried = TRIALS.map(|(option, _, _)| option);
    declared.sort();
    tried.sort_unstable();
    assert_eq!(declared, tried);
}

/// A folder with the inputs of all trials.
fn with_inputs() -> Folder {
    let folder = Folder::private();
    folder.write("failing.toml", FAILING);
    folder.write("passing.toml", "protocol = 'ping'\n");
    folder.write("real.jsonl", "{\"type\": \"invoke\", \"process\": 0, \"f\": \"read\"}\n");
    folder.write("site/index.html", "index");
    folder.write("site/lab.wasm.gz", "lab");
    let script = "set -e; orrery shrink failing.toml --out saved.toml
        orrery sweep passing.toml --seeds 0..2 --progress part.sweep
        orrery assignment start echo; orrery new assignment mini; orrery course new . ./mini
        mkdir submissions/mini/ada; echo pass >submissions/mini/ada/node.py";
    run(&folder, script, 0);
    folder
}

#[test]
#[ignore = "needs an optimised build"]
fn no_output_replaces_an_input_and_a_write_that_fails_changes_nothing() {
    let folder = with_inputs();
    for (number, option) in output_options(&orrery_cli::grammar(), "").iter().enumerate() {
        if !crate::is_in_sample(option, 3) {
            continue;
        }
        let (_, command, input) = TRIALS.iter().find(|trial| trial.0 == option).expect(option);
        let command = format!("{command} {}", option.rsplit(' ').next().unwrap());
        let before = contents(&folder.current);
        for spelling in [format!("./{input}"), format!("\"$PWD/{input}\"")] {
            run(&folder, &format!("{command} {spelling}"), 2);
            assert!(contents(&folder.current) == before, "{command} {spelling}");
        }

        // Only `hand-in` cares about the ending.
        let command = format!("{command} output-{number}.zip");
        let failed = shell(&folder, &on_full_disk(0, &command));
        assert!(matches!(failed.status.code(), Some(1 | 2)), "{command}\n{}", both(&failed));
        assert!(err(&failed).contains("File too large"), "{command}\n{}", both(&failed));
        let mut after = contents(&folder.current);
        // This one appends to a file, which it creates first.
        if option == "sweep --progress" {
            after.retain(|path, content| before.contains_key(path) || !content.is_empty());
        }
        assert!(after == before, "{command} on a full disk");

        // The next attempt succeeds, and so does one that replaces this output.
        for _ in 0..2 {
            let written = shell(&folder, &command);
            assert_ne!(written.status.code(), Some(2), "{command}\n{}", both(&written));
            assert!(!err(&written).contains("cannot write"), "{command}\n{}", both(&written));
        }
        let with_output = contents(&folder.current);
        assert!(with_output.len() > before.len(), "{command} has written nothing");
        shell(&folder, &on_full_disk(0, &command));
        assert!(contents(&folder.current) == with_output, "{command} over its earlier output");
    }
}

#[test]
fn an_input_is_recognised_behind_links_and_tokens() {
    let folder = Folder::private();
    folder.write("failing.toml", FAILING);
    let shrunk = run(&folder, "orrery shrink failing.toml --out saved.toml --json", 0);
    let shrunk: serde_json::Value = serde_json::from_str(&out(&shrunk)).unwrap();
    let token = shrunk["token"].as_str().unwrap();
    run(&folder, "ln -s saved.toml soft.toml; ln saved.toml hard.toml; ln -s . here", 0);
    for arguments in [
        "saved.toml --out soft.toml",
        "soft.toml --out saved.toml",
        "saved.toml --out hard.toml",
        "saved.toml --out here/here/saved.toml",
        &format!("'{token}' --out saved.toml"),
    ] {
        let refused = shell(&folder, &format!("orrery shrink {arguments}"));
        assert_refused(&refused, "is an input of this command");
    }
}

#[test]
fn an_output_replaces_no_other_output_and_no_data_of_another_kind() {
    let folder = Folder::private();
    folder.write("mine.toml", FAILING);
    folder.write("real.jsonl", "{\"index\": 0, \"type\": \"invoke\", \"process\": 0}\n");
    folder.write("page.html", "<!DOCTYPE html>\n<p>My notes");
    run(&folder, "orrery run ping/hello --record run.orrery --history run.edn", 0);
    let before = contents(&folder.current);
    for (arguments, reason) in [
        ("run ping/hello --record new --history ./new", "is also the file of `--record`"),
        (
            "sweep ping/hello --progress new --plot events --svg new",
            "also the file of `--progress`",
        ),
        ("run ping/hello --record run.edn", "is no recording"),
        ("run ping/hello --history run.orrery", "is no history of a simulated run"),
        ("run ping/hello --history real.jsonl", "is no history of a simulated run"),
        ("export jsonl ping/hello --out real.jsonl", "is no picture, page or trace"),
        ("export html ping/hello --out page.html", "is no picture, page or trace"),
        ("hunt ping/hello --out mine.toml", "is no saved failure"),
        ("hunt ping/hello --out missing/found.toml", "cannot write missing/found.toml"),
        ("explore ping/hello --out .", "it is a folder"),
    ] {
        assert_refused(&shell(&folder, &format!("orrery {arguments}")), reason);
    }
    assert!(contents(&folder.current) == before);
}

#[test]
#[ignore = "needs an optimised build"]
fn every_export_replaces_the_earlier_one() {
    let folder = Folder::private();
    let declaration = orrery_cli::grammar();
    let formats = declaration.find_subcommand("export").unwrap().get_arguments().next().unwrap();
    for format in formats.get_possible_values() {
        let format = format.get_name();
        let export = format!("orrery export {format} ping/hello --out {format}");
        run(&folder, &format!("{export} && {export} --seed 2"), 0);
    }
    assert!(folder.read("mermaid").contains("seed 2"));
}

#[test]
fn pipes_and_devices_are_written_to() {
    let folder = Folder::private();
    let script =
        "mkfifo pipe; cat pipe & orrery export mermaid ping/hello --out pipe >/dev/null; wait";
    assert!(out(&run(&folder, script, 0)).contains("sequenceDiagram"));
    run(&folder, "orrery run ping/hello --record /dev/null --history /dev/null", 0);
    assert_eq!(names(&folder.current), ["pipe"]);
}

#[test]
fn a_signal_removes_the_unfinished_file() {
    use std::os::unix::process::ExitStatusExt;

    for (name, number) in [("INT", 2), ("TERM", 15)] {
        let folder = Folder::private();
        let arguments = ["run", "raft", "--duration", "1000s", "--quiet", "--record", "run.orrery"];
        let mut child = folder.program().args(arguments).spawn().unwrap();
        let id = child.id();
        // The check of the name creates an empty draft first.
        let wait = format!(
            "until [ -s run.orrery.{id}.tmp ]; do kill -0 {id} || exit 1; sleep 0.02; done"
        );
        run(&folder, &format!("{wait}; kill -{name} {id}"), 0);
        assert_eq!(child.wait().unwrap().signal(), Some(number));
        assert_eq!(names(&folder.current), [""; 0]);
    }
}

#[test]
fn a_failed_start_leaves_nothing_that_blocks_the_next_attempt() {
    let folder = Folder::private();
    // With two blocks, the small files of a folder can be written.
    for (blocks, arguments) in [
        (0, "new scenario a/b/mine"),
        (0, "new lesson lesson"),
        (2, "new node node"),
        (2, "new server server"),
        (2, "new protocol protocol"),
        (2, "new assignment assignment"),
        (0, "course new course echo"),
        (2, "assignment start echo"),
    ] {
        let (before, command) = (names(&folder.current), format!("orrery {arguments}"));
        run(&folder, &on_full_disk(blocks, &command), 2);
        assert_eq!(names(&folder.current), before, "{command}");
        run(&folder, &command, 0);
    }
}

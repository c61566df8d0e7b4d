//! Programs in Go and JavaScript that know nothing of Orrery, in simulated time.

use crate::processes::support::{Folder, token};

const BROADCAST: &str = "maelstrom/broadcast --node-count 2 --time-limit 3 --nemesis partition --nemesis-interval 1 \
                         --set settle=1 --turns";
const IDS: &str = "maelstrom/unique-ids --node-count 2 --time-limit 2 --turns";

#[track_caller]
fn go(name: &str) -> Folder {
    let folder = Folder::new(name, "process/unmodified/go");
    folder.run("cp -R \"$ROOT\"/process/tests/processes/go/. .", 0, &[]);
    folder
}

/// The digest of a run that must pass.
#[track_caller]
fn digest(folder: &Folder, arguments: &str) -> String {
    let report = folder.run(&format!("orrery run {arguments} --json 2>/dev/null"), 0, &[]);
    serde_json::from_str::<serde_json::Value>(&report).unwrap()["digest"].as_str().unwrap().into()
}

#[test]
#[ignore = "needs Go"]
fn a_go_folder_is_built_and_its_failure_shrinks() {
    let folder = go("go-flood");
    let line = format!("orrery run {BROADCAST} --bin flood --shrink");
    let text = folder.run(&line, 1, &["shrunk  no lost messages", "-> 2\n"]);
    folder.run(&format!("orrery replay {}", token(&text)), 1, &["no lost messages"]);
    assert_eq!(folder.run("ls flood", 0, &[]), "main.go\n");
}

#[test]
#[ignore = "needs Go"]
fn goroutines_timers_maps_and_random_numbers_follow_the_seed() {
    let here = go("go-here");
    let there = go("go there");
    let run = format!("{BROADCAST} --bin 'go run ./styles plain'");
    assert_eq!(digest(&here, &run), digest(&there, &run));
    here.run(&format!("orrery sweep {IDS} --bin 'styles/main.go plain' --seeds 0..2"), 0, &[]);
}

#[test]
#[ignore = "needs Go"]
fn a_go_program_may_spin_await_signals_and_open_a_log() {
    let folder = go("go-habits");
    digest(&folder, &format!("{BROADCAST} --bin './styles busy'"));
    digest(&folder, &format!("{BROADCAST} --bin './styles daemon'"));
    assert_eq!(folder.run("find . -name node.log", 0, &[]), "");
}

#[test]
#[ignore = "needs Go"]
fn a_long_loop_is_no_busy_wait_and_a_failure_names_a_paused_one() {
    let folder = go("go-loops");
    let run = |arguments: &str| {
        format!(
            "orrery run maelstrom/echo --turns --node-count 1 --time-limit 1 --rate 3 --bin './loops {arguments}'"
        )
    };
    for arguments in ["counted 1000000", "nested 50000", "locked 50000", "waiting 0"] {
        folder.run(&run(arguments), 0, &[]);
    }
    folder.run(&run("stuck 0"), 1, &["the loop at main.go:57 was paused"]);
}

#[test]
#[ignore = "needs Go"]
fn a_go_node_has_its_own_files_and_process_id() {
    let folder = go("go-system");
    let text = folder.run(&format!("orrery run {IDS} --bin ./system"), 0, &[]);
    assert!(!text.contains("Getpid"), "{text}");
    let build = "GOOS=wasip1 GOARCH=wasm go build -trimpath -buildvcs=false -o node.wasm ./system";
    folder.run(
        &format!("{build} && orrery run {IDS} --bin node.wasm"),
        1,
        &["`os.Getpid` gives 3"],
    );
    let calls = ["`path_symlink` cannot be simulated", "`fd_filestat_set_size` fails"];
    folder.run(&format!("orrery run {IDS} --bin 'node.wasm more'"), 1, &calls);
}

#[test]
#[ignore = "needs Go"]
fn a_module_that_cannot_continue_says_why() {
    let folder = go("go-limits");
    folder.run(
        "GOOS=wasip1 GOARCH=wasm go build -trimpath -buildvcs=false -o node.wasm ./styles",
        0,
        &[],
    );
    for (arguments, code, parts) in [
        ("busy' --set turn_limit=50ms", 3, &["never waits", "main.spin, at main.go:"][..]),
        ("hoard' --set memory_limit=100", 3, &["needs more than 100 MiB"]),
        ("read go.mod'", 1, &["exited with code 2", "go.mod: No such file or directory"]),
        ("mute'", 1, &["expected `init_ok`"]),
    ] {
        folder.run(&format!("orrery run {IDS} --bin 'node.wasm {arguments}"), code, parts);
    }
    folder.write("flood/more.go", "package main\nfunc f() { for { missing() } }\n");
    folder.run(&format!("orrery run {IDS} --bin flood"), 2, &["more.go:2:18: undefined: missing"]);
    folder.run(&format!("orrery run {IDS} --bin ./node"), 2, &["package main"]);
}

#[test]
#[ignore = "needs Go"]
fn a_module_with_the_library_keeps_its_roles_and_its_journal() {
    let folder = go("go-library");
    folder.run("cp -R \"$ROOT\"/process/libraries/go/. .", 0, &[]);
    folder.run("orrery run process/election --command ./election", 0, &["leader"]);
}

#[test]
fn a_file_that_is_no_program_for_wasi_is_refused() {
    let folder = Folder::new("no-module", "process/unmodified");
    folder.run(&format!("orrery run {IDS} --bin NODE.WASM"), 2, &["cannot read"]);
    folder.run(
        "orrery run maelstrom/echo --bin NODE.WASM --set real_time=true",
        2,
        &["only in simulated time"],
    );
    for (content, part) in [
        ("(module)", "WebAssembly:"),
        ("\0asm\x01\0\0\0\x01", "loaded"),
        ("\0asm\x01\0\0\0", "`_start`"),
        ("\0asm\x01\0\0\0\x01\x04\x01\x60\0\0\x02\x0a\x01\x04gojs\x01f\0\0", "`gojs.f`"),
    ] {
        folder.write("NODE.WASM", content);
        folder.run(&format!("orrery run {IDS} --bin NODE.WASM"), 2, &[part, "GOOS=wasip1"]);
    }
}

#[test]
#[ignore = "needs Node.js"]
fn timers_promises_dates_and_random_numbers_of_node_js_follow_the_seed() {
    let folder = Folder::new("node js", "process/tests/processes/js");
    // Each run also repeats its turns in new processes, and compares them.
    for style in ["interval", "promises", "busy"] {
        digest(&folder, &format!("{BROADCAST} --bin 'node styles.mjs {style}'"));
    }
    digest(&folder, &format!("{IDS} --bin 'node styles.mjs blocking'"));
    for (style, part) in [
        ("cleared'", "fail  no lost messages"),
        ("throws'", "seen.missing is not a function"),
        ("mute'", "expected `init_ok`"),
    ] {
        folder.run(&format!("orrery run {BROADCAST} --bin 'node styles.mjs {style}"), 1, &[part]);
    }
}

#[test]
#[ignore = "needs Node.js"]
fn a_call_of_node_js_is_simulated_or_named() {
    let folder = Folder::new("node-calls", "process/tests/processes/js");
    for (arguments, code, part) in [
        ("stdin file timers", 0, "pass"),
        ("read write immediates", 0, "pass"),
        ("stream stream readings", 0, "pass"),
        ("socket vector waits", 0, "pass"),
        ("stdin promise channels", 0, "pass"),
        ("stdin stdout", 0, "pass"),
        ("stdin stdout throws", 1, "the clock is wrong"),
        ("stdin stdout forever", 1, "`Atomics.wait` without a timeout cannot be simulated"),
        ("stdin stdout handle", 1, "`fs.promises.open` of stdin cannot be simulated"),
    ] {
        let run = "orrery run maelstrom/echo --node-count 1 --time-limit 2 --turns";
        folder.run(&format!("{run} --bin 'node calls.cjs {arguments}'"), code, &[part]);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn python_keeps_its_search_path() {
    let folder = Folder::new("search-path", "process/unmodified");
    folder.run("mkdir lib && mv flood.py lib", 0, &[]);
    let run = "orrery run maelstrom/broadcast --node-count 2 --time-limit 2 --turns --bin 'python3 -m flood'";
    folder.run(&format!("PYTHONPATH=missing:lib {run}"), 0, &[]);
    folder.run(run, 1, &["No module named flood"]);
}

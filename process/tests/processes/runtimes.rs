//! A node in Go gives the same run whether it is compiled or interpreted. `.ci/release runtimes` runs these tests.

use crate::processes::support::Folder;

const RUN: &str = "orrery run maelstrom/broadcast --node-count 2 --time-limit 3 --nemesis-interval 1 --set settle=1";
const CACHE: &str = "export XDG_CACHE_HOME=\"$PWD/cache\";";

#[test]
#[cfg_attr(not(feature = "wasmtime"), ignore = "needs the feature wasmtime")]
#[cfg_attr(feature = "wasmtime", ignore = "needs Go")]
fn reports_are_equal_on_both_runtimes() {
    let folder = Folder::new("runtimes", "process/unmodified/go");
    folder.run("cp -R \"$ROOT\"/process/tests/processes/go/. .", 0, &[]);
    folder.run(
        "GOOS=wasip1 GOARCH=wasm go build -trimpath -buildvcs=false -o node.wasm ./styles",
        0,
        &[],
    );
    for (arguments, code, part) in [
        ("plain' --nemesis partition", 0, "pass"),
        ("plain' --nemesis kill,pause --seed 2", 0, "restart"),
        ("plain' --set cpu_limit=1 --rate 400", 3, "used up the steps of a run"),
        ("busy' --set turn_limit=50ms", 3, "main.spin, at main.go:"),
        ("hoard' --set memory_limit=100", 3, "needs more than 100 MiB"),
        ("read go.mod'", 1, "exited with code 2"),
        ("mute'", 1, "expected `init_ok`"),
    ] {
        let [interpreted, compiled] = ["interpret", "compile"].map(|runtime| {
            let line = format!("{CACHE} ORRERY_WASM={runtime} {RUN} --bin 'node.wasm {arguments} --json 2>>{runtime}");
            let mut report: serde_json::Value = folder.run(&line, code, &[part, "digest"]).parse().unwrap();
report["wall_ns"].take();
report
        });
        assert_eq!(interpreted, compiled, "{arguments}");
    }
    folder.run(
        "grep compiling compile && ! grep interpreted compile && ! grep compiling interpret",
        0,
        &[],
    );
}

#[test]
#[cfg_attr(not(feature = "wasmtime"), ignore = "needs the feature wasmtime")]
fn processes_share_the_cache_and_nodes_cannot_write_it() {
    let folder = Folder::new("module-cache", "process/unmodified");
    // Its `_start` returns at once.
    let sections = "\x01\x04\x01\x60\0\0\x03\x02\x01\0\x05\x03\x01\0\x01\
                    \x07\x13\x02\x06_start\0\0\x06memory\x02\0\x0a\x04\x01\x02\0\x0b";
    folder.write("node.wasm", &format!("\0asm\x01\0\0\0{sections}"));
    let run = format!("{RUN} --bin node.wasm");
    let compiles = |options| {
        folder
            .run(&format!("{CACHE} {run} {options}"), 1, &["exited with code 0"])
            .contains("compiling")
    };
    folder.run(&format!("ORRERY_WASM=fast {run}"), 2, &["`interpret`"]);
    assert!(!compiles("--set 'readable=[\"node.wasm\"]'"));

    let text = folder.run(
        &format!("{CACHE} for i in 1 2 3 4 5 6; do {run} & done; wait"),
        0,
        &["compiling"],
    );
    assert!(6 <= text.matches("exited with code 0").count() && !text.contains("cannot"), "{text}");
    if orrery_course::grading::gaps().iter().any(|gap| gap.contains("reads")) {
        return assert!(!folder.join("cache").exists());
    }
    let cache = folder.join("cache/orrery/modules");
    folder.write("writer.py", &format!("open('{}/new.code', 'w')", cache.display()));
    folder.run(&format!("{RUN} --turns --bin 'python3 writer.py'"), 1, &["PermissionError"]);
    assert_eq!((cache.read_dir().unwrap().count(), compiles("")), (1, false));
}

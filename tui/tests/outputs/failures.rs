//! The names of saved failures, and what happens to a failure that cannot be saved.

use serde_json::Value as Json;

use super::{FAILING, names, on_full_disk, run};
use crate::support::{Folder, both, err, out};

const SEARCHES: [(&str, i32); 4] = [
    ("shrink mine.toml", 0),
    ("hunt mine.toml", 1),
    ("explore mine.toml --freeze-time --timers 0", 1),
    ("explore mine.toml --timers 0 --find 'send Pong'", 1),
];

#[test]
#[ignore = "needs an optimised build"]
fn a_default_name_replaces_only_equal_content() {
    for (search, code) in SEARCHES {
        let folder = Folder::private();
        folder.write("mine.toml", FAILING);
        let saved_file = || {
            let output = run(&folder, &format!("orrery {search} --json"), code);
            let json: Json = serde_json::from_str(&out(&output)).unwrap();
            json["file"].as_str().unwrap().to_string()
        };
        let first = saved_file();
        assert_eq!(saved_file(), first);
        let edited = format!("# My remark\n{}", folder.read(&first));
        folder.write(&first, &edited);
        assert_eq!(saved_file(), first.replace(".toml", "-2.toml"));
        assert_eq!(folder.read(&first), edited);
        assert_eq!(names(&folder.current).len(), 3);
    }
}

#[test]
fn a_failure_that_cannot_be_saved_is_printed_and_exits_with_1() {
    let folder = Folder::private();
    folder.write("mine.toml", FAILING);
    for (search, _) in SEARCHES {
        let output = run(&folder, &on_full_disk(0, &format!("orrery {search} --json")), 1);
        let json: Json = serde_json::from_str(&out(&output)).unwrap();
        assert!(json["file"].is_null() && out(&output).contains("Pong"), "{search}: {json}");
        assert!(err(&output).contains("cannot write"), "{search}");
    }
    for options in ["--shrink", "--record run.orrery", "--history history.jsonl"] {
        let output = run(&folder, &on_full_disk(0, &format!("orrery run mine.toml {options}")), 1);
        assert!(
            out(&output).contains("Pong") && err(&output).contains("cannot write"),
            "{}",
            both(&output)
        );
    }
    assert_eq!(names(&folder.current), ["mine.toml"]);
}

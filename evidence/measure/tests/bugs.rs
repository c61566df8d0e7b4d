//! What `cargo measure bug-table` writes.

#![cfg(unix)]

use std::fs;
use std::path::Path;
use std::process::Command;

#[test]
fn a_table_that_cannot_be_written_keeps_the_earlier_one() {
    let table = Path::new(env!("CARGO_TARGET_TMPDIR")).join("bug-table.md");
    let _ = fs::remove_file(&table);
    let measure = |limit: &str| {
        let script =
            format!(r#"trap '' XFSZ; ulimit -f {limit}; "$0" bug-table "$1" --only H1 --bases 1"#);
        let mut shell = Command::new("sh");
        shell.args(["-c", &script, env!("CARGO_BIN_EXE_orrery-measure")]).arg(&table);
        shell.output().unwrap()
    };
    assert!(measure("1000").status.success());
    let earlier = fs::read_to_string(&table).unwrap();
    assert!(earlier.contains("H1"), "{earlier}");

    let failed = measure("0");
    assert!(!failed.status.success());
    assert!(String::from_utf8_lossy(&failed.stderr).contains("File too large"), "{failed:?}");
    assert_eq!(fs::read_to_string(&table).unwrap(), earlier);
}

//! No size aborts the program.

use crate::support::{assert_refused, orrery};

#[test]
fn too_many_jobs_are_refused() {
    for command in ["sweep", "hunt", "explore", "compare"] {
        assert_refused(&orrery(&[command, "raft", "--jobs", "100000"]), "4096");
    }
}

#[test]
#[cfg(target_os = "linux")]
#[ignore = "needs an optimised build"]
fn a_run_without_enough_memory_is_unknown() {
    use crate::support::{both, has, scratch};

    let folder = scratch("sizes-memory");
    let limited = |kilobytes: u32, arguments: &str| {
        let script = format!("ulimit -v {kilobytes}; exec \"$0\" run {arguments} --duration 1ms");
        folder.sh().args(["-c", &script, env!("CARGO_BIN_EXE_orrery")]).output().unwrap()
    };
    // Each node has a number for each other node.
    let short = limited(2_000_000, "suzuki-kasami --nodes 50000");
    assert_eq!(short.status.code(), Some(3));
    assert!(has(&both(&short), "memory ran short"), "{}", both(&short));
    assert_eq!(limited(2_000_000, "suzuki-kasami --nodes 5000 -q").status.code(), Some(0));
    // In the unoptimised build, this limit is reached before the first event.
    let at_once = limited(350_000, "multi-paxos --nodes 100000");
    assert_eq!(at_once.status.code(), Some(3), "{}", both(&at_once));
}

//! What ends a machine, and what it then says.

use std::time::Duration;

use orrery_kernel::wire::Record;
use orrery_linux::{Cause, Risk};

use crate::engine::Run;
use crate::folder::Folder;

#[test]
#[ignore = "needs tracing"]
fn a_failed_command_has_its_status() {
    let folder = Folder::new();
    Run::of(folder.spec("exit 3")).assert_end(Cause::CommandFailed(3), &["3"]);
    Run::of(folder.spec("kill -9 $$")).assert_end(Cause::CommandFailed(137), &[]);
}

#[test]
#[ignore = "needs tracing"]
fn an_unknown_call_is_declined_and_named() {
    let folder = Folder::with("deeds");
    let run = Run::of(folder.spec("./deeds unknown"));
    assert_eq!(run.output(), ["Function not implemented", "Invalid argument"]);
    let declined = run.turns.iter().flat_map(|turn| &turn.declined);
    let listed = declined.filter(|it| it.risk != Risk::Routine);
    assert_eq!(
        listed.map(|it| (it.request.as_str(), it.risk)).collect::<Vec<_>>(),
        [("`mq_getsetattr`", Risk::Unknown), ("`prctl(PR_GET_KEEPCAPS)`", Risk::Harmless)]
    );
}

#[test]
#[ignore = "needs tracing"]
fn a_spinning_thread_is_named_with_its_place() {
    let folder = Folder::with("deeds");
    let mut spec = folder.spec("./deeds count");
    spec.spin_limit = Duration::from_millis(100);
    Run::of(spec).assert_end(Cause::Spins, &["deeds", "count_for_ever"]);
}

#[test]
#[ignore = "needs tracing"]
fn processor_time_is_limited() {
    let folder = Folder::with("deeds");
    let mut spec = folder.spec("./deeds compute");
    spec.limits.cpu_seconds = 1;
    Run::of(spec).assert_end(Cause::Limit, &["processor time"]);
}

#[test]
#[ignore = "needs tracing"]
fn memory_and_processes_and_lines_are_limited() {
    let folder = Folder::with("deeds");
    for (deed, word) in [
        ("allocate", "memory"),
        ("store", "memory"),
        ("fork", "processes"),
        ("start", "threads"),
        ("print", "line"),
    ] {
        let run = |amount: u32| {
            let mut spec = folder.spec(&format!("./deeds {deed} {amount}"));
            spec.limits.memory = 8 << 20;
            spec.limits.processes = 8;
            spec.limits.line = 8 << 10;
            Run::of(spec)
        };
        assert_eq!(run(2).end(), None, "{deed}");
        run(24).assert_end(Cause::Limit, &[word]);
    }
}

#[test]
#[ignore = "needs tracing"]
fn the_stored_bytes_of_a_file_are_limited() {
    let folder = Folder::with("deeds");
    for way in 0..3 {
        let mut spec = folder.spec(&format!("./deeds grow {way}"));
        spec.limits.file_size = 1 << 20;
        assert_eq!(Run::of(spec.clone()).output(), ["67108864"]);
        spec.command += "; head -c 2M /dev/zero >> large";
        Run::of(spec).assert_end(Cause::Limit, &["file"]);
    }
}

#[test]
#[ignore = "needs tracing"]
fn the_image_of_a_disk_has_no_zeros() {
    let folder = Folder::with("deeds");
    let run = Run::of(folder.spec("./deeds grow 0; sync . large; echo > unsynced"));
    let run = run.restart(folder.spec("wc -c large"));
    assert_eq!(run.output(), ["67108864 large"]);
    assert!(!run.disk.iter().any(|record| matches!(record, Record::Write { .. })));
}

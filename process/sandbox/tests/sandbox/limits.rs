use orrery_sandbox::{Launch, Limits};

use crate::support::{ending, line, python, shell, start, unisolated};

/// The command reads its input to the end and prints "done", unless it exceeds a limit first.
#[track_caller]
fn assert_exceeds(launch: Launch, limits: Limits, limit: &str) {
    assert_eq!(unisolated(&launch), "done");
    let mut process = start(&Launch { limits, ..launch });
    assert_eq!(ending(&mut process), format!("exceeded its limit of {limit}"));
}

#[test]
#[ignore = "needs /proc"]
fn memory_is_limited_for_all_descendants_together() {
    let script = "import os\nchild = os.fork()\ndata = b'x' * (30 << 20)\nos.read(0, 1)\nif child: print('done')";
    let limits = Limits { memory: 60 << 20, ..Limits::default() };
    assert_exceeds(python(script), limits, "60 MiB of memory");
}

#[test]
#[ignore = "needs /proc"]
fn the_memory_of_the_program_that_starts_a_process_does_not_count() {
    let ballast = vec![1_u8; 200 << 20];
    let limits = Limits { memory: 60 << 20, ..Limits::default() };
    // It keeps the meter running between the other processes.
    let _resident = start(&shell("read line"));
    for _ in 0..100 {
        assert_eq!(line(&mut start(&Launch { limits, ..shell("echo up; read line") })), "up");
    }
    std::hint::black_box(ballast);
}

#[test]
#[ignore = "needs /proc"]
fn processes_are_limited() {
    let limits = Limits { processes: 4, ..Limits::default() };
    assert_exceeds(shell("cat | cat | cat | cat; echo done"), limits, "4 processes and threads");
}

#[cfg(target_os = "linux")]
#[test]
#[ignore = "needs root"]
fn the_kernel_stops_a_burst_of_processes_under_root() {
    let mut launch =
        python("import os\nfor _ in range(8): os.fork() or os._exit(0)\nprint('done')");
    launch.limits.processes = 2;
    assert_eq!(unisolated(&launch), "done");
    ending(&mut start(&launch));
}

#[test]
fn file_size_is_limited() {
    let limits = Limits { file_size: 1024, ..Limits::default() };
    assert_exceeds(shell("printf %4096s x >file; echo done"), limits, "1 KiB for a file");
}

#[test]
#[ignore = "needs /proc"]
fn cpu_time_is_limited_and_renewed() {
    let mut launch = python(
        "import sys, time\nfor total in sys.stdin:\n while time.process_time() < float(total): pass\n print('done')",
    );
    launch.limits.cpu_seconds = 1;
    let mut process = start(&launch);
    process.send("0.7");
    assert_eq!(line(&mut process), "done");
    process.reset();
    process.send("1.2");
    assert_eq!(line(&mut process), "done");
    process.send("30");
    assert_eq!(ending(&mut process), "exceeded its limit of 1 s of CPU time");
}

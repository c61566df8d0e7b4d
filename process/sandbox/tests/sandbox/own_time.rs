use std::time::{Duration, Instant};

use orrery_sandbox::internal::{Allowance, Stopwatch};
use orrery_sandbox::{Process, Silence};

use crate::support::{line, python, shell, start};

const LIMIT: Duration = Duration::from_millis(300);

fn receive(process: &mut Process, stopwatch: &Stopwatch) -> Result<String, Silence> {
    let end = Instant::now() + Duration::from_mins(10);
    Allowance::new(LIMIT, Some(end), Some(stopwatch)).receive(process)
}

#[test]
#[ignore = "needs /proc"]
fn computing_and_sleeping_use_up_an_allowance() {
    for script in ["while :; do :; done", "sleep 600", "sh -c 'while :; do :; done'; echo done"] {
        let stopwatch = Stopwatch::default();
        let result = receive(&mut start(&shell(script)), &stopwatch);
        assert!(matches!(result, Err(Silence::Timeout { .. })), "{script}: {result:?}");
        assert!(stopwatch.total() >= LIMIT, "{script}");
    }
}

#[test]
#[ignore = "needs /proc"]
fn waiting_for_the_machine_does_not() {
    // The parent waits in the kernel until its child has opened the pipe, and a writer comes only after a second.
    let script = "import os, subprocess
os.mkfifo('pipe')
subprocess.Popen(['sh', '-c', 'read -r _; sleep 1; : >pipe'])
print('ready', flush=True)
os.posix_spawnp('true', ['true'], os.environ, file_actions=[(os.POSIX_SPAWN_OPEN, 0, 'pipe', os.O_RDONLY, 0)])
print('done')";
    let mut process = start(&python(script));
    assert_eq!(line(&mut process), "ready");
    process.send("");
    assert_eq!(receive(&mut process, &Stopwatch::default()).unwrap(), "done");
}

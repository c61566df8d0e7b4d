//! The progress files of sweeps and hunts.

use super::{run, shell};
use crate::support::{Folder, assert_refused, err};

#[test]
fn the_command_that_merge_proposes_continues_the_sweep() {
    let folder = Folder::private();
    folder.write("my.plan.toml", "format = 1\nscenario = 'ping/hello'\nseed = 7\nplan = []\n");
    for arguments in [
        "ping --nodes 4",
        "my.plan.toml --set resend=50ms",
        "ping/hello --set 'check.stats=[\"messages\"]' --plot events",
    ] {
        let sweep = format!("orrery sweep {arguments} --seeds 0..3 --progress whole");
        run(&folder, &format!("rm -f whole; {sweep}; head -n 2 whole >'a part'"), 0);
        let refusal = err(&run(&folder, "orrery merge 'a part'", 2));
        let proposed = refusal.split('`').nth(1).expect(&refusal);
        // It begins as the user has started the program, which may be one with protocols of their own.
        assert!(proposed.contains(env!("CARGO_BIN_EXE_orrery")), "{proposed}");
        run(&folder, &format!("{proposed}; cmp whole 'a part'"), 0);
    }
}

#[test]
fn merge_replaces_no_runs_that_it_lacks() {
    let folder = Folder::private();
    let script = "orrery sweep ping/hello --seeds 0..2 --progress first
        orrery sweep ping/hello --seeds 2..4 --progress second
        orrery sweep ping/lossy --seeds 0..2 --progress other
        orrery merge first --out merged && orrery merge first second --out merged";
    run(&folder, script, 0);
    assert_refused(&shell(&folder, "orrery merge first --out other"), "is a sweep of `ping/lossy`");
    assert_refused(&shell(&folder, "orrery merge first --out merged"), "covers the seeds 0..4");
}

#[test]
fn two_hunts_cannot_share_a_progress_file() {
    let folder = Folder::private();
    let hunt = "hunt ping/hello --jobs 1 --quiet --progress progress";
    let mut first = folder.program().args(hunt.split(' ')).args(["--time", "60s"]).spawn().unwrap();
    let id = first.id();
    let wait = format!("until [ -s progress ]; do kill -0 {id} || exit 1; sleep 0.02; done");
    let second = shell(&folder, &format!("{wait}; orrery {hunt} --events 1"));
    first.kill().and_then(|()| first.wait()).unwrap();
    assert_refused(&second, "another process is writing to progress");
    run(&folder, &format!("orrery {hunt} --events 1"), 3);
}

//! What a machine says about itself, what a power failure leaves of its files, and what the seed draws.

use std::collections::BTreeSet;

use crate::engine::Run;
use crate::folder::Folder;

#[test]
#[ignore = "needs tracing"]
fn all_calls_agree_on_the_mounts() {
    let folder = Folder::with("machine");
    assert_eq!(
        Run::of(folder.spec("./machine mounts")).output(),
        [
            "/ ef53",
            "/dev 1021994",
            "/dev/shm 1021994",
            "/proc 9fa0",
            "/run 1021994",
            "/sys 62656572"
        ]
    );
}

#[test]
#[ignore = "needs tracing"]
fn only_the_disk_survives_a_power_failure() {
    let folder = Folder::new();
    let each = "for file in /dev/shm/a /var/run/a /running /tmp/a";
    let run = Run::of(folder.spec(&format!("{each}; do echo > $file; done; sync")));
    let run = run.restart(folder.spec(&format!("{each}; do test -s $file && echo $file; done")));
    assert_eq!(run.output(), ["/running", "/tmp/a"]);
}

#[test]
#[ignore = "needs tracing"]
fn the_timeout_of_a_socket_lasts_whole_ticks() {
    let folder = Folder::with("ticks");
    // Linux refuses a whole second of microseconds, and a negative number. The earlier timeout stays.
    let run = Run::of(folder.spec("./ticks 10 4000 4001 1000000 -1"));
    let each: Vec<_> = run.output().iter().map(|it| it.parse::<u32>().unwrap() / 100).collect();
    assert_eq!(each, [4, 4, 8, 8, 8]);
}

#[test]
#[ignore = "needs tracing"]
fn a_sparse_file_may_be_long() {
    let folder = Folder::with("machine");
    let run = Run::of(folder.spec("./machine sparse"));
    assert!(run.output().is_empty());
    assert_eq!(run.restart(folder.spec("tail -c 4 sparse; echo")).output(), ["tail"]);
}

#[test]
#[ignore = "needs tracing"]
fn a_sync_covers_the_pages_of_its_range() {
    let folder = Folder::with("machine");
    for (way, kept) in [
        ("page", "b."),
        ("regions", "bc."),
        ("write", "bd."),
        ("append", "bd."),
        ("hint", "."),
        ("whole", "abc."),
    ] {
        let run = Run::of(folder.spec(&format!("./machine sync {way}")));
        let run = run.restart(folder.spec(&format!("tr -cd a-z < {way}; echo .")));
        assert_eq!(run.output(), [kept], "{way}");
    }
}

#[test]
#[ignore = "needs tracing"]
fn a_tick_can_fall_between_any_two_readings() {
    let folder = Folder::with("machine");
    for seed in 0..6 {
        let run = Run::with(folder.spec("./machine ticks"), seed, vec![]);
        assert!(run.output().concat().parse::<u32>().unwrap() < 200, "{:?}", run.output());
    }
}

#[test]
#[ignore = "needs tracing"]
fn readings_of_the_clock_take_little_time() {
    let folder = Folder::with("machine");
    let millis = Run::of(folder.spec("./machine readings")).output().concat();
    assert!((10..200).contains(&millis.parse::<u32>().unwrap()), "{millis}");
}

#[test]
#[ignore = "needs tracing"]
fn the_seed_draws_the_start_and_the_order_of_a_folder() {
    let folder = Folder::new();
    let mut starts = BTreeSet::new();
    let mut orders = BTreeSet::new();
    for seed in 0..3 {
        let run = Run::with(folder.spec("ls -Um real; ls -Um real"), seed, vec![]);
        assert_eq!(run.output()[0], run.output()[1]);
        assert!(run.turns[0].lines.is_empty());
        starts.insert(run.turns[0].sleep);
        orders.insert(run.output().concat());
    }
    assert_eq!([starts.len(), orders.len()], [3, 3]);
}

#[test]
#[ignore = "needs tracing"]
fn only_long_messages_split_within_a_machine() {
    let folder = Folder::with("machine");
    assert_eq!(Run::of(folder.spec("./machine receive 9000")).output(), ["16"]);
    assert_ne!(Run::of(folder.spec("./machine receive 70000")).output(), ["16"]);
}

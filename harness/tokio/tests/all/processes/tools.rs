//! Shrinking, saved failures, hunts and steps back, on a program with threads and a blocking `main`.

use std::fs::File;
use std::io::Write;
use std::sync::Mutex;

use orrery_run::protocol::kernel;
use orrery_tokio::prelude::*;

use crate::support::{assert_has, message};

/// Hands out ascending numbers. Its configuration says whether it syncs.
struct Tickets;

impl App for Tickets {
    type Config = bool;
    type Operation = ();
    type Output = u64;
    type View = u64;

    fn blocking_main(host: Host<Self>) -> Result {
        static LAST: Mutex<u64> = Mutex::new(0);
        let file = File::options().append(true).create(true).open("tickets")?;
        File::open("/")?.sync_all()?;
        // The view needs a lock that is held during a sync.
        host.show_blocking(|| *LAST.lock().unwrap());
        host.answer_blocking(|()| {
            let mut last = LAST.lock().unwrap();
            (&file).write_all(b"x")?;
            if *host.config() {
                file.sync_all()?;
            }
            *last = file.metadata()?.len();
            println!("sold {last}");
            Ok(*last)
        })
    }
}

fn tickets(syncs: bool) -> PropertyTest<Isolated<Tickets>> {
    orrery_tokio::sweep_processes::<Tickets>(syncs)
        .nodes(1)
        .clients(1, Just(()))
        .faults(faults::none().and(Crash).down_at_most(1))
        .faults_for(secs(1))
        .always("tickets ascend", |w| {
            w.history().answered().map(|it| it.output).is_sorted_by(|a, b| a < b)
        })
}

#[test]
fn the_right_program_passes_although_most_crashes_meet_unsynced_data() {
    // About two thirds of the crashes meet unsynced data. A run has about five crashes, so a small sample can fall below a half.
    let probes = tickets(true).faults_for(secs(5)).run(0..50).probes;
    let unsynced =
        probes[kernel::UNSYNCED_KILL].times + probes[kernel::UNSYNCED_POWER_FAILURE].times;
    assert!(
        unsynced > probes.get(kernel::SYNCED_CRASH).map_or(0, |crashes| crashes.times),
        "{probes:?}"
    );
}

#[test]
fn a_missing_sync_is_found_by_a_hunt_and_is_shrunk_and_saved() {
    let found = message(|| tickets(false).hunt(20_000));
    let again = message(|| tickets(false).run(0..1));
    std::fs::remove_dir_all("tests/all/processes/tools.failures").expect("the run was saved");
    assert_has(&found, &["tickets ascend", "The hunt found it", "crash n1"]);
    assert_eq!(found.matches("answer c1.").count(), 2, "{found}");
    assert_has(&again, &["tickets ascend", "The saved failure still fails"]);
}

#[test]
fn a_session_shows_what_was_printed_and_steps_back() {
    let (subject, case) = tickets(true).faults(faults::none()).built();
    let mut session = subject.open(&case).unwrap();
    let mut effects =
        (1..=20).filter_map(|event| session.row(event)).flat_map(|row| row.effect_lines());
    assert!(effects.any(|effect| effect == "print sold 1"));
    let mut state_at = |event| {
        session.seek(event).unwrap();
        format!("{:?}", session.view().nodes[0].state)
    };
    let forth: Vec<String> = (1..=20).map(&mut state_at).collect();
    assert!(forth.iter().rev().cloned().eq((1..=20).rev().map(state_at)));
    assert_ne!(forth[0], forth[19]);
}

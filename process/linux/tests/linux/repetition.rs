//! A seed decides all that a program can observe.

use crate::engine::Run;
use crate::folder::Folder;

#[test]
#[ignore = "needs tracing"]
fn two_runs_are_equal_even_in_different_folders() {
    let one = Folder::with("observer");
    let other = Folder::with("observer");
    let run = Run::of(one.spec("./observer"));
    let again = Run::of(other.spec("./observer"));
    assert_eq!(run.output().last(), Some(&"race ends with 0"));
    for (line, repeated) in run.output().into_iter().zip(again.output()) {
        assert_eq!(line, repeated);
    }
    assert!(run.turns == again.turns);

    let mut spec = one.spec("./observer");
    spec.shows_calls = true;
    assert_eq!(Run::of(spec.clone()).output(), run.output());

    let reseeded = Run::with(spec, 2, vec![]);
    for name in ["from_call", "from_device", "from_start", "order"] {
        let [first, second] =
            [&run, &reseeded].map(|run| run.output().into_iter().find(|line| line.contains(name)));
        assert_ne!(first, second);
    }
}

#[test]
#[ignore = "needs tracing"]
fn a_loop_that_changes_nothing_waits_and_repeats() {
    let folder = Folder::with("spinner");
    let mut spec = folder.spec("./spinner");
    spec.shows_calls = true;
    let run = Run::of(spec.clone());
    assert!(run.output().concat().starts_with("done"), "{:?}", run.end());
    assert!(Run::of(spec).turns == run.turns);

    let mut spec = folder.spec("./spinner counting");
    spec.spin_limit = std::time::Duration::from_millis(100);
    Run::of(spec).assert_end(orrery_linux::Cause::Spins, &["main"]);
}

#[test]
#[ignore = "needs tracing"]
fn busy_threads_do_not_keep_a_lock_from_others() {
    let folder = Folder::with("contention");
    for arguments in ["1 0", "1 1", "3 1"] {
        let run = Run::of(folder.spec(&format!("./contention {arguments}")));
        let millis: u32 = run.output().concat().parse().unwrap();
        assert!(millis <= 40, "{arguments}: {millis} simulated milliseconds");
    }
}

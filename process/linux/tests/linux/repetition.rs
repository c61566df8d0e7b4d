//! A seed decides all that a program can observe.

use crate::engine::Run;
use crate::folder::Folder;

#[test]
fn two_runs_are_equal_even_in_different_folders() {
    let (Some(one), Some(other)) = (Folder::with("observer"), Folder::with("observer")) else {
        return;
    };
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

//! Histories whose explanations once showed too little or too much, each with a valid variant.

use orrery_check::model::Model;
use orrery_check::{Entry, EntryKind, History, OperationId, kv, register, semaphore, set};

use super::agree::{HistoryOf, agree};

/// Process, time of invocation, time of response, arguments, and the result if it is known.
type Told<M> = (u64, u64, u64, <M as Model>::Input, Option<<M as Model>::Output>);

fn history<M: Model>(told: Vec<Told<M>>) -> HistoryOf<M> {
    let mut entries = Vec::new();
    for (number, (process, from, to, input, output)) in (0..).zip(told) {
        let id = OperationId(number);
        let end = output.map_or(EntryKind::Info, EntryKind::Ok);
        entries.push((from, Entry::new(process, id, from, EntryKind::Invoke(input))));
        entries.push((to, Entry::new(process, id, to, end)));
    }
    entries.sort_by_key(|(time, _)| *time);
    History::from_entries(entries.into_iter().map(|(_, entry)| entry)).unwrap()
}

/// An operation on a store, and its result if it is known.
type Asked = (kv::Input, Option<kv::Output>);

/// Checks that the history which `tell` makes of the right value is valid, and that the one which
/// it makes of the wrong value is not. The explanation must be right and minimal.
fn differ<M: Model + Clone, A>(model: &M, [right, wrong]: [A; 2], tell: impl Fn(A) -> Vec<Told<M>>)
where
    M::Input: Clone,
    M::Output: Clone,
{
    assert!(agree(model, &history::<M>(tell(right)), false));
    assert!(!agree(model, &history::<M>(tell(wrong)), false));
}

/// If an operation was open when the contradiction appeared, its result has to be explained, too.
#[test]
fn a_swap_that_returned_later_has_its_source() {
    use register::{Input, Output};
    let swap = |expected, new| Input::Cas { expected, new };
    differ(&register::Model { initial: Some(0_u64) }, [3, 6], |invoked| {
        vec![
            (0, 1, 5, swap(2, 4), Some(Output::Swapped(true))),
            (2, 2, 7, swap(7, 2), Some(Output::Swapped(true))),
            (3, invoked, 10, Input::Write(7), Some(Output::Written)),
        ]
    });
}

#[test]
fn reads_of_a_set_have_their_elements() {
    use set::{Input, Output};
    let all = |elements: &[u64]| Some(Output::All(elements.iter().copied().collect()));
    differ(&set::Model::new(), [[1, 3].as_slice(), &[1]], |last| {
        vec![
            (0, 2, 7, Input::Add(1), Some(Output::Done)),
            (1, 3, 6, Input::Read, all(&[1, 3])),
            (2, 4, 5, Input::Add(3), None),
            // While this operation is open, elements are known by their additions. Its result ends that.
            (5, 9, 12, Input::Add(5), Some(Output::Found(false))),
            (0, 10, 11, Input::Read, all(last)),
        ]
    });
    differ(&set::Model::new(), [[1, 2].as_slice(), &[2]], |last| {
        vec![
            (1, 0, 5, Input::Read, all(&[1, 2])),
            (0, 1, 3, Input::Remove(2), Some(Output::Done)),
            (2, 2, 6, Input::Add(2), Some(Output::Found(false))),
            (3, 4, 9, Input::Add(1), None),
            // The same operation as before, but too late for the first read.
            (2, 7, 8, Input::Add(2), Some(Output::Done)),
            (4, 10, 11, Input::Read, all(last)),
        ]
    });
    differ(&set::Model::new(), [[1, 2].as_slice(), &[2]], |last| {
        vec![
            (1, 0, 5, Input::Add(1), Some(Output::Found(false))),
            (2, 1, 6, Input::Add(1), Some(Output::Found(false))),
            (0, 2, 3, Input::Remove(1), Some(Output::Found(true))),
            (0, 4, 9, Input::Add(2), Some(Output::Found(false))),
            (2, 7, 8, Input::Read, all(last)),
        ]
    });
}

#[test]
fn what_came_later_explains_nothing_in_a_set() {
    use set::{Input, Output};
    differ(&set::Model::<u64>::new(), [false, true], |was_there| {
        vec![
            (1, 0, 3, Input::Add(2), Some(Output::Found(was_there))),
            (0, 2, 5, Input::Remove(2), Some(Output::Found(true))),
            (1, 4, 7, Input::Add(2), Some(Output::Found(false))),
        ]
    });
}

/// With a single release, three holders of a lock are one too many. A fourth one adds nothing.
#[test]
fn a_lock_is_held_too_often() {
    use semaphore::{Input, Output};
    differ(&semaphore::Model::mutex(), [2, 4], |acquired| {
        let acquires = (0..acquired).map(|process| {
            (process, 2 * process + 1, 2 * process + 4, Input::Acquire(1), Some(Output::Done))
        });
        [(9, 0, 6, Input::Release(1), None)].into_iter().chain(acquires).collect()
    });
}

/// After a deletion, appends can make any text for which they have the letters, and no other.
#[test]
fn a_text_that_nobody_can_have_made_needs_no_deletion() {
    use kv::{Input, Output};
    let append = |value| (Input::append("x", value), Some(Output::Written));
    let (deletes, deleted) = (Input::Delete { key: "x".to_owned() }, Some(Output::Deleted(true)));
    let story = |told: Vec<(u64, u64, u64, Asked)>| {
        let whole = |(process, from, to, (input, output))| (process, from, to, input, output);
        told.into_iter().map(whole).collect()
    };
    let delete = || (deletes.clone(), deleted.clone());
    let get = |value| (Input::get("x"), Some(value));
    let model = kv::From { initial: Some("a".to_owned()) };
    differ(&model, ["a", ""].map(Output::value), |last| {
        story(vec![
            (2, 0, 3, delete()),
            (1, 1, 5, delete()),
            (0, 2, 6, append("ab")),
            (2, 4, 8, (append("a").0, None)),
            (1, 7, 9, get(last)),
        ])
    });
    differ(&model, [Output::absent(), Output::value("b")], |last| {
        story(vec![
            (2, 0, 7, append("ab")),
            (1, 1, 3, get(Output::value("a"))),
            (0, 2, 6, delete()),
            (1, 4, 5, delete()),
            (0, 8, 9, get(last)),
        ])
    });
    differ(&model, ["aa", "ba"].map(Output::value), |first| {
        story(vec![
            (1, 0, 3, append("a")),
            (0, 1, 4, get(first)),
            (2, 2, 7, delete()),
            (0, 5, 8, (append("ab").0, None)),
            (1, 6, 9, delete()),
        ])
    });
    differ(&kv::Model, [Output::absent(), Output::value("c")], |last| {
        story(vec![
            (1, 0, 2, append("a")),
            (2, 1, 4, delete()),
            (1, 3, 6, append("a")),
            (3, 5, 7, delete()),
            (3, 8, 9, get(last)),
        ])
    });
}

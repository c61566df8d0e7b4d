//! Long histories need no recursion, no quadratic work and few steps.

use orrery_check::kv::{self, Input, Output};
use orrery_check::{
    Budget, Entry, EntryKind, Finding, History, HistoryBuilder, Model, OperationId, Report,
    Witness, bag, container, linearizability, register, set,
};

/// Returns a run of `count` operations by 5 clients on `keys` keys. One in 500 has an unknown outcome.
/// Each operation takes effect 50 time units after its invocation, and returns up to 100 later.
fn run(count: u64, keys: u64, stale_at: Option<u64>) -> History<Input, Output> {
    let mut values = vec![None; keys as usize];
    let mut random = 1u64;
    let mut next = || {
        // Knuth's linear congruential generator. Its high bits are random enough here.
        random =
            random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        random >> 33
    };
    let mut clients: Vec<(u64, u64)> = (0..5).map(|id| (id * 7, id)).collect();
    let mut entries = Vec::new();
    for number in 0..count {
        clients.sort_unstable();
        let (from, process) = clients[0];
        let key = next() % keys;
        let is_write = next() % 2 == 0;
        let name = format!("k{key}");
        let (input, output) = if is_write {
            (Input::put(name, number.to_string()), Output::Written)
        } else {
            (Input::get(name), Output::Value(values[key as usize].clone()))
        };
        let is_info = is_write && next() % 250 == 0;
        if is_write && !(is_info && next() % 2 == 0) {
            values[key as usize] = Some(number.to_string());
        }
        let is_stale = stale_at.is_some_and(|stale| number >= stale) && !is_write;
        let output = if is_stale { Output::absent() } else { output };
        let to = from + 60 + next() % 100;
        let id = OperationId(number);
        entries.push((from, Entry::new(process, id, from, EntryKind::Invoke(input))));
        let kind = if is_info { EntryKind::Info } else { EntryKind::Ok(output) };
        entries.push((to, Entry::new(process, id, to, kind)));
        clients[0] = (to + 1 + next() % 50, if is_info { process + 5 } else { process });
    }
    entries.sort_by_key(|(time, _)| *time);
    History::from_entries(entries.into_iter().map(|(_, entry)| entry)).unwrap()
}

/// Operations take effect in the order of their invocations, so the search rarely backtracks.
#[test]
fn long_histories_take_few_steps() {
    for (count, keys) in [(5_000, 10), (5_000, 1), (20_000, 1), (20_000, 1_000)] {
        let history = run(count, keys, None);
        let report = linearizability::check(&history, &kv::Model, Budget::default());
        let Finding::Holds(Witness::Orders(witness)) = &report.finding else { panic!("{report}") };
        assert_eq!(witness.recheck(&history, &kv::Model), Ok(()));
        assert!(report.steps < 60 * count, "{report}");
    }
}

#[test]
fn a_violation_in_a_long_history_is_explained_in_a_few_operations() {
    for (count, keys) in [(5_000, 10), (5_000, 1), (20_000, 100)] {
        let history = run(count, keys, Some(count * 4 / 5));
        let report = linearizability::check(&history, &kv::Model, Budget::default());
        let Finding::Violated(explanation) = &report.finding else { panic!("{report}") };
        assert!(explanation.is_minimal);
        assert_eq!(explanation.window.len(), 2, "{explanation}");
    }
}

#[test]
fn the_report_is_the_same_with_any_number_of_threads() {
    for stale_at in [None, Some(1_000)] {
        let history = run(2_000, 50, stale_at);
        let one = linearizability::check(&history, &kv::Model, Budget::default());
        for threads in 1..=4 {
            let threads = threads.try_into().unwrap();
            let other = linearizability::check_on(threads, &history, &kv::Model, Budget::default());
            assert_eq!(format!("{other:?}"), format!("{one:?}"));
        }
    }
}

/// Judges operations that follow each other, each by its own process. An operation without a
/// result has an unknown outcome.
fn one_by_one<M: Model>(
    model: &M,
    operations: impl IntoIterator<Item = (M::Input, Option<M::Output>)>,
) -> Report {
    let mut history = HistoryBuilder::new();
    for (process, (input, output)) in (0u64..).zip(operations) {
        let id = history.invoke(process, 2 * process, input).unwrap();
        match output {
            Some(output) => history.ok(id, 2 * process + 1, output).unwrap(),
            None => history.info(id, 2 * process + 1).unwrap(),
        }
    }
    linearizability::check(&history.finish(), model, Budget::default())
}

fn shown(report: &Report) -> usize {
    let Finding::Violated(explanation) = &report.finding else { panic!("{report}") };
    assert!(explanation.is_minimal, "{explanation}");
    explanation.window.len()
}

/// Each value is written thousands of times. Only real time limits which of these writes a read may have seen.
#[test]
fn a_few_values_written_again_and_again_are_explained_by_the_last_ones() {
    use register::{Input, Output};
    let count = 20_000;
    let operations = (0..count).map(|number| {
        let value = number / 2 % 5;
        let stale = u64::from(number == count - 1);
        match number % 2 {
            0 => (Input::Write(value), Some(Output::Written)),
            _ => (Input::Read, Some(Output::Value(Some((value + 4 * stale) % 5)))),
        }
    });
    assert_eq!(shown(&one_by_one(&register::Model { initial: None }, operations)), 3);
}

/// At the full size, a new state for each operation would take a gigabyte.
#[test]
#[ignore = "needs an optimised build"]
fn objects_may_be_large() {
    use container::{Input, Order, Output};
    let count = crate::sample(2_000_u64, 10_000);
    let adds = (0..count).map(|element| (set::Input::Add(element), Some(set::Output::Done)));
    let read = |from| (set::Input::Read, Some(set::Output::All((from..count).collect())));
    assert!(one_by_one(&set::Model::new(), adds.clone().chain([read(0)])).holds());
    assert_eq!(shown(&one_by_one(&set::Model::new(), adds.chain([read(0), read(1)]))), 2);

    let puts = (0..count).map(|element| (Input::Put(element), Some(Output::Done)));
    let take = |element| (Input::Take, Some(Output::Taken(Some(element))));
    let takes = puts.clone().chain([take(0)]);
    assert!(one_by_one(&container::Model::new(Order::Fifo), takes.clone()).holds());
    assert!(one_by_one(&bag::model(), takes).holds());
    let takes = puts.chain([take(0)]);
    assert!(shown(&one_by_one(&container::Model::new(Order::Lifo), takes)) <= 4);
}

/// Every tenth take has an unknown outcome, and every other one of these took something.
#[test]
fn takes_of_unknown_outcome_took_what_is_gone() {
    use container::{Input, Order, Output};
    let operations = (0..2_000u64).flat_map(|number| {
        let answer = (number % 20 != 0).then_some(Output::Taken(Some(number)));
        let lost = (number % 20 == 10).then_some((Input::Take, None));
        [(Input::Put(number), Some(Output::Done)), (Input::Take, answer)].into_iter().chain(lost)
    });
    let empty = [(Input::Take, Some(Output::Taken(None)))];
    let operations = operations.chain(empty);
    for order in [Order::Fifo, Order::Lifo] {
        let report = one_by_one(&container::Model::new(order), operations.clone());
        assert!(report.holds(), "{order:?}: {report}");
    }
    assert!(one_by_one(&bag::model(), operations).holds());
}

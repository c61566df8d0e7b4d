//! Histories in which every value is written once are judged without search, whatever their
//! length. The verdicts must agree with those of a search.

use orrery_check::linearizability::{Refusal, Stream};
use orrery_check::model::Model;
use orrery_check::{
    Budget, Entry, EntryKind, Finding, History, OperationId, bag, container, counter,
    linearizability, register, set,
};

use crate::entries::owned;
use crate::plain::Plain;
use crate::random::Random;

type HistoryOf<M> = History<<M as Model>::Input, <M as Model>::Output>;

/// An operation that is invoked in a state, with its result there. `None` stands for an unknown outcome.
type Asked<M> = (<M as Model>::Input, Option<<M as Model>::Output>);
type Ask<'a, M> = dyn Fn(&mut Random, u64, &<M as Model>::State) -> Asked<M> + 'a;

/// How a history is generated.
#[derive(Clone, Copy, Debug)]
struct Size {
    seed: u64,
    operations: u64,
    clients: u64,
    /// One result in this number is changed. 0 means none.
    lies: u64,
}

/// Returns a history in which everything takes effect inside its interval. `lie` changes a result.
fn history<M: Model>(
    model: &M,
    size: Size,
    ask: &Ask<'_, M>,
    lie: &dyn Fn(&mut Random, M::Output) -> M::Output,
) -> HistoryOf<M> {
    let mut random = Random(size.seed.wrapping_mul(0x9e37_79b9_7f4a_7c15));
    random.below(2);
    let mut free: Vec<(u64, u64)> = (0..size.clients).map(|client| (client, client)).collect();
    // (takes effect, invoked, returns, client); no two moments are equal.
    let mut plans = Vec::new();
    for number in 0..size.operations {
        let (place, &(from, client)) =
            free.iter().enumerate().min_by_key(|(_, free)| **free).unwrap();
        let effect = from + 1 + random.below(5_000);
        let returned = effect + 1 + random.below(5_000);
        free[place].0 = returned + 1 + random.below(500);
        let moment = |time: u64, which: u64| time * 3 * size.operations + 3 * number + which;
        plans.push((moment(effect, 1), moment(from, 0), moment(returned, 2), client));
    }
    plans.sort_unstable();
    let (mut state, mut entries) = (model.initial(), Vec::new());
    let mut lives = vec![0; size.clients as usize];
    for (number, (_, invoked, returned, client)) in (0..).zip(plans) {
        let (input, output) = ask(&mut random, number, &state);
        state = model.step(&state, &input, output.as_ref()).expect("the right answer");
        let life = &mut lives[client as usize];
        let process = client + size.clients * *life;
        let kind = match output {
            None => {
                *life += 1;
                EntryKind::Info
            }
            Some(output) if size.lies > 0 && random.below(size.lies) == 0 => {
                EntryKind::Ok(lie(&mut random, output))
            }
            Some(output) => EntryKind::Ok(output),
        };
        let id = OperationId(number);
        entries.push((invoked, process, id, EntryKind::Invoke(input)));
        entries.push((returned, process, id, kind));
    }
    entries.sort_by_key(|(time, ..)| *time);
    let entry = |(time, process, id, kind)| Entry::new(process, id, time, kind);
    History::from_entries(entries.into_iter().map(entry)).unwrap()
}

/// Judges long valid histories. The checker must look at each operation only once.
fn without_search<M: Model>(model: &M, ask: &Ask<'_, M>) {
    for (operations, clients) in [(40, 3), (100, 5), (300, 10), (1_000, 30)] {
        for seed in 0..crate::sample(3, 20) {
            let size = Size { seed, operations, clients, lies: 0 };
            let history = history(model, size, ask, &|_, output| output);
            let report = linearizability::check(&history, model, Budget::default());
            assert!(report.holds(), "{size:?}: {report}");
            assert_eq!(report.steps, operations, "{size:?} was searched");
        }
    }
}

/// Returns the entry at which a stream refuses the history, or why the verdict is unknown.
fn refused_at<M>(model: M, history: &HistoryOf<M>) -> Result<Option<usize>, &'static str>
where
    M: Model<Output: Clone>,
{
    let mut stream = Stream::new(model);
    match owned(history).find_map(|entry| stream.push(entry).err()) {
        None => Ok(None),
        Some(Refusal::Violated { position, .. }) => Ok(Some(position)),
        Some(Refusal::Unknown { reason, .. }) => Err(reason),
        Some(Refusal::NotAHistory(error)) => panic!("{error}"),
    }
}

/// Judges histories of `least` or some more operations, with a few wrong results. Compares the
/// verdicts with plain search.
fn as_search_finds<M: Model + Clone>(
    model: &M,
    ask: &Ask<'_, M>,
    lie: &dyn Fn(&mut Random, M::Output) -> M::Output,
    least: u64,
) {
    let cases = crate::cases(3_000_u64);
    let mut violated = 0;
    for seed in 0..cases {
        let (operations, clients) = (least + seed % 11, 2 + seed % 3);
        let history = history(model, Size { seed, operations, clients, lies: 8 }, ask, lie);
        let report = linearizability::check(&history, model, Budget::default());
        let plain = linearizability::decide(&history, &Plain(model.clone()), Budget::default());
        assert_eq!(Some(crate::is_valid(&report)), plain, "{report}\n{history:?}");
        assert_eq!(report.steps, operations, "it was searched: {report}\n{history:?}");
        violated += u64::from(report.is_violated());
    }
    assert!((cases / 10..cases * 29 / 30).contains(&violated), "{violated} were violated");
}

mod containers {
    use super::*;
    use container::{Input, Model, Order, Output};

    fn ask(
        random: &mut Random,
        number: u64,
        state: &[u64],
        order: Order,
    ) -> (Input<u64>, Option<Output<u64>>) {
        if random.below(2) == 0 {
            let is_told = random.below(40) > 0;
            return (Input::Put(number), is_told.then_some(Output::Done));
        }
        let next = match order {
            Order::Fifo => state.first(),
            Order::Lifo => state.last(),
        };
        (Input::Take, Some(Output::Taken(next.copied())))
    }

    /// Another value is taken, or none. Other operations may take the same value.
    fn lie(random: &mut Random, output: Output<u64>) -> Output<u64> {
        match output {
            Output::Taken(_) => {
                let taken = random.below(12);
                Output::Taken((taken > 1).then_some(taken))
            }
            Output::Done | Output::Drained(_) => output,
        }
    }

    #[test]
    #[ignore = "needs an optimised build"]
    fn queues() {
        let model = Model::new(Order::Fifo);
        let ask =
            |random: &mut Random, number, state: &Vec<u64>| ask(random, number, state, Order::Fifo);
        without_search(&model, &ask);
        as_search_finds(&model, &ask, &lie, 4);
    }
    /// Judges entry by entry, with some puts and takes of unknown outcome. The history must be
    /// refused at the same entry as by a search.
    fn as_searched(order: Order) {
        let model = Model::new(order);
        let ask = |random: &mut Random, number, state: &Vec<u64>| {
            let (input, output) = ask(random, number, state, order);
            (input, output.filter(|_| random.below(12) > 0))
        };
        let (mut violated, mut last) = (0, 0);
        let cases: u64 = crate::cases(4_000);
        for seed in 0..cases {
            let size = Size { seed, operations: 6 + seed % 9, clients: 2 + seed % 3, lies: 10 };
            let history = history(&model, size, &ask, &lie);
            let followed = refused_at(model.clone(), &history).expect("a verdict");
            // A search gives up if many puts and takes have an unknown outcome.
            if let Ok(searched) = refused_at(Plain(model.clone()), &history) {
                assert_eq!(followed, searched, "{seed}: {history:?}");
                violated += u64::from(followed.is_some());
                last = last.max(followed.unwrap_or(0));
            }
        }
        assert!((cases / 10..cases * 9 / 10).contains(&violated) && last > 20, "{violated}");
    }

    /// Judges long histories. A search would give up after some hundred entries.
    fn however_long(order: Order) {
        let model = Model::new(order);
        let ask = |random: &mut Random, number, state: &Vec<u64>| ask(random, number, state, order);
        for seed in 0..20 {
            let size = Size { seed, operations: 3_000, clients: 2 + seed, lies: 0 };
            let history = history(&model, size, &ask, &|_, output| output);
            assert_eq!(refused_at(model.clone(), &history), Ok(None), "{size:?}");
        }
    }

    /// Which element leaves a queue without order is only known when it leaves, so a search has to give up.
    #[test]
    fn queues_without_order_entry_by_entry() {
        let ask = |random: &mut Random, number, state: &std::collections::BTreeSet<Vec<u64>>| {
            let state = state.first().expect("some state");
            if random.below(2) == 0 || state.is_empty() && random.below(3) > 0 {
                return (Input::Put(number), Some(Output::Done));
            }
            let taken = state.get(random.below(state.len().max(1) as u64) as usize);
            (Input::Take, Some(Output::Taken(taken.copied())))
        };
        for seed in 0..20 {
            let size = Size { seed, operations: 1_000, clients: 2 + seed, lies: 0 };
            let history = history(&bag::model(), size, &ask, &|_, output| output);
            assert_eq!(refused_at(bag::model(), &history), Ok(None), "{size:?}");
        }
    }

    #[test]
    #[ignore = "needs an optimised build"]
    fn queues_entry_by_entry() {
        as_searched(Order::Fifo);
        however_long(Order::Fifo);
    }

    #[test]
    fn stacks_entry_by_entry() {
        as_searched(Order::Lifo);
        however_long(Order::Lifo);
    }

    #[test]
    #[ignore = "needs an optimised build"]
    fn stacks() {
        let model = Model::new(Order::Lifo);
        let ask =
            |random: &mut Random, number, state: &Vec<u64>| ask(random, number, state, Order::Lifo);
        without_search(&model, &ask);
        as_search_finds(&model, &ask, &lie, 4);
    }
}

mod registers {
    use super::*;
    use register::{Input, Model, Output};

    /// Every written value is new. Half of the operations that write swap it for the current value.
    fn ask(
        random: &mut Random,
        number: u64,
        state: Option<u64>,
    ) -> (Input<u64>, Option<Output<u64>>) {
        let is_told = random.below(40) > 0;
        match (random.below(4), state) {
            (0, Some(expected)) => {
                let swap = Input::Cas { expected, new: number + 1 };
                (swap, is_told.then_some(Output::Swapped(true)))
            }
            (0 | 1, _) => (Input::Write(number + 1), is_told.then_some(Output::Written)),
            _ => (Input::Read, Some(Output::Value(state))),
        }
    }

    fn lie(random: &mut Random, output: Output<u64>) -> Output<u64> {
        match output {
            Output::Value(_) => Output::Value(Some(random.below(12))),
            Output::Written | Output::Swapped(_) => output,
        }
    }

    #[test]
    #[ignore = "needs an optimised build"]
    fn with_compare_and_set() {
        let model = Model { initial: Some(0) };
        let ask = |random: &mut Random, number, state: &Option<u64>| ask(random, number, *state);
        without_search(&model, &ask);
        as_search_finds(&model, &ask, &lie, 4);
    }

    #[test]
    fn a_value_is_swapped_once() {
        let model = Model { initial: Some(0) };
        let mut history = orrery_check::HistoryBuilder::new();
        // A long chain of swaps. At its end, two operations both swapped the last value.
        for (number, (expected, new)) in
            (0..50).map(|value| (value, value + 1)).chain([(50, 100), (50, 101)]).enumerate()
        {
            // All operations are concurrent, so only the values show the order.
            let swap = history.invoke(number as u64, 10, Input::Cas { expected, new }).unwrap();
            history.ok(swap, 10, Output::Swapped(true)).unwrap();
        }
        let report = linearizability::check(&history.finish(), &model, Budget::default());
        assert!(report.is_violated() && report.steps == 52, "{report}");
    }
}

mod sets {
    use super::*;
    use set::{Input, Model, Output};
    use std::collections::BTreeSet;

    fn ask(
        random: &mut Random,
        number: u64,
        state: &BTreeSet<u64>,
    ) -> (Input<u64>, Option<Output<u64>>) {
        if random.below(2) == 0 {
            return (Input::Add(number), (random.below(40) > 0).then_some(Output::Done));
        }
        (Input::Read, Some(Output::All(state.clone())))
    }

    /// An element is lost, or appears too early, or was never added.
    fn lie(random: &mut Random, output: Output<u64>) -> Output<u64> {
        let Output::All(mut all) = output else { return output };
        let element = random.below(30);
        if !all.remove(&element) {
            all.insert(element);
        }
        Output::All(all)
    }

    #[test]
    #[ignore = "needs an optimised build"]
    fn that_grow() {
        without_search(&Model::new(), &ask);
        // With fewer operations, explanations show whole results, which are found by search.
        as_search_finds(&Model::new(), &ask, &lie, 25);
    }

    #[test]
    fn one_lost_element_is_shown_without_the_others() {
        for seed in 0..20 {
            let size = Size { seed, operations: 300, clients: 10, lies: 0 };
            let is_lost = std::cell::Cell::new(false);
            let ask = |random: &mut Random, number, state: &BTreeSet<u64>| {
                let (input, output) = ask(random, number, state);
                is_lost.set(number > 200);
                (input, output)
            };
            let lie = |_: &mut Random, output| match output {
                Output::All(mut all) if is_lost.replace(false) => {
                    all.pop_first();
                    Output::All(all)
                }
                output => output,
            };
            let history = history(&Model::new(), Size { lies: 1, ..size }, &ask, &lie);
            let report = linearizability::check(&history, &Model::new(), Budget::default());
            let Finding::Violated(explanation) = &report.finding else { panic!("{report}") };
            // Two reads and two additions, if it is unknown when the lost element was added.
            assert!(explanation.is_minimal && explanation.window.len() <= 4, "{explanation}");
            assert_eq!(report.steps, 300);
        }
    }
}

mod counters {
    use super::*;
    use counter::{Input, Model, Output};

    /// Half of the operations add `amount`, and some of these return the sum.
    fn ask(random: &mut Random, sum: i64, amount: i64) -> (Input, Option<Output>) {
        if random.below(2) == 0 {
            return (Input::Read, Some(Output::Value(sum)));
        }
        let answer = match random.below(40) {
            0 => None,
            1..6 => Some(Output::Value(sum + amount)),
            _ => Some(Output::Done),
        };
        (Input::Add(amount), answer)
    }

    /// Returns another sum. It may be the sum of as many additions, of one more or less, or of no number of them.
    fn lie(random: &mut Random, output: Output) -> Output {
        match output {
            Output::Value(sum) if random.below(2) == 0 => {
                Output::Value(sum + 3 * (random.below(3).cast_signed() - 1))
            }
            Output::Value(sum) => Output::Value(sum + random.below(5).cast_signed() - 2),
            Output::Done => output,
        }
    }

    #[test]
    #[ignore = "needs an optimised build"]
    fn of_one_amount() {
        for amount in [1, 3, -3] {
            let model = Model { initial: 5 };
            let ask = |random: &mut Random, _, sum: &i64| ask(random, *sum, amount);
            without_search(&model, &ask);
            as_search_finds(&model, &ask, &lie, 4);
        }
    }

    /// With few different amounts there is little to choose, since the order of two equal additions does not matter.
    #[test]
    fn of_few_amounts() {
        let ask = |random: &mut Random, _, sum: &i64| {
            if random.below(2) == 0 {
                return (Input::Read, Some(Output::Value(*sum)));
            }
            let amount = [-2, -1, 1, 2][random.below(4) as usize];
            (Input::Add(amount), (random.below(40) > 0).then_some(Output::Done))
        };
        for (operations, clients) in [(100, 5), (300, 10), (1_000, 10)] {
            for seed in 0..20 {
                let size = Size { seed, operations, clients, lies: 0 };
                let history = history(&Model::default(), size, &ask, &|_, output| output);
                let report = linearizability::check(&history, &Model::default(), Budget::default());
                assert!(report.holds(), "{size:?}: {report}");
            }
        }
    }

    #[test]
    fn a_conflict_is_shown_without_the_adds_before_it() {
        for seed in 0..20 {
            let is_wrong = std::cell::Cell::new(false);
            let ask = |random: &mut Random, number, sum: &i64| {
                is_wrong.set(number > 200);
                ask(random, *sum, 1)
            };
            // One read returns a sum that is too small by 9.
            let lie = |_: &mut Random, output| match output {
                Output::Value(sum) if is_wrong.replace(false) => Output::Value(sum - 9),
                output => output,
            };
            let size = Size { seed, operations: 300, clients: 5, lies: 1 };
            let history = history(&Model::default(), size, &ask, &lie);
            let report = linearizability::check(&history, &Model::default(), Budget::default());
            let Finding::Violated(explanation) = &report.finding else { panic!("{report}") };
            assert!(explanation.is_minimal && explanation.window.len() <= 16, "{explanation}");
            assert_eq!(report.steps, 300);
        }
    }
}

//! Every model: the check with its shortcuts, plain search, the stream, and trying every order must agree on random
//! small histories. Some of these are valid, and some were made wrong. `ORRERY_CASES=10000` tries more of them.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use orrery_check::model::Model;
use orrery_check::{bag, container, counter, kv, multi_register, register, semaphore, set};

mod agree;
mod found;
mod numbered;

use self::agree::{agree, all_agree, history};
use crate::random::Random;

#[test]
fn registers() {
    let values: Vec<Option<u64>> = (0..8).map(|value| (value > 0).then_some(value)).collect();
    let answers = |input: &register::Input<u64>| match input {
        register::Input::Read => {
            values.iter().map(|value| register::Output::Value(*value)).collect()
        }
        register::Input::Write(_) => vec![register::Output::Written],
        register::Input::Cas { .. } => [false, true].map(register::Output::Swapped).into(),
    };
    // Every write has its own value, so zones decide.
    let unique = |random: &mut Random, number: u64| match random.below(2) {
        0 => register::Input::Write(number + 1),
        _ => register::Input::Read,
    };
    let few = |random: &mut Random, _| match random.below(5) {
        0 | 1 => register::Input::Write(1 + random.below(2)),
        2 => register::Input::Cas { expected: random.below(2) + 1, new: random.below(3) + 1 },
        _ => register::Input::Read,
    };
    // Every write has its own value. Some operations expect a value, which may be written only later.
    let swaps = |random: &mut Random, number: u64| match random.below(5) {
        0 => register::Input::Write(number + 1),
        1 | 2 => register::Input::Cas { expected: random.below(8), new: number + 1 },
        _ => register::Input::Read,
    };
    for initial in [None, Some(0)] {
        all_agree(&register::Model { initial }, &swaps, &answers, false);
    }
    for initial in [None, Some(1)] {
        let model = register::Model { initial };
        all_agree(&model, &unique, &answers, false);
        all_agree(&model, &few, &answers, false);
    }
}

/// There is a single key, since explanations would otherwise be of another kind. Other tests judge several keys.
#[test]
fn stores() {
    let texts = ["", "a", "b", "c", "ab", "ba", "bc", "abc", "cab", "aa"];
    let answers = |input: &kv::Input| match input {
        kv::Input::Get { .. } => {
            let values = texts.iter().map(|text| kv::Output::value(*text));
            values.chain([kv::Output::absent()]).collect()
        }
        kv::Input::Cas { .. } => [false, true].map(kv::Output::Swapped).into(),
        kv::Input::Put { .. } | kv::Input::Append { .. } => vec![kv::Output::Written],
        kv::Input::Delete { .. } => [false, true].map(kv::Output::Deleted).into(),
    };
    // The appends have different letters, so it is known what each of them found.
    let appends = |random: &mut Random, number: u64| match random.below(5) {
        0 | 1 => kv::Input::append("x", ["a", "b", "c", "d", "e", "f", "g"][number as usize]),
        2 if random.one_in(3) => kv::Input::put("x", "q"),
        2 if random.one_in(4) => kv::Input::Delete { key: "x".to_owned() },
        _ => kv::Input::get("x"),
    };
    // Letters occur twice, and one text is a prefix of another.
    let mixed = |random: &mut Random, _| match random.below(7) {
        0 | 1 => kv::Input::append("x", random.pick(&["a", "b", "ab"])),
        2 => kv::Input::put("x", random.pick(&["a", "c"])),
        3 => kv::Input::cas("x", Some("a"), "b"),
        4 if random.one_in(2) => kv::Input::Delete { key: "x".to_owned() },
        _ => kv::Input::get("x"),
    };
    all_agree(&kv::Model, &appends, &answers, false);
    all_agree(&kv::Model, &mixed, &answers, false);
    all_agree(&kv::From { initial: Some("a".to_owned()) }, &mixed, &answers, false);
}

#[test]
fn several_registers() {
    use multi_register::{Access, Output};
    let [x, y] = ["x", "y"].map(str::to_owned);
    let values = [None, Some(1), Some(2)];
    let answers = |input: &Vec<Access<u64>>| {
        let mut all = vec![Vec::new()];
        for _ in input.iter().filter(|access| matches!(access, Access::Read(_))) {
            all = all
                .iter()
                .flat_map(|found: &Vec<_>| {
                    values.map(|value| found.iter().copied().chain([Some(value)]).collect())
                })
                .collect();
        }
        all.into_iter().map(Output).collect()
    };
    let input = |random: &mut Random, _| {
        let key = random.pick(&[x.clone(), y.clone()]);
        match random.below(5) {
            0 => vec![Access::Write(x.clone(), 1), Access::Write(y.clone(), 2)],
            1 => vec![Access::Write(key, 1 + random.below(2))],
            2 => vec![Access::Read(key)],
            3 => vec![Access::Read(x.clone()), Access::Write(y.clone(), 1)],
            _ => vec![Access::Read(x.clone()), Access::Read(y.clone())],
        }
    };
    all_agree(&multi_register::Model::default(), &input, &answers, false);
}

/// Numbers by name, which can also be read together.
#[derive(Clone, Debug)]
struct Table;

#[derive(Clone, Debug, PartialEq)]
enum Ask {
    Write(&'static str, u64),
    Read(&'static str),
    Sum,
}

impl Model for Table {
    type State = BTreeMap<&'static str, u64>;
    type Input = Ask;
    type Output = Option<u64>;

    fn initial(&self) -> Self::State {
        BTreeMap::new()
    }

    fn step(
        &self,
        state: &Self::State,
        input: &Ask,
        output: Option<&Option<u64>>,
    ) -> Option<Self::State> {
        let mut state = state.clone();
        let right = match input {
            Ask::Write(name, value) => {
                state.insert(name, *value);
                None
            }
            Ask::Read(name) => Some(state.get(name).copied().unwrap_or(0)),
            Ask::Sum => Some(state.values().sum()),
        };
        output.is_none_or(|output| *output == right).then_some(state)
    }

    fn key<'a>(&self, input: &'a Ask) -> Option<Cow<'a, str>> {
        match input {
            Ask::Write(name, _) | Ask::Read(name) => Some(Cow::Borrowed(name)),
            Ask::Sum => None,
        }
    }
}

/// If one operation concerns the whole table, every key matters, for the stream too.
#[test]
fn some_operations_without_a_key() {
    let answers = |input: &Ask| match input {
        Ask::Write(..) => vec![None],
        Ask::Read(_) | Ask::Sum => (0..6).map(Some).collect(),
    };
    let input = |random: &mut Random, _| match random.below(9) {
        0..4 => Ask::Write(random.pick(&["x", "y"]), 1 + random.below(3)),
        4..7 => Ask::Read(random.pick(&["x", "y"])),
        _ => Ask::Sum,
    };
    all_agree(&Table, &input, &answers, false);
}

#[test]
fn sets() {
    let elements: [BTreeSet<u64>; 6] =
        [[].into(), [1].into(), [2].into(), [1, 2].into(), [1, 3].into(), [1, 2, 3].into()];
    let answers = |input: &set::Input<u64>| match input {
        set::Input::Add(_) | set::Input::Remove(_) => {
            vec![set::Output::Done, set::Output::Found(true), set::Output::Found(false)]
        }
        set::Input::Contains(_) => [true, false].map(set::Output::Found).into(),
        set::Input::Read => elements.iter().cloned().map(set::Output::All).collect(),
    };
    let grows = |random: &mut Random, number| match random.below(2) {
        0 => set::Input::Add(number + 1),
        _ => set::Input::Read,
    };
    let mixed = |random: &mut Random, _| match random.below(5) {
        0 | 1 => set::Input::Add(1 + random.below(3)),
        2 => set::Input::Remove(1 + random.below(2)),
        3 => set::Input::Contains(1 + random.below(2)),
        _ => set::Input::Read,
    };
    all_agree(&set::Model::new(), &grows, &answers, false);
    all_agree(&set::Model::new(), &mixed, &answers, false);
}

#[test]
fn counters() {
    let answers = |input: &counter::Input| match input {
        counter::Input::Add(_) => vec![counter::Output::Done],
        counter::Input::Read => (-2..6).map(counter::Output::Value).collect(),
    };
    let grows = |random: &mut Random, _| match random.below(2) {
        0 => counter::Input::Add(random.below(3).cast_signed()),
        _ => counter::Input::Read,
    };
    let mixed = |random: &mut Random, _| match random.below(2) {
        0 => counter::Input::Add(random.below(4).cast_signed() - 2),
        _ => counter::Input::Read,
    };
    all_agree(&counter::Model::default(), &grows, &answers, false);
    all_agree(&counter::Model { initial: 1 }, &mixed, &answers, false);
}

#[test]
fn permits() {
    let done = |_: &semaphore::Input| vec![semaphore::Output::Done];
    let one = |random: &mut Random, _| match random.below(2) {
        0 => semaphore::Input::Acquire(1),
        _ => semaphore::Input::Release(1),
    };
    let many = |random: &mut Random, _| match random.below(2) {
        0 => semaphore::Input::Acquire(1 + random.below(2)),
        _ => semaphore::Input::Release(1 + random.below(2)),
    };
    // The result `Done` cannot be wrong, so errors come from tokens, or from the next test.
    let token = |input: &semaphore::Input| match input {
        semaphore::Input::Acquire(_) => (0..4).map(semaphore::Output::Token).collect(),
        semaphore::Input::Release(_) => vec![semaphore::Output::Done],
    };
    all_agree(&semaphore::Model::mutex(), &one, &token, true);
    all_agree(&semaphore::Model { permits: 2 }, &many, &token, true);
    let cases: u64 = crate::cases(400);
    let violated = (0..cases).filter(|&case| {
        let mut random = Random(case);
        random.below(2);
        // The history is made with as many permits as anybody requests, and judged with fewer.
        let history = history(&semaphore::Model { permits: 9 }, &mut random, &many, &done, false);
        let two = !agree(&semaphore::Model { permits: 2 }, &history, false);
        let history =
            agree::history(&semaphore::Model { permits: 9 }, &mut random, &one, &done, false);
        two | !agree(&semaphore::Model::mutex(), &history, false)
    });
    let violated = violated.count() as u64;
    assert!((cases / 20..cases * 19 / 20).contains(&violated), "{violated}");
}

#[test]
fn containers() {
    use container::{Input, Model, Order, Output};
    let answers = |input: &Input<u64>| match input {
        Input::Put(_) => vec![Output::Done],
        Input::Take => (0..6).map(|taken| Output::Taken((taken > 0).then_some(taken))).collect(),
        Input::Drain => {
            let all: [&[u64]; 7] = [&[], &[1], &[2], &[1, 2], &[2, 1], &[1, 3], &[3, 1]];
            all.into_iter().map(|drained| Output::Drained(drained.to_vec())).collect()
        }
    };
    let unique = |random: &mut Random, number| match random.below(2) {
        0 => Input::Put(number + 1),
        _ => Input::Take,
    };
    let mixed = |random: &mut Random, _| match random.below(9) {
        0..4 => Input::Put(1 + random.below(3)),
        4..8 => Input::Take,
        _ => Input::Drain,
    };
    for order in [Order::Fifo, Order::Lifo] {
        all_agree(&Model::new(order), &unique, &answers, false);
        all_agree(&Model::new(order), &mixed, &answers, false);
    }
    all_agree(&bag::model(), &unique, &answers, false);
    all_agree(&bag::model(), &mixed, &answers, true);
}

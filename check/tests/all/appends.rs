//! Many concurrent appends to one key: the automaton agrees with the definition, and decides what a search cannot.

use orrery_check::kv::{self, Input, Output};
use orrery_check::model::{Automaton, Call};
use orrery_check::{Budget, Finding, History, HistoryBuilder, Model, Witness, linearizability};

use crate::agreement::{Plain, answer};
use crate::random::Random;

#[derive(Clone, Copy, Debug)]
struct Workload {
    operations: u64,
    clients: u64,
    /// The text that the operation with this number writes.
    text: fn(u64) -> String,
    /// A letter for each share of operations: append, get, put, delete or compare-and-swap.
    mix: &'static str,
    /// The percentage of unknown outcomes.
    unknown: u64,
    /// The percentage of steps after which time stands still.
    ties: u64,
    /// From this operation on, the store now and then returns to an earlier value.
    forgets_from: u64,
}

const TEXTS: [fn(u64) -> String; 5] = [
    |number| format!("x{number};"),
    |number| format!("x{number}"),
    |number| format!("{};", number % 3),
    |number| ["a", "", "ab", "b", "aa", "ba", "é"][number as usize % 7].to_owned(),
    |number| format!("{number:b}"),
];
const MIXES: [&str; 4] = ["aaaaaggggp", "aaag", "aaaaaggggpd", "aaagggpdcc"];

/// An operation in progress, and its response once it has taken effect.
type Open = (orrery_check::OperationId, Input, Option<Output>);

/// Clients take turns at random. Each invokes, lets its operation take effect, and gets the response.
fn history(workload: Workload, random: &mut Random) -> History<Input, Output> {
    let mut history = HistoryBuilder::new();
    let mut clients: Vec<(u64, Option<Open>)> =
        (0..workload.clients).map(|process| (process, None)).collect();
    let (mut values, mut invoked, mut ended, mut time) = (vec![None::<String>], 0, 0, 0);
    while ended < workload.operations {
        time += u64::from(random.below(100) >= workload.ties);
        let recent = values[values.len().saturating_sub(1 + random.below(4) as usize)].clone();
        let (process, open) = &mut clients[random.below(workload.clients) as usize];
        match open.take() {
            None if invoked == workload.operations => {}
            None => {
                invoked += 1;
                let text = (workload.text)(invoked);
                let input = match workload.mix.as_bytes()
                    [random.below(workload.mix.len() as u64) as usize]
                {
                    b'a' => Input::append("k", text),
                    b'g' => Input::get("k"),
                    b'p' => Input::put("k", text),
                    b'd' => Input::delete("k"),
                    _ => Input::cas("k", recent.as_deref(), text),
                };
                *open = Some((history.invoke(*process, time, input.clone()).unwrap(), input, None));
            }
            Some((id, ..)) if random.below(200) < workload.unknown => {
                history.info(id, time).unwrap();
                (*process, ended) = (*process + workload.clients, ended + 1);
            }
            Some((id, input, None)) => {
                let forgets = invoked >= workload.forgets_from && random.below(2) == 0;
                let value = if forgets { recent } else { values[values.len() - 1].clone() };
                values.extend(kv::Model.step(&value, &input, None));
                let output = answer(value.as_ref(), &input);
                *open = Some((id, input, Some(output)));
            }
            Some((id, _, Some(output))) => {
                history.ok(id, time, output).unwrap();
                ended += 1;
            }
        }
    }
    history.finish()
}

/// The store, with states so heavy that the automaton takes over after the first write.
struct Heavy(kv::From);

impl Model for Heavy {
    type State = Option<String>;
    type Input = Input;
    type Output = Output;

    fn initial(&self) -> Option<String> {
        self.0.initial()
    }

    fn step(
        &self,
        state: &Option<String>,
        input: &Input,
        output: Option<&Output>,
    ) -> Option<Option<String>> {
        self.0.step(state, input, output)
    }

    fn weight(&self, _: &Option<String>) -> usize {
        1 << 30
    }

    fn automaton(&self, calls: &[Call<'_, Input, Output>]) -> Option<Automaton> {
        self.0.automaton(calls)
    }
}

#[test]
fn the_automaton_agrees_with_the_definition() {
    let (cases, mut violated) = (10 * crate::cases(200u64), 0);
    let random = &mut Random(1);
    for _ in 0..cases {
        let workload = Workload {
            operations: 3 + random.below(10),
            clients: 1 + random.below(4),
            text: TEXTS[random.below(5) as usize],
            mix: MIXES[random.below(4) as usize],
            unknown: 15 * random.below(2),
            ties: 40 * random.below(2),
            forgets_from: random.below(8),
        };
        let history = history(workload, random);
        let decide = |initial| {
            linearizability::decide(&history, &Heavy(kv::From { initial }), Budget::default())
        };
        let expected = Plain::is_linearizable(history.operations().iter().collect(), true);
        assert_eq!(decide(None), Some(expected), "{history:?}");
        violated += u64::from(!expected);
        for initial in [Some(String::new()), Some((workload.text)(1))] {
            let model = kv::From { initial: initial.clone() };
            let searched = linearizability::decide(&history, &model, Budget::default());
            assert_eq!(decide(initial), searched, "{model:?} {history:?}");
        }
    }
    assert!((cases / 5..cases * 4 / 5).contains(&violated), "{violated} of {cases}");
}

const CROWDED: Workload = Workload {
    operations: 300,
    clients: 20,
    text: TEXTS[0],
    mix: MIXES[0],
    unknown: 0,
    ties: 0,
    forgets_from: u64::MAX,
};

#[test]
fn many_clients_take_few_steps_and_a_store_that_forgets_is_caught() {
    for workload in [
        CROWDED,
        Workload { clients: 100, ..CROWDED },
        Workload { text: TEXTS[1], unknown: 10, ..CROWDED },
        Workload { mix: MIXES[2], ..CROWDED },
        Workload { mix: MIXES[3], ..CROWDED },
    ] {
        let budget = Budget { steps: 500_000, ..Budget::default() };
        let right = history(workload, &mut Random(1));
        let report = linearizability::check(&right, &kv::Model, budget);
        let Finding::Holds(Witness::Orders(orders)) = &report.finding else {
            panic!("{workload:?}: {report}")
        };
        assert_eq!(orders.recheck(&right, &kv::Model), Ok(()));
        let wrong = history(Workload { forgets_from: 200, ..workload }, &mut Random(1));
        assert_eq!(
            linearizability::decide(&wrong, &kv::Model, budget),
            Some(false),
            "{workload:?}"
        );
    }
}

//! The blamed response ends the shortest violated prefix, whatever the model says about itself.

use orrery_check::linearizability::{self, Detail};
use orrery_check::{
    Budget, Explanation, Fact, Finding, History, HistoryBuilder, Model, Operation, OperationId,
    Outcome,
};

use crate::random::Random;

type Op = Operation<u64, u64>;

/// A model with only the required methods. The function returns the next state and the response.
struct Machine(fn(u64, u64) -> (u64, u64));

impl Model for Machine {
    type State = u64;
    type Input = u64;
    type Output = u64;

    fn initial(&self) -> u64 {
        0
    }

    fn step(&self, state: &u64, input: &u64, output: Option<&u64>) -> Option<u64> {
        let (next, right) = self.0(*state, *input);
        output.is_none_or(|output| *output == right).then_some(next)
    }
}

/// Three stages that succeed only in turn.
const STAGES: Machine =
    Machine(|stage, input| if stage == input { (stage + 1, 1) } else { (stage, 0) });

/// Input 0 withdraws 2 if the balance allows that. The others are deposits.
const ACCOUNT: Machine = Machine(|balance, input| match input {
    0 if balance >= 2 => (balance - 2, 1),
    _ => (balance + input, 0),
});

/// Input 0 pops a digit. The others are pushed.
const DIGITS: Machine = Machine(|digits, input| match input {
    0 => (digits / 10, digits % 10),
    _ => (digits * 10 + input, 0),
});

/// Input 0 ends the lease. The others apply for it, and learn the holder.
const LEASE: Machine =
    Machine(
        |holder, input| if input == 0 || holder == 0 { (input, input) } else { (holder, holder) },
    );

/// Turns a dial of three positions, and returns the old one.
const DIAL: Machine = Machine(|position, input| ((position + input) % 3, position));

/// Returns a history of three clients, with some wrong responses, failures and unknown outcomes.
fn history(machine: &Machine, random: &mut Random) -> History<u64, u64> {
    let mut history = HistoryBuilder::new();
    let mut pending = [None; 3];
    let mut state = 0;
    for time in 0..12 + random.below(24) {
        let client = random.below(3) as usize;
        match pending[client].take() {
            None => {
                let input = random.below(3);
                pending[client] = Some((history.invoke(time, time, input).unwrap(), input, None));
            }
            Some((id, input, None)) => {
                let (next, output) = machine.0(state, input);
                state = next;
                pending[client] = Some((id, input, Some(output)));
            }
            Some((id, _, Some(output))) => match random.below(16) {
                0 => history.info(id, time).unwrap(),
                1 => history.fail(id, time).unwrap(),
                2..=4 => history.ok(id, time, random.below(3)).unwrap(),
                _ => history.ok(id, time, output).unwrap(),
            },
        }
    }
    history.finish()
}

/// Returns whether the operations hold before the blamed response, and not with it.
pub(crate) fn ends_at_blame<I: Clone, O: Clone>(
    operations: &[&Operation<I, O>],
    explanation: &Explanation,
    holds: impl Fn(Vec<&Operation<I, O>>) -> bool,
) -> bool {
    let blamed = explanation.window.iter().find(|op| Some(op.id) == explanation.marked());
    let end = blamed.unwrap().returned.unwrap();
    let holds_before = |position| {
        let mut known: Vec<_> = operations.iter().copied().cloned().collect();
        known.retain(|op| op.invoked.time <= end.time && !op.is_failed());
        for op in &mut known {
            if op.completed().is_some_and(|at| at.position >= position) {
                op.outcome = Outcome::Open;
                op.returned = None;
            }
        }
        holds(known.iter().collect())
    };
    holds_before(end.position) && !holds_before(end.position + 1)
}

/// Tries every order, with the responses up to the time `end`.
fn holds(machine: &Machine, state: u64, left: &[&Op], end: u64) -> bool {
    let returned = |op: &Op| op.completed().map(|at| at.time).filter(|time| *time <= end);
    let Some(first) = left.iter().filter_map(|op| returned(op)).min() else { return true };
    left.iter().filter(|op| op.invoked.time < first).any(|op| {
        let rest: Vec<_> = left.iter().copied().filter(|other| other.id != op.id).collect();
        let next = machine.step(&state, &op.input, returned(op).and(op.output()));
        next.is_some_and(|next| holds(machine, next, &rest, end))
    })
}

fn first_wrong<'a>(
    machine: &Machine,
    start: u64,
    all: impl Iterator<Item = &'a Op>,
) -> Option<OperationId> {
    let all: Vec<_> = all.filter(|op| !op.is_failed()).collect();
    let mut ends: Vec<_> =
        all.iter().filter_map(|op| Some((op.completed()?.time, op.id))).collect();
    ends.sort_unstable();
    ends.into_iter().find(|(end, _)| !holds(machine, start, &all, *end)).map(|(_, id)| id)
}

/// Checks that the history would hold so far with each response or state that the fact names.
fn expects_right_responses(machine: &Machine, history: &History<u64, u64>, fact: &Fact) {
    let text = fact.to_string();
    let (_, remark) = text.split_once(". ").unwrap();
    // That sentence counts writes, and names no response.
    let remark = remark.split(" That follows from ").next().unwrap();
    let numbers: Vec<u64> =
        remark.split([' ', ',', '.']).filter_map(|word| word.parse().ok()).collect();
    assert!(!numbers.is_empty(), "{text}\n{history:?}");
    for number in numbers {
        let mut all = history.operations().to_vec();
        let blamed = all.iter_mut().find(|op| op.id == fact.operation).unwrap();
        let right =
            if remark.starts_with("Expected") { number } else { machine.0(number, blamed.input).1 };
        blamed.outcome = Outcome::Ok(right);
        let all: Vec<_> = all.iter().filter(|op| !op.is_failed()).collect();
        assert!(holds(machine, 0, &all, fact.moment.time), "{text}\n{history:?}");
    }
}

/// Compares the checker with brute force. Returns whether the history is violated.
fn agree(machine: &Machine, history: &History<u64, u64>) -> bool {
    let wrong = first_wrong(machine, 0, history.operations().iter());
    for detail in [Detail::Blame, Detail::Explanation] {
        let examined = linearizability::examine(history, machine, Budget::default(), detail);
        let Finding::Violated(explanation) = examined.report.finding else {
            assert_eq!(wrong, None, "{history:?}");
            continue;
        };
        assert_eq!(explanation.marked(), wrong, "{explanation}\n{history:?}");
        if detail == Detail::Explanation {
            let fact = examined.facts.iter().find(|fact| Some(fact.operation) == wrong).unwrap();
            expects_right_responses(machine, history, fact);
            assert!(examined.facts.is_sorted_by_key(|fact| fact.moment.position));
            let start = explanation.stuck.as_ref().unwrap().around[0].before.parse().unwrap();
            let window = explanation.window.iter().map(|op| history.operation(op.id).unwrap());
            assert_eq!(first_wrong(machine, start, window), wrong, "{explanation}\n{history:?}");
        }
    }
    wrong.is_some()
}

#[test]
fn history_and_window_are_first_violated_at_the_blamed_response() {
    let cases = crate::cases(4_000_usize);
    for machine in [STAGES, ACCOUNT, DIGITS, LEASE, DIAL] {
        let mut random = Random(1);
        let violated =
            (0..cases).filter(|_| agree(&machine, &history(&machine, &mut random))).count();
        assert!(violated > cases / 5, "{violated} of {cases}");
    }
}

fn plain_words(machine: &Machine, history: HistoryBuilder<u64, u64>) -> Vec<String> {
    let examined = linearizability::examine(
        &history.finish(),
        machine,
        Budget::default(),
        Detail::Explanation,
    );
    examined.facts.iter().map(Fact::to_string).collect()
}

#[test]
fn concurrent_responses_conflict() {
    let mut history = HistoryBuilder::new();
    let first = history.invoke(1, 0, 1).unwrap();
    let second = history.invoke(2, 1, 2).unwrap();
    history.ok(first, 2, 1).unwrap();
    history.ok(second, 3, 2).unwrap();
    assert_eq!(
        plain_words(&LEASE, history),
        [
            "p1 called 1 and got 1.",
            "Meanwhile, p2 called 2 and got 2. That is impossible in the state 1."
        ]
    );
}

/// The first push contradicts the last pop too, but only without the pop between them.
#[test]
fn an_undone_operation_is_not_the_cause() {
    let mut history = HistoryBuilder::new();
    for (process, (input, output)) in (0_u64..).zip([(1, 0), (0, 1), (2, 0), (0, 0)]) {
        let id = history.invoke(process, 2 * process, input).unwrap();
        history.ok(id, 2 * process + 1, output).unwrap();
    }
    assert_eq!(
        plain_words(&DIGITS, history),
        [
            "p2 called 2 and got 0.",
            "Later, p3 called 0 and got 0. That is impossible in the state 2."
        ]
    );
}

#[test]
fn a_failed_operation_that_took_effect_is_named() {
    let mut history = HistoryBuilder::new();
    for stage in 0..3_u64 {
        let id = history.invoke(stage, 2 * stage, stage).unwrap();
        if stage == 1 {
            history.fail(id, 2 * stage + 1).unwrap();
        } else {
            history.ok(id, 2 * stage + 1, 1).unwrap();
        }
    }
    assert_eq!(plain_words(&STAGES, history)[1], "Later, p1 called 1 and was told that it failed.");
}

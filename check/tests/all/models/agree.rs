//! Judges a history in every available way, and compares the verdicts with trying every order.

use orrery_check::linearizability::{Refusal, Stream, sequential};
use orrery_check::model::Model;
use orrery_check::{
    Budget, Entry, EntryKind, Finding, History, Operation, OperationId, Witness, linearizability,
};

use crate::entries::owned;
use crate::random::Random;

impl Random {
    pub(crate) fn one_in(&mut self, bound: u64) -> bool {
        self.below(bound) == 0
    }

    pub(crate) fn pick<T: Clone>(&mut self, from: &[T]) -> T {
        from[self.below(from.len() as u64) as usize].clone()
    }
}

type Op<M> = Operation<<M as Model>::Input, <M as Model>::Output>;
pub(crate) type HistoryOf<M> = History<<M as Model>::Input, <M as Model>::Output>;

/// Returns a small history. Unless `lies` is set, everything takes effect inside its interval.
pub(crate) fn history<M: Model>(
    model: &M,
    random: &mut Random,
    input: &dyn Fn(&mut Random, u64) -> M::Input,
    answers: &dyn Fn(&M::Input) -> Vec<M::Output>,
    lies: bool,
) -> HistoryOf<M>
where
    M::Input: Clone,
    M::Output: Clone,
{
    let count = 2 + random.below(6);
    let (mut free, mut clients) = ([0u64; 3], [0u64, 1, 2]);
    // (invoked, takes effect, returns, process, input); no two moments are equal.
    let mut plans = Vec::new();
    for number in 0..count {
        let client = random.below(3) as usize;
        let invoked = free[client] + random.below(20);
        let effect = invoked + 1 + random.below(40);
        let returned = effect + 1 + random.below(40);
        free[client] = returned + 1;
        let moment = |time: u64, which: u64| time * 64 + 3 * number + which;
        let is_info = random.one_in(7);
        let times = (moment(invoked, 0), moment(effect, 1), moment(returned, 2));
        plans.push((times, clients[client], input(random, number), is_info));
        if is_info {
            clients[client] += 3;
        }
    }
    plans.sort_by_key(|((_, effect, _), ..)| *effect);
    let mut state = model.initial();
    let mut entries = Vec::new();
    for (number, ((invoked, _, returned), process, input, is_info)) in (0..).zip(plans) {
        let id = OperationId(number);
        let all = answers(&input);
        let right: Vec<_> = all
            .iter()
            .filter(|answer| model.step(&state, &input, Some(answer)).is_some())
            .collect();
        let kind = if is_info {
            if random.one_in(2)
                && let Some(after) = model.step(&state, &input, None)
            {
                state = after;
            }
            EntryKind::Info
        } else if right.is_empty() || random.one_in(12) {
            EntryKind::Fail
        } else {
            let answer = random.pick(&right).clone();
            state = model.step(&state, &input, Some(&answer)).unwrap();
            EntryKind::Ok(if lies && random.one_in(5) { random.pick(&all) } else { answer })
        };
        entries.push((invoked, Entry::new(process, id, invoked, EntryKind::Invoke(input))));
        entries.push((returned, Entry::new(process, id, returned, kind)));
    }
    entries.sort_by_key(|(time, _)| *time);
    History::from_entries(entries.into_iter().map(|(_, entry)| entry)).unwrap()
}

/// Whether some order explains the operations. Every order is tried.
fn explains<M: Model>(
    model: &M,
    operations: &[&Op<M>],
    precedes: &dyn Fn(&Op<M>, &Op<M>) -> bool,
) -> bool {
    let mut stack: Vec<(u32, M::State)> = vec![(0, model.initial())];
    let mut tried = Vec::new();
    while let Some((done, state)) = stack.pop() {
        let open: Vec<usize> =
            (0..operations.len()).filter(|&index| done >> index & 1 == 0).collect();
        if open.iter().all(|&index| operations[index].output().is_none()) {
            return true;
        }
        if tried.contains(&(done, state.clone())) {
            continue;
        }
        for &next in &open {
            let operation = operations[next];
            if open.iter().any(|&other| precedes(operations[other], operation)) {
                continue;
            }
            let after = model.step(&state, &operation.input, operation.output());
            stack.extend(after.map(|after| (done | 1 << next, after)));
        }
        tried.push((done, state));
    }
    false
}

fn in_real_time<I, O>(first: &Operation<I, O>, second: &Operation<I, O>) -> bool {
    first.completed().is_some_and(|at| at.position < second.invoked.position)
}

fn in_program<I, O>(first: &Operation<I, O>, second: &Operation<I, O>) -> bool {
    first.process == second.process && first.invoked.position < second.invoked.position
}

/// Returns an error with the entry at which the stream refuses the history, or with `usize::MAX`
/// if the stream gives up.
fn streamed<M: Model>(model: M, history: &HistoryOf<M>, gives_up: bool) -> Result<(), usize>
where
    M::Input: Clone,
    M::Output: Clone,
{
    let mut stream = Stream::new(model);
    for entry in owned(history) {
        match stream.push(entry) {
            Ok(()) => {}
            Err(Refusal::Violated { position, .. }) => return Err(position),
            Err(Refusal::Unknown { .. }) if gives_up => return Err(usize::MAX),
            Err(other) => panic!("{other}"),
        }
    }
    Ok(())
}

/// Returns the history up to this entry, which is included.
fn up_to<M: Model>(history: &HistoryOf<M>, position: usize) -> HistoryOf<M>
where
    M::Input: Clone,
    M::Output: Clone,
{
    History::from_entries(owned(history).take(position + 1)).unwrap()
}

fn is_linearizable<M: Model>(model: &M, history: &HistoryOf<M>) -> bool {
    let real: Vec<_> = history.operations().iter().filter(|o| !o.is_failed()).collect();
    explains(model, &real, &in_real_time)
}

/// Checks that the window has an order, or another violation, if any one of its operations is removed.
/// Also checks that no other
/// operation of the history gives the whole window an order, even with all that this operation may have seen.
fn needs_each<M: Model>(
    model: &M,
    window: &[&Op<M>],
    history: &HistoryOf<M>,
    is_same: &impl Fn(&[&Op<M>]) -> bool,
) {
    let (first, answer) = (window[0], window[0].output());
    if model.may_see(&first.input, answer, &first.input, answer, true).is_none() {
        // The model does not say what its operations may see, so explanations only guess.
        return;
    }
    for gone in window {
        let left = without(model, window, gone);
        // The rest may contradict itself only because the removed operation is missing.
        let is_solved = |fewer: &[&Op<M>]| {
            let mut back = [fewer, &[*gone]].concat();
            back.sort_by_key(|operation| operation.invoked.position);
            !explains(model, fewer, &in_real_time) && explains(model, &back, &in_real_time)
        };
        let is_part_solved = |other: &&Op<M>| {
            is_solved(&without(model, &left, other)) || is_solved(&all_but(&left, other))
        };
        assert!(
            explains(model, &left, &in_real_time)
                || explains(model, &all_but(window, gone), &in_real_time)
                || !is_same(&left)
                || is_solved(&left)
                || left.iter().any(is_part_solved),
            "{gone:?} is not needed: {window:?}\n{history:?}"
        );
    }
    for other in history.operations().iter().filter(|other| !other.is_failed()) {
        if window.iter().all(|operation| operation.id != other.id) {
            let mut more = window.to_vec();
            let mut queue = vec![other];
            while let Some(next) = queue.pop() {
                if more.iter().all(|operation| operation.id != next.id) {
                    more.push(next);
                    let all = history.operations().iter().filter(|other| !other.is_failed());
                    queue.extend(all.filter(|writer| may_see(model, next, writer)));
                }
            }
            more.sort_by_key(|operation| operation.invoked.position);
            assert!(
                !explains(model, &more, &in_real_time),
                "{other:?} explains {window:?}\n{history:?}"
            );
        }
    }
}

fn all_but<'a, I, O>(
    window: &[&'a Operation<I, O>],
    gone: &Operation<I, O>,
) -> Vec<&'a Operation<I, O>> {
    window.iter().copied().filter(|other| other.id != gone.id).collect()
}

/// Returns the window without one operation, and without those that can have seen nothing else instead.
fn without<'a, M: Model>(model: &M, window: &[&'a Op<M>], gone: &Op<M>) -> Vec<&'a Op<M>> {
    let mut left = all_but(window, gone);
    let mut queue = vec![gone];
    while let Some(gone) = queue.pop() {
        // If an equal operation is left, whoever saw the removed one may have seen that one
        // instead. An operation did not see what came later. This does not apply if it may see
        // others of its own kind: the two then belong together, whichever came first.
        let is_late =
            |reader: &Op<M>| !may_see(model, reader, reader) && in_real_time(reader, gone);
        let is_lost = |reader: &&Op<M>| {
            may_see(model, reader, gone)
                && !is_late(reader)
                && !has_twin(model, gone, &left, reader)
        };
        let (seeing, others): (Vec<_>, Vec<_>) = left.iter().partition(|reader| is_lost(reader));
        left = others;
        queue.extend(seeing);
    }
    left
}

fn has_twin<M: Model>(model: &M, gone: &Op<M>, left: &[&Op<M>], reader: &Op<M>) -> bool {
    let effect = |operation: &Op<M>| {
        let is_pure = model.is_pure(&operation.input, operation.output());
        let after = model.step(&model.initial(), &operation.input, operation.output());
        after.filter(|after| !is_pure && *after != model.initial())
    };
    let once = effect(gone);
    once.as_ref().is_some_and(|once| model.step(once, &gone.input, None).as_ref() == Some(once))
        && left.iter().any(|other| {
            other.input == gone.input && effect(other) == once && !in_real_time(reader, other)
        })
}

fn may_see<M: Model>(model: &M, reader: &Op<M>, writer: &Op<M>) -> bool {
    let (input, output) = (&reader.input, reader.output());
    !model.is_pure(&writer.input, writer.output())
        && model.may_see(input, output, &writer.input, writer.output(), true) == Some(true)
}

/// Judges a history in every available way. Returns whether it is linearizable.
pub(crate) fn agree<M: Model + Clone>(model: &M, history: &HistoryOf<M>, gives_up: bool) -> bool
where
    M::Input: Clone,
    M::Output: Clone,
{
    let expected = is_linearizable(model, history);
    let report = linearizability::check(history, model, Budget::default());
    match &report.finding {
        Finding::Holds(Witness::Orders(orders)) => {
            assert!(expected, "there is no order: {history:?}");
            assert_eq!(orders.recheck(history, model), Ok(()), "{history:?}");
        }
        Finding::Violated(explanation) => {
            assert!(!expected, "there is an order: {explanation}\n{history:?}");
            assert!(explanation.is_minimal, "{explanation}");
            // An operation that came too late to be seen is shown, but does not contradict anything.
            let is_late = |id| {
                let conflict = explanation.conflict.as_ref();
                explanation.pattern == "future-read" && conflict.is_some_and(|(_, o)| o.id == id)
            };
            let window = explanation.window.iter().filter(|operation| !is_late(operation.id));
            let window = window.filter_map(|o| history.operation(o.id));
            let window: Vec<_> = window.filter(|operation| !operation.is_failed()).collect();
            assert!(!explains(model, &window, &in_real_time), "{explanation}\n{history:?}");
            let is_same = |operations: &[&Op<M>]| {
                crate::blame::ends_at_blame(operations, explanation, |known| {
                    explains(model, &known, &in_real_time)
                })
            };
            let all: Vec<_> = history.operations().iter().collect();
            assert!(is_same(&all), "another response is first: {explanation}\n{history:?}");
            assert!(is_same(&window), "{explanation}\n{history:?}");
            needs_each(model, &window, history, &is_same);
        }
        Finding::Unknown(why) if why.is_vacuous() => assert!(expected, "{history:?}"),
        other => panic!("{other}"),
    }
    let decided = linearizability::decide(history, model, Budget::default());
    assert_eq!(decided, Some(expected), "{history:?}");
    let plain = super::numbered::check(history, model);
    assert_eq!(crate::is_valid(&plain), expected, "plain search: {history:?}");
    match streamed(model.clone(), history, gives_up) {
        Ok(()) => assert!(expected, "the stream saw nothing: {history:?}"),
        Err(usize::MAX) => {}
        Err(position) => {
            assert!(!expected, "the stream saw something at {position}: {history:?}");
            let before = position.checked_sub(1).map(|last| up_to::<M>(history, last));
            assert!(before.is_none_or(|before| is_linearizable(model, &before)), "{history:?}");
            // A response that is left out leaves its operation open, so this needs the entry itself.
            assert!(!is_linearizable(model, &up_to::<M>(history, position)), "{history:?}");
        }
    }
    let real: Vec<_> = history.operations().iter().filter(|o| !o.is_failed()).collect();
    let is_sequential = explains(model, &real, &in_program);
    let report = sequential::check(history, model, Budget::default());
    assert_eq!(crate::is_valid(&report), is_sequential, "{report}\n{history:?}");
    if report.holds() {
        assert_eq!(sequential::recheck(history, model, &report), Ok(()));
    }
    // Without a budget, only the models' shortcuts for linearizability can find an order.
    let report = sequential::check(history, model, Budget { steps: 0, configurations: 0 });
    if report.holds() {
        assert_eq!(sequential::recheck(history, model, &report), Ok(()), "{history:?}");
    }
    expected
}

/// Judges many histories. Both verdicts must be common.
pub(crate) fn all_agree<M: Model + Clone>(
    model: &M,
    input: &dyn Fn(&mut Random, u64) -> M::Input,
    answers: &dyn Fn(&M::Input) -> Vec<M::Output>,
    gives_up: bool,
) where
    M::Input: Clone,
    M::Output: Clone,
{
    // Violations are rare for some models, so the quick tests need as many cases.
    let cases = crate::cases(400_u64).max(400);
    let mut violated = 0;
    for case in 0..cases {
        let mut random = Random(case.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        random.below(2);
        let history = history(model, &mut random, input, answers, case % 3 > 0);
        let holds = agree(model, &history, gives_up);
        assert!(holds || case % 3 > 0, "nobody lied: {history:?}");
        violated += u64::from(!holds);
    }
    assert!((cases / 200 + 1..cases * 19 / 20).contains(&violated), "{violated} of {cases}");
}

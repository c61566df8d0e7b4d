//! A FIFO queue and a stack: containers that return each element once, in a fixed order.

use std::collections::{BTreeSet, VecDeque};
use std::fmt::Debug;
use std::hash::Hash;
use std::marker::PhantomData;

use crate::model::{self, Call, Follower, Shortcut};
use crate::models::monitors::{fifo, followed, lifo};
use crate::models::phrases;

/// Which element comes out next.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Order {
    /// The element that was put in first: a queue.
    Fifo,
    /// The element that was put in last: a stack.
    Lifo,
}

/// An initially empty container.
///
/// ```
/// use orrery_check::container::{Input, Model, Order, Output};
/// use orrery_check::{Budget, HistoryBuilder, linearizability};
///
/// let mut history = HistoryBuilder::new();
/// for element in 1..=2 {
///     let put = history.invoke(1, 10 * element, Input::Put(element))?;
///     history.ok(put, 10 * element + 5, Output::Done)?;
/// }
/// let take = history.invoke(2, 30, Input::Take)?;
/// history.ok(take, 40, Output::Taken(Some(2)))?;
/// let history = history.finish();
/// let holds = |order| linearizability::check(&history, &Model::new(order), Budget::default()).holds();
/// assert_eq!([Order::Fifo, Order::Lifo].map(holds), [false, true]);
/// # Ok::<(), orrery_check::HistoryError>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Model<V> {
    /// Which element comes out next.
    pub order: Order,
    element: PhantomData<V>,
}

/// An operation on the container.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Input<V> {
    /// Puts an element in: enqueue, push. Response: `Done`.
    Put(V),
    /// Takes an element out: dequeue, pop. Response: `Taken`.
    Take,
    /// Takes all elements out. Response: `Drained`.
    Drain,
}

/// A response of the container.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Output<V> {
    /// An element was put in.
    Done,
    /// This element came out; `None` if the container was empty.
    Taken(Option<V>),
    /// These elements came out, in the order of the container.
    Drained(Vec<V>),
}

impl<V> Model<V> {
    /// Creates an initially empty container.
    pub const fn new(order: Order) -> Self {
        Self { order, element: PhantomData }
    }

    /// The names of the operations that put an element in and take one out.
    const fn words(&self) -> [&'static str; 2] {
        match self.order {
            Order::Fifo => ["enqueue", "dequeue"],
            Order::Lifo => ["push", "pop"],
        }
    }
}

impl<V: Clone + Ord + Hash + Debug> Model<V> {
    /// Returns what is left after a take that returned `taken`, or `None` if `taken` is not the
    /// next element. If the response is unknown, the next element is taken.
    fn take(&self, state: &[V], taken: Option<&Option<V>>) -> Option<Vec<V>> {
        let next = match self.order {
            Order::Fifo => (!state.is_empty()).then_some(0),
            Order::Lifo => state.len().checked_sub(1),
        };
        let is_right = taken.is_none_or(|taken| taken.as_ref() == next.map(|at| &state[at]));
        let left = || {
            let mut state = state.to_vec();
            next.map(|at| state.remove(at));
            state
        };
        is_right.then(left)
    }
}

impl<V> model::Model for Model<V>
where
    V: Clone + Ord + Hash + Debug + Send + Sync + 'static,
{
    /// The elements in the order in which they were put in.
    type State = Vec<V>;
    type Input = Input<V>;
    type Output = Output<V>;

    fn initial(&self) -> Vec<V> {
        Vec::new()
    }

    fn step(&self, state: &Vec<V>, input: &Input<V>, output: Option<&Output<V>>) -> Option<Vec<V>> {
        match (input, output) {
            (Input::Put(element), None | Some(Output::Done)) => {
                let mut state = state.clone();
                state.push(element.clone());
                Some(state)
            }
            (Input::Take, None) => self.take(state, None),
            (Input::Take, Some(Output::Taken(taken))) => self.take(state, Some(taken)),
            (Input::Drain, None) => Some(Vec::new()),
            (Input::Drain, Some(Output::Drained(drained))) => {
                let mut expected = drained.clone();
                match self.order {
                    Order::Fifo => {}
                    Order::Lifo => expected.reverse(),
                }
                (expected == *state).then(Vec::new)
            }
            (Input::Put(_), Some(Output::Taken(_) | Output::Drained(_)))
            | (Input::Take, Some(Output::Done | Output::Drained(_)))
            | (Input::Drain, Some(Output::Done | Output::Taken(_))) => None,
        }
    }

    fn explains(&self, asked: &[Asked<'_, V>]) -> bool {
        // The element that comes out next is at the front.
        let mut inside = VecDeque::new();
        asked.iter().all(|&(input, output)| match (input, output) {
            (Input::Put(element), None | Some(Output::Done)) => {
                match self.order {
                    Order::Fifo => inside.push_back(element),
                    Order::Lifo => inside.push_front(element),
                }
                true
            }
            (Input::Take, Some(Output::Taken(taken))) => inside.pop_front() == taken.as_ref(),
            (Input::Drain, Some(Output::Drained(drained))) => inside.drain(..).eq(drained),
            (Input::Take, None) => {
                inside.pop_front();
                true
            }
            (Input::Drain, None) => {
                inside.clear();
                true
            }
            (Input::Put(_) | Input::Take | Input::Drain, Some(_)) => false,
        })
    }

    fn weight(&self, state: &Vec<V>) -> usize {
        words(state)
    }

    fn observes(&self, input: &Input<V>, output: Option<&Output<V>>) -> bool {
        match output {
            Some(output) => *output != Output::Done,
            None => !matches!(input, Input::Put(_)),
        }
    }

    fn is_pure(&self, input: &Input<V>, output: Option<&Output<V>>) -> bool {
        match (input, output) {
            (Input::Take, Some(Output::Taken(None))) => true,
            (Input::Drain, Some(Output::Drained(drained))) => drained.is_empty(),
            (Input::Put(_) | Input::Take | Input::Drain, _) => false,
        }
    }

    fn may_see(
        &self,
        input: &Input<V>,
        output: Option<&Output<V>>,
        writer: &Input<V>,
        written: Option<&Output<V>>,
        _in_parts: bool,
    ) -> Option<bool> {
        Some(share_an_element(&(input, output), &(writer, written)))
    }

    /// Reaches a verdict if no value is put in twice and nothing is drained.
    fn shortcut(&self, calls: &[Call<'_, Input<V>, Output<V>>]) -> Option<Shortcut> {
        match self.order {
            Order::Fifo => decided(calls, Some(self.order), fifo::decide),
            Order::Lifo => decided(calls, Some(self.order), lifo::decide),
        }
    }

    /// Follows the history as long as no value is put in twice and nothing is drained.
    fn follower(&self) -> Option<Box<dyn Follower<Input<V>, Output<V>>>> {
        Some(followed::container(self.order))
    }

    fn describe_action(&self, input: &Input<V>, output: Option<&Output<V>>) -> Option<String> {
        let past = match self.order {
            Order::Fifo => ["enqueued", "dequeued"],
            Order::Lifo => ["pushed", "popped"],
        };
        describe_action(self.words(), past, input, output)
    }

    fn describe_expected(&self, state: &Self::State, input: &Input<V>) -> Option<String> {
        let mut elements: Vec<&V> = state.iter().collect();
        if self.order == Order::Lifo {
            elements.reverse();
        }
        Some(match input {
            Input::Put(_) => "ok".to_owned(),
            Input::Take => phrases::value(elements.first()),
            Input::Drain => format!("{elements:?}"),
        })
    }

    fn describe(&self, input: &Input<V>, output: Option<&Output<V>>) -> String {
        describe(self.words(), input, output)
    }

    fn describe_state(&self, state: &Vec<V>) -> String {
        describe_state(state)
    }
}

/// Describes the operation. `put` and `take` are the names of the operations that put an element in
/// and take one out.
pub(super) fn describe<V: Debug>(
    [put, take]: [&str; 2],
    input: &Input<V>,
    output: Option<&Output<V>>,
) -> String {
    let question = match input {
        Input::Put(element) => format!("{put}({element:?})"),
        Input::Take => take.to_owned(),
        Input::Drain => "drain".to_owned(),
    };
    match output {
        None => format!("{question} -> ?"),
        Some(Output::Done) => format!("{question} -> ok"),
        Some(Output::Taken(None)) => format!("{question} -> empty"),
        Some(Output::Taken(Some(taken))) => format!("{question} -> {taken:?}"),
        Some(Output::Drained(drained)) => format!("{question} -> {drained:?}"),
    }
}

/// Says what a client did, with these verbs in the present and in the past.
pub(super) fn describe_action<V: Debug>(
    [put, take]: [&str; 2],
    [did_put, took]: [&str; 2],
    input: &Input<V>,
    output: Option<&Output<V>>,
) -> Option<String> {
    Some(match (input, output) {
        (Input::Put(element), Some(Output::Done)) => format!("{did_put} {element:?}"),
        (Input::Put(element), None) => format!("tried to {put} {element:?}"),
        (Input::Take, Some(Output::Taken(taken))) => {
            format!("{took} {}", phrases::value(taken.as_ref()))
        }
        (Input::Take, None) => format!("tried to {take} an element"),
        (Input::Drain, Some(Output::Drained(all))) => format!("drained {all:?}"),
        (Input::Drain, None) => "tried to drain all elements".to_owned(),
        _ => return None,
    })
}

/// How many operations may be examined to determine what takes of unknown outcome took.
const MAX_EXAMINED: usize = 2_000_000;

/// Returns the verdict of `decide` on the calls, or `None` if something is drained. `order` is the
/// order of the container, if it has one.
///
/// A take of unknown outcome is assumed to have taken nothing. But if a value must be gone that no
/// other operation took, the first unused take of unknown outcome is assumed to have taken it.
pub(super) fn decided<'a, V: Ord>(
    calls: &[Call<'a, Input<V>, Output<V>>],
    order: Option<Order>,
    decide: impl Fn(&[fifo::Step<&'a V>]) -> Option<Shortcut>,
) -> Option<Shortcut> {
    let (mut steps, mut unknown) = (Vec::with_capacity(calls.len()), VecDeque::new());
    for (index, call) in calls.iter().enumerate() {
        let action = match (call.input, call.output) {
            (Input::Put(element), None | Some(Output::Done)) => fifo::Action::Put(element),
            (Input::Take, Some(Output::Taken(Some(taken)))) => fifo::Action::Take(taken),
            (Input::Take, Some(Output::Taken(None))) => fifo::Action::Empty,
            (Input::Take, None) => {
                unknown.push_back(index);
                continue;
            }
            (Input::Put(_) | Input::Take | Input::Drain, _) => return None,
        };
        let (invoked, returned) = (call.invoked, call.returned);
        steps.push(fifo::Step { index, action, invoked, returned });
    }
    let is_all_known = unknown.is_empty();
    let mut take = |lost, steps: &mut Vec<fifo::Step<&'a V>>| {
        let index = unknown.pop_front()?;
        let Call { invoked, returned, .. } = calls[index];
        steps.push(fifo::Step { index, action: fifo::Action::Take(lost), invoked, returned });
        Some(())
    };
    if !is_all_known {
        for lost in gone(&steps, order) {
            take(lost, &mut steps);
        }
    }
    for _ in 0..=MAX_EXAMINED / (steps.len() + 1) {
        let contradiction = match decide(&steps)? {
            Shortcut::Contradiction(calls) if !is_all_known => calls,
            other => return Some(other),
        };
        let lost = contradiction.iter().find_map(|&index| match calls[index].input {
            Input::Put(element) => Some(element).filter(|element| !is_taken(&steps, element)),
            Input::Take | Input::Drain => None,
        });
        let Some(lost) = lost else {
            // The contradiction may rest on a wrong assumption: another take of unknown outcome may
            // have taken the value.
            let is_known = |&index: &usize| {
                !matches!((calls[index].input, calls[index].output), (Input::Take, None))
            };
            return contradiction
                .iter()
                .all(is_known)
                .then_some(Shortcut::Contradiction(contradiction));
        };
        take(lost, &mut steps)?;
    }
    None
}

fn is_taken<V: PartialEq>(steps: &[fifo::Step<&V>], element: &V) -> bool {
    steps.iter().any(|step| matches!(step.action, fifo::Action::Take(taken) if taken == element))
}

/// Returns the values that no operation took but that must be gone. Either the container was found
/// empty after they were put in, or a value that was put into the queue after them came out.
fn gone<'a, V: Ord>(steps: &[fifo::Step<&'a V>], order: Option<Order>) -> Vec<&'a V> {
    let mut taken = BTreeSet::new();
    let mut end = 0;
    for step in steps {
        match step.action {
            fifo::Action::Take(value) => _ = taken.insert(value),
            fifo::Action::Empty => end = end.max(step.invoked),
            fifo::Action::Put(_) => {}
        }
    }
    let put = |step: &fifo::Step<&'a V>| match step.action {
        fifo::Action::Put(value) => Some((value, taken.contains(value))),
        fifo::Action::Take(_) | fifo::Action::Empty => None,
    };
    if order == Some(Order::Fifo) {
        let came_out = steps.iter().filter(|step| matches!(put(step), Some((_, true))));
        end = came_out.map(|step| step.invoked).fold(end, u32::max);
    }
    let early = steps.iter().filter(|step| step.returned < end);
    early.filter_map(put).filter(|(_, is_taken)| !is_taken).map(|(value, _)| value).collect()
}

/// Returns how many words of memory the elements take.
pub(super) fn words<V>(state: &[V]) -> usize {
    size_of_val(state).div_ceil(8)
}

/// Describes the elements.
pub(super) fn describe_state<V: Debug>(state: &[V]) -> String {
    if state.is_empty() { "it empty".to_owned() } else { format!("{state:?}") }
}

/// An input, and the response to it if that is known.
pub(super) type Asked<'a, V> = model::Asked<'a, Input<V>, Output<V>>;

/// Returns whether both operations put in or took out the same element. If all operations on an element
/// are removed, the other elements are put in and taken out as before, whatever the order of the
/// container is.
pub(super) fn share_an_element<V: PartialEq>(reader: &Asked<'_, V>, other: &Asked<'_, V>) -> bool {
    match (elements(reader), elements(other)) {
        (Some(ones), Some(others)) => ones.iter().any(|element| others.contains(element)),
        // An operation that found the container empty touched no element.
        (None, Some([])) => false,
        // An unknown element can be any element. And without the operation that took it, an
        // operation that found the container empty might find this element.
        (None, Some(_) | None) | (Some(_), None) => true,
    }
}

/// Returns the elements that the operation put in or took out; `None` if they are unknown.
fn elements<'a, V>((input, output): &Asked<'a, V>) -> Option<&'a [V]> {
    match (*input, *output) {
        (Input::Put(element), _) => Some(std::slice::from_ref(element)),
        (Input::Take, Some(Output::Taken(taken))) => Some(taken.as_slice()),
        (Input::Drain, Some(Output::Drained(drained))) => Some(drained),
        (Input::Take | Input::Drain, _) => None,
    }
}

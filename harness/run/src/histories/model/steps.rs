//! A model as one function from a state and an operation to their outcomes.
//!
//! The checker needs a deterministic object. So its state is the set of all states that the user's object can be in, as in the
//! subset construction for automata. These states have no type, so that the checker is not compiled again for each model.

use std::any::Any;
use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt::Debug;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::marker::PhantomData;
use std::sync::Arc;

use orrery_check::linearizability::Detail;
use orrery_sim::borrowed::HistoryRef;
use orrery_sim::erased::{AnyData, AnyProtocol};
use orrery_sim::{Data, Protocol};

use super::{Judge, Model, examine};
use crate::histories::history::Judgement;
use crate::histories::reads::Reads;

/// The words of memory that the checker's budget counts for one state, whose size is unknown.
const WORDS: usize = 16;

/// An object that begins in the state `initial`. `step` applies one operation, and returns the response.
///
/// ```
/// # use orrery_run::histories::model;
/// // Each operation takes so many tickets, and gets the number of the last one.
/// let tickets = model::deterministic("tickets", 0, |sold: &mut u64, count: &u64| {
///     *sold += count;
///     *sold
/// });
/// ```
pub fn deterministic<S, I: Data, O: Data>(
    name: &'static str,
    initial: S,
    step: impl Fn(&mut S, &I) -> O + Send + Sync + 'static,
) -> Steps<I, O>
where
    S: Clone + Eq + Hash + Debug + Send + Sync + 'static,
{
    let mut steps = nondeterministic(name, initial, move |state: &S, operation| {
        let mut next = state.clone();
        let output = step(&mut next, operation);
        vec![(next, output)]
    });
    steps.object.is_deterministic = true;
    steps
}

/// An object whose operations have several outcomes. `step` returns each possible next state with its response.
///
/// ```
/// # use orrery_run::histories::model;
/// // A client asks for the lease. If another one has it, it may or may not have expired.
/// let lease = model::nondeterministic("lease", None, |holder: &Option<u8>, client: &u8| {
///     let mut outcomes = vec![(Some(*client), true)];
///     if holder.is_some_and(|holder| holder != *client) {
///         outcomes.push((*holder, false));
///     }
///     outcomes
/// });
/// ```
pub fn nondeterministic<S, I: Data, O: Data>(
    name: &'static str,
    initial: S,
    step: impl Fn(&S, &I) -> Vec<(S, O)> + Send + Sync + 'static,
) -> Steps<I, O>
where
    S: Eq + Hash + Debug + Send + Sync + 'static,
{
    let step: Step = Arc::new(move |state, operation| {
        let mut outcomes = vec![];
        for (next, output) in step(state.get(), operation.get()) {
            outcomes.push((State::new(next), AnyData::new(output)));
        }
        outcomes
    });
    let initial = State::new(initial);
    let object =
        Object { name, initial, step, key: None, reads: Reads::default(), is_deterministic: false };
    Steps { object, types: PhantomData }
}

/// A model with the operations `I` and the responses `O`. See [`deterministic`] and [`nondeterministic`].
pub struct Steps<I, O> {
    object: Object,
    types: PhantomData<fn(I) -> O>,
}

impl<I: Data, O> Steps<I, O> {
    /// Makes it the model of one key. Each key then has its own state, and is checked alone, which is much faster.
    #[must_use]
    pub fn per_key<K: Debug>(mut self, key: impl Fn(&I) -> K + Send + Sync + 'static) -> Self {
        self.object.key = Some(Arc::new(move |operation| format!("{:?}", key(operation.get()))));
        self
    }
}

impl<P: Protocol> Judge<P> for Steps<P::Operation, P::Output> {
    fn name(&self) -> String {
        self.object.name.into()
    }

    fn judge(&self, history: HistoryRef<'_, P>) -> Option<Result<Judgement, String>> {
        Some(history.with_erased(|history| self.object.judge(history, Detail::Explanation)))
    }

    fn find_nonlinearizable(
        &self,
        history: HistoryRef<'_, P>,
    ) -> Option<Result<Judgement, String>> {
        Some(history.with_erased(|history| self.object.judge(history, Detail::Blame)))
    }

    fn with_reads(&self, reads: &Reads) -> Option<Arc<dyn Judge<P>>> {
        let object = Object { reads: reads.clone(), ..self.object.clone() };
        Some(Arc::new(Self { object, types: PhantomData }))
    }
}

type Step = Arc<dyn Fn(&State, &AnyData) -> Vec<(State, AnyData)> + Send + Sync>;
type Key = Arc<dyn Fn(&AnyData) -> String + Send + Sync>;

#[derive(Clone)]
struct Object {
    name: &'static str,
    initial: State,
    step: Step,
    key: Option<Key>,
    reads: Reads,
    is_deterministic: bool,
}

impl Object {
    fn judge(
        &self,
        history: HistoryRef<'_, AnyProtocol>,
        detail: Detail,
    ) -> Result<Judgement, String> {
        let model = Subsets { object: self, changing_read: RefCell::new(None) };
        let judgement = examine(history, &model, &AnyData::clone, &AnyData::clone, detail);
        match model.changing_read.into_inner() {
            Some(read) => {
                Err(format!("`.reads` includes `{read:?}`, but it changes the state of the model"))
            }
            None => judgement,
        }
    }
}

/// An object as the checker sees it.
struct Subsets<'a> {
    object: &'a Object,
    /// An operation that is no read, although the test says so. The verdict may then be wrong.
    changing_read: RefCell<Option<AnyData>>,
}

impl Subsets<'_> {
    fn outcomes(&self, states: &[State], operation: &AnyData) -> Vec<(State, AnyData)> {
        states.iter().flat_map(|state| (self.object.step)(state, operation)).collect()
    }
}

impl Model for Subsets<'_> {
    type State = Vec<State>;
    type Input = AnyData;
    type Output = AnyData;

    fn initial(&self) -> Vec<State> {
        vec![self.object.initial.clone()]
    }

    fn step(
        &self,
        states: &Vec<State>,
        operation: &AnyData,
        output: Option<&AnyData>,
    ) -> Option<Vec<State>> {
        let mut next = vec![];
        for (state, response) in self.outcomes(states, operation) {
            if output.is_none_or(|output| *output == response) && !next.contains(&state) {
                next.push(state);
            }
        }
        if next.is_empty() {
            return None;
        }
        next.sort_by_key(|state| state.hash);
        if self.object.is_deterministic && self.is_pure(operation, output) && next != *states {
            self.changing_read.borrow_mut().get_or_insert_with(|| operation.clone());
        }
        Some(next)
    }

    fn weight(&self, states: &Vec<State>) -> usize {
        states.len() * WORDS
    }

    fn key<'a>(&self, operation: &'a AnyData) -> Option<Cow<'a, str>> {
        self.object.key.as_ref().map(|key| key(operation).into())
    }

    fn is_pure(&self, operation: &AnyData, output: Option<&AnyData>) -> bool {
        // The response to a read rules out some of several states, and so changes their set.
        (self.object.is_deterministic || output.is_none())
            && self.object.reads.only_reads(operation) == Some(true)
    }

    fn describe_responses(&self, states: &Vec<State>, operation: &AnyData) -> Vec<String> {
        let outcomes = self.outcomes(states, operation);
        outcomes.iter().map(|(_, response)| format!("{response:?}")).collect()
    }

    fn describe_state(&self, states: &Vec<State>) -> String {
        // They are sorted as texts, because hashes differ by platform.
        let texts: BTreeSet<String> = states.iter().map(|it| format!("{:?}", it.value)).collect();
        Vec::from_iter(texts).join(" or ")
    }
}

/// A state of the user's object.
#[derive(Clone, Debug)]
struct State {
    hash: u64,
    value: Arc<dyn DynState>,
}

trait DynState: Any + Debug + Send + Sync {
    fn is_equal(&self, other: &dyn Any) -> bool;
}

impl<S: Any + Eq + Debug + Send + Sync> DynState for S {
    fn is_equal(&self, other: &dyn Any) -> bool {
        other.downcast_ref() == Some(self)
    }
}

impl State {
    fn new(value: impl DynState + Hash) -> Self {
        let mut hasher = DefaultHasher::new();
        value.hash(&mut hasher);
        Self { hash: hasher.finish(), value: Arc::new(value) }
    }

    fn get<S: Any>(&self) -> &S {
        let value: &dyn Any = &*self.value;
        value.downcast_ref().expect("all states of a model have one type")
    }
}

impl PartialEq for State {
    fn eq(&self, other: &Self) -> bool {
        self.hash == other.hash && (*self.value).is_equal(&*other.value)
    }
}

impl Eq for State {}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.hash.hash(hasher);
    }
}

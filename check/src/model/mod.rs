//! Models: the sequential specification against which a history is checked.

pub(crate) mod automaton;
mod follower;

use std::borrow::Cow;
use std::fmt::Debug;
use std::hash::Hash;

use crate::history::ProcessId;

#[doc(hidden)]
pub use automaton::Automaton;
pub use follower::{End, Flaw, Follower};

/// An operation, as a [`Model`] receives it in [`shortcut`](Model::shortcut),
/// [`guard`](Model::guard), [`certain`](Model::certain) and [`remainder`](Model::remainder).
#[derive(Debug)]
pub struct Call<'a, I, O> {
    /// The process that invoked the operation.
    pub process: ProcessId,
    /// The operation and its arguments.
    pub input: &'a I,
    /// The response; `None` if the outcome is unknown.
    pub output: Option<&'a O>,
    /// The rank of the invocation among the invocations and responses of all calls. At equal times,
    /// invocations rank before responses. So a call precedes another if its `returned` is smaller
    /// than the other's `invoked`.
    pub invoked: u32,
    /// The rank of the response; `u32::MAX` if there is none.
    pub returned: u32,
}

impl<I, O> Clone for Call<'_, I, O> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<I, O> Copy for Call<'_, I, O> {}

/// An input, and the response to it if that is known.
pub type Asked<'a, I, O> = (&'a I, Option<&'a O>);

/// The result of a [shortcut](Model::shortcut), which decides without a search. The checker
/// verifies it before using it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Shortcut {
    /// An order that explains the responses, as indexes of calls.
    Order(Vec<usize>),
    /// A few calls, as indexes, that contradict each other whatever the other calls did. If the
    /// model has a [`remainder`](Model::remainder), their responses are first reduced to what they
    /// would be without the other calls.
    Contradiction(Vec<usize>),
}

/// A function that returns whether the call with a given index may take effect in a given state. If
/// it returns false, the call takes effect in that state in no valid order of all calls.
pub type Guard<S> = Box<dyn Fn(usize, &S) -> bool>;

/// What remains of a response when the effects of some other calls are removed from it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Rest<O> {
    /// The whole response: it shows none of these effects.
    Whole,
    /// This response, and a description of the operation in which `..` stands for what was removed.
    Part(O, String),
    /// Nothing: the response without these effects cannot be determined.
    Nothing,
}

/// A function that returns what remains of the response of the call with a given index, without the
/// effects of the calls for which the given predicate returns true.
pub type Remainder<O> = Box<dyn Fn(usize, &dyn Fn(usize) -> bool) -> Rest<O>>;

/// The writes that a value consists of.
#[doc(hidden)]
#[derive(Clone, Debug)]
pub struct Sources {
    /// Their indexes, in the order of the value.
    pub(crate) writes: Vec<usize>,
    /// Whether no operation can undo a write.
    pub(crate) only_grows: bool,
}

/// A deterministic sequential object. Only `initial` and `step` are required. The other methods
/// make the search faster and explanations better.
///
/// ```
/// use orrery_check::{Budget, HistoryBuilder, Model, linearizability};
///
/// /// A counter: an operation adds and returns the sum, the new amount included.
/// struct Counter;
///
/// impl Model for Counter {
///     type State = i64;
///     type Input = i64;
///     type Output = i64;
///
///     fn initial(&self) -> i64 {
///         0
///     }
///
///     fn step(&self, sum: &i64, add: &i64, output: Option<&i64>) -> Option<i64> {
///         let sum = sum + add;
///         output.is_none_or(|output| *output == sum).then_some(sum)
///     }
/// }
///
/// let mut history = HistoryBuilder::new();
/// let a = history.invoke(1, 10, 5)?;
/// let b = history.invoke(2, 20, 7)?;
/// history.ok(a, 30, 12)?;
/// history.ok(b, 40, 7)?;
/// let report = linearizability::check(&history.finish(), &Counter, Budget::default());
/// assert!(report.holds());
/// # Ok::<(), orrery_check::HistoryError>(())
/// ```
pub trait Model {
    /// The state of the object. Equal states must respond equally to all later operations.
    type State: Clone + Eq + Hash + Debug;
    /// An operation and its arguments. Equal inputs must have equal effects.
    type Input: Clone + PartialEq + Debug;
    /// A response. Equal responses to equal inputs must have equal effects.
    type Output: PartialEq + Debug;

    /// Returns the state before the first operation. If the model has a [`key`](Model::key), this
    /// is the state of one key.
    fn initial(&self) -> Self::State;

    /// Returns the state after `input` takes effect in `state`, or `None` if `output` is not the
    /// response that the object gives there. An `output` of `None` means that the response is
    /// unknown: every response is then right. A response that does not belong to the input is never
    /// right.
    fn step(
        &self,
        state: &Self::State,
        input: &Self::Input,
        output: Option<&Self::Output>,
    ) -> Option<Self::State>;

    /// Returns whether [`step`](Model::step) returns a state. Override this method if states are
    /// large: a [`Stream`](crate::linearizability::Stream) calls it many times for each read.
    fn answers(
        &self,
        state: &Self::State,
        input: &Self::Input,
        output: Option<&Self::Output>,
    ) -> bool {
        self.step(state, input, output).is_some()
    }

    /// Returns whether the object gives these responses if the inputs are applied in this order to
    /// the initial state. Override this method if states are large, since [`step`](Model::step)
    /// makes a new state each time.
    fn explains(&self, asked: &[Asked<'_, Self::Input, Self::Output>]) -> bool {
        let mut state = self.initial();
        asked.iter().all(|(input, output)| {
            let after = self.step(&state, input, *output);
            after.map(|after| state = after).is_some()
        })
    }

    /// Returns roughly how many words of memory the state takes in addition to its `size_of`. The
    /// search charges the states that it makes and stores to the [budget](crate::Budget) by this
    /// number.
    fn weight(&self, _state: &Self::State) -> usize {
        0
    }

    /// Returns the key of the operation: the part of the object that it touches. Return `None` if
    /// it touches more than one part, or if the response of any operation can depend on more than
    /// that operation's own part.
    ///
    /// The history is partitioned by key, and each key is checked alone, starting from
    /// [`initial`](Model::initial). If any operation of a history has no key, all operations are
    /// checked together on one state, unless [`keys`](Model::keys) separates them.
    fn key<'a>(&self, _input: &'a Self::Input) -> Option<Cow<'a, str>> {
        None
    }

    /// Returns every key that the operation touches. Operations that share a key, directly or
    /// through other operations, are checked together. The default is the result of
    /// [`key`](Model::key). No key means the whole object.
    fn keys<'a>(&self, input: &'a Self::Input) -> Vec<Cow<'a, str>> {
        self.key(input).into_iter().collect()
    }

    /// Returns whether this response says anything about the state, which the acknowledgement of a write does not. Without
    /// a response, returns whether the operation is a read. A history with reads, but without such a response, is *unknown*.
    fn observes(&self, _input: &Self::Input, _output: Option<&Self::Output>) -> bool {
        true
    }

    /// Returns whether the operation, given this response, cannot change *any* state. Examples are
    /// a read and a comparison that failed. This is a property of the operation, not of the current
    /// state: a write of the current value changes nothing now, but it changes other states. If
    /// such a write counted as pure, valid histories would be rejected. When in doubt, return
    /// `false`.
    fn is_pure(&self, _input: &Self::Input, _output: Option<&Self::Output>) -> bool {
        false
    }

    /// Returns whether this operation may have observed the effect of `writer`, an operation on the
    /// same key with the response `written`. A read has observed a write if it returned the value
    /// written. `in_parts` is true if some operation of the history
    /// [builds on the state](Model::builds_on_state), so that several operations may have made one
    /// value.
    ///
    /// The model promises the following. Take any valid order and remove an operation, all
    /// operations that may have observed it, all that may have observed those, and so on. Then the
    /// order is still valid. So a superfluous `true` costs only speed and makes explanations
    /// larger, but a wrong `false` leads to wrong verdicts. If a response is `None`, the result
    /// must hold for every possible response. The model also promises that an operation of unknown
    /// outcome can be removed alone if only operations before it may have observed it: the
    /// operations after it are not affected.
    ///
    /// The search uses this method to ignore writes of unknown outcome that no operation observed.
    /// An explanation uses it to show every read together with the write that it observed, since
    /// the read alone would be a different violation. `None`, the default, promises nothing: the
    /// search ignores no write, and an explanation guesses what was observed.
    fn may_see(
        &self,
        _input: &Self::Input,
        _output: Option<&Self::Output>,
        _writer: &Self::Input,
        _written: Option<&Self::Output>,
        _in_parts: bool,
    ) -> Option<bool> {
        None
    }

    /// Returns the indexes of the calls whose responses are right in every state that any of the
    /// calls can lead to. An example is a failed compare-and-swap that expected a value that nobody
    /// wrote. `calls` are those of one key, without failed ones. The returned calls need none of
    /// the operations that they [may have observed](Model::may_see).
    fn certain(&self, _calls: &[Call<'_, Self::Input, Self::Output>]) -> Vec<usize> {
        Vec::new()
    }

    /// Returns whether the operation extends the state, as an append does, instead of replacing it.
    /// This only determines `in_parts` of [`may_see`](Model::may_see).
    fn builds_on_state(&self, _input: &Self::Input) -> bool {
        false
    }

    /// Returns whether the operation, given this response, leaves nothing of the state before it.
    /// Examples are a write and a compare-and-swap that succeeded. An explanation concludes that
    /// reads after this operation observed no write before it. When in doubt, return `false`.
    fn replaces(&self, _input: &Self::Input, _output: Option<&Self::Output>) -> bool {
        false
    }

    /// Decides without a search if an algorithm is known for this model and these calls. Returns a
    /// valid order, or a few calls that contradict each other. Returns `None` if a search has to
    /// decide. `calls` are those of one key, without failed ones.
    ///
    /// The checker replays an order, and confirms a contradiction by a search, before using them.
    /// So a mistake here costs only time, with one exception: the calls of a contradiction must
    /// contradict each other whatever the other calls are.
    fn shortcut(&self, _calls: &[Call<'_, Self::Input, Self::Output>]) -> Option<Shortcut> {
        None
    }

    /// Returns a [`Follower`] that judges the operations on one key entry by entry without a
    /// search, if one is known for this model. Its verdict is final: nothing verifies it. With
    /// `None`, the default, a [`Stream`](crate::linearizability::Stream) searches.
    fn follower(&self) -> Option<Box<dyn Follower<Self::Input, Self::Output>>> {
        None
    }

    /// Returns the states in which each call can have taken effect, if they can be derived from all
    /// responses together. For example, if a read returned the text of an append, the append can
    /// only have found what the read returned before that text.
    fn guard(&self, _calls: &[Call<'_, Self::Input, Self::Output>]) -> Option<Guard<Self::State>> {
        None
    }

    /// Returns these calls as a finite automaton, which takes over when a search is slow.
    #[doc(hidden)]
    fn automaton(&self, _calls: &[Call<'_, Self::Input, Self::Output>]) -> Option<Automaton> {
        None
    }

    /// Returns what the responses of these calls would be without some of the calls, if that is
    /// known. For example, a list would lack the elements of the removed appends. `calls` are those
    /// of one key, without failed ones. `None`, the default, means that nothing is known.
    ///
    /// The model promises the following. Take any valid order and remove some calls and those whose
    /// remainder is [`Rest::Nothing`]. Replace the other responses by what remains of them. Then
    /// the order is still valid. So an explanation can show two operations that contradict each
    /// other without the hundred operations whose effects are in the same response.
    fn remainder(
        &self,
        _calls: &[Call<'_, Self::Input, Self::Output>],
    ) -> Option<Remainder<Self::Output>> {
        None
    }

    /// Splits the value that a read returned into the writes that it consists of. `writes` are
    /// the inputs of all operations, failed ones included. Returns `None` unless there is exactly one way.
    #[doc(hidden)]
    fn sources(
        &self,
        _input: &Self::Input,
        _output: &Self::Output,
        _writes: &[&Self::Input],
    ) -> Option<Sources> {
        None
    }

    /// Describes the operation in a few words, for explanations. An `output` of `None` is unknown.
    fn describe(&self, input: &Self::Input, output: Option<&Self::Output>) -> String {
        let output = output.map(|output| format!("{output:?}"));
        default_description(&format!("{input:?}"), output.as_deref())
    }

    /// Says what a client did, in the past tense: `wrote k0 = "a"`, or without a response
    /// `tried to write k0 = "a"`. With `None`, the default, a [fact](crate::Fact) has generic words.
    fn describe_action(
        &self,
        _input: &Self::Input,
        _output: Option<&Self::Output>,
    ) -> Option<String> {
        None
    }

    /// Describes the right response in this state, for the words after `Expected:`. With `None`, the
    /// default, a [fact](crate::Fact) has a right response to an equal input, or else the state.
    fn describe_expected(&self, _state: &Self::State, _input: &Self::Input) -> Option<String> {
        None
    }

    /// Like [`describe_expected`](Model::describe_expected), for a state in which several responses are right.
    #[doc(hidden)]
    fn describe_responses(&self, _state: &Self::State, _input: &Self::Input) -> Vec<String> {
        Vec::new()
    }

    /// Describes the state in a few words, for explanations.
    fn describe_state(&self, state: &Self::State) -> String {
        format!("{state:?}")
    }
}

/// Returns the default of [`Model::describe`], from what `Debug` prints for an input and an output.
pub(crate) fn default_description(input: &str, output: Option<&str>) -> String {
    format!("{input} -> {}", output.unwrap_or("?"))
}

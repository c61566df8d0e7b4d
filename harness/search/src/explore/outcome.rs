//! What an action does to its node.
//!
//! A node is the same in many states, and a handler depends only on its node, its input and its draws. So each handler
//! runs once, and all those states share the outcome.

use std::rc::Rc;

use orrery_explore::Fingerprint;
use orrery_run::support::panics;
use orrery_sim::alone::{Choices, Input, Outside};
use orrery_sim::context::Ending;
use orrery_sim::{Node, NodeId, OperationId, Protocol};

use super::action::{Action, Event};
use super::state::{Answer, Letter, NodesState, Placed, digest_of_data};
use super::{ExploreError, Nodes};

/// How many messages are kept, and the outcomes of how many inputs. Each outcome holds a node.
pub(super) const KEPT: usize = 1 << 17;

/// The outcome of an input for one combination of draws.
pub(super) struct Outcome<N: Node> {
    /// The values that the handler drew, in order.
    pub drawn: Vec<u64>,
    /// What the handler did, or the message of its panic.
    pub done: Result<Done<N>, String>,
}

/// A node after an input, and its external effects.
pub(super) struct Done<N: Node> {
    pub placed: Rc<Placed<N>>,
    /// The messages that have a link to their receiver, in order.
    pub sent: Vec<Rc<Letter<N::Protocol>>>,
    pub notes: Vec<<N::Protocol as Protocol>::Note>,
    pub answers: Vec<(OperationId, Ending<<N::Protocol as Protocol>::Output>)>,
    /// Identifies what checks can see of the step: the input, the draws, the digests of the node before and after
    /// them, the notes and the responses.
    pub visible: Fingerprint,
}

impl<N: Node + Clone + 'static> Nodes<N> {
    /// The outcomes of `action` for the combinations of draws, sorted by the draws. There are none if nothing reaches
    /// the node.
    pub(super) fn outcomes(
        &self,
        state: &NodesState<N>,
        action: &Action<N::Protocol>,
    ) -> Rc<[Outcome<N>]> {
        let before = &state.sites[action.node.index()];
        let key = Fingerprint::of(&(before.lineage, action.key));
        self.outcomes.get_or_insert_with(key, || {
            let results =
                self.draws.results(action.node, |choices| self.run(before, action, choices));
            self.drawn_outcomes.set(self.drawn_outcomes.get() + results.len() - 1);
            if KEPT < self.drawn_outcomes.get() {
                self.outcomes.clear();
                self.drawn_outcomes.set(results.len());
            }
            results.into_iter().flatten().collect()
        })
    }

    /// Runs a node's handler.
    pub(super) fn run(
        &self,
        before: &Placed<N>,
        action: &Action<N::Protocol>,
        choices: &Choices,
    ) -> Option<Outcome<N>> {
        let (node, input) = (action.node, self.input(action)?);
        self.calls.set(self.calls.get() + 1);
        let mut site = before.site.clone();
        let call = || panics::catch(|| site.take(input, &self.environment, choices));
        let outside = self.watched(action, call);
        self.has_read_clock.set(self.has_read_clock.get() || choices.has_read_clock());
        if choices.has_read_clock() && !self.is_time_frozen {
            let mut trouble = self.trouble.borrow_mut();
            trouble.get_or_insert(ExploreError::ReadsClock { node, action: format!("{action:?}") });
        }
        if choices.has_unvaried_draw() && self.draws.unvaried.get().is_none() {
            self.draws.unvaried.set(Some(node));
        }
        let drawn = choices.drawn();
        let done = outside.map(|Outside { sent, notes, answers }| {
            let sent = sent.into_iter().filter(|(to, _)| self.environment.has_link(node, *to));
            let input = (action.key, &drawn);
            let sent = sent.map(|(to, message)| self.letter(node, to, message)).collect();
            let placed = before.succeeded_by(site, &input);
            let noted = notes.iter().map(|note| digest_of_data::<N::Protocol>(0, note));
            let answered = answers.iter().map(|(id, ending)| {
                (id.client.0, id.number, Answer::<N::Protocol>::new(ending.clone()).digest)
            });
            let told = (noted.collect::<Vec<_>>(), answered.collect::<Vec<_>>());
            let visible = Fingerprint::of(&(before.digest, input, placed.digest, told));
            Done { placed, sent, notes, answers, visible }
        });
        Some(Outcome { drawn, done })
    }

    /// Makes the call of `action`, so that a test notices if it does not return.
    fn watched<T>(&self, action: &Action<N::Protocol>, call: impl FnOnce() -> T) -> T {
        let Some(watch) = &self.watch_call else { return call() };
        let Some(handler) = action.event.handler() else { return call() };
        let mut call = Some(call);
        let mut result = None;
        watch(action.node, handler, &mut || result = call.take().map(|call| call()));
        result.expect("a watcher makes the call once")
    }

    /// A message in flight. Equal ones share their memory, so that they stay in the processor's cache.
    fn letter(
        &self,
        from: NodeId,
        to: NodeId,
        message: <N::Protocol as Protocol>::Message,
    ) -> Rc<Letter<N::Protocol>> {
        let letter = Letter::new(from, to, message);
        self.sent.get_or_insert_with(letter.key, || Rc::new(letter))
    }

    /// The input that `action` gives to its node.
    fn input(&self, action: &Action<N::Protocol>) -> Option<Input<N::Protocol>> {
        Some(match &action.event {
            Event::Deliver { from, message } | Event::Duplicate { from, message } => {
                Input::Message(*from, message.clone())
            }
            Event::Drop { .. } => return None,
            Event::Timer(timer) => Input::Timer(timer.clone()),
            Event::Synced => Input::Synced,
            Event::Ask(number) => {
                Input::Operation(self.tasks[*number].id, self.operation_of(action)?.clone())
            }
            Event::Crash => Input::Crash,
            Event::Start { survivors } => Input::Start { survivors: *survivors },
        })
    }
}

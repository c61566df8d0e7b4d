//! Tells a violation in plain words.
//!
//! A window lacks operations, so its states may never have existed. The expected responses therefore
//! come from orders of the whole history.

use std::collections::BTreeSet;

use crate::fact::Fact;
use crate::finding::Explanation;
use crate::history::{Moment, OperationId, Outcome};
use crate::model::default_description;
use crate::shown::precedes;
use crate::sorting;

use super::erased::{Erased, Input, Operation, Output, State};
use super::inquiry::Inquiry;
use super::parts::Part;
use super::search::Search;
use super::sources::{Flaw, wrong_write};
use super::visibility;
use super::window::{Window, ending};

/// How many states, responses and failed operations are tried.
const TRIED: usize = 32;

/// The most steps for finding the states of other orders.
const STEPS: u64 = 10_000;

/// The most alternatives that are listed, and the most bytes that several may have together.
const LISTED: usize = 3;
const LIST_BYTES: usize = 80;

/// The most writes that are named as the origin of an expected response.
const NAMED: usize = 8;

/// Of a text with more characters than `LONG`, only the first and the last ones are shown.
const LONG: usize = 160;
const HEAD: usize = 20;
const TAIL: usize = 60;

/// Tells why the response of `blamed` is wrong.
pub(super) struct Narrator<'a> {
    pub(super) model: &'a dyn Erased,
    pub(super) part: &'a Part<'a>,
    pub(super) blamed: &'a Operation,
    /// The moment of that response.
    pub(super) end: Moment,
    /// A valid order of the history before it, if one was found.
    pub(super) order: Option<&'a [&'a Operation]>,
    pub(super) explanation: &'a Explanation,
    pub(super) inquiry: &'a Inquiry<'a>,
}

impl<'a> Narrator<'a> {
    /// Returns a fact for the blamed operation and for each that contradicts it, in the order of time.
    pub(super) fn facts(&self) -> Vec<Fact> {
        let states = self.states();
        let flaw = wrong_write(self.model, self.part, self.blamed, self.inquiry.consistency);
        let mut ids = match flaw {
            Some((_, write)) => vec![write.id],
            None => self.contradicting(),
        };
        let origin = self.origin().unwrap_or_default();
        if origin.len() <= NAMED {
            ids.extend(origin.iter().map(|write| write.id));
        }
        ids.push(self.blamed.id);
        let all = self.part.operations.iter().chain(&self.part.failed).copied();
        let mut told: Vec<_> = all.filter(|operation| ids.contains(&operation.id)).collect();
        sorting::sort_by_key(&mut told, |operation| cited(operation).position);

        let has_other_writes = told.len() > 2;
        let mut facts: Vec<Fact> = Vec::new();
        for operation in told {
            let opening = match facts.last() {
                None => "",
                Some(previous) if previous.moment.position < operation.invoked.position => {
                    "Later, "
                }
                Some(_) => "Meanwhile, ",
            };
            let mut remarks = Vec::new();
            if operation.id == self.blamed.id {
                remarks.push(
                    self.expectation(&states).unwrap_or_else(|| "That is impossible.".to_owned()),
                );
                if origin.len() > NAMED && flaw.is_none() {
                    remarks.push(format!("That follows from {} writes.", origin.len()));
                }
                if matches!(flaw, Some((Flaw::Doubled, _))) && !has_other_writes {
                    remarks.push("The write took effect more than once.".to_owned());
                }
            } else if let Some((flaw, write)) = flaw
                && write.id == operation.id
                && has_other_writes
            {
                remarks.extend(remark_on_write(flaw).map(String::from));
            }
            facts.push(Fact {
                operation: operation.id,
                process: operation.process,
                moment: cited(operation),
                opening,
                action: self.action(operation),
                remarks,
            });
        }
        if let Some(key) = self.model.key(self.blamed.input)
            && !facts.iter().any(|fact| mentions(&fact.action, &key))
        {
            facts[0].action.extend([" on key ", &key]);
        }
        facts
    }

    /// Returns the operations that show best why the response is wrong.
    fn contradicting(&self) -> Vec<OperationId> {
        let other = self.explanation.conflict.as_ref().map(|(_, other)| other);
        if let Some(other) = other
            && (other.outcome == Outcome::Fail || other.invoked.time > self.end.time)
        {
            return vec![other.id];
        }
        let mut ids = other.iter().map(|other| other.id).collect::<Vec<_>>();
        ids.extend(self.inquiry.cause);
        // The expected value is from the last write, which the window may not need.
        let backwards = self.order.unwrap_or_default().iter().rev();
        let write = backwards
            .take_while(|operation| !ids.contains(&operation.id))
            .skip_while(|operation| !precedes(operation, self.blamed))
            .find(|operation| !self.model.is_pure(operation.input, operation.output()));
        let write = write.filter(|write| self.model.replaces(write.input, write.output()));
        ids.extend(write.map(|write| write.id));
        if !visibility::is_promised(self.model, self.blamed) {
            ids.extend(self.failed_source());
        }
        ids
    }

    /// Returns the writes of the known order that lead to the states which the blamed operation can have found.
    fn origin(&self) -> Option<Vec<&Operation>> {
        let order = self.order?;
        let earlier = order.iter().rposition(|it| precedes(it, self.blamed)).map_or(0, |at| at + 1);
        let mut state = self.model.initial();
        let mut writes = Vec::new();
        for &operation in &order[..earlier] {
            if self.model.replaces(operation.input, operation.output()) {
                writes.clear();
                writes.push(operation);
                state = self.inquiry.step(&state, operation)?;
            } else if self.changes(&mut state, operation)? {
                writes.push(operation);
            }
        }
        // A model need not say which writes replace its state. So the last ones are tried alone.
        let suffices = |first: &usize| {
            let step = |state, write: &&Operation| self.inquiry.step(&state, write);
            writes[*first..].iter().try_fold(self.model.initial(), step).as_ref() == Some(&state)
        };
        let first = (0..writes.len()).rev().take(NAMED).find(suffices).unwrap_or(0);
        writes.drain(..first);
        for &concurrent in order[earlier..].iter().filter(|it| it.id != self.blamed.id) {
            if self.changes(&mut state, concurrent) == Some(true) {
                writes.push(concurrent);
            }
        }
        Some(writes)
    }

    /// Applies the operation, and returns whether it has changed the state.
    fn changes(&self, state: &mut State<'a>, operation: &Operation) -> Option<bool> {
        let after = self.inquiry.step(state, operation)?;
        let before = std::mem::replace(state, after);
        Some(before != *state)
    }

    /// Returns a failed operation that would explain the response if it had taken effect.
    fn failed_source(&self) -> Option<OperationId> {
        let until = Window::until(self.model, &self.part.operations, self.end);
        let explains = |failed: &&&Operation| {
            let open = ending(failed, Outcome::Open, None);
            let mut operations = until.operations();
            let place =
                operations.partition_point(|it| it.invoked.position < open.invoked.position);
            operations.insert(place, &open);
            self.inquiry.order(&operations).is_some()
        };
        let earlier = self.part.failed.iter().filter(|it| it.invoked.time <= self.end.time);
        earlier.rev().take(TRIED).find(explains).map(|failed| failed.id)
    }

    /// Returns some of the states that the blamed operation can have found.
    fn states(&self) -> Vec<State<'a>> {
        let mut states = self.inquiry.with_reserve(|| self.states_in_order()).unwrap_or_default();
        let until = Window::until(self.model, &self.part.operations, self.end);
        let operations = self.inquiry.observable(&until.operations());
        let mut search =
            Search::new(self.model, &operations, self.inquiry.consistency).recording().unguarded();
        self.inquiry.run(&mut search, STEPS);
        if let Some((frontier, more)) = search.into_frontier()
            && operations[frontier.stuck].id == self.blamed.id
        {
            states.extend(more.into_iter().take(TRIED));
        }
        states
    }

    /// Returns the states of the known order in which the blamed operation can take effect.
    fn states_in_order(&self) -> Option<Vec<State<'a>>> {
        let order: Vec<_> =
            self.order?.iter().copied().filter(|it| it.id != self.blamed.id).collect();
        let first = order.iter().rposition(|it| precedes(it, self.blamed)).map_or(0, |at| at + 1);
        let replay = |state: State<'a>, operations: &[&Operation]| {
            operations.iter().try_fold(state, |state, next| self.inquiry.step(&state, next))
        };
        let mut state = replay(self.model.initial(), &order[..first])?;
        let mut states = Vec::new();
        for (place, next) in order.iter().enumerate().skip(first) {
            if states.len() < TRIED
                && let Some(after) = self.model.step(&state, self.blamed.input, None)
                && replay(after, &order[place..]).is_some()
            {
                states.push(state.clone());
            }
            let Some(after) = self.inquiry.step(&state, next) else { return Some(states) };
            state = after;
        }
        states.push(state);
        Some(states)
    }

    /// Returns a sentence with the responses that are right in these states, or else with the states.
    fn expectation(&self, states: &[State<'_>]) -> Option<String> {
        let mut responses = Vec::new();
        for state in states {
            let listed = self.model.describe_responses(state, self.blamed.input);
            if listed.is_empty() {
                responses.push(self.expected(state));
            }
            responses.extend(listed.into_iter().map(Some));
        }
        if let Some(mut responses) = responses.into_iter().collect::<Option<BTreeSet<_>>>() {
            // The states are only candidates. One in which the wrong response is right leads to no order.
            if let Some(output) = self.blamed.output() {
                responses.remove(&self.model.debug_output(output));
            }
            // Two abridged values can look the same.
            let action = self
                .model
                .describe_action(self.blamed.input, self.blamed.output())
                .unwrap_or_else(|| self.action(self.blamed));
            if long_tail(responses.first()?).is_some_and(|tail| action.contains(tail)) {
                return None;
            }
            return Some(format!("Expected: {}.", alternatives(responses)?));
        }
        let states = states.iter().map(|state| self.model.describe_state(state)).collect();
        Some(format!("That is impossible in the state {}.", alternatives(states)?))
    }

    /// Returns the right response. A model can only accept responses, so those of the history are tried.
    fn expected(&self, state: &State<'_>) -> Option<String> {
        let input = self.blamed.input;
        self.model.describe_expected(state, input).or_else(|| {
            // A model may ignore, or refuse with a panic, a response to another kind of operation.
            let is_equal = |other: &&&Operation| self.model.is_same_input(other.input, input);
            let equal = self.part.operations.iter().filter(is_equal);
            let mut outputs = equal.filter_map(|other| other.output()).take(TRIED);
            let right = outputs.find(|output| self.model.answers(state, input, Some(output)))?;
            let description = self.own_description(input, Some(right));
            Some(description.unwrap_or_else(|| self.model.debug_output(right)))
        })
    }

    /// Returns the model's description, unless that is the default one.
    fn own_description(&self, input: Input, output: Option<&Output>) -> Option<String> {
        let description = self.model.describe(input, output);
        let output = output.map(|output| self.model.debug_output(output));
        let default = default_description(&self.model.debug_input(input), output.as_deref());
        (description != default).then_some(description)
    }

    fn action(&self, operation: &Operation) -> String {
        let input = operation.input;
        let output = operation.output();
        let action = self.model.describe_action(input, output).unwrap_or_else(|| {
            match (self.own_description(input, output), output) {
                (Some(description), _) => format!("called {description}"),
                (None, Some(output)) => format!(
                    "called {} and got {}",
                    self.model.debug_input(input),
                    self.model.debug_output(output)
                ),
                (None, None) => format!("called {}", self.model.debug_input(input)),
            }
        });
        let action = abridged(&action);
        match operation.outcome {
            Outcome::Ok(_) => action,
            Outcome::Fail => action + " and was told that it failed",
            Outcome::Info | Outcome::Open => action + " and got no result",
        }
    }
}

/// Returns the sentence that tells the wrong write from the others, unless its own fact does.
const fn remark_on_write(flaw: Flaw) -> Option<&'static str> {
    match flaw {
        Flaw::Doubled => Some("This write took effect more than once."),
        Flaw::Missing => Some("The result lacks this write."),
        Flaw::Failed | Flaw::Later => None,
    }
}

/// Returns the moment of the response, or that of the invocation if there is none.
fn cited(operation: &Operation) -> Moment {
    match operation.outcome {
        Outcome::Ok(_) | Outcome::Fail => operation.returned.unwrap_or(operation.invoked),
        Outcome::Info | Outcome::Open => operation.invoked,
    }
}

/// Returns whether the key is in the text, and not only as a part of a word.
fn mentions(text: &str, key: &str) -> bool {
    text.match_indices(key).any(|(at, _)| {
        !text[..at].ends_with(char::is_alphanumeric)
            && !text[at + key.len()..].starts_with(char::is_alphanumeric)
    })
}

fn alternatives(all: BTreeSet<String>) -> Option<String> {
    let all = Vec::from_iter(all);
    let first = abridged(all.first()?);
    let list = all.join(" or ");
    if all.len() == 1 {
        Some(first)
    } else if all.len() <= LISTED && list.len() <= LIST_BYTES {
        Some(list)
    } else {
        Some(format!("{first}, for example"))
    }
}

/// Returns the last characters of a long text.
fn long_tail(text: &str) -> Option<&str> {
    let (start, _) = text.char_indices().nth_back(TAIL)?;
    (text.chars().count() > LONG).then(|| &text[start..])
}

fn abridged(text: &str) -> String {
    let Some(tail) = long_tail(text) else { return text.to_owned() };
    let head: String = text.chars().take(HEAD).collect();
    format!("{head} .. {tail}")
}

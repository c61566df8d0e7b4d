//! Checks one object: with a follower of its model as long as that can judge the history, and with
//! a search otherwise.

use std::mem;

use crate::history::OperationId;
use crate::model::{End, Flaw, Follower, Model};
use crate::pool::PooledMap;

use super::object::{Failure, Object};
use super::{CallOf, Mark};

pub(super) enum Judge<M: Model> {
    Followed(Followed<M>),
    Searched(Box<Object<M>>),
}

/// An object with a follower, and what a search would need to take over.
pub(super) struct Followed<M: Model> {
    follower: Box<dyn Follower<M::Input, M::Output>>,
    calls: Vec<CallOf<M>>,
    /// The kinds of all entries so far, each with the number of its call.
    marks: Vec<(u32, Mark)>,
    open: Vec<u32>,
}

impl<M: Model> Judge<M> {
    pub(super) fn new(model: &M) -> Self {
        match model.follower() {
            None => Self::Searched(Box::new(Object::new(model))),
            Some(follower) => Self::Followed(Followed {
                follower,
                calls: Vec::new(),
                marks: Vec::new(),
                open: Vec::new(),
            }),
        }
    }

    pub(super) fn into_calls(self) -> Vec<CallOf<M>> {
        match self {
            Self::Followed(followed) => followed.calls,
            Self::Searched(object) => object.into_calls(),
        }
    }

    pub(super) fn invoke(
        &mut self,
        model: &M,
        operation: OperationId,
        input: M::Input,
    ) -> Result<(), Failure> {
        let followed = match self {
            Self::Followed(followed) => followed,
            Self::Searched(object) => {
                object.invoke(model, operation, input);
                return Ok(());
            }
        };
        let outcome = followed.invoke(operation, input);
        self.hear(model, outcome)
    }

    pub(super) fn ok(
        &mut self,
        model: &M,
        operation: OperationId,
        output: M::Output,
    ) -> Result<(), Failure> {
        let followed = match self {
            Self::Followed(followed) => followed,
            Self::Searched(object) => return object.ok(model, operation, output),
        };
        let call = followed.close(operation, Mark::Ok);
        let outcome = followed.follower.end(call, End::Ok(&output));
        followed.calls[call as usize].2 = Some(output);
        self.hear(model, outcome)
    }

    pub(super) fn fail(&mut self, model: &M, operation: OperationId) -> Result<(), Failure> {
        let followed = match self {
            Self::Followed(followed) => followed,
            Self::Searched(object) => return object.fail(model, operation),
        };
        let call = followed.close(operation, Mark::Fail);
        let outcome = followed.follower.end(call, End::Fail);
        self.hear(model, outcome)
    }

    pub(super) fn info(&mut self, model: &M, operation: OperationId) -> Result<(), Failure> {
        let followed = match self {
            Self::Followed(followed) => followed,
            Self::Searched(object) => {
                object.info(operation);
                return Ok(());
            }
        };
        let call = followed.close(operation, Mark::Info);
        let outcome = followed.follower.end(call, End::Info);
        self.hear(model, outcome)
    }

    /// Handles the result of the follower. If the follower cannot judge the history, a search takes
    /// over.
    fn hear(&mut self, model: &M, outcome: Result<(), Flaw>) -> Result<(), Failure> {
        let Self::Followed(followed) = self else { return Ok(()) };
        match outcome {
            Ok(()) => Ok(()),
            Err(Flaw::Violated(reason)) => Err(followed.violated(model, &reason)),
            Err(Flaw::Unfollowed) => {
                let Followed { calls, marks, .. } = followed;
                let object = searched(model, mem::take(calls), marks)?;
                *self = Self::Searched(Box::new(object));
                Ok(())
            }
        }
    }
}

impl<M: Model> Followed<M> {
    fn invoke(&mut self, operation: OperationId, input: M::Input) -> Result<(), Flaw> {
        let call = self.calls.len() as u32;
        let outcome = self.follower.invoke(call, &input);
        self.calls.push((operation, input, None));
        self.marks.push((call, Mark::Invoke));
        self.open.push(call);
        outcome
    }

    /// Ends a pending operation and returns its number.
    fn close(&mut self, operation: OperationId, mark: Mark) -> u32 {
        let is_it = |call: &u32| self.calls[*call as usize].0 == operation;
        let place = self.open.iter().position(is_it).expect("an operation that is open is listed");
        let call = self.open.swap_remove(place);
        self.marks.push((call, mark));
        call
    }

    /// Returns the violation at the last entry.
    fn violated(&self, model: &M, reason: &str) -> Failure {
        let last = self.marks.last().map(|(call, _)| &self.calls[*call as usize]);
        let (_, input, output) = last.expect("something was wrong");
        let description = format!("{}: {reason}", model.describe(input, output.as_ref()));
        Failure::Violated { description, states: Vec::new() }
    }
}

/// Creates an object for a search and replays all entries so far on it.
fn searched<M: Model>(
    model: &M,
    calls: Vec<CallOf<M>>,
    marks: &[(u32, Mark)],
) -> Result<Object<M>, Failure> {
    let mut object = Object::new(model);
    // Calls are numbered in the order of their invocations.
    let (mut calls, mut open) = (calls.into_iter(), PooledMap::new());
    for (number, mark) in marks {
        if matches!(mark, Mark::Invoke) {
            let (operation, input, output) = calls.next().expect("one for each invocation");
            open.insert(*number, (operation, output));
            object.invoke(model, operation, input);
            continue;
        }
        let (operation, output) = open.remove(number).expect("open until here");
        match output {
            Some(output) => object.ok(model, operation, output)?,
            None if matches!(mark, Mark::Fail) => object.fail(model, operation)?,
            None => object.info(operation),
        }
    }
    Ok(object)
}

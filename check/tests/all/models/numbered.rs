//! Checks a history without the shortcuts of its model. Numbers stand for states, inputs and outputs,
//! so that the checker is compiled once for all models.

use std::cell::RefCell;

use orrery_check::model::Model;
use orrery_check::{Budget, Entry, EntryKind, History, Report, linearizability};

use super::agree::HistoryOf;

pub(super) fn check<M: Model>(history: &HistoryOf<M>, model: &M) -> Report {
    let mut inputs = Vec::new();
    let mut outputs = Vec::new();
    let mut entries = Vec::new();
    for entry in history.entries() {
        let kind = match entry.kind {
            EntryKind::Invoke(input) => EntryKind::Invoke(number(&mut inputs, input)),
            EntryKind::Ok(output) => EntryKind::Ok(number(&mut outputs, output)),
            EntryKind::Fail => EntryKind::Fail,
            EntryKind::Info => EntryKind::Info,
        };
        entries.push(Entry::new(entry.process, entry.operation, entry.time, kind));
    }

    let states = RefCell::new(vec![model.initial()]);
    let step = |state: usize, input: usize, output: Option<usize>| {
        let mut states = states.borrow_mut();
        let output = output.map(|output| outputs[output]);
        let after = model.step(&states[state], inputs[input], output)?;
        Some(number(&mut states, after))
    };
    let history = History::from_entries(entries).unwrap();
    linearizability::check(&history, &Numbered { step: &step }, Budget::default())
}

/// Returns the index of `value` in `known`, after adding it if it is new.
fn number<T: PartialEq>(known: &mut Vec<T>, value: T) -> usize {
    if let Some(index) = known.iter().position(|other| *other == value) {
        return index;
    }
    known.push(value);
    known.len() - 1
}

struct Numbered<'a> {
    step: &'a dyn Fn(usize, usize, Option<usize>) -> Option<usize>,
}

impl Model for Numbered<'_> {
    type State = usize;
    type Input = usize;
    type Output = usize;

    fn initial(&self) -> usize {
        0
    }

    fn step(&self, state: &usize, input: &usize, output: Option<&usize>) -> Option<usize> {
        (self.step)(*state, *input, output.copied())
    }
}

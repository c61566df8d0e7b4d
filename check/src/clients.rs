//! Words an explanation with the names of clients. A history knows only processes, and a client becomes a new process after each unknown outcome.

use std::collections::BTreeMap;

use crate::diagram;
use crate::evidence::Explanation;
use crate::fact::Fact;
use crate::history::{Outcome, ProcessId};
use crate::interval::{Band, WindowOperation};

/// In a sentence, a process stands before one of its operations or one of these words. A value such as `p1` does not.
const VERBS: [&str; 5] = ["did ", "put it ", "ran ", "read:", "saw "];

/// The most operations of a window that get a line.
const LISTED: usize = 6;

/// The name of the client behind each process. A process that has none keeps its own, such as `p3`.
#[derive(Clone, Debug, Default)]
pub struct ClientNames(BTreeMap<ProcessId, String>);

impl FromIterator<(ProcessId, String)> for ClientNames {
    fn from_iter<I: IntoIterator<Item = (ProcessId, String)>>(names: I) -> Self {
        Self(names.into_iter().collect())
    }
}

impl ClientNames {
    fn of(&self, process: ProcessId) -> String {
        self.0.get(&process).cloned().unwrap_or_else(|| process.to_string())
    }

    /// Returns the fact with these names. It cites its event, if it has one.
    pub fn fact(&self, fact: &Fact) -> String {
        fact.text(&self.of(fact.process), fact.moment.event)
    }

    /// Returns the operation in one line.
    pub fn operation(&self, operation: &WindowOperation) -> String {
        let WindowOperation { process, description, .. } = operation;
        format!("{} {description} ({})", self.of(*process), diagram::place(operation))
    }

    /// Returns a line for each of the two operations that conflict, or else for the first ones of the window. Each cites its event.
    pub fn operations(&self, explanation: &Explanation) -> Vec<String> {
        let operations = match &explanation.conflict {
            Some((stuck, other)) => vec![stuck, other],
            None => explanation.window.iter().take(LISTED).collect(),
        };
        let uses_ids = explanation.uses_ids();
        let line = |operation: &WindowOperation| {
            let (verb, moment) = match (&operation.outcome, operation.returned) {
                (Outcome::Ok(()), Some(returned)) => ("completed", returned),
                (Outcome::Fail, Some(returned)) => ("was refused", returned),
                _ => ("invoked", operation.invoked),
            };
            let Some(event) = moment.event else { return self.operation(operation) };
            let id = if uses_ids { format!("{}: ", operation.id) } else { String::new() };
            let client = self.of(operation.process);
            let time = diagram::moment(&moment);
            format!("{id}{client} {verb} {} at {time} (#{event})", operation.description)
        };
        operations.into_iter().map(line).collect()
    }

    /// Returns [`Explanation::sentence`] with these names. The checkers know only the numbers of processes, so the names are put in afterwards.
    pub fn sentence(&self, explanation: &Explanation) -> String {
        let mut sentence = explanation.sentence.clone();
        for WindowOperation { process, description, .. } in &explanation.window {
            let client = self.of(*process);
            for next in VERBS.into_iter().chain([description.as_str()]) {
                sentence =
                    sentence.replace(&format!("{process} {next}"), &format!("{client} {next}"));
            }
        }
        sentence
    }

    /// Like [`Explanation::diagram_with`].
    pub fn diagram(&self, explanation: &Explanation, bands: &[Band]) -> String {
        let name = |process| self.of(process);
        diagram::named_lanes(&explanation.window, explanation.marked(), bands, &name)
    }

    /// Like [`Explanation::legend`].
    pub fn legend(&self, explanation: &Explanation) -> String {
        diagram::legend(&explanation.window, explanation.uses_ids(), &|process| self.of(process))
    }
}

//! A rule that says what must never happen, as data. `checks/never` makes its monitor.

use serde::{Deserialize, Serialize};

use orrery_sim::predicate::{Help, PredicateError, Who};
use orrery_sim::{Predicate, Vocabulary};

use crate::spec::motif::{self, Motif};
use crate::verdict::report::Report;

/// The rule that a [`Motif`] never occurs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Never {
    pub(crate) text: String,
    /// The state after this event is the first that counts.
    pub(crate) from: u64,
}

impl Never {
    /// Parses a rule for a protocol with these names, and a run with so many nodes and clients.
    ///
    /// # Errors
    /// What is wrong with the text, where, and how to correct it.
    pub fn parse(
        text: &str,
        vocabulary: Option<&Vocabulary>,
        nodes: u32,
        clients: u32,
    ) -> Result<Self, PredicateError> {
        let motif = Motif::parse_in(text, vocabulary)?;
        for (step, part) in motif.steps().iter().zip(motif::parts(text)) {
            for name in step.names() {
                let (message, help) = match &name.who {
                    Who::Node(node) if !(1..=nodes).contains(&node.0) => {
                        (format!("there is no {node}"), format!("the nodes are n1 to n{nodes}"))
                    }
                    Who::Client(client) if client.0 > clients => {
                        (format!("there is no {client}"), "raise `clients.count`".into())
                    }
                    Who::ItemNode(item) => (
                        format!("`{item}` belongs to a plan, which searches replace"),
                        "name a node or a role".into(),
                    ),
                    _ => continue,
                };
                let span = part.start + name.span.start..part.start + name.span.end;
                return Err(PredicateError { message, help: Some(Help::Advice(help)), span });
            }
        }
        let steps: Vec<&str> = motif.steps().iter().map(|step| step.text().trim()).collect();
        Ok(Self { text: steps.join(" then "), from: 0 })
    }

    /// The rule for the state after `event` and all that follows. A scenario file cannot say this.
    #[doc(hidden)]
    #[must_use]
    pub fn starting_at(self, event: u64) -> Self {
        Self { from: event, ..self }
    }

    /// What must not happen.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Its name in reports, such as `never note Elected on n1`.
    pub fn name(&self) -> String {
        format!("never {}", self.text)
    }

    /// Whether this rule has failed the run of `report`.
    pub fn is_violated_in(&self, report: &Report) -> bool {
        report.violation.as_ref().is_some_and(|failure| failure.rule == self.name())
    }

    /// Its predicates, in order.
    pub fn steps(&self) -> Vec<Predicate> {
        Motif::parse(&self.text).map(|motif| motif.steps().to_vec()).unwrap_or_default()
    }

    pub(crate) fn reads_events(&self) -> bool {
        Motif::parse(&self.text)
            .is_ok_and(|motif| motif.steps().iter().any(|step| step.event.is_some()))
    }
}

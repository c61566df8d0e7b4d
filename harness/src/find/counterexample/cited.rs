//! Counterexamples with facts that no check of the run has found, such as those of a grader.

use orrery_sim::EventTime;

use crate::find::counterexample::Counterexample;
use crate::find::subject::Subject;
use crate::run::spec::case::{Case, CaseError};
use crate::run::verdict::fact::Fact;
use crate::run::verdict::report::{Failure, FailureKind, Report};
use crate::support::text::one_line;
use crate::view::trace::Entry;

impl Counterexample {
    /// Like [`of`](Self::of), with these `facts`. If there are `events`, the story is about them, and ends with the last one.
    ///
    /// # Errors
    /// If the case cannot be run.
    #[doc(hidden)]
    pub fn around(
        subject: &Subject,
        case: &Case,
        report: &Report,
        events: &[EventTime],
        facts: &[String],
    ) -> Result<Self, CaseError> {
        let mut citing = report.clone();
        if let Some(last) = events.iter().max() {
            // A trace shows the events that its failure cites.
            citing.violation = Some(Failure {
                facts: events.iter().map(|event| format!("at {event}")).collect(),
                event: last.number(),
                ..Failure::new(FailureKind::Undecided, "", "")
            });
        }
        let mut found = Self::of(subject, case, &citing)?;
        found.report = report.with_names(found.groups());
        found.facts = facts.iter().map(|fact| Fact::decode(fact)).collect();
        Ok(found)
    }

    /// Adds a fact below those of the failure.
    #[doc(hidden)]
    pub fn add_fact(&mut self, fact: &str) {
        let written = one_line(&self.groups().with_names(fact));
        self.facts.push(Fact::decode(&written));
    }

    /// Rewrites the texts that come from programs, such as to remove temporary paths.
    #[doc(hidden)]
    pub fn rewrite(&mut self, rewritten: &dyn Fn(&str) -> String) {
        let of_trace = self.excerpt.entries.iter_mut().flat_map(Entry::texts_mut);
        for text in of_trace.chain(&mut self.parameters) {
            *text = rewritten(text);
        }
        for fact in &mut self.facts {
            *fact = Fact::decode(&rewritten(&fact.written));
        }
    }
}

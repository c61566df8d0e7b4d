//! Counterexamples with facts that no check of the run has found, such as those of a grader.

use orrery_run::Runnable;
use orrery_run::spec::{Case, CaseError};
use orrery_run::text::one_line;
use orrery_run::verdict::{Fact, Failure, FailureKind, Report};
use orrery_sim::EventTime;

use crate::counterexample::Counterexample;
use crate::trace::Entry;

impl Counterexample {
    /// Like [`of`](Self::of), with these `facts`. If there are `events`, the story is about them, and ends with the last one.
    ///
    /// # Errors
    /// If the case cannot be run.
    #[doc(hidden)]
    pub fn around(
        subject: &Runnable,
        case: &Case,
        report: &Report,
        events: &[EventTime],
        facts: &[String],
    ) -> Result<Self, CaseError> {
        let mut citing = report.clone();
        if let Some(last) = events.iter().max() {
            // A trace shows the events that its failure cites.
            let citations = events.iter().map(|event| format!("at {event}")).collect();
            let failure = Failure::new(FailureKind::Undecided, "", "").with_facts(citations);
            citing.violation = Some(failure.at(last.number(), 0));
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

//! The checks that follow each event. The first failure ends the run, so its last event is the one that shows the failure.

use std::any::Any;

use orrery_sim::erased::AnyData;
use orrery_sim::registration::NoteEntry;
use orrery_sim::step::Event;
use orrery_sim::{SimTime, Violation};

use super::Runner;
use super::lives::Transition;
use super::results::{CONFORMANCE, ORACLES};
use super::served::LastFault;
use crate::protocol::versioned::Unreadable;
use crate::support::panics;
use crate::verdict::failure::Failure;
use crate::verdict::report::{FailureKind, LINEARIZABILITY, verbatim};

impl Runner {
    /// Shows the last event to all checks. Most runs have only monitors and goals, and pay one branch for each other check.
    #[inline]
    pub(super) fn observe_event(&mut self) {
        // A fault can take the run outside of the fault model. The assertions must know that before they see its effect.
        if let Event::Action(action) = &self.world.last().event
            && action.message.is_none()
        {
            if action.changed && action.client.is_none() {
                self.last_fault =
                    Some(LastFault { event: self.world.events(), next_request: None });
                self.outages.record(action, self.world.now());
                if let Some(transition) = Transition::of(action, self.world.last()) {
                    self.transitions.push(transition);
                }
            }
            self.review_assertions();
        } else if let Event::Ask { .. } = self.world.last().event
            && let Some(fault) = &mut self.last_fault
        {
            fault.next_request.get_or_insert(self.world.now());
        }
        if !self.world.last().notes.is_empty() {
            self.keep_notes();
        }
        self.idle.observe(&self.world, self.last_note.as_ref().map(|note| note.time));

        // Safety comes before liveness: if one event breaks both, the invariant is the failure that is reported.
        let violations = self.monitors.after(self.world.last(), (&self.world).into());
        if !violations.is_empty() {
            self.record_violations(violations);
            self.has_ended |= self.failure.is_some();
        }
        if self.conformance.is_some() {
            self.check_conformance();
        }
        if let Some(oracles) = &mut self.oracles
            && !self.has_ended
            && let Some(failure) = oracles.checker.verdict(&self.world)
        {
            oracles.has_held = false;
            if self.ignore(&failure.rule, ORACLES) {
                self.oracles = None;
            } else {
                self.fail(failure);
            }
        }
        if !self.goals.is_empty() {
            self.update_goals();
        }

        // These cannot fail a run. They collect the evidence that it has tested what the user has named.
        self.trigger_fields.observe(&self.world);
        for property in self.sometimes.iter_mut().filter(|property| !property.was_true) {
            property.was_true = property.watch.sees((&self.world).into(), SimTime::ZERO);
        }
        if let Some(upgrades) = &mut self.upgrades {
            upgrades.observe(&self.world);
        }

        // One check of the history at the end is cheaper. But only a check after each event stops at the wrong response.
        if self.case.checks.at_once && !self.case.checks.ignores(LINEARIZABILITY) {
            self.check_linearizability_online();
        }
        // This replaces any other failure, which a node that is not deterministic could not repeat.
        if let Some(impurity) = self.world.impurity() {
            self.failure = Some(Failure::of_impurity(impurity, self.world.now().as_nanos()));
            self.has_ended = true;
        }
    }

    /// Keeps the notes of the last event that statistics or the report of a missed goal will need.
    #[inline]
    fn keep_notes(&mut self) {
        let step = self.world.last();
        let Some(node) = step.handled_by else { return };
        if let Some(membership) = &mut self.membership {
            for note in &step.notes {
                membership.record(node, note, (&self.world).into());
            }
        }
        let entry = |note: &AnyData| NoteEntry {
            time: step.time,
            event: step.number,
            node,
            note: note.clone(),
        };
        let measured = step.notes.iter().filter(|note| self.definition.is_measured(note));
        self.notes.extend(measured.map(entry));
        self.last_note = step.notes.last().map(entry);
    }

    /// Marks the monitors with these indices as violated. The first one gives the failure, unless the run has one.
    pub(super) fn record_violations(&mut self, violations: Vec<(usize, Violation)>) {
        let event = self.world.events();
        let time_ns = self.world.now().as_nanos();
        for (index, violation) in self.without_ignored(violations) {
            self.violated.insert(index, violation.clone());
            self.add_failure(Failure::of_violation(violation).at(event, time_ns));
        }
    }

    #[inline(never)]
    fn check_conformance(&mut self) {
        let Some(rules) = &mut self.conformance else { return };
        let Err(violation) = rules.checker.after(&self.world) else { return };
        rules.has_held = false;
        if self.ignore(violation.rule, CONFORMANCE) {
            self.conformance = None;
            return;
        }
        let time_ns = self.world.now().as_nanos();
        self.fail(Failure::of_violation(violation).at(self.world.events(), time_ns));
    }

    fn check_linearizability_online(&mut self) {
        let Some(model) = &self.case.checks.linearizable else { return };
        if let Some(failure) = self.online.check_new_entries(
            self.check_linearizable,
            &*self.definition,
            model,
            self.world.history(),
            &self.administrative,
        ) {
            let step = self.world.last();
            self.fail(failure.at(step.number, step.time.as_nanos()));
        }
    }

    /// Turns the panic of a handler into the run's failure. No check sees that event, because it was not completed.
    pub(super) fn record_panic(&mut self, panic: Box<dyn Any + Send>) {
        let step = self.world.last();
        let node = step.event.node().map_or_else(String::new, |node| format!("{node} "));
        // Handlers return no errors, so a node with two versions reports unreadable data by a panic of its own type.
        let (rule, facts) = if let Some(Unreadable { problem, data }) = panic.downcast_ref() {
            (
                "each version reads what the other wrote",
                vec![format!("{node}{problem}"), data.clone()],
            )
        } else {
            let mut failure = panics::NodeFailure::caught(panic);
            let verb = if failure.is_panic { "panicked" } else { "failed" };
            let reason = verbatim(&failure.reason);
            failure.facts.insert(0, format!("{node}{verb} at {}: {reason}", step.when()));
            ("a node never panics", failure.facts)
        };
        let failure =
            Failure::new(FailureKind::Panic, rule, "the node's own code").with_facts(facts);
        let failure = failure.at(step.number, step.time.as_nanos());
        if self.ignore(rule, rule) {
            self.end_at_ignored_failure();
        } else {
            self.failure = Some(failure);
        }
        self.has_panicked = true;
        self.has_ended = true;
    }
}

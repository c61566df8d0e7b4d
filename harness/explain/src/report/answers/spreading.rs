//! Writes the sentences that follow `Converged?`, `Detected?` and `Accurate?`.
//!
//! A *unit* is one update, crash or false suspicion. The news of an update or a crash succeeds once all running nodes have it.
//! A [`Decision`] has the word of the answer, and the nodes that are *stuck*: they run, and have long lacked some news at the end.

use orrery_run::verdict::Question;
use orrery_sim::NodeId;
use orrery_sim::units::Purpose;

use super::{MAX_NAMED, nodes_clause};
use crate::events::words::{counted, grouped, inflected, joined, listed};
use crate::report::decision::Decision;
use crate::report::units::{Outcome, Unit, distinct};
use crate::report::{END_OF_RUN, Run};

fn select<'u, 'a>(
    units: &[&'u Unit<'a>],
    is_selected: impl Fn(&Unit<'a>) -> bool,
) -> Vec<&'u Unit<'a>> {
    units.iter().copied().filter(|unit| is_selected(unit)).collect()
}

/// The stuck nodes that lack the news of `unit`.
fn nodes_without(decision: &Decision, unit: &Unit<'_>) -> Vec<NodeId> {
    let stuck = decision.stuck.iter().filter(|stuck| stuck.key == unit.key());
    distinct(stuck.map(|stuck| stuck.node))
}

/// Whether the answer says who lacks this unit. An update can be lacked even after it has spread, by a node that has restarted. A
/// lost update has its own sentence.
fn is_lacked(decision: &Decision, unit: &Unit<'_>) -> bool {
    let can_be_lacked = if unit.is_for(Purpose::Update) {
        unit.outcome != Outcome::Lost
    } else {
        unit.outcome == Outcome::Open
    };
    can_be_lacked && decision.stuck.iter().any(|stuck| stuck.key == unit.key())
}

impl Run<'_> {
    /// How far updates, or the news of crashes, have come: first the successes, then the other outcomes, then who lacks what.
    pub(super) fn describe_spreading(
        &self,
        decision: &Decision,
        units: &[&Unit<'_>],
    ) -> Vec<String> {
        let mut sentences = vec![];
        let successes = select(units, Unit::is_success);
        if !successes.is_empty() {
            let share = if successes.len() == units.len() {
                String::new()
            } else {
                format!("{} of ", grouped(successes.len() as u64))
            };
            sentences.push(format!("{share}{} {}", self.names(units), self.outcome(&successes)));
        }

        let overwritten = select(units, |unit| unit.outcome == Outcome::Replaced);
        sentences.extend(self.units_clause(&overwritten, "[is|are] overwritten on the way"));
        let lost = select(units, |unit| unit.outcome == Outcome::Lost);
        sentences.extend(self.units_clause(&lost, "[is|are] lost"));
        // The only step that ends a crash without success is the restart of its node.
        let restarted =
            select(units, |unit| matches!(unit.outcome, Outcome::Step(step) if !step.is_success));
        sentences.extend(self.units_clause(&restarted, "[ends|end] first, in a restart"));
        let recent = select(units, |unit| self.is_under_way(unit));
        sentences.extend(self.units_clause(&recent, "[is|are] too recent to judge"));

        let lacked = select(units, |unit| is_lacked(decision, unit));
        sentences.extend(self.describe_who_lacks(decision, &lacked));
        let spreading = select(&lacked, |unit| self.is_still_spreading(unit));
        sentences.extend(self.units_clause(&spreading, "[is|are] still spreading"));
        if self.lives.running(END_OF_RUN).next().is_none() {
            sentences.push(String::from("No node runs at the end"));
        }
        sentences
    }

    /// A clause whose subject is `units`, such as `3 updates are lost`. `None` if there is no unit.
    fn units_clause(&self, units: &[&Unit<'_>], predicate: &str) -> Option<String> {
        if units.is_empty() {
            return None;
        }
        Some(format!("{} {}", self.names(units), inflected(predicate, units.len())))
    }

    /// Whether an update has reached another node shortly before the end. A longer run might then have converged.
    fn is_still_spreading(&self, unit: &Unit<'_>) -> bool {
        let last_arrival = unit.marks.iter().rfind(|mark| unit.spreads(mark));
        unit.is_for(Purpose::Update)
            && last_arrival.is_some_and(|mark| !self.ending.is_long_after(mark.time))
    }

    /// Which nodes lack these updates, or the news of these crashes.
    ///
    /// Units that the same nodes lack share a sentence, so a partition gives one for each side. With more sets of nodes than that, a
    /// single sentence names all those nodes.
    fn describe_who_lacks(&self, decision: &Decision, lacked: &[&Unit<'_>]) -> Vec<String> {
        let is_about_crashes = decision.question == Question::Detected;
        let node_sets = distinct(lacked.iter().map(|unit| nodes_without(decision, unit)));
        if node_sets.len() > MAX_NAMED {
            let verb = if is_about_crashes { "[has|have] not noticed" } else { "[lacks|lack]" };
            let who = nodes_clause(&node_sets.concat(), verb);
            return vec![format!("{who} some of {}", self.names(lacked))];
        }
        let mut sentences = vec![];
        for nodes in &node_sets {
            let units = select(lacked, |unit| nodes_without(decision, unit) == *nodes);
            sentences.push(if is_about_crashes {
                let crashed: Vec<NodeId> = units.iter().map(|unit| unit.key().node).collect();
                let who = nodes_clause(nodes, "[has|have] not declared");
                format!("{who} {} failed", listed(&crashed))
            } else if units.len() <= MAX_NAMED {
                let names: Vec<String> = units.iter().map(|unit| self.name(unit)).collect();
                format!("{} {}", nodes_clause(nodes, "[lacks|lack]"), joined(&names, "and"))
            } else {
                format!("{} {}", nodes_clause(nodes, "[lacks|lack]"), self.names(&units))
            });
        }
        sentences
    }
}

/// Which live members were declared failed, and who still considers a live member failed at the end.
pub(super) fn describe_suspicions(decision: &Decision, suspicions: &[&Unit<'_>]) -> Vec<String> {
    // A false suspicion succeeds if its member refutes it. Otherwise it ends in a declaration.
    let declarations =
        select(suspicions, |unit| unit.outcome != Outcome::Open && !unit.is_success());
    let declared = distinct(declarations.iter().map(|unit| unit.key().node));
    let mut sentences = vec![if suspicions.is_empty() {
        String::from("No live member is suspected")
    } else if declared.is_empty() {
        let count = counted(suspicions.len() as u64, decision.kind.noun);
        format!("No live member is declared failed, in {count}")
    } else {
        nodes_clause(&declared, "[is|are] declared failed while up")
    }];

    let observers = distinct(decision.stuck.iter().map(|stuck| stuck.node));
    let members = distinct(decision.stuck.iter().map(|stuck| stuck.key.node));
    if !observers.is_empty() {
        // "n1 and n2 still consider n3 and n4 failed" is true only if each observer is wrong about each member.
        let is_true_of_each_pair = observers.len() * members.len() == decision.stuck.len();
        let whom =
            if is_true_of_each_pair { listed(&members) } else { String::from("live members") };
        let who = nodes_clause(&observers, "still [considers|consider]");
        sentences.push(format!("At the end, {who} {whom} failed"));
    }
    sentences
}

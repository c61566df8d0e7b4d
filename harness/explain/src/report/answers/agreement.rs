//! Writes the sentences that follow `Decided?`, for a single value, a log or transactions.
//!
//! A *unit* is one ballot, entry or transaction, with the steps (*marks*) that the nodes took in it. A [`Decision`] has the word of the
//! answer, and the nodes that are *stuck*: they run, and have waited long at the end.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use orrery_run::verdict::Answer;
use orrery_sim::units::UnitStep;
use orrery_sim::{NodeId, SimTime};

use super::nodes_clause;
use crate::events::words::{counted, grouped, inflected, listed, seconds};
use crate::report::decision::{Decision, Stuck, choices};
use crate::report::log::Mark;
use crate::report::units::{Outcome, Unit, distinct, nodes_of};
use crate::report::waits::{Wait, WaitEnd};
use crate::report::{END_OF_RUN, Run};

/// Only so many last waits of a blocked node are blamed. A node that asks every 0.5s may have lost its first question to a partition
/// that has healed long ago. It is still blocked because of what became of its last ones.
const MAX_BLAMED_WAITS: usize = 3;

/// `The value red is chosen at 0.52s; n1 and n2 have learned it`. Later ballots choose that value again, so the first one counts.
pub(super) fn describe_value(ballots: &[&Unit<'_>]) -> Vec<String> {
    let mut marks: Vec<&Mark> =
        ballots.iter().flat_map(|ballot| ballot.marks.iter().copied()).collect();
    marks.sort_by_key(|mark| mark.event);
    let mut sentences = vec![];
    for choice in choices(marks.iter().copied()) {
        let value = &choice.taken.text;
        let has_learned =
            |mark: &&Mark| mark.taken.step.name == UnitStep::LEARNED && mark.taken.text == *value;
        let learners = nodes_of(marks.iter().copied().filter(has_learned));
        let have = if learners.len() > 1 { "have" } else { "has" };
        sentences.push(format!(
            "The value {value} is chosen at {}; {} {have} learned it",
            seconds(choice.time),
            listed(&learners)
        ));
    }
    match sentences.len() {
        0 => sentences.push(String::from("No value is chosen")),
        1 => {}
        _ => sentences.insert(0, String::from("The nodes disagree")),
    }
    sentences
}

impl Run<'_> {
    /// `83 entries are committed; n3 leads at the end`.
    pub(super) fn describe_log(&self, decision: &Decision, entries: &[&Unit<'_>]) -> String {
        let noun = decision.kind.noun;
        let decided = decision.kind.decided;
        // If entries are not the attempts of a leader, roles need not show who leads: a traitor's does not.
        let roles_show_leaders = decision.kind.quorum.is_some();
        // Two leaders can decide the same index, which counts once.
        let successes = entries.iter().filter(|entry| entry.is_success());
        let count = distinct(successes.map(|entry| entry.key().index)).len();
        if count == 0 {
            let noun = inflected(noun, 1);
            return if roles_show_leaders && !self.has_any_node_led() {
                format!("No {noun} is {decided}; no node ever leads")
            } else if roles_show_leaders && entries.is_empty() {
                format!("No {noun} is proposed")
            } else {
                format!("No {noun} is {decided}")
            };
        }
        let verb = inflected("[is|are]", count);
        let outcome = format!("{} {verb} {decided}", counted(count as u64, noun));
        if roles_show_leaders {
            format!("{outcome}; {}", self.describe_last_leaders(decision.answer))
        } else {
            outcome
        }
    }

    fn has_any_node_led(&self) -> bool {
        let mut changes = self.log.new_roles.iter().flatten();
        changes.any(|change| self.leads(change.what.node, change.event))
    }

    /// Who has the role of a leader at the end. Only the newest one really leads, and none does if the log has stopped growing.
    fn describe_last_leaders(&self, answer: Answer) -> String {
        let mut leaders: Vec<NodeId> =
            NodeId::all(self.lives.nodes()).filter(|node| self.leads(*node, END_OF_RUN)).collect();
        let last_change_of_role =
            |node: &NodeId| self.log.new_roles[node.index()].last().map(|change| change.event);
        leaders.sort_by_key(last_change_of_role);
        match &leaders[..] {
            [] => String::from("no node leads at the end"),
            _ if answer != Answer::Yes => {
                nodes_clause(&leaders, "still [believes that it leads|believe that they lead]")
            }
            [only] => format!("{only} leads at the end"),
            [deposed @ .., newest] => format!(
                "{newest} leads at the end, and {}",
                nodes_clause(deposed, "still [believes that it does|believe that they do]")
            ),
        }
    }

    /// A sentence on the outcomes, and one for each thing that stuck nodes wait for.
    pub(super) fn describe_transactions(
        &self,
        decision: &Decision,
        transactions: &[&Unit<'_>],
    ) -> Vec<String> {
        let mut sentences = Vec::from_iter(self.describe_outcomes(decision, transactions));
        for awaited in distinct(decision.stuck.iter().map(|stuck| stuck.awaited)) {
            let stuck: Vec<&Stuck> =
                decision.stuck.iter().filter(|stuck| stuck.awaited == awaited).collect();
            let mut blocked = transactions.to_vec();
            blocked.retain(|unit| stuck.iter().any(|waiter| waiter.key == unit.key()));
            sentences.push(self.describe_blocked(&stuck, &blocked));
        }
        sentences
    }

    /// What became of the transactions. `None` if the sentence about the blocked nodes says it all.
    fn describe_outcomes(&self, decision: &Decision, transactions: &[&Unit<'_>]) -> Option<String> {
        let is_blocked = |unit: &Unit<'_>| {
            unit.outcome == Outcome::Open
                && decision.stuck.iter().any(|stuck| stuck.key == unit.key())
        };
        let have_all_ended_like = |first: &Unit<'_>| {
            first.outcome != Outcome::Open
                && transactions.iter().all(|unit| unit.outcome == first.outcome)
        };
        match transactions {
            [] if decision.stuck.is_empty() => Some(String::from("No transaction has begun")),
            [] => None,
            [only] if is_blocked(only) => None,
            [only] => Some(self.describe_only_transaction(only)),
            [first, ..] if have_all_ended_like(first) => {
                Some(format!("All {} {}", self.names(transactions), self.outcome(transactions)))
            }
            _ => Some(self.count_outcomes(transactions)),
        }
    }

    /// `12 transactions: 9 committed, 2 aborted, 1 under way`. The most frequent outcome comes first.
    fn count_outcomes(&self, transactions: &[&Unit<'_>]) -> String {
        let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
        for unit in transactions {
            let outcome = match unit.outcome {
                Outcome::Step(step) => step.name,
                _ if self.is_under_way(unit) => "under way",
                _ => "undecided",
            };
            *counts.entry(outcome).or_default() += 1;
        }
        let mut counts = Vec::from_iter(counts);
        counts.sort_by_key(|(_, count)| Reverse(*count));
        let parts: Vec<String> = counts
            .iter()
            .map(|(outcome, count)| format!("{} {outcome}", grouped(*count)))
            .collect();
        format!("{}: {}", self.names(transactions), parts.join(", "))
    }

    /// `tx1 is committed at n1 and n2; n3 is down without a decision`.
    fn describe_only_transaction(&self, unit: &Unit<'_>) -> String {
        let sentence = format!("{} {}", self.name(unit), self.outcome(&[unit]));
        let Outcome::Step(step) = unit.outcome else { return sentence };
        let deciders = nodes_of(unit.marks.iter().copied().filter(|mark| mark.taken.step == step));
        let sentence = format!("{sentence} at {}", listed(&deciders));
        let mut down = distinct(self.waits(unit).iter().map(|wait| wait.node));
        down.retain(|node| !deciders.contains(node) && self.lives.is_down(*node, END_OF_RUN));
        if down.is_empty() {
            return sentence;
        }
        format!("{sentence}; {}", nodes_clause(&down, "[is|are] down without a decision"))
    }

    /// `n2 and n3 are blocked, waiting for the decision on tx1 since 0.15s: n1 was down`.
    ///
    /// All of `stuck` wait for the same thing, and `blocked` are their transactions. The time is that from which all of them wait.
    /// Several transactions may have different causes, so only a single one gets its cause.
    fn describe_blocked(&self, stuck: &[&Stuck], blocked: &[&Unit<'_>]) -> String {
        let nodes = distinct(stuck.iter().map(|waiter| waiter.node));
        let who = nodes_clause(&nodes, "[is|are] blocked, waiting for");
        let mut sentence = format!("{who} {}", stuck[0].awaited);
        let Some(first) = blocked.first() else { return sentence };
        // If a protocol has only one transaction, its name has no placeholder for a key.
        let has_own_name = first.kind.name.contains('{');
        if has_own_name {
            sentence = format!("{sentence} on {}", self.names(blocked));
        }
        let since = stuck.iter().map(|waiter| start_of_wait(waiter, blocked)).max();
        sentence = format!("{sentence} since {}", seconds(since.unwrap_or(SimTime::ZERO)));
        if blocked.len() > 1 {
            return sentence;
        }
        let cause = self.cause_of(first, &self.blame_waits(first, &self.last_waits(stuck, first)));
        if cause.is_empty() { sentence } else { format!("{sentence}: {cause}") }
    }

    /// The last waits of the stuck nodes in `unit` that no answer has ended.
    fn last_waits(&self, stuck: &[&Stuck], unit: &Unit<'_>) -> Vec<Wait> {
        let mut last_waits: Vec<Wait> = vec![];
        for waiter in stuck.iter().filter(|waiter| waiter.key == unit.key()) {
            let is_in_vain = |wait: &&Wait| {
                wait.node == waiter.node
                    && matches!(self.end_of(wait), WaitEnd::Open | WaitEnd::Timeout)
            };
            let newest_first = self.waits(unit).iter().rev();
            last_waits.extend(newest_first.filter(is_in_vain).take(MAX_BLAMED_WAITS));
        }
        last_waits
    }
}

/// When a stuck node took the step that made it wait. The units have all steps, so this is the time that the report shows.
fn start_of_wait(stuck: &Stuck, units: &[&Unit<'_>]) -> SimTime {
    let mut marks =
        units.iter().filter(|unit| unit.key() == stuck.key).flat_map(|unit| &unit.marks);
    let start = marks
        .find(|mark| mark.node == stuck.node && mark.taken.step.awaited == Some(stuck.awaited));
    start.map_or(stuck.since, |mark| mark.time)
}

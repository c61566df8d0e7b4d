//! Answers `Decided?`, for a single value, a log or transactions. The parent module defines *unit*, *mark* and *long*.

use std::collections::{BTreeMap, BTreeSet};

use orrery_run::protocol::is_leading;
use orrery_run::verdict::{Answer, Question};
use orrery_sim::units::{FactKind, Key, Purpose, UnitKind, UnitStep};
use orrery_sim::{Node, NodeId, SimTime};

use super::{Decision, Finished, Stuck};
use crate::report::log::Mark;

/// The acceptance by which each value was first chosen, among `marks` in the order of the run.
///
/// A value is chosen once a quorum has accepted it in one ballot. A correct protocol chooses one value at most, however many ballots succeed.
pub(crate) fn choices<'m>(marks: impl IntoIterator<Item = &'m Mark>) -> Vec<&'m Mark> {
    let mut acceptors_by_proposal: BTreeMap<(Key, &str), BTreeSet<NodeId>> = BTreeMap::new();
    let mut choices: Vec<&Mark> = vec![];
    for mark in marks.into_iter().filter(|mark| mark.taken.step.is_success) {
        let value: &str = &mark.taken.text;
        let acceptors = acceptors_by_proposal.entry((mark.taken.key, value)).or_default();
        acceptors.insert(mark.node);
        let is_new_value = choices.iter().all(|choice| choice.taken.text != value);
        if acceptors.len() as u32 >= mark.taken.quorum && is_new_value {
            choices.push(mark);
        }
    }
    choices
}

impl Finished<'_> {
    /// The answer for a run that has decided nothing. Its work began at `began`, or with the first request of a client.
    ///
    /// If a client asks at 0.1s and the run ends at 10s, the answer is no. If it asks at 9.9s, the answer is "not yet". A run
    /// without any work has no answer.
    fn answer_without_decision(&self, began: Option<SimTime>) -> Option<Answer> {
        let first_request = self.runner.world().history().first().map(|entry| entry.time);
        let began = began.into_iter().chain(first_request).min()?;
        Some(if self.ending.is_long_after(began) { Answer::No } else { Answer::NotYet })
    }

    /// Exactly one value must be chosen. Until then, each proposer waits from its first proposal on.
    pub(super) fn is_value_chosen(&self, kind: &'static UnitKind) -> Option<Decision> {
        let marks: Vec<Mark> = self.noted_marks(kind).collect();
        match choices(&marks).len() {
            0 => {}
            1 => return Some(Decision::new(kind, Question::Decided, Answer::Yes)),
            // A run gets this far if it does not check agreement.
            _ => return Some(Decision::new(kind, Question::Decided, Answer::No)),
        }
        let mut proposers: BTreeMap<NodeId, Stuck> = BTreeMap::new();
        for Mark { node, time, taken, .. } in &marks {
            // A crash ends the earlier proposals of a node.
            let is_after_last_crash = self.runner.world().last_crash(*node) < Some(*time);
            if taken.step.is_opening && is_after_last_crash {
                let wait =
                    Stuck { node: *node, key: taken.key, awaited: "a decision", since: *time };
                proposers.entry(*node).or_insert(wait);
            }
        }
        let began = marks.first().map(|mark| mark.time);
        let answer = self.answer_without_decision(began)?;
        let stuck = self.long_waits(proposers.into_values().collect());
        Some(Decision { stuck, ..Decision::new(kind, Question::Decided, answer) })
    }

    /// A log must grow for as long as somebody wants it to.
    ///
    /// Say that the last entry is committed at 2s of 10s. If the clients stop asking then, the answer is yes. If they still wait, or
    /// if the nodes have no leader, the answer is "until 2s".
    pub(super) fn has_log_grown(&self, kind: &'static UnitKind) -> Option<Decision> {
        let world = self.runner.world();
        let leaderless_since = self.leaderless_since();
        let mut waits = vec![];
        if let Some(since) = leaderless_since {
            for (node, _) in world.up() {
                waits.push(Stuck { node, key: Key::group(0), awaited: "a leader", since });
            }
        }
        let stuck = self.long_waits(waits);
        let is_growth_wanted = !stuck.is_empty()
            || !self.service.waiting.is_empty()
            || self.service.has_stopped
            || world.up().next().is_none();
        let last = self.last_growth(kind);
        let answer = match last {
            None => self.answer_without_decision(leaderless_since)?,
            Some(time) if is_growth_wanted && self.ending.is_long_after(time) => {
                Answer::NotToTheEnd
            }
            Some(_) => Answer::Yes,
        };
        Some(Decision { kind, question: Question::Decided, answer, last, stuck })
    }

    /// When the entry with the highest index was first decided.
    fn last_growth(&self, kind: &UnitKind) -> Option<SimTime> {
        let mut highest_index = 0;
        let mut time = None;
        for mark in self.noted_marks(kind) {
            if mark.taken.step.is_success && mark.taken.key.index > highest_index {
                highest_index = mark.taken.key.index;
                time = Some(mark.time);
            }
        }
        time
    }

    /// If no node leads at the end: when the first attempt to lead began after the last election that was won.
    ///
    /// n1 wins at 0.2s and crashes at 2s, and the others stand in vain at 2.1s, 2.3s and so on. They lack a leader since 2.1s.
    fn leaderless_since(&self) -> Option<SimTime> {
        if self.runner.world().up().any(|(_, node)| is_leading(node.role())) {
            return None;
        }
        let mut last_win = None;
        let mut attempts = vec![];
        for kind in self.kinds() {
            let is_election = kind.purpose == Purpose::Leader;
            // A round that needs a quorum before an election, as Raft's pre-vote does, is an attempt too.
            let is_pre_vote = kind.purpose == Purpose::Preparation && kind.quorum.is_some();
            if !is_election && !is_pre_vote {
                continue;
            }
            for mark in self.noted_marks(kind) {
                if is_election && mark.taken.step.is_success {
                    last_win = last_win.max(Some(mark.event));
                }
                if mark.taken.step.is_opening {
                    attempts.push(mark);
                }
            }
        }
        attempts.retain(|attempt| Some(attempt.event) > last_win);
        attempts.iter().map(|attempt| attempt.time).min()
    }

    /// Each transaction must end at each running node that takes part, also at its coordinator.
    ///
    /// If n2 and n3 abort tx1 at 0.75s while the coordinator n1 waits to the end, the answer is "not all". If all three wait, it is no.
    pub(super) fn have_transactions_ended(&self, kind: &'static UnitKind) -> Option<Decision> {
        let is_outcome_noted = self.noted_marks(kind).any(|mark| mark.taken.step.outcome.is_some());
        // Without notes, the decision of a node that is down shows only on its disk.
        let mut has_any_decided = is_outcome_noted || self.has_stored_outcome(kind);
        let mut waits = vec![];
        for (node, steps) in self.last_steps(kind) {
            for taken in steps {
                has_any_decided |= taken.step.outcome.is_some();
                if let Some(awaited) = taken.step.awaited {
                    let since = self.waiting_since(kind, node, taken.key, awaited);
                    waits.push(Stuck { node, key: taken.key, awaited, since });
                }
            }
        }
        let began = waits.last().map(|wait| wait.since);
        let stuck = self.long_waits(waits);
        let answer = if stuck.is_empty() {
            if has_any_decided { Answer::Yes } else { self.answer_without_decision(began)? }
        } else if has_any_decided {
            Answer::NotAll
        } else {
            Answer::No
        };
        Some(Decision { stuck, ..Decision::new(kind, Question::Decided, answer) })
    }

    /// Since when `node` has waited for `awaited` in the transaction `key`, as far as the notes of the run show it.
    fn waiting_since(&self, kind: &UnitKind, node: NodeId, key: Key, awaited: &str) -> SimTime {
        let marks: Vec<Mark> =
            self.noted_marks(kind).filter(|mark| mark.taken.key == key).collect();
        // A protocol without notes begins its only transaction with the run.
        let Some((first, last)) = marks.first().zip(marks.last()) else { return SimTime::ZERO };
        let own_waits =
            || marks.iter().filter(|mark| mark.node == node && mark.taken.step.awaited.is_some());
        if let Some(wait) = own_waits().find(|mark| mark.taken.step.awaited == Some(awaited)) {
            return wait.time;
        }
        // Not every wait has a note. A coordinator notes that it asks for the votes, but not that it sends `PreCommit`.
        let earlier_wait = own_waits().next_back().map(|mark| mark.time);
        // A crash can come between a vote and its note. Then the node waits from its restart on.
        let restart = self.lives.of(node).last().map(|transition| transition.time.max(first.time));
        earlier_wait.max(restart).unwrap_or(last.time)
    }

    /// Whether any node has the outcome of a transaction on its disk.
    fn has_stored_outcome(&self, kind: &UnitKind) -> bool {
        let world = self.runner.world();
        for node in NodeId::all(world.node_count()) {
            for record in world.journal(node).records() {
                let taken = self.read(kind, node, FactKind::Appended(record));
                if taken.is_some_and(|taken| taken.step.name == UnitStep::LEARNED) {
                    return true;
                }
            }
        }
        false
    }
}

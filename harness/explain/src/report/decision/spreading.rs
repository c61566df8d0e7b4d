//! Answers the questions about news that must reach all running nodes: `Converged?` for updates, and `Detected?` and `Accurate?`
//! for a failure detector. The parent module defines *unit*, *mark* and *long*.
//!
//! The key of an update has a *group*, which is the item that it changes. Within a group, a greater key is a newer update.

use std::collections::BTreeMap;

use orrery_run::runner::Condition;
use orrery_run::verdict::{Answer, Question};
use orrery_sim::units::{FactKind, Key, TakenStep, UnitKind};
use orrery_sim::{NodeId, SimTime};

use super::{Decision, Finished, Stuck};
use crate::report::END_OF_RUN;
use crate::report::log::Mark;
use crate::report::units::{self, Outcome};

/// The updates that a run has made.
#[derive(Default)]
struct Updates {
    /// For each group, the newest update that was made long before the end. All running nodes should have it.
    due: BTreeMap<u64, Mark>,
    /// For each group, the newest deletion.
    deletions: BTreeMap<u64, Key>,
    /// Whether some update was made shortly before the end.
    has_recent: bool,
}

impl Finished<'_> {
    /// Each running node must have each due update, or a newer one of its group.
    ///
    /// x is written at 1s and at 9.9s of 10s. A node that has either value has converged, and one that has none is stuck.
    pub(super) fn have_updates_spread(&self, kind: &'static UnitKind) -> Option<Decision> {
        let Updates { due, deletions, has_recent } = self.updates(kind);
        if due.is_empty() {
            return has_recent.then(|| Decision::new(kind, Question::Converged, Answer::NotYet));
        }
        let mut stuck = vec![];
        for (node, steps) in self.last_steps(kind) {
            let held: BTreeMap<u64, Key> =
                steps.iter().map(|taken| (taken.key.group, taken.key)).collect();
            for (group, update) in &due {
                let key = update.taken.key;
                // A node that has nothing of a deleted item agrees with the deletion.
                let newest_held = held.get(group).or(deletions.get(group));
                if newest_held < Some(&key) {
                    stuck.push(Stuck { node, key, awaited: "an update", since: update.time });
                }
            }
        }
        let is_any_node_up = self.runner.world().up().next().is_some();
        let missing_updates = units::distinct(stuck.iter().map(|wait| wait.key)).len();
        let answer = if !is_any_node_up || missing_updates == due.len() {
            Answer::No
        } else if missing_updates > 0 {
            Answer::NotAll
        } else {
            Answer::Yes
        };
        Some(Decision { stuck, ..Decision::new(kind, Question::Converged, answer) })
    }

    fn updates(&self, kind: &UnitKind) -> Updates {
        let mut updates = Updates::default();
        for mark in self.noted_marks(kind).filter(|mark| mark.taken.step.is_opening) {
            let key = mark.taken.key;
            if mark.taken.step.is_deletion && updates.deletions.get(&key.group) < Some(&key) {
                updates.deletions.insert(key.group, key);
            }
            if !self.ending.is_long_after(mark.time) {
                updates.has_recent = true;
            } else if updates.due.get(&key.group).is_none_or(|older| older.taken.key < key) {
                updates.due.insert(key.group, mark);
            }
        }
        updates
    }

    /// Each crash must become known to all running nodes. It is missed if its node restarts first, or if some node lacks the news
    /// for long. A crash shortly before the end is neither known nor missed.
    pub(super) fn are_crashes_detected(&self, kind: &'static UnitKind) -> Option<Decision> {
        let mut marks = self.crashes_and_restarts(kind);
        if marks.is_empty() {
            return None;
        }
        marks.extend(self.noted_marks(kind));
        marks.sort_by_key(|mark| mark.event);
        let mut waits = vec![];
        let mut known = 0;
        let mut missed = 0;
        for crash in units::group(kind, &marks, self.lives, None) {
            let since = crash.first().time;
            let is_open = crash.outcome == Outcome::Open;
            if is_open {
                let informed = crash.holders(END_OF_RUN, self.lives);
                for node in self.lives.running(END_OF_RUN).filter(|node| !informed.contains(node)) {
                    let awaited = "the news of a crash";
                    waits.push(Stuck { node, key: crash.key(), awaited, since });
                }
            }
            if crash.is_success() {
                known += 1;
            } else if !is_open || self.ending.is_long_after(since) {
                missed += 1;
            }
        }
        let answer = match (known, missed) {
            (0, 0) => Answer::NotYet,
            (0, _) => Answer::No,
            (_, 0) => Answer::Yes,
            _ => Answer::NotAll,
        };
        let stuck = self.long_waits(waits);
        Some(Decision { stuck, ..Decision::new(kind, Question::Detected, answer) })
    }

    /// The marks of the faults themselves, which no node notes.
    fn crashes_and_restarts(&self, kind: &UnitKind) -> Vec<Mark> {
        let mut marks = vec![];
        for transition in self.lives.all() {
            let node = transition.node;
            let fact = match transition.condition() {
                Condition::Down => FactKind::Crashed,
                Condition::Up if self.lives.is_down(node, transition.event - 1) => {
                    FactKind::Restarted
                }
                // A pause begins or ends.
                Condition::Up | Condition::Paused => continue,
            };
            if let Some(taken) = self.read(kind, node, fact) {
                marks.push(Mark { event: transition.event, time: transition.time, node, taken });
            }
        }
        marks
    }

    /// No member may be declared failed while it is up. An observer that has long considered a running member failed is stuck.
    ///
    /// n1 rightly declares n2 failed at 3s, and n2 restarts at 5s. The answer is yes, but n1 is stuck since 5s if it never notices.
    pub(super) fn are_suspicions_accurate(&self, kind: &'static UnitKind) -> Decision {
        let world = self.runner.world();
        // When each observer has last declared each member failed.
        let mut declarations: BTreeMap<(NodeId, NodeId), SimTime> = BTreeMap::new();
        let mut answer = Answer::Yes;
        for mark in self.noted_marks(kind) {
            let is_declaration = mark.taken.step.outcome.is_some() && !mark.taken.step.is_success;
            if is_declaration {
                declarations.insert((mark.node, mark.taken.key.node), mark.time);
                let is_about_live_member = units::counts(kind, &mark, self.lives);
                if is_about_live_member {
                    answer = Answer::No;
                }
            }
        }
        let mut waits = vec![];
        for (observer, steps) in self.last_steps(kind) {
            for TakenStep { step, key, .. } in steps {
                let member = key.node;
                if world.node(member).is_none() {
                    continue;
                }
                let declared = declarations.get(&(observer, member)).copied();
                // A member that was down has been up only since its restart.
                let restart = world.last_crash(member).and(self.lives.of(member).last());
                let since = declared.max(restart.map(|transition| transition.time));
                if let Some((since, awaited)) = since.zip(step.awaited) {
                    waits.push(Stuck { node: observer, key, awaited, since });
                }
            }
        }
        let stuck = self.long_waits(waits);
        Decision { stuck, ..Decision::new(kind, Question::Accurate, answer) }
    }
}

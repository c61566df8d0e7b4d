//! Whether the protocol has done what its units are for. It needs no log of the run, so a sweep gives the same answer as a report.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::units::{Fact, FactKind, Key, Purpose, Taken, UnitKind, UnitStep};
use orrery_sim::{Node, NodeId, SimTime};

use super::Ending;
use super::log::Mark;
use super::service::Availability;
use super::units::{self, Outcome};
use crate::run::protocol::roles::is_leading;
use crate::run::runner::Runner;
use crate::run::runner::lives::{Condition, Lives};
use crate::view::report::progress::{Answer, Question};

/// The answer that the units of one kind give.
pub(crate) struct Decision {
    pub kind: &'static UnitKind,
    pub question: Question,
    pub answer: Answer,
    /// When a log has last grown.
    pub last: Option<SimTime>,
    /// The running nodes that have waited long at the end.
    pub stuck: Vec<Stuck>,
}

pub(crate) struct Stuck {
    pub node: NodeId,
    pub key: Key,
    pub awaited: &'static str,
    pub since: SimTime,
}

/// A run that has reached its end.
pub(crate) struct Finished<'a> {
    pub runner: &'a Runner,
    pub lives: &'a Lives,
    pub service: &'a Availability,
    pub ending: Ending,
}

impl Finished<'_> {
    fn kinds(&self) -> &'static [UnitKind] {
        self.runner.definition().base().map_or(&[], |base| base.units)
    }

    /// One for each kind of unit that answers a question, unless the run had no work for it.
    pub(crate) fn decisions(&self) -> Vec<Decision> {
        let decide = |kind: &'static UnitKind| {
            let mut decision = Decision {
                kind,
                question: Question::Decided,
                answer: Answer::Yes,
                last: None,
                stuck: vec![],
            };
            (decision.question, decision.answer) = match kind.purpose {
                Purpose::Value => (Question::Decided, self.value(&mut decision)?),
                Purpose::Log => (Question::Decided, self.log(&mut decision)?),
                Purpose::Transaction => (Question::Decided, self.transactions(&mut decision)?),
                Purpose::Update => (Question::Converged, self.updates(&mut decision)?),
                Purpose::Crash => (Question::Detected, self.crashes(&mut decision)?),
                Purpose::Suspicion => (Question::Accurate, self.suspicions(&mut decision)),
                _ => return None,
            };
            Some(decision)
        };
        self.kinds().iter().filter_map(decide).collect()
    }

    /// The steps that the run's measured notes show.
    fn marks(&self, kind: &UnitKind) -> impl Iterator<Item = Mark> {
        self.runner.notes().iter().filter_map(|entry| {
            let config = self.runner.world().config(entry.node);
            let taken = (kind.read)(&Fact::new(entry.node, FactKind::Noted(&entry.note), config))?;
            Some(Mark { event: entry.event, time: entry.time, node: entry.node, taken })
        })
    }

    /// What each running node holds at the end.
    fn held(&self, kind: &UnitKind) -> impl Iterator<Item = (NodeId, Vec<Taken>)> {
        self.runner.world().up().map(|(node, state)| (node, (kind.held)(state)))
    }

    /// The answer if nothing was decided, although work began at `began`, or a client has asked.
    fn undecided(&self, began: Option<SimTime>) -> Option<Answer> {
        let asked = self.runner.world().history().first().map(|entry| entry.time);
        let began = began.into_iter().chain(asked).min()?;
        Some(if self.ending.is_long_after(began) { Answer::No } else { Answer::NotYet })
    }

    fn add_if_stuck(&self, decision: &mut Decision, stuck: Stuck) {
        if self.ending.is_long_after(stuck.since) {
            decision.stuck.push(stuck);
        }
    }

    fn value(&self, decision: &mut Decision) -> Option<Answer> {
        let mut accepted: BTreeMap<Key, BTreeSet<NodeId>> = BTreeMap::new();
        let mut began: BTreeMap<NodeId, Mark> = BTreeMap::new();
        let mut first = None;
        for mark in self.marks(decision.kind) {
            first.get_or_insert(mark.time);
            if mark.taken.step.is_success {
                let nodes = accepted.entry(mark.taken.key).or_default();
                nodes.insert(mark.node);
                if nodes.len() as u32 >= mark.taken.quorum {
                    return Some(Answer::Yes);
                }
            // A crash ends the proposals of a node.
            } else if mark.taken.step.is_opening
                && self.runner.world().last_crash(mark.node) < Some(mark.time)
            {
                began.entry(mark.node).or_insert(mark);
            }
        }
        for Mark { node, time, taken, .. } in began.into_values() {
            self.add_if_stuck(
                decision,
                Stuck { node, key: taken.key, awaited: "a decision", since: time },
            );
        }
        self.undecided(first)
    }

    fn log(&self, decision: &mut Decision) -> Option<Answer> {
        let mut highest = 0;
        for mark in self.marks(decision.kind) {
            if mark.taken.step.is_success && mark.taken.key.index > highest {
                highest = mark.taken.key.index;
                decision.last = Some(mark.time);
            }
        }
        let world = self.runner.world();
        let has_leader = world.up().any(|(_, node)| is_leading(node.role()));
        let leaderless = if has_leader { None } else { self.first_failed_election() };
        if let Some(since) = leaderless {
            for (node, _) in world.up() {
                self.add_if_stuck(
                    decision,
                    Stuck { node, key: Key::group(0), awaited: "a leader", since },
                );
            }
        }
        let Some(last) = decision.last else { return self.undecided(leaderless) };
        let is_wanted = !decision.stuck.is_empty()
            || !self.service.waiting.is_empty()
            || self.service.has_stopped
            || world.up().next().is_none();
        Some(if is_wanted && self.ending.is_long_after(last) {
            Answer::NotToTheEnd
        } else {
            Answer::Yes
        })
    }

    /// When the first election began after the last one that was won.
    fn first_failed_election(&self) -> Option<SimTime> {
        let is_for_leader = |kind: &&UnitKind| match kind.purpose {
            Purpose::Leader => true,
            Purpose::Preparation => kind.quorum.is_some(),
            _ => false,
        };
        let kinds = || self.kinds().iter().filter(is_for_leader);
        let elections =
            kinds().filter(|kind| kind.purpose == Purpose::Leader).flat_map(|it| self.marks(it));
        let won = elections.filter(|mark| mark.taken.step.is_success).map(|mark| mark.event).max();
        let later = kinds().flat_map(|kind| self.marks(kind)).filter(|mark| Some(mark.event) > won);
        later.filter(|mark| mark.taken.step.is_opening).map(|mark| mark.time).min()
    }

    fn transactions(&self, decision: &mut Decision) -> Option<Answer> {
        let kind = decision.kind;
        let is_noted = self.marks(kind).any(|mark| mark.taken.step.outcome.is_some());
        // Without notes, the decision of a node that is down shows only on its disk.
        let mut has_decided = is_noted || self.has_stored_outcome(kind);
        let mut open = vec![];
        for (node, held) in self.held(kind) {
            has_decided |= held.iter().any(|taken| taken.step.outcome.is_some());
            open.extend(
                held.iter().filter_map(|taken| Some((node, taken.key, taken.step.awaited?))),
            );
        }
        let mut began = None;
        for (node, key, awaited) in open {
            let since = self.waiting_since(kind, node, key, awaited);
            began = Some(since);
            self.add_if_stuck(decision, Stuck { node, key, awaited, since });
        }
        match (has_decided, decision.stuck.is_empty()) {
            (true, true) => Some(Answer::Yes),
            (true, false) => Some(Answer::NotAll),
            (false, true) => self.undecided(began),
            (false, false) => Some(Answer::No),
        }
    }

    /// Since when `node` has waited for `awaited` in the transaction `key`, as far as the notes of the run show it.
    fn waiting_since(&self, kind: &UnitKind, node: NodeId, key: Key, awaited: &str) -> SimTime {
        let marks: Vec<Mark> = self.marks(kind).filter(|mark| mark.taken.key == key).collect();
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

    /// Whether any node has the outcome of a unit in its log.
    fn has_stored_outcome(&self, kind: &UnitKind) -> bool {
        let world = self.runner.world();
        NodeId::all(world.node_count()).any(|node| {
            let read = |record| {
                (kind.read)(&Fact::new(node, FactKind::Appended(record), world.config(node)))
            };
            world
                .journal(node)
                .records()
                .filter_map(read)
                .any(|it| it.step.name == UnitStep::LEARNED)
        })
    }

    fn updates(&self, decision: &mut Decision) -> Option<Answer> {
        // The newest update of each group that has had time to spread, and the newest deletion.
        let mut due: BTreeMap<u64, Mark> = BTreeMap::new();
        let mut deleted: BTreeMap<u64, Key> = BTreeMap::new();
        let mut is_young = false;
        for mark in self.marks(decision.kind).filter(|mark| mark.taken.step.is_opening) {
            let key = mark.taken.key;
            if mark.taken.step.is_deletion && deleted.get(&key.group) < Some(&key) {
                deleted.insert(key.group, key);
            }
            if !self.ending.is_long_after(mark.time) {
                is_young = true;
            } else if due.get(&key.group).is_none_or(|known| known.taken.key < key) {
                due.insert(key.group, mark);
            }
        }
        if due.is_empty() {
            return is_young.then_some(Answer::NotYet);
        }
        let mut running = 0;
        for (node, held) in self.held(decision.kind) {
            running += 1;
            let held: BTreeMap<u64, Key> = held.iter().map(|it| (it.key.group, it.key)).collect();
            for (group, Mark { time, taken, .. }) in &due {
                if held.get(group).or(deleted.get(group)) < Some(&taken.key) {
                    decision.stuck.push(Stuck {
                        node,
                        key: taken.key,
                        awaited: "an update",
                        since: *time,
                    });
                }
            }
        }
        Some(match units::distinct(decision.stuck.iter().map(|stuck| stuck.key)).len() {
            _ if running == 0 => Answer::No,
            0 => Answer::Yes,
            missing if missing < due.len() => Answer::NotAll,
            _ => Answer::No,
        })
    }

    fn crashes(&self, decision: &mut Decision) -> Option<Answer> {
        let kind = decision.kind;
        let mut marks = vec![];
        for transition in self.lives.all() {
            let node = transition.node;
            let fact = match transition.condition() {
                Condition::Down => FactKind::Crashed,
                Condition::Up if self.lives.is_down(node, transition.event - 1) => {
                    FactKind::Restarted
                }
                Condition::Up | Condition::Paused => continue,
            };
            let taken = (kind.read)(&Fact::new(node, fact, self.runner.world().config(node)));
            marks.extend(taken.map(|taken| Mark {
                event: transition.event,
                time: transition.time,
                node,
                taken,
            }));
        }
        if marks.is_empty() {
            return None;
        }
        marks.extend(self.marks(kind));
        marks.sort_by_key(|mark| mark.event);
        let mut known = 0;
        let mut missed = 0;
        for unit in units::group(kind, &marks, self.lives) {
            let since = unit.first().time;
            if unit.outcome == Outcome::Open {
                let holders = unit.holders(u64::MAX, self.lives);
                for node in self.lives.running(u64::MAX).filter(|node| !holders.contains(node)) {
                    self.add_if_stuck(
                        decision,
                        Stuck { node, key: unit.key(), awaited: "the news of a crash", since },
                    );
                }
            }
            if unit.is_success() {
                known += 1;
            } else if unit.outcome != Outcome::Open || self.ending.is_long_after(since) {
                missed += 1;
            }
        }
        Some(match (known, missed) {
            (0, 0) => Answer::NotYet,
            (0, _) => Answer::No,
            (_, 0) => Answer::Yes,
            _ => Answer::NotAll,
        })
    }

    fn suspicions(&self, decision: &mut Decision) -> Answer {
        let kind = decision.kind;
        let mut declared: BTreeMap<(NodeId, NodeId), SimTime> = BTreeMap::new();
        let mut answer = Answer::Yes;
        for mark in self
            .marks(kind)
            .filter(|it| it.taken.step.outcome.is_some() && !it.taken.step.is_success)
        {
            declared.insert((mark.node, mark.taken.key.node), mark.time);
            if units::counts(kind, &mark, self.lives) {
                answer = Answer::No;
            }
        }
        for (node, held) in self.held(kind) {
            for Taken { step, key, .. } in held {
                let Some(member) = self.runner.world().node(key.node).map(|_| key.node) else {
                    continue;
                };
                // A member that was down has been up only since its restart.
                let restarted =
                    self.runner.world().last_crash(member).and(self.lives.of(member).last());
                let since = declared.get(&(node, member)).copied().max(restarted.map(|it| it.time));
                if let Some((since, awaited)) = since.zip(step.awaited) {
                    self.add_if_stuck(decision, Stuck { node, key, awaited, since });
                }
            }
        }
        answer
    }
}

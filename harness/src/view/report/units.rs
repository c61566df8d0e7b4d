//! Groups steps into units, and finds the outcome of each.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::plan::ActionKind;
use orrery_sim::units::{Key, Need, Purpose, Scope, UnitKind, UnitStep};
use orrery_sim::{Duration, NodeId, SimTime};

use super::causes::Blame;
use super::log::Mark;
use super::waits::Wait;
use crate::run::runner::lives::{Condition, Lives};

/// A node that comes to an election so much later than its first candidate begins another one.
pub(super) const SAME_ATTEMPT: Duration = Duration::from_secs(1);

/// The noun and the number of a unit.
pub(crate) type UnitId = (&'static str, usize);

pub(crate) struct Unit<'a> {
    pub kind: &'a UnitKind,
    /// Its place among those of its kind, from 1.
    pub number: usize,
    /// The first one has opened it. The others are in order. Those of a crash can be older than the crash.
    pub marks: Vec<&'a Mark>,
    pub outcome: Outcome,
    /// Where it got its outcome.
    pub end: Option<End<'a>>,
    /// These two are computed only for units that need an explanation.
    pub waits: OnceCell<Vec<Wait>>,
    pub blame: OnceCell<Blame>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// No step has ended it.
    Open,
    Step(&'static UnitStep),
    /// A node that had this update has taken a newer one, before this one reached all.
    Replaced,
    /// Each disk that had this update was wiped.
    Lost,
}

#[derive(Clone, Copy)]
pub(crate) struct End<'a> {
    pub event: u64,
    pub time: SimTime,
    /// The last mark that was needed.
    pub mark: &'a Mark,
}

impl<'a> End<'a> {
    const fn at(mark: &'a Mark) -> Self {
        Self { event: mark.event, time: mark.time, mark }
    }
}

/// The units of one kind, in the order in which they were opened.
pub(super) fn group<'a>(kind: &'a UnitKind, marks: &'a [Mark], lives: &Lives) -> Vec<Unit<'a>> {
    let mut units: Vec<Unit<'a>> = vec![];
    let mut latest: BTreeMap<Key, usize> = BTreeMap::new();
    for mark in marks.iter().filter(|mark| counts(kind, mark, lives)) {
        let key = mark.taken.key;
        match mark.taken.step.scope {
            Scope::OwnFromIndex => {
                let is_hit = |unit: &&mut Unit<'_>| {
                    unit.first().node == mark.node && unit.key().index >= key.index
                };
                units.iter_mut().filter(is_hit).for_each(|unit| unit.marks.push(mark));
            }
            Scope::Lower => {
                for (_, place) in latest.range(Key::group(key.group)..key).rev() {
                    // The same step of this node has reached the older units then.
                    if units[*place].has_taken(mark.node, mark.taken.step) {
                        break;
                    }
                    units[*place].marks.push(mark);
                }
            }
            _ => match latest.get(&key).map(|place| &mut units[*place]) {
                Some(unit) if !unit.is_succeeded_by(mark) => unit.marks.push(mark),
                _ if mark.taken.step.is_opening || kind.purpose == Purpose::Transaction => {
                    latest.insert(key, units.len());
                    units.push(Unit::new(kind, units.len() + 1, mark));
                }
                _ => {}
            },
        }
    }
    for unit in &mut units {
        if kind.purpose == Purpose::Crash {
            unit.add_earlier_verdicts(marks, lives);
        }
        unit.conclude(lives);
    }
    if kind.purpose == Purpose::Update {
        find_replaced(&mut units, &latest, lives);
    }
    units
}

/// Whether a mark counts, given the condition of the node that it is about.
pub(super) fn counts(kind: &UnitKind, mark: &Mark, lives: &Lives) -> bool {
    let subject = mark.taken.key.node;
    // The mark of a restart belongs to the crash before it.
    let was_down = || lives.is_down(subject, mark.event - 1);
    match kind.purpose {
        Purpose::Crash if mark.taken.step.is_opening => !was_down(),
        Purpose::Crash => was_down(),
        Purpose::Suspicion => !lives.is_down(subject, mark.event),
        _ => true,
    }
}

fn find_replaced(units: &mut [Unit<'_>], latest: &BTreeMap<Key, usize>, lives: &Lives) {
    for place in 0..units.len() {
        let unit = &units[place];
        if unit.outcome != Outcome::Open {
            continue;
        }
        let holders = unit.holders(u64::MAX, lives);
        let newer = latest.range(unit.key()..).skip(1);
        let newer = newer.take_while(|(key, _)| key.group == unit.key().group);
        let marks = newer.flat_map(|(_, other)| &units[*other].marks);
        let first = marks.filter(|mark| holders.contains(&mark.node)).min_by_key(|mark| mark.event);
        if let Some(mark) = first.copied() {
            units[place].outcome = Outcome::Replaced;
            units[place].end = Some(End::at(mark));
        } else if holders.is_empty() {
            units[place].outcome = Outcome::Lost;
        }
    }
}

impl<'a> Unit<'a> {
    fn new(kind: &'a UnitKind, number: usize, first: &'a Mark) -> Self {
        Self {
            kind,
            number,
            marks: vec![first],
            outcome: Outcome::Open,
            end: None,
            waits: OnceCell::new(),
            blame: OnceCell::new(),
        }
    }

    pub(crate) const fn id(&self) -> UnitId {
        (self.kind.noun, self.number)
    }

    pub(crate) fn first(&self) -> &'a Mark {
        self.marks[0]
    }

    pub(crate) fn key(&self) -> Key {
        self.first().taken.key
    }

    pub(crate) fn is_for(&self, purpose: Purpose) -> bool {
        self.kind.purpose == purpose
    }

    /// Whether it is one node's attempt to get a quorum.
    pub(crate) const fn is_attempt(&self) -> bool {
        self.kind.quorum.is_some()
    }

    /// Whether it changes the leader without being one node's attempt, as a view change does. No node owes another an answer in it.
    pub(super) fn is_joint(&self) -> bool {
        self.is_for(Purpose::Leader) && !self.is_attempt()
    }

    /// Whether its waits need only a quorum. Its first step can give the size.
    pub(super) fn needs_quorum(&self) -> bool {
        self.is_attempt() || self.first().taken.quorum > 0
    }

    pub(crate) const fn is_success(&self) -> bool {
        matches!(self.outcome, Outcome::Step(step) if step.is_success)
    }

    pub(super) fn has_taken(&self, node: NodeId, step: &UnitStep) -> bool {
        self.marks.iter().rev().any(|mark| mark.node == node && mark.taken.step == step)
    }

    /// Whether `mark` opens the next unit with its key.
    fn is_succeeded_by(&self, mark: &Mark) -> bool {
        let first = self.first();
        mark.taken.step.is_opening
            && match self.kind.purpose {
                Purpose::Crash => true,
                Purpose::Preparation | Purpose::Leader => {
                    let is_late = mark.time.since(first.time) > SAME_ATTEMPT;
                    mark.node == first.node || (self.is_attempt() && is_late)
                }
                _ => false,
            }
    }

    /// Where it enters the story. An entry that is committed does so at its commit.
    pub(super) fn beginning(&self) -> (u64, SimTime) {
        let is_routine = self.is_for(Purpose::Log) || self.is_for(Purpose::Request);
        match self.end {
            Some(end) if is_routine && self.is_success() => (end.event, end.time),
            _ => (self.first().event, self.first().time),
        }
    }

    /// Adds the nodes that had declared the member failed before it crashed. They will not declare it again.
    fn add_earlier_verdicts(&mut self, marks: &'a [Mark], lives: &Lives) {
        let crash = self.first().event;
        let mut verdicts: BTreeMap<NodeId, &Mark> = BTreeMap::new();
        let earlier = marks.iter().take_while(|mark| mark.event < crash);
        for mark in earlier.filter(|mark| mark.taken.key == self.key()) {
            if self.spreads(mark) {
                verdicts.insert(mark.node, mark);
            } else if self.retracts(mark) {
                verdicts.remove(&mark.node);
            }
        }
        verdicts.retain(|_, mark| !self.is_forgotten(mark, crash, lives));
        self.marks.splice(1..1, verdicts.into_values());
    }

    /// Finds its outcome: the first success, or else the first failure. For a suspicion, a failure comes first.
    fn conclude(&mut self, lives: &Lives) {
        let preferred = !self.is_for(Purpose::Suspicion);
        let mut tried: Vec<&UnitStep> = vec![];
        for mark in self.marks.clone() {
            let step = mark.taken.step;
            if step.outcome.is_none() || tried.contains(&step) {
                continue;
            }
            tried.push(step);
            let Some(end) = self.reach(step, lives) else { continue };
            if self.end.is_none() || step.is_success == preferred {
                self.outcome = Outcome::Step(step);
                self.end = Some(end);
            }
            if step.is_success == preferred {
                return;
            }
        }
    }

    /// Where enough nodes have taken `step`.
    pub(super) fn reach(&self, step: &UnitStep, lives: &Lives) -> Option<End<'a>> {
        let mut marks = self.marks.iter().copied().filter(|mark| mark.taken.step == step);
        match step.need {
            Need::Quorum => {
                let mut nodes = BTreeSet::new();
                let completes = |mark: &&Mark| {
                    nodes.insert(mark.node);
                    nodes.len() as u32 >= mark.taken.quorum
                };
                marks.find(completes).map(End::at)
            }
            Need::All => self.reach_all(lives),
            _ => marks.next().map(End::at),
        }
    }

    /// The first event after which all running nodes hold it. That can be the crash of the last one that did not.
    fn reach_all(&self, lives: &Lives) -> Option<End<'a>> {
        let opened = self.first().event;
        let mut running: BTreeSet<NodeId> = lives.running(opened).collect();
        let mut lacking = running.clone();
        let mut holders = BTreeSet::new();
        let is_news = |mark: &&Mark| self.spreads(mark) || self.retracts(mark);
        let mut marks = self.marks.iter().copied().filter(is_news).peekable();
        let mut transitions = lives.all().iter().filter(|it| it.event > opened).peekable();
        let mut last = None;
        loop {
            let next_event = transitions.peek().map_or(u64::MAX, |it| it.event);
            let (event, time) = if let Some(mark) = marks.next_if(|mark| mark.event < next_event) {
                if self.retracts(mark) {
                    holders.remove(&mark.node);
                    lacking.insert(mark.node);
                    continue;
                }
                holders.insert(mark.node);
                lacking.remove(&mark.node);
                last = Some(mark);
                (mark.event, mark.time).max((opened, self.first().time))
            } else {
                let transition = transitions.next()?;
                let node = transition.node;
                if self.is_for(Purpose::Crash)
                    && node == self.key().node
                    && transition.kind == ActionKind::Restart
                {
                    return None;
                }
                if self.forgets_at(transition.kind) {
                    holders.remove(&node);
                }
                if transition.condition() == Condition::Down {
                    running.remove(&node);
                    lacking.remove(&node);
                } else if running.insert(node) && !holders.contains(&node) {
                    lacking.insert(node);
                }
                (transition.event, transition.time)
            };
            if lacking.is_empty()
                && !running.is_empty()
                && let Some(mark) = last
            {
                return Some(End { event, time, mark });
            }
        }
    }

    /// Whether the node of `mark` now has the update, or knows of the crash.
    pub(crate) fn spreads(&self, mark: &Mark) -> bool {
        let step = mark.taken.step;
        step.need == Need::All || (step.is_opening && self.is_for(Purpose::Update))
    }

    /// Whether the node of `mark` considers the crashed member alive again.
    fn retracts(&self, mark: &Mark) -> bool {
        self.is_for(Purpose::Crash) && mark.taken.step.ends_wait
    }

    /// Whether the node of `mark` has lost its memory of it by `event`.
    fn is_forgotten(&self, mark: &Mark, event: u64, lives: &Lives) -> bool {
        let mut later =
            lives.of(mark.node).iter().filter(|it| (mark.event..=event).contains(&it.event));
        later.any(|it| self.forgets_at(it.kind))
    }

    /// An update is on disk, and the news of a crash only in memory.
    fn forgets_at(&self, kind: ActionKind) -> bool {
        kind == ActionKind::Wipe || (kind == ActionKind::Crash && self.is_for(Purpose::Crash))
    }

    /// The nodes that hold it after `event`, also if they are down.
    pub(super) fn holders(&self, event: u64, lives: &Lives) -> BTreeSet<NodeId> {
        let mut holders = BTreeSet::new();
        for mark in self.marks.iter().filter(|mark| mark.event <= event) {
            if self.retracts(mark) {
                holders.remove(&mark.node);
            } else if self.spreads(mark) && !self.is_forgotten(mark, event, lives) {
                holders.insert(mark.node);
            }
        }
        holders
    }

    /// All nodes that have ever held it.
    pub(super) fn reached(&self) -> Vec<NodeId> {
        nodes_of(self.marks.iter().copied().filter(|mark| self.spreads(mark)))
    }
}

/// The nodes of these marks, in order and each once.
pub(super) fn nodes_of<'m>(marks: impl IntoIterator<Item = &'m Mark>) -> Vec<NodeId> {
    distinct(marks.into_iter().map(|mark| mark.node))
}

/// In order, and each once.
pub(crate) fn distinct<T: Ord>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut items: Vec<T> = items.into_iter().collect();
    items.sort_unstable();
    items.dedup();
    items
}

//! Groups steps into units, and finds the outcome of each.
//!
//! A *unit* is one piece of a protocol's work: an election, a ballot, a transaction, an update. The protocol declares the kinds of its
//! units, and their *steps*. A *mark* records that one node has taken one step. Its key says which unit it belongs to: "n2 stands for
//! term 3" and "n2 wins term 3" are two marks of one election. `news` has the rules for units that must reach every node.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use orrery_run::runner::Lives;
use orrery_sim::units::{Key, Need, Purpose, Scope, UnitKind, UnitStep};
use orrery_sim::{Duration, NodeId, SimTime};

use super::causality::Causality;
use super::causes::Blame;
use super::log::Mark;
use super::news::conclude_unfinished_updates;
use super::waits::Wait;

/// A node that comes to an election so much later than its first candidate begins another one.
pub(super) const SAME_ATTEMPT: Duration = Duration::from_secs(1);

/// The noun and the number of a unit.
pub(crate) type UnitId = (&'static str, usize);

pub(crate) struct Unit<'a> {
    pub kind: &'a UnitKind,
    /// The units of one kind are numbered from 1.
    pub number: usize,
    /// The first mark has opened the unit. The others are in order. The marks of a crash can be older than the crash.
    pub marks: Vec<&'a Mark>,
    pub outcome: Outcome,
    /// Where the unit got its outcome.
    pub end: Option<End<'a>>,
    /// The waits and the blame are computed only for units that need an explanation.
    pub waits: OnceCell<Vec<Wait>>,
    pub blame: OnceCell<Blame>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// No step has ended the unit.
    Open,
    Step(&'static UnitStep),
    /// A node that had this update has taken a newer one, before this one reached all.
    Replaced,
    /// Each disk that had this update was wiped.
    Lost,
}

/// An event with its time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Moment {
    pub event: u64,
    pub time: SimTime,
}

impl Moment {
    pub(super) const fn of(mark: &Mark) -> Self {
        Self { event: mark.event, time: mark.time }
    }
}

/// Where enough nodes have taken a step. That is later than the last mark, if the last node that lacked an update has crashed.
#[derive(Clone, Copy)]
pub(crate) struct End<'a> {
    pub event: u64,
    pub time: SimTime,
    /// The last mark that was needed.
    pub mark: &'a Mark,
}

impl<'a> End<'a> {
    pub(super) const fn moment(self) -> Moment {
        Moment { event: self.event, time: self.time }
    }

    pub(super) const fn at(mark: &'a Mark) -> Self {
        Self { event: mark.event, time: mark.time, mark }
    }
}

/// The units of one kind, in the order in which they were opened. A sweep knows no `causality`.
pub(super) fn group<'a>(
    kind: &'a UnitKind,
    marks: &'a [Mark],
    lives: &Lives,
    causality: Option<&Causality>,
) -> Vec<Unit<'a>> {
    let mut units: Vec<Unit<'a>> = vec![];
    // For each key, the index of the last unit that has it.
    let mut latest: BTreeMap<Key, usize> = BTreeMap::new();
    // For each event that has sent a request or passed one on, the index of its unit.
    let mut senders: BTreeMap<u64, usize> = BTreeMap::new();
    // The marks that belong to the next unit that succeeds.
    let mut before_success: Vec<&Mark> = vec![];
    for mark in counted_marks(kind, marks, lives) {
        let key = mark.taken.key;
        let step = mark.taken.step;
        match step.scope {
            Scope::Prompt => {
                let prompt = causality.and_then(|causality| causality.received(mark.event));
                if let Some(&index) = prompt.and_then(|message| senders.get(&message.made)) {
                    units[index].marks.push(mark);
                    senders.insert(mark.event, index);
                }
            }
            Scope::NextSuccess => before_success.push(mark),
            // A node that truncates its log from index 7 deletes each of its own entries from there on.
            Scope::OwnFromIndex => {
                for unit in &mut units {
                    if unit.first().node == mark.node && unit.key().index >= key.index {
                        unit.marks.push(mark);
                    }
                }
            }
            // The step concerns each unit of its group with a lower key: "alive in incarnation 3" refutes the suspicions of 1 and 2.
            Scope::Lower => {
                for (_, index) in latest.range(Key::group(key.group)..key).rev() {
                    // An earlier mark of this node and step has reached this unit, and all below it.
                    if units[*index].has_taken(mark.node, step) {
                        break;
                    }
                    units[*index].marks.push(mark);
                }
            }
            _ => {
                if let Some(index) = latest.get(&key)
                    && !units[*index].is_succeeded_by(mark)
                {
                    units[*index].marks.push(mark);
                    if step.is_success && !before_success.is_empty() {
                        units[*index].marks.append(&mut before_success);
                        units[*index].marks[1..].sort_by_key(|mark| mark.event);
                    }
                } else if step.is_opening || kind.purpose == Purpose::Transaction {
                    // A participant can abort a transaction before the coordinator has opened it.
                    latest.insert(key, units.len());
                    senders.insert(mark.event, units.len());
                    units.push(Unit::new(kind, units.len() + 1, mark));
                }
            }
        }
    }
    for unit in &mut units {
        if kind.purpose == Purpose::Crash {
            unit.add_earlier_verdicts(marks, lives);
        }
        unit.conclude(lives);
    }
    if kind.purpose == Purpose::Update {
        conclude_unfinished_updates(&mut units, &latest, lives);
    }
    units
}

/// The marks that count, in the order in which they join their units.
///
/// The log has the messages of an event before its notes. The note that opens a round must precede the messages that it sends.
fn counted_marks<'a>(kind: &UnitKind, marks: &'a [Mark], lives: &Lives) -> Vec<&'a Mark> {
    let mut counted: Vec<&Mark> = marks.iter().filter(|mark| counts(kind, mark, lives)).collect();
    if kind.is_told_in_full {
        counted.sort_by_key(|mark| {
            let only_opens = mark.taken.step.is_opening && mark.taken.step.outcome.is_none();
            (mark.event, !only_opens)
        });
    }
    counted
}

/// Whether a mark counts, given the condition of the node that it is about.
///
/// "n1 declares n5 failed" is the detection of a crash if n5 is down, and a false suspicion if it is not.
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

    pub(crate) fn last(&self) -> &'a Mark {
        self.marks[self.marks.len() - 1]
    }

    pub(crate) fn key(&self) -> Key {
        self.first().taken.key
    }

    pub(crate) fn is_for(&self, purpose: Purpose) -> bool {
        self.kind.purpose == purpose
    }

    /// Whether the unit is one node's attempt to get a quorum.
    pub(crate) const fn is_attempt(&self) -> bool {
        self.kind.quorum.is_some()
    }

    /// Whether the unit changes the leader without being one node's attempt, as a view change does. No node owes another an answer in it.
    pub(super) fn is_joint(&self) -> bool {
        self.is_for(Purpose::Leader) && !self.is_attempt()
    }

    /// Whether the unit's waits need only a quorum. The first step can give the size.
    pub(super) fn needs_quorum(&self) -> bool {
        self.is_attempt() || self.first().taken.quorum > 0
    }

    pub(crate) const fn is_success(&self) -> bool {
        matches!(self.outcome, Outcome::Step(step) if step.is_success)
    }

    pub(super) fn has_taken(&self, node: NodeId, step: &UnitStep) -> bool {
        self.marks.iter().rev().any(|mark| mark.node == node && mark.taken.step == step)
    }

    /// The nodes that have opened the unit, such as the candidates of a term.
    pub(super) fn owners(&self) -> Vec<NodeId> {
        nodes_of(self.marks.iter().copied().filter(|mark| mark.taken.step.is_opening))
    }

    /// Whether the unit has ended in the normal course of the protocol: well, or because a node said no.
    pub(crate) fn is_routine(&self) -> bool {
        self.is_success() || self.has_refusal()
    }

    /// Whether a node has said no to the unit.
    pub(super) fn has_refusal(&self) -> bool {
        self.marks.iter().any(|mark| mark.taken.step.is_refusal)
    }

    /// Whether `mark` opens a new unit with the same key: a member crashes again, or a node stands again for the same term.
    fn is_succeeded_by(&self, mark: &Mark) -> bool {
        if !mark.taken.step.is_opening {
            return false;
        }
        let first = self.first();
        match self.kind.purpose {
            Purpose::Crash => true,
            Purpose::Round => self.key().group == 0,
            Purpose::Preparation | Purpose::Leader => {
                let is_late = mark.time.since(first.time) > SAME_ATTEMPT;
                mark.node == first.node || (self.is_attempt() && is_late)
            }
            _ => false,
        }
    }

    /// Where the unit enters the report. A committed entry or a served request does so at its end, and any other unit at its first step.
    ///
    /// Rounds often begin at once, so their fold would stand above the steps of the first one. They enter at their ends too.
    pub(super) fn beginning(&self) -> Moment {
        let is_routine = self.is_for(Purpose::Log) || self.is_for(Purpose::Request);
        match self.end {
            Some(end) if is_routine && self.is_success() => end.moment(),
            Some(end) if self.kind.is_told_in_full => end.moment(),
            _ => Moment::of(self.first()),
        }
    }

    /// Finds the outcome: the first success, or else the first failure. An entry that one leader deletes and another commits is committed.
    ///
    /// For a suspicion, the failure goes first: a member that was declared failed stays so in the report, even if it refutes that later.
    fn conclude(&mut self, lives: &Lives) {
        let prefers_success = !self.is_for(Purpose::Suspicion);
        let mut tried: Vec<&UnitStep> = vec![];
        for mark in self.marks.clone() {
            let step = mark.taken.step;
            if step.outcome.is_none() || tried.contains(&step) {
                continue;
            }
            tried.push(step);
            let Some(end) = self.completion(step, lives) else { continue };
            let is_preferred = step.is_success == prefers_success;
            if self.end.is_none() || is_preferred {
                self.outcome = Outcome::Step(step);
                self.end = Some(end);
            }
            if is_preferred {
                return;
            }
        }
    }

    /// Where as many nodes have taken `step` as it needs: a quorum, all running nodes, or one.
    pub(super) fn completion(&self, step: &UnitStep, lives: &Lives) -> Option<End<'a>> {
        let mut marks = self.marks.iter().copied().filter(|mark| mark.taken.step == step);
        match step.need {
            Need::Quorum => {
                // Acceptors of different values are no quorum, even if a bug has given both values the same ballot.
                let mut nodes_by_text: BTreeMap<&str, BTreeSet<NodeId>> = BTreeMap::new();
                for mark in marks {
                    let nodes = nodes_by_text.entry(&mark.taken.text).or_default();
                    nodes.insert(mark.node);
                    if nodes.len() as u32 >= mark.taken.quorum {
                        return Some(End::at(mark));
                    }
                }
                None
            }
            Need::All => self.reaches_all(lives),
            _ => marks.next().map(End::at),
        }
    }
}

/// The nodes of these marks, in order and each once.
pub(super) fn nodes_of<'m>(marks: impl IntoIterator<Item = &'m Mark>) -> Vec<NodeId> {
    distinct(marks.into_iter().map(|mark| mark.node))
}

/// These items in order, and each once.
pub(crate) fn distinct<T: Ord>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut items: Vec<T> = items.into_iter().collect();
    items.sort_unstable();
    items.dedup();
    items
}

//! The lines about a replicated log after a fault: a node catches up, and an entry that its leader could not decide meets its fate.
//!
//! A *repair* is the end of a fault, such as a restart or the healing of a partition. A *learning* is a mark by which a node knows that
//! the log is decided up to the mark's index.

use std::collections::BTreeMap;

use orrery_sim::NodeId;
use orrery_sim::units::{Purpose, UnitKind, UnitStep};

use super::background::NOTABLE;
use super::lines::{Line, Rank};
use super::log::{Mark, Timed};
use super::units::{Moment, Unit, distinct};
use super::{END_OF_RUN, Run};
use crate::events::fault::{Fault, FaultKind};
use crate::events::words::{capitalised, grouped, inflected, joined, listed};

/// What the nodes have learned of the log.
struct Learnings<'a> {
    kind: &'a UnitKind,
    /// The learnings of each node, in order.
    by_node: Vec<Vec<&'a Mark>>,
    /// The learnings by which the decided part of the log has grown, in order.
    growth: Vec<&'a Mark>,
}

impl<'a> Learnings<'a> {
    /// The learnings of `node` after `event`.
    fn after(&self, node: NodeId, event: u64) -> &[&'a Mark] {
        let own = &self.by_node[node.index()];
        &own[own.partition_point(|mark| mark.event <= event)..]
    }
}

/// How a node has caught up. Nodes that have done so in the same way share a line.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct CatchUp {
    /// The index up to which the log was decided at the repair.
    target: u64,
    /// The kinds of the messages that have informed the node, in the order of their arrival.
    kinds: Vec<&'static str>,
    senders: Vec<NodeId>,
}

/// What becomes of an entry that its own leader has not decided.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Fate {
    /// This later leader has decided the same command at its index.
    Decided(NodeId),
    /// A message of this kind and sender has told its leader of another log.
    Replaced(&'static str, NodeId),
}

impl<'a> Run<'a> {
    /// `None` if the protocol has no log, or if the scenario tells its own story.
    fn learnings(&self) -> Option<Learnings<'a>> {
        let mut kinds = self.log.kinds.iter().zip(&self.log.marks);
        let (kind, marks) = kinds.find(|(kind, _)| kind.purpose == Purpose::Log)?;
        if !self.log.notes.is_empty() {
            return None;
        }
        let mut by_node = vec![vec![]; self.lives.nodes() as usize];
        let mut growth: Vec<&Mark> = vec![];
        for mark in marks {
            if mark.taken.step.is_success || mark.taken.step.name == UnitStep::LEARNED {
                by_node[mark.node.index()].push(mark);
                if growth.last().is_none_or(|last| index(last) < index(mark)) {
                    growth.push(mark);
                }
            }
        }
        Some(Learnings { kind, by_node, growth })
    }

    /// The lines "n1 catches up to entry 70, after `InstallSnapshot` and `AppendEntries` from n2", after the repairs that `is_meant` accepts.
    pub(super) fn log_catch_up_lines(&self, is_meant: fn(&FaultKind) -> bool) -> Vec<Line> {
        let Some(learnings) = self.learnings() else { return vec![] };
        let mut groups: BTreeMap<CatchUp, Vec<&Mark>> = BTreeMap::new();
        for node in NodeId::all(self.lives.nodes()) {
            let concerns_node = |fault: &&Timed<Fault>| {
                let Fault { kind, nodes, .. } = &fault.what;
                kind.is_end() && (!kind.is_of_node() || nodes.contains(&node))
            };
            // If the node is still behind at its next repair, only that one gets a line.
            let mut next_repair = END_OF_RUN;
            for repair in self.log.faults.iter().rev().filter(concerns_node) {
                if is_meant(&repair.what.kind)
                    && let Some((catch_up, last)) = self.catch_up(&learnings, node, repair)
                    && last.event < next_repair
                {
                    groups.entry(catch_up).or_default().push(last);
                }
                next_repair = repair.event;
            }
        }
        let mut lines = vec![];
        for (CatchUp { target, kinds, senders }, marks) in groups {
            let nodes = distinct(marks.iter().map(|mark| mark.node));
            let text = format!(
                "{} {} up to {} {}, after {} from {}",
                listed(&nodes),
                inflected("[catches|catch]", nodes.len()),
                inflected(learnings.kind.noun, 1),
                grouped(target),
                joined(&kinds, "and"),
                listed(&senders)
            );
            lines.extend(marks.into_iter().map(Moment::of).max().map(|last| line_at(last, &text)));
        }
        lines
    }

    /// How `node` has learned all that was decided before a repair, and its last learning in that.
    ///
    /// A follower is always a heartbeat behind its leader. So `None` unless it has lacked a decision for a notable time.
    fn catch_up(
        &self,
        learnings: &Learnings<'a>,
        node: NodeId,
        repair: &Timed<Fault>,
    ) -> Option<(CatchUp, &'a Mark)> {
        let growth = &learnings.growth;
        let decided = &growth[..growth.partition_point(|mark| mark.event < repair.event)];
        let target = index(decided.last()?);
        let known = self.known_before(learnings, node, repair.event);
        let first_missed = decided.get(decided.partition_point(|mark| index(mark) <= known))?;
        if repair.time.since(first_missed.time) < NOTABLE {
            return None;
        }
        let later = learnings.after(node, repair.event);
        let last = later.iter().position(|mark| index(mark) >= target)?;
        let mut kinds = vec![];
        let mut senders = vec![];
        for message in later[..=last].iter().filter_map(|it| self.log.causality.received(it.event))
        {
            if !kinds.contains(&message.kind) {
                kinds.push(message.kind);
            }
            senders.push(message.address.from);
        }
        let catch_up = CatchUp { target, kinds, senders: distinct(senders) };
        (!catch_up.kinds.is_empty()).then_some((catch_up, later[last]))
    }

    /// The index of the last learning of `node` up to `event`. It is 0 if the node has lost its disk since.
    fn known_before(&self, learnings: &Learnings<'_>, node: NodeId, event: u64) -> u64 {
        let own = &learnings.by_node[node.index()];
        let Some(last) = own.iter().rfind(|mark| mark.event <= event) else { return 0 };
        let is_wiped = self.log.faults.iter().any(|fault| {
            matches!(fault.what.kind, FaultKind::Wipe)
                && fault.what.nodes.contains(&node)
                && (last.event..event).contains(&fault.event)
        });
        if is_wiped { 0 } else { index(last) }
    }

    /// The lines "n5's entry 18 is replaced, on `AppendEntries` from n1", for the undecided entries that `is_meant` accepts.
    pub(super) fn fate_lines(
        &self,
        units: &[&Unit<'_>],
        is_meant: impl Fn(&Unit<'_>) -> bool,
    ) -> Vec<Line> {
        let Some(learnings) = self.learnings() else { return vec![] };
        let entries = || units.iter().copied().filter(|unit| unit.is_for(Purpose::Log));
        let winners: BTreeMap<u64, &Unit<'_>> = entries()
            .filter(|unit| unit.is_success())
            .map(|unit| (unit.key().index, unit))
            .collect();
        // The entries of one leader and epoch share a line if they share their fate.
        let mut groups: BTreeMap<(NodeId, u64, Fate), (Moment, Vec<&Unit<'_>>)> = BTreeMap::new();
        for entry in entries().filter(|unit| !unit.is_success() && is_meant(unit)) {
            let winner = winners.get(&entry.key().index).copied();
            if let Some((moment, fate)) = self.fate(&learnings, entry, winner) {
                let key = (entry.first().node, entry.key().group, fate);
                let (last, members) = groups.entry(key).or_insert((moment, vec![]));
                *last = moment.max(*last);
                members.push(entry);
            }
        }
        let mut lines = vec![];
        for ((owner, _, fate), (moment, entries)) in groups {
            let mut subject = self.names(&entries);
            if entries.len() > 1 {
                subject = format!("{subject} of {owner}");
            }
            let rest = match fate {
                Fate::Decided(leader) => format!(
                    "[is|are] {} after all, because {leader} has proposed [it|them] too",
                    learnings.kind.decided
                ),
                Fate::Replaced(kind, sender) => {
                    format!("[is|are] replaced, on {kind} from {sender}")
                }
            };
            let text = format!("{} {}", capitalised(&subject), inflected(&rest, entries.len()));
            lines.push(line_at(moment, &text));
        }
        lines
    }

    /// When and how an undecided entry ends. The `winner` is the entry that is decided at its index.
    fn fate(
        &self,
        learnings: &Learnings<'_>,
        entry: &Unit<'_>,
        winner: Option<&Unit<'_>>,
    ) -> Option<(Moment, Fate)> {
        let replaced_at = |mark: &Mark| {
            let message = self.log.causality.received(mark.event)?;
            Some((Moment::of(mark), Fate::Replaced(message.kind, message.address.from)))
        };
        if let Some(deletion) = entry.end {
            return replaced_at(deletion.mark);
        }
        // The text of an entry's first step is its command. Without one, nothing tells whether two entries are the same.
        let own = entry.first();
        let winner = winner?;
        if own.taken.text.is_empty() {
            return None;
        }
        if own.taken.text != winner.first().taken.text {
            let later = learnings.after(own.node, own.event);
            return replaced_at(later.iter().find(|mark| index(mark) >= index(own))?);
        }
        let end = winner.end.filter(|end| own.event < end.event)?;
        Some((end.moment(), Fate::Decided(end.mark.node)))
    }
}

const fn index(mark: &Mark) -> u64 {
    mark.taken.key.index
}

fn line_at(moment: Moment, text: &str) -> Line {
    Line::new(moment.event, Rank::Step, [moment.time; 2], text)
}

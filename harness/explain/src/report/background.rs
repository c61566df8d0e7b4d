//! The lines about what happens around the units: faults, the scenario's own sentences, and the lack of a majority.

use orrery_sim::{Duration, NodeId};

use super::Run;
use super::lines::{Line, Rank};
use super::log::Timed;
use super::units::distinct;
use crate::events::fault::{Fault, FaultKind, Lasting, Links};
use crate::events::words::{grouped, inflected, listed, seconds};

/// Two leaders, or the lack of a majority, get a line if they last so long.
pub(super) const NOTABLE: Duration = Duration::from_millis(250);
/// Up to so many of these remarks of one kind get lines of their own.
pub(super) const MAX_REMARKS: usize = 2;

/// The faults of a run that one phrase describes.
struct FaultGroup {
    phrase: &'static str,
    count: u64,
    nodes: Vec<NodeId>,
}

impl FaultGroup {
    /// "n2 and n4 crash (3 times)". There is no count if each node is hit once, or if there is only one fault.
    fn describe(&self) -> String {
        let nodes = distinct(self.nodes.iter().copied());
        let text = inflected(self.phrase, nodes.len()).replace("{who}", &listed(&nodes));
        if self.count > nodes.len().max(1) as u64 {
            format!("{text} ({} times)", grouped(self.count))
        } else {
            text
        }
    }
}

impl Run<'_> {
    /// Whether the scenario has a sentence about this event.
    pub(super) fn is_noted(&self, event: u64) -> bool {
        self.log.notes.binary_search_by_key(&event, |note| note.event).is_ok()
    }

    /// The scenario's own sentences. One about the event of a fault has the colour of a fault.
    pub(super) fn note_lines(&self) -> Vec<Line> {
        let line = |note: &Timed<String>| {
            let fault = self.log.faults.binary_search_by_key(&note.event, |fault| fault.event);
            let rank = if fault.is_ok() { Rank::Fault } else { Rank::Note };
            Line::new(note.event, rank, [note.time; 2], &note.what)
        };
        self.log.notes.iter().map(line).collect()
    }

    /// The faults that a report mentions.
    ///
    /// A cut or a repair describes all links that are cut after it. So of several at one time only the last is needed, and none is needed
    /// for the end of a partition that has cut no link, such as one with all nodes on one side.
    fn mentioned_faults(&self) -> Vec<Timed<Fault>> {
        let mut faults: Vec<Timed<Fault>> = vec![];
        let mut cut_links: Option<&Links> = None;
        for original in &self.log.faults {
            let mut fault = original.clone();
            match &original.what.kind {
                FaultKind::Cut(links) => {
                    fault.what.changes_no_link = cut_links == Some(links);
                    cut_links = Some(links);
                }
                FaultKind::Heal { ended, rest } if ended.contains(&Lasting::Partition) => {
                    if cut_links.is_none() && ended.len() == 1 {
                        continue;
                    }
                    // A repair of several kinds of faults says which links stay cut only if it has opened any.
                    if ended.len() == 1 || !original.what.changes_no_link {
                        cut_links = rest.as_ref();
                    }
                }
                FaultKind::Calm => cut_links = None,
                _ => {}
            }
            let is_superseded = |last: &mut Timed<Fault>| {
                last.time == fault.time && is_same_change(&last.what, &fault.what)
            };
            if let Some(superseded) = faults.pop_if(is_superseded) {
                fault.what.changes_no_link &= superseded.what.changes_no_link;
            }
            faults.push(fault);
        }
        faults
    }

    /// A line for each fault. The same fault of several nodes at one time has one line: "n1 and n2 crash".
    pub(crate) fn fault_lines(&self) -> Vec<Line> {
        let mut merged: Vec<Timed<Fault>> = vec![];
        for fault in self.mentioned_faults() {
            // The scenario's sentence replaces that about a node. It may not say whom a fault of the network hits.
            if self.is_noted(fault.event) && fault.what.kind.is_of_node() {
                continue;
            }
            let mut simultaneous =
                merged.iter_mut().rev().take_while(|other| other.time == fault.time);
            if !simultaneous.any(|earlier| earlier.what.absorb(&fault.what)) {
                merged.push(fault);
            }
        }
        let line = |fault: &Timed<Fault>| {
            Line::new(fault.event, Rank::Fault, [fault.time; 2], &fault.what.sentence())
        };
        merged.iter().map(line).collect()
    }

    /// All faults in one line: "Faults: n2 and n4 crash (3 times); messages are lost". Restarts and repairs only extend its time.
    pub(super) fn folded_faults(&self) -> Option<Line> {
        let faults = self.mentioned_faults();
        let first = faults.first()?;
        let last = faults.last()?;
        let mut groups: Vec<FaultGroup> = vec![];
        for Timed { what: fault, .. } in &faults {
            let Some(phrase) = fault.kind.phrase() else { continue };
            let index =
                groups.iter().position(|group| group.phrase == phrase).unwrap_or(groups.len());
            if index == groups.len() {
                groups.push(FaultGroup { phrase, count: 0, nodes: vec![] });
            }
            groups[index].count += 1;
            if fault.kind.is_of_node() {
                groups[index].nodes.extend(&fault.nodes);
            }
        }
        let parts: Vec<String> = groups.iter().map(FaultGroup::describe).collect();
        let text = if parts.is_empty() {
            "Faults end".into()
        } else {
            format!("Faults: {}", parts.join("; "))
        };
        Some(Line::new(first.event, Rank::Fault, [first.time, last.time], &text))
    }

    /// The long times in which too many nodes are down for a protocol that needs a majority.
    pub(super) fn minority_lines(&self) -> Vec<Line> {
        // A script can change the members.
        let is_scripted = !self.log.notes.is_empty();
        if is_scripted || !self.log.kinds.iter().any(|kind| kind.quorum.is_some()) {
            return vec![];
        }
        let nodes = self.lives.nodes();
        let transitions = self.lives.all();
        let mut lines = vec![];
        for (index, transition) in transitions.iter().enumerate() {
            let until = transitions.get(index + 1).map_or(self.ending.time, |next| next.time);
            let up: Vec<NodeId> = self.lives.running(transition.event).collect();
            let is_minority = !up.is_empty() && up.len() * 2 <= nodes as usize;
            // With a smaller quorum, a minority can be enough.
            let is_stuck = is_minority && !self.runner.definition().is_core(nodes, &up);
            if is_stuck && until.since(transition.time) >= NOTABLE {
                let verb = inflected("[is|are]", up.len());
                let text = format!("Only {} {verb} up: no majority of {nodes} nodes", listed(&up));
                let times = [transition.time, until];
                lines.push(Line::new(transition.event, Rank::Remark, times, &text));
            }
        }
        // With many crashes, the causes of the units say enough.
        if lines.len() <= MAX_REMARKS { lines } else { vec![] }
    }

    /// Says from when on the report has no causes.
    pub(super) fn limit_line(&self) -> Option<Line> {
        let (event, time) = self.log.causality.limit()?;
        let text = format!("The run is too long to follow its messages after {}", seconds(time));
        Some(Line::new(event, Rank::Remark, [time; 2], &text))
    }
}

/// Whether both faults cut links, or both repair cut links.
fn is_same_change(one: &Fault, other: &Fault) -> bool {
    match (&one.kind, &other.kind) {
        (FaultKind::Cut(_), FaultKind::Cut(_)) => true,
        (FaultKind::Heal { ended: one, .. }, FaultKind::Heal { ended: other, .. }) => {
            *one == [Lasting::Partition] && one == other
        }
        _ => false,
    }
}

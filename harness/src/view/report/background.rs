//! The lines that are about no single unit: faults, the scenario's own sentences, and roles.

use std::collections::BTreeMap;

use orrery_sim::predicate::LEADER;
use orrery_sim::{Duration, NodeId, SimTime};

use super::Run;
use super::lines::{Line, Rank};
use super::log::{NewRole, Timed};
use super::units::distinct;
use crate::run::protocol::roles::is_leading;
use crate::view::events::fault::{Fault, FaultKind, Lasting};
use crate::view::events::marks::leads;
use crate::view::events::words::{counted, grouped, inflected, listed, seconds};

/// Two leaders, or the lack of a majority, are told if they last so long.
const NOTABLE: Duration = Duration::from_millis(250);
/// The most changes to one role, or overlaps of leaders, that get lines of their own.
const FEW: usize = 4;

/// The time in which a node leads.
struct Reign {
    node: NodeId,
    event: u64,
    from: SimTime,
    until: SimTime,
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

impl Run<'_> {
    /// Whether the scenario has a sentence about this event.
    pub(super) fn is_noted(&self, event: u64) -> bool {
        self.log.notes.binary_search_by_key(&event, |note| note.event).is_ok()
    }

    pub(super) fn note_lines(&self) -> Vec<Line> {
        let line = |note: &Timed<String>| {
            let is_fault = self.log.faults.binary_search_by_key(&note.event, |it| it.event).is_ok();
            let rank = if is_fault { Rank::Fault } else { Rank::Note };
            Line::new(note.event, rank, [note.time; 2], &note.what)
        };
        self.log.notes.iter().map(line).collect()
    }

    /// The faults, without the end of a partition that has cut no link, such as one with all nodes on one side.
    /// Of several cuts or repairs at one time, the last says which links are cut.
    fn told_faults(&self) -> Vec<&Timed<Fault>> {
        let mut faults: Vec<&Timed<Fault>> = vec![];
        let mut is_cut = false;
        for fault in &self.log.faults {
            match &fault.what.kind {
                FaultKind::Cut(_) => is_cut = true,
                FaultKind::Heal { ended, rest } if *ended == [Lasting::Partition] => {
                    if !is_cut {
                        continue;
                    }
                    is_cut = rest.is_some();
                }
                _ => {}
            }
            faults
                .pop_if(|last| last.time == fault.time && is_same_change(&last.what, &fault.what));
            faults.push(fault);
        }
        faults
    }

    /// A line for each fault. The same fault of several nodes at one time is one.
    pub(crate) fn fault_lines(&self) -> Vec<Line> {
        let mut merged: Vec<Timed<Fault>> = vec![];
        // The scenario's sentence may not say whom a fault of the network hits.
        for fault in self
            .told_faults()
            .into_iter()
            .filter(|it| !(self.is_noted(it.event) && it.what.kind.is_of_node()))
        {
            let mut recent = merged.iter_mut().rev().take_while(|it| it.time == fault.time);
            if !recent.any(|earlier| earlier.what.absorb(&fault.what)) {
                merged.push(fault.clone());
            }
        }
        let line =
            |it: &Timed<Fault>| Line::new(it.event, Rank::Fault, [it.time; 2], &it.what.sentence());
        merged.iter().map(line).collect()
    }

    /// All faults in one line.
    pub(super) fn folded_faults(&self) -> Option<Line> {
        let faults = self.told_faults();
        let (first, last) = faults.first().zip(faults.last())?;
        let mut kinds: Vec<(&str, u64, Vec<NodeId>)> = vec![];
        for Timed { what: fault, .. } in faults.iter().copied() {
            let noun = fault.kind.noun();
            let place = kinds.iter().position(|kind| kind.0 == noun).unwrap_or(kinds.len());
            if place == kinds.len() {
                kinds.push((noun, 0, vec![]));
            }
            kinds[place].1 += 1;
            if fault.kind.hits_node() {
                kinds[place].2.extend(&fault.nodes);
            }
        }
        let part = |(noun, count, nodes): &(&str, u64, Vec<NodeId>)| match nodes[..] {
            [] => counted(*count, noun),
            _ => format!("{} ({})", counted(*count, noun), listed(nodes)),
        };
        let text = format!("Faults: {}", kinds.iter().map(part).collect::<Vec<_>>().join(", "));
        Some(Line::new(first.event, Rank::Fault, [first.time, last.time], &text))
    }

    /// The changes of role, for a protocol that declares no units. A scenario with sentences gets only its leaders.
    pub(super) fn role_lines(&self) -> Vec<Line> {
        let mut by_role: BTreeMap<&str, Vec<&Timed<NewRole>>> = BTreeMap::new();
        for change in self.log.new_roles.iter().flatten() {
            let NewRole { role, is_initial, .. } = change.what;
            let is_wanted = self.log.notes.is_empty() || leads(role);
            if !role.is_empty() && !is_initial && is_wanted {
                by_role.entry(role).or_default().push(change);
            }
        }
        let mut lines = vec![];
        for (role, mut changes) in by_role {
            changes.sort_by_key(|change| change.event);
            if leads(role) && changes.len() <= FEW {
                let told = changes.iter().filter(|change| !self.is_noted(change.event));
                lines.extend(told.map(|change| role_line(role, &[change])));
            } else {
                lines.push(role_line(role, &changes));
            }
        }
        lines
    }

    /// The times in which a node still leads beside a newer leader.
    pub(super) fn overlap_lines(&self) -> Vec<Line> {
        // Only a protocol with units is known to have one primary at a time.
        let is_reign =
            |role| if self.log.has_own_units() { is_leading(role) } else { role == LEADER };
        let mut reigns = vec![];
        for changes in &self.log.new_roles {
            for (place, change) in
                changes.iter().enumerate().filter(|(_, it)| is_reign(it.what.role))
            {
                let until =
                    changes.get(place + 1).map_or(self.runner.world().now(), |next| next.time);
                reigns.push(Reign {
                    node: change.what.node,
                    event: change.event,
                    from: change.time,
                    until,
                });
            }
        }
        reigns.sort_by_key(|reign| reign.event);
        let mut lines = vec![];
        for (place, old) in reigns.iter().enumerate() {
            let overlap = |new: &Reign| old.until.min(new.until).since(new.from.min(old.until));
            let mut newer = reigns[place + 1..].iter().take_while(|new| new.from < old.until);
            if let Some(new) = newer.find(|new| overlap(new) >= NOTABLE) {
                let text = if self.log.has_own_units() {
                    format!("Two leaders: {} still believes that it leads", old.node)
                } else {
                    format!("Both {} and {} have the role leader", old.node, new.node)
                };
                lines.push(Line::new(
                    new.event,
                    Rank::Remark,
                    [new.from, old.until.min(new.until)],
                    &text,
                ));
            }
        }
        if lines.len() <= FEW / 2 {
            return lines;
        }
        let times = || lines.iter().filter_map(|line| line.times).flatten();
        let times = [times().min().unwrap_or_default(), times().max().unwrap_or_default()];
        let text = format!(
            "{} times, a node leads beside a newer leader for at least {NOTABLE}",
            lines.len()
        );
        vec![Line::new(lines[0].event, Rank::Remark, times, &text)]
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
        for (place, transition) in transitions.iter().enumerate() {
            let until = transitions.get(place + 1).map_or(self.ending.time, |next| next.time);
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
        if lines.len() <= FEW / 2 { lines } else { vec![] }
    }

    /// Says from when on the story has no causes.
    pub(super) fn limit_line(&self) -> Option<Line> {
        let (event, time) = self.log.causality.limit()?;
        let text = format!("The run is too long to follow its messages after {}", seconds(time));
        Some(Line::new(event, Rank::Remark, [time; 2], &text))
    }
}

fn role_line(role: &str, changes: &[&Timed<NewRole>]) -> Line {
    let first = changes[0];
    let nodes = distinct(changes.iter().map(|change| change.what.node));
    let mut text =
        format!("{} {} {role}", listed(&nodes), inflected("[becomes|become]", nodes.len()));
    if changes.len() > nodes.len() {
        let in_all = if nodes.len() > 1 { " in all" } else { "" };
        text = format!("{text} ({} times{in_all})", grouped(changes.len() as u64));
    }
    Line::new(first.event, Rank::Step, [first.time, changes[changes.len() - 1].time], &text)
}

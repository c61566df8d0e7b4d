//! The lines about the roles of nodes: who takes a leading role, and when two nodes lead at once.
//!
//! A *reign* is the time in which one node leads without a break. An *overlap* is the part of a reign that it shares with a later one.

use std::collections::BTreeMap;

use orrery_run::protocol::is_leading;
use orrery_run::runner::Condition;
use orrery_sim::predicate::LEADER;
use orrery_sim::{NodeId, SimTime};

use super::Run;
use super::background::{MAX_REMARKS, NOTABLE};
use super::lines::{Line, Rank};
use super::log::{NewRole, Timed};
use super::units::distinct;
use crate::events::fault::FaultKind;
use crate::events::marks::leads;
use crate::events::words::{counted, listed};

/// Up to so many changes to a leading role get lines of their own.
const MAX_LEADER_LINES: usize = 4;

struct Reign {
    node: NodeId,
    event: u64,
    from: SimTime,
    until: SimTime,
}

struct Overlap {
    /// The index of the older reign.
    reign: usize,
    old: NodeId,
    new: NodeId,
    /// The event at which the newer leader begins.
    event: u64,
    from: SimTime,
    until: SimTime,
}

impl Run<'_> {
    /// Who comes to lead, for a protocol that declares no units. Other roles, such as `idle`, say nothing without their protocol's words.
    pub(super) fn role_lines(&self) -> Vec<Line> {
        let mut by_role: BTreeMap<&str, Vec<&Timed<NewRole>>> = BTreeMap::new();
        for change in self.log.new_roles.iter().flatten() {
            let NewRole { role, is_initial, .. } = change.what;
            if !is_initial && leads(role) {
                by_role.entry(role).or_default().push(change);
            }
        }
        let mut lines = vec![];
        for (role, mut changes) in by_role {
            changes.sort_by_key(|change| change.event);
            if changes.len() <= MAX_LEADER_LINES {
                let unnoted = changes.iter().filter(|change| !self.is_noted(change.event));
                lines.extend(unnoted.map(|change| role_line(role, &[change])));
            } else {
                lines.push(role_line(role, &changes));
            }
        }
        lines
    }

    /// The times in which a node still leads beside a newer leader.
    pub(super) fn overlap_lines(&self) -> Vec<Line> {
        let mut overlaps = self.overlaps();
        if !self.log.has_own_units() && overlaps.iter().any(|overlap| self.is_by_design(overlap)) {
            return vec![];
        }
        // Each reign is mentioned with its first overlap only.
        overlaps.dedup_by(|later, earlier| later.reign == earlier.reign);
        if overlaps.len() <= MAX_REMARKS {
            return overlaps.iter().map(|overlap| self.overlap_line(overlap)).collect();
        }
        let from = overlaps.iter().map(|overlap| overlap.from).min().unwrap_or_default();
        let until = overlaps.iter().map(|overlap| overlap.until).max().unwrap_or_default();
        let count = overlaps.len();
        let text =
            format!("{count} times, a node leads beside a newer leader for at least {NOTABLE}");
        vec![Line::new(overlaps[0].event, Rank::Remark, [from, until], &text)]
    }

    fn overlap_line(&self, overlap: &Overlap) -> Line {
        let Overlap { old, new, event, from, until, .. } = *overlap;
        let text = if self.log.has_own_units() {
            format!("Two leaders: {old} still believes that it leads")
        } else {
            format!("Both {old} and {new} have the role leader")
        };
        Line::new(event, Rank::Remark, [from, until], &text)
    }

    /// Whether an overlap shows that the protocol has several leaders by design, such as one for each shard.
    ///
    /// A deposed leader goes on only while it cannot hear of its successor. If n2 and n5 both lead for a second in which no link is cut
    /// and neither is paused, they are no rivals.
    fn is_by_design(&self, overlap: &Overlap) -> bool {
        let is_long = |since: SimTime, until: SimTime| {
            since < until && until.since(since) >= self.ending.long
        };
        let mut is_cut = false;
        let mut in_contact_since = Some(overlap.from);
        for fault in self.log.faults.iter().take_while(|fault| fault.time < overlap.until) {
            if in_contact_since.is_some_and(|since| is_long(since, fault.time)) {
                return true;
            }
            match &fault.what.kind {
                FaultKind::Cut(_) | FaultKind::Clog(_) | FaultKind::Hold(_) => is_cut = true,
                FaultKind::Heal { rest: None, .. } | FaultKind::Calm | FaultKind::Release => {
                    is_cut = false;
                }
                _ => {}
            }
            let is_paused = |node| self.lives.condition(node, fault.event) == Condition::Paused;
            if is_cut || is_paused(overlap.old) || is_paused(overlap.new) {
                in_contact_since = None;
            } else if in_contact_since.is_none() {
                in_contact_since = Some(fault.time.max(overlap.from));
            }
        }
        in_contact_since.is_some_and(|since| is_long(since, overlap.until))
    }

    /// The overlaps that last long enough to be mentioned, in the order of their older reigns.
    fn overlaps(&self) -> Vec<Overlap> {
        let reigns = self.reigns();
        let mut overlaps = vec![];
        for (index, old) in reigns.iter().enumerate() {
            for new in reigns[index + 1..].iter().take_while(|new| new.from < old.until) {
                let until = old.until.min(new.until);
                if until.since(new.from) >= NOTABLE {
                    let Reign { event, from, .. } = *new;
                    overlaps.push(Overlap {
                        reign: index,
                        old: old.node,
                        new: new.node,
                        event,
                        from,
                        until,
                    });
                }
            }
        }
        overlaps
    }

    /// All reigns, in the order of their beginnings.
    fn reigns(&self) -> Vec<Reign> {
        // Only a protocol with units is known to have one primary at a time.
        let is_reign =
            |role| if self.log.has_own_units() { is_leading(role) } else { role == LEADER };
        let mut reigns = vec![];
        for changes in &self.log.new_roles {
            for (index, change) in changes.iter().enumerate() {
                if is_reign(change.what.role) {
                    let next = changes.get(index + 1);
                    reigns.push(Reign {
                        node: change.what.node,
                        event: change.event,
                        from: change.time,
                        until: next.map_or(self.runner.world().now(), |next| next.time),
                    });
                }
            }
        }
        reigns.sort_by_key(|reign| reign.event);
        reigns
    }
}

/// "n2 becomes primary", or "The role of primary is taken 7 times, by n1, n2 and n3".
fn role_line(role: &str, changes: &[&Timed<NewRole>]) -> Line {
    let first = changes[0];
    let last = changes[changes.len() - 1];
    let nodes = listed(&distinct(changes.iter().map(|change| change.what.node)));
    let text = match changes.len() as u64 {
        1 => format!("{nodes} becomes {role}"),
        count => format!("The role of {role} is taken {}, by {nodes}", counted(count, "time")),
    };
    Line::new(first.event, Rank::Step, [first.time, last.time], &text)
}

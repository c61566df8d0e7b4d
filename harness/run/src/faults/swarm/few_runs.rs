//! The faults of nodes that are so slow that a sweep has tens of runs, as real servers are.
//!
//! No run is left without a fault. Most outages are long, because such servers wait for seconds before they react. And since
//! replicas hide a missing sync, some runs have a power failure of all machines.

use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Cut, Target, Trigger};
use orrery_sim::random::Draw;
use orrery_sim::{Duration, DurationRange, NodeId};

use super::aims::Window;
use super::{Faults, purpose, stream};
use crate::protocol::kernel::POWER_FAILURE;
use crate::protocol::node_kind::FewRuns;

/// A short outage is a long one that is halved up to so many times.
const HALVINGS: u64 = 7;

impl Faults<'_> {
    /// Switches on restarts, and one of the families that the swarm names.
    pub(super) fn require_a_family(&mut self) {
        let mut named: Vec<_> = Family::ALL.into_iter().filter(|it| self.is_named(*it)).collect();
        // TCP hides most of the others from a server.
        if named.iter().any(|family| self.swarm.count(*family) > 0) {
            named.retain(|family| self.swarm.count(*family) > 0);
        }
        if !named.is_empty() {
            let index = stream(self.randomness, purpose::REQUIRED).below(named.len() as u64);
            self.switches |= 1 << named[index as usize] as u32;
        }
        self.switches |= 1 << Family::Restart as u32;
    }

    /// Whether the swarm asks for a family that can have an effect without any other.
    fn is_named(&self, family: Family) -> bool {
        let swarm = self.swarm;
        let has_share = swarm.shares.get(&family).is_some_and(|share| share.as_ppb() > 0);
        let is_named = match family {
            Family::Moment
            | Family::TornWrite
            | Family::ReorderedWrites
            | Family::LyingSync
            | Family::Rot
            | Family::Misdirection => false,
            Family::Partition | Family::Clog if self.case.nodes < 2 => false,
            Family::Clog if swarm.swizzles > 0 => true,
            Family::Delay => swarm.delay > Duration::ZERO,
            Family::Bandwidth => swarm.bandwidth.is_some(),
            Family::Clock => swarm.drift_ppb > 0,
            _ => swarm.count(family) > 0 || has_share,
        };
        is_named && self.bears(family)
    }

    /// Draws at least one fault of a family that is limited by a count.
    pub(super) fn counted_for_few_runs(&mut self, family: Family, rules: FewRuns) {
        let most = u64::from(self.swarm.count(family));
        if most == 0 {
            return;
        }
        let draw = &mut self.stream(family);
        // The other crashes are left for calls that change the disk.
        let timed = if family == Family::Crash { most.div_ceil(2) } else { most };
        let mut periods = self.periods(1 + draw.below(timed), draw);
        if family == Family::Crash && draw.below(2) == 0 {
            if most == 1 {
                return self.crash_at_disk_call_or_later(periods[0], draw);
            }
            if rules.may_crash_all && draw.below(2) == 0 {
                // What servers write once, at their start, is soon written back.
                self.power_failure = Some(self.brought_forward(periods.remove(0), draw));
            } else if rules.may_crash_all {
                // The last one has the most writes to lose.
                self.power_failure = periods.pop();
            }
        }
        for (number, (start, end)) in (1..).zip(periods) {
            // There may be no leader, and some shapes cut no link of a small cluster. The first fault risks neither.
            let is_first = number == 1;
            let node = if rules.has_leader && !is_first {
                self.target(family, draw)
            } else {
                Target::Node(self.victim(family, draw))
            };
            let Some((mut begin, ending)) = self.fault(family, node.clone(), draw, end) else {
                continue;
            };
            if is_first || draw.below(2) == 0 {
                let cut = if draw.below(4) == 0 { Cut::Halves } else { Cut::Isolate(node) };
                match &mut begin {
                    Action::Cut(_) | Action::Flap(_) => begin = Action::Cut(cut),
                    Action::Clog(links) | Action::Disconnect(links) => *links = cut,
                    _ => {}
                }
            }
            if !family.traits().takes_node_away || self.reserve(family, start, end) {
                self.push_fault(family, number, (start, end), begin, &ending);
            }
        }
    }

    /// One to `count` outages, in the order of their starts. They leave a quarter of the time for recovery, and seldom overlap.
    fn periods(&self, count: u64, draw: &mut Draw<'_>) -> Vec<Window> {
        let phase = self.swarm.until.since(self.swarm.from);
        let mut free = phase;
        let mut lengths = vec![];
        for _ in 0..count {
            let length = self.length(draw).min(phase);
            if lengths.is_empty() || free.saturating_sub(length).as_nanos() > phase.as_nanos() / 4 {
                free = free.saturating_sub(length);
                lengths.push(length);
            }
        }
        let range = DurationRange::new(Duration::ZERO, free);
        let mut offsets: Vec<_> = lengths.iter().map(|_| draw.between(range)).collect();
        offsets.sort_unstable();
        let may_overlap = draw.below(4) == 0;
        let mut base = self.swarm.from;
        let mut periods = vec![];
        for (offset, length) in offsets.into_iter().zip(lengths) {
            let start = base.saturating_add(offset);
            periods.push((start, start.saturating_add(length)));
            if !may_overlap {
                base = base.saturating_add(length);
            }
        }
        periods
    }

    /// An outage of the same length, nearer to the first moment of the faults.
    fn brought_forward(&self, (start, end): Window, draw: &mut Draw<'_>) -> Window {
        let offset = start.since(self.swarm.from).as_nanos() >> (1 + draw.below(HALVINGS));
        let earlier = self.swarm.from.saturating_add(Duration::from_nanos(offset));
        (earlier, earlier.saturating_add(end.since(start)))
    }

    /// Three of four outages are in the upper half of the swarm's range.
    fn length(&self, draw: &mut Draw<'_>) -> Duration {
        let least = self.swarm.outage_at_least;
        let span = self.swarm.outage.saturating_sub(least).as_nanos();
        let halvings = if draw.below(4) == 0 { 1 + draw.below(HALVINGS) } else { 0 };
        let long = span - draw.below(span / 2 + 1);
        least.saturating_add(Duration::from_nanos(long >> halvings))
    }

    /// Adds the power failure, if one was drawn. The machines return one by one.
    pub(super) fn push_power_failure(&mut self) {
        let Some((start, end)) = self.power_failure else { return };
        let draw = &mut stream(self.randomness, purpose::POWER_FAILURE);
        let longest = end.since(start);
        let half = Duration::from_nanos(longest.as_nanos() / 2);
        let shortest = half.max(self.swarm.outage_at_least).min(longest);
        for id in NodeId::all(self.case.nodes) {
            if !self.groups.tolerates(id, Family::Crash) {
                continue;
            }
            let name = format!("{POWER_FAILURE}{}", id.0);
            let crash = Action::Crash { node: Target::Node(id), after_effects: None };
            self.push(Some(name.clone()), Trigger::At(start), crash);
            let delay = draw.between(DurationRange::new(shortest, longest));
            self.push(
                None,
                Trigger::After { item: name, delay },
                Action::Restart(Target::Node(id)),
            );
        }
    }
}

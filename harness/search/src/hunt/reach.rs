//! How far a search has reached that has found nothing.

use std::collections::{BTreeMap, BTreeSet};

use orrery_run::checks::Checklist;
use orrery_run::runner::Outage;
use orrery_run::spec::Case;
use orrery_run::verdict::{PropertyKind, PropertyResult, PropertyStatus, Recovery};
use orrery_sim::Duration;
use orrery_sim::ledger::{Family, Group};

use super::Coverage;

impl Coverage {
    /// The longest crash, pause and partition, as far as there was one.
    pub fn longest_outages(&self) -> impl Iterator<Item = (&'static str, Duration)> {
        self.evidence.reach.outages.iter().map(|(kind, length)| (kind.word(), *length))
    }

    /// The longest time for which a node has set a timer. `None` if none has set one.
    pub fn longest_timer(&self) -> Option<Duration> {
        Some(self.evidence.reach.longest_timer).filter(|length| *length > Duration::ZERO)
    }

    /// The common kinds of faults that no run or episode had.
    pub fn untried_faults(&self) -> Vec<&'static str> {
        let reach = &self.evidence.reach;
        let lacking = Outage::ALL.into_iter().filter(|kind| !reach.outages.contains_key(kind));
        let mut untried: Vec<_> = lacking.map(Outage::word).collect();
        let has_had = |family: Family| reach.families.contains(family.name());
        for (group, word) in [(Group::Disk, "disk fault"), (Group::Clock, "clock fault")] {
            if !Family::ALL.into_iter().any(|it| it.traits().group == Some(group) && has_had(it)) {
                untried.push(word);
            }
        }
        untried
    }

    /// Whether some timer was longer than every pause and every partition. A crash does not count, because it ends the node's timers.
    pub fn has_timer_beyond_outages(&self) -> bool {
        let outages = self.evidence.reach.outages.iter();
        let longest = outages.filter(|(kind, _)| **kind != Outage::Crash).map(|(_, it)| *it).max();
        longest.is_some() && self.longest_timer() > longest
    }

    /// The goal that has taken longest after the faults.
    pub const fn slowest_recovery(&self) -> Option<&Recovery> {
        self.evidence.reach.slowest_recovery.as_ref()
    }

    /// The sites whose rare paths some run has taken.
    pub const fn rare_paths(&self) -> &BTreeSet<String> {
        &self.evidence.reach.rare_paths
    }

    /// For each listed kind of administrative request: how many runs have one, and of how many.
    pub const fn administered(&self) -> &BTreeMap<String, (u64, u64)> {
        &self.evidence.reach.administered
    }

    /// Why the search has tested nothing, if it has: no run came to a verdict, or no property could be evaluated. `cases` are the
    /// searched scenarios as they are written. `has_own_invariants` says that their protocol brings some.
    pub fn why_nothing_was_tested(
        &self,
        cases: &[Case],
        has_own_invariants: bool,
    ) -> Option<String> {
        let reach = &self.evidence.reach;
        if !reach.has_complete_run && reach.why_incomplete.is_some() {
            return reach.why_incomplete.clone();
        }
        let mut named = Checklist::default();
        for case in cases {
            named.merge(&Checklist::of_case(case));
        }
        let evidence = &self.evidence.checklist;
        let is_named = |it: &PropertyResult| named.requires(it.kind, &it.name);
        // A workload or a checker program is named in the parameters.
        let counts = |it: &&PropertyResult| is_named(it) || it.kind == PropertyKind::History;
        if evidence.results().filter(counts).any(|it| it.status == PropertyStatus::Held) {
            return None;
        }
        let missing =
            evidence.missing().filter(counts).find(|it| it.is_undecided || !has_own_invariants);
        missing.map(PropertyResult::not_checked_sentence)
    }
}

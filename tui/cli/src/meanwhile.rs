//! The circumstances of operations: leaders, partitions and outages. Drawings of a history show them below its
//! operations.

use std::collections::BTreeMap;

use orrery_check::picture::Band;
use orrery_explain::events::{FaultWord, Mark, MarkKind, Row, RowKind, leads};
use orrery_sim::NodeId;
use orrery_sim::plan::NodeChange;
use orrery_sim::step::LinkSet;

/// Time spans in a run, found while its rows are read.
#[derive(Default)]
pub(super) struct Meanwhile {
    bands: Vec<Band>,
    /// For each node, the index of the band for its current leadership, and of that for its current outage or pause.
    leading: BTreeMap<NodeId, usize>,
    out: BTreeMap<NodeId, usize>,
    /// The current partitions, each with its links that are still cut.
    cuts: Vec<(usize, LinkSet)>,
}

impl Meanwhile {
    /// Whether an event with this mark begins or ends something.
    pub(super) const fn wants(mark: &Mark) -> bool {
        matches!(mark.kind, MarkKind::Fault(_)) || mark.has_new_role()
    }

    /// The next row that is [wanted](Self::wants).
    pub(super) fn look(&mut self, row: &Row) {
        let now = row.time.as_nanos();
        if let RowKind::Fault { word, pairs } = &row.kind {
            self.fault(FaultWord::of(word).change(), row, now);
            self.links(FaultWord::of(word).traits().closes_links, pairs, row, now);
        }
        if let (Some(node), Some(role)) = (row.node, &row.new_role) {
            if leads(role) {
                let band = Band::leader(node.to_string(), now, None);
                let place = self.begin(band);
                self.leading.entry(node).or_insert(place);
            } else if let Some(place) = self.leading.remove(&node) {
                self.end(place, now);
            }
        }
    }

    fn fault(&mut self, change: NodeChange, row: &Row, now: u64) {
        let Some(node) = row.node else { return };
        match change {
            NodeChange::Down | NodeChange::Paused => {
                if let Some(place) = self.out.remove(&node) {
                    self.end(place, now);
                }
                let what = if change == NodeChange::Down { "down" } else { "paused" };
                let place = self.begin(Band::fault(format!("{node} {what}"), now, None));
                self.out.insert(node, place);
                if change == NodeChange::Down
                    && let Some(place) = self.leading.remove(&node)
                {
                    self.end(place, now);
                }
            }
            NodeChange::Up => {
                if let Some(place) = self.out.remove(&node) {
                    self.end(place, now);
                }
            }
            NodeChange::Nothing => {}
        }
    }

    /// Links were closed, or opened again.
    fn links(&mut self, closes: bool, pairs: &LinkSet, row: &Row, now: u64) {
        if pairs.is_empty() {
            return;
        }
        if closes {
            let place = self.begin(Band::fault(row.title_with_sides(), now, None));
            self.cuts.push((place, pairs.clone()));
            return;
        }
        for (_, closed) in &mut self.cuts {
            *closed = closed.without(pairs);
        }
        let (over, lasting) = std::mem::take(&mut self.cuts)
            .into_iter()
            .partition::<Vec<_>, _>(|(_, closed)| closed.is_empty());
        self.cuts = lasting;
        for (place, _) in over {
            self.end(place, now);
        }
    }

    fn begin(&mut self, band: Band) -> usize {
        self.bands.push(band);
        self.bands.len() - 1
    }

    fn end(&mut self, place: usize, now: u64) {
        self.bands[place].to = Some(now);
    }

    /// The first `most` time spans that overlap with this range, in nanoseconds.
    pub(super) fn between(&self, from: u64, to: u64, most: usize) -> Vec<Band> {
        let lasted = |band: &&Band| band.from <= to && band.to.is_none_or(|end| from <= end);
        self.bands.iter().filter(lasted).take(most).cloned().collect()
    }
}

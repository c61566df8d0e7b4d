//! The lanes of the diagram: their columns, and the symbols of one line.

use orrery_explain::events::{Fate, FaultWord, Row, RowKind};
use orrery_sim::NodeId;
use orrery_sim::plan::{ActionKind, NodeChange};
use orrery_sim::step::Arrival;

use crate::navigation::index::{Index, Lane};
use crate::render::theme::{Theme, Tone};

use super::labels;
use super::scene::Arrow;
use crate::panes::words;

/// Cells between two lanes, at most.
const SPACING: usize = 6;
/// Cells between two lanes when not all of them fit.
const SPACING_OF_WINDOW: usize = 5;

/// The minimum distance in cells between this many lanes. Their names must not touch.
const fn closest(lanes: usize) -> usize {
    if lanes < 10 { 3 } else { 4 }
}

/// The columns of the lanes that are seen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Lanes {
    /// The nodes that have a lane, in order.
    nodes: Vec<NodeId>,
    /// The index of the first visible one.
    first: usize,
    /// How many are seen.
    count: usize,
    spacing: usize,
}

impl Lanes {
    /// The fewest cells for all lanes of a small run, or for a window on those of a large one.
    pub(super) const fn narrowest(lanes: usize) -> usize {
        1 + if lanes <= 16 { lanes * closest(lanes) } else { 6 * SPACING_OF_WINDOW }
    }

    /// As many of these lanes as fit into `width` cells, including the selected one.
    pub(super) fn fit(width: usize, nodes: Vec<NodeId>, selected: NodeId) -> Self {
        let total = nodes.len();
        let spacing = (width.saturating_sub(1) / total.max(1)).min(SPACING);
        if closest(total) <= spacing {
            return Self { nodes, first: 0, count: total, spacing };
        }
        let count = (width.saturating_sub(1) / SPACING_OF_WINDOW).clamp(1, total.max(1));
        let place = nodes.partition_point(|node| *node < selected);
        let first = place.saturating_sub(count / 2).min(total.saturating_sub(count));
        Self { nodes, first, count: count.min(total), spacing: SPACING_OF_WINDOW }
    }

    /// The cells from one lane to the next.
    pub(super) const fn spacing(&self) -> usize {
        self.spacing
    }

    /// How many cells they take.
    pub(super) const fn width(&self) -> usize {
        1 + self.count * self.spacing
    }

    /// Whether some lanes are not seen.
    pub(super) const fn is_window(&self) -> bool {
        self.count < self.nodes.len()
    }

    /// How many nodes have a lane.
    pub(super) const fn total(&self) -> usize {
        self.nodes.len()
    }

    /// The nodes that are seen.
    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.nodes.iter().copied().skip(self.first).take(self.count)
    }

    /// Whether a node has a lane, seen or not.
    pub(super) fn has(&self, node: NodeId) -> bool {
        self.nodes.binary_search(&node).is_ok()
    }

    /// The column of `node`, if it is seen.
    pub(super) fn column(&self, node: NodeId) -> Option<usize> {
        let place = self.nodes.binary_search(&node).ok()?;
        let place = place.checked_sub(self.first).filter(|place| *place < self.count)?;
        Some(1 + place * self.spacing)
    }

    /// The column of `node`, or the edge of the visible lanes on its side.
    fn column_or_edge(&self, node: NodeId) -> usize {
        let edge = if self.is_left(node) { 0 } else { self.width() - 1 };
        self.column(node).unwrap_or(edge)
    }

    /// Whether `node` is left of the visible lanes.
    fn is_left(&self, node: NodeId) -> bool {
        self.nodes().next().is_some_and(|first| node < first)
    }
}

/// One line across the lanes.
pub(super) struct Strip<'a> {
    lanes: &'a Lanes,
    theme: &'a Theme,
    cells: Vec<(Tone, &'static str)>,
    /// The colour of the message that arrives in this line.
    pub(super) message_tone: Tone,
}

impl<'a> Strip<'a> {
    /// The state of the lanes directly after `event`.
    pub(super) fn new(lanes: &'a Lanes, index: &Index, event: u64, theme: &'a Theme) -> Self {
        let signs = &theme.signs;
        let mut cells = vec![(Tone::Plain, " "); lanes.width()];
        for node in lanes.nodes() {
            let sign = match index.lane(node, event) {
                Lane::Unborn => signs.lane_unborn,
                Lane::Up => signs.lane,
                Lane::Paused => signs.paused,
                Lane::Down => signs.lane_down,
            };
            if let Some(cell) = lanes.column(node).and_then(|column| cells.get_mut(column)) {
                *cell = (Tone::Frame, sign);
            }
        }
        Self { lanes, theme, cells, message_tone: Tone::Message }
    }

    /// The cells, left to right.
    pub(super) fn cells(&self) -> &[(Tone, &'static str)] {
        &self.cells
    }

    /// Draws the event of `row`. If the sender of its message has no lane, `origin` is the last node with a lane among
    /// the causes.
    pub(super) fn draw_row(&mut self, row: &Row, origin: Option<NodeId>) {
        if let RowKind::Arrive { message, fate, .. } = &row.kind {
            let signs = &self.theme.signs;
            let way = match *fate {
                Arrival::CutOff | Arrival::Down => (Tone::Lost, signs.wire_lost),
                _ if self.lanes.has(message.from) => (self.message_tone, signs.wire),
                _ => (self.message_tone, signs.wire_hidden),
            };
            let from = if self.lanes.has(message.from) { Some(message.from) } else { origin };
            if let Some(from) = from {
                self.draw_way(from, message.to, way);
            }
        }
        if let RowKind::Fault { word, pairs } = &row.kind
            && FaultWord::of(word).kind() == Some(ActionKind::Cut)
        {
            self.draw_cut(&pairs.to_vec(), Tone::Fault);
        }
        if let Some(node) = row.node.or(row_receiver(row)) {
            let (tone, sign) = self.sign_of(row);
            self.put_node(node, tone, sign);
        }
    }

    /// Draws messages of one sender, each with the sign of its fate. One that is under way has not reached the lane of its receiver.
    pub(super) fn draw_arrows(&mut self, arrows: &[&Arrow]) {
        let signs = &self.theme.signs;
        // The longest way is drawn first, so that it covers no shorter one.
        let mut arrows = arrows.to_vec();
        arrows
            .sort_by_key(|arrow| std::cmp::Reverse(arrow.sender().0.abs_diff(arrow.receiver().0)));
        for arrow in &arrows {
            let wire = if arrow.fate.is_loss() { signs.wire_lost } else { signs.wire };
            let tone = labels::arrow_sign(arrow, self.theme).tone;
            self.draw_way(arrow.sender(), arrow.receiver(), (tone, wire));
        }
        for arrow in arrows.iter().filter(|arrow| arrow.fate != Fate::InFlight) {
            let sign = labels::arrow_sign(arrow, self.theme);
            self.put_node(arrow.receiver(), sign.tone, sign.text);
        }
    }

    /// The sign of a row on the lane of its node.
    fn sign_of(&self, row: &Row) -> (Tone, &'static str) {
        let signs = &self.theme.signs;
        if let RowKind::Fault { word, .. } = &row.kind {
            match FaultWord::of(word).change() {
                NodeChange::Paused => return (Tone::Fault, signs.paused),
                NodeChange::Down => return (Tone::Fault, signs.crash),
                NodeChange::Up | NodeChange::Nothing => {}
            }
        }
        match (&row.kind, &row.new_role) {
            (RowKind::Arrive { fate: Arrival::Waits | Arrival::Clogged, .. }, _) => {
                (Tone::Fault, signs.paused)
            }
            (
                RowKind::Arrive {
                    fate: Arrival::Down | Arrival::CutOff | Arrival::Damaged, ..
                },
                _,
            ) => (Tone::Lost, signs.lost),
            (RowKind::Panic, _) => (Tone::Fault, signs.crash),
            (_, Some(role)) if words::leads(role) => (Tone::Role, signs.star),
            (RowKind::Arrive { .. }, _) if self.message_tone == Tone::Bad => {
                (Tone::Bad, signs.refusal)
            }
            (RowKind::Arrive { .. }, _) => (self.message_tone, signs.arrived),
            (RowKind::Ask { .. } | RowKind::GiveUp { .. }, _) => (Tone::Client, signs.client),
            (RowKind::Fault { .. }, _) => (Tone::Fault, signs.local),
            (RowKind::Start | RowKind::Timer | RowKind::Synced, _) => (Tone::Plain, signs.local),
        }
    }

    pub(super) fn put_node(&mut self, node: NodeId, tone: Tone, sign: &'static str) {
        if !self.lanes.has(node) {
            return;
        }
        let hidden = if self.lanes.is_left(node) {
            self.theme.signs.more_left
        } else {
            self.theme.signs.more_right
        };
        let is_seen = self.lanes.column(node).is_some();
        self.put(self.lanes.column_or_edge(node), tone, if is_seen { sign } else { hidden });
    }

    fn put(&mut self, column: usize, tone: Tone, sign: &'static str) {
        if let Some(cell) = self.cells.get_mut(column) {
            *cell = (tone, sign);
        }
    }

    /// Draws a message's arrow up to the lane of its receiver.
    fn draw_way(&mut self, from: NodeId, to: NodeId, (tone, wire): (Tone, &'static str)) {
        let signs = &self.theme.signs;
        if !self.lanes.has(to) {
            return;
        }
        let (start, end) = (self.lanes.column_or_edge(from), self.lanes.column_or_edge(to));
        if start == end {
            return;
        }
        for column in start.min(end) + 1..start.max(end) {
            // The ways of a broadcast cross the same lanes.
            let sign = self.cells.get(column).map(|(_, sign)| *sign);
            let is_lane = sign == Some(signs.lane) || sign == Some(signs.crossing);
            self.put(column, tone, if is_lane { signs.crossing } else { wire });
        }
        let is_right = start < end;
        if wire != signs.wire_lost {
            let (before, head) =
                if is_right { (end - 1, signs.head_right) } else { (end + 1, signs.head_left) };
            self.put(before, tone, head);
        }
        self.put_node(from, tone, if is_right { signs.send_right } else { signs.send_left });
    }

    /// Marks the gaps between neighbours whose link was cut.
    fn draw_cut(&mut self, pairs: &[(NodeId, NodeId)], tone: Tone) {
        let is_cut = |a, b| pairs.contains(&(a, b)) || pairs.contains(&(b, a));
        let lanes = self.lanes;
        for (left, right) in lanes.nodes().zip(lanes.nodes().skip(1)) {
            if let Some(column) = lanes.column(left).filter(|_| is_cut(left, right)) {
                self.put(column + lanes.spacing / 2, tone, self.theme.signs.cut);
            }
        }
    }
}

fn row_receiver(row: &Row) -> Option<NodeId> {
    if let RowKind::Arrive { message, .. } = &row.kind { Some(message.to) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fit(width: usize, total: u32, selected: u32) -> Lanes {
        Lanes::fit(width, NodeId::all(total).collect(), NodeId(selected))
    }

    #[test]
    fn lanes_spread_and_become_a_window_when_they_do_not_fit() {
        let wide = fit(60, 5, 1);
        assert_eq!((wide.spacing, wide.count, wide.is_window()), (6, 5, false));
        assert_eq!(fit(21, 5, 1).spacing, 4);
        let many = fit(46, 50, 30);
        assert_eq!((many.first, many.count, many.is_window()), (25, 9, true));
        assert!(many.column(NodeId(30)).is_some());
        assert_eq!(fit(46, 50, 50).first, 41);
        assert_eq!(fit(0, 5, 5).count, 1);
    }

    #[test]
    fn a_node_without_a_lane_takes_no_column() {
        let lanes = Lanes::fit(60, vec![NodeId(1), NodeId(3)], NodeId(3));
        assert_eq!([1, 2, 3].map(|node| lanes.column(NodeId(node))), [Some(1), None, Some(7)]);
        assert!(!lanes.has(NodeId(2)));
    }
}

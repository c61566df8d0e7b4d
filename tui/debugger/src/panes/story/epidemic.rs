//! The picture of one update among many nodes: a tile for each node, who told whom, and the curve by round.
//!
//! A node *holds* the update once it has got it, and *spreads* it while it passes it on as a rumor. A *tile* is the
//! part of the screen for one node. If there are more nodes than cells, several nodes share a tile.

use std::collections::BTreeMap;

use orrery_explain::report::{Obstacle, lasting_faults};
use orrery_explain::story_view::{Reception, Spread, Traffic, UnitView};
use orrery_sim::NodeId;
use orrery_sim::internal::grouped;

use super::curve;
use super::labels::Sign;
use crate::navigation::exchange::Exchange;
use crate::render::text::{Line, Pen};
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;
use crate::state::selection::Selection;

/// Fewer nodes than this are a table with their messages.
const MIN_NODES: u32 = 8;
/// The smallest room for the picture.
const MIN_ROOM: Size = Size::new(56, 8);
/// The most nodes that are named on the way of an update.
const MAX_HOPS: usize = 6;
/// The sizes that a tile can have, the most generous first.
const TILES: [Size; 9] = [
    Size::new(9, 4),
    Size::new(8, 3),
    Size::new(7, 3),
    Size::new(7, 2),
    Size::new(6, 2),
    Size::new(4, 2),
    Size::new(3, 1),
    Size::new(2, 1),
    Size::new(1, 1),
];
/// From this width on, a tile has the node's name, and below it who told the node.
const MIN_NAMED_WIDTH: usize = 6;

#[derive(Clone, Copy)]
struct Size {
    columns: usize,
    lines: usize,
}

impl Size {
    const fn new(columns: usize, lines: usize) -> Self {
        Self { columns, lines }
    }

    /// How many tiles fit into this room.
    const fn capacity(self, tile: Self) -> usize {
        (self.columns / tile.columns) * (self.lines / tile.lines)
    }
}

/// What a node does with the update. A shared tile shows the last of its nodes' states in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum State {
    Lacking,
    Holding,
    Spreading,
    Down,
}

struct Epidemic<'a> {
    model: &'a Model,
    theme: &'a Theme,
    spread: &'a Spread,
    holders: BTreeMap<NodeId, &'a Reception>,
    /// The state of each node, `n1` first.
    states: Vec<State>,
}

/// Draws the picture if the current unit is an update among enough nodes. Returns whether it has.
pub(super) fn draw(model: &Model, theme: &Theme, exchange: &Exchange, pen: &mut Pen<'_>) -> bool {
    let Some(unit) = shown_unit(model, exchange) else { return false };
    let Some(spread) = &unit.spread else { return false };
    // A lesson's pointer and the facts of a violation need the table. Single events and messages need the diagram.
    let needs_table = !model.drawing.pointed.is_empty() || model.reached_violation().is_some();
    let needs_diagram = model.shows_details()
        || model.shows_future()
        || model.drawing.is_hidden
        || matches!(model.selection(), Some(Selection::Message(_)));
    let has_room = pen.width() >= MIN_ROOM.columns && pen.height() >= MIN_ROOM.lines;
    if model.session().header().nodes < MIN_NODES || needs_table || needs_diagram || !has_room {
        return false;
    }
    let epidemic = Epidemic::new(model, theme, spread);
    let room = Size::new(pen.width() * 3 / 5, pen.height() - 2);
    let nodes_per_tile = epidemic.draw_tiles(room, pen);
    pen.line(0, room.lines, &epidemic.latest_way());
    let mut legend = epidemic.legend(&unit.name, nodes_per_tile);
    if let Some(losses) = epidemic.losses(pen.width().saturating_sub(legend.width())) {
        legend = legend.and(losses);
    }
    pen.line(0, room.lines + 1, &legend);
    curve::draw(model, theme, spread, (room.columns + 1, room.lines), pen);
    true
}

/// The unit of the exchange. Before the first write, the picture is that of the first update.
fn shown_unit<'a>(model: &'a Model, exchange: &Exchange) -> Option<&'a UnitView> {
    let walkthrough = model.walkthrough()?;
    match exchange.unit {
        Some(index) => walkthrough.units().get(index),
        None if walkthrough.last_step(model.cursor()).is_none() => walkthrough.units().first(),
        None => None,
    }
}

impl<'a> Epidemic<'a> {
    fn new(model: &'a Model, theme: &'a Theme, spread: &'a Spread) -> Self {
        let cursor = model.cursor();
        let holders = spread.holders(cursor);
        let mut states = vec![];
        for node in &model.session().view().nodes {
            let has_crashed = !node.is_up && node.incarnation > 0;
            states.push(if has_crashed {
                State::Down
            } else if spread.is_spreading(node.id, cursor) {
                State::Spreading
            } else if holders.contains_key(&node.id) {
                State::Holding
            } else {
                State::Lacking
            });
        }
        Self { model, theme, spread, holders, states }
    }

    const fn sign(&self, state: State) -> Sign {
        let signs = &self.theme.signs;
        match state {
            State::Lacking => Sign { text: signs.future, tone: Tone::Plain },
            State::Holding => {
                Sign { text: if self.theme.is_ascii() { "#" } else { "■" }, tone: Tone::Good }
            }
            State::Spreading => Sign { text: signs.head_up, tone: Tone::Role },
            State::Down => Sign { text: signs.crash, tone: Tone::Fault },
        }
    }

    /// The sign of a tile in which only some nodes have the update.
    const fn mixed_sign(&self) -> &'static str {
        if self.theme.is_ascii() { ":" } else { "▪" }
    }

    /// The sign of the nodes of one tile. A shared tile must not make the update look further than it is.
    fn sign_of_tile(&self, states: &[State]) -> Sign {
        let highest = states.iter().max().copied().unwrap_or(State::Lacking);
        let some_have_it = matches!(highest, State::Holding | State::Spreading);
        if some_have_it && states.contains(&State::Lacking) {
            Sign { text: self.mixed_sign(), ..self.sign(highest) }
        } else {
            self.sign(highest)
        }
    }

    /// The nodes outside the largest side of a partition.
    fn cut_off_nodes(&self) -> Vec<NodeId> {
        let mut faults = lasting_faults(self.model.session().view()).into_iter();
        let Some(Obstacle::Partition(mut sides)) = faults.next() else { return vec![] };
        sides.sort_by_key(Vec::len);
        sides.pop();
        sides.concat()
    }

    /// Draws the largest tiles that fit. Returns the number of nodes in one tile.
    fn draw_tiles(&self, room: Size, pen: &mut Pen<'_>) -> usize {
        let nodes = self.states.len();
        let has_room_for_all = |tile: &Size| room.capacity(*tile) >= nodes;
        let tile = TILES.into_iter().find(has_room_for_all).unwrap_or(Size::new(1, 1));
        let tiles_per_row = room.columns / tile.columns;
        let nodes_per_tile = nodes.div_ceil(room.capacity(tile));
        let round = self.spread.round_at(self.model.shown_time());
        let cut_off = self.cut_off_nodes();
        let told_by = if self.theme.is_ascii() { "<" } else { "←" };
        for (index, states) in self.states.chunks(nodes_per_tile).enumerate() {
            let x = index % tiles_per_row * tile.columns;
            let y = index / tiles_per_row * tile.lines;
            let sign = self.sign_of_tile(states);
            pen.put(x, y, sign.tone, sign.text);
            if tile.columns < MIN_NAMED_WIDTH {
                pen.mark_node(NodeId((index * nodes_per_tile) as u32 + 1), x, y, 1);
                continue;
            }
            let node = NodeId(index as u32 + 1);
            let after_name = pen.put(x + 1, y, sign.tone, &node.to_string());
            pen.mark_node(node, x, y, after_name - x);
            if cut_off.contains(&node) {
                pen.put(after_name, y, Tone::Fault, self.theme.signs.cut);
            }
            if let Some(reception) = self.holders.get(&node)
                && let Some(teller) = reception.from
            {
                let tone = if reception.round == round { Tone::Title } else { Tone::Faint };
                pen.put(x, y + 1, tone, &format!("{told_by}{teller}"));
            }
        }
        nodes_per_tile
    }

    /// Who told whom, from the writer up to the last node that has got the update: `last told: n1 → n5 → n2`.
    fn latest_way(&self) -> Line {
        let receptions = &self.spread.receptions;
        let mut names = vec![];
        let mut next =
            receptions.iter().rfind(|reception| reception.events.start <= self.model.cursor());
        while let Some(told) = next {
            names.push(told.node.to_string());
            next = receptions.iter().rfind(|earlier| {
                Some(earlier.node) == told.from && earlier.events.start < told.events.start
            });
        }
        if names.len() < 2 {
            return Line::default();
        }
        names.reverse();
        if names.len() > MAX_HOPS {
            // The writer and the last nodes stay, and an ellipsis takes the place of one more.
            names.splice(1..names.len() + 2 - MAX_HOPS, [self.theme.signs.ellipsis.into()]);
        }
        let way = names.join(&format!(" {} ", self.theme.signs.to));
        self.theme.line(Tone::Faint, "last told: ").then(Tone::Plain, way)
    }

    /// The name of the update, and how many nodes are in each state.
    fn legend(&self, name: &str, nodes_per_tile: usize) -> Line {
        let mut line = self.theme.line(Tone::Title, format!("{name}:"));
        for (state, words) in [
            (State::Spreading, "spreading"),
            (State::Holding, "holding"),
            (State::Lacking, "without"),
            (State::Down, "down"),
        ] {
            let count = self.states.iter().filter(|other| **other == state).count();
            if count > 0 {
                let Sign { text, tone } = self.sign(state);
                line.add(tone, format!("  {text} {} {words}", grouped(count as u64)));
            }
        }
        if nodes_per_tile > 1 {
            line.add(Tone::Faint, format!("  {} some of {nodes_per_tile}", self.mixed_sign()));
        }
        line
    }

    /// How many of all messages since the write were lost, in at most `width` columns. The tiles show no messages.
    fn losses(&self, width: usize) -> Option<Line> {
        let write = self.spread.receptions.first()?.events.start;
        let traffic = Traffic::during(self.model.walkthrough()?, write..=self.model.cursor());
        if traffic.lost == 0 {
            return None;
        }
        let sign = self.theme.signs.lost;
        let share = format!(
            "  {sign} {} of {}",
            grouped(traffic.lost as u64),
            grouped(traffic.sent as u64)
        );
        let forms = [
            format!("{share} messages lost since the write"),
            format!("{share} messages lost"),
            format!("{share} lost"),
        ];
        let lines = forms.map(|form| self.theme.line(Tone::Fault, form));
        lines.into_iter().find(|line| line.width() <= width)
    }
}

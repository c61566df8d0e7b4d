//! The picture of one update: a cell for each node, who told whom, and the curve by round.

use std::collections::BTreeMap;

use orrery_harness::standing::{Obstacle, lasting_faults};
use orrery_harness::tell::{Reception, Spread};
use orrery_harness::words::grouped;
use orrery_sim::NodeId;

use super::curve;
use crate::ui::navigation::exchange::Exchange;
use crate::ui::render::text::{Line, Pen};
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;

/// Fewer nodes than this are a table with their messages.
const FEWEST_NODES: u32 = 8;
/// The smallest room for the picture.
const SMALLEST: (usize, usize) = (56, 8);
/// The most nodes that are named on the way of an update.
const HOPS: usize = 6;

/// The columns and the lines of a node's cell, the most generous first.
const CELLS: [(usize, usize); 9] =
    [(9, 4), (8, 3), (7, 3), (7, 2), (6, 2), (4, 2), (3, 1), (2, 1), (1, 1)];
/// From this width on, a cell has the node's name, and below it who told the node.
const NAMED: usize = 6;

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
    states: Vec<State>,
}

/// Draws the picture if the current unit is an update among enough nodes. Returns whether it is.
pub(super) fn draw(model: &Model, theme: &Theme, exchange: &Exchange, pen: &mut Pen<'_>) -> bool {
    let Some(walkthrough) = model.walkthrough() else { return false };
    // Before the first write, the picture is that of the first update.
    let is_before_all = walkthrough.last_step(model.cursor()).is_none();
    let unit =
        exchange.unit.or(is_before_all.then_some(0)).and_then(|it| walkthrough.units().get(it));
    let Some((name, spread)) = unit.and_then(|unit| Some((&unit.name, unit.spread.as_ref()?)))
    else {
        return false;
    };
    let is_wanted = model.session().header().nodes >= FEWEST_NODES
        && model.drawing.pointed.is_empty()
        && model.reached_violation().is_none();
    if !is_wanted || pen.width() < SMALLEST.0 || pen.height() < SMALLEST.1 {
        return false;
    }
    let epidemic = Epidemic::new(model, theme, spread);
    let left = pen.width() * 3 / 5;
    let height = pen.height() - 2;
    let per_cell = epidemic.draw_cells((left, height), pen);
    pen.line(0, height, &epidemic.way());
    pen.line(0, height + 1, &epidemic.legend(name, per_cell));
    curve::draw(model, theme, spread, (left + 1, height), pen);
    true
}

impl<'a> Epidemic<'a> {
    fn new(model: &'a Model, theme: &'a Theme, spread: &'a Spread) -> Self {
        let here = model.cursor();
        let holders = spread.holders(here);
        let mut states = vec![];
        for node in &model.session().view().nodes {
            states.push(if !node.is_up && node.incarnation > 0 {
                State::Down
            } else if spread.is_spreading(node.id, here) {
                State::Spreading
            } else if holders.contains_key(&node.id) {
                State::Holding
            } else {
                State::Lacking
            });
        }
        Self { model, theme, spread, holders, states }
    }

    const fn sign(&self, state: State) -> (&'static str, Tone) {
        let signs = &self.theme.signs;
        match state {
            State::Lacking => (signs.future, Tone::Plain),
            State::Holding => (if self.theme.is_ascii() { "#" } else { "■" }, Tone::Good),
            State::Spreading => (signs.head_up, Tone::Role),
            State::Down => (signs.crash, Tone::Fault),
        }
    }

    /// The nodes outside the largest side of a partition.
    fn cut_off(&self) -> Vec<NodeId> {
        let mut faults = lasting_faults(self.model.session().view()).into_iter();
        let Some(Obstacle::Partition(mut sides)) = faults.next() else { return vec![] };
        sides.sort_by_key(Vec::len);
        sides.pop();
        sides.concat()
    }

    /// Returns the number of nodes in one cell.
    fn draw_cells(&self, (width, height): (usize, usize), pen: &mut Pen<'_>) -> usize {
        let nodes = self.states.len();
        let fits = |(across, down): &(usize, usize)| (width / across) * (height / down) >= nodes;
        let (across, down) = CELLS.into_iter().find(fits).unwrap_or((1, 1));
        let per_line = width / across;
        let per_cell = nodes.div_ceil(per_line * (height / down));
        let round = self.spread.round_at(self.model.shown_time());
        let cut_off = self.cut_off();
        for (place, states) in self.states.chunks(per_cell).enumerate() {
            let x = place % per_line * across;
            let y = place / per_line * down;
            // A shared cell must not make the update look further than it is.
            let lowest = states.iter().min().copied().unwrap_or(State::Lacking);
            let highest = states.iter().max().copied().unwrap_or(lowest);
            let (sign, tone) = match (lowest, highest) {
                (State::Lacking, State::Holding | State::Spreading) => {
                    (self.mixed(), self.sign(highest).1)
                }
                _ => self.sign(highest),
            };
            pen.put(x, y, tone, sign);
            if across < NAMED {
                continue;
            }
            let node = NodeId(place as u32 + 1);
            let end = pen.put(x + 1, y, tone, &node.to_string());
            if cut_off.contains(&node) {
                pen.put(end, y, Tone::Fault, self.theme.signs.cut);
            }
            if let Some(Reception { from: Some(from), round: told, .. }) = self.holders.get(&node) {
                let tone = if *told == round { Tone::Title } else { Tone::Faint };
                pen.put(x, y + 1, tone, &format!("{}{from}", self.told_by()));
            }
        }
        per_cell
    }

    /// The sign of a cell in which only some nodes have the update.
    const fn mixed(&self) -> &'static str {
        if self.theme.is_ascii() { ":" } else { "▪" }
    }

    const fn told_by(&self) -> &'static str {
        if self.theme.is_ascii() { "<" } else { "←" }
    }

    /// Who told whom, up to the last node that has got the update.
    fn way(&self) -> Line {
        let receptions = &self.spread.receptions;
        let last = receptions.iter().rfind(|it| it.events.start <= self.model.cursor());
        let teller = |told: &&Reception| {
            let is_source =
                |it: &&Reception| Some(it.node) == told.from && it.events.start < told.events.start;
            receptions.iter().rfind(is_source)
        };
        let mut names: Vec<String> =
            std::iter::successors(last, teller).map(|it| it.node.to_string()).collect();
        if names.len() < 2 {
            return Line::default();
        }
        names.reverse();
        if names.len() > HOPS {
            names.splice(1..names.len() + 2 - HOPS, [self.theme.signs.ellipsis.into()]);
        }
        let way = names.join(&format!(" {} ", self.theme.signs.to));
        Line::of(Tone::Faint, "last told: ").then(Tone::Plain, way)
    }

    fn legend(&self, name: &str, per_cell: usize) -> Line {
        let mut line = Line::of(Tone::Title, format!("{name}:"));
        for (state, words) in [
            (State::Spreading, "spreading"),
            (State::Holding, "holding"),
            (State::Lacking, "without"),
            (State::Down, "down"),
        ] {
            let count = self.states.iter().filter(|it| **it == state).count();
            if count > 0 {
                let (sign, tone) = self.sign(state);
                line.add(tone, format!("  {sign} {} {words}", grouped(count as u64)));
            }
        }
        if per_cell > 1 {
            line.add(Tone::Faint, format!("  {} some of {per_cell}", self.mixed()));
        }
        line
    }
}

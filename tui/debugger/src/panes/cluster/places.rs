//! Where the nodes stand, and the cells between them.

use orrery_sim::NodeId;
use ratatui::layout::{Position, Rect, Size};

/// A whole turn, in the steps of [`sine`].
const TURN: i64 = 6_400;
/// The columns between two sides of a partition. The wall is in their middle.
const GAP: u16 = 3;

/// The positions of a picture.
pub(super) struct Places {
    /// The cells of each node.
    pub(super) nodes: Vec<Rect>,
    /// The columns of the walls between the sides.
    pub(super) walls: Vec<u16>,
}

impl Places {
    /// A ring for each side, from left to right. `None` if nodes of this size would touch each other.
    pub(super) fn new(sides: &[Vec<NodeId>], node: Size, room: Size) -> Option<Self> {
        // A side gets room for the nodes that stand beside each other in its ring.
        let weight = |side: &Vec<NodeId>| if side.len() <= 2 { 1 } else { 2 };
        let gaps = GAP * (sides.len() as u16 - 1);
        let unit = room.width.checked_sub(gaps)? / sides.iter().map(weight).sum::<u16>();
        let mut nodes = vec![Rect::ZERO; sides.iter().map(Vec::len).sum()];
        let mut walls = vec![];
        let mut left = 0;
        for side in sides {
            let width = unit * weight(side);
            let free =
                Size::new(width.checked_sub(node.width)?, room.height.checked_sub(node.height)?);
            for (id, corner) in side.iter().zip(ring(side.len(), free)) {
                nodes[id.index()] = Rect::new(left + corner.x, corner.y, node.width, node.height);
            }
            walls.push(left + width + GAP / 2);
            left += width + GAP;
        }
        walls.pop();
        let places = Self { nodes, walls };
        places.are_apart().then_some(places)
    }

    /// Whether any two nodes have a cell for a message between them.
    fn are_apart(&self) -> bool {
        let is_apart = |one: Rect, other: Rect| {
            let is_between = |cell: Position| !one.contains(cell) && !other.contains(cell);
            !one.intersects(other) && line(centre(one), centre(other)).any(is_between)
        };
        let mut nodes = self.nodes.iter().enumerate();
        nodes.all(|(place, one)| self.nodes[..place].iter().all(|other| is_apart(*one, *other)))
    }

    pub(super) fn centre(&self, node: NodeId) -> Option<Position> {
        self.nodes.get(node.index()).copied().map(centre)
    }

    /// The free cells on the way between two nodes, up to the first wall.
    pub(super) fn path(&self, from: NodeId, to: NodeId) -> Vec<Position> {
        let (Some(from), Some(to)) = (self.centre(from), self.centre(to)) else { return vec![] };
        let cells = line(from, to).take_while(|cell| !self.walls.contains(&cell.x));
        cells.filter(|cell| !self.nodes.iter().any(|node| node.contains(*cell))).collect()
    }
}

const fn centre(area: Rect) -> Position {
    Position::new(area.x + area.width / 2, area.y + area.height / 2)
}

/// The cells of a straight line.
fn line(from: Position, to: Position) -> impl Iterator<Item = Position> {
    let steps = u32::from(from.x.abs_diff(to.x).max(from.y.abs_diff(to.y)).max(1));
    (0..=steps).map(move |step| {
        let mix = |from: u16, to: u16| {
            ((u32::from(from) * (steps - step) + u32::from(to) * step + steps / 2) / steps) as u16
        };
        Position::new(mix(from.x, to.x), mix(from.y, to.y))
    })
}

/// `count` points on a ring that fills `room`. The first is at the top, and the others follow clockwise.
fn ring(count: usize, room: Size) -> Vec<Position> {
    let count = i64::try_from(count).unwrap_or(0);
    let angles = (0..count).map(|place| TURN * place / count);
    let across: Vec<i64> = angles.clone().map(sine).collect();
    let down: Vec<i64> = angles.map(|angle| -sine(angle + TURN / 4)).collect();
    stretched(&across, room.width).zip(stretched(&down, room.height)).map(Position::from).collect()
}

/// Scales `values` to the range from 0 to `most`. If all are equal, they are in its middle.
fn stretched(values: &[i64], most: u16) -> impl Iterator<Item = u16> {
    let least = values.iter().copied().min().unwrap_or(0);
    let span = values.iter().map(|value| value.abs_diff(least)).max().unwrap_or(0);
    values.iter().map(move |value| {
        let scaled = (value.abs_diff(least) * u64::from(most) + span / 2).checked_div(span);
        scaled.map_or(most / 2, |scaled| scaled as u16)
    })
}

/// A thousand times the sine of this many 6400ths of a turn.
fn sine(angle: i64) -> i64 {
    /// At every sixteenth of a quarter.
    const QUARTER: [i64; 17] =
        [0, 98, 195, 290, 383, 471, 556, 634, 707, 773, 831, 882, 924, 957, 981, 995, 1_000];
    let angle = angle.rem_euclid(TURN);
    let (half, sign) = if angle < TURN / 2 { (angle, 1) } else { (angle - TURN / 2, -1) };
    let quarter = if half <= TURN / 4 { half } else { TURN / 2 - half };
    let (step, rest) = (usize::try_from(quarter / 100).unwrap_or(0), quarter % 100);
    let next = QUARTER.get(step + 1).copied().unwrap_or(1_000);
    sign * (QUARTER[step] + (next - QUARTER[step]) * rest / 100)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_stand_in_a_ring() {
        assert_eq!(
            ring(4, Size::new(20, 10)),
            [(10, 0), (20, 5), (10, 10), (0, 5)].map(Position::from)
        );
        assert_eq!([0, 800, 1_600, 3_200, 4_800].map(sine), [0, 707, 1_000, 0, -1_000]);
    }

    #[test]
    fn a_ring_needs_room() {
        let all = [NodeId::all(5).collect()];
        for (width, height, fits) in [(0, 0, false), (4, 1, false), (9, 2, false), (30, 9, true)] {
            assert_eq!(
                Places::new(&all, Size::new(4, 1), Size::new(width, height)).is_some(),
                fits
            );
        }
    }

    #[test]
    fn a_path_ends_at_the_wall() {
        let sides = [vec![NodeId(2)], vec![NodeId(1)]];
        let places = Places::new(&sides, Size::new(3, 1), Size::new(17, 1)).unwrap();
        assert_eq!(places.walls, [8]);
        assert_eq!(places.path(NodeId(2), NodeId(1)), [5, 6, 7].map(|x| Position::new(x, 0)));
    }
}

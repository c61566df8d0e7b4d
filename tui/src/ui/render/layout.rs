//! The arrangement of the panes, as a pure function of the size of the screen and of the focused pane.

use ratatui::layout::Rect;

use crate::ui::input::action::Pane;

/// The smallest screen that shows anything.
pub const SMALLEST: (u16, u16) = (40, 12);
/// The smallest screen with a pane below the diagram.
const TABBED: (u16, u16) = (80, 24);
/// The smallest screen with all panes.
const FULL: (u16, u16) = (110, 34);

/// The lines that all panes need below the figure.
const ALL_PANES: u16 = 30;
/// The columns of the pane beside the diagram, which has room for five tabs.
const BESIDE: u16 = 50;

/// The smallest screen on which the network stands above that pane.
const STACKED: u16 = 40;
/// The lines that this pane then keeps, and the most that the network takes.
const BELOW_NETWORK: u16 = 8;
const NETWORK: u16 = 16;

/// The place of each part of the screen.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Arrangement {
    /// The title and the position of the cursor.
    pub header: Rect,
    /// The panes that are shown.
    pub panes: Vec<(Pane, Rect)>,
    /// Whether the last pane of `panes` shares its place with others, which its frame lists as tabs.
    pub has_tabs: bool,
    /// The overview of the whole run; empty if there is no room.
    pub scrubber: Rect,
    /// Messages and prompts, if they have a separate line.
    pub status: Option<Rect>,
    /// The keys.
    pub hints: Rect,
}

impl Arrangement {
    /// Where `pane` is, if it is shown.
    pub fn place(&self, pane: Pane) -> Option<Rect> {
        self.panes.iter().find(|(shown, _)| *shown == pane).map(|(_, area)| *area)
    }

    /// Puts the figure above the other panes, which share places if they must. `needs` returns its height for the largest
    /// area that it can have. A single pane keeps the screen.
    #[must_use]
    pub(crate) fn with_figure(self, wishes: Wishes, needs: impl Fn(Rect) -> u16) -> Self {
        let body = self.panes.iter().map(|(_, area)| *area).reduce(Rect::union);
        let Some(body) = body.filter(|_| 1 < self.panes.len()) else { return self };
        let (most, _) = split_top(body, body.height / 5 * 3);
        let (figure, rest) = split_top(body, needs(most).min(most.height));
        let (mut panes, has_tabs) = if rest.width < FULL.0 {
            let pane = if wishes.focus == Pane::Figure { Pane::SpaceTime } else { wishes.focus };
            (vec![(pane, rest)], true)
        } else if rest.height < ALL_PANES {
            let (left, right) = split_right(rest, BESIDE.max(rest.width / 5 * 2));
            (vec![(Pane::SpaceTime, left), (wishes.lower, right)], true)
        } else {
            (full(rest), false)
        };
        panes.insert(0, (Pane::Figure, figure));
        Self { panes, has_tabs, ..self }
    }

    /// Puts the network above the pane beside the diagram, if the screen is high enough.
    pub(super) fn stack_network(&mut self) {
        if let [_, (Pane::SpaceTime, _), (pane, area)] = self.panes[..]
            && pane != Pane::Network
            && self.hints.bottom() >= STACKED
            && area.height >= 2 * BELOW_NETWORK
        {
            let (above, below) = split_top(area, NETWORK.min(area.height - BELOW_NETWORK));
            self.panes.splice(2.., [(Pane::Network, above), (pane, below)]);
        }
    }

    /// Gives the network more room, in place of the table of nodes.
    pub(super) fn enlarge_network(&mut self, focus: Pane) {
        if let (Some(nodes), Some(network)) = (self.place(Pane::Nodes), self.place(Pane::Network))
            && !self.has_tabs
            && focus != Pane::Nodes
        {
            self.panes.retain(|(pane, _)| !matches!(pane, Pane::Nodes | Pane::Network));
            self.panes.push((Pane::Network, nodes.union(network)));
        }
    }

    /// Takes a line from the lowest panes, and leaves it free below the overview of the run.
    pub(super) fn free_line(&mut self) {
        for (_, area) in &mut self.panes {
            if area.bottom() == self.scrubber.y {
                area.height -= 1;
            }
        }
        self.scrubber.y -= 1;
    }
}

/// What determines the arrangement, apart from the size of the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Wishes {
    /// The pane in use.
    pub focus: Pane,
    /// The pane below the diagram on a small screen.
    pub lower: Pane,
    /// Whether the focused pane is maximized.
    pub is_zoomed: bool,
    /// Lines for the run as a whole.
    pub scrubber: u16,
}

/// Arranges `area`; `None` if it is too small for anything.
pub fn arrange(area: Rect, wishes: Wishes) -> Option<Arrangement> {
    let Wishes { focus, lower, is_zoomed, scrubber } = wishes;
    let fits = |(width, height): (u16, u16)| width <= area.width && height <= area.height;
    if !fits(SMALLEST) {
        return None;
    }
    let has_status = fits(FULL);
    let scrubber = if 16 <= area.height { scrubber } else { 0 };
    let (header, rest) = split_top(area, 1);
    let (rest, hints) = split_bottom(rest, 1);
    let (rest, status) = split_bottom(rest, u16::from(has_status));
    let (body, scrubber) = split_bottom(rest, scrubber);
    let (panes, has_tabs) = if is_zoomed {
        (vec![(focus, body)], false)
    } else if fits(FULL) {
        (full(body), false)
    } else if fits(TABBED) {
        let (above, below) = split_bottom(body, (body.height * 2 / 5).max(8));
        (vec![(Pane::SpaceTime, above), (lower, below)], true)
    } else {
        (vec![(focus, body)], true)
    };
    let status = has_status.then_some(status);
    Some(Arrangement { header, panes, has_tabs, scrubber, status, hints })
}

/// The diagram on the left, the nodes and the network on the right; event, pending and history below.
fn full(body: Rect) -> Vec<(Pane, Rect)> {
    let (above, below) = split_bottom(body, body.height * 12 / 35);
    let (left, right) = split_right(above, above.width * 3 / 8);
    let (nodes, network) = split_bottom(right, right.height / 2);
    let (below, history) = split_right(below, below.width * 7 / 20);
    let (event, pending) = split_right(below, below.width * 2 / 5);
    vec![
        (Pane::SpaceTime, left),
        (Pane::Nodes, nodes),
        (Pane::Pending, pending),
        (Pane::Event, event),
        (Pane::History, history),
        (Pane::Network, network),
    ]
}

fn split_top(area: Rect, height: u16) -> (Rect, Rect) {
    let height = height.min(area.height);
    let below = Rect { y: area.y + height, height: area.height - height, ..area };
    (Rect { height, ..area }, below)
}

fn split_bottom(area: Rect, height: u16) -> (Rect, Rect) {
    split_top(area, area.height.saturating_sub(height))
}

fn split_right(area: Rect, width: u16) -> (Rect, Rect) {
    let left = area.width.saturating_sub(width);
    (Rect { width: left, ..area }, Rect { x: area.x + left, width: area.width - left, ..area })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The arrangement as a picture at a tenth of its width and half of its height.
    fn picture(width: u16, height: u16, is_zoomed: bool) -> String {
        let area = Rect::new(0, 0, width, height);
        let (focus, lower) = (Pane::Event, Pane::Event);
        let Some(places) = arrange(area, Wishes { focus, lower, is_zoomed, scrubber: 2 }) else {
            return String::from("too small");
        };
        let sign = |x: u16, y: u16| {
            let is_in = |area: Rect| area.contains((x, y).into());
            let pane = places.panes.iter().find(|(_, area)| is_in(*area));
            match pane {
                Some((pane, _)) => pane.index().to_string().replace('0', "s"),
                None if is_in(places.header) => String::from("t"),
                None if is_in(places.scrubber) => String::from("~"),
                None if places.status.is_some_and(is_in) => String::from("m"),
                None if is_in(places.hints) => String::from("k"),
                None => String::from("?"),
            }
        };
        let line = |y| (0..width).step_by(10).map(|x| sign(x, y)).collect::<String>();
        (0..height).map(line).collect::<Vec<_>>().join("\n")
    }

    #[test]
    fn every_cell_belongs_to_something_and_panes_are_where_they_should_be() {
        for (width, height) in [(120, 40), (110, 34), (80, 24), (100, 60), (40, 12), (250, 16)] {
            for is_zoomed in [false, true] {
                let shown = picture(width, height, is_zoomed);
                assert!(!shown.contains('?'), "{width}x{height}\n{shown}");
            }
        }
        assert_eq!(picture(39, 12, false), "too small");
        let small = picture(80, 24, false);
        assert_eq!(small.matches("ssssssss").count(), 12, "{small}");
        assert_eq!(small.matches("33333333").count(), 8, "{small}");
        let full = picture(120, 40, false);
        assert_eq!(full.lines().nth(1), Some("ssssssss1111"), "{full}");
        assert_eq!(full.lines().nth(20), Some("ssssssss5555"), "{full}");
        assert_eq!(full.lines().nth(30), Some("333332224444"), "{full}");
    }
}

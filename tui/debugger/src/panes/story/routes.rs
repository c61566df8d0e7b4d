//! The way of each slanted line: where it begins, and where it stops.
//!
//! A *lane* is the horizontal line of a node. A *wall* is the row of crosses between two sides of the partition at the
//! cursor. Only a message that has reached its receiver ends on a lane, and only a message that has got through
//! passes the row of a wall.

use orrery_explain::events::{Fate, MarkKind};
use orrery_sim::SimTime;
use orrery_sim::step::LinkSet;

use super::axis::{Axis, reaches_receiver, share};
use super::canvas::{Dot, x_of_column, y_of_line};
use super::scene::Arrow;
use super::table::Rows;
use crate::state::model::Model;

/// How far a message is drawn that is lost or held on its link, in percent of its way.
const STOPPED_AT: i64 = 60;
/// How far a message is drawn that has only just left, so that it can be seen.
const MIN_PROGRESS: i64 = 15;

/// The line of one message. It has a bend if it had to pass a wall's row before the wall began.
pub(super) struct Route {
    pub start: Dot,
    pub bend: Option<Dot>,
    pub tip: Dot,
}

pub(super) struct Router<'a> {
    axis: &'a Axis,
    rows: &'a Rows,
    now: SimTime,
    /// The directed links that are cut at the cursor.
    cut_links: &'a LinkSet,
    /// The event that has last cut links. It is 0 if free play has forgotten that event.
    cut_event: u64,
    /// The column at which the walls begin.
    pub wall_column: usize,
}

impl<'a> Router<'a> {
    pub(super) fn new(model: &'a Model, axis: &'a Axis, rows: &'a Rows) -> Self {
        let cut_event = if rows.walls.is_empty() { 0 } else { last_cut(model).unwrap_or(0) };
        let wall_column = axis.column_since(model, cut_event);
        let cut_links = &model.session().view().closed;
        Self { axis, rows, now: model.shown_time(), cut_links, cut_event, wall_column }
    }

    /// `None` if the axis has no room for the time of the message.
    pub(super) fn route(&self, arrow: &Arrow) -> Option<Route> {
        let logged = &arrow.logged;
        let start = Dot {
            x: self.axis.x_of_event(logged.sent)?,
            y: y_of_line(*self.rows.nodes.get(&arrow.sender())?),
        };
        let arrival_x = if reaches_receiver(logged.fate) {
            self.axis.x_of_event(logged.ended)?
        } else {
            self.axis.x_of_time(self.axis.arrival_time(arrow))?
        };
        let goal = Dot {
            x: arrival_x.max(start.x),
            y: y_of_line(*self.rows.nodes.get(&arrow.receiver())?),
        };

        let wall = self.first_wall(start, goal);
        let is_after_cut = arrow.fate == Fate::InFlight || logged.ended > self.cut_event;
        let has_got_through = matches!(arrow.fate, Fate::Handled | Fate::InInbox);
        if has_got_through {
            let bend =
                if wall.is_some() && is_after_cut { self.before_wall(start, goal) } else { None };
            return Some(Route { start, bend, tip: goal });
        }
        let mut tip = self.tip_without_wall(arrow, start, goal);
        if let Some(wall_y) = wall
            && (is_after_cut && self.is_link_cut(arrow) || arrow.fate == Fate::CutOff)
        {
            let has_reached_wall = (tip.y - start.y).abs() >= (wall_y - start.y).abs();
            if has_reached_wall || arrow.fate == Fate::CutOff {
                tip = dot_at_height(start, goal, wall_y);
                // The message may have left before the partition began, but the partition is what stops it.
                if is_after_cut {
                    tip.x = tip.x.max(x_of_column(self.wall_column.min(self.axis.columns.end - 1)));
                }
            }
        }
        Some(Route { start, bend: None, tip })
    }

    /// A wall can be open in one direction.
    fn is_link_cut(&self, arrow: &Arrow) -> bool {
        self.cut_links.contains((arrow.sender(), arrow.receiver()))
    }

    /// How far a message that has not got through would be drawn if there were no partition.
    fn tip_without_wall(&self, arrow: &Arrow, start: Dot, goal: Dot) -> Dot {
        let percent = match arrow.fate {
            Fate::ReceiverDown => return goal,
            Fate::InFlight => self.progress(arrow),
            _ => STOPPED_AT,
        };
        let tip = Dot {
            x: start.x + (goal.x - start.x) * percent / 100,
            y: start.y + (goal.y - start.y) * percent / 100,
        };
        self.off_the_lanes(start, goal, tip)
    }

    /// The percentage of its way that a message in flight has come. It never passes the point at which it will stop.
    fn progress(&self, arrow: &Arrow) -> i64 {
        let sent_at = arrow.logged.sent_at;
        let whole = self.axis.arrival_time(arrow).since(sent_at);
        let passed = self.now.since(sent_at.min(self.now)).min(whole);
        let will_stop = matches!(arrow.logged.fate, Fate::Lost | Fate::Held | Fate::CutOff);
        let limit = if will_stop || arrow.logged.arrives.is_none() { STOPPED_AT } else { 100 };
        share(100, passed.as_nanos(), whole.as_nanos()).clamp(MIN_PROGRESS, limit)
    }

    /// Moves a tip off a lane by one line. A message from n1 to n3 that is lost on the lane of n2 would seem to be for n2.
    fn off_the_lanes(&self, start: Dot, goal: Dot, tip: Dot) -> Dot {
        let line = tip.cell().line;
        let is_on_lane = self.rows.nodes.values().any(|lane| *lane == line);
        if !is_on_lane || start.y == goal.y {
            return tip;
        }
        let has_left_sender = line != start.cell().line;
        let goes_down = goal.y > start.y;
        let free_line =
            if goes_down == has_left_sender { line.saturating_sub(1) } else { line + 1 };
        dot_at_height(start, goal, y_of_line(free_line))
    }

    /// The height of the first wall on the way from `start` to `goal`.
    fn first_wall(&self, start: Dot, goal: Dot) -> Option<i64> {
        let between = start.y.min(goal.y)..start.y.max(goal.y);
        let walls = self.rows.walls.iter().map(|line| y_of_line(*line));
        walls.filter(|y| between.contains(y)).min_by_key(|y| (y - start.y).abs())
    }

    /// The last dot of the receiver's lane before the wall begins, if the message had left by then.
    ///
    /// A vote reaches the inbox of the paused n1 at 1.0s, a partition begins at 1.5s, and n1 handles the vote at 2.0s.
    /// A straight line would pass through the wall, so the line joins the lane of n1 before the wall.
    fn before_wall(&self, start: Dot, goal: Dot) -> Option<Dot> {
        let x = x_of_column(self.wall_column) - 1;
        if (start.x..goal.x).contains(&x) { Some(Dot { x, y: goal.y }) } else { None }
    }
}

/// The dot at the height `y` of the straight line from `start` to `goal`.
fn dot_at_height(start: Dot, goal: Dot, y: i64) -> Dot {
    let across = share(goal.x - start.x, y.abs_diff(start.y), goal.y.abs_diff(start.y));
    Dot { x: start.x + across, y }
}

/// The last event up to the cursor that has cut links.
fn last_cut(model: &Model) -> Option<u64> {
    let cuts_links = |event: &u64| match model.mark(*event).map(|mark| mark.kind) {
        Some(MarkKind::Fault(fault)) => fault.traits().closes_links,
        _ => false,
    };
    let latest_first = model.index().landmarks().iter().rev().copied();
    latest_first.skip_while(|event| *event > model.cursor()).find(cuts_links)
}

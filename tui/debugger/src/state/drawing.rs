//! What the debugger draws: the figure, the details, and one of the curves.

use std::cell::RefCell;
use std::rc::Rc;

use orrery_explain::events::NodeView;
use orrery_explain::figure::{Chart, Curve, Figure};
use orrery_sim::{SimTime, Value};

use super::model::Model;
use super::selection::Selection;
use crate::input::action::{Action, Pane};
use crate::menus::menu::{Entry, Menu, Then};
use crate::navigation::exchange::Exchange;
use crate::panes::{details, story};
use crate::render::view;

/// What an exchange depends on: its event, its unit, whether it has labels, and the event of the violation.
type ExchangeKey = (u64, Option<usize>, bool, Option<u64>);

/// The user's choices for the figure, and what it is compared with.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each is a switch of its own")]
pub(crate) struct Drawing {
    pub(crate) is_hidden: bool,
    /// Whether the cursor has come to its event by a single step, and not by a jump.
    pub(crate) is_stepping: bool,
    /// Whether the diagram shows all routine events, and lanes for any number of nodes.
    pub(crate) is_unfolded: bool,
    /// The figure before the event at the cursor.
    pub(crate) before: Option<Figure>,
    /// The event of that figure. It may be that of the previous headline.
    pub(crate) since: u64,
    /// The event at which the run opens, when its nodes have started.
    pub(crate) start: u64,
    /// What the user has selected. A move of the cursor ends the selection.
    pub(crate) selection: Option<Selection>,
    /// The messages of this run that were shown last.
    pub(crate) exchange: RefCell<Option<(ExchangeKey, Rc<Exchange>)>>,
    /// Whether a lesson shows the run. Its timeline never has a future.
    pub(crate) is_lesson: bool,
    /// The highlighted parts.
    pub(crate) pointed: Vec<String>,
    /// The name of the curve that the user chose.
    pub(crate) curve: Option<String>,
    /// The statistics over time, and the branch in which they were measured.
    statistics: Option<(u32, Vec<Curve>)>,
}

impl Model {
    /// Whether the details are on the screen. Reading a message or a node shows them for a moment.
    pub(crate) const fn shows_details(&self) -> bool {
        self.has_details || self.reading.is_some()
    }

    /// Shows the table and the picture alone.
    pub fn hide_details(&mut self) {
        self.has_details = false;
        self.reading = None;
        self.is_zoomed = false;
    }

    pub(crate) fn show_pane(&mut self, pane: Pane) {
        self.has_details = true;
        self.pane = pane;
        self.reading = None;
        self.scroll = 0;
    }

    /// Scrolls the details by so many lines, but by less than a page, and no further than their text goes.
    pub(crate) fn scroll_details(&mut self, is_down: bool, lines: usize) {
        let Some(places) = view::arrangement_now(self) else { return };
        let (seen, all) = details::extent(self, story::picture_in(self, places.body).details);
        let lines = lines.min(seen.saturating_sub(1).max(1));
        let most = all.saturating_sub(seen);
        let before = self.scroll.min(most);
        self.scroll =
            if is_down { (before + lines).min(most) } else { before.saturating_sub(lines) };
        if self.scroll == before {
            self.say("the details have no further lines there: P hides them");
        }
    }

    /// Highlights parts of the figure. Each is a node (`n1`), a heading (`log`), or both (`n1 log`).
    pub fn point_at(&mut self, parts: Vec<String>) {
        self.drawing.pointed = parts;
    }

    /// Shows the hidden lanes. If there are none, opens or closes the headline that counts, or else unfolds or folds the diagram.
    pub(crate) fn show_all(&mut self) {
        if !std::mem::take(&mut self.hidden).is_empty() {
            return;
        }
        if !self.drawing.is_unfolded && self.toggle_fold() {
            return;
        }
        self.drawing.is_unfolded = !self.drawing.is_unfolded;
        self.say(if self.drawing.is_unfolded {
            "all lanes and events are shown: X folds them"
        } else {
            "routine events are folded: X shows them"
        });
    }

    /// The counts of the run, and its statistics if they were measured.
    fn curves(&self) -> impl Iterator<Item = &Curve> {
        let here = self.branches.here().id();
        let measured = self.drawing.statistics.iter().filter(move |(branch, _)| *branch == here);
        self.session().curves().iter().chain(measured.flat_map(|(_, curves)| curves))
    }

    /// The chosen curve, or the protocol's first one that is not flat.
    pub(crate) fn curve(&self) -> Option<&Curve> {
        let chosen = self.curves().find(|curve| Some(&curve.name) == self.drawing.curve.as_ref());
        let varies = |curve: &&Curve| {
            let mut later = curve.points.iter().filter(|point| SimTime::ZERO < point.time);
            let first = curve.at(SimTime::ZERO).or_else(|| Some(later.next()?.value));
            later.any(|point| Some(point.value) != first)
        };
        // The engine's curves come last, and begin with a rate.
        let own = self.curves().take_while(|curve| !curve.is_rate).count();
        chosen.or_else(|| self.curves().take(own.max(1)).find(varies))
    }

    /// The curve up to the cursor, where the world has this figure.
    pub(crate) fn chart(&self, figure: &Figure) -> Option<Chart<'_>> {
        let (curve, view) = (self.curve()?, self.session().view());
        Some(Chart { curve, now: view.time, value: curve.after(view.event, view.time, figure) })
    }

    /// Measures the statistics, and lists all curves.
    pub(crate) fn open_curves(&mut self) {
        self.drawing.statistics =
            Some((self.branches.here().id(), self.session().statistic_curves()));
        let entry = |curve: &Curve| Entry {
            text: curve.name.clone(),
            then: Then::Act(Action::Curve(curve.name.clone())),
        };
        let entries: Vec<Entry> = self.curves().map(entry).collect();
        if entries.is_empty() {
            return self.problem("this run cannot be reproduced, so it has no curves");
        }
        self.menus = vec![Menu::new("the curve above the timeline", entries)];
    }

    /// The last narrated event up to the cursor, and its narration.
    pub(crate) fn narration(&self) -> Option<(u64, String)> {
        let event = self.index().narrated_by(self.cursor())?;
        Some((event, self.sentence(event)?))
    }

    /// The state of a node without its bookkeeping, which only the pane of that node shows.
    pub(crate) fn shown_state(&self, node: &NodeView) -> Value {
        let mut state = node.state.clone();
        if let Value::Struct(_, fields) = &mut state
            && let Some(drawn) = self.session().figure().nodes.get(node.id.index())
        {
            fields.retain(|(name, _)| !drawn.sketch.internal_fields.contains(name));
        }
        state
    }

    /// The user's note on an event.
    pub(crate) fn note(&self, event: u64) -> Option<&str> {
        self.branches.here().marks.get(&event).map(String::as_str).filter(|note| !note.is_empty())
    }
}

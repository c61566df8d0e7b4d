//! What the debugger draws: the figure, labels or whole values, and one of the curves.

use std::cell::RefCell;
use std::rc::Rc;

use orrery_harness::figure::{Chart, Curve, Figure};
use orrery_harness::session::NodeView;
use orrery_sim::{NodeId, SimTime, Value};

use super::model::Model;
use super::selection::Selection;
use crate::ui::input::action::{Action, Pane};
use crate::ui::menus::menu::{Entry, Menu, Then};
use crate::ui::navigation::exchange::Exchange;

/// What an exchange depends on: its event, its unit, whether it has labels, and the event of the violation.
type ExchangeKey = (u64, Option<usize>, bool, Option<u64>);

/// The user's choices for the figure, and what it is compared with.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each is a switch of its own")]
pub(in crate::ui) struct Drawing {
    pub(in crate::ui) is_hidden: bool,
    /// Whether the scenario's description is shown, because the user has done nothing yet.
    pub(in crate::ui) is_opening: bool,
    /// Whether the diagram shows all routine events, and lanes for any number of nodes.
    pub(in crate::ui) is_unfolded: bool,
    /// The figure before the event at the cursor.
    pub(in crate::ui) before: Option<Figure>,
    /// The event of that figure. In the story view, it may be the previous sentence.
    pub(in crate::ui) since: u64,
    /// The event at which the run opens, when its nodes have started.
    pub(in crate::ui) start: u64,
    /// What the user has selected in the story view. A move of the cursor ends the selection.
    pub(in crate::ui) selection: Option<Selection>,
    /// The messages of this run that were shown last.
    pub(in crate::ui) exchange: RefCell<Option<(ExchangeKey, Rc<Exchange>)>>,
    /// Whether a lesson shows the run. Its timeline never has a future.
    pub(in crate::ui) is_lesson: bool,
    /// The highlighted parts.
    pub(in crate::ui) pointed: Vec<String>,
    /// The name of the curve that the user chose.
    pub(in crate::ui) curve: Option<String>,
    /// The statistics over time, and the branch in which they were measured.
    statistics: Option<(u32, Vec<Curve>)>,
}

impl Model {
    /// Opens the story view, which gives the screen to the figure and its narration.
    pub fn project(&mut self) {
        (self.focus, self.is_zoomed, self.drawing.is_hidden) = (Pane::Figure, true, false);
    }

    /// Whether the figure has the whole screen.
    pub fn is_projecting(&self) -> bool {
        self.focus == Pane::Figure && self.is_zoomed
    }

    /// Highlights parts of the figure. Each is a node (`n1`), a heading (`log`), or both (`n1 log`).
    pub fn point_at(&mut self, parts: Vec<String>) {
        self.drawing.pointed = parts;
    }

    pub(in crate::ui) fn toggle_figure(&mut self) {
        self.drawing.is_hidden = !self.drawing.is_hidden;
        if self.focus == Pane::Figure {
            (self.focus, self.is_zoomed) = (Pane::SpaceTime, false);
        }
    }

    /// Shows the hidden lanes. If there are none, unfolds or folds the diagram.
    pub(in crate::ui) fn show_all(&mut self) {
        if std::mem::take(&mut self.hidden).is_empty() {
            self.drawing.is_unfolded = !self.drawing.is_unfolded;
            self.say(if self.drawing.is_unfolded {
                "all lanes and events are shown: X folds them"
            } else {
                "routine events are folded: X shows them"
            });
        }
    }

    pub(in crate::ui) fn toggle_values(&mut self) {
        let has_labels = !self.branches.has_labels();
        self.branches.use_labels(has_labels);
        self.say(if has_labels {
            "labels: v shows whole values"
        } else {
            "whole values: v shows labels"
        });
    }

    /// The counts of the run, and its statistics if they were measured.
    fn curves(&self) -> impl Iterator<Item = &Curve> {
        let here = self.branches.here().id();
        let measured = self.drawing.statistics.iter().filter(move |(branch, _)| *branch == here);
        self.session().curves().iter().chain(measured.flat_map(|(_, curves)| curves))
    }

    /// The chosen curve, or the protocol's first one that is not flat.
    pub(in crate::ui) fn curve(&self) -> Option<&Curve> {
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
    pub(in crate::ui) fn open_curves(&mut self) {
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
        self.menus = vec![Menu::new("the curve beside the time line", entries)];
    }

    /// The last narrated event up to the cursor, and its narration.
    pub(crate) fn narration(&self) -> Option<(u64, String)> {
        let event = self.index().narrated_by(self.cursor())?;
        Some((event, self.sentence(event)?))
    }

    /// The state of a node as the panes show it. Its bookkeeping comes only with whole values.
    pub(in crate::ui) fn shown_state(&self, node: &NodeView) -> Value {
        let mut state = node.state.clone();
        if let Value::Struct(_, fields) = &mut state {
            let internal = self.internal_fields(node.id);
            fields.retain(|(name, _)| !internal.contains(name));
        }
        state
    }

    pub(in crate::ui) fn internal_fields(&self, node: NodeId) -> &'static [&'static str] {
        let figure = self.session().figure();
        let drawn = if self.branches.has_labels() { figure.nodes.get(node.index()) } else { None };
        drawn.map_or(&[], |drawn| drawn.sketch.internal_fields)
    }

    /// The user's note on an event.
    pub(crate) fn note(&self, event: u64) -> Option<&str> {
        self.branches.here().marks.get(&event).map(String::as_str).filter(|note| !note.is_empty())
    }
}

//! Compares two runs, starting with their first different event.

use std::collections::BTreeMap;
use std::rc::Rc;

use orrery_explain::events::{NodeView, Row};
use orrery_sim::{NodeId, Value};

use crate::input::action::Action;
use crate::panes::tree::{Change, changes};
use crate::state::branches::Branches;
use crate::state::model::Model;
use crate::state::update::Command;

/// The number of events to show from the first difference on.
const SHOWN: u64 = 300;
/// The number of events to compare between two checks of the time.
const BIT: u64 = 256;
/// How many lines a page key moves.
const PAGE: usize = 10;

/// One line: what happened in each run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pair {
    /// The event in the current run.
    pub here: Option<u64>,
    /// The event in the other run.
    pub there: Option<u64>,
    /// Whether both are the same, possibly at different times.
    pub is_same: bool,
}

/// A node whose state differs between the runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unlike {
    /// The node.
    pub node: NodeId,
    /// The differences, with the values in the current and in the other run.
    pub changes: Vec<Change>,
}

/// The comparison of the current run with another one.
pub struct Difference {
    /// The number of the other run.
    pub other: u32,
    /// The number of equal events at the start.
    pub same: u64,
    /// Whether the first difference, or the end of a run, has been found.
    pub is_found: bool,
    /// The events from there on.
    pub lines: Vec<Pair>,
    /// The line that is chosen.
    pub chosen: usize,
    /// The nodes that differ after the selected line.
    pub nodes: Vec<Unlike>,
    /// The positions of both cursors before the comparison.
    cursors: (u64, u64),
}

impl Model {
    /// Compares the current run with its parent, or with the only other run.
    pub fn compare(&mut self) {
        let here = self.branches.here();
        let others: Vec<u32> = self
            .branches
            .all()
            .iter()
            .map(crate::state::branches::Branch::id)
            .filter(|id| *id != here.id())
            .collect();
        match (here.origin, others.as_slice()) {
            (Some((parent, _)), _) => self.compare_with(parent),
            (None, [other]) => self.compare_with(*other),
            (None, []) => self.say("there is no other run: i makes one, and --beside opens one"),
            (None, _) => {
                self.open_branches();
                self.say("choose the run to compare this one with: =");
            }
        }
    }

    /// Compares the current run with the one with this number.
    pub(crate) fn compare_with(&mut self, other: u32) {
        let here = self.branches.here().id();
        let Some(there) = self.branches.get(other).filter(|_| other != here) else {
            return self.say("this is the run that you are in: choose another one");
        };
        if self.is_predicting() || self.prediction.is_on && !there.session.is_complete() {
            return self
                .say("a comparison would show hidden events: first go to the end of both runs");
        }
        let cursors = (self.cursor(), there.session.cursor());
        let same = self.branches.common(here, other);
        self.menus.clear();
        self.play.is_on = false;
        self.difference = Some(Difference {
            other,
            same,
            is_found: false,
            lines: vec![],
            chosen: 0,
            nodes: vec![],
            cursors,
        });
        self.compare_on();
    }

    /// Whether the search for the first difference is still in progress.
    pub(crate) fn is_comparing(&self) -> bool {
        self.difference.as_ref().is_some_and(|difference| !difference.is_found)
    }

    /// Compares more events. If a run has not been made that far, continues it first.
    pub(crate) fn compare_on(&mut self) {
        if !self.is_comparing() {
            return;
        }
        let Some(mut difference) = self.difference.take() else { return };
        let here = self.branches.here().id();
        let until = difference.same + BIT;
        for id in [here, difference.other] {
            if let Some(branch) = self.branches.get_mut(id)
                && !branch.session.is_complete()
                && branch.session.events() < until + SHOWN
            {
                branch.session.advance(BIT);
                branch.index.extend(&*branch.session);
            }
        }
        // Different values may have the same label.
        let has_labels = self.branches.has_labels();
        self.branches.use_labels(false);
        let row = |id: u32, event: u64| self.branches.get(id).and_then(|it| it.session.row(event));
        let is_made = |id: u32| {
            let branch = self.branches.get(id);
            branch.is_none_or(|it| it.session.is_complete() || until + SHOWN <= it.session.events())
        };
        if is_made(here) && is_made(difference.other) {
            while difference.same < until && !difference.is_found {
                let next = difference.same + 1;
                match (row(here, next), row(difference.other, next)) {
                    (Some(one), Some(other)) if is_same(&one, &other) => difference.same = next,
                    _ => difference.is_found = true,
                }
            }
        }
        if difference.is_found {
            let rows = |id: u32| -> Vec<Rc<Row>> {
                let events = difference.same + 1..=difference.same + SHOWN;
                events.map_while(|event| row(id, event)).collect()
            };
            difference.lines = aligned(&rows(here), &rows(difference.other));
        }
        self.branches.use_labels(has_labels);
        self.difference = Some(difference);
        if !self.is_comparing() {
            self.look_at_difference();
        }
    }

    /// Moves both runs to the selected line and finds the nodes that differ there.
    fn look_at_difference(&mut self) {
        let Some(mut difference) = self.difference.take() else { return };
        let passed = difference.lines.get(..=difference.chosen).unwrap_or_default();
        let last = |event: fn(&Pair) -> Option<u64>| {
            passed.iter().rev().find_map(event).unwrap_or(difference.same)
        };
        let (here, there) = (last(|pair| pair.here), last(|pair| pair.there));
        let other = difference.other;
        let sought =
            self.session_mut().seek(here).and_then(|()| match self.branches.get_mut(other) {
                Some(other) => other.session.seek(there),
                None => Ok(()),
            });
        if let Err(error) = sought {
            self.problem(error.to_string());
        }
        let nodes = self.branches.get(other).map(|other| other.session.view().nodes.clone());
        let pairs = self.session().view().nodes.iter().zip(nodes.unwrap_or_default());
        difference.nodes = pairs.filter_map(|(one, other)| unlike(one, &other)).collect();
        self.difference = Some(difference);
    }

    /// Executes `action` in the comparison.
    pub(crate) fn in_difference(&mut self, action: &Action) -> Option<Command> {
        let difference = self.difference.as_mut()?;
        let (last, chosen) = (difference.lines.len().saturating_sub(1), difference.chosen);
        difference.chosen = match action {
            Action::Next => (chosen + 1).min(last),
            Action::Previous => chosen.saturating_sub(1),
            Action::PageDown => (chosen + PAGE).min(last),
            Action::PageUp => chosen.saturating_sub(PAGE),
            Action::Start => 0,
            Action::End => last,
            Action::Back | Action::Accept | Action::Other => {
                self.end_difference(action);
                return None;
            }
            _ => return None,
        };
        self.look_at_difference();
        None
    }

    /// Closes the comparison. Returns to the previous position, or goes to the selected line in one of the runs.
    fn end_difference(&mut self, action: &Action) {
        let Some(difference) = self.difference.take() else { return };
        let (here, there) = (self.cursor(), difference.cursors.1);
        let other = self.branches.get_mut(difference.other);
        let then = other.as_ref().map_or(there, |other| other.session.cursor());
        if let Some(other) = other
            && let Err(error) = other.session.seek(there)
        {
            self.problem(error.to_string());
        }
        match action {
            Action::Accept => self.go(here),
            Action::Other => {
                self.go(difference.cursors.0);
                self.turn_to(difference.other);
                self.go(then);
            }
            _ => self.go(difference.cursors.0),
        }
    }
}

impl Branches {
    /// How many events two runs share, because one is a fork of the other or both are forks of a third.
    fn common(&self, one: u32, other: u32) -> u64 {
        let (one, other) = (self.way_back(one), self.way_back(other));
        let shared = one.iter().find_map(|(id, events)| {
            let (_, others) = other.iter().find(|(node, _)| node == id)?;
            Some(*events.min(others))
        });
        shared.unwrap_or(0)
    }

    /// A run and its ancestors, each with the number of events that it shares with them.
    fn way_back(&self, id: u32) -> Vec<(u32, u64)> {
        let mut way = vec![(id, u64::MAX)];
        while let Some((id, shared)) = way.last().copied()
            && let Some((parent, left)) = self.get(id).and_then(|branch| branch.origin)
        {
            way.push((parent, shared.min(left)));
        }
        way
    }
}

/// Whether this event had the same result in both runs. Narration does not count.
fn is_same(one: &Row, other: &Row) -> bool {
    let facts = |row: &Row| (row.time, row.cause, row.node, row.kind.clone());
    facts(one) == facts(other)
        && (&one.title, &one.payload, &one.effects)
            == (&other.title, &other.payload, &other.effects)
        && (&one.notes, &one.new_role, &one.sent) == (&other.notes, &other.new_role, &other.sent)
}

/// What differs between two views of a node.
fn unlike(one: &NodeView, other: &NodeView) -> Option<Unlike> {
    let text = |text: &str| Value::Text(text.to_owned());
    let health = |node: &NodeView| match (node.is_up, node.is_paused) {
        (false, _) => text("down"),
        (true, true) => text("paused"),
        (true, false) => text("up"),
    };
    let mut found = vec![];
    for (path, was, is) in
        [("is", health(one), health(other)), ("role", text(&one.role), text(&other.role))]
    {
        if was != is {
            found.push(Change { path: path.to_owned(), was: Some(was), is: Some(is) });
        }
    }
    if one.is_up && other.is_up {
        found.extend(changes(&one.state, &other.state));
    }
    (!found.is_empty()).then_some(Unlike { node: one.id, changes: found })
}

/// Aligns two sequences of events by their longest common subsequence.
fn aligned(one: &[Rc<Row>], other: &[Rc<Row>]) -> Vec<Pair> {
    let mut names = BTreeMap::new();
    let mut name = |row: &Rc<Row>| {
        let count = names.len();
        *names.entry((row.node, row.title.clone(), row.payload.clone())).or_insert(count)
    };
    let left: Vec<usize> = one.iter().map(&mut name).collect();
    let right: Vec<usize> = other.iter().map(&mut name).collect();
    // The length of the longest common subsequence of both remainders, from each position on.
    let mut lengths = vec![vec![0_usize; right.len() + 1]; left.len() + 1];
    for i in (0..left.len()).rev() {
        for j in (0..right.len()).rev() {
            lengths[i][j] = if left[i] == right[j] {
                lengths[i + 1][j + 1] + 1
            } else {
                lengths[i + 1][j].max(lengths[i][j + 1])
            };
        }
    }
    let (mut i, mut j) = (0, 0);
    let (mut lines, mut only_here, mut only_there) = (vec![], vec![], vec![]);
    while i < left.len() || j < right.len() {
        let is_pair = i < left.len() && j < right.len() && left[i] == right[j];
        if is_pair {
            side_by_side(&mut only_here, &mut only_there, &mut lines);
            let (here, there) = (Some(one[i].number), Some(other[j].number));
            lines.push(Pair { here, there, is_same: true });
            (i, j) = (i + 1, j + 1);
        } else if j == right.len() || i < left.len() && lengths[i][j + 1] <= lengths[i + 1][j] {
            only_here.push(one[i].number);
            i += 1;
        } else {
            only_there.push(other[j].number);
            j += 1;
        }
    }
    side_by_side(&mut only_here, &mut only_there, &mut lines);
    lines
}

/// Puts events that only one run has beside events that only the other has.
fn side_by_side(here: &mut Vec<u64>, there: &mut Vec<u64>, lines: &mut Vec<Pair>) {
    let count = here.len().max(there.len());
    let pair = |place: usize| Pair {
        here: here.get(place).copied(),
        there: there.get(place).copied(),
        is_same: false,
    };
    lines.extend((0..count).map(pair));
    here.clear();
    there.clear();
}

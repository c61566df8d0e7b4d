//! Chooses the rows of the diagram.
//!
//! After a jump, such as that to the next headline, the diagram has the *exchange*: the messages and events that explain the
//! event at the cursor. While the user steps through single events, it has *all events* around the cursor instead.
//!
//! A screen of 24 lines leaves about six rows. If the exchange has more, the messages of each broadcast first share a row, and then
//! the rows of the lowest [`Rank`] are left out. For example, an election among five nodes has nine rows. With one row for the four
//! requests, the timeout and all votes still fit.

use std::cmp::{Ordering, Reverse};
use std::collections::BTreeSet;
use std::iter::successors;
use std::ops::Range;

use orrery_explain::events::{Fate, Message as LoggedMessage, MessageLog, RowKind};
use orrery_sim::SimTime;
use orrery_sim::plan::MessageAddress;

use super::scene::{Arrow, Scene};
use crate::navigation::exchange::{Message, labelled};
use crate::navigation::index::{DiagramLine, is_story_fault};
use crate::state::model::Model;
use crate::state::selection::Selection;

/// The most faults that get a row among the messages of an exchange.
const MAX_FAULTS: usize = 4;

/// One line of the diagram.
pub(super) struct DiagramRow {
    /// The event at which the row stands; 0 for the start of the run.
    pub event: u64,
    pub content: Content,
}

pub(super) enum Content {
    /// The event itself.
    Event,
    /// So many routine events, which end with that of the row.
    Routine(usize),
    /// One message, or several messages of one broadcast.
    Messages(Vec<Arrow>),
}

/// The order in which the rows of an exchange get a line. Within a rank, the newest row comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Selected,
    /// The event that has led to the headline. A sync only completes such an event.
    Cause,
    Cursor,
    /// An outcome, a fault, the newest loss or refusal, or what the cause has just sent.
    News,
    Past,
    UnderWay,
}

impl DiagramRow {
    const fn of_event(event: u64) -> Self {
        Self { event, content: Content::Event }
    }

    /// A message stands at the event that has decided its fate. One that is still under way stands below all events.
    fn of_message(arrow: Arrow) -> Self {
        let event = if arrow.logged.fate == Fate::InFlight { u64::MAX } else { arrow.logged.ended };
        Self { event, content: Content::Messages(vec![arrow]) }
    }

    pub(super) fn arrows(&self) -> &[Arrow] {
        if let Content::Messages(arrows) = &self.content { arrows } else { &[] }
    }

    /// Whether the row shows what happens in `event`. A message that is lost at once only follows the event that has sent it.
    pub(super) fn shows(&self, event: u64) -> bool {
        match &self.content {
            Content::Event => self.event == event,
            Content::Routine(_) => false,
            Content::Messages(arrows) => {
                arrows.iter().any(|it| it.logged.ended == event && it.logged.sent < event)
            }
        }
    }

    fn has(&self, address: MessageAddress) -> bool {
        self.arrows().iter().any(|arrow| arrow.logged.address == address)
    }

    fn order(&self) -> (u64, bool, Option<SimTime>) {
        let arrives = self.arrows().first().and_then(|arrow| arrow.logged.arrives);
        (self.event, !self.shows(self.event), arrives)
    }
}

impl Model {
    /// Whether the picture has the exchange at the cursor, and not all events around it.
    pub(crate) fn shows_exchange(&self) -> bool {
        !self.shows_future() && !self.shown_exchange().messages.is_empty()
    }

    /// Whether the user goes through single events, and so also wants to see the next ones.
    pub(super) fn shows_future(&self) -> bool {
        let is_searching = self.search.is_some() || self.watches.asked.is_some();
        !self.is_animating()
            && (self.drawing.is_stepping || self.drawing.is_unfolded || is_searching)
    }

    /// The messages that the diagram can show, in the order of their rows. The user can select each of them.
    pub(crate) fn messages_of_diagram(&self) -> Vec<Message> {
        let rows = if self.shows_exchange() {
            of_exchange(self, &Scene::shown(self))
        } else {
            around(self, self.cursor(), usize::from(self.size.1))
        };
        let mut messages = vec![];
        for row in &rows {
            let logged = row.arrows().iter().map(|arrow| arrow.logged.clone());
            for logged in logged.chain(arrival(self, row)) {
                messages.push(labelled(self, &logged));
            }
        }
        messages
    }
}

/// The at most `height` rows that the diagram shows.
pub(super) fn shown(model: &Model, scene: &Scene, height: usize) -> Vec<DiagramRow> {
    let selected = match model.selection() {
        Some(Selection::Message(address)) => Some(address),
        _ => None,
    };
    if model.shows_exchange() {
        let mut rows = of_exchange(model, scene);
        if rows.len() > height {
            rows = with_broadcasts(rows, scene, selected);
        }
        return most_important(rows, scene, selected, height);
    }

    let rows = with_cause(around(model, model.cursor(), height), scene.cause);
    let Some(address) = selected else { return rows };
    let is_selected =
        |row: &DiagramRow| row.has(address) || address_of(model, row) == Some(address);
    if rows.iter().any(is_selected) {
        return rows;
    }
    // The selection has left the rows around the cursor, so they scroll.
    let all = around(model, model.cursor(), usize::from(model.size.1));
    let index = all.iter().position(is_selected).unwrap_or(0);
    let is_below = all.get(index).is_some_and(|row| row.event > model.cursor());
    let first = if is_below { (index + 1).saturating_sub(height) } else { index };
    all.into_iter().skip(first).take(height).collect()
}

/// The message that arrives in the event of a row.
pub(super) fn address_of(model: &Model, row: &DiagramRow) -> Option<MessageAddress> {
    match (&row.content, &model.row(row.event)?.kind) {
        (Content::Event, RowKind::Arrive { message, .. }) => Some(*message),
        _ => None,
    }
}

/// The same message, with its way from its sender.
fn arrival(model: &Model, row: &DiagramRow) -> Option<LoggedMessage> {
    let address = address_of(model, row)?;
    let arrival = model.row(row.event)?;
    let RowKind::Arrive { sent_at, .. } = arrival.kind else { return None };
    let mut log = MessageLog::default();
    log.add_row(&*model.row(sent_at)?);
    log.add_row(&arrival);
    log.get(address).cloned()
}

/// A row for each message of the scene, for its milestones, and for the faults meanwhile.
fn of_exchange(model: &Model, scene: &Scene) -> Vec<DiagramRow> {
    let mut rows: Vec<DiagramRow> =
        scene.planned_arrows.iter().cloned().map(DiagramRow::of_message).collect();
    let first = scene.planned_arrows.first().map_or(scene.last_event, |arrow| arrow.logged.sent);
    let landmarks = model.index().landmarks();
    let earlier = &landmarks[..landmarks.partition_point(|event| *event <= scene.last_event)];
    let meanwhile = earlier.iter().copied().rev().take_while(|event| *event > first);
    let faults = meanwhile.filter(|event| model.mark(*event).is_some_and(is_story_fault));
    let milestones = scene.planned_milestones.iter().map(|milestone| milestone.event);
    for event in milestones.chain(faults.take(MAX_FAULTS)).chain([scene.cause, scene.last_event]) {
        if !rows.iter().any(|row| row.shows(event)) {
            rows.push(DiagramRow::of_event(event));
        }
    }
    rows.sort_by_key(DiagramRow::order);
    rows
}

/// Lets the messages of each broadcast share the row of the first one. No reply can stand above that row.
///
/// A fault or another event in between keeps them apart. A message that waits out a pause must not seem to arrive during it.
fn with_broadcasts(
    rows: Vec<DiagramRow>,
    scene: &Scene,
    selected: Option<MessageAddress>,
) -> Vec<DiagramRow> {
    let needs_own_row = |row: &DiagramRow| {
        let is_selected = selected.is_some_and(|address| row.has(address));
        let has_outcome = scene.planned_milestones.iter().any(|it| row.shows(it.event));
        is_selected || has_outcome || row.shows(scene.cause) || row.shows(scene.last_event)
    };
    let mut merged: Vec<DiagramRow> = vec![];
    for row in rows {
        let last_event = merged.iter().rposition(|it| matches!(it.content, Content::Event));
        if let [arrow] = row.arrows()
            && !needs_own_row(&row)
            && is_of_broadcast(arrow, scene)
            && let Some(first) = merged[last_event.unwrap_or(0)..].iter_mut().find(|first| {
                let is_its_broadcast = first.arrows().iter().all(|it| leave_together(it, arrow));
                !first.arrows().is_empty() && is_its_broadcast && !needs_own_row(first)
            })
            && let Content::Messages(arrows) = &mut first.content
        {
            arrows.push(arrow.clone());
        } else {
            merged.push(row);
        }
    }
    merged
}

fn leave_together(one: &Arrow, other: &Arrow) -> bool {
    (one.logged.sent, one.logged.kind) == (other.logged.sent, other.logged.kind)
}

/// Whether the messages that leave with `arrow` all say the same, as far as is known, and each to another node.
///
/// A traitor can send different values at once, and a node that resumes answers several requests of one sender at once.
fn is_of_broadcast(arrow: &Arrow, scene: &Scene) -> bool {
    let mut receivers = BTreeSet::new();
    let mut labels = BTreeSet::new();
    for other in scene.planned_arrows.iter().filter(|other| leave_together(arrow, other)) {
        if other.logged.fate == Fate::Handled {
            labels.insert(&other.final_label);
        }
        if !receivers.insert(other.receiver()) {
            return false;
        }
    }
    labels.len() <= 1
}

/// The `height` rows of the best ranks, in their order.
fn most_important(
    rows: Vec<DiagramRow>,
    scene: &Scene,
    selected: Option<MessageAddress>,
    height: usize,
) -> Vec<DiagramRow> {
    let newest_with = |is_wanted: fn(&Arrow) -> bool| {
        rows.iter().rposition(|row| row.arrows().iter().any(is_wanted))
    };
    let newest_setbacks =
        [newest_with(|arrow| arrow.logged.fate.is_loss()), newest_with(Arrow::has_refused)];
    let rank = |index: usize, row: &DiagramRow| {
        let is_news = match &row.content {
            Content::Messages(arrows) => {
                newest_setbacks.contains(&Some(index))
                    || arrows.iter().any(|it| it.is_deciding || it.logged.sent >= scene.cause)
            }
            _ => !scene.is_origin(row.event),
        };
        if selected.is_some_and(|address| row.has(address)) {
            Rank::Selected
        } else if row.shows(scene.cause) {
            Rank::Cause
        } else if row.shows(scene.last_event) {
            Rank::Cursor
        } else if is_news {
            Rank::News
        } else if row.event <= scene.last_event {
            Rank::Past
        } else {
            Rank::UnderWay
        }
    };
    let mut ranked: Vec<(usize, DiagramRow)> = rows.into_iter().enumerate().collect();
    ranked.sort_by_cached_key(|(index, row)| (rank(*index, row), Reverse(*index)));
    ranked.truncate(height);
    ranked.sort_by_key(|(index, _)| *index);
    ranked.into_iter().map(|(_, row)| row).collect()
}

/// Gives the first row to the `cause` of the event at the cursor, if that would be above the diagram.
fn with_cause(mut rows: Vec<DiagramRow>, cause: u64) -> Vec<DiagramRow> {
    if let [first, _, ..] = &mut rows[..]
        && cause < first.event
    {
        *first = DiagramRow::of_event(cause);
    }
    rows
}

/// All events around `event`, without those of hidden nodes. If later events are shown, `event` stands at three fifths of the height.
fn around(model: &Model, event: u64, height: usize) -> Vec<DiagramRow> {
    let lines = model.index().lines();
    let line_of_event = model.index().line_of(event);
    let stretch_at =
        |line: usize| Some(fold(model, lines.get(line)?.event).unwrap_or(line..line + 1));
    let is_seen = |stretch: &Range<usize>| {
        let own = lines[stretch.start].event;
        let node = model.mark(own).and_then(|mark| mark.node);
        own == event || stretch.len() > 1 || node.is_none_or(|node| !model.hidden.contains(&node))
    };
    let is_known =
        |stretch: &Range<usize>| model.shows_future() || lines[stretch.start].event <= event;

    let from_event = successors(stretch_at(line_of_event), |last| stretch_at(last.end));
    let below: Vec<_> = from_event.take_while(is_known).filter(is_seen).take(height).collect();
    let to_event =
        successors(stretch_at(line_of_event), |last| stretch_at(last.start.checked_sub(1)?));
    let room_above = (height * 3 / 5).max(height - below.len());
    let above: Vec<_> = to_event.skip(1).filter(is_seen).take(room_above).collect();
    let stretches = above.into_iter().rev().chain(below).take(height);
    stretches.map(|stretch| row_of(model, &lines[stretch])).collect()
}

fn row_of(model: &Model, lines: &[DiagramLine]) -> DiagramRow {
    let DiagramLine { event, is_lost } = lines[lines.len() - 1];
    let content = if lines.len() > 1 {
        Content::Routine(lines.len())
    } else if is_lost {
        let mut log = MessageLog::default();
        if let Some(row) = model.row(event) {
            log.add_row(&row);
        }
        let lost = log.all().iter().filter(|message| message.fate.is_loss());
        Content::Messages(lost.map(|it| Arrow::new(&labelled(model, it), event, &[])).collect())
    } else {
        Content::Event
    };
    DiagramRow { event, content }
}

/// The lines that are folded with that of a routine event. The cursor with its cause, the violation and marked events keep their
/// lines, and so do the neighbours of a cursor that steps through routine events.
fn fold(model: &Model, event: u64) -> Option<Range<usize>> {
    let index = model.index();
    let cursor = model.cursor();
    let is_searching = model.search.is_some() || model.watches.asked.is_some();
    if model.drawing.is_unfolded || is_searching {
        return None;
    }
    let stretch = index.routine_around(event)?;
    let near = if stretch.contains(&cursor) { cursor.saturating_sub(2)..cursor + 3 } else { 0..0 };
    let marked = model.branches.here().marks.keys().copied();
    let cause = super::scene::before_syncs(model, cursor);
    let mut first = *stretch.start();
    let mut last = *stretch.end();
    for kept in near.chain(index.violation()).chain(marked).chain([cause]) {
        match kept.cmp(&event) {
            Ordering::Less => first = first.max(kept + 1),
            Ordering::Equal => return None,
            Ordering::Greater => last = last.min(kept - 1),
        }
    }
    Some(index.line_of(first)..index.line_of(last) + 1)
}

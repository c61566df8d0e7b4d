//! Words how the events of a row have changed a node.
//!
//! A node often has one fact in several forms. A Raft server that votes changes the cell `voted n2` of its figure, notes
//! `Voted for n2`, and changes its field `voted_for`. A row has the fact once, in the first of these forms: cell, note, field.

use orrery_run::text::{clipped, one_line};
use orrery_sim::Sketch;

use super::lists::{Parts, terms};
use super::{MAX_PARTS, MAX_WIDTH, Turn, Writer};
use crate::trace::cells::{self, CellChange};
use crate::trace::changes::{self, Change, ChangeKind, OldValue};
use crate::trace::entry::Part;
use crate::trace::event::Event;
use crate::trace::new_role;
use crate::trace::relevance::Tie;
use crate::trace::scenes::Scene;

/// An epoch this large mostly encodes a ballot, as 2001 does for round 2 of n1. A note or a field names that better.
const MIN_ENCODED_EPOCH: u64 = 1_000;
/// A row of an abridged trace has at most this many fields.
const MAX_BRIEF_FIELDS: usize = 5;

impl Writer<'_> {
    /// Adds the notes, and the cells and fields that differ between the start of a row and its end. What the row undoes is not told.
    pub(super) fn add_state(&self, parts: &mut Parts, turn: &Turn<'_>, input: &str) {
        let all_states = turn.iter().filter_map(|scene| scene.states.as_ref());
        let Some(before) = all_states.clone().map(|states| &states.before).next() else { return };
        let Some(after) = all_states.map(|states| &states.after).next_back() else { return };
        let event = turn[0].event;
        if let (Some(old), Some(new)) = (&before.sketch, &after.sketch) {
            self.add_cells(parts, cells::between(old, new), event);
        }
        add_notes(parts, turn, after.sketch.is_some());

        let (Some(old), Some(new)) = (&before.fields, &after.fields) else { return };
        let all_changes = changes::between(old, new);
        let mut changes = self.relevance.sorted(&all_changes);
        changes.retain(|change| !is_told_otherwise(change, turn));
        if let Some(sketch) = &after.sketch {
            let says_nothing_yet = parts.is_empty() && event.answers.is_empty();
            changes.retain(|change| {
                self.is_needed_beside_figure(change, sketch, turn, says_nothing_yet)
            });
        }
        self.add_fields(parts, &changes, event, input);
    }

    /// Whether a field of a node with a figure is shown. Such fields are bookkeeping, with two exceptions. A suspect step shows them
    /// all. And where the figure says nothing about a cited event or about a field that the failure names, the field must.
    fn is_needed_beside_figure(
        &self,
        change: &Change,
        sketch: &Sketch,
        turn: &Turn<'_>,
        says_nothing_yet: bool,
    ) -> bool {
        if change.field.split('.').any(|name| sketch.internal_fields.contains(&name)) {
            return false;
        }
        let is_suspect = turn.iter().any(|scene| self.doubt(scene.event).is_some());
        let is_cited = turn.iter().any(|scene| self.is_cited(scene.event));
        let is_named = self.relevance.tie(change) == Tie::Named;
        is_suspect || says_nothing_yet && (is_cited || is_named)
    }

    fn add_fields(&self, parts: &mut Parts, changes: &[&Change], event: &Event, input: &str) {
        // What a restart has forgotten is in the old values.
        let old_value = if event.is_fault() { OldValue::Always } else { OldValue::IfNeeded };
        let mut previous = None;
        let is_brief = self.is_brief(event);
        let is_count = |change: &Change| is_brief && self.relevance.is_routine_count(change);
        let mut changes = changes.to_vec();
        changes.sort_by_key(|change| is_count(change));
        let max_fields = if is_brief { MAX_BRIEF_FIELDS } else { MAX_PARTS };
        for change in changes.iter().take(max_fields) {
            if let Some(text) = previous.and_then(|previous| change.describe_as_move(previous)) {
                parts.push(Part::new(&text));
            } else if let Some(text) =
                change.describe_as_removal(self.notation).filter(|_| is_brief)
            {
                parts.push(Part::new(&text));
            } else {
                let text = change.describe(self.notation, input, old_value);
                let with_old = one_line(&change.describe(self.notation, input, OldValue::Always));
                let part = Part::new(&text).optional_if(is_count(change) && !parts.is_empty());
                parts.push(Part { with_old: Some(with_old), ..part });
            }
            previous = Some(*change);
        }
        let further = changes.iter().skip(max_fields).filter(|change| !is_count(change)).count();
        if further > 0 {
            parts.push(Part::new(&format!("and {further} more")));
        }
    }

    /// Adds the changed cells of a figure, first those that the failure names. Most others are shown only if they need no further line.
    fn add_cells(&self, parts: &mut Parts, mut cells: Vec<CellChange>, event: &Event) {
        let is_named = |cell: &CellChange| self.relevance.names_cell(&cell.name);
        // A handler clears what it is done with, which comes last. But a restart clears what it has forgotten.
        let is_tidied = |cell: &CellChange| cell.is_cleared() && !event.is_fault();
        cells.sort_by_key(|cell| (is_tidied(cell), !is_named(cell)));
        for (index, cell) in cells.iter().take(MAX_PARTS).enumerate() {
            let with_old = describe_cell_with_old(cell);
            let needs_old = cell.is_cleared() || event.is_fault();
            let text = if needs_old { with_old.clone() } else { describe_cell(cell) };
            // The cell `is` colours the node's dot, and can repeat its role.
            if cell.name == "is" && parts.has_said_all(&text) {
                continue;
            }
            let is_needed = index == 0 || cell.is_box || event.is_fault() || is_named(cell);
            let part = Part::new(&text).optional_if(!is_needed);
            parts.push(Part { with_old: Some(one_line(&with_old)), ..part });
        }
    }
}

/// `promised 2.n2`. That reads well, but `x red` and `log[3] red` do not, and get an `=`.
fn describe_cell(cell: &CellChange) -> String {
    let name = &cell.name;
    let new = clipped(&cell.new, MAX_WIDTH);
    let is_word = name == "is" || name.len() > 2 && !name.ends_with(']');
    if is_word { format!("{name} {new}") } else { format!("{name} = {new}") }
}

/// `promised 1.n1 -> 2.n2`, or `proposal red gone`.
fn describe_cell_with_old(cell: &CellChange) -> String {
    let name = &cell.name;
    let old = clipped(&cell.old, MAX_WIDTH);
    if cell.is_cleared() {
        format!("{name} {old} gone")
    } else if cell.was_empty() {
        describe_cell(cell)
    } else {
        format!("{name} {old} -> {}", clipped(&cell.new, MAX_WIDTH))
    }
}

/// Adds the notes of a node. If its figure has said something, a note is optional, and is added only if it brings news.
fn add_notes(parts: &mut Parts, turn: &Turn<'_>, has_figure: bool) {
    let figure_has_spoken = has_figure && !parts.is_empty();
    for note in turn.iter().flat_map(|scene| &scene.row.notes).take(MAX_PARTS) {
        let note = &note.text;
        if !figure_has_spoken || adds_to_figure(parts, note) {
            parts.push_if_new(
                Part::new(&clipped(note, 2 * MAX_WIDTH)).optional_if(figure_has_spoken),
            );
        }
    }
}

/// Whether the note begins with a new word, and has a new number or none at all.
///
/// After the cells `term 2, voted n3`, the note `Voted for n3` begins with an old word, and `BecameFollower t2` has only old numbers.
fn adds_to_figure(parts: &Parts, note: &str) -> bool {
    let begins_with_new_word = terms(note).next().is_some_and(|first| !parts.has_said(&first));
    let numbers: Vec<String> =
        terms(note).filter(|term| term.starts_with(char::is_numeric)).collect();
    let has_news = numbers.is_empty() || numbers.iter().any(|number| !parts.has_said(number));
    begins_with_new_word && has_news
}

/// Whether the change is the new role or epoch that the row has told already, or a position in the journal, which a write tells.
fn is_told_otherwise(change: &Change, turn: &Turn<'_>) -> bool {
    match change.path.as_str() {
        "role" => turn.iter().any(|scene| scene.row.new_role.is_some()),
        "epoch" => {
            turn[0].event.epochs.is_some_and(|(_, new)| (1..MIN_ENCODED_EPOCH).contains(&new))
        }
        _ => change.kind == ChangeKind::Position,
    }
}

/// `is now leader in epoch 3`, or one half of that. A figure has the epoch under its proper name, such as `term`.
pub(super) fn role_and_epoch(scene: &Scene<'_>, has_figure: bool) -> Option<String> {
    let epoch = if has_figure { None } else { new_epoch(scene.event) };
    match (new_role(&scene.row), epoch) {
        (Some(role), Some(epoch)) => Some(format!("{role} in {epoch}")),
        (role, epoch) => role.or(epoch),
    }
}

fn new_epoch(event: &Event) -> Option<String> {
    let (old, new) = event.epochs?;
    let is_told_by_field = old.max(new) >= MIN_ENCODED_EPOCH && !event.changes.is_empty();
    // A proposer that is done has no epoch, so 0 is news only after a restart.
    let is_done = new == 0 && !event.is_fault();
    if is_told_by_field || is_done {
        None
    } else if new < old {
        Some(format!("epoch {new}, down from {old}"))
    } else {
        Some(format!("epoch {new}"))
    }
}

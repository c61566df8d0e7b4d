//! Compares two sketches of a node, and words the cells of its figure that have changed: `promised 2.n2`.

use std::collections::BTreeMap;

use orrery_sim::figure::{Sketch, Stage, Strip};

/// The text of a cell without a value.
const EMPTY: &str = "-";

/// A cell with another text.
pub(super) struct CellChange {
    pub name: String,
    pub old: String,
    pub new: String,
    pub is_box: bool,
}

impl CellChange {
    pub(super) fn is_cleared(&self) -> bool {
        self.new == EMPTY
    }

    pub(super) fn was_empty(&self) -> bool {
        self.old == EMPTY
    }
}

pub(super) fn between(before: &Sketch, after: &Sketch) -> Vec<CellChange> {
    let mut changes = vec![];
    compare(&cells(before), &cells(after), &mut changes);
    let mut old = boxes(before);
    let new = boxes(after);
    // A box that has left the front of its strip was compacted or is out of view.
    old.retain(|(name, number), _| {
        after.strips.iter().all(|strip| strip.name != *name || strip.first <= *number)
    });
    let named = |boxes: &Boxes<'_>| -> Vec<_> {
        let boxes = boxes.iter();
        boxes
            .map(|((name, number), (text, _))| (format!("{name}[{number}]"), text.clone()))
            .collect()
    };
    let mut of_boxes = vec![];
    compare(&named(&old), &named(&new), &mut of_boxes);
    // Only the last boxes of a strip have details.
    of_boxes.retain(|change| !change.old.starts_with(&format!("{} ", change.new)));
    changes.extend(of_boxes.into_iter().map(|change| CellChange { is_box: true, ..change }));

    // Pointers come and go with a role, so only their moves are news.
    let mut moves = vec![];
    compare(&pointers(before), &pointers(after), &mut moves);
    changes
        .extend(moves.into_iter().filter(|pointer| !pointer.is_cleared() && !pointer.was_empty()));

    // A column mostly says how far a strip is committed.
    if changes.is_empty() {
        for (key @ (name, number), (_, stage)) in &new {
            if let Some((_, earlier)) = old.get(key).filter(|(_, earlier)| earlier != stage) {
                let [old, new] = [earlier, stage].map(|stage| name_of_stage(after, *stage).into());
                changes.push(CellChange {
                    name: format!("{name}[{number}]"),
                    old,
                    new,
                    is_box: true,
                });
            }
        }
    }
    changes
}

fn compare(old: &[(String, String)], new: &[(String, String)], changes: &mut Vec<CellChange>) {
    let text = |cells: &[(String, String)], name: &str| {
        let cell = cells.iter().find(|(other, text)| other == name && !text.is_empty());
        String::from(cell.map_or(EMPTY, |(_, text)| text))
    };
    let removed = old.iter().filter(|(name, _)| new.iter().all(|(other, _)| other != name));
    for (name, _) in new.iter().chain(removed) {
        let change = CellChange {
            name: name.clone(),
            old: text(old, name),
            new: text(new, name),
            is_box: false,
        };
        if change.old != change.new {
            changes.push(change);
        }
    }
}

/// The names and texts of all cells but the boxes and pointers.
fn cells(sketch: &Sketch) -> Vec<(String, String)> {
    let mut cells: Vec<_> =
        sketch.columns.iter().map(|(name, cell)| (name.clone(), cell.text.clone())).collect();
    cells.extend(sketch.dot.iter().map(|dot| (String::from("is"), dot.text.clone())));
    if let Some((heading, beliefs)) = &sketch.beliefs {
        cells.extend(
            beliefs.iter().map(|(id, cell)| (format!("{heading}[{id}]"), cell.text.clone())),
        );
    }
    cells
}

fn pointers(sketch: &Sketch) -> Vec<(String, String)> {
    sketch
        .pointers
        .iter()
        .map(|(name, id, number)| (format!("{name}[{id}]"), number.to_string()))
        .collect()
}

/// The text and the stage of each box, by its strip and number.
type Boxes<'a> = BTreeMap<(&'a str, u64), (String, Stage)>;

fn boxes(sketch: &Sketch) -> Boxes<'_> {
    let mut boxes = Boxes::new();
    for (index, Strip { name, first, slots }) in sketch.strips.iter().enumerate() {
        for (number, slot) in (*first..=u64::MAX).zip(slots) {
            let Some(slot) = slot else { continue };
            let text = match sketch.details.get(&number) {
                Some(detail) if index == 0 => format!("{} {detail}", slot.cell.text),
                _ => slot.cell.text.clone(),
            };
            boxes.insert((name, number), (text, slot.stage));
        }
    }
    boxes
}

fn name_of_stage(sketch: &Sketch, stage: Stage) -> &'static str {
    let own = sketch.legend.iter().find(|(other, _)| *other == stage);
    match (own, stage) {
        (Some((_, word)), _) => word,
        (None, Stage::Accepted) => "stored",
        (None, Stage::Committed) => "committed",
        (None, Stage::Applied) => "applied",
    }
}
